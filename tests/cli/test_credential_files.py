# SPDX-License-Identifier: Apache-2.0
"""Tokens, secrets, TLS files and the command's settings, in the forms in which people save them. Each works as meant,
or gets a message with the cause. tests/unit/paxos/net/test_secret_forms.c has more forms of tokens and secrets."""
import contextlib
import base64
import subprocess

import pytest

from harness.certificates import AUTHORITY, certtool, make_authority, make_certificate, sign
from harness.cluster import Cluster
from harness.command import Curlew
from harness.node import Daemon, binary, environment
from harness.pace import patience

TOKEN = 'hushQ7mZ2xLp9RtV4bNc8KdW1yFg6JsA'


def short(value):
    """Returns a test id. It becomes a part of file names, so it must not contain the token."""
    return str(value).replace('hush', '')[:20]


def save(file, content):
    file.touch(0o600)
    file.write_bytes(content if isinstance(content, bytes) else content.encode())
    return file


@pytest.fixture(scope='module', name='files')
def files_fixture(module_path):
    """A directory with usable TLS files, and with the files that people mistake for them."""
    files = module_path / 'files'
    make_authority(files)
    make_certificate(files, '127.0.0.1')
    (files / 'middle').mkdir()
    (files / 'middle/authority.cfg').write_text(AUTHORITY.replace('authority', 'intermediate'))
    sign(files, 'middle/authority')
    make_certificate(files / 'middle', '127.0.0.1')
    certificate, key = (files / 'node.pem').read_text(), (files / 'node.key').read_text()
    certtool(files, '--to-p12', '--load-certificate', 'node.pem', '--load-privkey', 'node.key', '--p12-name', 'node',
             '--password', 'p', '--pkcs-cipher', '3des-pkcs12', '--outder', '--outfile', 'store')
    certtool(files, '--generate-request', '--load-privkey', 'node.key', '--template', 'node.cfg', '--outfile', 'request')
    for name, content in {
        'upside-down': ''.join((files / name).read_text() for name in ('authority.pem', 'middle/authority.pem', 'middle/node.pem')),
        'der': base64.b64decode(certificate.split('-----')[2]),
        'der-key': base64.b64decode(key.split('-----')[2]),
        'ssh': '-----BEGIN OPENSSH PRIVATE KEY-----\nb3BlbnNzaC1rZXk=\n-----END OPENSSH PRIVATE KEY-----\n',
        'locked': '-----BEGIN ENCRYPTED PRIVATE KEY-----\naHVzaA==\n-----END ENCRYPTED PRIVATE KEY-----\n',
        'empty': '',
        'wide': certificate.encode('utf-16'),
        'cut': certificate[:200],
        'one-line': certificate.replace('\n', '\\n'),
        'twice': base64.b64encode(certificate.encode()),
        'token': TOKEN,
    }.items():
        save(files / name, content)
    return files


@pytest.fixture(scope='module', name='node')
def node_fixture(module_path, files):
    """A closed node whose certificate is the last in its file, and whose root token has a header and quotes."""
    token = save(files / 'root-token', f'\ufeff# Ansible managed\r\n  "{TOKEN}"\r\n')
    node = Daemon(module_path / 'data', '--access', 'closed', '--root-token-file', token, '--tls-certificate',
                  files / 'upside-down', '--tls-key', files / 'middle/node.key').start()
    yield node
    node.stop()


@pytest.fixture(name='root')
def root_fixture(node, files, tmp_path):
    root = Curlew(f'https://127.0.0.1:{node.port}', home=tmp_path)
    root.environ.update(CURLEW_AUTHORITY=str(files / 'authority.pem'), CURLEW_TOKEN_FILE=str(files / 'token'))
    return root


def refusal(tmp_path, *options):
    """Returns the last log line of a node that refuses to start."""
    ended = subprocess.run([binary(), '--data-dir', tmp_path / 'data', '--listen', '127.0.0.1:0', *options], env=environment(),
                           capture_output=True, text=True, timeout=patience(20), check=False)
    last = ended.stderr.splitlines()[-1]
    assert ended.returncode != 0 and 'hush' not in ended.stderr
    return last


def check(ended, status, message):
    assert ended.returncode == status and message in ended.stderr and 'hush' not in ended.stderr, ended
    assert message or not ended.stderr


# ---- TLS files ----

