# SPDX-License-Identifier: Apache-2.0
"""A node in trouble does no more harm than a dead one: the clients of the other nodes write, lock and undo."""
import contextlib
import json
import subprocess
import threading
import time

import pytest

from harness.command import command
from harness.faults import nemesis
from harness.faults.cramped import MIB, ext4, fill, memory_limit
from harness.load import overloading
from harness.node import environment
from harness.pace import leisure, patience
from harness.wait import wait_until
from harness.zookeeper import raw

OLD_VALUE = b'v' * 60_000


def ok(node, method, target, body=None):
    reply = node.ask(method, target, body, {'Prefer': f'wait={min(patience(10), 60):.0f}'})
    assert reply is not None and reply.status < 300, f'{node}: {method} {target}: {reply}\n{node.cluster.describe()}'
    return reply


@contextlib.contextmanager
def nearly_full(node):
    """Another program fills the disk slowly, so that dropping old values would end the shortage for a moment."""
    for leave in range(30 * MIB, 0, -MIB // 2):
        fill(node.directory.parent, leave)
        time.sleep(0.03)
        if 'is nearly full' in node.log():
            break
    time.sleep(1.5)  # a node waits for one second before it drops old values
    ok(node, 'PUT', '/v1/znodes/through-the-full-node', bytes(3000))
    status = node.status()
    votes = any(member['disk_full'] and member['role'] != 'spare' for member in status['members'])
    assert not status['full'] and not (votes and status['tolerates'])
    yield
    node.directory.with_name('ballast').unlink()


@contextlib.contextmanager
def without_a_byte(node):
    """Prepared segments of the journal and a database in memory can last for a while. So writes go on until the node waits."""
    def waits():
        return b'waits for space' in node.ask('GET', '/readyz?verbose').body

    fill(node.directory.parent, 0)
    yield
    for _ in range(100):
        zxid = ok(node.cluster[1], 'PUT', '/v1/znodes/more', bytes(900_000)).zxid
        if node.cluster.wait(lambda: 'waits' if waits() else node.status()['zxid'] >= zxid, 'the node waits or follows') == 'waits':
            break
    assert waits()
    reply = node.ask('PUT', '/v1/znodes/through-the-full-node')
    assert (reply.status, reply.json['outcome']) == (503, 'not_applied')
    assert node.ask('GET', '/v1/znodes', None, {'Prefer': 'wait=60'}).status == 503
    node.directory.with_name('ballast').unlink()


@contextlib.contextmanager
def slow_disk(node):
    over = threading.Event()

    def brake():
        while not over.wait(0.002):
            with nemesis.hanging(node.process, 'journal'):
                over.wait(0.5)

    thread = threading.Thread(target=brake)
    thread.start()
    try:
        yield
    finally:
        over.set()
        thread.join()


ILLNESSES = {
    'dead': nemesis.killed,
    'nearly-full-disk': nearly_full,
    'no-byte-left': without_a_byte,
    'slow-disk': slow_disk,
    'hanging-disk': lambda node: nemesis.hanging(node.process, 'journal'),
    'little-memory': contextlib.nullcontext,  # it has that from its start
    'slow-link': lambda node: nemesis.narrow(node.cluster, '1mbit', node),
}


@pytest.fixture
def patient(make_cluster, tmp_path, pytestconfig, illness, role):
    """The node that will be ill. It has a small disk."""
    with contextlib.ExitStack() as stack:
        cluster = make_cluster(4 if role == 'spare' else 3, '--disk-reserve-bytes', '16MiB', initial=3)
        node = cluster[len(cluster)]
        node.directory = stack.enter_context(ext4(tmp_path / 'disk', 200)) / 'data'
        node.expected_faults = 'is nearly full|waits for space|No space left'
        if illness == 'little-memory':
            node.prefix = stack.enter_context(memory_limit(32 * MIB))
            node.program = pytestconfig.getoption('optimised')  # ASan does not fit into this limit
        stack.callback(node.kill)
        cluster.start(1, 2, 3)
        if role == 'spare':
            ok(cluster[1], 'POST', '/v1/cluster/members', json.dumps({'peer': node.peer}))
            node.expected_faults += '|is not invited'  # it can be faster than a follower's execution
        cluster.start()
        wanted = json.dumps({'id': 3 if role == 'leader' else 1})
        cluster.wait(lambda: cluster[1].ask('PUT', '/v1/cluster/leader', wanted).status == 200, 'the wanted leader')
        yield node


def write_and_lock(node, client):
    top = f'/of-{node.number}'
    for number, size in enumerate([1, 3000, *[900_000] * 5, 3000]):
        ok(node, 'PUT', f'/v1/znodes{top}/{number}?parents', bytes(size))
    client.send(*((version + 1, raw.SET, raw.put(top, bytes(90), version)) for version in range(200)))
    assert {client.reply().error for _ in range(200)} == {0}
    token = int(ok(node, 'POST', '/v1/locks/new?ttl=1m', b'').body)
    ok(node, 'DELETE', f'/v1/locks/new?token={token}')


@pytest.mark.parametrize('role', ['leader', 'follower', 'spare'])
@pytest.mark.parametrize('illness', ILLNESSES)
def test_clients_of_the_other_nodes_go_on(patient, illness, role):
    cluster, first = patient.cluster, patient.cluster[1]
    for number in range(30):
        before = ok(first, 'PUT', f'/v1/znodes/prod/{number}?parents', OLD_VALUE).zxid
    ok(first, 'DELETE', '/v1/znodes/prod?recursive')
    holder = overloading.take_lock(first, 'held', f'timeout={leisure(10):.0f}s')
    token, clients = holder.token(), {node: overloading.zookeeper(node, 40) for node in (first, cluster[2])}
    with ILLNESSES[illness](patient):
        for node, client in clients.items():
            write_and_lock(node, client)
        ok(first, 'POST', f'/v1/history/prod?at={before}')
        assert ok(cluster[2], 'GET', '/v1/znodes/prod/0?raw').body == OLD_VALUE
        ok(cluster[2], 'GET', f'/v1/locks/held?token={token}')
    cluster.wait_ready()
    assert ok(patient, 'GET', '/v1/znodes/prod/29?raw').body == OLD_VALUE
    cluster.check_logs()


@pytest.mark.parametrize('trouble', [ILLNESSES['hanging-disk'], lambda node: nemesis.isolated(node.cluster, node)], ids=['hanging-disk', 'cut-off'])
def test_clients_that_wait_at_a_sick_node_block_no_lock(make_cluster, trouble):
    """`curlew` moves to another node. The entries of clients that know no other expire, whichever way they are renewed."""
    cluster = make_cluster(3).start()
    leader, switch = cluster.leader(), cluster.network.switch
    sick = cluster.others(leader)[0]
    tokens = {name: int(ok(leader, 'POST', f'/v1/locks/{name}?ttl=1h', b'').body) for name in ('moves', 'plain', 'renews')}

    def entries():
        return [ok(leader, 'GET', f'/v1/znodes/{name}').json['stat']['numChildren'] for name in tokens]

    def are_free():
        sick.ask('PUT', f'/v1/locks/renews?token={renewing.headers["X-Zxid"]}', b'', {'Prefer': 'wait=1'})
        return entries() == [0, 0, 0]

    with contextlib.ExitStack() as stack:
        mover = stack.enter_context(subprocess.Popen([*switch.prefix(), command(), 'lock', '/moves', '--', 'true'], pass_fds=[switch.descriptor],
                                                     env=environment(CURLEW_URL=f'{sick.address},{leader.address}')))
        stack.callback(mover.kill)
        stack.enter_context(overloading.take_lock(sick, 'plain'))
        renewing = stack.enter_context(overloading.take_lock(sick, 'renews', 'passive'))
        cluster.wait(lambda: entries() == [2, 2, 2], 'all clients wait')
        with trouble(sick):
            for name, token in tokens.items():
                ok(leader, 'DELETE', f'/v1/locks/{name}?token={token}')
            wait_until(are_free, 40, 'the end of all entries', entries, 0.5)
            assert mover.wait(patience(30)) == 0
