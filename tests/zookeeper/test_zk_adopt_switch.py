# SPDX-License-Identifier: Apache-2.0
"""Three closed nodes replace three real ZooKeepers while kazoo, Java and C clients keep working. The clients see
only a lost connection."""
import contextlib
import threading
import time

import pytest
from kazoo.exceptions import NoAuthError
from kazoo.security import make_acl, make_digest_acl

from harness.needs import needs
from harness.pace import leisure, patience
from harness.wait import wait_until
from harness.zookeeper import ensemble
from harness.zookeeper.raw import CREATE, DELETE, GET, SET, Raw, create, integer, put, text, watch
from harness.zookeeper.switch import Switch
from harness.zookeeper.switch_clients import Clients

pytestmark = [
    pytest.mark.optimised,  # the sessions must outlast the switch, and four Java programs load the machine
    pytest.mark.filterwarnings('ignore::DeprecationWarning:kazoo'),
    needs('zookeeper', 'cli_mt')]

WRITERS = ('kazoo-1', 'kazoo-2', 'java-writer', 'c-writer')
WORKERS = (*WRITERS, 'kazoo-locker-1', 'kazoo-locker-2', 'java-locker')
WATCHERS = ('kazoo-watcher', 'java-watcher', 'c-watcher')
GUEST_S = 10  # after this time, a closed node ends the session of a client without rights
KILLED_TIMEOUT_S = 4
SET_ACL, CREATE_CONTAINER, CREATE_TTL, GET_EPHEMERALS, COUNT_DESCENDANTS, ADD_WATCH = 7, 19, 21, 103, 104, 106
CONTAINER, WITH_TTL = 4, 5


class Contest:
    """Two kazoo clients that compete for a lock or an election. The first wins, and holds on until `leave` is set."""

    def __init__(self, clients, hosts, name, run):
        self.clients, self.name = clients, name
        self.history, self.leave = [], threading.Event()
        clients.callback(self.leave.set)
        for who in ('first', 'second'):
            client = clients.kazoo(f'{name}-{who}', hosts)
            clients.thread(f'{name}-{who}', lambda client=client, who=who: run(client, f'/{name}', lambda: self._hold(who)))
            clients.wait(lambda: self.history, f'a holder of /{name}')
        clients.wait(lambda: len(client.get_children(f'/{name}')) == 2, f'a queue at /{name}')
        self.entries = self._entries(client)

    def _hold(self, who):
        self.history.append(f'{who} begins')
        self.leave.wait()
        self.history.append(f'{who} ends')

    def _entries(self, client):
        return {child: client.exists(f'/{self.name}/{child}') for child in client.get_children(f'/{self.name}')}

    def check_and_hand_over(self, client):
        assert self.history == ['first begins']
        assert self._entries(client) == self.entries
        self.leave.set()
        self.clients.wait(lambda: len(self.history) == 4, f'the second holder of /{self.name}')
        assert self.history == ['first begins', 'first ends', 'second begins', 'second ends']


def with_lock(client, path, work):
    with client.Lock(path):
        work()


def as_leader(client, path, work):
    client.Election(path).run(work)


def make_tree(admin):
    for path in ('/writes', '/contended', '/alive', '/missed', '/later'):
        admin.create(path)
    admin.create('/secret', b'hidden', acl=[make_digest_acl('ann', 'secret', all=True)])


def start_work(clients, switch, turns):
    """The watchers know only one follower's address, so they are cut off when that follower stops."""
    follower = f'127.0.0.1:{switch.followers[0].port}'
    turns.touch()
    clients.java('java-writer', switch.hosts, 'write')
    clients.java('java-locker', switch.hosts, 'lock', turns)
    clients.java('java-watcher', follower, 'watch', '/missed', '/later')
    clients.c('c-writer', switch.hosts)
    clients.c('c-watcher', follower, '/missed', '/later')
    for number in (1, 2):
        clients.kazoo_writer(f'kazoo-{number}', switch.hosts)
        clients.kazoo_locker(f'kazoo-locker-{number}', switch.hosts, turns)
    clients.kazoo_watcher('kazoo-watcher', follower, '/missed', '/later')
    clients.wait(lambda: all(clients.records[name].watching for name in WATCHERS), 'the watches')
    clients.wait_for_work(WORKERS, 10)


@contextlib.contextmanager
def anonymous(port, timeout_ms=30000):
    with contextlib.closing(Raw(port)) as client:
        assert client.hello(timeout_ms=timeout_ms) == timeout_ms
        yield client


def check_anonymous_client(port, top):
    """Checks what a client without a password may do. It must be the same on ZooKeeper and on the closed nodes."""
    only_read = integer(1) + integer(1) + text('world') + text('anyone')
    requests = [(CREATE, create(top)), (CREATE_CONTAINER, create(f'{top}/container', mode=CONTAINER)),
                (CREATE_TTL, create(f'{top}/ttl', mode=WITH_TTL) + (60000).to_bytes(8, 'big')), (CREATE, create(f'{top}/list')),
                (SET_ACL, text(f'{top}/list') + only_read + integer(-1)), (SET, put('/', top)), (GET, watch('/zookeeper/config', False)),
                (GET_EPHEMERALS, text('/')), (COUNT_DESCENDANTS, text('/')), (ADD_WATCH, text('/nothing') + integer(1))]
    with anonymous(port) as client:
        assert [client.ask(*request).error for request in requests] == [0] * len(requests)
        assert [client.ask(*request).error for request in ((SET, put(f'{top}/list', b'')), (GET, watch('/secret', False)))] == [-102, -102]
        assert client.ask(DELETE, text(f'{top}/list') + integer(-1)).error == 0


