# SPDX-License-Identifier: Apache-2.0
"""With --cluster-key, nodes sign and renew their own certificates, refuse other keys, and take a new key while they run."""
import contextlib
import json
import socket
import ssl
import subprocess

import pytest

from harness import certificates
from harness.cluster import Cluster
from harness.cluster_keys import DAY_S, Clock, Key, described, replace, shown, writing
from harness.loopback import Loopback
from harness.needs import find, needs
from harness.node import Daemon
from harness.pace import patience
from harness.wait import wait_until

GO = '''package main
import ("crypto/tls"; "crypto/x509"; "os")
func main() {
    text, _ := os.ReadFile(os.Args[1])
    authorities := x509.NewCertPool()
    authorities.AppendCertsFromPEM(text)
    if _, err := tls.Dial("tcp", os.Args[2], &tls.Config{RootCAs: authorities}); err != nil { panic(err) }
}'''
JAVA = '''import java.security.*; import javax.net.ssl.*;
public class Get { public static void main(String[] words) throws Exception {
    KeyStore store = KeyStore.getInstance("PKCS12");
    store.load(null, null);
    store.setCertificateEntry("a", java.security.cert.CertificateFactory.getInstance("X.509").generateCertificate(new java.io.FileInputStream(words[0])));
    TrustManagerFactory trust = TrustManagerFactory.getInstance("PKIX");
    trust.init(store);
    SSLContext context = SSLContext.getInstance("TLS");
    context.init(null, trust.getTrustManagers(), null);
    HttpsURLConnection.setDefaultSSLSocketFactory(context.getSocketFactory());
    java.net.URI.create("https://" + words[1] + "/readyz").toURL().openConnection(java.net.Proxy.NO_PROXY).getInputStream().close();
} }'''


@pytest.fixture
def key(tmp_path):
    return Key(tmp_path, 'prod')


@pytest.fixture
def make(tmp_path):
    """Returns a cluster whose nodes each have their own copy of the key, in `key_file`."""
    with contextlib.ExitStack() as stack:
        def made(size, text, **more):
            cluster = stack.enter_context(contextlib.closing(Cluster.for_faults(Loopback(size), tmp_path / 'cluster', **more)))
            for node in cluster:
                node.key_file = tmp_path / f'node{node.number}.key'
                replace(node.key_file, text)
                node.options = ['--cluster-key', node.key_file]
            return cluster
        yield made


def refusal(tmp_path, *options, status=78):
    """Returns the log of a node that does not start."""
    node = Daemon(tmp_path / 'data', *options).spawn()
    assert node.finish() == status and not (tmp_path / 'data').exists()
    return node.log()


# ---- One node ----

def test_the_certificate_has_the_names_of_the_node_for_90_days(start, key):
    node = start('--cluster-key', key.file, '--published', 'outside.example:443', '--client-url', 'https://[2001:db8::7]/curlew',
                 '--allowed-host', 'Curlew,curlew.default.svc', '--access', 'open')
    certificate = described(key.authority, '127.0.0.1', node.port, 'outside.example')
    assert {name.strip().lower() for _, name in certificate['subjectAltName']} == {
        'outside.example', '2001:db8:0:0:0:0:0:7', 'curlew', 'curlew.default.svc', 'localhost', '127.0.0.1', '0:0:0:0:0:0:0:1'}
    assert ssl.cert_time_to_seconds(certificate['notAfter']) - ssl.cert_time_to_seconds(certificate['notBefore']) == 90 * DAY_S
    assert key.token not in node.log()


@pytest.mark.parametrize('program, source', [
    pytest.param('curl', None, marks=needs('curl')), pytest.param('go', GO, marks=[needs('go'), pytest.mark.long]),
    pytest.param('java', JAVA, marks=[needs('java', 'javac'), pytest.mark.long])], ids=['curl', 'go', 'java'])
