# SPDX-License-Identifier: Apache-2.0
"""The scripts of docs/recipes.md, while their node restarts. tests/browsers has the recipe for browsers."""
import contextlib
import os
import signal

import pytest

from harness.client import Client, expect
from harness.examples import Shell, examples, page
from harness.loopback import loopback_address
from harness.node import environment
from harness.wait import wait_until

BLOCKS = [commands for commands, _ in examples(page('docs/recipes.md'))]
SERVER = '#!/bin/sh\necho $$ $1 >>started\nexec sleep 1000\n'
both_shells = pytest.mark.parametrize('program', ['dash', 'bash'])


@pytest.fixture
def node(start):
    host = loopback_address()
    return start(listen=f'{host}:2181', host=host)


@pytest.fixture
def program():
    return 'dash'


@pytest.fixture
def shell(node, tmp_path, program):
    with contextlib.closing(Shell(tmp_path, environment(api=f'http://{node.host}:2181/v1'), [program])) as started:
        yield started


def recipe(*words):
    found, = [block for block in BLOCKS if all(word in block for word in words)]
    return found


def ask(node, method, url, body=None):
    with contextlib.closing(Client(node.port, host=node.host)) as client:
        return client.request(method, url, body)


def lines(file):
    return file.read_text().splitlines() if file.exists() else []


def script(file, text):
    file.write_text(text)
    file.chmod(0o755)


@pytest.mark.parametrize('end', ['kill', 'terminate'])
def test_watch_py_misses_no_change(node, shell, tmp_path, end):
    shell.run(recipe('watch.py').replace('127.0.0.1', node.host).replace('timeout 5 python3 watch.py', 'python3 watch.py >printed &'))
    wait_until(lambda: 'bookmark None None' in lines(tmp_path / 'printed'))
    getattr(node, end)()
    wait_until(lambda: 'refused' in shell.stderr())
    node.start()
    for value in (b'light', b'blue'):
        expect(ask(node, 'PUT', '/v1/znodes/settings/theme', value), 200)
    wait_until(lambda: 'changed /settings/theme blue' in lines(tmp_path / 'printed'))
    assert [line for line in lines(tmp_path / 'printed') if '/theme' in line] == [
        'snapshot /settings/theme dark', 'changed /settings/theme light', 'changed /settings/theme blue']


def test_output_from_a_curlrc_does_not_pass_for_a_token(node, shell, tmp_path):
    (tmp_path / '.curlrc').write_text('write-out = "\\n"\n')
    script(tmp_path / 'report', '#!/bin/sh\necho run >>started\n')
    node.stop()
    jobs = [block.replace('127.0.0.1', node.host) for block in BLOCKS if 'read -r token' in block]
    for job in jobs:
        shell.run(f'export CURL_HOME=.\n{job}')
    assert jobs and not lines(tmp_path / 'started')


def elect(shell, tmp_path):
    """Starts the recipe with a server that notes its starts. Returns a function that waits for a start, and returns
    its process and term."""
    def started(index):
        return [int(word) for word in wait_until(lambda: lines(tmp_path / 'started')[index:], 60)[0].split()]

    script(tmp_path / 'server', SERVER)
    shell.run(recipe('/locks/web/leader').partition('\n')[2])
    return started


@both_shells
def test_the_leader_stops_without_its_node_and_is_elected_again(node, shell, tmp_path):
    started = elect(shell, tmp_path)
    process, term = started(0)
    node.kill()
    wait_until(lambda: not os.path.exists(f'/proc/{process}'), what='the end of the server')
    node.start()
    assert ask(node, 'DELETE', f'/v1/locks/web/leader?token={term}').status in (204, 412)  # saves the 10 s of its timeout
    assert started(1)[1] > term


@both_shells
def test_the_lock_of_a_leader_ends_with_its_server(node, shell, tmp_path):
    started = elect(shell, tmp_path)
    process, term = started(0)
    os.kill(process, signal.SIGKILL)
    assert started(1)[1] > term
    expect(ask(node, 'GET', f'/v1/locks/web/leader?token={term}'), 412)


def test_a_member_joins_again(node, shell, tmp_path):
    def tokens():
        return {member['token'] for member in ask(node, 'GET', '/v1/groups/web').json['members']}

    script(tmp_path / 'server', SERVER)
    shell.run(recipe('/groups/web'))
    before = tokens()
    node.kill()
    node.start()
    wait_until(lambda: tokens() - before, what='a new entry')


def test_a_job_that_ends_during_a_restart_frees_its_lock_and_a_waiting_one_fails(node, shell, tmp_path):
    script(tmp_path / 'report', '#!/bin/sh\necho run >>started\nuntil [ -e finish ]; do sleep 0.05; done\n')
    shell.run(f'{{ {recipe("/locks/jobs/report", "DELETE")}; echo $? >holder; }} &')
    wait_until(lambda: lines(tmp_path / 'started'))
    shell.run(f'{{ {recipe("/locks/jobs/report", "token && ./report")}; echo $? >waiter; }} &')
    wait_until(lambda: ask(node, 'GET', '/v1/locks/jobs/report').json['waiting'])
    holder, = ask(node, 'GET', '/v1/locks/jobs/report').json['held']
    node.kill()
    assert wait_until(lambda: lines(tmp_path / 'waiter')) == ['1']
    (tmp_path / 'finish').touch()
    wait_until(lambda: 'curl: (7)' in shell.stderr(), what='a refused connection')
    node.start()
    assert wait_until(lambda: lines(tmp_path / 'holder'), 60) == ['0']
    expect(ask(node, 'GET', f'/v1/locks/jobs/report?token={holder["token"]}'), 412)
    assert lines(tmp_path / 'started') == ['run']
