# SPDX-License-Identifier: Apache-2.0
"""Certificates that expire soon, or have expired, show in `curlew status`, /v1/cluster, the metrics and the log."""
import contextlib
import time

import pytest

from harness.certificates import certtool
from harness.client import Client, expect
from harness.cluster import Cluster
from harness.command import Curlew
from harness.exposition import gauge
from harness.loopback import OneAddress, loopback_address
from harness.needs import needs
from harness.wait import wait_until

pytestmark = needs('certtool')

NOW = int(time.time())
PAST, SOON, FAR = NOW - 86400, NOW + 10 * 86400, NOW + 400 * 86400
PEERS, CLIENTS = 'curlew_peer_tls_chain_end_seconds', 'curlew_tls_chain_end_seconds'


class Files:
    """Creates certificates for one address, and the TLS files that nodes are started with."""

    def __init__(self, directory):
        self.directory, self.address = directory, loopback_address()

    def issue(self, name, end, issuer=None, authority=False):
        """Creates NAME.pem, and NAME.key unless it exists. Without an issuer, the certificate is a self-signed
        authority."""
        purpose = 'ca\ncert_signing_key' if authority or not issuer else f'ip_address = {self.address}\ntls_www_server\ntls_www_client'
        (self.directory / 'template').write_text(
            f'cn = "{name}"\n{purpose}\nsigning_key\nactivation_date = "@{PAST - 86400}"\nexpiration_date = "@{end}"\n')
        if not (self.directory / f'{name}.key').exists():
            certtool(self.directory, '--generate-privkey', '--ecc', '--outfile', f'{name}.key')
        how = ['--generate-certificate', '--load-ca-certificate', f'{issuer}.pem', '--load-ca-privkey', f'{issuer}.key']
        certtool(self.directory, *(how if issuer else ['--generate-self-signed']), '--load-privkey', f'{name}.key',
                 '--template', 'template', '--outfile', f'{name}.pem')

    def install(self, file, *names):
        """Atomically replaces `file` with the certificates `names`, and returns its path."""
        (self.directory / 'next').write_text(''.join((self.directory / f'{name}.pem').read_text() for name in names))
        return (self.directory / 'next').replace(self.directory / file)

    def options(self, prefix, chain, authorities=()):
        own = chain[0]
        return [f'--{prefix}-certificate', self.install(f'{own}.chain', *chain), f'--{prefix}-key', self.directory / f'{own}.key',
                *([f'--{prefix}-authority', self.install(f'{own}.authority', *authorities)] if authorities else [])]


@pytest.fixture
def files(tmp_path):
    return Files(tmp_path)


@pytest.fixture
def nodes(files, tmp_path):
    """Returns a function that starts a cluster, with one node for each list of options."""
    def start(*options):
        cluster = Cluster(len(options), tmp_path, network=OneAddress(len(options), files.address), listen='127.0.0.1:0')
        cluster.has_peers = True  # a node without peers has no use for their certificates
        for node, own in zip(cluster, options):
            node.options, node.expected_errors = own, True
        return list(stack.enter_context(cluster))

    with contextlib.ExitStack() as stack:
        yield start


def warnings(node):
    client = Client(node.port)
    found = expect(client.request('GET', '/v1/cluster'), 200).json['warnings']
    client.close()
    return found


def date(end):
    return time.strftime('%Y-%m-%d at %H:%M UTC', time.gmtime(end))


def test_every_node_warns_of_one_certificate_until_it_is_renewed(files, nodes, tmp_path):
    files.issue('root', FAR + 1)
    for name, end in (('n1', FAR), ('n2', SOON), ('n3', FAR)):
        files.issue(name, end, 'root')
    cluster = first, second, _ = nodes(*[files.options('peer', [name], ['root']) for name in ('n1', 'n2', 'n3')])
    warning = (f'the certificate in --peer-certificate of node 2 expires on {date(SOON)}: '
               'renew it, or new connections between nodes will fail')
    wait_until(lambda: all(warnings(node) == [warning] for node in cluster), what='the warning at every node')
    assert [gauge(node.port, PEERS) for node in cluster] == [FAR, SOON, FAR]
    assert gauge(second.port, CLIENTS) == gauge(second.port, 'curlew_tls_certificate_end_seconds') == 0
    for asked in ([first], cluster):
        curlew = Curlew(*[f'http://127.0.0.1:{node.port}' for node in asked], home=tmp_path)
        wait_until(lambda: curlew.run('status').returncode == 0, what='a healthy cluster')
        assert [line for line in curlew('status').splitlines() if 'warns' in line] == [f'Node 1 warns: {warning}.']

    files.install('n2.chain', 'n1')  # does not match the key
    assert second.wait_line('new TLS files cannot be used')
    wait_until(lambda: 'a reload has failed' in warnings(second)[0], what='the report of the file')
    assert warnings(second)[1:] == [warning]

    files.issue('n2', FAR, 'root')
    files.install('n2.chain', 'n2')
    wait_until(lambda: not any(warnings(node) for node in cluster), what='the end of the warning')
    assert gauge(second.port, PEERS) == FAR
    assert [node.log().count('level=warning msg="a certificate expires soon"') for node in cluster] == [0, 1, 0]
    assert warning.replace('node 2', 'this node') in second.log()


