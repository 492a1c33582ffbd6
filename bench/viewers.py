# SPDX-License-Identifier: Apache-2.0
"""Many viewers of one value, on a node, on nginx with nchan and on a bare loop. All three servers have their viewers at
the same time, and take turns. README.md describes the rows."""
import contextlib
import math
import os
import pathlib
import socket
import statistics
import subprocess
import sys
import time
import types

from access import certificate
from footprint import REST_S
from harness.needs import program
from harness.wait import wait_until
from measure import BUILD, ROUNDS, processor_s, request, resident_mib, row, setting
import watch

PARTS = ["viewers"]
VIEWERS = int(os.environ.get("BENCH_VIEWERS", watch.most_streams()))
SCALE = float(os.environ.get("BENCH_SCALE", "1"))
EVENTS = 21
EVENT_BYTES = 414
KEEP_ALIVE_S = 5  # as in a node and in bare_loop.c
SETTLE_S = 0.2  # a node sends a second bookmark to a viewer that has returned
STREAM, VALUE = "/v1/watch?path=/board&data", "/v1/znodes/board"
HEADERS = """Connection: keep-alive
Cache-Control: no-cache
Pragma: no-cache
User-Agent: Mozilla/5.0 (X11; Linux x86_64) AppleWebKit/537.36 (KHTML, like Gecko) Chrome/130.0.0.0 Safari/537.36
sec-ch-ua: "Chromium";v="130", "Not?A_Brand";v="99"
sec-ch-ua-mobile: ?0
sec-ch-ua-platform: "Linux"
Sec-Fetch-Site: same-origin
Sec-Fetch-Mode: cors
Sec-Fetch-Dest: empty
Referer: https://dashboard.example/board
Accept-Encoding: gzip, deflate, br, zstd
Accept-Language: en-US,en;q=0.9
""".replace("\n", "\r\n")
MODULES = (pathlib.Path("/usr/lib/nginx/modules/ngx_nchan_module.so"), BUILD / "ngx_nchan_module.so")
NGINX = """load_module nchan.so;
daemon off; pid nginx.pid; worker_processes 1;
events {{ worker_connections {connections}; }}
http {{
    access_log off; client_body_temp_path body; proxy_temp_path p; fastcgi_temp_path f; uwsgi_temp_path u; scgi_temp_path s;
    server {{
        listen 127.0.0.1:{write_port};
        listen 127.0.0.1:{port} backlog=4096 {tls};
        nchan_channel_id board;
        nchan_eventsource_event changed;
        location = {value} {{ nchan_publisher; }}
        location = /v1/watch {{
            nchan_subscriber eventsource;
            nchan_eventsource_ping_interval {keep_alive_s};
            nchan_eventsource_ping_event bookmark;
            nchan_eventsource_ping_data "{{}}";
        }}
    }}
}}
"""
# A figure's name and unit, and the aims for its ratio to each other server: without TLS, and with it.
ROWS = {
    "memory": ("memory per stream", "KiB", {"nchan": ("<= 0.50", "<= 0.50")}),
    "descriptors": ("descriptors per stream", "", {"nchan": ("<= 1.00", "<= 1.00")}),
    "event": ("processor per event", "us", {"nchan": ("<= 0.90", "<= 0.90"), "bare loop": ("<= 1.30", "")}),
    "last": ("write to the last viewer", "ms", {"nchan": ("<= 1.10", "<= 1.10"), "bare loop": ("", "")}),
    "idle": ("idle processor", "%", {"nchan": ("<= 1.70", "<= 1.70"), "bare loop": ("", "")}),
    "reconnect": ("processor of a reconnect", "us", {"nchan": ("<= 2.00", "<= 0.60"), "bare loop": ("", "")}),
    "bytes": ("size of an event", "bytes", {"nchan": ("", ""), "bare loop": ("", "")}),
    "keep-alives": ("keep-alives per idle minute", "", {"nchan": ("", ""), "bare loop": ("", "")}),
    "left": ("memory after all left", "MiB", {"nchan": ("<= 0.20", "")}),
}


