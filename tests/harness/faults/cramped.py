# SPDX-License-Identifier: Apache-2.0
"""Small disks and little memory for a node. Each function skips the test if the machine does not allow it."""
import contextlib
import fcntl
import os
import pathlib
import struct
import subprocess

import pytest

from harness.needs import find, need
from harness.wait import wait_until

GROUPS = pathlib.Path('/sys/fs/cgroup')
MIB = 1 << 20
IN_FILE = ('prlimit', f'--data={1 << 50}')  # with any such limit, a node keeps its whole database in the file
EXT4_IOC_SHUTDOWN, NOLOGFLUSH = 0x8004587d, 2


@contextlib.contextmanager
def mounted(place, *arguments):
    place.mkdir(parents=True)
    done = subprocess.run(['mount', *map(str, arguments), place], capture_output=True, text=True, check=False)
    if done.returncode != 0:
        pytest.skip(f'CANNOT MOUNT: a full disk was not tested ({done.stderr.strip()})')
    try:
        yield place
    finally:
        subprocess.run(['umount', '-l', place], check=True)


def tmpfs(place, size):
    """Mounts a tmpfs. Its files count as memory of the process that writes them."""
    return mounted(place, '-t', 'tmpfs', '-o', f'size={size}', 'curlew-test')


@contextlib.contextmanager
def ext4(place, mib, journal=False):
    """Mounts an ext4 whose image is in memory, so that it is fast. That memory belongs to the test."""
    with tmpfs(place.with_suffix('.image'), (mib + 1) * MIB) as folder:
        with open(folder / 'image', 'wb') as image:
            os.posix_fallocate(image.fileno(), 0, mib * MIB)
        features = 'has_journal' if journal else '^has_journal'
        subprocess.run(['/sbin/mkfs.ext4', '-q', '-m', '0', '-N', '256', '-O', features, '-E', 'nodiscard', image.name], check=True)
        with mounted(place, '-o', 'loop', image.name):
            yield place


@contextlib.contextmanager
def exfat(place, mib, owner=0):
    """Mounts an exFAT, which has no sparse files, links or permissions. Its image is in memory."""
    need('mkfs.exfat', 'mount.exfat-fuse')
    with tmpfs(place.with_suffix('.image'), (mib + 1) * MIB) as folder:
        with open(folder / 'image', 'wb') as image:
            image.truncate(mib * MIB)
        subprocess.run([find('mkfs.exfat'), image.name], stdout=subprocess.DEVNULL, check=True)
        with mounted(place, '-t', 'exfat-fuse', '-o', f'loop,uid={owner},gid={owner}', image.name):
            yield place


def cut_power(place):
    """Makes an ext4 with a journal forget all that is not flushed, and mounts it again. No process may use it."""
    descriptor = os.open(place, os.O_RDONLY)
    fcntl.ioctl(descriptor, EXT4_IOC_SHUTDOWN, struct.pack('I', NOLOGFLUSH))
    os.close(descriptor)
    subprocess.run(['umount', place], check=True)
    subprocess.run(['mount', '-o', 'loop', place.with_suffix('.image') / 'image', place], check=True)


def free_bytes(disk):
    status = os.statvfs(disk)
    return status.f_bavail * status.f_frsize


def fill(disk, leave):
    """Grows the file `ballast` until only `leave` bytes are free."""
    with open(disk / 'ballast', 'ab', buffering=0) as file:
        while (more := free_bytes(disk) - leave) > 0:
            with contextlib.suppress(OSError):  # the node may take the last bytes first
                file.write(bytes(min(more, MIB)))


@contextlib.contextmanager
def memory_limit(limit, name=''):
    """Creates a cgroup with a memory limit. Yields the prefix that runs a command in it."""
    old = GROUPS / 'memory'
    group = (old if old.is_dir() else GROUPS) / f'curlew-{os.getpid()}-{limit}{name}'
    try:
        try:
            group.mkdir()
            (group / ('memory.limit_in_bytes' if old.is_dir() else 'memory.max')).write_text(str(limit))
        except OSError as error:
            pytest.skip(f'NO CGROUPS: no small container was tried ({error})')
        yield ['sh', '-c', f'echo $$ >{group}/cgroup.procs && exec "$@"', 'sh']
    finally:
        def is_removed():
            with contextlib.suppress(OSError):
                group.rmdir()
            return not group.exists()
        wait_until(is_removed, 30, 'the end of all processes in the cgroup')