def test_clients_accept_the_certificate_only_with_its_authority(tmp_path, start, key, program, source):
    node, file = start('--cluster-key', key.file), tmp_path / f'Get.{program}'
    file.write_text(source or '')

    def connects(authority, host):
        address = f'{host}:{node.port}'
        words = {'curl': ['--noproxy', '*', '--cacert', authority, f'https://{address}/readyz'], 'go': ['run', file, authority, address],
                 'java': [file, authority, address]}[program]
        return subprocess.run([find(program), *words], capture_output=True, timeout=patience(200), check=False)

    for host in 'localhost', '127.0.0.1':
        done = connects(key.authority, host)
        assert done.returncode == 0, done
    assert connects(Key(tmp_path, 'other').authority, 'localhost').returncode != 0


@needs('certtool')
def test_an_own_certificate_for_clients_comes_first_and_a_nodes_certificate_is_no_key(tmp_path, start, key):
    options = certificates.make_node_options(tmp_path / 'own')
    node = start('--cluster-key', key.file, *options)
    assert shown('127.0.0.1', node.port) == ssl.PEM_cert_to_DER_cert(options[1].read_text())
    replace(key.file, options[3].read_text() + options[1].read_text())
    assert 'not that of an authority' in refusal(tmp_path, '--cluster-key', key.file)


def test_the_authority_of_the_nodes_identifies_no_user(tmp_path, start, key):
    assert 'could pass for a node' in refusal(tmp_path, '--cluster-key', key.file, '--tls-authority', key.authority)
    start('--cluster-key', key.file, '--tls-authority', Key(tmp_path, 'users').authority)


def test_a_file_that_is_no_key_stops_the_start(tmp_path, key):
    secret = key.text.partition('-----BEGIN CERTIFICATE')[0]
    other = Key(tmp_path, 'other').authority.read_text()
    assert 'remove --peer-certificate' in refusal(tmp_path, '--cluster-key', key.file, '--peer-authority', key.authority, status=64)
    assert 'No such file' in refusal(tmp_path, '--cluster-key', tmp_path / 'missing.key')
    key.file.chmod(0o644)
    assert 'chmod o-rw' in refusal(tmp_path, '--cluster-key', key.file)
    for text, reason in (('', 'it is empty'), (key.token, 'it is not PEM'), (other, 'NAME.pem is for clients'), (secret, 'but not the authority'),
                         (key.text[:-100], 'damaged or cut off'), (secret + other, 'belongs to none of its certificates'), (key.text * 9, 'more than 8')):
        replace(key.file, text)
        log = refusal(tmp_path, '--cluster-key', key.file)
        assert f'the cluster key in {key.file} cannot be used' in log and reason in log and key.token not in log


def test_a_key_without_its_line_ends_still_signs_but_gives_no_root_token(tmp_path, start, key):
    replace(key.file, key.text.replace('\n', ' '))
    log = refusal(tmp_path, '--cluster-key', key.file, '--root-token-file', key.file)
    assert 'has lost its line ends' in log and key.token not in log
    described(key.authority, '127.0.0.1', start('--cluster-key', key.file).port)


def test_a_key_whose_root_token_is_withdrawn_is_no_file_of_a_root_token(tmp_path, key):
    replace(key.file, ''.join(line for line in key.text.splitlines(keepends=True) if not line.startswith('root-token')))
    assert 'a cluster key without a root token' in refusal(tmp_path, '--cluster-key', key.file, '--root-token-file', key.file)


def test_an_allowed_host_may_be_an_ipv6_address(start, key):
    described(key.authority, '127.0.0.1', start('--cluster-key', key.file, '--allowed-host', '2001:db8::7').port, '2001:db8::7')


