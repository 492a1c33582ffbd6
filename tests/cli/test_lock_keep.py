# SPDX-License-Identifier: Apache-2.0
"""curlew lock --keep: a job that several machines start runs once."""
import signal
import threading
import time

import pytest

from harness.command import Curlew, command as program
from harness.pace import leisure, patience
from harness.processes import runs
from harness.wait import wait_until
from .entries import holder, is_free
from .relay import Relay
from .terminal import at_terminal
from .trouble import closed_fixture, site_fixture  # noqa: F401

WAITS = ['sh', '-c', 'echo in; read line']
WARNING = 'the job did not run, but'


@pytest.fixture
def relay(daemon):
    made = Relay(daemon.port)
    yield made
    made.close()


def count(relay, method):
    return sum(sent.count(f'{method} /v1/locks'.encode()) for sent in relay.requests)


def ms(seconds):
    return f'{seconds * 1000:.0f}ms'


def test_a_short_job_runs_on_one_of_ten_machines(curlew, top):
    line = ['lock', '--keep', '50m', top, '--', 'echo', 'ran']
    machines = [curlew.start(*line) for _ in range(9)]
    ends = sorted((*machine.communicate(), machine.returncode) for machine in machines)
    assert ends == [(b'', b'', 1)] * 8 + [(b'ran\n', b'', 0)]
    late = curlew.run('lock', '-E', 0, *line[1:])
    assert (late.returncode, late.stdout, late.stderr) == (0, b'', '')
    winner, = (machine.pid for machine in machines if machine.returncode == 0)
    (who, state), = holder(curlew, top)
    assert f'pid {winner}' in who and state == 'holds'


@pytest.mark.parametrize('command, status', [(['false'], 1), (['/no/such/program'], 127)])
def test_a_job_that_fails_keeps_the_lock(curlew, top, command, status):
    assert curlew.run('lock', '--keep', '50m', '-E', 9, top, *command).returncode == status
    assert not is_free(curlew, top)


def test_a_semaphore_allows_one_run_per_slot(curlew, top):
    assert [curlew.run('lock', '--keep', '50m', '-N', 2, top, 'true').returncode for _ in range(3)] == [0, 0, 1]


def test_a_short_job_does_not_renew_or_release_the_lock(relay, top, tmp_path):
    process = Curlew(relay.url, home=tmp_path).start('lock', '--keep', '50m', '-t', ms(leisure(2)), top, '--', *WAITS)
    assert process.stdout.readline() == b'in\n'
    wait_until(lambda: count(relay, 'GET') >= 5, what='several proofs')
    assert process.communicate(b'\n') == (b'', b'') and process.returncode == 0
    assert count(relay, 'PUT') == count(relay, 'DELETE') == 0


def test_a_job_that_ends_just_after_a_renewal_frees_the_lock_on_time(curlew, relay, top, tmp_path):
    keep_s, began = leisure(4), time.monotonic()
    process = Curlew(relay.url, home=tmp_path).start('lock', '--keep', ms(keep_s), top, '--', *WAITS)
    assert process.stdout.readline() == b'in\n'
    wait_until(lambda: count(relay, 'PUT') > 0, what='a renewal')
    assert process.communicate(b'\n') == (b'', b'') and process.returncode == 0
    assert time.monotonic() - began >= keep_s
    assert count(relay, 'DELETE') == 1 and holder(curlew, top) == []


def test_a_longer_job_holds_the_lock_until_it_ends(curlew, top):
    keep_s = max(6, leisure(3))  # a renewal is written to the disk, and may take a fifth of this
    process = curlew.start('lock', '--keep', ms(keep_s), top, '--', *WAITS)
    assert process.stdout.readline() == b'in\n'
    assert curlew.run('lock', '-w', ms(1.5 * keep_s + 2), top, 'true').returncode == 1  # longer than the first renewal lasts
    assert process.communicate(b'\n') == (b'', b'') and process.returncode == 0
    assert is_free(curlew, top)


def test_a_removed_lock_ends_the_job_before_the_next_proof(curlew, top):
    script = f'{program()} put {top}-result 1; echo $CURLEW_FENCE; exec sleep 600'
    process = curlew.start('lock', '--keep', '50h', '-t', '10h', top, '--', 'sh', '-c', script)
    curlew('api', 'DELETE', f'/v1/locks{top}?token={int(process.stdout.readline())}')
    assert b'the lock is lost' in process.communicate(timeout=patience(20))[1] and process.returncode == 123
    assert curlew('get', f'{top}-result') == '1'


def test_a_lock_that_cannot_be_confirmed_ends_the_job(relay, top, tmp_path):
    process = Curlew(relay.url, home=tmp_path).start('lock', '--keep', '50m', '-t', ms(leisure(2)), top, '--', *WAITS)
    assert process.stdout.readline() == b'in\n'
    relay.down = True
    relay.cut()
    assert process.wait(patience(20)) == 123
    process.communicate()


