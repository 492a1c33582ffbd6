# SPDX-License-Identifier: Apache-2.0
"""Options and variables as settings files leave them: each works as meant, or a message has the cause. No secret is logged."""
import re
import subprocess

import pytest

from harness.client import Client, expect
from harness.node import binary, environment
from harness.pace import patience
from .helpers import run

DEBRIS = [('"{}"', 'has quotes'), ("'{}'", 'has quotes'), ('“{}”', 'has quotes'), ('{}  # checked', 'has a comment'),
          ('{}\r', 'has a carriage return'), ('{}\n', 'has a line end'), (' {}', 'with a blank'), ('{}\t', 'with a blank'),
          ('~/{}', 'with a ~'), ('$HOME/{}', 'not expanded'), ('${{STATE}}{}', 'not expanded'), ('{}-$(POD_NAME)', 'not expanded')]
CREATED = ['data-dir', 'live-dir', 'audit']
READ = ['tls-certificate', 'tls-key', 'tls-authority', 'root-token-file', 'peer-certificate', 'peer-key', 'peer-authority', 'peer-secret',
        'sasl-passwords', 'sasl-keytab', 'jwt-issuers', 'cluster-key']
SECRETS = ['clw_0123456789abcdef0123456789hush', '/hush+Zm9v/YmFyIGJhciBiYXIgYmFy=', 'hush',
           '-----BEGIN PRIVATE KEY-----\nhush/MIIEvQ\n-----END PRIVATE KEY-----\n']
UNPROTECTED = 'neither secret nor certificate'


def variable(option):
    return 'CURLEW_' + option.upper().replace('-', '_')


def refused(directory, option, value, *arguments):
    """Runs the daemon in `directory` with one odd variable. The other files have names that pass, and do not exist."""
    settings = {variable(name): './missing' for name in READ[:-1]} if option in READ[:-1] else {}  # the last excludes others
    settings |= {'CURLEW_LISTEN': '127.0.0.1:0', variable(option): value}
    if option.startswith('peer-') and option != 'peer-authority':  # which --tls-authority needs even without peers
        settings.setdefault('CURLEW_PEER_ADDRESS', '127.0.0.1:1')
    ended = subprocess.run([binary(), *arguments], capture_output=True, text=True, timeout=patience(10), cwd=directory, check=False,
                           env=environment(**settings), stdin=subprocess.DEVNULL)
    assert not list(directory.iterdir()) and not ended.stdout, (value, ended)
    return ended.returncode, ended.stderr


def test_the_tables_have_every_path_option():
    assert sorted(re.findall(r'^  --(\S+) (?:FILE|DIR)', run('--help').stdout, re.M)) == sorted(CREATED + READ)


@pytest.mark.deep
@pytest.mark.parametrize('option', CREATED + READ)
def test_debris_in_a_path_is_named_and_nothing_is_created(tmp_path, option):
    for form, cause in DEBRIS:
        status, log = refused(tmp_path, option, form.format('name'))
        assert status == 78 and re.search(f'cannot start.*{variable(option)} [a-z ]*{cause}', log), log


@pytest.mark.parametrize('task', [('restore', '-'), ('adopt', 'zookeeper')])
@pytest.mark.parametrize('option', ['data-dir', 'live-dir'])
def test_no_new_cluster_gets_a_name_with_debris(tmp_path, task, option):
    status, log = refused(tmp_path, option, 'name\r', *task)
    assert status == 1 and f'name\\r is not created, because {variable(option)} has a carriage return' in log


def test_an_option_is_not_taken_for_a_missing_path(tmp_path):
    status, log = refused(tmp_path, 'id', '', '--data-dir', '--access=closed')
    assert status == 78 and 'instead of its value' in log


@pytest.mark.parametrize('option, value', [('listen', '127.0.0.1:0'), ('access', 'open'), ('peers', '127.0.0.1:1'), ('id', '1'),
                                           ('map-size', '1GiB'), ('heartbeat', '1s'), ('allowed-host', 'a'), ('log-level', 'info')])
def test_debris_in_another_option_is_named(tmp_path, option, value):
    for form, cause in DEBRIS[0], DEBRIS[3], DEBRIS[4]:
        status, log = refused(tmp_path, option, form.format(value))
        assert status == 64 and f'{variable(option)} {cause}' in log, log


def test_odd_paths_that_exist_stay_in_use(tmp_path, start):
    first = start()
    expect(Client(first.port).put('/kept', 'here'), 201)
    first.stop()
    odd = first.directory.rename(tmp_path / 'data  # checked')
    (tmp_path / 'disk #2').mkdir()
    node = start('--live-dir', tmp_path / 'disk #2/live', '--published', '${ADDRESS}:2181', '--access', 'open', directory=odd)
    assert Client(node.port).data('/kept') == b'here'
    for warning in '--data-dir has a comment', '--live-dir has a comment', '--published has a variable':
        assert re.search(f'level=warning .*{warning}', node.log())


