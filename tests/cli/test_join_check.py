# SPDX-License-Identifier: Apache-2.0
"""curlew join --check: membership only while a check passes."""
import os
import pathlib
import signal

import pytest

from harness.pace import leisure, patience
from harness.wait import wait_until
from .entries import WAITS, members
from .terminal import at_terminal
from .trouble import closed_fixture, site_fixture  # noqa: F401

QUICK = ['--check-every', '100ms']
HANGS = 'sleep 600 & echo $$ $! >pids.new; mv pids.new pids; wait'


class Checked:
    """Runs `curlew join` with a check that waits for its script. So a test decides what each run does, and when."""

    def __init__(self, home):
        self.home, self.processes = home, []

    def join(self, curlew, *words):
        check = 'until [ -e script ]; do sleep 0.01; done; mv script taken; . ./taken'
        self.processes.append(curlew.start('join', '--check', check, *QUICK, '--check-timeout', '1h', *words, cwd=self.home))
        return self.processes[-1]

    def run(self, script):
        """Returns when a run has begun with this script. The previous run has then been handled."""
        (self.home / 'script.new').write_text(script)
        (self.home / 'script.new').rename(self.home / 'script')
        wait_until(lambda: not (self.home / 'script').exists(), what='the next check')

    def hanging(self):
        """Returns the directories in /proc of the two processes of HANGS."""
        wait_until((self.home / 'pids').exists)
        return [pathlib.Path('/proc', pid) for pid in (self.home / 'pids').read_text().split()]


@pytest.fixture(name='checked')
def checked_fixture(tmp_path):
    made = Checked(tmp_path)
    yield made
    for process in made.processes:
        if process.returncode is None:
            process.kill()
            process.communicate()


def said(process):
    return process.stderr.readline().decode().removeprefix('curlew: ').rstrip('\n')


def are_gone(processes):
    """Zombies do not count as gone."""
    return not any(each.exists() for each in processes)


@pytest.mark.deep
def test_membership_follows_the_check_and_each_change_is_reported_once(curlew, top, checked):
    process = checked.join(curlew, top, 'a', '--', *WAITS)
    assert process.stdout.readline() == b'in\n'
    for script in ('exit 3', 'exit 4'):
        checked.run(script)
    assert said(process) == f'the check fails (status 3); not joining {top} until it passes'
    assert curlew.run('ls', top).returncode == 1  # there has never been a member
    for failure, reason in [('seq 100000; printf "no \\033db\\n\\n" >&2; exit 1', 'status 1: no \\x1bdb'), ('kill $$', 'signal 15')]:
        checked.run('echo well')
        first = wait_until(lambda: members(curlew, top))
        checked.run('true')
        checked.run(failure)
        assert said(process) == f'the check passes; joining {top}' and list(first.values()) == ['a']
        assert said(process) == f'the check fails ({reason}); leaving {top} until it passes'
        wait_until(lambda: not members(curlew, top))
    assert process.communicate(b'\n') == (b'', b'') and process.returncode == 7


def test_a_hanging_check_is_killed_with_its_children_and_fails(curlew, top, checked):
    check = f'if [ -e hang ]; then {HANGS}; fi'
    process = curlew.start('join', '--check', check, *QUICK, '--check-timeout', f'{leisure(300):.0f}ms', top, 'a', cwd=checked.home)
    checked.processes.append(process)
    wait_until(lambda: members(curlew, top))
    (checked.home / 'hang').touch()
    hanging = checked.hanging()
    wait_until(lambda: not members(curlew, top) and are_gone(hanging))
    (checked.home / 'hang').unlink()
    wait_until(lambda: members(curlew, top))
    process.terminate()
    assert b'the check fails (no result within 0.' in process.communicate()[1] and process.returncode == -signal.SIGTERM


def test_a_check_that_passes_leaves_no_process(curlew, top, checked):
    checked.join(curlew, top, 'a')
    checked.run(HANGS.replace('wait', 'true'))
    wait_until(lambda: members(curlew, top))
    assert are_gone(checked.hanging())


