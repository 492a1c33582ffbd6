# SPDX-License-Identifier: Apache-2.0
"""The four-letter commands and /commands of one node, as monitoring tools read them."""
import os
import pathlib
import re
import resource
import subprocess

import pytest

from harness.client import Client, expect
from harness.needs import needs
from harness.node import Daemon
from harness.pace import patience
from harness.wait import wait_until
from harness.zookeeper.raw import CLOSE, CREATE, GET, Raw, ask, create, watch
from .monitors import command, datadog_mntr, datadog_stat, mntr, telegraf, word, zabbix

SERVER_SCRIPT = pathlib.Path('/usr/share/zookeeper/bin/zkServer.sh')


@pytest.fixture
def start(tmp_path):
    """Starts a node that no other test has used."""
    started = []

    def make(*options):
        started.append(Daemon(tmp_path / 'data', *options).start())
        return started[-1]

    yield make
    for node in started:
        node.stop()


@pytest.mark.parametrize('parts', [(b'ruok',), (b'ruok\n',), (b'r', b'uo', b'k')])
def test_ruok_is_answered_even_if_sent_in_parts(daemon, parts):
    assert ask(daemon.port, *parts) == 'imok'


def test_kazoo_reads_the_version(daemon, zk):
    assert zk.server_version() == (3, 9, 5)
    assert re.match(r'Zookeeper version: 3\.9\.5-curlew-[\d.]+, built on 20\d\d-\d\d-\d\d \d\d:\d\d UTC\n', word(daemon, 'srvr'))


@pytest.mark.parametrize('access', ['open', 'closed'])
def test_the_tools_get_their_values_without_a_token(start, access):
    node = start('--access', access)
    stat = datadog_stat(word(node, 'stat'))
    assert (stat['version'], stat['mode'], stat['outstanding']) == ('3.9.5', 'standalone', 0)
    text = word(node, 'mntr')
    assert datadog_mntr(text)['zk_znode_count'] == telegraf(text)['znode_count'] == zabbix(node.port)['znode_count'] == stat['nodes'] >= 1
    assert len(datadog_mntr(text)) + 1 == len(telegraf(text)) == len(text.splitlines())
    assert telegraf(text)['avg_latency'] == '0.000'  # never an integer: the type of a field must not change
    assert word(node, 'isro') == 'rw'
    assert word(node, 'conf') == 'minSessionTimeout=4000\nmaxSessionTimeout=40000\nserverId=1\n'
    assert word(node, 'envi').startswith('Environment:\nzookeeper.version=3.9.5-')
    assert word(node, 'cons') == 'cons is not executed because it is not in the whitelist.\n'


@pytest.mark.optimised
@needs('zookeeper', 'zkServer.sh')
def test_zkserver_status_works_on_a_closed_node(start, tmp_path):
    node = start('--access', 'closed')
    (tmp_path / 'zoo.cfg').write_text(f'dataDir={tmp_path}\nclientPort={node.port}\nclientPortAddress=127.0.0.1\n')
    done = subprocess.run([SERVER_SCRIPT, 'status', tmp_path / 'zoo.cfg'], capture_output=True, text=True, timeout=patience(60))
    assert (done.returncode, done.stdout.splitlines()[-1]) == (0, 'Mode: standalone')


def test_values_reflect_client_activity(start):
    node = start()
    before = mntr(node)
    client = Raw(node.port)
    client.hello()
    assert client.ask(CREATE, create('/secret-name', b'x' * 5000, mode=1)).error == 0
    assert client.ask(GET, watch('/secret-name')).error == 0
    after = wait_until(lambda: (values := mntr(node))['watch_count'] == 1 and values)
    grown = {name: after[name] - before[name] for name in after if isinstance(after[name], int)}
    assert [grown[name] for name in ('znode_count', 'ephemerals_count', 'global_sessions', 'packets_received', 'packets_sent')] == [1, 1, 1, 3, 2]
    assert 5000 < grown['bytes_received_count'] < 5200 and grown['approximate_data_size'] > 5000
    assert grown['commit_count'] >= 2 and grown['cnt_fsynctime'] >= 2 and grown['uptime'] >= 0
    assert after['min_latency'] <= float(after['avg_latency']) <= after['max_latency'] + 1 and float(after['avg_latency']) > 0
    assert after['outstanding_requests'] == 0
    stat = datadog_stat(word(node, 'stat'))
    assert (stat['received'], stat['sent'], stat['nodes']) == (3, 2, after['znode_count'])
    assert not re.search(r'secret-name|127\.0\.0\.1', word(node, 'stat') + word(node, 'mntr') + str(command(node.port, 'stats')))


