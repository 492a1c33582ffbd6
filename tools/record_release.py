# SPDX-License-Identifier: Apache-2.0
"""record_release.py COMMIT NAME: records the data and the interface of a release in tests/upgrades/NAME. Run it once,
after the release's last commit (docs/releasing.md). Never change the records later: every later program must open them
and give the same answers.

replies.json and offer/ are the interface. They replace those of the previous release, and empty breaks.txt.

- data.tar.xz: the data directory of a node with its whole log and no checkpoint, so that every start executes each
  rule. The log comes from random requests, from new_rules.py, from the release's own tests of rules, locks, users and
  quotas, and from a second node that joined and left.
- slots.txt.xz: the output of replay.c for that directory.
- numbers.tar.xz and numbers.txt.xz: the same for a cluster whose members pass the highest number.
- limits.txt: the output of limits.c.
- requests.json: requests with an Idempotency-Key, a session or a token, and the replies to them.
- replies.json: the statuses, header names and JSON members in the replies of a new node; see replies.py.
- backup.xz and export.xz: a backup of the first node, and the output of `curlewd export` for it.
- offer/: the options, routes, problems and metrics of the programs, and the names of the clients; see offer.py.
- commit.txt: the commit, from which tests build the programs."""
import argparse
import json
import lzma
import os
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile
import time
from unittest import mock

from harness import released
from harness.client import Client, expect
from harness.closed import root_token
from harness.loopback import loopback_address
from harness.node import Daemon
from harness.wait import wait_until
from harness.zookeeper.secured import DIGEST, Site
from upgrades import breaks, new_rules, offer, random_requests, replies

UPGRADES = released.SOURCE / 'tests/upgrades'
RULES = ['zookeeper_rules', 'multi', 'patch', 'acl', 'quotas', 'history_kept', 'idempotency', 'preconditions', 'delete_recursive', 'locks', 'users']
NOT_SHARED = 'not test_lists_live_through_the_end_of_the_process and not test_a_user_is_made_changed_and_deleted'  # these tests need their own data directory
RANDOM_REQUESTS = 2800
MEMBERS = '/v1/cluster/members'
COUNTED_AT_ONCE = 10000  # QUOTA_STEP_NODES of storage/state/quota.h
OPTIONS = ['--access', 'open', '--key-retention', '168h']


def as_json(**members):
    return json.dumps(members).encode()


def start_recorded(variant, directory, *options):
    """Starts the node whose log is recorded. Unlike the release's curlewd, `variant` keeps the whole log."""
    node = Daemon(directory, *options)
    node.program = variant
    return node.start()


def run_rules(tree, variant, directory):
    """Runs the release's own tests of its rules. All nodes that these tests share use `directory`."""
    files = [f'tests/rest/test_{name}.py' for name in RULES]
    released.run(tree, sys.executable, '-m', 'pytest', '-q', '-p', 'one_directory', '-k', NOT_SHARED, *files,
                 CURLEW_SHARED=str(directory), CURLEW_SHARED_PROGRAM=str(variant), PYTHONPATH=str(UPGRADES))


def send_requests(variant, directory, site):
    """Sends the requests of new_rules.py, and then random ones as an administrator, as a user and without a credential.
    Afterwards lets many Idempotency-Keys expire at the same time."""
    node = start_recorded(variant, directory, '--access', 'open', '--key-retention', '1s', *site.options(DIGEST, client_auth='want'))
    api = Client(node.port, timeout_s=60)
    root, user = ({'Authorization': f'Bearer {token}'} for token in (root_token(node), replies.TOKEN))
    expect(api.request('PUT', '/v1/users/chance', as_json(grants={'/r': 'write'}, token=replies.TOKEN), root), 201)
    new_rules.meet_all(api, Client(node.port, token=root_token(node)), site)
    random_requests.Chance(node.port, [root, root, user, {}]).send(RANDOM_REQUESTS)
    for path in random_requests.SHORT_PATHS:  # the tests of the release expect none of these
        for kind in ('quotas', 'history'):
            api.request('DELETE', f'/v1/{kind}{path}', headers=root)
    for number in range(305):
        if number == 300:
            time.sleep(1.5)
        assert api.put('/expired', headers={**root, 'Idempotency-Key': str(number)}).status < 300
    expect(api.request('DELETE', '/v1/users/chance', headers=root), 204)
    node.stop()


def member_ids(node):
    return {member['id'] for member in Client(node.port).request('GET', MEMBERS).json['members']}


def join(node, address, port, directory, *options):
    """Lets a new node join the cluster of `node`, whose peer port is 2281. Returns the new node and its number."""
    before = member_ids(node)
    first = Client(node.port).request('GET', '/v1/cluster').json['node']
    joined = Daemon(directory, '--peers', f'{first}={address}:2281', '--peer-address', f'{address}:{port}', *options).start()
    number, = member_ids(node) - before
    return joined, number


