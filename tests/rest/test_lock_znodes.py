# SPDX-License-Identifier: Apache-2.0
"""The znode that the service makes for a lock or group stays once a user has put a value or an access list on it."""
import contextlib
import json

import pytest

from harness.client import Client, expect
from harness.command import Curlew, command
from harness.lock_entries import LockEntry
from harness.wait import wait_until
from harness.zookeeper import raw
from .helpers import protect

SET_DATA, SET_ACL, CREATE_CONTAINER, CONTAINER_MODE = 5, 7, 19, 4  # of ZooKeeper's protocol
LIST = ['world:anyone:cdrw']


@pytest.fixture
def launch(start):
    def run(retention):
        return start('--container-retention', retention)
    return run


@pytest.fixture
def node(launch):
    return launch('20ms')


@pytest.fixture
def api(node):
    return Client(node.port)


@pytest.fixture
def curlew(node, tmp_path):
    return Curlew(f'127.0.0.1:{node.port}', home=tmp_path)


@contextlib.contextmanager
def held(api, path, route='locks', query=''):
    with LockEntry(api.port, f'/v1/{route}{path}', query=query) as entry:
        token = entry.token()
        yield
        expect(api.request('DELETE', f'/v1/{route}{path}?token={token}'), 204)


def await_deletion(api, path):
    wait_until(lambda: api.head(path).status == 404, what=f'{path} is deleted')


def await_cleanup(api):
    """Waits until the leader has deleted all expired containers. It deletes them in the order of their deadlines."""
    with held(api, '/witness'):
        pass
    await_deletion(api, '/witness')


def is_container(curlew, path):
    return json.loads(curlew('export', path, '-').splitlines()[0]).get('container', False)


def ask_zookeeper(api, kind, body):
    with contextlib.closing(raw.Raw(api.port)) as client:
        client.hello()
        assert client.ask(kind, body).error == 0


def zookeeper_list(path):
    return raw.text(path) + raw.integer(1) + raw.integer(15) + raw.text('world') + raw.text('anyone') + raw.integer(-1)


CLAIMS = {
    'put': lambda api, path: expect(api.put(path, '1'), 200),
    'empty': lambda api, path: expect(api.put(path), 200),
    'large': lambda api, path: expect(api.put(path, 'x' * 5000), 200),
    'multi': lambda api, path: expect(api.multi({'op': 'set', 'path': path, 'data': '1'}), 200),
    'patch': lambda api, path: expect(api.request('PATCH', f'/v1/znodes{path}', b'{"a":1}',
                                                  {'Content-Type': 'application/merge-patch+json'}), 200),
    'list': lambda api, path: expect(protect(api, path, *LIST), 200),
    'setData': lambda api, path: ask_zookeeper(api, SET_DATA, raw.put(path, b'1')),
    'setACL': lambda api, path: ask_zookeeper(api, SET_ACL, zookeeper_list(path)),
}


def test_a_value_that_a_job_stores_at_the_path_of_its_lock_stays(api, curlew):
    curlew('lock', '/jobs/cursor', '--', command(), 'put', '/jobs/cursor', '4711')
    await_cleanup(api)
    assert curlew('get', '/jobs/cursor') == '4711'


def test_every_kind_of_write_keeps_the_znode(api, curlew):
    for name, claim in CLAIMS.items():
        with held(api, f'/jobs/{name}'):
            assert is_container(curlew, f'/jobs/{name}')
            claim(api, f'/jobs/{name}')
            assert not is_container(curlew, f'/jobs/{name}'), name
    await_cleanup(api)
    assert api.children('/jobs') == sorted(CLAIMS)


def test_every_kind_of_queue_stays_only_with_a_value(api):
    queues = {'group': ('groups', ''), 'lock': ('locks', ''), 'semaphore': ('locks', 'slots=2'), 'shared': ('locks', 'shared')}
    for name, (route, query) in queues.items():
        with held(api, f'/jobs/{name}', route, query), held(api, f'/jobs/unused-{name}', route, query):
            expect(api.put(f'/jobs/{name}', name), 200)
            expect(api.put(f'/jobs/unused-{name}', name, version=7), 412)
    await_cleanup(api)
    assert api.children('/jobs') == list(queues)


