# SPDX-License-Identifier: Apache-2.0
"""A node in a container whose port is published on 127.0.0.1. Docker before 28.0 also lets in neighbours, that is,
other machines on the host's network. They arrive with their own addresses, while clients on the host arrive with the
address of the container's gateway."""
import os
import pathlib
import re

import pytest

from harness.client import Client, expect
from harness.netns import Namespace
from harness.node import Daemon
from harness.zookeeper.raw import CREATE, Raw, create

GATEWAY, BESIDE, NEIGHBOUR = '172.30.0.1', '172.30.0.9', '10.231.7.2'
NODE, NODE6, GATEWAY6, NEIGHBOUR6 = '172.30.0.5', 'fd30::5', 'fd30::1', 'fd31::2'


class Container:
    """The network of a container. All traffic reaches it through its gateway, so one outside namespace has the
    addresses of all clients."""

    def __init__(self, directory):
        self.directory, self.nodes = directory, []
        self.inside, self.outside = Namespace(), Namespace()
        self.outside.ip([f'link add bridge type veth peer name eth0 netns /proc/self/fd/{self.inside.descriptor}',
                         *(f'addr add {address} dev bridge nodad' for address in (f'{GATEWAY6}/64', f'{NEIGHBOUR6}/128')),
                         *(f'addr add {address} dev bridge' for address in (f'{GATEWAY}/16', f'{BESIDE}/16', f'{NEIGHBOUR}/32')),
                         'link set bridge up'], pass_fds=[self.inside.descriptor])
        self.inside.ip([f'addr add {NODE}/16 dev eth0', f'addr add {NODE6}/64 dev eth0 nodad', 'link set eth0 up',
                        f'route add default via {GATEWAY}', f'route add default via {GATEWAY6}'])

    def start(self, *options, **environ):
        self.nodes.append(Daemon(self.directory / 'data', *options, listen='*:0', environ={'container': '', **environ}))
        with self.inside.entered():
            return self.nodes[-1].start()

    def put(self, node, source):
        """Sends a write from the address `source`."""
        with self.outside.entered():
            client = Client(node.port, host=NODE6 if ':' in source else NODE, source=source)
            try:
                return client.put('/a')
            finally:
                client.close()

    def close(self):
        for node in self.nodes:
            node.stop()
        self.inside.close()
        self.outside.close()


@pytest.fixture
def container(tmp_path):
    try:
        made = Container(tmp_path)
    except OSError as error:
        pytest.skip(f'NO NETWORK NAMESPACES, NEIGHBOURS OF CONTAINERS WERE NOT TESTED: {error}')
    yield made
    made.close()


def tells_neighbours():
    """Returns whether the daemon can distinguish clients by address on this machine (see
    `address_shows_local_clients` in server/node/access_setup.c)."""
    mapped_to = pathlib.Path('/proc/self/uid_map').read_text(encoding='ascii').split()[1]
    return mapped_to == '0' and not re.search('linuxkit|microsoft|orbstack', os.uname().release, re.I)


@pytest.fixture
def published(container):
    if not tells_neighbours():
        pytest.skip('the addresses of clients tell nothing on this machine')
    return container.start(CURLEW_PUBLISHED='127.0.0.1:2181')


def test_neighbours_need_a_token_but_the_host_does_not(container, published):
    for source in GATEWAY, BESIDE, GATEWAY6:
        assert container.put(published, source).status in (200, 201)
    for source in NEIGHBOUR, NEIGHBOUR6:
        refused = expect(container.put(published, source), 401, 'unauthenticated')
        assert source in refused.json['detail']
    with container.outside.entered():
        neighbour = Client(published.port, host=NODE, source=NEIGHBOUR)
        for url in '/v1/znodes/a', '/v1/watch/a', '/v1/cluster', '/v1/sessions', '/v1/snapshot':
            expect(neighbour.request('GET', url), 401, 'unauthenticated')
        assert expect(neighbour.request('GET', '/v1/whoami'), 200).json['user'] == 'anonymous'
        neighbour.close()


def test_neighbours_are_anonymous_in_zookeepers_protocol_too(container, published):
    with container.outside.entered():
        for source, error in (GATEWAY, 0), (NEIGHBOUR, -102):
            client = Raw(published.port, host=NODE, source=source)
            assert client.hello() == 10000
            assert client.ask(CREATE, create(f'/{source}')).error == error
            client.close()


def test_network_that_the_container_joins_later_needs_no_token(container, published):
    expect(container.put(published, NEIGHBOUR), 401)
    container.inside.ip(['addr add 10.231.7.9/24 dev eth0'])
    expect(container.put(published, NEIGHBOUR), 201)


@pytest.mark.parametrize('option, engine, status', [(('--access', 'open'), '', 201), ((), 'podman', 401)])
def test_neighbours_are_admitted_only_with_access_open(container, option, engine, status):
    node = container.start(*option, CURLEW_PUBLISHED='127.0.0.1:2181', container=engine)
    expect(container.put(node, NEIGHBOUR), status)
