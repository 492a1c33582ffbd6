# SPDX-License-Identifier: Apache-2.0
"""Fixtures for the tests of compatibility with earlier releases. These tests use the helpers of the other suites."""
import pathlib
import sys

import pytest

from released import RELEASES

TESTS = pathlib.Path(__file__).parents[1]
sys.path.insert(0, str(TESTS / 'rest'))
# Append these, because other folders have modules with the same names and must find their own first.
sys.path += [str(TESTS / folder) for folder in ('upgrades', 'cli', 'cluster/lib')]


@pytest.fixture(params=RELEASES, ids=lambda release: release.name)
def release(request):
    """The directory with the recorded files of one release; see make.py."""
    return request.param
