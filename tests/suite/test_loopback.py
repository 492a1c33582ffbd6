# SPDX-License-Identifier: Apache-2.0
"""The addresses that the harness gives to clusters on the loopback interface."""
from harness import loopback


def test_two_networks_never_share_their_addresses(monkeypatch):
    first, draw = loopback.Loopback(3), loopback.loopback_address
    unlucky = [first.client_address(7)]
    monkeypatch.setattr(loopback, 'loopback_address', lambda: unlucky.pop() if unlucky else draw())
    second = loopback.Loopback(3)
    assert not unlucky and second.client_address(1) != first.client_address(1)
    first.close()
    second.close()
