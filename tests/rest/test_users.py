# SPDX-License-Identifier: Apache-2.0
"""Creating, changing and deleting users and tokens, and the effect on connected clients."""
import json
import threading

import pytest

from harness.client import Wire, expect
from harness.closed import Closed
from harness.lock_entries import LockEntry
from harness.node import Daemon
from harness.sessions import Session, session_in_time
from harness.streams import Stream
from harness.wait import wait_until

CHOSEN = 'a-text.of~our+own/that=is_long-enough-0123456789'.replace('_', '.')


@pytest.fixture(scope='module')
def closed(module_path):
    server = Daemon(module_path / 'closed', '--access', 'closed').start()
    made = Closed(server)
    for path in ('/t', '/t/a', '/t/secret', '/t/secret/deep', '/t/z'):
        expect(made.root.put(path, path), 201)
    yield made
    server.stop()
    made.check_log()


# ---- Users -------------------------------------------------------------------------------------------

def test_a_user_is_made_changed_and_deleted(closed):
    web = closed.user('web', {'/t': 'write'})
    expect(web.put('/t/web', 'x'), 201)
    closed.user('web', {'/t': 'read'})
    refused = expect(web.put('/t/web', 'y'), 403, 'no-auth').json
    assert (refused['user'], refused['has'], refused['needs']) == ('web', 'read', 'write')
    assert refused['detail'] == 'web may read /t/web but not write it (grant on /t)'
    assert expect(web.get('/t/web'), 200).json['data'] == 'x'
    expect(closed.root.request('DELETE', '/v1/users/web'), 204)
    expect(web.get('/t/web'), 401, 'unauthenticated')
    again = closed.user('web', {'/t': 'read'})  # a different user with the same name
    expect(again.get('/t/web'), 200)
    expect(web.get('/t/web'), 401)


def test_changes_of_users_obey_preconditions(closed):
    url = '/v1/users/conditional'
    etag = expect(closed.root.request('PUT', url, b'{}', {'If-None-Match': '*'}), 201).etag
    expect(closed.root.request('PUT', url, b'{}', {'If-None-Match': '*'}), 412, 'precondition-failed')
    assert expect(closed.root.request('GET', url), 200).etag == etag
    expect(closed.root.request('GET', url, headers={'If-None-Match': etag}), 304)
    newer = expect(closed.root.request('PUT', url, b'{"grants":{"/t":"read"}}', {'If-Match': etag}), 200).etag
    expect(closed.root.request('PUT', url, b'{}', {'If-Match': etag}), 412)
    expect(closed.root.request('DELETE', url, headers={'If-Match': etag}), 412)
    expect(closed.root.request('DELETE', url, headers={'If-Match': newer}), 204)
    expect(closed.root.request('DELETE', url), 404, 'not-found')


@pytest.mark.parametrize('name, body', [
    ('Web', {}), ('root', {}), ('a' * 65, {}), ('x', {'grants': {'/a': 'all'}}), ('x', {'grants': {'a': 'read'}}),
    ('x', {'grants': {'/a/': 'read'}}), ('x', {'grants': ['/a']}), ('x', {'grants': {'/a': 1}}), ('x', {'grant': {}}),
    ('x', {'token': 'short'}), ('x', {'token': 'a' * 40}), ('x', {'token': 'ä' * 20}),
    ('x', {'grants': {f'/{i}': 'read' for i in range(65)}}), ('anonymous', {'token': CHOSEN})])
def test_an_invalid_user_is_refused(closed, name, body):
    reply = closed.root.request('PUT', f'/v1/users/{name}', json.dumps(body).encode())
    assert reply.status == 400 and reply.json['outcome'] == 'not_applied', reply
    expect(closed.root.request('GET', f'/v1/users/{name}'), 404)


def test_users_are_listed_in_pages(closed):
    names = [f'page{i}' for i in range(5)]
    for name in names:
        closed.user(name, {})
    seen, url = [], '/v1/users?limit=2'
    while url:
        page = expect(closed.root.request('GET', url), 200).json
        seen += [user['user'] for user in page['users']]
        url = f'/v1/users?limit=2&cursor={page["next"]}' if 'next' in page else None
    assert seen == sorted(seen) and set(names) <= set(seen)


