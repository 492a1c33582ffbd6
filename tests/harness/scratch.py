# SPDX-License-Identifier: Apache-2.0
"""The directories of tests. They are removed at the end, unless a test has failed in the meantime."""
import contextlib
import os
import pathlib
import shutil
import subprocess
import tempfile
from collections.abc import Iterator

import pytest

from harness.schedule import suite_of

MEMORY = '/dev/shm'
PREFIX = f'curlew-test-{os.environ.get("TESTS_RUN", "")}-'  # tools/stages.sh removes these at the end of its run
LEAST_FREE = 2 << 30
WITHOUT_DISKS = {'browsers', 'cli', 'clients', 'console', 'examples', 'rest', 'zookeeper'}  # these suites test no disks
# The shared nodes of these stay on the disk, because a database in a tmpfs does not use storage/db/front.c.
SHARED_ON_DISK = {'cli', 'rest', 'zookeeper'}


def memory_has_room() -> bool:
    if not os.access(MEMORY, os.W_OK):
        return False
    room = os.statvfs(MEMORY)
    return room.f_bavail * room.f_frsize >= LEAST_FREE and not room.f_flag & os.ST_NOEXEC


def may_use_memory(user: pytest.Item | pytest.Module) -> bool:
    suites = WITHOUT_DISKS - SHARED_ON_DISK if isinstance(user, pytest.Module) else WITHOUT_DISKS
    if suite_of(user.path) not in suites or user.get_closest_marker('optimised') or user.get_closest_marker('on_disk'):
        return False
    return 'TMPDIR' not in os.environ and memory_has_room()


@contextlib.contextmanager
def directory_for(user: pytest.Item | pytest.Module, on_disk: pathlib.Path) -> Iterator[pathlib.Path]:
    """Yields `on_disk`, or a directory in memory: a new node writes 48 MiB, and the flushes of all other tests would
    wait behind that. After a failure the files end up in `on_disk`, without the databases. That leaves space for later
    tests, and nodes can rebuild them from the other files."""
    failures = user.session.testsfailed
    directory = pathlib.Path(tempfile.mkdtemp(prefix=PREFIX, dir=MEMORY)) if may_use_memory(user) else on_disk
    yield directory
    if user.session.testsfailed == failures:
        shutil.rmtree(on_disk, ignore_errors=True)
    else:
        for database in directory.rglob('curlew.mdb'):
            database.unlink()
        if directory != on_disk:
            subprocess.run(['cp', '--archive', '--sparse=always', f'{directory}/.', on_disk], check=False)
            print(f'the files of {directory} are in {on_disk}')
    if directory != on_disk:
        shutil.rmtree(directory, ignore_errors=True)
