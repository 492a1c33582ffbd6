# SPDX-License-Identifier: Apache-2.0
"""Logins with DIGEST-MD5, and the file of --sasl-passwords."""
import base64
import hashlib
import itertools
import signal
import subprocess

import pytest

from harness.client import Client, expect
from harness.cluster import Cluster
from harness.exposition import gauge
from harness.needs import needs
from harness.node import Daemon, binary, environment
from harness.pace import patience
from harness.wait import wait_until
from harness.zookeeper.raw import CREATE, GET, MULTI, PING, SASL, Raw, integer, text, watch
from harness.zookeeper.secured import DIGEST, PASSWORDS, Identity, Site

from .logins import AUTH_FAILED, CREATOR_ACL, NO_AUTH, Login, assert_cannot_log_in, assert_refused, names_of, warning

ANN = Site.password('ann')


@pytest.fixture(scope='module')
def daemon(module_path):
    server = Daemon(module_path / 'data', *Site(module_path).options(DIGEST), '--audit', module_path / 'audit').start()
    yield server
    server.stop()


def write(file, content, mode=0o600):
    draft = file.with_name('draft')
    draft.write_bytes(content)
    draft.chmod(mode)
    return draft.rename(file)


def logins(node, result):
    return gauge(node.port, 'curlew_zookeeper_logins_total', mechanism='digest-md5', result=result)


def test_name_belongs_to_the_connection_and_not_to_the_session(daemon):
    before = logins(daemon, 'accepted')
    ann = Login(daemon.port, ANN).finish()
    assert names_of(ann) == {'sasl:ann'} and logins(daemon, 'accepted') == before + 1
    assert ann.ask(CREATE, text('/ann') + text('x') + CREATOR_ACL + integer(1)).error == 0
    again = Login(daemon.port, Site.password('bob'), ann)
    assert names_of(again) == set() and again.ask(GET, watch('/ann')).error == NO_AUTH
    assert names_of(again.finish()) == {'sasl:bob'} and again.ask(GET, watch('/ann')).error == NO_AUTH
    assert Login(daemon.port, ANN, ann).finish().ask(GET, watch('/ann')).error == 0


def test_authorization_name_is_ignored(daemon):
    ann = Login(daemon.port, ANN)
    ann.send_token().take_reply()
    fields = dict(part.split(b'=', 1) for part in ann.token.split(b','))
    nonce, own, uri = (fields[name].strip(b'"') for name in (b'nonce', b'cnonce', b'digest-uri'))

    def md5(*parts):
        return hashlib.md5(b':'.join(parts))
    secret = md5(md5(b'ann', b'zk-sasl-md5', ANN.password.encode()).digest(), nonce, own, b'super').hexdigest().encode()
    fields[b'response'] = md5(secret, nonce, fields[b'nc'], own, b'auth', md5(b'AUTHENTICATE', uri).hexdigest().encode()).hexdigest().encode()
    assert ann.ask(SASL, text(b','.join(b'='.join(field) for field in (fields | {b'authzid': b'"super"'}).items()))).error == 0
    assert names_of(ann) == {'sasl:ann'}


def test_half_a_login_proves_nothing(daemon):
    ann = Login(daemon.port, ANN)
    assert ann.send_token().take_reply() and names_of(ann) == set()


def test_refusals_look_the_same_and_the_log_has_their_reasons(daemon, module_path):
    before = logins(daemon, 'refused')
    for _ in range(3):
        assert_cannot_log_in(daemon.port, Site.password('ann', 'secret-of-an'))
    assert_cannot_log_in(daemon.port, Site.password('eve', 'secret-of-ann'))
    assert_refused(Login(daemon.port, ANN).finish(), text(b''))
    assert logins(daemon, 'refused') == before + 5
    assert_refused(Login(daemon.port, ANN), text(b'a ticket'))
    warning(daemon, 'the password of ann is wrong', '--sasl-passwords')
    warning(daemon, 'the name eve has no password', '--sasl-passwords')
    warning(daemon, 'has logged in before')
    warning(daemon, 'Kerberos, which is not enabled', '--sasl-keytab')
    assert daemon.log().count('is wrong') == 1
    wait_until(lambda: 'zookeeper_login' in (module_path / 'audit').read_text())


def challenged(node):
    login = Login(node.port, ANN)
    login.send_token().take_reply()
    return login


