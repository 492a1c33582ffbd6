# SPDX-License-Identifier: Apache-2.0
"""Code shared by all benchmarks: starting servers, running loads and printing rows."""
import contextlib
import ctypes
import http.client
import json
import os
import pathlib
import re
import signal
import statistics
import subprocess
import sys
import threading
import time
import unittest.mock

from harness.node import LISTENING, SOURCE, Daemon

BUILD = SOURCE / "build"
SECONDS = float(os.environ.get("BENCH_SECONDS", "2"))
ROUNDS = int(os.environ.get("BENCH_ROUNDS", "3"))
START_S = 30  # time limit for a server to print its port


def resident_mib(process):
    """Returns resident memory in MiB, with the pages of mapped files."""
    text = pathlib.Path(f"/proc/{process.pid}/status").read_text()
    return int(re.search(r"VmRSS:\s+(\d+)", text).group(1)) / 1024


def disk_bytes(server) -> int:
    """Returns the bytes that the process has written or made dirty, without those that it deleted before write-back."""
    counters = dict(re.findall(r"(\w+): (\d+)", pathlib.Path(f"/proc/{server.process.pid}/io").read_text()))
    return int(counters["write_bytes"]) - int(counters["cancelled_write_bytes"])


def processor_s(process):
    """Returns user plus system processor time. Reads the CPU clock of the process, because /proc has a resolution of
    only 10 ms."""
    clock = ctypes.c_int()
    if ctypes.CDLL(None).clock_getcpuclockid(process.pid, ctypes.byref(clock)) != 0:
        raise ProcessLookupError(process.pid)
    return time.clock_gettime(clock.value)


class Server:
    """A baseline program, which prints its port."""

    def __init__(self, arguments, pattern, inherited=()):
        self.name = arguments[0]
        self.pattern = pattern
        self.process = subprocess.Popen(arguments, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, pass_fds=inherited)

    def wait(self):
        """Waits until the process has printed its port."""
        late = threading.Timer(START_S, self.process.kill)
        late.start()
        line = ""
        for line in self.process.stdout:
            found = re.search(self.pattern, line)
            if found:
                self.port = int(found.group(1))
                break
        else:
            sys.exit(f"{self.name} did not start: {line}")
        late.cancel()
        threading.Thread(target=self.process.stdout.read, daemon=True).start()
        return self

    def stop(self):
        self.process.send_signal(signal.SIGTERM)
        try:
            self.process.wait(30)
        except subprocess.TimeoutExpired:
            self.process.kill()
            raise


def settings():
    """Returns the variables of the environment that set options of the daemon. Tests drop them, benchmarks do not."""
    return {name: value for name, value in os.environ.items() if name.startswith("CURLEW_")}


def curlewd(data, *options):
    """Starts the daemon to measure. CURLEWD selects another one, such as that of an earlier commit."""
    server, started = Daemon(data, *options, environ=settings()), time.monotonic()
    server.expected_errors = True
    server.spawn().wait_line(LISTENING)
    server.start_seconds = time.monotonic() - started
    return server.await_ready()


def baseline(size, file, workers=2, tls=()):
    """Starts baseline.c. `tls` holds the certificate file and the key file."""
    return Server([BUILD / "bench/baseline", "0", str(size), file, str(workers), *tls], r"port=(\d+)").wait()


@contextlib.contextmanager
def setting(**variables):
    """Sets environment variables for the loads and servers started in the `with` block."""
    with unittest.mock.patch.dict(os.environ, {name: str(value) for name, value in variables.items()}):
        yield


def address(port):
    """Returns (host, port). `port` is either such a pair already, or a port number on loopback."""
    return ("127.0.0.1", port) if isinstance(port, int) else port


def addresses(ports):
    return ",".join("{}:{}".format(*address(port)) for port in ([ports] if isinstance(ports, int) else ports))


def load(ports, connections, method, path, body=0, seconds=SECONDS, keys=100000):
    """Runs load.c once and returns its figures. The connections are spread over the ports."""
    out = subprocess.run([BUILD / "bench/load", addresses(ports), str(connections), str(seconds), method, path, str(body)],
                         check=True, stdout=subprocess.PIPE, env={**os.environ, "KEYS": str(keys)},
                         timeout=seconds + 60)
    result = json.loads(out.stdout)
    if result["errors"]:
        print(f"   ! {result['errors']} replies were not 2xx: {method} {path}")
    return result


def request(port, method, path, body=None, headers=None):
    connection = http.client.HTTPConnection("127.0.0.1", port, timeout=60)
    connection.request(method, path, body, headers or {})
    reply = connection.getresponse()
    data = reply.read()
    connection.close()
    return reply.status, data


def fill(port, nodes, size=100):
    for first in range(0, nodes, 1000):
        ops = [{"op": "create", "path": f"/w/k{number}", "data": "x" * size} for number in range(first, min(first + 1000, nodes))]
        status, body = request(port, "POST", "/v1/multi", json.dumps({"ops": ops}))
        if status != 200:
            sys.exit(f"multi failed: {body[:500]}")


def row(name, value, unit, limit=None, ratio=None, aim=""):
    beside = f"{limit:12,.1f} {ratio:6.2f}" if limit is not None else " " * 19
    print(f"{name:46} {value:12,.1f} {unit:8} {beside}  {aim}", flush=True)


def in_turn(key, *loads):
    """Runs the loads alternately, ROUNDS times, and returns the median of the figure `key` for each load."""
    results = [[load_once()[key] for load_once in loads] for _ in range(ROUNDS)]
    return [statistics.median(column) for column in zip(*results)]


def compare(name, ours, theirs, aim, key="rate", unit="req/s"):
    our_median, their_median = in_turn(key, ours, theirs)
    row(name, our_median, unit, their_median, our_median / their_median, aim)
