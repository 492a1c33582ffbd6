# SPDX-License-Identifier: Apache-2.0
"""An HTTP/2 client (RFC 9113) that works with single frames, so that a test decides about each reset and window. It reads
only while a caller waits for something, and it fails if the node breaks a rule of the protocol. Not thread-safe."""
import contextlib
import enum
import http.client
import socket
import ssl
import struct

import hpack

from harness import contract
from harness.client import TIMEOUT_S, Headers, Response
from harness.pace import patience

PREFACE = b'PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n'
Frame = enum.IntEnum('Frame', 'DATA HEADERS PRIORITY RST_STREAM SETTINGS PUSH_PROMISE PING GOAWAY WINDOW_UPDATE CONTINUATION', start=0)
Code = enum.IntEnum('Code', 'NO_ERROR PROTOCOL_ERROR INTERNAL_ERROR FLOW_CONTROL_ERROR SETTINGS_TIMEOUT STREAM_CLOSED FRAME_SIZE_ERROR '
                    'REFUSED_STREAM CANCEL COMPRESSION_ERROR CONNECT_ERROR ENHANCE_YOUR_CALM INADEQUATE_SECURITY HTTP_1_1_REQUIRED', start=0)
END_STREAM = ACK = 1
END_HEADERS = 4
MAX_CONCURRENT_STREAMS, INITIAL_WINDOW_SIZE = 3, 4
FRAME_BYTES = 16384
FIRST_WINDOW = 65535  # of a connection, and of a stream without a setting
WIDE_WINDOW = 16 << 20  # more than the kernel buffers, so TCP slows the node down first, as with HTTP/1.1
ONLY_HTTP1 = {'connection', 'keep-alive', 'proxy-connection', 'transfer-encoding', 'upgrade'}


def frame(kind, flags=0, stream=0, payload=b''):
    return len(payload).to_bytes(3, 'big') + struct.pack('!BBI', kind, flags, stream) + payload


def goaway(code):
    return frame(Frame.GOAWAY, payload=struct.pack('!II', 0, code))


def window_update(stream, count):
    return frame(Frame.WINDOW_UPDATE, 0, stream, struct.pack('!I', count))


class Cut(http.client.IncompleteRead, http.client.RemoteDisconnected):
    """The stream was reset, or its connection has ended. Tests of HTTP/1.1 expect one of these two errors then."""

    def __init__(self, why):
        super().__init__(why.encode())

    def __str__(self):
        return self.partial.decode()


