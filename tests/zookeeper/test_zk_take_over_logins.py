# SPDX-License-Identifier: Apache-2.0
"""Clients that log in keep their sessions and identities when Curlew takes over a real ZooKeeper. One test follows
docs/secured-zookeeper.md."""
import contextlib
import os
import pathlib
import shutil
import subprocess

import pytest
from kazoo.exceptions import KazooException, NoAuthError

from harness.client import Client, expect
from harness.closed import root_token
from harness.examples import Shell, examples, execute, page
from harness.needs import need
from harness.node import Daemon, binary, environment
from harness.zookeeper import ensemble
from harness.zookeeper.secured import CREATOR, DIGEST, KERBEROS, PASSWORDS, Identity, Site
from harness.zookeeper.takeover import Takeover
from harness.zookeeper.zk_files import Server


@pytest.fixture(scope='module')
def site(tmp_path_factory):
    with Site(tmp_path_factory.mktemp('site')) as made:
        yield made


@contextlib.contextmanager
def connected(site, port, identity):
    client = site.connect(port, identity)
    try:
        yield client
    finally:
        client.stop()


def assert_strangers_cannot_write(site, port):
    with contextlib.closing(Client(port)) as api:
        expect(api.put('/by-curl', 'x'), 401)
    with connected(site, port, Identity()) as stranger, pytest.raises(KazooException):
        stranger.create('/by-stranger')


def take_over(site, directory, real, files, clients, supers):
    """`clients` has a port, an identity, its id in access lists and another identity, for each Java client. `supers` has ports and
    identities."""
    with Takeover(directory, [real.start()]) as hosts:
        before = []
        for number, (port, identity, _, _) in enumerate(clients):
            java = site.java(port, identity).wait_for('SaslAuthenticated' if identity.name else 'SyncConnected')
            java.create(f'/owned{number}', 'first', CREATOR, 'EPHEMERAL')
            java.get(f'/owned{number}', watch=True)
            before.append((java, java.session(), java.who_am_i()))
        hosts.arm(options=files)
        hosts.wait_until_armed()
        hosts.stop_zookeeper()
        hosts.wait_until_all_vote()
        for number, ((port, identity, name, other), (java, session, who)) in enumerate(zip(clients, before)):
            path = f'/owned{number}'
            java.wait_for('SaslAuthenticated' if identity.name else 'SyncConnected', count=2)
            assert (java.session(), java.who_am_i(), java.acl(path)) == (session, who, [(31, *name)]) and name in who
            with connected(site, port, other) as client, pytest.raises(NoAuthError):
                client.create(f'/by-other{number}')
                client.set(path, b'stolen')
            with connected(site, port, identity) as client:
                assert client.exists(f'/by-other{number}') and client.set(path, b'second').ephemeralOwner % 2**64 == session
            assert java.wait_for(f'NodeDataChanged {path}').get(path) == 'second'
            for super_port, super_user in supers:
                with connected(site, super_port, super_user) as client:
                    client.set(path, b'by a super user')
            java.close()
        assert_strangers_cannot_write(site, real.port)


def test_passwords_and_certificates(site, tmp_path):
    real = site.zookeeper(DIGEST, client_auth='need', **{
        'enforce.auth.enabled': 'true', 'enforce.auth.schemes': 'sasl,x509', 'X509AuthenticationProvider.superUser': 'CN=ops,O=Shop'})
    take_over(site, tmp_path, real, site.options(DIGEST, client_auth='need')[:-2], [
        (real.port, site.password('ann'), ('sasl', 'ann'), site.password('bob')),
        (real.secure_port, site.certificate('CN=web,O=Shop'), ('x509', 'CN=web,O=Shop'), site.certificate('CN=other'))],
        supers=[(real.secure_port, site.certificate('CN=ops,O=Shop'))])


def test_kerberos(site, tmp_path):
    real = site.zookeeper(KERBEROS, remove=['host', 'realm'], sessionRequireClientSASLAuth='true')
    real.options += ('-Dzookeeper.superUser=ops',)
    take_over(site, tmp_path, real, site.options(KERBEROS), [(real.port, site.principal('hbase/rs1'), ('sasl', 'hbase'), site.principal('solr/s1'))],
              supers=[(real.port, site.principal('ops'))])