def test_clients_without_a_token_get_the_grants_of_anonymous(closed):
    stranger = closed.asker()
    expect(stranger.get('/t/a'), 401)
    closed.user('anonymous', {'/t/a': 'read'})
    expect(stranger.get('/t/a'), 200)
    expect(stranger.put('/t/a'), 401)
    expect(stranger.get('/t/z'), 401)
    expect(closed.root.request('DELETE', '/v1/users/anonymous'), 204)
    expect(stranger.get('/t/a'), 401)


# ---- Tokens ------------------------------------------------------------------------------------------

def test_a_non_admin_creates_only_weaker_tokens_that_expire(closed):
    maker = closed.user('maker', {'/t': 'write'})
    expect(maker.request('POST', '/v1/tokens', b'{}'), 400, 'bad-json')
    made = closed.token(maker, ttl_ms=60000, label='build', grants={'/t/a': 'read', '/': 'admin'})
    weaker = closed.asker(made['token'], 'maker')
    expect(weaker.get('/t/a'), 200)
    expect(weaker.put('/t/a'), 403)
    expect(weaker.request('GET', '/v1/users'), 403)
    expect(weaker.request('POST', '/v1/tokens', b'{"ttl_ms":1000}'), 403, 'no-auth')
    expect(maker.request('POST', '/v1/tokens', b'{"ttl_ms":1000,"user":"root"}'), 403, 'no-auth')
    listed = {token['id']: token for token in expect(maker.request('GET', '/v1/tokens'), 200).json['tokens']}
    assert listed[made['id']]['label'] == 'build' and listed[made['id']]['expires'] == made['expires']
    own = next(iter(listed))
    expect(maker.request('DELETE', f'/v1/tokens/{own}'), 204)  # also deletes the tokens that it has created
    for asker in (maker, weaker):
        expect(asker.get('/t/a'), 401, 'unauthenticated')


def test_a_token_expires(closed):
    maker = closed.user('brief', {'/t': 'read'})
    brief = closed.asker(closed.token(maker, ttl_ms=100)['token'])
    wait_until(lambda: brief.get('/t/a').status == 401, what='the end of the token')
    expect(maker.get('/t/a'), 200)


def test_setting_a_chosen_token_is_idempotent(closed):
    body = json.dumps({'grants': {'/t': 'read'}, 'token': CHOSEN}).encode()
    for status in (201, 200, 200):
        assert 'token' not in expect(closed.root.request('PUT', '/v1/users/chosen', body), status).json
    expect(closed.asker(CHOSEN, 'chosen').get('/t/a'), 200)
    expect(closed.asker(CHOSEN, 'web').get('/t/a'), 401)
    again = json.dumps({'user': 'chosen', 'token': CHOSEN}).encode()
    assert len(expect(closed.root.request('GET', '/v1/tokens?user=chosen'), 200).json['tokens']) == 1
    expect(closed.root.request('POST', '/v1/tokens', again), 200)
    closed.user('other', {})
    taken = json.dumps({'user': 'other', 'token': CHOSEN}).encode()
    assert closed.root.request('POST', '/v1/tokens', taken).status == 409


def test_an_existing_token_is_returned_with_its_actual_grants(closed):
    """The reply must not echo the request: a client that asks for fewer rights must see that the token has more."""
    closed.user('repeated', {'/t': 'write'})
    for status, grants in ((201, {'/t': 'write'}), (200, {'/t': 'read'})):
        body = json.dumps({'user': 'repeated', 'token': CHOSEN[::-1], 'grants': grants, 'label': str(status)}).encode()
        told = expect(closed.root.request('POST', '/v1/tokens', body), status).json
        assert (told['grants'], told['label']) == ({'/t': 'write'}, '201')


def test_secrets_take_no_idempotency_key(closed):
    key = {'Idempotency-Key': 'k'}
    expect(closed.root.request('PUT', '/v1/users/keyed', b'{}', key), 400, 'bad-header')
    expect(closed.root.request('POST', '/v1/tokens', b'{"user":"web"}', key), 400, 'bad-header')


