# SPDX-License-Identifier: Apache-2.0
"""Starts a cluster of three processes of limit.c."""
import socket

from measure import BUILD, Server


def link():
    """Returns both ends of a new TCP connection."""
    with socket.create_server(("127.0.0.1", 0)) as listener:
        return socket.create_connection(listener.getsockname()), listener.accept()[0]


class Limit:
    """Like nodes.Measured. The first node leads."""

    def __init__(self, directory):
        near, far = zip(link(), link())
        self.nodes = []
        for number, sockets in enumerate([near, far[:1], far[1:]]):
            inherited = [one.fileno() for one in sockets]
            arguments = [BUILD / "bench/limit", f"{directory}/limit{number}", *map(str, (number, *inherited))]
            self.nodes.append(Server(arguments, r"port=(\d+)", inherited).wait())
        for one in (*near, *far):
            one.close()

    def ports(self):
        return [node.port for node in self.nodes]

    def __iter__(self):
        return iter(self.nodes)

    def stop(self):
        for node in self.nodes:
            node.stop()
