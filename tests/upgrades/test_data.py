# SPDX-License-Identifier: Apache-2.0
"""Today's programs open the data of each release without loss, and recognise its requests, sessions and tokens."""
import itertools
import json
import lzma
import pathlib
import subprocess

import pytest

from harness.client import Client, expect
from harness.closed import root_token
from harness.command import Curlew
from harness.node import Daemon, binary, environment

NEW_EACH_TIME = {'request_id', 'detail', 'title'}
LOGS = [(packed, packed.with_name(slots)) for name, slots in (('data.tar.xz', 'slots.txt.xz'), ('numbers.tar.xz', 'numbers.txt.xz'))
        for packed in sorted(pathlib.Path(__file__).parent.glob(f'*/{name}'))]


def extract(packed, place):
    place.mkdir()
    subprocess.run(['tar', 'xJ', '-C', place, '-f', packed], check=True)
    return place


@pytest.fixture
def directory(release, tmp_path):
    """A copy of the release's data directory."""
    return extract(release / 'data.tar.xz', tmp_path / 'data')


def unpacked(path):
    return lzma.decompress(path.read_bytes())


def run(*command, stdin=b''):
    done = subprocess.run([str(word) for word in command], input=stdin, capture_output=True, env=environment(), check=False)
    assert done.returncode == 0, done.stderr.decode()
    return done.stdout


def printed_by(tool, *arguments):
    """Runs a tool that is built from this folder, and returns the lines of its output."""
    return run(pathlib.Path(binary()).parent / 'tests' / 'upgrades' / tool, *arguments).decode().splitlines()


def keeps(old, new):
    """Returns whether everything in the old JSON is also in the new one, which may have more members. Ignores the
    members in NEW_EACH_TIME."""
    if isinstance(old, dict):
        return isinstance(new, dict) and all(name in NEW_EACH_TIME or (name in new and keeps(value, new[name])) for name, value in old.items())
    if isinstance(old, list):
        return isinstance(new, list) and len(old) == len(new) and all(map(keeps, old, new))
    return old == new and isinstance(old, bool) == isinstance(new, bool)


@pytest.mark.parametrize('packed, slots', LOGS, ids=lambda path: f'{path.parent.name}/{path.name}')
def test_the_log_gives_the_same_state_at_each_slot(packed, slots, tmp_path):
    """During an upgrade, nodes of two releases execute the same log."""
    old = unpacked(slots).decode().splitlines()
    new = printed_by('replay', extract(packed, tmp_path / 'data'), tmp_path)
    different = next(((a, b) for a, b in itertools.zip_longest(old, new) if a != b), None)
    assert different is None, f"""a rule, constant or row of the state has changed, so nodes of release {slots.parent.name} and of today
would have different states: docs/architecture.md, "What must stay the same". The first difference, as slot, zxid, hash of the state,
hash of the results, types of operations (storage/command/command.h):
was {different[0]}
is  {different[1]}"""


def test_limits_of_the_state_are_the_same(release):
    """Even raising a limit needs a new format, because an older node stops at a command that exceeds its own limit."""
    old = (release / 'limits.txt').read_text(encoding='utf-8').splitlines()
    assert sorted(set(old) - set(printed_by('limits'))) == []


def test_a_node_recognises_old_requests_sessions_and_tokens(release, directory):
    """A client may repeat a request at a node of another release. That node must not reply that the key was used for
    a different request."""
    node = Daemon(directory, '--access', 'open', '--key-retention', '168h').start()
    api = Client(node.port)
    for request in json.loads((release / 'requests.json').read_text(encoding='utf-8')):
        body = None if request['body'] is None else request['body'].encode()
        reply = api.request(request['method'], request['target'], body, request['headers'])
        assert reply.status == request['status'], (request, reply)
        assert ('Idempotency-Replayed' in reply.headers) == request['replayed'], (request, reply)
        if request['reply']:
            assert keeps(json.loads(request['reply']), reply.json), (request, reply)
    node.stop()


