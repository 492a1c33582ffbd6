# SPDX-License-Identifier: Apache-2.0
"""Exports (view=tree&detail=data): all that is needed to recreate a subtree, in pages or as JSON lines."""
import base64
import contextlib
import http.client
import json
import os
import pathlib
import socket
import threading

import pytest

from harness import contract
from harness.client import Client, expect, target
from harness.closed import Closed
from harness.pace import patience
from harness.sessions import Session
from harness.wait import wait_until
from .helpers import pages, plant

LINES = {'Accept': 'application/x-ndjson'}


def lines(api, path, **query):
    """Returns the znodes of an export, each checked against the API contract."""
    reply = expect(api.request('GET', target(path, {'view': 'tree', 'detail': 'data', **query}), headers=LINES,
                               check=False), 200)
    assert reply.headers['Content-Type'] == 'application/x-ndjson' and reply.body.endswith(b'\n')
    found = [json.loads(line) for line in reply.body.splitlines()]
    for node in found:
        contract.validate('ExportedNode', node)
    return found


def value(node):
    if node['data'] is None:
        return None
    return base64.b64decode(node['data']) if node['encoding'] == 'base64' else node['data'].encode()


def operation(node):
    """Returns the multi operation that recreates the znode."""
    return {'op': 'set' if node['path'] == '/' else 'create',
            **{name: member for name, member in node.items() if name != 'stat'}}


@pytest.fixture
def varied(api, top):
    """Znodes of all kinds, with values of all kinds."""
    session = Session(api, 60000)
    expect(api.multi({'op': 'create', 'path': top + '/null', 'data': None},
                     {'op': 'create', 'path': top + '/c', 'container': True},
                     {'op': 'create', 'path': top + '/ttl', 'ttl_ms': 3600000},
                     {'op': 'create', 'path': top + '/c/child'}), 200)
    for name, data in {'text': 'grün\n"\\\t', 'nul': b'\0\1', 'bytes': b'\xff\xfe', 'large': os.urandom(300000)}.items():
        expect(api.put(f'{top}/{name}', data), 201)
    for _ in range(3):
        expect(api.post(top + '/c/n-', sequential=True), 201)
    expect(api.delete(top + '/c/n-0000000001'), 204)
    expect(session.ephemeral(top + '/e'), 201)
    return top


def test_pages_and_json_lines_have_the_same_content(api, varied):
    found = lines(api, varied)
    assert [node['path'] for node in found] == \
        [node['path'] for page in pages(api, varied, view='tree') for node in page['nodes']]
    assert found == [node for page in pages(api, varied, view='tree', detail='data', limit=3) for node in page['nodes']]
    for node in found:
        single = expect(api.get(node['path']), 200).json
        assert {name: node[name] for name in single} == single


def test_an_export_says_how_each_znode_was_made(api, varied):
    found = {node['path'][len(varied) + 1:]: operation(node) for node in lines(api, varied)}
    assert found['e']['ephemeral'] is True and found['c']['container'] is True
    assert found['ttl']['ttl_ms'] == 3600000 and found['null']['data'] is None
    assert found['c']['next_sequence'] == 4 and 'next_sequence' not in found['text']
    assert set(found['text']) == {'op', 'path', 'data', 'encoding'}


def test_an_export_can_be_imported_with_a_multi(api, varied, start):
    exported = [node for node in lines(api, '/') if 'ephemeral' not in node]
    assert exported[0]['path'] == '/' and not any('/zookeeper' in node['path'] for node in exported)
    other = Client(start().port)
    expect(other.multi(*map(operation, exported)), 200)
    for before, after in zip(exported, lines(other, '/'), strict=True):
        assert before['path'] == after['path'] and value(before) == value(after)
        assert [before.get(kind) for kind in ('container', 'ttl_ms')] == \
            [after.get(kind) for kind in ('container', 'ttl_ms')]
        assert before.get('next_sequence', 0) <= after.get('next_sequence', 0)
    new = expect(other.post(varied + '/c/n-', sequential=True), 201).json['path']
    assert new > varied + '/c/n-0000000003'
    other.close()


