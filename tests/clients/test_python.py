# SPDX-License-Identifier: Apache-2.0
"""What only the Python client has: `with`, iteration, threads, forks, signals, and its own connections."""
import concurrent.futures
import contextlib
import gc
import itertools
import math
import os
import pickle
import select
import signal
import socket
import ssl
import subprocess
import sys
import threading
import time

import pytest

import curlew

from harness.certificates import make_authority, make_certificate
from harness.client import expect
from harness.cluster import ROOT_TOKEN
from harness.needs import needs
from harness.node import SOURCE, Daemon, environment
from harness.pace import leisure, patience
from harness.wait import wait_until
from .entries import NEVER_S, entries
from .network import anything, locking, problem, read, renewal, watching

pytestmark = pytest.mark.real_time


@pytest.fixture
def client(network):
    with curlew.Client(network.urls, token=ROOT_TOKEN, timeout=patience(20)) as made:
        yield made


def failure(function, *args, **options):
    with pytest.raises(curlew.Error) as raised:
        function(*args, **options)
    return raised.value


@contextlib.contextmanager
def script(network, top, source, first=''):
    """Runs Python source that has `client` and `top`, and yields the process."""
    prelude = (f'import os, signal, sys\n{first}\nimport curlew\ntop = {top!r}\n'
               f'client = curlew.Client({network.urls!r}, token={ROOT_TOKEN!r}, timeout={NEVER_S}, linger=False)\n')
    with subprocess.Popen([sys.executable, '-B', '-c', prelude + source], env=environment(PYTHONPATH=str(SOURCE / 'clients/python')),
                          stdin=subprocess.PIPE, stdout=subprocess.PIPE, bufsize=0, start_new_session=True) as process:
        try:
            yield process
        finally:
            with contextlib.suppress(ProcessLookupError):
                os.killpg(process.pid, signal.SIGKILL)


def next_line(process):
    assert select.select([process.stdout], [], [], patience(20))[0], 'the program prints nothing'
    return process.stdout.readline().decode().strip()


# ---- Leases and watches ----

def test_a_block_frees_its_lease_and_raises_only_after_a_loss(client, api, top):
    with client.lock(top) as lock:
        lock.sleep(0)
    with client.lock(top, wait=0) as lock:
        lock.close()
    assert entries(api, top) == [] and failure(lock.sleep, 0).type == 'lock-lost'

    def lose(error=None):
        with client.lock(top) as lock:
            expect(api.request('DELETE', f'/v1/locks{top}?token={lock.fence}'), 204)
            wait_until(lambda: not lock.held)
            if error:
                raise error

    assert failure(lose).type == 'lock-lost'
    with pytest.raises(KeyError):
        lose(KeyError())


@pytest.mark.parametrize('timeout, took, renewals', [(600, 2.4, 0), (600, 2.5, 1), (8, 1.9, 0), (8, 2, 1)])
def test_only_a_lock_that_is_granted_late_begins_with_a_renewal(network, top, monkeypatch, timeout, took, renewals):
    began = math.floor(curlew._process.now())
    monkeypatch.setattr(curlew._entry, 'now', lambda: began + took * bool(network.seen(locking)))
    with curlew.Client(network.urls, token=ROOT_TOKEN, timeout=timeout) as client, client.lock(top) as lock:
        assert min(len(network.seen(renewal)), 1) == renewals
        if not renewals:
            assert (lock._entry._renew_at, lock._entry._deadline) == (began + timeout / 4, began + 0.9 * timeout)


def test_the_block_of_a_lost_lease_does_not_wait_for_its_removal(client, network, api, top):
    removal = network.inject(lambda request: request.method == 'DELETE', times=math.inf, delay=True)
    lock = client.lock(top)
    expect(api.request('DELETE', f'/v1/locks{top}?token={lock.fence}'), 204)
    with pytest.raises(curlew.Error), lock:
        lock.sleep()
    assert removal.wait_hit().open
    removal.release()


