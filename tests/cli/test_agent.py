# SPDX-License-Identifier: Apache-2.0
"""The loop of `curlew watch --into`: retries, timing, outages and signals."""
import os
import signal
import subprocess
import time

import pytest

from harness.command import Curlew
from harness.loopback import loopback_address
from harness.needs import need_prefix
from harness.node import Daemon, binary, environment
from harness.pace import patience
from harness.wait import wait_until
from .agents import children_of, lines_of, service_fixture  # noqa: F401
from .entries import join, members
from .meddler import meddler
from .relay import Relay

ROUNDING_S = 0.02


def now():
    return time.clock_gettime(time.CLOCK_BOOTTIME)


@pytest.fixture
def relay(daemon):
    relay = Relay(daemon.port)
    yield relay
    relay.close()


@pytest.fixture
def node(tmp_path):
    """A node that is not started yet. It keeps its address across restarts."""
    address = loopback_address()
    node = Daemon(tmp_path / 'data', listen=f'{address}:2181', host=address)
    yield node
    node.stop()


# ---- Failures

@pytest.mark.deep
def test_a_failed_command_is_run_again(curlew, top, service):
    service.file.write_text('old', encoding='utf-8')
    service.broken.touch()
    curlew('put', top, 'new')
    service.agent(top)
    service.await_error('trying again in 5 s')
    assert service.text() == 'old' and service.mark.exists()
    service.broken.unlink()
    curlew('put', top, 'new')  # the same text does not shorten the pause
    service.await_running('new')
    assert service.times()[1] - service.times()[0] >= 5 - ROUNDING_S


def test_a_new_file_stays_if_the_command_fails(curlew, top, service):
    curlew('put', top, 'bad')
    service.agent(top)
    service.await_error('trying again in 5 s')
    assert service.text() == 'bad' and service.mark.exists()


@pytest.mark.deep
def test_a_failed_filter_is_run_again(curlew, top, service):
    curlew('put', top, 'new')
    service.agent(top, '--filter', 'if [ -e tried ]; then cat; else touch tried; echo half; false; fi')
    service.await_running('new')
    assert service.begun() == ['new'] and 'exited with status 1' in service.errors()


@pytest.mark.long
def test_pauses_double_and_a_new_value_ends_them(curlew, top, service):
    curlew('put', top, 'bad')
    service.agent(top)
    service.await_error('trying again in 20 s', deadline_s=30)
    first, second, third = service.times()
    assert second - first >= 5 - ROUNDING_S and third - second >= 10 - ROUNDING_S
    service.broken.touch()
    curlew('put', top, 'new')
    service.await_error('trying again in 5 s', count=2)
    assert service.begun()[3] == 'new' and service.times()[3] - third < 20


@pytest.mark.deep
@pytest.mark.parametrize('words', [['put', 'good'], ['rm']])
def test_the_old_text_is_loaded_again_when_a_failed_value_is_withdrawn(curlew, top, service, words):
    """The failed command may have stopped the service, or loaded a part of the text."""
    curlew('put', top, 'good')
    service.agent(top)
    service.await_running('good')
    curlew('put', top, 'bad')
    service.await_error('restored the previous contents')
    curlew(words[0], top, *words[1:])
    wait_until(lambda: service.finished() == ['good', 'good'])
    service.await_running('good')


@pytest.mark.long
def test_without_a_file_a_failed_command_is_not_run_again(curlew, top, service):
    curlew('put', top, 'one')
    service.watch(top, '--', 'sh', '-c', 'cat >>seen; echo >>seen; false')
    service.await_error('exited with status 1')
    time.sleep(6)  # longer than the 5 s before a first retry (FIRST_RETRY_MS in cli/jobs/agent.c)
    curlew('put', top, 'two')
    wait_until(lambda: 'two' in lines_of(service.home / 'seen'))
    assert lines_of(service.home / 'seen') == ['one', 'two']


def test_a_failure_is_noticed_if_the_caller_ignores_sigchld(curlew, top, service):
    curlew('put', top, 'bad')
    service.agent(top, prefix=need_prefix('env', '--ignore-signal=CHLD'))
    service.await_error('exited with status 1')


# ---- Timing

def test_runs_are_a_second_apart(curlew, top, service):
    curlew('put', top, '1')
    service.agent(top)
    service.await_running('1')
    curlew('put', top, '2')
    service.await_running('2')
    assert service.times()[1] - service.times()[0] >= 1 - ROUNDING_S


