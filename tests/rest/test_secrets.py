# SPDX-License-Identifier: Apache-2.0
"""Uses every kind of secret, both correctly and in the wrong places. No secret may appear in the log, the audit log,
the metrics or the process list. A reply may contain one only where it issues the secret or sets a cookie. The last
test checks the disk."""
import json
import pathlib

import pytest

from harness.client import Client, expect
from harness.closed import basic, root_token
from harness.node import Daemon
from harness.zookeeper.raw import AUTH, Raw, create, integer, text

CHOSEN = 'a-token-of-our-own/0123456789/abcdef'
KEY = 'idempotency-key-of-one-client'
PASSWORD = 'old-digest-password'
VALUE = 'the value of a znode'


class Run:
    """One closed node, all of its output, and the secrets that were used."""

    def __init__(self, directory):
        self.own_root = directory / 'root-token-of-our-own'
        self.own_root.write_text('root-token-for-automation.0123456789\n')
        self.own_root.chmod(0o600)
        self.audit = directory / 'audit.log'
        self.server = Daemon(directory / 'data', '--access', 'closed', '--audit', self.audit, '--root-token-file',
                             self.own_root, '--log-level', 'debug', '--slow-request', '1ms').start()
        self.client = Client(self.server.port)
        self.secrets = {'root': root_token(self.server), 'own root': self.own_root.read_text().strip(), 'value': VALUE}
        self.replies = []

    def ask(self, method, url, body=None, told=(), **headers):
        """Sends a request and records the reply. `told` names the members that issue a secret; their values are
        removed from the record."""
        names = {name.replace('_', '-'): value for name, value in headers.items()}
        reply = self.client.request(method, url, body if body is None or isinstance(body, bytes) else json.dumps(body).encode(),
                                    names, check=False)
        shown = reply.body.decode()
        for name in told:
            secret = reply.json[name]
            self.secrets[f'{name} {len(self.secrets)}'] = secret.rpartition('.')[2] if name == 'credential' else secret
            shown = shown.replace(secret, '')
        pairs = [f'{name}: {value}' for name, value in reply.headers.pairs if name != 'set-cookie']
        self.replies.append('\n'.join([f'{method} {url}', *pairs, shown]))
        return reply

    def output(self):
        """Yields (source, text) for all output of the node. Stops the node to read its logs."""
        yield 'the list of processes', pathlib.Path(f'/proc/{self.server.process.pid}/cmdline').read_text()
        for target in '/metrics', '/v1/cluster', '/v1/users', '/v1/tokens?user=web', '/v1/sessions', '/v1/whoami':
            yield target, expect(self.client.request('GET', target, headers=self.root), 200).body.decode()
        yield from (('a reply', reply) for reply in self.replies)
        self.server.stop()
        yield 'the log', self.server.log()
        yield 'the audit log', self.audit.read_text()

    @property
    def root(self):
        return {'Authorization': basic('root', self.secrets['root'])}


def use_all(run):
    """Correctly uses every request that takes or creates a secret."""
    root = run.root
    made = expect(run.ask('PUT', '/v1/users/web', {'grants': {'/': 'write'}}, ['token'], **root), 201).json['token']
    web = {'Authorization': f'Bearer {made}'}
    run.secrets['basic'] = basic('web', made).split()[1]
    expect(run.ask('POST', '/v1/tokens', {'user': 'web', 'token': CHOSEN}, **root), 201)
    expect(run.ask('POST', '/v1/tokens', {'ttl_ms': 60000}, ['token'], **web), 201)
    run.secrets.update(chosen=CHOSEN, key=KEY, password=PASSWORD)
    cookie = expect(run.ask('POST', '/v1/login', **web), 204).headers['Set-Cookie'].partition(';')[0]
    expect(run.ask('GET', '/v1/whoami', Cookie=cookie), 200)
    session = expect(run.ask('POST', '/v1/sessions', {'timeout_ms': 10000}, ['credential'], **web), 201).json['credential']
    expect(run.ask('PUT', '/v1/znodes/a', VALUE.encode(), Idempotency_Key=KEY, **web), 201)
    expect(run.ask('POST', '/v1/znodes/e?ephemeral', VALUE.encode(), Curlew_Session=session, **web), 201)
    expect(run.ask('PUT', '/v1/znodes/a', b'other', Idempotency_Key=KEY, **web), 422)
    return web, session


def misuse_all(run, web, session):
    """Makes the mistakes that people make with secrets."""
    secrets = run.secrets
    for name, header in (('root', 'X-Token'), ('chosen', 'Curlew-Session'), ('root', 'Curlew-Lock'),
                         ('root', 'Authorization'), ('chosen', 'Cookie'), ('root', 'If-Match'), ('key', 'Prefer')):
        run.ask('PUT', '/v1/znodes/b', b'x', **{**web, header: secrets[name]})
    for authorization in basic('other', CHOSEN), f'Basic {CHOSEN}', f'Bearer  {CHOSEN}x', f'Token {CHOSEN}':
        assert run.ask('GET', '/v1/znodes/a', Authorization=authorization).status == 401
    run.ask('GET', '/v1/whoami', **{**web, 'Curlew-Session': session[:-1]})
    for body in ({'grants': {}, 'token': 'short'}, {'user': 'web', 'token': CHOSEN, 'tokem': CHOSEN},
                 {'token': [CHOSEN]}, {'user': CHOSEN}, ('{"token":"' + CHOSEN).encode()):
        assert run.ask('POST', '/v1/tokens', body, **run.root).status in (400, 404)
    run.ask('PUT', '/v1/users/other', {'grants': {'/a': CHOSEN}}, **run.root)


def use_zookeeper(run):
    for credential in f'web:{CHOSEN}', f'old:{PASSWORD}':
        client = Raw(run.server.port)
        client.hello()
        run.secrets[f'password {len(run.secrets)}'] = client.password.hex()
        assert client.ask(AUTH, integer(0) + text('digest') + text(credential)).error == 0
        client.ask(1, create('/z', VALUE.encode(), 1))
        client.close()


@pytest.fixture(scope='module')
def run(module_path):
    made = Run(module_path)
    web, session = use_all(made)
    misuse_all(made, web, session)
    use_zookeeper(made)
    yield made
    made.server.stop()


def test_no_output_has_a_secret(run):
    assert len(run.secrets) >= 11
    for what, shown in run.output():
        for name, secret in run.secrets.items():
            assert secret not in shown, f'{what} has the secret "{name}": {shown[:2000]}'


def test_the_disk_has_only_hashes_of_secrets(run):
    """The exceptions are znode values, idempotency keys, and the root token, which has its own file."""
    run.server.stop()
    files = [file for file in run.server.directory.rglob('*') if file.is_file() and file.name != 'root-token'
             and file.parent.name != 'live']
    assert any('journal' in str(file) for file in files)
    for file in files:
        data = file.read_bytes()
        for name, secret in run.secrets.items():
            assert name in ('value', 'key') or secret.encode() not in data, f'{file} has the secret "{name}"'
