# SPDX-License-Identifier: Apache-2.0
"""Fixtures for pages in Chromium and Firefox. The tests of one process share the browsers and the nodes."""
import itertools

import pytest

from harness import certificates
from harness.browsers import chromium, firefox, pages
from harness.browsers.installation import Installation

numbers = itertools.count(1)


def pytest_itemcollected(item):
    """Runs the tests of each browser in one process, because starting a browser costs more than most tests."""
    if 'browser' in item.fixturenames:
        item.add_marker(pytest.mark.xdist_group(item.callspec.params['browser']))


@pytest.fixture(scope='package')
def authority(tmp_path_factory):
    directory = tmp_path_factory.mktemp('tls') / 'authority'
    certificates.make_authority(directory)
    return directory


@pytest.fixture(scope='package', name='chromium')
def running_chromium(authority, tmp_path_factory):
    with chromium.driven(tmp_path_factory.mktemp('chromium') / 'profile', chromium.ONLY_LOOPBACK, authority=authority / 'authority.pem') as driven:
        yield driven


@pytest.fixture(scope='package', name='firefox')
def running_firefox(authority, tmp_path_factory):
    with firefox.driven(tmp_path_factory.mktemp('firefox') / 'profile', authority=authority / 'authority.pem') as driven:
        yield driven


@pytest.fixture(params=['chromium', pytest.param('firefox', marks=pytest.mark.long)])
def browser(request):
    return request.getfixturevalue(request.param)


@pytest.fixture(scope='package')
def installation(authority, tmp_path_factory):
    with Installation(tmp_path_factory.mktemp('nodes'), authority) as installed:
        yield installed


@pytest.fixture
def cluster(browser, installation):
    """The nodes, all running. A test may leave them killed."""
    installation.start_nodes()
    return installation


@pytest.fixture
def way():
    """How pages reach the nodes. A test can replace it with a parameter."""
    return 'direct'


@pytest.fixture
def top():
    """A path that no other test uses."""
    return f'/t{next(numbers)}'


@pytest.fixture
def visit(browser):
    """Returns a function that shows a URL in a new tab."""
    opened = []

    def open_tab(url):
        opened.append(browser.open(url))
        opened[-1].show()
        return opened[-1]

    yield open_tab
    for tab in opened:
        tab.close()


@pytest.fixture
def dashboard(cluster, visit, way, top):
    """Returns a function that shows a page with this body. Its token is that of a user with the name of `top`, who
    may read there."""
    token = cluster.grant(top[1:], {top: 'read'})

    def open_dashboard(body='', site=cluster.site):
        tab = visit(site.publish(pages.dashboard(cluster.addresses(way), token, body)))
        tab.wait('self.client', 30)
        return tab

    return open_dashboard
