# SPDX-License-Identifier: Apache-2.0
"""A cluster whose initial members have the highest numbers replaces lost directories."""
import shutil

import pytest

from .members import MEMBERS

OFFSET = 65532


def give_highest_numbers(cluster):
    peers = ','.join(f'{OFFSET + node.number}={node.peer}' for node in cluster)
    cluster.peer_options = lambda: ['--peers', peers, *cluster.options]
    for node in cluster:
        node._name = lambda node=node: ['--id', str(OFFSET + node.number)]
        node.expected_faults = 'accept'


def lose_directory(node):
    node.kill()
    shutil.rmtree(node.directory)
    node.spawn()


def await_members(cluster, expected):
    def members():
        reply = cluster[1].ask('GET', MEMBERS)
        return reply and reply.status == 200 and [(each['id'], each['role']) for each in reply.json['members']]

    cluster.wait(lambda: members() == [(number, 'voter') for number in expected], f'{expected} vote', deadline_s=60)


@pytest.mark.long
def test_initial_members_with_the_highest_numbers_replace_lost_directories(make_cluster):
    cluster = make_cluster(3)
    give_highest_numbers(cluster)
    cluster.start()
    assert cluster[1].ask('PUT', '/v1/znodes/before', b'kept').status == 201
    lose_directory(cluster[3])
    await_members(cluster, [8, 65533, 65534])
    lose_directory(cluster[2])  # the replacement replays the removal of another member
    await_members(cluster, [8, 9, 65533])
    cluster[2].terminate()
    cluster.start()
    for node in cluster:
        assert node.ask('PUT', f'/v1/znodes/through-{node.number}', b'').status == 201
        assert node.ask('GET', '/v1/znodes/before?raw').body == b'kept'
    cluster.check_logs()
