# SPDX-License-Identifier: Apache-2.0
"""`curlew export --delete` keeps those znodes of a real ZooKeeper that Curlew could not have imported."""
import contextlib
import pathlib
import subprocess

import pytest
from kazoo.security import make_acl, make_digest_acl

from harness import released
from harness.closed import root_token
from harness.needs import need, needs
from harness.node import Daemon, binary, environment
from harness.pace import patience
from harness.zookeeper import ensemble

ALL = make_acl('world', 'anyone', all=True)
NOBODY = [make_acl('world', 'anyone')]  # what `curlewd adopt --leave-out` sets
LONG_LIST = [ALL, *(make_digest_acl(f'user{number}', 'secret', read=True) for number in range(30))]
ODD_LIST = [ALL, make_acl('ip', '010.0.0.1', read=True)]


@pytest.fixture(scope='module')
def old(module_path):
    need('zookeeper')
    server = ensemble.quick(module_path / 'zookeeper')
    server.options += ('-Djute.maxbuffer=4000000',)
    yield server.start()
    server.stop()


@pytest.fixture
def theirs(old, connect):
    return connect(old.port)


@pytest.fixture
def daemon(tmp_path, request):
    server = Daemon(tmp_path / 'data', '--way-back', '0s')
    if getattr(request, 'param', 20) == 18:  # only the previous release stays in that format
        server.program = released.programs() / 'curlewd'
    yield server.start()
    server.stop()


def command(daemon, old, tmp_path):
    """Returns a function that runs `curlew` as root. `@` in an argument stands for the URL of the ZooKeeper."""
    (tmp_path / 'root').touch(0o600)
    (tmp_path / 'root').write_text(root_token(daemon))

    def start(*words, status=0):
        words = [word.replace('@', f'zookeeper://127.0.0.1:{old.port}') for word in words]
        ended = subprocess.run([pathlib.Path(binary()).parent / 'curlew', *words], capture_output=True, text=True, timeout=patience(60), check=False,
                               env=environment(CURLEW_URL=f'http://127.0.0.1:{daemon.port}', HOME=str(tmp_path), CURLEW_TOKEN_FILE=str(tmp_path / 'root')))
        assert ended.returncode == status, ended
        return ended
    return start


@pytest.fixture
def run(daemon, old, tmp_path):
    return command(daemon, old, tmp_path)


def below(client, path):
    return {name + rest for name in client.get_children(path) for rest in ('', *(f'/{more}' for more in below(client, f'{path}/{name}')))}


@pytest.mark.parametrize('daemon, number', [(18, 18), (20, 20)], indirect=['daemon'])
def test_names_too_long_for_the_active_format_are_kept(run, daemon, theirs, zk, top, number):
    fits, long, too_long = 'f' * 500, 'l' * 501, 't' * 8193
    zk.create(f'{top}/new')
    for path in (f'gone/{too_long}/child', 'gone/plain', f'{long}/child', fits):
        theirs.create(f'{top}/{path}', makepath=True)
    kept = {'gone', f'gone/{too_long}', f'gone/{too_long}/child', *([long, f'{long}/child'] if number == 18 else [])}
    planned = run('export', '--delete', '--dry-run', top, f'@{top}')
    assert planned.stdout.count('- zookeeper://') == 7 - len(kept) and planned.stderr.count('Curlew cannot store its name') == (2 if number == 18 else 1)
    run('diff', top, f'@{top}', status=1)
    ended = run('export', '--delete', '--yes', top, f'@{top}')
    assert below(theirs, top) == kept | {'new'} and ended.stdout == '2 znodes are the same on both sides\n'
    assert ended.stderr.startswith(planned.stderr) and ended.stderr.count('cannot store') == (2 if number == 18 else 1)
    assert f'{top}/gone/plain\n' in ended.stderr and ended.stderr.count('- zookeeper://') == 7 - len(kept)
    assert f' made: {7 - len(kept)} deleted' in ended.stderr
    assert ended.stderr.endswith(f'kept although the source lacks them: {len(kept)}\n')