def test_an_iteration_skips_to_the_newest_snapshot_and_ends_with_close(client, top):
    watch = client.watch(top)
    snapshots, first = iter(watch), watch.snapshot
    assert next(snapshots) is first is watch.snapshot and first.state == 'live'
    for number in range(3):
        last = client.put(top, str(number))
    wait_until(lambda: watch.snapshot.znodes.get(top) == last)
    assert next(snapshots).znodes == {top: last} and first.znodes == {}
    with pytest.raises(TypeError):
        first.znodes[top] = last
    with concurrent.futures.ThreadPoolExecutor() as pool:
        rest = pool.submit(list, snapshots)
        client.close()
        assert rest.result(patience(20)) == []
    assert (watch.snapshot.state, watch.snapshot.znodes) == ('stale', {top: last})


def test_a_watch_that_the_program_has_dropped_ends(client, network, top):
    assert client.watch(top).snapshot.state == 'live'
    client.put(top, '')
    wait_until(lambda: not any(stream.open for stream in network.seen(watching)), what='the end of the stream')


def test_a_watch_that_cannot_begin_raises_and_leaves_no_stream(network, top):
    with curlew.Client(network.urls, token='not-the-token-of-any-user-at-all') as client:
        assert failure(client.watch, top).type == 'unauthenticated'
    network.inject(watching, times=math.inf, delay=True)
    with curlew.Client(network.urls, token=ROOT_TOKEN, timeout=0.5) as client:
        assert failure(client.watch, top).type == 'unavailable'
        wait_until(lambda: not any(stream.open for stream in network.seen(watching)), what='the end of the streams')


def test_an_error_says_once_that_its_write_is_in_doubt(network, top):
    network.inject(anything, times=math.inf, answer=problem(504, 'outcome-unknown', outcome='unknown'))
    with curlew.Client(network.urls, token=ROOT_TOKEN, timeout=leisure(1)) as client:
        assert str(failure(client.put, top, '')).count('may have been applied') == 1


# ---- Threads, forks and signals ----

def test_threads_share_a_client_and_leave_nothing_behind(trio, top):
    def count():
        return len(os.listdir('/proc/self/fd')), sum(thread.name.startswith('curlew') for thread in threading.enumerate())

    def work(_):
        for _ in range(5):
            with client.lock(top + '/lock') as lock, client.watch(top):
                lock.put(top, str(client.get(top).json() + 1))

    gc.collect()
    before = count()
    with curlew.Client(f'127.0.0.1:{trio[1].port}', token=ROOT_TOKEN, timeout=patience(20)) as client:
        client.put(top, '0')
        with concurrent.futures.ThreadPoolExecutor(8) as pool:
            list(pool.map(work, range(8)))
        assert client.get(top).text == '40'
    wait_until(lambda: all(now <= then for now, then in zip(count(), before)), what='the end of all threads and connections')
    for call in (client.get, client.watch, client.lock):
        with pytest.raises(RuntimeError, match='closed'):
            call(top)


def test_a_forked_child_uses_the_client_and_leaves_the_leases_to_its_parent(network, api, top):
    with script(network, top, '''
watch, member = client.watch(top + '/value'), client.join(top + '/group', 'parent')
with client.lock(top + '/lock') as lock:
    if os.fork() == 0:
        client.put(top + '/value', 'child')
        next(snapshot for snapshot in watch if snapshot.znodes and snapshot.state == 'live')
        print(lock.held, flush=True)
        member.close()
        client.close()
        sys.exit()
    os.wait()
    print(lock.put(top + '/value', 'parent').text, flush=True)
    if os.fork() == 0:
        print('forked', flush=True)
    signal.pause()
''') as process:
        assert [next_line(process) for _ in range(3)] == ['False', 'parent', 'forked']
        assert entries(api, top + '/lock') and entries(api, top + '/group')
        process.kill()  # the second child lives on, and must not keep the connections open
        wait_until(lambda: not entries(api, top + '/lock') and not entries(api, top + '/group'), what='the end of the entries')


@pytest.mark.parametrize('first_use', ['lock.held', 'lock.close()', 'member.close()', 'watch.close()', 'client.close()'])
def test_a_fork_without_hooks_is_noticed_at_the_first_use(network, api, top, first_use):
    with script(network, top, f'''
watch, member, lock = client.watch(top), client.join(top + '/group', 'parent'), client.lock(top + '/lock')
if os.fork() == 0:
    print(bool({first_use}), lock.held, flush=True)
    sys.exit()
os.wait()
written = lock.put(top, 'parent')
print(any(snapshot.znodes.get(top) == written for snapshot in watch), flush=True)
signal.pause()
''', first='import logging, random; os.register_at_fork = lambda **_: None') as process:
        assert [next_line(process) for _ in range(2)] == ['False False', 'True']
        assert entries(api, top + '/group') and network.seen(watching)[-1].open and 'initial' in network.seen(watching)[-1].query


