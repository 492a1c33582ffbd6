# SPDX-License-Identifier: Apache-2.0
"""The operation `set_acl` of a multi."""
import pytest

from harness.client import Client, expect
from harness.closed import Closed
from harness.node import Daemon
from .helpers import Audit

ALL = 'world:anyone:cdrwa'


def set_acl(path, *acl, **more):
    return {'op': 'set_acl', 'path': path, 'acl': acl, **more}


def acl_of(client, path):
    reply = expect(client.request('GET', '/v1/acl' + path), 200).json
    return reply['acl'], reply['aversion']


def codes(reply):
    return [result['code'] for result in reply.json['results']]


@pytest.fixture(scope='module')
def audit(module_path):
    return Audit(module_path / 'audit.log')


@pytest.fixture(scope='module')
def closed(module_path, audit):
    server = Daemon(module_path / 'closed', '--access', 'closed', '--audit', audit.path).start()
    made = Closed(server)
    yield made
    server.stop()
    made.check_log()


@pytest.fixture(scope='module')
def web(closed):
    return closed.user('web', {'/': 'write', '/foreign': 'read'})


@pytest.fixture
def path(web, request):
    made = '/' + request.node.originalname
    assert web.put(made, 'old').status in (200, 201)
    return made


def test_a_list_and_a_value_change_at_one_zxid(closed, web, path):
    reply = expect(web.multi(set_acl(path, 'auth::cdrwa', version=0), {'op': 'set', 'path': path, 'data': 'secret'}), 200)
    first, second = reply.json['results']
    assert (first['op'], first['path'], first['stat']['aversion'], first['stat']['version']) == ('set_acl', path, 1, 0)
    assert second['stat'] == web.stat(path) and second['stat']['mzxid'] == reply.zxid
    assert acl_of(web, path) == (['sasl:web:cdrwa'], 1)
    other = closed.who_may({'/': 'write'})
    expect(other.get(path), 403, 'no-auth')
    assert '(needs "a")' in expect(other.multi(set_acl(path, ALL)), 403, 'no-auth').json['detail']


def test_a_later_operation_obeys_the_list_and_rolls_it_back(web, path):
    reply = expect(web.multi(set_acl(path, 'world:anyone:r'), {'op': 'set', 'path': path, 'data': 'new'}), 403, 'no-auth')
    assert codes(reply) == ['OK', 'NOAUTH']
    assert acl_of(web, path) == ([ALL], 0)


def test_the_version_is_that_of_the_list(web, path):
    reply = expect(web.multi({'op': 'set', 'path': path, 'data': 'new'}, set_acl(path, ALL, version=1)), 412, 'bad-version')
    assert codes(reply) == ['OK', 'BADVERSION'] and f'the access list of {path} is not at version 1' in reply.json['detail']
    assert web.data(path) == b'old'


def test_the_path_must_exist_and_be_writable(closed, web, path):
    expect(closed.root.put('/foreign'), 201)
    reply = expect(web.multi(set_acl(path, 'sasl:web:r'), set_acl('/foreign', ALL)), 403, 'no-auth')
    assert reply.json['results'][1] == {'op': 'set_acl', 'path': '/foreign', 'code': 'NOAUTH'}
    expect(web.multi(set_acl(path + '/none', ALL)), 404, 'no-node')
    expect(web.multi(set_acl(path + '/', ALL)), 400, 'bad-path')
    expect(closed.root.multi(set_acl('/zookeeper', ALL)), 403, 'no-auth')
    assert acl_of(web, path) == ([ALL], 0)


@pytest.mark.parametrize('members, slug', [
    ({}, 'bad-json'), ({'acl': None}, 'bad-json'), ({'acl': ALL}, 'bad-json'), ({'acl': []}, 'invalid-acl'),
    ({'acl': ['nobody']}, 'invalid-acl'), ({'acl': [ALL], 'mzxid': 1}, 'bad-json'), ({'acl': [ALL], 'data': ''}, 'bad-json'),
    ({'acl': [ALL], 'version': '0'}, 'bad-json')])
def test_a_malformed_operation_is_refused(web, path, members, slug):
    reply = expect(web.multi({'op': 'check', 'path': path}, {'op': 'set_acl', 'path': path, **members}), 400, slug)
    assert 'ops[1]' in reply.json['detail']


def test_a_repeated_request_sets_the_list_once(web, path):
    body = b'{"ops":[{"op":"set_acl","path":"%s","acl":["sasl:web:ra"]}]}' % path.encode()
    first, again = (expect(web.request('POST', '/v1/multi', body, {'Idempotency-Key': 'once'}), 200) for _ in range(2))
    assert first.json == again.json and acl_of(web, path) == (['sasl:web:ra'], 1)


def test_the_audit_file_names_lists_after_the_first_16_operations(web, path, audit):
    children = [f'{path}/{i}' for i in range(20)]
    reply = expect(web.multi(*({'op': 'create', 'path': child} for child in children),
                             *(set_acl(child, 'sasl:web:r') for child in reversed(children))), 200)
    line = audit.await_line(request_id=reply.headers['X-Request-Id'])
    assert (line['paths'], line['operations']) == (children[:16], 40)
    assert (line['acl_paths'], line['acl_operations']) == (children[::-1][:16], 20)
    reply = expect(web.multi({'op': 'check', 'path': path}), 200)
    assert 'acl_paths' not in audit.await_line(request_id=reply.headers['X-Request-Id'])


def test_without_an_audit_file_the_log_names_the_lists(start):
    server = start()
    api = Client(server.port)
    expect(api.multi({'op': 'create', 'path': '/failed'}, set_acl('/failed', ALL), {'op': 'check', 'path': '/none'}), 404)
    paths = [f'/{i}' for i in range(18)]
    reply = expect(api.multi(*({'op': 'create', 'path': path} for path in paths), *(set_acl(path, ALL) for path in paths)), 200)
    server.wait_line(f'msg="the same transaction set more access lists" count=2 zxid={reply.zxid}')
    assert [path for path in ['/failed', *paths] if f'operation=multi_post target="{path}"' in server.log()] == paths[:16]
