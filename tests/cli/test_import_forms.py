# SPDX-License-Identifier: Apache-2.0
"""curlew import: each form of input is read as meant, or gets a message with its position and its cause."""
import base64
import json

import pytest

from harness.command import warnings
from harness.trees import api_lines, plant, read, write_files

TOP = '{"path":"/e"}\n'
LINES = [{'path': '/e'}, {'path': '/e/a', 'data': '1'}]
ONE = {'': b'', '/a': b'1'}
ODD_KEYS = {'/gw//r': '1', '/gw/p': '2', '/gw/p/': '3', '/svc/http://h:80': '4', '/x/../y': '5', '/z\n': '6'}


def encoded(text):
    return base64.b64encode(text.encode()).decode()


def etcd(keys, **layout):
    """Returns the output of `etcdctl get --prefix -w json`."""
    entries = [{'key': encoded(key), 'create_revision': 2, 'mod_revision': 2, 'version': 1, **({'value': encoded(value)} if value else {})}
               for key, value in keys.items()]
    return json.dumps({'header': {'cluster_id': 14841639068965178418, 'revision': 9}, 'kvs': entries, 'count': len(entries)}, **layout)


def line(members):
    return TOP + '{"path":"/e/a",' + members + '}\n'


# (input, options, the znodes afterwards or the exit status, parts of the message). No parts: no message.
FORMS = {
    'jq': ('\n'.join(json.dumps(each, indent=2) for each in LINES), [], ONE, []),
    'text for Consul': ('[{"key":"a","value":"root"}]', [], {'': b'', '/a': b'\xae\x8a\x2d'}, ['decoded as base64']),
    'jq -s': (json.dumps(LINES, indent=2), [], ONE, []),
    'jq with missing members': (line('"data":"1","acl":null,"ttl_ms":null,"container":null,"note":null'), [], ONE, []),
    'windows': (('\n\n' + line('"data":"1"') + '\n').replace('\n', '\r\n').encode('utf-8-sig'), [], ONE, []),
    'unambiguous types': (line('"data":"1","encoding":"UTF-8","container":0,"ttl_ms":"3600000"'), [], ONE, []),
    'unsorted': (TOP + '{"path":"/e/b/c"}{"path":"/e/a","data":"1"}{"path":"/e/b","data":"2"}', [], ONE | {'/b': b'2', '/b/c': b''}, []),
    'comment': (line('"data":"1","comment":"x","date":"today"'), [], ONE, ['line 2 has the unknown member "comment"', '"date"']),
    'later release': (line('"data":"1","colour":{"a":[1]},"stat":{"new":1}'), [], ONE, ['"colour", which is ignored']),
    'op create': (line('"op":"create","data":"1"'), [], ONE, ['"op", which is ignored']),
    'op update': (line('"op":"update","data":"1"'), [], ONE, ['"op", which is ignored']),
    'empty members': (line('"data":"1","ttl":0,"acls":[],"enc":"","ACL":{},"op":"","container":""'), [], ONE,
                      ['"ttl", which is ignored', '"acls", which is ignored']),
    'date without data': (line('"date":"today"'), [], 74, ['the unknown member "date", and no "data"']),
    'date beside data': (line('"date":"today","data":"1"'), [], ONE, ['"date", which is ignored']),
    'settings as an object': ('{"path":"/metrics","port":"9090"}', [], 74, ['the unknown member "port", and no "data"']),
    'json': (line('"data":"1","encoding":"json"'), [], ONE, []),
    'twice': (line('"data":"0"') + '{"path":"/e/a","data":"1"}', [], ONE, ['line 3 replaces the value of an earlier line for /e/a']),
    'latin-1': (line('"data":"ß"').encode('latin-1'), [], {'': b'', '/a': b'\xdf'}, ['line 2 has a value that is not UTF-8']),
    'Data': (line('"Data":"1"'), [], 74, ['line 2', '"Data". Write "data"']),
    'dtaa': (line('"dtaa":"1"'), [], 74, ['"dtaa". Write "data"']),
    'content': (line('"content":"1"'), [], 74, ['"content". Write "data"']),
    'Path': ('{"Path":"/e"}', [], 74, ['"Path". Write "path"']),
    'acls': (line('"data":"1","acls":["sasl:web:r"]'), [], 74, ['"acls". Write "acl"']),
    'ttl': (line('"data":"1","ttl":60'), [], 74, ['"ttl_ms", in milliseconds']),
    'ttl after an empty one': (line('"data":"1","ttl":0,"ttl_sec":60'), [], 74, ['"ttl_sec". Write "ttl_ms"']),
    'acls as an object': (line('"data":"1","acls":{"sasl:web":"r"}'), [], 74, ['"acls". Write "acl"']),
    'content 0': (line('"content":0'), [], 74, ['"content". Write "data"']),
    'data and base64': (line('"data":"1","base64":"MQ=="'), [], 74, ['"base64". Put the value into "data"']),
    'op delete': (line('"op":"delete"'), [], 74, ['line 2 has an "op"', '/v1/multi']),
    'sequential': (line('"sequential":true'), [], 74, ['"sequential"']),
    'quoted flag': (line('"container":"false"'), [], 74, ['invalid container', 'without quotes']),
    'number': (line('"data":5'), [], 74, ['invalid data. Expected a string']),
    'hex': (line('"data":"31","encoding":"hex"'), [], 74, ['invalid encoding']),
    'negative ttl': (line('"ttl_ms":-1'), [], 74, ['invalid ttl_ms']),
    'fraction': (line('"ttl_ms":1.5'), [], 74, ['invalid ttl_ms']),
    'two lifetimes': (line('"ttl_ms":1000,"container":true'), [], 74, ['both "container" and "ttl_ms"']),
    'acl objects': (line('"acl":[{"scheme":"world"}]'), [], 74, ['invalid acl']),
    'relative': ('{"path":"e"}', [], 74, ['must begin with /']),
    'comma': ('{"path":"/e"},\n{"path":"/e/a"}', [], 74, ['line 1 has a comma or other text after']),
    'unclosed': ('{"path":"/e"\n{"path":"/e/a"}', [], 74, ['line 1 is not valid JSON', 'in line 2']),
    'entry': (json.dumps([*LINES, {'path': '/e/b', 'data': 5}], indent=2), [], 74, ['entry 3 (line 9) has an invalid data']),
    'cut array': (json.dumps(LINES)[:-1], [], 74, ['is cut off']),
    'utf-16 without a mark': (TOP.encode('utf-16-le'), [], 74, ['iconv -f UTF-16']),
    'consul api': ('[{"LockIndex":0,"Key":"d/","Flags":0,"Value":null,"CreateIndex":5},{"Key":"a","Value":"MQ=="}]', [], ONE | {'/d': b''}, []),
    'consul with a comment': ('// from staging\n[{"key":"a","value":"MQ=="}]', [], ONE, []),
    'consul data': ('[{"key":"a","data":"MQ=="}]', [], 74, ['entry 1', '"data". Write "value"']),
    'consul data 0': ('[{"key":"a","data":0}]', [], 74, ['"data". Write "value"']),
    'consul text': ('[{"key":"a","value":"MQ=="},{"key":"b","value":"a b!"}]', [], 74, ['entry 2', 'not base64, for the key "b"']),
    'consul prefix': ('[{"key":"e/","value":""},{"key":"e/a","value":"MQ=="}]', ['--strip-prefix', 'e/'], ONE, []),
    'etcd sorted': (etcd({'/a': '1'}, indent=2, sort_keys=True), [], ONE, []),
    'etcd with a note': ('{"note":1,' + etcd({'/a': '1'})[1:], [], ONE, []),
    'etcd cut': (etcd({'/a': '1'})[:-1], [], 74, ['is cut off']),
    'etcd empty': ('{"header":{"revision":1}}', [], {'': b''}, ['etcd without keys']),
    'etcd empty and sorted': ('{"count":0,"header":{"revision":1}}', ['--strip-prefix', '/e'], {'': b''}, ['etcd without keys']),
    'etcd empty and not': ('{"header":{"revision":1}}\n' + etcd({'/a': '1'}) + '\n{"header":{"revision":9}}', [], ONE, ['line 1 is an export']),
    'etcd count': ('{"header":{"revision":1},"count":2}', [], 1, ['etcd without keys', 'has no znodes']),
    'etcd transaction': ('{"header":{"revision":1},"succeeded":true,"responses":[]}', [], 74, ['is not a znode']),
    'etcd without values': (etcd({'/a': ''}), [], {'': b'', '/a': b''}, ['without values, so existing znodes keep theirs']),
    'etcd with an empty value': (etcd({'/b': '', '/a': '1'}), [], ONE | {'/b': b''}, []),
    'etcd entries': (json.dumps(json.loads(etcd({'/ab': '1'}))['kvs']), [], {'': b'', '/L2Fi': b'1'}, ['its key is not decoded']),
    'etcd prefix': (etcd({'/e': 'top', '/e/a': '1'}), ['--strip-prefix', '/e'], ONE | {'': b'top'}, []),
    'etcd neighbour': (etcd({'/e/a': '1', '/etc': '2'}), ['--strip-prefix', '/e'], 64, ['"/etc" of entry 2', 'not below']),
    'bad keys': (etcd(ODD_KEYS), [], 64,
                 ['"/gw//r" of entry 1 cannot be a znode: a component is empty', '"/gw/p/" of entry 3', 'exactly ".."', '"/z\\x0a"', '--bad-keys']),
    'left out': (etcd(ODD_KEYS), ['--bad-keys', 'leave-out'], {'': b'', '/gw': b'', '/gw/p': b'2'}, ['left out the key "/svc/http://h:80"']),
    'renamed': (etcd(ODD_KEYS), ['--bad-keys', 'rename'],
                {'': b'', '/gw': b'', '/gw/%2Fr': b'1', '/gw/p': b'2', '/gw/p%2F': b'3', '/svc': b'', '/svc/http:': b'', '/svc/http:/%2Fh:80': b'4',
                 '/x': b'', '/x/%2E.': b'', '/x/%2E./y': b'5', '/z%0A': b'6'}, ['renamed the key "/gw/p/" to "/gw/p%2F"']),
    'prefix for lines': (TOP, ['--strip-prefix', '/e'], 64, ['is for exports of Consul and etcd']),
    'unknown treatment': (TOP, ['--bad-keys', 'drop'], 64, ['leave-out or rename']),
}


