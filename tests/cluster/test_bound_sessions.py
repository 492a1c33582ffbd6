# SPDX-License-Identifier: Apache-2.0
"""Sessions that are tied to a connection work whichever node serves the stream and whichever node leads."""
import contextlib
import json
import time

from harness.pace import leisure

LONG_MS = 3600000
AT_ONCE_S = 10  # on a loaded machine, including a change of leader


class Bound:
    """A session with an ephemeral znode, and its streams."""

    def __init__(self, node, timeout_ms, path):
        timeout_ms = round(leisure(timeout_ms))
        reply = node.ask('POST', '/v1/sessions', json.dumps({'timeout_ms': timeout_ms}))
        assert reply is not None and reply.status == 201, reply
        self.timeout_s, self.path = timeout_ms / 1000, path
        self.id = reply.json['id']
        self.headers = {'Curlew-Session': reply.json['credential']}
        reply = node.ask('POST', f'/v1/znodes{path}?ephemeral', None, self.headers)
        assert reply is not None and reply.status == 201, reply

    @contextlib.contextmanager
    def stream(self, node, grace_s=0):
        """Ties the session to a connection, and closes the connection at the end of the block."""
        connection = node.connection(timeout_s=20)
        answer = connection.begin('GET', f'/v1/sessions/{self.id}/stream?grace={grace_s * 1000:.0f}ms',
                                  {**self.headers, 'Accept': 'application/x-ndjson'})
        assert answer.status == 200
        assert json.loads(answer.readline())['event'] == 'bound'
        try:
            yield answer
        finally:
            answer.close()
            connection.close()

    def lives(self, node):
        """Returns whether the session's znode exists, or None if the node cannot answer."""
        reply = node.ask('GET', f'/v1/znodes{self.path}?view=stat', timeout_s=15)
        return None if reply is None or reply.status not in (200, 404) else reply.status == 200

    def await_end(self, cluster, node, deadline_s=AT_ONCE_S):
        cluster.wait(lambda: self.lives(node) is False, 'the session ends', deadline_s)

    def check_last_renewal(self, node_went):
        """The session must last half of its timeout after `node_went`, the time when its node failed. The last
        renewal is at most a third of the timeout before that."""
        assert time.monotonic() - node_went >= 0.5 * self.timeout_s

    def live_for(self, node, duration_s):
        until = time.monotonic() + duration_s
        while time.monotonic() < until:
            assert self.lives(node) is not False, 'the session has ended'
            time.sleep(0.05)


def test_disconnect_from_any_node_ends_the_session_on_all_nodes(make_cluster):
    cluster = make_cluster(3).start()
    for node in cluster:
        session = Bound(cluster.leader(), LONG_MS, f'/e{node.number}')
        with session.stream(node):
            session.live_for(cluster[1], 0.3)
        for other in cluster:
            session.await_end(cluster, other)
    cluster.check_logs()


def test_a_stream_survives_the_death_of_the_leader(make_cluster):
    cluster = make_cluster(3).start()
    leader = cluster.leader()
    follower, other = cluster.others(leader)
    session = Bound(leader, 2000, '/e')
    with session.stream(follower):
        session.live_for(other, 1.5 * session.timeout_s)
        leader.kill()
        cluster.leader(among=[follower, other])
        session.live_for(other, 2.5 * session.timeout_s)
    session.await_end(cluster, other)
    cluster.check_logs()


def test_disconnect_without_a_leader_ends_the_session_after_the_election(make_cluster):
    cluster = make_cluster(3).start()
    leader = cluster.leader()
    follower, other = cluster.others(leader)
    session = Bound(leader, LONG_MS, '/e')
    with session.stream(follower):
        leader.kill()
        other.kill()
        time.sleep(1)
    other.spawn()
    cluster.leader(among=[follower, other])
    session.await_end(cluster, follower)
    cluster.check_logs()


def test_another_stream_takes_over_the_session_of_a_killed_node(make_cluster):
    cluster = make_cluster(3).start()
    leader = cluster.leader()
    follower, other = cluster.others(leader)
    session = Bound(leader, 3000, '/e')
    with session.stream(follower):
        follower.kill()
        with session.stream(other):
            session.live_for(leader, 1.5 * session.timeout_s)
            follower.spawn()  # after the restart it does not know the stream, and leaves the session alone
            cluster.wait_ready()
            session.live_for(follower, 1.5 * session.timeout_s)
    session.await_end(cluster, follower)
    cluster.check_logs()


def test_session_of_a_killed_node_ends_after_its_timeout(make_cluster):
    cluster = make_cluster(3).start()
    leader = cluster.leader()
    follower = cluster.others(leader)[0]
    session = Bound(leader, 2000, '/e')
    with session.stream(follower, grace_s=3600):
        began = time.monotonic()
        follower.kill()
        session.await_end(cluster, leader)
        session.check_last_renewal(began)
    cluster.check_logs()


def test_stream_to_another_node_within_the_grace_keeps_the_session(make_cluster):
    cluster = make_cluster(3).start()
    first, second, third = cluster
    session = Bound(third, LONG_MS, '/e')
    with session.stream(first, grace_s=leisure(2)):
        pass
    with session.stream(second) as newer:
        session.live_for(third, leisure(3))
        with session.stream(third):  # this stream takes over immediately; the older one gets "replaced"
            line = newer.readline()
            while json.loads(line)['event'] == 'heartbeat':
                line = newer.readline()
            assert json.loads(line)['event'] == 'replaced'
            session.live_for(first, 0.5)
        session.await_end(cluster, first)
    cluster.check_logs()


def test_a_node_that_is_cut_off_cannot_hold_a_session(make_cluster):
    """The client and its node are alive, but no renewal reaches the leader. After the partition, the node reports
    the expiry."""
    cluster = make_cluster(3).start()
    leader = cluster.leader()
    follower, other = cluster.others(leader)
    session = Bound(leader, 1500, '/e')
    with session.stream(follower) as stream:
        began = time.monotonic()
        cluster.network.isolate(follower.number)
        session.await_end(cluster, other)
        session.check_last_renewal(began)
        cluster.network.heal()
        kinds = [json.loads(line)['event'] for line in read_to_end(stream)]
        assert kinds[-1] == 'expired' and set(kinds[:-1]) <= {'heartbeat'}
    cluster.check_logs()


def read_to_end(stream):
    while line := stream.readline():
        yield line


def test_sessions_survive_the_draining_of_their_node(make_cluster):
    cluster = make_cluster(3).start()
    for node in (cluster.others(cluster.leader())[0], cluster.leader()):
        session = Bound(node, 4000, f'/e{node.number}')
        other = cluster.others(node)[0]
        with session.stream(node) as stream:
            node.terminate()
            assert all(json.loads(line)['event'] == 'heartbeat' for line in read_to_end(stream))
        with session.stream(other):
            session.live_for(other, 1.2 * session.timeout_s)
        session.await_end(cluster, other)
        node.spawn()
        cluster.wait_ready()
    cluster.check_logs()