def test_settle_waits_until_changes_stop_but_has_a_limit(curlew, top, service):
    curlew('put', top, 'first')
    service.agent(top, '--settle', '500ms')
    service.await_running('first')
    values = iter(range(10**6))
    wait_until(lambda: curlew('put', top, next(values)) == '' and len(service.begun()) > 1, what='a run while the value changes')
    time.sleep(1)  # wait out the pause after a run, so that only --settle delays the next run
    before = now()
    curlew('put', top, 'last')
    service.await_running('last')
    assert service.times()[-1] - before >= 0.5 - ROUNDING_S


def test_changes_within_the_settle_time_are_one_update(curlew, top, service, relay):
    curlew('put', top, 'first')
    service.agent(top, '--settle', '1h', by=Curlew(relay.url, home=service.home))
    service.await_running('first')  # the first value does not wait
    for polls, value in enumerate('abc', 1):
        wait_until(lambda: b''.join(relay.requests).count(b'&since=') >= polls, what='a poll')
        curlew('put', top, value)
    wait_until(lambda: b''.join(relay.requests).count(b'&since=') >= 4, what='a poll')
    assert service.begun() == ['first']


@pytest.mark.parametrize('delay', ['--settle=200ms', '--spread=300ms'])
@pytest.mark.parametrize('words', [['--object'], []])
def test_a_busy_value_is_read_once_for_each_update(curlew, daemon, api, top, service, delay, words):
    bodies, filtered = [], service.home / 'filtered'

    def count(request):
        reply = request.ask()
        if reply.status == 200:
            bodies.append(request.path)
        request.forward(reply)

    curlew('put', top, 'first')
    with meddler(daemon, count) as url:
        service.watch(*words, top, delay, '--into', service.file, '--filter', 'echo >>filtered; cat',
                      by=Curlew(url, home=service.home))
        wait_until(service.text)
        for value in range(30):
            api.put(top, f'value {value}')
        wait_until(lambda: 'value 29' in service.text())
    # A write can fall between the last poll and the read, which is then in vain.
    assert len(bodies) - len(lines_of(filtered)) in (0, 1)


def test_a_settling_agent_learns_why_it_cannot_read_the_value(curlew, top, service):
    curlew('put', f'{top}/a', '1')
    service.watch('--object', top, '--settle=100ms', '--into', service.file)
    wait_until(service.text)
    curlew('put', f'{top}/z', '-', stdin=b'\xff')
    service.await_error('is not UTF-8')
    curlew('put', f'{top}/z', '2')
    wait_until(lambda: service.text() == '{"a":"1","z":"2"}')
    curlew('rm', '-r', top)
    service.await_error('does not exist')


@pytest.mark.deep
def test_spread_delays_agents_by_different_times(curlew, top, service):
    files = [service.directory / str(number) for number in range(10)]
    curlew('put', top, '1')
    for file in files:
        service.watch(top, '--spread', '3s', '--into', file)
    wait_until(lambda: all(lines_of(file) == ['1'] for file in files))
    curlew('put', top, '2')
    wait_until(lambda: all(lines_of(file) == ['2'] for file in files))
    times = [file.stat().st_mtime for file in files]
    assert max(times) - min(times) > 0.4  # ten random delays are closer together only once in 8 million runs


def test_least_counts_members_before_the_filter(curlew, top, service):
    service.file.write_text('old', encoding='utf-8')
    join(curlew, top, 'a')
    service.agent('--group', top, '--least', 2, '--filter', 'echo head; cat')
    service.await_error('fewer than 2 lines')
    join(curlew, top, 'b')
    service.await_running('head,a,b')
    curlew('rm', f'{top}/member-0000000000')
    service.await_error('fewer than 2 lines', count=2)
    join(curlew, top, 'c')
    service.await_running('head,b,c')
    assert service.begun() == ['head,a,b', 'head,b,c']
    assert service.errors().count('fewer than') == service.errors().count('has enough lines now') == 2


def test_least_counts_a_last_line_without_a_newline(curlew, top, service):
    curlew('put', top, 'a\nb')
    service.agent(top, '--least', 2)
    service.await_running('a,b')


@pytest.mark.parametrize('words', [
    '--settle=1s', '--spread=1s', '--group --least=1', '--least=-1 true', '--least=few true', '--settle=2d true',
    '--spread=99999999999d true', '--settle=-1s true', '--into=', '--filter= true'])
