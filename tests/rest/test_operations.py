# SPDX-License-Identifier: Apache-2.0
"""Provokes the failures that docs/operations.md and docs/troubleshooting.md describe, and checks that the nodes
print the messages that these pages and docs/messages.md quote. test_troubleshooting.py has more of them."""
import contextlib
import re
import shutil
import subprocess

import pytest

from harness.client import Client, expect
from harness.cluster import Cluster
from harness.examples import Shell, examples, execute, page, section
from harness.loopback import OneAddress
from harness.node import Daemon, binary, environment
from harness.pace import patience
from harness.wait import wait_until

ADDRESS = '127.0.0.1'
DEADLINE_S = patience(30)
LOG = re.compile(r'^```log\n(.*?)^```$', re.M | re.S)


def document():
    return page('docs/operations.md') + page('docs/troubleshooting.md')


def log_lines(text):
    return [line.partition(' ...')[0] for block in LOG.findall(text) for line in block.splitlines()]


# ---- Incidents ----


@pytest.fixture
def trio(tmp_path):
    """Three nodes that do not run yet. Their `address` is that for peers."""
    with contextlib.closing(Cluster(3, tmp_path, ['--map-size', '1GiB'], listen='127.0.0.1:0')) as made:
        made.address = made.network.address
        for node in made:
            node.expected_errors = True
        yield made


def expect_lines(trio, title, count=None):
    """Waits until the log has the lines that the section `title` quotes, or only the first `count` of them."""
    wanted = log_lines(section(document(), title))[:count]
    assert wanted
    expect_logged(trio, *wanted)


def expect_quoted(trio, message):
    assert message in page('docs/messages.md')
    expect_logged(trio, message)


def expect_logged(trio, *wanted):
    def log():
        return ''.join(file.read_text() for file in trio.directory.glob('node*.log')).replace(trio.address, ADDRESS)
    wait_until(lambda: all(line in log() for line in wanted), 30, f'the lines {wanted}', log)


def test_cluster_creation_logs_the_documented_lines(trio):
    trio.spawn(1)
    expect_lines(trio, 'How a cluster is created', 1)
    trio.spawn(2)
    trio.spawn(3)
    expect_lines(trio, 'How a cluster is created')


def test_a_node_that_lost_its_directory_rejoins(trio):
    trio.start(1, 2, 3)
    trio.stop(3)
    shutil.rmtree(trio.place(3))
    node = trio.spawn(3)
    expect_lines(trio, 'A data directory is lost', 2)
    node.port = int(node.wait_line(r'msg="listening" address=\S+:(\d+)').group(1))
    wait_until(lambda: why(node) == 'ready', what=f'{why(node)}')


def test_two_lost_directories_of_three_block_until_one_is_back(trio):
    trio.start(1, 2, 3)
    trio.stop(2, 3)
    shutil.move(trio.place(2), trio.place('found again'))
    shutil.rmtree(trio.place(3))
    for node in (trio.spawn(2), trio.spawn(3)):
        assert node.wait_line('reason="1 of 3 voters is left: put a directory back')
    trio.stop(2)
    shutil.rmtree(trio.place(2))
    shutil.move(trio.place('found again'), trio.place(2))
    trio.spawn(2)
    for node in (trio.nodes[2], trio.nodes[3]):  # node 3's new number depends on what node 1 has proposed in between
        node.port = int(node.wait_line(r'msg="listening" address=\S+:(\d+)').group(1))
        wait_until(lambda node=node: why(node) == 'ready', what=f'{why(node)}')


def test_a_lost_majority_is_recovered_by_a_restore(trio):
    trio.start(1, 2, 3)
    expect(Client(trio.nodes[1].port).put('/a', 'x'), 201)
    wait_until(lambda: why(trio.nodes[3]) == 'ready' and Client(trio.nodes[3].port).get('/a').status == 200, what='node 3 has it')
    trio.stop(1, 2, 3)
    for number in (1, 2):
        shutil.rmtree(trio.place(number))
    shutil.move(trio.place(3), trio.place('old'))
    options = re.search(r'curlewd restore curlew (.*) --data-dir', section(document(), 'A quorum is lost'))[1].split() + ['--id', '3']  # no service
    subprocess.run([binary(), 'restore', trio.place('old'), *options, '--data-dir', trio.place(3)], check=True, env=environment(), timeout=DEADLINE_S)
    trio.start(1, 2, 3)
    for node in trio.nodes.values():
        assert Client(node.port).data('/a') == b'x'
    wait_until(lambda: ask(trio.nodes[1], '/v1/cluster').json['tolerates'] == 1, what='all vote')


def test_a_new_node_replaces_a_lost_one(trio):
    trio.start(1, 2, 3)
    trio.stop(3)
    members, place = '/v1/cluster/members', f'{trio.address}:2284'
    assert ask(trio.nodes[1], members, 'POST', f'{{"peer":"{place}"}}'.encode(), wait=60).status == 201
    trio.nodes[4] = Daemon(trio.directory / '4', '--peers', trio.peers(), '--peer-address', place, '--map-size', '1GiB')
    trio.nodes[4].start()
    assert ask(trio.nodes[1], f'{members}/n3', 'DELETE', wait=60).status == 202

    def voters():
        return [each['id'] for each in ask(trio.nodes[1], members).json['members'] if each['role'] == 'voter']

    wait_until(lambda: voters() == [1, 2, 8], what=f'{voters()}')


