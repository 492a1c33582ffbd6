# SPDX-License-Identifier: Apache-2.0
"""Finds the `curlew` program under test, and runs it as a script would."""
import os
import pathlib
import re
import subprocess

from harness.node import binary, environment
from harness.pace import patience


def command():
    """Returns the program under test: $CURLEW_COMMAND, or else the `curlew` in the daemon's directory."""
    return os.environ.get('CURLEW_COMMAND') or str(pathlib.Path(binary()).parent / 'curlew')


def root_token(daemon):
    """Returns the node's root token."""
    return subprocess.run([binary(), 'token', '--data-dir', daemon.directory], capture_output=True, check=True, text=True).stdout


def warnings(ended):
    """Returns the standard error of an import, without its report of the changes."""
    return re.sub(r'(?m)^([-+~@] /.*|and \d+ more|curlew: (\d+ changes? made:|nothing to change) .*)\n', '', ended.stderr)


class Curlew:
    """Runs the command as a script would. `urls` are the nodes that it knows."""

    def __init__(self, *urls, home, program=None):
        self.program = str(program or command())
        self.environ = environment(CURLEW_URL=','.join(urls), HOME=str(home), XDG_CONFIG_HOME='')

    def start(self, *words, **more):
        """Starts the command and returns its process."""
        return subprocess.Popen([self.program, *map(str, words)], stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                                stderr=subprocess.PIPE, env=self.environ, **more)

    def run(self, *words, stdin=b''):
        """Runs the command to its end. The result has returncode, stdout (bytes) and stderr (text)."""
        process = self.start(*words)
        out, err = process.communicate(stdin, timeout=patience(40))
        return subprocess.CompletedProcess(words, process.returncode, out, err.decode())

    def __call__(self, *words, stdin=b''):
        """Runs the command, asserts that it succeeds, and returns its standard output as text."""
        ended = self.run(*words, stdin=stdin)
        assert ended.returncode == 0, ended
        return ended.stdout.decode()
