# SPDX-License-Identifier: Apache-2.0
"""Tests of docker/compose.yaml: the first start, the published ports, persistence, and failures."""
import shutil
import time

import pytest
import yaml

from harness.client import Wire
from harness.pace import patience
from harness.wait import wait_until
from .lib import engine
from .lib.project import DEADLINE_S, FILE, NODES, Project

UP_S = 15
STOP_S = 5


def test_first_up_creates_a_working_cluster(running):
    started = time.monotonic()
    running.up()
    running.wait_healthy()
    assert time.monotonic() - started < patience(UP_S)
    for node in NODES:
        assert running.client(node).put(f'/n{node}', str(node)).status == 201
    for node in NODES:
        assert [running.client(node).data(f'/n{other}') for other in NODES] == [b'1', b'2', b'3']
        assert running.health(node) == 'ready'


def test_one_build_gives_all_nodes_their_image(image, tmp_path):
    """A short Dockerfile stands in for the real one, whose base image needs a registry."""
    (tmp_path / 'docker').mkdir()
    (tmp_path / 'docker/Dockerfile').write_text(f'FROM {image}\nLABEL built=again\n', encoding='utf-8')
    project = Project(f'curlew-test-built:{engine.TAG}', shutil.copy(FILE, tmp_path / 'docker'))
    assert [name for name, service in yaml.safe_load(FILE.read_bytes())['services'].items() if 'build' in service] == ['n1']
    try:
        project.compose('up', '--no-start', '--build')
        containers = [project.container(node) for node in NODES]
        assert {engine.inspect(container)['Image'] for container in containers} == {engine.inspect(project.image)['Id']}
        project.compose('up', '--no-start', '--build')
        assert [project.container(node) for node in NODES] == containers
    finally:
        project.close()
        engine.docker('image', 'rm', project.image, check=False)


def test_the_nodes_differ_only_in_their_url(cluster):
    containers = [engine.inspect(cluster.container(node)) for node in NODES]
    environments = [sorted(line for line in container['Config']['Env'] if not line.startswith('CURLEW_CLIENT_URL=')) for container in containers]
    urls = [f'http://{cluster.address}:{cluster.port(node)}' for node in NODES]
    wait_until(lambda: [member['client'] for member in cluster.ask(1, '/v1/cluster').json['members']] == urls, DEADLINE_S, 'n1 knows all URLs')
    assert environments[0] == environments[1] == environments[2]
    assert 'CURLEW_PEERS=n1,n2,n3' in environments[0]
    for node, container in zip(NODES, containers):
        assert cluster.ask(node, '/v1/cluster').json['node'] == node
        assert container['Config']['User'] == '2180:2180'
        assert container['HostConfig']['ReadonlyRootfs']
        assert [mount['Destination'] for mount in container['Mounts']] == ['/data']
        published = container['NetworkSettings']['Ports']
        assert published.pop('2181/tcp') == [{'HostIp': cluster.address, 'HostPort': str(cluster.port(node))}]
        assert not any(published.values())
        assert 'name=--peers value="n1,n2,n3" from=CURLEW_PEERS' in cluster.log(node)


def test_one_variable_sets_the_published_address_of_ports_and_nodes(cluster):
    for address in cluster.address, '0.0.0.0':
        nodes = yaml.safe_load(cluster.compose('config', address=address))['services']
        for node in NODES:
            assert nodes[f'n{node}']['environment']['CURLEW_PUBLISHED'] == f'{address}:2181'
            assert address in str(nodes[f'n{node}']['ports'])


def test_only_known_hosts_are_answered(cluster):
    client = cluster.client(1)
    for host in ('127.0.0.1:2181', 'localhost:2181', 'n2:2181', f'{cluster.address}:2181'):
        assert client.request('GET', '/livez', headers={'Host': host}).status == 200
    assert client.request('GET', '/v1/cluster', headers={'Host': 'pages.example:2181'}).status == 421


def test_data_survives_down_and_up(cluster):
    client = cluster.client(2)
    written = [client.put('/kept', f'{number}' * 1000).zxid for number in range(50)][-1]
    identity = cluster.ask(1, '/v1/cluster').json['cluster_id']
    cluster.down()
    assert cluster.container(1) is None
    cluster.up()
    cluster.wait_ready()
    for node in NODES:
        reply = cluster.client(node).get('/kept', raw=True)
        assert reply.body == b'49' * 1000 and reply.zxid >= written
        assert cluster.ask(node, '/v1/cluster').json['cluster_id'] == identity


@pytest.mark.long
def test_cluster_survives_killing_the_container_of_the_leader(cluster):
    leader = cluster.leader()
    other = cluster.others(leader)[0]
    engine.docker('kill', cluster.container(leader))
    assert cluster.client(other).put('/killed', 'x').status in (200, 201)
    assert cluster.health(other) == 'ready'
    engine.docker('start', cluster.container(leader))
    cluster.wait_healthy(leader)
    assert cluster.client(leader).data('/killed') == b'x'


