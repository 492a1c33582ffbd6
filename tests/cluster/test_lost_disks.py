# SPDX-License-Identifier: Apache-2.0
"""The disk of a voter is lost. It is enough to start the node again with an empty directory and the same options."""
import shutil

import pytest

from .members import MEMBERS, Writer, let_in, start_founders, voters, why


@pytest.mark.long
def test_cluster_survives_losing_every_disk_one_after_the_other(make_cluster):
    cluster = make_cluster(3).start()
    writer = Writer(cluster[1])
    writer.start()
    peers = voters(cluster[1])
    for node in (cluster[3], cluster[2], cluster[1]):
        if node is writer.node:
            writer.stop()
        node.kill()
        shutil.rmtree(node.directory)
        node.spawn()
        cluster.wait(lambda node=node: 'replaces node' in why(node), f'{node} is admitted')
        cluster.wait_ready([node])
        assert voters(node) == peers

    cluster[2].terminate()
    cluster[2].spawn()  # it keeps the number that the cluster assigned, whatever its options say
    cluster.wait_ready()
    assert int(cluster[2].ask('GET', '/v1/znodes/load?raw').body) == writer.written - 1
    cluster.wait(lambda: [each['id'] for each in cluster[3].ask('GET', MEMBERS).json['members']] == [8, 9, 10],
                 'the lost members have left')
    cluster.check_logs()


def lose_founders(make_cluster):
    """Deletes the directories of the initial members, so that only a spare has the data."""
    cluster = make_cluster(4, initial=3)
    initial = start_founders(cluster)
    cluster[4].spawn()
    let_in(cluster, initial[0], cluster[4])
    for node in initial:
        node.kill()
        shutil.rmtree(node.directory)
    return cluster, initial


def see_where_the_data_are(cluster, node):
    cluster.wait(lambda: 'node 8, at ' in why(node), f'{node} says where the data are')


@pytest.mark.long
@pytest.mark.parametrize('order', [1, -1])
def test_empty_nodes_create_no_cluster_while_a_spare_has_the_data(make_cluster, order):
    cluster, initial = lose_founders(make_cluster)
    for node in initial[::order]:
        node.spawn()
        see_where_the_data_are(cluster, node)
    assert all('A data directory is lost' in why(node) for node in initial)


@pytest.mark.long
def test_empty_nodes_started_together_create_no_cluster_while_a_spare_has_the_data(make_cluster):
    cluster, initial = lose_founders(make_cluster)
    for node in initial:
        node.spawn()
    for node in initial:
        see_where_the_data_are(cluster, node)
