# SPDX-License-Identifier: Apache-2.0
"""Compares the Go client with that of etcd. Each has three nodes of its own server, and they take turns."""
import contextlib
import pathlib
import shutil
import statistics
import subprocess
import tempfile

from harness import go
import starved
from measure import BUILD, ROUNDS, SECONDS

ETCD_CLIENT = "go.etcd.io/etcd/client/v3@v3.7.5"
# title: (the call, clients, goroutines)
ROWS = {
    "reads, 1 goroutine": ("read", 1, 1), "reads, 64 goroutines": ("read", 1, 64),
    "writes, 1 goroutine": ("write", 1, 1), "writes, 64 goroutines": ("write", 1, 64),
    "lock and unlock, 1 client": ("lock", 1, 1), "handovers among 9 clients": ("lock", 9, 9),
}


def build_for_etcd() -> pathlib.Path:
    """Go gets etcd's modules as the environment says."""
    (place := BUILD / "go/etcd-client").mkdir(parents=True, exist_ok=True)
    for name in "main.go", "etcd.go":
        shutil.copy(starved.GO_CLIENTS / name, place)
    script = f"[ -f go.mod ] || go mod init bench; go get {ETCD_CLIENT}; go build -mod=mod -buildvcs=false -tags etcd -o bench"
    subprocess.run(["sh", "-ec", script], cwd=place, check=True)
    return place / "bench"


def table(directory: str, etcd_program: str) -> None:
    if reason := go.why_not():
        return print(f"The Go clients are left out: {reason}")
    programs = [go.build(starved.GO_CLIENTS, race=False), build_for_etcd()]
    places, unlimited = [pathlib.Path(tempfile.mkdtemp(dir=directory)) for _ in programs], [[]] * 3
    clusters = [starved.curlew_nodes(places[0], None, unlimited), starved.etcd_nodes(etcd_program, places[1], None, unlimited)]
    with contextlib.ExitStack() as stack:
        sides = [stack.enter_context(starved.process([program, "go", ",".join(stack.enter_context(cluster)[0])]))
                 for program, cluster in zip(programs, clusters)]
        print(f"{'Go clients: calls/s; µs of the client for each':48} {'Curlew':>16} {'etcd':>16}")
        for title, load in ROWS.items():
            turns = [[ask("rate", *load, SECONDS) for ask in sides] for _ in range(ROUNDS)]
            medians = [[statistics.median(figures) for figures in zip(*side)] for side in zip(*turns)]
            print(f"{title:48}", *(f"{rate:9.0f}; {cost:5.0f}" for rate, cost in medians), flush=True)
