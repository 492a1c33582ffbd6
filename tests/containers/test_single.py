# SPDX-License-Identifier: Apache-2.0
"""Tests of a single container, and of volumes that are foreign, swapped, not writable or full."""
import json
import re

from harness.client import Client
from harness.loopback import loopback_address
from harness.pace import patience
from .lib import engine

PEERS = ('-e', 'CURLEW_PEERS=n1,n2,n3')


def test_one_container_is_a_durable_node(single):
    options = ('--read-only', '--cap-drop', 'ALL', '-v', f'{single.volume()}:/data')
    container, address = single.publish(*options)
    single.healthy(container)
    assert Client(2181, host=address).put('/a', 'kept').status == 201
    engine.docker('rm', '-f', container)
    container, address = single.publish(*options)
    single.healthy(container)
    client = Client(2181, host=address)
    assert client.data('/a') == b'kept'
    assert client.request('GET', '/livez', headers={'Host': 'localhost:2181'}).status == 200
    assert client.request('GET', '/livez', headers={'Host': 'pages.example'}).status == 421


def test_container_published_to_other_machines_requires_a_token(single):
    """Simulates `docker run -p 2181:2181`, but really publishes only a loopback address."""
    address = loopback_address()
    container = single.run('-p', f'{address}:2181:2181', '-e', 'CURLEW_PUBLISHED=0.0.0.0:2181')
    single.healthy(container)
    refused = Client(2181, host=address).put('/a', 'x')
    assert (refused.status, refused.slug) == (401, 'unauthenticated')
    operator = Client(2181, host=address, token=engine.docker('exec', container, 'curlewd', 'token'))
    assert operator.put('/a', 'x').status == 201
    assert operator.request('GET', '/v1/cluster').json['members'][0]['access'] == 'closed'


def test_image_is_small_and_runs_unprivileged(image):
    told = json.loads(engine.docker('image', 'inspect', image))[0]['Config']
    assert told['User'] == '2180:2180'
    assert told['Healthcheck']['Test'] == ['CMD', '/usr/bin/curlewd', 'health']
    assert list(told['Volumes']) == ['/data'] and told['Entrypoint'] == ['/usr/bin/curlewd']
    assert engine.size_of(image) - engine.size_of(engine.base_image()) < 21e6
    assert engine.docker('run', '--rm', image, '--version').startswith('curlewd ')
    found = engine.docker('run', '--rm', '--entrypoint', 'sh', image, '-c', 'ls -A /src /tmp /var/lib/apt/lists 2>&1; id -u')
    assert found.endswith('2180') and 'configure.ac' not in found


def test_the_image_trusts_the_public_certificate_authorities(image):
    """Debian's libcurl reads this file, unless CURLEW_AUTHORITY names another."""
    bundle = engine.docker('run', '--rm', '--entrypoint', 'cat', image, '/etc/ssl/certs/ca-certificates.crt')
    assert bundle.count('BEGIN CERTIFICATE') > 50


def test_a_backup_is_read_from_standard_input(single, image):
    """The container's file system has no O_TMPFILE. No temporary file may be left behind."""
    container, address = single.publish()
    single.healthy(container)
    command = (f'curl -sSf http://{address}:2181/v1/snapshot | docker run --rm -i --entrypoint sh {image} '
               '-c "curlewd check - && ls -A /tmp"')
    assert re.fullmatch('whole: .*', engine.run('sh', '-c', command))


def test_new_node_waiting_for_its_peers_is_alive_but_not_healthy(single):
    container = single.run('--hostname', 'n2', *PEERS)
    line = engine.docker('exec', container, 'sh', '-c',
                         'until curlewd health | grep n3; do sleep 0.1; done', timeout_s=patience(20))
    assert line == 'not ready: waiting for node 1 (n1:2190), node 3 (n3:2190) to create the cluster'
    assert engine.inspect(container)['State']['Running']


