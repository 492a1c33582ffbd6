# SPDX-License-Identifier: Apache-2.0
"""The live copy of a subtree (rules 9 and 10). A thread reads its stream. Snapshots are made only when the program asks
for one, so a busy subtree is not copied at each change."""
from __future__ import annotations

import copy
import dataclasses
import math
import re
import threading
import types
import weakref
from typing import Any, Iterator, Literal, Mapping

from ._entry import SILENCE_SECONDS
from ._exchange import FAILURES, JSON_LINES, Exchange, Request, is_refusal, read_events
from ._lease import REFUSED_SECONDS
from ._nodes import Nodes, Tour
from ._process import Closable, ForkAware, now, spawn, track, wait
from ._values import Error, Json, Znode, closed_error, data_of, encode_path, make_znode
from ._wire import Wire

State = Literal["loading", "live", "stale", "refused"]

LIVE_SECONDS = 10  # how long a confirmation lasts
BREAK_SECONDS = 2  # how long it lasts without a stream
ENTRY_NAME = re.compile(r"(__r?lock__|\Amember-)[0-9]{10}\Z")  # entries with a ttl are not ephemeral


@dataclasses.dataclass(frozen=True)
class Snapshot:
    """A subtree as it was at one moment. It never changes."""

    state: State
    znodes: Mapping[str, Znode]
    """By full path. The subtree may be absent."""
    members: tuple[str, ...]
    """The texts of the ephemeral children, oldest first: a group's addresses, or the leader and the waiting clients."""
    error: Error | None
    """Why the watch is refused."""

    def __reduce__(self) -> tuple[Any, ...]:
        return Snapshot, (self.state, dict(self.znodes), self.members, self.error)  # the read-only view cannot be pickled


class Copy:
    """The znodes of a subtree, and which of them are members."""

    def __init__(self, path: str):
        self.znodes: dict[str, Znode] = {}
        self._path = path
        self._ages: dict[str, int] = {}  # the czxid of each member

    def apply(self, event: Json) -> None:
        path = event["path"]
        if event["event"] == "deleted" or event.get("denied"):
            self.znodes.pop(path, None)
            self._ages.pop(path, None)
            return
        stat, (parent, _, name) = event["stat"], path.rpartition("/")
        self.znodes[path] = make_znode(path, data_of(event), stat)
        if (parent or "/") == self._path and (stat["ephemeralOwner"] or ENTRY_NAME.search(name)):
            self._ages[path] = stat["czxid"]

    def members(self) -> tuple[str, ...]:
        return tuple(self.znodes[path].text for path in sorted(self._ages, key=lambda path: (self._ages[path], path)))


class Watch(Closable):
    """A live copy of a subtree. Iterating yields the current snapshot, then always the newest, until `close`."""

    def __init__(self, follower: Follower):
        self._follower = follower
        follower.owner = weakref.ref(self)

    @property
    def snapshot(self) -> Snapshot:
        """The newest snapshot. It is replaced only when something differs."""
        return self._follower.snapshot

    def __iter__(self) -> Iterator[Snapshot]:
        snapshot = None
        while snapshot := self._follower.await_other(snapshot):
            yield snapshot

    def close(self) -> None:
        """Ends the stream and all iterations. The last snapshot stays, as `stale`."""
        self._follower.close()


