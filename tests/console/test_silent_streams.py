# SPDX-License-Identifier: Apache-2.0
"""A page whose stream is silent while its other requests work says so, and gets the changes all the same."""
import contextlib
import socket
import threading

from harness.client import Client, expect
from harness.faults.tcp_relay import TcpRelay
from .hands import has, shows

NOTICED_S = 25  # the console needs 12 s
STREAMS = ('paths', 'feed')
WARNS = shows('Not live')
RECORD = f'new MutationObserver(() => {{ self.warned ||= {WARNS}; }}).observe({has("#tide")}, {{childList: true, subtree: true}})'


class Connection(socket.socket):
    """A proxy's connection to the node. A stream on it waits for its event in `flows`, and is lost if it is `dead`."""
    flows, stream, dead = None, None, False

    def sendall(self, data):
        if data.startswith(b'GET /v1/watch'):
            self.stream = 'feed' if b'sample=' in data else 'paths'
        super().sendall(data)

    def recv(self, size):
        while (data := super().recv(size)) and self.dead:
            pass
        if self.stream:
            self.flows[self.stream].wait()
        return data


class Page:
    """A window on /a behind a proxy that holds back the streams in `held`. Each proxy is another origin, so the window
    has its own worker."""

    def __init__(self, stack, browser, node, held=()):
        self.port, self.connections = node.port, []
        self.flows = {stream: threading.Event() for stream in STREAMS}
        self.let_pass(set(STREAMS) - set(held))
        relay = stack.enter_context(contextlib.closing(TcpRelay([self._connect])))
        stack.callback(self.let_pass, STREAMS)
        self.tab = stack.enter_context(contextlib.closing(browser.open(f'http://127.0.0.1:{relay.port}/console/#/a', window=True)))
        self.tab.wait(shows('Version 0'))
        self.tab.run(RECORD)

    def _connect(self):
        connection = Connection()
        connection.flows = self.flows
        connection.connect(('127.0.0.1', self.port))
        self.connections.append(connection)
        return connection

    def stall(self, stream):
        """The open stream stays silent for ever, and new ones are held back."""
        self.flows[stream].clear()
        for connection in self.connections:
            connection.dead = connection.stream == stream

    def let_pass(self, streams):
        for stream in streams:
            self.flows[stream].set()


def test_a_silent_stream_is_noticed_and_an_idle_one_is_not(alone, browser):
    """The four cases share one test, because each has to wait for the console's timeout."""
    node = alone()
    api = Client(node.port)
    expect(api.put('/a'), 201)
    with contextlib.ExitStack() as stack:
        healthy, paths, feed, buffered = pages = [Page(stack, browser, node, held) for held in ((), (), (), STREAMS)]
        expect(api.put('/a'), 200)
        for page in (healthy, paths, feed):
            page.tab.wait(shows('Version 1') + ' && ' + has('.feed b[title=changed]'))
        paths.stall('paths')
        feed.stall('feed')
        expect(api.put('/a'), 200)
        expect(api.put('/b'), 201)
        current = shows('Version 2') + ' && ' + has('.feed a[title="/b"]') + ' && ' + has('[role=treeitem][title=b]')

        for page in (buffered, paths, feed):
            page.tab.wait(f'{WARNS} && !{has(".well")} && {current}', NOTICED_S)
            page.let_pass(STREAMS)
        for page in pages:
            page.tab.wait(f'{has(".well")} && !{has(".silent")} && {current}')
        assert [page.tab.run('Boolean(self.warned)') for page in pages] == [False, True, True, True]
        assert [page.tab.complaints for page in pages] == [[]] * 4
