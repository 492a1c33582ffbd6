# SPDX-License-Identifier: Apache-2.0
"""Switching the format: when a cluster switches, what happens to nodes that were down, and what operators see when
it cannot switch."""
import contextlib
import json
import re
import shutil
import subprocess
import threading
import time

import pytest

from harness.command import Curlew
from harness.connection import znode
from harness.node import environment
from harness.pace import patience
from . import mixed
from .mixed import REFUSALS, ask_to_switch, new, of_format_19, old, restart, variant, wait_logged, wait_upgrade

LARGE = b'x' * 900_000
HOLD = {'CURLEW_WAY_BACK': '0s'}  # the old release ignores the variable


@pytest.fixture
def start(tmp_path):
    """Returns a function that starts the initial members of a cluster, and writes one znode. By default, the nodes of
    today's release hold the switch back."""
    made = []

    def started(*programs, initial=None, environ=HOLD, write=True):
        cluster = mixed.make(tmp_path, list(programs), initial)
        made.append(cluster)
        for number in cluster.initial:
            cluster[number].environ = environ
            cluster[number].spawn()
        cluster.wait_ready(cluster[number] for number in cluster.initial)
        if write:
            put(cluster[1], '/before')
        return cluster
    yield started
    try:
        made[0].check_logs()
    finally:
        made[0].close()


def put(node, path, value=b'1'):
    node.cluster.wait(lambda: node.ask('PUT', znode(path), value).status in (200, 201), f'{node} writes {path}')


def has_switched(node):
    """Asserts that the node has switched to format 20, accepts writes, still has the earlier data, and has no
    warnings."""
    wait_upgrade(node, 'finished', 'uses format 20')
    put(node, '/after')
    assert node.ask('GET', znode('/before')).json['data'] == '1'
    node.cluster.wait(lambda: node.status()['warnings'] == [], f'{node} has no warning')


def refusal(node, **more):
    reply = ask_to_switch(node, **more)
    assert (reply.status, reply.json['type'], reply.json['outcome']) == (409, '/problems/upgrade-unfinished', 'not_applied'), reply
    return reply.json['detail']


def invite(cluster, node):
    assert cluster[1].ask('POST', '/v1/cluster/members', json.dumps({'peer': node.peer}).encode()).status == 201
    node.expected_faults = REFUSALS


def fails_to_start(node, program):
    """Asserts that `program` exits with status 78 on the node's directory, and returns its log."""
    node.program = program
    done = subprocess.run(node.command(), capture_output=True, text=True, env=environment(), timeout=patience(20), check=False)
    assert done.returncode == 78, done.stderr
    return done.stderr


# ---- Switching on request ----

def test_an_old_member_prevents_the_switch_even_if_it_is_named(start, tmp_path):
    cluster = start(new(), old(), new())
    words = 'node 2 runs 0.2.0, which does not know format 20'
    wait_upgrade(cluster[3], 'waiting', words)
    assert [member['newest_format'] for member in cluster[3].status()['members']] == [20, 18, 20]
    assert words in refusal(cluster[3], without=[2])
    curlew = Curlew(mixed.url(cluster[3]), home=tmp_path)
    assert words in curlew.run('status').stdout.decode() and words in curlew.run('upgrade', '--dry-run', '20').stderr
    assert 'this node runs an older release' in Curlew(mixed.url(cluster[2]), home=tmp_path).run('upgrade').stderr
    restart(cluster[2], new())
    assert wait_upgrade(cluster[3], 'held', 'a node can go back to 0.2.0')['format'] == 18


def test_curlew_says_that_the_nodes_of_format_19_need_an_upgrade(start, tmp_path):
    cluster = start(of_format_19(), environ={}, write=False)
    wait_upgrade(cluster[1], 'finished', 'format 19')
    curlew = Curlew(mixed.url(cluster[1]), home=tmp_path)
    for words, status in ([], 0), (['--yes', '20'], 64):
        ended = curlew.run('upgrade', *words)
        assert ended.returncode == status and 'for format 20, upgrade all nodes first' in ended.stderr
    assert 'upgrade all nodes' not in curlew.run('upgrade', '--yes', '21').stderr


