# SPDX-License-Identifier: Apache-2.0
"""Measures how long a cluster of three has no leader: from the fault until another node acknowledges a write that
was sent after it. Both other nodes get such a write at the moment of the fault, and the first reply counts. Clients
write through them throughout, and their failed requests are counted.

The last two rows are not faults: leadership is handed over, or a follower stops voting and votes again. They show
the longest write that overlapped the change.

Needs network namespaces (root). There is no pass or fail."""
import argparse
import collections
import json
import pathlib
import random
import select
import shutil
import signal
import statistics
import sys
import tempfile
import threading
import time

from harness import netns
from harness.cluster import Cluster
from harness.connection import Lost, NotSent
from measure import BUILD

WAIT_S = 30  # timeout of a write
AROUND_S = 0.1  # maximum delay in noticing a change of voters
LATELY = 1000  # requests remembered per writer: over a second's worth


class Writer(threading.Thread):
    """Writes through one node, one request at a time."""

    def __init__(self, node, number):
        super().__init__(daemon=True)
        self.connection = node.connection(WAIT_S)
        self.target = f'/v1/znodes/load{number}'
        self.stopping = threading.Event()
        self.done, self.failed = 0, 0
        self.longest_s = 0.0
        self.lately = collections.deque(maxlen=LATELY)  # (end time, duration in seconds)

    def run(self):
        while not self.stopping.wait(0.001):
            begin = time.monotonic()
            try:
                good = self.connection.request('PUT', self.target, b'x' * 100).status in (200, 201)
            except (NotSent, Lost):
                good = False
            self.done += good
            self.failed += not good
            end = time.monotonic()
            self.longest_s = max(self.longest_s, end - begin)
            self.lately.append((end, end - begin))
        self.connection.close()


class Probe:
    """A write that is ready to be sent on an open connection."""

    def __init__(self, connection, method, target, body):
        self.connection, self.socket = connection, connection.socket
        self.head = (f'{method} {target} HTTP/1.1\r\nHost: {connection.address}\r\nContent-Length: {len(body)}\r\n'
                     f'Prefer: wait={WAIT_S}\r\n\r\n').encode() + body

    def send(self):
        self.socket.sendall(self.head)

    def acknowledged(self):
        return self.socket.recv(65536).startswith((b'HTTP/1.1 200', b'HTTP/1.1 201'))


def used_probe(node):
    """Returns a probe whose connection has already carried the same write."""
    connection, write = node.connection(WAIT_S), ('PUT', '/v1/znodes/probe', b'x')
    connection.request(*write)
    return Probe(connection, *write)


def first_acknowledged(probes, begin):
    """Returns the seconds until one of the writes is acknowledged, or None if all fail."""
    waiting = {probe.socket: probe for probe in probes}
    while waiting:
        for ready in select.select(list(waiting), [], [], WAIT_S)[0] or list(waiting):
            if waiting.pop(ready).acknowledged():
                return time.monotonic() - begin
    return None


def kill(cluster, leader):
    leader.send(signal.SIGKILL)

    def over():
        leader.kill()
        leader.spawn()

    return over


def terminate(cluster, leader):
    leader.send(signal.SIGTERM)

    def over():
        leader.terminate()
        leader.spawn()

    return over


def stop(cluster, leader):
    leader.pause()
    return leader.resume


def silence(cluster, leader):
    """Silently drops every packet between the leader and the other nodes."""
    cluster.network.isolate(leader.number)
    return cluster.network.heal


FAULTS = {'kill -9': kill, 'SIGTERM': terminate, 'SIGSTOP': stop, 'silent partition': silence}


def writers_through(cluster, nodes):
    """Starts one writer per node, and returns when all of them are writing."""
    writers = [Writer(node, number) for number, node in enumerate(nodes)]
    for writer in writers:
        writer.start()
    still_write(cluster, writers, 'the writers write')
    return writers


def still_write(cluster, writers, what):
    before = [writer.done for writer in writers]
    cluster.wait(lambda: all(writer.done > done + 20 for writer, done in zip(writers, before)), what)


def end(writers):
    """Stops the writers. Returns (failed requests, longest request in seconds)."""
    for writer in writers:
        writer.stopping.set()
    for writer in writers:
        writer.join(WAIT_S)
    return sum(writer.failed for writer in writers), max(writer.longest_s for writer in writers)


