# SPDX-License-Identifier: Apache-2.0
"""curlew import, export and diff: no znode loses protection without a message."""
import contextlib
import json
import os

import pytest

from harness.client import Client, expect
from harness.command import Curlew, root_token, warnings
from harness.needs import needs
from harness.trees import plant, read, write_files
from .relay import Relay
from .terminal import at_terminal

OPEN, MINE = ['world:anyone:cdrwa'], ['ip:127.0.0.1:cdrwa']
ANN = 'digest:ann:2jmj7l5rSw0yVb/vlWAYkK/YBwk='


def list_of(api, path):
    return expect(api.request('GET', f'/v1/acl{path}'), 200).json['acl']


def protect(api, path, acl):
    expect(api.request('PUT', f'/v1/acl{path}', json.dumps({'acl': acl}).encode()), 200)


def lines(*znodes):
    return ''.join(json.dumps(znode) + '\n' for znode in znodes).encode()


@pytest.fixture
def conf(curlew, api, top, tmp_path):
    """An export of `top`, in which only /db/pw has an access list."""
    plant(api, top, {'/db/pw': b'hunter2', '/db/host': b'h', '/web/port': b'80'})
    protect(api, f'{top}/db/pw', MINE)
    curlew('export', top, tmp_path / 'conf')
    return tmp_path / 'conf'


# ---- Parts of an export ----

def test_a_subdirectory_has_the_access_lists_of_its_export(curlew, api, top, conf):
    api.delete(f'{top}/db', recursive=True)
    ended = curlew.run('import', conf / 'db', f'{top}/db')
    assert (ended.returncode, warnings(ended)) == (0, '') and list_of(api, f'{top}/db/pw') == MINE
    assert curlew('diff', f'{top}/db', f'file://{conf}/db') == ''
    protect(api, f'{top}/db/pw', OPEN)
    assert curlew.run('diff', f'{top}/db', f'file://{conf}/db').returncode == 1


def test_a_subdirectory_is_read_as_with_the_whole_export(curlew, api, top, tmp_path):
    part, long = f'{top}/.git', 'x' * 300
    plant(api, part, {'/stays': b'1', f'/{long}': b'2'})
    for path in (part, f'{part}/{long}'):
        protect(api, path, MINE)
    api.multi({'op': 'create', 'path': f'{part}/ends', 'ttl_ms': 3600000})
    curlew('export', top, tmp_path / 'out')
    write_files(tmp_path / 'out', {'%2Egit/a%20b': b'3'})
    for name in ('whole/.git', 'part'):
        api.multi({'op': 'create', 'path': f'{top}-{name}/stays', 'parents': True, 'ttl_ms': 3600000},
                  {'op': 'create', 'path': f'{top}-{name}/ends'}, {'op': 'set', 'path': f'{top}-{name}', 'data': 'wrong'})
    curlew('import', tmp_path / 'out', f'{top}-whole')
    curlew('import', '--yes', tmp_path / 'out/%2Egit', f'{top}-part')
    assert curlew('export', f'{top}-part', '-') == curlew('export', f'{top}-whole/.git', '-').replace('-whole/.git', '-part')


def test_links_into_an_export_keep_access_lists(curlew, api, top, conf, tmp_path):
    (tmp_path / 'mine').mkdir()
    (tmp_path / 'mine/folder').symlink_to(conf / 'db')
    (tmp_path / 'mine/file').symlink_to(conf / 'db/pw')
    curlew('import', tmp_path / 'mine', f'{top}-copy')
    assert list_of(api, f'{top}-copy/folder/pw') == list_of(api, f'{top}-copy/file') == MINE


def test_a_link_out_of_an_export_keeps_access_lists(curlew, api, top, conf, tmp_path):
    (conf / 'db').symlink_to((conf / 'db').rename(tmp_path / 'elsewhere'))
    curlew('import', os.path.relpath(conf) + '/./db/', f'{top}-copy')
    assert list_of(api, f'{top}-copy/pw') == MINE


def test_lists_above_are_named_but_not_used_outside_an_export(curlew, api, top, conf):
    (conf / '.curlew').unlink()
    ended = curlew.run('import', conf / 'db', f'{top}-copy')
    assert ended.returncode == 0 and f'{conf}/.acl is not used' in ended.stderr and list_of(api, f'{top}-copy/pw') == OPEN


@needs('root')
def test_lists_of_another_owner_are_named_but_not_used(curlew, api, top, conf):
    os.chown(conf / '.acl', 65534, -1)
    ended = curlew.run('import', conf / 'db', f'{top}-copy')
    assert ended.returncode == 0 and 'another owner' in ended.stderr and list_of(api, f'{top}-copy/pw') == OPEN


# ---- Lines that match no file ----

