# SPDX-License-Identifier: Apache-2.0
"""Types docs/zookeeper-in-compose.md word for word, with the Compose of Debian 12 and of Debian 13. Three programs keep
their sessions: kazoo 2.9 and the Java client run all the time, and kazoo 2.8 is frozen as the page says."""
import json
import pathlib
import re
import select
import subprocess
import time
import uuid

import pytest
import yaml

from harness import debian13
from harness.examples import Shell, examples, execute, page, section
from harness.needs import need
from harness.node import environment
from harness.pace import patience
from harness.wait import wait_until
from .lib import engine
from .lib.reader import blocks

GUIDE = 'docs/zookeeper-in-compose.md'
HERE = pathlib.Path(__file__).parent
PROGRAMS = ('app', 'newer')  # the services with kazoo 2.8, and with kazoo 2.9 and Java
LONG_NAME = '/' + 'n' * 9000  # longer than Curlew's limit for paths
ASK = "exec 3<>/dev/tcp/127.0.0.1/2181; printf srvr >&3; timeout 2 cat <&3"


@pytest.fixture(scope='module')
def zookeeper_image():
    need('docker')
    name = f'curlew-test-zookeeper:{engine.TAG}'
    engine.docker('build', '-q', '--build-arg', f'BASE={engine.base_image()}', '-t', name, str(HERE / 'zookeeper-image'))
    return name


@pytest.fixture(scope='module')
def newer_kazoo(tmp_path_factory):
    """A directory for PYTHONPATH with the kazoo of Debian 13."""
    scratch = tmp_path_factory.mktemp('kazoo')
    debian13.download(scratch, ['python3-kazoo'])
    engine.run('dpkg-deb', '-x', str(next(scratch.glob('*.deb'))), str(scratch / 'files'))
    return scratch / 'files/usr/lib/python3/dist-packages'


@pytest.fixture(params=['installed', 'debian13'])
def compose(request):
    """The command that `docker compose` stands for."""
    need('docker')
    if request.param == 'installed':
        return ' '.join(engine.compose_command())
    unpacked = engine.SOURCE / 'build/compose'
    if reason := debian13.fetch(unpacked, ['docker-compose'], ['usr/bin/docker-compose']):
        pytest.skip(reason)
    return unpacked / 'docker-compose'


def old_file(servers, image, kazoo):
    """The reader's compose.yaml. The first server has anonymous volumes, the second named ones, and the third
    directories of the host."""
    services = {name: {'image': image, 'hostname': name, 'restart': 'always',
                       'healthcheck': {'test': ['CMD', 'bash', '-c', f'test -e /conf/zoo.cfg && {{ {ASK}; }} | grep Mode'], 'interval': '2s', 'retries': 100}}
                for name in servers}
    if len(servers) > 1:
        members = ' '.join(f'server.{number}={name}:2888:3888;2181' for number, name in enumerate(servers, 1))
        for number, name in enumerate(servers, 1):
            services[name]['environment'] = {'ZOO_MY_ID': number, 'ZOO_SERVERS': members}
        services['zoo2']['volumes'] = ['data:/data', 'datalog:/datalog']
        services['zoo3']['volumes'] = ['./data:/data', './datalog:/datalog']
    for name in PROGRAMS:
        services[name] = {'image': image, 'command': 'sleep infinity', 'stop_signal': 'SIGKILL',
                          'volumes': [f'{HERE}/lib/holder.py:/holder.py:ro', f'{kazoo}:/kazoo:ro'],
                          'depends_on': {server: {'condition': 'service_healthy'} for server in servers}}
    services['newer']['environment'] = {'PYTHONPATH': '/kazoo'}
    return {'services': services, 'volumes': {'data': None, 'datalog': None}}


def new_file(old, title, image):
    """Step 1 of the page."""
    (text, _), = examples(section(page(GUIDE), title), 'yaml')
    shown = yaml.safe_load(text.replace('image: curlew\n', f'image: {image}\n'))
    return {key: {**old[key], **shown[key]} for key in old}


