# SPDX-License-Identifier: Apache-2.0
"""The five rules by which a ZooKeeper client gets its grants. Each user may write only below its own name."""
import itertools
import json

import pytest
from kazoo.exceptions import NoAuthError
from kazoo.security import CREATOR_ALL_ACL

from harness.client import expect
from harness.closed import Closed
from harness.node import Daemon
from harness.pace import patience
from harness.zookeeper.raw import AUTH, CREATE, GET, PING, Raw, create, integer, text, watch
from harness.zookeeper.secured import DIGEST, Site

from .logins import CREATOR_ACL, NO_AUTH, Login, names_of, warning

USERS = 'of-token', 'of-login', 'of-certificate', 'proven', 'anonymous'
ANN, BOB = Site.password('ann'), Site.password('bob')
numbers = itertools.count(1)


@pytest.fixture(scope='module')
def site(module_path):
    with Site(module_path / 'site') as made:
        yield made


@pytest.fixture(scope='module')
def daemon(module_path, site):
    server = Daemon(module_path / 'data', *site.options(DIGEST, client_auth='want'), '--zookeeper-login-user', 'proven').start()
    yield server
    server.stop()


@pytest.fixture(scope='module')
def web(site):
    return site.certificate('CN=web')


class Users(Closed):
    def put(self, name, **fields):
        self.root.put(f'/{name}', '')
        reply = self.root.request('PUT', f'/v1/users/{name}?widen', json.dumps({'grants': {f'/{name}': 'write'}, **fields}).encode())
        assert reply.status in (200, 201), reply
        return reply.json.get('token')

    def delete(self, name):
        return self.root.request('DELETE', f'/v1/users/{name}?widen')


@pytest.fixture
def users(daemon):
    made = Users(daemon)
    yield made
    for name in (*USERS, 'ann'):
        made.delete(name)


def user_of(client):
    """Returns the user whose grants the client has, judged by its very next writes."""
    def may_write(name):
        if isinstance(client, Raw):
            return client.ask(CREATE, create(f'/{name}/{next(numbers)}')).error != NO_AUTH
        try:
            return client.create(f'/{name}/{next(numbers)}')
        except NoAuthError:
            return False
    return ' '.join(filter(may_write, (*USERS, 'ann')))


def test_first_rule_that_applies_decides_also_on_an_open_connection(daemon, site, users, web):
    both = site.connect(daemon.port, ANN | web)
    states = []
    both.add_listener(states.append)
    assert user_of(both) == ''
    for name, fields in ('anonymous', {}), ('proven', {}), ('of-certificate', {'certificate': 'CN=web'}), ('of-login', {'logins': ['sasl:ann']}):
        users.put(name, **fields)
        assert user_of(both) == name
    users.put('of-login', logins=[])
    assert user_of(both) == 'of-certificate'
    users.put('of-certificate')
    assert user_of(both) == 'proven'
    both.add_auth('digest', f'of-token:{users.put("of-token")}')
    users.put('of-login', logins=['sasl:ann'])
    assert user_of(both) == 'of-token' and not states
    assert {(entry.id.scheme, entry.id.id) for entry in both.get_acls(both.create('/of-token/own', acl=CREATOR_ALL_ACL))[0]} == {
        ('sasl', 'ann'), ('sasl', 'of-token'), ('x509', 'CN=web')}
    both.stop()


def test_users_of_the_rules_2_to_4_add_no_name(daemon, site, users, web):
    users.put('proven', certificate='CN=other')
    ann, bob = Login(daemon.port, ANN).finish(), Login(daemon.port, BOB).finish()
    assert ann.ask(CREATE, text('/proven/ann') + text('') + CREATOR_ACL + integer(0)).error == 0
    assert bob.ask(GET, watch('/proven/ann')).error == NO_AUTH and names_of(bob) == {'sasl:bob'}
    users.put('of-login', logins=['sasl:bob'], certificate='CN=web')
    assert user_of(bob) == 'of-login' and names_of(bob) == {'sasl:bob'}
    client = site.connect(daemon.port, web)
    client.add_auth('x509', '')
    assert [(entry.id.scheme, entry.id.id) for entry in client.get_acls(client.create('/of-login/web', acl=CREATOR_ALL_ACL))[0]] == [('x509', 'CN=web')]
    client.stop()


def test_equal_names_give_no_grants(daemon, users):
    users.put('ann')
    assert user_of(Login(daemon.port, ANN).finish()) == ''
    warning(daemon, 'the user proven of --zookeeper-login-user does not exist', 'curlew user')


def test_log_names_the_login_that_has_no_user(start, site):
    node = start(*site.options(DIGEST), '--access', 'closed')
    assert user_of(Login(node.port, ANN).finish()) == ''
    warning(node, 'no user has the login sasl:ann', '--zookeeper-login-user')


def test_token_stays_when_a_login_follows(daemon, users):
    users.put('proven')
    ann = Login(daemon.port, ANN)
    assert ann.ask(AUTH, integer(0) + text('digest') + text(f'of-token:{users.put("of-token")}')).error == 0
    assert user_of(ann.finish()) == 'of-token' and names_of(ann) == {'sasl:ann', 'sasl:of-token'}


def test_connection_closes_when_its_user_is_deleted(daemon, users):
    users.put('proven')
    users.put('of-login', logins=['sasl:ann'])
    ann = Login(daemon.port, ANN).finish()
    expect(users.delete('of-login'), 204)
    assert ann.ended()
    assert user_of(Login(daemon.port, ANN, ann).finish()) == 'proven'


@pytest.mark.deep
def test_only_clients_that_find_no_rights_lose_their_sessions_after_ten_seconds(daemon, users):
    """One client uses a user that is created after its login. Two pause, before and during the login of a reconnection."""
    early = Login(daemon.port, ANN).finish()
    users.put('proven')
    assert early.ask(CREATE, create('/proven/lock', mode=1)).error == 0
    before, during, without = (Login(daemon.port, ANN, Login(daemon.port, ANN).finish()) for _ in range(3))
    assert during.send_token().take_reply() and without.ask(PING).error == 0
    without.socket.settimeout(patience(30))
    assert without.ended()
    for client in early, before.finish(), during.finish():
        assert client.ask(GET, watch('/proven/lock')).error == 0


def test_login_user_closes_the_node_to_all_that_prove_nothing(daemon, site, users):
    users.put('proven')
    stranger, encrypted = Login(daemon.port, ANN), site.connect(daemon.port, site.tls())
    assert stranger.ask(AUTH, integer(0) + text('digest') + text('proven:any')).error == 0
    assert user_of(stranger) == '' and user_of(encrypted) == ''
    assert 'CURLEW_PUBLISHED' not in expect(users.asker().put('/proven/by-http', ''), 401).json['detail']
    encrypted.stop()


def test_open_node_gives_its_rights_unless_a_user_has_the_login(start, site):
    node = start(*site.options(DIGEST))
    users = Users(node)
    for name in USERS[:2]:
        users.put(name, logins=['sasl:ann'] * (name == 'of-login'))
    assert user_of(Login(node.port, ANN).finish()) == 'of-login'
    assert user_of(Login(node.port, BOB).finish()) == ' '.join((*USERS, 'ann'))


def test_certificate_counts_only_with_the_option(start, site, web):
    node = start('--access', 'closed', *site.options(client_auth='want')[:-2])
    users = Users(node)
    users.put('anonymous')
    users.put('of-certificate', certificate='CN=web')
    client = site.connect(node.port, web)
    assert user_of(client) == 'anonymous'
    client.stop()
