# SPDX-License-Identifier: Apache-2.0
"""Setup for all suites: timeouts that fit the machine, needs, removal of the files of passed tests, and fixtures for
single nodes."""
import contextlib
import os
import random
import shutil
import signal
import threading

import pytest

import harness.client
from harness import pace
from harness.client import Client
from harness.needs import need
from harness.node import Daemon

# Under nohup or in the background of a script these signals are ignored, and child processes would inherit that.
# A worker of xdist has inherited the repair, and sometimes runs outside the main thread, where it could not repeat it.
if threading.current_thread() is threading.main_thread():
    signal.signal(signal.SIGHUP, signal.SIG_DFL)
    signal.signal(signal.SIGQUIT, signal.SIG_DFL)
    signal.signal(signal.SIGINT, signal.default_int_handler)

os.environ['no_proxy'] = '*'  # all servers of the tests are on this machine; apt ignores the star
os.environ['CURL_HOME'] = os.path.dirname(harness.client.__file__)


def pytest_addoption(parser):
    parser.addoption('--over-http2', action='store_true', help="the harness's clients use HTTP/2; leaves out the tests with the mark http1")


def pytest_configure(config):
    harness.client.over_http2 = config.getoption('over_http2')


def pytest_collection_modifyitems(config, items):
    left_out = {item for item in items if config.getoption('over_http2') and item.get_closest_marker('http1')}
    config.hook.pytest_deselected(items=list(left_out))
    items[:] = [item for item in items if item not in left_out]


def pytest_runtest_setup(item):
    random.seed(f'{os.environ.get("CURLEW_SEED", 1)} {item.name}')  # libraries draw from it, such as kazoo and puresasl
    for mark in item.iter_markers('needs'):
        need(*mark.args)


def pytest_report_header():
    return f'timeouts: {pace.slowness()} times those for an idle machine'


@contextlib.contextmanager
def kept_after_failures(session, directory):
    """Removes the directory at the end, unless a test has failed in the meantime. In that case it removes only the
    databases, to leave space for later tests. Nodes can rebuild them from the other files."""
    failed = session.testsfailed
    yield directory
    if session.testsfailed == failed:
        shutil.rmtree(directory, ignore_errors=True)
    else:
        for tree in directory.rglob('curlew.mdb'):
            tree.unlink()


@pytest.fixture
def tmp_path(tmp_path, request):
    with kept_after_failures(request.session, tmp_path) as directory:
        yield directory


@pytest.fixture(scope='module')
def module_path(tmp_path_factory, request):
    """A directory that the tests of one file share."""
    with kept_after_failures(request.session, tmp_path_factory.mktemp('module')) as directory:
        yield directory


@pytest.fixture(scope='module')
def daemon(module_path):
    """A node that the tests of a file share. Some suites replace this fixture."""
    server = Daemon(module_path / 'data').start()
    yield server
    server.stop()


@pytest.fixture
def api(daemon):
    """A client of the shared daemon."""
    client = Client(daemon.port)
    yield client
    client.close()


@pytest.fixture
def start(tmp_path):
    """Starts daemons with their own options. Each must exit cleanly at the end of the test."""
    started = []

    def run(*options, directory=None, **more):
        server = Daemon(directory or tmp_path / f'data{len(started)}', *options, **more)
        started.append(server)
        return server.start()

    yield run
    for server in started:
        server.stop()