def test_whoami_reports_the_user_and_its_rights(closed):
    asker = closed.user('who', {'/t': 'read', '/t/secret': 'none'})
    told = expect(asker.request('GET', '/v1/whoami?path=/t/secret/deep'), 200).json
    assert (told['user'], told['access'], told['may'], told['because']) == ('who', 'closed', 'none', '/t/secret')
    other = expect(closed.root.request('GET', '/v1/whoami?user=who&path=/t/a'), 200).json
    assert (other['user'], other['may'], other['because'], other['token']) == ('who', 'read', '/t', None)
    expect(asker.request('GET', '/v1/whoami?user=web'), 403, 'no-auth')
    assert expect(closed.asker().request('GET', '/v1/whoami'), 200).json['grants'] == {}


# ---- Requests ----------------------------------------------------------------------------------------

def test_listings_mark_denied_znodes(closed):
    reader = closed.user('reader', {'/t': 'read', '/t/secret': 'none', '/t/secret/deep': 'read'})
    denied = {'path': '/t/secret', 'denied': True}
    children = expect(reader.get('/t', view='children', detail='data'), 200).json
    assert 'secret' in children['children'] and denied in children['nodes']
    tree = expect(reader.get('/t', view='tree'), 200).json['nodes']
    assert denied in tree and not any(node['path'].startswith('/t/secret/') for node in tree)
    pages, cursor = [], None
    while len(pages) < 20:
        more = {'cursor': cursor} if cursor else {}
        page = expect(reader.get('/t', view='tree', detail='data', limit=1, **more), 200).json
        pages += page['nodes']
        cursor = page.get('next')
        if cursor is None:
            break
    lines = reader.request('GET', '/v1/znodes/t?view=tree&detail=data', headers={'Accept': 'application/x-ndjson'},
                           check=False).body.splitlines()
    assert [json.loads(line) for line in lines] == pages
    assert [node['path'] for node in pages] == [node['path'] for node in tree]
    expect(reader.get('/t/secret'), 403)
    expect(reader.get('/t/secret/deep'), 200)
    expect(reader.get('/t/secret/nothing'), 403)  # the reply does not reveal whether it exists


def test_a_multi_is_refused_as_a_whole(closed):
    asker = closed.user('multi', {'/t': 'write', '/t/secret': 'read'})
    refused = expect(asker.multi({'op': 'set', 'path': '/t/a', 'data': 'changed'},
                                 {'op': 'set', 'path': '/t/secret', 'data': 'changed'},
                                 {'op': 'delete', 'path': '/t/none'}), 403, 'no-auth').json
    assert refused['failed_op'] == 1 and refused['path'] == '/t/secret'
    assert [result['code'] for result in refused['results']] == ['OK', 'NOAUTH', 'RUNTIMEINCONSISTENCY']
    assert closed.root.data('/t/a') == b'/t/a'
    expect(asker.multi({'op': 'get', 'path': '/t/a'}, {'op': 'get', 'path': '/hidden'}), 403, 'no-auth')


def test_recursive_delete_needs_write_access_to_the_whole_subtree(closed):
    for path in ('/t/tree', '/t/tree/kept'):
        expect(closed.root.put(path), 201)
    asker = closed.user('sweeper', {'/t': 'write', '/t/tree/kept': 'read'})
    refused = expect(asker.delete('/t/tree', recursive=True), 403, 'no-auth').json
    assert refused['detail'] == 'sweeper may not write everything below /t/tree ("read" is granted on /t/tree/kept)'
    closed.user('sweeper', {'/t': 'write'})
    expect(asker.delete('/t/tree', recursive=True), 204)


def test_each_parent_that_is_made_needs_write(closed):
    asker = closed.user('deep', {'/p/q': 'write'})
    expect(asker.put('/p/q/r', parents=True), 403, 'no-auth')
    expect(closed.root.put('/p'), 201)
    expect(asker.put('/p/q/r', parents=True), 201)


def test_a_refusal_names_the_parent_that_the_user_may_not_create(closed):
    asker = closed.user('deeper', {'/x/y/z': 'write'})

    def details():
        replies = (asker.put('/x/y/z/a', parents=True), asker.multi({'op': 'create', 'path': '/x/y/z/a', 'parents': True}),
                   asker.request('POST', '/v1/locks/x/y/z/a?ttl=1h', b'me'), asker.request('POST', '/v1/groups/x/y/z/a?ttl=1h', b'me'))
        return [expect(reply, 403, 'no-auth').json['detail'] for reply in replies]

    assert all('the parent /x/y does not exist' in detail for detail in details()), details()
    expect(closed.root.multi({'op': 'create', 'path': '/x/y', 'parents': True, 'acl': ['world:anyone:r']}), 200)
    assert all('access list' in detail for detail in details()), details()