@pytest.mark.parametrize('certificate, key, message', [
    ('node.key', 'node.pem', 'are swapped'),
    ('node.pem', 'node.pem', 'a certificate without a key'),
    ('node.pem', 'authority.key', 'do not match'),
    ('node.pem', 'missing', 'missing cannot be read: No such file or directory (this process runs as user'),
    ('node.pem', 'middle', 'it is a directory'),
    ('node.pem', 'locked', 'has a passphrase'),
    ('node.pem', 'der-key', 'a key in DER'),
    ('node.pem', 'ssh', 'an SSH key'),
    ('store', 'store', 'a PKCS#12 store'),
    ('der', 'node.key', 'a certificate in DER'),
    ('request', 'node.key', '(CSR)'),
    ('empty', 'node.key', 'it is empty'),
    ('wide', 'node.key', 'UTF-16'),
    ('cut', 'node.key', 'cut off'),
    ('one-line', 'node.key', 'in place of its line ends'),
    ('twice', 'node.key', 'base64 -d'),
    ('token', 'node.key', 'not PEM'),
])
def test_node_and_command_say_what_a_tls_file_is(root, files, tmp_path, certificate, key, message):
    assert message in refusal(tmp_path, '--tls-certificate', files / certificate, '--tls-key', files / key)
    root.environ.update(CURLEW_CERTIFICATE=str(files / certificate), CURLEW_KEY=str(files / key))
    if certificate in ('cut', 'one-line'):  # GnuTLS 3.7 leaks a certificate that it cannot decode for libcurl
        known = save(tmp_path / 'leaks', 'leak:gnutls_certificate_set_x509_key_file2\n')
        root.environ['LSAN_OPTIONS'] = f'suppressions={known}:fast_unwind_on_malloc=0'
    check(root.run('status'), 69, message)


@pytest.mark.parametrize('name, message', [('node.key', 'a private key'), ('der', 'in DER'), ('empty', 'it is empty'),
                                           ('middle', 'a directory'), ('missing', 'No such file')])
def test_command_says_what_its_authority_is(root, files, name, message):
    root.environ['CURLEW_AUTHORITY'] = str(files / name)
    check(root.run('status'), 69, message)


@pytest.mark.parametrize('missing, pipe', [('CURLEW_KEY', 'CURLEW_CERTIFICATE'), ('CURLEW_CERTIFICATE', 'CURLEW_KEY')])
def test_command_names_a_missing_file_beside_a_pipe(root, files, missing, pipe):
    root.environ.update({missing: str(files / 'missing'), pipe: '/dev/stdin'})
    check(root.run('status'), 69, f'{files}/missing cannot be read: No such file')


def test_a_key_in_place_of_its_name_is_not_printed(root, files, tmp_path):
    key = '-----BEGIN PRIVATE KEY-----\nhush\n-----END PRIVATE KEY-----'
    refusal(tmp_path, '--tls-certificate', files / 'node.pem', f'--tls-key={key}')
    root.environ.update(CURLEW_CERTIFICATE=str(files / 'node.pem'), CURLEW_KEY=key)
    check(root.run('status', '--curl'), 69, 'not its name')


# ---- Tokens ----

@pytest.mark.parametrize('content, status, message', [
    (f'#Ansible managed\r\nexport CURLEW_TOKEN="{TOKEN}"\r\n', 0, ''),
    (f'{{\n  "id": "0x2",\n  "token": "{TOKEN}"\n}}\n', 0, ''),
    (f'# {"long " * 1000}\n{TOKEN}', 0, ''),
    (f'CURLEW_TOKEN={TOKEN}\n', 77, 'begins with NAME='),
    (f'{TOKEN * 2}\n{TOKEN}\n', 77, 'wrapped'),
    (TOKEN * 512, 64, 'longer than 16383 bytes'),
    (TOKEN.encode('utf-16-le'), 64, 'UTF-16'),
    (b'\x1f\x8b\x08hush', 64, 'not text'),
], ids=short)
def test_token_files(root, tmp_path, content, status, message):
    root.environ['CURLEW_TOKEN_FILE'] = str(save(tmp_path / 'token', content))
    check(root.run('user'), status, message)


@pytest.mark.parametrize('options', [['--root-token-file'], ['--peer-address', '127.0.0.1', '--peer-secret']], ids=lambda words: words[-1])
def test_node_says_what_its_secret_file_is(tmp_path, options):
    assert 'it is a directory' in refusal(tmp_path, *options, tmp_path)
    assert 'wrapped' in refusal(tmp_path, *options, save(tmp_path / 'wrapped', f'{TOKEN * 2}\nhush\n'))
    refusal(tmp_path, *options, TOKEN)


def test_a_comment_in_the_peer_secret_admits_no_node(tmp_path):
    with contextlib.closing(Cluster(2, tmp_path)) as cluster:
        for node in cluster:
            node.options = ['--peer-secret', save(tmp_path / f'secret{node.number}', f'# Ansible managed\n{TOKEN}{node.number}\n')]
            node.spawn()
        assert cluster[1].wait_line('does not accept the secret|cluster created').group() != 'cluster created'
        assert 'Ansible' not in cluster[1].log() and 'hush' not in cluster[1].log()


# ---- The command's settings ----

@pytest.mark.parametrize('form', ['"{}"', "'{}'", '{}\r', ' {}  # checked', '"{}" # checked\r'])
def test_variables_as_settings_files_leave_them(root, form):
    for name in 'CURLEW_URL', 'CURLEW_AUTHORITY', 'CURLEW_TOKEN_FILE':
        root.environ[name] = form.format(root.environ[name])
    check(root.run('user'), 0, '')


def test_a_file_with_such_a_name_is_still_used(root, tmp_path):
    root.environ['CURLEW_TOKEN_FILE'] = str(save(tmp_path / 'token # new', TOKEN))
    check(root.run('user'), 0, '')


