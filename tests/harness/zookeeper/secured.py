# SPDX-License-Identifier: Apache-2.0
"""SASL and TLS for ZooKeeper's protocol: credentials, a real ZooKeeper or a node that accepts them, and clients in Python
(kazoo) and Java that present them."""
import contextlib
import dataclasses
import functools
import itertools
import json
import os
import pathlib
import subprocess

from kazoo.client import KazooClient

from harness import certificates
from harness.needs import need
from harness.node import Daemon
from harness.pace import leisure, patience
from harness.wait import wait_until
from harness.zookeeper import ensemble, kerberos

DIGEST, KERBEROS = 'DIGEST-MD5', 'GSSAPI'
PASSWORDS = {'ann': 'secret-of-ann', 'bob': 'secret:of bob', 'super': 'secret-of-super'}
WITH_DIGEST = '-Dzookeeper.fips-mode=false'  # without it, ZooKeeper 3.9 and its client refuse DIGEST-MD5
CREATOR, OPEN = [(31, 'auth', '')], [(31, 'world', 'anyone')]  # access lists for Java


@dataclasses.dataclass(frozen=True)
class Identity:
    """What a client presents. Identity() is an anonymous client without TLS. `one | other` has the parts of both."""
    name: str = None  # for SASL, with a password or a keytab
    password: str = None
    keytab: str = None
    authority: str = None  # the client uses TLS, and trusts this file
    key_store: str = None  # a PEM file with the client's key and certificate

    def parts(self):
        return {name: str(value) for name, value in vars(self).items() if value is not None}

    def __or__(self, other):
        return dataclasses.replace(self, **other.parts())


def make_key_store(directory, name):
    """Joins NAME.key and NAME.pem in one file. ZooKeeper reads keys only in the form PKCS #8."""
    store = directory / f'{name}.store.pem'
    certificates.certtool(directory, '--to-p8', '--load-privkey', f'{name}.key', '--password=', '--outfile', store)
    store.write_text(store.read_text() + (directory / f'{name}.pem').read_text())
    return store