@pytest.mark.parametrize('end', ['command', signal.SIGTERM, signal.SIGKILL])
def test_a_running_check_has_no_connection_and_ends_with_join(curlew, top, checked, end):
    process = checked.join(curlew, '-t', '1h', top, 'a', '--', *WAITS)
    checked.run('true')
    wait_until(lambda: members(curlew, top))
    checked.run(HANGS)
    hanging = checked.hanging()
    wait_until(lambda: sorted(os.listdir(hanging[1] / 'fd')) == ['0', '1', '2'], what='a check without other files')
    if end != 'command':
        process.send_signal(end)
        process.wait(patience(20))
    process.communicate(b'\n')
    assert process.returncode == {'command': 7, signal.SIGTERM: 128 + signal.SIGTERM, signal.SIGKILL: -signal.SIGKILL}[end]
    wait_until(lambda: not members(curlew, top) and are_gone(hanging))


def test_no_check_runs_after_sigterm(curlew, top, checked):
    script = 'trap "echo ending; read line; exit 5" TERM; echo in; while :; do sleep 0.02; done'
    process = checked.join(curlew, top, 'a', '--', 'sh', '-c', script)
    assert process.stdout.readline() == b'in\n'
    checked.run('true')
    token, = wait_until(lambda: members(curlew, top))
    process.terminate()
    assert process.stdout.readline() == b'ending\n'
    wait_until(lambda: not members(curlew, top))
    (checked.home / 'script').write_text('true')
    curlew('api', f'/v1/groups{top}/other?wait=300ms&since={token}')  # time for three checks
    assert (checked.home / 'script').exists() and not members(curlew, top)
    process.communicate(b'\n')
    assert process.returncode == 5


def test_a_slow_check_does_not_delay_the_entry(curlew, top, checked):
    checked.join(curlew, top, 'a')
    checked.run('true')
    first, = wait_until(lambda: members(curlew, top))
    checked.run(HANGS)
    curlew('api', 'DELETE', f'/v1/groups{top}?token={first}')
    wait_until(lambda: members(curlew, top))
    assert not are_gone(checked.hanging())


@pytest.mark.deep
def test_checks_go_on_during_an_outage(site, top, checked):
    process = checked.join(site.curlew, '-t', '1h', top, 'a', '--', *WAITS)
    checked.run('true')
    first, = wait_until(lambda: members(site.root, top))
    site.relay.down = True
    site.relay.cut()
    for script in ('false', 'true', 'false', 'true', 'true'):
        checked.run(script)
    site.relay.down = False
    wait_until(lambda: (now := members(site.root, top)) and first not in now and list(now.values()) == ['a'])
    process.communicate(b'\n')
    assert process.returncode == 7


def test_a_refusal_ends_join_only_if_it_has_no_command(site, top, checked):
    del site.curlew.environ['CURLEW_TOKEN_FILE']
    assert site.curlew.run('join', '--check', 'true', top, 'a').returncode == 77
    process = checked.join(site.curlew, top, 'a', '--', *WAITS)
    checked.run('true')
    assert any(b'CURLEW_TOKEN_FILE' in line for line in process.stderr)
    process.communicate(b'\n')
    assert process.returncode == 7


def test_the_terminal_belongs_to_the_command(curlew, top):
    script = 'trap "exit 6" INT; read name; echo "hello $name"; while :; do sleep 0.02; done'
    status, shown = at_terminal(curlew.environ, 'join', '--check', '! read line && ! true </dev/tty', top, 'a', '--', 'sh', '-c', script,
                                answers=[('the check passes', 'ann\n'), ('hello ann', '\x03')])
    assert status == 6, shown


@pytest.mark.parametrize('words, text', [
    (['--check', ' ', '/web'], 'is a variable not set?'), (['--check-every', '1s', '/web'], 'need --check'),
    (['--check-timeout', '1s', '/web'], 'need --check'), (['--check', 'true', '--check-every', '0', '/web'], 'from 100ms to 24h'),
    (['--check', 'true', '--check-timeout', '2d', '/web'], 'from 100ms to 24h'), (['--check', 'true', '/a/../b'], 'valid path')], ids=range(6))
def test_bad_arguments_run_no_command(curlew, words, text):
    ended = curlew.run('join', *words, 'a', '--', 'echo', 'ran')
    assert (ended.returncode, ended.stdout) == (64, b'') and text in ended.stderr
