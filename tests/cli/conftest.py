# SPDX-License-Identifier: Apache-2.0
"""Fixtures for the tests of `curlew`: the command itself, and real nodes to run it against."""
import itertools
import re

import pytest

from harness.cluster import Cluster
from harness.command import Curlew

numbers = itertools.count(1)


@pytest.fixture
def curlew(daemon, tmp_path):
    return Curlew(f'http://127.0.0.1:{daemon.port}', home=tmp_path)


@pytest.fixture
def top(request):
    """A path that does not exist yet and that no other test uses."""
    return f'/{re.sub("[^a-z]+", "-", request.node.name)[:40]}-{next(numbers)}'


@pytest.fixture(scope='module')
def cluster(module_path):
    """The list of the nodes of a cluster, on their own loopback address."""
    with Cluster(3, module_path) as made:
        yield list(made)
