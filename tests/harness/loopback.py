# SPDX-License-Identifier: Apache-2.0
"""Runs the nodes of a cluster on loopback addresses. This needs no privileges, but tests cannot break links."""
import socket

import pytest

from harness.examples import loopback_address


class Loopback:
    """Replaces a netns.Network and each of its namespaces."""
    descriptor = 0  # a placeholder that is open in every process

    def __init__(self, size):
        self.size, self.place = size, loopback_address().rpartition('.')[0]
        self.switch, self.spaces, self.socket = self, dict.fromkeys(self.nodes(), self), socket.socket

    def nodes(self):
        return range(1, self.size + 1)

    def client_address(self, node):
        return f'{self.place}.{node}'

    peer_address = client_address

    def prefix(self):
        """Commands need no prefix, because there is no namespace to enter."""
        return []

    def heal(self):
        """Does nothing, because no link can be broken."""

    def close(self):
        """Does nothing, because there is nothing to clean up."""


def own_address():
    """Returns an address of this machine that is not a loopback address."""
    with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as probe:
        try:
            probe.connect(('192.0.2.1', 9))  # sends nothing
        except OSError:
            pytest.skip('NO NETWORK: nobody could ask from beyond the loopback address')
        return probe.getsockname()[0]
