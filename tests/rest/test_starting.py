# SPDX-License-Identifier: Apache-2.0
"""The replies of a node during startup: while the cluster is created, and while the journal is replayed."""
import http.client
import os
import re
import signal
from concurrent.futures import ThreadPoolExecutor

import pytest

from harness import contract
from harness.client import Client, Wire, expect
from harness.exposition import POLLS, families, gauge, value
from harness.faults.unreadable import preloading
from harness.loopback import loopback_address
from harness.needs import needs
from harness.node import Daemon
from harness.pace import patience
from harness.streams import Stream
from harness.wait import wait_until

OPEN = r'msg="the client port is open, the node is starting" address=\S+:(\d+)'


@pytest.fixture
def spawn():
    """Starts a node and returns when its client port is open."""
    spawned = []

    def make(directory, *options, **more):
        node = Daemon(directory, *options, **more)
        spawned.append(node)
        node.spawn()
        node.port = int(node.wait_line(OPEN).group(1))
        return node

    yield make
    for node in spawned:
        node.kill()


AT_ONCE = {'Prefer': 'wait=0'}
NOBODY = f'0xffffff.{"0" * 32}'


def why(node):
    return Client(node.port).request('GET', '/readyz?verbose')


def test_a_node_reports_which_nodes_it_awaits_to_create_the_cluster(spawn, tmp_path):
    address = loopback_address()
    peers = ','.join(f'{n}={address}:{2280 + n}' for n in (1, 2, 3))

    def node(number):
        return spawn(tmp_path / str(number), '--id', number, '--peers', peers)

    first = node(1)
    waiting = f'waiting for node 2 ({address}:2282), node 3 ({address}:2283) to create the cluster'
    wait_until(lambda: why(first).json['detail'] == waiting, what=f'{why(first)}')
    api = Client(first.port)
    assert api.request('GET', '/livez').status == 200
    assert api.get('/', headers={**AT_ONCE, 'Curlew-Session': NOBODY}).status == 503
    status = expect(api.request('GET', '/v1/cluster'), 200).json
    assert (status['node'], status['leader']) == (1, None)
    metrics = families(expect(api.request('GET', '/metrics'), 200).body.decode())
    assert (value(metrics, 'curlew_ready'), value(metrics, 'curlew_has_leader')) == (0, 0)
    assert [member['peer'] for member in status['members']] == peers.translate({61: 44}).split(',')[1::2]
    for method, url, body in (('PUT', '/v1/znodes/a', b'x'), ('GET', '/v1/znodes/a', None),
                              ('GET', '/v1/znodes/a?wait=1s', None),
                              ('POST', '/v1/multi', b'{"ops":[]}'), ('POST', '/v1/sessions', b'{}')):
        reply = expect(api.request(method, url, body, AT_ONCE), 503, 'starting')
        assert (reply.json['outcome'], reply.json['detail']) == ('not_applied', waiting)
        assert int(reply.headers['Retry-After']) >= 1
    with pytest.raises((http.client.RemoteDisconnected, ConnectionResetError)):
        api.request('GET', '/v1/watch/a', headers={**AT_ONCE, 'Curlew-Session': NOBODY})
    expect(api.request('GET', '/v1/watch/a?no=1'), 400, 'bad-query')
    node(2)
    wait_until(lambda: f'waiting for node 3 ({address}:2283) to' in why(first).json['detail'], what=f'{why(first)}')
    node(3)
    first.wait_ready()
    expect(api.put('/a', 'x'), 201)  # with the client from before the cluster existed


@pytest.mark.parametrize('access', ['open', 'closed'])
def test_no_route_uses_the_state_during_startup(spawn, tmp_path, access):
    """A request that did would end the node with a failed assertion."""
    address = loopback_address()
    node = spawn(tmp_path / '1', '--id', 1, '--peers', f'1={address}:2281,2={address}:2282', '--access', access)
    for template, method, _ in contract.operations():
        head = f'{method} {re.sub("{.*?}", "a", template)} HTTP/1.1\r\nHost: localhost\r\nPrefer: wait=0\r\n'
        for credential in ('', 'Authorization: Bearer a\r\n', 'Cookie: a=b\r\n', f'Curlew-Session: {NOBODY}\r\n'):
            with Wire(node.port, f'{head}{credential}Content-Length: 0\r\n\r\n'.encode()) as wire:
                wire.socket.recv(1)  # a watch may close the connection instead of a reply
            assert Client(node.port).request('GET', '/livez').status == 200, (method, template, credential)


def test_requests_wait_until_the_cluster_is_created(spawn, tmp_path):
    address = loopback_address()
    peers = f'1={address}:2281,2={address}:2282'
    first = spawn(tmp_path / '1', '--id', 1, '--peers', peers, '--wait-default', f'{patience(10):.0f}s',
                  '--wait-max', '1h')
    with Stream(first.port, '/') as stream, ThreadPoolExecutor(8) as clients:
        assert stream.status == 200
        replies = [clients.submit(Client(first.port).request, method, url, body, headers)
                   for method, url, body, headers in (
                       ('PUT', '/v1/znodes/a', b'x', {}), ('GET', '/v1/znodes', None, {}),
                       ('GET', '/v1/znodes/a/b/c?wait=30s', None, {'Prefer': 'wait=1'}),
                       ('POST', '/v1/sessions', b'{"timeout_ms":5000}', {}),
                       ('GET', '/v1/znodes', None, {'Curlew-Session': NOBODY}))]
        left = Wire(first.port, b'GET /v1/znodes/a HTTP/1.1\r\nHost: localhost\r\n\r\n')
        left.socket.close()
        short = Client(first.port).get('/', headers={'Prefer': 'wait=1'})
        assert 'waiting for node 2' in expect(short, 503, 'starting').json['detail']
        assert not [reply for reply in replies if reply.done()]
        spawn(tmp_path / '2', '--id', 2, '--peers', peers)
        assert stream.until_bookmark()
        poll = replies.pop(2)
        assert [reply.result().status for reply in replies] == [201, 200, 201, 410]
        wait_until(lambda: gauge(first.port, **POLLS) == 1, what='the poll')
        expect(Client(first.port).put('/a/b/c', parents=True), 201)
        expect(poll.result(), 200)


