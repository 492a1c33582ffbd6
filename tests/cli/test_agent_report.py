# SPDX-License-Identifier: Apache-2.0
"""`curlew watch --report`: the member that tells `curlew rollout` what the agent has done."""
import json
import os
import signal
import socket

import pytest

from harness.command import Curlew
from harness.wait import wait_until
from .agents import service_fixture  # noqa: F401 pytest finds the fixture by its import
from .closed_site import Site
from .entries import members
from .meddler import meddler


class Reports:
    """The reports about the object at `top`, or with `view='raw'` about that znode."""

    def __init__(self, curlew, api, top):
        self.curlew, self.api, self.top, self.group, self.view = curlew, api, top, f'{top}-status', 'view=object'
        self.words = ['--object', top, '--report', self.group]

    def all(self):
        return {token: json.loads(value) for token, value in members(self.curlew, self.group).items()}

    def expected(self, error=None):
        return {'host': socket.gethostname(), 'znode' if self.view == 'raw' else 'object': self.top,
                'etag': self.api.request('GET', f'/v1/znodes{self.top}?{self.view}').etag, **({'error': error} if error else {})}

    def await_one(self, error=None):
        """Waits until the only member reports on the present value, and returns its token."""
        expected = self.expected(error)
        return wait_until(lambda: list((found := self.all()).values()) == [expected] and list(found)[0], what=expected)


@pytest.fixture
def reports(curlew, api, top):
    return Reports(curlew, api, top)


def test_one_member_follows_good_and_refused_values(curlew, top, service, reports):
    curlew('put', f'{top}/a', '1')
    service.watch(*reports.words, '--into', service.file, '--filter', 'grep -o \'"a":"[0-9]"\' || exit 5')
    token = reports.await_one()
    curlew('put', f'{top}/b', 'the filter drops this')
    assert reports.await_one() == token
    curlew('put', f'{top}/a', 'secret')
    assert reports.await_one('the filter exited with status 5') == token
    curlew('undo', '--yes', top)
    assert reports.await_one() == token


def test_a_text_that_has_failed_is_refused_under_its_new_etag(curlew, top, service, reports):
    reports.view = 'raw'
    curlew('put', top, 'bad')
    service.agent(top.lstrip('/'), '--report', reports.group)
    reports.await_one('the command exited with status 1')
    curlew('put', top, 'bad')
    reports.await_one('the command exited with status 1')


@pytest.mark.parametrize('words, error', [
    (['--filter', 'true'], 'the filter printed nothing'), (['--least', '2'], 'the value has too few lines for --least'),
    ([], 'the file cannot be written')])
def test_each_cause_of_a_refusal_is_named(curlew, top, service, reports, words, error):
    reports.view = 'raw'
    service.watch(top, '--report', reports.group, '--into', service.file, *words)
    service.await_error('does not exist')
    if not words:
        wait_until(reports.all)
        service.file.mkdir()
    curlew('put', top, 'one line')
    reports.await_one(error)


@pytest.mark.deep
def test_a_retry_that_succeeds_ends_the_refusal(curlew, top, service, reports):
    curlew('put', f'{top}/a', '1')
    service.broken.touch()
    service.agent(*reports.words)
    reports.await_one('the command exited with status 1')
    service.broken.unlink()
    reports.await_one()


def test_a_file_that_is_already_right_is_current(curlew, top, service, reports):
    curlew('put', f'{top}/a', '1')
    service.file.write_text(curlew('get', '--object', top))
    service.agent(*reports.words)
    reports.await_one()


def test_the_member_is_there_during_a_command_and_does_not_stay_with_it(curlew, top, service, reports):
    curlew('put', f'{top}/a', '1')
    service.hold.touch()
    agent = service.agent(*reports.words)
    assert list(wait_until(reports.all).values()) == [{'host': socket.gethostname(), 'object': top}]
    wait_until(service.begun)
    agent.kill()
    wait_until(lambda: reports.all() == {})
    service.hold.unlink()
    wait_until(service.finished)


def test_a_signal_waits_for_the_command_which_has_no_signal_blocked(curlew, top, service, reports):
    curlew('put', f'{top}/a', '1')
    service.hold.touch()
    agent = service.agent(*reports.words)
    wait_until(lambda: service.begun() and reports.all())
    with open(f'/proc/{agent.pid}/status', encoding='ascii') as status:
        assert 'SigBlk:\t0000000000000000\n' in status
    agent.terminate()
    service.hold.unlink()
    assert agent.wait() == -signal.SIGTERM and service.finished()
    wait_until(lambda: reports.all() == {})


def test_a_removed_member_returns_with_the_last_report(curlew, top, service, reports):
    curlew('put', f'{top}/a', '1')
    service.watch(*reports.words, '--into', service.file)
    curlew('api', 'DELETE', f'/v1/groups{reports.group}?token={reports.await_one()}')
    assert list(wait_until(reports.all).values()) == [reports.expected()]


def test_a_suspended_agent_stays_behind(curlew, top, service, reports):
    curlew('put', f'{top}/a', '1')
    agent = service.watch(*reports.words, '--into', service.file)
    token, old = reports.await_one(), reports.expected()
    os.kill(agent.pid, signal.SIGSTOP)
    curlew('put', f'{top}/a', '2')
    assert reports.all() == {token: old}
    assert json.loads(curlew('api', f'/v1/sessions/{token:#x}'))['timeout_ms'] == 120000
    os.kill(agent.pid, signal.SIGCONT)
    assert reports.await_one() == token


