# SPDX-License-Identifier: Apache-2.0
"""curlew join: membership in a group for as long as a command runs."""
import signal
import socket
import subprocess

import pytest

from harness.certificates import make_authority, make_certificate
from harness.command import Curlew, command as program, root_token
from harness.needs import need_prefix, needs
from harness.node import binary
from harness.pace import leisure, patience
from harness.processes import runs
from harness.wait import wait_until
from .entries import WAITS, members
from .terminal import at_terminal
from .trouble import closed_fixture, node_fixture, site_fixture  # noqa: F401

PATIENT = ['--wait', '60s']  # start the command only after the node has answered


def test_membership_lasts_while_the_command_runs(curlew, top):
    process = curlew.start('join', *PATIENT, top, '10.0.0.7:80', '--', *WAITS)
    assert process.stdout.readline() == b'in\n'
    assert list(members(curlew, top).values()) == ['10.0.0.7:80']
    assert process.communicate(b'\n') == (b'', b'') and process.returncode == 7
    wait_until(lambda: not members(curlew, top))


def test_a_missing_program_gives_status_127(curlew, top):
    ended = curlew.run('join', top, 'a', '--', '/no/such/program')
    assert ended.returncode == 127 and 'No such file' in ended.stderr


@pytest.mark.parametrize('number', [signal.SIGTERM, signal.SIGINT, signal.SIGKILL])
def test_without_a_command_membership_lasts_until_a_signal(curlew, top, number):
    process = curlew.start('join', '-t', '1h', top, 'a')
    wait_until(lambda: members(curlew, top))
    process.send_signal(number)
    assert process.communicate() == (b'', b'') and process.returncode == -number
    wait_until(lambda: not members(curlew, top))


def test_a_killed_join_leaves_the_group_and_ends_the_command(curlew, top):
    process = curlew.start('join', *PATIENT, '-t', '1h', top, 'a', '--', 'sh', '-c', 'sleep 600 & echo $$ $!; wait')
    shell, child = map(int, process.stdout.readline().split())
    process.kill()
    wait_until(lambda: not members(curlew, top) and not runs(shell))
    subprocess.run(['sh', '-c', f'kill {child}'], check=True)
    process.communicate()


def test_signals_are_passed_on_and_sigterm_leaves_first(curlew, top):
    script = 'trap "echo reload" HUP; trap "echo ending; read line; exit 5" TERM; echo in; while :; do sleep 0.1; done'
    process = curlew.start('join', *PATIENT, top, 'a', '--', 'sh', '-c', script)
    assert process.stdout.readline() == b'in\n'
    process.send_signal(signal.SIGHUP)
    assert process.stdout.readline() == b'reload\n' and members(curlew, top)
    process.terminate()
    assert process.stdout.readline() == b'ending\n'
    wait_until(lambda: not members(curlew, top))
    assert process.communicate(b'\n') == (b'', b'') and process.returncode == 5


def test_the_command_has_the_terminal_and_gets_ctrl_c(curlew, top):
    script = 'trap "exit 6" INT; printf "name? "; read name; echo "hello $name"; while :; do sleep 0.1; done'
    status, shown = at_terminal(curlew.environ, 'join', top, 'a', '--', 'sh', '-c', script,
                                answers=[('name? ', 'ann\n'), ('hello ann', '\x03')])
    assert status == 6, shown


@pytest.mark.parametrize('command', [[], ['--', 'sh', '-c', '(true &); exec sleep 600']], ids=['alone', 'command'])
def test_as_process_1_join_reaps_orphans_and_ends_on_sigterm(curlew, top, command):
    unshare = ['unshare', '--pid', '--fork', '--kill-child']
    need_prefix(*unshare)

    def children(pid):
        with open(f'/proc/{pid}/task/{pid}/children', encoding='ascii') as listed:
            return listed.read().split()

    def only_sleeps(pids):
        with open(f'/proc/{pids[0]}/comm', encoding='ascii') as name:
            return len(pids) == 1 and name.read() == 'sleep\n'

    with subprocess.Popen([*unshare, program(), 'join', top, 'a', *command], env=curlew.environ) as process:
        try:
            wait_until(lambda: members(curlew, top))
            first, = children(process.pid)
            wait_until(lambda: not command or (children(first) and only_sleeps(children(first))), what='no zombie')
            subprocess.run(['sh', '-c', f'kill {first}'], check=True)
            assert process.wait(patience(20)) == 128 + signal.SIGTERM
        finally:
            process.kill()
    wait_until(lambda: not members(curlew, top))


