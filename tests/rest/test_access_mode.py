# SPDX-License-Identifier: Apache-2.0
"""The access mode of a node (open or closed), and its root tokens."""
import os
import subprocess

import pytest

from harness.client import Client, expect
from harness.closed import Closed
from harness.cluster import Cluster
from harness.needs import needs
from harness.node import Daemon, binary, environment
from harness.wait import wait_until

FIRST, SECOND = (f'{name}-root-token-of-our-own-0123456789' for name in ('first', 'second'))


def write(file, text):
    """Replaces the file by a rename, as secret managers do."""
    new = file.with_suffix('.new')
    new.write_text(text)
    new.chmod(0o600)
    os.rename(new, file)


def test_a_replaced_root_token_file_is_read_again(start, tmp_path):
    file = tmp_path / 'token'
    write(file, FIRST + '\n')
    node = start('--access', 'closed', '--root-token-file', file)
    first, second = (Client(node.port, token=token) for token in (FIRST, SECOND))
    expect(first.put('/a'), 201)
    expect(second.put('/a'), 401, 'unauthenticated')
    write(file, SECOND)
    wait_until(lambda: second.put('/a').status == 200, what='the new token')
    expect(first.put('/a'), 401, 'unauthenticated')  # even on the connection on which it was accepted before
    assert FIRST not in node.log() and SECOND not in node.log()


def test_curlewd_token_fails_without_a_running_node(tmp_path):
    told = subprocess.run([binary(), 'token', '--data-dir', tmp_path], capture_output=True, text=True, env=environment())
    assert (told.returncode, told.stdout) == (1, '')
    assert 'no node runs' in told.stderr


@pytest.mark.parametrize('setting', [False, True])
@needs('mount namespace')
def test_the_token_of_the_installed_node_is_found(start, tmp_path, setting):
    """Runs in a private mount namespace, with the directories of the package."""
    (tmp_path / 'lib').mkdir()
    (tmp_path / 'default').mkdir()
    (tmp_path / 'default/curlewd').write_text(f'{"" if setting else "#"}CURLEW_LIVE_DIR="{tmp_path}/live"\n')
    node = start('--access', 'closed', *['--live-dir', tmp_path / 'live'] * setting, directory=tmp_path / 'lib/curlew')
    script = 'mount --bind lib /var/lib; mount --bind default /etc/default; $0 token; $0 token --data-dir data'
    told = subprocess.run(['unshare', '--mount', 'sh', '-ec', script, binary()], cwd=tmp_path, capture_output=True, text=True, env=environment())
    expect(Client(node.port, token=told.stdout.strip()).put('/a'), 201)
    assert told.returncode == 1 and 'no node runs' in told.stderr


@needs('root', 'network namespaces')
def test_the_log_names_the_peer_address_that_closes_a_node(tmp_path):
    command = ['unshare', '--net', binary(), '--data-dir', tmp_path, '--peer-address', '192.0.2.1']
    with subprocess.Popen(command, stderr=subprocess.PIPE, text=True, env=environment()) as node:
        reason = next((line for line in node.stderr if ' because=' in line), '')
        node.kill()
    assert reason.endswith('the node is closed: clients need a token" because=--peer-address\n')


def test_a_cluster_with_open_and_closed_nodes_warns(tmp_path):
    nodes = Cluster(2, tmp_path, listen='127.0.0.1:0')
    nodes[2].options = ['--access', 'closed']
    with nodes:
        client = Client(nodes[1].port)

        def told():
            reply = expect(client.request('GET', '/v1/cluster'), 200).json
            return reply['warnings'] and [member['access'] for member in reply['members']]

        assert wait_until(told, what='the warning') == ['open', 'closed']
        assert nodes[1].wait_line('this node is open while another node is closed.*closed_node=2')
        client.close()


@pytest.mark.parametrize('options, warned', [((), True), (('--access', 'open'), False), (('--access', 'closed'), False)])
def test_allowed_host_on_an_implicitly_open_node_warns_about_proxies(start, options, warned):
    assert ('if it is behind a proxy, every client of the proxy can write' in start('--allowed-host', 'curlew.example', *options).log()) == warned


def test_an_open_node_refuses_every_sign_of_a_proxy_unless_it_is_told_to_be_open(start, tmp_path):
    """A rewrite of Next.js sends only X-Forwarded-Host, which it copies from its client."""
    usual, told = (Client(start(*options, directory=tmp_path / str(len(options))).port) for options in ((), ('--access', 'open')))
    expect(usual.put('/a', headers={'Host': 'localhost:3000'}), 201)
    expect(told.put('/a'), 201)
    for headers in ({'Host': '192.0.2.7:8080'}, {'X-Forwarded-Host': 'localhost:3000'}, {'X-Forwarded-Proto': 'https'}, {'X-Real-IP': '192.0.2.7'}):
        for method, target in ('DELETE', '/v1/znodes/a'), ('GET', '/v1/znodes/a'), ('GET', '/v1/snapshot'):
            assert 'through a proxy' in expect(usual.request(method, target, headers=headers), 401).json['detail']
        expect(told.put('/a', headers=headers), 200)


def test_a_node_that_has_run_closed_stays_so_until_one_start_says_otherwise(start):
    node = start('--access', 'closed')
    for options, status in ([], 401), (['--access', 'open'], 201), ([], 200):
        node.stop()
        node.options = options
        reply = expect(Client(node.start().port).put('/a'), status)
        assert status != 401 or 'one start with --access open' in reply.json['detail']


@pytest.mark.parametrize('source, has_users, status', [('backup', True, 401), ('backup', False, 201), ('directory', False, 401)])
def test_a_restore_is_closed_if_its_source_shows_that_it_was(start, tmp_path, source, has_users, status):
    site = Closed(start('--access', 'closed'))
    if has_users:
        site.user('web', {'/': 'read'})
    (tmp_path / 'backup').write_bytes(expect(site.root.request('GET', '/v1/snapshot'), 200).body)
    site.server.stop()
    words = [tmp_path / 'backup'] if source == 'backup' else [site.server.directory, '--lost', 'none']
    subprocess.run([binary(), 'restore', *words, '--data-dir', tmp_path / 'restored'], env=environment(), check=True)
    expect(Client(start(directory=tmp_path / 'restored').port).put('/a'), status)


@pytest.mark.parametrize('options, said', [(('--access', 'shut'), 'open or closed'), (('--published', 'here'), 'ADDR:PORT')])
def test_invalid_access_and_published_values_are_refused(tmp_path, options, said):
    node = Daemon(tmp_path / 'data', *options)
    node.spawn()
    assert node.finish() == 64
    assert said in node.log()
