# SPDX-License-Identifier: Apache-2.0
"""The subcommands say what an access list hides from them, and an export keeps no old value looking current."""
import json
import types

import pytest

from harness.client import Client, expect
from harness.closed import Closed
from harness.command import Curlew
from harness.trees import plant, read, write_files

WARNING = 'curlew: left out {} and everything below it: access to it was denied\n'
LISTS = [['who'], ['groups'], ['log'], ['find', '/'], ['find', '/', '--name', 'db'], ['find', '/', '--text', 'app'], ['export', '/', '-'],
         ['diff', '/app', '/app']]


def make_site(node, home, grants):
    closed, curlew = grants and Closed(node), Curlew(f'127.0.0.1:{node.port}', home=home)
    api = closed.root if closed else Client(node.port)
    if closed:
        curlew.environ['CURLEW_TOKEN_FILE'] = str(write_files(home, {'token': closed.who_may(grants).token.encode()}) / 'token')
    plant(api, '/app', {'/a': b'1', '/svc/db': b'old'})
    return types.SimpleNamespace(api=api, curlew=curlew)


@pytest.fixture(params=['open', 'closed'])
def site(request, start, tmp_path):
    return make_site(start('--access', request.param), tmp_path, request.param == 'closed' and {'/': 'write'})


def hide(api, path):
    expect(api.request('PUT', f'/v1/acl{path}', json.dumps({'acl': ['world:anyone:cdwa']}).encode()), 200)


def enter(api, kind, path):
    expect(api.request('POST', f'/v1/{kind}{path}?ttl=1h', b'me'), 200)


def first_warning(curlew, *words):
    with curlew.start(*words) as process:
        try:
            return process.stderr.readline().decode()
        finally:
            process.kill()


@pytest.mark.deep
def test_every_list_warns_once_of_a_private_znode_and_fails_if_that_is_its_top(site):
    api, curlew = site.api, site.curlew
    for kind in ('locks', 'groups'):
        enter(api, kind, f'/app/svc/{kind}')
    assert not any('left out' in curlew.run(*words).stderr for words in LISTS)
    hide(api, '/app/svc')
    for words in LISTS + [['import', '--delete', '--dry-run', '-', '/app']]:
        ended = curlew.run(*words, stdin=b'{"path":"/app"}\n{"path":"/app/a"}\n')
        status = 77 if words[0] in ('export', 'import', 'diff') else 0
        assert (ended.returncode, ended.stderr.count(WARNING.format('/app/svc'))) == (status, 1) and b'/svc/' not in ended.stdout, ended
    assert first_warning(curlew, 'watch', '-r', '/app') == WARNING.format('/app/svc')
    assert 'and nothing below it' in curlew.run('tree', '/app').stderr
    assert 'at least 2 below it' in curlew('rm', '-r', '--dry-run', '/app')
    hide(api, '/')
    assert [curlew.run(*words).returncode for words in LISTS[:-1]] == [77] * len(LISTS[:-1])
    assert '\tholds\t' in curlew('who', '/app/svc/locks')


def test_a_user_with_a_grant_on_a_subtree_gets_no_warning(start, tmp_path):
    site = make_site(start('--access', 'closed'), tmp_path, {'/app': 'write'})
    enter(site.api, 'locks', '/app/job')
    hide(site.api, '/')
    for words in (['who'], ['groups'], ['log', '/app'], ['find', '--text', 'old']):
        ended = site.curlew.run(*words)
        assert ended.returncode == 0 and 'left out' not in ended.stderr, ended


def test_a_lock_or_group_with_a_hidden_entry_does_not_look_free(start, tmp_path):
    site = make_site(start(), tmp_path, None)
    for kind in ('locks', 'groups'):
        enter(site.api, kind, f'/{kind}')
        entry = f'/{kind}/' + site.api.children(f'/{kind}')[0]
        hide(site.api, entry)
        ended = site.curlew.run('who', f'/{kind}')
        assert (ended.returncode, ended.stderr) == (77, WARNING.format(entry))
    assert site.curlew.run('unlock', '/locks').returncode == 77
    assert first_warning(site.curlew, 'watch', '--group', '/groups') == WARNING.format(entry)


def test_a_group_whose_members_are_all_hidden_does_not_empty_the_file(start, tmp_path):
    site, file = make_site(start(), tmp_path, None), tmp_path / 'members'
    enter(site.api, 'groups', '/web')
    hide(site.api, '/web/' + site.api.children('/web')[0])
    file.write_text('old\n')
    with site.curlew.start('watch', '--group', '/web', '--into', file, '--', 'cat', file) as process:
        try:
            assert b'left out members of /web' in process.stderr.readline()
            enter(site.api, 'groups', '/web')
            assert process.stdout.readline() == b'me\n'
        finally:
            process.kill()
        assert b'no members' not in process.stderr.read()


def test_the_log_says_that_an_earlier_list_hides_changes(start, tmp_path):
    site = make_site(start('--access', 'closed'), tmp_path, {'/': 'write'})
    assert 'left out' not in site.curlew.run('log', '/app').stderr
    hide(site.api, '/app/svc')
    site.api.put('/app/svc/secret', 'x')
    assert 'earlier access list' not in site.curlew.run('log', '/app').stderr
    expect(site.api.delete('/app/svc', recursive=True), 204)
    ended = site.curlew.run('log', '/app')
    assert ended.stderr.count('left out changes that an earlier access list hides') == 1 and b'secret' not in ended.stdout


@pytest.mark.parametrize('options', [[], ['--delete']])
def test_export_updates_the_files_below_a_private_znode(site, tmp_path, options):
    api, curlew, out = site.api, site.curlew, tmp_path / 'out'
    for path, value in {'': 'own', '/gone': 'x', '/deep/gone': 'x', '/secret/key': 'old', '/sealed': 'only copy'}.items():
        api.put('/app/svc' + path, value, parents=True)
    curlew('export', '/app', out)
    for path in ('/db', '/secret/key', '/deep/new'):
        api.put('/app/svc' + path, 'new')
    for path in ('/gone', '/deep/gone'):
        expect(api.delete('/app/svc' + path), 204)
    for path in ('/secret', '/sealed', ''):
        hide(api, '/app/svc' + path)
    ended = curlew.run('export', *options, '/app', out)
    files = {str(file.relative_to(out / 'svc')): file.read_bytes() for file in (out / 'svc').rglob('*') if file.is_file()}
    assert files == {'.value': b'own', 'sealed': b'only copy', 'db': b'new', 'secret/key': b'new', 'deep/new': b'new',
                     **({} if options else {'gone': b'x', 'deep/gone': b'x'})}
    assert ended.returncode == 77 and ended.stderr.count('left out') == 1 and ('not part of this copy: 2' in ended.stderr) != bool(options)
    assert [line.split()[1] for line in ended.stderr.splitlines() if 'old value' in line] == [f'{out}/svc/.value', f'{out}/svc/sealed']
    curlew('import', '--yes', out, '/copy')
    assert read(api, '/copy')['/svc/sealed'] == b'only copy'


def test_diff_compares_the_files_below_a_private_znode(site, tmp_path):
    site.curlew('export', '/app', tmp_path / 'out')
    hide(site.api, '/app/svc')
    assert site.curlew.run('diff', f'file://{tmp_path}/out', '/app').stdout == b'? /app/svc\n'
    site.api.put('/app/svc/db', 'new')
    assert b'+new' in site.curlew.run('diff', f'file://{tmp_path}/out', '/app').stdout
