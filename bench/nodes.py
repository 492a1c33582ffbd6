# SPDX-License-Identifier: Apache-2.0
"""Benchmarks of a cluster. The nodes, the load and the baseline share one machine, so the figures show the cost of
replication, not what a cluster on separate machines can do. Writes are compared with the bare server, local reads
with a single node, and linearizable reads with local ones."""
import os
import statistics
import subprocess
import sys
import time

from harness.cluster import Cluster
from harness.node import LISTENING, SOURCE
from measure import ROUNDS, SECONDS, baseline, compare, curlewd, load, processor_s, request, resident_mib, row, settings

PARTS = ["writes", "reads", "catch_up", "failover", "links"]
MISSED_S = 8  # seconds of writes that a node misses before it catches up
CATCH_UP_S = 120
FAILOVER_RUNS = 10
SCRIPT_S = 600


def leader_first(cluster):
    """Returns the ports of the nodes, the leader's first. A single client uses the first one."""
    leader = cluster.leader()
    return [node.port for node in sorted(cluster, key=lambda node: node is not leader)]


class Measured(Cluster):
    """A running cluster whose clients use 127.0.0.1. The leader is looked up each time it is needed."""

    def __init__(self, directory, count, *options, **more):
        super().__init__(count, directory, options, listen="127.0.0.1:0", **more)
        self.environ, self.has_peers = settings(), True
        for node in self:
            node.expected_errors = True
        self.__enter__()

    def follower(self):
        return self.others(self.leader())[0]

    def ports(self):
        return leader_first(self)


def all_processor_s(servers):
    """Returns the processor time of one server, or of all nodes of a cluster."""
    return sum(processor_s(server.process) for server in ([servers] if hasattr(servers, "process") else servers))


def priced(servers, load_once):
    """Runs a load, and adds `cost_s` to its figures: the servers' processor seconds per 100,000 requests."""
    before = all_processor_s(servers)
    result = load_once()
    result["cost_s"] = (all_processor_s(servers) - before) * 100000 / max(1, result["requests"])
    return result


def side_by_side(ours, theirs):
    """Runs two loads alternately, and returns the medians of all figures of each."""
    results = [(ours(), theirs()) for _ in range(ROUNDS)]
    return [{key: statistics.median(one[key] for one in column) for key in column[0]} for column in zip(*results)]


def write_rows(name, cluster, ports, bare, connections, aims):
    def ours():
        return priced(cluster, lambda: load(ports, connections, "PUT", "/v1/znodes/w/k%u?parents", 100, keys=10000))

    def theirs():
        return priced(bare, lambda: load(bare.port, connections, "PUT", "/", 100))

    our, their = side_by_side(ours, theirs)
    for what, key, unit in ((f"write, {name}: rate", "rate", "req/s"), ("  p50", "p50_us", "us"),
                            ("  p99", "p99_us", "us"), ("  processor, 100,000 requests", "cost_s", "s")):
        row(what, our[key], unit, their[key], our[key] / max(their[key], 1e-9), aims.get(key, ""))


def writes(cluster, directory):
    request(cluster[1].port, "PUT", "/v1/znodes/w", b"")
    bare = baseline(150, f"{directory}/fixed")
    # Use more workers, because a thread of the library stalls when exactly 128 of its sockets are ready.
    many = baseline(150, f"{directory}/many", workers=4)
    try:
        write_rows("1 connection, to the leader", cluster, cluster.leader().port, bare, 1, {"p50_us": "<= 1.80"})
        write_rows("1 connection, to a follower", cluster, cluster.follower().port, bare, 1, {})
        write_rows("64 connections, to all", cluster, cluster.ports(), bare, 64, {"rate": ">= 0.45"})
        write_rows("256 connections, to all", cluster, cluster.ports(), many, 256, {"rate": ">= 0.45"})
    finally:
        bare.stop()
        many.stop()


