# SPDX-License-Identifier: Apache-2.0
"""The installation: three closed nodes with TLS, limited memory, small disks and unequal links, behind the manual's nginx.

The calling thread enters the clients' network and gets its own /etc/hosts. Threads and processes that it starts inherit both."""
import itertools
import json
import os
import signal
import subprocess

from harness import certificates, netns, proxies, released
from harness.cluster import ROOT_TOKEN, Cluster, Node
from harness.connection import Connection, Lost
from harness.faults.cramped import MIB, ext4, memory_limit
from harness.loopback import CLIENT_PORT, PEER_PORT
from harness.node import LISTENING, binary
from harness.pace import patience

CLONE_NEWNS = 0x20000
DISK_MIB, MEMORY = 512, 384 * MIB
WITHHELD_MIB = 512  # a file holds this much more of each disk, until the node needs it to catch up
RATES = ('60mbit', '150mbit', '600mbit')
GRANTS = {'app': {'/': 'write'}, 'steady': {'/': 'write'}, 'ops': {'/': 'admin'}}  # the token of steady is never replaced
HOSTS_BYTES = 512


class Network(netns.Network):
    """A network in which nodes can get new addresses."""

    def __init__(self, size):
        self.last_byte = {number: number for number in range(1, size + 1)}
        self.unused = itertools.cycle(range(10, 100))
        super().__init__(size)

    def peer_address(self, node):
        return super().peer_address(self.last_byte[node])

    def client_address(self, node):
        return super().client_address(self.last_byte[node])

    def move(self, node):
        """Packets for the old addresses vanish."""
        self.last_byte[node] = next(self.unused)
        self.spaces[node].ip(['addr flush dev peer', f'addr add {self.peer_address(node)}/24 dev peer',
                              'addr flush dev client', f'addr add {self.client_address(node)}/24 dev client'])


class NamedNode(Node):
    """Clients reach the node by one name, and other nodes by another."""

    def __init__(self, cluster, number, listen):
        super().__init__(cluster, number, listen)
        self.host, self.listen = proxies.NAMES[number - 1], f'*:{CLIENT_PORT}'
        self.peer_name = f'peer-{self.host}'
        self.peer, self.url = f'{self.peer_name}:{PEER_PORT}', f'https://{self.host}:{CLIENT_PORT}'

    def try_to_start(self):
        """Returns the exit status if the node refuses to start, and otherwise None."""
        self.spawn()
        self.cluster.wait(lambda: not self.alive() or LISTENING.search(self.log()), f'{self} starts or refuses', 60)
        self._asked_to_end = not self.alive()
        return self.process.poll()

    def connection(self, timeout_s=5):
        return Connection(self.cluster.network.switch, self.host, self.port, patience(timeout_s), self.cluster.tls,
                          {'Authorization': f'Bearer {ROOT_TOKEN}'})


class ProxyConnection(Connection):
    def request(self, *arguments):
        reply = super().request(*arguments)
        if 'X-Zxid' not in reply.headers:
            raise Lost(f"the proxy's page: {reply}")
        return reply


class ProxyNode:
    """Makes the proxy look like a node to the clients of the harness. Each request may reach another process."""
    number = 0

    def __init__(self, plant):
        self.plant, self._boots = plant, itertools.count()

    @property
    def boots(self):
        return next(self._boots)

    def connection(self, timeout_s=5):
        plant = self.plant
        return ProxyConnection(plant.network.switch, plant.proxy.host, 8443, patience(timeout_s), plant.tls,
                               {'Authorization': f'Bearer {plant.token_file("steady").read_text()}'})


