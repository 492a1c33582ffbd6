# SPDX-License-Identifier: Apache-2.0
"""The releases that tests/upgrades/ records. Builds their programs from the git history, once, in build/released/COMMIT.
Run as a program, this file builds all of them."""
import fcntl
import os
import pathlib
import shutil
import subprocess

SOURCE = pathlib.Path(__file__).resolve().parents[2]
RELEASES = sorted(file.parent for file in SOURCE.glob('tests/upgrades/*/commit.txt'))


def commit_of(release):
    return (release / 'commit.txt').read_text(encoding='utf-8').strip()


def require(commit):
    """Raises LookupError, with advice, if this clone lacks the commit."""
    found = subprocess.run(['git', '-C', SOURCE, 'cat-file', '-e', f'{commit}^{{commit}}'], capture_output=True, check=False)
    if found.returncode != 0:
        raise LookupError(f'this clone lacks the released commit {commit}: git fetch --unshallow')


def tree(commit):
    """Returns the directory with the sources of a release and, after build(), its programs."""
    return SOURCE / 'build' / 'released' / commit


def run(directory, *command, **environ):
    done = subprocess.run(command, cwd=directory, env={**os.environ, **environ}, text=True, errors='replace', check=False,
                          stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
    if done.returncode != 0:
        raise RuntimeError(f'{" ".join(command)} in {directory} ended with {done.returncode}:\n{done.stdout[-4000:]}')


def unpack(commit, directory):
    """Creates `directory` and extracts all files of the commit into it."""
    require(commit)
    directory.mkdir(parents=True)
    with subprocess.Popen(['git', '-C', SOURCE, 'archive', commit], stdout=subprocess.PIPE) as archive:
        subprocess.run(['tar', 'x', '-C', directory], stdin=archive.stdout, check=True)


def build(commit):
    """Builds curlewd and curlew of a release if they are missing, and returns their directory. Several processes may
    call this concurrently."""
    directory = tree(commit)
    directory.parent.mkdir(parents=True, exist_ok=True)
    with open(directory.with_suffix('.lock'), 'w', encoding='utf-8') as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if (directory / 'curlewd').exists() and (directory / 'curlew').exists():
            return directory
        shutil.rmtree(directory, ignore_errors=True)
        unpack(commit, directory)
        run(directory, 'autoreconf', '-fi')
        run(directory, './configure', '-q', '--disable-dependency-tracking', 'CFLAGS=-O1')
        run(directory, 'make', '-s', f'-j{os.cpu_count()}', 'curlewd', 'curlew')
    return directory


def programs(release):
    """Returns the directory with curlewd and curlew of one of the RELEASES."""
    return build(commit_of(release))


if __name__ == '__main__':
    for each in RELEASES:
        print(programs(each))