def test_a_node_with_tls_warns_of_a_name_with_an_underscore(start, key):
    node = start('--cluster-key', key.file, '--allowed-host', 'db_1,db-2')
    assert node.log().count('has an underscore') == 1 and 'has an underscore" name="db_1"' in node.log()
    with pytest.raises(ssl.SSLError, match='(?i)illegal.parameter'):
        described(key.authority, '127.0.0.1', node.port, 'db_1')
    assert 'has an underscore' not in start('--allowed-host', 'db_1').log()


@pytest.mark.deep
@needs('cc')
def test_renewal_goes_on_with_the_last_good_key_until_the_authority_ends(tmp_path, start, key):
    clock = Clock(tmp_path)
    node = start('--cluster-key', key.file, environ=clock.environ)
    node.expected_errors = True
    replace(key.file, key.text[:-100])
    assert node.wait_line('new TLS files cannot be used')
    for days in 3640, 0:
        before = shown('127.0.0.1', node.port)
        clock.set(days)
        wait_until(lambda: shown('127.0.0.1', node.port) != before, what='a new certificate')
        assert node.wait_line("the authority's certificate in --cluster-key of this node expires on")
    described(key.authority, '127.0.0.1', node.port)


# ---- Clusters ----

@needs('cc')
def test_renewal_fails_no_request_and_a_node_returns_after_a_year(tmp_path, make, key):
    cluster, clock = make(3, key.text), Clock(tmp_path)
    cluster.environ = {**cluster.environ, **clock.environ}
    cluster.start()
    cluster.stop(3)
    hosts = [cluster[1].host, cluster[2].host]
    with writing(hosts, ssl._create_unverified_context()) as advance:  # this process keeps the real clock
        for days in 30, 60, 365:
            before = [shown(host) for host in hosts]
            clock.set(days)
            wait_until(lambda: all(shown(host) not in before for host in hosts), what='new certificates')
            advance()
        cluster.start(3)
    assert cluster[3].ask('GET', f'/v1/znodes/{hosts[0]}').status == 200
    wait_until(lambda: 'certificate' not in json.dumps(cluster[1].status().get('warnings')), what='node 1 has a new report of node 3')
    cluster.check_logs()


def test_a_node_with_another_key_is_refused_and_says_why(tmp_path, make, key):
    cluster = make(4, key.text, initial=3).start(1, 2, 3)
    stranger = cluster[4]
    stranger.expected_faults = 'has another cluster key'
    replace(stranger.key_file, Key(tmp_path, 'other').text)
    stranger.spawn()
    cluster.wait(lambda: b'has another cluster key than this one' in getattr(stranger.ask('GET', '/readyz'), 'body', b''), 'the node says why')
    assert len(cluster[1].status()['members']) == 3
    replace(stranger.key_file, key.text)
    cluster.wait_ready([stranger])
    cluster.check_logs()


def test_the_key_is_replaced_without_a_restart_and_the_old_one_loses_its_connections(tmp_path, make, key):
    new, both = Key(tmp_path, 'new'), tmp_path / 'both.pem'
    both.write_text(key.authority.read_text() + new.authority.read_text())
    cluster = make(4, key.text, initial=3).start()
    staying, stolen = cluster.others(cluster[4]), cluster[4]
    for node in cluster:
        node.expected_faults = 'has another cluster key'
    with writing([node.host for node in staying], ssl.create_default_context(cafile=both)) as advance:
        for text in key.text + new.text, new.text + key.text, new.text:
            if text == new.text:
                assert stolen.is_ready()
            for node in staying:
                before = node.log().count('a new certificate is in use')
                replace(node.key_file, text)
                cluster.wait(lambda: node.log().count('a new certificate is in use') == before + 2, f'{node} has the file')
                advance()
        cluster.wait(lambda: not stolen.is_ready(), 'the node with only the old key is cut off')
    for node in staying:
        described(new.authority, node.host)
        with socket.create_connection((node.host, 2190)) as plain, pytest.raises(ssl.SSLCertVerificationError):
            ssl.create_default_context(cafile=key.authority).wrap_socket(plain, server_hostname=node.host)
    cluster.check_logs()
