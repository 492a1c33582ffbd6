# SPDX-License-Identifier: Apache-2.0
"""Benchmark of `curlewd take-over`: how long clients get no reply while three nodes replace three ZooKeepers, all on one
machine. The "silence" is the longest time between two acknowledged writes of a client that retries immediately."""
import logging
import pathlib
import shutil
import struct
import sys
import time
import zlib

from harness.zookeeper import ensemble
from harness.zookeeper.raw import SET, Raw, put, text
from harness.zookeeper.switch_clients import TIMEOUT_S, Clients
from harness.zookeeper.takeover import Takeover
from measure import row

SMALL = 1000
PER_PARENT = 1000
WRITES = 100  # per client, before and after each step
CLIENTS = ("eager", "java", "kazoo")


def snapshot(znodes):
    """Returns a snapshot at zxid 1 with `znodes` znodes of 100 bytes, in whole thousands. ZooKeeper loads a snapshot
    much faster than it creates znodes."""
    def znode(path, children=0, data=b""):
        return text(path) + text(data) + struct.pack(">qqqqqiiiqq", -1, 1, 1, 0, 0, 0, children, 0, 0, 1)

    parents = znodes // PER_PARENT
    parts = [b"ZKSN", struct.pack(">iqii", 2, -1, 0, 0), znode("", 3),
             *map(znode, ("/zookeeper", "/zookeeper/quota", "/zookeeper/config", "/writes", "/alive")), znode("/big", parents)]
    for parent in range(parents):
        parts.append(znode(f"/big/p{parent}", PER_PARENT))
        parts.extend(znode(f"/big/p{parent}/n{child}", data=b"x" * 100) for child in range(PER_PARENT))
    body = b"".join(parts) + text("/")
    return body + struct.pack(">q", zlib.adler32(body)) + text("/")


def zookeepers(directory, content):
    for number in (1, 2, 3):
        files = directory / f"zookeeper{number}/data/version-2"
        files.mkdir(parents=True)
        (files / "snapshot.1").write_bytes(content)
    return ensemble.ensemble(directory, 3, initLimit=60)


def write_eagerly(clients, ports):
    """Keeps one session, and tries the next address a millisecond after each failure."""
    session, password, attempt = 0, bytes(16), 0
    while not clients.over.wait(0.001):
        client, attempt = None, attempt + 1
        try:
            client = Raw(ports[attempt % len(ports)])
            if client.hello(session, password, TIMEOUT_S * 1000) == 0:
                raise RuntimeError("the session has expired")
            session, password = client.session, client.password
            while not clients.over.wait(0.001) and client.ask(SET, put("/writes", b"x")).error == 0:
                clients.records["eager"].done.append(time.monotonic())
        except OSError:
            pass
        finally:
            if client is not None:
                client.close()


def longest_gap(times, since):
    return max(later - earlier for earlier, later in zip(times, times[1:]) if later > since)


def one_takeover(directory, content, znodes):
    with Takeover(directory, zookeepers(directory, content)) as site, Clients() as clients:
        clients.thread("eager", lambda: write_eagerly(clients, [server.port for server in site.zookeepers.values()]))
        clients.java("java", site.hosts, "write")
        clients.kazoo_writer("kazoo", site.hosts, retry=None)
        clients.wait_for_work(CLIENTS, WRITES)
        site.arm()
        site.wait_until_armed(deadline_s=300)
        clients.wait_for_work(CLIENTS, WRITES)
        began = time.monotonic()
        site.stop_zookeeper()
        stop_s = time.monotonic() - began
        clients.wait_for_work(CLIENTS, WRITES, deadline_s=120)
        site.wait_until_all_vote(deadline_s=300)
        voting_s = time.monotonic() - began
        last = site.get(f"/v1/znodes/big/p{znodes // PER_PARENT - 1}?view=stat")["stat"]
        if last["numChildren"] != PER_PARENT:
            sys.exit("the adopted tree is incomplete")
        gaps = {name: longest_gap(list(clients.records[name].done), began) for name in CLIENTS}
    row(f"{znodes:,} znodes: silence", gaps["eager"] * 1000, "ms", aim="<= 2000")
    row("  stopping the ZooKeepers", stop_s * 1000, "ms")
    row("  silence for Java's client, with its back-off", gaps["java"] * 1000, "ms")
    row("  silence for kazoo, with its back-off", gaps["kazoo"] * 1000, "ms")
    row("  from the stop until three nodes vote", voting_s * 1000, "ms")


def table(directory, most_znodes):
    logging.getLogger("kazoo").setLevel(logging.CRITICAL)
    for znodes in sorted({max(SMALL, size // PER_PARENT * PER_PARENT) for size in (SMALL, most_znodes // 10, most_znodes)}):
        place = pathlib.Path(directory) / "takeover"
        one_takeover(place, snapshot(znodes), znodes)
        shutil.rmtree(place)
