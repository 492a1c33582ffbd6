# SPDX-License-Identifier: Apache-2.0
"""Starts a cluster of etcd, configured for its lowest cost: with TLS and a user, or with neither. In network
namespaces, it has its default options."""
import base64
import contextlib
import http.client
import json
import pathlib
import shutil
import signal
import ssl
import subprocess
import sys
from typing import Iterator, Optional, Sequence, TypeVar

from harness import netns
from harness.cluster import tail
from harness.connection import Connection
from harness.wait import wait_until
from harness.zookeeper.ensemble import free_ports
from measure import BUILD, START_S

PASSWORD = "the-password-of-the-bench"
# With this option, gRPC's own HTTP/2 server has the client port. Without it, TLS connections pass through that of Go's
# library, which is slower.
HTTP_APART = "--listen-client-http-urls"
TXN_OPS = 1000
LARGE = ["--max-txn-ops", str(TXN_OPS), "--quota-backend-bytes", str(8 << 30)]


def find(named: str) -> str:
    """Returns the named program, or else Debian's, which ./dev unpacks unless it is installed."""
    found = shutil.which(named) if named else shutil.which("etcd", path=f"/usr/bin:{BUILD}")
    return found or sys.exit(f"--etcd: there is no program {named or BUILD / 'etcd'}")


def url(port: int, files: Optional[pathlib.Path]) -> str:
    return f"{'https' if files else 'http'}://127.0.0.1:{port}"


def encoded(text: str) -> str:
    return base64.b64encode(text.encode()).decode()


def peer_options(files: pathlib.Path) -> list:
    return ["--peer-cert-file", files / "node.pem", "--peer-key-file", files / "node.key",
            "--peer-trusted-ca-file", files / "authority.pem", "--peer-client-cert-auth"]


def command(program: str, name: str, directory: pathlib.Path, peers: str, clients: str, peer: str) -> list:
    return [program, "--name", name, "--data-dir", directory, "--initial-cluster", peers,
            "--listen-client-urls", clients, "--advertise-client-urls", clients,
            "--listen-peer-urls", peer, "--initial-advertise-peer-urls", peer, "--logger", "zap", "--log-level", "error"]


class Member:
    inherited: Sequence[int] = ()  # descriptors that the prefix needs

    def __init__(self, program: str, directory: pathlib.Path, files: Optional[pathlib.Path], ports: list[int], peers: str, apart: bool,
                 prefix: Sequence[str]):
        self.port, peer_port, http_port = ports
        self.http_port = http_port if apart else self.port
        self.directory, self.log = directory / f"etcd{peer_port}", directory / f"etcd{peer_port}.log"
        self.trust = files and ssl.create_default_context(cafile=files / "authority.pem")
        peer_files = None if prefix else files
        clients, peer = url(self.port, files), url(peer_port, peer_files)
        self.command = [*command(program, str(peer_port), self.directory, peers, clients, peer), "--auth-token", "simple",
                        *(["--cert-file", files / "node.pem", "--key-file", files / "node.key"] if files else LARGE),
                        *(peer_options(peer_files) if peer_files else []), *([HTTP_APART, url(http_port, files)] if apart else [])]
        self.prefix = list(prefix)
        self.spawn()

    def spawn(self) -> None:
        with self.log.open("a") as log:
            self.process = subprocess.Popen([*self.prefix, *self.command], stdin=subprocess.DEVNULL, stdout=log, stderr=log, pass_fds=self.inherited)

    def connect(self) -> http.client.HTTPConnection:
        if self.trust:
            return http.client.HTTPSConnection("127.0.0.1", self.http_port, timeout=START_S, context=self.trust)
        return http.client.HTTPConnection("127.0.0.1", self.http_port, timeout=START_S)

    def ask(self, path: str, body: Optional[dict] = None) -> str:
        with contextlib.closing(self.connect()) as connection:
            connection.request("GET" if body is None else "POST", path, None if body is None else json.dumps(body))
            reply = connection.getresponse()
            text = reply.read().decode()
        if reply.status != 200:
            raise ConnectionError(f"etcd replied {reply.status} to {path}: {text}")
        return text

    def is_ready(self) -> bool:
        if self.process.poll() is not None:
            sys.exit(f"etcd has exited:\n{tail(self.log)}")
        with contextlib.suppress(OSError):
            return json.loads(self.ask("/health"))["health"] == "true"
        return False

    def leads(self) -> bool:
        return "\netcd_server_is_leader 1\n" in self.ask("/metrics")

    def kill(self) -> None:
        self.process.kill()  # after SIGTERM, the last member would wait for the others
        self.process.wait()