@pytest.mark.parametrize('old, new', [('db', 'database'), ('db/pw', 'db/password')])
def test_import_refuses_a_moved_file_without_its_list(curlew, api, top, conf, old, new):
    before = read(api, top)
    (conf / old).rename(conf / new)
    for options in ([], ['--dry-run'], ['--delete', '--yes']):
        ended = curlew.run('import', *options, conf, top)
        assert ended.returncode == 1 and 'seems to be the moved "/db/pw"' in ended.stderr and read(api, top) == before
    assert curlew.run('import', '--dry-run', '--drop-acl', conf, top).returncode == 0
    (conf / '.acl').write_text((conf / '.acl').read_text().replace(f'"/{old}', f'"/{new}'))
    ended = curlew.run('import', '--delete', conf, top)
    assert (ended.returncode, warnings(ended)) == (0, '') and list_of(api, top + '/db/pw'.replace(old, new)) == MINE


@pytest.mark.parametrize('part', ['', '/database'])
def test_a_moved_file_is_named_if_the_target_lacks_its_znode(curlew, api, top, conf, part):
    api.delete(f'{top}/db', recursive=True)
    (conf / 'db').rename(conf / 'database')
    words = f'{conf}{part}', top + part
    ended, shown = at_terminal(curlew.environ, 'import', *words, answers=[('[y/N]', 'n\n')])
    assert ended == 1 and 'opening 1 to all clients?' in shown
    for options, verb, status in ((['--dry-run'], 'would open', 0), ([], 'opening', 1), (['--yes'], 'opening', 0)):
        assert api.stat(f'{top}/database/pw') is None
        ended = curlew.run('import', *options, *words)
        assert ended.returncode == status and '"/db/pw" matches no file' in ended.stderr and f'{verb} {top}/database/pw:' in ended.stderr


def test_a_deleted_file_is_named_and_stops_nothing(curlew, api, top, conf):
    (conf / 'db/pw').unlink()
    write_files(conf, {'db/user': b'new'})
    for words in (['diff', f'file://{conf}', top], ['import', conf, f'{top}-copy'], ['import', '--delete', conf, top]):
        ended = curlew.run(*words)
        assert ended.returncode == (words[0] == 'diff') and warnings(ended).splitlines() == \
            [f'curlew: {conf}/.acl: the access list for "/db/pw" matches no file. Correct its path, or remove the line']
    assert api.children(f'{top}/db') == ['host', 'user']


def test_a_second_list_for_a_file_is_refused(curlew, top, conf):
    with (conf / '.acl').open('ab') as file:
        file.write(lines({'path': '/db/pw', 'acl': ['ip:127.0.0.1:r']}))
    ended = curlew.run('import', conf, top)
    assert ended.returncode == 74 and 'has a second access list for "/db/pw"' in ended.stderr


def test_an_outer_export_does_not_remove_the_list_of_an_inner_one(curlew, api, top, tmp_path):
    api.multi({'op': 'create', 'path': f'{top}/db/pw', 'parents': True, 'ttl_ms': 3600000})
    curlew('export', top, tmp_path / 'out')
    protect(api, f'{top}/db/pw', MINE)
    curlew('export', f'{top}/db', tmp_path / 'out/db')
    curlew('import', tmp_path / 'out', f'{top}-copy')
    assert list_of(api, f'{top}-copy/db/pw') == MINE


# ---- Wider lists ----

@pytest.mark.parametrize('more', [{}, {'ttl_ms': 3600000}], ids=['changed', 'recreated'])
@pytest.mark.parametrize('acl, why', [(OPEN, 'its access list is removed'),
                                      ([*MINE, 'sasl:web:rw'], 'its new access list adds sasl:web:rw'),
                                      ([*MINE, 'sasl:web:r', f'{ANN}:r'], 'its new access list adds digest:ann:x:r'),
                                      (['sasl:web:r', *MINE], None), (MINE, None)])
def test_import_names_each_wider_list(curlew, api, top, acl, why, more):
    api.put(top)
    protect(api, top, [*MINE, 'sasl:web:r'])
    for options, verb in ((['--dry-run'], 'would open'), (['--yes'] * (acl == OPEN), 'opening')):
        ended = curlew.run('import', *options, '-', top, stdin=lines({'path': '/a', 'data': '', 'acl': acl, **more}))
        assert (ended.returncode, warnings(ended)) == (0, f'curlew: {verb} {top}: {why}\n' if why else '')
    assert list_of(api, top) == acl


@pytest.mark.parametrize('verb', ['import', 'export'])
def test_copies_with_zookeeper_remove_lists_in_a_script_only_with_yes(curlew, daemon, api, top, verb):
    plant(api, top, {f'/{side}/{i:02}': b'' for side in ('from', 'to') for i in range(22)})
    for i in range(22):
        protect(api, f'{top}/to/{i:02}', MINE)
    url = f'zookeeper://127.0.0.1:{daemon.port}'
    words = (f'{url}{top}/from', f'{top}/to') if verb == 'import' else (f'{top}/from', f'{url}{top}/to')
    assert curlew.run(verb, '--dry-run', *words).stderr.count('would open') == 22
    assert curlew.run(verb, *words).returncode == 1 and list_of(api, f'{top}/to/00') == MINE
    ended = curlew.run(verb, '--yes', *words)
    assert ended.returncode == 0 and ended.stderr.count('its access list is removed') == 20 and 'opening 2 more' in ended.stderr


