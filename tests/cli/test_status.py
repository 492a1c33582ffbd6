# SPDX-License-Identifier: Apache-2.0
"""`curlew status` compares the replies of all its URLs."""
import contextlib
import http.server
import json
import threading

import pytest

from harness.cluster import Cluster
from harness.command import Curlew
from harness.pace import patience
from .terminal import at_terminal


def answer(node, cluster='a' * 32, **more):
    members = [{'id': number, 'ready': True, 'role': 'follower'} for number in (1, 2, 3)]
    return {'cluster_id': cluster, 'node': node, 'leader': 1, 'voters': 3, 'tolerates': 1, 'members': members, **more}


@contextlib.contextmanager
def fakes(*answers):
    """Yields the URLs of fake nodes. None of them answers /v1/cluster until all have been asked."""
    together = threading.Barrier(len(answers), timeout=patience(10))

    class Handler(http.server.BaseHTTPRequestHandler):
        def do_GET(self):  # noqa: N802 http.server names it
            status, body = 503, {'detail': 'the reason of /readyz'}
            if self.path == '/v1/cluster':
                together.wait()
                status, body = 200, self.server.answer
            text = json.dumps(body)
            self.wfile.write(f'HTTP/1.1 {status} X\r\nX-Zxid: 1\r\nConnection: close\r\nContent-Length: {len(text)}\r\n\r\n{text}'.encode())

    with contextlib.ExitStack() as stack:
        servers = [stack.enter_context(http.server.HTTPServer(('127.0.0.1', 0), Handler)) for _ in answers]
        for server, each in zip(servers, answers):
            server.answer = each
            threading.Thread(target=server.serve_forever, args=(0.02,), daemon=True).start()
            stack.callback(server.shutdown)
        yield [f'http://127.0.0.1:{server.server_port}' for server in servers]


def status_of(urls, home, *words):
    ended = Curlew(*urls, home=home).run('status', *words)
    return ended.returncode, ended.stdout.decode().splitlines()


def test_two_nodes_that_serve_alone_are_two_clusters(daemon, start, tmp_path):
    urls = [f'http://127.0.0.1:{node.port}' for node in (daemon, start())]
    ids = [json.loads(Curlew(url, home=tmp_path)('status', '-j'))['cluster_id'] for url in urls]
    status, lines = status_of(urls, tmp_path)
    assert status == 1 and lines[1:3] == [f'  {url} is node 1 of cluster {each}.' for url, each in zip(urls, ids)]
    ended = Curlew(*urls, home=tmp_path).run('status', '-j')
    assert (ended.returncode, json.loads(ended.stdout)['cluster_id']) == (1, ids[0]) and 'several clusters' in ended.stderr
    assert status_of([urls[0], urls[0]], tmp_path)[0] == 0


def test_the_cluster_with_the_most_urls_is_shown(tmp_path):
    with fakes(answer(1, 'b' * 32), answer(2), answer(3)) as urls:
        status, lines = status_of(urls, tmp_path)
    assert status == 1 and lines[4:6] == [f'The status shows only cluster {"a" * 32}.', 'Node 1 leads, and 1 more of 3 may fail.']


def test_a_leader_without_a_majority_is_not_said_to_serve(tmp_path):
    members = [{'id': number, 'ready': number in (1, 4), 'role': 'spare' if number == 4 else 'follower'} for number in (1, 2, 3, 4)]
    with fakes(answer(1, members=members, tolerates=0)) as urls:
        status, lines = status_of(urls, tmp_path)
    assert status == 1 and 'Node 1 leads, but too few voters are ready: writes have stopped, or are about to.' in lines


@pytest.mark.parametrize('outside, words', [
    (answer(3, '0' * 32, leader=None, members=[{'id': 3, 'reason': 'its own reason'}]), 'does not serve yet: its own reason.'),
    (answer(4, leader=None), 'is not a member: the reason of /readyz.')], ids=['starting', 'removed'])
def test_a_node_outside_the_cluster_gives_its_own_reason(outside, words, tmp_path):
    with fakes(outside, answer(2)) as urls:
        status, lines = status_of(urls, tmp_path)
    assert status == 1 and lines[:2] == [f'{urls[0]} {words}', 'Node 1 leads, and 1 more of 3 may fail.']


@pytest.mark.parametrize('third, is_said', [({}, True), ({'client': 'https://127.0.0.1:1'}, False), ({'ready': False}, False)],
                         ids=['replaced', 'member', 'another spelling'])
def test_a_silent_url_that_belongs_to_no_member_is_named_as_such(third, is_said, tmp_path):
    reply = answer(1)
    reply['members'][2].update(third)
    with fakes(reply) as urls:
        status, lines = status_of([*urls, '127.0.0.1:1'], tmp_path)
    assert status == 1 and lines[0].startswith('http://127.0.0.1:1 does not answer: ')
    assert ('No member has this address' in lines[0]) == is_said


@pytest.mark.parametrize('sign', [{'tolerates': 0}, {'missing_links': [[2, 3]]}], ids=['tolerates', 'listed'])
def test_all_is_not_well_while_a_link_is_missing(sign, tmp_path):
    with fakes(answer(1, **sign)) as urls:
        status, lines = status_of(urls, tmp_path)
    assert status == 1 and lines[0].startswith('Node 1 leads, and ')


def test_a_node_that_is_not_admitted_says_what_it_waits_for(tmp_path):
    with contextlib.closing(Cluster(4, tmp_path, initial=3)) as cluster:
        node = cluster[4]
        node.spawn()
        url = f'http://{node.host}:{node.port}'
        cluster.wait(lambda: 'waiting to be admitted' in at_terminal(Curlew(url, home=tmp_path).environ, 'status')[1], 'its reason')
        status, lines = status_of([url], tmp_path)
    assert status == 1 and lines[0].startswith(f'{url} does not serve yet: this node, {node.peer}, is not in --peers')
    assert lines[1] == 'No node that has answered serves yet.' and [line[0] for line in lines[2:]] == ['1', '2', '3']
    assert 'node 0' not in ''.join(lines)