@needs('gevent')
def test_threads_that_survive_a_fork_leave_the_entries_alone(network, api, top):
    with script(network, top, '''
member, lock = client.join(top + '/group', 'parent'), client.lock(top + '/lock')
if os.fork() == 0:
    with client.lock(top + '/other') as other:
        other.sleep(2)  # each thread looks at its entry every second
    os._exit(0)
os.wait()
print(lock.put(top, 'parent').text, flush=True)
gevent.sleep(600)
''', first='import gevent.monkey; gevent.monkey.patch_all()') as process:
        assert next_line(process) == 'parent' and len(entries(api, top + '/group')) == 1
        assert {request.path for request in network.seen(lambda request: request.method == 'DELETE')} == {f'/v1/locks{top}/other'}


@pytest.mark.parametrize('number', [signal.SIGINT, signal.SIGTERM])
def test_a_signal_ends_a_wait_and_its_entry(client, network, api, top, number):
    lock = client.lock(top)
    with script(network, top, '''
signal.signal(signal.SIGTERM, lambda *_: client.close())
try:
    client.lock(top)
except (KeyboardInterrupt, RuntimeError):
    print('ended', flush=True)
    sys.stdin.read()
''') as process:
        wait_until(lambda: {request.query['token'] for request in network.seen(renewal)} - {str(lock.fence)}, what='the waiter')
        process.send_signal(number)
        assert next_line(process) == 'ended'
        wait_until(lambda: entries(api, top) == [lock.fence], what='the end of the entry')


@pytest.mark.parametrize('name, args', [('lock', ()), ('join', ('a:1',))])
def test_an_interrupt_at_any_step_leaves_no_entry(client, api, top, name, args):
    """The steps are the calls of the client's own functions. The last round is not interrupted."""
    def interrupt(frame, _event, _argument):
        if frame.f_globals['__name__'].startswith('curlew.') and next(calls) == step:
            raise KeyboardInterrupt
        return on_return if frame.f_code.co_name == 'spawn' else None

    def on_return(_frame, event, _argument):
        if event == 'return' and next(calls) == step:
            raise KeyboardInterrupt
        return on_return

    others = set(threading.enumerate())
    for step in itertools.count():
        calls = itertools.count()
        with contextlib.suppress(KeyboardInterrupt):
            sys.settrace(interrupt)
            made = getattr(client, name)(top, *args)
            sys.settrace(None)
            break
        wait_until(lambda: not any(thread.name in ('curlew-entry', 'curlew-member') for thread in set(threading.enumerate()) - others),
                   what='the end of the entry')
    made.close()
    assert step > 10 and entries(api, top) == []


def test_a_reply_has_no_finalizer_in_python():
    """Python drops a KeyboardInterrupt that arrives in such a finalizer. That of a reader calls `close`."""
    assert not hasattr(curlew._reply.Reply, '__del__')
    assert not {'__del__', 'close', 'closed', 'flush'} & set(vars(curlew._wire._Reader))


def test_errors_and_snapshots_can_go_to_another_process(client, top):
    znode = client.create(top, '\ufeff{"a": 1}\n')
    error = failure(client.create, top)
    snapshot, copied = pickle.loads(pickle.dumps((client.watch(top).snapshot, error)))
    assert snapshot.znodes == {top: znode} and znode.json() == {'a': 1}
    assert type(copied) is curlew.NodeExists
    assert (copied.type, copied.outcome, copied.problem, str(copied)) == ('node-exists', 'not_applied', error.problem, str(error))


# ---- Connections ----

def test_a_connection_is_kept_but_not_used_after_its_end(client, network, top):
    for _ in range(3):
        assert client.get(top) is None
    assert [len(relay.connections) for relay in network.relays] == [1, 0, 0]
    network.relays[0].cut()
    assert client.request('POST', '/v1/sessions', {'timeout_ms': 1000})['id']  # this route is tried only once


