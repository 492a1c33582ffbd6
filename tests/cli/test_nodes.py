# SPDX-License-Identifier: Apache-2.0
"""How `curlew` chooses a node and fails over to the next. A change is applied once, however often it is sent."""
import http.server
import json
import re
import shutil
import signal
import socket
import threading
import time

import pytest

from harness.certificates import make_authority, make_certificate
from harness.command import Curlew
from harness.needs import need_prefix
from harness.pace import leisure
from harness.wait import wait_until
from .meddler import meddler
from .relay import Relay
from .terminal import at_terminal


@pytest.fixture
def swallower(daemon):
    made = Relay(daemon.port)
    made.loses_answers = True
    yield made
    made.close()


@pytest.fixture
def nobody():
    """The URL of a port that refuses connections."""
    with socket.socket() as taken:
        taken.bind(('127.0.0.1', 0))
        yield f'http://127.0.0.1:{taken.getsockname()[1]}'


def test_a_node_that_refuses_connections_is_skipped(daemon, nobody, tmp_path):
    curlew = Curlew(nobody, f'127.0.0.1:{daemon.port}', home=tmp_path)
    assert 'zookeeper' in curlew('ls')


def test_a_node_without_space_is_skipped(daemon, top, tmp_path):
    relay = Relay(daemon.port)
    relay.refuses, relay.refusal = b'PUT /v1/znodes', 507
    try:
        Curlew(relay.url, f'http://127.0.0.1:{daemon.port}', home=tmp_path)('put', top, 'x')
        assert relay.refuses is None, 'the first node was asked'
    finally:
        relay.close()


def test_a_write_fails_without_retries_if_no_node_has_space(daemon, top, tmp_path):
    def full_at_first(request):  # so a retry would succeed
        if request.is_new:
            request.wfile.write(b'HTTP/1.1 507 Full\r\nX-Zxid: 1\r\n\r\n')
        else:
            request.forward()

    with meddler(daemon, full_at_first) as first, meddler(daemon, full_at_first) as second:
        assert Curlew(first, second, home=tmp_path).run('put', top, 'x').returncode == 69


def test_a_full_node_is_reported_although_the_last_one_accepts_no_connection(daemon, hanging, top, tmp_path):
    def full(request):
        body = b'{"type":"/problems/disk-full","detail":"the disk is nearly full"}'
        request.wfile.write(b'HTTP/1.1 507 Full\r\nX-Zxid: 1\r\nContent-Length: %d\r\n\r\n%s' % (len(body), body))

    with meddler(daemon, full) as first:
        ended = Curlew(first, hanging.replace('http:', 'https:'), home=tmp_path).run('put', '--wait', f'{leisure(1000):.0f}ms', top, 'x')
    assert ended.returncode == 69 and 'the disk is nearly full' in ended.stderr


def refuse(request, status, slug):
    body = json.dumps({'type': f'/problems/{slug}', 'detail': f'because of {slug}'}).encode()
    request.wfile.write(b'HTTP/1.1 %d No\r\nX-Zxid: 1\r\nContent-Length: %d\r\n\r\n%s' % (status, len(body), body))


def test_the_last_node_may_hold_a_write_for_half_of_the_wait_if_another_is_full(daemon, top, tmp_path):
    holds = []

    def cut_off(request):
        holds.append(int(re.search(r'wait=(\d+)', str(request.headers.get_all('Prefer')))[1]))
        refuse(request, 503, 'no-leader')

    with meddler(daemon, lambda request: refuse(request, 507, 'disk-full') if request.is_new else request.forward()) as first, meddler(daemon, cut_off) as last:
        Curlew(first, last, home=tmp_path)('put', '--wait', '60s', top, 'x')
    assert holds[0] <= 30


@pytest.mark.parametrize('later', [(507, 'disk-full'), (503, 'no-leader')])
def test_a_node_that_is_still_full_is_reported_instead_of_one_without_a_leader(daemon, top, tmp_path, later):
    with meddler(daemon, lambda request: refuse(request, *((507, 'disk-full') if request.is_new else later))) as first, \
            meddler(daemon, lambda request: time.sleep(0.3) or refuse(request, 503, 'no-leader')) as last:
        ended = Curlew(first, last, home=tmp_path).run('put', '--wait', f'{leisure(1900):.0f}ms', top, 'x')
    assert ended.returncode in (69, 75) and ('disk-full' in ended.stderr) == ('disk-full' in later), ended


