# SPDX-License-Identifier: Apache-2.0
"""Lets tasks wait for the client's threads. Nothing here belongs to one event loop, so a client can be made at import.

asyncio.to_thread would not do: it cannot cancel its function, and a few waiting locks fill its pool."""
from __future__ import annotations

import asyncio
import collections
import concurrent.futures
import contextlib
import contextvars
import functools
import math
import weakref
from typing import Any, Callable, Generic, TypeVar

from ._errors import Unavailable
from ._nodes import CALLS_AT_ONCE, time_in_queue
from ._process import T, Closable, Monitor, is_before_raw_fork, now, spawn
from ._stop import Stop

C = TypeVar("C", bound=Closable)

LINGER_SECONDS = 0.02  # an idle thread waits for the next call, because its start costs as much as a call

_starts: weakref.WeakValueDictionary[asyncio.AbstractEventLoop, asyncio.Lock] = weakref.WeakValueDictionary()


class Job(Generic[T]):
    """A function that a thread runs for a task."""

    def __init__(self, function: Callable[[], T]):
        self.future: concurrent.futures.Future[T] = concurrent.futures.Future()
        self.future.set_running_or_notify_cancel()
        self.made_at = now()
        self.context = contextvars.copy_context()  # the function for the token may need the task's variables
        self._stop = Stop()
        self._function = function

    def run(self) -> None:
        try:
            self.future.set_result(self.context.run(self._call))
        except BaseException as error:
            self.future.set_exception(error)

    def _call(self) -> T:
        with self._stop.scope():
            return self._function()

    async def result(self) -> T:
        """Cancelling this stops the function."""
        try:
            return await asyncio.wrap_future(self.future)
        except asyncio.CancelledError:
            self._stop.set()
            raise


class Queue(Monitor):
    """Runs calls a few at a time (rule 11). Its threads end soon after it is empty."""

    def __init__(self) -> None:
        self._forked()
        super().__init__()

    def _forked(self) -> None:
        super()._forked()
        self._jobs: collections.deque[Job[Any]] = collections.deque()
        self._threads = self._idle = 0
        self._answered_at = -math.inf

    async def call(self, function: Callable[[], T]) -> T:
        job = Job(function)
        with self.changed:
            if len(self._jobs) >= self._idle and self._threads < CALLS_AT_ONCE:
                spawn("call", functools.partial(self._work, 0 if is_before_raw_fork() else LINGER_SECONDS))
                self._threads += 1
            self._jobs.append(job)
            self._changed.notify()
        return await job.result()

    def _work(self, linger: float) -> None:
        while job := self._take(linger):
            job.context.run(time_in_queue.set, now() - max(job.made_at, self._answered_at))
            job.run()
            if not isinstance(job.future.exception(), Unavailable):
                self._answered_at = now()

    def _take(self, linger: float) -> Job[Any] | None:
        with self.changed:
            if not self._jobs:
                self._idle += 1
                self._changed.wait(linger)
                self._idle -= 1
            if self._jobs:
                return self._jobs.popleft()
            self._threads -= 1
            return None


async def in_thread(function: Callable[[], T]) -> T:
    """For a function that can wait for a long time."""
    job = Job(function)
    spawn("wait", job.run)
    return await job.result()


def finish(function: Callable[[], None]) -> asyncio.Future[None]:
    """The function runs to its end, even if the task is cancelled."""
    job = Job(function)
    spawn("close", job.run)
    return asyncio.wrap_future(job.future)


async def acquire(function: Callable[[], C]) -> C:
    """If the task is cancelled, it waits up to a second until the function has left nothing behind."""
    # One start in each iteration of the loop. Otherwise a burst would get its locks before any task could free one.
    async with _starts.setdefault(asyncio.get_running_loop(), asyncio.Lock()):
        await asyncio.sleep(0)
    job = Job(function)
    spawn("wait", job.run)

    def discard() -> None:
        if not job.future.exception():  # it has succeeded at the same moment
            job.future.result().close()

    try:
        return await job.result()
    except asyncio.CancelledError:
        discarded = finish(discard)
        try:
            await asyncio.wait([discarded], timeout=1)
        finally:
            discarded.cancel()  # the event loop may be closed when the thread ends
        raise


async def wait_for(monitor: Monitor, condition: Callable[[], bool], until: float = math.inf) -> None:
    """Looks at least every second, like `wait`."""
    loop, woken = asyncio.get_running_loop(), asyncio.Event()

    def wake() -> None:
        with contextlib.suppress(RuntimeError):  # the loop is closed
            loop.call_soon_threadsafe(woken.set)

    while True:
        with monitor.changed:
            if condition() or now() >= until:
                return
            monitor.listeners.add(wake)
        timer = loop.call_later(min(until - now(), 1), woken.set)
        try:
            await woken.wait()
        finally:
            woken.clear()
            timer.cancel()
            with monitor.changed:
                monitor.listeners.discard(wake)
