# SPDX-License-Identifier: Apache-2.0
"""curlew lock and elect with a command that only asks a daemon or another machine to run the job. All such programs are
fakes here."""
import os
import re
import select
import shlex
import subprocess

import pytest

from harness.command import command
from harness.examples import page, section
from harness.needs import needs
from harness.pace import patience
from harness.processes import runs
from harness.wait import wait_until

WARNING = ('curlew: the job that `{}` starts can outlive the lock; run curlew beside the job, with the same options: '
           '`{}curlew {} -- JOB`\n')
REMOTE = {
    'docker exec app ./job': 'docker exec',
    './docker -H unix:///x --context prod container exec -it app ./job': 'docker container exec',
    'docker run --rm image': 'docker run',
    'docker exec curlew curlew get /a': 'docker exec',
    'docker compose -f a.yml --project-name=shop exec -T app ./job': 'docker compose exec',
    'docker-compose -p shop run app': 'docker-compose run',
    'podman exec app ./job': 'podman exec',
    'nerdctl -n k8s.io exec app ./job': 'nerdctl exec',
    'kubectl --namespace shop exec app -- ./job': 'kubectl exec',
    'ssh -p22 -qi key host ./job': 'ssh',
    'systemd-run --wait ./job': 'systemd-run',
    'sudo -n -u deploy env -u B A=1 nice -n 5 timeout -k 1 5m docker exec app ./job': 'docker exec',
    'nohup curlew run /app -- curlew join /web x -- docker run image': 'docker run',
}
OWN = [
    'docker', 'docker -H', 'docker pull run', 'docker compose up -d', 'docker compose -p exec ps', 'kubectl apply -f run',
    'ssh host', 'ssh -NL 80:web:80 host', 'ssh host -p 22', 'systemctl restart ssh', 'systemd-run --user --scope ./job',
    'sudo', 'sudo -n rsync -e ssh a b', 'rsync docker exec app', 'curlew run /app docker', 'curlew',
    'docker compose exec -T app curlew lock /x -- ./job', 'kubectl exec app -- /bin/curlew @prod elect /x ./job',
    'ssh host "cd /srv && curlew lock /x -- ./job"',
]


@pytest.fixture(name='fake')
def fake_fixture(curlew, tmp_path):
    """Returns a function that puts a script on the PATH, under the name of a program."""
    def write(name, script='echo ran; exit 3'):
        (tmp_path / name).write_text(f'#!/bin/sh\n{script}\n')
        (tmp_path / name).chmod(0o755)

    curlew.environ['PATH'] = f'{tmp_path}:{os.environ["PATH"]}'
    return write


@pytest.fixture(name='warning')
def warning_fixture(curlew, top, fake, tmp_path, monkeypatch):
    """Returns a function that runs a line under a lock, checks its status and output, and returns standard error."""
    def run(line, *options):
        words = shlex.split(line)
        fake(words[0])
        ended = curlew.run('lock', *options, top, '--', *words)
        assert (ended.returncode, ended.stdout) == (3, b'ran\n')
        return ended.stderr

    monkeypatch.chdir(tmp_path)
    return run


@pytest.mark.parametrize('line', REMOTE)
def test_a_job_that_cannot_be_ended_gets_a_warning(warning, top, line):
    assert warning(line) == WARNING.format(REMOTE[line], f'{REMOTE[line]} ... ', f'lock {top}')


def test_the_warning_for_a_unit_shows_the_line_of_its_file(warning, top):
    assert warning('systemctl --user start job') == WARNING.format('systemctl start', 'ExecStart=', f'lock {top}')


@pytest.mark.parametrize('line', OWN)
def test_other_commands_get_no_warning(warning, line):
    assert warning(line) == ''


@pytest.mark.parametrize('line, options', [('docker exec app ./job', ['-o']), ('ssh host ./job', ['--keep', '50m']),
                                           ('systemctl start job', ['--keep', '50m'])])
def test_a_job_that_is_meant_to_go_on_gets_no_warning(warning, line, options):
    assert warning(line, *options) == ''


def test_only_the_machine_that_runs_a_cron_job_warns(curlew, warning, top):
    assert 'can outlive the lock' in warning('docker exec app ./job', '--keep', '50m')
    skipped = curlew.run('lock', '--keep', '50m', top, '--', 'docker', 'exec', 'app', './job')
    assert (skipped.returncode, skipped.stdout, skipped.stderr) == (1, b'', '')


@pytest.mark.real_time
def test_a_leader_warns_once_and_reports_each_job_that_it_leaves_behind(curlew, top, fake):
    fake('docker', 'echo in; read line')
    process = curlew.start('elect', top, '--', 'docker', 'exec', 'app', './job')
    for _ in range(2):
        assert process.stdout.readline() == b'in\n'
        curlew('unlock', top)
    assert process.stdout.readline() == b'in\n'
    errors = process.communicate(b'\n')[1].decode().splitlines(keepends=True)
    assert process.returncode == 0
    assert [line for line in errors if 'docker' in line] == [
        WARNING.format('docker exec', 'docker exec ... ', f'elect {top}'),
        *2 * ['curlew: the job that `docker exec` started may still run, without the lock\n']]


@pytest.mark.real_time
def test_the_line_of_the_manual_ends_the_job_after_the_client_has_gone(curlew, top, fake, tmp_path):
    text = section(page('docs/command-line.md'), 'Run a job in a container')
    line = re.search(r'^0 \* \* \* \* +cd \S+ && (.*)', text, re.M)[1].replace('/jobs/report', top)
    fake('docker', 'shift 4; setsid "$@" & wait')  # like a daemon's child, the job gets no signal from the client
    fake('report', 'echo $$; exec sleep 600')
    (tmp_path / 'curlew').symlink_to(command())
    with subprocess.Popen(shlex.split(line), env=curlew.environ, cwd=tmp_path, stdout=subprocess.PIPE,
                          stderr=subprocess.PIPE) as client:
        job = int(client.stdout.readline())
        client.kill()
    assert curlew.run('lock', '-n', top, 'true').returncode == 1 and runs(job)
    curlew('unlock', top)
    wait_until(lambda: not runs(job))


@needs('root')
@pytest.mark.real_time
def test_curlew_reports_a_job_of_another_user_that_it_cannot_end(curlew, top):
    """Without the capability to kill, root is to nobody's job what a user is to a job under sudo."""
    job_of_nobody = ['setpriv', '--reuid', '65534', 'sh', '-c', 'echo in; read line']
    with subprocess.Popen(['setpriv', '--bounding-set', '-kill', command(), 'lock', top, '--', *job_of_nobody], env=curlew.environ,
                          stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.PIPE, bufsize=0) as process:
        assert process.stdout.readline() == b'in\n'
        curlew('unlock', top)
        assert b'the lock is lost; ending the command' in process.stderr.readline()
        assert select.select([process.stderr], [], [], patience(20))[0]
        assert b'cannot end the command, which goes on without the lock' in process.stderr.readline()
        assert process.poll() is None
        assert process.communicate(b'\n') == (b'', b'') and process.returncode == 123
