# SPDX-License-Identifier: Apache-2.0
"""What happens to the cluster. Each trouble is a context manager that gets the day, and lasts for its block. An
*accident* hits nodes or links, and comes together with a *burden*."""
import contextlib
import os
import shutil
import signal
import ssl
import threading
import time

from harness.connection import NotSent
from harness.faults import nemesis
from harness.faults.cramped import MIB, cut_power, free_bytes
from harness.node import LISTENING

from .actor import Actor
from .diary import FLOOD, HANG, KILL, OUTAGE, SHORT, STALL, STOP, TIMEOUT_S, TOKEN
from .plant import DISK_MIB


class SlowStarts(Actor):
    """A node holds requests while it starts. If a busy machine makes that long, it does the harm of a node that hangs."""
    pause_s = (0.2, 0.2)

    def __init__(self, day):
        super().__init__(day, 'notice slow starts')
        self.first_seen, self.listening = {}, set()

    def step(self):
        for node in self.plant:
            process = node.process
            if process in self.listening or LISTENING.search(node.log()):
                self.listening.add(process)
            elif time.monotonic() > self.first_seen.setdefault(process, time.monotonic()) + TIMEOUT_S / 3 and node.alive():
                with self.diary.harming({HANG}, [node.number]):
                    pass
        return True


class SmallDisks(Actor):
    """Notes which nodes are short of space. A node is believed only if half of its disk is in use."""
    pause_s = (0.2, 0.2)

    def __init__(self, day):
        super().__init__(day, 'notice small disks')
        self.harms, self.complaints, self.refusals = {}, {}, {}

    def step(self):
        for node in self.plant:
            if not node.alive():  # its disk may be about to be unmounted
                continue
            free, log = free_bytes(node.directory.parent), node.log()
            complaints = log.count('is nearly full')
            says_so = complaints > min(log.count('has room again'), self.complaints.get(node.process, 0))
            self.complaints[node.process] = complaints
            if says_so and free < DISK_MIB * MIB / 2:
                self.prolong(SHORT, node)
            if free < 16 * MIB:  # less than a segment of the journal, so the node may wait for space
                self.prolong(HANG, node)
            self.add_space_if_asked(node, log)
        return True

    def add_space_if_asked(self, node, log):
        """The data outgrows the manual's sizing, so a node may lack the room to catch up. The manual says to add space."""
        before, withheld = self.refusals.get(node.process, 0), node.directory.with_name('withheld')
        self.refusals[node.process] = log.count('not enough space to receive and load the checkpoint')
        if self.refusals[node.process] > before and withheld.exists() and not withheld.with_name('ballast').exists():
            self.diary.note(f'    {node} gets a larger disk')
            withheld.unlink()

    def prolong(self, kind, node):
        """The other nodes learn late that there is room again."""
        harm = self.harms.get((kind, node))
        if harm is None or harm.end < time.monotonic():
            harm = self.harms[kind, node] = self.diary.begin({kind}, [node.number])
            self.diary.note(f'    {node}: {kind}', shown=False)
        harm.end = time.monotonic() + 2


# ---- Accidents ----


def two(day):
    return day.plant.others(day.veteran)


@contextlib.contextmanager
def new_leader(day):
    wanted = day.victim().status()['node']
    day.plant.insist('PUT', '/v1/cluster/leader', {'id': wanted}, also=[409])
    yield


@contextlib.contextmanager
def power_loss(day):
    nodes = two(day) if day.spares_veteran() else list(day.plant)
    for node in nodes:
        node.send(signal.SIGKILL)
    with nemesis.killed(*nodes):
        for node in nodes:
            node.finish()
            cut_power(node.directory.parent)
        yield


@contextlib.contextmanager
def rolling_restart(day):
    for node in day.chance.sample(two(day), 2):
        day.hit(node).terminate()
        day.plant.start(node.number)
    yield


@contextlib.contextmanager
def new_addresses(day):
    """The node comes back elsewhere, and its names follow later."""
    node = day.victim(ends=True)
    with nemesis.terminated(node):
        day.plant.network.move(node.number)
    yield
    day.plant.publish_names()
    day.plant.reload_proxy()


@contextlib.contextmanager
def lost_disk(day):
    node = day.victim(ends=True)
    with nemesis.killed(node):
        shutil.rmtree(node.directory)
    yield


@contextlib.contextmanager
def damaged_file(day):
    """The node names the file. It uses another copy and warns until its next start, or it refuses to start."""
    node = day.victim(ends=True)
    node.terminate()
    file = day.chance.choice([node.directory / 'identity', *sorted(node.directory.glob('checkpoint/' + '[0-9a-f]' * 16))[-1:]])
    with open(file, 'r+b') as opened:
        opened.seek(day.chance.randrange(file.stat().st_size - 8))
        opened.write(b'damaged!')
    status = node.try_to_start()
    assert status in (None, 78) and file.name in node.log(), f'{node} with a damaged {file}: {status}'
    yield
    if status is None:
        node.terminate()
    else:
        shutil.rmtree(node.directory)
    node.spawn()


def cut_link(day):
    one, bridge, other = day.chance.sample(list(day.plant), 3)
    return nemesis.split(day.plant, [day.hit(one), bridge], [bridge, day.hit(other)])


