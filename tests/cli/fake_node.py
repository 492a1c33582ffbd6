# SPDX-License-Identifier: Apache-2.0
"""A server that gives the replies that a test chooses."""
import contextlib
import http.server
import json
import threading


@contextlib.contextmanager
def node_that_replies(reply):
    """Runs a fake node and yields its URL. `reply` gets the target of each request, and returns a status and a JSON
    object."""
    class Handler(http.server.BaseHTTPRequestHandler):
        def do_GET(self):  # noqa: N802 http.server names it
            status, answer = reply(self.path)
            body = json.dumps(answer).encode()
            self.send_response_only(status)
            self.send_header('Content-Length', str(len(body)))
            self.send_header('X-Zxid', '1')
            self.end_headers()
            self.wfile.write(body)

        do_POST = do_GET  # noqa: N815 http.server names it

        def log_message(self, *_):
            pass

    with http.server.ThreadingHTTPServer(('127.0.0.1', 0), Handler) as server:
        threading.Thread(target=server.serve_forever, args=(0.01,), daemon=True).start()
        try:
            yield f'http://127.0.0.1:{server.server_port}'
        finally:
            server.shutdown()
