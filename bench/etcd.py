# SPDX-License-Identifier: Apache-2.0
"""Starts a cluster of etcd with TLS and a user, configured for its lowest cost."""
import base64
import contextlib
import http.client
import json
import pathlib
import shutil
import ssl
import subprocess
import sys
from typing import Iterator, Optional

from harness.cluster import tail
from harness.wait import wait_until
from harness.zookeeper.ensemble import free_ports
from measure import BUILD, START_S

PASSWORD = "the-password-of-the-bench"
# With this option, gRPC's own HTTP/2 server has the client port. Without it, TLS connections pass through that of Go's
# library, which is slower.
HTTP_APART = "--listen-client-http-urls"


def find(named: str) -> str:
    """Returns the named program, or else Debian's, which ./dev unpacks unless it is installed."""
    found = shutil.which(named) if named else shutil.which("etcd", path=f"/usr/bin:{BUILD}")
    return found or sys.exit(f"--etcd: there is no program {named or BUILD / 'etcd'}")


def url(port: int) -> str:
    return f"https://127.0.0.1:{port}"


class Member:
    def __init__(self, program: str, directory: pathlib.Path, files: pathlib.Path, ports: list[int], peers: str, apart: bool):
        self.port, peer_port, http_port = ports
        self.http_port = http_port if apart else self.port
        self.log = directory / f"etcd{peer_port}.log"
        self.trust = ssl.create_default_context(cafile=files / "authority.pem")
        command = [program, "--name", str(peer_port), "--data-dir", directory / f"etcd{peer_port}", "--initial-cluster", peers,
                   "--listen-client-urls", url(self.port), "--advertise-client-urls", url(self.port),
                   "--listen-peer-urls", url(peer_port), "--initial-advertise-peer-urls", url(peer_port),
                   "--cert-file", files / "node.pem", "--key-file", files / "node.key",
                   "--peer-cert-file", files / "node.pem", "--peer-key-file", files / "node.key",
                   "--peer-trusted-ca-file", files / "authority.pem", "--peer-client-cert-auth",
                   "--auth-token", "simple", "--logger", "zap", "--log-level", "error",
                   *([HTTP_APART, url(http_port)] if apart else [])]
        with self.log.open("w") as log:
            self.process = subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=log, stderr=log)

    def ask(self, path: str, body: Optional[dict] = None) -> str:
        with contextlib.closing(http.client.HTTPSConnection("127.0.0.1", self.http_port, timeout=START_S, context=self.trust)) as connection:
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

    def stop(self) -> None:
        self.process.kill()  # after SIGTERM, the last member would wait for the others
        self.process.wait()


class Etcd:
    """Running members. Their user may read and write the keys that begin with /w/."""

    def __init__(self, members: list[Member]):
        self.members = members
        for member in members:
            wait_until(member.is_ready, START_S, "etcd is ready", lambda: tail(member.log), every_s=0.1)
        self.version = json.loads(members[0].ask("/version"))["etcdserver"]
        keys = {"key": base64.b64encode(b"/w/").decode(), "range_end": base64.b64encode(b"/w0").decode()}
        for name in ("root", "web"):
            members[0].ask("/v3/auth/role/add", {"name": name})
            members[0].ask("/v3/auth/user/add", {"name": name, "password": PASSWORD})
            members[0].ask("/v3/auth/user/grant", {"user": name, "role": name})
        members[0].ask("/v3/auth/role/grant", {"name": "web", "perm": {"permType": "READWRITE", **keys}})
        members[0].ask("/v3/auth/enable", {})

    def __iter__(self) -> Iterator[Member]:
        return iter(self.members)

    def leader(self) -> Member:
        return wait_until(lambda: next(filter(Member.leads, self), None), START_S, "etcd has a leader", every_s=0.1)

    def new_token(self) -> str:
        """Returns a token of the user. It expires if a member does not see it for five minutes."""
        return json.loads(self.leader().ask("/v3/auth/authenticate", {"name": "web", "password": PASSWORD}))["token"]


@contextlib.contextmanager
def started(program: str, directory: pathlib.Path, files: pathlib.Path, count: int) -> Iterator[Etcd]:
    """`files` is the directory with the authority and a certificate for 127.0.0.1."""
    apart = HTTP_APART in subprocess.run([program, "--help"], stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True).stdout
    ports = free_ports(3 * count)
    peers = ",".join(f"{port}={url(port)}" for port in ports[1::3])
    with contextlib.ExitStack() as stack:
        members = []
        for first in range(0, len(ports), 3):
            members.append(Member(program, directory, files, ports[first:first + 3], peers, apart))
            stack.callback(members[-1].stop)
        yield Etcd(members)
