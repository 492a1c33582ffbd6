# SPDX-License-Identifier: Apache-2.0
"""A missing link between two followers stops no write, but the cluster would not survive the loss of its leader."""


def test_every_node_shows_a_missing_link_and_a_restart_waits_for_it(make_cluster):
    cluster = make_cluster(3).start()
    leader = cluster.leader()
    one, other = cluster.others(leader)

    def all_show(tolerates, links):
        return all((status := node.status()) and (status['tolerates'], status['missing_links']) == (tolerates, links) for node in cluster)

    cluster.wait(lambda: all_show(1, []), 'all links')
    cluster.network.lose(1, [(one.number, other.number)])
    cluster.wait(lambda: all_show(0, [[one.number, other.number]]), 'the missing link at every node')
    for node in cluster:
        warning, = node.status()['warnings']
        assert f'between node {one.number} ({one.peer}) and node {other.number} ({other.peer}) is missing' in warning
    cluster.wait_ready()

    one.terminate()
    cluster.wait(lambda: leader.status()['warnings'] == [], 'no warning about a node that is down')
    one.spawn()

    def waits():
        reply = one.ask('GET', '/readyz?verbose')
        assert reply is None or reply.status == 503
        return reply is not None and f'for its link to node {other.number}' in reply.json['detail']

    cluster.wait(waits, 'the restarted node waits for its link')
    assert leader.status()['tolerates'] == 0
    cluster.network.heal()
    cluster.wait(lambda: one.is_ready() and all_show(1, []), 'the link is back')
