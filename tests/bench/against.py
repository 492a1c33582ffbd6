# SPDX-License-Identifier: Apache-2.0
"""This build beside another curlewd, such as that of an earlier commit. Each load runs on both in turn, several times.
A row shows both medians, the median ratio of the pairs, and the range of the middle half of these ratios."""
import contextlib
import statistics
import tempfile

import access
from measure import ROUNDS, SECONDS, curlewd, load, program, request, row, setting
from nodes import Cluster, priced

PAIRS, LOAD_S = 5 * ROUNDS, SECONDS / 4  # many short ones, because the machine drifts
READ, WRITE = ("GET", "/v1/znodes/r"), ("PUT", "/v1/znodes/w/k%u?parents", 100)
LOCAL = ("GET", "/v1/znodes/r?consistency=local")
FIGURES = {"rate": ("rate", "req/s", 1), "cost_s": ("processor for each", "us", 10), "p50_us": ("p50", "us", 1)}


def pair(name, both, load_once, keys=("rate", "cost_s")):
    """`both`: the servers of this build and of the other one. They take turns to go first."""
    results = [[priced(servers, lambda: load_once(servers)) for servers in both[::order]][::order]
               for order in ([1, -1] * PAIRS)[:PAIRS]]
    for key in keys:
        what, unit, factor = FIGURES[key]
        ours, other = (statistics.median(result[key] for result in column) * factor for column in zip(*results))
        low, middle, high = statistics.quantiles(our[key] / their[key] for our, their in results)
        row(f"{name}: {what}", ours, unit, other, middle, f"{low:.2f} to {high:.2f}")


def ask(port, connections, what):
    return load(port, connections, *what, seconds=LOAD_S, keys=10000)


def call(server, kind, requests):
    result = access.told(access.calling(server.port, kind, access.CLIENTS, requests, LOAD_S))
    return {**result, "rate": result["requests"] / result["seconds"]}


@contextlib.contextmanager
def started(other, start):
    """Two sets of servers. `start` gets a name for their directory."""
    with contextlib.ExitStack() as stack:
        both = []
        for name, daemon in (("ours", program()), ("other", other)):
            with setting(CURLEWD=daemon):
                both.append(start(name))
            stack.callback(both[-1].stop)
        yield both


def one_node(both):
    for server in both:
        request(server.port, "PUT", "/v1/znodes/r", b"x" * 100)
    pair("local read", both, lambda server: ask(server.port, 64, LOCAL))
    pair("linearizable read", both, lambda server: ask(server.port, 64, READ))
    pair("write", both, lambda server: ask(server.port, 64, WRITE))
    pair("write, 1 connection", both, lambda server: ask(server.port, 1, WRITE), ["p50_us"])
    pair("new connection", both, lambda server: call(server, "plain", 1))
    pair("read with TLS", both, lambda server: call(server, "tls", 10 ** 9))
    pair("new connection with TLS", both, lambda server: call(server, "tls", 1))


def three_nodes(both):
    for cluster in both:
        request(cluster.nodes[0].port, "PUT", "/v1/znodes/r", b"x" * 100)
    pair("3 nodes, read at the leader", both, lambda cluster: ask(cluster.leader().port, 64, READ))
    pair("3 nodes, read at a follower", both, lambda cluster: ask(cluster.follower().port, 64, READ))
    pair("3 nodes, write", both, lambda cluster: ask(cluster.ports(), 64, WRITE))
    pair("3 nodes, write, 1 connection", both, lambda cluster: ask(cluster.leader().port, 1, WRITE), ["p50_us"])


def table(directory, other):
    files = access.certificate(directory)
    with started(other, lambda name: curlewd(f"{directory}/{name}", "--tls-certificate", files[0], "--tls-key", files[1])) as both:
        one_node(both)
    with started(other, lambda name: Cluster(tempfile.mkdtemp(prefix=name, dir=directory), 3)) as both:
        three_nodes(both)
