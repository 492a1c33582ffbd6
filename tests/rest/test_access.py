# SPDX-License-Identifier: Apache-2.0
"""Access control on a closed node: tries each operation of openapi.yaml with each kind of credential."""
import contextlib
import json

import pytest

from harness import contract
from harness.client import TIMEOUT_S, connection_to, expect
from harness.closed import Closed, basic
from harness.node import Daemon
from harness.pace import patience

OPERATIONS = {operation['operationId']: (template, method, operation['x-needs'])
              for template, method, operation in contract.operations()}
WRONG = 'clw_00000000000000000000000000000000'


@pytest.fixture(scope='module')
def closed(module_path):
    server = Daemon(module_path / 'closed', '--access', 'closed').start()
    made = Closed(server)
    for path in ('/t', '/t/a', '/hidden', '/hidden/deep'):
        expect(made.root.put(path), 201)
    yield made
    server.stop()
    made.check_log()


# ---- Operations and their permissions ------------------------------------------------------------

NO_SESSION = '/v1/sessions/0x1'
MULTI = json.dumps({'ops': [{'op': 'check', 'path': '/t', 'version': -1}]}).encode()

# For each operation: the request target, the body, the path on which it needs its access level, the status with
# sufficient rights, and whether it checks Curlew-Session. A new route needs a row.
ROWS = {
    'root_get': ('/', None, None, 200, False),
    'livez_get': ('/livez', None, None, 200, False),
    'command_get': ('/commands/monitor', None, None, 200, False),
    'readyz_get': ('/readyz', None, None, 200, False),
    'metrics_get': ('/metrics', None, None, 200, False),
    'openapi_get': ('/openapi.yaml', None, None, 200, False),
    'openapi_json_get': ('/openapi.json', None, None, 200, False),
    'reference_get': ('/reference', None, None, 200, False),
    'client_script_get': ('/curlew.js', None, None, 200, False),
    'console_get': ('/console', None, None, 302, False),
    'console_page_get': ('/console/', None, None, 200, False),
    'console_file_get': ('/console/no-file', None, None, 404, False),
    'problem_get': ('/problems/no-auth', None, None, 200, False),
    'cluster_get': ('/v1/cluster', None, None, 200, False),
    'format_get': ('/v1/cluster/format', None, None, 200, True),
    'format_put': ('/v1/cluster/format', b'{"format":20}', '/', 200, False),
    'leader_put': ('/v1/cluster/leader', b'{"id":1}', '/', 200, False),
    'members_get': ('/v1/cluster/members', None, '/', 200, True),
    'members_post': ('/v1/cluster/members', b'{}', '/', 400, False),
    'member_get': ('/v1/cluster/members/n1', None, '/', 200, True),
    'member_put': ('/v1/cluster/members/n1', b'{}', '/', 400, False),
    'member_delete': ('/v1/cluster/members/n7', None, '/', 404, True),
    'snapshot_get': ('/v1/snapshot', None, '/', 200, True),
    'multi_post': ('/v1/multi', MULTI, '/t', 200, True),
    'watch_get': ('/v1/watch/t', None, '/t', 200, True),
    'watch_paths_get': ('/v1/watch?path=/t&path=/t/a', None, '/t', 200, True),
    'history_get': ('/v1/history/t', None, '/t', 200, True),
    'history_put': ('/v1/history/t', None, '/', 201, True),
    'history_post': ('/v1/history/t/none?at=0', None, '/t', 410, False),
    'history_delete': ('/v1/history/t/none', None, '/', 410, True),
    'old_values_delete': ('/v1/old-values/t', None, '/', 200, True),
    'old_changes_delete': ('/v1/old-changes', None, '/', 200, True),
    'quotas_get': ('/v1/quotas', None, None, 200, True),
    'quota_get': ('/v1/quotas/t', None, '/t', 404, True),
    'quota_put': ('/v1/quotas/t/a', b'{"max_nodes":100}', '/', 201, True),
    'quota_delete': ('/v1/quotas/t/none', None, '/', 404, True),
    'root_history_get': ('/v1/history', None, '/', 200, True),
    'root_history_post': ('/v1/history?at=0', None, '/', 410, False),
    'lock_get': ('/v1/locks/t/line', None, '/t', 200, True),
    'lock_post': ('/v1/locks/t/line?ttl=1s&wait=1s', b'x', '/t', 400, False),
    'lock_put': ('/v1/locks/t/line?token=1', b'', '/t', 412, True),
    'groups_get': ('/v1/groups', None, None, 200, True),
    'locks_get': ('/v1/locks', None, None, 200, True),
    'group_get': ('/v1/groups/t/line', None, '/t', 200, True),
    'group_post': ('/v1/groups/t/line?ttl=1s&timeout=1s', b'x', '/t', 400, False),
    'group_put': ('/v1/groups/t/line?token=1', b'', '/t', 412, True),
    'group_delete': ('/v1/groups/t/line?token=1', None, '/t', 412, True),
    'lock_delete': ('/v1/locks/t/line?token=1', None, '/t', 412, True),
    'acl_get': ('/v1/acl/t', None, '/t', 200, True),
    'acl_put': ('/v1/acl/t', b'{"acl":["world:anyone:cdrwa"]}', '/t', 200, True),
    'root_acl_get': ('/v1/acl', None, '/', 200, True),
    'root_acl_put': ('/v1/acl', b'{"acl":["world:anyone:cdrwa"]}', '/', 200, True),
    'sessions_get': ('/v1/sessions', None, None, 200, True),
    'sessions_post': ('/v1/sessions', b'{"timeout_ms":1000}', '/t', 201, True),
    'session_get': (NO_SESSION, None, None, 403, True),
    'session_put': (NO_SESSION, None, None, 403, True),
    'session_delete': (NO_SESSION, None, None, 403, True),
    'session_stream_get': (NO_SESSION + '/stream', None, None, 403, True),
    'whoami_get': ('/v1/whoami', None, None, 200, True),
    'login_post': ('/v1/login', None, None, 204, False),
    'login_delete': ('/v1/login', None, None, 204, False),
    'users_get': ('/v1/users', None, '/', 200, True),
    'user_get': ('/v1/users/nobody', None, '/', 404, True),
    'user_put': ('/v1/users/someone', b'{}', '/', 201, True),
    'user_delete': ('/v1/users/nobody', None, '/', 404, True),
    'tokens_get': ('/v1/tokens', None, None, 200, True),
    'tokens_post': ('/v1/tokens', b'{"ttl_ms":60000}', None, 201, True),
    'token_delete': ('/v1/tokens/0x1', None, None, 404, True),
    'root_znode_get': ('/v1/znodes', None, '/', 200, True),
    'root_znode_head': ('/v1/znodes', None, '/', 200, True),
    'root_znode_put': ('/v1/znodes', b'x', '/', 200, True),
    'root_znode_post': ('/v1/znodes', b'x', '/', 409, True),
    'root_znode_delete': ('/v1/znodes', None, '/', 400, True),
    'znode_get': ('/v1/znodes/t', None, '/t', 200, True),
    'znode_head': ('/v1/znodes/t', None, '/t', 200, True),
    'znode_put': ('/v1/znodes/t', b'x', '/t', 200, True),
    'znode_post': ('/v1/znodes/t', b'x', '/t', 409, True),
    'znode_patch': ('/v1/znodes/t/no/parent?add=1', b'', '/t', 404, True),
    'root_znode_patch': ('/v1/znodes', b'{', '/', 400, False),
    'znode_delete': ('/v1/znodes/t/none', None, '/t', 404, True),
}
LEVELS = {'read': 'read', 'write': 'write', 'writer': 'write', 'admin': 'admin', 'operator': 'admin'}
BELOW = {'read': 'none', 'write': 'read', 'admin': 'write'}
# The x-needs of these operations is `user`, because any user may call them. Their handlers still require a level for
# the requested data.
BY_HANDLER = {'multi_post': 'read', 'user_get': 'admin'}


