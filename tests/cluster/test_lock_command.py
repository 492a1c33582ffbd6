# SPDX-License-Identifier: Apache-2.0
"""Runs `curlew lock` while processes are stopped and killed, machines are cut off and nodes fail. Two commands never
run at the same time, and none is orphaned. CURLEW_LONG=1 runs a thousand rounds, and CURLEW_ROUNDS=N runs N."""
import collections
import os
import pathlib
import random
import signal
import subprocess
import threading
import time

from harness.checkers import alone
from harness.node import binary, environment
from harness.pace import leisure, patience

ROUNDS = int(os.environ.get('CURLEW_ROUNDS') or (1000 if os.environ.get('CURLEW_LONG') else 20))
WORKERS = 5
ENDLESS = 0.2  # share of the commands that never end by themselves; the worker kills their `curlew`
IMPATIENT = 0.1  # share of the `curlew` processes that may get SIGTERM while they wait for the lock


def children(pid):
    try:
        return [int(child) for child in pathlib.Path(f'/proc/{pid}/task/{pid}/children').read_text(encoding='utf-8').split()]
    except OSError:
        return []


def relatives(home):
    """Returns all processes with this HOME: those that the test started, and their descendants."""
    found = []
    for process in pathlib.Path('/proc').glob('[0-9]*'):
        try:
            if f'HOME={home}\0'.encode() in (process / 'environ').read_bytes():
                found.append(int(process.name))
        except OSError:
            pass
    return found


class Worker(threading.Thread):
    """A machine that repeatedly runs the command under the lock."""

    def __init__(self, cluster, directory, rounds, chance):
        super().__init__(daemon=True)
        self.host, self.directory, self.rounds, self.chance = cluster.network.add_host(), directory, rounds, chance
        self.home = directory / f'home{len(cluster.network.hosts)}'
        self.environ = environment(CURLEW_URL=','.join(node.address for node in cluster), HOME=str(self.home))
        self.timeout_s = leisure(1)
        self.process, self.hit, self.impatient = None, False, False
        self.ends, self.left = collections.Counter(), []

    def command(self, endless):
        politeness = self.chance.choice(['', 'trap "" TERM; '])
        script = politeness + alone.script(self.directory, 3600 if endless else self.chance.uniform(0, self.timeout_s))
        return [*self.host.prefix(), str(pathlib.Path(binary()).parent / 'curlew'), 'lock', '-t', f'{self.timeout_s * 1000:.0f}ms', '/alone',
                '--', 'sh', '-c', script]

    def run(self):
        with open(self.directory / 'errors', 'ab') as errors:
            while not self.left and self.rounds.acquire(blocking=False):
                self.impatient = self.chance.random() < IMPATIENT
                endless = self.hit = self.chance.random() < ENDLESS
                self.process = subprocess.Popen(self.command(endless), env=self.environ, pass_fds=[self.host.descriptor],
                                                stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL, stderr=errors)
                if endless:
                    self.kill_when_it_holds()
                self.ends[self.process.wait()] += 1
                self.left = self.orphans()

    def kill_when_it_holds(self):
        while self.process.poll() is None and not children(self.process.pid):
            time.sleep(0.01)
        time.sleep(self.chance.uniform(0, self.timeout_s))
        self.process.kill()

    def orphans(self):
        """Gives the guards time to clean up, and returns the processes that still run."""
        limit = time.monotonic() + patience(20)
        while (left := relatives(self.home)) and time.monotonic() < limit:
            time.sleep(0.01)
        return left


class Trouble(threading.Thread):
    """Repeats `act` until `over` is set."""

    def __init__(self, act):
        super().__init__(daemon=True)
        self.act, self.over, self.count = act, threading.Event(), 0
        self.start()

    def run(self):
        while not self.over.is_set():
            self.act(self.over)
            self.count += 1


def send(pid, number):
    try:
        os.kill(pid, number)
    except ProcessLookupError:
        pass


def hurt_a_process(workers, chance, over):
    """Kills or stops `curlew`, its second guard (a process; see cli/jobs/guarded.c) or the command. At most one of them
    is hit in a round, because the others must then protect the lock. A `curlew` that still waits for the lock may
    get SIGTERM instead."""
    over.wait(chance.uniform(0, 0.3 * workers[0].timeout_s))
    worker = chance.choice(workers)
    family = children(worker.process.pid) if worker.process else []
    if worker.hit or not worker.process:
        return
    if not family:
        if worker.impatient:
            worker.hit = True
            send(worker.process.pid, signal.SIGTERM)
        return
    worker.hit = True
    victim = chance.choice([worker.process.pid, *family])
    if chance.random() < 0.5:
        send(victim, signal.SIGKILL)
        return
    send(victim, signal.SIGSTOP)
    over.wait(chance.uniform(0, 2 * worker.timeout_s))
    send(victim, signal.SIGCONT)


def hurt_the_cluster(cluster, workers, chance, over):
    """Cuts off some machines, or stops or kills a node, for a random time."""
    over.wait(chance.uniform(0, workers[0].timeout_s))
    pause_s, node = chance.uniform(0, 2 * workers[0].timeout_s), chance.choice(list(cluster))
    what = chance.choice(['cut', 'cut', 'stop', 'kill'])
    if what == 'cut':
        cluster.network.cut_hosts(*(worker.host for worker in workers if chance.random() < 0.5))
        over.wait(pause_s)
        cluster.network.cut_hosts()
    elif what == 'stop':
        node.pause()
        over.wait(pause_s)
        node.resume()
    else:
        node.kill()
        over.wait(pause_s)
        node.spawn()


def test_commands_under_a_lock_never_overlap(make_cluster, tmp_path, seed):
    """Some faults, such as a SIGKILL that comes too late, show only once in several hundred
    rounds."""
    cluster = make_cluster(3).start()
    rounds, chance = threading.Semaphore(ROUNDS), random.Random(seed)
    workers = [Worker(cluster, tmp_path, rounds, random.Random(f'{seed}/{i}')) for i in range(WORKERS)]
    for worker in workers:
        worker.start()
    troubles = [Trouble(lambda over: hurt_a_process(workers, random.Random(chance.random()), over)),
                Trouble(lambda over: hurt_the_cluster(cluster, workers, random.Random(chance.random()), over))]
    limit = time.monotonic() + patience(60 + 5 * ROUNDS)
    for worker in workers:
        worker.join(max(0, limit - time.monotonic()))
    stuck = {worker.process.pid: children(worker.process.pid) for worker in workers if worker.is_alive()}
    for trouble in troubles:
        trouble.over.set()
        trouble.join()
    assert not stuck, 'these `curlew` processes, with these children, do not end'
    assert not [worker.left for worker in workers if worker.left], 'a process was orphaned'
    tokens = alone.tokens(tmp_path)
    ends = sum((worker.ends for worker in workers), collections.Counter())
    print(f'{len(tokens)} commands ran, faults: {[trouble.count for trouble in troubles]}, ends: {ends}')
    assert len(tokens) > ROUNDS / 2
    # 125: the cluster was unreachable for longer than `curlew` waits for a reply.
    assert set(ends) <= {0, 123, 125, -signal.SIGKILL, 128 + signal.SIGKILL, -signal.SIGTERM, 128 + signal.SIGTERM}, \
        (tmp_path / 'errors').read_text(encoding='utf-8')
    cluster.check_logs()