def multi(*ops):
    return 'POST', '/v1/multi', json.dumps({'ops': ops}).encode()


# Requests that need format 19, with their status before the switch.
FEATURES = [
    (multi({'op': 'set_acl', 'path': '/before', 'acl': ['world:anyone:cdrwa']}), 409),
    (('DELETE', '/v1/old-values/before'), 409),
    (('DELETE', '/v1/old-changes'), 409),
    (multi({'op': 'create', 'path': '/' + 'n' * 8192, 'data': ''}), 400),
    (multi({'op': 'create', 'path': '/full/a', 'data': ''}, {'op': 'delete', 'path': '/full/a'}), 403),
]


@pytest.mark.parametrize('leader', [1, 2], ids=['a new node leads', 'the old node leads'])
def test_new_features_wait_for_the_switch_and_do_not_harm_an_old_node(start, leader):
    cluster = start(new(), old(), new())
    asked = cluster[3]
    put(asked, '/full')
    assert asked.ask('PUT', '/v1/quotas/full', b'{"max_nodes":1}').status == 201
    cluster.wait(lambda: asked.ask('PUT', '/v1/cluster/leader', json.dumps({'id': leader}).encode()).status == 200, 'a handover')
    wait_upgrade(asked, 'waiting', 'node 2 runs 0.2.0')
    for request, status in FEATURES:
        reply = asked.ask(*request)
        assert (reply.status, reply.json['outcome']) == (status, 'not_applied'), reply
        assert status != 409 or 'this needs format 19, and the cluster uses format 18: node 2 runs 0.2.0' in reply.json['detail']
    put(asked, '/next')
    assert cluster[2].ask('GET', znode('/next')).status == 200
    restart(cluster[2], new())
    asked.switch_format()
    for request, _ in FEATURES:
        assert asked.ask(*request).status == 200, request
    cluster[2].kill()
    restart(cluster[2], new())
    for node in cluster:
        has_switched(node)
        assert node.ask('GET', znode('/', view='children')).json['children'].count('n' * 8192) == 1


def test_a_follower_asks_the_leader(start):
    cluster = start(new(), new(), new())
    reply = ask_to_switch(cluster.others(cluster.leader())[0])
    assert (reply.status, reply.json['format'], reply.json['state']) == (200, 20, 'finished'), reply
    for node in cluster:
        assert node.ask('GET', mixed.FORMAT).json['format'] == 20
        wait_logged(node, 'msg="the cluster has switched its format" before=18 now=20')


def test_an_old_spare_prevents_the_switch(start):
    cluster = start(new(), new(), new(), old(), initial=3)
    invite(cluster, cluster[4])
    restart(cluster[4], old())
    wait_upgrade(cluster[1], 'waiting', 'node 8 runs 0.2.0')
    assert 'node 8 runs 0.2.0' in refusal(cluster[1])
    restart(cluster[4], new())
    cluster[4].switch_format()
    for node in cluster:
        has_switched(node)


@pytest.mark.parametrize('far', [False, True], ids=['from the log', 'from a checkpoint'])
def test_a_node_that_was_away_comes_back_with_the_new_release(start, far):
    cluster = start(new(), new(), old())
    away = cluster[3]
    wait_upgrade(cluster[1], 'waiting', 'node 3 runs 0.2.0')
    away.kill()
    cluster.leader(cluster.others(away))
    wait_upgrade(cluster[1], 'waiting', 'node 3 has not responded for')
    assert 'may run an older release: start it, remove it, or leave it out with --without' in refusal(cluster[1])
    cluster[1].switch_format(without=[3])
    first = min(file.name for file in (away.directory / 'journal').iterdir())
    for node in cluster.others(away) if far else ():
        cluster.wait(lambda: not (node.directory / 'journal' / first).exists() or put(node, '/large', LARGE),
                     f'{node} drops the start of its journal', 60)
    for node in cluster:
        node.expected_faults = REFUSALS
    away.spawn()
    for node in cluster[1], away:
        wait_logged(node, 'node 3 runs a release that does not know format 20 of this cluster: start it with the release of node')
    assert not away.is_ready()
    restart(away, new())
    has_switched(away)
    assert ('a checkpoint of another node was installed' in away.log_file.read_text()) == far
    cluster.wait(lambda: json.loads(away.ask('GET', '/commands/monitor').body).get('snap_count') == int(far), 'the count of checkpoints', 30)


