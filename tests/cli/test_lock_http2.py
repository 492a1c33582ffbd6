# SPDX-License-Identifier: Apache-2.0
"""`curlew lock` at a node with --http2 prefer. The command offers only HTTP/1.1, so each lock has its own connection."""
import contextlib

from harness.certificates import make_node_options
from harness.client import Client, expect
from harness.command import Curlew
from harness.exposition import families, value
from harness.loopback import loopback_address
from harness.wait import wait_until

JOB = '--', 'sh', '-c', 'echo in; read line; echo out'


def test_the_lock_passes_from_job_to_job_and_a_deleted_entry_ends_its_job(start, tmp_path):
    def ask(method, url):
        with contextlib.closing(Client(node.port, host)) as api:
            return api.request(method, url)

    def tokens(state):
        return [entry['token'] for entry in expect(ask('GET', '/v1/locks/job'), 200).json[state]]

    host = loopback_address()
    node = start(*make_node_options(tmp_path / 'tls', host), '--http2', 'prefer', listen=f'{host}:2181', host=host)
    curlew = Curlew(f'https://{host}:{node.port}', home=tmp_path)
    curlew.environ['CURLEW_AUTHORITY'] = str(tmp_path / 'tls/authority.pem')
    first = curlew.start('lock', '-t', '1h', '/job', *JOB)
    assert first.stdout.readline() == b'in\n'
    assert value(families(ask('GET', '/metrics').body.decode()), 'curlew_shared_streams') == 0
    assert curlew.run('lock', '-n', '/job', 'true').returncode == 1
    second = curlew.start('lock', '/job', *JOB)
    waiting = wait_until(lambda: tokens('waiting'))
    assert first.communicate(b'\n') == (b'out\n', b'') and first.returncode == 0
    assert second.stdout.readline() == b'in\n' and tokens('held') == waiting
    expect(ask('DELETE', f'/v1/locks/job?token={waiting[0]}'), 204)
    assert second.wait() == 123
    second.communicate()
