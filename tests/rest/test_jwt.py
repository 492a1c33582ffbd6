# SPDX-License-Identifier: Apache-2.0
"""Logins with a JWT: which JWTs a node accepts, and what they may do. test_jwt_keys.py has changes and failures."""
import base64
import hashlib
import hmac
import json
import subprocess
import time

import pytest

from harness.client import Wire, expect
from harness.closed import Closed, basic
from harness.jwt import Issuer, encode, replace
from harness.lock_entries import LockEntry
from harness.needs import needs
from harness.node import Daemon, binary, environment
from harness.pace import patience
from harness.streams import Stream
from harness.wait import wait_until

pytestmark = needs('jose')
DAY_S = 86400
RULES = [
    ('web', {'sub': 'job'}),
    ('admin', {'sub': 'boss'}),
    ('shop.*', {'sub': 'account:shop:*'}),
    ('web', {'sub': 'account:*'}),
    ('ci.*.job', {'project': 28, 'protected': True, 'path': 'shop/*/ci'}),
    ('web', {'access': {'curlew': {'roles': 'writer'}}, 'https://a.example/b': '7'}),
    ('shop.*', {'teams': {'name': 'shop-*', 'active': 'true'}}),
    ('anon*', {'sub': 'guest-*'}),
    ('web', {'email': '*@shop.example'}),
    ('web', {'email': '*@bank.example', 'email_verified': True}),
    ('web', {'email': '*@ldap.example', 'email_verified': False}),
]


class Site(Closed):
    def __init__(self, directory):
        self.issuer, self.twin, self.single = (Issuer(directory / name) for name in ('issuer', 'twin', 'single'))
        self.single.name = 'https://single.example/'
        self.keys = {'ES256': self.issuer.signer, 'ES384': self.issuer.add_key('ES384'), 'enc': self.issuer.add_key(use='enc'),
                     'other': self.issuer.add_key(alg='ECDH-ES'), 'svid': self.issuer.add_key(use='jwt-svid', alg=None),
                     'RS256': self.issuer.add_key('RS256', use='sig')}
        self.single.add_key(use='enc')
        file = replace(directory / 'issuers.json', [self.issuer.entry(*RULES, label='name'), self.single.entry(RULES[0]),
                                                    self.twin.entry(('admin', {'sub': 'job'}), audience='twin')])
        self.audit = directory / 'audit.log'
        super().__init__(Daemon(directory / 'data', '--access', 'closed', '--jwt-issuers', file, '--audit', self.audit,
                                '--request-timeout', '5m').start())
        for name, grants in {'web': {'/web': 'write'}, 'admin': {'/': 'admin'}, 'shop.cart': {}, 'ci.cart.job': {}, 'anonymous': {}}.items():
            self.user(name, grants)
        expect(self.root.put('/web'), 201)
        wait_until(lambda: self.server.log().count('the keys of an issuer are in use') == 3, details=self.server.log)

    def client(self, **claims):
        return self.asker(self.issuer.token(**claims))

    def whoami(self, token):
        return self.asker(token).request('GET', '/v1/whoami')

    def refusal(self, token):
        return expect(self.whoami(token), 401, 'unauthenticated').json['detail']


@pytest.fixture(scope='module')
def site(module_path):
    made = Site(module_path)
    yield made
    made.server.stop()
    made.check_log()
    assert not any(token in made.audit.read_text() for token in made.shown)


# ---- Signatures ----------------------------------------------------------------------------------

@pytest.mark.parametrize('key', ['RS256', 'ES256', 'svid'])
def test_a_jwt_has_the_grants_of_its_user(site, key):
    client = site.client(key=site.keys[key])
    assert client.request('GET', '/v1/whoami').json == {
        'user': 'web', 'grants': {'/web': 'write'}, 'token': None, 'access': 'closed', 'jwt': 'job'}
    expect(client.put(f'/web/{key}', 'a'), 201)
    expect(client.put('/other', 'a'), 403, 'no-auth')


@pytest.mark.parametrize('key', ['RS256', 'ES256'])
def test_a_changed_jwt_gets_no_word_about_its_claims(site, key):
    header, _, signature = site.issuer.token(key=site.keys[key]).split('.')
    for claims in ({'sub': 'boss'}, {'sub': 'nobody'}, {'life_s': -5}):
        assert site.refusal(f'{header}.{site.issuer.token(**claims).split(".")[1]}.{signature}') == 'the signature of this JWT is wrong'
    signed = site.issuer.token(key=site.keys[key]).rpartition('.')[0]
    for wrong in ('', encode(bytes(64)), encode(bytes(256)), encode(base64.urlsafe_b64decode(signature + '==')[:-3])):
        assert 'signature' in site.refusal(f'{signed}.{wrong}')


