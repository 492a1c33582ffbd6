# SPDX-License-Identifier: Apache-2.0
"""What a program sees of its entries: leases and members."""
from __future__ import annotations

import copy
import dataclasses
import math
import re
from typing import Any, Callable, Mapping

from ._entry import Entry, State
from ._errors import Error, Unavailable, is_loss, make_error
from ._exchange import Request
from ._limit import Limits
from ._process import Closable, Monitor, log, now, spawn
from ._values import check_seconds
from ._wire import jitter
from ._writer import Writer

REFUSED_SECONDS = 5  # the pause before a watch or member asks again after a refusal


class Lease(Writer):
    """A lock or session: held, then lost for good. The cluster refuses its writes after the loss. Leaving the `with`
    block of a lost lease raises its error."""

    def __init__(self, entry: Entry, proof: Mapping[str, str], fence: int | None):
        self._entry, self._proof, self._fence = entry, proof, fence
        self._limits = Limits()

    @property
    def held(self) -> bool:
        return self._entry.alive

    @property
    def fence(self) -> int | None:
        """The number of a lock, greater than that of all earlier holders; None for a session."""
        return self._fence

    def sleep(self, seconds: float | None = None) -> None:
        """Sleeps, by default for ever. Raises `lock-lost` or `session-expired` as soon as the lease ends."""
        self._entry.sleep(math.inf if seconds is None else now() + check_seconds("seconds", seconds, 0, math.inf))
        self._require()

    def close(self) -> None:
        """Frees the lock or ends the session. Never raises."""
        self._entry.close()
        self._entry.await_removal()

    def __exit__(self, *exception: object) -> None:
        self.close()
        if exception[0] is None and self._entry.state is not State.CLOSED:
            self._require()

    def __repr__(self) -> str:
        return f"<curlew.Lease held={self.held} fence={self._fence}>"

    def _require(self) -> None:
        if not self.held and self._entry.error:
            raise copy.copy(self._entry.error)  # each thread gets its own traceback

    def _send(self, request: Request) -> Any:
        self._require()
        headers = {**request.headers, **self._proof}
        other_fence = self._fence is not None and request.headers.get("curlew-lock")
        if other_fence:
            headers["curlew-lock"] += f",{other_fence}"
        entry, fenced = self._entry, dataclasses.replace(request, headers=headers)
        try:
            with entry.calls.scope():
                return entry.nodes.call(fenced, lambda: entry.alive or entry.state is State.CLOSED, self._limits)
        except Unavailable as error:
            if entry.alive or entry.state is State.CLOSED or not entry.error:
                raise
            raise make_error(entry.error.type, entry.error.args[1], error.outcome, error.problem) from None
        except Error as error:
            names_other = other_fence or re.match("/v1/(locks|groups|sessions)", request.target)
            if error.type == entry.subject.loss and not names_other:
                entry.lose(error)
            raise


class Member(Closable):
    """A member of a group, which joins again whenever its entry ends."""

    def __init__(self, path: str, entry: Entry, enter: Callable[[], Entry]):
        self._path, self._entry, self._enter = path, entry, enter
        self._closed = False
        self._monitor = Monitor()
        spawn("member", self._stay)

    def _stay(self) -> None:
        reported = None
        while True:
            self._entry.sleep(math.inf)
            if self._entry.state is State.CLOSED:
                return
            error = self._entry.error
            if self._entry.state is State.LOST:
                reported = None
            if error and not is_loss(error) and error.type != reported:
                reported = error.type
                log.warning("cannot join %s again, and keeps trying: %s", self._path, error)
            with self._monitor.changed:
                seconds = jitter() / 10 if is_loss(error) else REFUSED_SECONDS
                self._monitor.changed.wait_for(lambda: self._closed, seconds)
                if self._closed:
                    return
                self._entry = self._enter()

    def close(self) -> None:
        """Leaves the group. Never raises."""
        with self._monitor.changed:
            self._closed = True
            self._monitor.changed.notify_all()
        self._entry.close()
        self._entry.await_removal()
