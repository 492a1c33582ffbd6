# SPDX-License-Identifier: Apache-2.0
"""A refused watch of several paths names the path at fault, so that its client can go on with the others."""
import pytest

from harness.client import expect
from harness.closed import Closed
from harness.streams import Stream, watch_url

PATHS = ('/a', '/b/é +', '/c')
ALL = dict.fromkeys(PATHS, 'read')
OUTER = {'/a': 'read', '/c': 'read'}


@pytest.fixture
def node(start):
    return Closed(start('--access', 'closed'))


def client_of(node, user, grants):
    return node.user(user, grants) or node.asker()


def refusal(client, status, *paths):
    return expect(client.request('GET', watch_url(*paths)), status).json


def follow(node, client, *paths, **query):
    return Stream(node.server.port, *paths, headers={'Authorization': client.authorization} if client.token else {}, **query)


@pytest.mark.parametrize('user, status', [('reader', 403), ('anonymous', 401)])
def test_a_forbidden_path_is_named(node, user, status):
    assert refusal(client_of(node, user, OUTER), status, *PATHS)['path'] == PATHS[1]


@pytest.mark.parametrize('path', ['/a//b', '/a/', '/a/../b', '/a/\x01', '/a/\U0001f600' + 'x' * 5000], ids=range(5))
def test_an_invalid_path_is_named(api, path):
    problem = refusal(api, 400, '/a', path, '/c')
    assert (problem['type'], problem['path']) == ('/problems/bad-path', path)


def test_no_path_is_named_if_leaving_one_out_would_not_help(node):
    assert 'path' not in refusal(node.asker(), 401, *PATHS)
    node.user('anonymous', OUTER)
    assert 'path' not in refusal(node.asker('a-wrong-token'), 401, *PATHS)


def test_a_relative_path_is_not_named_as_a_znode(node):
    assert 'path' not in refusal(node.root, 400, '/a', 'b')
    assert 'path' not in refusal(client_of(node, 'anonymous', OUTER), 401, '/a', 'b')


@pytest.mark.parametrize('user, status', [('reader', 403), ('anonymous', 401)])
def test_a_stream_ends_with_the_path_whose_grant_is_withdrawn(node, user, status):
    client = client_of(node, user, ALL)
    with follow(node, client, *PATHS) as stream:
        position = stream.next().id
        node.user(user, OUTER)
        expect(node.root.put(PATHS[1], 'secret', parents=True), 201)
        problem = stream.change()
        assert (problem.kind, problem.data['status'], problem.path, stream.rest()) == ('problem', status, PATHS[1], [])
    assert refusal(client, status, *PATHS)['path'] == PATHS[1]
    with follow(node, client, *OUTER, since=position) as stream:
        assert stream.next().data['reason'] == 'access'


def test_a_stream_whose_token_is_revoked_ends_without_a_path(node):
    with follow(node, client_of(node, 'reader', ALL), *PATHS) as stream:
        assert stream.next().kind == 'bookmark'
        assert node.root.request('DELETE', '/v1/users/reader').status in (200, 204)
        expect(node.root.put('/a'), 201)
        problem = stream.change()
        assert (problem.kind, problem.data['status'], problem.path) == ('problem', 401, None)
