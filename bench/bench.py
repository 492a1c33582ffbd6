# SPDX-License-Identifier: Apache-2.0
"""Prints a table of performance figures, all measured in one run on one machine. Machines differ, so most targets
are ratios to a baseline, such as a bare libmicrohttpd server. Machines are noisy, so both sides run alternately and
their medians are compared. There is no pass or fail."""
import argparse
import concurrent.futures
import functools
import http.client
import json
import re
import resource
import shutil
import socket
import statistics
import sys
import tempfile
import threading
import time

from harness.node import SOURCE
import access
import adopt
import against
import agents
import beside_etcd
import beside_zookeeper
import browser
import distance
import edge_costs
import footprint
import growth
import locks
import nodes
import starved
import viewers
import watch
from measure import ROUNDS, SECONDS, baseline, compare, curlewd, fill, load, request, resident_mib, row


def reads(server, fixed, raw):
    def get(query):
        return lambda: load(server.port, 64, "GET", "/v1/znodes/r" + query)

    def limit(bare):
        return lambda: load(bare.port, 64, "GET", "/")

    compare("local read, JSON, 64 connections", get("?consistency=local"), limit(fixed), ">= 0.70")
    compare("local read, raw, 64 connections", get("?raw&consistency=local"), limit(raw), ">= 0.75")
    compare("linearizable read, JSON, 64 connections", get(""), limit(fixed), "")


def writes(server, fixed, many):
    def put(connections):
        return lambda: load(server.port, connections, "PUT", "/v1/znodes/w/k%u?parents", 100, keys=10000)

    def limit(bare, connections):
        return lambda: load(bare.port, connections, "PUT", "/", 100)

    compare("write, 100 bytes, 64 connections", put(64), limit(fixed, 64), ">= 0.60")
    compare("write, 100 bytes, 256 connections", put(256), limit(many, 256), ">= 0.60")
    compare("write, 1 connection, p50", put(1), limit(fixed, 1), "<= 1.40", "p50_us", "us")


def reads_and_writes(directory):
    server = curlewd(f"{directory}/small")
    row("idle RSS", resident_mib(server.process), "MiB", aim="<= 12")
    request(server.port, "PUT", "/v1/znodes/r", b"x" * 100)
    request(server.port, "PUT", "/v1/znodes/w", b"")
    size = len(request(server.port, "GET", "/v1/znodes/r")[1])
    fixed, raw = baseline(size, f"{directory}/fixed"), baseline(100, f"{directory}/raw")
    # Use more workers, because a thread of the library stalls when exactly 128 of its sockets are ready.
    many = baseline(size, f"{directory}/many", workers=4)
    reads(server, fixed, raw)
    writes(server, fixed, many)
    row("  RSS after that", resident_mib(server.process), "MiB")
    for one in (server, fixed, raw, many):
        one.stop()


def idle_connections(port, count):
    """Returns keep-alive connections that have each made one request."""
    opened = []
    for _ in range(count):
        one = socket.create_connection(("127.0.0.1", port))
        one.sendall(b"GET /livez HTTP/1.1\r\nHost: localhost\r\n\r\n")
        opened.append(one)
    for one in opened:
        one.recv(4096)
    return opened


def many_connections(directory, count):
    servers = [curlewd(f"{directory}/crowded"), curlewd(f"{directory}/quiet")]
    for server in servers:
        request(server.port, "PUT", "/v1/znodes/w", b"")
        load(server.port, 64, "PUT", "/v1/znodes/w/k%u?parents", 100, keys=10000)
    crowded = servers[0]
    before_mib = resident_mib(crowded.process)
    opened = idle_connections(crowded.port, count)
    row(f"{count:,} idle connections, RSS of each", (resident_mib(crowded.process) - before_mib) * 1024 / count, "KiB")
    side_by_side("  writes with and without them", servers, "/v1/znodes/w/k%u?parents", keys=10000)
    for one in opened:
        one.close()
    for server in servers:
        server.stop()


