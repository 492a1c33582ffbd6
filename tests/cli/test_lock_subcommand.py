# SPDX-License-Identifier: Apache-2.0
"""curlew lock, elect and who: commands under an exclusive lock do not overlap, and a command is ended if its lock is
lost."""
import os
import shutil
import signal
import subprocess
import tempfile
import time

import pytest

from harness.client import Wire
from harness.command import Curlew, command as program
from harness.needs import needs
from harness.pace import leisure, patience
from harness.processes import runs
from harness.wait import wait_until
from .entries import holder, is_free
from .relay import Relay
from .terminal import at_terminal

# A critical section. It creates the file `overlap` if another one is running, and appends a line to `runs`.
ALONE = 'mkdir {0}/inside || touch {0}/overlap; sleep 0.02; rmdir {0}/inside; echo >>{0}/runs'


@pytest.fixture
def many(cluster, tmp_path):
    return Curlew(*(f'{node.host}:{node.port}' for node in cluster), home=tmp_path)


@pytest.fixture
def relay(daemon):
    made = Relay(daemon.port)
    yield made
    made.close()


@pytest.mark.parametrize('command, status', [
    ('exit 0', 0), ('exit 7', 7), ('kill -9 $$', 137), ('exec /no/such/program', 127)])
def test_the_status_is_that_of_the_command(curlew, top, command, status):
    assert curlew.run('lock', top, '--', 'sh', '-c', command).returncode == status
    assert holder(curlew, top) == []


def test_a_missing_program_gives_status_127(curlew, top):
    ended = curlew.run('lock', top, '/no/such/program', '--with', '-v')
    assert ended.returncode == 127 and 'No such file' in ended.stderr


def test_second_client_waits_or_fails_as_its_options_say(curlew, top, tmp_path):
    first = curlew.start('lock', top, '--', 'sh', '-c', 'echo in; read line; echo out')
    assert first.stdout.readline() == b'in\n'
    assert curlew.run('lock', '-n', top, 'true').returncode == 1
    assert curlew.run('lock', '-n', '-E', 42, top, 'true').returncode == 42
    assert curlew.run('lock', '-w', '100ms', top, 'true').returncode == 1
    second = curlew.start('lock', top, 'echo', 'mine')
    wait_until(lambda: [state for _, state in holder(curlew, top)] == ['holds', 'waits'])
    assert f'pid {first.pid}' in holder(curlew, top)[0][0]
    assert [line.split('\t')[0] for line in curlew('who').splitlines()] == [top]
    assert first.communicate(b'\n')[0] == b'out\n'
    assert second.communicate()[0] == b'mine\n'


def test_semaphores_and_read_locks_admit_a_second_holder(curlew, top):
    for options in (['-N', 2], ['-s']):
        first = curlew.start('lock', *options, f'{top}{options[0]}', '--', 'sh', '-c', 'echo in; read line')
        assert first.stdout.readline() == b'in\n'
        assert curlew.run('lock', '-n', *options, f'{top}{options[0]}', 'true').returncode == 0
        first.communicate(b'\n')


@pytest.mark.deep
def test_commands_do_not_overlap_while_a_node_restarts(many, cluster, tmp_path):
    loop = f'for i in 1 2 3 4 5 6; do {many.start("--version").args[0]} lock /alone -- sh -c "{ALONE.format(tmp_path)}" || exit 9; done'
    workers = [many.start('lock', f'/own-{i}', '--', 'sh', '-c', loop) for i in range(4)]
    wait_until((tmp_path / 'runs').exists)
    cluster[0].terminate()
    cluster[0].start()
    for worker in workers:
        assert worker.communicate()[1] == b'' and worker.returncode == 0
    assert len((tmp_path / 'runs').read_text().splitlines()) == 24
    assert not (tmp_path / 'overlap').exists()


@pytest.mark.deep
def test_a_lost_lock_ends_the_command(curlew, top):
    process = curlew.start('lock', top, '--', 'sh', '-c', 'trap "" TERM; echo in; while :; do sleep 0.1; done')
    assert process.stdout.readline() == b'in\n'
    token = curlew('who', top).split('\t')[3]
    curlew('api', 'DELETE', f'/v1/locks{top}?token={token}')
    assert b'the lock is lost' in process.communicate()[1]
    assert process.returncode == 123


