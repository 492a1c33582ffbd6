# SPDX-License-Identifier: Apache-2.0
"""Runs the tests of tooz, OpenStack's coordination library. Debian installs them with the library."""
import importlib.util
import os
import pathlib
import re
import subprocess
import sys

import pytest

from harness.needs import needs
from harness.pace import patience

TOOZ = importlib.util.find_spec('tooz')
NAMES = ['test_coordination.py', 'test_partitioner.py::TestPartitioner']
TIMEOUT_S = 30  # session timeout: on a busy machine, new processes are silent for seconds


@pytest.mark.long
@needs('tooz')
def test_toozs_own_tests_pass(daemon, tmp_path):
    tests = pathlib.Path(TOOZ.origin).parent / 'tests'
    done = subprocess.run([sys.executable, '-m', 'pytest', '-q', '-p', 'no:cacheprovider', '--tb=short', *(f'{tests}/{name}' for name in NAMES)],
                          cwd=tmp_path, env={**os.environ, 'TOOZ_TEST_URL': f'kazoo://127.0.0.1:{daemon.port}?timeout={TIMEOUT_S}'},
                          capture_output=True, text=True, timeout=patience(300), check=False)
    assert done.returncode == 0 and re.search(r'\d+ passed', done.stdout), done.stdout[-5000:]
