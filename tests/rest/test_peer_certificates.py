# SPDX-License-Identifier: Apache-2.0
"""A node that dials in needs a certificate for its address. Each node here has an address and a certificate of its own."""
import contextlib
import json
import re
import shutil

import pytest

from harness import certificates
from harness.client import Client, expect
from harness.cluster import Cluster
from harness.loopback import Loopback
from harness.needs import needs

from .helpers import Audit

pytestmark = needs('certtool')
REFUSED = 'closed an inbound connection on the peer port.*'
TOLD = 'this node is not accepted by another one.*'


@pytest.fixture
def cluster(tmp_path):
    """Three initial members, and two further machines. No node runs yet."""
    certificates.make_authority(tmp_path / 'files')
    with contextlib.closing(Cluster.for_faults(Loopback(5), tmp_path, initial=3)) as made:
        for node in made:
            certify(node, node.host)
        yield made


def certify(node, host, *options):
    """Gives the node a certificate for `host`, and these further options."""
    files = node.cluster.directory / 'files'
    if not (files / f'{host}.pem').exists():
        certificates.make_certificate(files, host, name=host)
    node.options = ['--peer-certificate', files / f'{host}.pem', '--peer-key', files / f'{host}.key',
                    '--peer-authority', files / 'authority.pem', *options]


def peers(node):
    return {member['id']: member['peer'] for member in node.status()['members']}


def invite(cluster, node):
    with contextlib.closing(Client(cluster[1].port, host=cluster[1].host)) as api:
        expect(api.request('POST', '/v1/cluster/members', json.dumps({'peer': node.peer}).encode()), 201)


def await_whole(cluster, *nodes):
    cluster.wait(lambda: all(node.status()['tolerates'] == 1 for node in nodes), 'all voters are connected')


def test_a_member_is_refused_with_the_certificate_of_another(cluster):
    """That holds while the cluster is created, and afterwards."""
    first, second, third = cluster[1], cluster[2], cluster[3]
    reason = f'the certificate of node 3 is not valid for its address {third.host}'
    first.spawn()
    second.spawn()
    for _ in range(2):
        certify(third, first.host)
        third.spawn()
        for node in first, second:
            assert node.wait_line(REFUSED + reason) and third.wait_line(f'{TOLD}node={node.number} .*{reason}')
        assert 'connected to another node' not in third.log()
        third.kill()
        certify(third, third.host)
        cluster.start(1, 2, 3)
        third.kill()


def test_a_node_joins_only_at_the_address_of_its_certificate_and_leaves_a_line(cluster, tmp_path):
    audit, fourth = Audit(tmp_path / 'audit.log'), cluster[4]
    cluster[1].options += ['--audit', audit.path]
    cluster.start(1, 2, 3)
    certify(fourth, cluster[1].host)
    fourth.spawn()
    assert fourth.wait_line(f'{TOLD}the certificate of a new node is not valid for its address {fourth.host}')
    fourth.kill()
    certify(fourth, fourth.host)  # as that of a web server
    assert fourth.spawn().wait_line(f'{TOLD}the node at {fourth.peer} is not invited')
    assert not any('asks to join' in cluster[number].log() for number in (1, 2, 3))

    for count in 1, 2:  # the second one replaces the first
        fourth.kill()
        shutil.rmtree(fourth.directory)
        cluster.wait(lambda: not any(member['ready'] for member in cluster[1].status()['members'][3:]), 'the spare is gone')
        invite(cluster, fourth)
        cluster.start(4)
        number = int(re.search(r'this node joined the cluster.* node=(\d+)', fourth.log())[1])
        for node in cluster[1], cluster[2], cluster[3]:
            assert node.wait_line(f'a new member gets a copy of all data" node={number} address="{fourth.peer}"')
            assert node.log().count('a new member gets') == count
        line = audit.await_line(operation='join', target=f'n{number}')
        assert (line['node'], line['address'], line['outcome']) == (1, fourth.peer, 'applied')
    assert 'a new member gets' not in fourth.log()


def test_a_member_moves_with_a_certificate_for_its_new_address_but_only_once_it_has_stopped_and_is_invited(cluster):
    first, third, copy = cluster[1], cluster[3], cluster[4]
    cluster.start(1, 2, 3)
    third.pause()
    shutil.copytree(third.directory, copy.directory, ignore=shutil.ignore_patterns('live'))
    third.resume()
    await_whole(cluster, first, cluster[2])
    copy.spawn()
    for number in 1, 2:
        assert copy.wait_line(f'{TOLD}node={number} .*node 3 still answers at {third.host}, so a certificate for {copy.host} cannot')
    assert 'connected to another node' not in copy.log() and peers(first)[3] == third.peer
    copy.kill()

    third.kill()
    moved = cluster[5]
    third.directory.rename(moved.directory)
    moved.spawn()
    for number in 1, 2:
        assert moved.wait_line(f'{TOLD}node={number} .*node 3 is not invited to move to {moved.host}')
    assert 'connected to another node' not in moved.log() and peers(first)[3] == third.peer
    invite(cluster, moved)
    moved.await_ready()
    cluster.wait(lambda: peers(first)[3] == moved.peer, 'the new address is stored')
    await_whole(cluster, first, moved)


def test_a_certificate_for_the_entry_in_the_list_suffices(cluster):
    """The node states a second name for its address, which its certificate lacks."""
    first, third = cluster[1], cluster[3]
    port = third.peer.partition(':')[2]
    alias = '0x' + bytes(map(int, third.host.split('.'))).hex()
    certify(third, third.host, '--peer-address', f'{alias}:{port}')
    cluster.start(1, 2, 3)
    cluster.wait(lambda: peers(first)[3] == f'{alias}:{port}', 'the second name is stored')
    for node in third, first:
        node.kill()
        cluster.start(node.number)
        await_whole(cluster, first, third)
    assert not any('is not valid for its address' in node.log() for node in (first, cluster[2]))


def test_a_certificate_of_the_future_points_to_the_clocks(cluster):
    files, second = cluster.directory / 'files', cluster[2]
    dates = 'activation_date = "2099-01-01 00:00:00"\nexpiration_date = "2099-02-01 00:00:00"\n'
    (files / f'{second.host}.cfg').write_text(f'cn = "n2"\nip_address = {second.host}\nsigning_key\n{dates}')
    certificates.sign(files, second.host)
    second.expected_errors = True
    second.spawn()
    assert cluster[1].spawn().wait_line('check the clocks of both sides')
