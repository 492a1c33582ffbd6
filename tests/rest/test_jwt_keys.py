# SPDX-License-Identifier: Apache-2.0
"""Logins with a JWT: how a node gets the keys, and what it does when issuers, keys and rules change or fail."""
import gzip
import json
import ssl
import time

import pytest

from harness.certificates import make_authority, make_certificate
from harness.client import expect
from harness.closed import Closed
from harness.jwt import DISCOVERY, Issuer, replace
from harness.needs import needs
from harness.streams import Stream
from harness.wait import wait_until

pytestmark = [needs('jose'), pytest.mark.real_time]
RULE = ('web', {'sub': 'job'})
FAILED = 'cannot get the keys of an issuer'


@pytest.fixture
def issuers(tmp_path):
    made = []

    def make():
        made.append(Issuer(tmp_path / f'issuer{len(made)}', f'https://issuer{len(made)}.example'))
        return made[-1]

    yield make
    for issuer in made:
        issuer.close()


class Node(Closed):
    def __init__(self, start, file, entries, **more):
        self.file = replace(file, entries)
        super().__init__(start('--access', 'closed', '--jwt-issuers', file, **more))
        self.user('web', {'/': 'write'})

    def whoami(self, token):
        return self.asker(token).request('GET', '/v1/whoami')

    def settled(self, token):
        """Repeats the request after 503, as clients do."""
        return wait_until(lambda: (reply := self.whoami(token)).status != 503 and reply, details=self.server.log, every_s=0.1)

    def reload(self, entries):
        taken = self.server.log().count('the issuers of JWTs are in use')
        replace(self.file, entries)
        wait_until(lambda: self.server.log().count('the issuers of JWTs are in use') > taken, details=self.server.log)

    def watch(self, token):
        expect(self.settled(token), 200)
        return Stream(self.server.port, '/a', headers={'Authorization': f'Bearer {token}'}).wait_begun()

    def failure_of(self, issuer):
        return self.server.wait_line(f'{FAILED}" issuer="?{issuer.name}"? .*').group()


@pytest.fixture
def node_with(start, tmp_path):
    return lambda *entries, **more: Node(start, tmp_path / 'issuers.json', entries, **more)


def test_a_new_key_is_fetched_and_a_removed_one_ends_its_streams(issuers, node_with):
    issuer = issuers().serve()
    node, old = node_with(issuer.entry(RULE)), issuer.token()
    with node.watch(old) as watch:
        assert [path for path, _ in issuer.requests] == [DISCOVERY, '/keys']
        issuer.add_key('RS256')
        issuer.remove_key('key1')
        new = issuer.token()
        assert expect(node.whoami(new), 503, 'behind').json['retryable']
        expect(node.settled(new), 200)
        assert watch.rest()[-1].kind == 'problem'
    assert 'is not among those of its issuer' in expect(node.settled(old), 401).json['detail']


def test_unknown_keys_cause_one_fetch_in_five_seconds(issuers, node_with):
    issuer = issuers().serve()
    began = time.monotonic()
    node = node_with(issuer.entry(RULE, keys=issuer.keys_url), issuer.entry(RULE, keys=issuer.keys_url, audience='second'))
    issuer.add_key(publish=False)
    client = node.asker(issuer.token(iat=int(time.time()) + 3600))
    wait_until(lambda: expect(client.get('/'), 503) and len(issuer.requests) >= 2)
    assert len(issuer.requests) <= 1 + (time.monotonic() - began) / 5


def test_an_issuer_that_hangs_delays_nothing(issuers, node_with):
    silent, good = issuers().serve(), issuers().serve()
    silent.answers.clear()
    node = node_with(silent.entry(RULE), good.entry(RULE))
    wait_until(lambda: silent.requests and len(good.requests) == 2)
    expect(node.settled(good.token()), 200)
    expect(node.whoami(silent.token()), 503, 'behind')
    assert 'timed out' in node.failure_of(silent)
    assert node.server.log().index('the keys of an issuer are in use') < node.server.log().index(FAILED)
    silent.answers.set()
    expect(node.settled(silent.token()), 200)


def test_keys_stay_while_the_issuer_is_down_and_the_file_changes(issuers, node_with, tmp_path):
    issuer = issuers().serve()
    node, token = node_with(issuer.entry(RULE)), issuer.token()
    with node.watch(token) as watch:
        issuer.replies[DISCOVERY] = (500, b'', {})
        node.reload([issuer.entry(RULE, authority=str(tmp_path / 'new.pem')), issuer.entry(RULE, audience='second')])
        assert 'known_keys=1' in node.failure_of(issuer) and f'{DISCOVERY}: it replies with status 500' in node.failure_of(issuer)
        expect(node.whoami(issuer.token(aud='second')), 200)
        asked = len(issuer.requests)
        wait_until(lambda: len(issuer.requests) > asked)
        expect(node.asker(token).put('/a'), 201)
        assert watch.change().path == '/a'
    assert node.server.log().count(FAILED) == 1
    node.server.stop()
    node.server.start()
    expect(node.whoami(token), 503, 'behind')
    expect(Closed(node.server).root.get('/a'), 200)


