# SPDX-License-Identifier: Apache-2.0
"""curlew lock, elect and join without a terminal, when the other ends of their standard streams are closed. That happens
in a container when the client of `docker exec` has gone."""
import signal

import pytest

from harness.pace import patience
from harness.processes import runs
from harness.wait import wait_until
from .entries import holder, is_free, members

pytestmark = pytest.mark.real_time


def abandoned(curlew, *words):
    """Starts curlew and closes its streams once the command has printed a pid. Returns the process and the pid."""
    process = curlew.start(*words, start_new_session=True)
    job = int(process.stdout.readline())
    for stream in process.stdin, process.stdout, process.stderr:
        stream.close()
    return process, job


def test_the_job_ends_with_its_lock(curlew, top):
    process, job = abandoned(curlew, 'lock', top, '--', 'sh', '-c', 'echo $$; exec sleep 600')
    assert not is_free(curlew, top) and runs(job)
    curlew('unlock', top)
    assert process.wait(patience(20)) == 123 and not runs(job)


def test_a_leader_starts_its_command_again(curlew, top, tmp_path):
    script = f'if mkdir {tmp_path}/first 2>&-; then echo $$; exec sleep 600; fi; exit 7'
    process, job = abandoned(curlew, 'elect', top, '--', 'sh', '-c', script)
    curlew('unlock', top)
    assert process.wait(patience(20)) == 7 and not runs(job)


def test_the_command_still_gets_sigpipe(curlew, top):
    process, _ = abandoned(curlew, 'lock', top, '--', 'sh', '-c', 'echo $$; read line; exec yes')
    assert process.wait(patience(20)) == 128 + signal.SIGPIPE and holder(curlew, top) == []


def test_a_member_survives_the_report_of_its_check(curlew, top, tmp_path):
    process, job = abandoned(curlew, 'join', '--check', f'test ! -e {tmp_path}/sick', '--check-every', '100ms', top, 'a:1',
                             '--', 'sh', '-c', 'echo $$; exec sleep 600')
    wait_until(lambda: holder(curlew, top))
    (tmp_path / 'sick').touch()
    wait_until(lambda: not members(curlew, top))
    (tmp_path / 'sick').unlink()
    wait_until(lambda: members(curlew, top))
    assert runs(job)
    process.terminate()
    assert process.wait(patience(20)) == 128 + signal.SIGTERM
