# SPDX-License-Identifier: Apache-2.0
"""A proxy in front of a node that tells what it has passed on, and fails as it is told."""
import socket
import threading

REFUSAL = 'HTTP/1.1 {} No\r\nConnection: close\r\nContent-Length: 0\r\n\r\n'


def shut(*sockets):
    for each in sockets:
        try:
            each.shutdown(socket.SHUT_RDWR)
        except OSError:  # it has ended by itself
            pass


class Relay:
    """`requests` has what was sent over each connection."""

    def __init__(self, port):
        self.port, self.requests, self.sockets = port, [], []
        self.down = False  # nobody is answered
        self.loses_answers = False  # each ends its connection
        self.refuses = None  # the next request that begins so is answered with this status:
        self.refusal = 429
        self.before = {}  # the next request that begins like a key waits until its function has run
        self.before_answer = None  # the next answer waits until this function has run
        self.cuts_after = None  # the next connection ends after so many bytes of answers
        self.listener = socket.create_server(('127.0.0.1', 0))
        self.url = f'http://127.0.0.1:{self.listener.getsockname()[1]}'
        threading.Thread(target=self._serve, daemon=True).start()

    def _serve(self):
        while True:
            try:
                client, _ = self.listener.accept()
            except OSError:
                return
            if self.down:
                client.close()
                continue
            node = socket.create_connection(('127.0.0.1', self.port))
            self.sockets += [client, node]
            threading.Thread(target=self._ask, args=(client, node), daemon=True).start()
            threading.Thread(target=self._pass, args=(node, client), daemon=True).start()

    def _ask(self, client, node):
        sent = bytearray()
        self.requests.append(sent)
        self._pass(client, node, sent)

    def _pass(self, source, sink, kept=None):
        try:
            while piece := source.recv(65536):
                if kept is None and self.loses_answers:
                    break
                if kept is None and (delay := self.before_answer):
                    self.before_answer = None
                    delay()
                if kept is not None:
                    refuses = self.refuses
                    if refuses and piece.startswith(refuses):
                        self.refuses = None
                        source.sendall(REFUSAL.format(self.refusal).encode())
                        break
                    for begin in [begin for begin in self.before if piece.startswith(begin)]:
                        self.before.pop(begin)()
                    kept += piece
                elif self.cuts_after is not None:
                    self.cuts_after -= len(piece)
                    if self.cuts_after < 0:
                        self.cuts_after = None
                        break
                sink.sendall(piece)
        except OSError:
            pass
        shut(source, sink)

    def cut(self):
        """Ends all connections."""
        shut(*self.sockets)

    def close(self):
        shut(self.listener, *self.sockets)
        for each in [self.listener, *self.sockets]:
            each.close()
