# SPDX-License-Identifier: Apache-2.0
"""Names of more than 500 bytes: over both protocols, and across restarts and backups."""
import json
import queue
import select
import subprocess
from urllib.parse import quote

import pytest
from kazoo.security import OPEN_ACL_UNSAFE, READ_ACL_UNSAFE

from harness.client import Client, expect, target
from harness.node import Daemon, binary
from harness.pace import patience
from harness.streams import Stream
from harness.wait import wait_until
from harness.zookeeper import raw

METHODS = ','.join(f'queryUser{i}' for i in range(50))
DUBBO = quote(f'dubbo://10.0.73.219:20901/UserService?methods={METHODS}', safe='')


@pytest.fixture(scope='module')
def daemon(module_path):
    server = Daemon(module_path / 'data').start()
    yield server
    server.stop()


@pytest.fixture
def start(tmp_path):
    """Starts nodes that only this test uses."""
    started = []

    def run(name, *options):
        started.append(Daemon(tmp_path / name, *options).start())
        return started[-1]

    yield run
    for server in started:
        server.stop()


def create_all(api, top, names):
    for at in range(0, len(names), 100):
        expect(api.multi(*({'op': 'create', 'path': f'{top}/{name}'} for name in names[at:at + 100])), 200)


def pages(api, top, **query):
    for _ in range(100):
        page = expect(api.get(top, **query), 200).json
        yield page
        if 'next' not in page:
            return
        query['cursor'] = page['next']
    pytest.fail('the listing does not end')


def test_dubbo_registers(start, connect):
    server = start('data')
    provider, consumer, api = connect(server.port), connect(server.port), Client(server.port)
    path, events = f'/providers/{DUBBO}', queue.Queue()
    provider.create('/providers')
    consumer.get_children('/providers', watch=events.put)
    provider.create(path, ephemeral=True)
    provider.set_acls(path, READ_ACL_UNSAFE + OPEN_ACL_UNSAFE)
    assert events.get(timeout=patience(10)).path == '/providers'
    assert consumer.get_children('/providers') == api.children('/providers') == [DUBBO]
    assert consumer.exists(path, watch=events.put)
    provider.stop()
    event = events.get(timeout=patience(10))
    assert (event.type, event.path) == ('DELETED', path)
    api.close()


def test_names_survive_a_restart_and_a_backup(start, connect, tmp_path):
    def curlewd(*words):
        return subprocess.run([binary(), *words], check=True, capture_output=True, timeout=patience(60)).stdout

    server = start('data')
    zk = connect(server.port)
    names = ['n' * 500, 'n' * 500 + '!', 'n' * 8192, 'o']
    zk.create(f'/d/{names[0]}', b'0', makepath=True)
    for number, name in enumerate(names[1:], 1):
        zk.create(f'/d/{name}', b'%d' % number)
    zk.stop()
    server.kill()
    server.start()
    api = Client(server.port)
    assert api.children('/d') == names
    backup = tmp_path / 'backup'
    backup.write_bytes(expect(api.request('GET', '/v1/snapshot'), 200).body)
    api.close()
    paths = [json.loads(line).get('path', '') for line in curlewd('export', backup).splitlines()]
    assert [path for path in paths if path.startswith('/d/')] == [f'/d/{name}' for name in names]
    curlewd('restore', backup, '--data-dir', tmp_path / 'restored')
    zk = connect(start('restored').port)
    assert [zk.get(f'/d/{name}')[0] for name in zk.get_children('/d')] == [b'0', b'1', b'2', b'3']
    zk.create(f'/d/{names[2]}/{names[2]}')


@pytest.mark.deep
def test_ten_thousand_names_of_2000_bytes_are_listed_in_order(api, zk, top):
    names = ['n' * 500 + f'{i * 7919 % 10000:04}' * 375 for i in range(10000)]
    create_all(api, top, names)
    assert zk.get_children(top) == sorted(names)
    assert [name for page in pages(api, top, view='children') for name in page['children']] == sorted(names)
    expect(api.delete(top, recursive=True), 422, 'too-many-nodes')
    while expect(api.delete(top, recursive=True, limit=10000), 200).json['more']:
        pass
    assert not zk.exists(top)


