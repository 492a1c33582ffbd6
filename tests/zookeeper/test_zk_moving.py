# SPDX-License-Identifier: Apache-2.0
"""`curlew import`, `export` and `diff` against a ZooKeeper: a real one, and a Curlew node in its role."""
import functools
import os
import pathlib
import subprocess

import pytest
from kazoo.security import OPEN_ACL_UNSAFE, make_acl, make_digest_acl

from harness.closed import root_token
from harness.needs import need
from harness.node import Daemon, binary, environment
from harness.pace import patience
from harness.zookeeper import ensemble


@pytest.fixture(scope='module', params=['zookeeper', 'curlew'])
def old(request, module_path):
    """The server that the data is moved from."""
    if request.param == 'zookeeper':
        need('zookeeper')
    server = (ensemble.quick if request.param == 'zookeeper' else Daemon)(module_path / request.param).start()
    yield server
    server.stop()


@pytest.fixture
def source(old, connect):
    return connect(old.port)


@pytest.fixture
def run(daemon, old, tmp_path):
    """Runs `curlew`. `@` in an argument stands for the URL of the old server."""
    def start(*words, **more):
        words = [word.replace('@', f'zookeeper://127.0.0.1:{old.port}') for word in words]
        return subprocess.run([pathlib.Path(binary()).parent / 'curlew', *words], capture_output=True, text=True, errors='replace',
                              timeout=patience(60), check=False, env=environment(CURLEW_URL=f'http://127.0.0.1:{daemon.port}', HOME=str(tmp_path), **more))
    return start


def succeed(ended):
    assert ended.returncode == 0, ended
    return ended.stdout


def tree(client, path):
    """Returns the values of a znode and all its descendants. A null value is None."""
    found = {'': client.get(path)[0]}
    for name in client.get_children(path):
        found |= {f'/{name}{below}': value for below, value in tree(client, f'{path}/{name}').items()}
    return found


def fill(client, top):
    client.create(top, b'top')
    for made in [client.create_async(f'{top}/n{i}', os.urandom(i)) for i in range(300)]:
        made.get(timeout=patience(20))
    for name, value in {'null': None, 'empty': b'', 'ümlaut %2F': b'\xff\x00', 'large': os.urandom(900000)}.items():
        client.create(f'{top}/{name}', value)
    client.create(f'{top}/n7/a/b/c', b'deep', makepath=True)
    client.create(f'{top}/n7/mine', b'', ephemeral=True)


def test_import_and_export_keep_both_trees_equal(run, source, zk, top):
    fill(source, top + 'x')
    assert succeed(run('import', f'@{top}x', f'{top}/y')) == '308 znodes are the same on both sides\n'
    theirs = tree(source, top + 'x')
    del theirs['/n7/mine']
    assert tree(zk, f'{top}/y') == theirs and theirs['/null'] is None
    assert succeed(run('import', '--dry-run', f'@{top}x/', f'{top}/y')) == ''
    assert succeed(run('diff', f'@{top}x', f'{top}/y')) == ''
    zk.set(f'{top}/y/n1', b'changed')
    zk.delete(f'{top}/y/n2')
    assert run('diff', f'@{top}x', f'{top}/y').returncode == 1
    assert succeed(run('export', '--delete', '--dry-run', f'{top}/y', f'@{top}x')).splitlines() == \
        [f'{sign} zookeeper://127.0.0.1:{source.hosts[0][1]}{top}x/{name}' for sign, name in (('~', 'n1'), ('-', 'n2'))]
    ended = run('export', '--delete', f'{top}/y', f'@{top}x')
    assert succeed(ended) == '307 znodes are the same on both sides\n'
    url = f'zookeeper://127.0.0.1:{source.hosts[0][1]}{top}x'
    assert ended.stderr.splitlines() == [f'- {url}/n2', f'~ {url}/n1', 'curlew: 2 changes made: 1 deleted, 1 changed',
                                         'curlew: znodes that are kept although the source lacks them: 1']
    assert source.get(f'{top}x/n1')[0] == b'changed' and not source.exists(f'{top}x/n2') and source.exists(f'{top}x/n7/mine')
    succeed(run('export', f'{top}/y', f'@{top}x/new/place'))
    assert tree(source, f'{top}x/new/place') == tree(zk, f'{top}/y')


def test_empty_source_deletes_nothing(run, source, zk, top):
    """An empty source may be a mistake: every ZooKeeper and every cluster has a root, even the wrong one."""
    source.create(f'{top}x/a', b'theirs', makepath=True)
    zk.create(f'{top}/y/a', b'ours', makepath=True)
    source.create(f'{top}blank')
    zk.create(f'{top}/blank')
    for words in (('import', '--delete', f'@{top}blank', f'{top}/y'), ('export', '--delete', f'{top}/blank', f'@{top}x')):
        ended = run(*words)
        assert ended.returncode == 1 and 'is empty, so nothing was deleted' in ended.stderr
    assert source.exists(f'{top}x/a') and zk.exists(f'{top}/y/a')