@pytest.mark.parametrize('variables, status, message', [
    ({'CURLEW_TOKEN_FILE': TOKEN}, 64, 'looks like a token'),
    ({'CURLEW_TOKEN_FILE': '/'}, 64, 'it is a directory'),
    ({'CURLEW_TOKEN_FILE': '', 'CURLEW_TOKEN': TOKEN}, 77, 'CURLEW_TOKEN has no effect; set CURLEW_TOKEN_FILE'),
    ({'CURLEW_AUTHORITY': '', 'CURLEW_CA_FILE': 'a'}, 64, 'CURLEW_CA_FILE has no effect; set CURLEW_AUTHORITY'),
    ({'CURLEW_URL': '', 'CURLEW_SERVERS': '{}'}, 64, 'CURLEW_SERVERS has no effect; set CURLEW_URL'),
    ({'CURLEW_TOKEN': TOKEN, 'CURLEW_HOST': 'a', 'CURLEW_TLS_KEY': 'a', 'CURLEW_SERVICE_HOST': 'a', 'CURLEW_PORT': 'a'}, 0, ''),
    ({'CURLEW_URL': f'https://root:{TOKEN}@{{}}', 'CURLEW_TOKEN_FILE': ''}, 0, ''),
    ({'CURLEW_URL': 'ftp://root:hush@{}'}, 64, 'must begin with http://'),
    ({'CURLEW_URL': 'https://root:hush,hush@{}'}, 64, '%2C'),
    ({'CURLEW_URL': 'https://root:hush/hush@{}'}, 64, '%2F'),
], ids=short)
def test_slips_in_variables(root, node, variables, status, message):
    root.environ.update({name: value.format(f'127.0.0.1:{node.port}') for name, value in variables.items()})
    check(root.run('status'), status, message)


def test_a_url_that_ends_in_v1_is_reported(root):
    root.environ['CURLEW_URL'] += '/v1/'
    assert 'ends in /v1' in root.run('status').stderr


def test_the_password_of_a_url_is_not_printed(root, node):
    root.environ.update(CURLEW_URL=f'https://root:{TOKEN}@127.0.0.1:{node.port}', CURLEW_TOKEN_FILE='')
    check(root.run('user', '--curl'), 0, f'''-u "$CURLEW_USER:$CURLEW_TOKEN" 'https://127.0.0.1:{node.port}/v1/users''')
    del root.environ['CURLEW_AUTHORITY']
    check(root.run('status'), 69, f'https://127.0.0.1:{node.port} does not answer')


@pytest.mark.parametrize('text, status, message', [
    ('[ a ] ; ours\nurl = "{url}"\nauthority = \'{ca}\' # ours\ntoken-command = "cat {token}"\nconfirm = "no"', 0, ''),
    ('{good}# ' + 'long ' * 1000, 0, ''),
    ('[a]\rurl =\xa0{url}\rauthority\xa0= {ca}\rtoken-file = {token}', 0, ''),
    ('{good}key =', 64, 'line 5 has no value for key'),
    ('{good}url = {url}', 64, 'lines 2 and 5 both set url'),
    ('{good}[b]\n[a]\nconfirm = no', 64, 'line 6 has [a] again'),
    ('{good}' + TOKEN, 64, 'line 5 is not of the form'),
    ('{good}' + TOKEN + '==', 64, 'no setting "..." (line 5)'),
    ('{good}token = ' + TOKEN, 64, 'no setting "token" (line 5)'),
    ('[a]\nurl = {url}\ntoken-file = ' + TOKEN, 64, 'looks like a token'),
    ('[a]\nurl = {url}\ntoken-command = false ' + TOKEN, 64, '`false` exited with status 1'),
    ('{good}', 64, 'UTF-16'),
], ids=short)
def test_settings_file(root, tmp_path, text, status, message):
    values = {'url': root.environ['CURLEW_URL'], 'ca': root.environ['CURLEW_AUTHORITY'], 'token': root.environ['CURLEW_TOKEN_FILE']}
    good = '[a]\nurl = {url}\nauthority = {ca}\ntoken-file = {token}\n'.format(**values)
    (tmp_path / '.config/curlew').mkdir(parents=True)
    save(tmp_path / '.config/curlew/config', text.format(good=good, **values).encode('utf-16' if message == 'UTF-16' else 'utf-8'))
    check(root.run('@a', 'user'), status, message)


def test_a_url_without_a_host_is_not_used(start, tmp_path):
    ended = Curlew('http://', home=tmp_path).run('ls')
    assert ended.returncode == 64 and 'has no host' in ended.stderr
    ended = Curlew('https://', f'127.0.0.1:{start().port}', home=tmp_path).run('ls')
    assert ended.returncode == 0 and 'has no host' in ended.stderr


def test_a_chosen_token_in_place_of_its_file_is_not_shown(tmp_path):
    curlew = Curlew('127.0.0.1:1', home=tmp_path)
    curlew.environ['CURLEW_TOKEN_FILE'] = 'hush-correct-battery-staple-horse'
    check(curlew.run('ls'), 64, 'looks like a token')
