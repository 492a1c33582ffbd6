# SPDX-License-Identifier: Apache-2.0
"""Locks in a cluster. No holder loses its lock in a restart or a change of leader. If a holder's node is cut off,
the holder finds out before another client gets the lock."""
import http.client
import random
import threading
import time

import pytest

from harness.connection import Lost, NotSent
from harness.faults.nemesis import isolated, paused
from harness.lock_entries import LockEntry
from harness.pace import leisure

LOCK = '/v1/locks/job'
BROKEN = (http.client.HTTPException, OSError, NotSent, Lost)


def take(node, url, query='', headers=None):
    connection = http.client.HTTPConnection(node.address)  # an open node would refuse an unknown name in Host
    connection.sock = node.connection(60).socket
    return LockEntry(None, url, query=query, headers=headers, connection=connection)


class Holder(threading.Thread):
    """Holds a lock. After each disconnect it resumes its entry at any node, by its Idempotency-Key, as long as the
    entry exists."""

    def __init__(self, cluster, number, chance):
        super().__init__(daemon=True)
        self.cluster, self.url, self.chance = cluster, f'/v1/locks/held/{number}', chance
        self.key = {'Idempotency-Key': f'holder-{number}'}
        self.tokens, self.holds, self.over = [], False, False
        self.start()

    def run(self):
        while not self.over:
            node = self.chance.choice([node for node in self.cluster if node.serves()])
            try:
                self.hold(take(node, self.url, 'timeout=1m', self.key))
            except BROKEN:
                time.sleep(0.05)
            finally:
                self.holds = False

    def hold(self, place):
        with place:
            if place.status >= 500:
                return
            assert place.status == 200, f'{self.url} was lost: {place.status}'
            while (line := place.line()) is not None:
                if line.strip():
                    self.tokens.append(int(line))
                    self.holds = True
        self.tokens.append(None)  # the stream has ended


def test_a_rolling_restart_changes_no_holder(make_cluster, seed):
    cluster = make_cluster(3).start()
    holders = [Holder(cluster, number, random.Random(f'{seed}/{number}')) for number in range(12)]
    cluster.wait(lambda: all(holder.holds for holder in holders), 'all clients hold their locks')
    for node in cluster:
        node.terminate()
        node.spawn()
        cluster.wait_ready()
    cluster.wait(lambda: all(holder.holds for holder in holders), 'all clients hold their locks again')
    for holder in holders:
        assert len(set(holder.tokens)) == 1, holder.tokens
        line = cluster[1].ask('GET', holder.url).json
        assert [place['token'] for place in line['held']] == holder.tokens[:1] and not line['waiting']
        holder.over = True
    assert sum(len(holder.tokens) for holder in holders) > len(holders), 'no holder had to reconnect'
    cluster.check_logs()


@pytest.mark.long
def test_a_change_of_leader_changes_no_holder(make_cluster):
    cluster = make_cluster(3).start()
    leader = cluster.leader()
    follower, other = cluster.others(leader)
    with take(follower, LOCK, f'timeout={leisure(2) * 1000:.0f}ms') as holder, take(other, LOCK) as waiter:
        token = holder.token()
        leader.kill()
        cluster.leader(among=[follower, other])
        assert waiter.waits(5)
        assert other.ask('GET', f'{LOCK}?token={token}').status == 200
        holder.close()
        assert waiter.token() > token
    cluster.check_logs()


def test_cut_off_holder_is_disconnected_before_another_gets_the_lock(make_cluster):
    cluster = make_cluster(3).start()
    leader = cluster.leader()
    follower, other = cluster.others(leader)
    ends = []
    with take(follower, LOCK, f'timeout={leisure(3) * 1000:.0f}ms') as holder, take(other, LOCK) as waiter:
        token = holder.token()
        reader = threading.Thread(target=lambda: ends.append((holder.end(), time.monotonic())))
        reader.start()
        with isolated(cluster, follower):
            assert waiter.token() > token
            held = time.monotonic()
            reader.join()
        (how, when), = ends
        assert how == 'cut' and when < held
    cluster.check_logs()


def test_stream_holder_outlasts_an_outage_of_nearly_half_its_timeout(make_cluster):
    """The outage ends after the confirmation that came with the token has run out."""
    cluster = make_cluster(3).start()
    follower, timeout_s = cluster.others(cluster.leader())[0], leisure(24)
    with take(follower, LOCK, f'timeout={timeout_s * 1000:.0f}ms') as holder:
        token = holder.token()
        time.sleep(0.23 * timeout_s)
        with paused(*cluster.others(follower)):
            time.sleep(0.45 * timeout_s)
        cluster.wait(lambda: (reply := follower.ask('DELETE', f'{LOCK}?token={token}')) and reply.status < 300, 'the lock is freed')
        assert holder.end() != 'cut'
    cluster.check_logs()


def test_an_entry_that_has_waited_gets_a_new_confirmation(make_cluster):
    """That of its creation would run out just after the grant, and the node would cut the stream."""
    node, timeout_s = make_cluster(3).start().leader(), leisure(3)
    with take(node, LOCK) as holder:
        first = holder.token()
        with take(node, LOCK, f'timeout={timeout_s * 1000:.0f}ms&passive') as waiter:
            time.sleep(0.6 * timeout_s)
            assert node.ask('DELETE', f'{LOCK}?token={first}').status == 204
            token = waiter.token()
            assert node.ask('PUT', f'{LOCK}?token={token}', b'').status == 200
            time.sleep(0.1 * timeout_s)
            assert node.ask('DELETE', f'{LOCK}?token={token}').status == 204
            assert waiter.end() != 'cut'
