# SPDX-License-Identifier: Apache-2.0
"""The entries that the client has given up, but could not remove (rule 8). They do not time out during an outage, so
each would block its lock for a whole timeout after that."""
from __future__ import annotations

import collections
import contextlib

from ._errors import Error, Unavailable, is_loss
from ._exchange import FAILURES, Exchange, Request, is_refusal
from ._nodes import Nodes, Tour
from ._process import Monitor, now, spawn
from ._stop import Stop, on_stop, pause
from ._subject import Subject
from ._wire import Wire, jitter

LEFTOVERS_MAX = 1000  # further ones time out
TRIES = 3  # while nodes answer, an entry times out by itself


class Leftovers(Monitor):
    """One thread removes them, and runs while there are any."""

    def __init__(self, nodes: Nodes):
        self._nodes = nodes
        self._subjects: collections.deque[Subject] = collections.deque()
        self._closed = Stop()
        super().__init__()

    def _forked(self) -> None:
        super()._forked()
        self._subjects.clear()
        self._closed = Stop()

    def add(self, subject: Subject) -> None:
        with self.changed, contextlib.suppress(RuntimeError):  # the process may start no more threads
            if not self._subjects:
                spawn("leftovers", self._run)
            if len(self._subjects) < LEFTOVERS_MAX:
                self._subjects.append(subject)

    def close(self) -> None:
        with self.changed:
            self._closed.set()

    def _run(self) -> None:
        with self.changed:
            subject = self._subjects[0]
        while True:
            with self._closed.scope():
                self._remove(subject)
            with self.changed:
                self._subjects.popleft()
                if not self._subjects:
                    return
                subject = self._subjects[0]

    def _remove(self, subject: Subject) -> None:
        """Waits for the cluster with a read, because a repeated stream can keep the entry."""
        check = subject.request("GET", subject.id or "")
        if subject.id is None:
            check.target = subject.target.partition("?")[0]
        tries = 0
        while tries < TRIES and not self._closed.is_set:
            error = insist(self._nodes, check)
            if not isinstance(error, Unavailable):
                tries += 1
                if is_loss(error) or self._find_and_remove(subject):
                    return
            pause((1 + jitter()) / 2)

    def _find_and_remove(self, subject: Subject) -> bool:
        """Returns whether a node has answered. It takes the token from the entry's key, even if it knows one: a cluster
        that has lost its data may have given that token to another entry."""
        nodes, named = self._nodes, subject.id
        if subject.kind != "session":
            tour = Tour(nodes, nodes.timeout)
            exchange = Exchange(Wire(tour.address), nodes.token)
            try:
                with on_stop(exchange.wire.abort):
                    response = exchange.send(subject.stream, nodes.timeout, now() + nodes.timeout, nodes.timeout)
                    named = subject.id_in(response)
            except FAILURES as error:
                if not is_refusal(error):
                    tour.advance()
                return is_refusal(error)
            finally:
                exchange.wire.release()
        return named is None or not isinstance(insist(nodes, subject.request("DELETE", named)), Unavailable)


def insist(nodes: Nodes, request: Request) -> Error | None:
    """Repeats a request for one timeout, and returns its error."""
    try:
        nodes.call(request)
    except Error as error:
        return error.with_traceback(None)
    return None