def test_an_unauthenticated_request_is_refused_before_its_body(closed):
    with Wire(closed.server.port, b'PUT /v1/znodes/t HTTP/1.1\r\nHost: a\r\nContent-Length: 900000\r\n'
                                  b'Expect: 100-continue\r\n\r\n') as wire:
        assert wire.response().status == 401


def test_two_authorization_headers_are_refused(closed):
    with Wire(closed.server.port, b'GET /v1/whoami HTTP/1.1\r\nHost: a\r\nAuthorization: Bearer a\r\n'
                                  b'Authorization: Bearer b\r\n\r\n') as wire:
        expect(wire.response(), 400, 'bad-header')


def test_each_request_on_a_connection_is_authenticated_separately(closed):
    asker = closed.asker()
    reader = closed.user('keeper', {'/t': 'read'})
    for headers, status in (({}, 401), ({'Authorization': reader.authorization}, 200), ({}, 401),
                            ({'Authorization': closed.root.authorization}, 200)):
        expect(asker.get('/t/a', headers), status)


def test_idempotency_keys_are_separate_for_each_user(closed):
    """A user who guesses another user's key neither sees that user's result nor blocks the key."""
    key = {'Idempotency-Key': 'mine'}
    first, second = closed.user('first', {'/t': 'write'}), closed.user('second', {'/t': 'write'})
    expect(first.put('/t/key', 'x', key), 201)
    assert 'Idempotency-Replayed' in expect(first.put('/t/key', 'x', key), 201).headers
    assert 'Idempotency-Replayed' not in expect(second.put('/t/key', 'x', key), 200).headers
    assert 'Idempotency-Replayed' in expect(first.put('/t/key', 'x', key), 201).headers
    expect(first.put('/t/key', 'y', key), 422, 'key-reused')


def test_a_user_that_lost_its_grant_cannot_resume_its_lock(closed):
    """This holds even on a connection on which the user was accepted before."""
    locker, key = closed.user('locker', {'/t': 'write'}), {'Idempotency-Key': 'back'}
    with LockEntry(closed.server.port, '/v1/locks/t/back', headers={'Authorization': locker.authorization, **key}) as place:
        place.token()
        expect(locker.get('/t'), 200)
        closed.user('locker', {'/other': 'write'})
        expect(locker.request('POST', '/v1/locks/t/back', b'me', key), 403, 'no-auth')


def test_a_lock_whose_connection_the_node_cuts_stays_held(closed):
    """The holder's job may not have noticed the cut. The same user continues with a new access token."""
    holder, url = closed.user('cut', {'/t': 'write'}), '/v1/locks/t/cut'
    old = expect(holder.request('GET', '/v1/tokens'), 200).json['tokens'][0]['id']
    rotated = closed.asker(closed.token(closed.root, user='cut')['token'])

    def take(asker, **headers):
        return LockEntry(closed.server.port, url, query='timeout=10m', headers={'Authorization': asker.authorization, **headers})
    with take(holder) as place, take(closed.root) as waiting:
        token = place.token()
        expect(rotated.request('DELETE', f'/v1/tokens/{old}'), 204)
        assert place.end() == 'cut' and waiting.waits(0.5)
        assert [held['token'] for held in closed.root.request('GET', url).json['held']] == [token]
        expect(rotated.request('DELETE', f'{url}?token={token}'), 204)
        assert waiting.token() > token


def test_a_session_survives_token_rotation(closed):
    holder = closed.user('holder', {'/t': 'write'})
    opened = expect(holder.request('POST', '/v1/sessions', b'{"timeout_ms":60000}'), 201).json
    session = {'Curlew-Session': opened['credential']}
    expect(holder.post('/t/lock', headers=session, ephemeral=True), 201)
    old = expect(holder.request('GET', '/v1/tokens'), 200).json['tokens'][0]['id']
    rotated = closed.asker(closed.token(closed.root, user='holder')['token'])
    expect(rotated.request('DELETE', f'/v1/tokens/{old}'), 204)
    expect(holder.request('PUT', f'/v1/sessions/{opened["id"]}', headers=session), 401)
    expect(rotated.request('PUT', f'/v1/sessions/{opened["id"]}', headers=session), 200)
    expect(rotated.request('DELETE', f'/v1/sessions/{opened["id"]}', headers=session), 204)


