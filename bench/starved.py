# SPDX-License-Identifier: Apache-2.0
"""Gives each of three nodes a part of a core, as a container's limit does, and overloads them with real clients. Needs
root, for cgroups. A lock counts as lost if its own client gives it up.

BENCH_CLIENT names the clients to run, such as python,etcd. BENCH_CURLEW_PY names a directory with another release of
the Python client."""
import concurrent.futures
import contextlib
import dataclasses
import functools
import http.client
import json
import os
import pathlib
import re
import signal
import statistics
import subprocess
import sys
import tempfile
import threading
import time
from typing import Any, Callable, ContextManager, Iterator, Optional

import curlew
from harness import go
from harness.certificates import make_authority, make_certificate, offering
from harness.cluster import Cluster
from harness.faults.cramped import processor_quota
from harness.load import handshakes
from harness.node import SOURCE
from harness.processes import processor_s
from harness.zookeeper.ensemble import class_path, free_ports
import etcd
from measure import curlewd, settings

HERE = SOURCE / "bench"
GO_CLIENTS = HERE / "go_clients"
CAPACITY_S, STEADY_S, OVERLOAD_S, AFTER_S = 8, 3, 20, 20
WRITERS, HOLDERS_BESIDE_WRITES = 99, 30
IN_NODE = ("js", "http2")
OTHERS = ["python", *IN_NODE, "kazoo", "curator"]  # the clients but for that of Go
CROWD_RATE = 90  # new TLS connections in a second at each node
STOP_WITHIN = "60s"  # as in the shipped files for Compose and systemd
LARGE_KEY_RATE = 10  # handshakes in a second that a node's quota allows with RSA-4096


@dataclasses.dataclass
class Servers:
    """Three nodes of Curlew or etcd."""

    hosts: list[str]
    authority: Optional[pathlib.Path]
    apart: list[str]  # the prefix for clients. In a cgroup of their own, their threads cannot crowd out the nodes
    limit: Callable[[float], None]  # sets the quota of each node
    restart: Callable[[int, int], None]  # ends the node with this index by this signal, and starts it again
    elections: Callable[[], int]  # so far


@contextlib.contextmanager
def curlew_nodes(directory: pathlib.Path, files: Optional[pathlib.Path], prefixes: list) -> Iterator[tuple]:
    tls = ["--tls-certificate", files / "node.pem", "--tls-key", files / "node.key"] if files else []
    cluster = Cluster(3, directory, ["--access", "open", *tls])
    cluster.environ = {"CURLEW_STOP_WITHIN": STOP_WITHIN, **settings()}
    for node, prefix, port in zip(cluster, prefixes, free_ports(3)):
        node.prefix, node.listen, node.host, node.port = prefix, f"127.0.0.1:{port}", "127.0.0.1", port

    def restart(index: int, by: int) -> None:
        node = cluster[index + 1]
        node.send(by)
        node.process.wait()
        node.spawn()
        cluster.wait_ready([node], 120)

    try:
        cluster.start()
        yield [node.listen for node in cluster], restart, lambda: len({ballot for node in cluster for ballot in re.findall(r"ballot=(\S+)", node.log())})
    finally:
        cluster.close()


@contextlib.contextmanager
def etcd_nodes(program: str, directory: pathlib.Path, files: Optional[pathlib.Path], prefixes: list) -> Iterator[tuple]:
    with etcd.started(program, directory, files, 3, prefixes) as cluster:
        def restart(index: int, by: int) -> None:
            member = cluster.members[index]
            member.process.send_signal(by)
            member.process.wait()
            member.spawn()

        def elections() -> int:
            return max(int(re.search(r"\netcd_server_leader_changes_seen_total (\d+)", member.ask("/metrics"))[1]) for member in cluster)

        yield [f"127.0.0.1:{member.port}" for member in cluster], restart, elections