def test_an_expired_certificate_shows_while_the_connections_still_work(files, nodes, tmp_path):
    files.issue('root', FAR)
    files.issue('node', FAR, 'root')
    cluster = nodes(*[files.options('peer', ['node'], ['root'])] * 3)
    files.issue('node', PAST, 'root')
    files.install('node.chain', 'node')
    expected = [f'the certificate in --peer-certificate of node {number} expired on {date(PAST)}: '
                'renew it, or new connections between nodes fail' for number in (1, 2, 3)]
    wait_until(lambda: warnings(cluster[0]) == expected, what='the warnings')
    for node in cluster:
        assert node.wait_line('level=error msg="a certificate has expired"')
        assert gauge(node.port, PEERS) == PAST
    status = Curlew(f'http://127.0.0.1:{cluster[0].port}', home=tmp_path).run('status')
    assert status.returncode == 1 and b'Node 2 is not well: a certificate has expired.' in status.stdout


@pytest.mark.parametrize('prefix, early, chain, authorities, subject', [
    ('peer', 'middle', ['node', 'middle'], ['root'], 'an intermediate certificate in --peer-certificate'),
    ('peer', 'root', ['node', 'middle'], ['other', 'root'], "the authority's certificate in --peer-authority"),
    ('peer', 'middle', ['node'], ['middle', 'root'], "the authority's certificate in --peer-authority"),
    ('peer', 'other', ['node', 'middle'], ['other', 'root'], None),
    ('tls', 'node', ['node', 'middle'], [], 'the certificate in --tls-certificate'),
    ('tls', 'middle', ['node', 'middle'], [], 'an intermediate certificate in --tls-certificate'),
    ('tls', 'other', ['node', 'middle'], ['other'], "the authority's certificate in --tls-authority"),
    ('tls', 'other', ['node', 'middle'], ['other', 'root'], None),
])
def test_the_certificate_that_expires_first_counts(files, nodes, prefix, early, chain, authorities, subject):
    issuers = {'other': None, 'root': None, 'middle': 'root', 'node': 'middle'}
    for name, issuer in issuers.items():
        files.issue(name, SOON if name == early else FAR, issuer, authority=name != 'node')
    node, = nodes(files.options(prefix, chain, authorities))
    assert [text.partition(': ')[0] for text in warnings(node)] == ([f'{subject} of node 1 expires on {date(SOON)}'] if subject else [])
    assert gauge(node.port, PEERS if prefix == 'peer' else CLIENTS) == (SOON if subject else FAR)
    assert gauge(node.port, 'curlew_tls_certificate_end_seconds') == (0 if prefix == 'peer' else SOON if early == 'node' else FAR)
    assert node.log().count('a certificate expires soon') == (1 if subject else 0)

    files.issue(early, FAR, issuers[early], authority=early != 'node')
    files.options(prefix, chain, authorities)
    wait_until(lambda: not warnings(node), what='the end of the warning')


@pytest.mark.parametrize('authorities', [['expired', 'root'], ['root', 'expired']], ids=['first', 'last'])
def test_an_expired_copy_of_a_renewed_authority_does_no_harm(files, nodes, authorities):
    files.issue('root', PAST)
    files.install('expired.pem', 'root')
    files.issue('root', FAR)
    files.issue('node', FAR, 'root')
    for node in nodes(*[files.options('peer', ['node'], authorities)] * 2):
        assert warnings(node) == []
