# SPDX-License-Identifier: Apache-2.0
"""Setup for all suites: timeouts that fit the machine, turns, slices of the long tests, needs, removal of the files of
passed tests, and fixtures for single nodes."""
import contextlib
import os
import shutil
import signal
import threading
import zlib

import pytest

import harness.client
from harness import pace
from harness.client import Client
from harness.needs import need
from harness.node import SOURCE, Daemon

# Under nohup or in the background of a script these signals are ignored, and child processes would inherit that.
# A worker of xdist has inherited the repair, and sometimes runs outside the main thread, where it could not repeat it.
if threading.current_thread() is threading.main_thread():
    signal.signal(signal.SIGHUP, signal.SIG_DFL)
    signal.signal(signal.SIGQUIT, signal.SIG_DFL)
    signal.signal(signal.SIGINT, signal.default_int_handler)


SLICE_S = 80  # total duration of the tests in a slice; several of them run in parallel
USUAL_S = 20  # assumed duration of a test whose `long` mark gives none


def turn(text):
    part, parts = map(int, text.split('/'))
    if not 1 <= part <= parts:
        raise ValueError(text)
    return part, parts


def pytest_addoption(parser):
    parser.addoption('--slice', type=int, metavar='N',
                     help='run slice N of the long tests and the tests with a seed; consecutive values of N cover all of them')
    parser.addoption('--turn', type=turn, default=(1, 1), metavar='K/N', help='of the tests with the mark takes_turns, run only part K of N')
    parser.addoption('--all-take-turns', action='store_true', help='apply --turn to the tests without that mark too')
    parser.addoption('--takes-turns', action='append', default=[], type=os.path.abspath, metavar='FILE',
                     help='apply --turn to the tests of this file too, except to those with the mark real_time')
    parser.addoption('--unsanitized', action='append', default=[], type=os.path.abspath, metavar='FILE',
                     help='run the tests of this file with build/curlewd instead of $CURLEWD')
    parser.addoption('--over-http2', action='store_true', help="the harness's clients use HTTP/2; leaves out the tests with the mark http1")


def pytest_configure(config):
    harness.client.over_http2 = config.getoption('over_http2')


def slices(items):
    """Splits the tests into slices of similar duration. Their order depends only on their names."""
    parts, left_s = [], 0
    for item in sorted(items, key=lambda item: zlib.crc32(item.nodeid.encode())):
        mark = item.get_closest_marker('long')
        seconds = mark.args[0] if mark and mark.args else USUAL_S
        if left_s < seconds / 2:
            parts.append([])
            left_s = SLICE_S
        parts[-1].append(item)
        left_s -= seconds
    return parts


def outside_slice(items, number):
    parts = slices([item for item in items if item.get_closest_marker('long') or 'seed' in item.fixturenames])
    return set(items) - set(parts[number % len(parts)])


def outside_turn(items, options):
    """Neighbours get different turns, so that each turn has some tests of each file."""
    (part, parts), groups = options.turn, {}
    for item in items:
        mark = item.get_closest_marker('takes_turns')
        named = str(item.path) in options.takes_turns and not item.get_closest_marker('real_time')
        if (mark or named or options.all_take_turns) and not item.get_closest_marker('long'):
            groups.setdefault(item.path if mark and mark.kwargs.get('together') else item, []).append(item)
    return {item for number, group in enumerate(groups.values()) if number % parts != part - 1 for item in group}


def pytest_collection_modifyitems(config, items):
    number = config.getoption('slice')
    left_out = outside_turn(items, config.option) if number is None else outside_slice(items, number)
    left_out |= {item for item in items if config.getoption('over_http2') and item.get_closest_marker('http1')}
    config.hook.pytest_deselected(items=list(left_out))
    items[:] = [item for item in items if item not in left_out]


@pytest.hookimpl(hookwrapper=True)
def pytest_runtest_protocol(item):
    with pytest.MonkeyPatch.context() as patch:
        if str(item.path) in item.config.option.unsanitized:
            patch.setenv('CURLEWD', str(SOURCE / 'build/curlewd'))
        yield


def pytest_runtest_setup(item):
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