@pytest.mark.parametrize('data', [b'"' * 1000000, b'\0' * 1000000, b'\xff' * 1000000, b'x' * 1000000],
                         ids=['quotes', 'zeros', 'bytes', 'text'])
def test_the_largest_value_fits_into_a_multi_again(api, top, data):
    expect(api.put(top + '/v', data), 201)
    exported = operation(lines(api, top + '/v')[0])
    expect(api.multi({**exported, 'path': top + '/again'}), 200)
    assert api.data(top + '/again') == data


def test_a_long_export_is_complete_and_in_order(api, top):
    names = [f'{number:04d}' for number in range(3000)]
    plant(api, top, names)
    assert [node['path'] for node in lines(api, top)] == [top] + [f'{top}/{name}' for name in names]
    assert len(lines(api, top, depth=0)) == 1


def test_an_export_refuses_paging_and_a_missing_znode(api, top):
    for query in ({'limit': 5}, {'cursor': 'AQ'}):
        reply = api.request('GET', target(top, {'view': 'tree', 'detail': 'data', **query}), headers=LINES)
        assert 'Accept' in expect(reply, 400, 'bad-query').json['detail']
    expect(api.request('GET', target(top + '/no', {'view': 'tree', 'detail': 'data'}), headers=LINES), 404, 'no-node')
    assert [node['path'] for node in lines(api, '/zookeeper')] == \
        ['/zookeeper', '/zookeeper/config', '/zookeeper/quota']


@pytest.mark.deep
def test_parents_precede_children_despite_concurrent_writes(api, top):
    plant(api, top, [f'{number:04d}' for number in range(2000)])
    stop = threading.Event()

    def write():
        other, number = Client(api.port), 0
        while not stop.is_set():
            name = f'{top}/{number * 7919 % 2000:04d}'
            expect(other.put(f'{name}-{number}/deeper/still', 'x', parents=True), 201)
            expect(other.delete(f'{name}-{number}', recursive=True), 204)
            number += 1
        other.close()

    writer = threading.Thread(target=write)
    writer.start()
    try:
        for _ in range(5):
            seen = set()
            for node in lines(api, top):
                path = node['path']
                assert path not in seen and (path == top or path.rpartition('/')[0] in seen)
                seen.add(path)
            assert {f'{top}/{number:04d}' for number in range(2000)} <= seen
    finally:
        stop.set()
        writer.join()


def begin(port, path='', **headers):
    """Starts an export, and reads only the headers of the reply."""
    connection = http.client.HTTPConnection('127.0.0.1', port, timeout=patience(20))
    connection.sock = socket.socket()
    connection.sock.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 4096)
    connection.sock.connect(('127.0.0.1', port))
    connection.request('GET', f'/v1/znodes{path}?view=tree&detail=data', headers={**LINES, **headers})
    return connection, connection.getresponse()


def is_ready(port):
    try:
        return Client(port).request('GET', '/readyz').status == 200
    except OSError:
        return False


def test_the_client_can_detect_a_truncated_export(start):
    server = start()
    api = Client(server.port)
    for number in range(20):
        expect(api.put(f'/n{number:02d}', os.urandom(700000)), 201)
    api.close()
    connection, reply = begin(server.port)
    assert reply.status == 200
    server.process.terminate()
    wait_until(lambda: not is_ready(server.port), what='the service stops')
    with pytest.raises((http.client.IncompleteRead, ConnectionResetError)):
        reply.read()
    connection.close()


def test_a_slow_reader_gets_the_subtree_as_of_its_request(start):
    server = start()
    api = Client(server.port)
    expect(api.put('/top'), 201)
    values = [os.urandom(700000) for _ in range(20)]
    zxids = [expect(api.put(f'/top/{number:02d}', data), 201).zxid for number, data in enumerate(values)]
    connection, reply = begin(server.port, '/top')
    assert reply.status == 200 and int(reply.headers['X-Zxid']) == zxids[-1]
    expect(api.put('/top/19', 'later'), 200)
    expect(api.delete('/top', recursive=True), 204)
    assert [value(json.loads(line)) for line in reply.read().splitlines()] == [b'', *values]
    assert not list(server.directory.glob('scratch*'))
    connection.close()
    api.close()


