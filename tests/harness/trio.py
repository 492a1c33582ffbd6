# SPDX-License-Identifier: Apache-2.0
"""Three closed nodes on this machine, for tests of a node that is behind or has no majority."""
import contextlib
import pathlib
import signal

from harness.client import Client
from harness.examples import loopback_address
from harness.node import LISTENING, Daemon
from harness.wait import wait_until

ROOT_TOKEN = 'the-root-token-of-all-three-nodes'


class Trio:
    def __init__(self, directory):
        token_file = directory / 'root-token'
        token_file.write_text(ROOT_TOKEN)
        token_file.chmod(0o600)
        peers = ','.join(f'{number}={loopback_address()}:2190' for number in (1, 2, 3))
        self.nodes = [Daemon(directory / str(number), '--id', number, '--peers', peers, '--access', 'closed',
                             '--root-token-file', token_file, '--map-size', '1GiB') for number in (1, 2, 3)]

    def __enter__(self):
        for node in self.nodes:
            node.spawn()
        for node in self.nodes:
            node.await_ready()
        return self

    def __exit__(self, *_):
        with contextlib.ExitStack() as stack:
            for node in self.nodes:
                stack.callback(node.stop)

    def client(self, index, token=ROOT_TOKEN):
        return Client(self.nodes[index].port, token=token)

    def wait_ready(self):
        for node in self.nodes:
            node.wait_ready()

    @contextlib.contextmanager
    def third_alone(self):
        """Suspends the first two nodes."""
        try:
            for node in self.nodes[:2]:
                node.process.send_signal(signal.SIGSTOP)
                wait_until(lambda: is_suspended(node.process.pid), what='the suspension')
            yield
        finally:
            for node in self.nodes[:2]:
                node.process.send_signal(signal.SIGCONT)
        self.wait_ready()

    @contextlib.contextmanager
    def third_behind(self, write):
        """Calls write() while the third node is down, and starts that node while the others are suspended."""
        third = self.nodes[2]
        third.stop()
        write()
        with self.third_alone():
            third.spawn()
            third.port = int(third.wait_line(LISTENING).group(2))
            yield


def is_suspended(pid):
    return all(stat.read_text().rpartition(') ')[2].startswith('T') for stat in pathlib.Path(f'/proc/{pid}/task').glob('*/stat'))
