# SPDX-License-Identifier: Apache-2.0
"""A node recognises a browser's EventSource, and sends it the line `retry:`. A page cannot see that line, so a relay
records the replies."""
import contextlib
import re
import socket

from harness.faults.tcp_relay import TcpRelay

LISTEN = "url => new Promise(resolve => new EventSource(url).addEventListener('snapshot', ({target}) => resolve(target.close())))"


class Recorded(socket.socket):
    """A connection that keeps all bytes that it has received."""
    received = b''

    def recv(self, *arguments):
        data = super().recv(*arguments)
        self.received += data
        return data


def test_every_event_source_gets_the_line_retry(start, visit):
    connections = []

    def connect():
        connections.append(made := Recorded())
        made.connect(('127.0.0.1', node.port))
        return made

    with contextlib.closing(TcpRelay([connect])) as relay, contextlib.closing(TcpRelay([connect])) as other:
        node = start('--cors-origin', f'http://127.0.0.1:{other.port}')
        url = f'http://127.0.0.1:{relay.port}/v1/watch?initial'
        for port in (relay.port, other.port):  # the stream's own origin, and another one
            tab = visit(f'http://127.0.0.1:{port}/metrics')
            tab.wait(f'location.port === "{port}" && document.readyState === "complete"', 30)
            tab.run(f'''self.begun = 0;
                const listen = {LISTEN}, code = `(${{listen}})('{url}').then(() => postMessage(0))`;
                listen('{url}').then(() => begun++);
                self.worker = new Worker(URL.createObjectURL(new Blob([code])));
                worker.onmessage = () => begun++;
                true''')
            tab.wait('begun === 2', 30)
    text = b''.join(connection.received for connection in connections)
    assert len(re.findall(rb'\nretry: \d+\n', text)) == text.count(b'text/event-stream') == 4
