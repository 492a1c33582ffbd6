# SPDX-License-Identifier: Apache-2.0
"""What many `curlew watch --object` cost one node: on a subtree that changes all the time, and when one change wakes
them all. README.md describes the rows."""
import collections.abc
import contextlib
import json
import os
import pathlib
import re
import subprocess
import tempfile
import time

from harness.client import Client, expect
from harness.command import command
from harness.exposition import POLLS, families, gauge, value
from harness.node import Daemon, environment
from harness.wait import wait_until
from measure import processor_s, row
from viewers import SCALE
import watch

PARTS = ["busy", "change"]
AGENTS = int(os.environ.get("BENCH_AGENTS", "600"))
BUSY_S, PAUSE_S, LATE_S = 60 * SCALE, 0.5, 60
OLD, NEW = "old-" + "x" * 60, "new-" + "x" * 60  # with its name, a setting has 82 bytes of JSON


def plant(api: Client, count: int) -> None:
    for first in range(0, count, 1000):
        expect(api.multi(*({"op": "create", "path": f"/w/setting-{number:04}", "data": OLD} for number in range(first, first + 1000))), 200)


@contextlib.contextmanager
def agents(node: Daemon, memory: str, count: int, *words: str) -> collections.abc.Iterator[list[pathlib.Path]]:
    """Runs agents, and yields their files when all wait for a change."""
    with tempfile.TemporaryDirectory(dir=memory) as folder, contextlib.ExitStack() as stack:
        files = [pathlib.Path(folder, str(number)) for number in range(count)]
        environ = environment(CURLEW_URL=f"http://127.0.0.1:{node.port}", HOME=folder, XDG_CONFIG_HOME="")
        for file in files:
            agent = subprocess.Popen([command(), "watch", *words, "--into", file], env=environ, stdin=subprocess.DEVNULL,
                                     stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
            stack.enter_context(agent)
            stack.callback(agent.kill)
        wait_until(lambda: all(file.exists() for file in files) and gauge(node.port, **POLLS) == count, 2 * LATE_S)
        yield files


def sent_bytes(port: int) -> dict[str, int]:
    """Returns the bytes that the node has sent on each open connection."""
    text = subprocess.run(["ss", "-tinHO", "sport", "=", f":{port}"], check=True, capture_output=True, text=True).stdout
    return {line.split()[4]: int(found[1]) for line in text.splitlines() if (found := re.search(r"bytes_sent:(\d+)", line))}


def busy(directory: str, memory: str, count: int) -> None:
    with watch.server(f"{directory}/busy") as node:
        api = Client(node.port, check=False)
        plant(api, 2000)
        with agents(node, memory, count, "/w", "--object", "--settle", "5s"):
            sent = sent_bytes(node.port)
            bytes_before, before_s, begun, changes = sum(sent.values()), processor_s(node.process), time.monotonic(), 0
            while (seconds := time.monotonic() - begun) <= BUSY_S:
                changes += 1
                expect(api.put("/w/setting-0000", f"{NEW}{changes}"), 200)
                time.sleep(max(0, begun + changes * PAUSE_S - time.monotonic()))
                sent.update(sent_bytes(node.port))
            row(f"{count} agents on a busy subtree: the node sends", (sum(sent.values()) - bytes_before) / 1e6 / seconds, "MB/s", aim="<= 9.8")
            row("  its share of one processor", 100 * (processor_s(node.process) - before_s) / seconds, "%")


def failed(api: Client) -> float:
    found = families(api.request("GET", "/metrics").body.decode())
    return value(found, "curlew_request_duration_seconds", "_count", result="failed")


def spread(node: Daemon, files: list[pathlib.Path], path: str, data: str) -> tuple[int, float, float]:
    """Makes a change. Returns how many files got it, the ms until the last one did, and the node's processor time in ms."""
    late = {file: file.stat().st_mtime_ns for file in files}
    before_s, begun = processor_s(node.process), time.monotonic()
    expect(Client(node.port, check=False).put(path, data), 200)
    while late and time.monotonic() < begun + LATE_S:
        time.sleep(0.02)
        late = {file: written for file, written in late.items() if file.stat().st_mtime_ns == written}
    seconds, spent_s = time.monotonic() - begun, processor_s(node.process) - before_s
    return sum(NEW in file.read_text() for file in files), 1000 * seconds, 1000 * spent_s


def change(directory: str, memory: str, count: int) -> None:
    """The baseline is the same text in one znode, which the node only has to send."""
    with watch.server(f"{directory}/change") as node:
        api = Client(node.port, check=False)
        plant(api, 5000)
        text = json.dumps(api.get("/w", view="object").json, separators=(",", ":"))
        expect(api.put("/one", text), 201)
        with agents(node, memory, count, "/one") as files:
            _, plain_ms, plain_spent_ms = spread(node, files, "/one", text.replace(OLD, NEW, 1))
        wait_until(lambda: gauge(node.port, **POLLS) == 0)
        with agents(node, memory, count, "/w", "--object") as files:
            before = failed(api)
            got, ms, spent_ms = spread(node, files, "/w/setting-0000", NEW)
            row(f"{count} agents, one change: they got it", got, "agents", aim=str(count))
            row("  replies with 5xx", failed(api) - before, "replies", aim="0")
            row("  until all have it", ms, "ms", plain_ms, ms / plain_ms)
            row("  the node's processor time", spent_ms, "ms", plain_spent_ms, spent_ms / plain_spent_ms, "<= 5")


def table(directory: str, memory: str, only: str | None) -> None:
    if only in (None, "busy"):
        busy(directory, memory, AGENTS // 2)
    if only in (None, "change"):
        change(directory, memory, AGENTS)
