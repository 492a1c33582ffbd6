# SPDX-License-Identifier: Apache-2.0
"""A separate network for each cluster: one namespace per node, joined by a bridge. Its links can be cut or made
lossy in each direction separately, and can be throttled or delayed. Clients reach the nodes over a second bridge,
which these faults do not affect.

The namespaces have no names. Only descriptors keep them open, so they disappear with the process, however it ends."""
import contextlib
import ctypes
import fcntl
import os
import pathlib
import shutil
import socket
import struct
import subprocess
import sys
import threading

from harness.loopback import CLIENT_PORT, PEER_PORT

CLONE_NEWNET = 0x40000000
SIOCETHTOOL = 0x8946
# With offloading, the kernel passes on packets without checksums, and merges several packets into one.
OFFLOADS = {'ETHTOOL_STXCSUM': 0x17, 'ETHTOOL_STSO': 0x1f, 'ETHTOOL_SGSO': 0x24}
RELAY = pathlib.Path(__file__).parent / 'faults/packet_relay.py'
TOOLS = ('ip', 'nft', 'tc', 'nsenter', 'setpriv')
libc = ctypes.CDLL(None, use_errno=True)


def _checked(result):
    if result != 0:
        raise OSError(ctypes.get_errno(), os.strerror(ctypes.get_errno()))


class Namespace:
    """A network namespace with its loopback up."""

    def __init__(self):
        made = []
        maker = threading.Thread(target=self._make, args=(made,))
        maker.start()
        maker.join()
        if isinstance(made[0], OSError):
            raise made[0]
        self.descriptor = made[0]
        self.run('ip', 'link', 'set', 'lo', 'up')

    @staticmethod
    def _make(made):
        try:
            _checked(libc.unshare(CLONE_NEWNET))
            made.append(os.open('/proc/thread-self/ns/net', os.O_RDONLY | os.O_CLOEXEC))
        except OSError as error:
            made.append(error)

    def close(self):
        os.close(self.descriptor)
        self.descriptor = -1  # the kernel may reuse the number

    def prefix(self):
        """Returns the prefix that runs a command in this namespace. The command must inherit `descriptor`."""
        return ['nsenter', f'--net=/proc/self/fd/{self.descriptor}', '--']

    def run(self, *command, input=None, pass_fds=()):
        done = subprocess.run([*self.prefix(), *map(str, command)], input=input, text=True,
                              pass_fds=[self.descriptor, *pass_fds], capture_output=True)
        if done.returncode != 0:
            raise RuntimeError(f'{command} ended with {done.returncode}: {done.stderr}\n{input or ""}')
        return done.stdout

    def ip(self, lines, pass_fds=()):
        self.run('ip', '-batch', '-', input='\n'.join(lines) + '\n', pass_fds=pass_fds)

    @contextlib.contextmanager
    def entered(self):
        """Moves the calling thread into this namespace for the block. Sockets stay in the namespace in which they
        were created."""
        own = os.open('/proc/thread-self/ns/net', os.O_RDONLY | os.O_CLOEXEC)
        try:
            _checked(libc.setns(self.descriptor, CLONE_NEWNET))
            yield
        finally:
            _checked(libc.setns(own, CLONE_NEWNET))
            os.close(own)

    def socket(self, *arguments):
        with self.entered():
            return socket.socket(*arguments)

    def stop_offloading(self, device):
        """Turns offloading off, so that packets look as on a wire and a relay can forward them."""
        with self.socket(socket.AF_INET, socket.SOCK_DGRAM) as control:
            for command in OFFLOADS.values():
                value = ctypes.create_string_buffer(struct.pack('II', command, 0))
                request = struct.pack('16sP', device.encode(), ctypes.addressof(value))
                fcntl.ioctl(control, SIOCETHTOOL, request)


