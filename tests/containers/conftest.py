# SPDX-License-Identifier: Apache-2.0
"""Fixtures of the container tests. Everything that they create has unique names and addresses. It is removed
afterwards, except for images that the next run can use."""
import uuid

import pytest

from harness.loopback import loopback_address
from harness.needs import need
from harness.wait import wait_until
from .lib import engine
from .lib.compose_site import Site
from .lib.kubernetes import Kubernetes
from .lib.namespace import Namespace
from .lib.project import Project, current_compose

built = []


def pytest_itemcollected(item):
    """Runs all these tests in one process, so that they share one image."""
    item.add_marker(pytest.mark.xdist_group('containers'))


@pytest.fixture(scope='package')
def image():
    """The image of this checkout."""
    need('docker')
    made = engine.Image()
    built.append(made)
    yield made.name
    made.remove_outdated()


@pytest.fixture(scope='package')
def packages():
    """The Debian packages of the client and the server."""
    need('docker')
    engine.run(str(engine.SOURCE / 'dev'), 'package')
    return [package for name in ('curlew', 'curlewd') for package in (engine.SOURCE / 'build/packages').glob(f'{name}_*.deb')]


def pytest_runtest_teardown(item):
    """Only a test's report travels from a worker to the process that prints the summary."""
    while built:
        item.user_properties.append(('image', str(built.pop())))


def pytest_terminal_summary(terminalreporter):
    for report in terminalreporter.stats.get('', ()):
        if line := dict(getattr(report, 'user_properties', ())).get('image'):
            terminalreporter.write_line(line)


@pytest.fixture(scope='package')
def running(image):
    made = Project(image)
    yield made
    made.close()


@pytest.fixture
def cluster(running):
    """Three ready nodes. All tests share them, so each test must leave them usable."""
    running.up()
    running.wait_ready()
    yield running
    running.check_logs()


@pytest.fixture
def site(image, tmp_path, request):
    """A reader of docs/compose.md who has started the cluster. The parameter `current` chooses a current Compose."""
    made = Site(image, tmp_path, current_compose() if getattr(request, 'param', '') == 'current' else engine.compose_command())
    try:
        made.run(*made.blocks('Start a cluster')[0])
        made.type('cd docker')
        yield made
    finally:
        made.close()


@pytest.fixture(scope='package')
def kubernetes(image, tmp_path_factory):
    """Four machines. All tests share them, so each test must leave them usable."""
    need('root', 'go client', 'git clone')
    made = Kubernetes(tmp_path_factory.mktemp('kubernetes'))
    try:
        made.start(image)
        yield made
    finally:
        made.close()


@pytest.fixture
def namespace(kubernetes, tmp_path):
    """A reader of docs/kubernetes.md, with an empty namespace."""
    made = Namespace(kubernetes, tmp_path)
    yield made
    made.close()


class Single:
    """Standalone containers with their own volumes."""

    def __init__(self, image):
        self.image, self.containers, self.volumes = image, [], []

    def volume(self):
        self.volumes.append(f'curlewtest{uuid.uuid4().hex[:8]}')
        return self.volumes[-1]

    def publish(self, *arguments):
        """Starts a container that is published only to this machine. Returns its id and address."""
        address = loopback_address()
        return self.run('-p', f'{address}:2181:2181', '-e', f'CURLEW_PUBLISHED={address}:2181', *arguments), address

    def run(self, *arguments):
        """Starts a container and returns its id."""
        self.containers.append(engine.docker('run', '-d', *arguments, self.image))
        return self.containers[-1]

    def ended(self, container):
        """Waits until the container exits by itself, and returns its exit status and log."""
        wait_until(lambda: not engine.inspect(container)['State']['Running'], 20, 'the container has ended')
        return engine.inspect(container)['State']['ExitCode'], engine.logs(container)

    def healthy(self, container):
        wait_until(lambda: engine.inspect(container)['State']['Health']['Status'] == 'healthy', 20,
                   f'the container is healthy; log:\n{engine.logs(container)}')

    def close(self):
        for container in self.containers:
            engine.docker('rm', '-f', '-v', container, check=False)
        for volume in self.volumes:
            engine.docker('volume', 'rm', '-f', volume, check=False)


@pytest.fixture
def single(image):
    made = Single(image)
    yield made
    made.close()