@pytest.mark.deep
def test_an_event_does_not_disconnect_a_client_that_receives_a_long_list(api, daemon, top):
    create_all(api, top, [f'{i:04}' * 2000 for i in range(4100)])
    client = raw.Raw(daemon.port)
    client.hello()
    client.send((1, raw.CHILDREN, raw.watch(top)))
    assert select.select([client.socket], [], [], patience(20))[0]  # the reply has begun, and most of it is unread
    expect(api.put(f'{top}/new', 'x'), 201)
    other = raw.Raw(daemon.port)
    other.hello()
    other.ask(raw.EXISTS, raw.watch(f'{top}/new', False))  # gives the workers time to send the event
    assert len(client.reply().body) > 32_000_000
    assert client.reply().xid == -1
    client.close()
    other.close()


def test_the_cursor_after_a_longest_name_fits_into_a_url(api, top):
    names = [letter * 8192 for letter in 'abc']
    create_all(api, top, names)
    assert [page['children'] for page in pages(api, top, view='children', limit=1)] == [[name] for name in names]
    listed = [node['path'] for page in pages(api, top, view='tree', limit=1) for node in page['nodes']]
    assert listed == [top] + [f'{top}/{name}' for name in names]


def test_costly_pattern_shortens_pages_but_finds_all_matches(api, top):
    names = [f'{i}' + 'n' * 5000 + end for i, end in enumerate('abbab')]
    create_all(api, top, names)
    listed = [page['children'] for page in pages(api, top, view='children', match='*' + 'n' * 400 + 'b')]
    assert listed == [[name] if name.endswith('b') else [] for name in names]


def test_http_reaches_a_long_name(daemon, api, top):
    path = f'{top}/{DUBBO}'
    expect(api.request('PUT', f'/v1/history{top}'), 201)
    created = expect(api.put(path, 'first'), 201)
    assert created.headers['Location'] == quote(DUBBO, safe='')
    expect(api.put(path, 'second'), 200)
    assert expect(api.get(path, at=created.zxid), 200).json['data'] == 'first'
    with Stream(daemon.port, path) as stream:
        stream.wait_begun()
        expect(api.delete(path), 204)
        assert stream.change().path == path
    expect(api.post(path, ttl='50ms'), 201)
    wait_until(lambda: api.children(top) == [])


def test_location_header_is_omitted_if_it_is_too_long(api, top):
    created = expect(api.request('PUT', f'/v1/znodes{top}/' + ':' * 8000, b''), 201)
    assert 'Location' not in created.headers
    assert created.json['path'] == f'{top}/' + ':' * 8000


def test_the_longest_name_needs_a_multi_or_longer_urls(api, top, start):
    path = f'{top}/' + '%' * 8192
    expect(api.put(path), 414)
    create_all(api, top, ['%' * 8192])
    assert '8,192' in expect(api.multi({'op': 'create', 'path': path + '%'}), 400, 'bad-path').json['detail']
    server = start('data', '--max-url-bytes', '48KiB', '--max-header-bytes', '52KiB')
    wide = Client(server.port)
    expect(wide.put(path, 'value', parents=True), 201)
    assert wide.data(path) == b'value'
    wide.close()


def test_kazoo_and_http_share_a_lock_on_a_long_path(api, zk, top):
    path = f'{top}/{DUBBO}'
    url = target(path).replace('znodes', 'locks', 1) + '?ttl=1m'
    with zk.Lock(path):
        expect(api.request('POST', url), 409, 'lock-held')
    expect(api.request('POST', url), 200)
    assert not zk.Lock(path).acquire(blocking=False)
