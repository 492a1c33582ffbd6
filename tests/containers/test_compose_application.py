# SPDX-License-Identifier: Apache-2.0
"""examples/app does what docs/compose.md says, from its first start to an upgrade of the cluster. One test has all steps,
because each cluster and each call of Compose costs seconds."""
import concurrent.futures
import contextlib
import http.client
import shutil
import subprocess
import threading

import pytest

from harness.pace import patience
from harness.wait import wait_until
from .lib import engine
from .lib.project import DEADLINE_S, NODES

LOCK_LOST = 123


class Application:
    """A copy of examples/app in the site's checkout, with the site's names and address. The replicas have a second network."""

    def __init__(self, site):
        self.site, self.name = site, f'{site.project.name}app'
        folder = shutil.copytree(engine.SOURCE / 'examples/app', site.checkout / 'examples/app')
        (folder / '.env').write_text(f'COMPOSE_PROJECT_NAME={self.name}\n')
        text = site.on_project((folder / 'compose.yaml').read_text()) + '  database: {internal: true}\n'
        (folder / 'compose.yaml').write_text(text.replace('  app:\n', '  app:\n    networks: [database, default]\n'))
        text = (folder / 'Dockerfile').read_text().replace('debian:bookworm-slim', engine.base_image())
        (folder / 'Dockerfile').write_text(text.replace('--from=curlew', f'--from={site.project.image}'))

    def containers(self, service=None):
        return engine.docker('ps', '-aq', '--filter', f'label=com.docker.compose.project={self.name}',
                             '--filter', 'label=com.docker.compose.service' + (f'={service}' if service else '')).split()

    def get(self):
        """Returns the text that nginx serves, or the status or error."""
        try:
            with contextlib.closing(http.client.HTTPConnection(self.site.project.address, 8080, timeout=patience(10))) as connection:
                connection.request('GET', '/')
                reply = connection.getresponse()
                return reply.read().decode().strip() if reply.status == 200 else reply.status
        except OSError as error:
            return repr(error)

    def is_served_by(self, replicas, greeting):
        """Waits until nginx lists exactly these replicas, and each of them answers."""
        nginx, = self.containers('nginx')
        network = self.site.project.network()
        addresses = {engine.inspect(each)['NetworkSettings']['Networks'][network]['IPAddress'] + ':8000' for each in replicas}

        def listed():
            return set(engine.docker('exec', nginx, 'cut', '-d', ' ', '-f', '2', '/etc/nginx/members.conf', check=False).split())

        def logs():
            return '\n'.join(engine.logs(each)[-2000:] for each in self.containers())

        wait_until(lambda: listed() == addresses, DEADLINE_S, f'nginx lists {addresses}', logs, every_s=0.2)
        wait_until(lambda: {self.get() for _ in range(4)} == {f'{greeting} from {each}' for each in replicas}, DEADLINE_S, 'all answer', logs, every_s=0.2)

    @contextlib.contextmanager
    def serving(self):
        """No request to nginx fails during the block, and no node serves a client without TLS."""
        over = threading.Event()

        def ask():
            while not over.wait(0.1):
                assert ' from ' in str(text := self.get()), text
                for reply in filter(None, (self.site.project.ask(node, '/v1/znodes/colour') for node in NODES)):
                    assert reply.json['type'].endswith('tls-required')

        with concurrent.futures.ThreadPoolExecutor(1) as pool:
            asking = pool.submit(ask)
            try:
                yield
            finally:
                over.set()
            asking.result()

    def close(self):
        """Keeps the images under names that the next run replaces, so that it need not install their packages."""
        for container in self.containers():
            engine.docker('rm', '-f', container)
        engine.docker('network', 'rm', f'{self.name}_database', check=False)
        for image in engine.docker('image', 'ls', '--format', '{{.Repository}}', f'{self.name}*').split():
            kept = f'curlew-test-example-{image[len(self.name) + 1:]}:{engine.TAG}'
            engine.docker('image', 'rm', kept, check=False)
            engine.docker('tag', image, kept)
            engine.docker('image', 'rm', image)


@pytest.fixture
def app(site):
    made = Application(site)
    yield made
    made.close()


def start_and_change_a_setting(site, app):
    site.type('(cd ../examples/app && docker compose up -d --build nginx)')
    wait_until(lambda: app.get() == 502, DEADLINE_S, 'nginx runs without a member', every_s=0.2)
    site.follow('Run an application')
    app.is_served_by(app.containers('app'), 'Hello')
    site.follow('Change a setting')
    app.is_served_by(app.containers('app'), 'Welcome')


