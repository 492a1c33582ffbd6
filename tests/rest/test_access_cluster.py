# SPDX-License-Identifier: Apache-2.0
"""Changes to users and tokens take effect on every node as soon as one node has acknowledged them."""
import json

import pytest

from harness.client import expect
from harness.closed import Closed
from harness.cluster import Cluster

ROUNDS = 50


@pytest.fixture(scope='module')
def nodes(module_path):
    """Three closed nodes."""
    with Cluster(3, module_path, ['--access', 'closed', '--map-size', '1GiB'], listen='127.0.0.1:0') as cluster:
        made = [Closed(server) for server in cluster]
        expect(made[0].root.put('/t', 'x'), 201)
        yield made
    for each in made:
        each.check_log()


def test_new_token_works_on_every_node_immediately(nodes):
    for number in range(ROUNDS):
        here, there = nodes[number % 3], nodes[(number + 1) % 3]
        token = expect(here.root.request('PUT', f'/v1/users/new{number}', b'{"grants":{"/t":"write"}}'), 201).json['token']
        asker = there.asker(token, f'new{number}')
        expect(asker.get('/t') if number % 2 else asker.put('/t', 'x'), 200)
        expect(asker.request('GET', '/v1/whoami'), 200)
        asker.close()


def test_new_grants_apply_on_every_node_immediately(nodes):
    here, there = nodes[0], nodes[1]
    token = expect(here.root.request('PUT', '/v1/users/changing', b'{}'), 201).json['token']
    asker = there.asker(token)
    for number in range(ROUNDS):
        level = ('read', 'write', 'none')[number % 3]
        body = json.dumps({'grants': {'/t': level}}).encode()
        expect(here.root.request('PUT', '/v1/users/changing', body), 200)
        if number % 2:
            expect(asker.get('/t'), 403 if level == 'none' else 200)
        expect(asker.multi({'op': 'get', 'path': '/t'}), 403 if level == 'none' else 200)
        expect(asker.put('/t', 'x'), 200 if level == 'write' else 403)


def test_token_of_a_deleted_user_fails_on_every_node(nodes):
    for number in range(ROUNDS):
        here, there = nodes[number % 3], nodes[(number + 1) % 3]
        expect(here.root.request('PUT', '/v1/users/ending', b'{"grants":{"/t":"write"}}'), 201)
        token = expect(here.root.request('POST', '/v1/tokens', b'{"user":"ending"}'), 201).json['token']
        asker = there.asker(token)
        expect(asker.get('/t'), 200)
        expect(here.root.request('DELETE', '/v1/users/ending'), 204)
        expect(asker.get('/t') if number % 2 else asker.put('/t', 'x'), 401, 'unauthenticated')
        asker.close()


def test_root_token_is_valid_only_on_its_own_node(nodes):
    refused = expect(nodes[1].asker(nodes[0].root.token, 'root').get('/t'), 401, 'unauthenticated')
    assert 'node 1' in refused.json['detail']


def test_large_body_with_an_unknown_token_is_refused(nodes):
    token = expect(nodes[0].root.request('PUT', '/v1/users/large', b'{"grants":{"/t":"write"}}'), 201).json['token']
    stranger = nodes[1].asker('clw_' + '0' * 32)
    expect(stranger.put('/t', b'x' * 100000), 401)
    expect(nodes[1].asker(token).put('/t', b'x' * 60000), 200)
