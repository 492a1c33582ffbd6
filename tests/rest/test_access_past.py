# SPDX-License-Identifier: Apache-2.0
"""Streams, histories and restores do not show a user values from a time when that user had no access. A user with
admin on / sees the whole past."""
import itertools

import pytest

from harness.client import expect
from harness.closed import Closed
from harness.node import Daemon
from harness.streams import Stream

SECRET = 'password=hunter2'
numbers = itertools.count()


@pytest.fixture(scope='module')
def closed(module_path):
    server = Daemon(module_path / 'closed', '--access', 'closed').start()
    made = Closed(server)
    expect(made.root.request('PUT', '/v1/history/kept'), 201)
    yield made
    server.stop()


def hide_a_secret(closed, path):
    """Writes the secret and overwrites it. Returns the zxid at which the znode held the secret."""
    zxid = closed.root.put(path, SECRET, parents=True).zxid
    expect(closed.root.put(path, 'see the vault'), 200)
    return zxid


def new_user(closed, name, path):
    zxid = hide_a_secret(closed, path)
    return closed.user(name, {path: 'write'}), zxid


def user_let_in_again(closed, name, path):
    user = closed.user(name, {path: 'write'})
    closed.user(name, {'/elsewhere': 'read'})
    zxid = hide_a_secret(closed, path)
    closed.user(name, {path: 'write'})
    return user, zxid


def narrow_token(closed, name, path):
    user = closed.user(name, {'/': 'write'})
    zxid = hide_a_secret(closed, path)
    return closed.asker(closed.token(user, ttl_ms=600000, grants={path: 'write'})['token']), zxid


@pytest.fixture(params=[new_user, user_let_in_again, narrow_token])
def latecomer(request, closed):
    """Returns a function that gives a client access to a znode below `top`, after that znode held the secret. The
    function returns the client, the znode's path and the zxid of the secret."""
    def let_in(top):
        name = f'u{next(numbers)}'
        user, zxid = request.param(closed, name, f'{top}/{name}')
        expect(closed.root.put(f'{top}/{name}', 'public'), 200)
        return user, f'{top}/{name}', zxid
    return let_in


def test_a_stream_by_time_begins_with_the_grants(closed, latecomer):
    user, path, _ = latecomer('/plain')
    with Stream(closed.server.port, path, since='1h', data=True, headers={'Authorization': user.authorization}) as stream:
        assert stream.next().data['complete'] is False
        assert stream.change().data['data'] == 'public'


@pytest.mark.parametrize('top', ['/plain', '/kept'])
@pytest.mark.parametrize('query', ['', '?since=0', '?since=1h'])
def test_the_history_begins_with_the_grants(latecomer, top, query):
    user, path, zxid = latecomer(top)
    page = expect(user.request('GET', f'/v1/history{path}{query}'), 200).json
    assert [change.get('data') for change in page['changes']] == ['see the vault' if top == '/kept' else None]
    assert page['from'] > zxid and not page['complete']


def test_older_values_can_be_neither_read_nor_brought_back(latecomer):
    user, path, zxid = latecomer('/kept')
    assert 'admin on /' in expect(user.get(path, at=zxid), 410, 'history-gone').json['detail']
    expect(user.request('POST', f'/v1/history{path}?at={zxid}'), 410, 'history-gone')
    start = user.request('GET', f'/v1/history{path}').json['from']
    expect(user.request('POST', f'/v1/history{path}?at={start}'), 200)
    assert user.data(path) == b'see the vault'


def test_a_user_with_admin_on_the_root_sees_all_of_the_past(closed):
    zxid = hide_a_secret(closed, '/kept/admin')
    assert expect(closed.user('boss', {'/': 'admin'}).get('/kept/admin', at=zxid), 200).json['data'] == SECRET