def make_configuration(site, conf, ports):
    """Writes the files of a secured ZooKeeper, with the key stores that Java's tools make."""
    server = Server(conf.parent / 'data')
    for path in ('/brokers', '/config'):
        server.create(path, b'', ((31, 'sasl', 'kafka'),))
    conf.mkdir()
    (conf / 'zoo.cfg').write_text(
        f'dataDir={server.directory}\nclientPort={ports[0]}\nclientPortAddress=127.0.0.1\nsecureClientPort={ports[1]}\nsecureClientPortAddress=127.0.0.1\n'
        f'ssl.keyStore.location={conf}/keystore.jks\nssl.trustStore.location={conf}/truststore.jks\nenforce.auth.enabled=true\nenforce.auth.schemes=sasl,x509\n'
        'authProvider.1=org.apache.zookeeper.server.auth.SASLAuthenticationProvider\n')
    (conf / 'jaas.conf').write_text(
        'QuorumServer {\n  org.apache.zookeeper.server.auth.DigestLoginModule required user_peer="between-servers";\n};\n'
        'Server {\n  org.apache.zookeeper.server.auth.DigestLoginModule required\n  // user_former="left"\n  /* user_old="a"\n user_older="b" */\n'
        f'  user_kafka="a:b c" user_super = "{PASSWORDS["super"]}"\n' r'  user_odd="}// \"a\\" user_bare=word;' '\n};\n')
    shutil.copy(site.keytab, conf / 'zookeeper.keytab')
    for command in (f'openssl pkcs12 -export -in node.pem -inkey node.key -out {conf}/keystore.jks -passout pass:changeit',
                    f'keytool -importcert -noprompt -file authority.pem -keystore {conf}/truststore.jks -storetype JKS -storepass trusting'):
        subprocess.run(command.split(), cwd=site.certificates, check=True, capture_output=True)


def test_the_guide_leads_to_a_running_cluster(site, tmp_path):
    need('zookeeper')
    if not shutil.which('openssl'):
        pytest.skip('NEEDS openssl')
    ports = ensemble.free_ports(2)
    make_configuration(site, tmp_path / 'conf', ports)
    *preparing, arming, granting = examples(page('docs/secured-zookeeper.md'))
    shell = Shell(tmp_path, environment(PATH=f'{pathlib.Path(binary()).parent}:{os.environ["PATH"]}', HOME=str(tmp_path),
                                        STORE_PASSWORD='changeit', TRUST_PASSWORD='trusting'))

    def there(text):
        text = text.replace('zoo.cfg', f'zoo.cfg --data-dir {tmp_path}/node').replace('2>&1', '2>&1 | tee printed')
        return text.replace('/etc/zookeeper', str(tmp_path)).replace('/etc/curlew', f'{tmp_path}/keys')

    with contextlib.closing(shell), contextlib.ExitStack() as stack:
        execute(shell, [*preparing, arming], there)
        assert (tmp_path / 'keys/passwords').read_text() == f'kafka:a:b c\nsuper:{PASSWORDS["super"]}\nodd:}}// "a\\\nbare:word\n'
        node = Daemon(tmp_path / 'node', listen=f'127.0.0.1:{ports[0]}')
        node.environ = dict(line.split('=', 1) for line in (tmp_path / 'keys/printed').read_text().splitlines() if line.startswith('CURLEW_'))
        stack.callback(node.start().stop)
        (tmp_path / 'token').write_text(root_token(node))
        shell.run(f'export CURLEW_URL=127.0.0.1:{node.port} CURLEW_TOKEN_FILE={tmp_path}/token')
        execute(shell, [granting])
        for identity in (site.password('kafka', 'a:b c'), site.password('super')):
            with connected(site, node.port, identity) as client:
                client.set('/brokers', b'allowed')
        for port, identity in ((node.port, site.principal('hbase')), (ports[1], site.certificate('CN=web'))):
            with connected(site, port, identity) as client, pytest.raises(NoAuthError):
                assert client.get_children('/')
                client.get('/brokers')
        assert_strangers_cannot_write(site, node.port)
