# SPDX-License-Identifier: Apache-2.0
"""Jobs for growth.py that work through the history in steps: pages, streams and undo."""
import functools
import json
import socket
import subprocess

from measure import BUILD, request


def curlew(cluster, *arguments, text=None):
    """Runs the client, and returns the lines of its output."""
    return subprocess.run([BUILD / "curlew", *arguments], env={"CURLEW_URL": f"http://127.0.0.1:{cluster[1].port}"}, input=text,
                          text=True, stdout=subprocess.PIPE, check=True, timeout=300).stdout.splitlines()


def newest_zxid(cluster):
    return json.loads(request(cluster[1].port, "PUT", "/v1/znodes/mark", b"")[1])["stat"]["mzxid"]


def fill(cluster, size, value="old"):
    paths = ["/c", *(f"/c/k{number}" for number in range(size))]
    curlew(cluster, "import", "-", "/c", text="".join(json.dumps({"path": path, "data": value}) + "\n" for path in paths))


def log_of_import(cluster, size, measured, recorded=False):
    if recorded:
        request(cluster[1].port, "PUT", "/v1/history/c")
    fill(cluster, size)
    with measured():
        assert len(curlew(cluster, "log", "/c")) >= size


def log_of_deletion(cluster, size, measured):
    fill(cluster, size)
    curlew(cluster, "rm", "-r", "/c")
    with measured():
        assert len(curlew(cluster, "log", "/c")) >= 2 * size


def stream_of_import(cluster, size, measured):
    since = newest_zxid(cluster)
    fill(cluster, size)
    curlew(cluster, "put", "/c/end", "")
    with measured(), socket.create_connection(("127.0.0.1", cluster[1].port), 60) as stream:
        stream.sendall(f"GET /v1/watch/c?recursive&since={since} HTTP/1.0\r\nHost: localhost\r\n\r\n".encode())
        assert any(b'"/c/end"' in line for line in stream.makefile("rb"))


def undo(cluster, size, measured, mistake):
    if mistake != "import":
        fill(cluster, size)
    before = newest_zxid(cluster)
    if mistake == "deletion":
        curlew(cluster, "rm", "-r", "/c")
    else:
        fill(cluster, size, "new")
    with measured():
        assert len(curlew(cluster, "undo", "--to", str(before), "/c")) >= size


JOBS = [
    ("log", "curlew log after an import", 9000, 1, log_of_import),
    ("log", "  with a recorded history", 990, 1, functools.partial(log_of_import, recorded=True)),
    ("log", "  after rm -r, in one transaction", 990, 1, log_of_deletion),
    ("log", "a stream that resumes before an import", 9000, 1, stream_of_import),
    ("undo", "curlew undo of an import", 4500, 1, functools.partial(undo, mistake="import")),
    ("undo", "  of an import that overwrote values", 4500, 1, functools.partial(undo, mistake="overwrite")),
    ("undo", "  of rm -r", 4500, 1, functools.partial(undo, mistake="deletion")),
]
