# SPDX-License-Identifier: Apache-2.0
"""A withdrawn credential stops at the next request on a kept connection, in every protocol."""
import http.client
import itertools
import json
import ssl
import time

import pytest

from harness import certificates, http2
from harness.client import Client, Response, connection_to, expect
from harness.closed import root_token
from harness.cluster import Cluster
from harness.jwt_guide import BRIEF_S, Issuers, pod, wait_refused
from harness.node import Daemon
from harness.pace import patience
from harness.wait import wait_until
from harness.zookeeper.raw import AUTH, GET, SET, Raw, integer, put, text, watch
from harness.zookeeper.secured import DIGEST, KERBEROS, Site, make_key_store

from .logins import NO_AUTH, Login, names_of

GRANTS = {'/t': 'write'}
HTTP = 'HTTP/1.1', 'HTTP/2'
CLOSED = ConnectionError, ssl.SSLError, http.client.HTTPException
numbers = itertools.count(1)


@pytest.fixture(scope='module')
def site(module_path):
    with Site(module_path / 'site') as made:
        made.web = made.certificate('CN=web')
        made.root_file = module_path / 'root-token'
        made.root_file.touch(0o600)
        made.root_file.write_text(new_token())
        made.stores = {'certificate': made.web.key_store, 'self-signed certificate': self_signed(made.certificates, 'own')}
        made.trusted = made.directory / 'trusted.pem'
        made.trusted.write_text(''.join((made.certificates / name).read_text() for name in ('authority.pem', 'own.pem')))
        made.originals = {file: file.read_text() for file in (made.trusted, made.passwords)}
        options = [made.trusted if each == made.web.authority else each for each in made.options(DIGEST, client_auth='want')]
        made.closed = [*options, '--access', 'closed', '--http2', 'prefer']
        yield made


@pytest.fixture(scope='module')
def daemon(module_path, site):
    server = Daemon(module_path / 'data', *site.closed, '--root-token-file', site.root_file, '--audit', module_path / 'audit').start()
    server.root = Client(server.port, token=root_token(server))
    expect(server.root.put('/t'), 201)
    yield server
    server.stop()


@pytest.fixture(autouse=True)
def original_files(daemon, site):
    yield
    for file, content in site.originals.items():
        if file.read_text() != content:
            load(daemon, file, content)


def self_signed(directory, name, dates='expiration_days = 2'):
    (directory / 'template').write_text(f'cn = web\ntls_www_client\nsigning_key\n{dates}\n')
    certificates.certtool(directory, '--generate-privkey', '--ecc', '--outfile', f'{name}.key')
    certificates.certtool(directory, '--generate-self-signed', '--load-privkey', f'{name}.key', '--template', 'template', '--outfile', f'{name}.pem')
    return make_key_store(directory, name)


def replace(file, content):
    draft = file.with_name('draft')
    draft.touch(0o600)
    draft.write_text(content)
    draft.rename(file)


def load(node, file, content, message=' in use'):
    """Replaces a file, and waits until the node has taken or refused it."""
    before = node.log().count(message)
    replace(file, content)
    wait_until(lambda: node.log().count(message) > before, 20, 'the node reads the file', node.log, 0.001)


def new_token():
    return f'abcdefghijklmnopqrstuvwxyz-{next(numbers):08}'


def put_user(root, name, **fields):
    reply = root.request('PUT', f'/v1/users/{name}', json.dumps(fields).encode())
    assert reply.status in (200, 201), reply
    return reply


def context(site, certified, protocol='HTTP/1.1', store=None):
    made = ssl.create_default_context(cafile=site.web.authority)
    if certified:
        made.load_cert_chain(store or site.web.key_store)
    if protocol in HTTP:
        made.set_alpn_protocols(['h2' if protocol == 'HTTP/2' else 'http/1.1'])
    return made


