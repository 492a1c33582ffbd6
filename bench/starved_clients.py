# SPDX-License-Identifier: Apache-2.0
"""The clients of starved.py that are written in Python. starved_clients.mjs, go_clients/ and StarvedHolders.java work alike.

  starved_clients.py python|kazoo|etcd HOST:PORT,... [AUTHORITY]

Each line of input is a command, and gets one line of JSON:

  hold COUNT                   takes so many locks, each with its own client. All begin at the first address
  spread COUNT                 the same, but they begin at different addresses
  lost                         returns how many of these locks their clients have given up
  prepare COUNT                connects so many writers, to different addresses
  flood COUNT BYTES SECONDS    keeps so many of their writes under way; returns the writes per second
  offer BYTES RATE,RATE,...    the writers start so many writes in each second, with at most 32 under way each. Returns
                               for each second the writes that succeeded in it, and those due in it that failed or
                               took over 2 s"""
import concurrent.futures
import contextlib
import json
import logging
import os
import random
import ssl
import sys
import threading
import time
from typing import Optional

TIMEOUT_S = 10
KEYS, CALLS, TIMELY_S = 11, 32, 2


class Curlew:
    def __init__(self, hosts: list[str], authority: Optional[str]):
        import curlew
        self.client = curlew.Client(hosts, timeout=TIMEOUT_S, ssl=authority and ssl.create_default_context(cafile=authority))
        self.put = self.client.put

    def lock(self, path: str) -> None:
        self.lease = self.client.lock(path)

    def is_lost(self) -> bool:
        return not self.lease.held


class Kazoo:
    """Counts a lock as lost as Curator does: when the session expires, or has had no connection for its timeout."""

    def __init__(self, hosts: list[str], authority: Optional[str]):
        import kazoo.client
        self.client = kazoo.client.KazooClient(",".join(hosts), TIMEOUT_S, randomize_hosts=False, use_ssl=bool(authority), ca=authority)
        self.lost_at = float("inf")
        self.client.add_listener(self.note)
        self.client.start(60)
        self.paths: set[str] = set()

    def note(self, state: str) -> None:
        if not self.is_lost():
            self.lost_at = {"LOST": 0, "SUSPENDED": time.monotonic() + TIMEOUT_S}.get(state, float("inf"))

    def put(self, path: str, data: bytes) -> None:
        if path not in self.paths:
            self.client.ensure_path(path)
            self.paths.add(path)
        self.client.set_async(path, data).get(timeout=TIMEOUT_S)

    def lock(self, path: str) -> None:
        self.client.Lock(path).acquire()

    def is_lost(self) -> bool:
        return time.monotonic() > self.lost_at


class Etcd:
    """gRPC's library with the rules of etcd's client for Go: one connection to each member, and a lease that is renewed
    after a third of its time."""

    def __init__(self, hosts: list[str], authority: Optional[str]):
        import grpc
        from etcd3 import etcdrpc
        target = "ipv4:" + ",".join(hosts)
        options = [("grpc.lb_policy_name", "round_robin"), ("grpc.use_local_subchannel_pool", 1), ("grpc.enable_http_proxy", 0),
                   ("grpc.ssl_target_name_override", "127.0.0.1"), ("grpc.max_receive_message_length", -1)]
        if authority:
            with open(authority, "rb") as file:
                channel = grpc.secure_channel(target, grpc.ssl_channel_credentials(file.read()), options)
        else:
            channel = grpc.insecure_channel(target, options)
        self.channel, self.messages, self.values, self.leases = channel, etcdrpc, etcdrpc.KVStub(channel), etcdrpc.LeaseStub(channel)

    def put(self, path: str, data: bytes, lease: int = 0) -> None:
        self.values.Put(self.messages.PutRequest(key=path.encode(), value=data, lease=lease), TIMEOUT_S, wait_for_ready=True)

    def lock(self, path: str) -> None:
        self.put(path, b"", self.grant())

    def grant(self) -> int:
        lease = self.leases.LeaseGrant(self.messages.LeaseGrantRequest(TTL=TIMEOUT_S), 60, wait_for_ready=True).ID
        self.lost_at = time.monotonic() + TIMEOUT_S
        threading.Thread(target=self.renew, args=[lease], daemon=True).start()
        return lease

    def renew(self, lease: int) -> None:
        while not self.is_lost():
            time.sleep(max(self.lost_at - TIMEOUT_S * 2 / 3 - time.monotonic(), 0.5))
            with contextlib.suppress(Exception):
                requests = iter([self.messages.LeaseKeepAliveRequest(ID=lease)])
                reply = next(self.leases.LeaseKeepAlive(requests, self.lost_at - time.monotonic(), wait_for_ready=True))
                self.lost_at = time.monotonic() + reply.TTL

    def is_lost(self) -> bool:
        return time.monotonic() > self.lost_at


