# SPDX-License-Identifier: Apache-2.0
"""curlew import: the input that it accepts or refuses, and the znodes that it must not touch."""
import base64
import contextlib
import json
import threading

import pytest

from harness.client import Client, expect
from harness.command import Curlew, root_token
from harness.sessions import Session
from harness.trees import api_lines, plant, read, write_files
from .relay import Relay

NINE = {'': b'', **{f'/k{i}': b'%d' % i for i in range(1, 10)}}


def test_a_truncated_copy_is_imported_only_with_yes_and_without_delete(curlew, api, top):
    plant(api, top, NINE)
    head = b''.join(curlew('export', top, '-').encode().splitlines(keepends=True)[:4])
    for options in (['--delete'], ['--delete', '--dry-run']):
        ended = curlew.run('import', *options, '-', top, stdin=head)
        assert ended.returncode == 74 and f'{top} has 9 children, but the input has 3. Nothing was changed' in ended.stderr
    assert curlew.run('import', '-', f'{top}-part', stdin=head).returncode == 1 and api.stat(f'{top}-part') is None
    ended = curlew.run('import', '--yes', '-', f'{top}-part', stdin=head)
    assert ended.returncode == 0 and 'is incomplete' in ended.stderr and sorted(read(api, f'{top}-part')) == ['', '/k1', '/k2', '/k3']


def test_completeness_check_of_the_root_allows_for_the_zookeeper_znode(start, tmp_path):
    api = Client(start().port)
    curlew = Curlew(f'127.0.0.1:{api.port}', home=tmp_path)
    plant(api, '', {'/a': b'1', '/z': b'2'})
    for lines in (api_lines(api, '/'), curlew('export', '/', '-').encode()):
        ended = curlew.run('import', '--delete', '-', '/', stdin=b''.join(lines.splitlines(keepends=True)[:-1]))
        assert ended.returncode == 74 and '/ has 2 children, but the input has 1' in ended.stderr
        api.put('/surplus')
        curlew('import', '--delete', '--yes', '-', '/', stdin=lines)
        assert api.children('/') == ['a', 'z', 'zookeeper']


def test_import_warns_if_the_first_line_is_below_the_target(curlew, top):
    ended = curlew.run('import', '--dry-run', '-', top, stdin=f'{{"path":"{top}/db","data":"x"}}'.encode())
    assert f'{top}/db becomes {top}' in ended.stderr


def test_yes_treats_lines_without_counts_as_complete(curlew, api, top):
    plant(api, top, NINE)
    lines = b'{"path":"/x"}\n{"path":"/x/k3"}\n'
    ended = curlew.run('import', '--delete', '-', top, stdin=lines)
    assert ended.returncode == 0 and f'6 znodes after {top}/k3 are not deleted; --yes' in ended.stderr and len(api.children(top)) == 7
    curlew('import', '--delete', '--yes', '-', top, stdin=lines)
    assert api.children(top) == ['k3']


@pytest.fixture
def closed(start, tmp_path):
    """Returns an API client with the root token, and two commands: one as root, one as a user who may not read
    /conf/secrets or /conf/listed."""
    node = start('--access', 'closed')
    api, commands = Client(node.port, token=root_token(node).strip()), []
    plant(api, '/conf', {'': b'', '/a': b'1', '/secrets': b's', '/secrets/db': b'hunter2', '/listed': b'l', '/listed/open': b'o'})
    expect(api.request('PUT', '/v1/acl/conf/listed', b'{"acl":["sasl:boss:cdrwa"]}'), 200)
    made = api.request('PUT', '/v1/users/web', b'{"grants":{"/":"write","/conf/secrets":"none"}}')
    for number, token in enumerate([root_token(node), made.json['token']]):
        commands.append(Curlew(f'127.0.0.1:{node.port}', home=tmp_path))
        commands[-1].environ['CURLEW_TOKEN_FILE'] = str(write_files(tmp_path, {str(number): token.encode()}) / str(number))
    return api, *commands


@pytest.mark.parametrize('form', ['lines', 'files'])
def test_import_keeps_znodes_that_the_export_could_not_read(closed, tmp_path, form):
    api, root, web = closed
    where, before = '-' if form == 'lines' else tmp_path / 'out', read(api, '/conf')
    exported = web.run('export', '/conf', where)
    assert exported.returncode == 77 and '/conf/secrets' in exported.stderr and '/conf/listed' in exported.stderr
    for importer in (root, web):
        api.put('/conf/surplus')
        ended = importer.run('import', '--delete', where, '/conf', stdin=exported.stdout)
        assert ended.returncode == 0 and 'left out' in ended.stderr and read(api, '/conf') == before
    root('import', where, '/copy', stdin=exported.stdout)
    assert read(api, '/copy') == {'': b'', '/a': b'1'}
    assert form == 'lines' or where.stat().st_mode & 0o777 == 0o700