def test_a_removed_member_joins_again(curlew, top):
    process = curlew.start('join', *PATIENT, top, 'a', '--', *WAITS)
    assert process.stdout.readline() == b'in\n'
    first, = members(curlew, top)
    curlew('api', 'DELETE', f'/v1/groups{top}?token={first}')
    assert list(wait_until(lambda: members(curlew, top)).values()) == ['a']
    assert b'joining again' in process.communicate(b'\n')[1] and process.returncode == 7


def test_the_command_runs_before_the_service_and_through_its_restart_and_restore(node, tmp_path):
    curlew = Curlew(node.listen, home=tmp_path)
    timeout_s = leisure(3)
    process = curlew.start('join', '--wait', '200ms', '-t', f'{timeout_s * 1000:.0f}ms', '/web', 'a', '--', *WAITS)
    assert process.stdout.readline() == b'in\n'
    assert any(b'does not answer' in line for line in process.stderr)
    node.start()
    before = wait_until(lambda: members(curlew, '/web'))
    node.kill()
    node.start()
    # The poll returns an empty reply only if the list of members does not change while it waits.
    assert curlew('api', f'/v1/groups/web?wait={timeout_s * 1500:.0f}ms&since={max(before)}') == ''
    assert members(curlew, '/web') == before
    curlew('backup', tmp_path / 'backup')
    node.terminate()
    node.directory = tmp_path / 'restored'
    subprocess.run([binary(), 'restore', tmp_path / 'backup', '--data-dir', node.directory], capture_output=True, check=True)
    node.start()
    wait_until(lambda: (now := members(curlew, '/web')) != before and list(now.values()) == ['a'])
    process.communicate(b'\n')
    assert process.returncode == 7


def test_a_member_keeps_its_entry_when_its_node_hangs(cluster, top, tmp_path):
    urls = [f'{node.host}:{node.port}' for node in cluster]
    others, timeout_s = Curlew(*urls[1:], home=tmp_path), leisure(6)
    process = Curlew(*urls, home=tmp_path).start('join', *PATIENT, '-t', f'{timeout_s:.0f}s', top, 'a', '--', *WAITS)
    assert process.stdout.readline() == b'in\n'
    before = members(others, top)
    cluster[0].process.send_signal(signal.SIGSTOP)
    try:
        assert others('api', f'/v1/groups{top}?wait={timeout_s + 2:.0f}s&since={max(before)}', '--wait', '60s') == ''
    finally:
        cluster[0].process.send_signal(signal.SIGCONT)
    assert members(others, top) == before
    assert process.communicate(b'\n') == (b'', b'') and process.returncode == 7


def test_a_suspended_join_stays_a_member(curlew, top):
    timeout_s = leisure(1)
    process = curlew.start('join', *PATIENT, '-t', f'{timeout_s * 1000:.0f}ms', top, 'a', '--', *WAITS)
    assert process.stdout.readline() == b'in\n'
    token, = members(curlew, top)
    process.send_signal(signal.SIGSTOP)
    changed = curlew('api', f'/v1/groups{top}?wait={timeout_s * 2000:.0f}ms&since={token}')
    process.send_signal(signal.SIGCONT)
    assert (changed, process.communicate(b'\n')) == ('', (b'', b''))


@pytest.mark.deep
def test_a_member_whose_key_is_unknown_is_listed_once(site, top):
    """Keys belong to a user, so this reconnect makes a second entry."""
    process = site.curlew.start('join', *PATIENT, '-t', '1h', top, 'a', '--', *WAITS)
    assert process.stdout.readline() == b'in\n'
    first, = members(site.root, top)
    site.replace_user()
    wait_until(lambda: first not in members(site.root, top), what='the removal of the first entry')
    assert list(members(site.root, top).values()) == ['a']
    process.kill()
    assert process.communicate() == (b'', b'')
    wait_until(lambda: not members(site.root, top))


def test_a_line_end_is_no_part_of_the_value(curlew, top):
    assert curlew('join', *PATIENT, top, 'a:1\r\n', '--', curlew.program, 'api', f'/v1/groups{top}?raw') == 'a:1\n'


@pytest.mark.deep
def test_wait_ends_a_join_whose_node_never_answers(tmp_path):
    with socket.create_server(('127.0.0.1', 0)) as server:
        ended = Curlew(f'127.0.0.1:{server.getsockname()[1]}', home=tmp_path).run('join', '--wait', '100ms', '/web', 'a')
    assert ended.returncode == 75 and 'no answer within' in ended.stderr


