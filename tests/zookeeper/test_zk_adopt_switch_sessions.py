# SPDX-License-Identifier: Apache-2.0
"""An adopted session behaves like any other, although its id is not a zxid: it begins with the number of the
ZooKeeper server, and may be above 2^63."""
import contextlib
import json
import pathlib
import subprocess

import pytest

from harness.client import expect
from harness.closed import root_token
from harness.needs import needs
from harness.node import binary, environment
from harness.pace import patience
from harness.wait import wait_until
from harness.zookeeper import ensemble
from harness.zookeeper.raw import CLOSE, CREATE, GET, Raw, create, watch
from harness.zookeeper.switch import Switch

pytestmark = needs('zookeeper')

TIMEOUT_MS = 600000
NUMBERS = (1, 200)  # two servers, because a standalone one ignores its number
EPHEMERAL_SEQUENTIAL = 3


def name(client):
    return f'0x{client.session % 2**64:x}'


def queue_up(port, lock):
    """Opens a session, and creates an entry in the queue of this lock as kazoo would."""
    with contextlib.closing(Raw(port)) as client:
        assert client.hello(timeout_ms=TIMEOUT_MS) == TIMEOUT_MS
        assert client.ask(CREATE, create(lock)).error == 0
        reply = client.ask(CREATE, create(f'{lock}/a__lock__', b'kazoo', EPHEMERAL_SEQUENTIAL))
        client.lock, client.entry, client.zxid = lock, reply.body[4:].decode(), reply.zxid
    return client


@pytest.fixture(scope='module')
def switch(module_path):
    servers = ensemble.ensemble(module_path, 2, options=ensemble.QUICK, numbers=NUMBERS, forceSync='no', preAllocSize=1024, maxSessionTimeout=TIMEOUT_MS)
    with Switch(module_path, servers, '--map-size', '1GiB') as made:
        made.low, made.high, made.higher, made.highest = (queue_up(servers[server].port, f'/lock-{i}') for i, server in enumerate((0, 1, 1, 1)))
        assert [client.session % 2**64 >> 56 for client in (made.low, made.high)] == list(NUMBERS)
        made.run()
        made.wait_for_three_voters()
        yield made


@contextlib.contextmanager
def resumed(node, old):
    """Resumes the session on a new connection. Like any client, it retries if the node closes the connection."""
    def attempt():
        client = Raw(node.port)
        try:
            return client, client.hello(old.session, old.password, TIMEOUT_MS, old.zxid)
        except ConnectionError:
            return client.close()

    client, timeout_ms = wait_until(attempt, what='a reply to the greeting')
    with contextlib.closing(client):
        assert (client.session, timeout_ms) == (old.session, TIMEOUT_MS)
        yield client


def curlew(switch, *words):
    environ = environment(CURLEW_URL=f'http://{switch.nodes[1].listen}', CURLEW_TOKEN=root_token(switch.nodes[1]))
    return subprocess.run([pathlib.Path(binary()).with_name('curlew'), *words], env=environ, stdout=subprocess.PIPE, text=True, check=True,
                          timeout=patience(20)).stdout


def test_wrong_password_is_refused(switch):
    for password in (bytes(16), switch.higher.password, switch.high.password[:-1] + bytes([switch.high.password[-1] ^ 1])):
        with contextlib.closing(Raw(switch.nodes[2].port)) as thief:
            assert thief.hello(switch.high.session, password) == 0
    with resumed(switch.nodes[2], switch.high) as client:
        assert client.ask(GET, watch(switch.high.entry, False)).error == 0


def test_sessions_are_listed_page_by_page(switch):
    adopted = [name(client) for client in (switch.low, switch.high, switch.higher)]
    pages = [switch.get('/v1/sessions?limit=1')]
    while 'next' in pages[-1] and len(pages) < 10:
        pages.append(switch.get(f'/v1/sessions?limit=1&cursor={pages[-1]["next"]}'))
    listed = [session for page in pages for session in page['sessions']]
    assert listed == switch.get('/v1/sessions')['sessions']
    assert [(session['id'], session['name'], session['timeout_ms'], session['ephemeral_count']) for session in listed[:3]] == [
        (session, 'adopted', TIMEOUT_MS, 1) for session in adopted]
    assert [line.split()[:2] for line in curlew(switch, 'sessions').splitlines() if line.startswith('0x')][:3] == [[one, 'adopted'] for one in adopted]
    assert curlew(switch, 'sessions', name(switch.high)).split() == [switch.high.entry]
    assert switch.get(f'/v1/znodes{switch.high.entry}')['stat']['ephemeralOwner'] == name(switch.high)


def test_http_clients_see_the_lock_until_its_session_ends(switch):
    old = switch.highest
    url = f'/v1/locks{old.lock}'
    holder, = switch.get(url)['held']
    assert (holder['value'], holder['path']) == ('kazoo', old.entry)
    with contextlib.closing(switch.root()) as api:
        expect(api.request('POST', f'{url}?ttl=60s', b'curl'), 409)
        with resumed(switch.nodes[3], old) as client:
            assert client.ask(CLOSE).error == 0
        expect(api.request('GET', f'/v1/sessions/{name(old)}'), 410)
        expect(api.request('POST', f'{url}?ttl=60s', b'curl'), 200)
    holder, = switch.get(url)['held']
    assert holder['value'] == 'curl' and holder['token'] > old.zxid


def check_session(switch, node):
    for old in (switch.low, switch.high):
        with resumed(node, old) as client:
            assert client.ask(GET, watch(old.entry, False)).error == 0


def test_session_outlives_a_change_of_leader(switch):
    successor = switch.get('/v1/cluster')['leader'] % 3 + 1
    with contextlib.closing(switch.root()) as api:
        expect(api.request('PUT', '/v1/cluster/leader', json.dumps({'id': successor}).encode()), 200)
    assert switch.get('/v1/cluster', successor)['leader'] == successor
    check_session(switch, switch.nodes[successor])


def test_session_outlives_a_restart_of_all_nodes(switch):
    for node in switch.nodes.values():
        node.stop()
    for node in switch.nodes.values():
        node.spawn()
    switch.wait_for_three_voters()
    for node in switch.nodes.values():
        check_session(switch, node)
