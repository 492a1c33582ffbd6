# SPDX-License-Identifier: Apache-2.0
"""Requests that execute the rules which formats 19 and 20 added (storage/command/format.h), for the log that record_release.py
records. record_release.py itself changes the members. No request makes the leader propose a REAP of a claimed container,
so only unit tests and the simulator have that rule."""
import json

import pytest
from kazoo.exceptions import InvalidACLError, NoAuthError
from kazoo.security import CREATOR_ALL_ACL, make_acl

from harness.client import expect

LAST_NUMBER = 2 ** 31 - 1
NAME_LENGTHS = (500, 501, 1000, 1001, 8192)  # around the lengths at which a name needs one more row
DEFAULT_HISTORY_CHANGES = 100000
LISTED = ['world:anyone:cdrwa', 'ip:127.0.0.1:r']
GAPS_MAX = 8
DEEP = ('/' + 'd' * 49) * 1200  # the paths of its znodes exceed the 32 MiB of a history
COUNTERS = {'1\n': 200, '\ufeff \t-7\r\n': 200, ' \n': 200, '5' + ' ' * 32: 200, '5' + ' ' * 33: 422, '1 2': 422, ' \ufeff1': 422}


def create(path, **more):
    return {'op': 'create', 'path': path, 'data': 'v', **more}


def change(path, data):
    return {'op': 'set', 'path': path, 'data': data}


def delete(path):
    return {'op': 'delete', 'path': path}


def set_acl(path, acl, **more):
    return {'op': 'set_acl', 'path': path, 'acl': acl, **more}


def enter(api, queue):
    """Enters a lock or group, and returns the reply. It is 409 if others hold the lock."""
    reply = api.request('POST', f'/v1/{queue}{"&" if "?" in queue else "?"}ttl=1h', b'me')
    assert reply.status in (200, 409), reply
    return reply


def prepare(api):
    expect(api.multi(create('/n/last', parents=True, next_sequence=LAST_NUMBER), create('/n/full'), create('/n/full/old'), create('/n/secret')), 200)
    enter(api, 'locks/n/last?shared')
    for _ in range(2):
        enter(api, 'locks/n/last')
    expect(api.request('PUT', '/v1/quotas/n/full', b'{"max_nodes":2,"max_bytes":4}'), 201)
    expect(api.request('PUT', '/v1/history/n/secret'), 201)
    for value in ('one', 'two' * 2000, 'three' * 20000):
        expect(api.put('/n/secret', value), 200)
    expect(api.request('PUT', '/v1/history/n/gaps'), 201)
    expect(api.multi(create(f'/n/gaps{DEEP}', parents=True)), 200)


def judge_quotas_at_the_end(api):
    expect(api.multi(create('/n/full/new'), delete('/n/full/old')), 200)
    expect(api.multi(change('/n/full', 'abc'), change('/n/full/new', 'a')), 200)
    expect(api.multi(change('/n/full/new', 'abc'), change('/n/full', 'a')), 200)
    expect(api.multi(create('/n/full/a'), delete('/n/full/a'), create('/n/full/b'), create('/n/other')), 403)
    expect(api.multi(change('/n/full', 'too long'), create('/n/other')), 403)
    expect(api.multi(create('/n/full/a'), delete('/n/none')), 404)
    expect(api.request('PUT', '/v1/quotas/n/full', b'{"max_nodes":1,"max_bytes":1}'), 200)  # the subtree is now above both limits
    expect(api.multi(create('/n/full/old', data='abc'), delete('/n/full/new')), 200)
    expect(api.multi(create('/n/full/a'), create('/n/full/b'), delete('/n/full/old')), 403)
    expect(api.request('DELETE', '/v1/quotas/n/full'), 204)


def set_lists_in_transactions(api):
    expect(api.multi(create('/n/listed'), set_acl('/n/listed', LISTED, version=0), change('/n/listed', 'w')), 200)
    expect(api.multi(change('/n/listed', 'x'), set_acl('/n/listed', LISTED, version=0)), 412, 'bad-version')
    expect(api.multi(set_acl('/n/listed', ['world:anyone:r']), change('/n/listed', 'x')), 403)
    expect(api.multi(set_acl('/n/listed', ['world:anyone:cdrwa']), set_acl('/n/listed', LISTED), delete('/n/listed')), 200)


