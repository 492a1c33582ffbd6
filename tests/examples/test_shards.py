# SPDX-License-Identifier: Apache-2.0
"""examples/go/shards gives each shard one holder, and never two, while instances and nodes fail. CURLEW_SEED chooses the
victims and the order of the faults."""
import collections
import contextlib
import hashlib
import itertools
import json
import os
import random
import re
import signal
import subprocess

from harness import go
from harness.client import Client, expect
from harness.cluster import Cluster, tail
from harness.command import Curlew
from harness.examples import page, section
from harness.needs import needs
from harness.node import SOURCE, environment
from harness.pace import leisure, patience
from harness.streams import Stream
from harness.wait import wait_until

pytestmark = needs('go client')
EXAMPLE = SOURCE / 'examples/go/shards'
SHARDS = 200
RECORD = re.compile(r'DEBUG (?:step|stop) shard=(\d+) token=(\d+) at=(\d+)\n')


def shares(names):
    """Returns the holder that each shard must get."""
    return {str(shard): max(names, key=lambda name: hashlib.sha256(f'{shard}/{name}'.encode()).digest()) for shard in range(SHARDS)}


class Service:
    """The instances. Each process has its own log, which outlasts it."""

    def __init__(self, directory, urls, program, timeout_s):
        self.directory, self.urls, self.command = directory, urls, [program, '-v', f'-timeout={timeout_s:.1f}s']
        self.running, self.logs = {}, []

    def start(self, name):
        self.logs.append(self.directory / f'{len(self.logs)}-{name}.log')
        urls = ','.join(random.sample(self.urls, len(self.urls)))
        with open(self.logs[-1], 'w') as log:
            self.running[name] = subprocess.Popen([*self.command, name], stderr=log, env=environment(CURLEW_URL=urls))
        self.running[name].log = self.logs[-1]

    def end(self, name, signal_number):
        self.running[name].send_signal(signal_number)
        status = self.running[name].wait(patience(30))
        del self.running[name]
        return status

    def close(self):
        for name in list(self.running):
            self.end(name, signal.SIGKILL)

    @contextlib.contextmanager
    def paused(self, name):
        self.running[name].send_signal(signal.SIGSTOP)
        yield
        self.running[name].send_signal(signal.SIGCONT)

    def begun(self, name):
        """Returns each (shard, token) on which this process has worked."""
        return {record[:2] for record in RECORD.findall(self.running[name].log.read_text())}

    def settle(self, api, without=None):
        """Waits until each shard has the right holder, whose process has begun the work."""
        names = self.running.keys() - {without}

        def settled():
            nodes = api.get('/shards/holders', view='children', detail='data').json.get('nodes', [])
            begun = {name: self.begun(name) for name in names}
            claims = [(node['path'].rpartition('/')[2], str(node['stat']['mzxid']), node['data']) for node in nodes]
            return {shard: name for shard, token, name in claims if (shard, token) in begun.get(name, ())} == shares(names)

        wait_until(settled, 30, f'the shards are with {sorted(names)}', lambda: '\n'.join(tail(log, 5) for log in self.logs), every_s=0.1)

    def overlaps(self):
        """A hold lasts from its first record to its last. It must end before that with the next token begins."""
        holds = collections.defaultdict(list)
        for log in self.logs:
            assert 'DATA RACE' not in (text := log.read_text()), text
            for shard, token, at in RECORD.findall(text):
                holds[int(shard), int(token), log.name].append(int(at))
        assert {shard for shard, _, _ in holds} == set(range(SHARDS))
        return [(one, other) for one, other in itertools.pairwise(sorted(holds)) if one[0] == other[0] and max(holds[one]) > min(holds[other])]


def late_writes(node, api, since):
    """Replays the cluster's changes. Returns the results whose token was not that of the shard's holder at that time."""
    last, tokens, late, written = expect(api.put('/shards/end'), 201).zxid, {}, [], set()
    with Stream(node.port, '/shards', host=node.host, lines=True, recursive=True, data=True, since=since) as stream:
        while (event := stream.change()).zxid < last:
            assert event.kind != 'reset'
            parent, _, shard = event.path.rpartition('/')
            if parent == '/shards/holders':
                tokens[shard] = str(event.zxid) if event.kind == 'created' else None
            elif parent == '/shards/results':
                written.add(shard)
                late += [event] * (event.data['data'] != tokens.get(shard))
    assert len(written) == SHARDS
    return late