def test_only_a_new_report_is_written(curlew, daemon, top, service, reports):
    writes = []

    def note(request):
        if request.changes:
            writes.append(request.body)
        request.forward()

    with meddler(daemon, note) as url:
        service.watch(*reports.words, '--into', service.file, '--filter', 'tee -a filtered', by=Curlew(url, home=service.home))
        wait_until(reports.all)
        curlew('put', f'{top}/a', '1')
        reports.await_one()
        curlew('put', f'{top}/a', '1')
        wait_until(lambda: (service.home / 'filtered').read_text().count('"1"') == 2)
        curlew('put', f'{top}/a', '2')
        reports.await_one()
    assert len(writes) == 3


@pytest.mark.deep
def test_a_write_that_arrives_late_does_not_replace_a_newer_report(curlew, daemon, api, top, service, reports):
    late, fails = [], [True]

    def hold_back(request):
        if request.command == 'PUT' and fails:
            late.append((request.path, request.body, request.headers['Idempotency-Key']))
            request.page(504)
        else:
            request.forward()

    with meddler(daemon, hold_back) as url:
        service.watch(*reports.words, '--wait', '1s', '--into', service.file, by=Curlew(url, home=service.home))
        wait_until(reports.all)
        curlew('put', f'{top}/a', '1')
        service.await_error('cannot write the member')
        curlew('put', f'{top}/a', '2')
        wait_until(lambda: service.text() == '{"a":"2"}')
        fails.clear()
        reports.await_one()
        target, body, key = late[0]
        assert api.request('PUT', target, body, headers={'Idempotency-Key': key}).status == 200
        assert list(reports.all().values()) == [reports.expected()]
        service.await_error('is up to date')
    assert service.errors().count('cannot write') == 1


@pytest.mark.deep
@pytest.mark.parametrize('key_expires', [False, True])
def test_a_broken_stream_leaves_one_member_with_the_last_report(curlew, daemon, top, service, reports, key_expires):
    streams = []

    def break_first(request):
        if request.command != 'POST':
            request.forward()
        elif streams:
            streams.append(request)
            request.forward(request.ask(**{'Idempotency-Key': top} if key_expires else {}))
        else:
            streams.append(request)
            reply = request.ask()
            request.head(reply)
            request.wfile.write(reply.readline())
            wait_until(service.broken.exists)
            request.connection.shutdown(socket.SHUT_RDWR)
            wait_until(service.hold.exists, 60)  # the node must not notice

    with meddler(daemon, break_first) as url:
        service.watch(*reports.words, '--into', service.file, by=Curlew(url, home=service.home))
        wait_until(reports.all)
        curlew('put', f'{top}/a', '1')
        token = reports.await_one()
        service.broken.touch()
        wait_until(lambda: len(streams) > 1 and (token not in reports.all()) == key_expires)
        curlew('put', f'{top}/a', '2')
        assert (reports.await_one() != token) == key_expires
        service.hold.touch()
    assert 'cannot write' not in service.errors()


@pytest.mark.deep
def test_an_agent_that_may_not_report_says_so_and_works(service, start, tmp_path):
    site = Site(start('--access', 'closed'), tmp_path)
    site.root('user', 'web', '/app=read')
    site.root('put', '/app', '1')
    service.agent('/app', '--report', '/status/app', by=site.curlew)
    service.await_error('cannot write the member in /status/app')
    site.root('put', '/app', '2')
    service.await_running('2')
    assert len(service.errors().splitlines()) == 1


def test_an_unfinished_change_leaves_the_file_and_the_report(curlew, daemon, top, service, reports):
    refused, unfinished = [], []
    problem = json.dumps({'type': '/problems/unfinished-change', 'path': top, 'detail': 'an import is unfinished'}).encode()

    def refuse(request):
        reply = request.ask()
        if unfinished and 'view=object' in request.path:
            request.send_response_only(422)
            request.send_header('X-Zxid', reply.headers['X-Zxid'])
            request.end_headers()
            request.wfile.write(problem)
            refused.append(request.path)
        else:
            request.forward(reply)

    curlew('put', f'{top}/a', '1')
    with meddler(daemon, refuse) as url:
        service.watch(*reports.words, '--into', service.file, by=Curlew(url, home=service.home))
        before = {reports.await_one(): reports.expected()}
        unfinished.append(True)
        for count, name in enumerate('ab', 1):
            curlew('put', f'{top}/{name}', '2')
            wait_until(lambda: len(refused) >= count)
        assert service.text() == '{"a":"1"}' and reports.all() == before
        unfinished.clear()
        curlew('put', f'{top}/c', '2')
        reports.await_one()
    assert service.text() == '{"a":"2","b":"2","c":"2"}'
    assert service.errors().count('an import is unfinished; waiting for its end') == 1


@pytest.mark.parametrize('words, advice', [
    ('/a --report /s -- cat', 'needs --into'), ('/a --group --into f --report /s', 'excludes --group'),
    ('--object /a --into f --report a/s', 'outside PATH'), ('--object / --into f --report /s', 'outside PATH'),
    ('/a --into f --report /a', 'outside PATH'), ('/a --into f --report=', 'is a variable not set'),
    ('/a --into f --report /s/', 'is a variable not set'), ('/a --into f --report /', 'below /'),
    ('/a --into f --report /s//t', 'valid path'), ('/a' * 751 + ' --into f --report /s', '1500 bytes')], ids=range(10))
def test_a_report_that_cannot_work_is_refused(curlew, words, advice):
    ended = curlew.run('watch', *words.split())
    assert ended.returncode == 64 and advice in ended.stderr
