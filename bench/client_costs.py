# SPDX-License-Identifier: Apache-2.0
"""Measures the clients for Go, Python and JavaScript beside those of etcd. Each server has three nodes, and the clients
take turns. client_jobs.py describes the commands that the clients get, and README.md the rows and variables."""
import base64
import contextlib
import functools
import os
import pathlib
import shutil
import statistics
import subprocess
import sys
import time
from typing import Any, Callable, Iterable, NamedTuple, Optional

import curlew
from harness import go
from harness.node import SOURCE
import etcd
import starved
from measure import BUILD, ROUNDS, SECONDS

SCALE = float(os.environ.get("BENCH_SCALE", "1"))
CLIENTS = pathlib.Path(os.environ.get("BENCH_CLIENTS_FROM", SOURCE)).resolve() / "clients"
GO_MODULE, ETCD_MODULE = "github.com/curlew/curlew/clients/go", "go.etcd.io/etcd/client/v3@v3.7.5"
IN_GO = ("go", "go-etcd")
KINDS = (*IN_GO, "python", "python-etcd", "js")
CHANGES = 100  # in each second
IDLE_S = 5  # two renewals of each of Curlew's locks
VALUE = b"x" * 100
Values = dict[str, Optional[bytes]]  # by path; None deletes


class Server:
    """Three nodes, and the benchmark's own writes to them."""

    hosts: list[str]

    def write(self, values: Values, as_members: bool = False) -> None:
        raise NotImplementedError

    @functools.cache
    def fill(self, path: str, count: int, value: bytes = VALUE, as_members: bool = False) -> None:
        """Makes `path` with the children k0, k1 and so on. Its oldest member is `mark`, which a listing has last."""
        self.write({path: b""})
        self.write({f"{path}/mark": b"first"}, as_members=True)
        for first in range(0, count, etcd.TXN_OPS):
            self.write({f"{path}/k{number}": value for number in range(first, min(first + etcd.TXN_OPS, count))}, as_members)


class Curlew(Server):
    def __init__(self, stack: contextlib.ExitStack, directory: pathlib.Path):
        self.hosts = stack.enter_context(starved.curlew_nodes(directory, None, [[]] * 3))[0]
        self.session = stack.enter_context(curlew.Client(self.hosts, timeout=60)).session()

    def write(self, values: Values, as_members: bool = False) -> None:
        how = {"op": "create", "ephemeral": True} if as_members else {"op": "put"}
        self.session.transaction({"path": path, **({"op": "delete"} if data is None else {**how, "data": data})} for path, data in values.items())


class Etcd(Server):
    def __init__(self, stack: contextlib.ExitStack, directory: pathlib.Path, program: str):
        cluster = stack.enter_context(etcd.started(program, directory, None, 3))
        self.hosts, self.leader = [f"127.0.0.1:{member.port}" for member in cluster], cluster.leader()

    def write(self, values: Values, as_members: bool = False) -> None:
        puts = [{"requestPut": {"key": etcd.encoded(path), "value": base64.b64encode(data).decode()}} for path, data in values.items()]
        self.leader.ask("/v3/kv/txn", {"success": puts})


class Side(NamedTuple):
    """The process of one client."""

    kind: str
    server: Server
    ask: Callable[..., Any]

    def check(self, result: str, *expected: object) -> None:
        """A client gives "?" for a number that it cannot know."""
        if any(word not in ("?", str(wanted)) for word, wanted in zip(result.split(), expected, strict=True)):
            sys.exit(f"{self.kind}: the result is {result}, and should be {' '.join(map(str, expected))}")


class Figures(NamedTuple):
    processor: float
    elapsed_ms: Optional[float] = None
    per_second: Optional[float] = None


def in_turns(sides: list[Side], turn: Callable[[Side], Figures]) -> list[list[Figures]]:
    return [[turn(side) for side in sides] for _ in range(ROUNDS)]


def timed(sides: list[Side], work: Callable[[], Any]) -> tuple[Any, float, list[float]]:
    """Returns the result of the work, its seconds, and the processor time that each side has spent in them."""
    before, began = [side.ask("spent") for side in sides], time.monotonic()
    result = work()
    return result, time.monotonic() - began, [side.ask("spent") - spent for side, spent in zip(sides, before)]


