# SPDX-License-Identifier: Apache-2.0
"""The znodes below /zookeeper/quota show and change the quotas of the HTTP API. test_zk_shell.py uses them with zkCli.sh."""
import contextlib
import json

import pytest
from kazoo import exceptions
from kazoo.security import make_acl

from harness.client import expect
from harness.closed import Closed
from harness.node import Daemon
from harness.wait import wait_until
from harness.zookeeper.raw import CREATE, DELETE, GET, SET, Raw, create, integer, put, text, watch

QUOTA = '/zookeeper/quota'


def limits(path):
    return f'{QUOTA}{path}/zookeeper_limits'


def shown(nodes, size):
    return f'count={nodes},bytes={size}=;byteHardLimit={size};countHardLimit={nodes}'.encode()


def over_http(api, path):
    reply = api.request('GET', f'/v1/quotas{path}')
    return (reply.json['max_nodes'], reply.json['max_bytes']) if reply.status != 404 else None


def test_quotas_of_the_api_are_znodes(api, zk, top):
    for path in ('a/b', 'a/c', 'a-b', 'zookeeper_limits'):
        zk.create(f'{top}/{path}', b'123', makepath=True)
        expect(api.request('PUT', f'/v1/quotas{top}/{path}', b'{"max_nodes":5}'), 201)
    assert top[1:] in zk.get_children(QUOTA)
    assert zk.get_children(QUOTA + top) == ['a', 'a-b', 'zookeeper_limits'] and zk.exists(QUOTA + top).numChildren == 3
    assert zk.get_children(f'{QUOTA}{top}/a') == ['b', 'c']
    for path in ('a/b', 'zookeeper_limits'):
        assert zk.get_children(f'{QUOTA}{top}/{path}') == ['zookeeper_limits', 'zookeeper_stats']
        value, stat = zk.get(limits(f'{top}/{path}'))
        assert value == shown(5, -1) and stat.dataLength == len(value)
        assert zk.get(f'{QUOTA}{top}/{path}/zookeeper_stats')[0] == b'count=1,bytes=3'
    assert zk.get_children(limits(f'{top}/a/b')) == [] and zk.get_acls(limits(f'{top}/a/b'))[0] == [make_acl('world', 'anyone', read=True)]
    for path in (limits(f'{top}/a'), limits(f'{top}/a/b/below'), limits(''), f'{QUOTA}{top}/none', limits(top + '/x' * 1000)):
        assert zk.exists(path) is None


def test_descendants_are_counted(daemon, api, zk, top):
    for path in ('a/b', 'a/c'):
        zk.create(f'{top}/{path}', makepath=True)
        expect(api.request('PUT', f'/v1/quotas{top}/{path}', b'{"max_nodes":5}'), 201)
    with contextlib.closing(Raw(daemon.port)) as client:
        client.hello()
        assert client.ask(104, text(QUOTA + top)).body == integer(7)


@pytest.mark.parametrize('value, expected', [
    ('count=7,bytes=50=;byteHardLimit=50;countHardLimit=5', (7, 50)),  # setquota -n
    ('count=5,bytes=50=;byteHardLimit=50;countHardLimit=7', (7, 50)),  # setquota -N
    ('count=-1,bytes=50=;byteHardLimit=50;countHardLimit=5', (None, 50)),  # delquota -n
    ('count=5,bytes=50=;byteHardLimit=-1;countHardLimit=5', (5, None)),  # delquota -B
    ('count=7,bytes=0=;byteHardLimit=-1;countHardLimit=9', (9, 0)),
    ('count=5,bytes=9223372036854775807', (5, 2**63 - 1)),  # clients before 3.7
    ('count=-1,bytes=-1', (None, None))])
def test_changed_field_sets_the_limit(api, zk, top, value, expected):
    assert zk.create(limits(top), b'count=5,bytes=50') == limits(top) and over_http(api, top) == (5, 50)
    assert zk.set(limits(top), value.encode()).dataLength == len(zk.get(limits(top))[0])
    assert over_http(api, top) == expected


def test_refusals_change_nothing_and_are_not_no_auth(api, zk, top):
    inner = zk.create(f'{top}/a/inner', makepath=True)
    other = zk.create(f'{top}/other')
    zk.create(limits(f'{top}/a'), shown(5, -1))
    mine, good = limits(f'{top}/a'), shown(9, 9)
    for value in (None, b'', b'count=', b'count=-2', b'count=-12', b'count=1,', b'size=1', b'count=1\0', b'count=9223372036854775808', b'count=' + b'0' * 300):
        with pytest.raises(exceptions.BadArgumentsError):
            zk.set(mine, value)
    for error, function, *arguments in (
            *((exceptions.BadArgumentsError, zk.create, limits(path), good) for path in ('', top, inner, '/zookeeper', '/' + 'x' * 500)),
            (exceptions.BadArgumentsError, zk.create, limits(other), good, None, True),  # ephemeral
            (exceptions.BadArgumentsError, zk.create, QUOTA + other, b'a value'),
            (exceptions.BadArgumentsError, zk.set, mine, good, 0),
            (exceptions.BadArgumentsError, zk.set, f'{QUOTA}{top}/a/zookeeper_stats', good),
            (exceptions.BadArgumentsError, zk.set_acls, mine, [make_acl('world', 'anyone', read=True)]),
            (exceptions.InvalidACLError, zk.create, limits(other), good, [make_acl('world', 'anyone', read=True)]),
            (exceptions.NodeExistsError, zk.create, mine, good),
            (exceptions.NodeExistsError, zk.create, QUOTA + top),
            (exceptions.NoNodeError, zk.create, limits(f'{top}/none'), good),
            (exceptions.NoNodeError, zk.set, limits(inner), good),
            (exceptions.NoNodeError, zk.delete, limits(inner)),
            (exceptions.NotEmptyError, zk.delete, QUOTA + top)):
        with pytest.raises(error):
            function(*arguments)
    transaction = zk.transaction()
    transaction.delete(other)
    transaction.delete(mine)
    assert isinstance(transaction.commit()[1], exceptions.BadArgumentsError) and zk.exists(other)
    assert zk.get_children(QUOTA + top) == ['a'] and over_http(api, f'{top}/a') == (5, None)


