# SPDX-License-Identifier: Apache-2.0
"""A node that is behind, or has no majority, says nothing final from its old state: it confirms no copy, and refuses no client."""
import contextlib
import json
import time

import pytest

from harness.client import expect
from harness.cluster import ROOT_TOKEN, Cluster
from harness.node import LISTENING
from harness.streams import Stream
from harness.wait import wait_until

ROOT = {'Authorization': f'Bearer {ROOT_TOKEN}'}
BRIEFLY = {'Prefer': 'wait=1'}


@pytest.fixture(scope='module')
def trio(module_path):
    with Cluster.closed(module_path) as made:
        yield made


@contextlib.contextmanager
def third_behind(trio, write):
    """Calls write() while the third node is down, and starts that node while the others are suspended."""
    trio.stop(3)
    write()
    with trio.alone(3):
        trio[3].port = int(trio.spawn(3).wait_line(LISTENING).group(2))
        yield


def until_comment(stream):
    """Returns the kinds of the events before the next heartbeat."""
    return [event.kind for event in iter(stream.next_or_comment, None)]


def test_the_second_bookmark_needs_no_tick(trio):
    """A stream's first tick comes at a random time within five seconds, so ticks alone would take over four minutes."""
    position = expect(trio.client(1).put('/prompt'), 201).zxid
    began = time.monotonic()
    for number in range(100):
        written = expect(trio.client(1 + number % 2).put('/prompt', 'x'), 200).zxid
        with Stream(trio[3].port, '/prompt', since=position, headers=ROOT) as stream:
            assert stream.next().zxid == position
            change, bookmark = stream.until_bookmark()
            assert (change.zxid, bookmark.zxid) == (written, written)
        position = written
        assert time.monotonic() - began < 120


def test_a_node_that_has_just_lost_its_majority_sends_no_second_bookmark(trio):
    position = expect(trio.client(3).put('/alone'), 201).zxid
    with trio.alone(3):
        stream = Stream(trio[3].port, '/alone', since=position, lines=True, headers=ROOT)
        assert until_comment(stream) == ['bookmark']
    with stream:
        assert stream.next().kind == 'bookmark'


def test_the_second_bookmark_follows_the_changes_that_the_node_has_missed(trio):
    position = expect(trio.client(3).put('/missed'), 201).zxid
    with third_behind(trio, lambda: [expect(trio.client(1).put('/missed', 'x'), 200) for _ in range(20)]):
        stream = Stream(trio[3].port, '/missed', since=position, headers=ROOT)
    with stream:
        assert stream.next().zxid == position
        assert [event.kind for event in stream.until_bookmark()] == ['changed'] * 20 + ['bookmark']


def grant(trio, user, grants):
    """Sets the grants at the first node. Returns the token of a new user."""
    reply = trio.client(1).request('PUT', f'/v1/users/{user}', json.dumps({'grants': grants}).encode())
    assert reply.status in (200, 201), reply
    return reply.json.get('token')


def requests_of(client, path, headers=None):
    """Sends each kind of request that needs rights, and yields the replies."""
    yield client.get(path, headers)
    yield client.get(path, headers, consistency='local')
    yield client.put(path, 'x', headers)
    yield client.put(path, 'x' * 100000, headers)
    yield client.multi({'op': 'set', 'path': path, 'data': 'x'}, headers=headers)
    yield client.request('GET', '/v1/locks', headers=headers)


@pytest.mark.parametrize('user', ['anonymous', 'known', 'new'])
def test_a_node_that_has_missed_a_grant_does_not_refuse(trio, user):
    path = f'/granted-{user}'
    tokens = [grant(trio, user, {}) if user == 'known' else None]
    expect(trio.client(3).put(path), 201)
    with third_behind(trio, lambda: tokens.append(grant(trio, user, {path: 'write'}))):
        token = None if user == 'anonymous' else tokens[0] or tokens[1]
        for reply in requests_of(trio.client(3, token=token), path, BRIEFLY):
            assert expect(reply, 503).json['retryable']
        with pytest.raises(ConnectionError):  # an EventSource retries only if there is no reply
            Stream(trio[3].port, path, headers={**BRIEFLY, **trio.client(3, token=token).credential})
    for reply in requests_of(trio.client(3, token=token), path):
        expect(reply, 200)
    expect(trio.client(3, token=token).get('/'), 401 if token is None else 403)
    expect(trio.client(3, token=token).put('/', 'x' * 100000), 401)


def test_a_grant_to_anonymous_applies_on_every_node_immediately(trio):
    for number in range(30):
        expect(trio.client(1).put(f'/public{number}'), 201)
        grant(trio, 'anonymous', {f'/public{number}': 'read'})
        expect(trio.client(2 + number % 2, token=None).get(f'/public{number}'), 200)


def test_an_operator_without_a_token_learns_so_during_an_outage(trio):
    trio.client(3).request('DELETE', '/v1/users/anonymous')
    with trio.alone(3):
        expect(trio.client(3, token=None).request('GET', '/v1/cluster'), 401)


def test_an_access_list_refuses_a_local_read_only_while_the_node_is_up_to_date(trio):
    client = trio.client(3, token=grant(trio, 'listed', {'/listed': 'read'}))
    expect(trio.client(3).put('/listed'), 201)
    expect(trio.client(3).request('PUT', '/v1/acl/listed', b'{"acl":["world:anyone:w"]}'), 200)
    wait_until(lambda: client.get('/listed', consistency='local').status == 403, what='the refusal')
    with trio.alone(3):
        wait_until(lambda: client.get('/listed', consistency='local').slug == 'behind', what='the doubt')


def test_rights_that_a_connection_has_cached_end_in_no_refusal(trio):
    """These requests pass the first check, and find the change only in the state that they read."""
    token = grant(trio, 'cached', {'/cached': 'write'})
    clients = [trio.client(3, token=token) for _ in range(3)]
    entry = int(expect(clients[0].request('POST', '/v1/locks/cached?ttl=1h', b''), 200).body)
    position = [expect(client.get('/cached'), 200).zxid for client in clients][-1]
    grant(trio, 'cached', {})
    expect(trio.client(3).get('/'), 200)
    with trio.alone(3):
        expect(clients[0].request('PUT', f'/v1/locks/cached?token={entry}', b'', BRIEFLY), 503)
        expect(clients[1].get('/cached', BRIEFLY, consistency='local'), 503)
        stream = clients[2].request('GET', f'/v1/watch/cached?since={position}', check=False)
        assert stream.status == 200 and b'event:' not in stream.body


def test_a_current_node_ends_the_stream_of_a_refused_user_with_a_problem(trio):
    token = grant(trio, 'ended', {'/ended': 'read'})
    with Stream(trio[3].port, '/ended', headers=trio.client(3, token=token).credential) as stream:
        assert stream.next().kind == 'bookmark'
        grant(trio, 'ended', {})
        assert (stream.change().data['status'], stream.rest()) == (403, [])