def persistent_znodes(export):
    """Other kinds of znodes are left out, because they can expire at any moment."""
    return {znode['path']: (znode['data'], znode.get('acl'), znode['stat']['mzxid'])
            for znode in map(json.loads, export.splitlines()) if not {'ephemeral', 'container', 'ttl_ms'} & set(znode)}


def assert_follows_the_manual(api):
    """Each of these requests fails in format 18 or 19."""
    expect(api.put('/' + 'n' * 600), 201)
    api.put('/counted', '41\n')
    assert expect(api.request('PATCH', '/v1/znodes/counted?add=1', b''), 200).json['number'] == 42
    at = api.put('/large', 'x' * 100_000).zxid
    api.put('/large', 'mistake')
    assert expect(api.get('/large', at=at), 200).json['data'] == 'x' * 100_000
    expect(api.multi({'op': 'set', 'path': '/large', 'data': ''}, {'op': 'set_acl', 'path': '/large', 'acl': ['world:anyone:r']}), 200)
    expect(api.request('PUT', '/v1/users/newcomer', b'{"grants":{},"logins":["sasl:newcomer"]}'), 201)


def assert_serves_whole(release, directory):
    """The znodes are read from a backup, so that the state is also written and read as a checkpoint."""
    node = Daemon(directory, '--access', 'open', '--way-back', '0s').start()
    node.kill()
    api = Client(node.start().port, token=root_token(node))
    old, new = unpacked(release / 'export.xz'), run(binary(), 'export', '-', stdin=api.request('GET', '/v1/snapshot').body)
    assert len(persistent_znodes(old)) > 30 and persistent_znodes(new) == persistent_znodes(old)
    assert_follows_the_manual(api)
    node.stop()


def test_a_directory_opens_whole_and_follows_the_manual_at_once(release, directory):
    assert_serves_whole(release, directory)


def test_an_old_backup_passes_the_check_and_exports_the_same_znodes(release):
    backup = unpacked(release / 'backup.xz')
    assert run(binary(), 'check', '-', stdin=backup).endswith(f', format {release.name[:2]}\n'.encode())
    old, new = unpacked(release / 'export.xz'), run(binary(), 'export', '-', stdin=backup)
    for before, after in itertools.zip_longest(old.splitlines(), new.splitlines()):
        assert keeps(json.loads(before), json.loads(after))


def test_a_backup_opens_whole_and_follows_the_manual_at_once(release, tmp_path):
    run(binary(), 'restore', '-', '--data-dir', tmp_path / 'data', stdin=unpacked(release / 'backup.xz'))
    assert_serves_whole(release, tmp_path / 'data')


def what_an_import_makes(lines):
    """Returns the exported znodes that an import can recreate. Ephemeral znodes are left out, because they end with
    their sessions."""
    znodes = [json.loads(line) for line in lines.splitlines()]
    return {znode['path']: {name: value for name, value in znode.items() if name != 'stat'}
            for znode in znodes if not znode.get('ephemeral') and not znode['path'].startswith('/zookeeper')}


def test_an_export_can_be_imported(release, tmp_path):
    node = Daemon(tmp_path / 'data', '--access', 'open').start()
    curlew = Curlew(f'http://127.0.0.1:{node.port}', home=tmp_path)
    (tmp_path / 'token').write_text(root_token(node), encoding='utf-8')
    curlew.environ['CURLEW_TOKEN_FILE'] = str(tmp_path / 'token')
    lines = unpacked(release / 'export.xz')
    curlew('import', '--yes', '-', '/', stdin=lines)
    old, new = what_an_import_makes(lines), what_an_import_makes(curlew('export', '/', '-'))
    assert [(path, znode, new.get(path)) for path, znode in old.items() if not keeps(znode, new.get(path))] == []
    node.stop()