class Follower(ForkAware):
    """Keeps the copy of a Watch current. It ends when the program has dropped the Watch."""

    owner: weakref.ref[Watch]

    def __init__(self, nodes: Nodes, path: str):
        self._nodes, self._path = nodes, path
        self._target = f"/v1/watch?recursive&data&path={encode_path(path)}"
        self._copy = Copy(path)
        self._position: str | None = None  # the id at which the copy is complete
        self._loaded = self._closed = False
        self._error: Error | None = None
        self._trouble = "no node answers"
        self._snapshot = Snapshot("loading", types.MappingProxyType({}), (), None)
        self._shown: dict[str, Znode] = {}  # behind the snapshot's znodes
        self._forked()
        track(self)

    def _forked(self) -> None:
        """A child loads the copy again when it first uses the watch, because the fork may have interrupted a change."""
        self._changed = threading.Condition()
        self._wire: Wire | None = None
        self._position, self._live_until = None, 0.0
        self._running = self._touched = False

    def await_live(self) -> None:
        """Raises if the copy is not live within the timeout."""
        until = now() + self._nodes.timeout
        with self._changed:
            while self.snapshot.state != "live":
                if self._closed:
                    raise closed_error()
                if self._error:
                    raise copy.copy(self._error)
                if now() >= until:
                    raise Error("unavailable", f"no node answered in time; {self._trouble}")
                wait(self._changed, until)

    @property
    def snapshot(self) -> Snapshot:
        with self._changed:
            if not self._running and not self._closed:
                self._running = True
                spawn("watch", self._run)
            state: State = "refused" if self._error else "loading" if not self._loaded else "live" if now() < self._live_until else "stale"
            old = self._snapshot
            if self._touched and self._copy.znodes != self._shown:
                self._shown = self._copy.znodes.copy()
                self._snapshot = Snapshot(state, types.MappingProxyType(self._shown), self._copy.members(), self._error)
            elif state != old.state or self._error is not old.error:
                self._snapshot = Snapshot(state, old.znodes, old.members, self._error)
            self._touched = False
            return self._snapshot

    def await_other(self, last: Snapshot | None) -> Snapshot | None:
        """Returns None after `close`."""
        with self._changed:
            while (newest := self.snapshot) is last and not self._closed:
                wait(self._changed, self._live_until if newest.state == "live" else math.inf)
            return None if self._closed else newest

    def close(self) -> None:
        with self._changed:
            self._closed, self._live_until = True, 0
            self._changed.notify_all()
            if self._wire:
                self._wire.abort()

    # ---- The thread ----

    def _run(self) -> None:
        tour = Tour(self._nodes, min(self._nodes.timeout, LIVE_SECONDS))
        while True:
            with self._changed:
                if self._closed or self.owner() is None:
                    return
                wire = self._wire = Wire(tour.address)
            refusal = None
            try:
                self._read(Exchange(wire, self._nodes.token), tour)
            except FAILURES as error:
                self._trouble = f"{tour.address.url}: {error}"
                refusal = error if isinstance(error, Error) and is_refusal(error) else None
            finally:
                wire.release()
            with self._changed:
                self._live_until = min(self._live_until, now() + BREAK_SECONDS)
                if refusal and not self._closed:
                    self._refuse(refusal)
                self._changed.notify_all()
                self._changed.wait_for(lambda: self._closed, 0 if self._closed else REFUSED_SECONDS if refusal else tour.advance())

    def _refuse(self, error: Error) -> None:
        if str(self._error) != str(error):
            self._error = error.with_traceback(None)
        self._copy, self._touched, self._position, self._live_until = Copy(self._path), True, None, 0

    def _read(self, exchange: Exchange, tour: Tour) -> None:
        """Returns when the stream ends, or when the copy must be loaded again."""
        loading = None if self._position else Copy(self._path)  # a new copy, until the first bookmark
        confirms = loading is not None  # the first bookmark of a resumed stream does not
        request = Request("GET", self._target + (f"&since={self._position}" if self._position else "&initial"), None, {"accept": JSON_LINES})
        patience = min(tour.patience, SILENCE_SECONDS)
        response = exchange.send(request, patience, now() + patience, math.inf)
        exchange.wire.deadline = now() + SILENCE_SECONDS
        pending: list[Json] = []  # the changes since the last id
        for event in read_events(response):
            if self.owner() is None:
                return
            name = event.get("event")
            if name == "reset" or event.get("data_omitted") or name == "problem" and event["status"] < 408:
                self._position = None
                return
            if name != "heartbeat":
                exchange.wire.deadline = now() + SILENCE_SECONDS
            if name in ("snapshot", "created", "changed", "deleted"):
                (loading.apply if loading else pending.append)(event)
            if name == "bookmark":
                self._commit(event["id"], loading, pending, confirms)
                if confirms:
                    tour.succeeded()
                loading, confirms = None, True
            elif event.get("id") and not loading:
                self._commit(event["id"], None, pending, False)

    def _commit(self, position: str, loaded: Copy | None, pending: list[Json], confirms: bool) -> None:
        with self._changed:
            if self._closed:
                return
            self._touched |= bool(loaded or pending)
            if loaded:
                self._copy, self._loaded, self._error = loaded, True, None
            for event in pending:
                self._copy.apply(event)
            pending.clear()
            self._position = position
            if confirms:
                self._live_until = now() + LIVE_SECONDS
            self._changed.notify_all()
