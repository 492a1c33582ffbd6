# SPDX-License-Identifier: Apache-2.0
"""view=object: a subtree as one JSON object, whole or not at all, also as a long poll."""
import concurrent.futures
import json
import random

import pytest

from harness.client import Client, expect
from harness.closed import Closed
from harness.exposition import POLLS, gauge
from harness.node import Daemon
from harness.wait import wait_until
from .helpers import protect

PRIVATE, OPEN = 'sasl:alice:cdrwa', 'world:anyone:cdrwa'


def plant(api, top, values):
    for path, value in values.items():
        assert api.put(f'{top}/{path}', value, parents=True).status in (200, 201)


def read(api, path, **query):
    return api.get(path, view='object', **query)


def check(api, path, since):
    """A poll that does not wait."""
    return read(api, path, wait='0s', since=since)


def expect_culprit(reply, status, slug, path):
    problem = expect(reply, status, slug).json
    assert problem['detail'].startswith(path + ' ') and problem['path'] == path


def test_leaves_are_exact_text_and_parents_are_objects(api, top):
    plant(api, top, {'db/port': '025', 'db/"odd" é': 'a\n"b"\0', 'db': 'own', 'db-2/x/y': 'true', 'B': '', 'z': '{"a":1}'})
    expect(api.post(f'{top}/box', container=True), 201)
    expect(api.request('POST', f'/v1/groups{top}/web?ttl=1h', b'there'), 200)
    expect(api.put(top, 'top'), 200)
    wanted = {'': 'top', 'B': '', 'box': {}, 'db': {'': 'own', '"odd" é': 'a\n"b"\0', 'port': '025'}, 'db-2': {'x': {'y': 'true'}},
              'web': {api.children(f'{top}/web')[0]: 'there'}, 'z': '{"a":1}'}
    assert json.dumps(expect(read(api, top), 200).json) == json.dumps(wanted)  # in this order
    assert read(api, f'{top}/db/port').json == {'': '025'}
    assert read(api, f'{top}/B').json == {}


def test_random_trees_come_back(api, top):
    dice = random.Random(114)

    def grow(path, depth):
        names = dice.sample(['a', 'a-', 'a.b', 'a0', 'b'], dice.randrange(4) if depth < 4 else 0)
        value = dice.choice(['', 'x'])
        expect(api.put(path, value), 201)
        children = {name: grow(f'{path}/{name}', depth + 1) for name in names}
        return {**({'': value} if value else {}), **children} if children else value

    wanted = {str(number): grow(f'{top}/{number}', 0) for number in range(8)}
    assert read(api, top).json == wanted


def test_the_root_leaves_out_zookeeper(start):
    api = Client(start().port)
    assert read(api, '/').json == {}
    plant(api, '', {'a/b': '1', 'zz': '2'})
    assert read(api, '/').json == {'a': {'b': '1'}, 'zz': '2'}


def test_a_missing_top_and_a_binary_value_are_named(api, top):
    expect_culprit(read(api, f'{top}/none'), 404, 'no-node', f'{top}/none')
    plant(api, top, {'a': 'good', 'b/c': b'\xff'})
    expect_culprit(read(api, top), 422, 'wrong-value', f'{top}/b/c')


def test_the_limits_are_errors(start):
    api = Client(start('--max-list-items', '40', '--max-page-bytes', '4096').port)
    deep = '/deep' + '/a' * 30
    plant(api, '', {deep[1:]: 'x', 'large/a': 'x' * 4000, **{f'many/{number}': '' for number in range(39)}})
    for path in '/deep', '/large', '/many':
        expect(read(api, path), 200)
    plant(api, '', {f'{deep[1:]}/a': 'x', 'large/b': 'x' * 100, 'many/more': ''})
    for path, culprit in ('/deep', f'{deep}/a'), ('/large', '/large'), ('/many', '/many'):
        expect_culprit(read(api, path), 422, 'too-many-nodes', culprit)


@pytest.mark.parametrize('query', [{'raw': True}, {'at': 1}, {'limit': 1}, {'cursor': 'YQ'}, {'match': '*'}, {'depth': 1},
                                   {'detail': 'data'}, {'contains': 'a'}, {'encoding': 'base64'}], ids=lambda query: next(iter(query)))
def test_parameters_of_other_views_are_refused(api, top, query):
    expect(read(api, top, **query), 400, 'bad-query')


def test_persistent_gives_the_same_object_while_clients_come_and_go(start):
    api = Client(start('--max-list-items', '8').port)
    plant(api, '/app', {'empty': '', 'own': 'a "value"', 'z': '1'})
    for path in 'box', 'box/inner', 'box/unused':
        expect(api.post(f'/app/{path}', container=True), 201)
    expect(api.post('/app/named', 'kept', container=True), 201)
    expect(api.post('/app/box/inner/lease', '2', ttl='1h'), 201)
    before = expect(read(api, '/app', persistent=True), 200)
    assert before.json == {'box': {'inner': {'lease': '2'}}, 'empty': '', 'named': 'kept', 'own': 'a "value"', 'z': '1'}

    session = {'Curlew-Session': api.request('POST', '/v1/sessions', b'{"timeout_ms": 60000}').json['credential']}
    for path in 'a', 'empty/a', 'own/a', 'named/a', 'box/a', 'box/unused/a':
        expect(api.post(f'/app/{path}', b'\xff', headers=session, ephemeral=True), 201)
    for path in 'groups/app/own', 'groups/app/agents', 'locks/app/lock':
        expect(api.request('POST', f'/v1/{path}?ttl=1h', b'there'), 200)
    protect(api, '/app/lock/' + api.get('/app/lock', view='children').json['children'][0], 'world:anyone:a')
    after = expect(read(api, '/app', persistent=True), 200)
    assert (after.body, after.etag) == (before.body, before.etag)
    expect_culprit(read(api, '/app'), 422, 'wrong-value', '/app/a')
    expect_culprit(read(api, '/app/a', persistent=True), 404, 'no-node', '/app/a')
    assert read(api, '/app/lock', persistent=True).json == {}

    protect(api, '/app/a', 'world:anyone:a')  # the reply must not show that it is ephemeral
    expect_culprit(read(api, '/app', persistent=True), 403, 'no-auth', '/app/a')