# ---- Connected clients ---------------------------------------------------------------------------

@pytest.mark.deep
def test_a_user_cannot_keep_the_session_of_another_user_alive(closed):
    """Otherwise a user with a stolen credential could hold the lock of a dead client for ever."""
    owner, thief = closed.who_may({'/t': 'write'}), closed.user('thief', {'/t': 'write'})
    session, _ = session_in_time(owner, 1000, lambda session: expect(session.ephemeral('/t/held'), 201))

    def has_ended():
        for method, url in (('PUT', session.url), ('GET', '/v1/znodes/t')):
            assert thief.request(method, url, b'', session.headers).slug in ('session-denied', 'session-expired')
        return owner.get('/t/held').status == 404

    wait_until(has_ended)


@pytest.mark.deep
@pytest.mark.parametrize('method, url', [('GET', '/livez'), ('GET', '/v1/locks/t/'), ('POST', '/v1/locks/t/?ttl=1s')])
def test_a_deleted_user_cannot_keep_its_session_alive(closed, method, url):
    """The user tries a connection on which it was accepted before, and requests that are answered without reading
    the state."""
    gone = closed.user(f'gone{len(url)}', {'/t': 'write'})
    wire = Wire(closed.server.port)

    def ask(method, url, body=b'', **headers):
        lines = ''.join(f'{name.replace("_", "-")}: {value}\r\n' for name, value in
                        {'Authorization': gone.authorization, 'Content-Length': len(body), **headers}.items())
        wire.send(f'{method} {url} HTTP/1.1\r\nHost: localhost\r\n{lines}\r\n'.encode() + body)
        return wire.response(method)

    session = json.loads(ask('POST', '/v1/sessions', b'{"timeout_ms":2000}').body)
    held = {'Curlew_Session': session['credential']}
    assert ask('POST', '/v1/znodes/t/mine?ephemeral', **held).status == 201
    expect(closed.root.request('DELETE', f'/v1/users/gone{len(url)}'), 204)
    wait_until(lambda: ask(method, url, **held).status and closed.root.get('/t/mine').status == 404)


@pytest.mark.deep
def test_a_lock_cannot_be_renewed_through_another_path(tmp_path):
    """A lock token is a small number that is easy to guess. Otherwise any user with some write access could hold the
    locks of dead clients for ever."""
    server = Daemon(tmp_path / 'data', '--access', 'closed').start()
    closed = Closed(server)
    owner, other = closed.user('owner', {'/a': 'write'}), closed.user('other', {'/b': 'write'})
    with LockEntry(server.port, '/v1/locks/a/line', query='timeout=5s', headers={'Authorization': owner.authorization}) as place:
        token = place.token()
        server.kill()
    server.start()
    owner, other = closed.asker(owner.token), closed.asker(other.token)
    assert expect(owner.request('GET', '/v1/locks/a/line'), 200).json['held']

    def has_ended():
        expect(other.request('PUT', f'/v1/locks/b/line?token={token}', b''), 412, 'lock-lost')
        return not expect(owner.request('GET', '/v1/locks/a/line'), 200).json['held']

    wait_until(has_ended)
    server.stop()


def test_grants_are_checked_again_after_a_session_renewal(closed):
    """The request first renews the session, which looks up the user. That must not skip the check of the user's
    current grants."""
    asker = closed.user('lowered', {'/t': 'write'})
    session = expect(asker.request('POST', '/v1/sessions', b'{"timeout_ms":60000}'), 201).json
    held = {'Curlew-Session': session['credential']}
    for grants, status in (({'/t': 'write'}, 200), ({'/t': 'write', '/t/a': 'none'}, 403), ({}, 403), ({'/t': 'read'}, 200)):
        closed.user('lowered', grants)
        expect(asker.request('GET', '/v1/znodes/t/a', headers=held), status)


