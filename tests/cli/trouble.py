# SPDX-License-Identifier: Apache-2.0
"""Fixtures for tests of tokens and outages. A test file imports those that it needs."""
import pytest

from harness.loopback import loopback_address
from harness.node import Daemon
from .closed_site import Site


@pytest.fixture(name='closed', scope='module')
def closed_fixture(module_path):
    node = Daemon(module_path / 'closed', '--access', 'closed').start()
    yield node
    node.stop()


@pytest.fixture(name='site')
def site_fixture(closed, tmp_path):
    made = Site(closed, tmp_path)
    yield made
    made.relay.close()


@pytest.fixture(name='node')
def node_fixture(tmp_path):
    """A node that is not started yet. It keeps its address across restarts."""
    address = loopback_address()
    made = Daemon(tmp_path / 'data', listen=f'{address}:2191', host=address)
    yield made
    made.stop()