def test_an_old_node_that_receives_the_switch_drops_out_and_loses_nothing(start):
    cluster = start(new(), new(), old())
    late = cluster[3]
    late.pause()
    cluster.leader(cluster.others(late))
    cluster[1].switch_format(without=[3])
    for node in cluster:
        node.expected_faults = REFUSALS + '|the live state could not be changed|the database could not be updated'
    late.resume()
    cluster.wait(lambda: not late.alive() or 'does not know format 20' in late.log_file.read_text(), 'the old node is out')
    late.process.terminate()  # it can also exit by itself after that line of its log
    if late.process.wait(patience(30)) != 0:
        assert late.process.returncode == 71
        assert 'has format version 20 of the state' in fails_to_start(late, old())
    late.process = None  # this exit was expected
    restart(late, new())
    has_switched(late)


def test_the_old_release_refuses_a_switched_directory_and_backup(start):
    node, = start(new())
    node.switch_format()
    node.terminate()
    assert 'has format version 20 of the state; this program reads version 18' in fails_to_start(node, old())
    restart(node, new())
    has_switched(node)
    backup = node.ask('GET', '/v1/snapshot').body
    checks = [subprocess.run([program, 'check', '-'], input=backup, capture_output=True, check=False) for program in (old(), new())]
    assert checks[0].returncode != 0 and b'has format version 20 of the state' in checks[0].stderr
    assert checks[1].returncode == 0 and checks[1].stdout.endswith(b', format 20\n')


def test_the_old_release_restores_a_backup_from_before_the_switch(start):
    node, = start(new())
    backup = node.ask('GET', '/v1/snapshot').body
    node.switch_format()
    node.terminate()
    shutil.rmtree(node.directory)
    subprocess.run([old(), 'restore', '-', '--data-dir', node.directory], input=backup, capture_output=True, check=True)
    restart(node, old())
    assert node.ask('GET', znode('/before')).json['data'] == '1'


def wait_reported(nodes):
    """Waits until each node has sent a new report. A node announces a new format to connecting nodes only from its
    next report on."""
    zxid = nodes[0].ask('PUT', znode('/reported'), b'').zxid
    for node in nodes:
        node.cluster.wait(lambda: all(member['zxid'] >= zxid for member in node.status()['members']), f'{node} has new reports')


def test_an_empty_node_joins_a_switched_cluster_only_with_the_new_release(start):
    cluster = start(new(), new(), new(), old(), initial=3)
    cluster[1].switch_format()
    joiner = cluster[4]
    invite(cluster, joiner)
    for node in cluster:
        node.expected_faults = REFUSALS
    for node in cluster.others(joiner):
        wait_upgrade(node, 'finished')
    wait_reported(cluster.others(joiner))
    joiner.spawn()
    wait_logged(joiner, 'a new node runs a release that does not know format 20')
    assert len(cluster[1].status()['members']) == 3
    restart(joiner, new())
    has_switched(joiner)
    assert joiner.status()['node'] == 8


def test_a_lost_directory_is_replaced_after_the_switch(start):
    cluster = start(new(), new(), new())
    cluster[1].switch_format()
    cluster[3].kill()
    shutil.rmtree(cluster[3].directory)
    cluster[3].expected_faults = REFUSALS
    restart(cluster[3], new())
    has_switched(cluster[3])