@pytest.mark.parametrize('form', FORMS)
def test_input_is_read_as_meant_or_refused(curlew, api, top, form):
    text, options, expected, parts = FORMS[form]
    ended = curlew.run('import', *options, '-', top, stdin=text if isinstance(text, bytes) else text.encode())
    assert [part for part in parts if part not in ended.stderr] == [] and bool(warnings(ended)) == bool(parts), ended.stderr
    if isinstance(expected, int):
        assert ended.returncode == expected and api.stat(top) is None
    else:
        assert ended.returncode == 0 and read(api, top) == expected


def test_what_curlew_prints_is_imported_without_a_warning(curlew, api, top):
    api.multi({'op': 'create', 'path': f'{top}/a', 'parents': True, 'data': '/w==', 'encoding': 'base64', 'ttl_ms': 3600000},
              {'op': 'create', 'path': f'{top}/b', 'data': None, 'container': True, 'acl': ['world:anyone:rd']})
    printed = [curlew(*words).encode() for words in (['export', top, '-'], ['tree', '-j', top], ['tree', '-jd', top], ['get', '-j', f'{top}/a'],
                                                     ['put', '-j', f'{top}/c', 'word'], ['find', '-j', '--text', 'word', top])]
    for number, text in enumerate([api_lines(api, top), *printed]):
        ended = curlew.run('import', '-', f'{top}-{number}', stdin=text)
        assert (ended.returncode, warnings(ended)) == (0, '')


