# SPDX-License-Identifier: Apache-2.0
"""A file that a running node cannot read again shows in /v1/cluster, the metrics and `curlew status`."""
import pytest

from harness import certificates, exposition
from harness.client import Client
from harness.cluster import Cluster
from harness.cluster_keys import replace
from harness.command import Curlew
from harness.needs import needs
from harness.wait import wait_until

ISSUERS = '[{"issuer": "https://a.example", "audience": "a", "keys": "%s", "rules": []}]'


def failed(api):
    cluster = api.request('GET', '/v1/cluster').json
    return [member['id'] for member in cluster['members'] if member['reload_failed']], cluster['warnings']


@needs('certtool')
@pytest.mark.deep
def test_each_file_is_reported_until_it_is_corrected(start, tmp_path):
    texts = {'issuers': ISSUERS % (tmp_path / 'keys'), 'keys': '{"keys": []}', 'passwords': 'ann:secret', 'root': 'the-root-token-of-our-own-0123456789'}
    for name, text in texts.items():
        replace(tmp_path / name, text)
    node = start('--jwt-issuers', tmp_path / 'issuers', '--sasl-passwords', tmp_path / 'passwords', '--root-token-file', tmp_path / 'root',
                 *certificates.make_node_options(tmp_path / 'tls'))
    node.expected_errors = True
    texts['tls/node.pem'] = (tmp_path / 'tls/node.pem').read_text()
    api, curlew = Client(node.port), Curlew(f'127.0.0.1:{node.port}', home=tmp_path)
    for name, text in texts.items():
        replace(tmp_path / name, '[,')
        wait_until(lambda: failed(api)[0], what=name)
        status = curlew.run('status')
        assert status.returncode == 1 and str(tmp_path / name) in status.stdout.decode()
        assert exposition.gauge(node.port, 'curlew_reloads_failing') == 1
        replace(tmp_path / name, text)
        wait_until(lambda: not failed(api)[0], what=name)
    assert curlew.run('status').returncode == 0 and exposition.gauge(node.port, 'curlew_reloads_failing') == 0


def test_missing_keys_count_only_while_their_issuer_is_listed(start, tmp_path):
    replace(tmp_path / 'issuers', ISSUERS % (tmp_path / 'keys'))
    node = start('--jwt-issuers', tmp_path / 'issuers')
    api = Client(node.port)
    assert f'keys of https://a.example: {tmp_path}/keys' in wait_until(lambda: failed(api)[1])[0]
    assert Curlew(f'127.0.0.1:{node.port}', home=tmp_path).run('status').returncode == 1
    replace(tmp_path / 'issuers', '[]')
    wait_until(lambda: failed(api) == ([], []))


def test_the_other_nodes_show_it_too(tmp_path):
    cluster = Cluster(2, tmp_path)
    replace(tmp_path / 'issuers', ISSUERS % (tmp_path / 'keys'))
    cluster[2].options = ['--jwt-issuers', tmp_path / 'issuers']
    with cluster:
        wait_until(lambda: [(member['ready'], member['reload_failed']) for member in cluster[1].status()['members']] == [(True, False), (True, True)])
        assert 'Node 2 is not well: it cannot read' in Curlew(cluster[1].listen, home=tmp_path).run('status').stdout.decode()