def side_by_side(name, servers, path, keys):
    """Compares the throughput and p99 of writes on 64 connections, alternating between two servers."""
    results = [[load(server.port, 64, "PUT", path, 100, seconds=2 * SECONDS, keys=keys) for server in servers]
               for _ in range(ROUNDS)]
    for what, key, unit in (("rate", "rate", "req/s"), ("p99", "p99_us", "us")):
        ours, other = (statistics.median(result[key] for result in column) for column in zip(*results))
        row(f"{name}: {what}", ours, unit, other, ours / other)


LONG_READS = (("summaries", "GET", "/v1/history/?summary&since=24h&limit=100"),
              ("plans of an undo", "POST", "/v1/history/w?at=0&dry&limit=1000&inexact"),
              ("?at=", "GET", "/v1/znodes/r?at=%d"),
              ("searches", "GET", "/v1/znodes/?view=tree&contains=absent"),
              ("pages of 10,000 znodes", "GET", "/v1/znodes/w?view=tree&detail=data&limit=10000"))


def long_reads(directory):
    """Measures one client's small reads, alone and beside two clients that repeat a long read."""
    server = curlewd(f"{directory}/long")
    request(server.port, "PUT", "/v1/znodes/w", b"")
    request(server.port, "PUT", "/v1/znodes/r", b"x" * 100)
    fill(server.port, 200000, size=1)
    newest = json.loads(request(server.port, "PUT", "/v1/znodes/mark", b"")[1])["stat"]["mzxid"]

    def small():
        return load(server.port, 1, "GET", "/v1/znodes/r")

    def beside(method, path):
        with concurrent.futures.ThreadPoolExecutor() as pool:
            pool.submit(load, server.port, 2, method, path.replace("%d", str(newest - 99)), seconds=SECONDS + 0.4)
            time.sleep(0.2)  # until both are connected, one to each worker
            return small()

    for name, method, path in LONG_READS:
        compare(f"small reads beside {name}", functools.partial(beside, method, path), small, ">= 0.33")
    server.stop()


def tree_bytes(port):
    text = request(port, "GET", "/metrics")[1].decode()
    return float(re.search(r"^curlew_store_bytes (\S+)", text, re.MULTILINE).group(1))


def backups(port, until, seconds):
    """Downloads backups in a loop. Concurrent writes make each one need a new checkpoint."""
    while not until.is_set():
        started = time.monotonic()
        request(port, "GET", "/v1/snapshot")
        seconds.append(time.monotonic() - started)


def checkpoints(directory):
    """Measures how much the database grows: it cannot reuse free pages while a checkpoint reads it."""
    server = curlewd(f"{directory}/checkpoints")
    request(server.port, "PUT", "/v1/znodes/w", b"")
    fill(server.port, 100000, size=1000)

    def write():
        return load(server.port, 64, "PUT", "/v1/znodes/w/k%u", 1000, seconds=4 * SECONDS, keys=100000)

    alone, before = write(), tree_bytes(server.port)
    until, seconds = threading.Event(), []
    reader = threading.Thread(target=backups, args=(server.port, until, seconds))
    reader.start()
    beside = write()
    until.set()
    reader.join()
    row("backup of 100,000 znodes beside 64 writers", statistics.median(seconds), "s")
    row("  growth of the tree", 100 * (tree_bytes(server.port) - before) / before, "%")
    row("  write p99 during the backups", beside["p99_us"] / 1000, "ms", alone["p99_us"] / 1000,
        beside["p99_us"] / alone["p99_us"])
    server.stop()


def load_million(server, nodes):
    started = time.monotonic()
    request(server.port, "PUT", "/v1/znodes/big", b"")
    connection = http.client.HTTPConnection("127.0.0.1", server.port, timeout=60)
    parents = nodes // 100000
    value = "x" * 100
    for parent in range(parents):
        request(server.port, "PUT", f"/v1/znodes/big/p{parent}", b"")
        for first in range(0, 100000, 1000):
            ops = [{"op": "create", "path": f"/big/p{parent}/n{number:06}", "data": value}
                   for number in range(first, first + 1000)]
            connection.request("POST", "/v1/multi", json.dumps({"ops": ops}))
            reply = connection.getresponse()
            body = reply.read()
            if reply.status != 200:
                sys.exit(f"multi failed: {body[:500]}")
    return time.monotonic() - started


