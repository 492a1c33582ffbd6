# SPDX-License-Identifier: Apache-2.0
"""`addauth digest super:TOKEN` with a root token authenticates as root. With any other password, `super` is an
ordinary name."""
import pytest
from kazoo.exceptions import NoAuthError
from kazoo.security import make_acl, make_digest_acl

from harness.closed import Closed
from harness.node import Daemon
from harness.wait import wait_until

PASSWORD = 'the-old-superDigest-password-0123456789'


@pytest.fixture(scope='module')
def daemon(module_path):
    (module_path / 'token').touch(0o600)
    (module_path / 'token').write_text(PASSWORD + '\n')
    server = Daemon(module_path / 'data', '--access', 'closed', '--audit', module_path / 'audit', '--root-token-file', module_path / 'token').start()
    yield server
    server.stop()


@pytest.fixture(scope='module')
def closed(daemon):
    made = Closed(daemon)
    made.user('anonymous', {'/': 'write'})
    return made


@pytest.fixture
def login(closed, connect):
    return lambda credential: connect(auth_data=[('digest', credential)])


@pytest.fixture
def locked(closed, zk, top):
    return zk.create(f'{top}/locked', b'secret', acl=[make_acl('world', 'anyone')])


def test_super_is_root_and_its_token_is_not_stored_or_logged(daemon, closed, login, locked, top, module_path):
    tokens = (PASSWORD, closed.root.token)
    for number, token in enumerate(tokens):
        client = login(f'super:{token}')
        assert client.get(locked)[0] == b'secret'
        mine = client.create(f'{top}/mine{number}', acl=[make_acl('auth', '', all=True)])
        assert client.get_acls(mine)[0] == [make_acl('sasl', 'root', all=True)]  # not a digest of the token
        with pytest.raises(NoAuthError):
            login(f'superb:{token}').set(locked, b'')
    audit = module_path / 'audit'
    wait_until(lambda: audit.read_text().count('zookeeper_set_data') == 2, what='the lines of both refusals')
    assert all('"user":"root"' in line for line in audit.read_text().splitlines() if f'{top}/mine' in line)
    assert not any(token in written for token in tokens for written in (audit.read_text(), str(daemon.log())))


def test_super_with_another_password_is_an_ordinary_digest_identity(login, locked, zk, top):
    theirs = zk.create(f'{top}/theirs', b'x', acl=[make_digest_acl('super', 'short', all=True)])
    client = login('super:short')
    assert client.get(theirs)[0] == b'x'
    with pytest.raises(NoAuthError):
        client.get(locked)


def test_a_user_named_super_has_only_its_grants(closed, login, locked, top):
    client = login(f'super:{closed.user("super", {top: "write"}).token}')
    mine = client.create(f'{top}/mine', acl=[make_acl('auth', '', all=True)])
    assert client.get_acls(mine)[0] == [make_acl('sasl', 'super', all=True)]
    for path in (locked, '/'):
        with pytest.raises(NoAuthError):
            client.get(path)
