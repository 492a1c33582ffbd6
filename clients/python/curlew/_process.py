# SPDX-License-Identifier: Apache-2.0
"""What the client needs from its process: a clock, threads, and a clean state after a fork."""
from __future__ import annotations

import abc
import functools
import logging
import os
import sys
import threading
import time
import weakref
from typing import Callable, TypeVar

T = TypeVar("T")

log = logging.getLogger("curlew")

# Seconds that never go back, and that count the time in which the machine is suspended (rule 7).
now: Callable[[], float]
if sys.platform == "linux":
    now = functools.partial(time.clock_gettime, time.CLOCK_BOOTTIME)
elif sys.platform == "darwin":
    now = functools.partial(time.clock_gettime, time.CLOCK_MONOTONIC)
else:
    now = time.monotonic


def wait(changed: threading.Condition, until: float) -> None:
    """Waits for a notification, and at most a second, because timers stop while the machine is suspended."""
    changed.wait(min(max(until - now(), 0), 1))


def spawn(name: str, function: Callable[[], object]) -> threading.Thread:
    thread = threading.Thread(target=function, name=f"curlew-{name}", daemon=True)
    thread.start()
    return thread


class Closable(abc.ABC):
    @abc.abstractmethod
    def close(self) -> None: ...

    def __enter__(self: T) -> T:
        return self

    def __exit__(self, *exception: object) -> None:
        self.close()


class ForkAware(abc.ABC):
    """An object with sockets, locks or threads. A forked child has no other threads, and must leave the parent's
    connections and leases alone."""

    @abc.abstractmethod
    def _forked(self) -> None:
        """Runs in the child, for each object that was passed to `track`."""


_tracked: weakref.WeakSet[ForkAware] = weakref.WeakSet()
no_fork = threading.RLock()  # a fork waits while another thread holds it


def track(item: ForkAware) -> None:
    with no_fork:
        _tracked.add(item)


def _after_fork_in_child() -> None:
    no_fork.release()
    for item in list(_tracked):
        item._forked()


if sys.platform != "win32":
    os.register_at_fork(before=no_fork.acquire, after_in_parent=no_fork.release, after_in_child=_after_fork_in_child)
