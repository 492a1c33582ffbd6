#!/usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""make.py COMMIT NAME: records the data and the interfaces of a release in tests/upgrades/NAME. Run it once, on the
day of the release. Never change the files afterwards: every later program must open them and give the same answers.

- data.tar.xz: the data directory of a node with its whole log and no checkpoint, so that every start executes each
  rule. The log comes from the release's own tests of rules, locks, users and quotas, from random requests, and from
  a second node that joined and left.
- slots.txt: the output of replay.c for that directory.
- limits.txt: the output of limits.c.
- requests.json: requests with an Idempotency-Key, a session or a token, and the replies to them.
- replies.json: the statuses, header names and JSON members in the replies of a new node; see replies.py.
- backup.xz and export.xz: a backup of the first node, and the output of `curlewd export` for it.
- offer/: the options, routes, problems and metrics of the programs; see offer.py."""
import json
import lzma
import os
import pathlib
import subprocess
import sys
import tempfile
import time

HERE = pathlib.Path(__file__).resolve().parent
sys.path[:0] = [str(HERE.parent / 'lib'), str(HERE.parent / 'rest')]

import random_requests  # noqa: E402
import offer  # noqa: E402
import released  # noqa: E402
import replies  # noqa: E402
from client import Client, expect, wait_until  # noqa: E402
from closed import root_token  # noqa: E402
from daemon import Daemon  # noqa: E402
from examples import loopback_address  # noqa: E402

RULES = ['zookeeper_rules', 'multi', 'patch', 'acl', 'quotas', 'history_kept', 'idempotency', 'preconditions', 'delete_recursive', 'locks', 'users']
NOT_SHARED = 'not test_lists_live_through_the_end_of_the_process and not test_a_user_is_made_changed_and_deleted'  # these tests need their own data directory
RANDOM_REQUESTS = 2500
COUNTED_AT_ONCE = 10000  # QUOTA_STEP_NODES of storage/state/quota.h
OPTIONS = ['--access', 'open', '--key-retention', '168h']


def as_json(**members):
    return json.dumps(members).encode()


def run_rules(tree, directory):
    """Runs the release's own tests of its rules. All nodes that these tests share use `directory`."""
    files = [f'tests/rest/test_{name}.py' for name in RULES]
    released.run(tree, sys.executable, '-m', 'pytest', '-q', '-p', 'one_directory', '-k', NOT_SHARED, *files,
                 CURLEW_SHARED=str(directory), PYTHONPATH=str(HERE))


def send_random_requests(directory):
    """Sends random requests as an administrator, as a user and without a credential. Then lets many Idempotency-Keys
    expire at the same time."""
    node = Daemon(directory, '--access', 'open', '--key-retention', '1s').start()
    api = Client(node.port)
    root, user = ({'Authorization': f'Bearer {token}'} for token in (root_token(node), replies.TOKEN))
    expect(api.request('PUT', '/v1/users/chance', as_json(grants={'/r': 'write'}, token=replies.TOKEN), root), 201)
    random_requests.send(node.port, [root, root, user, {}], RANDOM_REQUESTS)
    for number in range(305):
        if number == 300:
            time.sleep(1.5)
        assert api.put('/expired', headers={**root, 'Idempotency-Key': str(number)}).status < 300
    expect(api.request('DELETE', '/v1/users/chance', headers=root), 204)
    node.stop()


def change_members(node, address, directory):
    """Invites a second node, lets it join, changes its role and removes it."""
    members, api = '/v1/cluster/members', Client(node.port)
    expect(api.request('POST', members, as_json(peer=f'{address}:2282')), 201)
    second = Daemon(directory, '--peers', f'1={address}:2281', '--peer-address', f'{address}:2282').start()
    name, = (f'{members}/n{member["id"]}' for member in api.request('GET', members).json['members'] if member['id'] != 1)
    for role in ('spare', 'as-needed'):
        expect(api.request('PUT', name, as_json(role=role)), 200)
    expect(api.request('DELETE', name), 204)
    wait_until(lambda: len(api.request('GET', members).json['members']) == 1, what='that the second node has left')
    second.kill()


