# SPDX-License-Identifier: Apache-2.0
"""Every subcommand behind a proxy that misbehaves. Its status and its files agree with what happened in the cluster."""
import concurrent.futures
import dataclasses
import json
import re
import signal
import subprocess

import pytest

from harness.client import Client, target
from harness.cluster import Cluster
from harness.command import Curlew, root_token
from harness.node import binary
from harness.pace import leisure, patience
from harness.wait import wait_until
from .meddler import Request, meddler

OLD = b'what the file had before'
UNAVAILABLE, UNKNOWN, NO_LOCK = 69, 75, 125


def applied_then(status):
    def fault(request):
        request.ask()
        request.page(status)
    return fault


def answered_for(where, applied=False):
    """As nginx does with `error_page 502 = /`."""
    def fault(request):
        if applied:
            request.ask()
        request.command, request.path, request.changes = 'GET', where, False
        del request.headers['Content-Length']
        request.forward()
    return fault


def repeat(request):
    request.ask()
    request.forward()


def for_changes(fault):
    return lambda request: fault(request) if request.changes else request.forward()


def at_first(fault):
    return lambda request: fault(request) if request.is_new else request.forward()


# The command never gets a reply.
ALWAYS = {'page': lambda request: request.page(200), 'empty page': lambda request: request.page(200, b''),
          'not found': lambda request: request.page(404), 'cut': Request.cut, 'another request': answered_for('/')}
# It gets none to a change, which is applied.
CHANGES = {'applied, page': for_changes(applied_then(200)), 'applied, 404': for_changes(applied_then(404)),
           'applied, 429': for_changes(applied_then(429)),
           'applied, 503': for_changes(applied_then(503)), 'applied, cut': for_changes(Request.cut),
           'applied, another request': for_changes(answered_for('/v1/znodes/?raw', applied=True))}
# It gets one if it insists.
PASSING = {'page at first': at_first(lambda request: request.page(200)), 'applied, 302 at first': at_first(applied_then(302)),
           'cut at first': at_first(Request.cut), 'repeated': repeat}


class Place:
    """A subtree, a user and a directory for one run of the command."""

    def __init__(self, node, root, directory, name):
        self.node, self.directory, self.name, self.top = node, directory / name, name, f'/{name}'
        self.api = Client(node.port, token=root.strip())
        (self.directory / 'in').mkdir(parents=True)
        (self.directory / 'token').write_text(root)
        (self.directory / 'in/new').write_text('new')
        (self.directory / 'file').write_bytes(OLD)
        self.ask('PUT', target(f'{self.top}/a', {'parents': True}), b'first')
        self.ask('PUT', target(f'{self.top}/a'), b'a long value')

    def ask(self, method, where, body=None):
        return self.api.request(method, where, body=body)

    def value(self, name):
        reply = self.ask('GET', target(f'{self.top}/{name}', {'raw': True}))
        return reply.body if reply.status == 200 else None

    def file(self, name='file'):
        return (self.directory / name).read_bytes() if (self.directory / name).exists() else None

    def add_user(self):
        assert self.ask('PUT', f'/v1/users/{self.name}', b'{"grants":{"/":"read"}}').status == 201
        self.token = self.tokens()[0]['id']

    def tokens(self):
        return self.ask('GET', f'/v1/tokens?user={self.name}').json.get('tokens', [])

    def add_lock(self):
        assert self.ask('POST', f'/v1/locks{self.top}/lock?ttl=600s', b'holder').status == 200

    def add_member(self):
        assert self.ask('POST', f'/v1/groups{self.top}/group?ttl=600s', b'there').status == 200

    def add_report(self):
        report = {'host': 'there', 'object': f'{self.top}/a', 'etag': self.api.get(f'{self.top}/a', view='object').etag}
        assert self.ask('POST', f'/v1/groups{self.top}/group?ttl=600s', json.dumps(report).encode()).status == 200

    def entries(self, kind, name):
        return self.ask('GET', f'/v1/{kind}{self.top}/{name}?raw').body

    def has_backup(self):
        return subprocess.run([binary(), 'check', self.directory / 'file'], capture_output=True).returncode == 0