def test_values_too_large_for_curlew_are_kept(run, theirs, zk, top):
    """A program may have created the znode again in Curlew, with another value."""
    sizes = {'fits': 1000000, 'large': 1000001, 'both': 2 << 20, 'again': (2 << 20) + 1}
    for name, size in sizes.items():
        theirs.create(f'{top}/{name}', bytes(size), makepath=True)
        theirs.create(f'{top}/{name}/child')
    zk.create(f'{top}/both', b'new')
    zk.create(f'{top}/again/new', makepath=True)
    ended = run('export', '--delete', top, f'@{top}')
    assert below(theirs, top) == {'large', 'large/child', 'both', 'again', 'again/child', 'again/new'}
    assert theirs.get(f'{top}/both')[0] == b'new' and theirs.exists(f'{top}/again').dataLength == sizes['again']
    assert all(f'kept {top}/{name}: Curlew cannot store its value' in ended.stderr for name in ('large', 'again'))
    assert ended.stdout == '3 znodes are the same on both sides\n'


def test_access_lists_that_curlew_cannot_store_are_kept(run, theirs, zk, top):
    lists = {'long': LONG_LIST, 'odd': ODD_LIST, 'opened': LONG_LIST, 'missing': LONG_LIST}
    for name, acl in lists.items():
        theirs.ensure_path(top)
        theirs.create(f'{top}/{name}', b'old', acl=acl)
        theirs.create(f'{top}/{name}/child')
    for name in ('long', 'odd', 'opened'):
        zk.create(f'{top}/{name}', b'new', acl=[ALL] if name == 'opened' else NOBODY)
    ended = run('export', '--delete', top, f'@{top}')
    assert below(theirs, top) == {*lists, 'missing/child'}
    assert {name: theirs.get_acls(f'{top}/{name}')[0] for name in lists} == lists
    assert [theirs.get(f'{top}/{name}')[0] for name in lists] == [b'new', b'new', b'new', b'old']
    assert f'kept the access list of {top}/odd: ' in ended.stderr and f'kept {top}/missing: Curlew cannot store its access list' in ended.stderr
    run('export', '--delete', '--drop-acl', top, f'@{top}')  # an import with this option would have copied the znode
    assert not theirs.exists(f'{top}/missing')


def test_export_of_the_whole_tree_keeps_ephemerals_and_the_reserved_name(run, theirs, zk):
    zk.create('/ours')
    theirs.create('/zookeeper/quota/theirs')
    theirs.create('/whole/zookeeper/a', makepath=True)
    theirs.create('/whole/gone/lock', ephemeral=True, makepath=True)
    theirs.create('/whole/gone/plain')
    run('export', '--delete', '--yes', '/', '@/whole')
    assert below(theirs, '/whole') == {'ours', 'zookeeper', 'zookeeper/a', 'gone', 'gone/lock'}
    run('export', '--delete', '--yes', '/', '@/')
    assert theirs.exists('/zookeeper/quota/theirs') and below(theirs, '/whole') == {'gone', 'gone/lock'}


@needs('zookeeper')
def test_znodes_that_adopt_left_out_are_kept(connect, tmp_path):
    with contextlib.ExitStack() as stack:
        server = ensemble.quick(tmp_path / 'zookeeper').start()
        stack.callback(server.stop)
        theirs, long = connect(server.port), 'n' * 8193
        for path in (f'/gone/{long}', '/gone/plain'):
            theirs.create(path, makepath=True)
        theirs.create('/listed', b'value', acl=LONG_LIST)
        theirs.stop()
        server.stop()
        subprocess.run([binary(), 'adopt', server.directory / 'data', '--leave-out', '--data-dir', tmp_path / 'adopted'],
                       check=True, timeout=patience(60), env=environment())
        node = Daemon(tmp_path / 'adopted').start()
        stack.callback(node.stop)
        connect(node.port).delete('/gone', recursive=True)
        command(node, server.start(), tmp_path)('export', '--delete', '/', '@/')
        theirs = connect(server.port)
        assert theirs.get_children('/gone') == [long] and theirs.get_acls('/listed')[0] == LONG_LIST
        theirs.stop()