def remove(node, joined, number):
    expect(Client(node.port).request('DELETE', f'{MEMBERS}/n{number}'), 204)
    wait_until(lambda: number not in member_ids(node), what=f'that node {number} has left')
    joined.kill()


def change_members(node, address, directory):
    """Invites a second node, lets it join, changes its role and removes it."""
    expect(Client(node.port).request('POST', MEMBERS, as_json(peer=f'{address}:2282')), 201)
    second, number = join(node, address, 2282, directory)
    for role in ('spare', 'as-needed'):
        expect(Client(node.port).request('PUT', f'{MEMBERS}/n{number}', as_json(role=role)), 200)
    remove(node, second, number)


def pass_the_highest_number(variant, scratch):
    """Lets nodes join a new cluster until they get unused numbers and then freed ones. Returns its directory."""
    address, numbers, secret = loopback_address(), [], scratch / 'secret'
    secret.touch(0o600)
    secret.write_text(replies.TOKEN, encoding='utf-8')
    node = Daemon(scratch / 'numbers', '--id', 65534, '--peers', f'65534={address}:2281', '--peer-secret', secret, *OPTIONS).start()

    def new_member(port):
        joined, number = join(node, address, port, scratch / f'member{len(numbers)}', '--peer-secret', secret)
        numbers.append(number)
        expect(Client(node.port).request('PUT', f'{MEMBERS}/n{number}', as_json(role='spare')), 200)
        return joined, number

    remove(node, *new_member(2282))
    new_member(2282)[0].kill()
    successor = new_member(2282)
    wait_until(lambda: len(member_ids(node)) == 2, what='that the lost node is replaced')
    node.stop()
    node.environ = {'NO_UNUSED_NUMBERS': '1'}
    with mock.patch.dict(os.environ, CURLEWD=str(variant)):
        node.start()
    for member in [new_member(2283), new_member(2284), successor]:
        remove(node, *member)
    node.stop()
    assert numbers == [65535, 8, 9, 65535, 8], numbers
    return node.directory