class Http:
    """One connection, which is never opened again."""

    def __init__(self, port, tls, protocol='HTTP/1.1', headers=None):
        self.headers = headers or {}
        self.connection = (http2.LibraryConnection if protocol == 'HTTP/2' else connection_to)('127.0.0.1', port, patience(20), tls, '')
        self.url, self.may_close = '/v1/znodes/t', False

    def close(self):
        self.connection.close()

    def begin(self, method, url, body=None, **headers):
        self.connection.request(method, url, body, {**self.headers, **headers})
        self.connection.auto_open = 0
        return self.connection.getresponse()

    def ask(self, method, url, body=None, **headers):
        reply = self.begin(method, url, body, **headers)
        return Response(reply.status, reply.getheaders(), reply.read())

    def log_in(self, port):
        cookie = expect(self.ask('POST', '/v1/login'), 204).headers['Set-Cookie'].partition(';')[0]
        self.headers = {'Cookie': cookie, 'Origin': f'https://127.0.0.1:{port}', 'Sec-Fetch-Site': 'same-origin'}

    def prepare(self, action):
        if action == 'renewal':
            self.url = f'/v1/locks/t/lock{next(numbers)}'
            self.url += f'?token={int(expect(self.ask("POST", self.url + "?ttl=60s", b""), 200).body)}'

    def may(self, action):
        try:
            if action == 'stream':
                reply = self.begin('GET', '/v1/watch/t', Accept='application/x-ndjson')
                status = reply.status
                if status == 200:  # a kept connection gets its refusal as the first event
                    first = json.loads(reply.read1().partition(b'\n')[0])
                    status = first['status'] if first['event'] == 'problem' else 200
            else:
                status = (self.ask('GET', self.url) if action == 'read' else self.ask('PUT', self.url, b'')).status
        except CLOSED:
            if self.may_close:
                return False
            raise
        assert status in (200, 401, 403)
        return status == 200


class ZooKeeper:
    """One connection. Its stream is a watch that the client has set earlier."""

    def __init__(self, raw, root):
        self.raw, self.root, self.close = raw, root, raw.close

    def prepare(self, action):
        if action == 'stream':
            assert self.raw.ask(GET, watch('/t')).error == 0

    def may(self, action):
        if action == 'stream':
            expect(self.root.put('/t'), 200)
        try:  # an event would come before the reply
            error = (self.raw.ask(SET, put('/t', b'')) if action == 'write' else self.raw.ask(GET, watch('/t', False))).error
        except CLOSED:
            return False
        assert error in (0, NO_AUTH)
        return error == 0


class Holder:
    """A new user, and a client that has one kind of credential."""

    def __init__(self, daemon, site, kind, ttl_s=600):
        self.daemon, self.site, self.root, self.kind = daemon, site, daemon.root, kind
        self.name, self.token, self.store = 'holder', new_token(), site.stores.get(kind)
        self.fields = {'certificate': 'CN=web', 'logins': ['sasl:ann']}
        for name in 'holder', 'other', 'anonymous':
            self.root.request('DELETE', f'/v1/users/{name}')
        put_user(self.root, self.name, grants=GRANTS, token=self.token, **self.fields)
        self.first_id = self.id = self.root.request('GET', '/v1/tokens?user=holder').json['tokens'][0]['id']
        if kind == 'root token':
            self.name, self.token = 'root', site.root_file.read_text()
        elif kind.startswith('token of'):
            self.make_token(kind == 'token of a certificate', round(ttl_s * 1000))

    def make_token(self, certified, ttl_ms):
        maker = Client(self.daemon.port, tls=context(self.site, certified), token=None if certified else self.token)
        made = expect(maker.request('POST', '/v1/tokens', json.dumps({'ttl_ms': ttl_ms}).encode()), 201).json
        self.token, self.id = made['token'], made['id']
        maker.close()

    def connect(self, protocol):
        port, tls = self.daemon.port, context(self.site, bool(self.store), protocol, self.store)
        if protocol == 'ZooKeeper':
            return ZooKeeper(self.connect_zookeeper(port, tls), self.root)
        client = Http(port, tls, protocol, {} if self.store else {'Authorization': f'Bearer {self.token}'})
        if self.kind == 'cookie':
            client.log_in(port)
        return client

    def connect_zookeeper(self, port, tls):
        if self.kind == 'login':
            return Login(port, Site.password('ann')).finish()
        raw = Raw(port)
        raw.socket = tls.wrap_socket(raw.socket, server_hostname='127.0.0.1')
        assert raw.hello()
        if not self.store:
            assert raw.ask(AUTH, integer(0) + text('digest') + text(f'{self.name}:{self.token}')).error == 0
        return raw

    # ---- Ways to withdraw ----

    def delete_user(self):
        expect(self.root.request('DELETE', '/v1/users/holder'), 204)

    def empty_grants(self):
        put_user(self.root, 'holder', grants={'/': 'none'}, **self.fields)

    def delete_token(self):
        expect(self.root.request('DELETE', f'/v1/tokens/{self.id}?user=holder'), 204)

    def delete_maker(self):
        expect(self.root.request('DELETE', f'/v1/tokens/{self.first_id}?user=holder'), 204)

    def remove(self):
        put_user(self.root, 'holder', grants=GRANTS)

    def move(self):
        self.remove()
        put_user(self.root, 'other', grants={'/other': 'write'}, **self.fields)

    def expire(self):
        wait_until(lambda: len(self.root.request('GET', '/v1/tokens?user=holder').json['tokens']) == 1, 30, 'the token expires')

    def replace_file(self):
        load(self.daemon, self.site.root_file, new_token())

    def distrust(self):
        other = 'own.pem' if self.kind == 'certificate' else 'authority.pem'
        load(self.daemon, self.site.trusted, (self.site.certificates / other).read_text())

    def remove_name(self):
        load(self.daemon, self.site.passwords, 'bob:1\n')


