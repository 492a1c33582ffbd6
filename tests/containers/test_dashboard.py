# SPDX-License-Identifier: Apache-2.0
"""The Compose profile `dashboard` does what examples/README.md says. Debian's Node 18 stands in for the image from the
registry."""
import contextlib
import http.client

import pytest

from harness.browsers import chromium
from harness.examples import examples, page
from harness.wait import wait_until
from .lib import engine
from .lib.project import Project

COMPOSE = 'docker compose -f docker/compose.yaml '
DOCKERFILE = '''FROM {}
RUN apt-get update -qq && apt-get install -qq -y --no-install-recommends nodejs >/dev/null && rm -rf /var/lib/apt/lists/*
'''
GONE = '[...document.querySelectorAll("#workers .bad b, #nodes .bad b")].map(b => b.textContent).join()'
WORKS = ('document.body.dataset.state === "live" && document.querySelectorAll("#workers li").length === 3 && '
         'document.querySelector("curlew-value").textContent === "Hello from " + document.getElementById("leader").textContent')


@pytest.fixture
def project(image, tmp_path, monkeypatch):
    (tmp_path / 'node').mkdir()
    (tmp_path / 'node/Dockerfile').write_text(DOCKERFILE.format(engine.base_image()), encoding='utf-8')
    engine.docker('build', '-q', '-t', 'curlew-test-node', str(tmp_path / 'node'))
    monkeypatch.setenv('CURLEW_EXAMPLE_IMAGE', 'curlew-test-node')
    made = Project(image)
    yield made
    made.compose('--profile', 'dashboard', 'down', '-v')


def is_served(project):
    try:
        with contextlib.closing(http.client.HTTPConnection(project.address, 2180, timeout=5)) as connection:
            connection.request('GET', '/')
            return connection.getresponse().status == 200
    except OSError:
        return False


def test_the_page_shows_a_killed_worker_and_node(project, tmp_path):
    up, kill, start, down = [command.removeprefix(COMPOSE).removesuffix(' --build --wait').split() for command, _ in examples(page('examples/README.md'))]
    project.compose(*up)
    wait_until(lambda: is_served(project), 60, 'the page is served')
    with chromium.driven(tmp_path / 'profile', chromium.ONLY_LOOPBACK) as browser:
        tab = browser.open(f'http://{project.address}:2180/')
        tab.wait(f'{WORKS} && {GONE} === ""', 60)
        project.compose(*kill)
        tab.wait(f'{WORKS} && {GONE} === "worker-1,n1"', 60)
        project.compose(*start)
        tab.wait(f'{WORKS} && {GONE} === ""', 60)
        assert tab.complaints == []
    project.check_logs()
    project.compose(*down)
    assert engine.docker('ps', '-a', '-q', '--filter', f'label=com.docker.compose.project={project.name}') == ''
