# SPDX-License-Identifier: Apache-2.0
"""Nodes that know each other by names that are stale, slow or late, and networks without IPv4. Each node has its own
/etc/hosts, and a name server on its own loopback that is either absent or silent."""
import socket
import subprocess

import pytest

from harness import certificates, netns
from harness.cluster import Cluster
from harness.command import command
from harness.needs import need, needs
from harness.node import binary, environment
from harness.pace import patience

pytestmark = needs('network namespaces', 'mount namespace')
MOUNT = 'mount --bind "$0/hosts" /etc/hosts; mount --bind "$0/resolv.conf" /etc/resolv.conf; exec "$@"'


class NamedCluster(Cluster):
    """At first no name resolves. `host` is a node's host in --peers."""
    host = 'n{}.example'

    def prepare(self):
        self.environ = {**self.environ, 'RES_OPTIONS': 'timeout:30 attempts:5'}
        for node in self:
            self.etc(node).mkdir()
            (self.etc(node) / 'hosts').write_text('127.0.0.1 localhost\n')
            (self.etc(node) / 'resolv.conf').write_text('nameserver 127.0.0.1\n')
            node.prefix = ['unshare', '--mount', 'sh', '-ec', MOUNT, str(self.etc(node))]
            node.place = self.host.format(node.number)

    def etc(self, node):
        return self.directory / f'etc{node.number}'

    def peers(self):
        return ','.join(self.host.format(number) for number in self.initial)

    def tell(self, nodes, addresses):
        """Makes {number: address} all the names that these nodes know."""
        for node in nodes:
            (self.etc(node) / 'hosts').write_text(
                '127.0.0.1 localhost\n' + ''.join(f'{address} n{number}.example\n' for number, address in addresses.items()))

    def addresses(self):
        return {node.number: self.network.peer_address(node.number) for node in self}

    def move(self, node):
        """Gives the node a new address, and returns it. Packets for the old one vanish."""
        address = f'10.77.0.{100 + node.number}'
        node.space.ip(['addr flush dev peer', f'addr add {address}/24 dev peer'])
        return address

    def silence_name_servers(self):
        for node in self:
            server = node.space.socket(socket.AF_INET, socket.SOCK_DGRAM)
            server.bind(('127.0.0.1', 53))
            self.at_close.append(server.close)

    def run(self, node, *words, **environ):
        """Runs a program on the node's machine."""
        return subprocess.run([*node.space.prefix(), *node.prefix, *words], env=environment(HOME=str(self.directory), **environ), text=True,
                              pass_fds=[node.space.descriptor], capture_output=True, timeout=patience(30), check=False)

    def wait_for_writes(self, *nodes):
        for node in nodes or self:
            self.wait(lambda: (reply := node.ask('PUT', '/v1/znodes/a', b'')) and reply.status in (200, 201), f'{node} takes a write')


@pytest.fixture
def make(tmp_path):
    made = []

    def run(size, host=NamedCluster.host, **more):
        made.append(NamedCluster.for_faults(netns.Network(size), tmp_path / 'cluster', **more))
        made[-1].host = host
        made[-1].prepare()
        return made[-1]

    yield run
    for cluster in made:
        cluster.close()


def test_a_rolling_update_with_stale_names(make):
    """Every node comes back at a new address and with fresh names. The nodes that keep running learn nothing."""
    cluster = make(3)
    addresses = cluster.addresses()
    cluster.tell(cluster, addresses)
    cluster.start()
    for node in cluster[2], cluster[1]:
        node.terminate()
        cluster.wait_for_writes(*cluster.others(node))
        addresses[node.number] = cluster.move(node)
        cluster.tell([node], addresses)
        cluster.start(node.number)
    cluster.wait_for_writes()
    cluster.check_logs()


def test_nodes_create_join_and_replace_under_stale_names(make, tmp_path):
    """Each node has the right addresses only for the nodes that have started before it."""
    (tmp_path / 'secret').touch(0o600)
    (tmp_path / 'secret').write_text('the-secret-of-all-nodes-in-this-cluster')
    cluster = make(4, initial=3, options=('--peer-secret', tmp_path / 'secret'))
    addresses = cluster.addresses()
    for node in cluster:
        addresses[node.number] = cluster.move(node)
        cluster.tell([node], addresses)
    cluster.start(1, 2, 3)
    cluster.start(4)
    cluster[3].terminate()
    cluster[3].directory = tmp_path / 'new-disk'
    cluster[3].space.ip(['addr flush dev peer', 'addr add 10.77.0.203/24 dev peer'])
    cluster.tell([cluster[3]], {**addresses, 3: '10.77.0.203'})
    cluster.start(3)
    cluster.wait_for_writes()


