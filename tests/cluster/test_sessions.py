# SPDX-License-Identifier: Apache-2.0
"""Sessions in a cluster. Any node can receive a renewal, but only the current leader measures the timeout."""
import concurrent.futures
import contextlib
import time

from .writes import LocalReader, Session

LATE_S = 3.0  # how much later than its timeout a session may end on a loaded machine


def exists(node, path):
    """Returns whether a znode exists, by a linearizable read, or None if the node cannot answer."""
    reply = node.ask('GET', f'/v1/znodes{path}?view=stat')
    return None if reply is None or reply.status not in (200, 404) else reply.status == 200


def live_for(cluster, node, path, duration_s):
    until = time.monotonic() + duration_s
    while time.monotonic() < until:
        assert exists(node, path) is not False, f'{path} is gone\n{cluster.describe()}'
        time.sleep(0.05)


def test_local_reads_at_a_follower_keep_a_session_through_the_death_of_the_leader(make_cluster):
    cluster = make_cluster(3).start()
    leader = cluster.leader()
    follower, other = cluster.others(leader)
    session = Session(other, 2000)
    session.ephemeral(leader, '/e')
    with LocalReader(session, [follower], 0.2) as reader:
        live_for(cluster, other, '/e', 2 * session.timeout_s)
        leader.kill()
        cluster.leader(among=[follower, other])
        live_for(cluster, other, '/e', 2.5 * session.timeout_s)
    cluster.wait(lambda: exists(other, '/e') is False, 'the silent session ends',
                 session.timeout_s + 2 * LATE_S)
    assert time.monotonic() - reader.last >= session.timeout_s, 'it ended early'
    reply = session.renew(follower)
    assert (reply.status, reply.problem) == (410, 'session-expired')
    cluster.check_logs()


def test_a_renewal_at_a_follower_is_known_to_the_leader(make_cluster):
    cluster = make_cluster(3).start()
    leader = cluster.leader()
    followers = cluster.others(leader)
    session = Session(followers[0], 1000)
    session.ephemeral(followers[0], '/e')
    until = time.monotonic() + 3 * session.timeout_s
    turn = 0
    while session.asked < until:
        time.sleep(0.3 * session.timeout_s)
        turn += 1
        session.keep(followers[turn % 2])
    cluster.wait(lambda: exists(leader, '/e') is False, 'the silent session ends',
                 session.timeout_s + LATE_S)
    assert time.monotonic() - session.asked >= session.timeout_s, 'it ended early'
    cluster.check_logs()


def test_renewal_at_a_cut_off_node_fails(make_cluster):
    cluster = make_cluster(3).start()
    leader = cluster.leader()
    session = Session(leader, 60000)
    for node in (leader, cluster.others(leader)[0]):
        cluster.network.isolate(node.number)
        reply = session.renew(node, Prefer='wait=1')
        assert (reply.status, reply.problem) == (503, 'no-leader')
        cluster.network.heal()
        cluster.wait_ready()
    assert session.renew(leader).status == 200
    cluster.check_logs()


def test_cut_off_leader_ends_no_session(make_cluster):
    """The cut-off leader gets no renewals, and its proposals reach the other nodes later. With slow heartbeats it
    stays leader for longer than the session's timeout."""
    cluster = make_cluster(3, '--heartbeat', '500ms').start()
    session = Session(cluster[1], 1000)
    session.ephemeral(cluster[1], '/e')
    for _ in range(3):
        leader = cluster.leader()
        others = cluster.others(leader)
        with LocalReader(session, others, 0.05):
            assert session.renew(others[0]).status == 200
            cluster.network.isolate(leader.number)
            cluster.leader(among=others)
            live_for(cluster, others[0], '/e', 2 * session.timeout_s)
            cluster.network.heal()
            cluster.wait_ready()
            live_for(cluster, others[0], '/e', session.timeout_s)
            # The returning node may not know the leader yet, and holds the renewal until it does.
            assert session.renew(leader).status == 200
    cluster.check_logs()


def test_sessions_and_their_znodes_survive_a_restart_of_all_nodes(make_cluster):
    cluster = make_cluster(3).start()
    session = Session(cluster[1], 5000)
    session.ephemeral(cluster[2], '/e')
    for node in cluster:
        node.kill()
    time.sleep(1)  # this downtime does not count against the timeout
    began = time.monotonic()
    cluster.start()
    assert session.renew(cluster[3]).status == 200
    assert exists(cluster[1], '/e')
    cluster.wait(lambda: exists(cluster[2], '/e') is False, 'the silent session ends')
    assert time.monotonic() - began >= session.timeout_s
    cluster.check_logs()


def read_all(connection):
    """Reads and discards data until the node closes the connection."""
    room = bytearray(1 << 20)
    with contextlib.suppress(ConnectionError):
        while connection.socket.recv_into(room):
            pass
    connection.close()


def test_a_busy_follower_ends_no_session_that_is_renewed_there(make_cluster):
    """The leader measures the timeout, and gets the session's renewals only through the follower."""
    cluster = make_cluster(3).start()
    leader = cluster.leader()
    follower = cluster.others(leader)[0]
    for name in 'abcde':
        reply = leader.ask('PUT', f'/v1/znodes/busy/{name}?parents', bytes(900_000))
        assert reply.status == 201, reply
    session = Session(follower, 1000)
    session.ephemeral(follower, '/e')
    readers = [follower.connection(60) for _ in range(12)]
    for reader in readers:
        reader.socket.sendall(b'GET /v1/znodes/busy?view=children&detail=data&consistency=local HTTP/1.1\r\n'
                              b'Host: localhost\r\nConnection: close\r\n\r\n')
    with concurrent.futures.ThreadPoolExecutor(4) as pool:
        reading = [pool.submit(read_all, reader) for reader in readers]
        while not all(each.done() for each in reading):
            time.sleep(session.timeout_s / 4)
            session.keep(follower)
    lives = exists(leader, '/e')
    session.keep(follower)
    assert lives
    cluster.check_logs()
