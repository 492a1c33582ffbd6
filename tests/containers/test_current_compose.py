# SPDX-License-Identifier: Apache-2.0
"""Where `docker compose` gets the image of docker/compose.yaml. Debian 12's docker-compose has other rules."""
import http.server
import shutil
import subprocess
import threading

import pytest

from harness.examples import examples, page, section
from harness.node import environment
from .lib import engine
from .lib.project import FILE, Project, current_compose


class EmptyRegistry(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        self.server.asked.append(self.path)
        self.send_error(404)

    do_HEAD = do_GET


@pytest.fixture
def registry():
    with http.server.ThreadingHTTPServer(('127.0.0.1', 0), EmptyRegistry) as server:
        server.asked = []
        threading.Thread(target=server.serve_forever).start()
        yield server
        server.shutdown()


@pytest.fixture
def project(image, registry, tmp_path):
    """A short Dockerfile stands in for the real one, whose base image needs a registry."""
    (tmp_path / 'docker').mkdir()
    (tmp_path / 'docker/Dockerfile').write_text(f'FROM {image}\nLABEL built=again\n', encoding='utf-8')
    made = Project(f'127.0.0.1:{registry.server_port}/curlew', shutil.copy(FILE, tmp_path / 'docker'))
    yield made
    engine.docker('image', 'rm', made.image, check=False)


@pytest.fixture
def compose(project, tmp_path):
    """Runs a line that begins with `docker compose`, and returns all its output."""
    command = current_compose()

    def run(line):
        done = subprocess.run([*command, '-p', project.name, *line.split()[2:]], cwd=tmp_path, text=True, check=False, timeout=engine.TIMEOUT_S,
                              stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                              env=environment(CURLEW_IMAGE=project.image, CURLEW_ADDRESS=project.address, DOCKER_BUILDKIT='0'))
        assert done.returncode == 0, done.stdout
        return done.stdout

    yield run
    run('docker compose -f docker/compose.yaml down -v')


def test_the_line_of_the_readme_asks_no_registry_and_prints_no_error(compose, project, registry):
    (commands, _), = examples(section(page('README.md'), 'In containers'))
    printed = compose(commands.splitlines()[0])
    assert 'error' not in printed.lower() and not registry.asked, printed
    assert project.client(1).put('/colour', 'blue').status == 201 and project.client(3).data('/colour') == b'blue'


@pytest.mark.parametrize('subcommand', ['up --no-start', 'pull --ignore-pull-failures'])
def test_without_build_the_registry_of_the_image_is_asked(compose, registry, subcommand):
    compose(f'docker compose -f docker/compose.yaml {subcommand}')
    assert '/v2/curlew/manifests/latest' in registry.asked
