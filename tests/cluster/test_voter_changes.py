# SPDX-License-Identifier: Apache-2.0
"""The voters change repeatedly while clients use the cluster. Without a fault, clients of the nodes that stay must
not notice."""
import contextlib
import json
import math
import os
import random
import shutil
import socket
import threading
import time

import pytest

from harness.cluster import DEADLINE_S
from harness.faults.nemesis import Nemesis, hanging, killed, paused, split
from harness.faults.power import Power
from harness.load.crowd import Crowd
from harness.load.workload import Workload
from harness.pace import leisure, patience
from .members import MEMBERS, await_voters, hand_over, invite, start_founders, voters, why

IS_LONG = os.environ.get('CURLEW_LONG') == '1'
SECONDS = 300 if IS_LONG else 40
REFUSALS = 'not accepted by another one|does not accept another one|removed from the cluster'
CHANGED = b'voters changed'


def join(cluster, asked, *numbers):
    """Invites and starts the nodes, waits until they are ready, and returns them."""
    nodes = [cluster[number] for number in numbers]
    for node in nodes:
        node.expected_faults = REFUSALS
        invite(asked, node)
        node.spawn()
    cluster.wait_ready(nodes)
    return nodes


def name_of(node):
    return f'{MEMBERS}/{node.peer}'


def number_of(asked, node):
    return asked.ask('GET', name_of(node)).json['id']


def remove(asked, *nodes):
    """Removes the nodes. Retries, because after a change of leader the others are briefly not ready, and no voter
    may leave."""
    for node in nodes:
        node.expected_faults = REFUSALS
        asked.cluster.wait(lambda: (reply := asked.ask('DELETE', name_of(node))) and reply.status in (202, 204),
                           f'{node} may leave')


def await_gone(cluster, asked, *nodes):
    for node in nodes:
        cluster.wait(lambda: (reply := asked.ask('GET', name_of(node))) and reply.status == 404, f'{node} has left', 60)


def await_missed(cluster, asked, node):
    """Waits until `asked` does not count the node as ready. Before that, it refuses to invite the address."""
    cluster.wait(lambda: all(each['reason'] for each in asked.status()['members'] if each['peer'] == node.peer),
                 f'{asked} misses {node}', 60)


def want(asked, node, role):
    return asked.ask('PUT', name_of(node), json.dumps({'role': role}).encode())


# ---- Changes that no client may notice ----

def test_one_node_becomes_three_and_five_and_one_again(make_cluster, seed):
    cluster = make_cluster(5, initial=1)
    first, = start_founders(cluster)
    crowd = Crowd(cluster, seed, [first])
    for numbers in ((2, 3), (4, 5)):
        crowd.workload.through += join(cluster, first, *numbers)
        await_voters(cluster, first, range(1, numbers[-1] + 1))
    assert hand_over(first, number_of(first, cluster[5])).status == 200  # so that the leader is among the nodes that leave
    for numbers in ((4, 5), (2, 3)):
        leaving = [cluster[number] for number in numbers]
        crowd.leave(*leaving)
        remove(first, *leaving)
        await_gone(cluster, first, *leaving)
        cluster.retire(*leaving)
    assert voters(first) == {first.peer}
    crowd.finish()
    assert crowd.failures() == []