def test_values_of_any_length_survive_the_pieces_in_which_input_is_read(curlew, api, top):
    tree = {'': b'', **{f'/{i}': ('ü😀"' * (i * i * 7)).encode() for i in range(40)}}
    curlew('import', '-', top, stdin=json.dumps([{'path': f'/x{path}', 'data': value.decode()} for path, value in tree.items()]).encode())
    assert read(api, top) == tree


@pytest.mark.parametrize('options', [[], ['--delete'], ['--delete', '--yes']], ids=' '.join)
def test_an_export_of_etcd_without_keys_changes_nothing(curlew, api, top, options):
    plant(api, top, {'': b'stays', '/a': b'1'})
    ended = curlew.run('import', *options, '-', top, stdin=b'{"header":{"revision":1}}')
    assert (ended.returncode, 'is empty, so nothing was deleted' in ended.stderr) == ((1, True) if options else (0, False))
    assert read(api, top) == {'': b'stays', '/a': b'1'}


def test_an_empty_value_of_consuls_api_replaces_a_value(curlew, api, top):
    plant(api, top, {'/a': b'old'})
    curlew('import', '-', top, stdin=b'[{"Key":"a","Value":null}]')
    assert api.data(f'{top}/a') == b''


@pytest.mark.parametrize('name, text, says', [
    ('.acl', '{"Path":"/a","acl":["world:anyone:r"]}', '.acl: line 1 is not a znode: it has the unknown member "Path"'),
    ('.acl', '{"acl":["world:anyone:r"]}', '.acl: line 1 is not a valid line'),
    ('.curlew', '{"path":"/a","container":"false"}\n{"complete":true}', '.curlew: line 1 has an invalid container')])
def test_the_files_beside_an_export_are_checked_like_lines(curlew, api, top, tmp_path, name, text, says):
    ended = curlew.run('import', write_files(tmp_path / 'in', {'a': b'1', name: text.encode()}), top)
    assert ended.returncode == 74 and says in ended.stderr and api.stat(top) is None


def test_a_ttl_for_a_file_that_was_renamed_is_not_dropped_silently(curlew, top, tmp_path):
    files = {'new': b'1', '.curlew': b'{"path":"/old","ttl_ms":60000}\n{"complete":true}\n'}
    ended = curlew.run('import', write_files(tmp_path / 'in', files), top)
    assert ended.returncode == 0 and '.curlew: line 1 gives "/old" a ttl or container flag, but matches no file' in ended.stderr


def test_escaped_characters_arrive_as_they_are(curlew, top):
    text = '\U0002d800 \U0001f600 \\ud876'
    curlew('import', '-', top, stdin=json.dumps({'path': '/', 'data': text}).encode())
    assert curlew('get', top) == text
