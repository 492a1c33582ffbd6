# SPDX-License-Identifier: Apache-2.0
"""Prints the peak resident memory and the time of `curlew import`, `export` and `diff` for many small files.

Usage: ./dev python bench/import_memory.py [FILES]"""
import os
import pathlib
import subprocess
import sys
import tempfile
import time

from harness.node import Daemon, binary, environment

FILES = 100000
RUNS = [
    'import files /a', 'import --dry-run files /a', 'import --delete files /a', 'diff /a files', 'export /a - >lines',
    'import - /b <lines', 'import --delete - /b <lines', 'import --delete - /b <consul', 'import --delete --yes other /b']


def write_input(directory, count):
    """Holds little in memory, because a child's peak includes what its parent has at the fork."""
    (directory / 'files').mkdir()
    (directory / 'other').mkdir()
    with open(directory / 'consul', 'w', encoding='utf-8') as consul:
        for i in range(count):
            (directory / f'files/k{i}').write_text('value\n')
            (directory / f'other/n{i}').write_text('value\n')
            consul.write(f'{"," if i else "["}{{"key":"k{i}","flags":0,"value":"bmV3"}}\n')
        consul.write(']')


def main(count):
    program = pathlib.Path(binary()).resolve().with_name('curlew')
    with tempfile.TemporaryDirectory(dir='/dev/shm') as directory:
        write_input(pathlib.Path(directory), count)
        node = Daemon(f'{directory}/data').start()
        try:
            environ = environment(CURLEW_URL=f'http://127.0.0.1:{node.port}', HOME=directory)
            for words in RUNS:
                began = time.monotonic()
                process = subprocess.Popen(['sh', '-c', f'exec "$0" {words}', program], cwd=directory, env=environ, stdout=subprocess.DEVNULL)
                _, status, usage = os.wait4(process.pid, 0)
                process.returncode = os.waitstatus_to_exitcode(status)
                assert process.returncode == 0, words
                print(f'{words:34} {usage.ru_maxrss * 1024 / 1e6:5.0f} MB {time.monotonic() - began:6.1f} s', flush=True)
        finally:
            node.stop()


if __name__ == '__main__':
    main(int(sys.argv[1]) if len(sys.argv) > 1 else FILES)