class Site(contextlib.ExitStack):
    """The credentials of servers at `address` and of their clients. Each kind is made at its first use, which skips the
    test if a program is missing. The KDC, servers and kazoo clients stop at the end of the `with` block."""

    def __init__(self, directory, address='127.0.0.1'):
        super().__init__()
        self.directory, self.address = pathlib.Path(directory), address
        self.directory.mkdir(parents=True, exist_ok=True)
        self._numbers = itertools.count(1)

    # ---- The files of servers ----

    @functools.cached_property
    def passwords(self):
        file = self.directory / 'passwords'
        file.touch(0o600)
        file.write_text(''.join(f'{name}:{password}\n' for name, password in PASSWORDS.items()))
        return file

    @functools.cached_property
    def kdc(self):
        return self.enter_context(kerberos.Kdc(self.directory / 'kdc'))

    @functools.cached_property
    def keytab(self):
        return self.kdc.add_key(kerberos.SERVICE, self.directory / 'service.keytab')

    @functools.cached_property
    def certificates(self):
        """A directory with authority.pem, node.pem and node.key."""
        need('certtool')
        certificates.make_authority(self.directory / 'certificates')
        certificates.make_certificate(self.directory / 'certificates', self.address)
        return self.directory / 'certificates'

    # ---- Identities ----

    @staticmethod
    def password(name, password=None):
        return Identity(name, password or PASSWORDS[name])

    def principal(self, name):
        name = kerberos.whole(name)
        if name not in self.kdc.principals:
            self.kdc.add_key(name, self.kdc.clients)
        return Identity(name, keytab=self.kdc.clients)

    def tls(self):
        """Returns the identity of a client that uses TLS without a certificate."""
        return Identity(authority=self.certificates / 'authority.pem')

    def certificate(self, subject, foreign=False):
        """Takes the subject in GnuTLS's spelling. The servers do not know the authority of a foreign certificate."""
        name, directory = f'client{next(self._numbers)}', self.certificates
        if foreign:
            directory = self.directory / name
            certificates.make_authority(directory)
        certificates.make_client(directory, name, subject)
        return self.tls() | Identity(key_store=make_key_store(directory, name))

    # ---- Servers ----

    def options(self, *mechanisms, remove=(), client_auth=None):
        """Returns the options of curlewd for these mechanisms. `remove` has 'host' or 'realm'. With `client_auth`, which is
        'want' or 'need', the node also has a certificate."""
        options = [f'--sasl-remove={part}' for part in remove]
        if DIGEST in mechanisms:
            options += ['--sasl-passwords', self.passwords]
        if KERBEROS in mechanisms:
            options += ['--sasl-keytab', self.keytab]
        if client_auth:
            options += ['--tls-certificate', self.certificates / 'node.pem', '--tls-key', self.certificates / 'node.key',
                        '--tls-authority', self.certificates / 'authority.pem', '--tls-client-auth', client_auth]
        return options

    def node(self, *mechanisms, remove=(), client_auth=None, request_bytes=None, options=()):
        """Returns an open node that is not yet started. With `client_auth` it also listens on its `secure_port`."""
        options = [*self.options(*mechanisms, remove=remove, client_auth=client_auth), *options]
        port, secure_port = ensemble.free_ports(2)
        if client_auth:
            options += ['--tls-listen', f'{self.address}:{secure_port}']
        if request_bytes:
            options += ['--zookeeper-request-bytes', request_bytes]
        node = Daemon(self.directory / f'node{next(self._numbers)}', '--access', 'open', *options, listen=f'{self.address}:{port}', host=self.address)
        node.secure_port = secure_port
        self.callback(node.stop)
        return node

    def zookeeper(self, mechanism=None, remove=(), client_auth=None, request_bytes=None, **settings):
        """Returns a real ZooKeeper that is not yet started. The parameters are those of node(), but ZooKeeper takes only one
        mechanism. The settings are those of zoo.cfg."""
        need('zookeeper')
        directory = self.directory / f'zookeeper{next(self._numbers)}'
        port, secure_port = ensemble.free_ports(2)
        settings = {'clientPortAddress': self.address, **{f'kerberos.remove{part.title()}FromPrincipal': 'true' for part in remove}, **settings}
        if mechanism:
            settings['authProvider.sasl'] = 'org.apache.zookeeper.server.auth.SASLAuthenticationProvider'
        if client_auth:
            settings |= {
                'serverCnxnFactory': 'org.apache.zookeeper.server.NettyServerCnxnFactory', 'secureClientPort': secure_port,
                'secureClientPortAddress': self.address, 'ssl.clientAuth': client_auth,
                'ssl.keyStore.location': make_key_store(self.certificates, 'node'), 'ssl.trustStore.location': self.certificates / 'authority.pem'}
        server = ensemble.quick(directory, port=port, **settings)
        server.secure_port = secure_port
        if request_bytes:
            server.options += (f'-Djute.maxbuffer={request_bytes}',)
        if mechanism:
            (directory / 'jaas.conf').write_text(f'Server {{ {self._login_module(mechanism)}; }};\n')
            server.options += (WITH_DIGEST, f'-Djava.security.auth.login.config={directory}/jaas.conf',
                               f'-Djava.security.krb5.conf={self.directory}/kdc/krb5.conf')
        self.callback(lambda: server.process and server.stop())
        return server

    def _login_module(self, mechanism):
        if mechanism == KERBEROS:
            return (f'com.sun.security.auth.module.Krb5LoginModule required useKeyTab=true storeKey=true keyTab="{self.keytab}" '
                    f'principal="{kerberos.whole(kerberos.SERVICE)}"')
        users = ' '.join(f'user_{name}="{password}"' for name, password in PASSWORDS.items())
        return f'org.apache.zookeeper.server.auth.DigestLoginModule required {users}'

    # ---- Clients ----

    def _hosts(self, where):
        return where if isinstance(where, str) else f'{self.address}:{where}'

    def kazoo(self, where, identity=Identity(), **more):
        """Returns a client of a port or of a list of hosts. It is not yet started."""
        if identity.name:
            need('puresasl')
            more['sasl_options'] = ({'mechanism': KERBEROS, 'principal': identity.name} if identity.keytab else
                                    {'mechanism': DIGEST, 'username': identity.name, 'password': identity.password})
        if identity.authority:
            more |= {'use_ssl': True, 'ca': identity.authority, 'certfile': identity.key_store, 'keyfile': identity.key_store}
        client = KazooClient(self._hosts(where), **{'timeout': leisure(10), **more})
        log_in = client._connection._authenticate_with_sasl  # kazoo has no option for the host of the service
        client._connection._authenticate_with_sasl = lambda _, timeout: log_in(kerberos.HOST, timeout)
        self.callback(client.close)
        self.callback(client.stop)
        return client

    def connect(self, where, identity=Identity(), **more):
        """Returns a started kazoo client. Its login may still be under way; requests wait for it."""
        client = self.kazoo(where, identity, **more)
        client.start(patience(20))
        return client

    def java(self, where, identity=Identity(), netty=False, timeout_s=30):
        """Returns a Java client at once, while it connects. All of them share one JVM. With TLS, it always uses Netty."""
        handle = Handle(self._jvm, f'client{next(self._numbers)}')
        handle.ask('connect', hosts=self._hosts(where), netty=netty, timeout=timeout_s * 1000, patience=round(patience(20) * 1000),
                   service=kerberos.SERVICE, **identity.parts())
        return handle

    @functools.cached_property
    def _jvm(self):
        need('zookeeper')
        with open(self.directory / 'java.log', 'wb') as log:
            process = self.enter_context(subprocess.Popen(
                ['java', *ensemble.QUICK, WITH_DIGEST, f'-Djava.security.krb5.conf={self.directory}/kdc/krb5.conf',
                 f'-Dzookeeper.server.realm={kerberos.REALM}', '-cp', ensemble.class_path(), pathlib.Path(__file__).with_name('SecuredClient.java')],
                stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=log, text=True, bufsize=1, env={'PATH': os.environ['PATH']}))
        self.callback(process.kill)
        return process