def test_a_value_stays_after_later_locks_and_a_restart(start, node, api):
    with held(api, '/job'):
        expect(api.put('/job', 'kept'), 200)
    await_cleanup(api)
    with held(api, '/job'):
        pass
    node.stop()
    api = Client(start('--container-retention', '20ms', directory=node.directory).port)
    await_cleanup(api)
    assert api.data('/job') == b'kept'


def test_a_value_after_the_last_entry_counts_too(launch, tmp_path):
    api = Client(launch('1h').port)
    curlew = Curlew(f'127.0.0.1:{api.port}', home=tmp_path)
    with held(api, '/job'):
        pass
    assert is_container(curlew, '/job')
    expect(api.put('/job', 'kept'), 200)
    assert not is_container(curlew, '/job')


@pytest.mark.parametrize('retention', ['20ms', '21ms'])
def test_a_container_that_a_client_asked_for_is_deleted_with_its_value(launch, retention):
    api = Client(launch(retention).port)
    expect(api.post('/http', container=True), 201)
    expect(api.multi({'op': 'create', 'path': '/multi', 'container': True}), 200)
    ask_zookeeper(api, CREATE_CONTAINER, raw.create('/zookeeper-client', mode=CONTAINER_MODE))
    for path in '/http', '/multi', '/zookeeper-client':
        with held(api, path):
            expect(api.put(path, 'value'), 200)
            expect(protect(api, path, *LIST), 200)
    for path in '/http', '/multi', '/zookeeper-client':
        await_deletion(api, path)


def test_a_copy_of_the_znode_stays(api, curlew):
    with held(api, '/jobs/cursor'):
        expect(api.put('/jobs/cursor', '4711'), 200)
    curlew('import', '-', '/copy', stdin=curlew('export', '/jobs', '-').encode())
    await_cleanup(api)
    assert api.data('/copy/cursor') == b'4711'


def test_the_summary_lists_the_value(api):
    with held(api, '/jobs/cursor'):
        expect(api.put('/jobs/cursor', '4711'), 200)
    changes = expect(api.request('GET', '/v1/history/jobs?summary'), 200).json['changes']
    assert [(change['path'], change['after']['data']) for change in changes] == [('/jobs/cursor', '4711')]


def test_undo_takes_back_the_value_and_keeps_the_znode(api, curlew):
    with held(api, '/jobs/cursor'):
        expect(api.put('/jobs/cursor', '4711'), 200)
    for value in b'', b'4711':
        assert curlew('undo', '/jobs') == '~ /jobs/cursor\n'
        await_cleanup(api)
        assert api.data('/jobs/cursor') == value


@pytest.mark.parametrize('claim', ['put', 'list'])
def test_undo_brings_the_deleted_znode_back_for_good(api, curlew, claim):
    with held(api, '/jobs/cursor'):
        CLAIMS[claim](api, '/jobs/cursor')
    value = api.data('/jobs/cursor')
    expect(api.delete('/jobs/cursor'), 204)
    assert curlew('undo', '/jobs') == '+ /jobs/cursor\n'
    with held(api, '/jobs/cursor'):
        pass
    await_cleanup(api)
    assert api.data('/jobs/cursor') == value


def test_last_looks_past_the_end_of_the_container_that_it_names(start):
    api = Client(start('--container-retention', '10ms').port)
    token = int(expect(api.request('POST', '/v1/locks/db?ttl=1h', b'me'), 200).body)
    api.put('/db/host', 'precious')
    expect(api.request('DELETE', f'/v1/locks/db?token={token}'), 204)
    api.delete('/db/host')
    wait_until(lambda: api.stat('/db') is None, what='the end of the container')
    expect(api.request('POST', '/v1/history/db?last'), 200)
    assert api.data('/db/host') == b'precious'