def test_quota_can_be_deleted_after_its_znode(api, zk, top, connect):
    zk.create(limits(top), shown(5, 5))
    zk.delete(top)
    zk.delete(limits(top))
    assert over_http(api, top) is None and connect().exists(QUOTA + top) is None
    assert zk.get_children(QUOTA + top) == []  # as delquota expects it
    zk.delete(f'{QUOTA}{top}/zookeeper_stats')
    zk.delete(QUOTA + top)
    assert zk.exists(QUOTA + top) is None


@pytest.mark.deep
def test_pipelined_requests_keep_their_order_on_each_node(cluster):
    for number, node in cluster.nodes.items():
        top = f'/at-once-{number}'
        steps = [(CREATE, create(top), 0), (CREATE, create(limits(top), b'count=1'), 0), (CREATE, create(f'{top}/a'), -125),
                 (SET, put(limits(top), b'bytes=9'), 0), (SET, put(limits(top), b'count=2'), 0), (CREATE, create(f'{top}/a'), 0),
                 (GET, watch(limits(top), False), 0), (DELETE, text(limits(top)) + integer(-1), 0), (CREATE, create(f'{top}/b'), 0),
                 (GET, watch(limits(top), False), -101)]
        with contextlib.closing(Raw(node.port, node.host)) as client:
            client.hello()
            client.send(*((xid, kind, body) for xid, (kind, body, _) in enumerate(steps, 1)))
            replies = [client.reply() for _ in steps]
        assert [(reply.xid, reply.error) for reply in replies] == [(xid, step[2]) for xid, step in enumerate(steps, 1)]
        assert replies[6].body.startswith(text(shown(2, 9)))


@pytest.fixture
def closed(tmp_path):
    server = Daemon(tmp_path / 'data', '--access', 'closed', '--audit', tmp_path / 'audit').start()
    yield Closed(server)
    server.stop()


def test_permissions_are_those_of_the_api(closed, connect, tmp_path):
    def user(name, grants):
        return connect(closed.server.port, auth_data=[('digest', f'{name}:{closed.user(name, grants).token}')])

    operator, web = user('operator', {'/': 'admin'}), user('web', {'/web': 'admin'})
    for path in ('/web', '/secret'):
        operator.create(path)
        operator.create(limits(path), shown(5, -1))
    assert web.get_children(QUOTA) == ['web'] and web.get(limits('/web'))[0] == shown(5, -1) and web.exists(f'{QUOTA}/secret') is None
    guest = connect(closed.server.port)
    for function, *arguments in ((guest.get_children, QUOTA), (guest.delete, limits('/web')), (web.get, limits('/secret')), (web.get, limits('/none')),
                                 (web.set, limits('/web'), shown(9, 9)), (web.delete, limits('/web')), (web.create, f'{QUOTA}/new')):
        with pytest.raises(exceptions.NoAuthError):
            function(*arguments)
    assert over_http(closed.root, '/web') == (5, None)
    operator.delete(limits('/web'))

    def changes():
        lines = [json.loads(line) for line in (tmp_path / 'audit').read_text().splitlines(keepends=True) if line.endswith('\n')]
        return [(line['user'], line['operation'], *line['paths']) for line in lines if line['operation'].endswith('_quota')]

    wait_until(lambda: len(changes()) == 3, what='three lines')
    assert changes() == [('operator', 'zookeeper_set_quota', '/web'), ('operator', 'zookeeper_set_quota', '/secret'),
                         ('operator', 'zookeeper_delete_quota', '/web')]


def test_an_access_list_hides_the_same_names_as_in_the_api(closed, connect):
    users = {name: closed.user(name, grants) for name, grants in (
        ('operator', {'/': 'admin'}), ('reader', {'/': 'read'}), ('insider', {'/private/customer': 'read'}))}
    clients = {name: connect(closed.server.port, auth_data=[('digest', f'{name}:{user.token}')]) for name, user in users.items()}
    for path in ('/private/customer', '/public'):
        clients['operator'].create(path, makepath=True)
        clients['operator'].create(limits(path), shown(5, -1))
    clients['operator'].set_acls('/private', [make_acl('sasl', 'operator', all=True)])
    for name, names in (('operator', ['private', 'public']), ('reader', ['public']), ('insider', ['private'])):
        assert clients[name].get_children(QUOTA) == names
        assert (b'customer' in expect(users[name].request('GET', '/v1/quotas'), 200).body) == ('private' in names)
    assert clients['reader'].exists(f'{QUOTA}/private') is None
    assert clients['reader'].get(limits('/private/customer'))[0] == shown(5, -1)  # a list does not protect a known path