class Holder:
    """Runs lib/holder.py in a container, with its own subtree."""

    def __init__(self, container, hosts):
        self.process = subprocess.Popen(['docker', 'exec', '-i', container, 'python3', '/holder.py', hosts],
                                        stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)
        wait_until(lambda: self.write('start')['queue'] == ['holder', 'rival'], 90, 'one client has the lock and one waits')
        self.owner, self.written = self.write('start')['owner'], ['start']

    def write(self, name):
        print(name, file=self.process.stdin, flush=True)
        assert select.select([self.process.stdout], [], [], patience(90))[0], f'{name} is not written'
        return json.loads(self.process.stdout.readline())

    def check(self, moment):
        """Checks that the session still holds the lock, and that no acknowledged write is missing."""
        self.written = sorted([*self.written, moment])
        assert self.write(moment) == {'lost': False, 'missing': [], 'queue': ['holder', 'rival'], 'owner': self.owner, 'written': self.written}


class Site:
    """A project in Compose, and the shell of its operator."""

    def __init__(self, compose, servers, directory):
        self.name, self.servers, self.directory = f'curlewtest{uuid.uuid4().hex[:8]}', servers, directory
        # A single ZooKeeper 3.8.0 may never answer a client that connects during its start. A client waits for the
        # session timeout divided by the number of addresses, so it gets three.
        self.hosts = ','.join(f'{name}:2181' for name in (servers * 3)[:3])
        self.processes, self.volumes = [], set()
        self.shell = Shell(directory, environment(COMPOSE_PROJECT_NAME=self.name), deadline_s=patience(200))
        self.type(f'docker() {{ if [ "$1" = compose ]; then command {compose} "${{@:2}}"; else command docker "$@"; fi; }}')

    def type(self, command, expected=None):
        """Redirects standard input, so that Compose does not read the commands that follow."""
        execute(self.shell, [(command, expected)], lambda text: '{\n%s\n} </dev/null' % text)

    def container(self, service):
        return engine.docker('ps', '-aq', '--filter', f'label=com.docker.compose.project={self.name}',
                             '--filter', f'label=com.docker.compose.service={service}')

    def inspect(self, services):
        return [engine.inspect(self.container(service)) for service in services]

    def starts(self, services):
        return [(found['Id'], found['State']['StartedAt']) for found in self.inspect(services)]

    def addresses(self):
        return {found['NetworkSettings']['Networks'][f'{self.name}_default']['IPAddress'] for found in self.inspect(self.servers)}

    def start(self, image):
        """Leaves free addresses below those of the servers, as containers do that have ended."""
        self.type('docker compose up --no-start')
        self.volumes = {mount['Name'] for found in self.inspect([*self.servers, *PROGRAMS]) for mount in found['Mounts'] if 'Name' in mount}
        early = [engine.docker('run', '-d', '--network', f'{self.name}_default', image, 'sleep', 'infinity') for _ in self.servers]
        try:
            self.type('docker compose up -d')
        finally:
            engine.docker('rm', '-f', '-v', *early)

    def request(self, method, path):
        """Sends one request in a new session, and returns the result as text."""
        return engine.docker('exec', self.container('newer'), 'python3', '-c', f'''from kazoo.client import KazooClient
client = KazooClient('{self.hosts}'); client.start(60); print(client.retry(client.{method}, '{path}')); client.stop()''')

    def hold(self, service):
        self.request('ensure_path', f'/{service}')
        holder = Holder(self.container(service), f'{self.hosts}/{service}')
        self.processes.append(holder.process)
        return holder

    def start_java(self):
        """Returns a function that writes the client's ephemeral znode, which exists only while its session does."""
        java = subprocess.Popen(['docker', 'exec', '-i', self.container('newer'), 'java', '-cp', '/usr/share/java/zookeeper.jar',
                                 'org.apache.zookeeper.ZooKeeperMain', '-timeout', '18000', '-server', self.hosts],
                                stdin=subprocess.PIPE, stdout=subprocess.DEVNULL, text=True)
        self.processes.append(java)

        def write(command, value):
            print(f'{command} /java {value}', file=java.stdin, flush=True)
            return self.request('exists', '/java') != 'None' and value in self.request('get', '/java')

        wait_until(lambda: write('create -e', 'first'), 90, 'the Java client has its znode')
        return lambda value: wait_until(lambda: write('set', value), 90, 'the Java client writes in its session')

    def close(self):
        self.shell.run('{ docker rm -f -v $idle; docker compose unpause app; docker compose down -v -t 1; } </dev/null')
        engine.docker('volume', 'rm', *self.volumes, *engine.docker('volume', 'ls', '-q', '--filter', f'name={self.name}').split(), check=False)
        self.shell.close()
        for process in self.processes:
            process.kill()
            process.communicate()


