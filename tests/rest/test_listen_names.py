# SPDX-License-Identifier: Apache-2.0
"""Names with several addresses, in --listen and --peers. Each node has an /etc/hosts of its own."""
import contextlib
import socket
import subprocess

import pytest

from harness.client import Client, expect
from harness.loopback import loopback_address
from harness.needs import need, need_prefix
from harness.node import Daemon

ABSENT = ['198.51.100.7', '2001:db8::7', 'fe80::7']  # only bound, never dialled


@pytest.fixture
def make(tmp_path):
    """Returns a function that creates a node for which `name` resolves to `addresses`. With `network`, the node gets
    its own network namespace, in which these shell commands run first."""
    need_prefix('unshare', '--mount', '--net')
    made = []

    def run(name, addresses, *options, network=None, **more):
        hosts = tmp_path / f'hosts{len(made)}'
        hosts.write_text(''.join(f'{address} {name}\n' for address in addresses))
        script = f'mount --bind "$0" /etc/hosts; {network or ":"}; exec "$@"'
        prefix = ['unshare', '--mount', *['--net'] * bool(network), 'sh', '-ec', script, str(hosts)]
        made.append(Daemon(tmp_path / f'data{len(made)}', *options, prefix=prefix, environ={'RESOLV_MULTI': 'on'}, **more))
        return made[-1]

    yield run
    for node in made:
        if node.alive():
            node.stop()


@pytest.fixture
def ipv6():
    need('ipv6')


def bound(node):
    return sorted(node.wait_line('msg="addresses for clients" name=\\S+ bound="(.*)"').group(1).split())


def refusal(node):
    node.spawn()
    assert node.finish() != 0
    return node.log()


def test_localhost_is_reached_at_both_addresses(make, ipv6):
    node = make('localhost', ['127.0.0.1', '::1', '127.0.0.1'], listen='localhost:0').start()
    for host, status in (('127.0.0.1', 201), ('::1', 200)):
        with contextlib.closing(Client(node.port, host=host)) as client:
            expect(client.put('/a'), status)
    assert node.address == 'localhost' and bound(node) == [f'127.0.0.1:{node.port}', f'[::1]:{node.port}']


def test_addresses_of_other_machines_are_skipped_and_a_name_closes_the_node(make):
    ours = [loopback_address() for _ in range(2)]
    node = make('n.example', [*ABSENT, *ours], listen='n.example:0', host=ours[0]).start()
    assert bound(node) == sorted(f'{address}:{node.port}' for address in ours)
    for address in ours:
        with contextlib.closing(Client(node.port, host=address)) as client:
            expect(client.put('/a'), 401, 'unauthenticated')


def test_a_name_without_an_address_of_this_machine_is_refused(make):
    assert 'this machine has no such address' in refusal(make('n.example', ABSENT[:1], listen='n.example:0'))


@pytest.mark.parametrize('taken', [0, 1])
def test_a_port_that_is_taken_on_one_address_is_refused(make, taken):
    ours = [loopback_address() for _ in range(2)]
    with socket.create_server((ours[taken], 0)) as other:
        listen = f'n.example:{other.getsockname()[1]}'
        assert f'cannot listen on {listen} at {ours[taken]}: another process has this port' in refusal(make('n.example', ours, listen=listen))


@pytest.mark.parametrize('name, addresses, network, count', [
    ('localhost', ['::1', '127.0.0.1'], 'ip address flush dev lo to ::1', 1),
    ('n.example', [f'127.0.0.{number}' for number in range(1, 13)], ':', 8),
    ('n.example', ['0.0.0.0', '::'], ':', 1),
], ids=['without IPv6', 'too many', 'wildcards'])
def test_the_node_starts_with_the_addresses_that_it_can_bind(make, name, addresses, network, count):
    node = make(name, addresses, listen=f'{name}:2181', network=f'ip link set lo up; {network}')
    node.spawn()
    assert node.wait_line('msg="listening"'), node.log()
    assert len(bound(node)) == count


def test_localhost_never_opens_a_node_to_the_network(make):
    network = f'ip link set lo up; ip address add {ABSENT[0]} dev lo'
    node = make('localhost', [ABSENT[0], '127.0.0.1'], listen='localhost:2181', network=network)
    node.spawn()
    assert node.wait_line('the node is open') and node.wait_line('msg="listening"')
    sockets = subprocess.run(['nsenter', '--net', '--target', str(node.process.pid), 'ss', '-Hltn'], capture_output=True, text=True, check=True)
    assert [line.split()[3] for line in sockets.stdout.splitlines()] == ['127.0.0.1:2181']
    assert 'the name has no loopback address' in refusal(make('localhost', ABSENT[:1], listen='localhost:2181', network=network))


@pytest.mark.parametrize('name, addresses', [('n.example', ['::1']), ('n.example', ['::1', '127.0.0.1']), ('localhost', ['::1', '127.0.0.1'])])
def test_nodes_reach_each_other_by_name(make, ipv6, name, addresses):
    """Such nodes listen on all addresses, so the test runs both in one private network namespace. Neither serves
    clients until they have connected to each other."""
    peers = ('--peers', f'1={name}:2191,2={name}:2192')
    first = make(name, addresses, '--id', 1, *peers, network='ip link set lo up')
    first.spawn()
    assert first.wait_line('the client port is open'), first.log()
    second = make(name, addresses, '--id', 2, *peers)
    second.prefix[:0] = ['nsenter', '--net', '--target', str(first.process.pid)]
    second.spawn()
    for node in first, second:
        assert node.wait_line('msg="listening"'), node.log()