def test_a_group_reveals_no_hidden_value(closed):
    reader = closed.user('grouped', {'/t/group': 'read', '/t/group/secret': 'none'})
    session = Session(closed.root, 60000)
    for name in 'secret', 'shown':
        expect(session.ephemeral(f'/t/group/{name}', name, parents=True), 201)
    for query, secret in (('', b'"secret"'), ('?raw', b'secret\n'), ('?view=prometheus', b'"secret"')):
        told = expect(reader.request('GET', '/v1/groups/t/group' + query), 200).body
        assert secret not in told and b'shown' in told, told
    expect(session.close(), 204)


def test_a_lock_reveals_no_hidden_value(closed):
    reader = closed.user('waits', {'/t/line': 'read', '/t/line/lock-0000000000': 'none'})
    session = Session(closed.root, 60000)
    for name, value in ('lock-0000000000', 'secret'), ('lock-0000000001', 'shown'):
        expect(session.ephemeral(f'/t/line/{name}', value, parents=True), 201)
    assert expect(reader.request('GET', '/v1/locks/t/line?raw'), 200).body == b''
    told = expect(reader.request('GET', '/v1/locks/t/line'), 200).json
    assert told['held'] == [] and [(place['ahead'], place['value']) for place in told['waiting']] == [(1, 'shown')]
    expect(session.close(), 204)


def test_keys_of_users_without_write_access_are_not_stored(closed):
    """The table of keys is limited. Otherwise such users could fill it, and the writes of others would be refused."""
    body = b'{"ops":[{"op":"check","path":"/zookeeper"}]}'
    for key, grants, replayed in (('none', {}, False), ('reads', {'/t': 'read'}, False), ('writes', {'/t': 'write'}, True)):
        asker = closed.who_may(grants)
        for again in (False, True):
            reply = expect(asker.request('POST', '/v1/multi', body, {'Idempotency-Key': key}), 200)
            assert ('Idempotency-Replayed' in reply.headers) == (replayed and again), reply


def test_a_stream_reports_only_znodes_that_the_user_may_read(closed):
    watcher = closed.user('watcher', {'/t': 'read', '/t/secret': 'none'})
    with Stream(closed.server.port, '/t', recursive=True, initial=True,
                headers={'Authorization': watcher.authorization}) as stream:
        listed = []
        while (event := stream.next()).kind == 'snapshot':
            listed.append(event.path)
        assert '/t/a' in listed and not any(path.startswith('/t/secret') for path in listed)
        expect(closed.root.put('/t/secret/deep', 'unseen'), 200)
        expect(closed.root.put('/t/a', '/t/a'), 200)
        assert stream.change().path == '/t/a'
        closed.user('watcher', {'/t': 'read'})
        expect(closed.root.put('/t/secret/deep', 'seen'), 200)
        event = stream.change()
        assert (event.kind, event.data['reason']) == ('reset', 'access')
        listed = []
        while (event := stream.next()).kind == 'snapshot':
            listed.append(event.path)
        assert '/t/secret/deep' in listed
        expect(closed.root.request('DELETE', '/v1/users/watcher'), 204)
        expect(closed.root.put('/t/a', '/t/a'), 200)
        event = stream.change()
        assert event.kind == 'problem' and event.data['type'].endswith('unauthenticated')


def test_a_resumed_stream_resets_if_the_grants_have_changed(closed):
    """Otherwise the client would never learn of existing znodes that have become visible."""
    follower = closed.user('follower', {'/t': 'read', '/t/secret': 'none'})

    def follow(asker, **more):
        return Stream(closed.server.port, '/t', recursive=True, headers={'Authorization': asker.authorization}, **more)

    with follow(follower) as stream:
        left = stream.next().id
    closed.user('somebody-else', {'/t': 'read'})
    rotated = closed.asker(closed.token(closed.root, user='follower')['token'])
    with follow(rotated, since=left) as stream:
        assert stream.next().kind == 'bookmark'  # this user's grants have not changed
    closed.user('follower', {'/t': 'read'})
    with follow(follower, since=left) as stream:
        event = stream.next()
        assert (event.kind, event.data['reason']) == ('reset', 'access')
        listed = []
        while (event := stream.next()).kind == 'snapshot':
            listed.append(event.path)
        assert '/t/secret/deep' in listed
    with follow(follower, since=event.id) as stream:
        assert stream.next().kind == 'bookmark'
    narrow = closed.asker(closed.token(follower, ttl_ms=60000, grants={'/t': 'read', '/t/secret': 'none'})['token'])
    with follow(narrow, since=event.id) as stream:
        assert stream.next().data['reason'] == 'access'


