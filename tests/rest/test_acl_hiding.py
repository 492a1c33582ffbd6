# SPDX-License-Identifier: Apache-2.0
"""One rule decides what an access list hides: in trees, lists, streams and all histories, also after the list has
changed or its znode is deleted."""
import concurrent.futures
import json

import pytest

from harness.client import Client, expect
from harness.closed import Closed
from harness.node import Daemon
from harness.sessions import Session
from harness.streams import Stream
from harness.wait import wait_until
from .helpers import pages, protect

PRIVATE, OPEN = 'sasl:alice:cdrwa', 'world:anyone:cdrwa'


class Shared:
    """A node on which Alice and Bob may write everywhere."""

    def __init__(self, server):
        self.server = server
        self.closed = Closed(server)
        self.alice, self.bob = (self.closed.user(name, {'/': 'write'}) for name in ('alice', 'bob'))

    def stream(self, path, **query):
        return Stream(self.server.port, path, headers={'Authorization': self.bob.authorization}, data=True, **query)

    def has_a_poll(self):
        return b'curlew_watchers{kind="long_poll"} 1' in self.closed.root.request('GET', '/metrics').body

    def restart_from_checkpoint(self):
        expect(self.closed.root.request('GET', '/v1/snapshot', check=False), 200)
        self.server.stop()
        self.closed = Closed(self.server.start())
        self.alice, self.bob = (self.closed.asker(user.token) for user in (self.alice, self.bob))

    def past(self, top, since):
        """Returns all that Bob can read about the past of a subtree, as text."""
        urls = [f'/v1/history{top}', f'/v1/history{top}?summary', f'/v1/history{top}?at={self.bob.get("/").zxid}']
        texts = [self.bob.request('GET', url).body.decode() for url in urls]
        texts.append(self.bob.request('POST', f'/v1/history{top}?at={since}&inexact&dry').body.decode())
        for query in ({'since': since}, {'since': '1h'}):
            with self.stream(top, recursive=True, **query) as stream:
                events = stream.until_bookmark()
                if events[0].kind != 'reset':
                    events += stream.until_bookmark()
                texts.append(repr(events))
        return '\n'.join(texts)


@pytest.fixture(scope='module')
def shared(module_path):
    server = Daemon(module_path / 'shared', '--access', 'closed').start()
    yield Shared(server)
    server.stop()


@pytest.fixture
def top(shared, request):
    path = '/' + request.node.name.replace('[', '-').rstrip(']')
    expect(shared.alice.put(path), 201)
    return path


def create(path, data='', acl=PRIVATE):
    return {'op': 'create', 'path': path, 'data': data, 'acl': [acl]}


def kinds(events):
    return [(event.kind, event.data.get('reason') or event.data.get('data')) for event in events]


def copy_after_reset(stream):
    assert kinds([stream.change()]) == [('reset', 'access')]
    return {event.path: event.data['data'] for event in stream.until_bookmark()[:-1]}


# ---- Names below a private znode -----------------------------------------------------------------

def test_no_listing_shows_what_is_below_a_private_znode(shared, top):
    alice, bob = shared.alice, shared.bob
    since = alice.multi(create(f'{top}/v'), create(f'{top}/z', acl=OPEN)).zxid
    expect(alice.put(f'{top}/v/hush/deep', 'hush', parents=True), 201)
    for kind in ('locks', 'groups'):
        expect(alice.request('POST', f'/v1/{kind}{top}/v/hush/{kind}?ttl=1h', b'hush'), 200)
    session = Session(alice, 60000)
    expect(session.ephemeral(f'{top}/v/hush/ephemeral'), 201)
    expect(shared.closed.root.request('PUT', f'/v1/quotas{top}/v/hush', b'{"max_nodes":99}'), 201)
    tree = f'/v1/znodes{top}?view=tree'
    for url in (tree, f'{tree}&contains=hush', f'{tree}&match=h*', '/v1/locks', '/v1/groups', '/v1/quotas', f'/v1/sessions/{session.id}',
                f'/v1/history{top}', f'/v1/history{top}/v', f'/v1/history{top}?summary'):
        assert [b'hush' in expect(user.request('GET', url), 200).body for user in (alice, bob)] == [True, False], url
    lines = bob.request('GET', f'{tree}&detail=data', headers={'Accept': 'application/x-ndjson'}, check=False).body.splitlines()
    assert [(line['path'], 'denied' in line) for line in map(json.loads, lines)] == [(top, False), (f'{top}/v', True), (f'{top}/z', False)]
    assert 'hush' not in shared.past(top, since)


def test_a_cursor_does_not_lead_below_a_private_znode(shared, top):
    expect(shared.alice.multi(*(create(top + rest, acl=OPEN) for rest in ('/v', '/v/a', '/v/a/x', '/v/b', '/z'))), 200)
    cursors = [page['next'] for page in pages(shared.bob, top, view='tree', limit=1) if 'next' in page]
    expect(protect(shared.alice, f'{top}/v', PRIVATE), 200)
    for cursor in cursors[1:]:
        assert [node['path'] for node in shared.bob.get(top, view='tree', cursor=cursor).json['nodes']] == [f'{top}/z']