@pytest.mark.real_time
def test_a_lock_that_cannot_be_proven_ends_the_command_in_time(start, tmp_path):
    """The first guard has an eighth of the timeout, here a second, before the second guard prints another message."""
    node = start()
    curlew = Curlew(f'127.0.0.1:{node.port}', home=tmp_path)
    process = curlew.start('lock', '-t', '8s', '/a', '--', 'sh', '-c', 'trap "" TERM; echo in; while :; do sleep 0.1; done')
    assert process.stdout.readline() == b'in\n'
    node.process.send_signal(signal.SIGSTOP)
    try:
        assert b'can no longer be confirmed' in process.communicate()[1]
        assert process.returncode == 123
    finally:
        node.process.send_signal(signal.SIGCONT)


def test_a_delayed_duplicate_request_does_not_take_over_the_lock(daemon, relay, top, tmp_path):
    """A node that hung may read the request long after another node has answered the retry."""
    process = Curlew(relay.url, home=tmp_path).start('lock', top, '--', 'sh', '-c', 'echo in; read line; echo out')
    assert process.stdout.readline() == b'in\n'
    post = next(bytes(sent) for sent in relay.requests if sent.startswith(b'POST /v1/locks'))
    with Wire(daemon.port, post) as late:
        told = b''
        while b'"replaced"' not in told:
            piece = late.socket.recv(65536)
            assert piece, told
            told += piece
    assert process.communicate(b'\n') == (b'out\n', b'') and process.returncode == 0


@pytest.mark.parametrize('status', [408, 429])
def test_holder_keeps_the_lock_after_a_temporary_refusal(relay, top, tmp_path, status):
    process = Curlew(relay.url, home=tmp_path).start('lock', top, '--', 'sh', '-c', 'echo in; read line; echo out')
    assert process.stdout.readline() == b'in\n'
    relay.refuses, relay.refusal = b'POST /v1/locks', status
    relay.cut()
    wait_until(lambda: relay.refuses is None, what='a refusal')
    wait_until(lambda: sum(sent.startswith(b'POST /v1/locks') for sent in relay.requests) >= 2, what='another try')
    assert process.communicate(b'\n') == (b'out\n', b'') and process.returncode == 0


def test_a_proxy_outage_of_some_seconds_does_not_cost_the_lock(curlew, relay, top, tmp_path):
    through = Curlew(relay.url, home=tmp_path)
    process = through.start('lock', '-t', f'{leisure(10):.0f}s', top, '--', 'sh', '-c', 'echo in; read line; echo out')
    assert process.stdout.readline() == b'in\n'
    relay.down = True
    relay.cut()
    assert curlew.run('lock', '-w', '4s', top, 'true').returncode == 1  # longer than the usual grace period for a disconnected holder
    relay.down = False
    assert process.communicate(b'\n') == (b'out\n', b'') and process.returncode == 0


# Prints its pid and ignores SIGTERM.
STUBBORN = 'trap "" TERM; echo $$; exec >/dev/null 2>&1; while :; do sleep 0.1; done'


@pytest.mark.deep
def test_lock_of_a_killed_curlew_is_not_freed_before_the_command_ends(curlew, top):
    process = curlew.start('lock', '-t', '4s', top, '--', 'sh', '-c', 'trap "" TERM; echo $$; while :; do sleep 0.1; done')
    command = int(process.stdout.readline())
    process.kill()
    process.wait()
    tries = 0
    while not is_free(curlew, top):
        tries += 1
    assert tries > 0 and not runs(command)


@pytest.mark.deep
def test_killed_curlew_leaves_no_process_running(curlew, top):
    """This includes a process that has left the process group, and whose parent shell dies with curlew."""
    process = curlew.start('lock', top, '--', 'sh', '-c', f"timeout -k 1 600 sh -c '{STUBBORN}'; :")
    command = int(process.stdout.readline())
    process.kill()
    wait_until(lambda: not runs(command), what='the end of the command')
    process.communicate()


@pytest.mark.parametrize('runner', ['', 'timeout -k 1 60 '], ids=['of-the-group', 'in-another-group'])
def test_command_of_a_suspended_curlew_is_killed_in_time(curlew, top, runner):
    """This holds even if the whole process group of curlew is stopped, as by Ctrl-Z."""
    process = curlew.start('lock', '-t', '1s', top, '--', 'sh', '-c', f"{runner}sh -c '{STUBBORN}'; :", start_new_session=True)
    command = int(process.stdout.readline())
    os.killpg(process.pid, signal.SIGSTOP)
    wait_until(lambda: not runs(command), what='the end of the command')
    os.killpg(process.pid, signal.SIGCONT)
    # The message differs, depending on whether curlew has already seen the command end.
    assert b' confirm' in process.communicate()[1] and process.returncode == 123