def measure(cluster, fault, chance):
    """Returns (seconds to the next acknowledged write, failed requests, longest request in seconds)."""
    cluster.wait_ready()
    leader = cluster.leader()
    others = cluster.others(leader)
    probes = [used_probe(node) for node in others]
    writers = writers_through(cluster, others)
    time.sleep(chance.uniform(0, 0.2))  # a random point between two heartbeats
    begin = time.monotonic()
    over = fault(cluster, leader)
    for probe in probes:
        probe.send()
    seconds = first_acknowledged(probes, begin)
    still_write(cluster, writers, 'both other nodes serve')
    failed, longest_s = end(writers)
    over()
    for probe in probes:
        probe.connection.close()
    return seconds, failed, longest_s


def pause(cluster, writers, target, body, done):
    """Requests a change of the cluster, and returns the duration of the longest write that overlapped it."""
    leader = cluster.leader()
    cluster.wait(lambda: leader.ask('PUT', target, json.dumps(body).encode()).status < 300, f'{target} is accepted')
    cluster.wait(done, f'{target} has taken effect')
    seen = time.monotonic()
    still_write(cluster, writers, 'all nodes serve')
    return max(took for writer in writers for ended, took in list(writer.lately)
               if ended > seen - AROUND_S and ended - took < seen)


def change_voters(cluster, writers):
    """Makes a follower a spare, and then a voter again."""
    leader = cluster.leader()
    member = f'/v1/cluster/members/n{cluster.others(leader)[0].number}'
    return max(pause(cluster, writers, member, {'role': role}, lambda: leader.ask('GET', member).json['role'] == role)
               for role in ('spare', 'voter'))


def hand_over(cluster, writers):
    heir = cluster.others(cluster.leader())[0]
    return pause(cluster, writers, '/v1/cluster/leader', {'id': heir.number}, lambda: cluster.leader() is heir)


WISHES = {'hand-over': hand_over, 'change of voters': change_voters}


def measure_wish(cluster, wish):
    """Like `measure`, but for a change that an operator may request at any time."""
    cluster.wait_ready()
    writers = writers_through(cluster, cluster.others())
    pause_s = wish(cluster, writers)
    failed, longest_s = end(writers)
    return pause_s, failed, longest_s


def percentile(values, share):
    return sorted(values)[min(len(values) - 1, int(len(values) * share))]


def row(name, results):
    times = [seconds * 1000 for seconds, _, _ in results if seconds is not None]
    lost = sum(seconds is None for seconds, _, _ in results)
    failed = sum(failed for _, failed, _ in results)
    longest = [longest_s * 1000 for _, _, longest_s in results]
    if not times:
        print(f'{name:18} never')
        return
    print(f'{name:18} {len(results):4} {statistics.median(times):9.1f} {percentile(times, 0.99):9.1f} '
          f'{max(times):9.1f} {statistics.median(longest):13.1f} {max(longest):9.1f} {failed:8}'
          + (f'  {lost} probes failed' if lost else ''), flush=True)


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument('--runs', type=int, default=30, help='number of runs per fault')
    parser.add_argument('--seed', type=int, default=1)
    parser.add_argument('--only', choices=[*FAULTS, *WISHES])
    arguments = parser.parse_args()
    reason = netns.why_not()
    if reason is not None:
        sys.exit(f'fail-over cannot be measured here: {reason}')
    chance = random.Random(arguments.seed)
    directory = pathlib.Path(tempfile.mkdtemp(prefix='failover-', dir=BUILD))
    cluster = Cluster.for_faults(netns.Network(3), directory, ['--heartbeat', '100ms'])  # even on a slow machine
    print(f'{"fault":18} {"runs":>4} {"median ms":>9} {"p99":>9} {"max":>9} {"longest req.":>13} {"max":>9} '
          f'{"failed":>8}')
    try:
        cluster.start()
        for name in [arguments.only] if arguments.only else [*FAULTS, *WISHES]:
            row(name, [measure(cluster, FAULTS[name], chance) if name in FAULTS else measure_wish(cluster, WISHES[name])
                       for _ in range(arguments.runs)])
        cluster.wait_ready()
        cluster.check_logs()
    finally:
        cluster.close()
    shutil.rmtree(directory, ignore_errors=True)


if __name__ == '__main__':
    main()
