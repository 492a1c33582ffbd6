# SPDX-License-Identifier: Apache-2.0
"""The znodes and members of a subtree. A snapshot shares all parts without a change with the one before it."""
from __future__ import annotations

import bisect
import itertools
import math
import re
from typing import Any, ItemsView, Iterator, KeysView, Mapping, Sequence, ValuesView

from ._values import Json, Znode, data_of, make_znode

PART_MAX = 256  # znodes
ENTRY_NAME = re.compile(r"(__r?lock__|\Amember-)[0-9]{10}\Z")  # entries with a ttl are not ephemeral


class Znodes(Mapping[str, Znode]):
    """A mapping that never changes, sorted by path. Each part has one range of the paths, and none is empty."""

    def __init__(self, parts: Sequence[dict[str, Znode]] = (), firsts: Sequence[str] = (), count: int = 0):
        self._parts, self._firsts, self._count = parts, firsts, count
        self._joined: dict[str, Znode] | None = None

    def _index(self, path: str) -> int:
        """Returns which part has this path, or would get it."""
        return bisect.bisect(self._firsts, path, 1) - 1

    def _whole(self) -> dict[str, Znode]:
        """Is made for the first listing, so that further ones are as quick as those of a dict."""
        if self._joined is None:
            joined: dict[str, Znode] = {}
            for part in self._parts:
                joined.update(part)
            self._joined = joined
        return self._joined

    def _with(self, changes: Mapping[str, Znode | None]) -> Znodes:
        """Returns a mapping with these changes. None removes a znode."""
        parts, firsts, count = list(self._parts), list(self._firsts), self._count
        paths = sorted(changes)
        while paths:  # from the last part to the first, because a part can split or vanish
            index = self._index(paths[-1])
            start = bisect.bisect_left(paths, firsts[index]) if index else 0
            old = self._parts[index] if self._parts else {}
            pieces = _split({**old, **{path: changes[path] for path in paths[start:]}})
            parts[index:index + 1] = pieces
            firsts[index:index + 1] = [next(iter(piece)) for piece in pieces]
            count += sum(map(len, pieces)) - len(old)
            del paths[start:]
        return Znodes(parts, firsts, count)

    def get(self, path: str, default: Any = None) -> Any:
        is_possible = self._parts and isinstance(path, str)
        return self._parts[self._index(path)].get(path, default) if is_possible else default

    def __getitem__(self, path: str) -> Znode:
        znode: Znode | None = self.get(path)
        if znode is None:
            raise KeyError(path)
        return znode

    def __len__(self) -> int:
        return self._count

    def __iter__(self) -> Iterator[str]:
        return itertools.chain.from_iterable(self._parts)

    def keys(self) -> KeysView[str]:
        return self._whole().keys()

    def values(self) -> ValuesView[Znode]:
        return self._whole().values()

    def items(self) -> ItemsView[str, Znode]:
        return self._whole().items()

    def __repr__(self) -> str:
        return repr(self._whole())

    def __reduce__(self) -> tuple[Any, ...]:
        return dict, (self._whole(),)


def _split(znodes: Mapping[str, Znode | None]) -> list[dict[str, Znode]]:
    """Returns as few sorted parts as PART_MAX allows, all of about the same size."""
    paths = sorted(path for path, znode in znodes.items() if znode)
    count = math.ceil(len(paths) / PART_MAX)
    ranges = (paths[len(paths) * index // count:len(paths) * (index + 1) // count] for index in range(count))
    return [{path: znode for path in some if (znode := znodes[path])} for some in ranges]


class Members:
    """The texts of the members, oldest first."""

    def __init__(self) -> None:
        self._ages: dict[str, int] = {}  # the czxid of each path
        self._order: list[tuple[int, str]] = []
        self._texts: list[str] = []  # in that order
        self._shown: tuple[str, ...] | None = ()

    def add(self, znode: Znode, czxid: int) -> None:
        index = bisect.bisect(self._order, (czxid, znode.path))
        self._order.insert(index, (czxid, znode.path))
        self._texts.insert(index, znode.text)
        self._ages[znode.path], self._shown = czxid, None

    def discard(self, path: str) -> None:
        if path in self._ages:
            index = bisect.bisect_left(self._order, (self._ages.pop(path), path))
            del self._order[index], self._texts[index]
            self._shown = None

    def texts(self) -> tuple[str, ...]:
        if self._shown is None:
            self._shown = tuple(self._texts)
        return self._shown


class Copy:
    """A subtree, as the znodes of the last snapshot and what differs from them."""

    def __init__(self, path: str):
        self.members = Members()
        self.denied: tuple[str, ...] = ()  # as in the last confirmation
        self._path = path
        self._shown = Znodes()
        self._changes: dict[str, Znode | None] = {}  # None if the znode is gone

    def apply(self, event: Json) -> None:
        path = event["path"]
        self.members.discard(path)
        if event["event"] == "deleted" or event.get("denied"):
            return self._set(path, None)
        stat, (parent, _, name) = event["stat"], path.rpartition("/")
        znode = make_znode(path, data_of(event), stat)
        self._set(path, znode)
        if path in self.denied:  # it was replaced
            self.denied = tuple(other for other in self.denied if other != path)
        if (parent or "/") == self._path and (stat["ephemeralOwner"] or ENTRY_NAME.search(name)):
            self.members.add(znode, stat["czxid"])

    def _set(self, path: str, znode: Znode | None) -> None:
        shown = self._shown.get(path)
        if shown is znode or shown and shown == znode:
            self._changes.pop(path, None)
        else:
            self._changes[path] = znode

    def continue_from(self, shown: Znodes) -> None:
        """Lets a new copy follow the last snapshot of an earlier one, so that only a difference replaces that."""
        self._shown = shown
        for path, znode in shown.items():
            if self._changes.setdefault(path, None) == znode:
                del self._changes[path]

    def znodes(self) -> Znodes:
        """Returns the same object until something differs."""
        if self._changes:
            self._shown = self._shown._with(self._changes)
            self._changes = {}
        return self._shown
