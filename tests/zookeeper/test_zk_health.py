# SPDX-License-Identifier: Apache-2.0
"""What the four-letter commands and the probes report while a cluster is degraded, and how long clients wait then."""
import contextlib
import json
import pathlib
import signal
import time

import pytest

from harness.client import expect
from harness.cluster import Cluster
from harness.node import Daemon
from harness.pace import patience
from harness.wait import wait_until
from harness.zookeeper.raw import CREATE, SYNC, Raw, create, text
from .monitors import NOT_SERVING, command, datadog_stat, mntr, word, zabbix

pytestmark = pytest.mark.optimised
FAULTS = pytest.mark.parametrize('fault', [signal.SIGKILL, signal.SIGSTOP], ids=['killed', 'frozen'])


def roles(cluster):
    """Waits until all three nodes are healthy, and returns the numbers of the leader and of its followers."""
    def look():
        values = {number: mntr(node) for number, node in cluster.nodes.items()}
        return all(values.values()) and next((number for number in values if values[number].get('synced_followers') == 2), None)

    leader = wait_until(look, what='a leader with two followers')
    return leader, *(number for number in cluster.nodes if number != leader)


def stands_still(process):
    """Returns whether all threads of the process are stopped or dead. A signal takes a moment to do that."""
    try:
        return all(file.read_text().rpartition(')')[2].split()[0] in 'TZX' for file in pathlib.Path(f'/proc/{process.pid}/task').glob('*/stat'))
    except OSError:  # a thread has just ended
        return False


@contextlib.contextmanager
def away(cluster, fault, *numbers):
    for number in numbers:
        cluster.nodes[number].process.send_signal(fault)
    try:
        wait_until(lambda: all(stands_still(cluster.nodes[number].process) for number in numbers))
        yield
    finally:
        for number in numbers:
            cluster.nodes[number].process.send_signal(signal.SIGCONT)
            if fault == signal.SIGKILL:
                cluster.nodes[number].finish()


def assert_does_not_serve(node):
    assert [word(node, letters) for letters in ('srvr', 'stat', 'mntr', 'conf')] == [f'{NOT_SERVING}\n'] * 4
    assert (word(node, 'isro'), word(node, 'ruok')) == ('null', 'imok')
    for name in 'monitor', 'ruok', 'is_read_only', 'leader':
        assert command(node.port, name, node.host) == {'command': name, 'error': NOT_SERVING}


@FAULTS
def test_a_lost_follower_shows_within_a_second(cluster, fault):
    leader, lost, _ = roles(cluster)
    node = cluster.nodes[leader]
    with away(cluster, fault, lost):
        time.sleep(patience(1))
        for values in mntr(node), zabbix(node.port, node.host):
            assert [values[name] for name in ('synced_followers', 'learners', 'quorum_size')] == [1, 1, 3]
        members = expect(cluster.client(leader).request('GET', '/v1/cluster'), 200).json['members']
        assert [member['id'] for member in members if not member['ready']] == [lost]


@FAULTS
@pytest.mark.parametrize('last', [0, 1], ids=['leader', 'follower'])
def test_a_lost_majority_shows_within_a_second(cluster, fault, last):
    others = list(roles(cluster))
    number = others.pop(last)
    with away(cluster, fault, *others):
        time.sleep(patience(1))
        assert_does_not_serve(cluster.nodes[number])
        api = cluster.client(number)
        expect(api.request('GET', '/readyz'), 503)
        assert b'\ncurlew_ready 0\n' in api.request('GET', '/metrics').body


@contextlib.contextmanager
def own_cluster(directory, *options):
    with contextlib.closing(Cluster(3, directory, ['--map-size', '1GiB', *options])) as cluster:
        yield cluster.start()


def test_leader_reports_a_lost_majority_quickly_despite_slow_heartbeats(tmp_path):
    with own_cluster(tmp_path, '--heartbeat', '400ms') as cluster:
        leader, *followers = roles(cluster)
        with away(cluster, signal.SIGSTOP, *followers):
            time.sleep(patience(1))
            assert 'no quorum' in expect(cluster.client(leader).request('GET', '/readyz'), 503, 'no-leader').json['detail']
            assert word(cluster.nodes[leader], 'isro') == 'null'


def test_a_healthy_cluster_with_slow_heartbeats_serves(tmp_path):
    with own_cluster(tmp_path, '--heartbeat', '2s') as cluster:  # a healthy node's staleness can then exceed two seconds
        for number in roles(cluster):
            node = cluster.nodes[number]
            assert word(node, 'isro') == 'rw' and Raw(node.port, node.host).hello(timeout_ms=40000) == 40000


