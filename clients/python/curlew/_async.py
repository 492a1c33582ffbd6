# SPDX-License-Identifier: Apache-2.0
"""The client for asyncio. It wraps Client, whose threads renew leases even while the event loop is blocked."""
from __future__ import annotations

import abc
import asyncio
import contextlib
import inspect
import math
import sys
from ssl import SSLContext
from typing import Any, AsyncIterator, Callable, Coroutine, Generator, Iterable, Mapping, Sequence, TypeVar

from ._bridge import C, Queue, acquire, finish, in_thread, wait_for
from ._client import Client
from ._entry import State
from ._errors import Error, make_error
from ._exchange import TokenSource
from ._lease import Lease, Member
from ._process import T, now
from ._values import Data, Json, Znode, check_seconds
from ._watch import Snapshot, Watch
from ._writer import ANY_MZXID, Writer, wait_of

A = TypeVar("A", bound="AsyncClosable")


class AsyncClosable(abc.ABC):
    @abc.abstractmethod
    async def close(self) -> None: ...

    async def __aenter__(self: T) -> T:
        return self

    async def __aexit__(self, *exception: object) -> None:
        await self.close()


class Opening(Coroutine[Any, Any, A]):
    """A coroutine that also works with `async with`."""

    def __init__(self, function: Callable[[], C], wrap: Callable[[C], A]):
        async def opening() -> A:
            return wrap(await acquire(function))

        self._coroutine = opening()

    def send(self, value: Any) -> Any:
        return self._coroutine.send(value)

    def throw(self, *exception: Any) -> Any:
        return self._coroutine.throw(*exception)

    def close(self) -> None:
        self._coroutine.close()

    def __await__(self) -> Generator[Any, None, A]:
        return self._coroutine.__await__()

    async def __aenter__(self) -> A:
        self._opened = await self._coroutine
        return await self._opened.__aenter__()

    async def __aexit__(self, *exception: object) -> None:
        await self._opened.__aexit__(*exception)


class OpeningWatch(Opening["AsyncWatch"]):
    async def __aiter__(self) -> AsyncIterator[Snapshot]:
        async with self as watch:
            async for snapshot in watch:
                yield snapshot


class AsyncWriter(AsyncClosable):
    """A write that is cancelled is not repeated, but may have been applied."""

    def __init__(self, writer: Writer):
        self._writer = writer
        self._queue = Queue()

    async def put(self, path: str, data: Data, *, mzxid: int = ANY_MZXID) -> Znode:
        """Sets a value, or creates the znode and its parents. With `mzxid`, only if it has not changed; 0: absent."""
        return await self._queue.call(lambda: self._writer.put(path, data, mzxid=mzxid))

    async def create(self, path: str, data: Data = b"", *, sequential: bool = False, ephemeral: bool = False) -> Znode:
        """Creates a znode and its parents. Only a session can create an ephemeral one."""
        return await self._queue.call(
            lambda: self._writer.create(path, data, sequential=sequential, ephemeral=ephemeral))

    async def delete(self, path: str, *, mzxid: int = ANY_MZXID, recursive: bool = False) -> bool:
        """Deletes a znode. Returns False if it was absent."""
        return await self._queue.call(lambda: self._writer.delete(path, mzxid=mzxid, recursive=recursive))

    async def transaction(self, ops: Iterable[Json]) -> list[Znode | None]:
        """Applies all operations of /v1/multi or none. Returns the Znode of each one that has a value."""
        listed = list(ops)  # a generator must run in the event loop's thread
        return await self._queue.call(lambda: self._writer.transaction(listed))

    async def request(self, method: str, target: str, body: Data | dict[str, Any] | list[Any] | None = None, *,
                      headers: Mapping[str, str] | None = None) -> Any:
        """Sends any request of the API, with safe retries."""
        run = in_thread if method == "GET" and wait_of(target) else self._queue.call
        return await run(lambda: self._writer.request(method, target, body, headers=headers))


def _cancellations(task: asyncio.Task[Any]) -> int:
    """Counts the requests to cancel a task. Python before 3.11 does not."""
    if sys.version_info >= (3, 11):
        return task.cancelling()
    return 0


def _is_group_of(raised: object, kind: type[Error]) -> bool:
    """Whether a TaskGroup has raised only such errors."""
    parts = getattr(raised, "exceptions", ())
    return bool(parts) and all(isinstance(part, kind) or _is_group_of(part, kind) for part in parts)