def test_the_header_cannot_choose_another_algorithm_or_key(site):
    claims, rsa = site.issuer.token().split('.')[1], site.keys['RS256']
    assert '"none", is neither RS256 nor ES256' in site.refusal(f'{encode({"alg": "none", "kid": rsa})}.{claims}.')
    signed = f'{encode({"alg": "HS256", "kid": rsa})}.{claims}'
    mac = hmac.digest(json.dumps(site.issuer.keys[rsa]).encode(), signed.encode(), hashlib.sha256)
    assert '"HS256"' in site.refusal(f'{signed}.{encode(mac)}')
    assert '"ES384"' in site.refusal(site.issuer.token(key=site.keys['ES384']))
    assert 'does not fit its key' in site.refusal(site.issuer.token(key=site.keys['ES256'], header={'kid': rsa}))
    assert '"crit"' in site.refusal(site.issuer.token(header={'crit': ['b64'], 'b64': True}))
    own = {'jwk': site.twin.keys['key1'], 'jku': f'file://{site.twin.keys_file}'}
    assert 'signature' in site.refusal(site.twin.token(header=own))
    expect(site.whoami(site.issuer.token(header={**own, 'typ': 'at+jwt'})), 200)


@pytest.mark.parametrize('key', ['enc', 'other'])
def test_keys_for_other_uses_do_not_count(site, key):
    token = site.issuer.token(key=site.keys[key], iat=int(time.time()) - 60)
    wait_until(lambda: site.whoami(token).status != 503)
    assert 'is not among those of its issuer' in site.refusal(token)


def test_a_jwt_without_kid_needs_a_single_key(site):
    expect(site.whoami(site.single.token(key='key1', header={'kid': None})), 200)
    assert 'several keys' in site.refusal(site.issuer.token(header={'kid': None}))


def test_issuer_and_audience_choose_the_keys_and_rules(site):
    assert site.whoami(site.twin.token(aud='twin')).json['user'] == 'admin'
    assert 'signature' in site.refusal(site.issuer.token(key='key1', aud='twin'))
    assert site.whoami(site.issuer.token(aud=['account', 'twin', 'curlew'])).json['user'] == 'web'
    assert site.refusal(site.issuer.token(aud='account')) == 'the audience of this JWT, "account", is not in --jwt-issuers'
    assert 'audience' in site.refusal(site.issuer.token(aud=None))
    for name in ('https://issuer.example/', 'https://single.example', None, 'https://issuer.example\0', 'ü' * 300):
        assert 'the issuer of this JWT' in site.refusal(site.issuer.token(iss=name))


@pytest.mark.parametrize('text', ['e..', 'eyJ9.e30.', 'e30.W10.', 'e30=.e30.AA', f'e30.{encode(b"[" * 5000)}.', 'e30.e30.ü'.encode().decode('latin-1')],
                         ids=range(6))
def test_a_broken_jwt_is_refused(site, text):
    reply = site.asker().request('GET', '/v1/whoami', headers={'Authorization': f'Bearer {text}'})
    assert 'not a whole JWT' in expect(reply, 401).json['detail']


# ---- Claims --------------------------------------------------------------------------------------

@pytest.mark.parametrize('times, reason', [
    ({'exp': -1}, 'this JWT expired'), ({'exp': None}, 'no number in "exp"'), ({'exp': '9999999999'}, 'no number in "exp"'),
    ({'nbf': 50}, None), ({'nbf': 3600}, 'not valid yet'), ({'nbf': 'now'}, 'no number in "nbf"'), ({'exp': 600.5}, None),
    ({'exp': 30 * DAY_S}, None), ({'exp': 32 * DAY_S}, '31 days'), ({'exp': 32 * DAY_S, 'iat': None}, '31 days'),
    ({'iat': -365 * DAY_S}, '31 days'), ({'iat': 300 * DAY_S, 'exp': 301 * DAY_S}, '31 days'), ({'exp': 1e300}, '31 days'),
], ids=str)
def test_times(site, times, reason):
    now = int(time.time())
    token = site.issuer.token(**{name: now + value if isinstance(value, (int, float)) else value for name, value in times.items()})
    assert site.whoami(token).status == 200 if reason is None else reason in site.refusal(token)