def check_million(port, nodes):
    """Checks that the loaded znodes exist, because an empty tree would give misleadingly good figures."""
    for parent in range(nodes // 100000):
        page = json.loads(request(port, "GET", f"/v1/znodes/big/p{parent}?view=children&limit=1000")[1])
        if page["stat"]["numChildren"] != 100000 or len(page["children"]) != 1000:
            sys.exit(f"/big/p{parent} lost children")


def list_everything(port, until):
    cursor = ""
    while not until.is_set():
        path = "/v1/znodes/big?view=tree&limit=1000" + (f"&cursor={cursor}" if cursor else "")
        cursor = json.loads(request(port, "GET", path)[1]).get("next", "")


def million(directory, nodes):
    server = curlewd(f"{directory}/big")
    seconds = load_million(server, nodes)
    row(f"{nodes:,} znodes of 100 bytes: load by multi", seconds, "s")
    row("  RSS", resident_mib(server.process), "MiB")
    server.stop()
    server = curlewd(f"{directory}/big")
    row("  restart until it listens", server.start_seconds, "s", aim="<= 3" if nodes <= 1000000 else "<= 10")
    check_million(server.port, nodes)
    row("  RSS after the restart", resident_mib(server.process), "MiB")
    page = load(server.port, 1, "GET", "/v1/znodes/big/p0?view=children&limit=1000")
    row("  children page, 1,000 of 100,000, p50", page["p50_us"] / 1000, "ms", aim="<= 3")
    request(server.port, "PUT", "/v1/znodes/busy", b"")
    alone = load(server.port, 16, "PUT", "/v1/znodes/busy/k%u?parents", 100, keys=10000)
    until = threading.Event()
    lister = threading.Thread(target=list_everything, args=(server.port, until))
    lister.start()
    beside = load(server.port, 16, "PUT", "/v1/znodes/busy/k%u?parents", 100, keys=10000)
    until.set()
    lister.join()
    row("  write p99 while a listing runs", beside["p99_us"] / 1000, "ms", alone["p99_us"] / 1000,
        beside["p99_us"] / alone["p99_us"], "<= 3.00")
    server.stop()


def table(directory, arguments, most_files):
    if arguments.only in (None, "small"):
        reads_and_writes(directory)
    if arguments.only in (None, "connections"):
        many_connections(directory, min(9900, most_files - 200))
    if arguments.only in (None, "long"):
        long_reads(directory)
    if arguments.only in (None, "checkpoints"):
        checkpoints(directory)
    if arguments.only in (None, "million"):
        million(directory, arguments.znodes)
    if arguments.only in (None, "footprint"):
        footprint.table(directory, arguments.znodes)


def parts_of(arguments):
    tables = ((arguments.starved, starved.PARTS), (arguments.distant, []),
              (arguments.etcd is not None, beside_etcd.PARTS), (arguments.zookeeper, beside_zookeeper.PARTS),
              (arguments.access, access.PARTS + edge_costs.PARTS), (arguments.against, against.PARTS), (arguments.adopt, []),
              (arguments.watch, watch.PARTS + viewers.PARTS), (arguments.locks, locks.PARTS), (arguments.agents, agents.PARTS),
              (arguments.growth, growth.PARTS), (arguments.browser, browser.PARTS), (arguments.nodes > 1, nodes.PARTS))
    return next((parts for chosen, parts in tables if chosen), ["small", "connections", "long", "checkpoints", "million", "footprint"])


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--nodes", type=int, choices=range(1, 8), default=1, metavar="1..7",
                        help="size of the cluster; 1 selects the table of a single node")
    parser.add_argument("--znodes", type=int, default=1000000, help="number of znodes in the large tree")
    parser.add_argument("--watch", action="store_true", help="the table of watches and sessions; --only viewers compares with nchan")
    parser.add_argument("--access", action="store_true", help="the table of access control, TLS and HTTP/2")
    parser.add_argument("--etcd", nargs="?", const="", metavar="PROGRAM",
                        help="three nodes beside three of Debian's etcd, or of PROGRAM")
    parser.add_argument("--starved", action="store_true", help="overload of nodes that have a part of a core, beside etcd; needs root")
    parser.add_argument("--distant", action="store_true", help="latency and fail-over of nodes that are far apart, beside etcd; needs root")
    parser.add_argument("--zookeeper", action="store_true",
                        help="ZooKeeper clients against three Curlew nodes, three ZooKeepers and limit.c")
    parser.add_argument("--adopt", action="store_true", help="the outage while three nodes replace three ZooKeepers")
    parser.add_argument("--locks", action="store_true", help="the table of locks")
    parser.add_argument("--agents", action="store_true", help="what many `curlew watch --object` cost a node")
    parser.add_argument("--growth", action="store_true", help="the processor time of jobs at two sizes")
    parser.add_argument("--browser", action="store_true", help="the time from a write to the changed element of a web page")
    parser.add_argument("--against", metavar="CURLEWD",
                        help="compare reads, writes and connections with another daemon; with --access, only the rows that have an aim")
    parser.add_argument("--only", metavar="PART", help="one part of the chosen table")
    arguments = parser.parse_args()
    parts = parts_of(arguments)
    if arguments.only not in (None, *parts):
        parser.error(f"--only: this table has these parts: {', '.join(parts) or 'none'}")
    most_files = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    resource.setrlimit(resource.RLIMIT_NOFILE, (most_files, most_files))
    directory = tempfile.mkdtemp(prefix="bench-", dir=SOURCE / "build")
    memory = tempfile.mkdtemp(prefix="curlew-bench-", dir="/dev/shm")
    paired = arguments.against and not arguments.access
    beside = "ZooKeeper" if arguments.zookeeper else "other" if paired else "baseline"
    last = f"{'aim':8} {'limit':>12} {'ratio':>6}  aim" if arguments.zookeeper else "pairs" if paired else "aim"
    if not arguments.growth and not arguments.starved and not arguments.distant and arguments.etcd is None:
        print(f"{'':46} {'curlewd':>12} {'':8} {beside:>12} {'ratio':>6}  {last}")
    try:
        if arguments.starved:
            starved.table(directory, arguments.etcd, arguments.only)
        elif arguments.distant:
            distance.table(directory, arguments.etcd)
        elif arguments.etcd is not None:
            beside_etcd.table(directory, arguments.etcd, arguments.only, arguments.znodes)
        elif arguments.zookeeper:
            beside_zookeeper.table(directory, arguments.only)
        elif arguments.access:
            access.table(directory, arguments.only)
            if arguments.only in (None, *edge_costs.PARTS):
                edge_costs.table(directory, arguments.against)
        elif arguments.against:
            against.table(directory, arguments.against, arguments.only)
        elif arguments.adopt:
            adopt.table(directory, arguments.znodes)
        elif arguments.watch:
            watch.table(directory, arguments.only)
            if arguments.only in (None, *viewers.PARTS):
                viewers.table(directory)
        elif arguments.locks:
            locks.table(directory, arguments.only)
        elif arguments.agents:
            agents.table(directory, memory, arguments.only)
        elif arguments.growth:
            growth.table(memory, arguments.only)
        elif arguments.browser:
            browser.table(directory, arguments.only)
        elif arguments.nodes > 1:
            nodes.table(directory, arguments.nodes, arguments.only)
        else:
            table(directory, arguments, most_files)
    finally:
        shutil.rmtree(directory, ignore_errors=True)
        shutil.rmtree(memory, ignore_errors=True)


if __name__ == "__main__":
    main()
