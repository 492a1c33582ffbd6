# SPDX-License-Identifier: Apache-2.0
"""Streams of one worker copy each other's events (api/watching/shared_reading.h). Each test puts a stream that must get
something else between two equal ones, so that it follows one of them in either order."""
import contextlib
import re

import pytest

from harness.client import expect
from harness.closed import Closed
from harness.node import Daemon
from harness.streams import Stream
from .helpers import protect

ROUNDS = 3


@pytest.fixture(scope='module')
def closed(module_path):
    server = Daemon(module_path / 'closed', '--access', 'closed').start()
    yield Closed(server)
    server.stop()


@pytest.fixture
def top(closed, request):
    path = '/' + re.sub(r'\W', '_', request.node.name)
    for name in ('', '/a', '/b', '/a/deep'):
        expect(closed.root.put(path + name, b''), 201)
    return path


@contextlib.contextmanager
def crowd(closed, usual, odd):
    """Yields the streams usual, odd, usual. Each is given as a user, its paths and the further arguments of Stream."""
    with contextlib.ExitStack() as stack:
        streams = []
        for user, paths, more in (usual, odd, usual):
            more = {**more, 'headers': {'Authorization': user.authorization, **more.get('headers', {})}}
            streams.append(stack.enter_context(Stream(closed.server.port, *paths, **more)))
            streams[-1].until_bookmark()
        yield streams


def change_all(closed, top, *names):
    expect(closed.root.multi(*({'op': 'set', 'path': top + name, 'data': 'é'} for name in names)), 200)


def paths_of(stream, count):
    return [event.path for event in stream.changes(count)]


def events_counted(closed):
    return int(re.search(r'^curlew_watch_events_sent_total (\d+)', closed.root.request('GET', '/metrics').body.decode(), re.M)[1])


def test_equal_streams_get_the_same_events_and_all_are_counted(closed, top):
    usual = closed.who_may({'/': 'read'}), [top], {'recursive': True, 'data': True}
    with crowd(closed, usual, usual) as streams:
        before = events_counted(closed)
        for _ in range(ROUNDS):
            change_all(closed, top, '/a', '/b')
            first, *others = ([(event.id, event.data) for event in stream.changes(2)] for stream in streams)
            assert others == [first, first] and [data['data'] for _, data in first] == ['é', 'é']
        assert events_counted(closed) - before == ROUNDS * 2 * len(streams)


@pytest.mark.parametrize('more', [{'data': False}, {'lines': True}, {'headers': {'Accept': '*/*'}}], ids=['values', 'lines', 'ascii'])
def test_each_stream_keeps_its_form(closed, top, more):
    user = closed.who_may({'/': 'read'})
    usual = {'data': True, 'headers': {'Accept': 'text/event-stream; charset=utf-8'}} if 'lines' in more else {'data': True}
    odd = {name: value for name, value in {'data': True, **more}.items() if value}
    with crowd(closed, (user, [f'{top}/a'], usual), (user, [f'{top}/a'], odd)) as streams:
        for _ in range(ROUNDS):
            change_all(closed, top, '/a')
            for stream, form in zip(streams, (usual, odd, usual)):
                escaped = 'headers' not in form and 'lines' not in form
                text = b''
                while b'"changed"' not in text or not text.endswith(b'\n'):
                    text += stream._reply.read1(65536)
                assert (b'event: ' in text) == ('lines' not in form)
                assert re.findall(rb'"data":"(.*?)"', text) == ([b'\\u00e9' if escaped else 'é'.encode()] if 'data' in form else [])


def test_each_stream_keeps_its_paths(closed, top):
    user = closed.who_may({'/': 'read'})
    with crowd(closed, (user, [f'{top}/a'], {}), (user, [f'{top}/b'], {})) as streams:
        for _ in range(ROUNDS):
            change_all(closed, top, '/a', '/b')
            assert [paths_of(stream, 1) for stream in streams] == [[f'{top}/a'], [f'{top}/b'], [f'{top}/a']]


def sees_less(closed, top, streams):
    """Checks that only the middle stream gets no event of /a/deep."""
    for _ in range(ROUNDS):
        change_all(closed, top, '/a/deep', '/a')
        assert paths_of(streams[1], 1) == [f'{top}/a']
        assert paths_of(streams[0], 2) == paths_of(streams[2], 2) == [f'{top}/a/deep', f'{top}/a']


def test_each_stream_keeps_its_depth(closed, top):
    user = closed.who_may({'/': 'read'})
    with crowd(closed, (user, [f'{top}/a'], {'recursive': True}), (user, [f'{top}/a'], {})) as streams:
        sees_less(closed, top, streams)


def test_each_stream_keeps_its_grants(closed, top):
    usual, odd = closed.who_may({'/': 'read', f'{top}/b/deep': 'none'}), closed.who_may({'/': 'read', f'{top}/a/deep': 'none'})
    with crowd(closed, *((user, [f'{top}/a'], {'recursive': True}) for user in (usual, odd))) as streams:
        sees_less(closed, top, streams)


def test_an_access_list_separates_users_with_the_same_grants(closed, top):
    usual, odd = (closed.user(name, {'/': 'read'}) for name in ('listed', 'unlisted'))
    expect(protect(closed.root, f'{top}/a/deep', 'sasl:listed:r'), 200)
    with crowd(closed, *((user, [f'{top}/a'], {'recursive': True}) for user in (usual, odd))) as streams:
        sees_less(closed, top, streams)


def test_a_revoked_token_gets_no_event_of_its_neighbours(closed, top):
    usual, odd = (closed.user(name, {'/': 'read'}) for name in ('staying', 'leaving'))
    with crowd(closed, *((user, [f'{top}/a'], {}) for user in (usual, odd))) as (first, revoked, last):
        expect(closed.root.request('DELETE', '/v1/users/leaving'), 204)
        change_all(closed, top, '/a')
        assert paths_of(first, 1) == paths_of(last, 1) == [f'{top}/a']
        assert [event.kind for event in revoked.rest() if event.kind != 'bookmark'] == ['problem']


def test_a_sample_is_not_shared(closed, top):
    user = closed.who_may({'/': 'read'})
    with crowd(closed, (user, [top], {'recursive': True}), (user, [top], {'recursive': True, 'sample': 1})) as (first, sampled, last):
        change_all(closed, top, '/a', '/b')
        assert paths_of(first, 2) == paths_of(last, 2) == [f'{top}/a', f'{top}/b']
        assert [event.kind for event in sampled.changes(2)] == ['changed', 'skipped']