def test_sequence_numbers_continue_after_import_and_export(run, source, zk, top):
    old = top + 'x'
    source.create(old)
    for _ in range(20):
        source.delete(source.create(f'{old}/job-', sequence=True))
    source.create(f'{old}/job-', sequence=True)
    succeed(run('import', f'@{old}', f'{top}/y'))
    assert zk.create(f'{top}/y/job-', sequence=True) == f'{top}/y/job-0000000021'
    for made in [zk.create_async(f'{top}/y/job-', sequence=True) for _ in range(700)]:
        made.get(timeout=patience(20))
    succeed(run('export', '--delete', f'{top}/y', f'@{old}'))
    assert source.create(f'{old}/job-', sequence=True) == f'{old}/job-0000000722'


def test_dry_run_reports_a_different_value_and_does_not_overwrite_it(run, source, zk, top):
    source.create(top + 'x', b'old')
    zk.set(top, b'mine')
    assert run('import', f'@{top}x', top, '--dry-run').stdout == f'~ {top}\n'
    assert zk.get(top)[0] == b'mine'


ANN, EVE = (make_digest_acl(name, 'secret', all=True) for name in ('ann', 'eve'))
BOTH = 'ann:secret\neve:secret'
READERS = make_acl('world', 'anyone', read=True)


@pytest.fixture
def as_root(run, daemon, tmp_path):
    """Runs `curlew` with Curlew's root token and the passwords of both ZooKeeper users."""
    (tmp_path / 'root').write_text(root_token(daemon), encoding='utf-8')
    return functools.partial(run, CURLEW_TOKEN_FILE=str(tmp_path / 'root'), CURLEW_ZOOKEEPER_AUTH=BOTH)


def lists(client, path):
    """Returns the access lists of a znode and all its descendants."""
    found = {'': client.get_acls(path)[0]}
    for name in client.get_children(path):
        found |= {f'/{name}{below}': acl for below, acl in lists(client, f'{path}/{name}').items()}
    return found


def guard(client, top):
    """Creates a tree that can be read completely only with the passwords of both users."""
    for name in ('ann', 'eve'):
        client.add_auth('digest', f'{name}:secret')
    client.create(top, b'top', acl=[ANN])
    client.create(f'{top}/eve', b'', acl=[EVE])
    client.create(f'{top}/eve/deep', b'', acl=[make_acl('ip', '10.0.0.0/8', all=True), READERS, ANN])
    client.create(f'{top}/read', b'', acl=[READERS])
    client.create(f'{top}/nobody', b'', acl=[make_acl('world', 'anyone'), EVE])
    client.create(f'{top}/open', b'')


def test_access_lists_are_imported(run, as_root, source, zk, top, daemon):
    guard(source, top + 'x')
    zk.add_auth('digest', f'root:{root_token(daemon)}')
    for credentials, hidden in (('', 'x'), ('ann:secret', 'x/eve')):
        ended = run('import', f'@{top}x', f'{top}/y', CURLEW_ZOOKEEPER_AUTH=credentials)
        assert ended.returncode == 77 and f'no permission to read {top}{hidden}' in ended.stderr and 'CURLEW_ZOOKEEPER_AUTH' in ended.stderr
    ended = run('import', f'@{top}x', f'{top}/y', CURLEW_ZOOKEEPER_AUTH=BOTH.replace('\n', '\r\n') + '\r')
    assert ended.returncode == 77 and 'would lock you out' in ended.stderr and not zk.exists(f'{top}/y')
    assert succeed(as_root('import', f'@{top}x', f'{top}/y')) == '6 znodes are the same on both sides\n'
    assert lists(zk, f'{top}/y') == lists(source, top + 'x')
    assert succeed(as_root('diff', f'@{top}x', f'{top}/y')) == succeed(as_root('import', '--dry-run', f'@{top}x', f'{top}/y')) == ''