# ---- Switching automatically ----

@pytest.mark.parametrize('size', [1, 3, 5])
def test_a_new_cluster_switches_immediately_even_if_a_write_comes_first(tmp_path, size):
    with contextlib.closing(mixed.make(tmp_path, [new()] * size)) as cluster:
        for node in cluster:
            node.spawn()
        writers = [threading.Thread(target=write_at_once, args=[node]) for node in cluster]
        for writer in writers:
            writer.start()
        for writer in writers:
            writer.join()
        for node in cluster:
            cluster.wait(lambda: upgrade_state(node) == 'finished' or upgrade_state(node) == 'scheduled' and has_changed_leader(cluster), 'the switch')
        cluster.check_logs()


def upgrade_state(node):
    return (node.status() or {}).get('upgrade', {}).get('state')


def has_changed_leader(cluster):
    """Only the first leader knows that the cluster is new. On a busy machine, another may replace it before the switch."""
    return len({ballot for node in cluster for ballot in re.findall(r'ballot=(\S+) role=leader', node.log_file.read_text(errors='replace'))}) > 1


def write_at_once(node):
    """Sends a write without pause, so that it waits in the node before there is a leader."""
    limit = time.monotonic() + patience(20)
    while time.monotonic() < limit and getattr(node.ask('PUT', znode('/early'), b''), 'status', None) not in (200, 201):
        pass


@pytest.mark.parametrize('size', [1, 3])
def test_an_upgraded_cluster_without_writes_switches_immediately(start, size):
    cluster = start(*[old()] * size, environ={}, write=False)
    for node in cluster:
        restart(node, new())
    for node in cluster:
        wait_upgrade(node, 'finished')


def test_a_cluster_created_with_an_old_node_keeps_its_way_back(start):
    cluster = start(new(), new(), old(), environ={})
    wait_upgrade(cluster[1], 'waiting', 'node 3 runs 0.2.0')
    restart(cluster[3], new())
    expect_way_back(cluster)


def test_an_empty_node_that_joins_and_leads_does_not_cause_the_switch(start):
    cluster = start(old(), old(), old(), environ={})
    for node in cluster:
        node.expected_faults = REFUSALS
    for node in cluster[1], cluster[2]:
        restart(node, new())
    cluster[3].kill()
    shutil.rmtree(cluster[3].directory)
    restart(cluster[3], new())
    wish = json.dumps({'id': cluster[3].status()['node']}).encode()
    cluster.wait(lambda: cluster[3].ask('PUT', '/v1/cluster/leader', wish).status == 200, 'a handover')
    expect_way_back(cluster, cluster[3])


def expect_way_back(cluster, leader=None):
    """Asserts that the leader has decided to wait for --way-back."""
    wait_logged(leader or cluster.leader(), 'msg="the cluster will switch its format" next=20')
    for node in cluster:
        wait_upgrade(node, 'scheduled', 'in 71 h')


def test_a_restored_backup_keeps_its_way_back(start):
    cluster = start(old(), environ={})
    node, = cluster
    backup = node.ask('GET', '/v1/snapshot').body
    node.terminate()
    shutil.rmtree(node.directory)
    subprocess.run([new(), 'restore', '-', '--data-dir', node.directory], input=backup, capture_output=True, check=True)
    restart(node, new())
    expect_way_back(cluster)