class Bench:
    def __init__(self, directory: str, etcd_program: str):
        self.directory, self.etcd_program = pathlib.Path(directory), etcd_program

    @functools.cache
    def files(self, rsa_bits: int) -> pathlib.Path:
        directory = self.directory / f"rsa-{rsa_bits}"
        make_authority(directory)
        make_certificate(directory, "127.0.0.1", rsa_bits=rsa_bits)
        return directory

    @functools.cache
    def handshake_s(self, rsa_bits: int) -> float:
        """Returns and prints the processor time that a new connection with one request costs a node."""
        files, count = self.files(rsa_bits), 200
        node = curlewd(files / "data", "--tls-certificate", files / "node.pem", "--tls-key", files / "node.key")
        before, context = processor_s(node), offering(files)
        assert all(handshakes.visit(("127.0.0.1", node.port), context, 60) for _ in range(count))
        cost = (processor_s(node) - before) / count
        node.stop()
        print(f"a handshake with RSA-{rsa_bits} costs {cost * 1000:.1f} ms", flush=True)
        return cost

    @contextlib.contextmanager
    def servers(self, kind: str, tls: bool, rsa_bits: int = 2048) -> Iterator[Servers]:
        """The nodes have no quota at first, so that the clients are ready sooner."""
        files = self.files(rsa_bits) if tls else None
        with contextlib.ExitStack() as stack:
            place = pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory(dir=self.directory)))
            prefixes, limits = zip(*(stack.enter_context(processor_quota(number)) for number in range(3)))
            nodes = etcd_nodes(self.etcd_program, place, files, prefixes) if kind == "etcd" else curlew_nodes(place, files, prefixes)
            hosts, restart, elections = stack.enter_context(nodes)

            def limit(cores: float) -> None:
                for each in limits:
                    each(cores)

            apart, _ = stack.enter_context(processor_quota("clients"))
            yield Servers(hosts, files and files / "authority.pem", apart, limit, restart, elections)

    def crowd(self, host: str, rate: float, patience_s: float) -> handshakes.Visitors:
        return handshakes.Visitors(address_of(host), offering(self.files(2048)), rate, patience_s)


def address_of(host: str) -> tuple[str, int]:
    return "127.0.0.1", int(host.partition(":")[2])


def program(kind: str, servers: Servers) -> ContextManager[Callable[..., Any]]:
    jars = f"/usr/share/java/curator-recipes.jar:{class_path()}"
    command = (["env", f"NODE_EXTRA_CA_CERTS={servers.authority or ''}", "node", HERE / "starved_clients.mjs"] if kind in IN_NODE else
               [go.build(GO_CLIENTS, race=False)] if kind == "go" else
               ["java", "-cp", jars, HERE / "StarvedHolders.java"] if kind == "curator" else [sys.executable, HERE / "starved_clients.py"])
    return process([*servers.apart, *command, kind, ",".join(servers.hosts), *filter(None, [servers.authority])], quiet=kind == "curator")


@contextlib.contextmanager
def process(command: list, quiet: bool = False) -> Iterator[Callable[..., Any]]:
    """Starts a process with clients, and yields a function that sends it a command: see starved_clients.py."""
    running = subprocess.Popen(command, text=True, env={**os.environ, "PYTHONPATH": os.environ.get("BENCH_CURLEW_PY", str(SOURCE / "clients/python"))},
                               stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL if quiet else None)

    def ask(*words: object) -> Any:
        print(*words, file=running.stdin, flush=True)
        return json.loads(running.stdout.readline() or sys.exit(f"the clients have failed at {words[0]}"))

    try:
        yield ask
    finally:
        running.kill()
        running.wait()


@contextlib.contextmanager
def clients(kind: str, servers: Servers, processes: int) -> Iterator[Callable[..., list]]:
    """Yields a function that sends a command to several such processes, and returns their replies. In one process, the
    clients would mostly wait for each other."""
    with contextlib.ExitStack() as stack, concurrent.futures.ThreadPoolExecutor(processes) as pool:
        programs = [stack.enter_context(program(kind, servers)) for _ in range(processes)]
        yield lambda *words: list(pool.map(lambda ask: ask(*words), programs))


