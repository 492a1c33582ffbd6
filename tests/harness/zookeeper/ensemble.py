# SPDX-License-Identifier: Apache-2.0
"""Runs real ZooKeeper servers from Debian's packages, for comparison with Curlew. They need Java.

A `version` parameter is one of VERSIONS, or None for the installed package. If the installed package is not 3.9,
that version is unpacked from Debian 13 into build/zookeeper-3.9 on first use."""
import contextlib
import functools
import pathlib
import random
import shutil
import socket
import subprocess

from harness import debian13
from harness.wait import wait_until

VERSIONS = ('3.8', '3.9')
JAR = pathlib.Path('/usr/share/java/zookeeper.jar')
UNPACKED = pathlib.Path(__file__).resolve().parents[3] / 'build' / 'zookeeper-3.9'
# Packages and their jars, in the order of the class path. zookeeper.jar is last, because it refers to the installed jars.
JARS_39 = {
    'libslf4j-java': ['slf4j-api'], 'libcommons-cli-java': ['commons-cli'], 'libcommons-io-java': ['commons-io'],
    'libdropwizard-metrics-java': ['metrics-core'], 'libsnappy-java': ['snappy-java'], 'libservlet-api-java': ['servlet-api'],
    'libjackson2-annotations-java': ['jackson-annotations'], 'libjackson2-core-java': ['jackson-core'],
    'libjackson2-databind-java': ['jackson-databind'],
    'libjetty9-java': [f'jetty9-{part}' for part in ('util', 'io', 'http', 'server', 'security', 'servlet')],
    'libnetty-java': [f'netty-{part}' for part in ('common', 'buffer', 'resolver', 'transport', 'codec', 'handler')],
    'libzookeeper-java': ['zookeeper-jute', 'zookeeper'],
}
TLS_JARS = ('netty-resolver', 'netty-codec', 'netty-transport-native-unix-common')  # the installed zookeeper.jar does not refer to them
START_DEADLINE_S = 60
QUICK = ('-Xmx512m', '-XX:+UseSerialGC', '-XX:TieredStopAtLevel=1')  # options that make Java start fast
SETTINGS = {
    'tickTime': 2000, 'initLimit': 10, 'syncLimit': 5, 'maxClientCnxns': 0, 'admin.enableServer': 'false',
    '4lw.commands.whitelist': '*',
    'extendedTypesEnabled': 'true',  # enables TTL znodes
}


def installed():
    """Returns the version of the installed package, such as '3.8', or None."""
    return next((version for version in VERSIONS if any(JAR.parent.glob(f'zookeeper-{version}.*.jar'))), None)


@functools.cache
def fetch_39():
    return debian13.fetch(UNPACKED, JARS_39, [f'usr/share/java/{name}.jar' for name in sum(JARS_39.values(), [])])


def missing(version=None):
    """Returns the reason why this version cannot run here, or None if it can."""
    if shutil.which('java') is None:
        return 'there is no Java'
    if version in (None, installed()):
        return None if JAR.exists() else "Debian's package zookeeper is not installed"
    return fetch_39() if version == '3.9' else f"ZooKeeper {version} is not installed; Debian 12's package zookeeper has 3.8"


def class_path(version=None):
    """Returns the `java -cp` argument for the server and the client of this version."""
    if missing(version):
        raise RuntimeError(missing(version))
    if version in (None, installed()):
        return ':'.join(map(str, [JAR, *(JAR.with_name(f'{name}.jar') for name in TLS_JARS)]))
    return ':'.join(f'{UNPACKED}/{name}.jar' for name in sum(JARS_39.values(), []))


# Tests adopt the ensembles of tests/zookeeper/old_files, which fails while one of their election ports is open.
OLD_ELECTION_PORTS = {24078, 24079, 24080, 26997, 26998, 26999}
PORT_BLOCK = 10  # ports per reservation
reservations = []


def free_ports(count):
    """Returns consecutive free ports. They are below the ephemeral range, so the kernel does not hand them out
    before the server binds them. Until this process ends, no other test gets them from this function, even while their
    server is down."""
    while True:
        first = random.SystemRandom().randrange(20000, 32000, PORT_BLOCK)
        if OLD_ELECTION_PORTS.intersection(range(first, first + count)):
            continue
        with contextlib.suppress(OSError), contextlib.ExitStack() as held:
            for block in range(first, first + count, PORT_BLOCK):
                held.enter_context(socket.socket(socket.AF_UNIX)).bind(f'\0curlew-test-ports-{block}')
            for port in range(first, first + count):
                socket.create_server(('127.0.0.1', port)).close()
            reservations.append(held.pop_all())
            return list(range(first, first + count))


def state(port, host='127.0.0.1'):
    """Returns `standalone`, `leader` or `follower`, or None if the server is not serving."""
    try:
        with socket.create_connection((host, port), timeout=5) as connection:
            connection.sendall(b'srvr')
            answer = connection.makefile().read()
    except OSError:
        return None
    return answer.partition('Mode: ')[2].partition('\n')[0] or None


class ZooKeeper:
    """One server. The settings are those of zoo.cfg."""

    def __init__(self, directory, port=None, number=1, options=(), version=None, **settings):
        self.directory = pathlib.Path(directory)
        self.port = port or free_ports(1)[0]
        self.options = options
        self.version = version or installed()
        self.class_path = class_path(version)
        self.process = None
        data = self.directory / 'data'
        data.mkdir(parents=True, exist_ok=True)
        (data / 'myid').write_text(str(number))
        lines = {**SETTINGS, 'dataDir': data, 'clientPort': self.port, 'clientPortAddress': '127.0.0.1', **settings}
        self.host = lines['clientPortAddress']
        (self.directory / 'zoo.cfg').write_text(''.join(f'{name}={value}\n' for name, value in lines.items()))

    def spawn(self):
        with open(self.directory / 'log', 'wb') as log:
            self.process = subprocess.Popen(
                ['java', *self.options, '-cp', self.class_path, 'org.apache.zookeeper.server.quorum.QuorumPeerMain',
                 str(self.directory / 'zoo.cfg')], stdin=subprocess.DEVNULL, stdout=log, stderr=log)

    def wait(self):
        """Waits until the server is serving."""
        try:
            wait_until(lambda: self.process.poll() is not None or state(self.port, self.host), START_DEADLINE_S, every_s=0.05)
            assert self.process.poll() is None
        except AssertionError:
            self.stop()
            raise RuntimeError(f'ZooKeeper does not start:\n{(self.directory / "log").read_text(errors="replace")}') from None

    def start(self):
        self.spawn()
        self.wait()
        return self

    def stop(self):
        self.process.kill()
        self.process.wait()


def quick(directory, version=None, **settings):
    """Returns a server for tests, not yet started. It starts fast and does not sync its log."""
    return ZooKeeper(directory, options=QUICK, version=version, forceSync='no', preAllocSize=1024, **settings)


def ensemble(directory, count, version=None, options=('-Xmx1000m',), numbers=None, **settings):
    """Starts `count` servers and returns them once they are serving. Their `numbers` default to 1, 2, and so on."""
    ports = free_ports(3 * count)
    numbers = numbers or range(1, count + 1)
    for i, number in enumerate(numbers):
        settings[f'server.{number}'] = f'127.0.0.1:{ports[i]}:{ports[count + i]}'
    servers = [ZooKeeper(f'{directory}/zookeeper{number}', ports[2 * count + i], number, options, version, **settings)
               for i, number in enumerate(numbers)]
    for server in servers:
        server.spawn()
    try:
        for server in servers:
            server.wait()
    except RuntimeError:
        for server in servers:
            server.stop()
        raise
    return servers