def ask(asker, name, **headers):
    template, method, _ = OPERATIONS[name]
    url, body, *_ = ROWS[name]
    if template.startswith('/v1/watch'):
        method = 'HEAD'  # so that the reply ends
    return asker.request(method, url, body, headers)


def level_of(name):
    return BY_HANDLER.get(name) or LEVELS.get(OPERATIONS[name][2])


@pytest.mark.parametrize('name', OPERATIONS)
def test_request_without_a_token_reaches_only_public_routes(closed, name):
    needs = OPERATIONS[name][2]
    reply = ask(closed.asker(), name)
    if needs in ('nothing', 'anybody') and name != 'login_post':
        assert reply.status == ROWS[name][3], reply
    else:
        assert reply.status == 401 and reply.headers['WWW-Authenticate'] == 'Bearer', reply


@pytest.mark.parametrize('name', OPERATIONS)
def test_wrong_token_is_refused_wherever_tokens_are_checked(closed, name):
    for authorization in (f'Bearer {WRONG}', basic('root', WRONG), 'Digest x', 'Bearer', 'Basic !'):
        reply = ask(closed.asker(), name, Authorization=authorization)
        assert reply.status == (ROWS[name][3] if OPERATIONS[name][2] == 'nothing' else 401), (authorization, reply)


