# SPDX-License-Identifier: Apache-2.0
"""Compares the processor time of one `curlew get` with that of the equivalent `curl`, and prints the size of the
program. The two run alternately, so that a busy machine affects both equally.

Usage: ./dev python bench/command.py [ROUNDS]"""
import os
import pathlib
import statistics
import subprocess
import sys
import tempfile

from harness.node import Daemon, binary, environment

ROUNDS = 200


def processor_ms(command, environ):
    """Returns the processor time of one run, user and system together."""
    process = subprocess.Popen(command, env=environ, stdout=subprocess.DEVNULL)
    _, status, usage = os.wait4(process.pid, 0)
    process.returncode = os.waitstatus_to_exitcode(status)
    assert process.returncode == 0, command
    return (usage.ru_utime + usage.ru_stime) * 1000


def stripped_bytes(program, directory):
    subprocess.run(['strip', '-o', f'{directory}/stripped', program], check=True)
    return os.path.getsize(f'{directory}/stripped')


def main(rounds):
    program = str(pathlib.Path(binary()).with_name('curlew'))
    with tempfile.TemporaryDirectory(dir='/dev/shm') as directory:
        node = Daemon(f'{directory}/data').start()
        url = f'http://127.0.0.1:{node.port}'
        environ = environment(CURLEW_URL=url, HOME=directory)
        subprocess.run([program, 'put', '/a', 'x' * 100], env=environ, check=True)
        commands = {'curlew get': [program, 'get', '/a'], 'curl': ['curl', '-sS', f'{url}/v1/znodes/a?raw'], 'true': ['/bin/true']}
        taken = {name: [] for name in commands}
        for _ in range(rounds):
            for name, command in commands.items():
                taken[name].append(processor_ms(command, environ))
        node.stop()
        print('| processor time of one run (ms) | median | lowest |\n|---|---|---|')
        for name, times in taken.items():
            print(f'| `{name}` | {statistics.median(times):.1f} | {min(times):.1f} |')
        print(f'\nThe program has {stripped_bytes(program, directory):,} bytes.')


if __name__ == '__main__':
    main(int(sys.argv[1]) if len(sys.argv) > 1 else ROUNDS)