def test_the_data_of_the_last_node_can_be_moved_to_a_new_cluster(trio, tmp_path, start):
    trio.start(1, 2, 3)
    api = Client(trio.nodes[1].port)
    for number in range(1500):
        expect(api.put(f'/n{number:04d}', f'"{number}" ü' * (300 if number % 100 == 0 else 1)), 201)
    wait_until(lambda: Client(trio.nodes[3].port).get('/', consistency='local').zxid >= 1500, what='node 3 follows')
    trio.stop(1, 2)
    shutil.rmtree(trio.place(1))
    shutil.rmtree(trio.place(2))
    new = start()
    shell = Shell(tmp_path, environment())
    try:
        saving = examples(section(page('docs/upgrades-and-backups.md'), 'When you have no backup'))
        execute(shell, saving, lambda text: text.replace(':2181', f':{trio.nodes[3].port}'))
        execute(shell, [(f'CURLEW_URL=127.0.0.1:{new.port} {binary().removesuffix("d")} import - / <last.lines', None)])
    finally:
        shell.close()
    assert everything(new.port) == everything(trio.nodes[3].port)
    assert len(everything(new.port)) == 1501


def everything(port):
    api = Client(port)
    page = expect(api.get('/', view='tree', detail='data', limit=10000, consistency='local'), 200).json
    assert 'next' not in page
    return [(node['path'], node['data']) for node in page['nodes']]


def test_an_older_copy_of_a_directory_is_detected(trio):
    trio.start(1, 2, 3)
    trio.stop(3)
    shutil.copytree(trio.place(3), trio.place('copy'))
    trio.start(3)
    trio.stop(3)
    shutil.rmtree(trio.place(3))
    shutil.move(trio.place('copy'), trio.place(3))
    trio.spawn(3)
    expect_lines(trio, 'An older copy of a data directory')


def test_the_directory_of_another_node_is_refused(trio):
    trio.start(1, 2, 3)
    trio.stop(2, 3)
    trio[2].directory = trio.place(3)
    node = trio.spawn(2)
    assert node.process.wait(DEADLINE_S) == 78
    expect_quoted(trio, 'the data directory belongs to node 3, but')


def test_an_edited_peer_list_is_refused(trio):
    trio.start(1, 2, 3)
    trio.stop(3)
    five = Cluster(5, trio.directory, trio.options, network=OneAddress(5, trio.address), listen='127.0.0.1:0')
    trio.at_close.append(five.close)
    node = five.spawn(3)
    assert node.process.wait(DEADLINE_S) == 78
    five.spawn(4)
    expect_quoted(trio, 'the members cannot be changed by editing the list')
    expect_quoted(trio, 'is not among the members')


# ---- The status that nodes report ----

def ask(node, target, method='GET', body=None, wait=1):
    client = Client(node.port)
    try:
        return client.request(method, target, body, {'Prefer': f'wait={wait}'})
    finally:
        client.close()


def why(node):
    reply = ask(node, '/readyz?verbose')
    return reply.json.get('detail', 'ready')


def test_a_node_without_a_quorum_says_so_and_serves_local_reads(trio):
    trio.start(1, 2, 3)
    written = ask(trio.nodes[1], '/v1/znodes/a', 'PUT', b'x', wait=60).zxid
    ask(trio.nodes[2], '/v1/znodes/a', wait=60)  # ensures that node 2 has the write too
    trio.stop(1, 3)
    node = trio.nodes[2]
    wait_until(lambda: why(node).startswith('no quorum'), what=f'{node.log()}')
    assert f'`{why(node).partition(",")[0]}`' in document()
    status = ask(node, '/v1/cluster').json
    assert status['leader'] is None
    assert (status['voters'], status['tolerates']) == (3, 0)
    assert [member['ready'] for member in status['members']] == [False, False, False]
    assert why(node) == status['members'][1]['reason']
    assert 'node 2 has not heard from this member for' in status['members'][0]['reason']
    assert (ask(node, '/v1/znodes/a').slug, ask(node, '/livez').status) == ('no-leader', 200)
    refused = ask(node, '/v1/znodes/a', 'PUT', b'y')
    assert (refused.slug, refused.json['outcome']) == ('no-leader', 'not_applied')
    for reply in (refused, ask(node, '/v1/znodes/a'), ask(node, '/readyz')):
        assert reply.json['detail'] == why(node)
    local = ask(node, f'/v1/znodes/a?raw&consistency=local&min_zxid={written}')
    first, age = local.body, int(local.headers['X-Staleness-Ms'])
    assert first == b'x' and age > 0
    assert ask(node, f'/v1/znodes/a?consistency=local&min_zxid={written + 1}').slug == 'behind'
    assert int(ask(node, '/v1/znodes/a?consistency=local').headers['X-Staleness-Ms']) >= age + 1000
    trio.stop(2)
    node = trio.spawn(2)
    node.port = int(node.wait_line(r'msg="listening" address=\S+:(\d+)').group(1))
    assert 'X-Staleness-Ms' not in ask(node, '/v1/znodes/a?consistency=local').headers
    reasons = [member['reason'] for member in ask(node, '/v1/cluster').json['members']]
    assert reasons[0] == reasons[2] == 'node 2 has not heard from this member since it started'


def test_a_follower_serves_its_own_write_and_refuses_a_future_zxid(trio):
    trio.start(1, 2, 3)
    wait_until(lambda: ask(trio.nodes[1], '/v1/cluster').json['leader'], what='a leader')
    follower = trio.nodes[ask(trio.nodes[1], '/v1/cluster').json['leader'] % 3 + 1]
    zxid = ask(follower, '/v1/znodes/a', 'PUT', b'x', wait=60).zxid
    assert ask(follower, '/v1/znodes/a?raw', wait=60).body == b'x'
    assert ask(follower, f'/v1/znodes/a?min_zxid={zxid + 1}', wait=60).slug == 'future-position'
