# SPDX-License-Identifier: Apache-2.0
"""Compares the four-letter commands and /commands with real ZooKeepers: the names and order of lines, and the JSON
members."""
import pytest

from harness.needs import need
from harness.wait import wait_until
from harness.zookeeper import ensemble
from .monitors import command, datadog_mntr, datadog_stat, mntr, word, zabbix

pytestmark = pytest.mark.optimised
# Debian's zookeeper.jar omits these from its class path, but its AdminServer needs them.
SERVLETS = '-Xbootclasspath/a:/usr/share/java/servlet-api.jar:/usr/share/java/jetty9-util-ajax.jar'
MOVED = ('zk_looking_count', 'zk_snap_count')  # 3.8 and 3.9 print them at different positions
COMMANDS = 'monitor mntr server_stats srvr stats stat connections cons configuration conf environment envi is_read_only isro leader lead ruok'.split()


@pytest.fixture(scope='module', params=ensemble.VERSIONS)
def real(request, module_path):
    """Maps each mode to a ZooKeeper in that mode. Its `admin` attribute is the port of its AdminServer."""
    need(f'zookeeper {request.param}')
    ports = iter(ensemble.free_ports(13))
    peers = {f'server.{number}': f'127.0.0.1:{next(ports)}:{next(ports)}' for number in (1, 2, 3)}
    servers = []
    for number, settings in (1, peers), (2, peers), (4, {}):  # two of three are a majority
        admin = next(ports)
        settings = {**settings, 'admin.enableServer': 'true', 'admin.serverAddress': '127.0.0.1', 'admin.serverPort': admin}
        servers.append(ensemble.ZooKeeper(module_path / f'{request.param}-{number}', next(ports), number,
                                          ('-Xmx200m', '-XX:+UseSerialGC', '-XX:TieredStopAtLevel=1', SERVLETS), request.param, **settings))
        servers[-1].admin = admin
        servers[-1].spawn()
    try:
        for server in servers:
            server.wait()
        yield {ensemble.state(server.port): server for server in servers}
    finally:
        for server in servers:
            server.stop()


@pytest.fixture(params=['standalone', 'leader', 'follower'])
def pair(request, real, daemon, three):
    """Curlew and ZooKeeper in the same mode."""
    mode = request.param
    ours = wait_until(lambda: next((node for node in (daemon, *three.nodes.values()) if mntr(node).get('server_state') == mode), None))
    return ours, real[mode]


def names(text, separator):
    return [line.partition(separator)[0] for line in text.splitlines() if not line.startswith(' /')]  # without the clients


def test_lines_have_zookeepers_names_and_order(pair):
    for letters in 'srvr', 'stat':
        ours, theirs = (names(word(server, letters), ':') for server in pair)
        assert ours == theirs
    for letters, separator in ('mntr', '\t'), ('conf', '='), ('envi', '='):
        ours, theirs = (names(word(server, letters), separator) for server in pair)
        assert set(ours) <= set(theirs)
        ordered = [name for name in ours if name not in MOVED]
        assert ordered == [name for name in theirs if name in ordered]
    for letters in 'ruok', 'isro':
        assert word(pair[0], letters) == word(pair[1], letters)


def kinds(document):
    """Returns the type of each member, including those in `server_stats`."""
    return {**{name: type(value) for name, value in document.items()},
            **{f'.{name}': type(value) for name, value in document.get('server_stats', {}).items()}}


def test_commands_have_zookeepers_members_and_types(pair):
    node, judge = pair
    for name in COMMANDS:
        ours, theirs = command(node.port, name, node.host), command(judge.admin, name)
        if not name.startswith('lead') or 'is_leader' in theirs:  # a standalone ZooKeeper has no answer
            assert kinds(ours).items() <= kinds(theirs).items(), name
            assert ours['command'] == theirs['command']


def test_monitoring_tools_read_curlew_like_zookeeper(pair):
    node, judge = pair
    assert datadog_stat(word(node, 'stat'))['mode'] == datadog_stat(word(judge, 'stat'))['mode']
    assert datadog_mntr(word(node, 'mntr'))['zk_server_state'] == datadog_mntr(word(judge, 'mntr'))['zk_server_state']
    assert zabbix(node.port, node.host).keys() == zabbix(judge.admin).keys()