class Meddler:
    """Requests changes of roles, leader and members at random moments."""

    def __init__(self, cluster, crowd, seed):
        self.cluster, self.crowd, self.chance = cluster, crowd, random.Random(f'meddler/{seed}')
        self.done = []

    def asked(self, *without):
        return self.chance.choice([node for node in self.crowd.workload.through if node not in without])

    def role(self):
        node, role = self.chance.choice(list(self.cluster)), self.chance.choice(['voter', 'spare', 'as-needed'])
        reply = want(self.asked(), node, role)
        assert reply.status in (200, 409), reply
        return f'{node} {role} {reply.status}'

    def leader(self):
        """Requests a change of leader with a short timeout, which can end during an election."""
        asked = self.asked()
        heir = self.chance.choice(asked.status()['members'])
        reply = hand_over(asked, heir['id'], self.chance.choice([0, 1]))
        assert reply.status in (200, 409) or reply.json['type'] == '/problems/no-leader', reply
        return f'{heir["peer"]} leads {reply.status}'

    def replace(self):
        """Removes the leader and a random member at the same time, and lets them join as new members. Node 1 stays,
        because all nodes have it in --peers."""
        leader = self.cluster.led_by(self.asked().status())
        leaving = {leader, self.chance.choice(list(self.cluster))} - {None, self.cluster[1]}
        asked = self.asked(*leaving)
        self.crowd.leave(*leaving)
        replies = [asked.ask('DELETE', name_of(node)) for node in leaving]
        for node, reply in zip(leaving, replies):
            assert reply.status in (202, 204, 409), reply
            if reply.status != 409:
                self.renew(asked, node)
        self.crowd.workload.through += leaving
        return f'{", ".join(map(str, leaving))} leave {[reply.status for reply in replies]}'

    def renew(self, asked, node):
        await_gone(self.cluster, asked, node)
        node.terminate()
        shutil.rmtree(node.directory)
        join(self.cluster, asked, node.number)

    def meddle(self, seconds, *acts):
        until = time.monotonic() + seconds
        while time.monotonic() < until:
            self.cluster.note(self.chance.choice(acts)())
            time.sleep(self.chance.choice([0, 0.05, 1, 6]) * self.chance.random())

    def rest(self):
        """Resets the role of every member to `as-needed`."""
        for node in self.cluster:
            assert want(self.asked(), node, 'as-needed').status == 200


@pytest.mark.long
def test_constant_changes_of_roles_and_leader_fail_no_request(make_cluster, seed):
    cluster = make_cluster(5, initial=3)
    initial = start_founders(cluster)
    crowd = Crowd(cluster, seed, initial)
    crowd.workload.through += join(cluster, initial[0], 4, 5)
    meddler = Meddler(cluster, crowd, seed)
    meddler.meddle(SECONDS, meddler.role, meddler.role, meddler.leader)
    meddler.rest()
    cluster.wait(lambda: len(voters(initial[0])) % 2 == 1, 'the number of voters is odd', 60)
    crowd.finish()
    assert crowd.failures() == []


@pytest.mark.long
def test_constant_changes_of_members_fail_no_request(make_cluster, seed):
    """The removed nodes return with empty directories."""
    cluster = make_cluster(6, initial=1)
    first, = start_founders(cluster)
    crowd = Crowd(cluster, seed, [first])
    crowd.workload.through += join(cluster, first, 2, 3, 4, 5, 6)
    meddler = Meddler(cluster, crowd, seed)
    meddler.meddle(SECONDS, meddler.replace, meddler.role, meddler.leader)
    meddler.rest()
    crowd.finish()
    assert crowd.failures() == []


# ---- Faults that clients may notice, and from which the cluster recovers ----

def check_refuses_without_waiting(node, session):
    for method, target, problem in (
            ('PUT', f'/v1/sessions/{session["id"]}', 'no-leader'),
            ('GET', '/v1/znodes', 'no-leader'),
            ('GET', '/v1/znodes?consistency=local&min_zxid=1000', 'behind'),
            ('PUT', '/v1/znodes/a', 'no-leader')):
        holder = {'Curlew-Session': session['credential']} if 'sessions' in target else {}
        began = time.monotonic()
        reply = node.ask(method, target, None, {'Prefer': 'wait=60', **holder})
        assert reply is not None and time.monotonic() - began < 50, f'{method} {target} was held'
        assert (reply.status, reply.problem) == (503, problem), reply


