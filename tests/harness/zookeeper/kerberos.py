# SPDX-License-Identifier: Apache-2.0
"""Runs MIT's Kerberos KDC on loopback, with two realms. It uses no configuration, keytab or tickets of the machine."""
import contextlib
import os
import pathlib
import socket
import subprocess
import unittest.mock

from harness.needs import find, need
from harness.wait import wait_until
from harness.zookeeper.ensemble import free_ports

REALM = 'EXAMPLE.TEST'
TRUSTED_REALM = 'PARTNER.TEST'  # its principals get tickets for the services of REALM
HOST = 'localhost'  # clients ask for the service on this host, whatever address they connect to
SERVICE = f'zookeeper/{HOST}'
KEY_TYPE = 'aes256-cts-hmac-sha1-96'

CLIENT_SETTINGS = """[libdefaults]
default_realm = {realm}
dns_lookup_kdc = false
dns_lookup_realm = false
dns_uri_lookup = false
dns_canonicalize_hostname = false
rdns = false
qualify_shortname = ""
[domain_realm]
{host} = {realm}
[realms]
"""
CLIENT_REALM = """{realm} = {{
    kdc = 127.0.0.1:{port}
}}
"""
KDC_SETTINGS = """[kdcdefaults]
kdc_listen = 127.0.0.1:{port}
kdc_tcp_listen = 127.0.0.1:{port}
[logging]
default = FILE:{directory}/log
[dbmodules]
db_module_dir = {modules}
[realms]
"""
KDC_REALM = """{realm} = {{
    database_name = {directory}/{realm}.db
    key_stash_file = {directory}/{realm}.stash
    acl_file = {directory}/none
    supported_enctypes = {key_type}:normal
}}
"""


def whole(principal):
    return principal if '@' in principal else f'{principal}@{REALM}'


class Kdc(contextlib.ExitStack):
    """A KDC that runs inside a `with` block. Meanwhile this process, and each program that it starts, has the variables
    of `environ`. A principal without a realm belongs to REALM."""

    def __init__(self, directory):
        super().__init__()
        need('kdb5_util', 'kadmin.local', 'krb5kdc')
        self.directory = pathlib.Path(directory)
        self.port = free_ports(1)[0]
        self.clients = self.directory / 'clients.keytab'  # the library gets tickets with these keys by itself
        self.environ = {
            'KRB5_CONFIG': f'{directory}/krb5.conf', 'KRB5_KDC_PROFILE': f'{directory}/kdc.conf', 'KRB5_KTNAME': f'{directory}/none',
            'KRB5_CLIENT_KTNAME': str(self.clients), 'KRB5CCNAME': f'DIR:{directory}/tickets', 'KRB5RCACHEDIR': str(directory)}
        self.principals = set()

    def __enter__(self):
        with contextlib.ExitStack() as started:
            self._configure()
            started.enter_context(unittest.mock.patch.dict(os.environ, self.environ))
            for realm in (REALM, TRUSTED_REALM):
                self._run('kdb5_util', '-r', realm, '-P', 'master', 'create', '-s')
                self._admin(realm, 'add_principal', '-pw', 'trust', f'krbtgt/{REALM}@{TRUSTED_REALM}')
            process = subprocess.Popen([find('krb5kdc'), '-n', '-r', REALM, '-r', TRUSTED_REALM], stdin=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
            started.callback(process.wait)
            started.callback(process.kill)
            wait_until(lambda: process.poll() is not None or self._listens(), what='the KDC listens')
            assert process.poll() is None, (self.directory / 'log').read_text()
            self.push(started.pop_all())
        return self

    def _configure(self):
        (self.directory / 'tickets').mkdir(parents=True)
        values = {'directory': self.directory, 'port': self.port, 'host': HOST, 'key_type': KEY_TYPE,
                  'modules': pathlib.Path(find('krb5kdc')).parent}  # ./dev unpacks db2.so beside the program
        for name, head, part in (('krb5.conf', CLIENT_SETTINGS, CLIENT_REALM), ('kdc.conf', KDC_SETTINGS, KDC_REALM)):
            parts = (part.format(realm=realm, **values) for realm in (REALM, TRUSTED_REALM))
            (self.directory / name).write_text(head.format(realm=REALM, **values) + ''.join(parts))

    def _listens(self):
        with socket.socket() as probe:
            return probe.connect_ex(('127.0.0.1', self.port)) == 0

    @staticmethod
    def _run(program, *arguments):
        done = subprocess.run([find(program), *arguments], stdin=subprocess.DEVNULL, capture_output=True, text=True, check=False)
        assert done.returncode == 0, f'{program} {arguments}: {done.stderr}'

    def _admin(self, realm, *command):
        self._run('kadmin.local', '-r', realm, '-p', 'test', *command)

    def add_key(self, principal, keytab):
        """Creates the principal, or gives it a new key, and appends the key to this keytab. Returns `keytab`."""
        principal = whole(principal)
        realm = principal.rpartition('@')[2]
        if principal not in self.principals:
            self._admin(realm, 'add_principal', '-nokey', principal)
            self.principals.add(principal)
        self._admin(realm, 'ktadd', '-k', keytab, principal)
        return keytab

    def forget_tickets(self):
        """Makes kazoo get new tickets, for example for a service's new key. Java gets them at each login."""
        for cache in (self.directory / 'tickets').iterdir():
            cache.unlink()