def calls(job: str, path: str, count: int, expected: tuple, sides: list[Side], value: bytes = VALUE, clients: int = 1, callers: int = 1) -> list:
    def repeat(side: Side, seconds: float) -> int:
        results = side.ask("repeat", seconds, job, path, count, *((clients, callers) if callers > 1 else ()))
        for result in results:
            side.check(result, *expected)
        return sum(results.values())

    def turn(side: Side) -> Figures:
        done, seconds, [spent] = timed([side], lambda: repeat(side, SECONDS / 4))
        return Figures(spent / done * 1000, seconds / done * callers * 1000, done / seconds)

    for side in sides:
        side.server.fill(path, count, value)
        repeat(side, SECONDS / 10)  # warms up
    return in_turns(sides, turn)


def change(server: Server, path: str, count: int, is_group: bool, seconds: float) -> None:
    """In a group, a member leaves, and joins again with the next change."""
    began, steps = time.monotonic(), 2 * max(1, round(seconds * CHANGES / 2))
    for step in range(steps):
        child = f"{path}/k{step // 2 * 7919 % count}"
        server.write({child: None if is_group and step % 2 == 0 else b"%100d" % time.monotonic_ns()}, is_group)
        time.sleep(max(0, began + (step + 1) / CHANGES - time.monotonic()))
    if (rate := steps / (time.monotonic() - began)) < 0.9 * CHANGES and seconds >= 1:
        print(f"   ! {path} had only {rate:.0f} changes per second")


def following(path: str, count: int, sides: list[Side], is_group: bool = False) -> list:
    def turn(side: Side) -> Figures:
        changes, mark = functools.partial(change, side.server, path, count, is_group), str(time.monotonic_ns())
        side.server.fill(path, count, VALUE, is_group)
        side.ask("follow", path, mark)
        changes(SECONDS / 10)  # warms up
        before = side.ask("snapshots")
        _, seconds, [spent] = timed([side], lambda: changes(SECONDS * 0.75))
        snapshots = side.ask("snapshots") - before
        side.server.write({f"{path}/mark": mark.encode()})
        side.check(side.ask("followed"), count + 2, 1 + count * is_group, mark)
        return Figures(spent / seconds * 100, per_second=snapshots / seconds)

    return in_turns(sides, turn)


def idle(count: int, sides: list[Side]) -> list:
    """All sides wait at the same time, because turns would take over a minute."""
    for side in sides:
        side.ask("keep", f"/idle/{side.kind}", count)
    turns = [timed(sides, lambda: time.sleep(IDLE_S * SCALE)) for _ in range(ROUNDS)]
    for side in sides:
        side.check(str(side.ask("kept")), count)
    return [[Figures(each / seconds * 1000) for each in spent] for _, seconds, spent in turns]


class Row(NamedTuple):
    title: str
    measure: Callable[[list[Side]], list[list[Figures]]]  # the figures of each side in each round
    kinds: Iterable[str] = KINDS
    unit: str = "ms"


def rows() -> dict[str, Row]:
    small, large, group, batch, locks, size = (max(1, round(SCALE * count)) for count in (300, 60000, 8000, 1000, 200, 1000000))
    text, bind = (b'{"name": "web-17", "port": 8080},\n' * size)[:size], functools.partial
    return {
        "read": Row("a read", bind(calls, "get", "/values", 64, (100,))),
        "reads": Row("a read, 64 goroutines", bind(calls, "get", "/values", 64, (100,), callers=64), IN_GO),
        "write": Row("a write", bind(calls, "put", "/values", 64, (1,)), IN_GO),
        "writes": Row("a write, 64 goroutines", bind(calls, "put", "/values", 64, (1,), callers=64), IN_GO),
        "lock": Row("a free lock, and its release", bind(calls, "lock", "/locks", 0, (1,))),
        "handover": Row("a lock among 9 clients", bind(calls, "lock", "/locks", 0, (1,), clients=9, callers=9), IN_GO),
        "text": Row(f"a read of {size:,} bytes of text", bind(calls, "get", "/text", 1, (size,), value=text)),
        "binary": Row(f"a read of {size:,} random bytes", bind(calls, "get", "/binary", 1, (size,), value=os.urandom(size))),
        "burst": Row(f"a burst of {batch:,} puts", bind(calls, "burst", "/batch", batch, (batch,))),
        "transaction": Row(f"{batch:,} gets in a transaction", bind(calls, "gets", "/batch", batch, (batch * 100,))),
        "load": Row(f"loading {large:,} znodes", bind(calls, "load", "/large", large, (large + 2, 1, "first"))),
        "follow-small": Row(f"following {small:,} znodes", bind(following, "/small", small), unit="%"),
        "follow-large": Row(f"following {large:,} znodes", bind(following, "/followed", large), unit="%"),
        "follow-group": Row(f"following a group of {group:,}", bind(following, "/group", group, is_group=True), ("go", "python", "js"), "%"),
        "idle": Row(f"{locks:,} idle locks", bind(idle, locks), unit="ms/s"),
    }