def test_suspended_curlew_loses_its_lock(curlew, top):
    """The second guard (cli/jobs/guarded.c) resumes curlew after it has killed the command."""
    process = curlew.start('lock', '-t', '1s', top, '--', 'sh', '-c', 'echo in; exec sleep 600')
    assert process.stdout.readline() == b'in\n'
    process.send_signal(signal.SIGSTOP)
    wait_until(lambda: is_free(curlew, top))
    assert b' confirm' in process.communicate()[1] and process.returncode == 123


def test_the_command_dies_of_a_closed_pipe(curlew, top):
    ended = curlew.run('lock', top, '--', 'sh', '-c', 'yes | head -n 1')
    assert (ended.returncode, ended.stdout, ended.stderr) == (0, b'y\n', '')


def test_waiting_client_that_ignores_sighup_keeps_waiting(curlew, top):
    first = curlew.start('lock', top, '--', 'sh', '-c', 'echo in; read line')
    assert first.stdout.readline() == b'in\n'
    second = curlew.start('lock', top, 'echo', 'mine', preexec_fn=lambda: signal.signal(signal.SIGHUP, signal.SIG_IGN))
    wait_until(lambda: [state for _, state in holder(curlew, top)] == ['holds', 'waits'])
    second.send_signal(signal.SIGHUP)
    first.communicate(b'\n')
    assert second.communicate()[0] == b'mine\n'


@pytest.mark.deep
@pytest.mark.parametrize('runner', ['timeout -k 1 60', '{curlew} lock -t 2s {top}/inner'], ids=['timeout', 'another-lock'])
def test_process_in_another_process_group_ends_when_the_lock_is_lost(curlew, top, runner):
    runner = runner.format(curlew=program(), top=top)
    process = curlew.start('lock', top, '--', 'sh', '-c', f"{runner} sh -c '{STUBBORN}'; :")
    command = int(process.stdout.readline())
    token = curlew('who', top).split('\t')[3]
    curlew('api', 'DELETE', f'/v1/locks{top}?token={token}')
    assert process.wait() == 123 and not runs(command)
    assert b'the lock is lost' in process.communicate()[1]


def test_the_lock_is_held_until_all_descendants_have_ended(curlew, top):
    process = curlew.start('lock', top, '--', 'sh', '-c', '(trap "" TERM; echo in; read line; echo out) 2>/dev/null; :')
    assert process.stdout.readline() == b'in\n'
    process.terminate()
    assert b'still run under the lock' in process.stderr.readline()
    assert not is_free(curlew, top)
    assert process.communicate(b'\n') == (b'out\n', b'') and process.returncode == 128 + signal.SIGTERM
    assert is_free(curlew, top)


@pytest.mark.parametrize('number', [signal.SIGTERM, signal.SIGHUP])
def test_terminated_curlew_leaves_no_process_running(curlew, top, number):
    """This includes a process in another process group, which would otherwise continue without the lock."""
    process = curlew.start('lock', top, '--', 'sh', '-c', 'timeout 600 sh -c "echo \\$\\$; exec sleep 600"; :')
    job = int(process.stdout.readline())
    process.send_signal(number)
    assert process.wait(patience(20)) == 128 + number and not runs(job)
    assert is_free(curlew, top)
    process.communicate()


@needs('root')
def test_curlew_waits_for_a_process_that_it_may_not_signal(curlew, daemon, top, monkeypatch):
    """sudo(8) causes this: the shell around it dies immediately, but the privileged process keeps running."""
    with tempfile.TemporaryDirectory() as home:
        os.chmod(home, 0o755)
        rise = shutil.copy(shutil.which('setpriv'), home)
        os.chmod(rise, 0o4755)
        if subprocess.run([rise, '--reuid', '0', 'true'], user=65534, stderr=subprocess.DEVNULL, check=False).returncode != 0:
            pytest.skip(f'SETUID HAS NO EFFECT IN {home}: a command that cannot be ended was not tested')
        monkeypatch.setenv('CURLEW_COMMAND', shutil.copy(program(), home))
        process = Curlew(f'http://127.0.0.1:{daemon.port}', home=home).start(
            'lock', top, '--', 'sh', '-c', f'{rise} --reuid 0 sh -c "echo \\$\\$; exec sleep 600"; :', user=65534)
        job = int(process.stdout.readline())
        process.terminate()
        assert b'still run under the lock' in process.stderr.readline()
        assert not is_free(curlew, top)
        os.kill(job, signal.SIGKILL)
        assert process.wait(patience(20)) == 128 + signal.SIGTERM and is_free(curlew, top)
        process.communicate()


