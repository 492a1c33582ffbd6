# SPDX-License-Identifier: Apache-2.0
"""Curlew accepts, refuses and shows access lists of all schemes like a real ZooKeeper, both in ZooKeeper's protocol
and over HTTP."""
import json

import pytest
from kazoo import exceptions
from kazoo.security import ACL, Id

from harness.client import expect
from harness.needs import need
from harness.zookeeper import ensemble

IDS = {
    'world': ['anyone', 'Anyone', 'all'],
    'ip': ['127.0.0.1', '127.0.0.1/0', '10.0.0.0/8', '127.0.0.1/33', '127.0.0.1/', '127.0.0.1/-1', '127.0.0.1/8/8', '127.1', '1.2.3.4.5',
           '256.1.1.1', 'localhost', ' 1.2.3.4', '1..3.4',
           '1:2', '::1/129', '::ffff:1.2.3.4', 'fe80::1%eth0'],
    'digest': ['me', 'me:', 'me:x', ':x', ':', 'a:b:c', 'a::', '::a', 'a:b:', 'a:b::', 'é:x', 'a b:c d'],
    'sasl': ['web', 'web/host', 'web/host@REALM', 'web@REALM', '@REALM', 'web@', 'web@a@b', 'a/b/c', 'a/b@R/x', '/host', 'a/@R', 'a@b/c', '//@'],
    'x509': ['CN=web', 'CN=web, O=Shop', 'web', '=web', 'CN=a,,O=b', 'CN=a,', 'CN=a+OU=b', 'CN="a,b"', 'CN=a\\,b', 'CN=a=b', 'CN=a O=b',
             'O=x,web', '1.2.3=web', 'CN=a\\2C'],
    'auth': ['x'], 'super': ['x'], 'key': ['x'], 'DIGEST': ['a:b'], 'ensemble': ['x'],
}
CASES = [(scheme, id_) for scheme, ids in IDS.items() for id_ in ids]


@pytest.fixture(scope='module')
def theirs(module_path):
    """A real ZooKeeper with all schemes enabled."""
    need('zookeeper')
    server = ensemble.quick(module_path / 'zookeeper')
    server.options += tuple(f'-Dzookeeper.authProvider.{number}=org.apache.zookeeper.server.auth.{name}AuthenticationProvider'
                            for number, name in enumerate(('SASL', 'X509'), 1))
    server.start()
    yield server
    server.stop()


def told(client, path, scheme, id_):
    """Creates a znode with this identity in its list. Returns the stored list, or the name of the error."""
    try:
        client.create(path, b'', acl=[ACL(31, Id(scheme, id_)), ACL(21, Id('world', 'anyone'))])
    except exceptions.KazooException as refusal:
        return type(refusal).__name__
    return [(acl.id.scheme, acl.id.id, acl.perms) for acl in client.get_acls(path)[0]]


def test_identities_of_all_schemes_are_validated_like_in_zookeeper(connect, theirs, top, api):
    ours, real = (connect(port, auth_data=[('digest', 'me:secret')]) for port in (None, theirs.port))
    real.create(top)
    for number, (scheme, id_) in enumerate(CASES):
        path = f'{top}/{number}'
        kept = told(ours, path, scheme, id_)
        assert (scheme, id_, kept) == (scheme, id_, told(real, path, scheme, id_))
        body = json.dumps({'acl': [f'{scheme}:{id_}:cdrwa', 'world:anyone:cra']}).encode()
        answer = api.request('PUT', f'/v1/acl{top}', body)
        if isinstance(kept, str):
            expect(answer, 400, 'invalid-acl')
        elif scheme != 'auth':  # the HTTP client has no identity for `auth` to expand to
            assert [(acl.id.scheme, acl.id.id, acl.perms) for acl in ours.get_acls(top)[0]] == kept