@pytest.mark.parametrize('claims, result', [
    ({'sub': 'account:shop:cart'}, 'shop.cart'),
    ({'sub': 'account:bank:cart'}, 'web'),
    ({'sub': 'account:shop:till'}, 'the user shop.till, which does not exist'),
    ({'sub': 'account:shop:Cart'}, 'which no user of a JWT can have'),
    ({'sub': 'account:shop:cart' + 'x' * 100}, 'which no user of a JWT can have'),
    ({'sub': 'guest-ymous'}, '"anonymous", which no user of a JWT can have'),
    ({'sub': 'account:'}, 'no rule'),
    ({'sub': 'job\0'}, 'no rule'),
    ({'sub': 'jobs'}, 'no rule'),
    ({'sub': ['x', 'account:shop:cart', 'account:shop:till']}, 'shop.cart'),
    ({'project': '28', 'protected': 'true', 'path': 'shop/cart/ci'}, 'ci.cart.job'),
    ({'project': 28, 'protected': True, 'path': 'shop/cart/ci'}, 'ci.cart.job'),
    ({'project': 28, 'protected': False, 'path': 'shop/cart/ci'}, 'no rule'),
    ({'project': 28, 'path': 'shop/cart/ci'}, 'no rule'),
    ({'project': 28, 'protected': True, 'path': 'shop/ci'}, 'no rule'),
    ({'access': {'curlew': {'roles': ['reader', 'writer']}}, 'https://a.example/b': 7}, 'web'),
    ({'access': {'account': {'roles': ['writer']}}, 'https://a.example/b': 7}, 'no rule'),
    ({'access': 'writer', 'https://a.example/b': 7}, 'no rule'),
    ({'teams': [{'name': 'shop-till', 'active': False}, {'name': 'shop-cart', 'active': True}]}, 'shop.cart'),
    ({'teams': [{'name': 'shop-cart'}, {'active': True}]}, 'no rule'),
    ({'email': 'a@shop.example'}, 'web'),
    ({'email': 'a@shop.example', 'email_verified': True}, 'web'),
    ({'email': 'a@shop.example', 'email_verified': False}, 'is not verified'),
    ({'email': 'a@shop.example', 'email_verified': 'false'}, 'is not verified'),
    ({'email': 'a@bank.example', 'email_verified': False}, 'is not verified'),
    ({'email': 'a@else.example', 'email_verified': False}, 'no rule'),
    ({'email': 'a@ldap.example', 'email_verified': False}, 'web'),
    ({'sub': 'job', 'email': 'a@shop.example', 'email_verified': False}, 'web'),
], ids=lambda value: str(value)[:50])
def test_the_first_rule_that_matches_decides(site, claims, result):
    token = site.issuer.token(**{'sub': 'other', **claims})
    assert result in site.refusal(token) if ' ' in result else site.whoami(token).json['user'] == result


def test_the_label_names_the_holder(site):
    assert site.whoami(site.issuer.token(name='x' + 'ü' * 200)).json['jwt'] == 'x' + 'ü' * 99
    client = site.client(name='A "B"\n')
    expect(client.put('/web/label'), 201)
    site.user('unrelated', {})
    assert client.request('GET', '/v1/whoami').json['jwt'] == 'A "B"\n'
    lines = wait_until(lambda: [json.loads(line) for line in site.audit.read_text().splitlines() if '/web/label' in line and line.endswith('}')])
    assert [(line['user'], line['label']) for line in lines] == [('web', 'A "B"\n')]
    assert 'jwt' not in site.client(sub='boss').request('GET', '/v1/whoami?user=web').json


# ---- What a JWT may do ---------------------------------------------------------------------------

def test_only_an_administrator_makes_tokens_with_a_jwt(site):
    client, body = site.client(), json.dumps({'ttl_ms': 60000}).encode()
    listed = site.root.request('GET', '/v1/tokens?user=web').json['tokens']
    for request in (('POST', '/v1/tokens', body), ('GET', '/v1/tokens'), ('DELETE', f'/v1/tokens/{listed[0]["id"]}')):
        assert 'would outlive it' in expect(client.request(*request), 403, 'no-auth').json['detail']
    expect(client.request('PUT', '/v1/users/web', b'{"grants":{}}'), 403)
    expect(site.client(sub='boss').request('POST', '/v1/tokens', body), 201)


def test_a_jwt_matches_the_entries_of_its_user(site):
    for name in ('web', 'other'):
        expect(site.root.put(f'/web/for-{name}'), 201)
        expect(site.root.request('PUT', f'/v1/acl/web/for-{name}', json.dumps({'acl': [f'sasl:{name}:cdrwa']}).encode()), 200)
    expect(site.client().put('/web/for-web', 'a'), 200)
    expect(site.client().get('/web/for-other'), 403)