def add_tls(site, app):
    site.run('umask 077')  # a secret with this mode is closed to the container's user
    site.follow('TLS', 'An application with TLS')
    tokens = {file: file.read_text() for file in site.home.glob('curlew-prod/*.token')}
    site.run('add_user app /app=read /web=write /jobs=write')
    assert len(tokens) == 4 and all(text.strip() and file.read_text() == text for file, text in tokens.items())
    app.is_served_by(app.containers('app'), 'Welcome')


def lose_the_lock_of_a_job(site, app):
    site.follow('Run a job under a lock')
    (line, _), = site.blocks('Run a job under a lock')

    def works():
        return any('sleep 600' in engine.docker('top', each) for each in app.containers('app'))

    with subprocess.Popen(['sh', '-c', line.replace('./job', './job 600')], cwd=site.checkout / 'docker', env=site.environ,
                          stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL) as job:
        try:
            wait_until(works, DEADLINE_S, 'the job works', every_s=0.2)
            site.curlew('rm -r /jobs/x')
            assert job.wait(patience(DEADLINE_S)) == LOCK_LOST and not works()
        finally:
            job.kill()


def kill_a_node_and_a_member(site, app):
    killed, other = app.containers('app')
    node = site.project.container(1)  # the first in CURLEW_URL
    engine.docker('kill', node, killed)
    app.is_served_by([other], 'Welcome')
    engine.docker('start', killed)
    app.is_served_by([killed, other], 'Welcome')
    engine.docker('start', node)
    wait_until(lambda: 'All is well' in engine.docker('exec', node, 'curlew', 'status', check=False), DEADLINE_S, 'the node is back', every_s=0.5)


def upgrade_from_a_fresh_folder(site, app):
    site.checkout.rename(site.checkout.with_name('curlew-old'))
    shutil.copytree(engine.SOURCE / 'docker', site.checkout.with_name('curlew-new') / 'docker')
    site.adapt(site.checkout.with_name('curlew-new'))
    site.type('cd -P ../../curlew-new/docker')
    site.run('cd -P ../../curlew-new/docker')
    copy, build, loop = site.blocks('Upgrade the containers')
    before = [site.project.container(node) for node in NODES]

    # The loop stops by itself, because the volumes of older releases lack the file needs-tls.
    assert 'n1 would lose its TLS' in site.refused(loop[0])
    assert [site.project.container(node) for node in NODES] == before

    # Without that check the node refuses to start, and the loop ends.
    site.refused(loop[0].replace('docker compose config', 'echo /key/cluster.key'))
    wait_until(lambda: 'has run with a cluster key' in site.project.log(1), DEADLINE_S, 'n1 refuses', every_s=0.2)
    assert [site.project.container(node) for node in (2, 3)] == before[1:]

    site.run(*copy)
    site.run(*build)
    site.run('docker compose up -d --no-deps n1')
    wait_until(lambda: 'All is well' in site.curlew('status || true'), DEADLINE_S, 'n1 is back')
    site.run(*loop)
    assert not {site.project.container(node) for node in NODES} & set(before)
    for node in NODES:
        url = f'https://127.0.0.1:{site.project.port(node)}/v1/znodes/colour'
        assert site.output(f"curl -s -o /dev/null -w '%{{http_code}}' --cacert ~/curlew-prod/prod.pem {url}") == '401'
    app.is_served_by(app.containers('app'), 'Welcome')


def end_the_processes_of_nginx(app):
    nginx, = app.containers('nginx')
    for restarts, program in enumerate(['nginx', 'curlew'], 1):
        engine.docker('exec', nginx, 'sh', '-c', f'for p in $(cat /proc/1/task/1/children); do ! grep -qx {program} /proc/$p/comm || kill -9 $p; done',
                      check=False)
        wait_until(lambda: engine.inspect(nginx)['RestartCount'] == restarts, DEADLINE_S, f'the container ends with {program}', every_s=0.2)
        wait_until(lambda: 'curlew watch' in engine.docker('top', nginx, check=False), DEADLINE_S, 'it runs again', every_s=0.2)
    engine.docker('stop', *app.containers())
    assert [engine.inspect(each)['State']['ExitCode'] for each in (nginx, *app.containers('app'))] == [0, 143, 143]


@pytest.mark.parametrize('site', ['installed', pytest.param('current', marks=pytest.mark.long)], indirect=True)
def test_the_application_serves_through_changes_faults_and_an_upgrade(site, app):
    start_and_change_a_setting(site, app)
    add_tls(site, app)
    lose_the_lock_of_a_job(site, app)
    kill_a_node_and_a_member(site, app)
    with app.serving():
        upgrade_from_a_fresh_folder(site, app)
    end_the_processes_of_nginx(app)
