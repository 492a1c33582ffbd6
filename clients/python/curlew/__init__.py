# SPDX-License-Identifier: Apache-2.0
"""Client for the Curlew coordination service: values, live copies, locks, sessions and groups.

    with curlew.Client("n1,n2,n3") as client, client.lock("/app/leader") as leader:
        leader.put("/app/result", "done")

docs/clients.md describes all names. "Rule N" in this source refers to docs/writing-a-client.md.
"""
from ._async import AsyncClient, AsyncLease, AsyncMember, AsyncWatch
from ._client import Client
from ._errors import (Error, LockHeld, LockLost, NoAuth, NodeExists, NoNode, NotEmpty, PreconditionFailed,
                      SessionExpired, Unauthenticated, Unavailable)
from ._lease import Lease, Member
from ._values import Znode
from ._watch import Snapshot, Watch

__all__ = [
    "Client", "Lease", "Member", "Snapshot", "Watch", "Znode",
    "AsyncClient", "AsyncLease", "AsyncMember", "AsyncWatch",
    "Error", "LockHeld", "LockLost", "NoAuth", "NodeExists", "NoNode", "NotEmpty", "PreconditionFailed",
    "SessionExpired", "Unauthenticated", "Unavailable",
]
