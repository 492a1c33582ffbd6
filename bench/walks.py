# SPDX-License-Identifier: Apache-2.0
"""Measures how much code one request runs on the node that receives it: functions, files and calls, excluding base/
and libraries. Timers add calls to some requests, so the figures are those of the repetition that entered the fewest
functions. Run it after `./dev build`."""
import argparse
import http.client
import mmap
import os
import pathlib
import subprocess
import tempfile
import time

from harness.node import SOURCE
from measure import curlewd, setting
from nodes import Measured

TREE = SOURCE / "build-walks"
REPETITIONS = 60
SETTLE_S = 0.005  # for the work that follows a reply


def build():
    """Builds with DWARF 4, because with DWARF 5 addr2line 2.40 names the wrong file for inline functions."""
    TREE.mkdir(exist_ok=True)
    if not (TREE / "Makefile").exists():
        subprocess.run(["../configure", "-q", "CFLAGS=-O0 -gdwarf-4 -finstrument-functions"], cwd=TREE, check=True)
    subprocess.run(["make", "-s", f"-j{os.cpu_count()}", "V=1", "curlewd"], cwd=TREE, check=True)
    subprocess.run(["cc", "-std=gnu2x", "-O2", "-shared", "-fPIC", "-o", TREE / "entered.so", SOURCE / "bench/entered.c"], check=True)


def functions():
    """Returns the file and name of each counted function, by address."""
    symbols = subprocess.run(["nm", "--defined-only", TREE / "curlewd"], capture_output=True, text=True, check=True).stdout
    addresses = [address for address, kind, _ in map(str.split, symbols.splitlines()) if kind in "tT"]
    lines = subprocess.run(["addr2line", "-f", "-e", TREE / "curlewd"], input="\n".join(addresses),
                           capture_output=True, text=True, check=True).stdout.splitlines()
    files = [line.partition("/../")[2].partition(":")[0].removeprefix("./") for line in lines[1::2]]
    return {int(address, 16): (file, name) for address, name, file in zip(addresses, lines[0::2], files)
            if file and not file.startswith("base/")}


def walk(node, known, method, body):
    """Returns the number of calls of each function, for the repetition that entered the fewest functions."""
    with open(pathlib.Path(os.environ["WALKS"], str(node.process.pid)), "r+b") as file:
        counts = memoryview(mmap.mmap(file.fileno(), 0)).cast("I")
    connection = http.client.HTTPConnection("127.0.0.1", node.port, timeout=60)
    walks = []
    for _ in range(REPETITIONS):
        for address in known:
            counts[address] = 0
        connection.request(method, "/v1/znodes/walked", body)
        reply = connection.getresponse()
        reply.read()
        assert reply.status in (200, 201), reply.status
        time.sleep(SETTLE_S)
        entered = {}
        for address, function in known.items():
            if counts[address]:
                entered[function] = entered.get(function, 0) + counts[address]
        walks.append(entered)
    connection.close()
    return min(walks, key=lambda entered: (len(entered), sum(entered.values())))


def report(where, node, known, verbose):
    for method, body in (("PUT", b"x" * 100), ("GET", None)):
        entered = walk(node, known, method, body)
        print(f"{method + ' ' + where:32} {len(entered):9} {len({file for file, _ in entered}):6} {sum(entered.values()):6}")
        for (file, name), calls in sorted(entered.items()) if verbose else ():
            print(f"    {file} {name} {calls}")


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--verbose", action="store_true", help="list the functions")
    verbose = parser.parse_args().verbose
    build()
    known = functions()
    print(f"{'':32} functions  files  calls")
    with tempfile.TemporaryDirectory(dir=TREE) as directory:
        with setting(CURLEWD=TREE / "curlewd", LD_PRELOAD=TREE / "entered.so", WALKS=directory):
            node = curlewd(f"{directory}/single")
            try:
                report("on a single node", node, known, verbose)
            finally:
                node.stop()
            cluster = Measured(directory, 3)
            try:
                report("on a follower of three", cluster.follower(), known, verbose)
            finally:
                cluster.stop()


if __name__ == "__main__":
    main()
