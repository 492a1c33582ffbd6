# SPDX-License-Identifier: Apache-2.0
"""--zookeeper-login-needs, and the takeover of a ZooKeeper that requires SASL together with a certificate."""
import contextlib
import json
import re
import ssl
import subprocess

import pytest
from kazoo.exceptions import NoAuthError

from harness.client import Client, expect
from harness.closed import Closed
from harness.cluster import Cluster
from harness.node import binary, environment
from harness.wait import wait_until
from harness.zookeeper import ensemble
from harness.zookeeper.secured import CREATOR, DIGEST, JavaError, Site
from harness.zookeeper.takeover import Takeover
from harness.zookeeper.zk_files import Server

from .adopt_checks import adopt, assert_refuses
from .logins import warning

REQUIRED = 'sessionRequireClientSASLAuth'
ANN = Site.password('ann')


@pytest.fixture(scope='module')
def site(module_path):
    with Site(module_path / 'site') as made:
        yield made


@pytest.fixture(scope='module')
def web(site):
    return site.certificate('CN=web')


def put_user(node, name, **fields):
    reply = Closed(node).root.request('PUT', f'/v1/users/{name}', json.dumps({'grants': {'/': 'write'}, **fields}).encode())
    assert reply.status in (200, 201), reply
    return reply


def writes(site, node, identity, token=None):
    client = site.connect(node.port, identity)
    try:
        if token:
            client.add_auth('digest', token)
        return bool(client.create('/a', sequence=True))
    except NoAuthError:
        return False
    finally:
        client.stop()


@pytest.mark.parametrize('needs, by_sasl, by_certificate', [('any', True, True), ('sasl', True, False), ('x509', False, True), ('both', False, False)])
def test_no_user_gives_grants_without_the_proofs(start, site, web, needs, by_sasl, by_certificate):
    node = start(*site.options(DIGEST, client_auth='want'), '--zookeeper-login-user=proven', '--zookeeper-login-needs', needs)
    for name, fields in ('proven', {}), ('own', {'logins': ['sasl:ann'], 'certificate': 'CN=web'}):
        token = put_user(node, name, **fields).json['token']
        assert [writes(site, node, identity) for identity in (ANN, web, ANN | web, site.tls())] == [by_sasl, by_certificate, True, False], name
    assert writes(site, node, site.tls(), f'own:{token}')
    if not by_sasl:
        warning(node, '--zookeeper-login-needs also requires a certificate')


def test_withdrawal_on_an_open_connection_leads_to_the_login_user(start, site, web):
    node = start(*site.options(DIGEST, client_auth='want'), '--zookeeper-login-user=proven', '--zookeeper-login-needs=both')
    put_user(node, 'proven')
    put_user(node, 'own', grants={'/': 'none'}, logins=['sasl:ann'])
    client = site.connect(node.port, ANN | web)
    with pytest.raises(NoAuthError):
        client.create('/a')
    put_user(node, 'own?widen', grants={'/': 'none'})
    assert client.create('/a')
    client.stop()


def test_over_http_a_certificate_gives_only_its_own_user(start, site, web):
    node = start(*site.options(DIGEST, client_auth='want'), '--zookeeper-login-user=proven', '--zookeeper-login-needs=both')
    context = ssl.create_default_context(cafile=web.authority)
    context.load_cert_chain(web.key_store)
    for name, fields, status in ('proven', {}, 401), ('own', {'certificate': 'CN=web'}, 201):
        put_user(node, name, **fields)
        with contextlib.closing(Client(node.port, tls=context)) as api:
            expect(api.put('/by-http', ''), status)


@pytest.mark.parametrize('needs, advice', [('all', 'any, sasl, x509 or both'), ('sasl', 'set --sasl-passwords'), ('x509', 'set --tls-client-auth')])
def test_a_value_that_cannot_work_is_refused(tmp_path, needs, advice):
    done = subprocess.run([binary(), '--data-dir', tmp_path, '--listen=127.0.0.1:0', '--zookeeper-login-needs', needs], env=environment(),
                          capture_output=True, text=True, timeout=60)
    assert done.returncode == 64 and advice in done.stderr