@pytest.mark.parametrize('usual_s', [0.002, 0.8], ids=['near', 'far'])
def test_a_burst_grows_while_replies_are_as_quick_as_usual(monkeypatch, usual_s):
    monkeypatch.setattr(curlew._limit, 'now', lambda: 0)
    limit, done = curlew._limit.Limit(), threading.Event()

    def call(_):
        limit.enter(NEVER_S)
        done.wait()
        limit.leave()

    with concurrent.futures.ThreadPoolExecutor(20) as pool:
        pool.map(call, range(20))
        wait_until(lambda: len(limit._waiting) == 16, what='the waiting calls')
        for took in [usual_s] * 10 + [2 * usual_s + 0.1] * 3:
            limit.note_reply(True, took)
        limit.leave()
        running = len(limit._running)
        done.set()
    assert running == 4 + 10 - 3


def test_a_renewal_needs_no_new_thread(client, top, monkeypatch):
    def refuse(*_):
        raise RuntimeError("can't start new thread")

    monkeypatch.setattr(curlew._renewal, 'spawn', refuse)
    with client.session() as session:
        assert session.held


def test_the_calls_of_the_program_leave_the_connection_of_a_lease_alone(client, network, top):
    with client.session() as session:
        session.put(top + '/a', '')
        client.get(top)
    last_methods = [connection.current.method for connection in network.relays[0].connections]
    assert sorted(last_methods) == ['DELETE', 'GET', 'GET']  # the third is the stream


def test_a_value_travels_as_its_bytes(client, network, top):
    for value in b'', b'\xff\0\r\n', '\ufeffé'.encode(), b'{"data": 1}', bytes(range(256)) * 3900:
        assert client.put(top, value) == client.get(top)
        assert network.seen(read)[-1].reply.endswith(b'\r\n\r\n' + value)
    client.request('POST', '/v1/multi', {'ops': [{'op': 'create', 'path': top + '/null', 'data': None}]})
    assert client.get(top + '/null').data == b''


def test_a_large_value_gets_the_refusal_of_the_node(trio, top):
    with curlew.Client(f'127.0.0.1:{trio[1].port}', token=ROOT_TOKEN, timeout=patience(20)) as client:
        error = failure(client.put, top, bytes(30_000_000))
        assert (error.type, error.outcome, client.get(top)) == ('body-too-large', 'not_applied', None)


@pytest.mark.parametrize('head, piece', [
    (b'HTTP/1.1 200 OK\r\nX-Zxid: 1\r\nLong: ', b'a'), (b'HTTP/1.1 200 OK\r\nX-Zxid: 1\r\n\r\n', b' '),
    (b'HTTP/1.1 200 OK\r\nX-Zxid: 1\r\nContent-Length: 999999999999\r\n\r\n', b' ' * 65536),
    (b'HTTP/1.1 500 No\r\nContent-Type: application/json\r\nContent-Length: 9999\r\n\r\n', b'[' * 9999), (b'SSH-2.0\r\n', b'\r\n')],
    ids=['header', 'body', 'length', 'nesting', 'protocol'])
def test_an_endless_or_foreign_reply_ends_with_the_timeout(head, piece):
    def serve():
        with contextlib.suppress(OSError), listener.accept()[0] as connection:
            connection.sendall(head)
            while True:
                connection.sendall(piece)
                time.sleep(0.01)

    with socket.create_server(('127.0.0.1', 0)) as listener:
        threading.Thread(target=serve, daemon=True).start()
        url = f'http://127.0.0.1:{listener.getsockname()[1]}'
        with curlew.Client([url + '/a', url + '/b'], timeout=0.5) as client:
            assert failure(client.get, '/a').type == 'unavailable'


def test_a_name_server_that_hangs_stops_no_call(network, top, monkeypatch):
    released, known, look_up = threading.Event(), ['known.invalid'], socket.getaddrinfo

    def answer_once(host, port, **options):
        if host in known:
            known.remove(host)
        else:
            released.wait()
        return look_up('127.0.0.1', port, **options)

    monkeypatch.setattr(socket, 'getaddrinfo', answer_once)
    network.inject(anything, times=math.inf, answer=b'HTTP/1.1 204 OK\r\nX-Zxid: 1\r\nConnection: close\r\n\r\n')
    port = network.urls[0].rpartition(':')[2]
    with curlew.Client(f'unknown.invalid:{port},known.invalid:{port}', timeout=leisure(3)) as client:
        assert client.delete(top) and client.delete(top)
    released.set()


