# SPDX-License-Identifier: Apache-2.0
"""How one thread ends the calls and waits of another: when a lease is lost, or a task is cancelled."""
from __future__ import annotations

import contextlib
import contextvars
import threading
from typing import Callable, Iterator

_stops: contextvars.ContextVar[tuple[Stop, ...]] = contextvars.ContextVar("curlew stops", default=())


class Stop:
    def __init__(self) -> None:
        self.is_set = False
        self.actions: set[Callable[[], None]] = set()  # each one wakes a thread

    def set(self) -> None:
        self.is_set = True
        for action in self.actions.copy():
            action()

    @contextlib.contextmanager
    def scope(self) -> Iterator[None]:
        """Applies to what this thread does in the block. The stops of enclosing blocks apply too."""
        enclosing = _stops.set((*_stops.get(), self))
        try:
            yield
        finally:
            _stops.reset(enclosing)


def is_stopped() -> bool:
    stops = _stops.get()
    return bool(stops) and any(stop.is_set for stop in stops)


def on_stop(action: Callable[[], None]) -> contextlib.AbstractContextManager[None]:
    """Calls `action` if this thread is stopped during the block. That call can come twice, and after the block."""
    stops = _stops.get()
    return _listen(stops, action) if stops else contextlib.nullcontext()


@contextlib.contextmanager
def _listen(stops: tuple[Stop, ...], action: Callable[[], None]) -> Iterator[None]:
    try:
        for stop in stops:
            stop.actions.add(action)
            if stop.is_set:
                action()
        yield
    finally:
        for stop in stops:
            stop.actions.discard(action)


def pause(seconds: float) -> None:
    """Returns early if this thread is stopped."""
    woken = threading.Event()
    with on_stop(woken.set):
        woken.wait(max(seconds, 0))