class Faults:
    """Each fault ends with three instances, and with all nodes."""

    def __init__(self, cluster, service):
        self.cluster, self.service = cluster, service

    def settle(self, without=None):
        with contextlib.closing(self.cluster.client(self.cluster.leader().number)) as api:
            self.service.settle(api, without)

    def kill_an_instance_and_the_leader(self, name):
        self.service.end(name, signal.SIGKILL)
        self.cluster.leader().kill()
        self.settle()
        self.service.start(name)
        self.cluster.start()

    def restart_an_instance_before_its_session_ends(self, name):
        self.service.end(name, signal.SIGKILL)
        self.service.start(name)

    def kill_the_leader_in_a_handover(self, name):
        leader = self.cluster.leader()
        self.service.start('d')
        wait_until(lambda: self.service.begun('d'), 30, 'the first shard of d')
        leader.kill()
        self.settle()
        assert self.service.end('d', signal.SIGTERM) == 0
        self.cluster.start()

    def pause_an_instance_until_its_session_ends(self, name):
        with self.service.paused(name):
            self.settle(without=name)

    def pause_an_instance_while_another_wants_its_shards(self, name):
        before, after = shares('abc'), shares('abcd')
        offered = {shard for shard in after if after[shard] == 'd' and before[shard] != name}
        with self.service.paused(name):
            self.service.start('d')
            wait_until(lambda: offered <= {shard for shard, _ in self.service.begun('d')}, 30, 'd has the shards of the others')
        self.settle()
        assert self.service.end('d', signal.SIGTERM) == 0

    def kill_a_majority_until_the_sessions_end(self, name):
        log = self.service.running[name].log
        losses = log.read_text().count('tries a new session')
        for node in random.sample(list(self.cluster), 2):
            node.kill()
        wait_until(lambda: log.read_text().count('tries a new session') > losses, 30, 'the loss of the session', every_s=0.1)
        self.cluster.start()


def test_no_shard_has_two_holders_while_instances_and_nodes_fail(tmp_path):
    program, names = go.build(EXAMPLE), 'abc'
    with Cluster(3, tmp_path, ['--access', 'open']) as cluster:
        with contextlib.closing(cluster.client(1)) as api:
            since = expect(api.put('/shards'), 201).zxid
        with contextlib.closing(Service(tmp_path, [node.listen for node in cluster], program, leisure(2))) as service:
            faults = Faults(cluster, service)
            for name in names:
                service.start(name)
            faults.settle()
            kinds = [kind for kind in vars(Faults) if kind.startswith(('kill', 'restart', 'pause'))]
            for kind in random.sample(kinds, len(kinds)):
                print(kind, name := random.choice(names))
                getattr(faults, kind)(name)
                faults.settle()
            held = collections.Counter(shares(names).values())  # settle has seen these holders
            assert held.keys() == set(names) and max(held.values()) < 1.5 * min(held.values())
            assert [service.end(name, signal.SIGTERM) for name in names] == [0, 0, 0]
        with contextlib.closing(cluster.client(1)) as api:
            overlaps, late = service.overlaps(), late_writes(cluster[1], api, since)
        assert not overlaps and not late, f'{len(overlaps)} overlaps: {overlaps[:3]}; {len(late)} late writes: {late[:3]}'


def test_an_instance_that_works_without_its_session_is_found(start, tmp_path):
    (tmp_path / 'work.go').write_text((EXAMPLE / 'work.go').read_text().replace('session.Held()', 'true'))
    (tmp_path / 'overlay.json').write_text(json.dumps({'Replace': {str(EXAMPLE / 'work.go'): str(tmp_path / 'work.go')}}))
    subprocess.run(['go', 'build', '-buildvcs=false', '-race', '-overlay', tmp_path / 'overlay.json', '-o', tmp_path / 'broken'], cwd=EXAMPLE, check=True)
    port = start().port
    with contextlib.closing(Service(tmp_path, [f'127.0.0.1:{port}'], tmp_path / 'broken', leisure(2))) as service, contextlib.closing(Client(port)) as api:
        for name in 'ab':
            service.start(name)
        service.settle(api)
        with service.paused('a'):
            service.settle(api, without='a')
        service.settle(api)
    assert service.overlaps()


def test_an_instance_replaces_its_deleted_znodes(start, tmp_path):
    port = start().port
    with contextlib.closing(Service(tmp_path, [f'127.0.0.1:{port}'], go.build(EXAMPLE), 600)) as service, contextlib.closing(Client(port)) as api:
        service.start('a')
        service.settle(api)
        expect(api.delete('/shards/holders/7'), 204)
        service.settle(api)
        expect(api.delete('/shards/instances', recursive=True), 204)
        wait_until(lambda: api.get('/shards/instances').status == 200, what='the next session')
        service.settle(api)


def test_the_commands_of_the_page_work(start, tmp_path):
    text, url = section(page('examples/README.md'), 'Shards in Go'), f'127.0.0.1:{start().port}'
    first, second = re.findall(r'^- `(go .*)`$', text, re.M)
    curlew, show = Curlew(url, home=tmp_path), re.search('`build/curlew (.*?)`', text)[1].split()

    def shown(names):
        wait_until(lambda: json.loads(curlew.run(*show).stdout or '{}') == shares(names), 120, f'the shards are with {names}', every_s=0.2)

    def ctrl_c(process):
        if process.poll() is None:
            os.killpg(process.pid, signal.SIGINT)
        return process.communicate(timeout=patience(30))[1]

    with contextlib.ExitStack() as stack:
        def terminal(command):
            variables = environment(CURLEW_URL=url, GOFLAGS='-buildvcs=false')
            process = subprocess.Popen(command.split(), cwd=SOURCE, env=variables, stderr=subprocess.PIPE, text=True, start_new_session=True)
            stack.callback(lambda: process.stderr.closed or ctrl_c(process))
            return process

        a, _ = terminal(first), terminal(second)
        shown('ab')
        assert 'my share' in ctrl_c(a)
        assert 'a' not in json.loads(curlew(*show)).values()
        shown('b')