def test_shutdown_during_startup_answers_waiting_requests(spawn, tmp_path):
    node = spawn(tmp_path / '1', '--id', 1, '--peers', f'1={loopback_address()}:2281,2={loopback_address()}:2282')
    with Stream(node.port, '/') as stream, ThreadPoolExecutor(2) as clients:
        assert stream.status == 200
        held = [clients.submit(Client(node.port).request, method, '/v1/znodes/a', body)
                for method, body in (('GET', None), ('POST', b'x'))]
        wait_until(lambda: gauge(node.port, 'curlew_connections') == 4)
        assert node.terminate() == 0
        for reply in held:
            assert expect(reply.result(), 503, 'draining').json['outcome'] == 'not_applied'
        assert stream.rest() == []


def test_a_node_reports_that_it_reads_its_journal(spawn, start):
    daemon = start()
    daemon.terminate()
    (daemon.directory / 'checkpoint').mkdir(exist_ok=True)
    obstacle = daemon.directory / 'checkpoint' / '0000000000000001'
    os.mkfifo(obstacle)  # opening it blocks for ever
    node = spawn(daemon.directory)
    assert 'is reading its journal' in expect(why(node), 503, 'starting').json['detail']
    assert Client(node.port).request('GET', '/livez').status == 200
    node.terminate()
    obstacle.unlink()
    daemon.start()


# ---- Signals at the end of startup ---------------------------------------------------------------

# A thread that formats a log line waits while the directory $HOLDS has a file named like the message. The compiler's
# options decide which of these functions the node calls; the sanitizers pass them all on to vsnprintf.
HOLDING = r"""
#define _GNU_SOURCE
#undef _FORTIFY_SOURCE
#include <dlfcn.h>
#include <fcntl.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

static void hold(const char *line)
{
    char message[100];

    if (sscanf(line, "ts=%*s level=%*s msg=\"%99[^\"]", message) != 1)
        return;
    int holds = open(getenv("HOLDS"), O_DIRECTORY | O_CLOEXEC);
    if (faccessat(holds, message, F_OK, 0) == 0)
        dprintf(STDERR_FILENO, "held at: %s\n", message);
    while (faccessat(holds, message, F_OK, 0) == 0)
        usleep(1000);
    close(holds);
}

int vsnprintf(char *into, size_t size, const char *format, va_list arguments)
{
    __typeof__(vsnprintf) *real = dlsym(RTLD_NEXT, "vsnprintf");
    int length = real(into, size, format, arguments);

    if (size > 0)
        hold(into);
    return length;
}

#define PASS_ON { va_list list; va_start(list, format); int length = vsnprintf(into, size, format, list); va_end(list); return length; }
int snprintf(char *into, size_t size, const char *format, ...) PASS_ON
int __snprintf_chk(char *into, size_t size, int flag, size_t room, const char *format, ...) PASS_ON
"""


@pytest.fixture
def held(tmp_path):
    """Returns a node that is not started yet, and the directory whose files hold its threads."""
    holds = tmp_path / 'holds'
    holds.mkdir()
    node = Daemon(tmp_path / 'data', environ={**preloading(tmp_path, HOLDING), 'HOLDS': str(holds)})
    yield node, holds
    node.kill()


@needs('cc')
def test_a_signal_at_the_instant_of_readiness_stops_the_node_in_order(held):
    node, holds = held
    (holds / 'listening').touch()
    node.port = int(node.spawn().wait_line(OPEN).group(1))
    assert node.wait_line('held at: listening')
    node.wait_ready()
    expect(Client(node.port).put('/a', 'x'), 201)
    node.send(signal.SIGTERM)
    assert node.wait_line('msg="(stop.*?)"').group(1) == 'stopping'
    (holds / 'listening').unlink()
    assert node.finish() == 0 and 'msg="stopped"' in node.log()
    node.check_log()


@needs('cc')
def test_a_node_does_not_become_ready_after_a_signal_has_aborted_its_start(held):
    node, holds = held
    aborted = 'stopped before it was ready'
    for message in ('starting', aborted):
        (holds / message).touch()
    assert node.spawn().wait_line('held at: starting')
    node.send(signal.SIGTERM)
    assert node.wait_line(f'held at: {aborted}')
    (holds / 'starting').unlink()
    node.port = int(node.wait_line(OPEN).group(1))
    expect(Client(node.port).put('/a', 'x', headers={'Prefer': 'wait=1'}), 503, 'starting')
    (holds / aborted).unlink()
    assert node.finish() == 0 and 'msg="listening"' not in node.log()
    node.check_log()