@dataclasses.dataclass
class Row:
    line: str  # the command line; {0} is the Place
    prints: str = ''  # a pattern in the output of a success
    changed: object = None  # a function of the Place: the cluster has the change
    written: object = None  # a function of the Place: the files are those of a success
    prepare: object = None
    until: object = None  # a function of the Place: the agent has done its work, and gets SIGTERM
    status: int = 0  # of a success
    survives: str = ''  # a fault after which it reconnects for ever
    insists: bool = True  # it asks a node more than once


ROWS = [
    Row('get {0.top}/a', '^a long value$'),
    Row('get --json {0.top}/a', '"a long value".*}$'),
    Row('get {0.top}/missing', status=1),
    Row('put --new {0.top}/b new', changed=lambda place: place.value('b') == b'new'),
    Row('put --if-version 1 {0.top}/a new', changed=lambda place: place.value('a') == b'new'),
    Row('edit {0.top}/a', changed=lambda place: place.value('a') == b'a short value'),
    Row('rm {0.top}/a', changed=lambda place: place.value('a') is None),
    Row('rm -r {0.top}', changed=lambda place: place.value('a') is None),
    Row('ls {0.top}', '^a$'),
    Row('tree {0.top}', r'a$'),
    Row('find {0.top} --text long', 'a long value'),
    Row('watch {0.top}/a --into file', written=lambda place: place.file() == b'a long value',
        until=lambda place: place.file() != OLD),
    Row('watch --object {0.top} --into file', written=lambda place: place.file() == b'{"a":"a long value"}\n',
        until=lambda place: place.file() != OLD),
    Row('get --object {0.top}', '^{"a":"a long value"}$'),
    Row('run {0.top} -- printenv A', '^a long value$'),
    Row('log {0.top}', '~.*/a'),
    Row('undo {0.top}', changed=lambda place: place.value('a') == b'first'),
    Row('import in {0.top}', changed=lambda place: place.value('new') == b'new'),
    Row('export {0.top} out', written=lambda place: place.file('out/a') == b'a long value'),
    Row('export {0.top} -', '"a long value"'),
    Row('diff {0.top} ./in', 'new', status=1),
    Row('lock {0.top}/lock -- touch ran', written=lambda place: place.file('ran') is not None),
    Row('lock --keep 1h {0.top}/lock -- touch ran', written=lambda place: place.file('ran') is not None),
    Row('elect {0.top}/lock -- touch ran', written=lambda place: place.file('ran') is not None),
    Row('join {0.top}/group here', until=lambda place: b'here' in place.entries('groups', 'group'),
        survives='cut'),
    Row('groups', '/group', prepare=Place.add_member),
    Row('rollout {0.top}/group', '^1 current', prepare=Place.add_report),
    Row('who {0.top}/lock', 'holds', prepare=Place.add_lock),
    Row('unlock {0.top}/lock', 'holds', prepare=Place.add_lock,
        changed=lambda place: b'holder' not in place.entries('locks', 'lock')),
    Row('status', 'alone', insists=False),
    Row('sessions'),
    Row('api DELETE /v1/znodes{0.top}/a', changed=lambda place: place.value('a') is None),
    Row('backup file', written=Place.has_backup),
    Row('members', 'n1'),
    Row('upgrade', '20'),
    Row('whoami', 'root'),
    Row('user {0.name} /=read', '^clw_', changed=lambda place: len(place.tokens()) == 1),
    Row('user --delete {0.name}', prepare=Place.add_user, changed=lambda place: not place.tokens()),
    Row('token {0.name}', '^clw_', prepare=Place.add_user, changed=lambda place: len(place.tokens()) == 2),
    Row('token --revoke {0.token} {0.name}', prepare=Place.add_user, changed=lambda place: not place.tokens()),
]


def run(row, place, fault, wait):
    if row.prepare:
        row.prepare(place)
    with meddler(place.node, fault) as url:
        curlew = Curlew(url, home=place.directory)
        curlew.environ.update(VISUAL='sed -i s/long/short/', TMPDIR=str(place.directory), CURLEW_TOKEN_FILE='token')
        first, *words = row.line.format(place).split()
        process = curlew.start(first, '--wait', wait, *words, cwd=place.directory)
        if row.until:
            wait_until(lambda: process.poll() is not None or row.until(place))
            process.terminate()
        out, err = process.communicate(timeout=patience(60))
    return 0 if process.returncode == -signal.SIGTERM else process.returncode, out.decode(), err.decode()


