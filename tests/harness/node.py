# SPDX-License-Identifier: Apache-2.0
"""Runs a real curlewd for a test: starts it on a free port, waits until it is ready, stops it, and checks its exit
status and log."""
import contextlib
import http.client
import os
import pathlib
import re
import signal
import socket
import subprocess
import threading
import time
import weakref

from harness.connection import Connection, Lost, NotSent
from harness.pace import longest, patience
from harness.wait import wait_until

SOURCE = pathlib.Path(__file__).resolve().parents[2]
VERSION = re.search(r'AC_INIT\(\[curlew\], \[(.*?)\]', (SOURCE / 'configure.ac').read_text(encoding='utf-8'))[1]
START_DEADLINE_S = longest(20)
# The origin and the host name that the shared daemon allows.
ALLOWED_ORIGIN = 'http://pages.example:8080'
ALLOWED_HOST = 'curlew.example'
STOP_DEADLINE_S = longest(30)
NEXT_START = '---- start ----\n'  # separates the starts in a log file
LISTENING = re.compile(r'(?:msg="listening" address=|"msg":"listening","address":")(\S*):(\d+)')
# Output that fails a test. Only level=error can be allowed, with `expected_errors`.
FAULTS = re.compile(
    r'AddressSanitizer|LeakSanitizer|ThreadSanitizer|UndefinedBehaviorSanitizer|runtime error:|'
    r'[Aa]ssertion|ASSERT|Segmentation fault|level=error|"level":"error"'
)
own_program = None  # conftest.py sets it while a test runs, for the nodes that the test makes


def binary():
    """Returns the path of the daemon under test: $CURLEWD or $CURLEW, otherwise build/curlewd."""
    named = os.environ.get('CURLEWD') or os.environ.get('CURLEW')
    path = pathlib.Path(named or SOURCE / 'build' / 'curlewd').absolute()
    if not path.exists():
        raise FileNotFoundError(f'{path} does not exist: build it, or name it in $CURLEWD')
    return str(path)


def variant(program=None):
    """Returns the program that was built with this curlewd, and has the differences that tests/upgrades/variant.c lists."""
    return pathlib.Path(program or binary()).parent / 'tests/upgrades/variant'


def environment(**more):
    """Returns the environment without the CURLEW* variables, which the daemon would read as options."""
    return {**{k: v for k, v in os.environ.items() if not k.startswith('CURLEW')}, **more}


def count_descriptors(daemon, kind):
    """Counts the node's descriptors of a kind, such as 'socket:'."""
    count = 0
    for entry in os.scandir(f'/proc/{daemon.process.pid}/fd'):
        with contextlib.suppress(FileNotFoundError):
            count += os.readlink(entry).startswith(kind)
    return count


