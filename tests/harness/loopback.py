# SPDX-License-Identifier: Apache-2.0
"""Networks for a cluster on loopback addresses. They need no privileges, but tests cannot break their links."""
import errno
import random
import socket

import pytest

CLIENT_PORT, PEER_PORT = 2181, 2190


def loopback_address():
    """Returns a random loopback address, which other tests are unlikely to use."""
    return '127.{}.{}.{}'.format(*(random.SystemRandom().randrange(2, 250) for _ in range(3)))


def reserve_addresses():
    """Returns a random loopback address and a socket. While the socket is open, no other test gets an address with the
    same first three numbers from this function."""
    reservation = socket.socket(socket.AF_UNIX)
    while True:
        address = loopback_address()
        try:
            reservation.bind(f'\0curlew-test-{address.rpartition(".")[0]}')
            return address, reservation
        except OSError as error:
            if error.errno != errno.EADDRINUSE:
                raise


def own_address():
    """Returns an address of this machine that is not a loopback address."""
    with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as probe:
        try:
            probe.connect(('192.0.2.1', 9))  # sends nothing
        except OSError:
            pytest.skip('NO NETWORK: nobody could ask from beyond the loopback address')
        return probe.getsockname()[0]


class Loopback:
    """Has the interface of a netns.Network and of each of its namespaces. Each node has its own address, with the usual
    ports. No other process takes the port of a node that is down."""
    descriptor = 0  # a placeholder that is open in every process

    def __init__(self, size):
        self.size = size
        self.address, self._reservation = reserve_addresses()
        self.switch, self.spaces, self.socket = self, dict.fromkeys(self.nodes(), self), socket.socket

    def nodes(self):
        return range(1, self.size + 1)

    def client_address(self, node):
        return f'{self.address.rpartition(".")[0]}.{node}'

    def peer_address(self, node):
        return self.client_address(node)

    def ports(self, node):
        """Returns the node's ports for clients and for peers."""
        return CLIENT_PORT, PEER_PORT

    def prefix(self):
        """Commands need no prefix, because there is no namespace to enter."""
        return []

    def heal(self):
        """Does nothing, because no link can be broken."""

    def close(self):
        self._reservation.close()


class OneAddress(Loopback):
    """All nodes share `address`, and node N has the ports 2180 + N and 2280 + N."""

    def __init__(self, size, address=None):
        super().__init__(size)
        self.address = address or self.address

    def client_address(self, node):
        return self.address

    def ports(self, node):
        return 2180 + node, 2280 + node