def test_a_lost_reply_does_not_lose_the_run(relay, top, tmp_path):
    relay.before[b'POST /v1/locks'] = lambda: setattr(relay, 'cuts_after', 0)
    assert Curlew(relay.url, home=tmp_path)('lock', '--keep', '50m', top, 'echo', 'ran') == 'ran\n'
    assert count(relay, 'POST') == 2


@pytest.mark.parametrize('number', [signal.SIGTERM, signal.SIGKILL])
def test_a_signal_ends_the_job_and_keeps_the_lock(curlew, top, number):
    process = curlew.start('lock', '--keep', '50m', top, '--', 'sh', '-c', 'echo $$; exec sleep 600')
    job = int(process.stdout.readline())
    process.send_signal(number)
    process.communicate()
    wait_until(lambda: not runs(job))
    assert not is_free(curlew, top)


@pytest.mark.parametrize('words', [
    'lock --keep 0', 'lock --keep 999ms', 'lock --keep 366d', 'lock --keep 50m -w 1s', 'lock --keep 50m -s',
    'lock --keep 50m -t 26m', 'lock --keep 50m -t 0', 'lock --keep 50m --wait 26m', 'elect --keep 50m',
    'lock --keep 365d -t 25h', 'lock --keep 50m --'])
def test_invalid_keep_options_are_refused(curlew, top, words):
    ended = curlew.run(*words.split(), top, '--', 'echo', 'ran')
    assert (ended.returncode, ended.stdout) == (64, b'') and ended.stderr != ''
    assert holder(curlew, top) == []


@pytest.mark.parametrize('keep', ['14d', '365d', '1000000001ms'])
def test_keep_accepts_up_to_a_year(curlew, top, keep):
    assert curlew('lock', '--keep', keep, top, '--', 'echo', 'ran') == 'ran\n'
    assert not is_free(curlew, top)


def test_a_skipped_job_names_the_holder_at_a_terminal(curlew, top):
    curlew('lock', '--keep', '50m', top, 'true')
    (who, _), = holder(curlew, top)
    assert at_terminal(curlew.environ, 'lock', '--keep', '50m', top, 'true') == (1, f'curlew: the job is skipped: {who} has taken {top}\n')


def test_a_reply_after_the_end_of_wait_still_runs_the_job(relay, top, tmp_path):
    relay.before[b'POST /v1/locks'] = lambda: setattr(relay, 'before_answer', lambda: time.sleep(0.8))
    ended = Curlew(relay.url, home=tmp_path).run('lock', '--keep', '50m', '--wait', '200ms', top, 'echo', 'ran')
    assert ended.stdout == b'ran\n' or (leisure(1) > 1 and WARNING in ended.stderr)  # a slow machine can miss the reply


@pytest.mark.parametrize('late, taken', [(b'GET /v1/cluster', False), (b'POST /v1/locks', True)], ids=['start', 'request'])
def test_a_slow_machine_does_not_run_the_job_again(relay, top, tmp_path, late, taken):
    relay.before[late] = lambda: time.sleep(1.3)
    ended = Curlew(relay.url, home=tmp_path).run('lock', '--keep', '1s', top, 'echo', 'ran')
    assert (ended.returncode, ended.stdout) == (125, b'') and ended.stderr != ''
    assert (WARNING in ended.stderr) == (count(relay, 'POST') > 0) <= taken


def test_a_signal_during_the_request_warns_that_the_lock_may_be_taken(relay, top, tmp_path):
    asked, ended = threading.Event(), threading.Event()
    relay.before[b'POST /v1/locks'] = lambda: (asked.set(), ended.wait(patience(20)))
    process = Curlew(relay.url, home=tmp_path).start('lock', '--keep', '50m', top, 'echo', 'ran')
    assert asked.wait(patience(20))
    process.terminate()
    out, err = process.communicate()
    ended.set()
    assert out == b'' and WARNING in err.decode()


def test_a_request_with_an_unknown_outcome_is_not_repeated_as_another_user(site, top):
    def lose_answer():
        site.relay.cuts_after = 0
        site.relay.before_answer = site.replace_user

    site.relay.before[b'POST /v1/locks'] = lose_answer
    ended = site.curlew.run('lock', '--keep', '50m', '--wait', ms(leisure(2)), top, 'echo', 'ran')
    assert (ended.returncode, ended.stdout) == (125, b'') and WARNING in ended.stderr


def test_a_refusal_does_not_warn_that_the_lock_may_be_taken(site, top):
    site.root('user', 'web', '/=read')
    ended = site.curlew.run('lock', '--keep', '50m', top, 'true')
    assert ended.returncode == 125 and WARNING not in ended.stderr