class Side:
    """A server, its viewers, and the samples of each figure. `publish` sends a value to the server."""

    def __init__(self, name, process, port, publish):
        self.name, self.process, self.port, self.publish = name, process, port, publish
        self.samples = {figure: [] for figure in ROWS}
        self.first_mib, self.first_descriptors = resident_mib(process), self.descriptors()
        self.value_bytes = 100
        self.held = None

    def descriptors(self):
        return len(os.listdir(f"/proc/{self.process.pid}/fd"))

    def growth_mib(self):
        return resident_mib(self.process) - self.first_mib

    def expect(self, each):
        """Waits until every viewer has `each` events, 0 or 1, since the last call. Returns the counters."""
        total = each * self.held.count
        counted = self.held.wait(total) or self.held.ask("count")
        if (counted["changes"], counted["reached"], counted["resets"], counted["lost"]) != (total, total, 0, 0):
            sys.exit(f"{self.name}: each of {self.held.count} viewers should have {each} events: {counted}")
        self.held.ask("zero")
        return counted

    def change(self):
        """Sends one event to all viewers, and returns its figures. Sizes the next value so that its event has EVENT_BYTES."""
        before_s, began_ns = processor_s(self.process), time.monotonic_ns()
        self.publish(b"x" * self.value_bytes)
        counted = self.expect(1)
        used_s, event_bytes = processor_s(self.process) - before_s, counted["change_bytes"] // self.held.count
        self.value_bytes += EVENT_BYTES - event_bytes
        return {"event": used_s / self.held.count * 1e6, "last": (counted["last_ns"] - began_ns) / 1e6, "bytes": event_bytes}

    def leave(self):
        self.held.ask("leave")
        wait_until(lambda: self.descriptors() - self.first_descriptors <= self.held.count // 20 + 10, watch.GIVE_UP_S,
                   f"{self.name} closes the streams")

    def reconnect_us(self):
        before_s = processor_s(self.process)
        self.leave()
        self.held.ask("return")
        time.sleep(SETTLE_S)
        used_s = processor_s(self.process) - before_s
        self.expect(0)
        self.change()
        return used_s / self.held.count * 1e6


# ---- The servers. `files` holds the certificate and its key, or is empty ------------------------

def writer(port):
    def publish(value):
        status, body = request(port, "PUT", VALUE, value)
        if status >= 300:
            sys.exit(f"a write got {status}: {body[:500]!r}")
    return publish


@contextlib.contextmanager
def node(directory, files):
    with watch.server(directory / "data", *(("--tls-certificate", files[0], "--tls-key", files[1]) if files else ())) as one:
        writer(one.port)(b"")
        yield Side("curlewd", one.process, one.port, writer(one.port))


def nchan_module():
    return program("nginx") and next((module for module in MODULES if module.exists()), None)


@contextlib.contextmanager
def nchan(directory, files):
    with socket.create_server(("127.0.0.1", 0)) as one, socket.create_server(("127.0.0.1", 0)) as other:
        port, write_port = one.getsockname()[1], other.getsockname()[1]
    tls = "ssl; ssl_protocols TLSv1.3; ssl_certificate {}; ssl_certificate_key {}".format(*files) if files else ""
    # The module needs a directory of the installed nginx, which no setting can move. This copy has a relative path of
    # the same length.
    (directory / "nchan.so").write_bytes(nchan_module().read_bytes().replace(b"/var/lib/nginx/body", b"nchan-message-files"))
    # nginx closes new connections that have not sent their request if less than a sixteenth of its room is free.
    (directory / "nginx.conf").write_text(NGINX.format(
        connections=VIEWERS + VIEWERS // 8 + 100, port=port, write_port=write_port, tls=tls,
        value=VALUE, keep_alive_s=KEEP_ALIVE_S))

    def answers():
        if master.poll() is not None:
            sys.exit("nginx did not start")
        with contextlib.suppress(ConnectionRefusedError):
            return request(write_port, "GET", VALUE)

    with subprocess.Popen([program("nginx"), "-p", directory, "-e", "stderr", "-c", "nginx.conf"]) as master:
        try:
            wait_until(answers, what="the start of nginx")
            worker = types.SimpleNamespace(pid=int(subprocess.check_output(["pgrep", "-P", str(master.pid)])))
            yield Side("nchan", worker, port, writer(write_port))
        finally:
            master.terminate()