ALL = (*HTTP, 'ZooKeeper')
TABLE = {  # the protocols of each credential, and the ways to withdraw it
    'token': (ALL, 'delete_token delete_user empty_grants'),
    'cookie': (HTTP, 'delete_token delete_user empty_grants'),
    'token of a token': (ALL, 'delete_token delete_maker expire delete_user empty_grants'),
    'token of a certificate': (ALL, 'remove move'),
    'certificate': (ALL, 'remove move delete_user empty_grants distrust'),
    'self-signed certificate': (ALL, 'remove distrust'),
    'login': (['ZooKeeper'], 'remove move delete_user empty_grants remove_name'),
    'root token': (ALL, 'replace_file'),
}


@pytest.mark.parametrize('kind, way', [pytest.param(kind, way, marks=[pytest.mark.deep] * (way == 'expire'))
                                       for kind, (_, ways) in TABLE.items() for way in ways.split()])
def test_withdrawn_credential_stops_at_the_next_request(daemon, site, kind, way):
    holder = Holder(daemon, site, kind, ttl_s=patience(3) if way == 'expire' else 600)
    clients = {(protocol, action): holder.connect(protocol) for action in ('write', 'renewal', 'read', 'stream')
               for protocol in TABLE[kind][0] if protocol in HTTP or action != 'renewal'}
    assert all(client.may('write') for client in clients.values())
    for (_, action), client in clients.items():
        client.prepare(action)
        client.may_close = way == 'distrust'
    getattr(holder, way)()
    assert [key for key, client in clients.items() if client.may(key[1])] == []
    for client in clients.values():
        client.close()


@pytest.fixture(scope='module')
def trio(module_path, site):
    """Three nodes that accept JWTs."""
    issuers = Issuers(module_path)
    with Cluster.closed(module_path / 'trio', *site.options(client_auth='want'), '--http2', 'prefer', '--jwt-issuers', issuers.file) as cluster:
        cluster.issuers, cluster.originals = issuers, {file: file.read_text() for file in (issuers.file, issuers.keys)}
        expect(cluster.client(1).put('/t'), 201)
        yield cluster


class JwtHolder:
    """A client with a JWT, which every node checks for itself."""

    def __init__(self, trio, site, life_s):
        self.site, self.issuers, self.roots = site, trio.issuers, [trio.client(node.number) for node in trio]
        for file, content in trio.originals.items():
            replace(file, content)
        put_user(self.roots[0], 'shop.web', grants=GRANTS)
        lasting = {'Authorization': f'Bearer {self.issuers.sign(pod())}'}
        wait_until(lambda: all(root.request('GET', '/v1/whoami', headers=lasting).status == 200 for root in self.roots), what='the files')
        self.jwt = self.issuers.sign(pod(), life_s)

    def connect(self, port, protocol, kind):
        client = Http(port, context(self.site, False, protocol), protocol, {'Authorization': f'Bearer {self.jwt}'})
        if kind == 'cookie':
            client.log_in(port)
        return client

    # ---- Ways to withdraw ----

    def delete_user(self):
        expect(self.roots[0].request('DELETE', '/v1/users/shop.web'), 204)

    def empty_grants(self):
        put_user(self.roots[0], 'shop.web', grants={'/': 'none'})

    def expire(self):
        for root in self.roots:
            wait_refused(root, self.jwt)

    def remove_rule(self):
        replace(self.issuers.file, self.issuers.file.read_text().replace(':shop:*', ':other:*'))
        self.expire()

    def remove_key(self):
        replace(self.issuers.keys, '{"keys": []}')
        self.expire()


