# SPDX-License-Identifier: Apache-2.0
"""Compares three Curlew nodes with three of etcd, with the same delay between every pair of nodes. Both have their
default timeouts. Clients have no delay, and use HTTP/1.1: for etcd, that is its JSON gateway. Needs root, for network
namespaces.

BENCH_DELAYS names the one-way delays in ms, such as 0,150. BENCH_ROUNDS is the number of fail-overs of each kind."""
import concurrent.futures
import contextlib
import dataclasses
import json
import os
import pathlib
import random
import select
import statistics
import sys
import tempfile
import time
from typing import Callable, Iterator, Optional, Sequence, Union

from harness import netns
from harness.cluster import Cluster, Node
from harness.connection import Connection, Lost, NotSent
import etcd
import failover
from measure import ROUNDS, START_S, settings

Server = Union[Node, etcd.NamespaceMember]
Request = tuple[str, str, Optional[bytes]]  # method, target, body

VALUE = "x" * 100
SAMPLES, SAMPLE_S = 7, 0.5  # a latency is the median of at least so many requests, and of at least so much time
RETRY_S = 0.02  # between two writes to a node during a fail-over
ATTEMPT_S = 3  # timeout of each such write
SETTLE_S = 0.5  # minimum time between a recovery and the next fault
COLUMNS = ("ready", "write, leader", "write, follower", "read, leader", "read, follower", "SIGKILL", "SIGSTOP")


class Failed(Exception):
    """A figure cannot be measured. The message is the text of its cell."""


@dataclasses.dataclass
class Product:
    """Three nodes that have just been started."""

    nodes: Sequence[Server]
    leader: Callable[[], Server]
    write: Request
    read: Request  # linearizable, which is the default of both products

    def followers(self, leader: Server) -> list[Server]:
        return [node for node in self.nodes if node is not leader]


@contextlib.contextmanager
def curlew_nodes(directory: pathlib.Path, network: netns.Network) -> Iterator[Product]:
    cluster = Cluster(3, directory, ["--access", "open"], network=network)
    cluster.environ, cluster.prefix = settings(), ["setpriv", "--pdeathsig", "KILL"]
    try:
        for node in cluster:
            node.spawn()
        yield Product(list(cluster), cluster.leader, ("PUT", "/v1/znodes/k", VALUE.encode()), ("GET", "/v1/znodes/k", None))
        sys.stderr.writelines(f"{fault}\n" for node in cluster for fault in node.faults())
    finally:
        cluster.close()


@contextlib.contextmanager
def etcd_nodes(program: str, directory: pathlib.Path, network: netns.Network) -> Iterator[Product]:
    key = {"key": etcd.encoded("k")}
    write, read = json.dumps({**key, "value": etcd.encoded(VALUE)}).encode(), json.dumps(key).encode()
    with contextlib.closing(network), etcd.in_namespaces(program, directory, network) as members:
        yield Product(members, lambda: etcd.leader_of(members), ("POST", "/v3/kv/put", write), ("POST", "/v3/kv/range", read))


def delayed_network(delay_ms: float) -> netns.Network:
    """There are no relays for 0 ms."""
    network = netns.Network(3)
    if delay_ms:
        network.separate(delay_ms)
    return network


def ready_s(product: Product) -> float:
    """Waits until all nodes are ready. Asks them at the same time, because etcd's check takes a round trip."""
    begin = time.monotonic()

    def wait(node: Server) -> None:
        while not node.is_ready():
            if time.monotonic() > begin + START_S:
                raise Failed(f"not ready in {START_S} s")
            time.sleep(0.01)

    with concurrent.futures.ThreadPoolExecutor(len(product.nodes)) as pool:
        list(pool.map(wait, product.nodes))
    return time.monotonic() - begin


def request_s(connection: Connection, request: Request) -> float:
    begin = time.monotonic()
    status = connection.request(*request).status
    if status not in (200, 201):
        raise Failed(f"status {status}")
    return time.monotonic() - begin


