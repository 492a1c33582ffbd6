# SPDX-License-Identifier: Apache-2.0
"""Jobs for growth.py with paths that have thousands of levels."""
import functools
import json

from measure import request


def ask(cluster, method, url, body=None):
    status, reply = request(cluster[1].port, method, url, body)
    if status >= 300:
        raise RuntimeError(reply[-500:])


def list_members(kind, cluster, size, measured):
    """The depth and the number of members both grow. The listing has only values, so that its size is linear."""
    url = f"/v1/{kind}" + "/a" * (3 * size)
    for _ in range(size):
        ask(cluster, "POST", url + ("?ttl=1h&shared" if kind == "locks" else "?ttl=1h"), "me")
    with measured():
        for _ in range(10):
            ask(cluster, "GET", url + "?raw")


def create_parents(cluster, size, measured):
    ask(cluster, "PUT", "/v1/history/a")
    with measured():
        ask(cluster, "POST", "/v1/multi", json.dumps({"ops": [{"op": "create", "path": "/a" * size, "parents": True}]}))


JOBS = [
    ("depth", "list a group, 3 levels deep for each member", 100, 1, functools.partial(list_members, "groups")),
    ("depth", "  the holders of a lock", 100, 1, functools.partial(list_members, "locks")),
    ("depth", "create parents in a recorded history", 3200, 1, create_parents),
]