def test_changed_rules_apply_to_open_connections(issuers, node_with):
    issuer = issuers()
    node, token = node_with(issuer.entry(RULE)), issuer.token()
    node.user('reader', {'/': 'read'})
    node.server.expected_errors = True
    client = node.asker(token)
    with node.watch(token) as watch:
        replace(node.file, '[{"issuer": 7}]')
        assert 'entry 1 needs a text in' in node.server.wait_line('level=error.*the old ones stay in use.*').group()
        expect(client.put('/a'), 201)
        assert watch.change().path == '/a'
        node.reload([issuer.entry(('reader', {'sub': 'job'}))])
        expect(client.put('/a'), 403)
        assert watch.change().kind == 'reset'
        node.reload([issuer.entry()])
        expect(client.get('/a'), 401)
        assert 'no rule' in str(watch.rest()[-1].data)
    node.reload([])
    assert 'the issuer of this JWT' in expect(client.get('/a'), 401).json['detail']


def test_a_file_of_keys_is_read_again(issuers, node_with):
    issuer = issuers()
    node, token = node_with(issuer.entry(RULE)), issuer.token(iat=int(time.time()) - 60)
    expect(node.settled(token), 200)
    replace(issuer.keys_file, '{"keys": [')
    assert str(issuer.keys_file) in node.failure_of(issuer)
    expect(node.whoami(token), 200)
    issuer.remove_key('key1')
    wait_until(lambda: node.whoami(token).status == 401)
    assert node.server.wait_line(f'{FAILED}.*known_keys=0')


def test_the_log_has_no_password_of_a_proxy_and_keys_may_be_compressed(issuers, node_with):
    remote, packed = issuers(), issuers().serve()
    packed.replies['/keys'] = (200, gzip.compress(packed.keys_file.read_bytes()), {'Content-Encoding': 'gzip'})
    node = node_with(remote.entry(RULE, keys='https://keys.invalid/'), packed.entry(RULE),
                     environ={'https_proxy': 'http://svc:hush#hush@127.0.0.1:1', 'no_proxy': ''})
    assert "the proxy's URL is not valid" in node.failure_of(remote)
    assert 'hush' not in node.server.log() + node.root.request('GET', '/v1/cluster').body.decode()
    expect(node.settled(packed.token()), 200)


def test_bad_replies_give_no_keys(issuers, node_with):
    def settings(**members):
        return lambda issuer: {DISCOVERY: (200, json.dumps({'issuer': issuer.name, 'jwks_uri': issuer.keys_url, **members}).encode(), {})}

    def keys(body):
        return lambda issuer: {'/keys': (200, body, {})}

    cases = {
        'it names the issuer': settings(issuer='https://other.example'),
        'jwks_uri': settings(jwks_uri='file:///keys'),
        'no redirect is followed': lambda issuer: {DISCOVERY: (302, b'', {'Location': issuer.keys_url})},
        'status 403; check': lambda issuer: {'/keys': (403, issuer.keys_file.read_bytes(), {})},
        'larger than 1 MiB': lambda issuer: {'/keys': (200, issuer.keys_file.read_bytes() + b' ' * 2**21, {})},
        'more than 100 keys': lambda issuer: {'/keys': (200, json.dumps({'keys': [issuer.keys['key1']] * 101}).encode(), {})},
        'unexpected character': keys(b'<html>'),
        'it is empty': keys(b''),
        'that has the form': keys(b'{"kty": "EC"}'),
        'put its': keys(b'{"jwks_uri": "https://other.example"}'),
        'it is PEM': keys(b'-----BEGIN PUBLIC KEY-----'),
        'has no key for ES256': keys(json.dumps({'keys': [{'kty': 'RSA', 'kid': 'key1', 'n': 'z' * 171, 'e': 'AQAB'}, 7]}).encode()),
    }
    served = {reason: issuers().serve() for reason in cases}
    for reason, issuer in served.items():
        issuer.replies = cases[reason](issuer)
    node = node_with(*(issuer.entry(RULE) for issuer in served.values()))
    for reason, issuer in served.items():
        assert reason in node.failure_of(issuer)
        assert node.whoami(issuer.token()).status in (401, 503)


@needs('certtool')
def test_https_needs_the_authority_and_gets_the_current_token(issuers, node_with, tmp_path):
    files = tmp_path / 'tls'
    make_authority(files)
    make_certificate(files, '127.0.0.1')
    tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    tls.load_cert_chain(files / 'node.pem', files / 'node.key')
    trusted, unknown = issuers().serve(tls), issuers().serve(tls)
    token_file = replace(tmp_path / 'token', 'first\n')
    token_file.chmod(0o644)
    node = node_with(trusted.entry(RULE, keys=trusted.keys_url, authority=str(files / 'authority.pem'), token_file=str(token_file)),
                     unknown.entry(RULE), environ={'https_proxy': 'http://127.0.0.1:1', 'no_proxy': ''})
    expect(node.settled(trusted.token()), 200)
    assert 'certificate' in node.failure_of(unknown) and not unknown.requests
    replace(token_file, 'second')
    trusted.add_key()
    expect(node.settled(trusted.token()), 200)
    assert (trusted.requests[0], trusted.requests[-1]) == (('/keys', 'Bearer first'), ('/keys', 'Bearer second'))