@pytest.mark.parametrize('number', [signal.SIGTERM, signal.SIGINT, signal.SIGHUP])
def test_waiting_client_leaves_the_queue_on_a_signal(curlew, top, number):
    """The next client then gets the lock as soon as it is free, without waiting for this one's session to expire."""
    first = curlew.start('lock', top, '--', 'sh', '-c', 'echo in; read line')
    assert first.stdout.readline() == b'in\n'
    second = curlew.start('lock', top, 'true')
    wait_until(lambda: len(holder(curlew, top)) == 2)
    second.send_signal(number)
    assert second.communicate() == (b'', b'') and second.returncode == -number
    assert [state for _, state in holder(curlew, top)] == ['holds']
    first.communicate(b'\n')


def test_waiting_client_leaves_the_queue_on_two_signals(curlew, top):
    """Closing a terminal window sends two signals, and so does timeout(1)."""
    first = curlew.start('lock', top, '--', 'sh', '-c', 'echo in; read line')
    assert first.stdout.readline() == b'in\n'
    second = curlew.start('lock', top, 'true')
    wait_until(lambda: len(holder(curlew, top)) == 2)
    second.send_signal(signal.SIGHUP)
    second.send_signal(signal.SIGTERM)
    second.communicate()
    assert [state for _, state in holder(curlew, top)] == ['holds']
    first.communicate(b'\n')


def test_waiting_client_ends_on_a_signal_even_if_the_node_hangs(start, tmp_path):
    """No node answers the request that removes the entry from the queue."""
    node = start()
    curlew = Curlew(f'127.0.0.1:{node.port}', home=tmp_path)
    first = curlew.start('lock', '/a', '--', 'sh', '-c', 'echo in; read line')
    assert first.stdout.readline() == b'in\n'
    second = curlew.start('lock', '/a', 'true')
    wait_until(lambda: len(holder(curlew, '/a')) == 2)
    node.process.send_signal(signal.SIGSTOP)
    try:
        second.terminate()
        assert second.wait(patience(20)) == -signal.SIGTERM
    finally:
        node.process.send_signal(signal.SIGCONT)
    second.communicate()
    first.communicate(b'\n')


def test_limited_wait_ends_even_if_the_node_hangs(start, tmp_path):
    node = start()
    curlew = Curlew(f'127.0.0.1:{node.port}', home=tmp_path)
    first = curlew.start('lock', '/a', '--', 'sh', '-c', 'echo in; read line')
    assert first.stdout.readline() == b'in\n'
    second = curlew.start('lock', '--wait', '1s', '-w', f'{leisure(5):.0f}s', '/a', 'true')
    wait_until(lambda: len(holder(curlew, '/a')) == 2)
    node.process.send_signal(signal.SIGSTOP)
    try:
        assert second.wait(patience(20)) == 125
    finally:
        node.process.send_signal(signal.SIGCONT)
    assert b'did not report in time' in second.communicate()[1]
    first.communicate(b'\n')


@pytest.mark.parametrize('refusal', [400, 403])
def test_limited_wait_ends_as_usual_if_a_proxy_refuses_the_removal(curlew, relay, top, tmp_path, refusal):
    first = curlew.start('lock', top, '--', 'sh', '-c', 'echo in; read line')
    assert first.stdout.readline() == b'in\n'
    relay.refuses, relay.refusal, relay.keeps_refusing = b'DELETE /v1/locks', refusal, True
    second = Curlew(relay.url, home=tmp_path).start('lock', '-w', '1s', top, 'true')
    assert second.wait(patience(20)) == 1
    second.communicate()
    first.communicate(b'\n')


def test_with_o_curlew_does_not_wait_for_background_processes(curlew, top):
    service = int(curlew('lock', '-o', top, '--', 'sh', '-c', 'sleep 60 >/dev/null 2>&1 & echo $!'))
    assert runs(service) and is_free(curlew, top)
    os.kill(service, signal.SIGKILL)


@pytest.mark.deep
def test_a_detached_process_does_not_keep_the_lock(curlew, relay, top, tmp_path):
    """The process outlives a lock entry that curlew could not delete."""
    relay.refuses, relay.refusal = b'DELETE /v1/locks', 403
    process = Curlew(relay.url, home=tmp_path).start(
        'lock', '-t', '4s', top, '--', 'sh', '-c', 'setsid sleep 600 >/dev/null 2>&1 & echo $!; read line')
    service = int(process.stdout.readline())
    wait_until(lambda: os.getsid(service) == service)
    assert b'expires after its timeout' in process.communicate(b'\n')[1] and process.returncode == 0
    wait_until(lambda: is_free(curlew, top))
    os.kill(service, signal.SIGKILL)


