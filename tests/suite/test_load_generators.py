# SPDX-License-Identifier: Apache-2.0
"""The load generators of `./dev bench` do not hide a stall, a missing key, a lost member or a missed event."""
import json
import os
import pathlib
import signal
import subprocess
import sys
import time
from typing import Iterator

import pytest

from harness.certificates import make_node_options
from harness.client import Client
from harness.needs import find, needs
from harness.node import SOURCE, Daemon
from harness.pace import patience
from harness.processes import is_suspended
from harness.wait import wait_until

pytestmark = needs('cc')


def compiled(name: str, directory: pathlib.Path) -> pathlib.Path:
    """Compiles a load generator, because the build does so only for the benchmarks."""
    sources = [f'bench/{file}.c' for file in (name, 'channel', 'figures', 'grpc')]
    subprocess.run([find('cc'), '-std=gnu2x', '-D_GNU_SOURCE', '-I.', '-o', directory / name, *sources, '-lnghttp2', '-lgnutls'],
                   cwd=SOURCE, check=True)
    return directory / name


@pytest.fixture
def node(tmp_path: pathlib.Path) -> Iterator[Daemon]:
    daemon = Daemon(tmp_path / 'data').start()
    yield daemon
    daemon.send(signal.SIGCONT)
    daemon.stop()


def writes(node: Daemon, directory: pathlib.Path) -> subprocess.Popen:
    """Starts one client that writes /w/k0 100 times in one second."""
    return subprocess.Popen([compiled('api_load', directory), 'http2', 'write', f'127.0.0.1:{node.port}', '1', '1', '1'], text=True,
                            env={**os.environ, 'TLS': '0', 'KEYS': '1', 'RATE': '100'}, stdout=subprocess.PIPE, stderr=subprocess.PIPE)


def has_timer(process: subprocess.Popen) -> bool:
    """The timer is the last descriptor that the load opens, and its schedule has begun by then."""
    descriptors = pathlib.Path(f'/proc/{process.pid}/fd')
    return any('timerfd' in os.path.realpath(descriptor) for descriptor in descriptors.iterdir())


def test_latency_counts_from_when_a_write_was_due(node: Daemon, tmp_path: pathlib.Path) -> None:
    assert Client(node.port).request('PUT', '/v1/znodes/w/k0?parents', b'').status == 201
    node.send(signal.SIGSTOP)
    wait_until(lambda: is_suspended(node.process.pid), what='the suspension')
    with writes(node, tmp_path) as load:
        wait_until(lambda: has_timer(load), what='the schedule begins')
        time.sleep(1.5)
        node.send(signal.SIGCONT)
        figures = json.loads(load.communicate(timeout=patience(30))[0])
    # Only the first write was sent during the stall. Half of them were due a second or more before its end.
    assert figures['p50_us'] >= 1e6
    assert figures['pause_us'] >= 1.5e6
    assert figures['per_second'][0] == 0
    assert figures['requests'] == sum(figures['per_second']) == 100


def test_a_lasting_load_fails_if_a_key_is_missing(node: Daemon, tmp_path: pathlib.Path) -> None:
    assert Client(node.port).request('PUT', '/v1/znodes/w', b'').status == 201
    with writes(node, tmp_path) as load:
        assert 'a key did not exist' in load.communicate(timeout=patience(30))[1]
    assert load.returncode == 1


def test_a_fleet_notices_a_lost_member(node: Daemon, tmp_path: pathlib.Path) -> None:
    with subprocess.Popen([compiled('fleet_load', tmp_path), 'http1', f'127.0.0.1:{node.port}', '1', '40'], text=True,
                          stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.PIPE) as fleet:
        assert fleet.stdout.readline() == 'joined\n'
        assert Client(node.port).request('DELETE', '/v1/znodes/fleet/member-0000000039').status < 300
        assert fleet.wait(patience(30)) == 1
        assert 'a member is lost' in fleet.stderr.read()


@needs('certtool')
def test_viewers_return_with_their_last_event_id(tmp_path: pathlib.Path) -> None:
    node = Daemon(tmp_path / 'data', *make_node_options(tmp_path / 'tls')).start()
    try:
        with subprocess.Popen([compiled('streams', tmp_path), f'127.0.0.1:{node.port}', '3', '/v1/watch/board?data'], text=True,
                              env={**os.environ, 'TLS': '1'}, stdin=subprocess.PIPE, stdout=subprocess.PIPE) as viewers:
            def ask(command: str) -> dict:
                print(command, file=viewers.stdin, flush=True)
                return json.loads(viewers.stdout.readline())

            assert json.loads(viewers.stdout.readline()) == {'ready': 3}
            assert Client(node.port).request('PUT', '/v1/znodes/board', b'seen').status == 201
            wait_until(lambda: ask('count')['changes'] == 3, what='the first event')
            ask('leave')
            ask('zero')
            assert Client(node.port).request('PUT', '/v1/znodes/board', b'x' * 1000).status == 200
            assert ask('return') == {'ready': 3}
            wait_until(lambda: ask('count')['reached'] == 3, what='the missed event')
            counted = ask('count')
            assert (counted['changes'], counted['resets'], counted['lost']) == (3, 0, 0)
            assert 3 * 1000 < counted['change_bytes'] < 3 * 1500
    finally:
        node.stop()


def client_costs(**variables: str) -> subprocess.CompletedProcess:
    """Runs the table of the clients at a tiny size. No selected client needs etcd."""
    (SOURCE / 'build').mkdir(exist_ok=True)
    environ = {**os.environ, 'PYTHONPATH': 'tests:clients/python', 'BENCH_SCALE': '0.01', 'BENCH_ROUNDS': '1', 'BENCH_SECONDS': '0', **variables}
    return subprocess.run([sys.executable, 'bench/bench.py', '--etcd', 'false', '--only', 'clients'], cwd=SOURCE, env=environ,
                          capture_output=True, text=True)


@needs('go client', 'node')
def test_each_client_does_each_of_its_rows() -> None:
    done = client_costs(BENCH_CLIENT='go,python,js')
    assert done.returncode == 0, done.stderr
    assert [done.stdout.count(f' {kind} ') for kind in ('go', 'python', 'js')] == [15, 11, 11]


@needs('node')
def test_a_client_of_another_checkout_that_returns_too_little_is_noticed(tmp_path: pathlib.Path) -> None:
    (folder := tmp_path / 'clients/js').mkdir(parents=True)
    (folder / 'package.json').write_text('{"type": "module"}')
    (folder / 'curlew.js').write_text('export class Client { get() { return {data: "short"}; } }')
    done = client_costs(BENCH_CLIENT='js', BENCH_ROWS='read', BENCH_CLIENTS_FROM=str(tmp_path))
    assert (done.returncode, done.stderr) == (1, 'js: the result is 5, and should be 100\n')
