# SPDX-License-Identifier: Apache-2.0
"""Proven names in the replicated state: the format that they need, and nodes that execute them without the options."""
import json

import pytest
from kazoo.exceptions import NoAuthError
from kazoo.security import CREATOR_ALL_ACL

from harness.client import expect
from harness.closed import Closed, root_token
from harness.cluster import Cluster
from harness.node import Daemon
from harness.wait import wait_until
from harness.zookeeper.secured import DIGEST, Site


@pytest.fixture
def site(tmp_path):
    with Site(tmp_path / 'site') as made:
        yield made


def test_a_new_node_records_proven_names(site, tmp_path):
    audit = tmp_path / 'audit.log'
    node = Daemon(tmp_path / 'data', *site.options(DIGEST, client_auth='want'), '--audit', audit).start()
    site.callback(node.stop)
    expect(Closed(node).root.request('PUT', '/v1/users/ops', b'{"grants":{"/":"write"},"logins":["sasl:ann"]}'), 201)
    site.connect(node.port, site.password('ann') | site.certificate('CN=web')).create('/audited')
    line = json.loads(wait_until(lambda: next((line for line in audit.read_text().splitlines(True) if '/audited' in line and line[-1] == '\n'), None),
                                 10, 'the line is in the audit log'))
    assert (line['user'], line['sasl'], line['x509']) == ('ops', 'ann', 'CN=web')


def test_nodes_without_the_options_reach_the_same_state(site, tmp_path):
    cluster = Cluster(3, tmp_path / 'cluster')
    site.callback(cluster.close)
    for node in cluster:
        node.options = site.options(DIGEST)
    secured = cluster.start()[1]
    follower = next(node for node in cluster.others(cluster.leader()) if node is not secured)
    follower.terminate()
    follower.options = []
    cluster.start()
    expect(cluster.client(1, token=root_token(secured)).request('PUT', '/v1/users/ops', b'{"grants":{"/":"admin"},"logins":["sasl:super"]}'), 201)
    ann, bob, boss = (site.connect(secured.listen, site.password(name)) for name in ('ann', 'bob', 'super'))
    ann.create('/own', b'', CREATOR_ALL_ACL)
    ann.create('/own/child', b'ann')
    with pytest.raises(NoAuthError):
        bob.create('/own/other')
    boss.set('/own', b'super')
    ann.set_acls('/own/child', CREATOR_ALL_ACL)
    secured.wait_line('access rules or quotas changed.* target="/own/child" .* sasl="ann"')
    for client in (ann, bob, boss):
        client.stop()

    def assert_same():
        """Each node answers from its own state, and compares its digest with those of the others."""
        for node in cluster:
            root = cluster.client(node.number, token=root_token(node))
            assert expect(root.request('GET', '/v1/znodes/own?raw'), 200).body == b'super'
            assert root.children('/own') == ['child']
            assert expect(root.request('GET', '/v1/acl/own/child'), 200).json['acl'] == ['sasl:ann:cdrwa']
            assert not any(member['state_differs'] for member in node.status()['members'])
    assert_same()
    secured.kill()  # so that it executes its journal again
    secured.options = []
    cluster.start()
    assert_same()
    cluster.stop()