def test_a_silent_name_server_delays_no_start_stop_or_connection(make):
    """A lookup takes 150 s, and the restarted leader can resolve no name, not even its own."""
    cluster = make(3)
    cluster.tell(cluster, cluster.addresses())
    leader = cluster.start().leader()
    cluster.silence_name_servers()
    cluster.tell(cluster, {})
    leader.terminate()
    cluster.start(leader.number)
    cluster.wait_for_writes()
    cluster.stop()


def peer_sockets(node):
    return sorted(line.split()[3] for line in node.space.run('ss', '-Hltn', 'sport = 2190').splitlines())


def test_the_peer_port_follows_the_family_of_the_name(make):
    need('ipv6')
    cluster = make(2)
    node = cluster[1]
    node.spawn()
    cluster.wait(lambda: peer_sockets(node) == ['0.0.0.0:2190'], 'a node without an address listens for IPv4')
    cluster.tell([node], {1: 'fd77::1'})
    cluster.wait(lambda: peer_sockets(node) == ['0.0.0.0:2190', '[::]:2190'], 'the port opens for IPv6')
    cluster.tell([node], cluster.addresses())
    cluster.wait(lambda: peer_sockets(node) == ['0.0.0.0:2190'], 'the port closes for IPv6')


def use_tls(cluster, directory):
    certificates.make_authority(directory)
    for node in cluster:
        name = f'node{node.number}'
        subject = f'dns_name = n{node.number}.example' if cluster.host == NamedCluster.host else f'ip_address = fd77::{node.number}'
        (directory / f'{name}.cfg').write_text(certificates.NODE.replace('ip_address = {}', '{}').format(subject, 2))
        certificates.sign(directory, name)
        node.options += ['--peer-certificate', directory / f'{name}.pem', '--peer-key', directory / f'{name}.key',
                         '--peer-authority', directory / 'authority.pem']


@needs('certtool')
def test_all_nodes_share_a_wildcard_certificate(make, tmp_path):
    files = tmp_path / 'tls'
    certificates.make_authority(files)
    certificates.make_certificate(files, '*.nodes.example')
    cluster = make(4, 'n{}.nodes.example', initial=3, options=(
        '--peer-certificate', files / 'node.pem', '--peer-key', files / 'node.key', '--peer-authority', files / 'authority.pem'))
    for node in cluster:
        (cluster.etc(node) / 'hosts').write_text(''.join(f'{address} n{number}.nodes.example\n' for number, address in cluster.addresses().items()))
    cluster.start(1, 2, 3)
    assert cluster.run(cluster[1], command(), 'members', 'add', 'n4.nodes.example', CURLEW_URL=cluster[1].listen).returncode == 0
    cluster.start().wait_for_writes()
    cluster.check_logs()


@needs('ipv6', 'certtool')
@pytest.mark.parametrize('host', ['n{}.example', '[fd77::{}]'], ids=['late names', 'addresses'])
def test_a_network_without_ipv4(make, tmp_path, host):
    cluster = make(3, host)
    use_tls(cluster, tmp_path / 'tls')
    for node in cluster:
        node.space.ip(['link del client', 'addr flush dev peer', f'addr add fd77::{node.number}/64 dev peer nodad'])
        node.listen = '*:2181'
        node.spawn()
    for node in cluster:
        assert node.wait_line('another node cannot be reached|connected to another node')
    cluster.tell(cluster, {node.number: f'fd77::{node.number}' for node in cluster})
    for node in cluster:
        cluster.wait(lambda: cluster.run(node, binary(), 'health', CURLEW_LISTEN='*:2181').stdout == 'ready\n', f'{node} is ready')
    url = f'http://{host.format(2)}:2181'
    assert cluster.run(cluster[1], command(), 'put', '/a', 'b', CURLEW_URL=url).returncode == 0
    cluster.wait(lambda: cluster.run(cluster[1], command(), 'status', CURLEW_URL=url).returncode == 0, 'all is well')
    cluster.stop()
