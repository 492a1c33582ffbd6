# SPDX-License-Identifier: Apache-2.0
"""Errors, znodes, paths and data."""
from __future__ import annotations

import base64
import dataclasses
import json
import re
import urllib.parse
from typing import Any, Mapping, Union

from ._errors import make_error

Data = Union[str, bytes, bytearray, memoryview]
Json = Mapping[str, Any]

PLAIN_PATH = re.compile(r"(/[\w-][\w.-]*)+|/", re.ASCII)
BAD_COMPONENT = re.compile(r"/\.{0,2}(/|\Z)")
BAD_CHARACTER = re.compile("[^ -~\u00a0-\ud7ff\uf900-\uffef]")


@dataclasses.dataclass(frozen=True)
class Znode:
    """A value, as it was at one moment."""

    path: str
    data: bytes
    mzxid: int
    """The zxid of the last change of the value."""
    mtime: int
    """The time of that change, in milliseconds since 1970."""

    @property
    def text(self) -> str:
        """The value. U+FFFD replaces bytes that are not UTF-8."""
        return self.data.decode(errors="replace")

    def json(self) -> Any:
        """Parses the value. A byte order mark is ignored."""
        return json.loads(self.data.decode("utf-8-sig", errors="replace"))


def make_znode(path: str, data: bytes, stat: Json) -> Znode:
    return Znode(path, data, stat["mzxid"], stat["mtime"])


def to_bytes(data: object, name: str = "data") -> bytes:
    if isinstance(data, str):
        return data.encode()
    if isinstance(data, (bytes, bytearray, memoryview)):
        return bytes(data)
    raise TypeError(f"{name} must be str or bytes, not {type(data).__name__}; use str() or json.dumps()")


def data_of(holder: Json) -> bytes:
    """Returns the value in a reply, event or operation."""
    data = holder.get("data")
    if data is None:
        return b""
    return base64.b64decode(data, validate=True) if holder.get("encoding") == "base64" else to_bytes(data)


def encode_path(path: object) -> str:
    """Checks a path, and encodes it for a URL (rule 1)."""
    if not isinstance(path, str):
        raise TypeError(f"a path must be str, not {type(path).__name__}")
    if PLAIN_PATH.fullmatch(path):
        return path
    if not path.startswith("/"):
        raise make_error("bad-path", f"{path!r} must begin with /")
    if BAD_COMPONENT.search(path):
        raise make_error("bad-path", f'{path!r} has a component that is empty, "." or ".."')
    if BAD_CHARACTER.search(path):
        raise make_error("bad-path", f"{path!r} has a character that paths cannot have")
    return urllib.parse.quote(path)


def check_seconds(name: str, value: object, least: float, most: float) -> float:
    if isinstance(value, bool) or not isinstance(value, (int, float)):
        raise TypeError(f"{name} must be a number of seconds")
    if not least <= value <= most:
        raise ValueError(f"{name} must be from {least} to {most} seconds")
    return value