def start_with_spare(make_cluster):
    """Returns a cluster, its voter, its spare, and a session."""
    cluster = make_cluster(2, initial=1)
    first, = start_founders(cluster)
    spare, = join(cluster, first, 2)
    return cluster, first, spare, spare.ask('POST', '/v1/sessions', json.dumps({'timeout_ms': 600_000}).encode()).json


def begin_write(node, path, wait_s):
    """Sends a write, and returns a function that waits for the status of its reply."""
    connection = node.connection(timeout_s=30)
    connection.socket.sendall(f'PUT /v1/znodes{path} HTTP/1.1\r\nHost: {node.address}\r\nPrefer: wait={wait_s}\r\n'
                              'Content-Length: 0\r\n\r\n'.encode())

    def status():
        with contextlib.closing(connection):
            return int(connection.socket.recv(12, socket.MSG_WAITALL)[9:])
    return status


def test_removed_node_refuses_requests_without_waiting(make_cluster):
    """Otherwise a session would expire while its renewal waits there. The same holds after a restart, even for a
    write that arrives before the node has reached a member."""
    cluster, first, spare, session = start_with_spare(make_cluster)
    remove(first, spare)
    cluster.wait(lambda: 'removed from the cluster' in why(spare) and spare.status()['leader'] is None,
                 'it knows that it was removed, and the leader no longer answers it')
    check_refuses_without_waiting(spare, session)

    spare.kill()
    with paused(first):
        spare.spawn()
        cluster.wait(spare.status, 'it has started')
        early_write = begin_write(spare, '/early', 60)
    cluster.wait(lambda: 'removed from the cluster' in why(spare), 'it knows again that it was removed')
    check_refuses_without_waiting(spare, session)
    assert early_write() == 503
    assert first.ask('PUT', f'/v1/sessions/{session["id"]}', None, {'Curlew-Session': session['credential']}).status == 200


def test_node_that_has_not_executed_its_removal_refuses_only_new_requests(make_cluster):
    """The node learns of its removal from a refusal. Its earlier write was applied, so it must not get 503."""
    cluster, first, spare, session = start_with_spare(make_cluster)
    wait_s = math.ceil(leisure(3))
    with hanging(spare.process, 'apply'):
        write = begin_write(spare, '/applied', wait_s)
        cluster.wait(lambda: first.ask('GET', '/v1/znodes/applied').status == 200, 'the write is applied')
        remove(first, spare)
        cluster.wait(lambda: 'removed from the cluster' in json.dumps(spare.status()), 'the voter refuses it')
        check_refuses_without_waiting(spare, session)
        assert write() == 504


@pytest.mark.long
def test_node_being_removed_reports_correct_outcomes(make_cluster, seed):
    """Clients keep using the node. A write without a reply may have been applied, but a refused one has not."""
    cluster = make_cluster(4, initial=3)
    initial = start_founders(cluster)
    spare, = join(cluster, initial[0], 4)
    crowd = Crowd(cluster, seed, cluster)
    for _ in range(15):
        crowd.workload.wait_progress([spare])
        remove(initial[0], spare)
        await_gone(cluster, initial[0], spare)
        crowd.workload.wait_progress(initial)
        spare.terminate()
        shutil.rmtree(spare.directory)
        join(cluster, initial[0], 4)
    crowd.finish()


