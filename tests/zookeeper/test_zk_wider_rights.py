# SPDX-License-Identifier: Apache-2.0
"""If a change to a user gives its clients more rights, the reply, the command and the log say so."""
import json
import shlex

import pytest

from harness.client import Client, expect
from harness.command import Curlew, root_token
from harness.node import Daemon
from harness.zookeeper.raw import SET, put
from harness.zookeeper.secured import DIGEST, Site

from .logins import NO_AUTH, Login

WEB, ALL = {'/web': 'write'}, {'/': 'write'}
CERTIFICATE, LOGIN = {'certificate': 'CN=web'}, {'logins': ['sasl:ann']}
LOGGED = 'level=warning msg="former clients of a user have more rights than before"'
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


def change(node, name, body, headers=None):
    if body is DELETED:
        return node.root.request('DELETE', f'/v1/users/{name}')
    return node.root.request('PUT', f'/v1/users/{name}', json.dumps(body).encode(), headers)


def set_users(node, **users):
    for name in 'web', 'proven', 'anonymous', 'locked':
        change(node, name, DELETED)
    for name, body in users.items():
        expect(change(node, name, body), 201)


@pytest.mark.parametrize('node, others, before, after, warning', [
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
def test_reply_warns_only_of_wider_rights(nodes, node, others, before, after, warning):
    node = nodes[node]
    set_users(node, web={'grants': WEB, **before}, **{name: {'grants': grants} for name, grants in others.items()})
    reply = expect(change(node, 'web', after if after is DELETED else {'grants': WEB, **after}), 204 if after is DELETED else 200)
    assert reply.headers.get('Curlew-Wider-Rights') == warning
    assert after is DELETED or ('warning' in reply.json) == bool(warning)


def test_change_that_fails_or_keeps_the_logins_has_no_warning(nodes):
    node = nodes['secured']
    set_users(node, web={'grants': WEB, **LOGIN}, proven={'grants': ALL})
    assert 'Curlew-Wider-Rights' not in expect(change(node, 'web', {}, {'If-None-Match': '*'}), 412).headers
    tag = node.root.request('GET', '/v1/users/web').etag
    assert 'Curlew-Wider-Rights' not in expect(change(node, 'web', {}, {'If-Match': tag}), 200).headers


def test_deleting_the_login_user_can_widen_rights(nodes):
    set_users(nodes['secured'], proven={'grants': WEB}, anonymous={'grants': ALL})
    assert change(nodes['secured'], 'proven', DELETED).headers['Curlew-Wider-Rights'] == 'anonymous'


@pytest.mark.parametrize('option', ['--delete', '--no-logins'])
def test_command_warns_and_its_advice_locks_the_client_out(nodes, tmp_path, option):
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
    assert 'warning' not in curlew.run('user', 'web', '/=none').stderr and not may_write()
    ended = curlew.run('user', 'web', option)
    assert (ended.returncode, ended.stdout) == (0, b'') and may_write()
    warning, advice = ended.stderr.splitlines()[:2]
    assert 'more rights than before: those of --zookeeper-login-user' in warning
    assert node.wait_line(f'{LOGGED} user=web rights_of=--zookeeper-login-user')
    curlew(*shlex.split(advice.rpartition(': curlew ')[2].replace('NEW-NAME', 'locked')))
    assert not may_write() and node.root.request('GET', '/v1/users/web').json['certificate'] == subject