class Exchange:
    """One stream: a request and its reply. The reply can be read like that of http.client."""

    def __init__(self, connection, number, method, url):
        self.connection, self.number, self.method, self.url = connection, number, method, url
        self.status = self.headers = None
        self.interim = []       # the statuses below 200
        self.data = bytearray()  # has arrived, and was not read yet
        self.received = 0
        self.ended = False      # by END_STREAM
        self.reset = None       # the code of the node's RST_STREAM
        self.may_send = connection.settings.get(INITIAL_WINDOW_SIZE, FIRST_WINDOW)
        self._owed = 0          # bytes that were read, and not yet returned to the window

    def is_over(self):
        return self.ended or self.reset is not None or self.connection.ended

    def send(self, data, end=True):
        """Sends a part of the body as fast as the windows allow. Stops if the node ends the stream."""
        connection, rest = self.connection, memoryview(data)
        while rest or end:
            connection.wait(lambda: not rest or min(self.may_send, connection.may_send) > 0 or self.is_over())
            if self.is_over():
                if self.reset is None:
                    self.cancel(Code.NO_ERROR)
                return
            count = max(0, min(len(rest), FRAME_BYTES, self.may_send, connection.may_send))
            piece, rest = bytes(rest[:count]), rest[count:]
            self.may_send -= count
            connection.may_send -= count
            connection.send(frame(Frame.DATA, END_STREAM if end and not rest else 0, self.number, piece))
            if not rest:
                return

    def cancel(self, code=Code.CANCEL):
        self.connection.send(frame(Frame.RST_STREAM, 0, self.number, struct.pack('!I', code)))

    def _await(self, condition):
        self.connection.wait(lambda: condition() or self.is_over())
        if not condition() and not self.ended:
            raise Cut(f'{self.method} {self.url[:200]}: reset={self.reset!r} goaway={self.connection.goaway}')

    def head(self):
        """Waits for the status and the headers."""
        self._await(lambda: self.status)
        return self

    def read1(self, most=None):
        """Returns the next bytes of the body, or none at its end."""
        self._await(lambda: self.data)
        piece = bytes(self.data[:most])
        del self.data[:most]
        self._owed += len(piece)
        if self._owed > self.connection.window // 2 and not self.is_over():
            self.connection.send(window_update(self.number, self._owed))
            self._owed = 0
        return piece

    def read(self):
        return b''.join(iter(self.read1, b''))

    def line(self):
        """Returns the next line without its end."""
        text = b''
        while not text.endswith(b'\n'):
            self._await(lambda: self.data)
            assert self.data, f'the reply has ended inside a line: {self.status} {text!r}'
            text += self.read1(self.data.find(b'\n') + 1 or None)
        return text[:-1].decode()

    def response(self, check=True):
        """Returns the whole reply. By default, checks it against the API contract."""
        reply = Response(self.head().status, self.headers.pairs, self.read())
        if check:
            contract.check(self.method, self.url, reply)
        return reply

    def end(self):
        """Waits for the end without reading, so a closed window stays closed. Returns 'ended' after END_STREAM, the
        code of a reset, or 'closed' if only the connection has ended."""
        self.connection.wait(self.is_over)
        return 'ended' if self.ended else 'closed' if self.reset is None else self.reset

    def take_headers(self, pairs):
        (first, status), *fields = pairs
        assert first == ':status' and self.status is None, pairs
        assert not [name for name, _ in fields if name != name.lower() or name.startswith(':') or name in ONLY_HTTP1], pairs
        if int(status) < 200:
            self.interim.append(int(status))
        else:
            self.status, self.headers = int(status), Headers(fields)

    def take_end(self):
        if self.method == 'HEAD' or self.status in (204, 304):
            assert self.received == 0, f'{self.method} with status {self.status} has a body'
        else:
            assert int(self.headers.get('Content-Length', self.received)) == self.received, self.headers.pairs
        self.ended = True


def open_socket(port, host='127.0.0.1', tls=None, source='', receive_buffer=None, timeout_s=None):
    made = socket.socket(socket.AF_INET6 if ':' in host else socket.AF_INET)
    with contextlib.ExitStack() as failure:
        failure.callback(made.close)
        if receive_buffer:
            made.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, receive_buffer)
        made.settimeout(timeout_s or patience(TIMEOUT_S))
        made.bind((source, 0))
        made.connect((host, port))
        failure.pop_all()
    return tls.wrap_socket(made, server_hostname=host) if tls else made