def test_only_the_majority_side_changes_the_voters(make_cluster, seed):
    cluster = make_cluster(4, initial=3)
    initial = start_founders(cluster)
    spare, = join(cluster, initial[0], 4)
    crowd = Crowd(cluster, seed, initial)
    leader = cluster.leader(among=initial)
    others = [node for node in initial if node is not leader]
    before = leader.status()['config_epoch']
    crowd.leave(leader)
    with split(cluster, [leader, spare], others):
        cluster.wait(lambda: cluster.led_by(others[0].status()) in others, 'the others have a leader')
        cluster.wait(lambda: (status := leader.status()) and status['leader'] is None, 'the leader knows that it leads no more')
        refused = leader.ask('DELETE', name_of(others[0]), None, {'Prefer': 'wait=1'})
        assert (refused.status, refused.json['outcome']) == (503, 'not_applied')
        remove(others[0], leader)
        await_gone(cluster, others[1], leader)
        assert voters(others[1]) == {node.peer for node in others}
        assert [node.status()['config_epoch'] for node in (leader, spare)] == [before, before]
    cluster.wait(lambda: 'removed from the cluster' in why(leader), 'it says that it was removed')
    await_voters(cluster, spare, [node.number for node in (*others, spare)])
    cluster.retire(leader)
    crowd.finish()


@pytest.mark.long
def test_voter_stays_if_another_one_has_just_died(make_cluster):
    """A voter dies, and another one is removed before the leader can notice. The removal would leave two voters, of
    which only one runs."""
    cluster = make_cluster(3)
    initial = start_founders(cluster)
    leader = cluster.led_by(initial[0].status())
    dying, leaving = cluster.others(leader)
    time.sleep(patience(6))  # the leader can make this mistake only after it has seen that all have caught up
    dying.kill()
    assert leader.ask('DELETE', name_of(leaving)).status in (202, 409)
    until = time.monotonic() + 3  # a wrong removal would happen at the leader's next check
    while time.monotonic() < until:
        assert leader.ask('PUT', '/v1/znodes/goes-on', b'', timeout_s=10).status in (200, 201)
    assert len(voters(leader)) == 3


def await_change(cluster, logs):
    """Waits until a node logs a change of voters, and returns that node. `logs` has the previous size of each node's
    log."""
    limit = time.monotonic() + patience(DEADLINE_S)
    while time.monotonic() < limit:
        for node, length in logs.items():
            if node.log_file.stat().st_size > length:
                with open(node.log_file, 'rb') as log:
                    log.seek(length)
                    if CHANGED in log.read():
                        return node
        time.sleep(0.0002)
    raise AssertionError(f'no node has logged a change of voters\n{cluster.describe()}')


def test_change_of_voters_completes_when_the_leader_dies(make_cluster, seed):
    cluster = make_cluster(4, initial=3)
    initial = start_founders(cluster)
    spare, = join(cluster, initial[0], 4)
    crowd, chance = Crowd(cluster, seed, cluster), random.Random(seed)
    for turn in range(60 if IS_LONG else 1):
        logs = {node: node.log_file.stat().st_size for node in cluster}
        assert want(spare, spare, 'spare' if turn % 2 else 'voter').status == 200
        leader = await_change(cluster, logs)
        time.sleep(chance.choice([0, chance.uniform(0, 0.004)]))
        with killed(leader):
            left = cluster.others(leader)
            crowd.workload.wait_progress(left)
            if chance.random() < 0.5:
                await_voters(cluster, left[0], [1, 2, 3] if turn % 2 else [1, 2, 3, 4])
        cluster.wait_ready()
        await_voters(cluster, leader, [1, 2, 3] if turn % 2 else [1, 2, 3, 4])
    crowd.finish()


@pytest.mark.long
def test_replaced_voters_that_restart_change_nothing(make_cluster, seed):
    cluster = make_cluster(6, initial=3)
    initial = start_founders(cluster)
    crowd = Crowd(cluster, seed, initial)
    for old, number in zip(initial, (4, 5, 6)):
        asked = crowd.workload.through[-1]
        crowd.workload.through += join(cluster, asked, number)
        crowd.leave(old)
        old.kill()
        remove(asked, old)
        await_gone(cluster, asked, old)
    new = [cluster[number] for number in (4, 5, 6)]
    assert voters(new[0]) == {node.peer for node in new}
    ballot = cluster.wait(lambda: (status := new[0].status())['leader'] and status['ballot'], 'there is a leader')

    for old in initial:
        old.spawn()
    for old in initial:
        cluster.wait(lambda: 'removed from the cluster' in why(old), f'{old} says that it was removed')
        refused = old.ask('PUT', '/v1/znodes/old', b'', {'Prefer': 'wait=1'})
        assert (refused.status, refused.json['outcome']) == (503, 'not_applied')
    crowd.workload.wait_progress(writes=500, deadline_s=60)
    assert new[0].status()['ballot'] == ballot
    cluster.retire(*initial)
    for node in new:  # restart although all nodes in --peers are gone
        node.kill()
    cluster.start()
    crowd.finish()


