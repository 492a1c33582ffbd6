# SPDX-License-Identifier: Apache-2.0
"""A change to a user that would give its clients more rights is refused, unless it says `widen`."""
import json

import pytest

from harness.client import Client, expect
from harness.command import Curlew, root_token
from harness.node import Daemon
from harness.zookeeper.raw import SET, put
from harness.zookeeper.secured import DIGEST, Site

from .logins import NO_AUTH, Login

WEB, ALL = {'/web': 'write'}, {'/': 'write'}
CERTIFICATE, LOGIN = {'certificate': 'CN=web'}, {'logins': ['sasl:ann']}
DELETED = None


@pytest.fixture(scope='module')
def nodes(module_path):
    with Site(module_path / 'site') as site:
        both = site.options(DIGEST, client_auth='want')
        options = {'secured': [*both, '--zookeeper-login-user', 'proven'], 'open': both,
                   'certificates for HTTP': [*both[:-2], '--zookeeper-login-user', 'proven'], 'tokens': []}
        made = {name: Daemon(module_path / f'data{number}', *options[name]).spawn() for number, name in enumerate(options)}
        for node in made.values():
            site.callback(node.stop)
            node.root = Client(node.await_ready().port, token=root_token(node).strip())
        yield made


def change(node, name, body, headers=None, query=''):
    if body is DELETED:
        return node.root.request('DELETE', f'/v1/users/{name}{query}')
    return node.root.request('PUT', f'/v1/users/{name}{query}', json.dumps(body).encode(), headers)


def set_users(node, **users):
    for name in 'web', 'proven', 'anonymous', 'locked':
        change(node, name, DELETED, query='?widen')
    for name, body in users.items():
        expect(change(node, name, body), 201)


@pytest.mark.parametrize('node, others, before, after, source', [
    ('secured', {'proven': ALL}, CERTIFICATE, {}, 'login-user'),
    ('secured', {'proven': ALL}, CERTIFICATE, {'certificate': 'CN=new'}, 'login-user'),
    ('secured', {'proven': ALL}, LOGIN, {}, 'login-user'),
    ('secured', {'proven': ALL}, LOGIN, DELETED, 'login-user'),
    ('secured', {'proven': ALL}, {**LOGIN, 'grants': {**ALL, '/secret': 'read'}}, DELETED, 'login-user'),
    ('secured', {'anonymous': {'/public': 'read'}}, LOGIN, DELETED, 'anonymous'),
    ('secured', {'proven': {}, 'anonymous': ALL}, CERTIFICATE, {}, 'anonymous'),
    ('open', {}, CERTIFICATE, DELETED, 'open'),
    ('secured', {'proven': ALL}, {**LOGIN, **CERTIFICATE}, {**LOGIN, **CERTIFICATE, 'grants': {}}, None),
    ('secured', {'proven': ALL}, {}, DELETED, None),
    ('secured', {'proven': ALL}, {**LOGIN, 'grants': {'/': 'admin'}}, DELETED, None),
    ('secured', {'proven': {'/web/a': 'read'}}, LOGIN, DELETED, None),
    ('secured', {'proven': {}, 'anonymous': ALL}, LOGIN, DELETED, None),
    ('secured', {}, {**LOGIN, **CERTIFICATE}, DELETED, None),
    ('certificates for HTTP', {'proven': ALL}, CERTIFICATE, DELETED, None),
    ('open', {}, {**CERTIFICATE, 'grants': ALL}, DELETED, None),
    ('tokens', {}, {**LOGIN, **CERTIFICATE}, DELETED, None),
])
def test_only_wider_rights_are_refused(nodes, node, others, before, after, source):
    node, body = nodes[node], after if after is DELETED else {'grants': WEB, **after}
    set_users(node, web={'grants': WEB, **before}, **{name: {'grants': grants} for name, grants in others.items()})
    if source:
        user = node.root.request('GET', '/v1/users/web').json
        assert source in expect(change(node, 'web', body), 409, 'wider-rights').json['detail']
        assert node.root.request('GET', '/v1/users/web').json == user
    expect(change(node, 'web', body, query='?widen' if source else ''), 204 if after is DELETED else 200)


def test_a_change_that_only_creates_or_keeps_the_logins_is_not_refused_for_wider_rights(nodes):
    node = nodes['secured']
    set_users(node, web={'grants': WEB, **LOGIN}, proven={'grants': ALL})
    expect(change(node, 'web', {}, {'If-None-Match': '*'}), 412)
    expect(change(node, 'web', {}, {'If-Match': node.root.request('GET', '/v1/users/web').etag}), 200)


def test_deleting_the_login_user_can_widen_rights(nodes):
    set_users(nodes['secured'], proven={'grants': WEB}, anonymous={'grants': ALL})
    assert 'anonymous' in expect(change(nodes['secured'], 'proven', DELETED), 409, 'wider-rights').json['detail']


@pytest.mark.parametrize('option', ['--delete', '--no-logins'])
def test_the_command_leaves_a_client_locked_out_unless_it_has_widen(nodes, tmp_path, option):
    node, subject = nodes['secured'], "CN=web,O=Ann's shop"
    curlew = Curlew(f'http://127.0.0.1:{node.port}', home=tmp_path)
    (tmp_path / 'token').touch(0o600)
    (tmp_path / 'token').write_text(root_token(node))
    curlew.environ['CURLEW_TOKEN_FILE'] = str(tmp_path / 'token')
    set_users(node, proven={'grants': ALL})
    curlew('user', 'web', '/web=write', '--login', 'sasl:ann', '--certificate', subject)
    node.root.put('/secret')

    def may_write():
        ann = Login(node.port, Site.password('ann')).finish()
        error = ann.ask(SET, put('/secret', b'')).error
        ann.close()
        return error != NO_AUTH
    curlew('user', 'web', '/=none')
    ended = curlew.run('user', 'web', option)
    assert ended.returncode == 2 and '--widen' in ended.stderr and not may_write()
    curlew('user', 'web', option, '--widen')
    assert may_write()