class Daemon:
    """One curlewd process on one data directory. It can be started again after it has exited. Its log goes to
    `log_file`, or else to memory. With an older `state_format`, it stays in that format until switch_format()."""

    def __init__(self, directory, *options, environ=None, listen='127.0.0.1:0', host='127.0.0.1',
                 prefix=(), log_file=None, state_format=20):
        self.directory = pathlib.Path(directory)
        self.options = [str(option) for option in options]
        self.environ = environ or {}
        self.listen = listen
        self.host = host  # the address that clients connect to
        self.prefix = list(prefix)
        self.log_file = log_file
        self.program = own_program  # None means binary()
        if state_format < 20:
            self.program = variant(own_program)
            self.environ = {**self.environ, 'OLDEST_FORMAT': str(state_format), 'CURLEW_WAY_BACK': '0s'}
        self.process = None
        self.port = None
        self.address = None
        self.expected_errors = False  # set by tests that provoke level=error
        self._lines = []
        self._changed = threading.Condition()
        self._ended = True
        self._reader = None

    def command(self):
        return [*self.prefix, str(self.program or binary()), '--data-dir', str(self.directory),
                '--listen', self.listen, *self.arguments()]

    def arguments(self):
        return self.options

    def spawn(self):
        """Starts the process and returns without waiting for anything."""
        if self.listen.endswith(':0'):
            self.port = None
        if self.log_file is not None:
            with open(self.log_file, 'a', encoding='utf-8') as log:
                print(NEXT_START, end='', file=log, flush=True)
                self.process = self._launch(self.command(), self.environ, stdout=log, stderr=log)
            return self
        if self._reader is not None:
            self._reader.join()  # so that the end of the previous process is not mistaken for the end of this one
        self._lines, self._ended = [], False
        self.process = self._launch(self.command(), self.environ, stdout=subprocess.DEVNULL, stderr=subprocess.PIPE, text=True, errors='replace')
        self._reader = threading.Thread(target=self._read, daemon=True)
        self._reader.start()
        return self

    def _launch(self, command, environ, **more):
        return subprocess.Popen(command, env=environment(**environ), stdin=subprocess.DEVNULL, **more)

    def _read(self):
        for line in self.process.stderr:
            with self._changed:
                self._lines.append(line)
                self._changed.notify_all()
        with self._changed:
            self._ended = True
            self._changed.notify_all()

    def log(self):
        """Returns the daemon's log since its last start. The log is complete if the process has exited."""
        if self.log_file is not None:
            return self.log_file.read_text(errors='replace').rpartition(NEXT_START)[2] if self.log_file.exists() else ''
        if self._reader is not None and not self.alive():
            self._reader.join(STOP_DEADLINE_S)
        with self._changed:
            return ''.join(self._lines)

    def wait_line(self, pattern, deadline_s=START_DEADLINE_S):
        """Waits for a log line that matches, and returns the match. Returns None if the process exits first."""
        if self.log_file is not None:
            def find():
                return next(filter(None, (re.search(pattern, line) for line in re.findall('.*\n', self.log()))), None)
            wait_until(lambda: find() or not self.alive(), deadline_s / patience(1), f'a line {pattern!r}', self.log, 0.002)
            return find()
        limit = time.monotonic() + deadline_s
        seen = 0
        with self._changed:
            while True:
                for line in self._lines[seen:]:
                    found = re.search(pattern, line)
                    if found:
                        return found
                seen = len(self._lines)
                if self._ended:
                    return None
                if not self._changed.wait(max(0.0, limit - time.monotonic())):
                    raise TimeoutError(f'no line {pattern!r} in {deadline_s} s:\n'
                                       + ''.join(self._lines))

    def start(self):
        """Starts the process and waits until /readyz is 200."""
        return self.spawn().await_ready()

    def await_ready(self):
        """Waits until /readyz returns 200. Call it after spawn()."""
        try:
            found = self.wait_line(LISTENING)
            if found is None:
                raise RuntimeError(f'{self.command()} ended with {self.finish()}:\n{self.log()}')
            self.address, self.port = found.group(1), int(found.group(2))
            self.wait_ready()
        except (TimeoutError, AssertionError):
            self.kill()
            raise
        return self

    def connection(self, timeout_s=5):
        return Connection(socket, self.host, self.port, patience(timeout_s))

    def is_ready(self):
        """Leaves no connection behind in the node."""
        connection = self.connection(2)
        try:
            return connection.request('GET', '/readyz').status == 200
        except (NotSent, Lost):
            return False
        finally:
            connection.hang_up()

    def wait_ready(self, deadline_s=20):
        def ready():
            assert self.alive(), f'curlewd has exited:\n{self.log()}'
            return self.is_ready()
        wait_until(ready, deadline_s, 'curlewd is ready', self.log, 0.005)

    def switch_format(self, number=20):
        """Switches the node to this format of the state."""
        connection = http.client.HTTPConnection(self.host, self.port, timeout=START_DEADLINE_S)
        connection.request('PUT', '/v1/cluster/format', f'{{"format":{number}}}')
        reply = connection.getresponse()
        assert reply.status == 200, reply.read()
        connection.close()
        return self

    def alive(self):
        return self.process is not None and self.process.poll() is None

    def send(self, signal_number):
        """Sends a signal that is expected to end the process, if it runs. Does not wait."""
        if self.alive():
            self.process.send_signal(signal_number)

    def kill(self):
        """Kills the process with SIGKILL and returns its exit status."""
        self.send(signal.SIGKILL)
        return self.finish()

    def terminate(self):
        """Sends SIGTERM, waits for the process to exit and returns its exit status."""
        self.send(signal.SIGTERM)
        return self.finish()

    def finish(self):
        """Waits for the process to exit and returns its exit status."""
        if self.process is None:
            return None
        try:
            status = self.process.wait(STOP_DEADLINE_S)
        except subprocess.TimeoutExpired:
            self.process.kill()
            self.process.wait()
            raise TimeoutError(f'did not end in {STOP_DEADLINE_S} s:\n{self.log()}') from None
        self._keep_port()
        if self._reader is not None:
            self._reader.join(STOP_DEADLINE_S)
        return status

    def _keep_port(self):
        """Otherwise the kernel could give the port to another test's node, and the clients of this one would reach
        that. A server that asks for the port by its number still gets it."""
        if self.listen == '127.0.0.1:0' and self.port:
            keeper = socket.socket()
            weakref.finalize(self, keeper.close)
            keeper.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
            with contextlib.suppress(OSError):
                keeper.bind(('127.0.0.1', self.port))

    def stop(self):
        """Stops the daemon with SIGTERM. Fails unless it exits with status 0 and has logged no fault."""
        if self.process is None:
            return
        status = self.terminate()
        self.process, log = None, self.log()
        if status != 0:
            raise AssertionError(f'curlewd ended with {status}:\n{log}')
        self.check_log(log)

    def check_log(self, log=None):
        for line in (self.log() if log is None else log).splitlines():
            found = FAULTS.search(line)
            if found and not (self.expected_errors and found.group() == 'level=error'):
                raise AssertionError(f'curlewd printed a fault: {line}\n{log or self.log()}')
