# SPDX-License-Identifier: Apache-2.0
"""Benchmarks of locks: how soon the next client gets a lock whose holder is killed; how many locks are taken and
released per second, with and without /v1/locks; and how much thousands of holders slow down writes."""
import json
import multiprocessing
import os
import socket
import statistics
import subprocess
import threading
import time

from harness.wait import wait_until
import watch
from measure import ROUNDS, SECONDS, request, row
from session_load import Pipe

PARTS = ["handover", "taken", "held"]
RUNS = 100
PROCESSES, THREADS = 2, 16


# ---- Handover ------------------------------------------------------------------------------------

def take(port):
    return subprocess.Popen(["curl", "-sNd", "me", f"http://127.0.0.1:{port}/v1/locks/job"], stdout=subprocess.PIPE)


def await_waiter(port):
    wait_until(lambda: json.loads(request(port, "GET", "/v1/locks/job")[1])["waiting"], every_s=0.001)


def handover(directory):
    """Measures the time from kill -9 of the holder's curl until the waiting client gets its token."""
    times = []
    with watch.server(f"{directory}/handover") as one:
        holder = take(one.port)
        holder.stdout.readline()
        for _ in range(RUNS):
            following = take(one.port)
            await_waiter(one.port)
            began = time.monotonic()
            holder.kill()
            following.stdout.readline()
            times.append((time.monotonic() - began) * 1000)
            holder.wait()
            holder = following
        holder.kill()
        holder.wait()
    row("holder killed -9: the next one holds, median", statistics.median(times), "ms", aim="<= 5")
    row(f"  the slowest of {RUNS}", max(times), "ms")


# ---- Taking and releasing ------------------------------------------------------------------------

def take_and_leave(port, name):
    """Takes the lock with one request, and releases it by closing the connection."""
    with socket.create_connection(("127.0.0.1", port)) as one:
        one.sendall(f"POST /v1/locks/{name} HTTP/1.1\r\nHost: localhost\r\nContent-Length: 2\r\n\r\nme".encode())
        reply = b""
        while not reply.partition(b"\r\n\r\n")[2].endswith(b"\n\r\n"):  # a chunk that ends with a newline
            piece = one.recv(4096)
            if not piece:
                raise ConnectionError(reply)
            reply += piece


def ask(pipe, *what):
    pipe.send(*what)
    status, body = pipe.receive()
    if status >= 300:
        raise RuntimeError(f"{what}: {status} {body}")
    return body


def by_hand(pipe, name):
    """Does the work of a lock without /v1/locks, on one reused connection. Omits the stream that would tie the
    session to a connection."""
    session = json.loads(ask(pipe, "POST", "/v1/sessions", b'{"timeout_ms":10000}'))
    ask(pipe, "POST", f"/v1/znodes/w/{name}?ephemeral", b"me", session["credential"])
    ask(pipe, "DELETE", f"/v1/sessions/{session['id']}", b"", session["credential"])


def repeat(port, alone, counted):
    """Runs threads that each take and release their own lock for SECONDS."""
    until = time.monotonic() + SECONDS

    def work():
        name, pipe = f"{os.getpid()}-{threading.get_ident()}", Pipe(port)
        while time.monotonic() < until:
            if alone:
                take_and_leave(port, name)
            else:
                by_hand(pipe, name)
            with counted.get_lock():
                counted.value += 1

    threads = [threading.Thread(target=work) for _ in range(THREADS)]
    for thread in threads:
        thread.start()
    for thread in threads:
        thread.join()


def rate(port, alone):
    counted = multiprocessing.Value("L")
    processes = [multiprocessing.Process(target=repeat, args=(port, alone, counted)) for _ in range(PROCESSES)]
    for process in processes:
        process.start()
    for process in processes:
        process.join()
    return counted.value / SECONDS


def taken(directory):
    with watch.server(f"{directory}/taken") as one:
        pairs = [(rate(one.port, True), rate(one.port, False)) for _ in range(ROUNDS)]
    ours, other = (statistics.median(column) for column in zip(*pairs))
    row("locks taken and freed; by session and znode", ours, "/s", other, ours / other)


# ---- The table -----------------------------------------------------------------------------------

def table(directory, only):
    if only in (None, "handover"):
        handover(directory)
    if only in (None, "taken"):
        taken(directory)
    if only in (None, "held"):
        watch.idle(directory, watch.most_streams(), "held locks", "/v1/locks/held/%u")
