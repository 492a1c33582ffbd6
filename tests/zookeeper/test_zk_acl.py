# SPDX-License-Identifier: Apache-2.0
"""Access lists through ZooKeeper's protocol. The fixture's node is open, so a client without credentials is known
only by its address."""
import json

import pytest
from kazoo import exceptions
from kazoo.security import CREATOR_ALL_ACL, OPEN_ACL_UNSAFE, READ_ACL_UNSAFE, make_acl, make_digest_acl

from harness.client import expect
from harness.closed import Closed
from harness.node import Daemon
from harness.zookeeper.raw import AUTH, CHANGED, CHILD, GET, Raw, integer, put, text, watch


@pytest.fixture
def owner(connect):
    return connect(auth_data=[('digest', 'me:secret')])


def entries(acls):
    return [(acl.id.scheme, acl.id.id, acl.perms) for acl in acls]


def test_creator_all_acl_keeps_other_clients_out(zk, owner, top, api):
    path = owner.create(f'{top}/a', b'1', acl=CREATOR_ALL_ACL)
    mine = make_digest_acl('me', 'secret', all=True)
    acls, stat = owner.get_acls(path)
    assert (entries(acls), stat.aversion) == ([('digest', mine.id.id, 31)], 0)
    for refused in (lambda: zk.get(path), lambda: zk.exists(path), lambda: zk.set(path, b''), lambda: zk.get_acls(path),
                    lambda: zk.get_children(path), lambda: zk.create(path + '/b'), lambda: zk.delete(path + '/b'),
                    lambda: zk.set_acls(path, OPEN_ACL_UNSAFE)):
        with pytest.raises(exceptions.NoAuthError):
            refused()
    expect(api.get(path), 403, 'no-auth')
    assert owner.set_acls(path, [mine, make_acl('world', 'anyone', read=True)], version=0).aversion == 1
    assert zk.get(path)[0] == b'1'
    assert entries(zk.get_acls(path)[0]) == [('digest', 'me:x', 31), ('world', 'anyone', 1)]
    zk.delete(path)  # the parent's list decides this


def test_acl_errors_are_checked_in_zookeepers_order(zk, top):
    for acl in [], [make_acl('world', 'somebody', all=True)], [make_acl('digest', 'me', all=True)], CREATOR_ALL_ACL, \
            [make_acl('super', '', all=True)]:
        with pytest.raises(exceptions.InvalidACLError):
            zk.set_acls(top + '/none', acl)
    with pytest.raises(exceptions.InvalidACLError):
        zk.create(top + '/no/parent', acl=CREATOR_ALL_ACL)
    with pytest.raises(exceptions.NoNodeError):
        zk.set_acls(top + '/none', OPEN_ACL_UNSAFE)
    with pytest.raises(exceptions.BadVersionError):
        zk.set_acls(top, OPEN_ACL_UNSAFE, version=3)
    zk.set_acls(top, READ_ACL_UNSAFE)
    with pytest.raises(exceptions.NoAuthError):
        zk.set_acls(top, OPEN_ACL_UNSAFE, version=3)
    with pytest.raises(exceptions.NoAuthError):
        zk.delete(top + '/none')
    assert entries(zk.get_acls('/zookeeper')[0]) == [('world', 'anyone', 1)]


def test_multi_sets_and_checks_access_lists(zk, owner, top):
    made = owner.transaction()
    made.create(f'{top}/m', b'x', acl=CREATOR_ALL_ACL)
    made.create(f'{top}/m/n', b'x')
    assert made.commit() == [f'{top}/m', f'{top}/m/n']
    checked = zk.transaction()
    checked.check(f'{top}/m', -1)
    assert isinstance(checked.commit()[0], exceptions.NoAuthError)
    assert zk.get(f'{top}/m/n')[0] == b'x'


def test_hidden_event_is_not_sent_but_consumes_its_watch(daemon, owner, top):
    client = Raw(daemon.port)
    client.hello()
    for path in 'a', 'b':
        owner.create(f'{top}/{path}')
        assert client.ask(GET, watch(f'{top}/{path}')).error == 0
    assert client.ask(106, text(top) + integer(1)).error == 0
    owner.set_acls(f'{top}/a', [make_digest_acl('me', 'secret', all=True)])
    owner.set(f'{top}/a', b'hidden')
    owner.set(f'{top}/b', b'seen')
    owner.delete(f'{top}/a')
    owner.create(f'{top}/a')
    assert [client.reply().event for _ in range(2)] == [(CHANGED, f'{top}/b'), (1, f'{top}/a')]
    assert client.ask(17, text(f'{top}/a') + integer(2)).error == -121


def test_child_events_of_a_hidden_parent_are_not_sent(daemon, owner, top):
    client = Raw(daemon.port)
    client.hello()
    assert client.ask(106, text(top) + integer(0)).error == 0
    owner.set_acls(top, [make_digest_acl('me', 'secret', all=True)])
    owner.create(f'{top}/a')
    owner.set_acls(top, OPEN_ACL_UNSAFE)
    owner.create(f'{top}/b')
    assert client.reply().event == (CHILD, top)
    assert client.ask(107).error == 0


def test_digest_identities_accumulate_up_to_a_limit(daemon, top):
    client = Raw(daemon.port)
    client.hello()
    for credential in 'a:1', 'a:1', 'b:2', 'nothing':
        assert client.ask(AUTH, integer(0) + text('digest') + text(credential)).error == 0
    told = client.ask(107).body
    assert told[:4] == integer(4) and told.endswith(text('digest') + text('a') + text('digest') + text('b')
                                                    + text('digest') + text('nothing'))
    assert client.ask(5, put(top, b'x')).error == 0
    errors = []
    while len(errors) < 100 and not any(errors):
        errors.append(client.ask(AUTH, integer(0) + text('digest') + text(f'{len(errors)}:password')).error)
    assert errors[0] == 0 and errors[-1] == -115 and client.ended()


def test_users_are_known_by_name_on_a_closed_node(module_path, connect):
    server = Daemon(module_path / 'closed', '--access', 'closed').start()
    closed = Closed(server)
    expect(closed.root.put('/web'), 201)
    web, other = (closed.user(name, {'/web': 'write'}) for name in ('web', 'other'))
    client = connect(server.port, auth_data=[('digest', f'web:{web.token}')])
    client.create('/web/a', b'x', acl=CREATOR_ALL_ACL)
    assert entries(client.get_acls('/web/a')[0]) == [('sasl', 'web', 31)]
    expect(other.get('/web/a'), 403, 'no-auth')
    assert web.data('/web/a') == b'x'
    token = closed.token(closed.root, user='web')['token']  # another token of the same user
    assert connect(server.port, auth_data=[('digest', f'web:{token}')]).get('/web/a')[0] == b'x'
    root = connect(server.port, auth_data=[('digest', f'root:{closed.root.token}')])
    root.set('/web/a', b'y')
    closed.user('anonymous', {'/web': 'write'})  # for programs that use their own passwords
    old = connect(server.port, auth_data=[('digest', 'old:password')])
    old.create('/web/old', b'x', acl=CREATOR_ALL_ACL)
    with pytest.raises(exceptions.NoAuthError):
        connect(server.port).get('/web/old')
    told = expect(closed.root.request('GET', '/v1/acl/web/old'), 200)
    assert json.loads(told.body)['acl'][0].startswith('digest:old:')
    for asker in client, root, old:
        asker.stop()
    server.stop()
