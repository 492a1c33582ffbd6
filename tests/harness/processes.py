# SPDX-License-Identifier: Apache-2.0
"""Reads the state of a process from /proc."""
import contextlib
import pathlib


def processor_s(daemon):
    """Returns the CPU time that all threads of the daemon have used so far, in seconds."""
    tasks = pathlib.Path(f'/proc/{daemon.process.pid}/task').glob('*/schedstat')
    return sum(int(task.read_text().split()[0]) for task in tasks) / 1e9


def database_of(daemon):
    """Returns a path that leads to the file of the running daemon's database, or None. That file has no name, unless
    LMDB does not write through its map, as in a build with TSan."""
    for descriptor in pathlib.Path(f'/proc/{daemon.process.pid}/fd').iterdir():
        with contextlib.suppress(FileNotFoundError):
            if descriptor.readlink().name in ('curlew.mdb (deleted)', 'curlew.mdb'):
                return descriptor
    return None


def runs(pid):
    """Returns whether the process is running. A zombie is still listed in /proc, but does not count."""
    try:
        return pathlib.Path(f'/proc/{pid}/stat').read_text(encoding='utf-8').rpartition(')')[2].split()[0] != 'Z'
    except OSError:
        return False


def is_suspended(pid):
    return all(stat.read_text().rpartition(') ')[2].startswith('T') for stat in pathlib.Path(f'/proc/{pid}/task').glob('*/stat'))
