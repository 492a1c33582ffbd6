# SPDX-License-Identifier: Apache-2.0
"""The plain and the secure port, for clients that do not come from a loopback address. Servers and clients share a network
namespace."""
import contextlib

import pytest

from harness.needs import need
from harness.netns import Namespace
from harness.zookeeper.raw import Raw
from harness.zookeeper.secured import CREATOR, KERBEROS, Site

ADDRESS = '10.78.0.1'


@pytest.fixture(scope='module')
def site(module_path):
    need('network namespaces')
    with contextlib.closing(Namespace()) as space:
        space.ip([f'addr add {ADDRESS}/32 dev lo'])
        with space.entered(), Site(module_path, ADDRESS) as made:
            yield made


@pytest.mark.parametrize('kind', ['curlew', pytest.param('zookeeper', marks=pytest.mark.long)])
def test_both_ports_serve_remote_clients(site, kind):
    server = (site.zookeeper(KERBEROS, client_auth='need') if kind == 'zookeeper' else
              site.node(KERBEROS, client_auth='need', options=['--zookeeper-plain', 'all'])).start()
    hbase, web = site.principal('hbase'), site.certificate('CN=web')
    for port, identity, netty, proven in ((server.port, hbase, False, ('sasl', hbase.name)), (server.port, hbase, True, ('sasl', hbase.name)),
                                          (server.secure_port, web, True, ('x509', 'CN=web'))):
        with contextlib.closing(site.java(port, identity, netty)) as java:
            path = java.create('/a', 'secret', CREATOR, 'PERSISTENT_SEQUENTIAL')
            assert java.who_am_i() == {proven, ('ip', ADDRESS)}
        assert site.connect(port, identity).get(path)[0] == b'secret'


def test_by_default_a_node_with_a_certificate_serves_remote_clients_only_with_tls(site):
    node = site.node(client_auth='want').start()
    for port in (node.port, node.secure_port):
        assert site.connect(port, site.tls()).exists('/')
    with contextlib.closing(Raw(node.port, ADDRESS)) as plain, pytest.raises(ConnectionResetError):
        plain.hello()
    assert node.wait_line(f'level=warn(?=.*--zookeeper-plain)(?=.*{ADDRESS})')