class NamespaceMember(Member):
    """A member in a network namespace. It has the methods of harness.cluster.Node that the faults of failover.py need."""

    def __init__(self, program: str, directory: pathlib.Path, network: netns.Network, number: int):
        peer_urls = {each: f"http://{network.peer_address(each)}:{network.ports(each)[1]}" for each in network.nodes()}
        peers, space = ",".join(f"{each}={peer}" for each, peer in peer_urls.items()), network.spaces[number]
        self.switch, self.host, self.port = network.switch, network.client_address(number), network.ports(number)[0]
        self.directory, self.log = directory / f"etcd{number}", directory / f"etcd{number}.log"
        self.command = command(program, str(number), self.directory, peers, f"http://{self.host}:{self.port}", peer_urls[number])
        self.prefix, self.inherited = [*space.prefix(), "setpriv", "--pdeathsig", "KILL"], [space.descriptor]
        self.spawn()

    def connection(self, timeout_s: float) -> Connection:
        return Connection(self.switch, self.host, self.port, timeout_s)

    def connect(self) -> http.client.HTTPConnection:
        connection = http.client.HTTPConnection(self.host, self.port, timeout=START_S)
        with self.switch.entered():
            connection.connect()
        return connection

    def send(self, signal_number: int) -> None:
        self.process.send_signal(signal_number)

    def pause(self) -> None:
        self.send(signal.SIGSTOP)

    def resume(self) -> None:
        self.send(signal.SIGCONT)


AnyMember = TypeVar("AnyMember", bound=Member)


def leader_of(members: Sequence[AnyMember]) -> AnyMember:
    return wait_until(lambda: next(filter(Member.leads, members), None), START_S, "etcd has a leader", every_s=0.1)


class Etcd:
    """Running members."""

    def __init__(self, members: list[Member]):
        self.members = members
        for member in members:
            wait_until(member.is_ready, START_S, "etcd is ready", lambda: tail(member.log), every_s=0.1)
        self.version = json.loads(members[0].ask("/version"))["etcdserver"]

    def require_tokens(self) -> None:
        """Adds a user that may read and write the keys that begin with /w/."""
        ask = self.members[0].ask
        for name in ("root", "web"):
            ask("/v3/auth/role/add", {"name": name})
            ask("/v3/auth/user/add", {"name": name, "password": PASSWORD})
            ask("/v3/auth/user/grant", {"user": name, "role": name})
        ask("/v3/auth/role/grant", {"name": "web", "perm": {"permType": "READWRITE", "key": encoded("/w/"), "range_end": encoded("/w0")}})
        ask("/v3/auth/enable", {})

    def fill(self, keys: int) -> None:
        """Creates /w/k0 and the following keys, with 100 bytes each."""
        leader, value = self.leader(), encoded("x" * 100)
        for first in range(0, keys, TXN_OPS):
            numbers = range(first, min(first + TXN_OPS, keys))
            leader.ask("/v3/kv/txn", {"success": [{"requestPut": {"key": encoded(f"/w/k{number}"), "value": value}} for number in numbers]})
        if self.count("/w/") != keys:
            sys.exit(f"etcd does not have the {keys} keys that were written")

    def count(self, parent: str) -> int:
        """Returns the number of keys that begin with `parent`, which ends in a slash."""
        keys = {"key": encoded(parent), "range_end": encoded(parent[:-1] + "0"), "count_only": True}
        return int(json.loads(self.leader().ask("/v3/kv/range", keys)).get("count", 0))

    def __iter__(self) -> Iterator[Member]:
        return iter(self.members)

    def leader(self) -> Member:
        return leader_of(self.members)

    def new_token(self) -> str:
        """Returns a token of the user. It expires if a member does not see it for five minutes."""
        return json.loads(self.leader().ask("/v3/auth/authenticate", {"name": "web", "password": PASSWORD}))["token"]


@contextlib.contextmanager
def started(program: str, directory: pathlib.Path, files: Optional[pathlib.Path], count: int, prefixes: Sequence[Sequence[str]] = ()) -> Iterator[Etcd]:
    """`files` is the directory with the authority and a certificate for 127.0.0.1. Without it, the cluster has
    neither TLS nor a user, and takes large transactions and a large database. With `prefixes`, which put each member
    into a cgroup, it has no user, and TLS only for clients."""
    apart = HTTP_APART in subprocess.run([program, "--help"], stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True).stdout
    ports = free_ports(3 * count)
    peers = ",".join(f"{port}={url(port, None if prefixes else files)}" for port in ports[1::3])
    with contextlib.ExitStack() as stack:
        members = []
        for first in range(0, len(ports), 3):
            members.append(Member(program, directory, files, ports[first:first + 3], peers, apart, prefixes[first // 3] if prefixes else ()))
            stack.callback(members[-1].kill)
        cluster = Etcd(members)
        if files and not prefixes:
            cluster.require_tokens()
        yield cluster


@contextlib.contextmanager
def in_namespaces(program: str, directory: pathlib.Path, network: netns.Network) -> Iterator[list[NamespaceMember]]:
    """Starts a member in each namespace of the network, and does not wait until they are ready."""
    with contextlib.ExitStack() as stack:
        members = []
        for number in network.nodes():
            members.append(NamespaceMember(program, directory, network, number))
            stack.callback(members[-1].kill)
        yield members
