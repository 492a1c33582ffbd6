# SPDX-License-Identifier: Apache-2.0
"""`curlew` while its token is replaced, and while nodes answer 429."""
import json
import os
import re
import subprocess
import time

import pytest

from harness.pace import leisure, patience
from harness.wait import wait_until
from .terminal import at_terminal
from .trouble import closed_fixture, site_fixture  # noqa: F401


def test_a_token_in_place_of_its_file_is_not_printed(curlew):
    curlew.environ['CURLEW_TOKEN_FILE'] = 'clw_' + 'ab' * 16
    ended = curlew.run('get', '/')
    assert ended.returncode == 64 and 'looks like a token' in ended.stderr and 'abab' not in ended.stderr


def test_request_is_repeated_with_the_new_token_and_the_same_key(site, top):
    old = site.file.read_text().strip()
    site.relay.before[b'PUT '] = site.replace_token
    ended = site.curlew.run('put', '--curl', '-v', top, 'value')
    assert ended.returncode == 0 and site.root('get', top) == 'value'
    keys = site.sent(rb'Idempotency-Key: (\w+)')
    assert len(keys) == 2 and keys[0] == keys[1]
    assert old not in ended.stderr and site.file.read_text().strip() not in ended.stderr


def test_unchanged_token_is_not_sent_again(site, top):
    site.replace_token(write=False)
    assert site.curlew.run('get', top).returncode == 77
    assert len(site.sent(b'GET ')) == 1


@pytest.mark.parametrize('spoil, reason', [(lambda file: file.write_text(''), 'there is no token in'),
                                           (lambda file: file.unlink(), 'the token cannot be read from')],
                         ids=['empty', 'missing'])
def test_file_without_a_token_is_reported_and_keeps_the_old_one(site, top, spoil, reason):
    site.replace_token(write=False)
    site.relay.before[b'GET '] = lambda: spoil(site.file)
    ended = site.curlew.run('get', top)
    assert ended.returncode == 77 and reason in ended.stderr
    assert len(site.sent(b'GET ')) == 1


def test_named_pipe_is_read_only_once(site, top):
    site.file.unlink()
    os.mkfifo(site.file)
    process = site.curlew.start('get', top)
    site.file.write_text('wrong\n')
    process.communicate(timeout=patience(8))
    assert process.returncode == 77


def test_standard_input_is_read_only_once(site, top):
    site.curlew.environ['CURLEW_TOKEN_FILE'] = '/dev/stdin'
    source, sink = os.pipe()
    os.write(sink, b'wrong\n')
    site.relay.before[b'GET '] = lambda: os.write(sink, b'data\n')
    ended = subprocess.run([site.curlew.program, 'get', top], stdin=source, env=site.curlew.environ, timeout=patience(8), check=False)
    os.close(sink)
    with open(source, 'rb') as rest:
        assert (ended.returncode, rest.read()) == (77, b'data\n')


def test_token_command_that_keeps_printing_new_wrong_tokens_runs_only_twice(site, top):
    site.use_command(f'echo >>{site.home}/runs; echo wrong$$')
    assert site.curlew.run('@site', 'get', top).returncode == 77
    assert (site.home / 'runs').read_text() == '\n\n'


def test_the_longest_token_is_sent_whole_from_a_file_and_from_each_run_of_a_command(site):
    token = 'eyJ.' + 'a' * 16378 + 'z'
    site.file.write_text(token + '\n')
    site.curlew.run('whoami')
    site.use_command(f'if mkdir {site.home}/ran; then echo wrong; else cat {site.file}; fi')
    site.curlew.run('@site', 'whoami')
    site.use_command(f'cat {site.file}')
    site.curlew.run('@site', 'whoami')
    assert site.sent(rb'Bearer (\S+)\r\n') == [token.encode(), b'wrong', token.encode(), token.encode()]


def test_output_of_a_failed_token_command_is_not_used(site, top):
    site.use_command(f'if mkdir {site.home}/ran; then echo wrong; else cat {site.file}; cat {site.file} >&2; exit 3; fi')
    ended = site.curlew.run('@site', 'get', top)
    assert ended.returncode == 77 and 'the token-command has failed' in ended.stderr
    assert site.file.read_text().strip() not in ended.stderr


