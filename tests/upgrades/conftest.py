# SPDX-License-Identifier: Apache-2.0
"""Fixtures for the tests of compatibility with earlier releases."""
import pytest

from harness.released import RELEASES


@pytest.fixture(params=RELEASES, ids=lambda release: release.name)
def release(request):
    """The directory with the recorded files of one release; see record_release.py."""
    return request.param
