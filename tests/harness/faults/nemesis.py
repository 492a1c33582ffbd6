# SPDX-License-Identifier: Apache-2.0
"""Fault injection. Each fault is a context manager that lasts until the end of its `with` block. Nemesis chooses
faults at random, from a seed that is printed."""
import contextlib
import ctypes
import os
import pathlib
import random
import threading
import time

import pytest

from harness.netns import libc

PTRACE_ATTACH, PTRACE_DETACH = 16, 17
WALL = 0x40000000  # __WALL: wait for any kind of child, including threads

# ---- Processes ----


@contextlib.contextmanager
def killed(*nodes):
    """Kills the nodes with SIGKILL, and restarts them at the end."""
    for node in nodes:
        if node.alive():
            node.kill()
    yield
    for node in nodes:
        if not node.alive():
            node.spawn()


@contextlib.contextmanager
def hanging(process, name):
    """Stops the thread `name` of the process, as if its file system hung."""
    tasks = pathlib.Path(f'/proc/{process.pid}/task')
    found = [int(task.name) for task in tasks.iterdir() if (task / 'comm').read_text().strip() == name]
    assert len(found) == 1, f'{len(found)} threads are called {name}'
    thread = ctypes.c_long(found[0])
    if libc.ptrace(ctypes.c_long(PTRACE_ATTACH), thread, None, None) != 0:
        pytest.skip('CANNOT STOP A THREAD (ptrace): hanging parts were not tested')
    os.waitpid(found[0], WALL)
    try:
        yield
    finally:
        libc.ptrace(ctypes.c_long(PTRACE_DETACH), thread, None, None)


@contextlib.contextmanager
def terminated(*nodes):
    """Stops the nodes with SIGTERM, and restarts them at the end."""
    for node in nodes:
        if node.serves():
            node.terminate()
    yield
    for node in nodes:
        if not node.alive():
            node.spawn()


@contextlib.contextmanager
def paused(*nodes):
    """Sends SIGSTOP, and SIGCONT at the end. The nodes continue with outdated knowledge."""
    for node in nodes:
        if node.serves():
            node.pause()
    yield
    for node in nodes:
        if node.paused:
            node.resume()


@contextlib.contextmanager
def restarting(node, chance, longest_s=0.3):
    """Kills and restarts the node repeatedly, mostly during its startup. The pauses grow, so that a start eventually
    completes even on a slow machine."""
    over = threading.Event()

    def loop():
        pause_s = longest_s
        while not over.wait(chance.uniform(0, pause_s)):
            if node.alive():
                node.kill()
            node.spawn()
            pause_s *= 1.05

    thread = threading.Thread(target=loop, daemon=True)
    thread.start()
    try:
        yield
    finally:
        over.set()
        thread.join()
    if not node.alive():
        node.spawn()


# ---- The network ----

@contextlib.contextmanager
def lost(cluster, share, links):
    """Silently drops this share of the packets on these links. A share of 1 cuts them."""
    cluster.network.lose(share, links)
    yield
    cluster.network.heal()


def isolated(cluster, node):
    return lost(cluster, 1, cluster.network.links([node.number]))


def deaf(cluster, node):
    """Drops all packets from other nodes to this node."""
    return lost(cluster, 1, [link for link in cluster.network.links() if link[1] == node.number])


def mute(cluster, node):
    """Drops all packets from this node to other nodes."""
    return lost(cluster, 1, [link for link in cluster.network.links() if link[0] == node.number])


@contextlib.contextmanager
def split(cluster, *groups):
    """Only nodes in the same group reach each other. A node in two groups is a bridge."""
    cluster.network.split(*[[node.number for node in group] for group in groups])
    yield
    cluster.network.heal()


@contextlib.contextmanager
def refused(cluster, node, other):
    """Resets all connections between two nodes, including new ones."""
    cluster.network.refuse(node.number, other.number)
    yield
    cluster.network.heal()


@contextlib.contextmanager
def flapping(cluster, node, chance, longest_s=0.5):
    """Isolates and reconnects the node repeatedly."""
    over = threading.Event()

    def loop():
        while not over.wait(chance.uniform(0, longest_s)):
            cluster.network.isolate(node.number)
            over.wait(chance.uniform(0, longest_s))
            cluster.network.heal()

    thread = threading.Thread(target=loop, daemon=True)
    thread.start()
    try:
        yield
    finally:
        over.set()
        thread.join()
    cluster.network.heal()


@contextlib.contextmanager
def narrow(cluster, rate, *nodes):
    for node in nodes:
        cluster.network.narrow(node.number, rate)
    yield
    for node in nodes:
        cluster.network.widen(node.number)