@pytest.mark.parametrize('view', ['data', 'stat', 'children', 'tree'])
def test_other_views_refuse_persistent(api, top, view):
    assert 'needs view=object' in expect(api.get(top, view=view, persistent=True), 400, 'bad-query').json['detail']


def test_the_tag_follows_the_object(api, top):
    plant(api, top, {'a/b': '1'})
    condition = {'If-None-Match': read(api, top).etag}
    plant(api, top, {'a/b': '1'})
    expect(read(api, top, headers=condition), 304)
    plant(api, top, {'a/b': '2'})
    expect(read(api, top, headers=condition), 200)
    expect(api.put(top, 'x', headers={'If-Match': read(api, top).etag}), 412)


CHANGES = {'set': lambda api, top: api.put(f'{top}/a/b', '2'), 'create': lambda api, top: api.put(f'{top}/a/b/c'),
           'delete': lambda api, top: api.delete(f'{top}/a/b'), 'set the top': lambda api, top: api.put(top, 'x'),
           'delete the top': lambda api, top: api.delete(top, recursive=True),
           'hide': lambda api, top: protect(api, f'{top}/a/b', 'world:anyone:a')}


@pytest.mark.parametrize('change', CHANGES)
def test_a_change_at_any_depth_ends_a_poll(api, daemon, top, change):
    plant(api, top, {'a/b': '1'})
    before = read(api, top)
    expect(api.put(f'{top}-beside'), 201)
    expect(check(api, top, before.zxid), 204)
    with concurrent.futures.ThreadPoolExecutor() as pool:
        poll = pool.submit(read, Client(daemon.port), top, wait='5m', since=before.zxid)
        wait_until(lambda: gauge(daemon.port, **POLLS) == 1)
        CHANGES[change](api, top)
    after = read(api, top)
    assert after.body != before.body
    for reply in poll.result(), check(api, top, before.zxid):
        assert (reply.status, reply.json.get('detail', reply.body)) == (after.status, after.json.get('detail', after.body))
    expect(check(api, top, after.zxid), 204)


@pytest.mark.deep
def test_a_poll_returns_a_large_subtree(api, daemon, top):
    """The read is too long for a worker, so the poll continues on the thread for long reads."""
    for first in range(0, 9000, 1000):
        expect(api.multi(*({'op': 'create', 'path': f'{top}/{number}', 'data': 'x'} for number in range(first, first + 1000))), 200)
    with concurrent.futures.ThreadPoolExecutor() as pool:
        poll = pool.submit(read, Client(daemon.port), top, wait='5m')
        wait_until(lambda: gauge(daemon.port, **POLLS) == 1)
        expect(api.put(f'{top}/9000', 'x'), 201)
    assert expect(poll.result(), 200).json == {str(number): 'x' for number in range(9001)}


def test_the_contract_keeps_the_object_out_of_the_type_of_a_read(api):
    """Generated clients break if the type has a second shape, free members or no required path."""
    contract = api.request('GET', '/openapi.json').json
    media = contract['paths']['/v1/znodes/{path}']['get']['responses']['200']['content']['application/json']
    assert media['schema'] == {'$ref': '#/components/schemas/ReadReply'} and 'Subtree' in str(media['x-views']['object'])
    reply = contract['components']['schemas']['ReadReply']
    assert 'path' in reply['required'] and not reply.get('additionalProperties') and 'Subtree' not in str(reply)


@pytest.fixture(scope='module')
def closed(module_path):
    server = Daemon(module_path / 'closed', '--access', 'closed').start()
    yield Closed(server)
    server.stop()


def set_grants(closed, name, grants):
    expect(closed.root.request('PUT', f'/v1/users/{name}', json.dumps({'grants': grants}).encode()), 200)


@pytest.mark.parametrize('means', ['list', 'grant'])
def test_a_poll_shows_when_a_znode_is_hidden_but_not_what_happens_in_it(closed, means):
    root, top, grants = closed.root, f'/{means}', {f'/{means}': 'read'}
    user = closed.user(means, grants)
    plant(root, top, {'a': '1', 'secret/key': 'old'})

    def hide(hidden):
        if means == 'list':
            protect(root, f'{top}/secret', PRIVATE if hidden else OPEN)
        else:
            set_grants(closed, means, {**grants, **({f'{top}/secret': 'none'} if hidden else {})})

    since = expect(read(user, top), 200).zxid
    hide(True)
    refusal = check(user, top, since)
    expect_culprit(refusal, 403, 'no-auth', f'{top}/secret')
    plant(root, top, {'secret': 'own', 'secret/key': 'new', 'secret/more': ''})
    expect(check(user, top, refusal.zxid), 204)
    hide(False)
    assert expect(check(user, top, refusal.zxid), 200).json['secret']['key'] == 'new'

    hide(True)
    since = expect(read(user, top), 403).zxid
    expect(root.delete(f'{top}/secret', recursive=True), 204)
    assert expect(check(user, top, since), 200).json == {'a': '1'}
