# SPDX-License-Identifier: Apache-2.0
"""Compares this build with another curlewd, such as that of an earlier commit. Each load runs on both alternately,
several times. A row shows both medians, the median ratio of the pairs, and the interquartile range of these ratios."""
import contextlib
import itertools
import statistics
import sys
import tempfile

from harness import netns
from harness.node import binary
import access
import beside_zookeeper
import distant
from measure import ROUNDS, SECONDS, curlewd, load, request, row, setting
from nodes import Measured, priced

PAIRS, LOAD_S = 5 * ROUNDS, SECONDS / 4  # many short loads, because machine speed drifts
READ, WRITE = ("GET", "/v1/znodes/r"), ("PUT", "/v1/znodes/w/k%u?parents", 100)
LOCAL = ("GET", "/v1/znodes/r?consistency=local")
FIGURES = {"rate": ("rate", "req/s", 1), "cost_s": ("processor", "us", 10), "p50_us": ("p50", "us", 1),
           "p99_us": ("p99", "us", 1)}
PARTS = ["single", "reads", "writes", "large", "distant"]  # the last two run only if they are named


def pair(name, both, load_once, keys=("rate", "cost_s"), remark=lambda ratio: ""):
    """`both` holds the servers of this build and of the other one. The order alternates."""
    results = [[priced(servers, lambda: load_once(servers)) for servers in both[::order]][::order]
               for order in ([1, -1] * PAIRS)[:PAIRS]]
    for key in keys:
        what, unit, factor = FIGURES[key]
        ours, other = (statistics.median(result[key] for result in column) * factor for column in zip(*results))
        low, middle, high = statistics.quantiles(our[key] / max(their[key], 1e-9) for our, their in results)
        row(f"{name}: {what}", ours, unit, other, middle, f"{low:.2f} to {high:.2f}{remark(middle)}")


def ask(port, connections, what):
    return load(port, connections, *what, seconds=LOAD_S, keys=10000)


def call(server, kind, requests):
    result = access.told(access.calling(server.port, kind, access.CLIENTS, requests, LOAD_S))
    return {**result, "rate": result["requests"] / result["seconds"]}


@contextlib.contextmanager
def started(other, start):
    """Starts the servers of both builds. `start` is called with a name for their directory."""
    with contextlib.ExitStack() as stack:
        both = []
        for name, daemon in (("ours", binary()), ("other", other)):
            with setting(CURLEWD=daemon):
                both.append(start(name))
            stack.callback(both[-1].stop)
        yield both


def one_node(both):
    for server in both:
        request(server.port, "PUT", "/v1/znodes/r", b"x" * 100)
    pair("local read", both, lambda server: ask(server.port, 64, LOCAL))
    pair("linearizable read", both, lambda server: ask(server.port, 64, READ))
    pair("write", both, lambda server: ask(server.port, 64, WRITE))
    pair("write, 1 connection", both, lambda server: ask(server.port, 1, WRITE), ["p50_us"])
    pair("new connection", both, lambda server: call(server, "plain", 1))
    pair("read with TLS", both, lambda server: call(server, "tls", 10 ** 9))
    pair("new connection with TLS", both, lambda server: call(server, "tls", 1))


def reads(both):
    for cluster in both:
        request(cluster[1].port, "PUT", "/v1/znodes/r", b"x" * 100)
    pair("3 nodes, read at the leader", both, lambda cluster: ask(cluster.leader().port, 64, READ))
    pair("3 nodes, read at a follower", both, lambda cluster: ask(cluster.follower().port, 64, READ))
    for cluster in both:
        beside_zookeeper.fill(cluster.ports()[0])
    for clients, depth in (64, 1), (8, 100):
        pair(f"3 nodes, ZooKeeper, {clients} read, {depth} in flight", both,
             lambda cluster: beside_zookeeper.load(cluster.ports(), clients, "get", 100, depth, seconds=2 * LOAD_S))


def write(protocol, ports, clients, depth=1):
    """Runs a write load for twice the usual time, because the processor time includes opening and closing the
    sessions of ZooKeeper clients."""
    if protocol == "HTTP":
        return load(ports, clients, *WRITE, seconds=2 * LOAD_S, keys=10000)
    return beside_zookeeper.load(ports, clients, "set", 100, depth, seconds=2 * LOAD_S)


def writes(both):
    for cluster in both:
        beside_zookeeper.fill(cluster.ports()[0])
        load(cluster.ports(), 256, *WRITE, seconds=2 * SECONDS, keys=10000)  # fills the history
    for protocol, clients in itertools.product(("ZooKeeper", "HTTP"), (1, 16, 64, 256)):
        pair(f"3 nodes, {protocol}, {clients} write", both, lambda cluster: write(protocol, cluster.ports(), clients), FIGURES)
    with setting(RATE=8000):
        pair("3 nodes, HTTP, 8,000 writes/s", both, lambda cluster: write("HTTP", cluster.ports(), 64), ["p50_us", "p99_us"])
    with setting(BURSTS=1):
        pair("3 nodes, ZooKeeper, bursts of 100", both, lambda cluster: write("ZooKeeper", cluster.ports(), 1, 100), ["p50_us", "p99_us"])


def large_writes(both):
    for cluster in both:
        beside_zookeeper.fill(cluster.ports()[0])
    for clients, length in ((1, 100000), (16, 100000), (16, 1000000), (64, 4000)):
        pair(f"3 nodes, HTTP, {clients} write {length // 1000} kB", both,
             lambda cluster: load(cluster.ports(), clients, *WRITE[:2], length, seconds=SECONDS, keys=100), ["rate"])
    pair("3 nodes, ZooKeeper, 8 pipelines", both, lambda cluster: write("ZooKeeper", cluster.ports(), 8, 100), ["rate"])


def distant_writes(both, delay_ms):
    """Measures the leader and the followers separately. A follower's clients wait twice as long, so a common median
    would show only one of the two groups."""
    def at(nodes, protocol, clients):
        def load_once(cluster):
            ports = cluster.ports()[nodes]
            with cluster.entered():
                return write(protocol, ports, clients)
        return load_once

    for cluster in both:
        port = cluster.ports()[0]
        with cluster.entered():
            beside_zookeeper.fill(port)
    for (where, nodes), (protocol, clients) in itertools.product(
            (("leader", slice(1)), ("followers", slice(1, 3))), (("HTTP", 1), ("HTTP", 16), ("HTTP", 256), ("ZooKeeper", 64))):
        pair(f"{delay_ms} ms, {protocol}, {clients} at the {where}", both, at(nodes, protocol, clients), ["p50_us", "p99_us"])


def table(directory, other, only):
    def place(name):
        return tempfile.mkdtemp(prefix=name, dir=directory)

    if only in (None, "single"):
        files = access.certificate(directory)
        with started(other, lambda name: curlewd(place(name), "--tls-certificate", files[0], "--tls-key", files[1])) as both:
            one_node(both)
    if only in (None, "reads", "writes"):
        with started(other, lambda name: Measured(place(name), 3)) as both:
            if only != "writes":
                reads(both)
            if only != "reads":
                writes(both)
    if only == "large":
        with started(other, lambda name: Measured(place(name), 3)) as both:
            large_writes(both)
    if only == "distant":
        if (reason := netns.why_not()) is not None:
            sys.exit(f"distant nodes cannot be measured here: {reason}")
        for delay_ms in (0.5, 5):
            with started(other, lambda name: distant.Distant(place(name), delay_ms)) as both:
                distant_writes(both, delay_ms)