def why_not():
    """Returns the reason why namespaces cannot be created here, or None if they can."""
    missing = [tool for tool in TOOLS if shutil.which(tool) is None]
    if missing:
        return f'not installed: {", ".join(missing)}'
    try:
        network = Network(2)
        network.cut(1, 2)
        network.close()
    except (OSError, RuntimeError) as error:
        return str(error)
    return None


class Network:
    """Nodes are numbered from 1. A link is an ordered pair of nodes: (sender, receiver)."""

    def __init__(self, size):
        self.size = size
        self.dropped = {}  # link: share of the packets that are lost, 1 for all
        self.refused = set()
        self._relays = {}
        self.spaces = {}
        self.hosts = []
        self.switch = Namespace()
        self.switch.ip(['link add peers type bridge', 'link add clients type bridge',
                        'link set peers up', 'link set clients up',
                        'addr add 10.78.0.254/24 dev clients'])
        for node in self.nodes():
            self._add(node)
        self._load_rules()

    def nodes(self):
        return range(1, self.size + 1)

    def links(self, some=None):
        """All links that start or end at one of these nodes."""
        some = set(self.nodes() if some is None else some)
        return [(one, other) for one in self.nodes() for other in self.nodes()
                if one != other and some & {one, other}]

    @staticmethod
    def peer_address(node):
        return f'10.77.0.{node}'

    @staticmethod
    def client_address(node):
        return f'10.78.0.{node}'

    @staticmethod
    def ports(node):
        return CLIENT_PORT, PEER_PORT

    @staticmethod
    def _hardware(node):
        return f'02:77:00:00:00:{node:02x}'

    def _add(self, node):
        space = self.spaces[node] = Namespace()
        away = f'netns /proc/self/fd/{space.descriptor}'
        self.switch.ip([f'link add p{node} type veth peer name peer address {self._hardware(node)} {away}',
                        f'link add c{node} type veth peer name client {away}',
                        f'link set p{node} master peers up', f'link set c{node} master clients up'],
                       pass_fds=[space.descriptor])
        # Use static neighbour entries, so that reachability does not depend on ARP.
        space.ip([f'addr add {self.peer_address(node)}/24 dev peer', 'link set peer up',
                  f'addr add {self.client_address(node)}/24 dev client', 'link set client up']
                 + [f'neigh add {self.peer_address(other)} lladdr {self._hardware(other)} dev peer '
                    'nud permanent' for other in self.nodes() if other != node])
        space.stop_offloading('peer')

    def close(self):
        for node in list(self._relays):
            self.undelay(node)
        for space in (*self.spaces.values(), *self.hosts, self.switch):
            space.close()

    # ---- Client machines --------

    def add_host(self):
        """Adds a client machine that reaches the nodes, and returns its namespace."""
        number, space = len(self.hosts), Namespace()
        self.switch.ip([f'link add h{number} type veth peer name client netns /proc/self/fd/{space.descriptor}',
                        f'link set h{number} master clients up'], pass_fds=[space.descriptor])
        space.ip([f'addr add 10.78.0.{100 + number}/24 dev client', 'link set client up'])
        self.hosts.append(space)
        return space

    def cut_hosts(self, *hosts):
        """Cuts these machines off from the nodes, and reconnects all others."""
        ports = [f'h{self.hosts.index(host)}' for host in hosts]
        self.switch.run('nft', '-f', '-', input='\n'.join(
            ['add table bridge hosts', 'add chain bridge hosts forward { type filter hook forward priority 0; }',
             'flush chain bridge hosts forward',
             *(f'add rule bridge hosts forward {side} {port} drop' for port in ports for side in ('iifname', 'oifname'))]) + '\n')

    # ---- Lost packets ----

    def cut(self, *nodes):
        """Drops all packets between these nodes."""
        self.lose(1, [(one, other) for one in nodes for other in nodes if one != other])

    def isolate(self, node):
        self.lose(1, self.links([node]))

    def split(self, *groups):
        """Drops all packets between nodes that share no group."""
        together = {(one, other) for group in groups for one in group for other in group}
        self.lose(1, [link for link in self.links() if link not in together])

    def lose(self, share, links):
        """Silently drops this share of the packets on these links."""
        self.dropped.update({link: share for link in links})
        self._load_rules()

    def heal(self):
        """Ends all packet loss and resets. Delays and narrow links stay."""
        self.dropped = {}
        self._load_rules()
        for node in {node for link in self.refused for node in link}:
            self.spaces[node].run('nft', 'flush', 'ruleset')
        self.refused = set()

    def _load_rules(self):
        rules = []
        for (one, other), share in self.dropped.items():
            match = f'ether saddr {self._hardware(one)} ether daddr {self._hardware(other)}'
            chance = '' if share >= 1 else f'numgen random mod 10000 < {round(share * 10000)} '
            rules.append(f'add rule bridge faults forward {match} {chance}counter drop')
        self.switch.run('nft', '-f', '-', input='\n'.join(
            ['add table bridge faults',
             'add chain bridge faults forward { type filter hook forward priority 0; }',
             'flush chain bridge faults forward', *rules]) + '\n')

    def refuse(self, node, other):
        """Makes both nodes answer each other's packets with a TCP reset, so that connections break immediately."""
        for one, peer in ((node, other), (other, node)):
            self.spaces[one].run('nft', '-f', '-', input='\n'.join(
                ['add table inet faults',
                 'add chain inet faults input { type filter hook input priority 0; }',
                 f'add rule inet faults input ip saddr {self.peer_address(peer)} '
                 'tcp flags & rst == 0 reject with tcp reset']) + '\n')
        self.refused.add((node, other))

    # ---- Narrow links ----

    def narrow(self, node, rate, queue='400ms'):
        """Limits the node's traffic with its peers to `rate` (such as '1mbit') in each direction. Packets wait for at
        most `queue`."""
        for space, device in ((self.spaces[node], 'peer'), (self.switch, f'p{node}')):
            space.run('tc', 'qdisc', 'replace', 'dev', device, 'root', 'tbf', 'rate', rate, 'burst',
                      '16kb', 'latency', queue)

    def widen(self, node):
        for space, device in ((self.spaces[node], 'peer'), (self.switch, f'p{node}')):
            space.run('tc', 'qdisc', 'del', 'dev', device, 'root')

    # ---- Delay ----

    def delay(self, node, delay_ms, jitter_ms=0, repeat=0.0, seed=1):
        """Delays the node's packets to and from its peers by `delay_ms`, plus or minus `jitter_ms`, which reorders
        them. The share `repeat` of them arrives twice. A relay process forwards the packets, so the kernel does not
        need netem."""
        self.switch.ip([f'link add r{node} type veth peer name s{node}',
                        f'link set p{node} nomaster', f'link set s{node} master peers up',
                        f'link set r{node} up'])
        relay = subprocess.Popen(
            [*self.switch.prefix(), 'setpriv', '--pdeathsig', 'KILL', sys.executable, str(RELAY),
             f'p{node}', f'r{node}', str(delay_ms), str(jitter_ms), str(repeat), str(seed)],
            pass_fds=[self.switch.descriptor], stdin=subprocess.DEVNULL, stdout=subprocess.PIPE)
        self._relays[node] = relay
        if relay.stdout.readline() != b'ready\n':
            raise RuntimeError(f'the relay of node {node} did not start')

    def separate(self, delay_ms, jitter_ms=0):
        """Puts a delay of `delay_ms` each way between any two nodes. The relays of both add half of it."""
        for node in self.nodes():
            self.delay(node, delay_ms / 2, jitter_ms / 2, seed=node)

    def undelay(self, node):
        relay = self._relays.pop(node)
        relay.kill()
        relay.wait()
        relay.stdout.close()
        self.switch.ip([f'link del r{node}', f'link set p{node} master peers'])