def test_invalid_agent_options_are_refused(curlew, top, words):
    ended = curlew.run('watch', top, *words.split())
    assert ended.returncode == 64 and ended.stderr.startswith('curlew: --')


# ---- Mistakes and missing values

@pytest.mark.deep
def test_an_empty_parent_causes_one_warning(curlew, top, service):
    join(curlew, top, 'a')
    service.agent(top)
    service.await_running('')
    for value in ('text', ''):
        curlew('put', top, value)
        service.await_running(value)
    assert service.errors().count('--group') == service.errors().count('--object') == 1


def test_an_empty_leaf_causes_no_warning(curlew, top, service):
    curlew('put', top, '')
    service.agent(top)
    service.await_running('')
    assert service.errors() == ''


def test_absence_and_return_of_a_znode_are_reported(curlew, top, service):
    service.agent(top)
    service.await_error('does not exist')
    curlew('put', top, 'one')
    service.await_running('one')
    curlew('rm', top)
    service.await_error('does not exist', count=2)
    curlew('put', top, 'two')
    service.await_running('two')
    assert service.errors().splitlines() == [f'curlew: {top} does not exist; waiting for it', f'curlew: {top} exists now'] * 2


def test_a_group_that_is_empty_at_the_start_is_reported(curlew, top, service):
    service.agent('--group', top)
    service.await_running('')
    curlew('put', f'{top}/other', 'no member')
    join(curlew, top, 'a')
    service.await_running('a')
    assert service.errors().splitlines() == [f'curlew: {top} has no members yet', f'curlew: {top} has members now']


def test_unused_filter_output_causes_a_warning(curlew, top):
    warning = 'the output of --filter is not used'
    assert warning in curlew.run('watch', '--dry-run', top, '--filter', 'cat').stderr
    assert curlew.run('watch', '--dry-run', top, '--filter', 'cat', '--', 'cat').stderr == ''


# ---- Outages

def test_wait_limits_the_time_until_the_first_answer(node, service):
    assert Curlew(node.listen, home=service.home).run('watch', '/a', '--wait', '200ms', '--into', service.file).returncode == 69


@pytest.mark.long
def test_an_agent_may_start_before_the_service(node, service):
    curlew = Curlew(node.listen, home=service.home)
    service.agent('/a', by=curlew)
    service.await_error('trying again until', deadline_s=30)
    node.start()
    curlew('put', '/a', 'text')
    service.await_running('text')
    assert service.errors().count('trying again until') == service.errors().count('answers again') == 1


@pytest.mark.deep
@pytest.mark.parametrize('status', [401, 403, 412, 500, 503])
def test_a_refusal_does_not_end_an_agent(curlew, top, service, relay, status):
    curlew('put', top, '1')
    service.agent(top, by=Curlew(relay.url, home=service.home))
    service.await_running('1')
    relay.refusal, relay.refuses = status, b'GET'
    relay.cut()
    wait_until(lambda: relay.refuses is None, what='a refusal')
    curlew('put', top, '2')
    service.await_running('2')


@pytest.mark.deep
def test_an_outage_is_reported_once_and_keeps_the_file(curlew, top, service, relay):
    curlew('put', top, '1')
    service.agent(top, '--wait', '500ms', by=Curlew(relay.url, home=service.home))
    service.await_running('1')
    relay.down = True
    relay.cut()
    service.await_error('trying again until')
    curlew('put', top, '2')
    assert service.text() == '1'
    relay.down = False
    service.await_running('2', deadline_s=40)
    assert service.errors().count('trying again until') == service.errors().count('answers again') == 1


@pytest.mark.deep
def test_the_report_follows_a_restart_of_the_node(node, service):
    curlew = Curlew(node.start().listen, home=service.home)
    curlew('put', '/a', 'good')
    service.agent('/a', '--report', '/status', by=curlew)
    wait_until(lambda: 'etag' in str(members(curlew, '/status')))
    before = members(curlew, '/status')
    node.stop()
    node.start()
    assert members(curlew, '/status') == before
    curlew('put', '/a', 'bad')
    wait_until(lambda: 'error' in str(members(curlew, '/status')))
    assert members(curlew, '/status').keys() == before.keys()


