# SPDX-License-Identifier: Apache-2.0
"""One HTTP request to one address."""
from __future__ import annotations

import dataclasses
import http.client
import json
import re
from typing import Any, Callable, Iterator, Mapping, Optional

from ._process import now
from ._values import Error, Json
from ._wire import Wire

TokenSource = Callable[[], Optional[str]]

REPLY_MAX = 64 << 20  # the most bytes in a reply, or in one line of a stream
PIECE_BYTES = 65536
UPLOAD_BYTES_PER_SECOND = 500_000  # a large request gets more time
JSON_LINES = "application/x-ndjson"
WORD = re.compile("[!-~]*")

# What an exchange can raise. Error is a node's problem. The others come from the network, or from a foreign reply.
FAILURES = (Error, OSError, http.client.HTTPException, ValueError, RecursionError)


@dataclasses.dataclass
class Request:
    """Its target and headers are sent as they are."""

    method: str
    target: str
    body: bytes | None = None
    headers: Mapping[str, str] = dataclasses.field(default_factory=dict)  # with names in lower case
    once: bool = False  # a second application would do harm, because the route takes no key
    wait: float = 0  # for how long a long poll may be silent


def is_refusal(error: BaseException) -> bool:
    """Whether another attempt would fail in the same way (rule 2)."""
    return isinstance(error, Error) and error.problem.get("status") not in (408, 429, 502, 503, 504)


def _secret(token: TokenSource) -> str:
    try:
        secret = token() or ""
    except Error:
        raise
    except Exception as error:
        raise OSError(f"the function for the token has failed: {error!r}") from error
    if isinstance(secret, str) and WORD.fullmatch(secret := secret.strip()):
        return secret
    raise Error("unauthenticated", "a token must be one word of ASCII characters")


class Exchange:
    def __init__(self, wire: Wire, token: TokenSource):
        self.wire = wire
        self.may_apply = False  # whether the request may have changed something
        self.is_reusable = False  # whether the connection can take another request
        self.sent_at = now()
        self._token = token

    def send(self, request: Request, patience: float, deadline: float, silence: float) -> http.client.HTTPResponse:
        """Returns a successful reply, whose body is unread. `patience` limits connecting, and is the time that the node
        gets. `silence` limits each pause afterwards."""
        wire, address = self.wire, self.wire.address
        patience = min(patience, deadline - now())
        headers = {"host": address.authority, "accept": "application/json", "prefer": f"wait={min(max(int(patience), 1), 60)}"}
        if secret := _secret(self._token):
            headers["authorization"] = "Bearer " + secret
        headers.update(request.headers)
        body = request.body or b""
        if request.method != "GET":
            headers["content-length"] = str(len(body))
        head = "\r\n".join([f"{request.method} {address.prefix}{request.target} HTTP/1.1", *map(": ".join, headers.items()), "\r\n"])
        wire.connect(patience)
        wire.patience, wire.deadline = silence + len(body) / UPLOAD_BYTES_PER_SECOND, deadline
        self.may_apply, self.sent_at = True, now()
        response = wire.exchange(head.encode("ascii") + body)
        if (200 <= response.status < 300 or response.status == 304) and "x-node" in response.headers:
            return response
        with response:
            raise self._failure(response)

    def _failure(self, response: http.client.HTTPResponse) -> Exception:
        problem = json.loads(read_body(response) or "{}") if "json" in response.headers.get("content-type", "") else {}
        kind = problem.get("type") if isinstance(problem, dict) else None
        if not isinstance(kind, str) or not kind.startswith("/problems/"):
            return OSError(f"the reply is not from a node (status {response.status})")
        self.may_apply = problem.get("outcome") != "not_applied"
        self.is_reusable = not response.will_close
        return Error(kind.removeprefix("/problems/"), problem.get("detail") or problem.get("title", ""), problem=problem)

    def fetch(self, request: Request, patience: float, deadline: float) -> Any:
        """Returns the reply's JSON, its text if it has another type, or None if it is empty."""
        # The finalizer of a reply that is still open would swallow a KeyboardInterrupt.
        with self.send(request, patience, deadline, patience + request.wait) as response:
            body = read_body(response)
        is_json = response.headers.get("content-type", "").startswith("application/json")
        value = None if not body else json.loads(body) if is_json else body.decode(errors="replace")
        self.is_reusable = not response.will_close
        return value


def read_body(response: http.client.HTTPResponse) -> bytes:
    if response.length is not None and response.length <= REPLY_MAX:
        return response.read()  # unlike the form with a size, this notices a reply that is cut
    body = bytearray()
    while piece := response.read(PIECE_BYTES):
        body += piece
        if max(len(body), response.length or 0) > REPLY_MAX:
            raise OSError("the reply is too long")
    return bytes(body)


def read_events(response: http.client.HTTPResponse) -> Iterator[Json]:
    """Reads JSON lines until the reply ends."""
    line = bytearray()
    while piece := response.read1(PIECE_BYTES):
        *ends, rest = piece.split(b"\n")
        for end in ends:
            line += end
            if line.strip():
                yield json.loads(line)
            line.clear()
        line += rest
        if len(line) > REPLY_MAX:
            raise OSError("a line is too long")