def count_in_steps(api):
    """Sets a quota on a subtree with more znodes than one command can count. Its deletion leaves a gap in its history."""
    parts = range(COUNTED_AT_ONCE // 1000 + 1)
    for part in parts:
        expect(api.put(f'/many/{part}', parents=True), 201)
        expect(api.multi(*({'op': 'create', 'path': f'/many/{part}/{i}'} for i in range(1000))), 200)
    expect(api.request('PUT', '/v1/quotas/many', as_json(max_nodes=20000)), 201)
    wait_until(lambda: not api.request('GET', '/v1/quotas/many').json['counting'], what='that all znodes are counted')
    expect(api.request('PUT', '/v1/history/many'), 201)
    new_rules.delete_in_pieces(api, '/many', 4000)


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
    yield 'POST', '/v1/multi', '{"ops":[{"op":"set_acl","path":"/keyed/number","acl":["world:anyone:cdrwa"]}]}', {}
    yield 'POST', '/v1/multi', '{"ops":[{"op":"check","path":"/keyed","mzxid":1}]}', {}  # refused
    yield 'PUT', f'/v1/znodes/keyed/{"n" * 501}', 'x', {}
    for data in ('1', '2\\n'):  # the first creates the znode
        yield 'POST', '/v1/multi', '{"ops":[{"op":"put","path":"/keyed/put/below","data":"%s","parents":true}]}' % data, {}
    yield 'PATCH', '/v1/znodes/keyed/put/below?add=1', '', {}
    yield 'PUT', '/v1/history/keyed', None, {}
    for query in ('last', 'last&inexact', 'last&leases', f'at={place}', f'at={place}&limit=5', f'last&seen={int(place) + 1000}',
                  f'time={time.time_ns() // 1000000}'):
        yield 'PUT', '/v1/znodes/keyed/undone', query, {}
        yield 'POST', f'/v1/history/keyed/undone?{query}', None, {}
    yield 'POST', '/v1/history?last', None, {}
    yield 'DELETE', '/v1/old-values/keyed', None, {}
    yield 'DELETE', '/v1/old-changes', None, {}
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
        assert not (fresh := [request for request in repeated[-len(made):] if not request['replayed']]), fresh
        repeated.append(repeat(api, ('PUT', f'/v1/sessions/{session.partition(".")[0]}', None, {'Curlew-Session': session, **credential})))
    return [*repeated, repeat(api, ('GET', '/v1/whoami', None, user))]


# ---- Files ---------------------------------------------------------------------------------------

def build_tools(tree):
    """Builds the programs of this folder from the sources of the release, and returns their directory."""
    released.run(tree, 'make', '-s', *(f'tests/upgrades/{name}' for name in ('replay', 'limits', 'variant')))
    return tree / 'tests' / 'upgrades'


def printed(*command):
    return subprocess.run(command, capture_output=True, check=True).stdout


def write_json(path, value):
    path.write_text(json.dumps(value, indent=1) + '\n', encoding='utf-8')


def write_packed(path, data):
    path.write_bytes(lzma.compress(data, preset=9 | lzma.PRESET_EXTREME))


def write_log(replay, directory, packed, slots):
    """Writes the files of a data directory to `packed`, and the output of `replay` for them to `slots`."""
    assert not (directory / 'checkpoint').exists(), 'a start from a checkpoint executes no rule'
    write_packed(packed, printed('tar', 'c', '-C', directory, 'identity', 'identity.copy', 'journal'))
    with tempfile.TemporaryDirectory() as scratch:
        write_packed(slots, printed(replay, directory, scratch))


def write_copies(curlewd, node, target):
    """Writes a backup of the node, and the release's export of that backup."""
    node.start()
    backup = expect(Client(node.port, token=root_token(node)).request('GET', '/v1/snapshot'), 200).body
    node.stop()
    write_packed(target / 'backup.xz', backup)
    write_packed(target / 'export.xz', subprocess.run([curlewd, 'export', '-'], input=backup, capture_output=True, check=True).stdout)


def write_interface(tree, target):
    with tempfile.TemporaryDirectory() as scratch:
        node = Daemon(pathlib.Path(scratch, 'new'), '--access', 'open').start()
        write_json(target / 'replies.json', replies.ask(node))
        node.stop()
    offer.write(target / 'offer', tree, tree)


def write_data(tree, target):
    tools = build_tools(tree)
    (target / 'limits.txt').write_bytes(printed(tools / 'limits'))
    with tempfile.TemporaryDirectory() as scratch:
        scratch = pathlib.Path(scratch)
        write_log(tools / 'replay', pass_the_highest_number(tools / 'variant', scratch), target / 'numbers.tar.xz', target / 'numbers.txt.xz')
        with Site(scratch / 'site') as site:
            send_requests(tools / 'variant', scratch / 'data', site)
        run_rules(tree, tools / 'variant', scratch / 'data')
        address = loopback_address()
        node = start_recorded(tools / 'variant', scratch / 'data', '--peer-address', f'{address}:2281', *OPTIONS)
        change_members(node, address, scratch / 'second')
        count_in_steps(Client(node.port))
        write_json(target / 'requests.json', make_requests(node))
        new_rules.leave_rows(Client(node.port), Client(node.port, token=root_token(node)))
        node.stop()
        write_log(tools / 'replay', scratch / 'data', target / 'data.tar.xz', target / 'slots.txt.xz')
        write_copies(tree / 'curlewd', node, target)


def new_directory(name):
    """Returns the directory for a release. The tests take the last one as the newest."""
    target = UPGRADES / name
    if not re.fullmatch(r'\d+(-\d+\.\d+\.\d+)?', name):
        raise argparse.ArgumentTypeError(f'"{name}" is not FORMAT or FORMAT-VERSION, such as 20 or 20-0.5.0')
    if target.exists():
        raise argparse.ArgumentTypeError(f'{target} exists, and a release is recorded only once; for a new release, use FORMAT-VERSION')
    if released.numbers_of(target) <= released.numbers_of(released.PREVIOUS):
        raise argparse.ArgumentTypeError(f'"{name}" must have a higher format or version than {released.PREVIOUS.name}')
    return target


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument('--dry-run', action='store_true', help='make the record, but change nothing in tests/upgrades')
    parser.add_argument('commit', metavar='COMMIT')
    parser.add_argument('target', metavar='NAME', type=new_directory)
    arguments = parser.parse_args()
    commit = printed('git', '-C', UPGRADES, 'rev-parse', '--verify', f'{arguments.commit}^{{commit}}').decode().strip()
    tree = released.build(commit)
    os.environ.update(CURLEWD=str(tree / 'curlewd'), NO_EARLY_CHECKPOINTS='1')
    with tempfile.TemporaryDirectory() as scratch:  # so that a failure leaves no partial record
        record = pathlib.Path(scratch, 'record')
        record.mkdir()
        (record / 'commit.txt').write_text(f'{commit}\n', encoding='utf-8')
        write_interface(tree, record)
        write_data(tree, record)
        if arguments.dry_run:
            print(f'{commit} can be recorded')
            return
        shutil.move(record, arguments.target)
    shutil.rmtree(released.PREVIOUS / 'offer')
    (released.PREVIOUS / 'replies.json').unlink()
    breaks.clear()
    print(f'recorded {commit} in {arguments.target}, and removed the interface of {released.PREVIOUS.name}')


if __name__ == '__main__':
    main()