def restart(bench: Bench, kind: str, count: int, cores: float, crowd_rate: float = 0, begin: str = "hold",
            nodes: int = 1, rsa_bits: int = 2048, by: int = signal.SIGTERM) -> str:
    """Restarts the first `nodes` nodes, each as soon as the previous one is ready."""
    bench.handshake_s(rsa_bits)
    processes = 1 if kind in ("curator", "go") else 4 if kind in IN_NODE else 10
    with bench.servers(kind, True, rsa_bits) as servers, clients(kind, servers, processes) as holders, contextlib.ExitStack() as crowds:
        holders(begin, count // processes)
        servers.limit(cores)
        for host in servers.hosts if crowd_rate else []:
            crowds.enter_context(bench.crowd(host, crowd_rate, handshakes.IMPATIENT_S))
        time.sleep(STEADY_S)
        began = time.monotonic()
        for index in range(nodes):
            servers.restart(index, by)
        took = time.monotonic() - began
        time.sleep(AFTER_S)
        return f"{sum(holders('lost'))} of {count} locks lost; {cores:.2f} cores; took {took:.0f} s"


def scaled_restart(count: int, rsa_bits: int, nodes: int) -> Callable[[Bench, str], str]:
    """Machines differ, so the quota follows from the cost of a handshake. It is 0.1 cores if that is 10 ms."""
    return lambda bench, kind: restart(bench, kind, count, LARGE_KEY_RATE * bench.handshake_s(4096), nodes=nodes, rsa_bits=rsa_bits)


def delay_of_watches(bench: Bench, kind: str) -> str:
    """Ten copies begin at the first node, which restarts. A writer at the last node counts up every 20 ms."""
    sent: list[float] = []
    delays: list[float] = []

    def follow(watch: curlew.Watch) -> None:
        seen = len(sent)
        for snapshot in watch:
            newest = int(snapshot.znodes["/count"].text)
            if newest > seen:
                delays.append(time.monotonic() - sent[seen])
                seen = newest

    with bench.servers(kind, True) as servers, contextlib.ExitStack() as stack:
        writer, *readers = (stack.enter_context(curlew.Client(hosts, ssl=offering(bench.files(2048))))
                            for hosts in [servers.hosts[::-1]] + [servers.hosts] * 10)
        writer.put("/count", "0")
        for reader in readers:
            threading.Thread(target=follow, args=[reader.watch("/count")], daemon=True).start()
        restarting = stack.enter_context(concurrent.futures.ThreadPoolExecutor(1)).submit(servers.restart, 0, signal.SIGTERM)
        while not restarting.done():
            sent.append(time.monotonic())
            writer.put("/count", str(len(sent)))
            time.sleep(0.02)
        restarting.result()
        time.sleep(STEADY_S)
        return f"the longest delay is {max(delays):.2f} s"


def overload_handshakes(bench: Bench, kind: str) -> str:
    with bench.servers(kind, True) as servers:
        servers.limit(0.16)
        most = handshakes.capacity(address_of(servers.hosts[0]), offering(bench.files(2048)), 5)
        with bench.crowd(servers.hosts[0], 3 * most, handshakes.IMPATIENT_S) as crowd:
            time.sleep(STEADY_S)
            with bench.crowd(servers.hosts[0], 3, handshakes.PATIENT_S) as patient:
                before = crowd.outcomes[True]
                time.sleep(10)
                rate = (crowd.outcomes[True] - before) / 10 + patient.outcomes[True] / 10
        return f"{rate / most:.0%} of {most:.0f}/s served; patient clients: {patient.outcomes[True]} of {patient.outcomes.total()}"


def overload_with_patient_clients(bench: Bench, kind: str) -> str:
    """The clients wait for longer than the node's queue lasts, as browsers do. Counts once that queue is full."""
    with bench.servers(kind, True) as servers:
        servers.limit(0.1)
        most = handshakes.capacity(address_of(servers.hosts[0]), offering(bench.files(2048)), 5)
        with bench.crowd(servers.hosts[0], 3 * most, 60) as crowd:
            time.sleep(AFTER_S)
            before = crowd.outcomes[True]
            time.sleep(10)
            rate = (crowd.outcomes[True] - before) / 10
        return f"{rate / most:.0%} of {most:.0f}/s served"


def overload_writes(bench: Bench, kind: str, size: int, in_flight: int, tls: bool) -> str:
    """Offers half of the capacity, then three times the capacity, and then half of it again. The cluster has recovered
    when nine in ten writes take less than 2 s again, for three seconds in a row."""
    count = 1 if kind in (*IN_NODE, "go") else 9
    with bench.servers(kind, tls) as servers, program(kind, servers) as holders, clients(kind, servers, count) as load:
        holders("spread", HOLDERS_BESIDE_WRITES)
        load("prepare", WRITERS // count)
        servers.limit(0.1)
        most, elections = sum(load("flood", in_flight // count, size, CAPACITY_S)), servers.elections()
        rates = [0.5] * STEADY_S + [3] * OVERLOAD_S + [0.5] * AFTER_S
        counts = load("offer", size, ",".join(str(rate * most / count) for rate in rates))
        done, late = ([sum(each[second][column] for each in counts) for second in range(len(rates))] for column in (0, 1))
        goodput, after = sum(done[STEADY_S:-AFTER_S]) / OVERLOAD_S / most, late[-AFTER_S:]
        recovered = next((second for second in range(AFTER_S - 2) if max(after[second:second + 3]) <= most / 20), f"over {AFTER_S - 3}")
        lost = holders("lost")
        servers.limit(0)
        return (f"{lost} of {HOLDERS_BESIDE_WRITES} locks lost; {goodput:.0%} of {most:.0f}/s succeed; "
                f"{servers.elections() - elections} elections; recovers in {recovered} s")


def small_beside_bulk(bench: Bench, kind: str) -> str:
    """750 writers of 850 kB use the first node, each with a connection. A client writes one byte there twice a second."""
    value, over, delays = os.urandom(850000), threading.Event(), []

    def flood(number: int) -> None:
        while not over.wait(0.1):
            with contextlib.suppress(OSError, http.client.HTTPException), contextlib.closing(http.client.HTTPConnection(host)) as connection:
                while not over.is_set():
                    connection.request("PUT", f"/v1/znodes/{number}", value)
                    connection.getresponse().read()

    def write() -> None:
        began = time.monotonic()
        client.put("/small", "x")
        delays.append(time.monotonic() - began)

    with bench.servers(kind, False) as servers, concurrent.futures.ThreadPoolExecutor(60) as pool:
        host, writes = servers.hosts[0], []
        servers.limit(0.12)
        for number in range(750):
            threading.Thread(target=flood, args=[number], daemon=True).start()
        with curlew.Client(host.replace("127.0.0.1", "localhost")) as client:  # so it learns of no other node
            for _ in range(60):
                writes.append(pool.submit(write))
                time.sleep(0.5)
            failed = sum(each.exception() is not None for each in writes)
        over.set()
        return f"{failed} of {len(writes)} failed; median {statistics.median(delays):.1f} s; longest {max(delays):.1f} s"


# name: (title, the clients, the measurement)
PARTS: dict[str, tuple[str, list[str], Callable[[Bench, str], str]]] = {
    "saturated": ("restart of a saturated node, TLS", ["go"], scaled_restart(800, 2048, 1)),
    "saturated-round": ("the same for all three in turn", ["go"], scaled_restart(800, 2048, 3)),
    "key": ("restart with RSA-4096", OTHERS, scaled_restart(200, 4096, 1)),
    "key-round": ("the same for all three in turn", OTHERS, scaled_restart(200, 4096, 3)),
    "crash": ("kill -9, TLS", ["python", "go"], lambda bench, kind: restart(bench, kind, 400, 0.25, by=signal.SIGKILL)),
    "watch": ("restart under ten watches, TLS", ["python"], delay_of_watches),
    "restart": ("restart, TLS", ["python", "js", "http2", "go", "kazoo", "etcd"], lambda bench, kind: restart(bench, kind, 400, 0.16)),
    "quarter": ("restart, TLS", ["python", "go"], lambda bench, kind: restart(bench, kind, 600, 0.25)),
    "thousand": ("restart, spread holders, TLS", ["python", "go", "etcd"], lambda bench, kind: restart(bench, kind, 1000, 0.25, begin="spread")),
    "crowd": ("restart beside a crowd, TLS", ["curator"], lambda bench, kind: restart(bench, kind, 120, 0.16, CROWD_RATE)),
    "handshakes": ("handshakes at 3x, 0.16 cores", ["python"], overload_handshakes),
    "patient": ("patient handshakes at 3x, 0.1 cores", ["python"], overload_with_patient_clients),
    "large": ("writes of 500 kB at 3x, 0.1 cores", ["python", "js", "http2", "go", "kazoo", "etcd"],
              lambda bench, kind: overload_writes(bench, kind, 500000, 9, False)),
    "overtake": ("small writes beside bulk, 0.12 cores", ["python"], small_beside_bulk),
    "small": ("writes of 100 bytes at 3x, TLS, 0.1 cores", ["python", "js", "http2", "go", "kazoo", "etcd"],
              lambda bench, kind: overload_writes(bench, kind, 100, 297, True)),
}


def table(directory: str, etcd_named: str, only: Optional[str]) -> None:
    if os.geteuid() != 0:
        sys.exit("--starved needs root, because it creates cgroups")
    bench, chosen = Bench(directory, etcd.find(etcd_named)), os.environ.get("BENCH_CLIENT", "").split(",")
    for name, (title, kinds, measure) in PARTS.items():
        for kind in kinds if only in (None, name) else []:
            if kind in chosen or chosen == [""]:
                missing = kind == "go" and go.why_not()
                print(f"{title:42} {kind:8} {missing or measure(bench, kind)}", flush=True)
