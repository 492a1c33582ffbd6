# SPDX-License-Identifier: Apache-2.0
"""`curlew browser-pem` limits the authority of a key to the cluster's hosts. tests/browsers/test_cluster_key.py gives
the result to browsers."""
import shutil
import ssl
import subprocess

import pytest

from harness.cluster_keys import Key, company_key, described, replace
from harness.needs import needs
from harness.node import environment
from harness.pace import patience

CONNECT = 'require("tls").connect({host: "127.0.0.1", port: process.argv[1], servername: process.argv[2]}, () => process.exit())'


@pytest.fixture
def key(tmp_path):
    return Key(tmp_path, 'prod', 'a.example')


@pytest.fixture
def accepts(start, key):
    """Returns a function that says whether the file for browsers fits a node with these names, under the first one."""
    def check(*names, file=key.file):
        node = start('--cluster-key', file, '--allowed-host', ','.join(names))
        assert f'msg="the file for browsers needs these names" names="{" ".join(names)}"' in node.log()
        try:
            return bool(described(key.for_browsers, '127.0.0.1', node.port, names[0]))
        except ssl.SSLCertVerificationError as error:
            assert 'subtree violation' in str(error)
            return False
    return check


def remake(key, *hosts, file=None):
    done = key.curlew.run('browser-pem', file or key.file, *hosts)
    assert done.returncode == 0 and done.stdout.count(b'-----BEGIN') == 1, done
    key.for_browsers.write_bytes(done.stdout)
    return done.stderr


def test_a_node_is_accepted_once_the_file_has_all_its_names(key, accepts):
    assert accepts('a.example')
    assert not accepts('a.example', 'lb.example') and not accepts('10.0.0.4') and not accepts('www.a.example')
    assert remake(key, 'LB.example', '10.0.0.4', 'a.example', '[2001:db8::3]') == ''
    assert accepts('a.example', 'lb.example', '10.0.0.4') and not accepts('10.0.0.5')


def test_a_name_above_another_one_opens_no_top_level_domain(key, accepts):
    said = remake(key, 'n1.a.example', 'dev', 'n1.dev')
    assert 'for all names below a.example' in said and 'will refuse n1.dev' in said
    assert accepts('n1.a.example', 'a.example', 'dev') and not accepts('bank.dev')


def test_a_name_that_would_spoil_the_file_for_firefox_is_left_out(key):
    names = ['10.0.0', 'lb-.example', 'x' * 64]
    assert remake(key, *names).count('not a valid name') == len(names)
    assert not any(name.encode() in ssl.PEM_cert_to_DER_cert(key.for_browsers.read_text()) for name in names)


@needs('certtool')
def test_the_first_key_of_a_file_counts_even_if_it_is_a_companys(tmp_path, key, accepts):
    file = company_key(tmp_path, '1=b.example:2191,2=[2001:db8::3]')
    replace(file, file.read_text() + key.text)
    remake(key, file=file)
    assert accepts('b.example', file=file) and not accepts('a.example', file=file)


@pytest.mark.skipif(not shutil.which('openssl'), reason='NEEDS openssl')
def test_an_authority_may_name_itself_by_its_serial_number(key, accepts):
    made = subprocess.run('openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout - -subj /CN=Root '
                          '-addext subjectKeyIdentifier=hash -addext authorityKeyIdentifier=keyid,issuer:always '
                          '-addext keyUsage=critical,keyCertSign'.split(), capture_output=True, text=True, check=True)
    replace(key.file, made.stdout)
    remake(key, 'b.example')
    assert accepts('b.example')


@needs('node')
def test_node_refuses_a_foreign_name(key, start):
    def connect(name):
        node = start('--cluster-key', key.file, '--allowed-host', name)
        return subprocess.run(['node', '-e', CONNECT, str(node.port), name], capture_output=True, text=True,
                              env=environment(NODE_EXTRA_CA_CERTS=str(key.for_browsers)), timeout=patience(40), check=False)
    assert connect('a.example').returncode == 0
    assert 'permitted subtree violation' in connect('bank.example').stderr


@needs('certtool')
def test_wrong_input_prints_no_certificate(tmp_path, key):
    damaged = tmp_path / 'damaged.key'
    replace(damaged, key.text.replace('peers = a.example', 'peers = a.example,.com'))
    exposed = tmp_path / 'exposed.key'
    exposed.write_text(key.text)
    exposed.chmod(0o644)
    for words, status, message in [
            ([], 64, 'KEY'), (['a.example'], 74, 'a.example cannot be used'), ([damaged], 74, '".com"'), ([exposed], 74, 'chmod o-rw'),
            *(([file], 74, 'no private key; use NAME.key') for file in (key.authority, key.for_browsers)),
            ([company_key(tmp_path, 'a', 'ed25519')], 74, 'RSA or ECDSA'), ([key.file, *(f'n{n}' for n in range(200))], 64, 'room for 200'),
            *(([key.file, host], 64, 'is not a host') for host in ('', '.example', '*.example', 'a,b', '10.0.0.0/8', 'a:2181'))]:
        done = key.curlew.run('browser-pem', *words)
        assert (done.returncode, done.stdout) == (status, b'') and message in done.stderr, words
