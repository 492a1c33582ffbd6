# SPDX-License-Identifier: Apache-2.0
"""A web server that knows nothing of Curlew. `curlew run` sets GREETING to the value of /app/greeting."""
import http.server
import os
import socket

TEXT = f'{os.environ["GREETING"]} from {socket.gethostname()}\n'


class Greeter(http.server.BaseHTTPRequestHandler):
    def do_GET(self) -> None:
        self.send_response(200)
        self.end_headers()
        self.wfile.write(TEXT.encode())


http.server.ThreadingHTTPServer(('', 8000), Greeter).serve_forever()
