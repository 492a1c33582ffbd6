# SPDX-License-Identifier: Apache-2.0
"""Fixtures for the tests of the console: three nodes, a remote-controlled browser, and its tabs."""
import contextlib
import itertools
import json

import pytest

from harness import proxies
from harness.browsers import chromium
from harness.client import Client, expect
from harness.cluster import Cluster
from harness.node import Daemon

HOST = 'console.example'  # over plain HTTP this is not a secure context, as in most installations
numbers = itertools.count(1)


def pytest_itemcollected(item):
    """Runs the tests in one process, so that they share one browser."""
    if 'browser' in item.fixturenames:
        item.add_marker(pytest.mark.xdist_group('console'))


@pytest.fixture(scope='package')
def nodes(tmp_path_factory):
    """Three nodes that all tests share. A test that stops one must start it again."""
    with proxies.cluster(tmp_path_factory.mktemp('nodes'), '--allowed-host', HOST) as cluster:
        yield list(cluster)


@pytest.fixture(scope='package')
def browser(nodes, tmp_path_factory):
    rules = f'--host-resolver-rules=MAP {HOST} {nodes[0].host}, MAP evil.example 127.0.0.1'
    with chromium.driven(tmp_path_factory.mktemp('browser') / 'profile', rules) as driven:
        yield driven


@pytest.fixture
def api(nodes):
    """A client of the second node. The browser uses the first one."""
    client = Client(nodes[1].port, host=nodes[1].host)
    yield client
    client.close()


@pytest.fixture
def top(api):
    """The path of a fresh znode."""
    path = f'/t{next(numbers)}'
    expect(api.put(path), 201)
    return path


@pytest.fixture
def look(nodes, browser):
    """Returns a function that opens the console at the URL fragment `place`. The test fails if a page reports an
    error, such as a violation of its content policy."""
    opened = []

    def open_tab(place, host=HOST, **more):
        tab = browser.open(f'http://{host}:{nodes[0].port}/console/#{place}', **more)
        opened.append(tab)
        tab.show()
        return tab

    yield open_tab
    complaints = [complaint for tab in opened for complaint in tab.complaints]
    for tab in opened:
        tab.close()
    assert not complaints


@pytest.fixture
def alone(tmp_path, browser):
    """Returns a function that starts a node for this test only, with the given options. The node's `look` opens its
    console, without the cookies of other tests."""
    context = browser.call('Target.createBrowserContext')['browserContextId']
    started, opened = [], []

    def start(*options):
        node = Daemon(tmp_path / f'node{len(started)}', *options).start()
        started.append(node)

        def open_tab(place, **more):
            tab = browser.open(f'http://127.0.0.1:{node.port}/console/#{place}', window=True, context=context, **more)
            opened.append(tab)
            tab.show()
            return tab
        node.look = open_tab
        return node

    yield start
    complaints = [complaint for tab in opened for complaint in tab.complaints]
    browser.call('Target.disposeBrowserContext', browserContextId=context)
    for node in started:
        node.stop()
    assert not complaints


@pytest.fixture
def closed_cluster(tmp_path, browser):
    """Three nodes on 127.0.0.1 that require tokens, for this test only. It may leave them killed. `look` opens the console
    of one of them in a window, without the cookies of other tests. `user` creates a user, and returns its token."""
    context = browser.call('Target.createBrowserContext')['browserContextId']
    opened = []
    with contextlib.closing(Cluster.closed(tmp_path)) as cluster:
        cluster.start()

        def open_tab(number, place):
            opened.append(browser.open(f'http://127.0.0.1:{cluster[number].port}/console/#{place}', window=True, context=context))
            return opened[-1]

        def user(name, grants):
            return expect(cluster.root.request('PUT', f'/v1/users/{name}', json.dumps({'grants': grants}).encode()), 201).json['token']

        cluster.root, cluster.look, cluster.user = cluster.client(1), open_tab, user
        yield cluster
        browser.call('Target.disposeBrowserContext', browserContextId=context)
    assert not [complaint for tab in opened for complaint in tab.complaints]