def test_a_busy_node_is_asked_again_although_the_last_one_accepts_no_connection(daemon, hanging, top, tmp_path):
    def busy_at_first(request):
        if request.is_new:
            request.wfile.write(b'HTTP/1.1 503 Busy\r\nX-Zxid: 1\r\n\r\n')
        else:
            request.forward()

    with meddler(daemon, busy_at_first) as first:
        Curlew(first, hanging.replace('http:', 'https:'), home=tmp_path)('put', top, 'x')  # the handshake never ends


def test_a_write_whose_answer_is_lost_is_retried_and_applied_once(daemon, api, swallower, top, tmp_path):
    curlew = Curlew(swallower.url, f'http://127.0.0.1:{daemon.port}', home=tmp_path)
    curlew('api', 'POST', f'/v1/znodes{top}/n-?sequential&parents', 'x')
    assert len(swallower.requests) == 1
    assert api.children(top) == ['n-0000000000']


@pytest.mark.deep
def test_an_unknown_outcome_is_reported_with_its_idempotency_key(api, swallower, top, tmp_path):
    ended = Curlew(swallower.url, home=tmp_path).run('put', '--wait', '3s', '--new', top, 'x')
    assert ended.returncode == 75 and len(swallower.requests) > 1
    key = re.search('`Idempotency-Key: ([0-9a-f]{32})`', ended.stderr).group(1)
    headers = {'Idempotency-Key': key, 'If-None-Match': '*'}
    reply = api.put(top, 'x', headers=headers, parents=True)
    assert (reply.status, reply.headers['Idempotency-Replayed']) == (201, 'true')


def test_a_truncated_answer_to_a_write_is_an_unknown_outcome(tmp_path):
    with socket.create_server(('127.0.0.1', 0)) as server:
        process = Curlew(f'127.0.0.1:{server.getsockname()[1]}', home=tmp_path).start('api', 'POST', '/v1/znodes/a', 'xyz')
        client, _ = server.accept()
        sent = b''
        while not sent.endswith(b'xyz'):
            sent += client.recv(65536)
        client.sendall(b'HTTP/1.1 201 Created\r\nX-Zxid: 1\r\nContent-Length: 100\r\n\r\n{')
        client.close()
        assert b'Idempotency-Key' in process.communicate()[1] and process.returncode == 75


@pytest.mark.deep
def test_unanswered_reads_and_unsent_writes_give_status_69(swallower, nobody, tmp_path):
    assert Curlew(swallower.url, home=tmp_path).run('get', '--wait', '1s', '/a').returncode == 69
    ended = Curlew(nobody, home=tmp_path).run('put', '--wait', '1s', '/a', 'x')
    assert ended.returncode == 69 and f'{nobody} does not answer: Connection refused' in ended.stderr


def test_an_unreachable_node_fails_immediately_at_a_terminal(nobody, tmp_path):
    status, shown = at_terminal(Curlew(nobody, home=tmp_path).environ, 'get', '/a')
    assert (status, shown) == (69, f'curlew: {nobody} does not answer: Connection refused\n')


def test_error_for_an_untrusted_certificate_names_curlew_authority(start, tmp_path):
    files = tmp_path / 'certificates'
    make_authority(files)
    make_certificate(files, '127.0.0.1')
    node = start('--tls-certificate', files / 'node.pem', '--tls-key', files / 'node.key')
    environ = Curlew(f'https://127.0.0.1:{node.port}', home=tmp_path).environ
    status, shown = at_terminal(environ, 'get', '/')
    assert status == 69 and 'its certificate is not accepted; for a private CA, set CURLEW_AUTHORITY' in shown
    assert at_terminal({**environ, 'CURLEW_AUTHORITY': str(files / 'authority.pem')}, 'get', '/') == (0, '')


def test_a_dead_node_does_not_hide_an_untrusted_certificate(start, nobody, tmp_path):
    """The first node gets one second to connect. A busy machine can need that to load the system's authorities."""
    files, other = tmp_path / 'certificates', tmp_path / 'other'
    make_authority(other)
    make_authority(files)
    make_certificate(files, '127.0.0.1')
    node = start('--tls-certificate', files / 'node.pem', '--tls-key', files / 'node.key')
    url, dead = f'https://127.0.0.1:{node.port}', nobody.replace('http:', 'https:')
    for urls in [(url, dead), (dead, url)] * 4:
        environ = {**Curlew(*urls, home=tmp_path).environ, 'CURLEW_AUTHORITY': str(other / 'authority.pem')}
        status, shown = at_terminal(environ, 'get', '/')
        assert status == 69 and re.search(f'{url}: .*certificate', shown), shown


