# SPDX-License-Identifier: Apache-2.0
"""An operator can transfer leadership to a given node through any node, and no request fails."""
import time

import pytest

from .members import Writer, hand_over, let_in, start_founders


@pytest.mark.long
def test_any_node_can_transfer_leadership_to_a_given_node(make_cluster):
    cluster = make_cluster(3)
    nodes = start_founders(cluster)
    writers = [Writer(node) for node in nodes]
    for writer in writers:
        writer.start()
    took = []
    for turn in range(12):
        asked, heir = nodes[turn % 3], nodes[turn // 3 % 3]
        began = time.monotonic()
        done = hand_over(asked, heir.number, 30)
        took.append(time.monotonic() - began)
        assert (done.status, done.json) == (200, {'id': heir.number}), done
        assert asked.status()['leader'] == heir.number
    print('took', [round(each * 1000) for each in took], 'ms')
    for writer in writers:
        writer.stop()
    cluster.check_logs()


@pytest.mark.long
def test_transfer_to_a_node_that_cannot_lead_is_refused_with_the_reason(make_cluster):
    cluster = make_cluster(4, initial=3)
    initial = start_founders(cluster)
    leader = cluster.leader(initial)
    asked, silent = (node for node in initial if node is not leader)
    cluster[4].spawn()
    let_in(cluster, asked, cluster[4])
    refused = hand_over(asked, 8)
    assert (refused.status, refused.json['code']) == (409, 'NOT-LEVEL') and 'a spare' in refused.json['detail']
    assert hand_over(asked, 9).status == 404
    silent.kill()
    cluster.wait(lambda: asked.status()['members'][silent.number - 1]['reason'], 'the killed node is reported as not ready')
    refused = hand_over(asked, silent.number, 1)
    assert (refused.status, refused.json['code']) == (409, 'NOT-LEVEL') and 'has not heard from' in refused.json['detail']
    assert cluster.leader([leader, asked]) is leader