def test_status_of_the_command_is_returned_if_the_caller_ignores_sigchld(curlew, top):
    process = curlew.start('lock', top, '--', 'sh', '-c', 'exit 7', preexec_fn=lambda: signal.signal(signal.SIGCHLD, signal.SIG_IGN))
    assert process.wait(patience(20)) == 7
    process.communicate()


def test_signals_are_passed_on(curlew, top):
    process = curlew.start('lock', top, '--', 'sh', '-c', 'trap "echo got; exit 5" USR1; echo in; while :; do sleep 0.1; done')
    assert process.stdout.readline() == b'in\n'
    process.send_signal(signal.SIGUSR1)
    assert process.communicate()[0] == b'got\n' and process.returncode == 5
    assert is_free(curlew, top)


def test_locks_of_two_clusters_can_be_nested(curlew, start, top, tmp_path):
    other = Curlew(f'127.0.0.1:{start().port}', home=tmp_path)
    inner = f'CURLEW_URL={other.environ["CURLEW_URL"]} {program()} lock /inner -- {program()} put /a 1'
    curlew('lock', top, '--', 'sh', '-c', inner)
    assert other('get', '/a') == '1'


def test_writes_are_fenced_after_the_lock_has_ended(curlew, top, tmp_path):
    """The test makes the late write itself, because a command is killed two seconds after its lock is lost."""
    script = f'{program()} put {top}/a 1; echo $CURLEW_LOCK $CURLEW_FENCE'
    late = Curlew(curlew.environ['CURLEW_URL'], home=tmp_path)
    late.environ['CURLEW_LOCK'], late.environ['CURLEW_FENCE'] = curlew('lock', f'{top}/lock', '--', 'sh', '-c', script).split()
    ended = late.run('put', f'{top}/a', 2)
    assert ended.returncode == 2 and 'token is in $CURLEW_FENCE' in ended.stderr
    assert curlew('get', f'{top}/a') == '1'
    assert curlew('lock', '-o', f'{top}/lock', '--', 'sh', '-c', 'echo "$CURLEW_LOCK$CURLEW_FENCE"') == '\n'


def test_elect_queues_again_after_losing_the_lock(curlew, top):
    process = curlew.start('elect', '-t', '10s', top, '--', 'sh', '-c', 'echo "$CURLEW_FENCE"; exec sleep 60')
    first = int(process.stdout.readline())
    curlew('api', 'DELETE', f'/v1/locks{top}?token={first}')
    assert int(process.stdout.readline()) > first
    process.terminate()
    process.communicate()
    assert process.returncode == 128 + signal.SIGTERM


def test_elect_queues_again_even_after_leading_longer_than_its_wait(curlew, top):
    """The time limit for waiting starts again."""
    answer_s = leisure(5)
    process = curlew.start('elect', '--wait', f'{answer_s:.0f}s', '-w', '100ms', top, '--', 'sh', '-c', 'echo "$CURLEW_FENCE"; exec sleep 60')
    first = int(process.stdout.readline())
    time.sleep(answer_s + 1)
    curlew('api', 'DELETE', f'/v1/locks{top}?token={first}')
    assert int(process.stdout.readline()) > first
    process.terminate()
    process.communicate()


@pytest.mark.deep
def test_terminated_elect_does_not_queue_again(curlew, top):
    """This holds even if it loses the lock while its command is ending."""
    process = curlew.start('elect', top, '--', 'sh', '-c', 'trap "echo ending; sleep 600; exit" TERM; echo "$CURLEW_FENCE"; while :; do sleep 0.1; done')
    token = int(process.stdout.readline())
    process.terminate()
    assert process.stdout.readline() == b'ending\n'
    curlew('api', 'DELETE', f'/v1/locks{top}?token={token}')
    try:
        assert process.wait(patience(20)) == 123
    finally:
        process.kill()
    process.communicate()


def test_waiting_at_a_terminal_prints_a_notice(curlew, top):
    first = curlew.start('lock', top, '--', 'sh', '-c', 'echo in; read line')
    assert first.stdout.readline() == b'in\n'
    status, shown = at_terminal(curlew.environ, 'lock', '-w', '1s', top, 'true')
    assert status == 1 and shown == f'curlew: waiting for {top}; `curlew who {top}` shows who holds it\n'
    first.communicate(b'\n')
    assert at_terminal(curlew.environ, 'who', top) == (1, f'curlew: no client holds {top}\n')


def test_the_command_has_the_terminal(curlew, top):
    status, shown = at_terminal(curlew.environ, 'lock', top, '--', 'sh', '-c', 'printf "name? "; read name; echo "hello $name"',
                                answers=[('name? ', 'ann\n')])
    assert status == 0 and 'hello ann' in shown
