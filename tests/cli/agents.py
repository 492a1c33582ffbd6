# SPDX-License-Identifier: Apache-2.0
"""Helpers that start agents (`curlew watch --into`), and a fake service for them to reload."""
import contextlib
import os
import pathlib
import signal
import subprocess

import pytest

from harness.wait import wait_until

# The reload command. It reads the file and waits while `hold` exists. It fails if `broken` exists or the text is "bad".
RELOAD = '''
text=$(paste -s -d , "$1")
echo "$(cut -d ' ' -f 1 /proc/uptime) $text" >>begun
while [ -e hold ]; do sleep 0.02; done
[ ! -e broken ] && [ "$text" != bad ] && echo "$text" >>finished
'''


def lines_of(path):
    return path.read_text(encoding='utf-8').splitlines() if path.exists() else []


def children_of(pid):
    return [int(child) for child in pathlib.Path(f'/proc/{pid}/task/{pid}/children').read_text(encoding='ascii').split()]


class Service:
    """A fake service with a configuration file in its own directory. Starts the agents that update the file."""

    def __init__(self, curlew, home):
        self.curlew, self.home, self.agents = curlew, home, []
        self.directory = home / 'etc'
        self.directory.mkdir()
        self.file, self.mark = self.directory / 'app.conf', self.directory / '.app.conf.curlew'
        self.hold, self.broken = home / 'hold', home / 'broken'
        self.reload = ['sh', '-c', RELOAD, 'reload', self.file]

    def watch(self, *words, prefix=(), by=None):
        """Starts `curlew watch` in a process group of its own."""
        by = by or self.curlew
        with open(self.home / 'errors', 'ab') as errors:
            self.agents.append(subprocess.Popen([*prefix, by.program, 'watch', *map(str, words)], env=by.environ, cwd=self.home,
                                                stdin=subprocess.DEVNULL, stderr=errors, start_new_session=True))
        return self.agents[-1]

    def agent(self, *words, into=None, **more):
        return self.watch(*words, '--into', into or self.file, '--', *self.reload, **more)

    def text(self):
        return ','.join(lines_of(self.file))

    def begun(self):
        """Returns the text that each reload read, with commas between its lines."""
        return [line.partition(' ')[2] for line in lines_of(self.home / 'begun')]

    def times(self):
        """Returns the start time of each reload, in seconds of CLOCK_BOOTTIME, rounded down to 10 ms."""
        return [float(line.split()[0]) for line in lines_of(self.home / 'begun')]

    def finished(self):
        return lines_of(self.home / 'finished')

    def errors(self):
        return '\n'.join(lines_of(self.home / 'errors'))

    def await_error(self, text, count=1, deadline_s=20):
        wait_until(lambda: self.errors().count(text) >= count, deadline_s, what=text)

    def await_running(self, text, deadline_s=20):
        """Waits until the file has the text, the service has loaded it, and the mark for a pending reload is gone."""
        wait_until(lambda: self.finished()[-1:] == [text] and self.text() == text and not self.mark.exists(), deadline_s,
                   what=f'a service with "{text}"')

    @staticmethod
    def kill(agent):
        """Kills the agent and its command, as a power cut would."""
        with contextlib.suppress(ProcessLookupError):
            os.killpg(agent.pid, signal.SIGKILL)
        agent.wait()

    def close(self):
        for agent in self.agents:
            if agent.returncode is None:
                self.kill(agent)
        assert 'Sanitizer' not in self.errors() and 'runtime error' not in self.errors()


@pytest.fixture(name='service')
def service_fixture(curlew, tmp_path):
    service = Service(curlew, tmp_path)
    yield service
    service.close()