@contextlib.contextmanager
def stalls(day):
    """All nodes or the followers pause for 1.5 s, three times. That must cost no holder its lock."""
    for pause_s in (0, 3, 3):
        time.sleep(pause_s)
        with nemesis.paused(*day.plant.others(day.chance.choice([None, None, day.plant.current_leader()]))):
            time.sleep(1.5)
    yield


@contextlib.contextmanager
def narrow_link(day):
    node = day.victim()
    day.plant.network.narrow(node.number, day.chance.choice(['256kbit', '2mbit']))
    yield
    day.plant.restore_link(node)


@contextlib.contextmanager
def filled(nodes, leave):
    for node in nodes:
        with open(node.directory.with_name('ballast'), 'ab') as file, contextlib.suppress(OSError):  # the node may be faster
            os.posix_fallocate(file.fileno(), file.tell(), max(1, free_bytes(file.name) - leave))
    yield
    for node in nodes:
        node.directory.with_name('ballast').unlink(missing_ok=True)  # it can be lost with the power


ACCIDENTS = {
    'a node is killed': ({KILL}, lambda day: nemesis.killed(day.victim(ends=True))),
    'a rolling restart': ({STOP}, rolling_restart),
    'a node pauses': ({HANG}, lambda day: nemesis.paused(day.victim())),
    'a node is cut off': ({HANG}, lambda day: day.chance.choice([nemesis.isolated, nemesis.deaf, nemesis.mute])(day.plant, day.victim())),
    'a link is cut': ({HANG}, cut_link),
    'a link is narrow': ({HANG}, narrow_link),
    'a link loses packets': ({HANG}, lambda day: nemesis.lost(day.plant, day.chance.uniform(0.05, 0.3), day.plant.network.links([day.victim().number]))),
    'a disk has no byte left': ({HANG}, lambda day: filled([day.victim()], 0)),
    'a disk hangs': ({HANG}, lambda day: nemesis.hanging(day.victim().process, 'journal')),
    'a node gets new addresses': ({STOP, HANG}, new_addresses),
    'a node is replaced': ({KILL, HANG}, lost_disk),
    'a file is damaged': ({STOP, HANG}, damaged_file),
    'short stalls recur': ({STALL}, stalls),
    'all links are cut': ({OUTAGE}, lambda day: nemesis.split(day.plant)),
    'the power fails': ({OUTAGE}, power_loss),
    'the leader is moved': (set(), new_leader),
}

# Each day begins with these, at a follower and for longer than a timeout. They are the most likely to show two holders.
FIRST_ACCIDENTS = ('a node is cut off', 'a disk hangs')

# ---- Burdens ----


@contextlib.contextmanager
def flood(day):
    """Other clients write large values as fast as they can."""
    over = threading.Event()

    def write(node, path, value):
        while not over.is_set():
            reply = node.ask('PUT', f'/v1/znodes/flood/{path}?parents', value, {'Prefer': 'wait=3'}, 4)
            if reply is None or reply.status >= 300:
                day.diary.expect(reply is None or reply.status in (503, 504, 507), f'a large write got {reply}')
                over.wait(0.2)

    threads = [threading.Thread(target=write, args=(node, f'{node.number}-{number}', day.chance.randbytes(size)), daemon=True)
               for node in day.plant for number, size in enumerate((1_000_000, 300_000, 50_000))]
    for thread in threads:
        thread.start()
    try:
        yield
    finally:
        over.set()
    for thread in threads:
        thread.join()
    day.plant.insist('DELETE', '/v1/znodes/flood?recursive', also=[404])


def full_disks(day):
    """Another program leaves less space than the nodes' reserve."""
    return filled(day.chance.sample(list(day.plant), day.chance.choice([1, 3])), 56 * MIB)


@contextlib.contextmanager
def new_certificates(day):
    for node in day.plant:
        day.plant.renew_certificates(node)
    yield
    for node in day.plant:
        wanted = ssl.PEM_cert_to_DER_cert(day.plant.authority.with_name(f'node{node.number}.pem').read_text())
        day.plant.wait(lambda: presented(node) == wanted, f'{node} presents its new certificate', 60)


def presented(node):
    connection = node.connection()
    with contextlib.closing(connection), contextlib.suppress(NotSent):
        return connection.socket.getpeercert(True)
    return None


@contextlib.contextmanager
def new_tokens(day):
    """The files get new tokens first, as the manual says."""
    old = {user: day.plant.insist('GET', f'/v1/tokens?user={user}').json['tokens'] for user in ('app', 'ops')}
    for user in old:
        day.plant.write_token(user, day.plant.insist('POST', '/v1/tokens', {'user': user}).json['token'])
    time.sleep(1)
    for user, tokens in old.items():
        for token in tokens:
            day.plant.insist('DELETE', f'/v1/tokens/{token["id"]}?user={user}', also=[404])
    yield


BURDENS = {
    'large writes': ({FLOOD}, flood),
    'full disks': (set(), full_disks),  # SmallDisks notes the harm
    'new certificates': (set(), new_certificates),
    'new tokens': ({TOKEN}, new_tokens),
}


def deck(names, chance):
    """Yields the names for ever, in random orders, so that a short run repeats none."""
    while True:
        yield from chance.sample(list(names), len(names))