class Commands:
    def __init__(self, kind: str, hosts: str, authority: Optional[str] = None):
        self.kind, self.hosts, self.authority = {"python": Curlew, "kazoo": Kazoo, "etcd": Etcd}[kind], hosts.split(","), authority
        self.holders: list = []
        self.writers: list = []

    def connect(self, first: int):
        first %= len(self.hosts)
        return self.kind(self.hosts[first:] + self.hosts[:first], self.authority)

    def hold(self, count: str, step: int = 0) -> int:
        def take(number: int) -> None:
            holder = self.connect(step * number)
            holder.lock(f"/locks/{os.getpid()}-{number}")
            self.holders.append(holder)

        with concurrent.futures.ThreadPoolExecutor(4) as pool:
            return len(list(pool.map(take, range(int(count)))))

    def spread(self, count: str) -> int:
        return self.hold(count, 1)

    def lost(self) -> int:
        return sum(holder.is_lost() for holder in self.holders)

    def write(self, number: int, data: bytes) -> bool:
        with contextlib.suppress(Exception):
            self.writers[number].put(f"/values/{number % KEYS}", data)
            return True
        return False

    def prepare(self, count: str) -> None:
        while len(self.writers) < int(count):
            self.writers.append(self.connect(os.getpid() + len(self.writers)))
            self.write(len(self.writers) - 1, b"")

    def flood(self, count: str, size: str, seconds: str) -> float:
        def repeat(number: int) -> int:
            return sum(self.write(number % len(self.writers), data) and goes_on() for _ in iter(goes_on, False))

        def goes_on() -> bool:
            return time.monotonic() < until

        data, until = os.urandom(int(size)), time.monotonic() + float(seconds)
        with concurrent.futures.ThreadPoolExecutor(int(count)) as pool:
            return sum(pool.map(repeat, range(int(count)))) / float(seconds)

    def offer(self, size: str, rates: str) -> list[list[int]]:
        def call(number: int, due: float) -> None:
            if self.write(number, data):
                ends.append((due, time.monotonic() - began))
            turns[number].release()

        data, ends, per_second = os.urandom(int(size)), [], [float(rate) for rate in rates.split(",")]
        turns = [threading.Semaphore(CALLS) for _ in self.writers]
        dues = [random.random() / per_second[0]]
        while (following := dues[-1] + 1 / per_second[int(dues[-1])]) < len(per_second):
            dues.append(following)
        with concurrent.futures.ThreadPoolExecutor(len(turns) * CALLS) as pool:
            began = time.monotonic()
            for index, due in enumerate(dues):
                if (ahead := began + due - time.monotonic()) > 0.002:
                    time.sleep(ahead)
                if turns[index % len(turns)].acquire(blocking=False):
                    pool.submit(call, index % len(turns), due)
        late = set(dues) - {due for due, end in ends if end < due + TIMELY_S}
        return [[sum(int(end) == second for _, end in ends), sum(int(due) == second for due in late)] for second in range(len(per_second))]


def serve(commands: object) -> None:
    for name, *arguments in map(str.split, sys.stdin):
        print(json.dumps(getattr(commands, name)(*arguments)), flush=True)
    os._exit(0)


if __name__ == "__main__":
    logging.disable()
    sys.setswitchinterval(0.5)  # each thread that waits for the interpreter wakes up at this interval
    threading.stack_size(256 << 10)
    serve(Commands(*sys.argv[1:]))