def use_long_names(api):
    paths = [f'/n/long/{first}{"n" * (length - 1)}' for first in 'an' for length in NAME_LENGTHS]
    expect(api.multi(create('/n/long'), *map(create, paths), create(f'{paths[-1]}/{"é" * 300}')), 200)
    expect(api.multi(*(change(path, 'w') for path in paths), delete(paths[1]), delete(paths[4])), 200)
    expect(api.multi(create(paths[4]), delete('/n/none')), 404)
    for length in (490, 491, 8182, 8183):
        api.multi(create(f'/n/long/{"s" * length}', sequential=True))
    session = expect(api.request('POST', '/v1/sessions', b'{"timeout_ms":60000}'), 201).json['credential']
    owner = {'Curlew-Session': session}
    ops = [create(f'{paths[2]}/{"e" * 700}', ephemeral=True), create(f'/n/long/{"q" * 600}-', ephemeral=True, sequential=True)]
    expect(api.request('POST', '/v1/multi', json.dumps({'ops': ops}).encode(), owner), 200)
    enter(api, 'locks/n/long')
    expect(api.request('DELETE', f'/v1/sessions/{session.partition(".")[0]}', None, owner), 204)
    api.multi(*(create(f'/n/long/{"w" * 8000}{number}') for number in range(2)))
    while api.delete('/n/long', recursive=True, limit=20).status == 200:  # each 500 bytes of a name count
        pass


def pass_the_last_number(api):
    for name in ('x-', 'member-7-', 'member-7-', '__READ__', 'n' * 600):
        expect(api.multi(create(f'/n/last/{name}', sequential=True)), 200)
        enter(api, 'locks/n/last')
    for name, queue in (('read', 'locks/n/read?shared'), ('slots', 'locks/n/slots?slots=4'), ('group', 'groups/n/group')):
        expect(api.multi(create(f'/n/{name}', next_sequence=LAST_NUMBER - 1)), 200)
        tokens = [int(expect(enter(api, queue), 200).body) for _ in range(4)]
        expect(api.request('DELETE', f'/v1/{queue.partition("?")[0]}?token={tokens[-1]}'), 204)
        expect(enter(api, queue), 200)  # it gets the same number again
    for number in range(62, 66):  # only the last names with a mark are searched for a number
        expect(api.multi(*(create(f'/n/group/member-9-{i}') for i in range(0 if number == 62 else number - 1, number))), 200)
        api.multi(create('/n/group/s-', sequential=True))
        api.multi(*(delete(f'/n/group/{name}') for name in api.children('/n/group') if name.startswith('s-')))
    expect(api.multi(create('/n/end', next_sequence=LAST_NUMBER), create('/n/end/x-9999999997')), 200)
    for status in (200, 422):
        expect(api.multi(create('/n/end/x-', sequential=True)), status)
    expect(api.multi(create('/n/wide', next_sequence=LAST_NUMBER), *(create(f'/n/wide/{i}') for i in range(600))), 200)
    expect(api.multi(*[create('/n/wide/s-', sequential=True)] * 1000), 422)  # the search for the number counts as work


def erase(api):
    for value in ('four', 'five' * 2000, 'six' * 30000, ''):
        expect(api.put('/n/secret', value), 200)
    expect(api.multi(create('/n/secret/below'), change('/n/secret/below', 'w'), create('/n/secrets'), delete('/n/secret/below')), 200)
    for path in ('/n/secret/below', '/n/secret', '/n/secret', '/n/none'):
        expect(api.request('DELETE', f'/v1/old-values{path}'), 200)
    expect(api.put('/n/secret', 'seven'), 200)