@pytest.mark.parametrize('name', OPERATIONS)
def test_deleted_user_is_refused_on_a_connection_that_it_has_used(closed, name):
    """The node remembers the user of a connection. `Client` is of no use here, because it may reconnect."""
    (template, method, needs), (url, body, _, status, _) = OPERATIONS[name], ROWS[name]
    headers = {'Authorization': closed.user('leaver', {'/': 'admin'}).authorization}
    with contextlib.closing(connection_to('127.0.0.1', closed.server.port, patience(TIMEOUT_S))) as connection:
        try:
            connection.request('GET', '/v1/users', headers=headers)
            reply = connection.getresponse()
            assert reply.read() and reply.status == 200 and not reply.will_close
        finally:
            expect(closed.root.request('DELETE', '/v1/users/leaver'), 204)
        if name in ('lock_post', 'group_post'):  # the node refuses the wrong query of their rows first
            url = url.partition('&')[0]
        if template.startswith('/v1/watch'):
            headers['Accept'] = 'application/x-ndjson'
        connection.request(method, url, body, headers)
        reply = connection.getresponse()
        if template.startswith('/v1/watch') and reply.status == 200:  # a stream checks its user before each event
            event = json.loads(reply.read1(65536))
            assert (event['event'], event.get('status')) == ('problem', 401), event
        else:
            assert reply.status == (status if needs == 'nothing' else 401)


@pytest.mark.parametrize('name', OPERATIONS)
def test_user_without_grants_is_refused_where_a_level_is_needed(closed, name):
    reply = ask(closed.who_may({}), name)
    assert reply.status == (403 if level_of(name) else ROWS[name][3]), reply


@pytest.mark.parametrize('name', [name for name in OPERATIONS if level_of(name)])
def test_user_one_level_too_low_is_refused(closed, name):
    level, place = level_of(name), ROWS[name][2]
    reply = ask(closed.who_may({place: BELOW[level]}), name)
    assert reply.status == 403, reply
    if reply.body and OPERATIONS[name][2] != 'writer':
        assert (reply.slug, reply.json['has'], reply.json['needs']) == ('no-auth', BELOW[level], level)


@pytest.mark.parametrize('name', [name for name in OPERATIONS if level_of(name)])
def test_user_with_the_needed_level_is_accepted(closed, name):
    reply = ask(closed.who_may({ROWS[name][2]: level_of(name)}), name)
    assert reply.status == ROWS[name][3], reply


@pytest.mark.parametrize('name', [name for name, row in ROWS.items() if row[4]])
def test_session_of_another_user_is_refused(closed, name):
    owner = closed.who_may({'/t': 'write'})
    opened = expect(owner.request('POST', '/v1/sessions', b'{"timeout_ms":60000}'), 201).json
    level = level_of(name)
    thief = closed.who_may({'/': 'admin', '/x': 'none'} if level else {'/x': 'write'})
    url, body, *_ = ROWS[name]
    reply = thief.request('HEAD' if url.startswith('/v1/watch') else OPERATIONS[name][1],
                          url.replace('0x1', opened['id']) if 'sessions' in url else url, body,
                          {'Curlew-Session': opened['credential']})
    assert reply.status == 403 and (not reply.body or reply.slug == 'session-denied'), reply
    expect(owner.request('DELETE', f'/v1/sessions/{opened["id"]}', None, {'Curlew-Session': opened['credential']}), 204)


def test_restore_needs_write_access_to_the_whole_subtree(closed):
    secretive = closed.who_may({'/t': 'write', '/t/secrets': 'read'})
    expect(secretive.request('POST', '/v1/history/t?at=0&dry'), 403, 'no-auth')


def test_table_has_exactly_one_row_per_operation():
    assert set(ROWS) == set(OPERATIONS)