class Plant(Cluster):
    node_class = NamedNode

    @classmethod
    def build(cls, directory, chance, stack):
        """Starts the newest release. `stack` removes everything."""
        own_names(directory)
        network = Network(3)
        stack.enter_context(network.switch.entered())
        disks = {number: stack.enter_context(ext4(directory / f'disk{number}', DISK_MIB + WITHHELD_MIB, journal=True)) for number in network.nodes()}
        for disk in disks.values():
            with open(disk / 'withheld', 'wb') as file:
                os.posix_fallocate(file.fileno(), 0, WITHHELD_MIB * MIB)
                os.fsync(file.fileno())
        limits = {number: stack.enter_context(memory_limit(MEMORY, f'-{directory.name}-{number}')) for number in network.nodes()}
        (directory / 'root-token').touch(0o600)
        (directory / 'root-token').write_text(ROOT_TOKEN)
        plant = cls.for_faults(network, directory, ['--access', 'closed', '--root-token-file', directory / 'root-token'],
                               place=lambda number: disks[number] / 'data')
        stack.callback(plant.close)
        plant.prepare(chance, limits)
        plant.start()
        plant.start_proxy()
        stack.callback(plant.proxy.stop)
        for user, grants in GRANTS.items():
            plant.write_token(user, plant.insist('PUT', f'/v1/users/{user}', {'grants': grants}).json['token'])
        return plant

    def prepare(self, chance, limits):
        self.authority = self.directory / 'clients/authority.pem'
        for purpose in ('clients', 'peers'):
            certificates.make_authority(self.directory / purpose)
        self.tls = certificates.offering(self.directory / 'clients')
        self.rates = dict(zip(self.nodes, chance.sample(RATES, 3)))
        self.publish_names()
        for node in self:
            self.renew_certificates(node)
            self.restore_link(node)
            node.prefix, node.program = limits[node.number], released.programs() / 'curlewd'
            node.options = ['--peer-authority', self.directory / 'peers/authority.pem']
            for option, purpose in (('tls', 'clients'), ('peer', 'peers')):
                files = self.directory / purpose / f'node{node.number}'
                node.options += [f'--{option}-certificate', f'{files}.pem', f'--{option}-key', f'{files}.key']

    def restore_link(self, node):
        """A full queue must not delay heartbeats for as long as an election waits."""
        self.network.narrow(node.number, self.rates[node.number], '50ms')

    def start_proxy(self):
        def certificate(address):
            certificates.make_certificate(self.authority.parent, address, 'proxy')
            return self.authority.with_name('proxy.pem'), self.authority.with_name('proxy.key')

        (self.directory / 'nginx').mkdir()
        self.proxy = proxies.nginx(self.directory / 'nginx', self, certificate, 'https')
        self.proxy_url = f'https://{self.proxy.host}:8443'

    def peers(self):
        return ','.join(f'{node.number}={node.peer}' for node in self)

    def publish_names(self):
        """Writes /etc/hosts in one piece of a fixed size, because a mounted file cannot be replaced."""
        lines = [f'{self.network.client_address(node.number)} {node.host}\n{self.network.peer_address(node.number)} {node.peer_name}\n'
                 for node in self]
        with open(self.directory / 'hosts', 'r+', encoding='ascii') as file:
            file.write(''.join(['127.0.0.1 localhost\n', *lines]).ljust(HOSTS_BYTES, '\n'))

    def reload_proxy(self):
        self.proxy.process.send_signal(signal.SIGHUP)

    def renew_certificates(self, node):
        for purpose, name in (('clients', node.host), ('peers', node.peer_name)):
            certificates.make_certificate(self.directory / purpose, name, 'new')
            for kind in ('key', 'pem'):
                (self.directory / purpose / f'new.{kind}').replace(self.directory / purpose / f'node{node.number}.{kind}')

    def token_file(self, user):
        return self.directory / f'{user}.token'

    def write_token(self, user, token):
        (self.directory / 'new.token').write_text(token)
        (self.directory / 'new.token').replace(self.token_file(user))

    def insist(self, method, target, body=None, also=()):
        """Repeats a request of the root user at all nodes, until the status is 2xx or in `also`. Returns the reply."""
        nodes, replies = itertools.cycle(list(self)), [None]

        def attempt():
            node = next(nodes)
            reply = node.ask(method, target, None if body is None else json.dumps(body), {'Prefer': 'wait=2'}, 3) if node.serves() else None
            replies[0] = reply or replies[0]
            return reply is not None and (reply.status < 300 or reply.status in also) and reply

        try:
            return self.wait(attempt, f'{method} {target}', 90)
        except AssertionError as error:
            raise AssertionError(f'{error}\nthe last reply: {replies[0]}') from None

    def children(self, path):
        """Returns {path: JSON with data and stat} for the children of a znode."""
        found, cursor = {}, ''
        while True:
            page = self.insist('GET', f'/v1/znodes{path}?view=children&detail=data{cursor}', also=[404]).json
            found |= {each['path']: each for each in page.get('nodes', ())}
            if 'next' not in page:
                return found
            cursor = f'&cursor={page["next"]}'

    def current_leader(self):
        """Returns None if no node names one."""
        return next(filter(None, (self.led_by(status) for node in self if node.serves() and (status := node.status()))), None)

    def recover(self):
        """Waits until the cluster could lose a node again, and takes large writes."""
        def is_well(node):
            status = node.status()
            return status and status['tolerates'] == 1 and len(status['members']) == 3

        self.wait_ready(deadline_s=60)
        for node in self:
            self.wait(lambda: is_well(node), f'{node} says that the cluster is well', 60)
            self.wait(lambda: (reply := node.ask('PUT', '/v1/znodes/probe', bytes(4096))) and reply.status < 300, f'{node} takes a write', 60)

    def upgrade(self, node):
        node.terminate()
        node.program = binary()
        node.options += ['--create-cluster', 'never']
        self.start(node.number)


def own_names(directory):
    """Gives this thread its own mounts, with an empty /etc/hosts and without name servers."""
    if netns.libc.unshare(CLONE_NEWNS) != 0:
        raise OSError('cannot create a mount namespace')
    subprocess.run(['mount', '--make-rprivate', '/'], check=True)
    for name, text in (('hosts', ''), ('resolv.conf', 'nameserver 127.0.0.1\n')):
        (directory / name).write_text(text)
        subprocess.run(['mount', '--bind', directory / name, f'/etc/{name}'], check=True)