def test_import_of_a_subdirectory_keeps_znodes_that_the_export_could_not_read(closed, tmp_path):
    api, root, web = closed
    api.put('/conf/' + 'x' * 300, 'too long for a file')
    before = read(api, '/conf')
    assert web.run('export', '/', tmp_path / 'out').returncode == 77
    api.put('/conf/surplus')
    root('import', '--delete', tmp_path / 'out/conf', '/conf')
    assert read(api, '/conf') == before


def test_import_neither_deletes_nor_sets_znodes_that_it_may_not_read(closed, tmp_path):
    api, _, web = closed
    before = read(api, '/conf')
    web('import', '--delete', write_files(tmp_path / 'in', {'a': b'1'}), '/conf')
    ended = web.run('import', write_files(tmp_path / 'in', {'a': b'2', 'listed': b'mine'}), '/conf')
    assert ended.returncode == 77 and '/conf/listed may not be read' in ended.stderr and read(api, '/conf') == before


@pytest.mark.parametrize('form', ['lines', 'files'])
def test_ephemeral_znodes_are_shown_but_never_imported_or_set(curlew, api, top, tmp_path, form):
    where, session = '-' if form == 'lines' else tmp_path / 'out', Session(api, 600000)
    plant(api, top, {'': b'', '/a': b'1'})
    expect(session.ephemeral(f'{top}/mine', b'alive'), 201)
    lines = curlew('export', '-a', top, where)
    assert 'alive' in (lines or (where / 'mine').read_text())
    curlew('import', where, f'{top}-copy', stdin=lines.encode())
    assert api.children(f'{top}-copy') == ['a']
    ended = curlew.run('import', write_files(tmp_path / 'in', {'a': b'2', 'mine': b'x'}), top)
    assert ended.returncode == 2 and f'{top}/mine is ephemeral' in ended.stderr and api.data(f'{top}/a') == b'1'


@pytest.mark.parametrize('form', ['lines', 'files'])
def test_import_restores_the_ttl_of_existing_znodes(curlew, api, top, tmp_path, form):
    def exported():
        return [{name: line.get(name) for name in ('path', 'data', 'ttl_ms', 'container')} for line in map(json.loads, api_lines(api, top).splitlines())]
    where = '-' if form == 'lines' else tmp_path / 'out'
    api.multi({'op': 'create', 'path': f'{top}/stays', 'parents': True, 'data': 'x'}, {'op': 'create', 'path': f'{top}/ends', 'ttl_ms': 3600000},
              {'op': 'create', 'path': f'{top}/null', 'data': None})
    before, lines = exported(), curlew('export', top, where).encode()
    api.delete(top, recursive=True)
    api.multi({'op': 'create', 'path': f'{top}/stays', 'parents': True, 'data': 'x', 'ttl_ms': 3600000, 'acl': ['world:anyone:drw']},
              {'op': 'create', 'path': f'{top}/ends'}, {'op': 'create', 'path': f'{top}/null'}, {'op': 'set', 'path': top, 'data': 'wrong'})
    assert curlew('import', '--dry-run', where, top, stdin=lines).split() == ['~', top, '~', f'{top}/ends', '~', f'{top}/null', '~', f'{top}/stays']
    curlew('import', where, top, stdin=lines)
    assert exported() == before and api.request('GET', f'/v1/acl{top}/stays').json['acl'] == ['world:anyone:drw']


def test_import_deletes_first_to_stay_within_a_quota(curlew, api, top, tmp_path):
    plant(api, top, dict.fromkeys(['', '/old1', '/old2', '/old3'], b''))
    expect(api.request('PUT', f'/v1/quotas{top}', b'{"max_nodes":5}'), 201)
    curlew('import', '--delete', '--yes', write_files(tmp_path / 'in', dict.fromkeys(['new1', 'new2', 'new3'], b'x')), top)
    assert api.children(top) == ['new1', 'new2', 'new3']


