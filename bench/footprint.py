# SPDX-License-Identifier: Apache-2.0
"""What one node holds and writes over time: its memory after load and after a delete, and the disk bytes of a write."""
import contextlib
import http.client
import itertools
import sys
import time

from harness.node import Daemon
from measure import curlewd, disk_bytes, fill, load, request, resident_mib, row

LOAD_S = 30
REST_S = 70  # server/room/footprint.h: QUIET_S, and time to give the memory back
PROBE_PAUSE_S = 0.01
SMALL_TREE = 10000


def write(connection: http.client.HTTPConnection, path: str) -> None:
    connection.request("PUT", f"/v1/znodes{path}", b"x" * 100)
    reply = connection.getresponse()
    reply.read()
    if reply.status > 201:
        sys.exit(f"a write to {path} got {reply.status}")


def rest(server: Daemon) -> float:
    """Sends about 100 writes a second. Returns the longest one of those during which the memory has shrunk, in ms."""
    longest, end, before = 0.0, time.monotonic() + REST_S, 0.0
    with contextlib.closing(http.client.HTTPConnection("127.0.0.1", server.port, timeout=60)) as connection:
        while (began := time.monotonic()) < end:
            write(connection, "/probe")
            took, held = time.monotonic() - began, resident_mib(server.process)
            longest, before = max(longest, took if held < before else 0), held
            time.sleep(PROBE_PAUSE_S)
    return longest * 1000


def empty(port: int, znodes: int) -> None:
    for first in range(0, znodes, 1000):
        ops = ",".join(f'{{"op":"delete","path":"/w/k{number}"}}' for number in range(first, min(first + 1000, znodes)))
        status, body = request(port, "POST", "/v1/multi", f'{{"ops":[{ops}]}}')
        if status != 200:
            sys.exit(f"a delete failed: {body[:500]!r}")


def memory(directory: str, znodes: int) -> None:
    server = curlewd(f"{directory}/memory")
    request(server.port, "PUT", "/v1/znodes/w", b"")
    fill(server.port, znodes)
    load(server.port, 256, "PUT", "/v1/znodes/w/k%u", 100, seconds=LOAD_S, keys=znodes)
    peak = resident_mib(server.process)
    row(f"{znodes:,} znodes after {LOAD_S} s of writes: RSS", peak, "MiB")
    for name, aim in (("quiet", ""), ("emptied", "<= 0.25")):
        if name == "emptied":
            empty(server.port, znodes)
        longest_ms = rest(server)
        held = resident_mib(server.process)
        row(f"  {name} for {REST_S} s", held, "MiB", peak, held / peak, aim)
        row("    the longest write while it shrinks", longest_ms, "ms")
    server.stop()


def disk(directory: str) -> None:
    """Measures from one checkpoint to a later one, after the histories have reached their size."""
    server = curlewd(f"{directory}/disk")
    request(server.port, "PUT", "/v1/znodes/w", b"")
    fill(server.port, SMALL_TREE)
    load(server.port, 256, "PUT", "/v1/znodes/w/k%u", 100, seconds=10, keys=SMALL_TREE)
    numbers = itertools.count()

    def write_until_checkpoint() -> tuple[int, int]:
        before = server.log().count("checkpoint written")
        with contextlib.closing(http.client.HTTPConnection("127.0.0.1", server.port, timeout=60)) as connection:
            while (number := next(numbers)) % 100 != 0 or server.log().count("checkpoint written") == before:
                write(connection, f"/w/k{number % SMALL_TREE}")
        return number, disk_bytes(server)

    marks = [write_until_checkpoint() for _ in range(4)]
    row(f"one client, {SMALL_TREE:,} znodes: disk per write", (marks[-1][1] - marks[1][1]) / (marks[-1][0] - marks[1][0]), "bytes")
    server.stop()


def table(directory: str, znodes: int) -> None:
    memory(directory, znodes)
    disk(directory)