def test_a_poll_checks_its_user_again_before_it_replies(closed):
    poller = closed.user('poller', {'/t': 'read'})
    replies = []
    thread = threading.Thread(target=lambda: replies.append(poller.get('/t/z', wait='60s')))
    thread.start()
    wait_until(lambda: b'\ncurlew_watchers{kind="long_poll"} 1\n' in closed.root.request('GET', '/metrics').body,
               what='the poll')
    expect(closed.root.request('DELETE', '/v1/users/poller'), 204)
    expect(closed.root.put('/t/z', 'new'), 200)
    thread.join(60)
    expect(replies[0], 401, 'unauthenticated')


# ---- Open nodes --------------------------------------------------------------------------------------

def test_an_open_node_needs_a_token_only_for_users_and_tokens(start):
    node = Closed(start())
    stranger = node.asker()
    expect(stranger.put('/a', 'x'), 201)
    expect(stranger.request('GET', '/v1/cluster/members'), 200)
    told = expect(stranger.request('GET', '/v1/whoami'), 200).json
    assert (told['user'], told['grants'], told['access']) == (None, {'/': 'write'}, 'open')
    for url in ('/v1/users', '/v1/tokens'):
        expect(stranger.request('GET', url), 401, 'unauthenticated')
    reader = node.user('reader', {'/a': 'read'})
    expect(reader.get('/a'), 200)
    expect(reader.put('/a'), 403)
    node.check_log()


@pytest.mark.parametrize('header', ['Forwarded', 'X-Forwarded-For', 'Via'])
def test_a_forwarded_request_does_not_count_as_local(start, header):
    forwarded = {header: 'for=10.0.0.1'}
    node = Closed(start())
    refused = expect(node.asker().get('/', forwarded), 401, 'unauthenticated')
    assert '--access' in refused.json['detail']
    expect(node.asker().request('GET', '/livez', headers=forwarded), 200)
    expect(node.root.get('/', forwarded), 200)
    expect(Closed(start('--access', 'open')).asker().get('/', forwarded), 200)


def test_a_dry_restore_uses_the_current_grants(closed):
    """This holds even on a connection that was just served with other grants."""
    root = closed.root
    expect(root.put('/back', ''), 201)
    expect(root.request('PUT', '/v1/history/back'), 201)
    user = closed.user('back', {'/back': 'write'})
    before = expect(root.put('/back/hidden', 'x'), 201).zxid - 1
    dry = lambda: user.request('POST', f'/v1/history/back?at={before}&dry')  # noqa: E731
    assert expect(dry(), 200).json['paths'] == ['/back/hidden']
    closed.user('back', {'/back': 'write', '/back/hidden': 'none'})
    expect(dry(), 403, 'no-auth')


def test_a_user_over_its_rate_limit_gets_429(closed):
    body = {'grants': {'/t': 'write'}, 'requests_per_s': 1}
    made = expect(closed.root.request('PUT', '/v1/users/busy', json.dumps(body).encode()), 201).json
    assert made['requests_per_s'] == 1
    assert expect(closed.root.request('GET', '/v1/users/busy'), 200).json['requests_per_s'] == 1
    busy = closed.asker(made['token'])
    session = wait_until(lambda: (reply := busy.request('POST', '/v1/sessions', b'{"timeout_ms":10000}')).status == 201 and reply.json)
    refused = wait_until(lambda: (reply := busy.get('/t')).status == 429 and reply)
    assert expect(refused, 429, 'rate-limited').headers['Retry-After'] == '1'
    for _ in range(5):  # renewals are exempt, so a rate limit costs no lock
        expect(busy.request('PUT', f'/v1/sessions/{session["id"]}', headers={'Curlew-Session': session['credential']}), 200)
    wait_until(lambda: busy.get('/t').status == 200, what='room for another request')
    closed.user('busy', {'/t': 'write'})  # removes the limit
    for _ in range(20):
        expect(busy.get('/t'), 200)
    for wrong in 0, -1, 1000001, '5':
        refused = closed.root.request('PUT', '/v1/users/busy', json.dumps({**body, 'requests_per_s': wrong}).encode())
        expect(refused, 400, 'bad-json')