def test_import_that_meets_a_conflict_reports_how_many_changes_it_made(daemon, curlew, api, top, tmp_path):
    lines = b'{"path":"/x"}\n' + b''.join(b'{"path":"/x/%04d","data":"x"}\n' % i for i in range(1500))
    with contextlib.closing(Relay(daemon.port)) as relay:
        api.put(top)
        relay.before = {b'POST /v1/multi': lambda: api.put(f'{top}/1200', 'newer')}
        ended = Curlew(relay.url, home=tmp_path).run('import', '-', top, stdin=lines)
    assert ended.returncode == 2 and f'{top}/1200 has changed since it was compared. 1000 changes were already made' in ended.stderr
    assert api.data(f'{top}/1200') == b'newer'
    curlew('import', '-', top, stdin=lines)
    assert len(api.children(top)) == 1500


def test_no_access_list_is_set_on_a_recreated_znode(daemon, api, top, tmp_path):
    api.put(top)
    with contextlib.closing(Relay(daemon.port)) as relay:
        relay.before = {b'POST /v1/multi': lambda: (api.delete(top), api.put(top))}
        assert Curlew(relay.url, home=tmp_path).run('import', '-', top, stdin=b'{"path":"/x","acl":["world:anyone:r"]}').returncode == 2
    assert api.stat(top)['aversion'] == 0


@pytest.mark.deep
def test_an_export_is_a_consistent_snapshot(curlew, api, top):
    plant(api, top, {f'/{i:04}': b'0' for i in range(5000)})
    stop = threading.Event()

    def write():
        other, number = Client(api.port, check=False), 0
        while not stop.is_set():
            number += 1
            other.multi(*({'op': 'set', 'path': f'{top}/{name}', 'data': str(number)} for name in ('0000', '4999')))

    writer = threading.Thread(target=write)
    writer.start()
    try:
        for _ in range(10):
            lines = curlew('export', top, '-').splitlines()
            assert json.loads(lines[1])['data'] == json.loads(lines[-1])['data']
    finally:
        stop.set()
        writer.join()


def test_an_interrupted_export_starts_again(daemon, curlew, api, top, tmp_path):
    plant(api, top, {f'/{i}': b'x' * 400 for i in range(1000)})
    with contextlib.closing(Relay(daemon.port)) as relay:
        relay.cuts_after = 200000
        assert Curlew(relay.url, home=tmp_path)('export', top, '-') == curlew('export', top, '-') and len(relay.requests) == 2


# ---- Other sources

LINES = '{"path":"/app","data":"top"}\n{"path":"/app/db/max","data":"größe 20"}\n'


@pytest.mark.parametrize('text', [
    LINES.replace('\n', '\r\n').encode(), LINES.replace('\n', '\r').encode(), LINES.replace('\n', '').encode(), LINES.encode('utf-8-sig'),
    f'# of Monday\n \t\n{LINES}# end'.encode(), '\n'.join(json.dumps(json.loads(line), indent=2) for line in LINES.splitlines()).encode()])
def test_lines_are_read_in_any_layout_and_get_their_parents(curlew, api, top, text):
    curlew('import', '-', top, stdin=text)
    assert read(api, top) == {'': b'top', '/db': b'', '/db/max': 'größe 20'.encode()}


@pytest.mark.parametrize('text, status, says', [
    (LINES.encode('utf-16'), 74, 'line 1 is UTF-16'),
    ('{"path":"/a"}\n{"path":"/a/b","data":"ß","encoding":"utf8"}'.encode('latin-1'), 74, 'line 2 is not UTF-8'),
    ('{"path":"/a"}\n{"path":"/a/ß"}'.encode('latin-1'), 64, '/\\xdf cannot be a znode'),
    (b'key,value\na,1\n', 74, 'line 1 is not a znode. Expected a line like'),
    (b'{"path":"/a","value":"1"}', 74, 'line 1 is not a znode'),
    (b'{"path":"/a","nodes":[]}', 74, 'line 1 is not a znode'),
    (b'{"type":"/problems/no-node","path":"/a","request_id":"1"}', 74, 'line 1 is not a znode'),
    (b'{"path":"/a"}\n{"path":"/a/b\\u0000c"}', 74, 'line 2 is not a znode'),
    (b'{"path":"/a"}\n\n{"path":"/a/b","data":"x', 74, 'line 3 is cut off'),
    (b'[{"key":"a","value":"MQ=="},{"key":"a/","value":"Mg=="}]', 74, 'maps to the same znode'),
    (b'{"path":"/a","data":"YWJj-_8=","encoding":"base64"}', 74, 'line 1 has a value that cannot be read'),
    (b'{"path":"/a","data":"x","ttl_ms":"10m"}', 74, 'line 1 has an invalid ttl_ms'),
    (b'[{"key":"a","value":"YWJj-_8="}]', 74, 'not base64'), (b'[{"key":"a","value":20}]', 74, 'not base64'),
    (b'[{"key":"a//b","value":"MQ=="}]', 64, 'cannot be a znode'),
    (b'[{"key":"a","value":"%"}]', 74, 'not base64'), (b'[1]', 74, 'without a key'), (b'[]', 1, 'has no znodes'), (b'', 1, 'has no znodes')])
