# SPDX-License-Identifier: Apache-2.0
"""--cluster-name in /v1/cluster and /metrics, and the status of a member that is down."""
import contextlib

import pytest

from harness.client import Client, expect
from harness.cluster import Cluster
from harness.exposition import families
from harness.wait import wait_until
from .helpers import run

COLOURS = ('red', 'orange', 'yellow', 'green', 'blue', 'purple', 'grey')


def get(node, path):
    with contextlib.closing(Client(node.port)) as client:
        return expect(client.request('GET', path), 200)


def status(node):
    return get(node, '/v1/cluster').json


def info(node):
    """Returns the labels of the only sample of curlew_info."""
    ((_, labels), value), = families(get(node, '/metrics').body.decode())['curlew_info'].samples.items()
    assert value == 1
    return dict(labels)


@pytest.fixture
def spawn(tmp_path):
    """Returns a function that starts one node of a two-node cluster, without waiting for it."""
    cluster = Cluster(2, tmp_path, listen='127.0.0.1:0')

    def node(number, name):
        cluster[number].options = ['--cluster-name', name]
        return cluster.spawn(number)

    yield node
    cluster.stop()


def pair(spawn, *names):
    nodes = [spawn(number, name) for number, name in enumerate(names, 1)]
    for node in nodes:
        node.await_ready()
    return nodes


@pytest.mark.parametrize('value, name, colour', [('', None, None), ('a', 'a', None), ('eu-1.Prod_' * 4 + ':purple', 'eu-1.Prod_' * 4, 'purple')])
def test_the_status_and_the_metric_have_name_and_colour(start, value, name, colour):
    node = start(environ={'CURLEW_CLUSTER_NAME': value})
    cluster = status(node)
    assert (cluster['name'], cluster['colour'], cluster['warnings']) == (name, colour, [])
    assert info(node) == {'name': name or '', 'colour': colour or '', 'cluster_id': cluster['cluster_id']}
    assert 'variable=' not in node.log()


@pytest.mark.parametrize('colour', COLOURS)
def test_each_colour_is_accepted(colour):
    assert run('--cluster-name', f'prod:{colour}', '--version').returncode == 0


@pytest.mark.parametrize('value, advice', [
    *[(value, '1 to 40 characters') for value in (':red', 'x' * 41, 'my prod', 'prod"', 'a\\b', 'a/b', 'zürich')],
    *[(value, 'red, orange, yellow, green, blue, purple or grey') for value in ('prod:', 'prod:pink', 'prod:Red', 'prod:red:blue')]])
def test_a_wrong_value_is_refused(tmp_path, value, advice):
    result = run('--data-dir', tmp_path / 'data', '--listen', '127.0.0.1:0', '--cluster-name', value)
    assert result.returncode == 64 and '--cluster-name is' in result.stderr and advice in result.stderr
    assert not (tmp_path / 'data').exists()


def test_a_restored_cluster_does_not_get_the_name(start, tmp_path):
    (tmp_path / 'backup').write_bytes(get(start('--cluster-name', 'prod:red'), '/v1/snapshot').body)
    assert run('restore', tmp_path / 'backup', '--data-dir', tmp_path / 'restored').returncode == 0
    assert status(start(directory=tmp_path / 'restored'))['name'] is None


def test_a_node_knows_the_name_before_the_cluster_exists(spawn):
    node = spawn(1, 'prod:red')
    node.port = int(node.wait_line(r'the client port is open.*:(\d+)')[1])
    cluster = status(node)
    assert (cluster['name'], cluster['colour'], cluster['leader'], cluster['warnings']) == ('prod', 'red', None, [])
    assert info(node) == {'name': 'prod', 'colour': 'red', 'cluster_id': ''}


@pytest.mark.parametrize('other, shown', [('staging:red', 'staging:red'), ('prod', 'prod'), ('', 'no name')])
def test_nodes_warn_while_their_names_differ(spawn, other, shown):
    first, second = pair(spawn, 'prod:red', other)
    warning = f'the nodes differ in --cluster-name (node 1 has prod:red, node 2 has {shown}): give all nodes the same value'
    wait_until(lambda: status(first)['warnings'] == status(second)['warnings'] == [warning], what='the warning of both nodes')
    second.stop()
    wait_until(lambda: status(first)['warnings'] == [], what='no warning about a node that is gone')


def test_a_member_that_is_gone_has_no_round_trip_time(spawn):
    first, second = pair(spawn, 'prod:red', 'prod:red')
    wait_until(lambda: status(first)['members'][1]['rtt_ms'] is not None, what='a round trip')
    assert status(first)['warnings'] == []
    second.stop()

    def silent():
        member = status(first)['members'][1]
        return 'has not heard from' in (member['reason'] or '') and member

    member = wait_until(silent, what='the silence of node 2')
    assert member['rtt_ms'] is None and member['version'] is not None
