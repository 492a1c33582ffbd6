# SPDX-License-Identifier: Apache-2.0
"""The URL that /v1/cluster gives for a node comes from --client-url, --listen or --published."""
import subprocess

import pytest

from harness.client import Client, expect
from harness.cluster import Cluster
from harness.loopback import Loopback
from harness.node import binary, environment
from harness.wait import wait_until


def urls(node):
    return [member['client'] for member in expect(Client(node.port).request('GET', '/v1/cluster'), 200).json['members']]


@pytest.mark.parametrize('options, url', [
    (['--client-url', 'https://n1.example'], 'https://n1.example'),
    (['--client-url', 'http://[::1]:8080/n1/', '--published', 'n1.example:2182'], 'http://[::1]:8080/n1'),
    (['--client-url', 'http://0.0.0.0:2182', '--published', 'n1.example:2182'], None),
    (['--published', 'n1.example:2182'], 'http://n1.example:2182'),
    (['--published', '0.0.0.0:2182'], None),
    (['--published', '*:2182'], None)])
def test_the_url_of_a_node_on_all_addresses(start, options, url):
    assert urls(start('--access', 'open', *options, listen='*:0')) == [url]


def test_published_counts_in_a_cluster_only_if_it_names_the_host_of_the_node(tmp_path):
    """The Compose file gives all nodes the same value."""
    network = Loopback(3)
    first = network.peer_address(1)
    nodes = Cluster(3, tmp_path, ['--access', 'open', '--map-size', '1GiB', '--published', f'{first}:2181'], network=network, listen='*:0')
    nodes[3].options = ['--client-url', 'https://n3.example/curlew']
    with nodes:
        wait_until(lambda: urls(nodes[2]) == [f'http://{first}:2181', None, 'https://n3.example/curlew'], what='the reports')


def test_an_open_node_accepts_the_host_of_its_url(start):
    node = start('--client-url', 'http://n1.example:2181')
    assert urls(node) == ['http://n1.example:2181']
    expect(Client(node.port).get('/', {'Host': 'n1.example:2181'}), 200)
    expect(Client(node.port).get('/', {'Host': 'n2.example:2181'}), 421)


@pytest.mark.parametrize('url', ['n1:2181', 'ftp://n1', 'http://', 'http:///a', 'http://n1:0', 'http://n1:x', 'http://me:secret@n1', 'http://me@n1',
                                 'http://n1?a', 'http://n1/a?b', 'http://n1/a b', 'http://n1,http://n2', 'http://n1/' + 'a' * 270])
def test_a_wrong_url_stops_the_start(tmp_path, url):
    done = subprocess.run([binary(), '--data-dir', tmp_path, '--listen', '127.0.0.1:0', '--client-url', url], capture_output=True, text=True,
                          env=environment(), timeout=60)
    assert done.returncode == 64 and '--client-url' in done.stderr
