# SPDX-License-Identifier: Apache-2.0
"""The network between a client and the nodes: one relay for each node. The relays record each request with its reply,
and inject the faults that a test asks for."""
import contextlib
import dataclasses
import json
import queue
import re
import socket
import threading
import time
import urllib.parse

from harness.wait import wait_until


def page(status, body='<html>Something else</html>', content_type='text/html', more=''):
    """Returns a reply that does not come from a node."""
    return f'HTTP/1.1 {status} Other\r\nConnection: close\r\nContent-Type: {content_type}\r\n{more}Content-Length: {len(body)}\r\n\r\n{body}'.encode()


def problem(status, slug, detail='', outcome='not_applied', more=''):
    """Returns a reply like the error of a node."""
    body = {'type': f'/problems/{slug}', 'title': slug, 'status': status, 'detail': detail, 'outcome': outcome, 'retryable': status > 500}
    return page(status, json.dumps(body), 'application/problem+json', 'X-Zxid: 1\r\n' + more)


@dataclasses.dataclass
class Fault:
    """What happens to the next `times` requests that match."""
    matches: object = None  # a function of an Exchange
    times: float = 1
    answer: bytes = None  # the relay sends this reply and closes the connection. The node gets nothing
    after_s: float = 0  # the pause before that reply
    delay: bool = False  # the request waits for release()
    late_s: float = 0  # the node gets the request at once, but its reply waits until this long after that
    cut: object = None  # the connection closes after this many bytes of the reply, or after a match of this pattern
    pause: object = None  # the rest of the reply waits for release(), from such a place on
    hit: list = dataclasses.field(default_factory=list)  # the exchanges that have reached the fault
    released: threading.Event = dataclasses.field(default_factory=threading.Event)

    def release(self):
        self.times = 0
        self.released.set()

    def wait_hit(self, count=1):
        wait_until(lambda: len(self.hit) >= count, what='the fault')
        return self.hit[count - 1]

    def place(self, reply):
        """Returns the offset at which to cut or pause, or None if the reply has not reached it."""
        where = self.pause if self.cut is None else self.cut
        if isinstance(where, bytes):
            found = re.search(where, reply, re.DOTALL)
            return found and found.end()
        return where if where is not None and where < len(reply) else None


class Exchange:
    """A request, and its reply so far. `node` is the index of the relay."""

    def __init__(self, node, head):
        self.node, self.arrived = node, time.monotonic()
        first, *lines = head.decode('latin-1').strip().split('\r\n')
        self.method, self.target, _ = first.split(' ')
        self.headers = {name.lower(): value.strip() for name, _, value in (line.partition(':') for line in lines)}
        self.path, _, query = self.target.partition('?')
        self.query = dict(urllib.parse.parse_qsl(query, keep_blank_values=True))
        self.key = self.headers.get('idempotency-key')
        self.reply = bytearray()
        self.open = True  # neither the client nor the relay has closed the connection
        self.fault = Fault()

    @property
    def status(self):
        return int(self.reply[9:12]) if len(self.reply) >= 12 else None

    def __repr__(self):
        return f'<{self.arrived:.3f} node {self.node}: {self.method} {self.target[:200]} {self.status}>'


def spawn(function, *args):
    threading.Thread(target=function, args=args, daemon=True).start()


def shut(*sockets):
    for each in sockets:
        with contextlib.suppress(OSError):
            each.shutdown(socket.SHUT_RDWR)


class Connection:
    """One thread reads requests and another forwards them, so that a delayed request shows when its client closes."""

    def __init__(self, relay, client):
        self.relay, self.network, self.client = relay, relay.network, client
        self.node = socket.socket()
        for each in (self.client, self.node):
            each.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self.requests, self.current = queue.SimpleQueue(), None

    def read_requests(self):
        spawn(self._forward_requests)
        exchange = None
        with contextlib.suppress(OSError), self.client.makefile('rb') as source:
            while head := b''.join(iter(lambda: source.readline().strip(b'\r\n') + b'\r\n', b'\r\n')):
                exchange = Exchange(self.relay.index, head)
                body = source.read(int(exchange.headers.get('content-length', 0)))
                self.network.record(exchange)
                self.requests.put((exchange, head + b'\r\n' + body))
        if exchange:
            exchange.open = False
        self.requests.put(None)

    def _forward_requests(self):
        with contextlib.suppress(OSError):
            for exchange, data in iter(self.requests.get, None):
                fault = exchange.fault
                if fault.delay or fault.answer is not None:
                    fault.hit.append(exchange)
                if fault.answer is not None:
                    time.sleep(fault.after_s)
                    self.client.sendall(fault.answer)
                    break
                if fault.delay:
                    fault.released.wait()
                self.network.flowing.wait()
                first, self.current = self.current is None, exchange
                if first:
                    self.node.connect(('127.0.0.1', self.relay.node.port or 0))
                    spawn(self._forward_replies)
                self.node.sendall(data)
            if self.current and self.current.fault.delay:
                wait_for_reply(self.current)
        self._end()

    def _forward_replies(self):
        with contextlib.suppress(OSError):
            while piece := self.node.recv(65536):
                exchange, fault = self.current, self.current.fault
                before = len(exchange.reply)
                exchange.reply += piece
                if fault.late_s:
                    time.sleep(max(exchange.arrived + fault.late_s - time.monotonic(), 0))
                self.network.flowing.wait()
                place = None if exchange in fault.hit else fault.place(exchange.reply)
                if place is not None:
                    self.client.sendall(exchange.reply[before:place])
                    fault.hit.append(exchange)
                    if fault.cut is not None:
                        break
                    fault.released.wait()
                    piece = exchange.reply[place:]
                self.client.sendall(piece)
        self._end()

    def _end(self):
        self.network.flowing.wait()
        self.cut()

    def cut(self):
        shut(self.client, self.node)


