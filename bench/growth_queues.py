# SPDX-License-Identifier: Apache-2.0
"""Jobs for growth.py in which many clients wait for each other: queues of locks, and merges of one value."""
import functools
import json
import selectors
import socket

from measure import request

TEXT, LINES, EVENTS = "text/plain", "application/x-ndjson", "text/event-stream"
GIVE_UP_S = 120


def send(connection, method, url, body, accept="*/*"):
    connection.sendall(f"{method} {url} HTTP/1.1\r\nHost: localhost\r\nAccept: {accept}\r\nPrefer: wait=60\r\n"
                       f"Content-Length: {len(body)}\r\n\r\n{body}".encode())


def connect(cluster, number):
    """Connects to the nodes in turn."""
    return socket.create_connection(("127.0.0.1", cluster[1 + number % len(cluster)].port), GIVE_UP_S)


def close_each_when(connections, done):
    """Reads from all connections, and closes each as soon as done(what it has received) is true."""
    with selectors.DefaultSelector() as selector:
        for connection in connections:
            selector.register(connection, selectors.EVENT_READ, bytearray())
        while selector.get_map():
            ready = selector.select(GIVE_UP_S)
            if not ready:
                raise TimeoutError(f"{len(selector.get_map())} clients still wait")
            for key, _ in ready:
                piece = key.fileobj.recv(65536)
                if not piece:
                    raise ConnectionError(key.data[-500:])
                key.data.extend(piece)
                if done(key.data):
                    selector.unregister(key.fileobj)
                    key.fileobj.close()


# ---- Locks ---------------------------------------------------------------------------------------

def enter(cluster, number, query, accept):
    """Returns the connection of a new entry, once the head of the reply has arrived."""
    connection = connect(cluster, number)
    send(connection, "POST", f"/v1/locks/job?{query}", "me", accept)
    head = connection.recv(12, socket.MSG_PEEK | socket.MSG_WAITALL)
    if head != b"HTTP/1.1 200":
        raise RuntimeError(connection.recv(4096))
    return connection


def has_token(reply):
    return b"\n\r\n" in reply.partition(b"\r\n\r\n")[2]  # a chunk that ends with a newline


def empty_queue(queries, accept, cluster, size, measured):
    """Clients queue, with the queries in turn. Then each releases the lock as soon as it has it."""
    connections = [enter(cluster, number, queries[number % len(queries)], accept) for number in range(size)]
    with measured():
        close_each_when(connections, has_token if accept == TEXT else lambda reply: b'"token"' in reply)


def fill_queue(cluster, size, measured):
    with measured():
        connections = [enter(cluster, number, "slots=5", LINES) for number in range(size)]
    for connection in connections:
        connection.close()


# ---- Merges --------------------------------------------------------------------------------------

def is_merged(reply):
    if len(reply) >= 12 and not reply.startswith(b"HTTP/1.1 200"):
        raise RuntimeError(reply)
    return reply.endswith(b"}\n")


def merge_together(cluster, size, measured):
    """All clients change a member of a value of 2 KB at the same time. Its size stays the same."""
    value = {f"member{number:03}": 10000 for number in range(110)}
    request(cluster[1].port, "PUT", "/v1/znodes/value", json.dumps(value, separators=(",", ":")))
    connections = [connect(cluster, number) for number in range(size)]
    with measured():
        for number, connection in enumerate(connections):
            send(connection, "PATCH", "/v1/znodes/value", json.dumps({f"member{number % 110:03}": 10001 + number}))
        close_each_when(connections, is_merged)


def queue(*queries, accept=LINES):
    return functools.partial(empty_queue, queries, accept)


JOBS = [
    ("locks", "a queue for 5 slots empties: text", 100, 1, queue("slots=5", accept=TEXT)),
    ("locks", "  JSON lines", 100, 1, queue("slots=5")),
    ("locks", "  server-sent events", 100, 1, queue("slots=5", accept=EVENTS)),
    ("locks", "  JSON lines, three nodes", 100, 3, queue("slots=5")),
    ("locks", "  it fills: JSON lines", 100, 1, fill_queue),
    ("locks", "a queue for a lock empties", 100, 1, queue("")),
    ("locks", "  with four readers to each writer", 100, 1, queue("", *["shared"] * 4)),
    ("merges", "clients merge into one value together", 50, 1, merge_together),
    ("merges", "  three nodes", 50, 3, merge_together),
]
