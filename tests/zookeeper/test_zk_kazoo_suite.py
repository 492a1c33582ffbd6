# SPDX-License-Identifier: Apache-2.0
"""Runs kazoo's own tests, which Debian installs with it, against three-node clusters."""
import contextlib
import os
import pathlib
import re
import signal
import subprocess
import sys

import kazoo
import pytest

from harness.needs import needs
from harness.node import binary, environment
from harness.pace import patience
from harness.zookeeper.ensemble import free_ports

TESTS = pathlib.Path(kazoo.__file__).parent / 'tests'
MAY_FAIL = {
    'test_read_only',  # docs/zookeeper-compatibility.md lists the read-only mode as not supported
    'test_invalid_sasl_auth',  # kazoo reports that it is connected before it logs in, so the refusal may come after start() has returned
}
# This version of kazoo does not know the error with which ZooKeeper refuses reconfig, and waits forever.
HANGS = 'Reconfig'


def run(command, environ):
    """Runs the command and returns its output. Then kills its process group."""
    process = subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL, text=True, env=environ, start_new_session=True)
    try:
        return process.communicate(timeout=patience(600))[0]
    finally:
        with contextlib.suppress(ProcessLookupError):
            os.killpg(process.pid, signal.SIGKILL)
        process.wait()


@pytest.mark.long
@pytest.mark.parametrize('names', [
    'barrier lock counter election queue party lease', 'partitioner watchers', 'client connection interrupt sasl'])
@needs('kazoo.tests', 'puresasl')
def test_kazoos_own_tests_pass(names, tmp_path):
    (tmp_path / 'mock.py').write_text('from unittest.mock import *\n', encoding='utf-8')  # kazoo's tests import it by its old name
    environ = environment(CURLEWD=binary(), PATH=f'{pathlib.Path(__file__).parent}/kazoo_java:{os.environ["PATH"]}', PYTHONPATH=str(tmp_path),
                          TMPDIR=str(tmp_path), ZOOKEEPER_CLASSPATH='none', ZOOKEEPER_VERSION='3.9.5',
                          ZOOKEEPER_PORT_OFFSET=str(free_ports(30)[0]))
    files = [TESTS / f'test_{name}.py' for name in names.split()]
    printed = run([sys.executable, '-m', 'pytest', '-q', '-rf', '-p', 'no:cacheprovider', '--tb=short', '--show-capture=no', '-k', f'not {HANGS}',
                   *files], environ)
    failed = set(re.findall(r'^(?:FAILED|ERROR) .*::(\w+)', printed, re.M))
    assert failed <= MAY_FAIL and re.search(r'\d+ passed', printed), printed[-5000:]
