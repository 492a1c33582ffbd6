# SPDX-License-Identifier: Apache-2.0
"""The aims for TLS and HTTP/2, on a single node: their processor time as a ratio to plain HTTP/1.1, how TLS spreads over
the threads, and the memory of a stream. Another curlewd shows whether clients without TLS pay for them."""
import contextlib
import functools
import pathlib
import statistics
import tempfile
from typing import Callable, Iterator, Optional

from harness.node import Daemon
import access
import against
import api_load
import beside_zookeeper
from api_load import Figures, in_turns, median, ratio
from measure import ROUNDS, SECONDS, curlewd, request, resident_mib, row

PARTS = ["edge"]
TURNS, LOAD_S = 3 * ROUNDS, SECONDS / 4  # many short loads, because machine speed drifts
STREAMS = 5000  # enough to make a node's fixed memory negligible


def verdict(value: float, most: float) -> str:
    return f"<= {most:g}: {'met' if value <= most else 'missed'}"


@contextlib.contextmanager
def node(directory: str) -> Iterator[Daemon]:
    """Runs a node that has TLS and requires a token."""
    place = tempfile.mkdtemp(dir=directory)
    files = access.certificate(place)
    server = curlewd(f"{place}/data", *access.closed(place), "--tls-certificate", files[0], "--tls-key", files[1])
    try:
        access.add_user(server.port)
        run(server, "http1", "write", 32, 32)  # creates the keys
        yield server
    finally:
        server.stop()


def run(server: Daemon, protocol: str, operation: str, connections: int, clients: int, tls: bool = True, seconds: float = LOAD_S) -> Figures:
    return api_load.run([server], [server.port], protocol, operation, connections, clients, seconds,
                        TOKEN=access.TOKEN, TLS=str(int(tls)), QUERY="?consistency=local" if operation == "read" else "")


def to_plain(server: Daemon, operation: str, clients: int, *rows: tuple[str, str, int, float]) -> None:
    """Compares loads with TLS to plain HTTP/1.1. Each of `rows` has a name, a protocol, the connections and an aim."""
    loads = {name: functools.partial(run, server, protocol, operation, connections, clients) for name, protocol, connections, _ in rows}
    results = in_turns({"plain": functools.partial(run, server, "http1", operation, clients, clients, tls=False), **loads}, TURNS)
    for name, _, _, aim in rows:
        if name in results and "plain" in results:
            times = ratio(results[name], results["plain"], "cost_us")
            row(name, median(results[name], "cost_us"), "us", median(results["plain"], "cost_us"), times, verdict(times, aim))


def thread_times(server: Daemon) -> dict[pathlib.Path, int]:
    return {task: int((task / "schedstat").read_text().split()[0]) for task in pathlib.Path(f"/proc/{server.process.pid}/task").iterdir()}


def busiest(server: Daemon, requests: int) -> tuple[float, str]:
    """Returns the busiest thread's percentage of the node's processor time, and its name."""
    before = thread_times(server)
    result = access.told(access.calling(server.port, "tls", access.CLIENTS, requests, SECONDS / 2))
    if result["errors"] or not result["requests"]:
        raise api_load.Failed("the load for the threads' shares failed")
    used = {task: time_ns - before.get(task, 0) for task, time_ns in thread_times(server).items()}
    task = max(used, key=used.get)
    return 100 * used[task] / sum(used.values()), (task / "comm").read_text().strip()


def threads(directory: str) -> None:
    place = tempfile.mkdtemp(dir=directory)
    server = access.with_certificate(place, access.certificate(place), "--http-workers", "4")
    try:
        for name, requests, aim in (("busiest thread, 4 workers: TLS reads", 10 ** 9, 35), ("  new TLS connections", 1, 50)):
            share, thread = statistics.median_high(busiest(server, requests) for _ in range(ROUNDS))
            row(name, share, "%", aim=f"{verdict(share, aim)} ({thread})")
    finally:
        server.stop()


def stream_memory(server: Daemon) -> Figures:
    """Returns the growth of the node's peak memory for each stream. The streams receive two events."""
    before_mib = resident_mib(server.process)
    run(server, "http2", "watch", STREAMS // 100, STREAMS, seconds=0)
    return {"kib": (resident_mib(server.process, "VmHWM") - before_mib) * 1024 / STREAMS}


def beside_other(directory: str, other: str) -> None:
    def zookeeper(*arguments: object) -> Callable[[Daemon], Figures]:
        return lambda server: beside_zookeeper.load(server.port, 64, *arguments, seconds=against.LOAD_S)

    with against.started(other, lambda name: curlewd(tempfile.mkdtemp(prefix=name, dir=directory))) as both:
        for server in both:
            request(server.port, "PUT", "/v1/znodes/r", b"x" * 100)
            beside_zookeeper.fill(server.port)
        for name, load_once in (("plain HTTP/1.1 read", lambda server: against.ask(server.port, 64, against.LOCAL)),
                                ("plain HTTP/1.1 write", lambda server: against.ask(server.port, 64, against.WRITE)),
                                ("ZooKeeper read", zookeeper("get")), ("ZooKeeper write", zookeeper("set", 100))):
            against.pair(f"{name}, to the other", both, load_once, ["cost_s"], lambda times: f"; {verdict(times, 1.05)}")


def table(directory: str, other: Optional[str]) -> None:
    with node(directory) as server:
        to_plain(server, "read", 1, ("TLS read to plain, 1 connection: processor", "http1", 1, 2.5))
        to_plain(server, "read", 32, ("  32 connections", "http1", 32, 2.5), ("  HTTP/2, 32 in flight on 1 connection", "http2", 1, 0.7))
        to_plain(server, "watch", 900, ("TLS event, HTTP/2, 100 streams each, to plain", "http2", 9, 0.5))
    with node(directory) as server:  # a new one, which has no freed memory to reuse
        for name, turns in in_turns({"  memory of such a stream": lambda: stream_memory(server)}, 1).items():
            row(name, turns[0]["kib"], "KiB", aim=verdict(turns[0]["kib"], 10))
    threads(directory)
    if other is None:
        print("To compare plain HTTP/1.1 and ZooKeeper with an earlier commit, add --against CURLEWD.")
    else:
        beside_other(directory, other)