@contextlib.contextmanager
def delayed(cluster, delay_ms, jitter_ms, repeat, *nodes):
    for node in nodes:
        cluster.network.delay(node.number, delay_ms, jitter_ms, repeat)
    yield
    for node in nodes:
        cluster.network.undelay(node.number)


# ---- Random faults ----

def _leader(cluster, chance):
    """Returns the leader if any node names one, otherwise a random node."""
    said = [cluster.led_by(status) for node in cluster if node.serves() and (status := node.status())]
    return next((node for node in said if node is not None), None) or chance.choice(list(cluster))


def _anybody(cluster, chance):
    return chance.choice(list(cluster))


def _target(cluster, chance):
    """Returns the leader half of the time, otherwise a random node."""
    return (_leader if chance.random() < 0.5 else _anybody)(cluster, chance)


def _many(cluster, chance):
    """Returns a random set of at least one node."""
    nodes = list(cluster)
    return chance.sample(nodes, chance.randint(1, len(nodes)))


def _halves(cluster, chance):
    nodes = list(cluster)
    chance.shuffle(nodes)
    at = chance.randint(1, len(nodes) - 1)
    return split(cluster, nodes[:at], nodes[at:])


def _bridge(cluster, chance):
    """Splits the cluster into two sides, with one node that reaches both."""
    nodes = list(cluster)
    chance.shuffle(nodes)
    middle = len(nodes) // 2
    return split(cluster, nodes[:middle + 1], nodes[middle:])


def _some_links(cluster, chance):
    links = cluster.network.links()
    return chance.sample(links, chance.randint(1, len(links)))


FAULTS = {
    'kill': lambda c, r: killed(_target(c, r)),
    'kill several': lambda c, r: killed(*_many(c, r)),
    'kill all': lambda c, r: killed(*c),
    'terminate': lambda c, r: terminated(_target(c, r)),
    'pause': lambda c, r: paused(_target(c, r)),
    'pause several': lambda c, r: paused(*_many(c, r)),
    'restart loop': lambda c, r: restarting(_target(c, r), r),
    'isolate': lambda c, r: isolated(c, _target(c, r)),
    'deaf': lambda c, r: deaf(c, _target(c, r)),
    'mute': lambda c, r: mute(c, _target(c, r)),
    'halves': _halves,
    'bridge': _bridge,
    'cut some links': lambda c, r: lost(c, 1, _some_links(c, r)),
    'lose packets': lambda c, r: lost(c, r.uniform(0.02, 0.3), _some_links(c, r)),
    'reset': lambda c, r: refused(c, *r.sample(list(c), 2)),
    'flap': lambda c, r: flapping(c, _target(c, r), r),
    'narrow': lambda c, r: narrow(c, r.choice(['256kbit', '1mbit', '4mbit']), _target(c, r)),
    'delay': lambda c, r: delayed(c, r.uniform(1, 30), r.choice([0, 1]) * r.uniform(0, 10),
                                  r.choice([0, 0.1]), *_many(c, r)),
}
# At most one fault of each kind is active at a time, because they change the same things.
PROCESSES = ('kill', 'kill several', 'kill all', 'terminate', 'pause', 'pause several', 'restart loop')
WIRES = ('narrow', 'delay')


def _kind(name):
    return 'process' if name in PROCESSES else 'wire' if name in WIRES else 'links'


class Nemesis:
    """Injects random faults one after the other, sometimes several at the same time."""

    def __init__(self, cluster, seed, names=None):
        self.cluster, self.chance = cluster, random.Random(f'nemesis/{seed}')
        self.names = list(FAULTS if names is None else names)
        self.done = {name: 0 for name in self.names}

    def _choose(self):
        first = self.chance.choice(self.names)
        chosen = {_kind(first): first}
        while self.chance.random() < 0.3:
            more = self.chance.choice(self.names)
            chosen.setdefault(_kind(more), more)
        return list(chosen.values())

    def run(self, seconds, recovered, enough=lambda: True):
        """Injects faults for `seconds`, and then until enough() is true. Calls recovered() after most faults and at
        the end; it must wait until the cluster has recovered."""
        end = time.monotonic() + seconds
        while time.monotonic() < end or not enough():
            names = self._choose()
            self.cluster.note(f'begin {", ".join(names)}')
            with contextlib.ExitStack() as stack:
                for name in names:
                    stack.enter_context(FAULTS[name](self.cluster, self.chance))
                    self.done[name] += 1
                time.sleep(self.chance.choice([0.2, 0.5, 1, 2, 4]) * self.chance.uniform(0.5, 1.5))
            self.cluster.note(f'end {", ".join(names)}')
            if self.chance.random() < 0.7:
                recovered()
                self.cluster.note('recovered')
            else:
                time.sleep(self.chance.uniform(0, 0.5))
        recovered()