class AsyncLease(AsyncWriter):
    """A lock or session. Its loss cancels the task in its `async with` block, and the block raises the error."""

    def __init__(self, lease: Lease, client: AsyncClient, caller: asyncio.Task[Any] | None):
        super().__init__(lease)
        self._lease, self._entry, self._client, self._caller = lease, lease._entry, client, caller
        self._guard: asyncio.Task[None] | None = None
        self._cancelled: asyncio.Task[Any] | None = None  # by the guard

    @property
    def held(self) -> bool:
        return self._lease.held

    @property
    def fence(self) -> int | None:
        """The number of a lock, greater than that of all earlier holders; None for a session."""
        return self._lease.fence

    async def sleep(self, seconds: float | None = None) -> None:
        """Sleeps, by default for ever. Raises LockLost or SessionExpired as soon as the lease ends."""
        until = math.inf if seconds is None else now() + check_seconds("seconds", seconds, 0, math.inf)
        await asyncio.sleep(0)
        await wait_for(self._entry, lambda: not self.held, until)
        self._lease._require()

    async def close(self) -> None:
        """Frees the lock or ends the session, and cancels nothing. Never raises."""
        if self._guard:
            self._guard.cancel()
        self._entry.close()
        await finish(self._lease.close)

    async def __aenter__(self) -> AsyncLease:
        if self._guard:
            raise RuntimeError("a lease can have only one `async with` block")
        self._lease._require()
        # wait_for and gather enter a block in a task that ends immediately. The block is then in the caller's task.
        self._tasks = {task: _cancellations(task) for task in (asyncio.current_task(), self._caller) if task}
        self._guard = asyncio.create_task(self._cancel_at_loss())
        return self

    async def _cancel_at_loss(self) -> None:
        await wait_for(self._entry, lambda: not self.held)
        task = next((task for task in self._tasks if not task.done()), None)
        if task and task is not self._client._closed_by:
            self._cancelled = task
            task.cancel()

    async def __aexit__(self, *exception: object) -> None:
        task, error = self._cancelled, None if self.held else self._entry.error
        if sys.version_info >= (3, 11):
            if task and task.uncancel() > self._tasks[task]:
                task = None  # it is also cancelled from outside
        await self.close()
        is_interrupted = task and exception[0] in (None, asyncio.CancelledError)
        if error and (is_interrupted or _is_group_of(exception[1], type(error))):
            # The cancellation can have interrupted any write of the block.
            raise make_error(error.type, error.args[1], "unknown", error.problem) from None
        if exception[0] is None and self._entry.state is State.LOST:
            self._lease._require()

    def __repr__(self) -> str:
        return f"<curlew.AsyncLease held={self.held} fence={self.fence}>"


class AsyncMember(AsyncClosable):
    """A member of a group, which joins again whenever its entry ends."""

    def __init__(self, member: Member):
        self._member = member

    async def close(self) -> None:
        """Leaves the group. Never raises."""
        await finish(self._member.close)


class _Snapshots(AsyncIterator[Snapshot]):
    """Unlike a generator, it goes on after a step was cancelled."""

    def __init__(self, watch: Watch):
        self._watch = watch
        self._last: Snapshot | None = None

    async def __anext__(self) -> Snapshot:
        follower = self._watch._follower
        await asyncio.sleep(0)  # other tasks get their turn, even if the subtree changes all the time
        await wait_for(follower, lambda: follower.closed or follower.snapshot is not self._last)
        if follower.closed:
            raise StopAsyncIteration
        self._last = follower.snapshot
        return self._last


class AsyncWatch(AsyncClosable):
    """A live copy of a subtree. Iterating yields the current snapshot, then always the newest, until `close`."""

    def __init__(self, watch: Watch):
        self._watch = watch

    @property
    def snapshot(self) -> Snapshot:
        """The newest snapshot. It is replaced only when something differs."""
        return self._watch._follower.snapshot

    def __aiter__(self) -> AsyncIterator[Snapshot]:
        return _Snapshots(self._watch)

    async def close(self) -> None:
        """Ends the stream and all iterations. The last snapshot stays, as `stale`."""
        self._watch.close()


class AsyncClient(AsyncWriter):
    """Has the arguments and methods of Client, and is awaited. Cancelling a wait removes its entry."""

    def __init__(self, urls: str | Sequence[str] | None = None, *, token: str | TokenSource | None = None,
                 timeout: float = 10, linger: bool = True, ssl: SSLContext | None = None):
        if inspect.iscoroutinefunction(token):
            raise TypeError("token must not be an async function, because the client's threads call it")
        self._client = Client(urls, token=token, timeout=timeout, linger=linger, ssl=ssl)
        self._closed_by: asyncio.Task[Any] | None = None
        super().__init__(self._client)

    def __repr__(self) -> str:
        return repr(self._client).replace("Client", "AsyncClient", 1)

    async def get(self, path: str) -> Znode | None:
        """Reads a znode, or returns None if it is absent."""
        return await self._queue.call(lambda: self._client.get(path))

    async def children(self, path: str) -> list[str]:
        """Lists the names of all children. Raises NoNode if the znode is absent."""
        return await self._queue.call(lambda: self._client.children(path))

    def watch(self, path: str) -> OpeningWatch:
        """Loads a subtree, and keeps the copy current. Returns when it is live or denied."""
        return OpeningWatch(lambda: self._client.watch(path), AsyncWatch)

    def lock(self, path: str, *, label: str = "", wait: float | None = None) -> Opening[AsyncLease]:
        """Waits for a lock, also through outages. It gives up after `wait` seconds. It is not reentrant."""
        return self._lease(lambda: self._client.lock(path, label=label, wait=wait))

    def session(self) -> Opening[AsyncLease]:
        """Opens a session, which can create ephemeral znodes."""
        return self._lease(self._client.session)

    def _lease(self, function: Callable[[], Lease]) -> Opening[AsyncLease]:
        caller = None
        with contextlib.suppress(RuntimeError):  # no event loop runs yet
            caller = asyncio.current_task()
        return Opening(function, lambda lease: AsyncLease(lease, self, caller))

    def join(self, path: str, address: str) -> Opening[AsyncMember]:
        """Joins a group, and stays in it until `close`."""
        return Opening(lambda: self._client.join(path, address), AsyncMember)

    async def close(self) -> None:
        """Ends all watches, leases and members, and cancels the leases' blocks in other tasks. Never raises."""
        self._closed_by = self._closed_by or asyncio.current_task()
        await finish(self._client.close)