class JavaError(Exception):
    """Its text is the code of a KeeperException, such as NOAUTH or AUTHFAILED, or else Java's exception."""


class Handle:
    """One client in the JVM. Values are strings, and an access list consists of (permissions, scheme, id)."""

    def __init__(self, jvm, name):
        self.jvm, self.name = jvm, name

    def ask(self, command, **arguments):
        print(json.dumps({'handle': self.name, 'command': command, **arguments}), file=self.jvm.stdin)
        reply = json.loads(self.jvm.stdout.readline() or '{"error": "the JVM has ended; see java.log"}')
        if 'error' in reply:
            raise JavaError(reply['error'])
        return reply['result']

    def create(self, path, value='', acl=OPEN, mode='PERSISTENT'):
        return self.ask('create', path=path, value=value, acl=acl, mode=mode)

    def get(self, path, watch=False):
        return self.ask('get', path=path, watch=watch)

    def set(self, path, value):
        self.ask('set', path=path, value=value)

    def acl(self, path):
        return [tuple(entry) for entry in self.ask('acl', path=path)]

    def who_am_i(self):
        """Returns a set of (scheme, id)."""
        return {tuple(entry) for entry in self.ask('whoAmI')}

    def state(self):
        """Returns a name of ZooKeeper.States, such as CONNECTED or AUTH_FAILED."""
        return self.ask('state')

    def session(self):
        return self.ask('session') % 2**64

    def events(self):
        """Returns all events so far: a state such as 'SaslAuthenticated', or a type and a path such as 'NodeDataChanged /a'."""
        return self.ask('events')

    def wait_for(self, event, count=1):
        wait_until(lambda: self.events().count(event) >= count, 30, f'the event {event}', self.events)
        return self

    def close(self):
        self.ask('close')
