# SPDX-License-Identifier: Apache-2.0
"""Clients that each open a TLS connection, send one request, and give up after a fixed time."""
import collections
import socket
import threading
import time

IMPATIENT_S = 10 / 6  # as the first attempt of Curlew's clients
PATIENT_S = 10 / 3    # as Java's client for ZooKeeper, with three hosts and a timeout of 10 s


def visit(address, context, patience_s):
    """Returns whether the reply has come in time."""
    until = time.monotonic() + patience_s
    try:
        with socket.create_connection(address, patience_s) as plain:
            plain.settimeout(max(until - time.monotonic(), 1e-3))
            with context.wrap_socket(plain, server_hostname=address[0]) as secured:
                secured.settimeout(max(until - time.monotonic(), 1e-3))
                secured.sendall(b'GET /livez HTTP/1.1\r\nHost: localhost\r\n\r\n')
                return secured.recv(100).startswith(b'HTTP/1.1 200')
    except OSError:
        return False


class Visitors(threading.Thread):
    """Starts `rate` clients a second during a `with` block. Afterwards `outcomes` counts True and False."""

    def __init__(self, address, context, rate, patience_s):
        super().__init__(daemon=True)
        self.arguments, self.rate = (address, context, patience_s), rate
        self.stopped, self.results = threading.Event(), []

    def run(self):
        began, clients = time.monotonic(), []
        while not self.stopped.wait(max(began + len(clients) / self.rate - time.monotonic(), 0)):
            clients.append(threading.Thread(target=lambda: self.results.append(visit(*self.arguments)), daemon=True))
            clients[-1].start()
        for client in clients:
            client.join()

    @property
    def outcomes(self):
        return collections.Counter(list(self.results))

    def __enter__(self):
        self.start()
        return self

    def __exit__(self, *_):
        self.stopped.set()
        self.join()


def capacity(address, context, seconds):
    """Returns the clients that the node serves in a second, if they never give up."""
    until, served = time.monotonic() + seconds, []

    def repeat():
        while visit(address, context, 60) and time.monotonic() < until:
            served.append(True)

    threads = [threading.Thread(target=repeat) for _ in range(16)]
    for thread in threads:
        thread.start()
    for thread in threads:
        thread.join()
    return len(served) / seconds