def test_changed_access_lists_are_copied_in_both_directions(as_root, source, zk, top, daemon):
    guard(source, top + 'x')
    zk.add_auth('digest', f'root:{root_token(daemon)}')
    succeed(as_root('import', '--drop-acl', f'@{top}x', f'{top}/y'))
    assert set(map(str, lists(zk, f'{top}/y').values())) == {str(OPEN_ACL_UNSAFE)}
    told = as_root('diff', f'@{top}x', f'{top}/y')
    assert told.returncode == 1 and '-{"path":"/read","acl":["world:anyone:r"]}' in told.stdout
    assert succeed(as_root('import', '--dry-run', f'@{top}x', f'{top}/y')).splitlines() == \
        [f'@ {top}/y{path}' for path in ('/read', '/nobody', '/eve/deep', '/eve', '')]
    succeed(as_root('import', f'@{top}x', f'{top}/y'))
    assert lists(zk, f'{top}/y') == lists(source, top + 'x')
    zk.set_acls(f'{top}/y/eve', OPEN_ACL_UNSAFE)
    zk.set_acls(f'{top}/y/open', [READERS, EVE])
    zk.create(f'{top}/y/eve/new', b'', acl=[ANN])
    source.set_acls(f'{top}x/open', [ANN])
    assert succeed(as_root('export', '--yes', f'{top}/y', f'@{top}x')) == '7 znodes are the same on both sides\n'
    assert lists(source, top + 'x') == lists(zk, f'{top}/y')


def test_a_value_that_is_too_large_changes_nothing(run, source, zk, top):
    source.create(top + 'x')
    source.create(f'{top}x/a', b'small')
    source.create(f'{top}x/z', os.urandom(1020000))
    ended = run('import', f'@{top}x', f'{top}/y')
    assert ended.returncode == 64 and f'{top}/y/z' in ended.stderr and '--max-body-bytes' in ended.stderr and not zk.exists(f'{top}/y')
    zk.create(f'{top}/y')
    zk.create(f'{top}/y/a')
    zk.create(f'{top}/y/z', os.urandom(1048480))
    ended = run('export', f'{top}/y', f'@{top}x/new')
    assert ended.returncode == 1 and 'too large' in ended.stderr and not source.exists(top + 'x/new')


def test_unreadable_znodes_are_not_skipped_silently(run, source, zk, top):
    zk.create(f'{top}/closed', b'', acl=[EVE])
    source.create(top + 'x/closed', makepath=True)
    ended = run('export', '--delete', top, f'@{top}x')
    assert ended.returncode == 77 and f'{top}/closed' in ended.stderr and source.exists(top + 'x/closed')
    ended = run('export', top, '-')
    assert ended.returncode == 77 and f'{top}/closed' in ended.stderr and ended.stdout.splitlines()[1:] == [f'{{"path":"{top}/closed","denied":true}}']
    ended = run('export', f'{top}/closed', '-')
    assert ended.returncode == 77 and 'access list' in ended.stderr


def test_lists_that_cannot_be_copied_change_nothing(run, as_root, source, zk, top, old):
    source.create(top + 'x')
    zk.create(f'{top}/y/a', b'', makepath=True)
    zk.create(f'{top}/y/closed', b'', acl=[EVE])
    ended = run('export', f'{top}/y', f'@{top}x')
    assert ended.returncode == 77 and f'{top}/y/closed' in ended.stderr and not source.get_children(top + 'x')
    ended = run('export', f'{top}/y', f'@{top}x/new', CURLEW_TOKEN_FILE=as_root.keywords['CURLEW_TOKEN_FILE'])
    assert ended.returncode == 77 and 'CURLEW_ZOOKEEPER_AUTH' in ended.stderr and not source.exists(top + 'x/new')
    zk.create(f'{top}/z', b'', acl=[READERS, EVE])
    ended = run('export', f'{top}/z', f'@{top}x/new')
    assert ended.returncode == 77 and 'has hidden digests' in ended.stderr and not source.exists(top + 'x/new')
    succeed(run('export', '--drop-acl', f'{top}/z', f'@{top}x/new'))
    if isinstance(old, ensemble.ZooKeeper):  # this ZooKeeper has no x509 provider
        zk.create(f'{top}/w', b'', acl=[make_acl('x509', 'CN=web', read=True), READERS])
        ended = as_root('export', f'{top}/w', f'@{top}x/more')
        assert ended.returncode == 1 and '--drop-acl' in ended.stderr and not source.exists(top + 'x/more')


@pytest.mark.parametrize('words, status, sentence', [
    (['import', 'zookeeper://127.0.0.1:1/', '/x'], 69, 'Connection refused'),
    (['import', 'zookeeper:///a', '/x'], 64, 'names no server'),
    (['import', 'zookeeper://a:b/', '/x'], 64, 'is not a valid HOST:PORT'),
    (['export', '-a', '/', '@/x'], 64, 'ephemeral'),
    (['export', '/nowhere', '@/x'], 1, 'does not exist'),
    (['import', '@/nowhere', '/x'], 1, 'has no znodes')])
def test_impossible_copies_fail_with_a_status_and_a_message(run, words, status, sentence):
    ended = run(*words)
    assert ended.returncode == status and sentence in ended.stderr, ended
