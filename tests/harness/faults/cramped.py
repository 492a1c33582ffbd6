# SPDX-License-Identifier: Apache-2.0
"""Small disks, little memory and little processor time for a node. Each function skips the test if the machine does not allow it."""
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
IS_VERSION_1 = (GROUPS / 'memory').is_dir()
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
def control_group(group, settings):
    """Creates a cgroup, and writes the files in `settings`. Yields the prefix that runs a command in it."""
    try:
        try:
            group.mkdir()
            for name, value in settings.items():
                (group / name).write_text(str(value))
        except OSError as error:
            pytest.skip(f'NO CGROUPS: no small container was tried ({error})')
        yield ['sh', '-c', f'echo $$ >{group}/cgroup.procs && exec "$@"', 'sh']
    finally:
        def is_removed():
            with contextlib.suppress(OSError):
                group.rmdir()
            return not group.exists()
        wait_until(is_removed, 30, 'the end of all processes in the cgroup')


def memory_group(limit, name=''):
    return (GROUPS / 'memory' if IS_VERSION_1 else GROUPS) / f'curlew-{os.getpid()}-{limit}{name}'


def memory_limit(limit, name=''):
    """Returns a control_group with a memory limit."""
    return control_group(memory_group(limit, name), {'memory.limit_in_bytes' if IS_VERSION_1 else 'memory.max': limit})


@contextlib.contextmanager
def processor_quota(name):
    """Yields the prefix for a cgroup, and a function that limits it to a share of one core, as a container's limit does.
    None lifts the limit."""
    group = (GROUPS / 'cpu' if IS_VERSION_1 else GROUPS) / f'curlew-{os.getpid()}-{name}'
    file, unlimited = ('cpu.cfs_quota_us', -1) if IS_VERSION_1 else ('cpu.max', 'max')

    def limit(cores):
        (group / file).write_text(str(round(cores * 100000) if cores else unlimited))  # of a period of 100 ms

    with control_group(group, {file: unlimited}) as prefix:
        yield prefix, limit


def with_mounts(script):
    """Returns the prefix that runs a command after the script, with mounts of its own."""
    return ['unshare', '--mount', 'sh', '-c', f'{script} && exec "$@"', 'sh']


@contextlib.contextmanager
def hidden_memory_limit(limit, shows_own_group):
    """Yields the prefix for a container whose parent has the limit. It sees only its own cgroup, or none."""
    own = memory_group(limit) / 'container'
    with memory_limit(limit), control_group(own, {}) as prefix:
        no_swap = own / 'memory.swappiness' if IS_VERSION_1 else own.parent / 'memory.swap.max'
        if no_swap.exists():  # with swap, the kernel would slow the process down instead of killing it
            no_swap.write_text('0')
        yield prefix + with_mounts(f'mount --bind {own} {own.parents[1]}' if shows_own_group else f'mount -t tmpfs none {GROUPS}')


def disk_speed(directory, bytes_per_s):
    """Returns a control_group that reads the disk of the directory no faster than that, nor writes it."""
    number = os.stat(directory).st_dev
    device = pathlib.Path(f'/sys/dev/block/{os.major(number)}:{os.minor(number)}').resolve()
    disk = ((device.parent if (device / 'partition').exists() else device) / 'dev').read_text().strip()
    name = f'curlew-{os.getpid()}-disk'
    if IS_VERSION_1:
        return control_group(GROUPS / 'blkio' / name, {f'blkio.throttle.{way}_bps_device': f'{disk} {bytes_per_s}' for way in ('read', 'write')})
    return control_group(GROUPS / name, {'io.max': f'{disk} rbps={bytes_per_s} wbps={bytes_per_s}'})