def test_responses_with_missing_or_empty_fields_do_not_crash_the_library(daemon):
    """Each pair of fields is damaged. A response without realm and charset is the known case."""
    count = len(challenged(daemon).token.split(b','))
    damages = (lambda field: b'x=1', lambda field: field.partition(b'=')[0], lambda field: b'x="' + field + b'"', lambda field: b'x=\0,' + field)
    for places, damage in itertools.product(itertools.combinations_with_replacement(range(count), 2), damages):
        login = challenged(daemon)
        fields = [damage(field) if place in places else field for place, field in enumerate(login.token.split(b','))]
        reply = login.ask(SASL, text(b','.join(fields)))
        optional = {login.token.split(b',')[place] for place in places} <= {b'qop=auth', b'realm="zk-sasl-md5"'}
        assert reply.error == AUTH_FAILED or optional, fields
        login.close()


@needs('zookeeper')
def test_names_and_passwords_need_not_be_ascii(start, tmp_path):
    """Java hashes Latin-1 where it can. kazoo always hashes UTF-8, so ZooKeeper refuses it in those cases too."""
    latin, other = [('jörg', 'plain'), ('jürg', 'pässword'), ('euro', 'ä€')], [('李', '密码')]
    node = start('--sasl-passwords', write(tmp_path / 'passwords', ''.join(f'{name}:{password}\n' for name, password in latin + other).encode()))
    assert names_of(Login(node.port, Identity(*other[0])).finish()) == {'sasl:李'}
    with Site(tmp_path / 'site') as site:
        for name, password in latin + other:
            assert ('sasl', name) in site.java(node.port, Identity(name, password)).wait_for('SaslAuthenticated').who_am_i()


def test_damaged_responses_are_refused(daemon):
    earlier = challenged(daemon).token
    for length in range(0, len(earlier) - 1, 9):
        login = challenged(daemon)
        assert_refused(login, text(login.token[:-1][:length]))  # its random nonce can be shorter than the earlier one
    for body in text(earlier), text(b'x' * 5000), text(b'x' * 70000), text(None), integer(10) + b'short', b'':
        assert_refused(challenged(daemon), body)


def test_no_password_is_in_a_log_journal_or_backup(daemon, module_path):
    for name in PASSWORDS:
        assert Login(daemon.port, Site.password(name)).finish().ask(CREATE, text(f'/of-{name}') + text('') + CREATOR_ACL + integer(0)).error == 0
    assert_cannot_log_in(daemon.port, Site.password('ann', PASSWORDS['bob']))
    backup = expect(Client(daemon.port).request('GET', '/v1/snapshot'), 200).body
    assert b'super' in backup
    files = [file.read_bytes() for file in (module_path / 'audit', *daemon.directory.rglob('*')) if file.is_file() and 'live' not in file.parts]
    for name, password in PASSWORDS.items():
        stored = hashlib.md5(f'{name}:zk-sasl-md5:{password}'.encode())
        for secret in password.encode(), base64.b64encode(password.encode()), stored.digest(), stored.hexdigest().encode():
            assert not any(secret in content for content in (backup, daemon.log().encode(), *files))


@pytest.mark.deep
def test_file_is_read_again_and_an_unusable_one_changes_nothing(start, tmp_path):
    file = write(tmp_path / 'passwords', b'\xef\xbb\xbfann:1\r\n\n# old:2\nBob@SHOP: a:"b" \nkafka/host:3')
    node = start('--sasl-passwords', file)
    node.expected_errors = True
    ann, *_ = (Login(node.port, Identity(*pair)).finish() for pair in (('ann', '1'), ('Bob@SHOP', ' a:"b" '), ('kafka/host', '3')))
    assert node.wait_line('may not be the one that was meant.*line=4.*a blank')
    assert_cannot_log_in(node.port, Identity('# old', '2'))
    write(file, b'eve:4\n')
    assert node.wait_line('new SASL passwords are in use')
    assert_cannot_log_in(node.port, Identity('ann', '1'))
    assert ann.ended()
    write(file, b'')
    assert node.wait_line('the new SASL passwords cannot be used.*it is empty')
    assert names_of(Login(node.port, Identity('eve', '4')).finish()) == {'sasl:eve'}
    write(file, b'# none\n')
    assert node.wait_line('new SASL passwords are in use.*names=0')
    assert_cannot_log_in(node.port, Identity('eve', '4'))