def reads(cluster, directory):
    alone = curlewd(f"{directory}/alone")

    def get(node, query):
        return lambda: load(node.port, 64, "GET", "/v1/znodes/r" + query)

    def cost(name, node, query):
        result = priced(cluster, get(node, query))
        row(f"  {name} read: processor, 100,000 requests", result["cost_s"], "s")

    try:
        for port in (cluster[1].port, alone.port):
            request(port, "PUT", "/v1/znodes/r", b"x" * 100)
        leader, follower = cluster.leader(), cluster.follower()
        local = "?consistency=local"
        compare("local read of a follower, of a single node", get(follower, local), get(alone, local), ">= 0.90")
        compare("linearizable read of the leader, local", get(leader, ""), get(leader, local), ">= 0.40")
        compare("linearizable read of a follower, local", get(follower, ""), get(follower, local), "")
        for name, node, query in (("local", follower, local), ("leader's", leader, ""), ("follower's", follower, "")):
            cost(name, node, query)
        for name, node in (("the leader", leader), ("a follower", follower)):
            one = load(node.port, 1, "GET", "/v1/znodes/r")
            row(f"linearizable read of {name}, 1 connection: p50", one["p50_us"], "us")
    finally:
        alone.stop()


def is_ready(node):
    found = LISTENING.search(node.log())
    node.port = found and int(found[2])
    return found and node.is_ready()


def keep_to(process, processors):
    """Pins all threads of a process to these processors."""
    for thread in os.listdir(f"/proc/{process}/task"):
        os.sched_setaffinity(int(thread), processors)


def catch_up(cluster):
    """Measures the effect on clients of the other nodes while a restarted node catches up. That node gets one
    processor to itself, to imitate a separate machine. The other nodes and the load share the rest. All use the same
    disk."""
    all_processors = os.sched_getaffinity(0)
    its_own = {max(all_processors)}
    rest = all_processors - its_own or all_processors
    away = cluster.follower()
    away.kill()
    others = cluster.others(away)
    for node in others:
        keep_to(node.process.pid, rest)
    os.sched_setaffinity(0, rest)
    ports = [node.port for node in others]
    load(ports, 64, "PUT", "/v1/znodes/w/k%u?parents", 4000, seconds=MISSED_S, keys=20000)

    def writes():
        return priced(others, lambda: load(ports, 64, "PUT", "/v1/znodes/w/k%u?parents", 100, seconds=1, keys=10000))

    before = [writes() for _ in range(5)]
    os.sched_setaffinity(0, its_own)
    away.spawn()
    os.sched_setaffinity(0, rest)
    began = time.monotonic()
    during = [writes()]
    while not is_ready(away) and time.monotonic() - began < CATCH_UP_S:
        during.append(writes())
    for what, key, unit, aim in (("write while a node catches up: rate", "rate", "req/s", ">= 0.90"),
                                 ("  p99", "p99_us", "us", ""),
                                 ("  processor of the others, 100,000 requests", "cost_s", "s", "")):
        with_it, without = (statistics.median(one[key] for one in column) for column in (during, before))
        row(what, with_it, unit, without, with_it / without, aim)
    row("  it took, after writes of 8 s were missed", time.monotonic() - began, "s")
    os.sched_setaffinity(0, all_processors)


def in_namespaces(script, *arguments):
    """Runs a benchmark script that creates its own cluster in network namespaces."""
    print(flush=True)
    try:
        subprocess.run([sys.executable, SOURCE / "bench" / script, *arguments], timeout=SCRIPT_S)
    except subprocess.TimeoutExpired:
        print(f"{script}: not done within {SCRIPT_S} s")


def table(directory, count, only):
    cluster = Measured(directory, count)
    try:
        row("idle RSS of a node, the largest", max(resident_mib(node.process) for node in cluster), "MiB")
        before = all_processor_s(cluster)
        time.sleep(SECONDS)
        row("idle: processor of a node", (all_processor_s(cluster) - before) / SECONDS / count * 100, "%")
        if only in (None, "writes"):
            writes(cluster, directory)
            row("  RSS of a node after that, the largest", max(resident_mib(node.process) for node in cluster), "MiB")
        if only in (None, "reads"):
            reads(cluster, directory)
        if only in (None, "catch_up"):
            catch_up(cluster)
    finally:
        cluster.stop()
    if only in (None, "failover"):
        in_namespaces("failover.py", "--runs", str(FAILOVER_RUNS))
    if only in (None, "links"):
        in_namespaces("full_links.py")