def test_a_hanging_node_delays_neither_the_start_nor_sigterm(start, tmp_path):
    node = start()
    node.process.send_signal(signal.SIGSTOP)
    try:
        process = Curlew(f'127.0.0.1:{node.port}', home=tmp_path).start('join', '/web', 'a', '--', 'sh', '-c', 'echo in; exec sleep 600')
        assert process.stdout.readline() == b'in\n'
        process.terminate()
        assert process.wait(patience(5)) == 128 + signal.SIGTERM
    finally:
        node.process.send_signal(signal.SIGCONT)
    process.communicate()


def test_without_a_command_wait_limits_the_time_to_join(node, tmp_path):
    assert Curlew(node.listen, home=tmp_path).run('join', '--wait', '100ms', '/web', 'a').returncode == 69


def test_a_refusal_at_the_start_runs_no_command(start, tmp_path):
    node = start('--access', 'closed')
    curlew = Curlew(f'127.0.0.1:{node.port}', home=tmp_path)
    line = ['join', *PATIENT, '/web', 'a', '--', 'echo', 'ran']
    without_token = curlew.run(*line)
    token = tmp_path / 'token'
    token.write_text(root_token(node))
    curlew.environ['CURLEW_TOKEN_FILE'] = str(token)
    token.write_text(curlew('user', 'web', '/web=read'))
    for ended in (without_token, curlew.run(*line)):
        assert (ended.returncode, ended.stdout) == (77, b'')


@pytest.mark.parametrize('words', [
    ['/web'], ['/web', ''], ['/web', 'a\nb'], ['/web', 'a' * 4097], ['/', 'a'], ['/a/../b', 'a'], ['-t', '1ms', '/web', 'a'],
    ['/web', 'a', 'b']], ids=range(8))
def test_bad_arguments_run_no_command(curlew, words):
    ended = curlew.run('join', *PATIENT, *words, '--', 'echo', 'ran')
    assert (ended.returncode, ended.stdout) == (64, b'') and ended.stderr != ''


def test_a_command_without_dashes_gets_a_hint(curlew):
    ended = curlew.run('join', '/web', 'a', 'sleep', 1)
    assert ended.returncode == 64 and '`--` is missing' in ended.stderr


@pytest.mark.deep
@pytest.mark.parametrize('cause', ['token', 'outage'])
def test_a_start_without_membership_is_reported(site, top, cause):
    site.file.write_text('wrong\n')
    site.relay.down = cause == 'outage'
    ended = site.curlew.run('join', top, 'a', '--', 'echo', 'ran')
    assert (ended.returncode, ended.stdout) == (0, b'ran\n') and f'not a member of {top} yet' in ended.stderr


def test_a_malformed_url_runs_no_command(tmp_path):
    ended = Curlew('http://127.0.0.1:port', home=tmp_path).run('join', '/web', 'a', '--', 'echo', 'ran')
    assert (ended.returncode, ended.stdout) == (69, b'')


@needs('certtool')
def test_an_unknown_certificate_runs_no_command(start, tmp_path):
    files = tmp_path / 'tls'
    make_authority(files)
    make_certificate(files, '127.0.0.1')
    node = start('--tls-certificate', files / 'node.pem', '--tls-key', files / 'node.key')
    ended = Curlew(f'https://127.0.0.1:{node.port}', home=tmp_path).run('join', *PATIENT, '/web', 'a', '--', 'echo', 'ran')
    assert (ended.returncode, ended.stdout) == (69, b'')


@pytest.mark.parametrize('words', [('PUT', 'late'), ('DELETE',)])
def test_a_former_holder_cannot_change_a_member(curlew, top, words):
    member = curlew('api', 'POST', f'/v1/groups{top}/web?ttl=1h', 'current').strip()
    variables = curlew('lock', f'{top}/lock', '--', 'printenv', 'CURLEW_LOCK', 'CURLEW_FENCE').split()
    curlew.environ.update(zip(('CURLEW_LOCK', 'CURLEW_FENCE'), variables))
    assert curlew.run('api', words[0], f'/v1/groups{top}/web?token={member}', *words[1:]).returncode == 2
    assert curlew('api', f'/v1/groups{top}/web?raw') == 'current\n'


@pytest.mark.deep
def test_a_member_leaves_under_a_lock(curlew, top):
    curlew('lock', f'{top}/lock', '--', curlew.program, 'join', '--wait', '30s', f'{top}/web', 'a:1', '--', curlew.program, 'who', f'{top}/web')
    wait_until(lambda: curlew.run('who', f'{top}/web').returncode == 1, what='an empty group')
