# SPDX-License-Identifier: Apache-2.0
"""The file that `curlew watch --into` writes: the mark for a pending reload, the file's attributes, and writing in
place."""
import os
import pathlib
import re
import struct

import pytest

from harness.needs import need_prefix
from harness.wait import wait_until
from .agents import lines_of, service_fixture  # noqa: F401

ACCESS, DEFAULT = 'system.posix_acl_access', 'system.posix_acl_default'
NO_ID = 0xffffffff
# user::rw-, user:4242:r--, group::---, mask::r--, other::---
ACCESS_LIST = struct.pack('<I' + 'HHI' * 5, 2, 1, 6, NO_ID, 2, 4, 4242, 4, 0, NO_ID, 16, 4, NO_ID, 32, 0, NO_ID)


def set_attribute(path, name, value):
    try:
        os.setxattr(path, name, value)
    except OSError as error:
        pytest.skip(f'cannot set {name}: {error}')


def give_away(path):
    try:
        os.chown(path, 4242, 4243)
    except OSError as error:
        pytest.skip(f'cannot change the owner: {error}')


def unprivileged():
    """Returns a prefix that runs a command without root's power to override file permissions."""
    return need_prefix('setpriv', '--bounding-set=-all', '--inh-caps=-all') if os.geteuid() == 0 else []


def mounted(script):
    """Returns a prefix that runs a command in a new mount namespace, which `script` sets up."""
    return [*need_prefix('unshare', '--mount'), 'sh', '-ec', f'{script}; exec "$@"', 'sh']


@pytest.fixture
def old(curlew, top, service):
    """Writes "old" to the file and "new" to the znode. Yields the file's inode number."""
    service.file.write_text('old', encoding='utf-8')
    curlew('put', top, 'new')
    with open(service.file, 'rb') as file:  # keep the file open, so that its inode number is not reused
        yield os.fstat(file.fileno()).st_ino


# ---- The mark for a pending reload ----

@pytest.mark.parametrize('znode_stays', [True, False])
def test_a_reload_that_was_killed_is_repeated(curlew, top, service, old, znode_stays):
    service.hold.touch()
    agent = service.agent(top)
    wait_until(service.begun)
    service.kill(agent)
    service.hold.unlink()
    assert service.text() == 'new' and service.finished() == []
    if not znode_stays:
        curlew('rm', top)
    service.agent(top)
    service.await_running('new')


def test_a_start_with_an_up_to_date_file_runs_no_command(curlew, top, service, old):
    curlew('put', top, 'old')
    service.agent(top, '--filter', 'tee filtered')
    wait_until(lambda: lines_of(service.home / 'filtered') == ['old'])
    curlew('put', top, 'new')
    service.await_running('new')
    assert service.begun() == ['new'] and os.listdir(service.directory) == ['app.conf']


def traced(service, *options):
    return [*need_prefix('strace', '-o', str(service.home / 'trace')), *options]


def test_the_mark_is_on_the_disk_before_the_file_changes(top, service, old):
    service.agent(top, prefix=traced(service, '-y', '-e', 'trace=fsync,/^rename,/^unlink'))
    service.await_running('new')
    order = r'fsync\S*\.curlew>.*fsync\S*/etc>.*fsync\S*\.curlew-new>.*rename.*fsync\S*/etc>.*SIGCHLD.*unlink[^\n]*\.curlew"'
    wait_until(lambda: re.search(order, (service.home / 'trace').read_text(encoding='utf-8'), re.DOTALL), what='this order')


def test_temporary_files_of_killed_agents_do_not_pile_up(top, service, old):
    for _ in range(3):
        service.agent(top, prefix=traced(service, '-e', 'inject=/^rename:error=EIO:signal=KILL')).wait()
    assert len(os.listdir(service.directory)) == 3 and service.text() == 'old'
    service.agent(top)
    service.await_running('new')
    assert os.listdir(service.directory) == ['app.conf']


@pytest.mark.deep
def test_two_agents_of_one_file_do_not_update_it_at_the_same_time(curlew, top, service, old):
    """The second agent reaches the file through a symbolic link."""
    (service.home / 'link').symlink_to('etc/app.conf')
    service.hold.touch()
    first = service.agent(top)
    wait_until(service.begun)
    service.agent(top, '--filter', 'cat; echo >>tries', into=service.home / 'link')
    curlew('put', top, 'newer')
    wait_until(lambda: len(lines_of(service.home / 'tries')) >= 3)
    assert service.text() == 'new' and service.begun() == ['new']
    service.kill(first)
    service.hold.unlink()
    service.await_running('newer')


