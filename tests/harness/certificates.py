# SPDX-License-Identifier: Apache-2.0
"""Creates certificates for tests with certtool."""
import ssl
import subprocess

AUTHORITY = 'cn = "authority"\nca\ncert_signing_key\nexpiration_days = 2\n'
NODE = 'cn = "node"\nip_address = {}\ntls_www_server\ntls_www_client\nsigning_key\nexpiration_days = {}\n'


def certtool(directory, *arguments):
    subprocess.run(['certtool', *arguments], cwd=directory, check=True, capture_output=True)


def make_authority(directory):
    """Creates the directory, and in it authority.pem and its key."""
    directory.mkdir()
    (directory / 'authority.cfg').write_text(AUTHORITY)
    certtool(directory, '--generate-privkey', '--ecc', '--outfile', 'authority.key')
    certtool(directory, '--generate-self-signed', '--load-privkey', 'authority.key', '--template', 'authority.cfg',
             '--outfile', 'authority.pem')


def make_client(directory, name, subject, purpose='tls_www_client', days=2):
    """Creates the client certificate NAME.pem and its key NAME.key."""
    (directory / f'{name}.cfg').write_text(f'dn = "{subject}"\n{purpose}\nsigning_key\nexpiration_days = {days}\n')
    sign(directory, name)


def sign(directory, name, key=('--ecc',)):
    certtool(directory, '--generate-privkey', *key, '--outfile', f'{name}.key')
    certtool(directory, '--generate-certificate', '--load-privkey', f'{name}.key', '--load-ca-certificate',
             'authority.pem', '--load-ca-privkey', 'authority.key', '--template', f'{name}.cfg',
             '--outfile', f'{name}.pem')


def make_certificate(directory, address, name='node', days=2, rsa_bits=None):
    """Creates the node certificate NAME.pem for an address or a name in .example, and its key NAME.key."""
    template = NODE.replace('ip_address', 'dns_name') if address.endswith('.example') else NODE
    (directory / f'{name}.cfg').write_text(template.format(address, days))
    sign(directory, name, ('--rsa', '--bits', str(rsa_bits)) if rsa_bits else ('--ecc',))


def make_node_options(directory, address='127.0.0.1'):
    """Creates an authority and a node certificate in a new directory. Returns the options of a node that uses them."""
    make_authority(directory)
    make_certificate(directory, address)
    return '--tls-certificate', directory / 'node.pem', '--tls-key', directory / 'node.key'


def offering(directory, *protocols):
    """Returns the SSL context of a client that trusts the authority in `directory`, and offers these names by ALPN."""
    context = ssl.create_default_context(cafile=directory / 'authority.pem')
    if protocols:
        context.set_alpn_protocols(protocols)
    return context