def test_tls_with_a_context_or_the_variables(tmp_path, monkeypatch):
    make_authority(tmp_path / 'ours')
    make_certificate(tmp_path / 'ours', '127.0.0.1')
    authority = str(tmp_path / 'ours/authority.pem')
    node = Daemon(tmp_path / 'node', '--tls-certificate', tmp_path / 'ours/node.pem', '--tls-key', tmp_path / 'ours/node.key').start()
    try:
        with curlew.Client(f'127.0.0.1:{node.port}', ssl=ssl.create_default_context(cafile=authority)) as client:
            assert client.put('/a', 'b') == client.get('/a') and 'https://' in repr(client)
            assert failure(client.put, '/a', bytes(30_000_000)).type == 'body-too-large'
        monkeypatch.setenv('CURLEW_AUTHORITY', authority)
        with curlew.Client(f'https://localhost:{node.port}', timeout=leisure(1)) as client:  # the certificate has another name
            assert failure(client.put, '/a', 'c').outcome == 'not_applied'
        monkeypatch.setenv('CURLEW_CERTIFICATE', 'missing')
        with pytest.raises(ValueError, match='CURLEW_CERTIFICATE=missing: '):
            curlew.Client('https://127.0.0.1')
        monkeypatch.setenv('CURLEW_CERTIFICATE', str(tmp_path / 'ours/node.pem'))
        for key, shown in ('gone.key', '=gone.key'), ((tmp_path / 'ours/node.key').read_text(), ''):
            monkeypatch.setenv('CURLEW_KEY', key)
            with pytest.raises(ValueError, match=f'^cannot use CURLEW_KEY{shown}: '):
                curlew.Client('https://127.0.0.1')
    finally:
        node.stop()


# ---- Arguments ----

@pytest.mark.parametrize('options', [
    {'urls': ''}, {'urls': []}, {'urls': 'n1/chroot'}, {'urls': 'ftp://n1'}, {'urls': 'http://user:secret@n1'}, {'urls': 'n1:99999'}, {'urls': 2181},
    {'timeout': 0}, {'timeout': '10s'}, {'timeout': math.nan}, {'token': b'bytes'}, {'ssl': True}], ids=str)
def test_bad_settings_are_refused(options):
    with pytest.raises((TypeError, ValueError)) as raised:
        curlew.Client(**options)
    assert 'secret' not in str(raised.value)


def test_addresses_are_completed():
    assert repr(curlew.Client('N1, n2:1;[::1] https://proxy/curlew/,n1')) == \
        '<curlew.Client http://n1:2181,http://n2:1,http://[::1]:2181,https://proxy/curlew>'


def test_bad_requests_are_refused_before_anything_is_sent(client, network, top):
    for call in [lambda: client.request('get', '/'), lambda: client.request('GET', '/', b''), lambda: client.request('GET', '/v1/znodes/a/../b'),
                 lambda: client.request('GET', 'v1'), lambda: client.request('GET', '/', headers={'a': 'b\r\nc: d'}), lambda: client.put(top, None),
                 lambda: client.put(top, '', mzxid='7'), lambda: client.lock(top, wait=-1), lambda: client.lock(top, label=7), lambda: client.get(b'/a'),
                 lambda: client.get('/a\n'), lambda: client.transaction({'op': 'put'}), lambda: client.transaction([{'op': 'put', 'path': top}])]:
        with pytest.raises((TypeError, ValueError, curlew.Error)):
            call()
    assert network.exchanges == []


def test_request_reaches_the_rest_of_the_api(client, top):
    client.request('PATCH', f'/v1/znodes{top}/é a?parents', {'name': 'é'})
    assert client.get(top + '/é a').json() == {'name': 'é'}
    assert client.request('PATCH', f'/v1/znodes{top}/hits?add=2&raw').strip() == '2'
    assert client.transaction([{'op': 'get', 'path': top + '/hits'}]) == [client.get(top + '/hits')]
    assert client.request('DELETE', f'/v1/znodes{top}/hits') is None


def test_a_watch_warns_of_a_znode_that_it_may_not_read(url, caplog):
    with curlew.Client(url) as client:
        client.put('/partly/private/db', 'value')
        client.request('PUT', '/v1/acl/partly/private', '{"acl":["world:anyone:a"]}')
        assert list(client.watch('/partly').snapshot.znodes) == ['/partly']
    assert [text.endswith('at and below /partly/private') for text in caplog.messages] == [True]