@pytest.mark.parametrize('option', READ)
def test_a_secret_in_place_of_a_file_is_not_logged(tmp_path, option):
    for secret in SECRETS:
        status, log = refused(tmp_path, option, secret)
        assert status == 78 and f'{variable(option)} names no file' in log and 'hush' not in log, log


@pytest.mark.parametrize('arguments', [('--root-token=hush',), ('--peer-secret hush',), ('--peer-secret', 'two', 'hush'),
                                       ('--peer-secret=', 'hush'), ('token', 'clw_hush'), ('CURLEW_PEER_SECRET=hush',),
                                       ('--tls-key', *SECRETS[3].split()), ('--client-url', 'http://me:hush@a')])
def test_wrong_arguments_show_no_secret(arguments):
    ended = run(*arguments)
    assert ended.returncode == 64 and 'hush' not in ended.stderr


def test_a_node_without_peers_starts_with_a_misplaced_secret(start):
    node = start(environ={'CURLEW_PEER_SECRET': 'hush'})
    assert 'CURLEW_PEER_SECRET names no file' in node.log() and 'hush' not in node.log() and UNPROTECTED not in node.log()
    for url in '/', '/v1/cluster', '/metrics':
        assert b'hush' not in expect(Client(node.port).request('GET', url), 200).body


def log_of(tmp_path, *options, **environ):
    """Returns what a node logs about its settings. It stops before it opens a port."""
    ended = run('--data-dir', tmp_path / '"stop"', *options, **environ)
    assert ended.returncode == 78
    return ended.stderr


def refusal_of(tmp_path, **environ):
    ended = run('--data-dir', tmp_path / '"stop"', **environ)
    assert ended.returncode == 64 and 'hush' not in ended.stderr
    return ended.stderr


def test_a_misspelt_variable_is_refused_and_other_unknown_ones_are_named(tmp_path):
    meant = {'PEER_SECRET_FILE': 'PEER_SECRET', 'SECRET': 'PEER_SECRET', 'LIVE_DIRECTORY': 'LIVE_DIR',
             'ROOT_TOKEN': 'ROOT_TOKEN_FILE', 'TLS_CERT_FILE': 'TLS_CERTIFICATE', 'TLS_KEY_FILE': 'TLS_KEY', 'PEER_CA': 'PEER_AUTHORITY',
             'PEER_CERT': 'PEER_CERTIFICATE', 'NODE_ID': 'ID', 'PORT': 'LISTEN', 'LISTEN_ADDRESS': 'LISTEN', 'AUDIT_LOG': 'AUDIT',
             'HEARTBEAT_MS': 'HEARTBEAT', 'PEER_ADDR': 'PEER_ADDRESS', 'ACCESS ': 'ACCESS'}
    for name, option in meant.items():
        assert f': set CURLEW_{option}=' in refusal_of(tmp_path, **{f'CURLEW_{name}': 'hush'})
    # The command line has --data-dir, so no variable could have set that.
    unknown = dict.fromkeys(['DATA', 'COLOUR_OF_THE_SKY', 'VERSION', 'X' * 56], 'hush') | {'SECRET': ''}
    quiet = {name: 'hush' for name in ('TOKEN', 'LOCK_URL', 'ZOOKEEPER_AUTH', 'ADDRESS', 'SEED', 'SERVICE_PORT_CLIENT', 'PORT_2181_TCP_ADDR',
                                       'NODES_SERVICE_HOST', 'NODES_PORT_2190_TCP')} | {'NODES_PORT': 'tcp://hush:2190'}
    log = log_of(tmp_path, **{f'CURLEW_{name}': value for name, value in (unknown | quiet).items()})
    assert set(re.findall(r'variable="CURLEW_([^"]*)"', log)) == set(unknown)
    assert 'hush' not in log


@pytest.mark.parametrize('options, warns', [
    (('--peers', 'a.invalid,b.invalid'), True), (('--peer-address', 'a.invalid'), True), (('--peers', '127.0.0.1,localhost:1'), False),
    (('--peers', 'a.invalid', '--peer-secret', './secret'), False),
    (('--peers', 'a.invalid', '--peer-certificate', 'a.pem', '--peer-key', 'a.key', '--peer-authority', 'b.pem'), False)])
def test_a_reachable_peer_port_without_protection_is_named(tmp_path, options, warns):
    assert (UNPROTECTED in log_of(tmp_path, *options)) == warns


def test_audit_is_not_a_switch(tmp_path):
    assert 'not a switch' in refusal_of(tmp_path, CURLEW_AUDIT='off')


def test_a_variable_with_a_damaged_prefix_is_refused(tmp_path):
    names = ['\ufeffCURLEW_ACCESS', 'export CURLEW_ACCESS', 'CURLEWD_ACCESS', 'curlew_access']
    assert all('set CURLEW_ACCESS=' in refusal_of(tmp_path, **{name: 'closed'}) for name in names)
