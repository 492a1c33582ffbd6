# SPDX-License-Identifier: Apache-2.0
"""The methods that a Client and a Lease have in common."""
from __future__ import annotations

import abc
import base64
import json
import os
import re
import urllib.parse
from typing import Any, Iterable, Mapping

from ._errors import NoNode, make_error
from ._exchange import Request
from ._process import Closable
from ._values import Data, Json, Znode, data_of, encode_path, make_znode, to_bytes

TAKES_NO_KEY = re.compile(r"POST /v1/(tokens|sessions)/?(\?|\Z)|PUT /v1/users/")
# An entry is renewed and freed even if the enclosing locks are lost.
NAMES_ENTRY = re.compile("(PUT|DELETE) /v1/locks/")
BAD_TARGET = re.compile(r"\A(?!/)|[#\t\n\r]|\A[^?]*/(\.|%2e){1,2}([/?]|\Z)", re.I)
ANY_MZXID: Any = ...


def new_key() -> str:
    return os.urandom(16).hex()


def _check_mzxid(mzxid: object) -> None:
    """None must not mean "any", because it is what a program derives from an absent znode."""
    if isinstance(mzxid, bool) or not isinstance(mzxid, int) or mzxid < 0:
        raise TypeError("mzxid must be the mzxid of a znode, or 0 for an absent one; for no condition, leave it out")


def _condition(path: str, mzxid: int) -> dict[str, str]:
    if mzxid is ANY_MZXID:
        return {}
    _check_mzxid(mzxid)
    return {"if-match": f'"{mzxid}"'} if mzxid or path == "/" else {"if-none-match": "*"}  # the root begins with 0


def _value_of(op: Json) -> bytes | None:
    """Returns the data that an operation writes."""
    if not isinstance(op, Mapping):
        raise TypeError("a transaction takes a list of dicts")
    encode_path(op.get("path"))
    _check_mzxid(op.get("mzxid", 0))
    if op.get("op") == "children":
        raise TypeError('a transaction returns only znodes; for "children", use request("POST", "/v1/multi", ...)')
    if op.get("op") not in ("put", "create", "set"):
        return None
    return data_of(op) if op["op"] == "create" or "encoding" in op else to_bytes(op.get("data"))


def _encode_op(op: Json, value: bytes | None) -> Json:
    if value is None:
        return dict(op)
    defaults = {} if op["op"] == "set" else {"parents": True}
    return {**defaults, **op, "data": base64.b64encode(value).decode(), "encoding": "base64"}


def wait_of(target: str) -> float:
    """Returns the seconds of ?wait, such as 1m30s. Units above an hour exceed the longest wait."""
    found = re.search(r"[?&]wait=([^&]{0,100})", target)
    parts = re.findall(r"([0-9]*\.?[0-9]+)[ +]*(ms|millis|[a-z])", urllib.parse.unquote(found[1])) if found else []
    seconds = {"ms": 0.001, "millis": 0.001, "s": 1, "m": 60}
    return min(sum(float(number) * seconds.get(unit, 3600) for number, unit in parts), 3600)


def _check_headers(headers: Mapping[str, str]) -> dict[str, str]:
    for name, value in headers.items():
        if not (re.fullmatch(r"[\w-]+", name, re.ASCII) and isinstance(value, str) and re.fullmatch("[ -~]*", value)):
            raise ValueError(f"the header {name!r} must have a plain name, and one line of ASCII text as its value")
    return {name.lower(): value for name, value in headers.items()}


class Writer(Closable):
    @abc.abstractmethod
    def _send(self, request: Request) -> Any: ...

    def put(self, path: str, data: Data, *, mzxid: int = ANY_MZXID) -> Znode:
        """Sets a value, or creates the znode and its parents. With `mzxid`, only if it has not changed; 0: absent."""
        value = to_bytes(data)
        reply = self.request("PUT", f"/v1/znodes{encode_path(path)}?parents", value, headers=_condition(path, mzxid))
        return make_znode(path, value, reply["stat"])

    def create(self, path: str, data: Data = b"", *, sequential: bool = False, ephemeral: bool = False) -> Znode:
        """Creates a znode and its parents. Only a session can create an ephemeral one."""
        value = to_bytes(data)
        query = "?parents" + ("&sequential" if sequential else "") + ("&ephemeral" if ephemeral else "")
        reply = self.request("POST", f"/v1/znodes{encode_path(path)}{query}", value)
        return make_znode(reply["path"], value, reply["stat"])

    def delete(self, path: str, *, mzxid: int = ANY_MZXID, recursive: bool = False) -> bool:
        """Deletes a znode. Returns False if it was absent."""
        try:
            query = "?recursive" if recursive else ""
            self.request("DELETE", f"/v1/znodes{encode_path(path)}{query}", headers=_condition(path, mzxid))
        except NoNode:
            return False
        return True

    def transaction(self, ops: Iterable[Json]) -> list[Znode | None]:
        """Applies all operations of /v1/multi or none. Returns the Znode of each one that has a value."""
        pairs = [(op, _value_of(op)) for op in ops]
        results = self.request("POST", "/v1/multi", {"ops": [_encode_op(op, value) for op, value in pairs]})["results"]
        values = [data_of(result) if result["op"] == "get" and "stat" in result else value
                  for result, (_, value) in zip(results, pairs)]
        return [None if value is None else make_znode(result["path"], value, result["stat"])
                for result, value in zip(results, values)]

    def request(self, method: str, target: str, body: Data | dict[str, Any] | list[Any] | None = None, *,
                headers: Mapping[str, str] | None = None) -> Any:
        """Sends any request of the API, with safe retries. A dict or list as the body is sent as JSON. Returns the
        reply's JSON, its text if it has another type, or None if it is empty."""
        fields = _check_headers(headers or {})
        if method not in ("GET", "PUT", "POST", "PATCH", "DELETE"):
            raise ValueError(f"the method must be GET, PUT, POST, PATCH or DELETE, not {method!r}")
        if BAD_TARGET.search(target):
            raise make_error("bad-path", f'{target!r} must begin with /, and have no "..", "." or "#"')
        target = urllib.parse.quote(target, safe="%/?&=:@!$'()*+,;")
        if method == "GET":
            if body is not None:
                raise TypeError("GET takes no body")
            return self._send(Request(method, target, None, fields, wait=wait_of(target)))
        once = bool(TAKES_NO_KEY.match(f"{method} {target}"))
        if not once:
            fields.setdefault("idempotency-key", new_key())
        fence = os.environ.get("CURLEW_FENCE")  # under `curlew lock`
        if fence and not NAMES_ENTRY.match(f"{method} {target}"):
            fields |= _check_headers({"curlew-lock": ",".join(filter(None, [fence, fields.get("curlew-lock")]))})
        if isinstance(body, (dict, list)):
            body = json.dumps(body, ensure_ascii=False, allow_nan=False, separators=(",", ":"))
        return self._send(Request(method, target, None if body is None else to_bytes(body), fields, once))
