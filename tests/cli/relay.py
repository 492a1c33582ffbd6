# SPDX-License-Identifier: Apache-2.0
"""A proxy in front of a node. It records the requests that it forwards, and injects the failures that a test asks
for."""
import socket
import threading

REFUSAL = 'HTTP/1.1 {} No\r\nConnection: close\r\nContent-Length: 0\r\n\r\n'


def shut(*sockets):
    for each in sockets:
        try:
            each.shutdown(socket.SHUT_RDWR)
        except OSError:  # already closed
            pass


class Relay:
    """`requests` holds the bytes that clients sent, one item per connection."""

    def __init__(self, port, host='127.0.0.1'):
        self.host, self.port, self.requests, self.sockets = host, port, [], []
        self.down = False  # close each new connection without an answer
        self.loses_answers = False  # close the connection instead of forwarding an answer
        self.refuses = None  # the next request with this prefix gets the status `refusal`
        self.refusal = 429
        self.keeps_refusing = False  # refuse the later ones too
        self.before = {}  # prefix -> function that runs before the next request with that prefix is forwarded
        self.replaces = {}  # bytes in a request -> the bytes that the node gets instead
        self.before_answer = None  # a function that runs before the next answer is forwarded
        self.cuts_after = None  # close a connection, once, after this many bytes of answers
        self.closed = threading.Event()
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
            node = socket.create_connection((self.host, self.port))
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
                        self.refuses = refuses if self.keeps_refusing else None
                        source.sendall(REFUSAL.format(self.refusal).encode())
                        break
                    for begin in [begin for begin in self.before if piece.startswith(begin)]:
                        self.before.pop(begin)()
                    kept += piece
                    for old, new in self.replaces.items():
                        piece = piece.replace(old, new)
                elif self.cuts_after is not None:
                    self.cuts_after -= len(piece)
                    if self.cuts_after < 0:
                        self.cuts_after = None
                        break
                sink.sendall(piece)
        except OSError:
            pass
        shut(source, sink)

    def before_nth(self, number, prefix, act):
        """Runs `act` before the request with this prefix and number is forwarded. The next one has the number 1."""
        self.before[prefix] = act if number == 1 else lambda: self.before_nth(number - 1, prefix, act)

    def hold(self, count, prefix):
        """The next `count` requests with this prefix get no answer. Returns an event that is set when another one follows."""
        passed = threading.Event()

        def hold_one(left):
            self.before[prefix] = passed.set if left == 1 else lambda: hold_one(left - 1)
            self.closed.wait()

        self.before[prefix] = lambda: hold_one(count)
        return passed

    def cut(self):
        """Ends all connections."""
        shut(*self.sockets)

    def close(self):
        shut(self.listener, *self.sockets)
        for each in [self.listener, *self.sockets]:
            each.close()
        self.closed.set()