def wait_for_reply(exchange):
    """A node may drop a request whose connection is closed. A delayed request must take effect, even if its client has left."""
    with contextlib.suppress(AssertionError):
        wait_until(lambda: exchange.reply, 5)


class Relay:
    def __init__(self, network, index, node):
        self.network, self.index, self.node = network, index, node
        self.connections, self.listener = [], None
        self.reservation = socket.socket()  # keeps the port while the relay is stopped
        self.reservation.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        self.reservation.bind(('127.0.0.1', 0))
        self.url = f'http://127.0.0.1:{self.reservation.getsockname()[1]}'
        self.start()

    def start(self):
        self.listener = socket.create_server(self.reservation.getsockname())
        self.accepter = threading.Thread(target=self._accept, daemon=True)
        self.accepter.start()

    def _accept(self):
        with contextlib.suppress(OSError), self.listener:
            while True:
                self.connections.append(Connection(self, self.listener.accept()[0]))
                spawn(self.connections[-1].read_requests)

    def cut(self):
        for connection in list(self.connections):
            connection.cut()

    def stop(self):
        """Ends all connections, and refuses new ones until start()."""
        shut(self.listener)
        self.accepter.join()
        self.cut()

    def close(self):
        self.stop()
        self.reservation.close()
        for connection in self.connections:
            connection.client.close()
            connection.node.close()


class Network:
    def __init__(self, nodes):
        self.exchanges, self.faults, self.lock = [], [], threading.Lock()
        self.flowing = threading.Event()
        self.flowing.set()
        self.relays = [Relay(self, index, node) for index, node in enumerate(nodes)]
        self.urls = [relay.url for relay in self.relays]

    def inject(self, matches, **fault):
        self.faults.append(Fault(matches, **fault))
        return self.faults[-1]

    def record(self, exchange):
        with self.lock:
            for fault in self.faults:
                if fault.times > 0 and fault.matches(exchange):
                    fault.times -= 1
                    exchange.fault = fault
                    break
            self.exchanges.append(exchange)

    def seen(self, matches):
        return [exchange for exchange in self.exchanges if matches(exchange)]

    @contextlib.contextmanager
    def silent(self):
        """Nothing passes, not even the end of a connection. It all arrives afterwards."""
        self.flowing.clear()
        try:
            yield
        finally:
            self.flowing.set()

    @contextlib.contextmanager
    def down(self):
        """Stops all relays, and starts them again afterwards."""
        for relay in self.relays:
            relay.stop()
        yield
        for relay in self.relays:
            relay.start()

    def __enter__(self):
        return self

    def __exit__(self, *_):
        for relay in self.relays:
            relay.close()
        for fault in self.faults:
            fault.release()
        print(*self.exchanges[-100:], sep='\n')  # pytest shows this if the test has failed


# Kinds of requests, for inject() and seen().

def anything(_):
    return True


def write(exchange):
    return exchange.method != 'GET' and exchange.path.startswith(('/v1/znodes', '/v1/multi'))


def read(exchange):
    return exchange.method == 'GET' and exchange.path.startswith('/v1/znodes')


def watching(exchange):
    return exchange.path.startswith('/v1/watch')


def locking(exchange):
    return exchange.method == 'POST' and exchange.path.startswith('/v1/locks')


def holding(exchange):
    """The stream of a lock, a member or a session."""
    return exchange.method == 'POST' and exchange.path.startswith(('/v1/locks', '/v1/groups')) or exchange.path.endswith('/stream')


def renewal(exchange):
    """The renewal of a lock."""
    return exchange.method == 'PUT' and exchange.path.startswith('/v1/locks')
