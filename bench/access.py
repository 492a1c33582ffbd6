# SPDX-License-Identifier: Apache-2.0
"""Benchmarks of access control and TLS on a single node: how much processor time a token and TLS add to a request,
and how long other requests wait during many TLS handshakes."""
import json
import os
import pathlib
import statistics
import subprocess
import tempfile

from harness.certificates import make_authority, make_certificate
from measure import BUILD, ROUNDS, SECONDS, baseline, curlewd, load, request, row, setting
from nodes import priced

PARTS = ["tokens", "tls", "handshakes"]
PAIRS = 5 * ROUNDS  # many pairs of loads, to detect a difference of 2%
CLIENTS = 64
HANDSHAKES = int(os.environ.get("BENCH_HANDSHAKES", "10000"))
HANDSHAKES_S = 600  # time limit
ASIDE = ["chrt", "--idle", "0"]  # idle priority, to imitate clients on other machines
ROOT_TOKEN = "the-root-token-of-the-bench-0123456789"
ROOT = {"Authorization": f"Bearer {ROOT_TOKEN}"}
TOKEN = "the-token-of-an-application-0123456789"


def costs(ours, theirs):
    """Runs two loads alternately, and returns the median processor seconds per 100,000 requests of each."""
    pairs = [(ours()["cost_s"], theirs()["cost_s"]) for _ in range(PAIRS)]
    return [statistics.median(column) for column in zip(*pairs)]


def closed(directory):
    """Returns the options of a node that requires tokens, and accepts ROOT_TOKEN."""
    file = pathlib.Path(directory) / "root-token"
    file.touch(0o600)
    file.write_text(ROOT_TOKEN)
    return "--access", "closed", "--root-token-file", file


def add_user(port):
    """Creates /w, and the user of TOKEN, which may write there and read /r."""
    request(port, "PUT", "/v1/users/web", json.dumps({"grants": {"/w": "write", "/r": "read"}, "token": TOKEN}), ROOT)
    request(port, "PUT", "/v1/znodes/w", b"", ROOT)


def tokens(directory):
    header = pathlib.Path(directory) / "header"
    header.write_text(f"Authorization: Bearer {TOKEN}\n")
    guarded, opened = curlewd(f"{directory}/closed", *closed(directory)), curlewd(f"{directory}/open")
    add_user(guarded.port)
    request(opened.port, "PUT", "/v1/znodes/w", b"")
    for server, headers in ((guarded, ROOT), (opened, {})):
        request(server.port, "PUT", "/v1/znodes/r", b"x" * 100, headers)

    def asked(server, *arguments):
        return priced(server, lambda: load(server.port, 64, *arguments, seconds=SECONDS / 2, keys=10000))

    def with_token(*arguments):
        with setting(HEADERS=header):
            return asked(guarded, *arguments)

    for name, arguments in (("local read", ("GET", "/v1/znodes/r?consistency=local")),
                            ("write", ("PUT", "/v1/znodes/w/k%u?parents", 100))):
        our, their = costs(lambda: with_token(*arguments), lambda: asked(opened, *arguments))
        row(f"{name} with and without a token: processor", our, "s/100,000", their, our / their, "<= 1.02")
    guarded.stop()
    opened.stop()


def certificate(directory):
    """Creates a certificate, and returns its file and the file of its key."""
    files = pathlib.Path(directory) / "certificates"
    make_authority(files)
    make_certificate(files, "127.0.0.1")
    return files / "node.pem", files / "node.key"


def with_certificate(directory, files, *options):
    server = curlewd(f"{directory}/data", "--tls-certificate", files[0], "--tls-key", files[1],
                     "--max-connections-per-address", "5000", *options)
    request(server.port, "PUT", "/v1/znodes/r", b"x" * 100)
    return server


def calling(port, kind, clients, requests, seconds, *most):
    """Starts callers.c."""
    return subprocess.Popen([*ASIDE, BUILD / "bench/callers", kind, f"127.0.0.1:{port}", str(clients),
                             "/v1/znodes/r?consistency=local", str(requests), str(seconds), *map(str, most)],
                            stdout=subprocess.PIPE)


def told(callers):
    """Waits for the callers to finish, and returns their figures."""
    result = json.loads(callers.communicate()[0])
    if result["errors"]:
        print(f"   ! {result['errors']} connections or requests failed")
    return result


def tls(directory):
    """Measures the cost of TLS for a node, and for a bare server that leaves TLS to the HTTP library."""
    files = certificate(directory)
    node = with_certificate(directory, files)
    size = len(request(node.port, "GET", "/v1/znodes/r")[1])
    bare = baseline(size, f"{directory}/plain")
    library = baseline(size, f"{directory}/tls", tls=files)

    def asked(server, kind, requests):
        return priced(server, lambda: told(calling(server.port, kind, CLIENTS, requests, SECONDS / 2)))

    for name, server, plain in (("local read", node, node), ("bare library", library, bare)):
        for what, requests in ((f"{name} with and without TLS: processor", 10 ** 9), ("  with a connection for each", 1)):
            our, their = costs(lambda: asked(server, "tls", requests), lambda: asked(plain, "plain", requests))
            row(what, our, "s/100,000", their, our / their)
    for one in (node, bare, library):
        one.stop()


def handshakes(directory):
    """Measures plain requests at a moderate rate: alone, next to processes that only use the processor as clients
    would, and next to clients that connect with TLS."""
    server = with_certificate(directory, certificate(directory))

    def p99(seconds):
        with setting(RATE=2000):
            return load(server.port, 16, "GET", "/v1/znodes/r?consistency=local", seconds=seconds)["p99_us"]

    usual = statistics.median(p99(SECONDS) for _ in range(ROUNDS))
    computing = [subprocess.Popen([*ASIDE, "sh", "-c", "while :; do :; done"]) for _ in range(os.cpu_count())]
    aside = statistics.median(p99(SECONDS) for _ in range(ROUNDS))
    for process in computing:
        process.kill()
        process.wait()
    callers, beside = calling(server.port, "tls", CLIENTS, 1, HANDSHAKES_S, HANDSHAKES), []
    while callers.poll() is None:
        beside.append(p99(SECONDS / 2))
    row("p99 of plain requests next to busy processes", aside, "us", usual, aside / usual)
    row(f"{HANDSHAKES:,} clients connect with TLS, in", told(callers)["seconds"], "s")
    row("  p99 of plain requests during that", max(beside), "us", aside, max(beside) / aside, "<= 3.00")
    server.stop()


def table(directory, only):
    for name, part in (("tokens", tokens), ("tls", tls), ("handshakes", handshakes)):
        if only in (None, name):
            part(tempfile.mkdtemp(prefix=name, dir=directory))
