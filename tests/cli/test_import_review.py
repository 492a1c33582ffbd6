# SPDX-License-Identifier: Apache-2.0
"""A plan shows what it cannot judge, and an import says what it did."""
import contextlib
import json

import pytest

from harness.client import expect
from harness.command import Curlew
from harness.trees import plant, read, write_files
from .relay import Relay


@pytest.fixture
def shop(api, top):
    plant(api, top, {'/port': b'1', '/secrets/db': b'hunter2'})
    expect(api.request('PUT', f'/v1/acl{top}/secrets', b'{"acl":["world:anyone:cdwa"]}'), 200)
    return top


def run(curlew, settings, *words):
    return curlew.run(*words, stdin=json.dumps(settings).encode())


@pytest.mark.parametrize('options, more, unknown', [
    ([], {}, False),
    ([], {'secrets': {'db': 'hunter2'}}, False),  # that znode can be read by its path
    ([], {'secrets': 'new'}, True),
    (['--delete'], {}, True),
    (['--delete'], {'secrets': {'db': 'hunter2'}}, True)])
def test_a_plan_marks_unreadable_znodes_that_an_import_might_change(curlew, shop, options, more, unknown):
    ended = run(curlew, {'port': 2, **more}, 'import', '--dry-run', *options, '/dev/stdin', shop)
    assert ended.stdout.decode() == f'~ {shop}/port\n' + f'? {shop}/secrets\n' * unknown
    assert ended.returncode == 77 * unknown and ('the plan is incomplete' in ended.stderr) == unknown


def test_a_plan_is_whole_if_the_copy_leaves_the_same_znode_out(curlew, shop):
    lines = curlew.run('export', shop, '-').stdout
    assert curlew('import', '--dry-run', '--delete', '-', shop, stdin=lines) == ''


@pytest.mark.parametrize('settings, differs', [({'port': 1}, False), ({'port': 1, 'secrets': 'maybe'}, False), ({'port': 2}, True)])
def test_diff_marks_unreadable_znodes(curlew, shop, settings, differs):
    ended = run(curlew, settings, 'diff', f'{shop}/', '/dev/stdin')
    first, rest = ended.stdout.decode().split('\n', 1)
    assert (ended.returncode, first, bool(rest)) == (77, f'? {shop}/secrets', differs) and 'secrets' not in rest


def test_an_import_names_its_changes_without_values(curlew, api, top, tmp_path):
    plant(api, top, {'/gone': b'1', '/same': b'2', '/other': b'3'})
    words = ['import', '--delete', write_files(tmp_path / 'in', {'same': b'2', 'other': b'hunter2', 'new': b'hunter2'}), top]
    ended = curlew.run(*words)
    assert (ended.returncode, ended.stdout) == (0, b'')
    assert ended.stderr == f'- {top}/gone\n+ {top}/new\n~ {top}/other\ncurlew: 3 changes made: 1 deleted, 1 created, 1 changed\n'
    assert curlew.run(*words).stderr == f'curlew: nothing to change at or below {top}\n'


def test_a_long_list_is_cut_for_each_kind_of_change(curlew, api, top):
    plant(api, top, {'/z': b'1', **{f'/old{i}': b'1' for i in range(25)}})
    lines = run(curlew, {'z': 2, **dict.fromkeys(range(30), 1)}, 'import', '--delete', '/dev/stdin', top).stderr.splitlines()
    assert ''.join(line[0] for line in lines[:-2]) == '-' * 20 + '+' * 20 + '~'
    assert lines[-2:] == ['and 15 more', 'curlew: 56 changes made: 25 deleted, 30 created, 1 changed']


def test_an_import_that_fails_halfway_names_only_what_it_did(daemon, api, top, tmp_path):
    plant(api, top, {'/gone': b'1', '/z': b'1'})
    with contextlib.closing(Relay(daemon.port)) as relay:
        relay.before = {b'POST /v1/multi': lambda: api.put(f'{top}/z', 'theirs')}
        ended = run(Curlew(relay.url, home=tmp_path), {'z': 2, **dict.fromkeys(range(1100), 1)}, 'import', '--delete', '/dev/stdin', top)
    created = len(read(api, top)) - 2
    assert ended.returncode == 2 and f'- {top}/gone\n' in ended.stderr and f'~ {top}/z' not in ended.stderr
    assert f'curlew: {created + 1} changes made: 1 deleted, {created} created\n' in ended.stderr