@pytest.mark.long
def test_cluster_survives_lost_directories_and_killed_nodes(make_cluster, seed):
    """Only one directory is lost at a time, and a majority of the voters keeps running."""
    cluster = make_cluster(7, '--replace-after', '2s', initial=3)
    initial = start_founders(cluster)
    crowd, chance = Crowd(cluster, seed, initial), random.Random(seed)
    others = join(cluster, initial[0], 4, 5, 6, 7)
    for node in cluster:  # a node that dials the lost member may reach its replacement before it knows of it
        node.expected_faults = f'{REFUSALS}|correct the address'
    crowd.workload.through += others
    for _ in range(20 if IS_LONG else 4):
        cluster.wait(lambda: initial[0].status()['tolerates'] == 2, 'five vote and are ready', 60)
        lost = chance.choice(others)
        time.sleep(chance.uniform(0, 1))
        lost.kill()
        shutil.rmtree(lost.directory)
        other = chance.choice(cluster.others(lost))
        left = cluster.others(lost, other)
        with killed(other):
            crowd.workload.wait_progress(left)
            time.sleep(chance.uniform(0, 8))
        cluster.wait(lambda: lost.peer not in voters(left[0]), f'{lost} is replaced', 60)
        await_missed(cluster, left[0], lost)
        join(cluster, left[0], lost.number)
    crowd.finish()


class Restless(threading.Thread):
    """Requests random changes of roles and leader, and accepts any outcome."""

    def __init__(self, cluster, seed):
        super().__init__(daemon=True, name='restless')
        self.cluster, self.chance, self.over = cluster, random.Random(f'restless/{seed}'), threading.Event()
        self.taken = 0

    def run(self):
        while not self.over.wait(self.chance.uniform(0, 3)):
            nodes = list(self.cluster)
            asked, node = self.chance.choice(nodes), self.chance.choice(nodes)
            if self.chance.random() < 0.3:
                hand_over(asked, self.chance.choice([1, 2, 3, 8, 9]), 1)
                continue
            reply = want(asked, node, self.chance.choice(['voter', 'spare', 'as-needed', 'as-needed']))
            self.taken += reply is not None and reply.status == 200

    def stop(self):
        self.over.set()
        self.join()


@pytest.mark.long
def test_cluster_survives_random_faults_while_the_voters_change(make_cluster, library, seed):
    cluster = make_cluster(5, '--replace-after', '6s', '--checkpoint-journal-bytes', 4 << 20, initial=3)
    Power(cluster, library, random.Random(f'power/{seed}')).strike_at_kills(0.5)
    initial = start_founders(cluster)
    join(cluster, initial[0], 4, 5)
    workload, nemesis, restless = Workload(cluster, seed).begin(), Nemesis(cluster, seed), Restless(cluster, seed)
    restless.start()

    def recovered():
        cluster.wait_ready(deadline_s=60)
        workload.wait_progress(writes=10, deadline_s=60)

    try:
        nemesis.run(SECONDS, recovered)
    finally:
        restless.stop()
    print(f'{restless.taken} role requests, epoch', cluster[1].status()['config_epoch'])
    for node in cluster:
        assert want(initial[0], node, 'as-needed').status == 200
    await_voters(cluster, initial[0], [1, 2, 3, 4, 5])
    workload.finish()
