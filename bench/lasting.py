# SPDX-License-Identifier: Apache-2.0
"""Lasting loads of random writes to many keys: three nodes of Curlew, and then three of etcd, without TLS and tokens.
BENCH_SCALE multiplies all durations.

As a script, it measures only Curlew, and also prints the writes in each second."""
import argparse
import concurrent.futures
import contextlib
import ctypes
import os
import pathlib
import statistics
import tempfile
import threading
import time
from typing import Callable, Iterable, Iterator, NamedTuple, Optional

from harness.faults.cramped import disk_speed
from harness.node import LISTENING
from harness.processes import database_of
from harness.wait import wait_until
import api_load
import etcd
import plot
from api_load import Figures
from measure import BUILD, disk_bytes, fill, request, resident_mib
from nodes import Measured, leader_first

NODES = 3
SCALE = float(os.environ.get("BENCH_SCALE", "1"))
WRITE_BACK_S = 30 * SCALE  # Linux's default for vm.dirty_expire_centisecs
RESTART_S = 120
SLOW_DISK = 125_000_000  # bytes per second, as the cheaper disks of clouds have
SYNC_FILE_RANGE_WRITE = 2
LIBC = ctypes.CDLL(None)


class Load(NamedTuple):
    title: str
    rate: int  # 0: as fast as the replies come
    in_flight: int
    seconds: float
    targets: dict[str, str]  # the figures to print, each with the target for its ratio to etcd, or ""


LOADS = {"200": Load("200 writes/s", 200, 63, 30 * SCALE, {"rate": "", "p99_ms": "<= 0.50", "p999_ms": "", "cost_us": "", "disk": ""}),
         "2000": Load("2,000 writes/s", 2000, 63, 60 * SCALE, {"rate": "", "p99_ms": "<= 0.75", "p999_ms": "", "cost_us": "", "disk": ""}),
         "full": Load("256 writes in flight", 0, 256, 60 * SCALE,
                      {"rate": ">= 4.00", "slowest": ">= 1.20", "p99_ms": "", "p999_ms": "<= 0.33", "pause_ms": "<= 1.00",
                       "cost_us": "<= 0.25", "disk": "<= 1.00", "memory_before": "", "memory": "", "restart_s": "<= 0.85",
                       "slow_restart_s": "<= 0.85"})}
NAMES = {"rate": "writes per second", "slowest": "writes in the slowest second", "p99_ms": "p99, ms", "p999_ms": "p99.9, ms",
         "pause_ms": "longest pause, ms", "cost_us": "processor per write, three nodes, us", "disk": "disk bytes per write, one node",
         "memory_before": "memory of a node before the load, MiB", "memory": "memory of a node after the load, MiB",
         "restart_s": "a killed follower serves again, s", "slow_restart_s": "the same, uncached and at 125 MB/s (root only), s"}


def line(name: str, *cells: str) -> None:
    print((f"{name:52}" + "".join(f"{cell:>{width}}" for cell, width in zip(cells, (10, 13, 7, 9, 8)))).rstrip(), flush=True)


def shown(value: float) -> str:
    return f"{value:,.{0 if value >= 100 else 1 if value >= 10 else 2}f}"


def compare(name: str, ours: float, theirs: float, target: str = "") -> None:
    """Prints a row. `target` is a bound for the ratio, such as "<= 0.50"."""
    ratio, verdict = ours / theirs if theirs else float("inf"), ""
    if target:
        sign, bound = target.split()
        verdict = "met" if (ratio <= float(bound) if sign == "<=" else ratio >= float(bound)) else "missed"
    line(f"  {name}", shown(ours), shown(theirs), f"{ratio:.2f}", target, verdict)


def on_files(servers: Iterable, action: Callable[[int], object]) -> None:
    """Calls `action` with a descriptor of each file of the servers."""
    for server in servers:
        paths = [pathlib.Path(parent, name) for parent, _, names in os.walk(server.directory) for name in names]
        for path in paths + [database_of(server) if server.process.poll() is None else None]:
            with contextlib.suppress(FileNotFoundError):
                if path is not None and path.is_file():
                    with path.open("rb") as file:
                        action(file.fileno())


@contextlib.contextmanager
def writing_back(servers: Iterable) -> Iterator[None]:
    """Imitates the kernel's default write-back, whatever the machine's settings are. The first one comes after half a
    period, so that a load has one for each period that it lasts."""
    over = threading.Event()

    def repeat() -> None:
        due = time.monotonic() + WRITE_BACK_S / 2
        while not over.wait(due - time.monotonic()):
            on_files(servers, lambda file: LIBC.sync_file_range(file, ctypes.c_int64(0), ctypes.c_int64(0), SYNC_FILE_RANGE_WRITE))
            due += WRITE_BACK_S

    with concurrent.futures.ThreadPoolExecutor(1) as pool:
        writer = pool.submit(repeat)
        try:
            yield
        finally:
            over.set()
        writer.result()


def memory_mib(servers: Iterable) -> float:
    return statistics.mean(resident_mib(server.process) for server in servers)


