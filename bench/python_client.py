# SPDX-License-Identifier: Apache-2.0
"""The processor time of sequential reads with the Python client, and with bare http.client on one connection. Both
decode the JSON of a value of 100 bytes, and run alternately in this process."""
import http.client
import json
import statistics
import time

import curlew

from measure import curlewd, request, row

READS = 200
PAIRS = 100


def processor_us(read):
    began = time.process_time()
    for _ in range(READS):
        read()
    return (time.process_time() - began) / READS * 1e6


def table(directory):
    server = curlewd(f"{directory}/python")
    request(server.port, "PUT", "/v1/znodes/r", b"x" * 100)
    connection = http.client.HTTPConnection("127.0.0.1", server.port, timeout=10)

    def bare():
        connection.request("GET", "/v1/znodes/r")
        return json.loads(connection.getresponse().read())["data"]

    with curlew.Client(f"127.0.0.1:{server.port}") as client:
        assert client.get("/r").text == bare()
        pairs = [(processor_us(lambda: client.get("/r").text), processor_us(bare)) for _ in range(PAIRS)]
    ours, baseline = map(statistics.median, zip(*pairs))
    row("Python client, processor time of a read", ours, "us", baseline, ours / baseline, "<= 1.30")
    server.stop()
