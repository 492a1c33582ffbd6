# SPDX-License-Identifier: Apache-2.0
"""A lock, membership or session, as the requests that hold, renew and remove it."""
from __future__ import annotations

import dataclasses
from typing import Mapping

from ._errors import Error, make_error
from ._exchange import Request
from ._reply import Reply


@dataclasses.dataclass
class Subject:
    """What an Entry holds."""

    kind: str  # "lock", "session" or "membership"
    name: str  # for the log
    stream: Request  # holds it; with `passive`, so that only renewals keep it
    target: str  # with the id appended: where PUT renews it and DELETE removes it
    headers: Mapping[str, str]  # for these two requests
    id: str | None  # None if the reply to the stream names it

    @property
    def loss(self) -> str:
        """The type of the error that reports its end."""
        return "session-expired" if self.kind == "session" else "lock-lost"

    def error(self, why: str | Error) -> Error:
        if isinstance(why, Error):
            return make_error(why.type, f"the {self.kind} has ended: {why.args[1]}", problem=why.problem)
        return make_error(self.loss, f"the {self.kind} has ended: {why}")

    def request(self, method: str, named: str) -> Request:
        """Returns the request that renews, checks or removes the entry with this id."""
        return Request(method, self.target + named, None, self.headers, for_lease=True)

    def id_in(self, response: Reply) -> str | None:
        """Returns the id that the reply to a stream names, or None if the entry has ended."""
        if response.status == 204:
            return None
        return self.id if self.kind == "session" else response.headers.get("x-zxid")
