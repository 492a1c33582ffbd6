# SPDX-License-Identifier: Apache-2.0
"""Compares Curlew's HTTP API with etcd's gRPC API: three nodes of each on one machine. The lasting loads come first. The
short rows, which this file measures, use TLS for clients and between nodes, and a user's token. Their figures are the
median of the turns, and a ratio is the median of their ratios.

As a script, it runs only Curlew's nodes until Ctrl-C, and prints the variables for build/bench/api_load. That is for a
profiler."""
import contextlib
import functools
import json
import pathlib
import resource
import signal
import sys
import tempfile
from typing import Iterable, Iterator, NamedTuple, Optional

from harness.certificates import make_certificate
from harness.cluster import Node
from harness.loopback import OneAddress
import access
import api_load
import client_costs
import etcd
import fleet
import lasting
from api_load import Figures, in_turns, median, ratio
from measure import BUILD, ROUNDS, SECONDS, addresses, request
from nodes import Measured, leader_first

NODES = 3
COST_AIM, P99_AIM = 0.5, 1.0  # the highest ratios to etcd


class Row(NamedTuple):
    title: str
    operation: str
    connections: int
    clients: int


ROWS = {"writes": Row("writes, 63 connections", "write", 63, 63),
        "reads": Row("linearizable reads, 63 connections", "read", 63, 63),
        "events": Row("events, 900 connections", "watch", 900, 900),
        "shared-writes": Row("writes, 256 in flight on 3 connections", "write", 3, 256),
        "shared-reads": Row("linearizable reads, 256 in flight on 3 connections", "read", 3, 256),
        # With 300 watchers on a stream, etcd delivers a quarter of the events that it does with 100.
        "shared-events": Row("events, 900 watchers on 9 connections", "watch", 9, 900)}
PARTS = ["lasting", "fleet", "idle", "short", "clients", *ROWS]


class Closed(Measured):
    def leader(self) -> Node:
        def named() -> Node:
            return self.nodes.get(json.loads(request(self[1].port, "GET", "/v1/cluster", None, access.ROOT)[1])["leader"])
        return self.wait(named, "a leader")


@contextlib.contextmanager
def curlew(directory: pathlib.Path, files: pathlib.Path) -> Iterator[Closed]:
    """`files` is the directory with the authority and a certificate for 127.0.0.1."""
    network = OneAddress(NODES)
    make_certificate(files, network.address, "peer")
    cluster = Closed(directory, NODES, *access.closed(directory), "--tls-certificate", files / "node.pem", "--tls-key", files / "node.key",
                     "--peer-certificate", files / "peer.pem", "--peer-key", files / "peer.key", "--peer-authority", files / "authority.pem",
                     network=network)
    try:
        access.add_user(cluster[1].port)
        api_load.run(cluster, cluster.ports(), "http1", "write", 63, 63, SECONDS, TOKEN=access.TOKEN)  # creates the keys
        yield cluster
    finally:
        cluster.stop()


def line(name: str, *cells: str) -> None:
    print((f"{name:52}" + "".join(f"{cell:>{width}}" for cell, width in zip(cells, (10, 9, 7, 15, 7, 8)))).rstrip(), flush=True)


def compare(row: Row, ours: Closed, theirs: etcd.Etcd) -> bool:
    """Prints a row, and returns whether one of the HTTP versions meets the aim."""
    def once(servers: Iterable, token: str, protocol: str, connections: int) -> Figures:
        return api_load.run(servers, leader_first(servers), protocol, row.operation, connections, row.clients, SECONDS, TOKEN=token)

    other = f"etcd {theirs.version}, gRPC"
    http1 = "Curlew, HTTP/1.1" + (f", which needs {row.clients} connections" if row.clients > row.connections else "")
    loads = {other: lambda: once(theirs, theirs.new_token(), "grpc", row.connections),
             http1: functools.partial(once, ours, access.TOKEN, "http1", row.clients),
             "Curlew, HTTP/2": functools.partial(once, ours, access.TOKEN, "http2", row.connections)}
    line(row.title)
    results, met = in_turns(loads, ROUNDS), False
    for name, turns in results.items():
        rate, p99, cost = f"{median(turns, 'rate'):,.0f}", f"{median(turns, 'p99_us') / 1000:.1f}", f"{median(turns, 'cost_us'):.1f}"
        if name == other or other not in results:
            line(f"  {name}", rate, p99, "", cost)
            continue
        p99_ratio, cost_ratio = (ratio(turns, results[other], key) for key in ("p99_us", "cost_us"))
        meets = cost_ratio <= COST_AIM and p99_ratio <= P99_AIM
        line(f"  {name}", rate, p99, f"{p99_ratio:.2f}", cost, f"{cost_ratio:.2f}", "met" if meets else "missed")
        met = met or meets
    return met


def short_rows(directory: str, program: str, only: Optional[str]) -> None:
    place, files = pathlib.Path(directory), access.certificate(directory)[0].parent
    with etcd.started(program, place, files, NODES) as theirs, curlew(place, files) as ours:
        api_load.run(theirs, leader_first(theirs), "grpc", "write", 63, 63, SECONDS, TOKEN=theirs.new_token())  # creates the keys
        print(f"Aim for each row, over one of the HTTP versions: at most {COST_AIM:.2f} of etcd's processor time, and {P99_AIM:.2f} of its p99.")
        if theirs.leader().http_port == theirs.leader().port:
            print(f"etcd {theirs.version} has no {etcd.HTTP_APART}, which makes gRPC cheaper in later versions.")
        print()
        line("", "per second", "p99, ms", "ratio", "processor, us", "ratio", "aim")
        met = {name: compare(row, ours, theirs) for name, row in ROWS.items() if only in (None, "short", name)}
    missed = ", ".join(name for name in met if not met[name])
    print(f"\nRows that meet the aim: {sum(met.values())} of {len(met)}." + (f" Not met: {missed}." if missed else ""))


def table(directory: str, named: str, only: Optional[str], keys: int) -> None:
    program = etcd.find(named)
    if only in (None, "lasting"):
        lasting.table(directory, program, keys)
    if only in (None, "fleet"):
        fleet.table(directory, program)
    if only in (None, "idle"):
        fleet.idle_table(directory)
    if only in (None, "short", *ROWS):
        short_rows(directory, program, only)
    if only == "clients":  # it downloads modules
        client_costs.table(directory, program)


def main() -> None:
    resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)
    for number in (signal.SIGINT, signal.SIGTERM):
        signal.signal(number, lambda *_: sys.exit())
    with tempfile.TemporaryDirectory(prefix="bench-", dir=BUILD) as directory:
        with curlew(pathlib.Path(directory), access.certificate(directory)[0].parent) as cluster:
            ports = cluster.ports()
            pids = ",".join(str(node.process.pid) for port in ports for node in cluster if node.port == port)
            print(f"export SERVERS={addresses(ports)} PIDS={pids} TOKEN={access.TOKEN} # the leader is first", flush=True)
            signal.pause()


if __name__ == "__main__":
    main()