def test_the_cluster_switches_when_way_back_has_passed_on_every_node(start, tmp_path):
    cluster = start(old(), old(), old())
    for node, way_back in zip(cluster, ('1s', '1s', '72h')):
        node.environ = {'CURLEW_WAY_BACK': way_back}
        restart(node, new())
    upgrade = wait_upgrade(cluster[1], 'scheduled', 'switches from format 18 to 20 in 71 h; until then, a node can go back to 0.2.0')
    assert 71 * 3600_000 < upgrade['switch_in_ms'] <= 72 * 3600_000
    assert upgrade['detail'] in Curlew(mixed.url(cluster[1]), home=tmp_path).run('status').stdout.decode()
    wait_logged(cluster.leader(), 'msg="the cluster will switch its format" next=20')
    metrics = cluster[1].ask('GET', '/metrics').body.decode()
    assert '\ncurlew_format 18\n' in metrics and '\ncurlew_release_format 20\n' in metrics
    cluster[3].environ = HOLD
    restart(cluster[3], old())
    wait_upgrade(cluster[1], 'waiting', 'node 3 runs 0.2.0')
    restart(cluster[3], new())
    wait_upgrade(cluster[1], 'held', 'node 3 holds the switch back')
    cluster[3].environ = {'CURLEW_WAY_BACK': '1s'}
    restart(cluster[3], new())
    for node in cluster:
        has_switched(node)


def test_a_preview_format_becomes_active_only_on_request(start, tmp_path):
    cluster = start(new(), variant(), new(), environ={'CURLEW_WAY_BACK': '1ms', 'PREVIEW': '1'})
    wait_upgrade(cluster[1], 'held', 'node 2 holds the switch back')
    assert not wait_upgrade(cluster[2], 'finished', 'uses format 19')['preview']
    assert 'format 20 is a preview' in Curlew(mixed.url(cluster[2]), home=tmp_path).run('upgrade', '--dry-run', '20').stderr
    cluster[1].switch_format()
    assert wait_upgrade(cluster[2], 'finished', 'uses format 20, a preview')['preview']


@pytest.mark.parametrize('number', [2, 1])
def test_a_new_cluster_with_a_node_of_format_19_uses_that_format_until_the_switch(start, number):
    """Node 1 creates the cluster, and is its first leader."""
    cluster = start(*(of_format_19() if each == number else new() for each in (1, 2, 3)), environ={}, write=False)
    older = cluster[number]
    wait_upgrade(older, 'finished', 'uses format 19')
    words = f'node {number} runs 0.3.0, which does not know format 20'
    wait_upgrade(cluster[3], 'waiting', f'uses format 19 and cannot switch to 20 yet: {words}')
    put(cluster[1], '/n', b'41\n')
    for node in cluster:
        assert node.ask('PATCH', znode('/n', add=1)).status == 422
    assert words in refusal(cluster[3])
    restart(older, new())
    expect_way_back(cluster)
    wait_upgrade(cluster[3], 'scheduled', 'from format 19 to 20 in 71 h; until then, a node can go back to 0.3.0')
    cluster[1].switch_format()
    assert [node.ask('PATCH', znode('/n', add=1)).json['number'] for node in cluster] == [42, 43, 44]


# ---- States that differ ----

def test_a_changed_rule_is_noticed_and_prevents_the_switch(start, tmp_path):
    cluster = start(new(), new(), new())
    odd = cluster[3]
    for node in cluster:
        node.expected_faults = 'a peer has a different state'
    odd.environ = {**HOLD, 'OTHER_RULE': '1'}
    restart(odd, variant())
    for number in range(5):
        put(cluster[1], f'/{number}')
    for node in cluster:
        cluster.wait(lambda: 'node 3 differs from most nodes' in ''.join(node.status()['warnings']), f'{node} warns')
        wait_logged(node, 'level=error msg="a peer has a different state"')
    assert 'curlew_peer_state_differs{peer="3"} 1\n' in cluster[1].ask('GET', '/metrics').body.decode()
    status = Curlew(mixed.url(cluster[1]), home=tmp_path).run('status')
    assert status.returncode == 1 and b'node 3 has a different state than node 1, since slot' in status.stdout
    assert b'Node 3 is not well: its state differs' in status.stdout
    assert 'node 3 has a different state than node 1' in refusal(cluster[1])
    restart(odd, new())  # a restart rebuilds the node's state; see docs/troubleshooting.md
    cluster[1].switch_format()
    for node in cluster:
        has_switched(node)