def test_a_hanging_token_command_is_killed_even_after_curlew_exits(site, top):
    site.use_command(f'if mkdir {site.home}/ran; then echo wrong; else echo $$ >{site.home}/pid; exec sleep 600; fi')
    assert site.curlew.run('@site', 'get', '--wait', f'{leisure(1):.0f}s', top).returncode == 77
    wait_until(lambda: (site.home / 'pid').exists() and (site.home / 'pid').read_text(), what='the second run')
    pid = int((site.home / 'pid').read_text())
    wait_until(lambda: not os.path.exists(f'/proc/{pid}'), 20, what='the end of the command')


@pytest.mark.parametrize('cluster', [(), ('@site',)], ids=['file', 'command'])
def test_lock_is_confirmed_with_the_new_token(site, top, cluster):
    # The second run of the token command would consume the job's standard input if it had access to it.
    site.use_command(f'mkdir {site.home}/ran || cat >/dev/null; cat {site.file}')
    process = site.curlew.start(*cluster, 'lock', '-t', f'{leisure(6):.0f}s', top, '--', 'sh', '-c', 'echo in; read line; echo $line')
    assert process.stdout.readline() == b'in\n'
    token = site.replace_token().strip().encode()
    wait_until(lambda: site.sent(rb'(?s)PUT /v1/locks(?:(?!\r\n\r\n).)*' + re.escape(token)), what='a confirmation')
    assert process.communicate(b'out\n') == (b'out\n', b'') and process.returncode == 0
    assert site.root.run('who', top).returncode == 1


@pytest.mark.parametrize('line', ['put --new {}', 'api PUT /v1/znodes{}'], ids=['put', 'api'])
def test_change_with_an_unknown_outcome_is_not_repeated_as_another_user(site, top, line):
    def change_user():
        site.relay.loses_answers = False
        site.replace_user()

    def lose_answer():
        site.relay.loses_answers = True
        site.relay.before[b'PUT /'] = change_user

    site.relay.before[b'PUT '] = lose_answer
    ended = site.curlew.run('--wait', f'{leisure(2):.0f}s', *line.format(top).split(), 'value')
    assert ended.returncode == 75 and 'may have been applied' in ended.stderr
    assert site.root('get', top) == 'value'


@pytest.mark.deep
def test_large_import_finishes_under_a_rate_limit(site, top):
    site.limit(3)
    lines = [{'path': '/a'}] + [{'path': f'/a/{i:04}', 'data': 'x'} for i in range(6000)]
    site.curlew('import', '-', top, stdin=''.join(json.dumps(line) + '\n' for line in lines).encode())
    assert len(site.root('ls', top).splitlines()) == 6000


@pytest.mark.deep
def test_six_locks_all_run_under_a_rate_limit(site, top):
    site.limit(3)
    jobs = [site.curlew.start('lock', '--wait', f'{patience(10):.0f}s', f'{top}/{i}', 'echo', 'ran') for i in range(6)]
    assert [job.communicate() for job in jobs] == [(b'ran\n', b'')] * 6


@pytest.mark.parametrize('words, begin', [(('status',), b'GET '), (('token', '-t', '1m'), b'P')], ids=['status', 'keyless'])
def test_429_is_waited_out_at_a_terminal(site, words, begin):
    site.relay.refuses = begin
    status, shown = at_terminal(site.curlew.environ, *words)
    assert (status, site.relay.refuses) == (0, None), shown


def test_retry_after_is_followed(site, top):
    site.limit(1)
    began = time.monotonic()
    for _ in range(3):
        site.curlew('put', top, 'value')
    assert len(site.sent(b'PUT ')) <= 3 + (time.monotonic() - began)


def test_429_is_not_retried_if_wait_is_too_short(site, top):
    site.relay.refuses = b'PUT '
    assert site.curlew.run('put', '--wait', '100ms', top, 'value').returncode in (69, 75)
    assert site.root.run('get', top).returncode == 1