def test_invalid_input_changes_nothing(curlew, api, top, text, status, says):
    ended = curlew.run('import', '-', top, stdin=text)
    assert ended.returncode == status and says in ended.stderr and api.stat(top) is None


def test_a_second_line_for_a_znode_replaces_its_value_only_if_it_has_one(curlew, api, top):
    lines = [{'path': '/a', 'data': 'one'}, {'path': '/a/b', 'data': 'one'}, {'path': '/a'}, {'path': '/a/b', 'data': 'two'}]
    curlew('import', '-', top, stdin='\n'.join(map(json.dumps, lines)).encode())
    assert read(api, top) == {'': b'one', '/b': b'two'}


def encoded(text):
    return base64.b64encode(text.encode()).decode()


def test_an_export_of_consul_is_read(curlew, api, top):
    plant(api, top, {'': b'stays', '/app': b'old', '/other': b'stays too', '/surplus': b''})
    entries = {'app/': '', 'app/db/max': '20', 'other/a': '', 'x': 'own', 'x/': ''}
    curlew('import', '--delete', '-', top, stdin=json.dumps([{'key': key, 'flags': 0, 'value': encoded(value)} for key, value in entries.items()],
                                                            indent='\t').encode())
    assert read(api, top) == {'': b'stays', '/app': b'', '/app/db': b'', '/app/db/max': b'20', '/other': b'stays too', '/other/a': b'', '/x': b'own'}


def test_an_export_of_etcd_is_read(curlew, api, top):
    def export(entries, **more):
        return json.dumps({'header': {'revision': 9}, 'kvs': entries, 'count': len(entries), **more}).encode()
    entries = [{'key': encoded('/app/a'), 'value': encoded('1')}, {'key': encoded('/app/empty')},
               {'key': encoded('/locks/x/694d'), 'value': encoded('me'), 'lease': 7587868301}]
    wanted = {'': b'', '/app': b'', '/app/a': b'1', '/app/empty': b''}
    curlew('import', '-', top, stdin=export(entries))
    assert read(api, top) == wanted
    ended = curlew.run('import', '--delete', '-', top, stdin=export(entries[:1], count=3, more=True))
    assert ended.returncode == 74 and 'etcd has 3 keys, but the input has 1' in ended.stderr
    curlew('import', '-', top, stdin=export([{'key': entry['key']} for entry in entries[:2]]))  # --keys-only
    assert read(api, top) == wanted


@pytest.mark.parametrize('order', [1, -1])
def test_each_export_in_the_input_says_itself_whether_it_has_values(curlew, api, top, order):
    plant(api, top, {'/b': b'stays'})
    exports = [{'kvs': [{'key': encoded('a'), 'value': encoded('1')}]}, {'kvs': [{'key': encoded('b')}]}, []]
    curlew('import', '-', top, stdin='\n'.join(map(json.dumps, exports[::order])).encode())
    assert read(api, top) == {'': b'', '/a': b'1', '/b': b'stays'}


def test_import_below_a_full_quota_checks_its_access_lists_first(start, tmp_path):
    server = start()
    curlew, api = Curlew(f'http://127.0.0.1:{server.port}', home=tmp_path), Client(server.port)
    plant(api, '/q', {'': b'', '/old': b''})
    expect(api.request('PUT', '/v1/quotas/q', b'{"max_nodes":2}'), 201)
    lines = b'{"path":"/x"}\n{"path":"/x/new","acl":["%s"]}\n'
    ended = curlew.run('import', '--delete', '--yes', '-', '/q', stdin=lines % b'sasl:other:r')
    assert 'would lock you out' in ended.stderr and api.children('/q') == ['old']
    curlew('import', '--delete', '--yes', '-', '/q', stdin=lines % b'world:anyone:r')
    assert api.children('/q') == ['new']
