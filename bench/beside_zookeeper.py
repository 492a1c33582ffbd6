# SPDX-License-Identifier: Apache-2.0
"""Benchmarks with ZooKeeper clients. Each round runs the same load against three Curlew nodes, three ZooKeepers and
the upper bound (limit.c), all on one machine. A printed ratio is the median of the ratios of the rounds."""
import contextlib
import json
import os
import statistics
import subprocess
import sys
import time

from harness.zookeeper import ensemble
from harness.zookeeper.raw import SET, Raw, create, put
from limit import Limit
from measure import BUILD, ROUNDS, SECONDS, address, addresses, resident_mib, row, setting
from nodes import Measured, leader_first, priced

PARTS = ["requests", "crowds", "failover"]
NODES = 3
ROOM = ("--max-connections", "20000", "--max-connections-per-address", "20000")
KEYS = 10000
CROWD = 10000
FIGURES = {"rate": ("req/s", 1), "p50_us": ("us", 1), "p99_us": ("us", 1), "open_ms": ("ms", 1),
           "cost_s": ("us", 10), "load_s": ("us", 10), "session_s": ("us", 10)}
FAILOVERS = int(os.environ.get("BENCH_FAILOVERS", "5"))


class Ensemble:
    """ZooKeeper servers with the interface of a Cluster."""

    def __init__(self, directory, count):
        self.nodes = ensemble.ensemble(directory, count)

    def ports(self):
        return leader_first(self)

    def leader(self):
        return next(node for node in self.nodes if ensemble.state(node.port) == "leader")

    def __iter__(self):
        return iter(self.nodes)

    def stop(self):
        for node in self.nodes:
            node.stop()


def load(ports, connections, operation, size=0, depth=1, seconds=SECONDS):
    with setting(DEPTH=depth, KEYS=KEYS):
        out = subprocess.run([BUILD / "bench/zk_load", addresses(ports), str(connections), str(seconds), operation, str(size)],
                             check=True, stdout=subprocess.PIPE, timeout=seconds + 300)
    result = json.loads(out.stdout)
    if result["errors"]:
        print(f"   ! {result['errors']} requests failed: {operation}")
    return result


def fill(port):
    """Creates the znodes that the loads read and write, 500 requests at a time."""
    client = Raw(*reversed(address(port)))
    client.hello(timeout_ms=40000)
    requests = [(1, 1, create("/w")), *((1, 1, create(f"/w/k{number:05}", "x" * 100)) for number in range(KEYS))]
    for at in range(0, len(requests), 500):
        client.send(*requests[at:at + 500])
        if any(client.reply().error for _ in requests[at:at + 500]):
            sys.exit("could not create the tree for the loads")
    client.send((1, -11, b""))
    client.reply()
    client.close()


def row_of_three(name, unit, turns, aims=("", "")):
    """`turns` holds the figures of Curlew, ZooKeeper and limit.c for each round."""
    ours, theirs, limit = (statistics.median(column) for column in zip(*turns))
    to_theirs, to_limit = (statistics.median(turn[0] / max(turn[other], 1e-9) for turn in turns) for other in (1, 2))
    row(name, ours, unit, theirs, to_theirs, f"{aims[0]:8} {limit:12,.1f} {to_limit:6.2f}  {aims[1]}")


def compare(clusters, name, figures, connections, *arguments, **more):
    """Prints the rows of one load. Each of `figures` has a name, a key of FIGURES, and its targets relative to
    ZooKeeper and to limit.c."""
    def once(cluster):
        ports = cluster.ports()
        result = priced(cluster, lambda: load(ports, connections, *arguments, **more))
        return {**result, "session_s": result["cost_s"] / connections}

    turns = [[once(cluster) for cluster in clusters] for _ in range(ROUNDS)]
    for what, key, *aims in figures:
        unit, factor = FIGURES[key]
        row_of_three(what.format(name), unit, [[result[key] * factor for result in turn] for turn in turns], aims or ("", ""))