@pytest.fixture
def site(servers, compose, image, zookeeper_image, newer_kazoo, tmp_path):
    old = old_file(servers, zookeeper_image, newer_kazoo)
    new = new_file(old, '1. Write the new file' if len(servers) == 1 else 'Three servers', image)
    for name, content in ('compose.yaml', old), ('compose.new.yaml', new):
        (tmp_path / name).write_text(json.dumps(content), encoding='utf-8')
    made = Site(compose, servers, tmp_path)
    try:
        made.start(zookeeper_image)
        yield made
    finally:
        made.close()


def switch(site, expected):
    freeze, thaw = re.findall('`(docker compose (?:un)?pause app)`', page(GUIDE))
    (command, _), = blocks(GUIDE, '4. Switch')
    site.type(freeze)
    began = time.monotonic()
    site.type(command, expected)
    print(f'the block took {time.monotonic() - began:.1f} s')
    site.type(thaw)


def check_the_way_back(site, holders):
    """Creates a znode that Curlew cannot store. ZooKeeper must serve again, and the file must stay."""
    site.request('create', LONG_NAME)
    switch(site, None)
    assert 'cannot be kept' in site.shell.stderr() and (site.directory / 'compose.new.yaml').exists()
    for holder in holders:
        holder.check('refused')
    site.request('delete', LONG_NAME)


def check_later_commands(site, holders):
    """A plain `up` replaces nothing, the old volumes are still there, and new volumes do not become a cluster."""
    before = site.starts([*site.servers, *PROGRAMS])
    site.type('docker compose up -d')
    assert site.starts([*site.servers, *PROGRAMS]) == before
    for holder in holders:
        holder.check('up')
    assert site.volumes <= set(engine.docker('volume', 'ls', '-q').split())

    site.type('docker compose down && docker compose up -d && as_root ls /app/app/written', ['...', 'switched...', '...'])
    site.type('docker compose down -v && docker compose up -d $servers')
    for server in site.servers:
        wait_until(lambda: 'create-cluster is never' in engine.logs(site.container(server)), 30, f'{server} creates no cluster')


@pytest.mark.long
@pytest.mark.parametrize('servers', [['zookeeper'], ['zoo1', 'zoo2', 'zoo3']], ids=['one', 'three'])
def test_programs_keep_their_sessions_and_writes(site, servers):
    name_one, prepare, fill, (_, adopted), check, name_three = blocks(GUIDE)
    holders, programs = [site.hold(service) for service in PROGRAMS], site.starts(PROGRAMS)
    addresses = site.addresses()
    site.type(*(name_one if len(servers) == 1 else name_three))
    site.type(*prepare)
    site.type(*fill)
    check_the_way_back(site, holders)

    write_in_java = site.start_java()
    switch(site, adopted)
    site.type(*check)
    assert site.addresses() == addresses and site.starts(PROGRAMS) == programs
    for holder in holders:
        holder.check('switched')
    write_in_java('second')
    check_later_commands(site, holders)