def test_import_says_that_old_readers_can_see_a_new_value(curlew, api, top):
    api.put(top, 'old')
    protect(api, top, [*MINE, 'sasl:old:r'])
    ended = curlew.run('import', '-', top, stdin=lines({'path': '/a', 'data': 'new', 'acl': [*MINE, 'sasl:new:r']}))
    assert ended.returncode == 0 and 'adds sasl:new:r. Its old readers can see the new value' in ended.stderr


def test_a_value_waits_for_a_stricter_list_although_digests_are_hidden(daemon, api, top, tmp_path):
    api.put(top, 'old')
    protect(api, top, ['ip:127.0.0.1:cdrw', 'sasl:old:r', f'{ANN}:cdrwa'])
    with contextlib.closing(Relay(daemon.port)) as relay:
        ended = Curlew(relay.url, home=tmp_path).run(
            'import', '-', top, stdin=lines({'path': '/a', 'data': 'precious', 'acl': ['ip:127.0.0.1:cdrw', f'{ANN}:cdrwa']}))
        assert ended.returncode == 77 and b'precious' not in b''.join(relay.requests)


def test_drop_acl_counts_the_lists_if_it_changes_something(curlew, top, conf):
    assert curlew.run('import', '--drop-acl', conf, f'{top}-copy').stderr.startswith('curlew: access lists that --drop-acl leaves out: 1\n+ ')
    assert curlew.run('import', '--drop-acl', conf, f'{top}-copy').stderr == f'curlew: nothing to change at or below {top}-copy\n'


def test_a_later_line_without_a_list_keeps_the_earlier_list(curlew, api, top):
    curlew('import', '-', top, stdin=lines({'path': '/a', 'data': 'old', 'acl': MINE}, {'path': '/a', 'data': 'new'}))
    assert api.data(top) == b'new' and list_of(api, top) == MINE


def test_a_list_that_is_no_array_changes_nothing(curlew, api, top):
    api.put(top, 'old')
    ended = curlew.run('import', '-', top, stdin=lines({'path': '/a', 'data': 'precious', 'acl': MINE[0]}))
    assert ended.returncode == 74 and 'line 1 has an invalid acl' in ended.stderr and api.data(top) == b'old'


# ---- diff ----

def test_diff_says_that_it_does_not_compare_lists(curlew, top, conf):
    (conf / '.acl').unlink()
    ended = curlew.run('diff', top, f'file://{conf}')
    assert ended.returncode == 0 and 'access lists are not compared' in ended.stderr
    assert curlew.run('diff', f'{top}/web', f'file://{conf}/web').stderr == ''


def test_diff_says_that_it_does_not_compare_hidden_digests(curlew, api, top):
    for name in 'ab':
        plant(api, top, {f'/{name}': b''})
        protect(api, f'{top}/{name}', ['world:anyone:r', f'digest:ann:{name}:cdrwa'])
    ended = curlew.run('diff', f'{top}/a', f'{top}/b')
    assert ended.returncode == 0 and 'passwords are not compared: 1' in ended.stderr


# ---- Denied znodes ----

@pytest.fixture
def users(start, tmp_path):
    """Returns an API client and a command as root, and a command of a user who may not read /conf/closed."""
    node = start('--access', 'closed')
    api, commands = Client(node.port, token=root_token(node).strip()), []
    plant(api, '/conf', {'/a': b'1', '/closed/mine/x': b'2', '/closed/theirs': b'3', '/closed/' + 'x' * 300: b'4'})
    made = api.request('PUT', '/v1/users/web', b'{"grants":{"/":"write","/conf/closed":"none","/conf/closed/mine":"write"}}')
    for name, token in (('root', root_token(node)), ('web', made.json['token'])):
        commands.append(Curlew(f'127.0.0.1:{node.port}', home=tmp_path))
        commands[-1].environ['CURLEW_TOKEN_FILE'] = str(write_files(tmp_path, {name: token.encode()}) / name)
    return api, *commands


def test_import_compares_the_znodes_that_it_names_below_a_denied_one(users, tmp_path):
    api, _, web = users
    before = read(api, '/conf')
    source = write_files(tmp_path / 'in', {'a': b'1', 'closed/mine/y': b'new'})
    web('import', '--delete', source, '/conf')
    assert read(api, '/conf') == before | {'/closed/mine/y': b'new'} and web('import', '--dry-run', source, '/conf') == ''
    ended = web.run('import', write_files(source, {'closed/theirs': b'new'}), '/conf')
    assert ended.returncode == 77 and '/conf/closed/theirs may not be read' in ended.stderr


def test_export_deletes_nothing_below_a_denied_znode(users, tmp_path):
    api, root, web = users
    root('export', '/conf', tmp_path / 'out')
    assert web.run('export', '--delete', '/conf', tmp_path / 'out').returncode == 77
    assert root.run('import', tmp_path / 'out', '/copy').returncode == 1
    ended = root.run('import', '--yes', tmp_path / 'out', '/copy')
    assert ended.returncode == 0 and read(api, '/copy') == read(api, '/conf')
    assert 'opening /copy/closed: it gets no access list, because the export could not read it' in ended.stderr
