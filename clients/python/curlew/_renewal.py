# SPDX-License-Identifier: Apache-2.0
"""One renewal with all its attempts (rule 7). A slow attempt stays open beside the next, so each has a thread."""
from __future__ import annotations

import math
import queue
from typing import Callable

from ._errors import Error, make_error
from ._exchange import FAILURES, Exchange, Request
from ._nodes import ATTEMPT_MIN_SECONDS, Nodes, Tour
from ._process import now, spawn
from ._values import Json


def plan_attempts(nodes: Nodes, timeout: float, took: float | None) -> list[float]:
    """Returns the time from each of the first attempts to the next. The only address may be a proxy, which sends each
    attempt to any node, even one that hangs. `took` is the duration of the last renewal, if there was one."""
    if len(nodes.addresses) > 1:
        return []
    count = max(int(timeout / 6 / (max(timeout / 50, ATTEMPT_MIN_SECONDS) + 4 * (took or 0))), 1)
    return ([timeout / 6] if took is None else []) + [timeout / 6 / count] * count


class Renewal:
    def __init__(self, nodes: Nodes, request: Request, timeout: float, took: float | None):
        self._nodes, self._request = nodes, request
        self._tour = Tour(nodes, timeout, plan_attempts(nodes, timeout, took))
        self._deadline = now() + timeout
        self._open: dict[Exchange, bool] = {}  # the thread that takes an attempt out decides about its connection
        self._results: queue.Queue[tuple[Exchange, Exception | None]] = queue.Queue()
        self._reason = "no answer"
        self._problem: Json = {}

    def run(self, goes_on: Callable[[], bool]) -> float:
        """Returns when the first attempt to succeed was sent."""
        newest: Exchange | None = None
        began, next_at = now(), -math.inf
        try:
            while now() < self._deadline and goes_on():
                if newest is None and now() >= next_at:
                    began, next_at = now(), now() + self._tour.patience
                    newest = self._start()
                ended, is_success = self._await_result(min(next_at, self._deadline))
                if ended and is_success:
                    return ended.sent_at
                if newest and (ended is newest or now() >= next_at):
                    if not newest.is_reusable:
                        newest.wire.address.release_idle(began)
                    newest, next_at = None, now() + self._tour.advance()
        finally:
            for exchange in list(self._open):
                if self._open.pop(exchange, False):
                    exchange.wire.abort()
        raise make_error("unavailable", f"no node answered in time; {self._reason}", "unknown", self._problem)

    def _start(self) -> Exchange:
        exchange, patience = Exchange(self._tour.address.take(True), self._nodes.token), self._tour.patience
        self._open[exchange] = True
        try:
            spawn("attempt", lambda: self._attempt(exchange, patience, self._deadline))
        except RuntimeError:  # the process may start no more threads
            self._attempt(exchange, patience, min(now() + patience, self._deadline))
        return exchange

    def _attempt(self, exchange: Exchange, patience: float, deadline: float) -> None:
        failure = None
        try:
            exchange.fetch(self._request, patience, deadline)
        except FAILURES as error:
            failure = error
        finally:
            is_wanted = self._open.pop(exchange, False)
            if is_wanted and exchange.is_reusable and not self._nodes.closed:
                exchange.wire.address.keep(exchange.wire, True)
            else:
                exchange.wire.release()
        self._results.put((exchange, failure))

    def _await_result(self, until: float) -> tuple[Exchange | None, bool]:
        """Waits at most a second, because timers stop while the machine is suspended. Raises a final refusal."""
        try:
            exchange, failure = self._results.get(timeout=min(max(until - now(), 0), 1))
        except queue.Empty:
            return None, False
        if failure is None or isinstance(failure, Error) and self._tour.ends_with(failure):
            self._tour.address = exchange.wire.address
            self._tour.succeeded()
            if failure:
                raise failure
            return exchange, True
        self._reason = f"{exchange.wire.address.url}: {failure}"
        self._problem = failure.problem if isinstance(failure, Error) else self._problem
        return exchange, False