def latency(product: Product, request: Request, at_leader: bool) -> str:
    """Sends one request at a time, on one connection."""
    leader = product.leader()
    node = leader if at_leader else product.followers(leader)[0]
    with contextlib.closing(node.connection(START_S)) as connection:
        request_s(connection, request)  # opens the connection
        times: list[float] = []
        while len(times) < SAMPLES or sum(times) < SAMPLE_S:
            times.append(request_s(connection, request))
    if product.leader() is not leader:
        raise Failed("leader changed")
    return f"{statistics.median(times) * 1000:.1f} ms"


def next_write_s(nodes: Sequence[Server], write: Request, begin: float) -> float:
    """Sends each node a new write every RETRY_S, and returns the time of the first acknowledgement. etcd drops writes
    during an election, and reports that only after 7 s. Earlier writes stay open, because a reply takes round trips."""
    sent: dict[failover.Probe, float] = {}
    try:
        while (now := time.monotonic()) < begin + START_S:
            for node in nodes:
                probe = failover.Probe(node.connection(START_S), *write)
                sent[probe] = now
                probe.send()
            while (left_s := now + RETRY_S - time.monotonic()) > 0:
                answered = select.select([probe.socket for probe in sent], [], [], left_s)[0]
                for probe in [probe for probe in sent if probe.socket in answered or sent[probe] < now - ATTEMPT_S]:
                    if probe.socket in answered and probe.acknowledged():
                        return time.monotonic() - begin
                    probe.connection.close()
                    del sent[probe]
        raise Failed(f"no write in {START_S} s")
    finally:
        for probe in sent:
            probe.connection.close()


def fail_over_s(product: Product, fault: Callable) -> float:
    ready_s(product)
    for node in product.nodes:  # a node that has just resumed can report that it is ready before it knows the leader
        next_write_s([node], product.write, time.monotonic())
    time.sleep(SETTLE_S + random.uniform(0, 0.2))  # a random point between two heartbeats
    leader = product.leader()
    begin = time.monotonic()
    repair = fault(product, leader)
    try:
        return next_write_s(product.followers(leader), product.write, begin)
    finally:
        repair()


def fail_over(product: Product, fault: Callable) -> str:
    return f"{statistics.median(fail_over_s(product, fault) for _ in range(ROUNDS)) * 1000:.0f} ms"


def cell(measure: Callable[..., str], *arguments: object) -> str:
    try:
        return measure(*arguments)
    except Failed as failure:
        return str(failure)
    except (AssertionError, NotSent, Lost, OSError) as error:  # the harness raises AssertionError if a wait times out
        print(error, file=sys.stderr)
        return "failed"


def cells(product: Product) -> list[str]:
    try:
        ready = f"{ready_s(product):.2f} s"
    except Failed as failure:
        return [str(failure)]
    return [ready, *(cell(latency, product, request, at_leader) for request in (product.write, product.read) for at_leader in (True, False)),
            *(cell(fail_over, product, fault) for fault in (failover.kill, failover.stop))]


def print_row(delay: str, name: str, texts: Sequence[str]) -> None:
    print(f"{delay:>7}  {name:7}", *(f"{text:>17}" for text in texts), flush=True)


def table(directory: str, etcd_named: Optional[str]) -> None:
    if (reason := netns.why_not()) is not None:
        sys.exit(f"--distant needs root and network namespaces: {reason}")
    program = etcd.find(etcd_named or "")
    delays_ms = [float(delay) for delay in os.environ.get("BENCH_DELAYS", "0,30,70").split(",")]
    print(f"Delays are one-way. SIGKILL and SIGSTOP: from the leader's fault to the next acknowledged write, median of {ROUNDS}.\n"
          "Latencies are medians on one kept HTTP/1.1 connection. etcd's include its JSON gateway, which matters only at 0 ms.")
    print_row("delay", "", COLUMNS)
    for delay_ms in delays_ms:
        for name in ("Curlew", "etcd"):
            with tempfile.TemporaryDirectory(dir=directory) as temporary:
                place, network = pathlib.Path(temporary), delayed_network(delay_ms)
                with curlew_nodes(place, network) if name == "Curlew" else etcd_nodes(program, place, network) as product:
                    print_row(f"{delay_ms:g} ms", name, cells(product))