def count_in_steps(api):
    """Sets a quota on a subtree with more znodes than one command can count."""
    parts = range(COUNTED_AT_ONCE // 1000 + 1)
    for part in parts:
        expect(api.put(f'/many/{part}', parents=True), 201)
        expect(api.multi(*({'op': 'create', 'path': f'/many/{part}/{i}'} for i in range(1000))), 200)
    expect(api.request('PUT', '/v1/quotas/many', as_json(max_nodes=20000)), 201)
    wait_until(lambda: not api.request('GET', '/v1/quotas/many').json['counting'], what='that all znodes are counted')
    for part in parts:
        expect(api.delete(f'/many/{part}', recursive=True), 204)


# ---- Requests that later releases must recognise -------------------------------------------------

def keyed_requests(session, tag, place):
    """Yields (method, target, body, headers). The requests vary the route, query parameters and headers, because
    these are part of the hash stored with an Idempotency-Key. `tag` is the ETag of /tagged, and `place` is the token
    of the lock /keyed/place."""
    yield 'PUT', '/v1/znodes/keyed', 'x', {'If-None-Match': '*'}
    yield 'PUT', '/v1/znodes/keyed?version=0', 'y', {}
    yield 'PUT', '/v1/znodes/tagged', 'z', {'If-Match': tag}
    yield 'PUT', '/v1/znodes/keyed/deep/er?parents', 'x', {}
    yield 'PUT', '/v1/znodes/keyed/fenced', 'x', {'Curlew-Lock': place}
    yield 'POST', '/v1/znodes/keyed/s-?sequential', 'x', {}
    yield 'POST', '/v1/znodes/keyed/container?container', '', {}
    yield 'POST', '/v1/znodes/keyed/short?ttl=1h', '', {}
    yield 'POST', '/v1/znodes/keyed/mine?ephemeral', 'x', {'Curlew-Session': session}
    yield 'POST', '/v1/znodes/keyed', 'x', {}  # refused, because the znode exists
    yield 'PATCH', '/v1/znodes/keyed/number?add=5', '', {}
    yield 'DELETE', '/v1/znodes/keyed/deep?recursive&limit=5', None, {}
    yield 'DELETE', '/v1/znodes/keyed/fenced?version=0', None, {}
    yield 'POST', '/v1/multi', '{"ops":[{"op":"check","path":"/keyed"},{"op":"set","path":"/keyed","data":"m"}]}', {}
    yield 'POST', '/v1/locks/keyed/lock?ttl=1h', 'me', {}
    yield 'POST', '/v1/locks/keyed/read?ttl=1h&shared', 'me', {}
    yield 'POST', '/v1/locks/keyed/slots?ttl=1h&slots=3', 'me', {}
    yield 'POST', '/v1/groups/keyed/group?ttl=1h', 'me', {}
    yield 'DELETE', f'/v1/locks/keyed/place?token={place}', None, {}
    yield 'PUT', '/v1/history/keyed', None, {}
    yield 'DELETE', '/v1/history/keyed', None, {}
    yield 'PUT', '/v1/acl/keyed?version=0', '{"acl":["world:anyone:cdrwa"]}', {}
    yield 'PUT', '/v1/quotas/keyed', '{"max_nodes":100}', {}
    yield 'DELETE', '/v1/quotas/keyed', None, {}
    yield 'DELETE', '/v1/tokens/0x1?user=keyed', None, {}  # there is no such token


def send(api, request):
    method, target, body, headers = request
    return api.request(method, target, None if body is None else body.encode(), headers)


def repeat(api, request):
    """Repeats the request, and returns it with the release's reply as an item of requests.json."""
    reply = send(api, request)
    return {**dict(zip(('method', 'target', 'body', 'headers'), request)), 'status': reply.status,
            'replayed': 'Idempotency-Replayed' in reply.headers, 'reply': reply.body.decode()}


def make_requests(node):
    """Sends all requests, without a credential and as a user, and returns the items of requests.json. The requests
    are repeated after their znodes are deleted, so that the replies do not depend on when a later test runs."""
    api, root = Client(node.port), Client(node.port, token=root_token(node))
    expect(root.request('PUT', '/v1/users/release', as_json(grants={'/': 'admin'}, token=replies.TOKEN)), 201)
    user, repeated = {'Authorization': f'Bearer {replies.TOKEN}'}, []
    for name, credential in (('nobody', {}), ('release', user)):
        session = expect(api.request('POST', '/v1/sessions', as_json(timeout_ms=3600000), credential), 201).json['credential']
        tag = api.put('/tagged').etag
        place = expect(api.request('POST', '/v1/locks/keyed/place?ttl=1h', b'me', credential), 200).body.decode().strip()
        made = [(method, target, body, {**headers, **credential, 'Idempotency-Key': f'{name}-{number}'})
                for number, (method, target, body, headers) in enumerate(keyed_requests(session, tag, place))]
        made = [request for request in made if send(api, request).status != 401]
        expect(root.delete('/keyed', recursive=True), 204)
        repeated += [repeat(api, request) for request in made]
        assert all(request['replayed'] for request in repeated[-len(made):]), repeated
        repeated.append(repeat(api, ('PUT', f'/v1/sessions/{session.partition(".")[0]}', None, {'Curlew-Session': session, **credential})))
    return [*repeated, repeat(api, ('GET', '/v1/whoami', None, user))]


# ---- Files ---------------------------------------------------------------------------------------

def build_tools(tree):
    """Builds replay.c and limits.c with the sources of the release, and returns their directory."""
    part = tree / 'tests' / 'upgrades'
    if not part.exists():
        part.mkdir()
        for name in ('replay.c', 'limits.c', 'local.mk'):
            (part / name).write_bytes((HERE / name).read_bytes())
        with open(tree / 'Makefile.am', 'a', encoding='utf-8') as file:
            file.write('include $(srcdir)/tests/upgrades/local.mk\n')
    released.run(tree, 'make', '-s', 'tests/upgrades/replay', 'tests/upgrades/limits')
    return part


def write_json(path, value):
    path.write_text(json.dumps(value, indent=1) + '\n', encoding='utf-8')


def write_packed(path, data):
    path.write_bytes(lzma.compress(data, preset=9 | lzma.PRESET_EXTREME))


def write_copies(curlewd, node, target):
    """Writes a backup of the node, and the release's export of that backup."""
    node.start()
    backup = expect(Client(node.port, token=root_token(node)).request('GET', '/v1/snapshot'), 200).body
    node.stop()
    write_packed(target / 'backup.xz', backup)
    write_packed(target / 'export.xz', subprocess.run([curlewd, 'export', '-'], input=backup, capture_output=True, check=True).stdout)


def main(commit, name):
    tree, target = released.build(commit), HERE / name
    os.environ['CURLEWD'] = str(tree / 'curlewd')
    target.mkdir()
    with tempfile.TemporaryDirectory() as scratch:
        scratch = pathlib.Path(scratch)
        run_rules(tree, scratch / 'data')
        send_random_requests(scratch / 'data')
        address = loopback_address()
        node = Daemon(scratch / 'data', '--peer-address', f'{address}:2281', *OPTIONS).start()
        change_members(node, address, scratch / 'second')
        count_in_steps(Client(node.port))
        write_json(target / 'requests.json', make_requests(node))
        node.stop()
        assert not (scratch / 'data' / 'checkpoint').exists(), 'a start from a checkpoint executes no rule'
        files = subprocess.run(['tar', 'c', '-C', scratch / 'data', 'identity', 'identity.copy', 'journal'], capture_output=True, check=True).stdout
        write_packed(target / 'data.tar.xz', files)
        tools = build_tools(tree)
        for name, command in (('slots.txt', [tools / 'replay', scratch / 'data', scratch]), ('limits.txt', [tools / 'limits'])):
            (target / name).write_bytes(subprocess.run(command, capture_output=True, check=True).stdout)
        write_copies(tree / 'curlewd', node, target)
        node = Daemon(scratch / 'new', '--access', 'open').start()
        write_json(target / 'replies.json', replies.ask(node))
        node.stop()
    offer.write(target / 'offer', tree)


if __name__ == '__main__':
    main(*sys.argv[1:])
