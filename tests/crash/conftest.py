# SPDX-License-Identifier: Apache-2.0
"""Fixtures for the crash tests. CURLEW_LONG=1 runs more rounds, and CURLEW_SEED repeats a run."""
import os

import pytest

from harness.faults import powerloss
from harness.node import Daemon


@pytest.fixture
def seed():
    """The seed for all random choices of a test. It is printed, so pytest shows it when the test fails."""
    value = int(os.environ.get('CURLEW_SEED') or 1)
    print(f'repeat with CURLEW_SEED={value}')
    return value


@pytest.fixture(scope='module')
def library(module_path):
    return powerloss.build(module_path)


@pytest.fixture
def make(tmp_path):
    """Creates daemons, and kills those that still run when the test ends."""
    made = []

    def run(*options, directory=None, **more):
        made.append(Daemon(directory or tmp_path / f'data{len(made)}', *options, **more))
        return made[-1]

    yield run
    for daemon in made:
        if daemon.alive():
            daemon.kill()