# ---- Browsers ----------------------------------------------------------------------------------------

@pytest.fixture
def browser(closed):
    """Returns a client without a token, and the login cookie that a browser would send."""
    user = closed.who_may({'/t': 'write'})
    reply = expect(user.request('POST', '/v1/login', check=False), 204)
    cookie = reply.headers['Set-Cookie']
    for part in ('HttpOnly', 'SameSite=Strict', 'Path=/', 'Max-Age=43200'):
        assert part in cookie
    return closed.asker(), {'Cookie': f'theme=dark; {cookie.partition(";")[0]}; x=y'}


def test_a_browser_keeps_the_token_in_a_cookie(closed, browser):
    page, cookie = browser
    own = {**cookie, 'Origin': f'http://127.0.0.1:{closed.server.port}'}
    expect(page.get('/t/a', cookie), 200)
    expect(page.put('/t/page', 'x', own), 201)
    with Stream(closed.server.port, '/t', headers=cookie) as stream:
        assert stream.status == 200 and stream.next().kind == 'bookmark'
    forgotten = expect(page.request('DELETE', '/v1/login', headers=own), 204).headers['Set-Cookie']
    assert 'Max-Age=0' in forgotten


def test_a_request_for_another_user_is_refused_and_keeps_the_cookie(closed, browser):
    page, cookie = browser
    own = {**cookie, 'Origin': f'http://127.0.0.1:{closed.server.port}'}
    name = expect(page.request('GET', '/v1/whoami', headers=cookie), 200).json['user']
    expect(page.get('/t/a', {**own, 'Curlew-User': name}), 200)
    for other in 'root', 'anonymous', '':
        for reply in page.get('/t/a', {**own, 'Curlew-User': other}), page.put('/t/foreign', 'x', {**own, 'Curlew-User': other}):
            assert 'Set-Cookie' not in expect(reply, 401, 'unauthenticated').headers
    expect(page.get('/t/foreign', own), 404)
    expect(page.request('GET', '/v1/whoami', headers={'Curlew-User': name}), 401)
    expect(page.request('GET', '/v1/whoami', headers={'Curlew-User': 'anonymous'}), 200)
    assert 'Max-Age=0' in expect(page.get('/t/a', {'Cookie': cookie['Cookie'].replace('clw_', 'clw_0'), 'Curlew-User': 'root'}), 401).headers['Set-Cookie']


def test_the_login_cookie_may_be_in_any_cookie_line(closed, browser):
    """HTTP/2 sends each cookie in a field of its own, and a proxy may pass them on as they are."""
    lines = ''.join(f'Cookie: {one}\r\n' for one in browser[1]['Cookie'].split('; '))
    with Wire(closed.server.port) as wire:
        for cookies, status in (lines, 200), ('Cookie: a=b\r\nCookie: c=d\r\n', 401), (lines, 200):
            wire.send(f'GET /v1/znodes/t/a HTTP/1.1\r\nHost: localhost\r\n{cookies}\r\n'.encode())
            expect(wire.response(), status)


def test_other_sites_cannot_use_the_login_cookie(browser):
    page, cookie = browser
    expect(page.put('/t/page', 'x', cookie), 403, 'cross-origin')
    expect(page.put('/t/page', 'x', {**cookie, 'Origin': 'http://evil.example'}), 403, 'cross-origin')
    expect(page.get('/t/a', {**cookie, 'Sec-Fetch-Site': 'cross-site'}), 401)
    taken = expect(page.get('/t/a', {**cookie, 'Sec-Fetch-Site': 'same-origin'}), 200)
    assert taken.headers['Cross-Origin-Resource-Policy'] == 'same-origin'
    assert taken.headers['X-Content-Type-Options'] == 'nosniff'


def test_an_invalid_cookie_is_deleted(closed, browser):
    page, cookie = browser
    name, _, token = cookie['Cookie'].split('; ')[1].partition('=')
    refused = expect(page.get('/t/a', {'Cookie': f'{name}={token[:-4]}0000'}), 401)
    assert refused.headers['Set-Cookie'].startswith(f'{name}=;') and 'Max-Age=0' in refused.headers['Set-Cookie']
    expect(page.get('/t/a', {**cookie, 'Authorization': 'Bearer wrong'}), 401)  # the header takes precedence
