# SPDX-License-Identifier: Apache-2.0
"""The cost of many clients that only wait: a fleet of members beside etcd's, and idle watches beside a watched write.
BENCH_CLIENTS sets the size of the fleet. The idle watches are nine tenths of it."""
import concurrent.futures
import contextlib
import http.client
import json
import os
import socket
import statistics
import subprocess
import sys
import time
from typing import Callable, Iterable

from harness.node import Daemon
import api_load
from api_load import Figures
from lasting import NODES, SCALE, compare, curlew, line, memory_mib, plain_etcd
from measure import BUILD, ROUNDS, START_S, addresses, curlewd, request
from nodes import all_processor_s

CLIENTS = int(os.environ.get("BENCH_CLIENTS", "10000"))
IDLE = CLIENTS * 9 // 10
ROOM = ("--max-connections", str(CLIENTS + 100), "--max-connections-per-address", str(CLIENTS + 100))
SECONDS = 10 * SCALE
RATE = 200  # watched writes per second


def share(servers: Iterable) -> float:
    """Waits for SECONDS, and returns the share of one processor that the servers have used meanwhile."""
    before_s, began = all_processor_s(servers), time.monotonic()
    time.sleep(SECONDS)
    return (all_processor_s(servers) - before_s) / (time.monotonic() - began)


def hold(servers: Iterable, protocol: str, members: Callable[[], int]) -> Figures:
    """Runs one fleet_load.c for each server, because one process may not have enough descriptors for all clients."""
    with contextlib.ExitStack() as stack:
        loads = []
        for number, server in enumerate(servers):
            first, end = (CLIENTS * part // NODES for part in (number, number + 1))
            command = [BUILD / "bench/fleet_load", protocol, addresses(server.port), str(first + 1), str(end - first)]
            loads.append(stack.enter_context(subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)))
        if any(load.stdout.readline() != "joined\n" for load in loads):
            sys.exit("The fleet could not join.")
        figures = {"percent": 100 * share(servers), "memory": memory_mib(servers)}
        if members() != CLIENTS or any(load.poll() is not None for load in loads):
            sys.exit("The fleet has lost a member or a watch.")
        return figures


def table(directory: str, program: str) -> None:
    print(f"{CLIENTS:,} clients each hold a membership with a timeout of 10 s and a watch, by HTTP/1.1 and gRPC.", flush=True)
    with curlew(directory, *ROOM) as cluster:
        ours = hold(cluster, "http1", lambda: json.loads(request(cluster[1].port, "GET", "/v1/znodes/fleet")[1])["stat"]["numChildren"])
    with plain_etcd(directory, program) as other:
        theirs = hold(other, "grpc", lambda: other.count("/fleet/"))
    line("", "Curlew", f"etcd {other.version}", "ratio", "target")
    compare("processor of three nodes, %", ours["percent"], theirs["percent"], "<= 0.33")
    compare("memory of a node, MiB", ours["memory"], theirs["memory"])
    print()


def watch(port: int, path: str) -> http.client.HTTPResponse:
    """Returns a stream whose first bookmark has arrived."""
    with socket.create_connection(("127.0.0.1", port), START_S) as connection:  # the reply keeps it open
        connection.sendall(f"GET /v1/watch{path}?data HTTP/1.1\r\nHost: 127.0.0.1\r\n\r\n".encode())
        reply = http.client.HTTPResponse(connection)
    reply.begin()
    if reply.status != 200 or b"event: bookmark\n" not in reply:
        sys.exit(f"A watch was refused with status {reply.status}.")
    return reply


def await_changes(stream: http.client.HTTPResponse, count: int) -> None:
    if not all(b"event: changed\n" in stream for _ in range(count)):
        sys.exit("The watch of the written znode has ended.")


def watched_write_us(server: Daemon) -> float:
    """Returns the processor time of one write, without what the node uses in the same time with no writes."""
    writes = max(1, round(RATE * SECONDS))
    with watch(server.port, "/w/k0") as stream, concurrent.futures.ThreadPoolExecutor(1) as pool:
        resting = share([server])
        watcher = pool.submit(await_changes, stream, writes)
        try:
            figures = api_load.run([server], [server.port], "http1", "write", 1, 1, writes / RATE, TLS="0", KEYS="1", RATE=str(RATE))
            watcher.result(START_S)
        except BaseException:
            server.kill()  # ends the watcher's thread
            raise
    return figures["cost_us"] - resting / figures["rate"] * 1e6


def open_streams(server: Daemon) -> int:
    metrics = request(server.port, "GET", "/metrics")[1].decode().splitlines()
    return sum(int(metric.split()[-1]) for metric in metrics if metric.startswith("curlew_watchers{"))


def idle_table(directory: str) -> None:
    print(f"One node, {RATE} writes/s to a znode with one watcher, beside {IDLE:,} idle watches and without them, by HTTP/1.1.", flush=True)
    with contextlib.ExitStack() as stack:
        crowded, quiet = servers = [curlewd(f"{directory}/{name}", *ROOM) for name in ("crowded", "quiet")]
        for server in servers:
            stack.callback(server.terminate)
            request(server.port, "PUT", "/v1/znodes/w/k0?parents", b"")
        for _ in range(IDLE):
            stack.enter_context(watch(crowded.port, "/idle"))
        turns = [(watched_write_us(crowded), watched_write_us(quiet)) for _ in range(ROUNDS)]
        if open_streams(crowded) < IDLE:
            sys.exit("An idle watch has ended.")
    line("", "beside", "without", "ratio", "target")
    compare("processor per write, us", *map(statistics.median, zip(*turns)), "<= 1.40")
    print()
