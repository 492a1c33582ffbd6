# SPDX-License-Identifier: Apache-2.0
"""The errors of the client. The types that programs often handle have a class of their own."""
from __future__ import annotations

from typing import Any, Literal, Mapping

Outcome = Literal["not_applied", "unknown"]


class Error(Exception):
    """A refusal by the cluster, a lost lease, or a call whose time ran out."""

    __module__ = "curlew"

    def __init__(self, type: str, message: str, outcome: Outcome = "not_applied",
                 problem: Mapping[str, Any] | None = None):
        super().__init__(type, message)
        self.type = type
        """The slug of the problem, such as `no-node`, or `unavailable` if the time ran out."""
        self.outcome = outcome
        """Whether any attempt may have changed something."""
        self.problem = dict(problem or {})
        """The last error that a node sent, or an empty dict."""

    def __str__(self) -> str:
        doubt = " (the write may have been applied)" if self.outcome == "unknown" else ""
        return f"{self.type}: {str(self.args[1]).removesuffix(doubt)}{doubt}"  # it may quote another error


class Unavailable(Error):
    """No node has answered in time."""


class LockHeld(Error):
    """Other clients hold the lock or wait for it."""


class LockLost(Error):
    """The lock has ended."""


class SessionExpired(Error):
    """The session has ended."""


class NoNode(Error):
    """The znode does not exist."""


class NodeExists(Error):
    """The znode exists already."""


class NotEmpty(Error):
    """The znode has children."""


class PreconditionFailed(Error):
    """The znode does not have the given `mzxid`."""


class Unauthenticated(Error):
    """The token is missing, wrong or expired."""


class NoAuth(Error):
    """The user lacks the permission."""


CLASSES = {
    "unavailable": Unavailable, "lock-held": LockHeld, "lock-lost": LockLost, "session-expired": SessionExpired,
    "no-node": NoNode, "node-exists": NodeExists, "not-empty": NotEmpty, "precondition-failed": PreconditionFailed,
    "unauthenticated": Unauthenticated, "no-auth": NoAuth,
}
for _class in CLASSES.values():
    _class.__module__ = "curlew"  # for tracebacks


def make_error(type: str, message: str, outcome: Outcome = "not_applied",
               problem: Mapping[str, Any] | None = None) -> Error:
    return CLASSES.get(type, Error)(type, message, outcome, problem)


def is_loss(error: object) -> bool:
    return isinstance(error, (LockLost, SessionExpired))


def closed_error() -> RuntimeError:
    return RuntimeError("the client is closed")
