# SPDX-License-Identifier: Apache-2.0
"""Proven names in the replicated state: the format that they need, and nodes that execute them without the options."""
import json

import pytest
from kazoo.exceptions import NoAuthError
from kazoo.security import CREATOR_ALL_ACL

from harness.client import Client, expect
from harness.closed import Closed, root_token
from harness.cluster import Cluster
from harness.node import IN_FORMAT, Daemon
from harness.wait import wait_until
from harness.zookeeper.secured import DIGEST, Site

WAITS = 'logins wait for its first format switch'


@pytest.fixture
def site(tmp_path):
    with Site(tmp_path / 'site') as made:
        yield made


def format_of(node):
    return expect(Client(node.port, host=node.host).request('GET', '/v1/cluster'), 200).json['upgrade']['format']


def test_a_new_node_is_ready_with_format_20_and_records_proven_names(site, tmp_path):
    audit = tmp_path / 'audit.log'
    node = Daemon(tmp_path / 'data', *site.options(DIGEST, client_auth='want'), '--audit', audit).start()
    site.callback(node.stop)
    assert format_of(node) == 20
    expect(Closed(node).root.request('PUT', '/v1/users/ops', b'{"grants":{"/":"write"},"logins":["sasl:ann"]}'), 201)
    site.connect(node.port, site.password('ann') | site.certificate('CN=web')).create('/audited')
    line = json.loads(wait_until(lambda: next((line for line in audit.read_text().splitlines(True) if '/audited' in line and line[-1] == '\n'), None),
                                 10, 'the line is in the audit log'))
    assert (line['user'], line['sasl'], line['x509']) == ('ops', 'ann', 'CN=web')


@pytest.mark.parametrize('before, after, number', [(19, [], 19), (18, [], 18), (None, IN_FORMAT[18], 18)])
def test_other_clusters_keep_their_format_and_admit_sessions(site, tmp_path, before, after, number):
    if before is not None:
        node = Daemon(tmp_path / 'data', *IN_FORMAT[18]).start().switch_format(before)
        expect(Client(node.port).put('/old', 'v'), 201)
        node.stop()
    node = Daemon(tmp_path / 'data', *site.options(DIGEST), *after).start()
    site.callback(node.stop)
    site.connect(node.port).create('/new')
    assert format_of(node) == number


def test_a_missing_member_delays_sessions_only_for_seconds(site, tmp_path):
    """A cluster of format 18 in which nothing was written looks new to its followers."""
    cluster = Cluster(3, tmp_path / 'cluster', ['--way-back', '0s'])
    site.callback(cluster.close)
    cluster.start().stop()
    cluster.options = [*map(str, site.options(DIGEST))]
    node = cluster.spawn(1)
    cluster.spawn(2)
    cluster.wait(lambda: WAITS in str(getattr(node.ask('GET', '/readyz'), 'body', '')), 'the node waits for the switch')
    site.connect(node.listen).stop()
    assert WAITS not in str(node.ask('GET', '/readyz').body), 'the node has admitted a session while it waited'
    cluster.wait_ready([node])
    assert format_of(node) == 18


def test_nodes_without_the_options_reach_the_same_state(site, tmp_path):
    cluster = Cluster(3, tmp_path / 'cluster')
    site.callback(cluster.close)
    for node in cluster:
        node.options = site.options(DIGEST)
    secured = cluster.start()[1]
    assert [format_of(node) for node in cluster] == [20] * 3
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