def check(row, place, name, fault):
    status, out, err = ended = run(row, place, fault, '20s' if name in PASSING else '300ms')
    changed = bool(row.changed and row.changed(place))
    assert 'Back soon' not in out + err, (name, ended)
    if (name in PASSING and row.insists) or status == row.status:
        assert status == row.status and re.search(row.prints, out, re.M) and name not in ALWAYS, (name, ended)
        assert changed == bool(row.changed) and (not row.written or row.written(place)), (name, ended)
    else:
        assert status in ((UNKNOWN,) if changed else (UNAVAILABLE, UNKNOWN, NO_LOCK)), (name, ended)
        assert not (row.written and row.written(place)) and place.file() == OLD, (name, ended)
        assert not out or row.line.startswith('unlock'), (name, ended)  # it shows the holders first


@pytest.fixture(scope='module')
def root(daemon):
    return root_token(daemon)


@pytest.mark.deep
@pytest.mark.parametrize('row', ROWS, ids=lambda row: re.sub(r' ?\S*{\S*', '', row.line))
def test_status_and_files_agree_with_the_cluster(daemon, root, tmp_path, row):
    faults = {**ALWAYS, **PASSING, **(CHANGES if row.changed else {})}
    with concurrent.futures.ThreadPoolExecutor(len(faults)) as pool:
        runs = [pool.submit(check, row, Place(daemon, root, tmp_path, f'r{ROWS.index(row)}f{number}'), name, fault)
                for number, (name, fault) in enumerate(faults.items()) if name != row.survives]
    for each in runs:
        each.result()


def test_the_table_has_every_subcommand(curlew):
    listed = set(curlew('__complete', '').split()) - {'help', 'new-cluster', 'browser-pem'}  # these send no request
    assert listed == {row.line.split()[0] for row in ROWS}


@pytest.mark.parametrize('status', [200, 403, 404])
def test_the_next_url_is_asked(daemon, curlew, top, tmp_path, status):
    with meddler(daemon, lambda request: request.page(status)) as url:
        both = Curlew(url, curlew.environ['CURLEW_URL'], home=tmp_path)
        both('put', '--new', top, 'x')
        assert both('get', top) == 'x'


@pytest.mark.parametrize('status, exit_status', [(401, 77), (403, 77), (413, 64)])
def test_the_refusal_of_a_proxy_keeps_its_exit_status(daemon, top, tmp_path, status, exit_status):
    with meddler(daemon, lambda request: request.page(status)) as url:
        ended = Curlew(url, home=tmp_path).run('put', top, 'x')
    assert ended.returncode == exit_status and f'HTTP status {status} and is not from Curlew' in ended.stderr


def test_a_url_with_a_wrong_path_does_not_deny_a_znode(curlew, top, tmp_path):
    curlew('put', top, 'x')
    ended = Curlew(curlew.environ['CURLEW_URL'] + '/curlew', home=tmp_path).run('get', '--wait', f'{leisure(500):.0f}ms', top)
    assert ended.returncode == UNAVAILABLE and 'the path before /v1 may be wrong' in ended.stderr


@pytest.mark.parametrize('file', ['file', '-'])
@pytest.mark.parametrize('spoil', [
    lambda data: b'', lambda data: data[:-1], lambda data: data + b'\n', lambda data: data[:20] + bytes(8) + data[28:],
    lambda data: data[:-60] + bytes([data[-60] ^ 1]) + data[-59:]], ids=['empty', 'short', 'long', 'header', 'row'])
def test_a_backup_is_verified(daemon, tmp_path, spoil, file):
    def fault(request):
        reply = request.ask()
        request.head(reply)
        request.wfile.write(spoil(reply.read()))

    (tmp_path / 'file').write_bytes(OLD)
    with meddler(daemon, fault) as url:
        process = Curlew(url, home=tmp_path).start('backup', file, cwd=tmp_path)
        err = process.communicate(timeout=patience(40))[1].decode()
    assert process.returncode == UNAVAILABLE and re.search('the backup from .* is (damaged|incomplete)', err)
    assert [each.read_bytes() for each in tmp_path.iterdir()] == [OLD]


