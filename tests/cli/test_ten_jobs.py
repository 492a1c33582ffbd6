# SPDX-License-Identifier: Apache-2.0
"""The most common jobs take one command each, and work while one of three nodes restarts repeatedly."""
import contextlib
import json
import re
import threading

import pytest

from harness.client import Client
from harness.command import Curlew
from harness.wait import wait_until

PAUSE_S = 0.2


@contextlib.contextmanager
def restarting(node):
    """Kills and restarts the node repeatedly until the block ends."""
    over, failures = threading.Event(), []

    def loop():
        try:
            while not over.wait(PAUSE_S):
                node.kill()
                node.start()
        except Exception as error:  # the main thread reports it
            failures.append(error)

    thread = threading.Thread(target=loop)
    thread.start()
    try:
        yield
    finally:
        over.set()
        thread.join()
    assert not failures, failures


@pytest.fixture
def curlew(cluster, tmp_path):
    """The command, with the restarting node first in its list of URLs."""
    return Curlew(*(f'{node.host}:{node.port}' for node in cluster), home=tmp_path)


def store_a_configuration(curlew, _):
    curlew('put', '/config/app', '{"max": 20}')


def edit_it_safely(curlew, directory):
    (directory / 'editor').write_text('#!/bin/sh\nsed -i s/20/30/ "$1"\n', encoding='utf-8')
    (directory / 'editor').chmod(0o755)
    curlew.environ['EDITOR'] = str(directory / 'editor')
    curlew('edit', '/config/app')
    assert curlew('get', '/config/app') == '{"max": 30}'


def follow_it(curlew, directory):
    file = directory / 'app.json'
    agent = curlew.start('watch', '/config/app', '--into', file, '--', 'true')
    for text in ('{"max": 30}', '{"max": 40}'):
        curlew('put', '/config/app', text)
        wait_until(lambda: file.exists() and file.read_text(encoding='utf-8') == text, what=text)
    agent.terminate()
    agent.communicate()


def run_a_job_alone_and_see_who_does(curlew, _):
    job = curlew.start('lock', '/jobs/report', '--', 'sh', '-c', 'echo runs; read line')
    assert job.stdout.readline() == b'runs\n'
    who, state = curlew('who', '/jobs/report').split('\t')[:2]
    assert f'pid {job.pid}' in who and state == 'holds'
    assert curlew.run('lock', '-n', '/jobs/report', 'true').returncode == 1
    job.communicate(b'\n')
    assert job.returncode == 0


def run_a_cron_job_once_and_free_its_lock(curlew, _):
    job = ('lock', '--keep', '50m', '/jobs/hourly', '--', 'echo', 'runs')
    assert [curlew.run(*job).stdout for _ in range(3)] == [b'runs\n', b'', b'']
    curlew('unlock', '/jobs/hourly')
    assert curlew(*job) == 'runs\n'


def see_who_is_alive(curlew, _):
    assert curlew('join', '--wait', '30s', '/web', '10.0.0.7:80', '--', curlew.program, 'who', '/web').startswith('10.0.0.7:80\t')


def undo_a_mistake(curlew, _):
    curlew('rm', '-r', '/config')
    curlew('undo', '/config')
    assert curlew('get', '/config/app') == '{"max": 40}'


def see_all_sessions(curlew, _):
    assert 'etl-7' in [line.split('\t')[1] for line in curlew('sessions').splitlines()]


def see_what_has_changed_since_yesterday(curlew, _):
    curlew('put', '/config/old')
    curlew('rm', '/config/old')
    told = [line.split('\t')[1:3] for line in curlew('log', '--since', '1d', '/config').splitlines()]
    assert told[:2] == [['-', '/config/old'], ['+', '/config/old']] and ['~', '/config/app'] in told


def bring_a_folder(curlew, directory):
    (directory / 'in/sub').mkdir(parents=True)
    (directory / 'in/sub/a b').write_bytes(b'\xff')
    curlew('import', directory / 'in', '/imported')
    assert curlew.run('get', '/imported/sub/a b').stdout == b'\xff'


def take_everything_away(curlew, directory):
    curlew('export', '/', directory / 'out')
    assert (directory / 'out/imported/sub/a b').read_bytes() == b'\xff'
    assert json.loads((directory / 'out/config/app').read_text(encoding='utf-8')) == {'max': 40}


@pytest.mark.deep
def test_ten_jobs_are_one_command_each(cluster, curlew, tmp_path):
    api = Client(cluster[1].port, host=cluster[1].host)
    api.request('POST', '/v1/sessions', b'{"timeout_ms":600000,"name":"etl-7"}')
    api.close()
    with restarting(cluster[0]):
        for job in (store_a_configuration, edit_it_safely, follow_it, run_a_job_alone_and_see_who_does, see_all_sessions,
                    run_a_cron_job_once_and_free_its_lock, see_who_is_alive, see_what_has_changed_since_yesterday, undo_a_mistake,
                    bring_a_folder, take_everything_away):
            job(curlew, tmp_path)
    why_is_a_node_not_ready(cluster, curlew)


def why_is_a_node_not_ready(cluster, curlew):
    cluster[0].kill()
    wait_until(lambda: (status := curlew.run('status')).returncode == 1 and re.search(b'Node 1 is not well: .*has not heard from', status.stdout))
    cluster[0].start()
    wait_until(lambda: curlew.run('status').returncode == 0)
