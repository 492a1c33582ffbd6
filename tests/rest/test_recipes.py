# SPDX-License-Identifier: Apache-2.0
"""The scripts of docs/recipes.md, while their node restarts. tests/browsers has the recipe for browsers."""
import contextlib

import pytest

from harness.client import Client, expect
from harness.examples import Shell, examples, page
from harness.loopback import loopback_address
from harness.node import environment
from harness.wait import wait_until

BLOCKS = [commands for commands, _ in examples(page('docs/recipes.md'))]


@pytest.fixture
def node(start):
    host = loopback_address()
    return start(listen=f'{host}:2181', host=host)


@pytest.fixture
def shell(node, tmp_path):
    with contextlib.closing(Shell(tmp_path, environment(api=f'http://{node.host}:2181/v1'), ['dash'])) as started:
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


@pytest.mark.deep
@pytest.mark.parametrize('end', ['kill', 'terminate'])
def test_watch_py_misses_no_change(node, shell, tmp_path, end):
    shell.run(recipe('watch.py').replace('127.0.0.1', node.host).replace('timeout 5 python3 watch.py || :', 'python3 watch.py >printed &'))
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
    (tmp_path / '.curlrc').write_text('write-out = "1\\n"\n')
    script(tmp_path / 'report', '#!/bin/sh\necho run >>started\n')
    node.stop()
    jobs = [block.replace('127.0.0.1', node.host) for block in BLOCKS if '/locks/' in block]
    for job in jobs:
        shell.run(f'export CURL_HOME=.\n{job}')
    assert jobs and not lines(tmp_path / 'started')


def test_a_job_keeps_its_lock_through_a_restart_and_a_waiting_one_fails(node, shell, tmp_path):
    script(tmp_path / 'report', '#!/bin/sh\necho run >>started\nuntil [ -e finish ]; do sleep 0.05; done\n')
    shell.run(f'{{ {recipe("read -r token")}; echo $? >holder; }} &')
    wait_until(lambda: lines(tmp_path / 'started'))
    shell.run(f'{{ {recipe("read -r token")}; echo $? >waiter; }} &')
    wait_until(lambda: ask(node, 'GET', '/v1/locks/jobs/report').json['waiting'])
    holder, = ask(node, 'GET', '/v1/locks/jobs/report').json['held']
    node.kill()
    assert wait_until(lambda: lines(tmp_path / 'waiter')) == ['1']
    assert shell.stderr() == 'no lock\n'
    node.start()
    expect(ask(node, 'GET', f'/v1/locks/jobs/report?token={holder["token"]}'), 200)
    (tmp_path / 'finish').touch()
    assert wait_until(lambda: lines(tmp_path / 'holder')) == ['0']
    assert lines(tmp_path / 'started') == ['run']