@pytest.fixture(scope='module')
def leaderless(module_path):
    """A node that waits for its peers."""
    node = Cluster(3, module_path / 'leaderless', ['--access', 'open']).spawn(1)
    wait_until(lambda: Curlew(node.listen, home=module_path).run('api', '/v1/cluster').returncode == 0)
    yield node
    node.stop()


@pytest.mark.parametrize('to_node, to_client', [({'X-Forwarded-For': '192.0.2.1'}, {}), ({}, {'Server': 'nginx'})],
                         ids=['the node sees the proxy', 'the command sees the proxy'])
def test_a_refusal_does_not_deny_an_earlier_attempt_of_the_proxy(daemon, leaderless, curlew, top, tmp_path, to_node, to_client):
    def fault(request):
        request.ask()
        request.forward(request.ask(leaderless, Prefer='wait=0', **to_node), **to_client)

    with meddler(daemon, fault) as url:
        ended = Curlew(url, home=tmp_path).run('put', '-v', '--wait', f'{leisure(500):.0f}ms', top, 'x')
    assert curlew('get', top) == 'x'
    assert ended.returncode == UNKNOWN and 'not_applied' not in ended.stderr


@pytest.mark.parametrize('method, header, outcome', [
    ('PUT', 'X-Forwarded-For', 'unknown'), ('DELETE', 'Via', 'unknown'), ('PUT', 'X-Other', 'not_applied'), ('GET', 'Via', 'not_applied')])
def test_a_node_behind_a_proxy_speaks_only_for_its_own_attempt(leaderless, method, header, outcome):
    reply = Client(leaderless.port, leaderless.host).request(
        method, target('/a'), b'' if method == 'PUT' else None, {header: '192.0.2.1', 'Prefer': 'wait=0'})
    assert (reply.status, reply.json['outcome']) == (503, outcome)


@pytest.mark.deep
def test_a_token_is_revoked_although_the_table_of_keys_is_full(start, tmp_path):
    node = start('--key-capacity', 1)
    (tmp_path / 'token').write_text(root_token(node))
    curlew = Curlew(f'127.0.0.1:{node.port}', home=tmp_path)
    curlew.environ['CURLEW_TOKEN_FILE'] = str(tmp_path / 'token')
    curlew('user', 'web', '/=read')
    curlew('put', '/a', 'x')
    curlew('token', '--revoke', json.loads(curlew('token', '--json', '-l', 'web'))['id'], 'web')
    assert curlew('token', '-l', 'web') == ''


def test_a_full_cluster_behind_a_proxy_is_asked_once(daemon, top, tmp_path):
    def fault(request):
        if request.is_new:
            request.wfile.write(b'HTTP/1.1 507 Full\r\nX-Zxid: 1\r\nServer: nginx\r\n\r\n')
        else:
            request.forward()

    with meddler(daemon, fault) as url:
        assert Curlew(url, home=tmp_path).run('put', top, 'x').returncode == UNKNOWN


def test_a_fragment_is_not_part_of_the_route(curlew):
    assert 'cluster_id' in json.loads(curlew('api', 'GET', '/v1/cluster#x'))


def without_accept(request):
    del request.headers['Accept']
    request.forward()


@pytest.mark.parametrize('line', ['export {0} -', 'diff {0} {0}/a', 'watch {0}', 'lock -t 2s {0}/l -- echo ran',
                                  'elect -t 2s {0}/l -- echo ran', 'join {0}/l a:1'])
def test_a_proxy_that_drops_accept_is_named(daemon, curlew, api, top, tmp_path, line):
    curlew('put', f'{top}/a', 'x')
    with meddler(daemon, without_accept) as url:
        done = Curlew(url, home=tmp_path).run(*line.format(top).split())
    assert done.returncode in (64, NO_LOCK) and not done.stdout and 'must pass on the header Accept' in done.stderr
    wait_until(lambda: not api.get(f'{top}/l', view='children').json.get('children'), what='the end of the entry')


def test_a_proxy_that_drops_accept_is_passed_over(daemon, curlew, top, tmp_path):
    with meddler(daemon, without_accept) as url:
        assert Curlew(url, curlew.environ['CURLEW_URL'], home=tmp_path)('lock', top, '--', 'echo', 'ran') == 'ran\n'