def test_a_known_path_below_a_private_znode_stays_usable(shared, top):
    since = shared.alice.multi(create(f'{top}/v'), create(f'{top}/v/app', acl=OPEN)).zxid
    expect(shared.bob.put(f'{top}/v/app/key', 'mine'), 201)
    assert len(shared.bob.get(f'{top}/v/app', view='tree').json['nodes']) == 2
    assert shared.past(f'{top}/v/app', since).count('mine') == 3  # the summary and both streams
    expect(shared.alice.request('POST', f'/v1/locks{top}/v/app/job?ttl=1h', b''), 200)
    granted = shared.closed.who_may({f'{top}/v/app': 'read'})
    assert [lock['path'] for lock in granted.request('GET', '/v1/locks').json['locks']] == [f'{top}/v/app/job']


# ---- The past ------------------------------------------------------------------------------------

def closed_then_deleted(shared, top):
    expect(shared.alice.put(f'{top}/pw', 'hush'), 201)
    expect(protect(shared.alice, f'{top}/pw', PRIVATE), 200)
    expect(shared.bob.delete(f'{top}/pw'), 204)


def replaced_closed_then_deleted(shared, top):
    expect(shared.alice.put(f'{top}/pw', 'hush'), 201)
    expect(shared.alice.put(f'{top}/pw', 'other'), 200)
    expect(protect(shared.alice, f'{top}/pw', PRIVATE), 200)
    expect(shared.bob.delete(f'{top}/pw'), 204)
    expect(shared.bob.put(f'{top}/pw', 'placeholder'), 201)


def closed_replaced_then_opened(shared, top):
    expect(shared.alice.put(f'{top}/pw', 'hush'), 201)
    expect(protect(shared.alice, f'{top}/pw', PRIVATE), 200)
    expect(shared.alice.put(f'{top}/pw', 'public'), 200)
    expect(protect(shared.alice, f'{top}/pw', OPEN), 200)


def below_a_deleted_ancestor(shared, top):
    expect(shared.alice.multi(create(f'{top}/v')), 200)
    expect(shared.alice.put(f'{top}/v/a/hush', 'hush', parents=True), 201)
    expect(shared.alice.delete(f'{top}/v', recursive=True), 204)


def below_an_opened_ancestor(shared, top):
    expect(shared.alice.multi(create(f'{top}/v')), 200)
    expect(shared.alice.put(f'{top}/v/a/hush', 'hush', parents=True), 201)
    expect(shared.alice.delete(f'{top}/v/a', recursive=True), 204)
    expect(protect(shared.alice, f'{top}/v', OPEN), 200)


def after_more_lists_than_fit(shared, top):
    closed_replaced_then_opened(shared, top)
    for i in range(12):
        expect(protect(shared.alice, f'{top}/pw', OPEN, f'digest:{"n" * 400}:{i}:r'), 200)


STORIES = [closed_then_deleted, replaced_closed_then_deleted, closed_replaced_then_opened, below_a_deleted_ancestor,
           after_more_lists_than_fit, below_an_opened_ancestor]


def assert_kept_secret(shared, top, since):
    assert 'hush' not in shared.past(top, since)
    assert b'hush' not in shared.bob.get(f'{top}/pw', at=since + 1).body
    assert b'hush' in shared.closed.root.request('GET', f'/v1/history{top}?summary').body


@pytest.mark.parametrize('story', STORIES)
def test_the_past_stays_hidden(shared, top, story):
    since = shared.bob.get(top).zxid
    story(shared, top)
    assert_kept_secret(shared, top, since)


def test_the_past_stays_hidden_after_a_restart(start):
    shared = Shared(start('--access', 'closed'))
    expect(shared.closed.root.request('PUT', '/v1/history/1'), 201)
    begun = []
    for i, story in enumerate(STORIES):
        begun.append(shared.alice.put(f'/{i}').zxid)
        story(shared, f'/{i}')
    shared.restart_from_checkpoint()
    for i, since in enumerate(begun):
        assert_kept_secret(shared, f'/{i}', since)


# ---- The copy of a stream ------------------------------------------------------------------------

def test_a_stream_is_reset_when_a_list_hides_or_reveals_a_znode(shared, top):
    alice, late, pause = shared.alice, f'{top}/late', f'{top}/pause'
    expect(alice.multi(create(late, 'late'), create(f'{late}/child', 'child', OPEN), create(pause, '1', OPEN)), 200)
    with shared.stream(top, recursive=True, initial=True) as stream:
        stream.until_bookmark()
        expect(protect(alice, late, OPEN), 200)
        assert copy_after_reset(stream) == {top: '', late: 'late', f'{late}/child': 'child', pause: '1'}
        expect(protect(alice, late, PRIVATE), 200)
        assert copy_after_reset(stream) == {top: '', pause: '1'}
        expect(alice.multi({'op': 'set_acl', 'path': pause, 'acl': [PRIVATE]}, {'op': 'set', 'path': pause, 'data': '2'},
                           {'op': 'set_acl', 'path': pause, 'acl': [OPEN]}), 200)
        assert copy_after_reset(stream) == {top: '', pause: '2'}


