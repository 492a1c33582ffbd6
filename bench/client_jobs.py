# SPDX-License-Identifier: Apache-2.0
"""The clients of client_costs.py that are written in Python. client_jobs.mjs and go_clients/jobs.go work alike.

  client_jobs.py python|python-etcd HOST:PORT,...

Each line of input is a command, and gets one line of JSON:

  spent                          returns the seconds of processor time so far
  repeat SECONDS JOB PATH COUNT  does a job at least once, and returns how often it had each result
  follow PATH MARK               loads a copy, and takes each snapshot until PATH/mark has the value MARK
  snapshots                      returns how many it has taken
  followed                       waits for the mark, and returns the summary of that snapshot
  keep PATH COUNT                takes so many locks
  kept                           returns how many of them are held

A summary has the number of znodes, the number of members, and the value of PATH/mark. The jobs and their results:

  get     reads PATH/k0: its length
  put     writes 100 bytes to PATH/k0: 1. Only Go has it
  lock    takes and frees a lock: 1 if it was held
  burst   starts COUNT puts together: how many have succeeded
  gets    reads COUNT children in one transaction: the sum of their lengths
  load    loads a copy, and closes it: its summary"""
import asyncio
import collections
import concurrent.futures
import contextlib
import queue
import sys
import time
from typing import Iterator

import starved_clients
from starved_clients import TIMEOUT_S

VALUE = b"x" * 100


def children(path: str, count: int) -> list[str]:
    return [f"{path}/k{number}" for number in range(count)]


class Curlew:
    def __init__(self, hosts: list[str]):
        import curlew
        self.client, self.async_client, self.loop = curlew.Client(hosts), curlew.AsyncClient(hosts), asyncio.new_event_loop()
        self.leases: list = []

    def get(self, path: str, _: int) -> int:
        return len(self.client.get(f"{path}/k0").data)

    def lock(self, path: str, _: int) -> int:
        with self.client.lock(f"{path}/lock") as lease:
            return int(lease.held)

    def burst(self, path: str, count: int) -> int:
        async def puts() -> list:
            return await asyncio.gather(*(self.async_client.put(child, VALUE) for child in children(path, count)))
        return len(self.loop.run_until_complete(puts()))

    def gets(self, path: str, count: int) -> int:
        return sum(len(znode.data) for znode in self.client.transaction([{"op": "get", "path": child} for child in children(path, count)]))

    def watch(self, path: str) -> Iterator[str]:
        with self.client.watch(path) as watch:
            for snapshot in watch:
                yield f"{len(snapshot.znodes)} {len(snapshot.members)} {snapshot.members[0]}"

    def keep(self, path: str) -> None:
        self.leases.append(self.client.lock(path))

    def kept(self) -> int:
        return sum(lease.held for lease in self.leases)


class Etcd:
    """Sends the requests that etcd's client for Go sends."""

    def __init__(self, hosts: list[str]):
        self.connection = starved_clients.Etcd(hosts, None)
        self.messages, self.values = self.connection.messages, self.connection.values
        self.session, self.keys = 0, []

    def get(self, path: str, _: int) -> int:
        return len(self.values.Range(self.messages.RangeRequest(key=f"{path}/k0".encode()), TIMEOUT_S).kvs[0].value)

    def take(self, path: str) -> bytes:
        """Returns the key of the lock's holder."""
        self.session, messages = self.session or self.connection.grant(), self.messages
        key = f"{path}/{self.session:x}".encode()
        absent = messages.Compare(key=key, target=messages.Compare.CREATE, create_revision=0)
        put = messages.RequestOp(request_put=messages.PutRequest(key=key, lease=self.session))
        oldest = messages.RangeRequest(key=f"{path}/".encode(), range_end=f"{path}0".encode(), limit=1, sort_order="ASCEND", sort_target="CREATE")
        reply = self.values.Txn(messages.TxnRequest(compare=[absent], success=[put, messages.RequestOp(request_range=oldest)]), TIMEOUT_S)
        assert reply.responses[1].response_range.kvs[0].key == key, f"{path} is not free"
        return key

    def lock(self, path: str, _: int) -> int:
        return self.values.DeleteRange(self.messages.DeleteRangeRequest(key=self.take(f"{path}/lock")), TIMEOUT_S).deleted

    def burst(self, path: str, count: int) -> int:
        puts = [self.values.Put.future(self.messages.PutRequest(key=child.encode(), value=VALUE), TIMEOUT_S) for child in children(path, count)]
        return len([put.result() for put in puts])

    def gets(self, path: str, count: int) -> int:
        ops = [self.messages.RequestOp(request_range=self.messages.RangeRequest(key=child.encode())) for child in children(path, count)]
        return sum(len(each.response_range.kvs[0].value) for each in self.values.Txn(self.messages.TxnRequest(success=ops), TIMEOUT_S).responses)

    def watch(self, path: str) -> Iterator[str]:
        keys, requests = {"key": path.encode(), "range_end": f"{path}0".encode()}, queue.SimpleQueue()
        reply = self.values.Range(self.messages.RangeRequest(**keys), TIMEOUT_S)
        copy = {each.key.decode(): each.value for each in reply.kvs}
        requests.put(self.messages.WatchRequest(create_request=self.messages.WatchCreateRequest(**keys, start_revision=reply.header.revision + 1)))
        stream = self.messages.WatchStub(self.connection.channel).Watch(iter(requests.get, None))
        try:
            for reply in stream:  # the first one has no events
                copy.update((event.kv.key.decode(), event.kv.value) for event in reply.events)
                yield f"{len(copy)} ? {copy[path + '/mark'].decode()}"
        finally:
            stream.cancel()
            requests.put(None)

    def keep(self, path: str) -> None:
        self.keys.append(self.take(path))

    def kept(self) -> int:
        return 0 if self.connection.is_lost() else len(self.keys)


class Commands:
    def __init__(self, kind: str, hosts: str):
        self.client, self.taken = {"python": Curlew, "python-etcd": Etcd}[kind](hosts.split(",")), 0
        self.spent, self.kept, self.snapshots = time.process_time, self.client.kept, lambda: self.taken

    def load(self, path: str, _: int) -> str:
        with contextlib.closing(self.client.watch(path)) as summaries:
            return next(summaries)

    def repeat(self, seconds: str, name: str, path: str, count: str) -> dict:
        job, results, until = self.load if name == "load" else getattr(self.client, name), collections.Counter(), time.monotonic() + float(seconds)
        while not results or time.monotonic() < until:
            results[job(path, int(count))] += 1
        return results

    def follow(self, path: str, mark: str) -> None:
        def take_each() -> str:
            with contextlib.closing(summaries):
                while not (summary := next(summaries)).endswith(f" {mark}"):
                    self.taken += 1
                return summary

        next(summaries := self.client.watch(path))
        self.last = concurrent.futures.ThreadPoolExecutor().submit(take_each)

    def followed(self) -> str:
        return self.last.result(TIMEOUT_S)

    def keep(self, path: str, count: str) -> None:
        for child in children(path, int(count)):
            self.client.keep(child)


if __name__ == "__main__":
    starved_clients.serve(Commands(*sys.argv[1:]))