@pytest.mark.deep
@pytest.mark.parametrize('count', [2000, 6000], ids=['in memory', 'through a file'])
def test_an_export_has_no_partial_transactions(api, top, count):
    plant(api, top, [f'{number:04d}' for number in range(count)])
    ends, stop = [f'{top}/0000', f'{top}/{count - 1}'], threading.Event()

    def write():
        other, number = Client(api.port, check=False), 0
        while not stop.is_set():
            number += 1
            expect(other.multi(*({'op': 'set', 'path': path, 'data': str(number)} for path in ends)), 200)
        other.close()

    writer = threading.Thread(target=write)
    writer.start()
    try:
        for _ in range(15):
            found = api.request('GET', f'/v1/znodes{top}?view=tree&detail=data', headers=LINES, check=False).body.splitlines()
            assert len(found) == count + 1 and json.loads(found[1])['data'] == json.loads(found[-1])['data']
    finally:
        stop.set()
        writer.join()


def test_deleting_its_user_aborts_an_export(start):
    closed = Closed(start('--access', 'closed'))
    for number in range(20):
        expect(closed.root.put(f'/n{number:02d}', os.urandom(700000)), 201)
    connection, reply = begin(closed.server.port, Authorization=closed.user('reader', {'/': 'read'}).authorization)
    assert reply.status == 200
    expect(closed.root.request('DELETE', '/v1/users/reader'), 204)
    with pytest.raises((http.client.IncompleteRead, ConnectionResetError)):
        reply.read()
    connection.close()


def test_scratch_files_are_closed_when_readers_disconnect(start):
    server = start()
    api = Client(server.port)
    for number in range(20):
        expect(api.put(f'/n{number:02d}', os.urandom(700000)), 201)

    def files():
        names = []
        for descriptor in pathlib.Path(f'/proc/{server.process.pid}/fd').iterdir():
            with contextlib.suppress(FileNotFoundError):  # it has just been closed
                names.append(os.readlink(descriptor))
        return [name for name in names if '/scratch-' in name]
    held = [begin(server.port) for _ in range(8)]
    assert len(files()) == 8 and len(lines(api, '/n00')) == 1  # a small export needs no file
    for connection, reply in held:
        reply.close()
        connection.close()
    wait_until(lambda: not files(), what='the files are closed')
    assert len(lines(api, '/')) == 21


def test_concurrent_exports_are_limited(start):
    server = start()
    api = Client(server.port)
    for number in range(20):
        expect(api.put(f'/n{number:02d}', os.urandom(700000)), 201)
    held = [begin(server.port) for _ in range(8)]
    reply = api.request('GET', '/v1/znodes?view=tree&detail=data', headers=LINES)
    expect(reply, 503, 'overloaded')
    for connection, _ in held:
        connection.close()
    api.close()


def test_a_thousand_exported_lines_fit_into_one_multi_unchanged(api, top):
    expect(api.multi(*({'op': 'create', 'path': f'{top}/{number}', 'ttl_ms': 3600000, 'next_sequence': 1, 'acl': ['world:anyone:rd']}
                       for number in range(1000))), 200)
    exported = lines(api, top)[1:]
    expect(api.delete(top, recursive=True), 204)
    expect(api.put(top), 201)
    expect(api.multi(*({'op': 'create', **node} for node in exported)), 200)
    assert list(map(operation, lines(api, top)[1:])) == list(map(operation, exported))


def test_a_lock_with_a_time_to_live_is_marked_as_ephemeral(api, top):
    expect(api.request('POST', f'/v1/locks{top}/job?ttl=1h', b'me'), 200)
    assert [node.get('ephemeral') for node in lines(api, top + '/job')] == [None, True]