def last_moments(switch):
    """Makes a change that the watchers miss, and an ephemeral whose client never reconnects. Returns that client's
    session timeout in seconds."""
    switch.stop(switch.followers[0])
    timeout_ms = int(leisure(KILLED_TIMEOUT_S) * 1000)
    with anonymous(switch.leader.port, timeout_ms) as killed:
        assert killed.ask(SET, put('/missed', b'new')).error == 0
        assert killed.ask(CREATE, create('/killed', mode=1)).error == 0
    return timeout_ms / 1000


def check_killed_client(switch, admin, timeout_s):
    """The killed client's session gets its full timeout again in the new cluster."""
    wait_until(lambda: admin.retry(admin.exists, '/killed') is None, timeout_s + 20, 'the end of the killed client')
    assert time.monotonic() - switch.adopted_at >= timeout_s


def check_watches(clients, admin):
    """Each watcher reads /secret when a watch fires, which proves that it has resent its password."""
    def wait_for(*paths):
        clients.wait(lambda: all(len(clients.records[name].events) >= len(paths) for name in WATCHERS), f'the events of {paths}')
        assert {name: clients.records[name].events for name in WATCHERS} == dict.fromkeys(WATCHERS, [(path, 'hidden') for path in paths])

    wait_for('/missed')
    admin.set('/later', b'new')
    wait_for('/missed', '/later')


def check_passwords(clients, switch, admin):
    stranger = clients.kazoo('stranger', switch.hosts, password='wrong')
    with pytest.raises(NoAuthError):
        stranger.get('/secret')
    admin.set_acls('/secret', [make_digest_acl('ann', 'secret', all=True), make_acl('world', 'anyone', read=True)])
    stranger.sync('/secret')  # it may be connected to another node
    assert stranger.get('/secret')[0] == b'hidden'


def check_ephemerals(clients, admin, last_zxid):
    """A client in each language has one ephemeral from before the switch, and one from after it."""
    admin.create('/alive/admin-2', ephemeral=True)
    stats = {child: admin.exists(f'/alive/{child}') for child in admin.get_children('/alive')}
    for name in ('admin', 'java-watcher', 'c-watcher'):
        own = [stat for child, stat in stats.items() if child.startswith(name)]
        assert {stat.ephemeralOwner % 2**64 for stat in own} == {clients.records[name].sessions[0]}, name
        assert {stat.czxid > last_zxid for stat in own} == {False, True}, name


def check_sessions(clients, switch, names):
    adopted = {int(session['id'], 16) for session in switch.get('/v1/sessions')['sessions'] if session['name'] == 'adopted'}
    assert not clients.failures(), clients.failures()
    for name in names:
        first, *later = clients.records[name].sessions
        assert set(later) == {first} and first in adopted, name


def check_turns(turns):
    """Each holder of the contended lock released it before the next one got it, and the numbers of their entries
    increase."""
    lines = [line.split() for line in turns.read_text().split('\n')[:-1]]
    holders = [entry for _, entry in lines[::2]]
    assert lines == [[word, entry] for entry in holders for word in ('in', 'out')][:len(lines)]
    numbers = [int(entry[-10:]) for entry in holders]
    assert numbers == sorted(set(numbers))


def check_writes(clients, admin):
    writes = [write for name in WRITERS for write in list(clients.records[name].writes)]
    admin.sync('/writes')
    replies = [admin.get_async(write.path) for write in writes]
    for reply in replies:
        reply.wait(patience(20))
    assert len({write.path[-10:] for write in writes}) == len(writes), 'a sequential number was given twice'
    for write, reply in zip(writes, replies):
        assert reply.successful(), (write, reply.exception)
        data, stat = reply.get()
        assert (data, {field: getattr(stat, field) for field in write.stat}) == (write.data, write.stat), write.path


def test_clients_keep_sessions_locks_watches_and_writes(tmp_path):
    servers = ensemble.ensemble(tmp_path, 3, options=ensemble.QUICK, forceSync='no', preAllocSize=1024, snapCount=500)
    with Switch(tmp_path, servers, '--map-size', '1GiB') as switch, Clients() as clients:
        admin = clients.kazoo('admin', switch.hosts)
        make_tree(admin)
        admin.create('/alive/admin-1', ephemeral=True)
        check_anonymous_client(switch.leader.port, '/at-zookeeper')
        start_work(clients, switch, tmp_path / 'turns')
        contests = [Contest(clients, switch.hosts, 'held', with_lock), Contest(clients, switch.hosts, 'election', as_leader)]
        names = list(clients.records)
        switch.adopt('--prepare')
        clients.wait_for_work(WORKERS, 20)

        killed_timeout_s = last_moments(switch)
        switch.run()

        killed = clients.thread('killed', lambda: check_killed_client(switch, admin, killed_timeout_s))
        clients.wait(lambda: all(clients.records[name].connected_at > switch.adopted_at for name in names), 'the return of all clients')
        guests_end = time.monotonic() + GUEST_S + 1
        check_watches(clients, admin)
        switch.wait_for_three_voters()
        time.sleep(max(0, guests_end - time.monotonic()))  # wait until a client without rights would have lost its session
        killed.join()
        clients.wait_for_work(WORKERS, 10)

        check_sessions(clients, switch, names)
        check_ephemerals(clients, admin, last_zxid=admin.exists('/missed').mzxid)
        for contest in contests:
            contest.check_and_hand_over(admin)
        check_anonymous_client(switch.nodes[2].port, '/at-curlew')
        check_passwords(clients, switch, admin)
        check_turns(tmp_path / 'turns')
        check_writes(clients, admin)
        assert not clients.failures()
        wait_until(lambda: switch.get('/v1/cluster')['tolerates'] == 1, what='a cluster that tolerates a failure')
