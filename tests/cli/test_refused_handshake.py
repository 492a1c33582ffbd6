# SPDX-License-Identifier: Apache-2.0
"""`curlew` at a node that requires a client certificate."""
from harness.certificates import make_client, make_node_options
from harness.command import Curlew
from harness.node import Daemon
from harness.pace import leisure


def test_a_refused_handshake_names_the_settings_for_a_certificate(tmp_path):
    keys = tmp_path / 'keys'
    node = Daemon(tmp_path / 'data', *make_node_options(keys), '--tls-authority', keys / 'authority.pem', '--tls-client-auth', 'need').start()
    try:
        curlew = Curlew(f'https://127.0.0.1:{node.port}', home=tmp_path)
        curlew.environ['CURLEW_AUTHORITY'] = str(keys / 'authority.pem')
        refused = curlew.run('ls', '/', '--wait', f'{leisure(1000):.0f}ms')
        assert refused.returncode == 69 and 'set CURLEW_CERTIFICATE and CURLEW_KEY' in refused.stderr
        make_client(keys, 'web', 'CN=web')
        curlew.environ.update(CURLEW_CERTIFICATE=str(keys / 'web.pem'), CURLEW_KEY=str(keys / 'web.key'))
        assert curlew('ls', '/') == 'zookeeper\n'
    finally:
        node.stop()
