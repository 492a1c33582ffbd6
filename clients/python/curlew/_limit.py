# SPDX-License-Identifier: Apache-2.0
"""How many of the program's calls are under way, and so how many connections the client opens (rule 11)."""
from __future__ import annotations

import threading

from ._process import ForkAware, notice_fork, now, track
from ._stop import on_stop

CALLS_AT_FIRST = 4
USUAL_GROWTH = 0.002  # seconds in each second, because the cluster may have become slower for good
SLACK_SECONDS = 0.05


class Limit(ForkAware):
    """Grows while replies are as quick as usual, and shrinks while they are slow. Calls wait in their order."""

    def __init__(self) -> None:
        self._usual: dict[bool, tuple[float, float]] = {}  # for reads and writes: the quickest reply, and its time
        self._forked()
        track(self)

    def _forked(self) -> None:
        self._lock = threading.RLock()
        self._most = CALLS_AT_FIRST
        # Both are by thread, so that an interrupted call leaves nothing behind that its next one does not replace.
        self._running: set[int] = set()
        self._waiting: dict[int, threading.Event] = {}

    def enter(self, seconds: float) -> None:
        """Waits for this thread's turn. After `seconds` the call goes ahead, so that the limit never makes it fail."""
        notice_fork()
        thread = threading.get_ident()
        with self._lock:
            if thread in self._running or len(self._running) < self._most and not self._waiting:
                self._running.add(thread)
                return
            turn = self._waiting[thread] = threading.Event()
            self._admit()
        with on_stop(turn.set):
            turn.wait(max(seconds, 0))
        with self._lock:
            self._waiting.pop(thread, None)
            self._running.add(thread)

    def leave(self) -> None:
        with self._lock:
            self._waiting.pop(threading.get_ident(), None)
            self._running.discard(threading.get_ident())
            self._admit()

    def _admit(self) -> None:
        while self._waiting and len(self._running) < self._most:
            thread = next(iter(self._waiting))
            self._running.add(thread)
            self._waiting.pop(thread).set()

    def note_reply(self, writes: bool, took: float) -> None:
        with self._lock:
            usual, since = self._usual.get(writes) or (took, now())
            usual = min(took, usual + USUAL_GROWTH * (now() - since))
            self._usual[writes] = usual, now()
            if took > 2 * usual + SLACK_SECONDS:
                self._most = max(self._most - 1, CALLS_AT_FIRST)
            elif self._waiting:
                self._most += 1

    def note_failure(self) -> None:
        """The next node may be overloaded by all clients that come from this one."""
        self._most = CALLS_AT_FIRST


class Limits:
    """A large write can wait long at its node, and must not hold up the small calls."""

    def __init__(self) -> None:
        self.small, self.large = Limit(), Limit()