@pytest.mark.deep
@pytest.mark.parametrize('during_reload', [False, True])
def test_a_restore_does_not_empty_the_list(node, service, during_reload):
    curlew = Curlew(node.start().listen, home=service.home)
    join(curlew, '/web', 'a')
    if during_reload:
        service.hold.touch()
    service.agent('--group', '/web', by=curlew)
    wait_until(service.begun)
    curlew('backup', service.home / 'backup')
    node.stop()
    node.directory = service.home / 'restored'
    subprocess.run([binary(), 'restore', service.home / 'backup', '--data-dir', node.directory], env=environment(),
                   capture_output=True, check=True)
    node.start()
    service.hold.unlink(missing_ok=True)
    service.await_error('is empty after an outage')
    join(curlew, '/web', 'b')
    service.await_running('b')
    assert service.begun() == ['a', 'b']


@pytest.mark.long
def test_an_empty_group_is_accepted_with_a_delay_after_an_outage(curlew, top, service, relay):
    join(curlew, top, 'a')
    service.agent('--group', top, by=Curlew(relay.url, home=service.home))
    service.await_running('a')
    relay.refusal, relay.refuses = 412, b'GET'
    relay.cut()
    wait_until(lambda: relay.refuses is None, what='a refusal')
    before = now()
    curlew('rm', f'{top}/member-0000000000')
    service.await_running('', deadline_s=30)
    assert service.times()[-1] - before >= 15 - ROUNDING_S


def test_the_new_address_of_a_member_is_followed(curlew, top, service, relay):
    token = curlew('api', 'POST', f'/v1/groups{top}?ttl=10m', 'old:1').strip()
    service.agent('--group', top, by=Curlew(relay.url, home=service.home))
    service.await_running('old:1')
    wait_until(lambda: b'&since=' in b''.join(relay.requests), what='a long poll')
    curlew('api', 'PUT', f'/v1/groups{top}?token={token}', 'new:1')
    service.await_running('new:1')


def test_an_empty_group_is_accepted_without_delay_if_there_was_no_outage(curlew, top, service):
    join(curlew, top, 'a')
    service.agent('--group', top)
    service.await_running('a')
    curlew('rm', f'{top}/member-0000000000')
    service.await_running('')
    assert service.errors() == ''


# ---- Signals

def process_1(service, *words, **more):
    """Starts an agent as process 1 of a PID namespace. Returns the `unshare` process, which exits with the agent's
    status, and the agent's pid."""
    outer = service.watch(*words, prefix=[*need_prefix('unshare', '--pid', '--fork'), 'env', '--default-signal=INT'], **more)
    return outer, wait_until(lambda: children_of(outer.pid))[0]


@pytest.mark.parametrize('number', [signal.SIGTERM, signal.SIGINT])
@pytest.mark.parametrize('moment', ['poll', 'pause'])
def test_process_1_ends_on_a_signal(curlew, top, service, relay, number, moment):
    curlew('put', top, 'text')
    outer, agent = process_1(service, top, '--into', service.file, '--wait', '1s', by=Curlew(relay.url, home=service.home))
    wait_until(lambda: b'&since=' in b''.join(relay.requests), what='a poll')
    if moment == 'pause':
        relay.down = True
        relay.cut()
        service.await_error('trying again until')
    os.kill(agent, number)
    assert outer.wait(patience(1)) == 128 + number


@pytest.mark.parametrize('into', [[], ['--into', 'etc/app.conf']])
def test_process_1_waits_for_its_command(curlew, top, service, into):
    service.file.write_text('old', encoding='utf-8')
    curlew('put', top, 'text')
    service.hold.touch()
    outer, agent = process_1(service, top, *into, '--', *service.reload)
    wait_until(service.begun)
    os.kill(agent, signal.SIGTERM)
    service.hold.unlink()
    assert outer.wait(patience(5)) == 128 + signal.SIGTERM
    assert service.finished() == service.begun() and not service.mark.exists()


def test_a_second_signal_does_not_wait_for_the_command(curlew, top, service):
    curlew('put', top, 'text')
    service.hold.touch()
    outer, agent = process_1(service, top, '--into', service.file, '--', *service.reload)
    wait_until(service.begun)
    os.kill(agent, signal.SIGINT)
    os.kill(agent, signal.SIGTERM)
    assert outer.wait(patience(1)) > 128 and service.mark.exists()


def test_process_1_reaps_orphans(curlew, top, service):
    """The command waits until one orphan is gone. Another one ends after the command."""
    script = 'pid=$(true & echo $!); while kill -0 $pid; do sleep 0.02; done; sleep 0.3 & touch over'
    curlew('put', top, 'text')
    _, agent = process_1(service, top, '--', 'sh', '-c', script)
    wait_until((service.home / 'over').exists)
    wait_until(lambda: children_of(agent) == [], what='no zombie')