def livez_inside(cluster, node):
    """Returns the status line of /livez, requested from inside the container."""
    script = r'exec 3<>/dev/tcp/127.0.0.1/2181; printf "GET /livez HTTP/1.1\r\nHost: localhost\r\n' \
             r'Connection: close\r\n\r\n" >&3; head -n 1 <&3'
    return engine.docker('exec', cluster.container(node), 'bash', '-c', script)


@pytest.mark.long
def test_disconnected_leader_is_unhealthy_and_recovers(cluster):
    leader = cluster.leader()
    other = cluster.others(leader)[0]
    cluster.wait_healthy(leader)  # during the start period, failed health checks do not count
    engine.docker('network', 'disconnect', cluster.network(), cluster.container(leader))
    try:
        assert cluster.client(other).put('/disconnected', 'x').status in (200, 201)
        wait_until(lambda: 'no quorum: this node reaches 1 of 3' in cluster.health(leader), 20, 'it is not ready')
        wait_until(lambda: cluster.state(leader)['Health']['Status'] == 'unhealthy', 20, 'it is unhealthy')
        assert ' 200 ' in livez_inside(cluster, leader)
        assert cluster.state(leader)['Running']  # a node that only has to wait is not restarted
    finally:
        engine.docker('network', 'connect', '--alias', f'n{leader}', cluster.network(), cluster.container(leader))
    started = time.monotonic()
    wait_until(lambda: cluster.health(leader) == 'ready', 20, f'it is ready again\n{cluster.log(leader)}')
    assert time.monotonic() - started < patience(6)
    cluster.compose('up', '-d', '--force-recreate', '--no-deps', f'n{leader}')  # recreate it, so that its port is published again
    cluster.wait_ready()
    assert cluster.client(leader).data('/disconnected') == b'x'


def test_nodes_find_each_other_after_their_addresses_change(cluster):
    """n1 and n2 restart with each other's address. n3 finds them by their names."""
    before = {node: cluster.ip(node) for node in NODES}
    for node in (1, 2):
        engine.docker('stop', cluster.container(node))
    assert cluster.client(3).get('/', consistency='local').status == 200
    for node in sorted((1, 2), key=before.get, reverse=True):
        engine.docker('start', cluster.container(node))
    assert {cluster.ip(1): 2, cluster.ip(2): 1} == {before[2]: 2, before[1]: 1}
    cluster.wait_ready()
    for node in NODES:
        assert cluster.client(node).put('/moved', str(node)).status in (200, 201)


@pytest.mark.long
def test_node_with_a_lost_volume_rejoins(cluster):
    client = cluster.client(1)
    assert client.put('/kept-by-two', 'x').status == 201
    cluster.compose('rm', '-fs', 'n3')
    engine.docker('volume', 'rm', cluster.volume(3))
    cluster.up()
    cluster.wait_ready()  # the replacement is ready only when it votes
    assert cluster.client(3).data('/kept-by-two') == b'x'
    wait_until(lambda: cluster.ask(3, '/v1/cluster').json['tolerates'] == 1, DEADLINE_S, f'{members(cluster)}')
    cluster.down('-v')  # n3 has a new number, which the other tests do not expect


def members(cluster):
    return cluster.ask(1, '/v1/cluster/members').json['members']


@pytest.mark.long
def test_three_nodes_become_five_and_three_again(cluster):
    """The two new nodes are invited, and join when they start."""
    for node in (4, 5):
        invitation = f'{{"peer":"n{node}"}}'.encode()
        assert cluster.client(1).request('POST', '/v1/cluster/members', invitation).status == 201
    cluster.compose('--profile', 'five', 'up', '-d')
    try:
        wait_until(lambda: cluster.ask(1, '/v1/cluster').json['tolerates'] == 2, DEADLINE_S, f'{members(cluster)}')
        cluster.wait_ready(4, 5)
        for each in members(cluster)[3:]:
            wait_until(lambda: cluster.client(1).request('DELETE', f'/v1/cluster/members/n{each["id"]}').status == 404,
                       DEADLINE_S, f'{members(cluster)}')
    finally:
        cluster.compose('--profile', 'five', 'rm', '-fsv', 'n4', 'n5')
        for node in (4, 5):
            engine.docker('volume', 'rm', cluster.volume(node))
    assert [each['role'] for each in members(cluster)] == ['voter'] * 3


def test_stop_is_quick_despite_open_connections(cluster):
    idle = [cluster.client(1) for _ in range(5)]
    assert [client.request('GET', '/livez').status for client in idle] == [200] * 5
    stream, poll = (Wire(cluster.port(1), f'GET {url} HTTP/1.1\r\nHost: localhost\r\n\r\n'.encode(),
                         host=cluster.address) for url in ('/v1/watch?recursive', '/v1/znodes?wait=60s'))
    assert stream.socket.recv(15) == b'HTTP/1.1 200 OK'
    started = time.monotonic()
    engine.docker('stop', cluster.container(1))
    assert time.monotonic() - started < patience(STOP_S)
    assert cluster.state(1)['ExitCode'] == 0
    assert 'msg="stopped"' in cluster.log(1)
    assert poll.response().status == 204  # the poll ends without a change
    while stream.socket.recv(65536):
        pass  # read until the stream ends
    engine.docker('start', cluster.container(1))
    cluster.wait_ready()