def test_curlew_authority_replaces_the_authorities_of_the_system(start, tmp_path):
    public, private, system = tmp_path / 'public', tmp_path / 'private', tmp_path / 'system'
    make_authority(public)
    make_authority(private)
    make_certificate(public, '127.0.0.1')
    system.mkdir()
    shutil.copy(public / 'authority.pem', system / 'ca-certificates.crt')
    node = start('--tls-certificate', public / 'node.pem', '--tls-key', public / 'node.key')
    environ = Curlew(f'https://127.0.0.1:{node.port}', home=tmp_path).environ
    prefix = [*need_prefix('unshare', '--mount'), 'sh', '-ec', 'mount --bind "$0" /etc/ssl/certs; exec "$@"', str(system)]
    assert at_terminal(environ, 'get', '/', prefix=prefix) == (0, '')
    status, shown = at_terminal({**environ, 'CURLEW_AUTHORITY': str(private / 'authority.pem')}, 'get', '/', prefix=prefix)
    assert status == 69 and 'certificate' in shown


def tell_of(curlew, text):
    told = curlew.run('status').stdout.decode()
    return told if text in told else None


@pytest.fixture
def tell_clusters():
    """Returns a function that starts one fake node for each answer and returns their URLs. A node replies to every
    GET with its answer."""
    servers = []

    def start(*answers):
        for answer in answers:
            class Handler(http.server.BaseHTTPRequestHandler):
                body = json.dumps(answer).encode()

                def do_GET(self):  # noqa: N802 http.server names it
                    self.send_response(200)
                    self.send_header('Content-Length', str(len(self.body)))
                    self.send_header('X-Zxid', '1')
                    self.end_headers()
                    self.wfile.write(self.body)

                def log_message(self, *_):
                    pass

            servers.append(http.server.ThreadingHTTPServer(('127.0.0.1', 0), Handler))
            threading.Thread(target=servers[-1].serve_forever, daemon=True).start()
        return [f'http://127.0.0.1:{server.server_port}' for server in servers]

    yield start
    for server in servers:
        server.shutdown()
        server.server_close()


@pytest.mark.parametrize('first', [0, 2])
def test_status_ignores_the_view_of_a_node_that_has_just_started(tell_clusters, tmp_path, first):
    def answer(node, ready, leader):
        members = [{'id': number, 'ready': ready, 'reason': 'nothing heard of it yet', 'role': 'follower'} for number in (1, 2, 3)]
        return {'node': node, 'leader': leader, 'voters': 3, 'tolerates': int(ready), 'members': members}

    told = Curlew(*tell_clusters(answer(1, False, first), answer(2, True, 2), answer(3, True, 2)), home=tmp_path)('status')
    assert told.startswith('All is well: node 2 leads, and 1 of 3 may fail.')


def test_a_terminal_shows_an_unhealthy_node_in_red(tell_clusters, tmp_path):
    members = [{'id': 1, 'ready': True, 'role': 'leader'}, {'id': 2, 'ready': True, 'role': 'follower', 'disk_full': True}]
    curlew = Curlew(*tell_clusters({'node': 1, 'leader': 1, 'voters': 2, 'members': members}), home=tmp_path)
    status, shown = at_terminal(curlew.environ, 'status', colours=True)
    assert status == 1 and re.findall('\033\\[1;31m(.*?)\033\\[0m', shown) == ['not well', 'follower']
    assert re.sub('\033.*?m', '', shown) == at_terminal(curlew.environ, 'status')[1], 'NO_COLOR removes only the colours'
    assert b'\033' not in curlew.run('status').stdout


def test_a_terminal_shows_no_free_space_of_a_node_that_is_gone(tell_clusters, tmp_path):
    members = [{'id': 1, 'ready': True, 'disk_free_bytes': 111}, {'id': 2, 'ready': True, 'rtt_ms': 1, 'disk_free_bytes': 222},
               {'id': 3, 'ready': False, 'reason': 'silent', 'rtt_ms': None, 'disk_free_bytes': 333}]
    curlew = Curlew(*tell_clusters({'node': 1, 'leader': 1, 'voters': 3, 'members': members}), home=tmp_path)
    assert re.findall('111|222|333', at_terminal(curlew.environ, 'status')[1]) == ['111', '222']


