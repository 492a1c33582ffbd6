# SPDX-License-Identifier: Apache-2.0
"""Runs the command at a pseudo-terminal, and answers its questions as a person would."""
import os
import pty
import select
import termios
import time

from harness.command import command
from harness.pace import patience


def at_terminal(environ, *words, answers=(), colours=False, columns=0, prefix=()):
    """Returns (exit status, everything that the terminal showed). Each item of `answers` is (prompt to wait for,
    text to type). `prefix` is a command that runs `curlew`."""
    environ = {**environ, 'TERM': 'xterm', **({} if colours else {'NO_COLOR': '1'})}
    child, terminal = pty.fork()
    if child == 0:
        termios.tcsetwinsize(1, (24, columns))
        line = [*prefix, command(), *map(str, words)]
        os.execvpe(line[0], line, environ)
    shown, waiting, limit = b'', list(answers), time.monotonic() + patience(40)
    while True:
        assert time.monotonic() < limit, shown
        if not select.select([terminal], [], [], 1)[0]:
            continue
        try:
            piece = os.read(terminal, 65536)
        except OSError:  # the child has closed the terminal
            break
        if not piece:
            break
        shown += piece
        if waiting and waiting[0][0].encode() in shown:
            os.write(terminal, waiting.pop(0)[1].encode())
    status = os.waitstatus_to_exitcode(os.waitpid(child, 0)[1])
    os.close(terminal)
    return status, shown.decode().replace('\r\n', '\n')


class Shell:
    """An interactive bash with job control, at its own terminal. The test types into it."""

    def __init__(self, environ):
        environ = {**environ, 'TERM': 'dumb', 'PS1': '> ', 'NO_COLOR': '1', 'PATH': f'{os.path.dirname(command())}:{os.environ["PATH"]}'}
        self.pid, self.terminal = pty.fork()
        if self.pid == 0:
            os.execvpe('bash', ['bash', '--norc', '--noprofile', '--noediting', '-i'], environ)
        self.shown, self.read_to = '', 0
        self.expect('> ')

    def type(self, text):
        os.write(self.terminal, text.encode())

    def expect(self, *texts):
        """Waits until all `texts` appear, in any order, after the output that earlier calls consumed. Returns the
        output up to the last match."""
        begin, limit = self.read_to, time.monotonic() + patience(40)
        for text in texts:
            while (at := self.shown.find(text, begin)) < 0:
                assert time.monotonic() < limit, (text, self.shown)
                if select.select([self.terminal], [], [], 1)[0]:
                    self.shown += os.read(self.terminal, 65536).decode().replace('\r\n', '\n')
            self.read_to = max(self.read_to, at + len(text))
        return self.shown[begin:self.read_to]

    def close(self):
        """Closes the terminal, as if its window were closed."""
        os.close(self.terminal)
        os.waitpid(self.pid, 0)