def test_a_stream_of_an_open_node_is_reset_too(start):
    node = start()
    api = Client(node.port)
    api.put('/a', 'value')
    with Stream(node.port, '/a', initial=True, data=True) as stream:
        stream.until_bookmark()
        expect(protect(api, '/a', 'world:anyone:a'), 200)
        assert copy_after_reset(stream) == {}
        expect(protect(api, '/a', OPEN), 200)
        assert copy_after_reset(stream) == {'/a': 'value'}


def test_changes_that_leave_the_copy_right_cause_no_reset(shared, top):
    alice = shared.alice
    with shared.stream(top, recursive=True, initial=True) as stream:
        since = stream.until_bookmark()[-1].zxid
        expect(protect(alice, top, 'sasl:bob:r', PRIVATE), 200)
        expect(alice.multi(create(f'{top}/v'), create(f'{top}/v/a', acl=OPEN), create(f'{top}/w')), 200)
        expect(protect(alice, f'{top}/v/a', PRIVATE), 200)
        expect(protect(alice, f'{top}/w', PRIVATE, 'sasl:carol:r'), 200)
        expect(alice.put(f'{top}/w/b'), 201)
        expect(alice.delete(f'{top}/w', recursive=True), 204)
        expect(alice.put(top, 'next'), 200)
        assert kinds([stream.change()]) == [('changed', 'next')]
    with shared.stream(top, recursive=True, since=since) as stream:
        assert kinds([stream.change()]) == [('changed', 'next')]


def test_a_resumed_stream_is_reset_if_a_private_znode_has_replaced_one_of_its_copy(shared, top):
    since = shared.alice.put(f'{top}/a', 'public').zxid
    expect(shared.alice.delete(f'{top}/a'), 204)
    expect(shared.alice.multi(create(f'{top}/a')), 200)
    with shared.stream(top, recursive=True, since=since) as stream:
        assert copy_after_reset(stream) == {top: ''}


def test_a_resumed_stream_names_a_replaced_subtree_as_denied_until_its_reset(shared, top):
    alice = shared.alice
    since = alice.multi(create(f'{top}/a', acl=OPEN), create(f'{top}/a/b')).zxid
    expect(protect(alice, f'{top}/a/b', OPEN), 200)
    expect(alice.put(top, 'next'), 200)
    expect(alice.delete(f'{top}/a', recursive=True), 204)
    expect(alice.multi(create(f'{top}/a')), 200)
    with shared.stream(top, recursive=True, since=since) as stream:
        assert stream.next().data['denied'] == [f'{top}/a']
        assert kinds([stream.change()]) == [('changed', 'next')]
        assert copy_after_reset(stream) == {top: 'next'}


def test_a_stream_that_resumes_after_a_restart_is_reset_only_if_a_list_was_set(start):
    shared = Shared(start('--access', 'closed'))
    alice = shared.alice
    since = alice.multi(*(create(path, acl=OPEN) for path in ('/opened', '/deleted', '/deleted/a', '/quiet')), create('/opened/a')).zxid
    expect(protect(alice, '/opened/a', OPEN), 200)
    expect(protect(alice, '/deleted/a', PRIVATE), 200)
    expect(alice.delete('/deleted/a'), 204)
    expect(alice.put('/quiet', 'next'), 200)
    shared.restart_from_checkpoint()
    for path, copy in (('/opened', {'/opened': '', '/opened/a': ''}), ('/deleted', {'/deleted': ''})):
        with shared.stream(path, recursive=True, since=since) as stream:
            assert copy_after_reset(stream) == copy
    with shared.stream('/quiet', recursive=True, since=since) as stream:
        assert kinds([stream.change()]) == [('changed', 'next')]


@pytest.mark.parametrize('waiting', [False, True])
def test_the_poll_of_a_group_ends_when_a_list_hides_a_member(shared, top, waiting):
    expect(shared.alice.request('POST', f'/v1/groups{top}/web?ttl=1h', b'a:80'), 200)
    url = f'/v1/groups{top}/web?wait={"60s" if waiting else "0s"}&since={shared.bob.get(top).zxid}'
    with concurrent.futures.ThreadPoolExecutor() as pool:
        if waiting:
            poll = pool.submit(shared.bob.request, 'GET', url)
            wait_until(shared.has_a_poll, what='the poll')
        expect(protect(shared.alice, f'{top}/web/member-0000000000', PRIVATE), 200)
        assert expect(poll.result() if waiting else shared.bob.request('GET', url), 200).json['members'] == []
