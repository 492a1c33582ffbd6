# SPDX-License-Identifier: Apache-2.0
"""Which certificates in --tls-authority may sign others."""
import http.client
import shutil
import subprocess

import pytest

from harness import certificates
from harness.client import Client
from harness.needs import need
from harness.pace import patience
from harness.wait import wait_until

# What each self-signed certificate has. `keytool -genkeypair` makes the kind `client`.
KINDS = {'client': '', 'other': '', 'leaf': 'basicConstraints=CA:FALSE', 'signer': 'keyUsage=keyCertSign,digitalSignature',
         'authority': 'basicConstraints=CA:TRUE', 'version1': None}


@pytest.fixture(scope='module')
def files(module_path):
    """A directory with KIND.pem, and by-KIND.pem, which KIND has signed."""
    need('certtool')
    if not shutil.which('openssl'):
        pytest.skip('needs openssl, because certtool always adds basicConstraints')
    directory = module_path / 'certificates'

    def make(name, extension, *signer):
        (directory / 'extensions').write_text(f'subjectKeyIdentifier=hash\n{extension}\n')
        for line in (f'req -config /dev/null -new -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN={name} -keyout {name}.key -out request',
                     f'x509 -req -in request -days 2 -extfile extensions -out {name}.pem {" ".join(signer)}'):
            subprocess.run(['openssl', *line.split()], cwd=directory, check=True, capture_output=True)

    certificates.make_node_options(module_path / 'node')
    directory.mkdir()
    for kind, extension in KINDS.items():
        if extension is None:
            (directory / 'template').write_text(f'cn = {kind}\nexpiration_days = 2\n')
            certificates.certtool(directory, '--generate-privkey', '--ecc', '--outfile', f'{kind}.key')
            certificates.certtool(directory, '--generate-self-signed', '--v1', '--load-privkey', f'{kind}.key',
                                  '--template', 'template', '--outfile', f'{kind}.pem')
        else:
            make(kind, extension, '-signkey', f'{kind}.key')
        make(f'by-{kind}', '', '-CA', f'{kind}.pem', '-CAkey', f'{kind}.key', '-set_serial', '2')
    make('server', 'extendedKeyUsage=serverAuth', '-CA', 'version1.pem', '-CAkey', 'version1.key', '-set_serial', '3')
    make('by-by-version1', '', '-CA', 'by-version1.pem', '-CAkey', 'by-version1.key', '-set_serial', '4')
    for name, issuer in ('by-by-version1', 'by-version1'), ('by-other', 'other'):  # these clients send their chains
        with open(directory / f'{name}.pem', 'a', encoding='ascii') as chain:
            chain.write((directory / f'{issuer}.pem').read_text())
    return directory


def is_admitted(node, file):
    context = certificates.offering(file.parent.parent / 'node')
    context.load_cert_chain(file, file.with_suffix('.key'))
    client = Client(node.port, tls=context)
    try:
        return client.request('GET', '/v1/whoami').json['certificate'] == f'CN={file.stem}'
    except (OSError, http.client.HTTPException):
        return False
    finally:
        client.close()


@pytest.mark.parametrize('trusted, options, signed', [
    (KINDS, (), {'by-signer', 'by-authority', 'by-version1'}),
    (KINDS, ('--tls-client-auth', 'want'), {'by-signer', 'by-authority', 'by-version1'}),
    (['client'], (), {'by-client'}),
    (['client'], ('--tls-client-auth', 'want'), set()),
])
def test_certificate_of_a_client_is_no_authority(start, files, tmp_path, trusted, options, signed):
    (tmp_path / 'trusted.pem').write_text(''.join((files / f'{kind}.pem').read_text() for kind in trusted))
    node = start('--tls-certificate', files.parent / 'node/node.pem', '--tls-key', files.parent / 'node/node.key',
                 '--tls-authority', tmp_path / 'trusted.pem', *options)
    assert {file.stem for file in files.glob('*.pem') if is_admitted(node, file)} == {*trusted, *signed}


def test_open_connections_follow_the_same_rules_when_the_file_changes(start, files, tmp_path):
    """`client` stops being an authority, because it is not alone in the file."""
    file, clients = tmp_path / 'trusted.pem', {}

    def trust(*kinds):
        (tmp_path / 'draft').write_text(''.join((files / f'{kind}.pem').read_text() for kind in kinds))
        return (tmp_path / 'draft').rename(file)

    def is_served(connection):
        try:
            connection.request('GET', '/v1/whoami')
            return b'CN=' in connection.getresponse().read()
        except (OSError, http.client.HTTPException):
            return False

    node = start('--tls-certificate', files.parent / 'node/node.pem', '--tls-key', files.parent / 'node/node.key', '--tls-authority', trust('client'))
    for kinds, new in (['client'], ['client', 'by-client']), (KINDS, ['by-signer', 'by-version1']):
        if clients:
            trust(*kinds)
            assert node.wait_line('a new certificate is in use')
        for name in new:
            context = certificates.offering(files.parent / 'node')
            context.load_cert_chain(files / f'{name}.pem', files / f'{name}.key')
            clients[name] = http.client.HTTPSConnection('127.0.0.1', node.port, timeout=patience(20), context=context)
            assert is_served(clients[name])
            clients[name].auto_open = 0
    trust('client', 'version1')
    wait_until(lambda: node.log().count('a new certificate is in use') == 2, 20, 'the node reads the file', node.log)
    assert {name for name, client in clients.items() if is_served(client)} == {'client', 'by-version1'}
    for client in clients.values():
        client.close()