def test_status_warns_of_nodes_that_need_other_proofs(site, tmp_path):
    with Cluster(2, tmp_path, ['--map-size', '1GiB', *site.options(DIGEST, client_auth='want')]) as cluster:
        cluster.stop(2)
        cluster[2].environ = {**cluster[2].environ, 'CURLEW_ZOOKEEPER_LOGIN_NEEDS': 'both'}
        cluster.start(2)
        for proof in ('sasl', 'x509'):
            wait_until(lambda: f'node 2 has --zookeeper-login-needs {proof} or both, and node 1 does not' in ' '.join(cluster[1].status()['warnings']))


# ---- The takeover --------------------------------------------------------------------------------


@pytest.fixture
def stopped(tmp_path):
    """The files of a server that has only a secure port, and requires SASL."""
    server = Server(tmp_path / 'zookeeper/data')
    server.create('/a', b'value')
    (tmp_path / 'zookeeper/conf').mkdir()
    server.cfg = tmp_path / 'zookeeper/conf/zoo.cfg'
    server.cfg.write_text(f'dataDir={server.directory}\nsecureClientPort={ensemble.free_ports(1)[0]}\nsecureClientPortAddress=127.0.0.1\n{REQUIRED}=true\n')
    return server


def test_adopt_by_hand_names_the_value(site, stopped, tmp_path):
    options = *site.options(DIGEST, client_auth='need'), '--zookeeper-login-user=clients'
    for too_few in ([], ['--zookeeper-login-needs=sasl']):
        assert_refuses(1, 'CURLEW_ZOOKEEPER_LOGIN_NEEDS to both', tmp_path / 'node', stopped.directory, *options, *too_few)
    assert adopt(stopped.directory, '--data-dir', tmp_path / 'node', *options, '--zookeeper-login-needs=both').status == 0


def test_without_gives_the_order_of_0_4_0_and_that_stays_valid(site, stopped, tmp_path):
    options = '--data-dir', tmp_path / 'node', *site.options(DIGEST, client_auth='need')
    done = subprocess.run([binary(), 'take-over', stopped.cfg, *options, '--without', REQUIRED], env=environment(), capture_output=True, text=True, timeout=60)
    assert done.returncode == 0 and 'LOGIN_NEEDS' not in done.stdout, done
    assert (tmp_path / 'node/take-over').read_text() == (
        f'keep-all\naccepted {REQUIRED}\nlogins --sasl-passwords --tls-client-auth=need --zookeeper-login-user=zookeeper\n{stopped.cfg}\n')
    options = stopped.directory, *options, '--zookeeper-login-user=zookeeper'
    assert 'use the variables that it gave' in adopt(*options, '--zookeeper-login-needs=both').text
    assert adopt(*options).status == 0


def java_writes(site, port, identity):
    with contextlib.closing(site.java(port, identity)) as java:
        try:
            return bool(java.create('/try', mode='PERSISTENT_SEQUENTIAL'))
        except JavaError:
            return False


@pytest.mark.deep
def test_real_zookeeper_and_the_node_admit_only_clients_with_both_proofs(site, web, tmp_path):
    real = site.zookeeper(DIGEST, client_auth='need', **{REQUIRED: 'true'})
    cfg, real.port = real.directory / 'zoo.cfg', real.secure_port
    cfg.write_text(re.sub(r'(?m)^clientPort.*\n', '', cfg.read_text()))
    real.spawn()
    with Takeover(tmp_path, [real]) as hosts:
        java = site.java(real.port, ANN | web).wait_for('SaslAuthenticated')
        java.create('/lock', 'first', CREATOR, 'EPHEMERAL')
        java.get('/lock', watch=True)
        before = java.session(), java.who_am_i()
        identities = ANN | web, web, ANN, ANN | site.tls()
        assert [java_writes(site, real.port, identity) for identity in identities] == [True, False, False, False]
        hosts.arm(options=site.options(DIGEST, client_auth='need')[:-2])
        assert hosts.nodes[1].environ['CURLEW_ZOOKEEPER_LOGIN_NEEDS'] == 'both'
        hosts.wait_until_armed()
        hosts.stop_zookeeper()
        hosts.wait_until_all_vote()
        java.wait_for('SaslAuthenticated', count=2)
        assert (java.session(), java.who_am_i()) == before
        assert [java_writes(site, real.port, identity) for identity in identities] == [True, False, False, False]
        with contextlib.closing(site.java(real.port, ANN | web)) as other:
            other.set('/lock', 'second')
        assert java.wait_for('NodeDataChanged /lock').get('/lock') == 'second'
        java.close()