def test_the_data_size_leaves_out_old_values_and_stored_results(start):
    node = start()
    api = Client(node.port)
    expect(api.put('/kept', 'x' * 100000), 201)
    expect(api.put('/busy'), 201)
    expect(api.request('PUT', '/v1/history/busy'), 201)
    for number in range(100):
        expect(api.request('PUT', '/v1/znodes/busy', b'%5000d' % number, {'Idempotency-Key': f'key-of-write-{number}'}), 200)
    assert 105000 < mntr(node)['approximate_data_size'] < 300000  # the history has 500,000 bytes


def test_connections_that_are_dropped_resumed_and_rejected_are_counted(start):
    node = start('--max-connections-per-address', 2)
    first, second = Raw(node.port, source='127.0.0.2'), Raw(node.port, source='127.0.0.2')
    first.hello()
    second.hello(first.session, first.password)
    assert first.ended()
    assert second.ask(CLOSE).error == 0 and second.ended()
    values = mntr(node)
    assert [values[name] for name in ('connection_drop_count', 'connection_revalidate_count', 'connection_rejected')] == [1, 1, 0]
    crowd = [Raw(node.port, source='127.0.0.3') for _ in range(3)]
    crowd[0].hello()
    crowd[1].hello()
    with pytest.raises(ConnectionError):
        crowd[2].hello()
    assert mntr(node)['connection_rejected'] == 1


def test_files_and_checkpoints_are_counted(start):
    node = start()
    before = mntr(node)
    assert before['max_file_descriptor_count'] == resource.prlimit(node.process.pid, resource.RLIMIT_NOFILE)[0]
    assert abs(before['open_file_descriptor_count'] - len(os.listdir(f'/proc/{node.process.pid}/fd'))) <= 5
    clients = [Raw(node.port) for _ in range(30)]
    for client in clients:
        client.hello()
    wait_until(lambda: mntr(node)['open_file_descriptor_count'] >= before['open_file_descriptor_count'] + 25)
    subprocess.run(['curl', '-fsS', '--noproxy', '*', '-o', os.devnull, f'http://127.0.0.1:{node.port}/v1/snapshot'], check=True)
    assert mntr(node)['cnt_snapshottime'] == before['cnt_snapshottime'] + 1


def test_monitor_has_the_values_of_mntr(api, daemon):
    monitor = expect(api.request('GET', '/commands/monitor'), 200).json
    assert list(monitor) == [*mntr(daemon), 'command', 'error']
    assert (monitor['command'], monitor['error'], monitor['server_state']) == ('monitor', None, 'standalone')
    assert isinstance(monitor['avg_latency'], float) and isinstance(monitor['uptime'], int)


@pytest.mark.parametrize('names, members', [
    (['ruok'], {}), (['is_read_only', 'isro'], {'read_only': False}), (['leader', 'lead'], {'is_leader': True, 'leader_id': 1}),
    (['configuration', 'conf'], {'min_session_timeout': 4000, 'max_session_timeout': 40000, 'server_id': 1}),
    (['connections', 'cons'], {'connections': [], 'secure_connections': []})])
def test_simple_commands_and_their_aliases_return_fixed_members(api, names, members):
    for name in names:
        assert expect(api.request('GET', f'/commands/{name}'), 200).json == {**members, 'command': names[0], 'error': None}


@pytest.mark.parametrize('name', ['server_stats', 'srvr', 'stats', 'stat'])
def test_server_stats_agrees_with_stat(api, daemon, top, name):
    stats, stat = expect(api.request('GET', f'/commands/{name}'), 200).json, datadog_stat(word(daemon, 'stat'))
    assert (stats['node_count'], stats['server_stats']['server_state']) == (stat['nodes'], 'standalone')
    assert stats['server_stats']['last_processed_zxid'] == stat['zxid']


def test_unknown_command_lists_the_known_ones(api):
    assert 'monitor, server_stats' in expect(api.request('GET', '/commands/dump'), 404).json['detail']