@pytest.mark.parametrize('way', ['expire', 'remove_rule', 'remove_key', 'delete_user', 'empty_grants'])
def test_withdrawn_jwt_stops_at_the_next_request_on_every_node(trio, site, way):
    holder = JwtHolder(trio, site, BRIEF_S + round(patience(3)) if way == 'expire' else 600)
    places = [(node.port, protocol, kind) for node in trio for protocol in HTTP for kind in ('header', 'cookie')]
    clients = {(*place, action): holder.connect(*place) for place in places for action in ('write', 'renewal', 'read', 'stream')}
    for (*_, action), client in clients.items():
        assert client.may('read')
        client.prepare(action)
    watchers = [holder.connect(*place) for place in places]
    streams = [watcher.begin('GET', '/v1/watch/t?data', Accept='application/x-ndjson') for watcher in watchers]
    assert {stream.status for stream in streams} == {200}
    getattr(holder, way)()
    assert [key for key, client in clients.items() if client.may(key[-1])] == []
    expect(holder.roots[0].put('/t', b'unseen'), 200)
    for stream in streams:
        events = [json.loads(line) for line in stream.read().splitlines() if line]
        assert events[-1]['event'] == 'problem' and 'unseen' not in str(events)
    expect(holder.roots[0].put('/t'), 200)
    for client in *clients.values(), *watchers, *holder.roots:
        client.close()


def test_streams_of_a_distrusted_certificate_end_but_its_locks_wait_for_their_timeout(daemon, site):
    """The holders may still be working, so they must not count as clients that have left."""
    holder = Holder(daemon, site, 'certificate')
    clients = [holder.connect(protocol) for protocol in HTTP * 2]
    streams = [client.begin('POST', '/v1/locks/t/cut?shared&timeout=60s', b'') for client in clients[:2]]
    streams += [client.begin('GET', '/v1/watch/t') for client in clients[2:]]
    assert [stream.status for stream in streams] == [200] * 4
    holder.distrust()
    expect(daemon.root.put('/t', b'unseen'), 200)
    for stream in streams:
        limit = time.monotonic() + patience(10)
        with pytest.raises(CLOSED):
            while time.monotonic() < limit:
                assert b'unseen' not in stream.read1()
    for client in clients:
        client.close()
    expect(daemon.root.put('/t'), 200)  # a release would come before this write
    assert daemon.root.stat('/t/cut')['numChildren'] == 2


def test_changed_or_broken_files_disconnect_no_client_that_they_do_not_remove(daemon, site):
    daemon.expected_errors = True
    end = int(time.time() + patience(3))
    site.stores['expiring'] = self_signed(site.certificates, 'brief', time.strftime('expiration_date = "%F %T UTC"', time.gmtime(end)))
    trusted = site.trusted.read_text() + (site.certificates / 'brief.pem').read_text()
    load(daemon, site.trusted, trusted)
    holder, clients = Holder(daemon, site, 'certificate'), []
    for holder.kind in 'expiring', 'certificate', 'self-signed certificate', 'token', 'login':
        holder.store = site.stores.get(holder.kind)
        clients += [holder.connect(protocol) for protocol in (['ZooKeeper'] if holder.kind == 'login' else ALL)]
    assert all(client.may('write') for client in clients)
    for file, content in (site.trusted, trusted[:-100]), (site.passwords, ''):
        load(daemon, file, content, 'the earlier ones stay')
        assert all(client.may('write') for client in clients)
    while time.time() <= end + 1:  # until the certificate has expired; idle sessions would expire too
        assert all(client.may('read') for client in clients)
        time.sleep(0.2)
    for file, content in (site.trusted, trusted + '\n'), (site.passwords, 'ann:rotated\n'):
        load(daemon, file, content)
        assert all(client.may('write') for client in clients)
    for client in clients:
        client.close()