def test_swapped_volumes_are_refused(cluster, single):
    """n1 and n2 start with each other's volume, as after a mistake in a compose file."""
    for node in (1, 2):
        engine.docker('stop', cluster.container(node))
    for node, other in ((1, 2), (2, 1)):
        status, log = single.ended(single.run('--hostname', f'n{node}', *PEERS, '-v', f'{cluster.volume(other)}:/data'))
        assert status == 78
        assert (f'the data directory belongs to node {other}, but this host, n{node}, is node {node} in --peers: '
                'the directories (volumes) of two nodes were swapped') in log
    for node in (1, 2):
        engine.docker('start', cluster.container(node))
    cluster.wait_ready()


def test_a_foreign_volume_is_refused(single):
    volume = ('-v', f'{single.volume()}:/data')
    container, address = single.publish(*volume)
    single.healthy(container)
    assert Client(2181, host=address).put('/used', 'yes').status == 201  # an unused cluster would be discarded
    engine.docker('rm', '-f', container)
    status, log = single.ended(single.run('--hostname', 'n2', *PEERS, *volume))  # as n1 it would start, and wait for two others to join
    assert status == 78
    assert ('the data directory belongs to node 1, which was alone until now, but this host, n2, is node 2 in --peers: '
            'if its data is not needed, start with an empty directory') in log


def test_unwritable_volume_is_reported(single):
    status, log = single.ended(single.run('--tmpfs', '/data:uid=0,mode=0755'))
    assert status == 78
    assert '/data' in log and 'Permission denied' in log


def test_volume_without_space_for_startup_is_reported(single):
    status, log = single.ended(single.run('--tmpfs', '/data:uid=2180,mode=0700,size=1m'))
    assert status == 78
    assert 'No space left on device' in log and 'msg="cannot start" error=disk-full' in log


def test_a_volume_below_the_reserve_takes_no_writes(single):
    container, address = single.publish('--tmpfs', '/data:uid=2180,mode=0700,size=60m')
    single.healthy(container)
    assert Client(2181, host=address).put('/a', 'x').slug == 'disk-full'
    assert 'msg="the disk is nearly full" free_bytes=' in engine.logs(container)


def test_full_volume_refuses_writes_but_allows_reads_and_deletes(single):
    """Writes are refused with the outcome `not_applied`, and the node stays ready."""
    container, address = single.publish('--tmpfs', '/data:uid=2180,mode=0700,size=160m',
                                        '-e', 'CURLEW_DISK_RESERVE_BYTES=8MiB', '-e', 'CURLEW_MAP_SIZE=64MiB')
    single.healthy(container)
    client = Client(2181, host=address)
    reply, count = None, 0
    while reply is None or reply.status == 201:
        reply = client.put(f'/a{count}', b'x' * 1000000)
        count += 1
        assert count < 500, 'the volume never gets full'
    assert (reply.status, reply.slug, reply.json['outcome']) == (507, 'disk-full', 'not_applied')
    assert client.data('/a0') == b'x' * 1000000
    assert engine.docker('exec', container, 'curlewd', 'health') == 'ready'
    assert 'msg="the disk is nearly full"' in engine.logs(container)
    for number in range(count - 1):
        assert client.delete(f'/a{number}').status == 204


def test_database_on_tmpfs_stays_below_the_memory_limit_of_the_container(single):
    """A tmpfs reports half of the host's memory as its size. Without a check, the kernel would kill the node, and
    again at each start."""
    container, address = single.publish('-m', '128m', '--memory-swap', '128m', '--tmpfs', '/live:uid=2180,mode=0700',
                                        '-e', 'CURLEW_LIVE_DIR=/live')
    single.healthy(container)
    client = Client(2181, host=address)
    count = 0
    while (reply := client.put(f'/a{count}', b'x' * 900000)).status == 201:
        count += 1
        assert count < 150, 'the node has accepted more than the memory limit'
    assert (reply.status, reply.slug, reply.json['outcome']) == (507, 'disk-full', 'not_applied')
    engine.docker('restart', container)
    single.healthy(container)
    assert client.data(f'/a{count - 1}') == b'x' * 900000