def test_a_stored_token_may_look_like_a_jwt(site):
    token = 'eyJhbGciOiJub25lIn0.eyJzdWIiOiJqb2IifQ.abc'
    expect(site.root.request('PUT', '/v1/users/dotted', json.dumps({'grants': {}, 'token': token}).encode()), 201)
    assert site.whoami(token).json['user'] == 'dotted'


def test_a_jwt_needs_bearer(site):
    reply = site.asker().request('GET', '/v1/whoami', headers={'Authorization': basic('web', site.issuer.token())})
    assert 'A JWT needs "Bearer"' in expect(reply, 401).json['detail']


def test_a_cookie_takes_a_jwt_if_browsers_keep_it(site):
    cookie = expect(site.client(roles='r' * 2500).request('POST', '/v1/login'), 204).headers['set-cookie'].partition(';')[0]
    assert site.asker().request('GET', '/v1/whoami', headers={'Cookie': cookie}).json['jwt'] == 'job'
    large = site.client(roles=[f'role-number-{number}' * 2 for number in range(250)])
    assert len(large.token) > 11000
    expect(large.request('GET', '/v1/whoami'), 200)
    assert "a browser's cookie can take only 4000" in expect(large.request('POST', '/v1/login'), 401).json['detail']


def test_a_kept_connection_follows_the_user(site):
    client = site.client(sub='account:shop:fresh')
    for _ in range(2):
        expect(client.put('/web/fresh'), 401)
        site.user('shop.fresh', {'/web': 'write'})
        assert client.put('/web/fresh').status in (200, 201)
        expect(site.root.request('DELETE', '/v1/users/shop.fresh'), 204)
        site.user('shop.fresh', {'/web': 'write'})
        expect(client.put('/web/fresh'), 200)
        expect(site.root.request('DELETE', '/v1/users/shop.fresh'), 204)


@pytest.mark.real_time
def test_everything_ends_with_its_jwt_but_the_lock(site):
    ends = int(time.time() + patience(3)) + 1
    client = site.client(exp=ends)
    headers = {'Authorization': client.authorization}
    head = f'PUT /v1/znodes/web/late HTTP/1.1\r\nHost: localhost\r\nAuthorization: {client.authorization}\r\nContent-Length: 2\r\n\r\na'
    with (Stream(site.server.port, '/web', headers=headers) as watch, Wire(site.server.port, head.encode()) as slow,
          LockEntry(site.server.port, '/v1/locks/web/lock', query='timeout=10m', headers=headers) as entry):
        token = entry.token()
        expect(client.put('/web/early'), 201)
        last = watch.rest()[-1]
        assert time.time() >= ends and last.kind == 'problem' and 'this JWT expired' in str(last.data)
        entry.end()
        slow.send(b'b')
        expect(slow.response('PUT'), 401)
    expect(client.put('/web/late'), 401)
    expect(client.get('/web/early'), 401)
    expect(site.root.get('/web/late'), 404)
    expect(site.client().request('PUT', f'/v1/locks/web/lock?token={token}', b''), 200)


# ---- The file ------------------------------------------------------------------------------------

def test_a_node_without_issuers_names_the_option(site, start):
    reply = Closed(start('--access', 'closed')).asker(site.issuer.token()).request('GET', '/v1/whoami')
    assert 'without --jwt-issuers' in expect(reply, 401).json['detail']


@pytest.mark.parametrize('text, reason', [
    (None, 'No such file'),
    ('[\n {"issuer": "a",\n  "audience": "b",\n }]', 'at line 4 of the JSON text: an object or array ends with a comma'),
    ('[{"issuer": "https://a.example", "audience": "b", "rules": [{"user": "a", "claims": {"sub": "x"}}, {"user": "a", "claims": {"sub": "*"}}]}]',
     'rule 2 of entry 1 (https://a.example) needs a claim with fixed text'),
], ids=range(3))
def test_a_bad_file_ends_the_start(tmp_path, text, reason):
    file = tmp_path / 'issuers.json'
    if text is not None:
        file.write_text(text)
    done = subprocess.run([binary(), '--data-dir', tmp_path / 'data', '--listen', '127.0.0.1:0'], capture_output=True, text=True,
                          env=environment(CURLEW_JWT_ISSUERS=str(file)), timeout=patience(20))
    assert done.returncode == 64 and '--jwt-issuers' in done.stderr and str(file) in done.stderr and reason in done.stderr, done