@functools.cache
def command(kind: str) -> list:
    if kind == "js":
        return ["node", starved.HERE / "client_jobs.mjs", CLIENTS / "js/curlew.js"]
    if kind not in IN_GO:
        return ["env", f"PYTHONPATH={CLIENTS / 'python'}", sys.executable, starved.HERE / "client_jobs.py", kind]
    shutil.rmtree(place := BUILD / f"go/costs-{kind}", ignore_errors=True)
    shutil.copytree(starved.GO_CLIENTS, place)
    (place / ("etcd.go" if kind == "go" else "curlew.go")).unlink()
    steps = ([["mod", "edit", f"-replace={GO_MODULE}={CLIENTS / 'go'}"]] if kind == "go" else
             [["mod", "edit", f"-droprequire={GO_MODULE}"], ["get", ETCD_MODULE]])  # downloads as the environment says
    for step in *steps, ["build", "-mod=mod", "-buildvcs=false", f"-tags={'' if kind == 'go' else 'etcd'}", "-o", "bench"]:
        if (done := subprocess.run(["go", *step], cwd=place, stderr=subprocess.PIPE, text=True)).returncode:
            sys.exit(done.stderr)
    return [place / "bench", "go"]


def chosen(variable: str, known: Iterable[str]) -> list[str]:
    names = os.environ.get(variable, ",".join(known)).split(",")
    return names if set(names) <= set(known) else sys.exit(f"{variable} takes these names: {','.join(known)}")


def line(title: str, kind: str, *cells: str) -> None:
    print(f"{title:36}{kind:7}{''.join(f'{cell:>{width}}' for cell, width in zip(cells, (14, 10, 7, 13, 10, 7, 12, 8)))}".rstrip(), flush=True)


def show(row: Row, medians: dict[str, Figures]) -> None:
    def number(value: Optional[float]) -> str:
        return "" if value is None else f"{value:,.{0 if value >= 100 else 1 if value >= 10 else 2 if value >= 1 else 3}f}"

    for index, kind in enumerate(dict.fromkeys(kind.removesuffix("-etcd") for kind in medians)):
        pairs = list(zip(*(medians.get(name, [None] * 3) for name in (kind, f"{kind}-etcd"))))
        cells = [cell for ours, theirs in pairs for cell in (number(ours), number(theirs), f"{ours / theirs:.2f}" if ours and theirs else "")]
        line("" if index else row.title, kind, f"{cells[0]} {row.unit:4}", *cells[1:])


def table(directory: str, etcd_program: str) -> None:
    known, kinds = rows(), chosen("BENCH_CLIENT", KINDS)
    names = chosen("BENCH_ROWS", known)
    if reason := go.why_not():
        print(f"The Go clients are left out: {reason}")
        kinds = [kind for kind in kinds if kind not in IN_GO]
    with contextlib.ExitStack() as stack:
        ours = Curlew(stack, pathlib.Path(directory))
        theirs = any(kind.endswith("-etcd") for kind in kinds) and Etcd(stack, pathlib.Path(directory), etcd_program)
        servers = {kind: theirs if kind.endswith("-etcd") else ours for kind in kinds}
        line("", "client", "processor     ", "etcd", "ratio", "elapsed, ms", "etcd", "ratio", "per second", "etcd")
        for row in map(known.get, names):
            with contextlib.ExitStack() as processes:  # new ones, so that a row does not pay for the garbage of another
                sides = [Side(kind, server, processes.enter_context(starved.process([*command(kind), ",".join(server.hosts)])))
                         for kind, server in servers.items() if kind in row.kinds]
                turns = zip(sides, zip(*row.measure(sides)))
                show(row, {side.kind: Figures(*(column[0] and statistics.median(column) for column in zip(*figures))) for side, figures in turns})
