# SPDX-License-Identifier: Apache-2.0
"""The `logins` of users, and the certificate that /v1/whoami shows."""
import http.client
import json
import ssl

import pytest

from harness.certificates import make_client, make_node_options
from harness.client import expect
from harness.closed import Closed
from harness.node import Daemon

WRITE = {'/': 'write'}


@pytest.fixture(scope='module')
def root(daemon):
    return Closed(daemon).root


def put(root, name, **body):
    return root.request('PUT', f'/v1/users/{name}', json.dumps(body).encode())


def logins_of(root, name):
    listed = {user['user']: user for user in expect(root.request('GET', '/v1/users'), 200).json['users']}
    assert listed[name] == expect(root.request('GET', f'/v1/users/{name}'), 200).json
    return listed[name].get('logins')


def test_a_body_without_logins_keeps_them_only_with_if_match(root):
    logins = ['sasl:super', 'sasl:hbase/rs1@EXAMPLE.COM', 'sasl:Zoë']
    assert expect(put(root, 'ops', grants=WRITE, logins=logins), 201).json['logins'] == logins
    tag = root.request('GET', '/v1/users/ops').headers['ETag']
    expect(root.request('PUT', '/v1/users/ops', b'{"grants":{}}', {'If-Match': tag}), 200)
    expect(root.request('POST', '/v1/tokens', b'{"user":"ops"}'), 201)
    assert logins_of(root, 'ops') == logins
    expect(put(root, 'ops', logins=['sasl:other']), 200)
    assert logins_of(root, 'ops') == ['sasl:other']
    for body in {'logins': []}, {}:
        expect(put(root, 'ops', logins=logins), 200)
        expect(put(root, 'ops', **body), 200)
        assert logins_of(root, 'ops') is None


def test_a_login_is_taken_until_its_user_is_deleted(root):
    expect(put(root, 'first', logins=['sasl:shared']), 201)
    assert 'logins' in expect(put(root, 'second', logins=['sasl:own', 'sasl:shared']), 409, 'credential-taken').json['detail']
    expect(root.request('GET', '/v1/users/second'), 404)
    expect(root.request('DELETE', '/v1/users/first'), 204)
    expect(put(root, 'second', logins=['sasl:own', 'sasl:shared']), 201)
    expect(put(root, 'first'), 201)
    assert logins_of(root, 'first') is None


def test_the_largest_user_fits(root):
    logins = [f'sasl:{number:0500}' for number in range(16)]
    expect(put(root, 'large', logins=logins, certificate='CN=' + 'c' * 497, grants={f'/{number:0100}': 'read' for number in range(64)}), 201)
    assert logins_of(root, 'large') == logins


@pytest.mark.parametrize('name, logins, words', [
    ('bad', ['super'], 'write sasl:'), ('bad', ['sasl:'], 'not a login'), ('bad', ['jwt:a:b'], 'not a login'),
    ('bad', ['sasl:a@b@c'], 'not a login'), ('bad', ['sasl:a\0b'], 'not a login'), ('bad', ['sasl:' + 'n' * 501], '500 bytes'),
    ('bad', ['sasl:a', 'sasl:b', 'sasl:a'], 'twice'), ('bad', [f'sasl:{number}' for number in range(17)], '16'),
    ('bad', 'sasl:a', 'an array'), ('bad', None, 'an array'), ('bad', [1], 'strings'), ('anonymous', ['sasl:a'], 'cannot have')])
def test_bad_logins_are_explained(root, name, logins, words):
    assert words in expect(put(root, name, logins=logins), 400, 'bad-json').json['detail']


def test_whoami_shows_the_presented_subject_even_if_no_user_has_it(tmp_path):
    keys = tmp_path / 'keys'
    node = Daemon(tmp_path / 'data', *make_node_options(keys), '--tls-authority', keys / 'authority.pem').start()
    make_client(keys, 'web', 'CN=web,EMAIL=web@example.com')
    context = ssl.create_default_context(cafile=keys / 'authority.pem')
    context.load_cert_chain(keys / 'web.pem', keys / 'web.key')
    connection = http.client.HTTPSConnection('127.0.0.1', node.port, context=context)

    def whoami(query=''):
        connection.request('GET', f'/v1/whoami{query}')
        return json.load(connection.getresponse())
    try:
        root = Closed(node).root
        assert 'certificate' not in expect(root.request('GET', '/v1/whoami'), 200).json
        shown = whoami()
        assert shown['user'] is None and 'EMAIL=web@example.com' in shown['certificate']
        expect(put(root, 'web', grants={'/': 'admin'}, certificate=shown['certificate']), 201)
        assert (whoami()['user'], whoami()['certificate']) == ('web', shown['certificate'])
        assert whoami('?user=web').keys() == {'user', 'grants', 'token', 'access'}
    finally:
        connection.close()
        node.stop()
