# SPDX-License-Identifier: Apache-2.0
"""Fixtures of the cluster tests. CURLEW_LONG=1 makes the tests run longer, and CURLEW_SEED repeats the random
choices of a run."""
import os

import pytest

from harness import netns
from harness.cluster import Cluster
from harness.faults import powerloss
from harness.needs import need

USUAL_SEED = 2008  # gives test_mix.py most kinds of faults


@pytest.fixture
def seed():
    """The seed for all random choices of a test. It is printed, so pytest shows it when the test fails."""
    value = int(os.environ.get('CURLEW_SEED') or USUAL_SEED)
    print(f'repeat with CURLEW_SEED={value}')
    return value


@pytest.fixture(scope='session')
def namespaces():
    need('network namespaces')


@pytest.fixture
def network(namespaces):
    """A network for three nodes, without their processes."""
    made = netns.Network(3)
    yield made
    made.close()


@pytest.fixture
def make_cluster(namespaces, tmp_path):
    """Returns a function that creates clusters. They are shut down after the test, even if it fails."""
    made = []

    def make(size, *options, **more):
        made.append(Cluster.for_faults(netns.Network(size), tmp_path / f'cluster{len(made)}', options, **more))
        print(f'logs: {made[-1].directory}/node*.log')
        return made[-1]

    yield make
    for each in made:
        each.close()


@pytest.fixture
def library(tmp_path):
    """The preload library that simulates a power loss by dropping writes that were not synced."""
    return powerloss.build(tmp_path)