class Connection:
    """A connection that begins with the preface. `window` is the window of each stream, which reopens as the test reads.
    The window of the connection reopens as data arrives, while `refills` is true."""

    def __init__(self, port, host='127.0.0.1', tls=None, window=WIDE_WINDOW, shared_window=WIDE_WINDOW, sock=None, **more):
        self.socket = sock or open_socket(port, host, tls, **more)
        self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self.scheme = 'https' if isinstance(self.socket, ssl.SSLSocket) else 'http'
        self.authority = f'[{host}]:{port}' if ':' in host else f'{host}:{port}'
        self.settings = {}   # those of the node
        self.goaway = None   # the last stream and the code of the node's latest GOAWAY
        self.ended = False   # the node has closed the connection
        self.refills = True
        self.may_send, self.may_receive = FIRST_WINDOW, shared_window
        self._shared_window, self._exchanges, self._next_number = shared_window, {}, 1
        self._encoder, self._decoder = hpack.Encoder(), hpack.Decoder()
        self._input, self._block, self._ends, self._pongs = bytearray(), b'', False, 0
        self.send(PREFACE)
        self.set_window(window)
        if shared_window > FIRST_WINDOW:
            self.send(window_update(0, shared_window - FIRST_WINDOW))

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.close()

    def close(self):
        self.socket.close()

    def send(self, data):
        """If the node has closed the connection, the next read shows that, after the frames that came before."""
        with contextlib.suppress(ConnectionError, ssl.SSLEOFError):
            self.socket.sendall(data)

    def set_window(self, window):
        """Changes the window of all streams, including the open ones."""
        self.window = window
        self.send(frame(Frame.SETTINGS, payload=struct.pack('!HI', INITIAL_WINDOW_SIZE, window)))

    def refill(self):
        self.send(window_update(0, self._shared_window - self.may_receive))
        self.may_receive, self.refills = self._shared_window, True

    def ping(self):
        """Returns when the node has read all earlier frames."""
        before = self._pongs
        self.send(frame(Frame.PING, payload=bytes(8)))
        self.wait(lambda: self._pongs > before)
        assert self._pongs > before, f'the connection has ended: goaway={self.goaway}'

    def prepare(self, method, url, headers=(), end=True):
        """Returns a new stream and the frames of its head, which the caller must send next. `headers` is a dictionary
        or a list of pairs. It can replace a pseudo-header, or drop it with the value None."""
        pairs = [(name.lower(), value) for name, value in (headers.items() if isinstance(headers, dict) else headers or ())]
        pseudo = {':method': method, ':scheme': self.scheme, ':authority': self.authority, ':path': url}
        pseudo.update(pair for pair in pairs if pair[0] in pseudo)
        pairs = [*pseudo.items(), *(pair for pair in pairs if pair[0] not in pseudo)]
        block = self._encoder.encode([(name, value if isinstance(value, bytes) else str(value).encode('latin-1'))
                                      for name, value in pairs if value is not None], huffman=False)
        exchange = self._exchanges[self._next_number] = Exchange(self, self._next_number, method, url)
        self._next_number += 2
        frames = []
        for at in range(0, len(block), FRAME_BYTES):
            flags = (END_STREAM if end and at == 0 else 0) | (END_HEADERS if at + FRAME_BYTES >= len(block) else 0)
            frames.append(frame(Frame.CONTINUATION if at else Frame.HEADERS, flags, exchange.number, block[at:at + FRAME_BYTES]))
        return exchange, b''.join(frames)

    def begin(self, method, url, body=None, headers=(), end=True):
        """Sends a request, and returns its stream. Adds no Content-Length. Without `end`, the body stays open."""
        exchange, frames = self.prepare(method, url, headers, end and body is None)
        self.send(frames)
        if body is not None:
            exchange.send(body, end)
        return exchange

    def request(self, method, url, body=None, headers=(), check=True):
        return self.begin(method, url, body, headers).response(check)

    def wait(self, condition=lambda: False):
        """Reads frames until the condition holds, or the node closes the connection."""
        while not condition() and not self.ended:
            try:
                piece = self.socket.recv(1 << 18)
            except (ConnectionError, ssl.SSLEOFError):
                piece = b''
            self.ended = not piece
            self._input += piece
            while len(self._input) >= 9:
                length, (kind, flags, number) = int.from_bytes(self._input[:3], 'big'), struct.unpack_from('!BBI', self._input, 3)
                assert length <= FRAME_BYTES, f'this is no frame: {bytes(self._input[:200])}'
                if len(self._input) < 9 + length:
                    break
                payload = bytes(self._input[9:9 + length])
                del self._input[:9 + length]
                if number == 0:
                    self._take_for_connection(kind, flags, payload)
                else:
                    self._take_for_stream(self._exchanges[number], kind, flags, payload)

    def _take_for_connection(self, kind, flags, payload):
        if kind == Frame.SETTINGS and not flags & ACK:
            before = self.settings.get(INITIAL_WINDOW_SIZE, FIRST_WINDOW)
            self.settings.update(struct.iter_unpack('!HI', payload))
            for exchange in self._exchanges.values():
                exchange.may_send += self.settings.get(INITIAL_WINDOW_SIZE, FIRST_WINDOW) - before
            self.send(frame(Frame.SETTINGS, ACK))
        elif kind == Frame.PING and flags & ACK:
            self._pongs += 1
        elif kind == Frame.PING:
            self.send(frame(Frame.PING, ACK, payload=payload))
        elif kind == Frame.WINDOW_UPDATE:
            self.may_send += int.from_bytes(payload, 'big')
        elif kind == Frame.GOAWAY:
            last, code = struct.unpack_from('!II', payload)
            self.goaway = last, Code(code)

    def _take_for_stream(self, exchange, kind, flags, payload):
        if kind in (Frame.HEADERS, Frame.CONTINUATION):
            self._block += payload
            self._ends = flags & END_STREAM if kind == Frame.HEADERS else self._ends
            if flags & END_HEADERS:
                exchange.take_headers([(name.decode(), value.decode('latin-1')) for name, value in self._decoder.decode(self._block, raw=True)])
                self._block = b''
                if self._ends:
                    exchange.take_end()
        elif kind == Frame.DATA:
            exchange.data += payload
            exchange.received += len(payload)
            self.may_receive -= len(payload)
            assert self.may_receive >= 0, 'the node has sent more than the window allows'
            if self.refills and self.may_receive < self._shared_window // 2:
                self.refill()
            if flags & END_STREAM:
                exchange.take_end()
        elif kind == Frame.RST_STREAM and exchange.reset is None:
            exchange.reset = Code(int.from_bytes(payload, 'big'))
        elif kind == Frame.WINDOW_UPDATE:
            exchange.may_send += int.from_bytes(payload, 'big')