def test_each_agent_of_a_file_runs_its_own_command(curlew, top, service):
    curlew('put', top, '1')
    service.agent(top)
    service.await_running('1')
    service.watch(top, '--into', service.file, '--filter', 'tee filtered', '--', 'tee', 'other')
    wait_until(lambda: lines_of(service.home / 'filtered') == ['1'])
    curlew('put', top, '2')
    service.await_running('2')
    wait_until(lambda: lines_of(service.home / 'other') == ['2'])


# ---- Replacing the file ----

def test_owner_mode_and_attributes_are_preserved(top, service, old):
    set_attribute(service.file, 'user.origin', b'here')
    set_attribute(service.file, ACCESS, ACCESS_LIST)
    if os.geteuid() == 0:
        give_away(service.file)
    before = service.file.stat()
    service.agent(top)
    service.await_running('new')
    after = service.file.stat()
    assert after.st_ino != old and (after.st_uid, after.st_gid, after.st_mode) == (before.st_uid, before.st_gid, before.st_mode)
    assert os.getxattr(service.file, ACCESS) == ACCESS_LIST and os.getxattr(service.file, 'user.origin') == b'here'


def test_the_default_access_list_of_the_directory_is_not_added(top, service, old):
    set_attribute(service.directory, DEFAULT, ACCESS_LIST)
    service.agent(top)
    service.await_running('new')
    assert ACCESS not in os.listxattr(service.file)


@pytest.mark.parametrize('umask, mode', [('022', 0o644), ('077', 0o600)])
def test_a_new_file_follows_the_umask(curlew, top, service, umask, mode):
    curlew('put', top, 'new')
    service.agent(top, prefix=['sh', '-c', f'umask {umask}; exec "$@"', 'sh'])
    service.await_running('new')
    assert service.file.stat().st_mode & 0o777 == mode


def test_a_link_to_a_missing_file_stays_a_link(curlew, top, service):
    (service.home / 'link').symlink_to(service.directory / 'next')
    (service.directory / 'next').symlink_to('app.conf')
    curlew('put', top, 'new')
    service.agent(top, into=service.home / 'link')
    service.await_running('new')
    assert (service.home / 'link').is_symlink() and (service.directory / 'next').is_symlink()


# ---- Writing in place

@pytest.mark.parametrize('mode, in_place', [(0o666, True), (0o644, False)])
def test_a_file_of_another_user_is_replaced_only_if_it_cannot_be_written(top, service, old, mode, in_place):
    service.file.chmod(mode)
    give_away(service.file)
    service.agent(top, prefix=unprivileged())
    service.await_running('new')
    after = service.file.stat()
    assert (after.st_ino == old) == (after.st_uid == 4242) == in_place and after.st_mode & 0o777 == mode
    assert os.listdir(service.directory) == ['app.conf']


def test_without_a_mark_the_command_runs_at_each_start(curlew, top, service, old):
    service.directory.chmod(0o555)
    try:
        for runs in (['new'], ['new', 'new']):
            agent = service.agent(top, prefix=unprivileged())
            wait_until(lambda: service.finished() == runs)
            service.kill(agent)
    finally:
        service.directory.chmod(0o755)
    assert service.file.stat().st_ino == old


def test_a_mounted_file_is_written_in_place(curlew, top, service, old):
    outside = service.home / 'outside'
    outside.write_text('a longer text', encoding='utf-8')
    service.agent(top, prefix=mounted('mount --bind outside etc/app.conf'))
    wait_until(lambda: service.finished() == ['new'] and os.listdir(service.directory) == ['app.conf'])
    assert lines_of(outside) == ['new']
    curlew('put', top, 'bad')
    service.await_error('restored the previous contents')
    assert lines_of(outside) == ['new']


@pytest.mark.parametrize('mounts', ['mount -t tmpfs -o size=16k none etc; echo old >etc/app.conf',
                                    'mkdir d; mount -t tmpfs -o size=16k none d; echo old >d/f; mount --bind d/f etc/app.conf'])
def test_a_full_disk_leaves_the_old_text(curlew, top, service, old, mounts):
    curlew('put', top, 'x' * 50000)
    agent = service.agent(top, prefix=mounted(mounts))
    service.await_error('No space left')
    assert lines_of(pathlib.Path(f'/proc/{agent.pid}/root{service.file}')) == ['old'] and service.begun() == []
    curlew('put', top, 'new')
    wait_until(lambda: service.finished() == ['new'])