def run(servers: Iterable, protocol: str, load: Load, keys: int) -> Figures:
    on_files(servers, os.fsync)  # so that no load pays for the one before it
    before, memory_before = sum(map(disk_bytes, servers)), memory_mib(servers)
    with writing_back(servers):
        figures = api_load.run(servers, leader_first(servers), protocol, "write", NODES, load.in_flight, load.seconds,
                               TLS="0", KEYS=str(keys), RATE=str(load.rate))
    whole_seconds = figures["per_second"][:max(1, int(load.seconds))]
    return {**figures, **{f"{key}_ms": figures[f"{key}_us"] / 1000 for key in ("p99", "p999", "pause")},
            "per_second": whole_seconds, "slowest": min(whole_seconds), "memory_before": memory_before, "memory": memory_mib(servers),
            "disk": (sum(map(disk_bytes, servers)) - before) / NODES / figures["requests"]}


def serves_after_s(follower, reads: Callable[..., object]) -> float:
    """Starts a follower, and returns the time until it serves a linearizable read."""
    def serves() -> object:
        with contextlib.suppress(OSError):
            return reads(follower)
        return False

    began = time.monotonic()
    follower.spawn()
    wait_until(serves, RESTART_S, "the follower serves a read", every_s=0.02)
    return time.monotonic() - began


def restarts(servers, reads: Callable[..., object]) -> dict[str, float]:
    leader = servers.leader()
    follower = next(server for server in servers if server is not leader)
    follower.kill()
    figures = {"restart_s": serves_after_s(follower, reads)}
    if os.geteuid() != 0:
        return figures
    follower.kill()
    os.sync()
    on_files([follower], lambda file: os.posix_fadvise(file, 0, 0, os.POSIX_FADV_DONTNEED))
    with disk_speed(follower.directory, SLOW_DISK) as follower.prefix, contextlib.ExitStack() as stack:
        stack.callback(follower.kill)
        figures["slow_restart_s"] = serves_after_s(follower, reads)
    follower.prefix = []
    serves_after_s(follower, reads)  # so that it stops like the others
    return figures


def run_all(servers: Iterable, protocol: str, reads: Callable[..., object], keys: int, names: Iterable[str]) -> dict[str, Figures]:
    os.sync()
    results = {name: run(servers, protocol, LOADS[name], keys) for name in names}
    if "full" in results:
        results["full"].update(restarts(servers, reads))
    return results


@contextlib.contextmanager
def curlew(directory: str, *options: str) -> Iterator[Measured]:
    with tempfile.TemporaryDirectory(dir=directory) as place, contextlib.ExitStack() as stack:
        cluster = Measured(place, NODES, *options)
        stack.callback(cluster.stop)
        yield cluster


@contextlib.contextmanager
def plain_etcd(directory: str, program: str) -> Iterator[etcd.Etcd]:
    with tempfile.TemporaryDirectory(dir=directory) as place, etcd.started(program, pathlib.Path(place), None, NODES) as cluster:
        yield cluster


def of_curlew(directory: str, keys: int, names: Iterable[str]) -> dict[str, Figures]:
    def reads(node) -> bool:
        found = LISTENING.search(node.log())
        return found is not None and request(int(found[2]), "GET", "/v1/znodes/w/k0")[0] == 200

    with curlew(directory) as cluster:
        port = cluster.leader().port
        request(port, "PUT", "/v1/znodes/w", b"")
        fill(port, keys)
        return run_all(cluster, "http2", reads, keys, names)


def of_etcd(directory: str, program: str, keys: int) -> tuple[str, dict[str, Figures]]:
    def reads(member: etcd.Member) -> bool:
        return '"kvs"' in member.ask("/v3/kv/range", {"key": etcd.encoded("/w/k0")})

    with plain_etcd(directory, program) as cluster:
        cluster.fill(keys)
        return f"etcd {cluster.version}", run_all(cluster, "grpc", reads, keys, LOADS)


def print_loads(ours: dict[str, Figures], theirs: Optional[dict[str, Figures]]) -> None:
    for name, figures in ours.items():
        load = LOADS[name]
        line(f"{load.title}, {load.seconds:g} s")
        for key, target in load.targets.items():
            if key not in figures:
                continue
            if theirs:
                compare(NAMES[key], figures[key], theirs[name][key], target)
            else:
                line(f"  {NAMES[key]}", shown(figures[key]))
        if not theirs:
            print("  each second:", *figures["per_second"])


def table(directory: str, program: str, keys: int) -> None:
    print(f"Random writes to {keys:,} keys of 100 bytes, by HTTP/2 and gRPC, without TLS and tokens.", flush=True)
    ours = of_curlew(directory, keys, LOADS)
    other, theirs = of_etcd(directory, program, keys)
    line("", "Curlew", other, "ratio", "target")
    print_loads(ours, theirs)
    file = BUILD / "lasting.svg"
    file.write_text(plot.per_second("writes per second", {"Curlew": ours["full"]["per_second"], other: theirs["full"]["per_second"]}))
    print(f"A plot of the last load is in {file}.\n")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--znodes", type=int, default=1000000, help="number of keys")
    parser.add_argument("--only", choices=LOADS, help="one load")
    arguments = parser.parse_args()
    print_loads(of_curlew(str(BUILD), arguments.znodes, [arguments.only] if arguments.only else LOADS), None)


if __name__ == "__main__":
    main()