@pytest.mark.deep
def test_kerberos_login_outlives_a_password_of_the_same_name(start, tmp_path):
    with Site(tmp_path / 'site') as own:
        node = start(*own.options(DIGEST, KERBEROS, remove=['realm']))
        by_ticket, by_password = (Login(node.port, each).finish() for each in (own.principal('ann'), Site.password('ann')))
        assert names_of(by_ticket) == names_of(by_password) == {'sasl:ann'}
        load(node, own.passwords, '# none\n')
        assert by_password.ended() and names_of(by_ticket) == {'sasl:ann'}


@pytest.mark.parametrize('protocol', HTTP)
def test_certificate_that_has_moved_writes_as_its_new_user(daemon, site, protocol):
    holder = Holder(daemon, site, 'certificate')
    client = holder.connect(protocol)
    assert client.may('write')
    holder.remove()
    put_user(daemon.root, 'other', grants=GRANTS, certificate='CN=web')
    path = f'/t/moved{next(numbers)}'
    expect(client.ask('PUT', f'/v1/znodes{path}', b''), 201)
    expect(client.ask('PUT', f'/v1/acl{path}', b'{"acl":["auth::cdrwa"]}'), 200)
    assert daemon.root.request('GET', f'/v1/acl{path}').json['acl'] == ['sasl:other:cdrwa', 'x509:CN=web:cdrwa']
    audit = daemon.directory.parent / 'audit'
    wait_until(lambda: f'"{path}"' in audit.read_text(), 20, 'the audit log has the write')
    line = json.loads(next(line for line in audit.read_text().splitlines() if f'"{path}"' in line))
    assert line['user'] == 'other' and not {'sasl', 'x509'} & line.keys()
    client.close()


@pytest.mark.deep
def test_streams_keep_no_lock_or_session_of_a_user_that_has_lost_the_certificate(daemon, site):
    """The clients may still write, because they are then `anonymous`."""
    holder = Holder(daemon, site, 'certificate')
    put_user(daemon.root, 'anonymous', grants=GRANTS)
    timeout_ms, clients, streams = round(patience(1) * 1000), [], []
    for protocol in HTTP:
        locker, owner = holder.connect(protocol), holder.connect(protocol)
        streams.append(locker.begin('POST', f'/v1/locks/t/held?shared&timeout={timeout_ms}ms', b''))
        session = expect(owner.ask('POST', '/v1/sessions', json.dumps({'timeout_ms': timeout_ms}).encode()), 201).json
        streams.append(owner.begin('GET', f'/v1/sessions/{session["id"]}/stream', **{'Curlew-Session': session['credential']}))
        clients += locker, owner
    assert [stream.status for stream in streams] == [200] * 4

    def sessions():
        return [each for each in daemon.root.request('GET', '/v1/sessions?limit=1000').json['sessions'] if each['timeout_ms'] == timeout_ms]
    assert sessions()
    holder.remove()
    wait_until(lambda: not sessions() and not daemon.root.stat('/t/held')['numChildren'], 15, 'the sessions and the lock end', sessions)
    for client in clients:
        client.close()


def test_removed_certificate_cannot_write_at_a_follower_that_lags(tmp_path, site):
    """When the follower resumes, it finds the write and the change of the user at the same time."""
    with Cluster.closed(tmp_path, *site.options(client_auth='want')) as cluster:
        expect(cluster.client(1).put('/t'), 201)
        leader = cluster.client(1).request('GET', '/v1/cluster').json['leader']
        follower, root = cluster[leader % 3 + 1], cluster.client(leader)
        client = Http(follower.port, context(site, True))
        for _ in range(5):
            put_user(root, 'web', grants=GRANTS, certificate='CN=web')
            assert client.may('write')
            follower.pause()
            put_user(root, 'web', grants=GRANTS)
            client.connection.request('PUT', '/v1/znodes/t', b'late')
            follower.resume()
            reply = client.connection.getresponse()
            assert reply.status == 401, reply.read()
            reply.read()
        client.close()