@pytest.mark.parametrize('option, content, mode, message', [
    ('--sasl-passwords', b'ann:hush\n', 0o644, 'chmod o-rw'),
    ('--sasl-passwords', b' \n', 0o600, 'it is empty'),
    ('--sasl-passwords', b'ann:1\nhush\n', 0o600, 'line 2 is not NAME:PASSWORD'),
    ('--sasl-passwords', b'ann:hush\nbob:\r\n', 0o600, 'line 2 has no password'),
    ('--sasl-passwords', b'ann:"{{ password }}"\n', 0o600, 'or a placeholder'),
    ('--sasl-passwords', b':hush\n', 0o600, 'line 1 is not NAME:PASSWORD'),
    ('--sasl-passwords', b'  user_ann="hush:hush"\n', 0o600, 'line 1 is in the form of JAAS'),
    ('--sasl-passwords', b'ann:hush\rbob:hush\r', 0o600, 'line 1 has a carriage return'),
    ('--sasl-passwords', b'ann : hush\n', 0o600, 'line 1 has a blank'),
    ('--sasl-passwords', b'ann:hush\nbob:1\nann:hush2\n', 0o600, 'line 3 repeats a name'),
    ('--sasl-passwords', b'a' * 501 + b':hush\n', 0o600, 'more than 500 bytes'),
    ('--sasl-passwords', 'ann:hush\n'.encode('utf-16'), 0o600, 'UTF-16'),
    ('--sasl-passwords', b'ann:hush\0\n', 0o600, 'not text'),
    ('--sasl-keytab', b'\x05\x02', 0o644, 'chmod o-rw'),
    ('--sasl-keytab', b'\x05\x02', 0o600, 'klist -k'),
    ('--sasl-keytab', b'ann:hush\n', 0o600, 'klist -k'),
], ids=lambda value: value if isinstance(value, str) else '')
def test_node_does_not_start_with_an_unusable_file(tmp_path, option, content, mode, message):
    done = subprocess.run([binary(), '--data-dir', tmp_path / 'data', '--listen', '127.0.0.1:0', option, write(tmp_path / 'file', content, mode)],
                          capture_output=True, text=True, env=environment(), timeout=patience(20))
    assert done.returncode != 0 and message in done.stderr and 'hush' not in done.stderr, done.stderr
    assert not (tmp_path / 'data').exists()


def test_stopping_node_finishes_an_exchange(start, tmp_path):
    """kazoo takes a connection that closes during the exchange for AuthFailed, and never connects again."""
    node = start(*Site(tmp_path).options(DIGEST))
    ann, other = Login(node.port, ANN), Raw(node.port)
    other.hello()
    assert ann.send_token().take_reply() and other.ask(PING).error == 0
    node.send(signal.SIGTERM)
    assert other.ended()
    other.close()
    assert ann.finish().ended()
    ann.close()
    assert node.finish() == 0


def test_transaction_whose_lists_grow_beyond_a_command_is_refused(start, tmp_path):
    """Each `auth:` becomes the whole name, so the command is several times larger than the request."""
    name = 'n' * 500
    node = start('--sasl-passwords', write(tmp_path / 'passwords', f'{name}:1'.encode()), '--zookeeper-request-bytes', '2MiB')
    client = Login(node.port, Identity(name, '1')).finish()
    creates = (integer(CREATE) + b'\0' + integer(-1) + text(f'/{number}') + text(bytes(150)) + CREATOR_ACL + integer(0) for number in range(9000))
    assert client.ask(MULTI, b''.join(creates) + integer(-1) + b'\1' + integer(-1)).error == -8
    assert client.ask(CREATE, text('/large') + text(bytes((2 << 20) - 100)) + CREATOR_ACL + integer(0)).error == 0


def warnings_of(node):
    return '\n'.join(expect(Client(node.port).request('GET', '/v1/cluster'), 200).json['warnings'])


def test_status_warns_of_a_node_without_the_option(tmp_path):
    with Cluster(3, tmp_path, ['--map-size', '1GiB']) as cluster:
        cluster.stop(2)
        cluster[2].environ = {**cluster[2].environ, 'CURLEW_SASL_PASSWORDS': str(Site(tmp_path).passwords)}
        cluster.start(2)
        for node in cluster:
            wait_until(lambda: 'node 2 has --sasl-passwords, and node 1 does not' in ' '.join(node.status()['warnings']))