@pytest.mark.deep
def test_the_name_of_the_cluster_comes_from_any_node_that_has_one(tell_clusters, tmp_path):
    old = {'node': 1, 'leader': 1, 'voters': 1, 'members': []}
    urls = tell_clusters(old, {**old, 'name': None, 'colour': None}, {**old, 'name': 'a\033b', 'colour': 'of a later release'})
    assert at_terminal(Curlew(*urls[:2], home=tmp_path).environ, 'status') == (0, 'Node 1 serves alone.\n')
    assert at_terminal(Curlew(*urls, urls[2], home=tmp_path).environ, 'status') == (0, 'Cluster a?b\nNode 1 serves alone.\n')


def test_a_terminal_shows_the_name_of_the_cluster_in_its_colour(start, tmp_path):
    curlew = Curlew(f'127.0.0.1:{start("--cluster-name", "staging:green").port}', home=tmp_path)
    assert at_terminal(curlew.environ, 'status', colours=True)[1].startswith('Cluster \033[1;32mstaging\033[0m\nNode 1 serves alone.\n')
    assert json.loads(at_terminal(curlew.environ, 'status', '-j')[1])['name'] == 'staging'
    assert 'staging' not in curlew('status')


@pytest.mark.deep
def test_a_script_survives_the_restart_of_a_node(cluster, tmp_path):
    node = cluster[0]
    alone = Curlew(f'{node.host}:{node.port}', home=tmp_path)
    alone('put', '/before', 'x')
    node.kill()
    waiting = alone.start('put', '--wait', '30s', '/meanwhile', 'y')
    others = Curlew(*(f'{each.host}:{each.port}' for each in cluster), home=tmp_path)
    assert others('get', '/before') == 'x'
    told = others.run('status')
    assert told.returncode == others.run('status', '-j').returncode == 1
    assert f'{alone.environ["CURLEW_URL"]} does not answer: Connection refused.' in told.stdout.decode()
    assert 'Node 1 is not well: ' in wait_until(lambda: tell_of(others, 'Node 1 is not well'))
    node.start()
    assert waiting.communicate() == (b'', b'') and waiting.returncode == 0
    assert others('get', '/meanwhile') == 'y'


def test_a_write_skips_a_hanging_node(cluster, tmp_path):
    curlew = Curlew(*(f'{each.host}:{each.port}' for each in cluster), home=tmp_path)
    cluster[0].process.send_signal(signal.SIGSTOP)
    try:
        curlew('put', '/hanging', 'z')
    finally:
        cluster[0].process.send_signal(signal.SIGCONT)
    assert curlew('get', '/hanging') == 'z'


@pytest.fixture
def hanging():
    """The URL of a fake node that accepts connections and never replies."""
    with socket.create_server(('127.0.0.1', 0), backlog=100) as server:
        yield f'http://127.0.0.1:{server.getsockname()[1]}'


@pytest.mark.deep
def test_the_api_subcommand_skips_a_hanging_node(daemon, hanging, tmp_path):
    assert '"voters":1' in Curlew(hanging, f'127.0.0.1:{daemon.port}', home=tmp_path)('api', '/v1/cluster')


@pytest.mark.deep
def test_streams_and_locks_skip_a_hanging_node(daemon, hanging, top, tmp_path):
    curlew = Curlew(hanging, f'127.0.0.1:{daemon.port}', home=tmp_path)
    assert curlew('lock', '-t', '3s', top, 'echo', 'mine') == 'mine\n'
    curlew('put', f'{top}/a', 'text')
    assert f'"{top}/a"' in curlew('export', top, '-')
    agent = curlew.start('watch', f'{top}/a', '--into', tmp_path / 'file')
    wait_until(lambda: (tmp_path / 'file').exists())
    agent.terminate()
    agent.communicate()


def test_a_proxy_is_bypassed_for_loopback_and_named_in_errors(curlew, top):
    curlew.environ.update(http_proxy='http://127.0.0.1:1', no_proxy='', NO_PROXY='')
    curlew('put', top, 'x')
    curlew.environ['CURLEW_URL'] = 'node.invalid'
    ended = curlew.run('get', '--wait', '0s', top)
    assert ended.returncode == 69 and '$http_proxy' in ended.stderr
