# SPDX-License-Identifier: Apache-2.0
"""An HTTP proxy that answers with its own pages, cuts replies and repeats requests. It ends every reply by closing
the connection, so a cut reply looks complete."""
import contextlib
import http.client
import http.server
import threading

from harness.pace import patience

PAGE = b'<html>Back soon</html>\n'
FRAMING = ('connection', 'content-length', 'transfer-encoding')


class Request(http.server.BaseHTTPRequestHandler):
    """One request of a client. A fault is a function that gets it, and calls the methods below."""

    def serve(self):
        self.body = self.rfile.read(int(self.headers.get('Content-Length', 0)))
        self.changes = self.command not in ('GET', 'HEAD')
        identity = (self.command, self.path, self.headers.get('Idempotency-Key'), self.body)
        self.is_new = identity not in self.server.seen
        self.server.seen.append(identity)
        with contextlib.ExitStack() as self.connections, contextlib.suppress(OSError, http.client.HTTPException):
            self.server.fault(self)

    do_GET = do_HEAD = do_PUT = do_POST = do_PATCH = do_DELETE = serve  # noqa: N815 http.server names them

    def ask(self, node=None, **more):
        """Passes the request on, and returns the node's reply once its head has arrived."""
        node = node or self.server.node
        connection = http.client.HTTPConnection(node.host, node.port, timeout=patience(20))
        self.connections.callback(connection.close)
        connection.request(self.command, self.path, self.body if self.changes else None,
                           {**self.headers, 'Host': f'{node.host}:{node.port}', **more})
        return connection.getresponse()

    def page(self, status, body=PAGE):
        self.send_response(status)
        self.send_header('Content-Length', str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def head(self, reply, **more):
        self.send_response_only(reply.status)
        for name, value in [*reply.getheaders(), *more.items()]:
            if name.lower() not in FRAMING:
                self.send_header(name, value)
        self.end_headers()

    def forward(self, reply=None, **more):
        reply = reply or self.ask()
        self.head(reply, **more)
        while piece := reply.read1():
            self.wfile.write(piece)

    def cut(self):
        """Forwards half of the first piece of the body. A reply without a body is cut within its head."""
        reply = self.ask()
        piece = reply.read1()
        if piece:
            self.head(reply)
        self.wfile.write(piece[:(len(piece) - 1) // 2] if piece else b'HTTP/1.1 %d Cut\r\nX-Zxid: 1\r\n' % reply.status)

    def log_message(self, *_):
        pass


@contextlib.contextmanager
def meddler(node, fault):
    """Runs the proxy in front of the node, and yields its URL."""
    with http.server.ThreadingHTTPServer(('127.0.0.1', 0), Request) as server:
        server.node, server.fault, server.seen = node, fault, []
        threading.Thread(target=server.serve_forever, args=(0.02,), daemon=True).start()
        try:
            yield f'http://127.0.0.1:{server.server_port}'
        finally:
            server.shutdown()
