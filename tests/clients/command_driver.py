# SPDX-License-Identifier: Apache-2.0
"""The driver of `curlew lock` and `curlew join`. driver.py describes the protocol. A lock is held while its job runs.
The command has no sessions, no live copies and no `linger`: its locks linger, and its members do not."""
import os
import subprocess
import tempfile

import curlew
import python_driver
from harness.command import command
from harness.processes import runs

ERRORS = {1: 'lock-held', 2: 'lock-lost', 123: 'lock-lost'}


def error_of(status):
    return curlew.Error(ERRORS.get(status, f'status-{status}'), '')


class Client:
    def __init__(self, urls, timeout, token=None):
        self.timeout, self.environ = f'{timeout * 1000:.0f}ms', {**os.environ, 'CURLEW_URL': ','.join(urls)}
        if token:
            self.token = tempfile.NamedTemporaryFile('w', dir=os.environ['HOME'])
            print(token, file=self.token, flush=True)
            self.environ['CURLEW_TOKEN_FILE'] = self.token.name

    def put(self, path, data, **variables):
        if status := subprocess.run([command(), 'put', path, data], stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL,
                                    env={**self.environ, **variables}).returncode:
            raise error_of(status)

    def lock(self, path, label=None, wait=None):
        return Entry(self, 'lock', *([] if wait is None else ['-w', f'{wait * 1000:.0f}ms']), path)

    def join(self, path, address):
        return Entry(self, 'join', path, address)


class Entry:
    def __init__(self, client, subcommand, *words):
        line = [command(), subcommand, '--wait', '10m', '-t', client.timeout, *words, '--', 'sh', '-c', 'echo $$ ${CURLEW_FENCE:-0}; exec cat']
        self.client, self.process = client, subprocess.Popen(line, stdin=subprocess.PIPE, stdout=subprocess.PIPE, env=client.environ)
        if not (started := self.process.stdout.readline()):
            raise error_of(self.process.wait())
        self.job, self.fence = map(int, started.split())

    @property
    def held(self):
        return runs(self.job)

    def put(self, path, data):
        self.client.put(path, data, CURLEW_FENCE=str(self.fence))

    def sleep(self):
        raise error_of(self.process.wait())

    def close(self):
        self.process.stdin.close()
        assert self.process.wait() == 0


if __name__ == '__main__':
    python_driver.main(lambda call: python_driver.spawn(python_driver.run, call, Client))