# ---- Fail-over ---------------------------------------------------------------------------------

def write(ports, client):
    """Writes once through any node that accepts the write, and returns the connection used."""
    at = 0
    while True:
        try:
            if client is None:
                client = Raw(ports[at % len(ports)])
                client.hello(timeout_ms=10000)
            if client.ask(SET, put("/w", b"x")).error == 0:
                return client
        except OSError:
            pass
        if client is not None:
            client.close()
        client, at = None, at + 1
        time.sleep(0.001)


def outage_ms(cluster):
    """Returns the time from killing the leader to the next successful write through another node."""
    leader = cluster.leader()
    ports = [node.port for node in cluster if node is not leader]
    client = write(ports, None)
    leader.process.kill()
    began = time.monotonic()
    client = write(ports, client)
    took = (time.monotonic() - began) * 1000
    client.close()
    leader.process.wait()
    leader.start()
    if isinstance(cluster, Measured):
        cluster.wait_ready()
    return took


def failovers(both):
    """Compares only Curlew and ZooKeeper, because limit.c has no elections."""
    ours, theirs = (sorted(outage_ms(one) for _ in range(FAILOVERS)) for one in both)
    for what, at in (("median", FAILOVERS // 2), ("longest", -1)):
        row(f"the leader is killed, next write: {what}", ours[at], "ms", theirs[at], ours[at] / theirs[at], "<= 0.05")


# ---- The table ---------------------------------------------------------------------------------

def memory(clusters, when):
    turn = [max(resident_mib(node.process) for node in cluster) for cluster in clusters]
    row_of_three(f"memory of a node with its database, {when}", "MiB", [turn])


def requests(clusters):
    cost, p99 = ("  processor of the servers for each", "cost_s"), ("  p99", "p99_us")
    load_cost = ("  processor of the load for each", "load_s")

    compare(clusters, "write, 1 client at the leader", [("{}: p50", "p50_us", "<= 0.60", ""), cost], 1, "set", 100)
    compare(clusters, "writes, 16 clients", [("{}", "rate"), p99, cost], 16, "set", 100)
    for clients, rate_aim, cost_aim in ((64, ">= 0.75", "<= 2.10"), (256, ">= 0.60", "<= 2.50")):
        compare(clusters, f"writes, {clients} clients",
                [("{}", "rate", ">= 4.00", rate_aim), p99, (*cost, "", cost_aim), load_cost], clients, "set", 100)
    compare(clusters, "reads, 64 clients", [("{}", "rate", ">= 4.00", ">= 0.95"), p99, cost, load_cost], 64, "get")
    compare(clusters, "reads, 1 client", [("{}: p50", "p50_us"), cost], 1, "get")
    compare(clusters, "reads, 1 client, 100 in flight", [("{}", "rate", ">= 3.00", ""), cost], 1, "get", depth=100)
    memory(clusters, "after that")


def crowds(clusters):
    compare(clusters, f"{CROWD:,} sessions", [("{}: opened in", "open_ms"), ("  processor for each, with its end", "session_s")],
            CROWD, "open", seconds=0)
    compare(clusters, f"a change, {CROWD:,} watchers", [("{}: last event after", "p50_us", "<= 0.40", "")], CROWD, "watch")
    memory(clusters, "after that")


def table(directory, only):
    with contextlib.ExitStack() as stack:
        clusters = []
        for start in (lambda: Measured(directory, NODES, *ROOM), lambda: Ensemble(directory, NODES), lambda: Limit(directory)):
            clusters.append(start())
            stack.callback(clusters[-1].stop)
        for cluster in clusters[:2]:
            fill(cluster.ports()[0])
            load(cluster.ports(), 64, "set", 100, seconds=3 * SECONDS)  # warms up Java's JIT compiler
            load(cluster.ports(), 64, "get", seconds=3 * SECONDS)
        if only in (None, "requests"):
            requests(clusters)
        if only in (None, "crowds"):
            crowds(clusters)
        if only in (None, "failover"):
            failovers(clusters[:2])
