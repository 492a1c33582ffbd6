# SPDX-License-Identifier: Apache-2.0
"""Runs api_load.c, and compares such loads in turns."""
import json
import os
import statistics
import subprocess
from typing import Callable, Iterable

from measure import BUILD, addresses

Figures = dict[str, float]


class Failed(Exception):
    """A reply or an event was wrong or missing."""


def run(servers: Iterable, ports: list[int], protocol: str, operation: str, connections: int, clients: int, seconds: float,
        **variables: str) -> Figures:
    """Returns the figures of one run. `cost_us` is the processor time of all `servers` for one request or event."""
    pids = ",".join(str(server.process.pid) for server in servers)
    out = subprocess.run([BUILD / "bench/api_load", protocol, operation, addresses(ports), str(connections), str(clients), str(seconds)],
                         capture_output=True, text=True, errors="replace", env={**os.environ, "PIDS": pids, **variables}, timeout=seconds + 120)
    if out.returncode != 0:
        raise Failed(out.stderr.strip() or f"api_load ended with {out.returncode}")
    result = json.loads(out.stdout)
    return {**result, "cost_us": result["servers_s"] * 1e6 / result["requests"]}


def in_turns(loads: dict[str, Callable[[], Figures]], count: int) -> dict[str, list[Figures]]:
    """Runs all loads `count` times, every second time in reverse order. A load that fails once is reported, and has no
    figures at all."""
    results: dict[str, list[Figures]] = {name: [] for name in loads}
    for turn in range(count):
        for name in list(results)[::-1 if turn % 2 else 1]:
            try:
                results[name].append(loads[name]())
            except Failed as failure:
                print(f"   ! {name.strip()} failed: {failure}", flush=True)
                del results[name]
    return results


def median(turns: list[Figures], key: str) -> float:
    return statistics.median(figures[key] for figures in turns)


def ratio(ours: list[Figures], theirs: list[Figures], key: str) -> float:
    """Returns the median of the ratios of the turns."""
    return statistics.median(our[key] / their[key] for our, their in zip(ours, theirs))