def test_a_spare_is_an_observer(tmp_path):
    with own_cluster(tmp_path) as cluster:
        leader = cluster.nodes[roles(cluster)[0]]
        place = f'{leader.host}:2284'
        expect(cluster.client(1).request('POST', '/v1/cluster/members', json.dumps({'peer': place}).encode()), 201)
        spare = cluster.nodes[8] = Daemon(tmp_path / 'spare', '--peers', cluster.peers(), '--peer-address', place)
        spare.start()
        wait_until(lambda: mntr(spare).get('server_state') == 'observer')
        wait_until(lambda: [mntr(leader).get(name) for name in ('synced_followers', 'synced_observers', 'learners', 'quorum_size')] == [2, 1, 3, 3])


def test_node_that_reports_its_mode_accepts_clients(tmp_path):
    with contextlib.closing(Cluster(3, tmp_path)) as nodes:
        for node in nodes:
            node.spawn()
            node.wait_line('the client port is open')
            if node.number == 1:
                assert_does_not_serve(node)
        waiting, limit = list(nodes), time.monotonic() + patience(20)
        while waiting:  # no sleep, to catch the first moment
            assert time.monotonic() < limit
            for node in [node for node in waiting if datadog_stat(word(node, 'stat'))]:
                assert Raw(node.port, node.host).hello() == 10000
                waiting.remove(node)


def test_elections_and_waiting_requests_are_counted(cluster):
    leader, first, second = roles(cluster)
    node = cluster.nodes[first]
    before = mntr(node)
    writer, reader = Raw(node.port, node.host), Raw(node.port, node.host)
    writer.hello(timeout_ms=40000)
    reader.hello(timeout_ms=40000)
    with away(cluster, signal.SIGSTOP, leader, second):
        writer.send((1, CREATE, create('/waited')))
        reader.send((1, SYNC, text('/')))
        wait_until(lambda: b'\ncurlew_has_leader 0\n' in cluster.client(first).request('GET', '/metrics').body)
        time.sleep(0.3)
    assert writer.reply().error == 0 and reader.reply().error == 0
    after = wait_until(lambda: mntr(node))
    assert after['looking_count'] > before['looking_count'] and after['cnt_election_time'] > before['cnt_election_time']
    assert after['max_election_time'] >= 300 and after['max_latency'] >= 300
    assert after['outstanding_requests'] == 0


def test_requests_in_flight_count_as_outstanding(cluster):
    node = cluster.nodes[roles(cluster)[0]]
    client = Raw(node.port, node.host)
    client.hello()

    def look():
        client.send(*((xid, CREATE, create('/outstanding-', mode=3)) for xid in range(1, 201)))
        outstanding = mntr(node).get('outstanding_requests')
        assert all(client.reply().error == 0 for _ in range(200))
        return outstanding

    assert 0 < wait_until(look) <= 200
    assert wait_until(lambda: mntr(node))['outstanding_requests'] == 0
    assert wait_until(lambda: mntr(node))['max_proposal_size'] > 100


def test_waiting_sync_counts_as_pending(cluster):
    def look():  # the leader serves only until it notices that its followers are gone
        leader, *followers = roles(cluster)
        node = cluster.nodes[leader]
        client = Raw(node.port, node.host)
        client.hello(timeout_ms=40000)
        with away(cluster, signal.SIGSTOP, *followers):
            client.send((1, SYNC, text('/')))
            time.sleep(0.1)
            return mntr(node).get('pending_syncs')

    assert wait_until(look) == 1
    wait_until(lambda: mntr(cluster.nodes[roles(cluster)[0]]).get('pending_syncs') == 0)


@pytest.mark.parametrize('timeout_ms, limit_s', [(4000, 2), (40000, 4)])
def test_node_without_a_majority_disconnects_a_new_client_quickly(cluster, timeout_ms, limit_s):
    last, *others = roles(cluster)
    client = Raw(cluster.nodes[last].port, cluster.nodes[last].host)
    with away(cluster, signal.SIGSTOP, *others):
        began = time.monotonic()
        with pytest.raises(ConnectionError):
            client.hello(timeout_ms=timeout_ms)
        assert time.monotonic() - began < patience(limit_s)


def test_node_without_a_majority_disconnects_clients_well_before_their_timeout(cluster):
    last, *others = roles(cluster)
    client = Raw(cluster.nodes[last].port, cluster.nodes[last].host)
    assert client.hello(timeout_ms=12000) == 12000
    with away(cluster, signal.SIGKILL, *others):
        began = time.monotonic()
        assert client.ended()
        assert 2 < time.monotonic() - began < 7  # after one third of the timeout, not two thirds


def test_a_new_client_waits_for_an_election(cluster):
    leader, follower, _ = roles(cluster)
    client = Raw(cluster.nodes[follower].port, cluster.nodes[follower].host)
    with away(cluster, signal.SIGSTOP, leader):  # the others notice it only after three heartbeats
        assert client.hello(timeout_ms=40000) == 40000
