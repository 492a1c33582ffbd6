# SPDX-License-Identifier: Apache-2.0
"""curlew lock at a terminal with job control: it behaves as users of flock(1) and their shell expect, and keeps the
lock throughout."""
import os
import re
import signal

import pytest

from harness.wait import wait_until
from .entries import holder, is_free
from .terminal import Shell

# Uses the terminal in two ways that a background job may not: it changes the settings, as an editor does, and reads a
# line. The "" splits "asking" and "got", so that the terminal's echo of the typed command does not match them.
ASKS = 'stty -echo; echo as""king; read line; stty echo; echo go""t $line'


@pytest.fixture
def shell(curlew):
    opened = Shell(curlew.environ)
    yield opened
    opened.close()


def test_a_background_job_that_reads_waits_for_the_terminal(shell, curlew, top):
    shell.type(f"curlew lock {top} -- sh -c '{ASKS}' &\n")
    shell.expect('needs the terminal')
    shell.type('echo still $((40 + 2))\n')
    assert 'waits for' not in shell.expect('still 42')
    assert not is_free(curlew, top)
    shell.type('fg\n')
    shell.expect('asking')
    shell.type('this\n')
    shell.expect('got this')
    wait_until(lambda: is_free(curlew, top))


def test_ctrl_z_sends_the_job_to_the_background(shell, curlew, top):
    shell.type(f"curlew lock {top} -- sh -c '{ASKS}'\n")
    shell.expect('asking')
    shell.type('\x1a')
    shell.expect('Stopped', 'cannot be suspended')
    shell.type('echo still $((40 + 2))\n')
    shell.expect('still 42')
    assert not is_free(curlew, top)
    shell.type('fg\n')
    shell.expect('curlew lock')
    shell.type('this\n')
    shell.expect('got this')


def test_resumed_curlew_does_not_take_the_terminal_from_the_shell(shell, curlew, top, tmp_path):
    """curlew gave the terminal to its command, but the shell took it back when curlew was stopped."""
    os.mkfifo(tmp_path / 'end')
    shell.type(f"curlew lock {top} -- sh -c 'echo i\"\"n; read line <{tmp_path}/end'\n")
    shell.expect('in\n')
    wrapper = int(re.search('pid ([0-9]+)', holder(curlew, top)[0][0])[1])
    os.kill(wrapper, signal.SIGSTOP)
    shell.expect('Stopped')
    os.kill(wrapper, signal.SIGCONT)
    (tmp_path / 'end').write_text('\n')
    wait_until(lambda: is_free(curlew, top))
    shell.type('echo still $((40 + 2))\n')
    shell.expect('still 42')


def test_ctrl_c_also_ends_the_calling_script(shell, curlew, top, tmp_path):
    (tmp_path / 'said').write_text('in\n')
    shell.type(f"sh -c 'while :; do curlew lock {top} cat {tmp_path}/said -; echo ne''xt; done'\n")
    shell.expect('in\n')
    shell.type('\x03')
    assert 'next' not in shell.expect('> ')
    shell.type('echo status $?\n')
    shell.expect('status 130')
    assert is_free(curlew, top)


def test_a_pager_later_in_the_pipeline_keeps_the_terminal(shell, top):
    """In a pipeline, a process other than the command may read the keyboard."""
    shell.type(f"curlew lock {top} -- sh -c 'echo one; sleep 1; echo two' | sh -c 'cat; exec </dev/tty; {ASKS}'\n")
    shell.expect('two', 'asking')
    shell.type('this\n')
    shell.expect('got this')


def test_ctrl_c_ends_processes_that_the_command_left_running(shell, curlew, top):
    shell.type(f"curlew lock {top} -- sh -c 'sleep 600 & echo in'\n")
    shell.expect('in\n', 'still run under the lock')
    shell.type('\x03')
    shell.type('echo still $((40 + 2))\n')
    shell.expect('still 42')
    assert is_free(curlew, top)


def test_a_closed_window_ends_the_command(curlew, top):
    opened = Shell(curlew.environ)
    opened.type(f"curlew lock {top} -- sh -c 'echo in; sleep 600'\n")
    opened.expect('in\n')
    opened.close()
    assert curlew('lock', '-w', '60s', top, 'echo', 'mine') == 'mine\n'


def test_ctrl_c_removes_a_waiting_client_from_the_queue(shell, curlew, top):
    first = curlew.start('lock', top, '--', 'sh', '-c', 'echo in; read line')
    assert first.stdout.readline() == b'in\n'
    shell.type(f'curlew lock {top} true\n')
    shell.expect('waiting for')
    shell.type('\x03')
    shell.expect('> ')
    assert [state for _, state in holder(curlew, top)] == ['holds']
    first.communicate(b'\n')


def test_waiting_client_keeps_running_after_ctrl_z(shell, curlew, top):
    """Otherwise it would get the lock while stopped, and block all other clients until somebody types `fg`."""
    first = curlew.start('lock', top, '--', 'sh', '-c', 'echo in; read line')
    assert first.stdout.readline() == b'in\n'
    shell.type(f"curlew lock {top} echo mi''ne\n")
    shell.expect('waiting for')
    shell.type('\x1a')
    shell.expect('Stopped', 'cannot be suspended')
    first.communicate(b'\n')
    shell.expect('mine')
    wait_until(lambda: is_free(curlew, top))