class LibraryReply:
    """The part of http.client.HTTPResponse that the harness uses."""

    def __init__(self, exchange):
        self.status, self.read, self.read1 = exchange.head().status, exchange.read, exchange.read1
        self._exchange = exchange

    @property
    def will_close(self):
        return self._exchange.connection.goaway is not None

    def getheaders(self):
        return self._exchange.headers.pairs

    def close(self):
        """The stream ends with its connection."""


class LibraryConnection:
    """The part of http.client.HTTPConnection that the harness uses, over HTTP/2. A caller may set `sock` first."""

    def __init__(self, host, port, timeout_s, tls, source):
        self.host, self.port, self.options = host, port, {'timeout_s': timeout_s, 'tls': tls, 'source': source}
        self.sock = self._connection = self._exchange = self._line = self._headers = None

    def close(self):
        if self.sock is not None:
            self.sock.close()
        self.sock = self._connection = None

    def putrequest(self, method, url, **_):
        self._line, self._headers = (method, url), []

    def putheader(self, name, value):
        if name.lower() not in ONLY_HTTP1:
            self._headers.append((':authority' if name.lower() == 'host' else name, value.strip() if isinstance(value, (str, bytes)) else value))

    def endheaders(self, body=None, encode_chunked=False):
        if self._connection is None:
            self._connection = Connection(self.port, self.host, sock=self.sock, **self.options)
            self.sock = self._connection.socket
        self._exchange = self._connection.begin(*self._line, None if encode_chunked else body, self._headers, end=not encode_chunked)
        if encode_chunked:
            for piece in body:
                self._exchange.send(piece, end=False)
            self._exchange.send(b'')

    def request(self, method, url, body=None, headers=None):
        self.putrequest(method, url)
        for name, value in {**(headers or {}), **({} if body is None else {'Content-Length': len(body)})}.items():
            self.putheader(name, value)
        self.endheaders(body)

    def getresponse(self):
        return LibraryReply(self._exchange)
