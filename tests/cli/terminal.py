# SPDX-License-Identifier: Apache-2.0
"""Runs the command at a terminal, where a person answers what it asks."""
import os
import pty
import select
import termios
import time

from command import command
from pace import patience


def at_terminal(environ, *words, answers=(), colours=False, columns=0):
    """(exit status, all that the terminal has shown). Each of `answers` is (what is waited for, what is typed then)."""
    environ = {**environ, 'TERM': 'xterm', **({} if colours else {'NO_COLOR': '1'})}
    child, terminal = pty.fork()
    if child == 0:
        termios.tcsetwinsize(1, (24, columns))
        os.execve(command(), [command(), *map(str, words)], environ)
    shown, waiting, limit = b'', list(answers), time.monotonic() + patience(40)
    while True:
        assert time.monotonic() < limit, shown
        if not select.select([terminal], [], [], 1)[0]:
            continue
        try:
            piece = os.read(terminal, 65536)
        except OSError:  # the other side has been closed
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
    """bash with job control at a terminal of its own, and a person who types."""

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
        """Waits until the terminal has shown them, in any order, behind what was expected before. Returns what came with them."""
        begin, limit = self.read_to, time.monotonic() + patience(40)
        for text in texts:
            while (at := self.shown.find(text, begin)) < 0:
                assert time.monotonic() < limit, (text, self.shown)
                if select.select([self.terminal], [], [], 1)[0]:
                    self.shown += os.read(self.terminal, 65536).decode().replace('\r\n', '\n')
            self.read_to = max(self.read_to, at + len(text))
        return self.shown[begin:self.read_to]

    def close(self):
        """As if the window were closed."""
        os.close(self.terminal)
        os.waitpid(self.pid, 0)