def fill_the_default_history(api):
    """Reaches both of its limits, and then empties it in several steps."""
    for _ in range(DEFAULT_HISTORY_CHANGES // 1000 + 2):
        expect(api.multi(*[change('/n/secrets', 'x')] * 1000), 200)
    expect(api.request('DELETE', '/v1/old-values/n/secrets'), 200)
    # Each change holds its whole path, so a deep path fills the history with a short request. The second one alone
    # exceeds the limit.
    for name, depth in (('a', 5000), ('b', 6000)):
        expect(api.multi(create(f'/n/{name}' + '/d' * depth, parents=True)), 200)
        expect(api.put('/n/secrets', name), 200)
    expect(api.request('DELETE', '/v1/old-changes'), 200)


def add_to_counters(api):
    for value, status in COUNTERS.items():
        api.put('/n/counter', value)
        expect(api.request('PATCH', '/v1/znodes/n/counter?add=9', b''), status)


def delete_in_pieces(api, path, limit):
    while (reply := api.delete(path, recursive=True, limit=limit)).status == 200 and reply.json['more']:
        pass


def leave_gaps(api):
    """Reaches the limits of a list of gaps. Each gap is in the default history, and those in /n/gaps in a second one."""
    delete_in_pieces(api, f'/n/gaps{DEEP[:50]}', 500)
    tops = ['/n/gaps/whole', f'/n/gaps/{"g" * 1024}', *(f'/n/gap{number}' for number in range(GAPS_MAX - 2))]
    expect(api.multi(*map(create, tops)), 200)
    expect(api.multi(create(tops[0] + DEEP, parents=True), delete('/n/none')), 404)
    for top in tops:
        expect(api.multi(change(top, 'w'), create(top + DEEP, parents=True)), 200)
    expect(api.delete(tops[0], recursive=True), 204)  # one gap too many
    expect(api.request('DELETE', '/v1/old-values/n/gaps'), 200)
    for top in tops[1:]:
        expect(api.delete(top, recursive=True), 204)
    expect(api.request('DELETE', '/v1/history/n/gaps'), 204)


def fill_the_log_of_lists(api):
    """An entry holds its whole path, so 300 of these exceed the 2 MiB."""
    path = f'/n/{"l" * 8000}'
    expect(api.multi(create(path)), 200)
    for _ in range(3):
        expect(api.multi(*[set_acl(path, LISTED), set_acl(path, LISTED[:1])] * 50), 200)


def prove_names(api, root, site):
    """`site` has the passwords and the certificates that the node accepts."""
    def put_user(name, status, **members):
        expect(root.request('PUT', f'/v1/users/{name}', json.dumps({'grants': {'/n': 'write'}, **members}).encode()), status)

    put_user('ops', 201, logins=['sasl:ann', 'sasl:other'])
    put_user('web', 409, logins=['sasl:ann'])
    put_user('web', 201, certificate='CN=web')
    identities = site.password('ann'), site.password('bob'), site.certificate('CN=web'), site.password('bob') | site.certificate('CN=unknown')
    ann, bob, web, both = clients = [site.connect(api.port, identity) for identity in identities]
    for number, client in enumerate(clients):
        client.create(f'/n/own{number}', b'', CREATOR_ALL_ACL)
        client.create(f'/n/own{number}/e', b'', ephemeral=True)
    both.set('/n/own1', b'by the name')
    ann.set_acls('/n/own0', [make_acl('x509', 'CN=web', all=True)])
    web.set('/n/own0', b'by the subject')
    for client, path in ((ann, '/n/own0'), (bob, '/n/own2'), (web, '/n/own1')):
        with pytest.raises(NoAuthError):
            client.set(path, b'refused')
    with pytest.raises(InvalidACLError):
        ann.create('/n/refused', b'', [make_acl('sasl', 'a@b@c', all=True)])
    for client in clients:
        client.stop()
    for number in range(len(clients)):
        expect(root.delete(f'/n/own{number}'), 204)
    put_user('ops', 200, logins=['sasl:other', 'sasl:bob'])
    put_user('ops', 200)
    put_user('web', 200, logins=['sasl:bob'])
    for name in ('ops', 'web'):
        expect(root.request('DELETE', f'/v1/users/{name}'), 204)


def meet_all(api, root, site):
    prepare(api)
    add_to_counters(api)
    prove_names(api, root, site)
    for rule in (leave_gaps, fill_the_log_of_lists, judge_quotas_at_the_end, set_lists_in_transactions, use_long_names, pass_the_last_number, erase,
                 fill_the_default_history):
        rule(api)
    expect(api.request('DELETE', '/v1/history/n/secret'), 204)
    while api.delete('/n', recursive=True, limit=5000).status == 200:
        pass
    expect(api.request('DELETE', '/v1/old-changes'), 200)


def leave_rows(api, root):
    """Leaves each new kind of row in the state, so that the backup has it."""
    expect(api.multi(*(create(f'/rows/{"n" * length}', parents=True) for length in NAME_LENGTHS), create('/rows/last', next_sequence=LAST_NUMBER)), 200)
    for _ in range(2):
        expect(api.multi(create('/rows/last/s-', sequential=True)), 200)
    expect(api.request('PUT', '/v1/history/rows'), 201)
    for value in ('secret', 'public'):
        expect(api.put('/rows', value), 200)
    expect(api.request('DELETE', '/v1/old-values/rows'), 200)
    expect(api.put('/rows', 'later'), 200)
    expect(api.multi(set_acl('/rows/last', LISTED)), 200)
    token = int(expect(enter(api, 'locks/rows/claimed'), 200).body)
    expect(api.put('/rows/claimed', 'kept'), 200)
    expect(api.request('DELETE', f'/v1/locks/rows/claimed?token={token}'), 204)
    expect(root.request('PUT', '/v1/users/rows', b'{"grants":{"/rows":"read"},"logins":["sasl:one","sasl:two/host@REALM"]}'), 201)