@contextlib.contextmanager
def bare_loop(_directory, files):
    with subprocess.Popen([BUILD / "bench/bare_loop", *files], bufsize=0, stdin=subprocess.PIPE, stdout=subprocess.PIPE) as process:
        yield Side("bare loop", process, int(process.stdout.readline()), process.stdin.write)


# ---- The measurement ---------------------------------------------------------------------------

def idle(sides):
    """Lasts whole intervals of the keep-alives, because some servers send them in bursts."""
    seconds = KEEP_ALIVE_S * max(1, round(3 * SCALE))
    for side in sides:
        side.expect(0)
    before = [processor_s(side.process) for side in sides]
    time.sleep(seconds)
    for side, before_s in zip(sides, before):
        side.samples["idle"].append((processor_s(side.process) - before_s) / seconds * 100)
        side.samples["keep-alives"].append(side.expect(0)["bookmarks"] / side.held.count * 60 / seconds)


def visit(sides, count, has_tls):
    """Takes all samples that need viewers. The viewers have left when it returns."""
    with contextlib.ExitStack() as stack, setting(TLS=int(has_tls)):
        for side in sides:
            side.held = stack.enter_context(watch.streams(side.port, count, STREAM, HEADERS))
            side.change()
            side.samples["memory"].append(side.growth_mib() * 1024 / count)
            side.samples["descriptors"].append((side.descriptors() - side.first_descriptors) / count)
        idle(sides)
        for side in sides * EVENTS:
            for figure, value in side.change().items():
                side.samples[figure].append(value)
        for side in sides * (1 if has_tls else ROUNDS):
            side.samples["reconnect"].append(side.reconnect_us())
        for side in sides:
            side.leave()


def print_rows(sides, has_tls, figures):
    """Prints each figure beside those of the other servers, or else alone."""
    for figure in figures:
        name, unit, aims = ROWS[figure]
        ours = statistics.median(sides[0].samples[figure])
        others = {side.name: statistics.median(side.samples[figure]) for side in sides if side.name in aims}
        for other, theirs in others.items():
            row(f"  {name} / {other}", ours, unit, theirs, ours / theirs if theirs > 0 else math.nan, aims[other][has_tls])
        if not others:
            row(f"  {name}", ours, unit)


def table(directory):
    """The servers without TLS rest while those with TLS are measured."""
    servers = (node, nchan, bare_loop) if nchan_module() else (node, bare_loop)
    if nchan not in servers:
        print("no comparison with nchan: nginx or its module from the package libnginx-mod-nchan is missing")
    runs = []
    with contextlib.ExitStack() as stack:
        for count, files in ((VIEWERS, ()), (max(1, VIEWERS * 6 // 10), certificate(directory))):
            place = pathlib.Path(directory) / ("viewers-tls" if files else "viewers")
            place.mkdir()
            title = f"{count:,} viewers {'with' if files else 'without'} TLS"
            print(title, flush=True)
            sides = [stack.enter_context(server(place, files)) for server in servers]
            visit(sides, count, bool(files))
            print_rows(sides, bool(files), [figure for figure in ROWS if figure != "left"])
            runs.append((title, sides, bool(files), time.monotonic()))
        time.sleep(REST_S * SCALE)
        for title, sides, has_tls, left_at in runs:
            print(f"{title}, {time.monotonic() - left_at:.0f} s later")
            for side in sides:
                side.samples["left"].append(side.growth_mib())
            print_rows(sides, has_tls, ["left"])
