# SPDX-License-Identifier: Apache-2.0
"""`curlew watch` waits for its token and for the service, survives outages, and ends on a signal as process 1."""
import os
import pathlib
import signal
import subprocess

import pytest

from harness.certificates import make_authority, make_certificate
from harness.loopback import own_address
from harness.needs import need_prefix
from harness.pace import patience
from harness.wait import wait_until
from .closed_site import Site
from .terminal import at_terminal
from .trouble import closed_fixture, site_fixture  # noqa: F401

AGAIN, OVER = 'trying again until the cluster answers', 'the cluster answers again'


class Watch:
    """Runs `curlew watch -r PATH` in the background, with its output in files."""

    def __init__(self, site, path, *words):
        self.site, self.path, self.out, self.err = site, path, site.home / 'out', site.home / 'err'
        with self.out.open('w') as out, self.err.open('w') as err:
            self.process = subprocess.Popen([site.curlew.program, *words, 'watch', '-r', path], stdin=subprocess.DEVNULL,
                                            stdout=out, stderr=err, env=site.curlew.environ)

    def says(self, text):
        wait_until(lambda: text in self.err.read_text(), 30, what=text)

    def follows(self):
        wait_until(lambda: self.site.root('put', self.path, '') + self.out.read_text(), 30, what='a first change')

    def shows(self, name):
        wait_until(lambda: f'{self.path}/{name}\t' in self.out.read_text(), 30, what=f'the change of {name}')


@pytest.fixture
def watch(site, top):
    started = []

    def run(*words):
        started.append(Watch(site, top, *words))
        return started[-1]

    yield run
    for each in started:
        each.process.kill()
        each.process.wait()


@pytest.mark.parametrize('source', ['missing', 'empty', 'command'])
def test_watch_waits_for_its_token(site, watch, source):
    token = site.file.read_text()
    site.file.unlink()
    if source == 'empty':
        site.file.touch()
    site.use_command(f'cat {site.file} 2>/dev/null')
    agent = watch(*['@site'] * (source == 'command'))
    agent.says('waiting for a token')
    assert site.relay.requests == [], 'it sends nothing without a token'
    site.file.write_text(token)
    agent.follows()
    assert agent.err.read_text().count('\n') == 2


@pytest.mark.deep
def test_missing_token_ends_commands_that_cannot_wait(site, top):
    site.file.unlink()
    assert site.curlew.run('get', top).returncode == 64
    assert site.curlew.run('lock', top, 'true').returncode == 64
    assert site.curlew.run('watch', '--dry-run', top).returncode == 64
    assert at_terminal(site.curlew.environ, 'watch', top)[0] == 64
    ended = site.curlew.run('elect', '--wait', '1s', top, 'true')
    assert ended.returncode == 64 and 'there is still no token' in ended.stderr
    site.curlew.environ['CURLEW_TOKEN_FILE'] = '/dev/stdin'
    assert site.curlew.run('watch', top).returncode == 64


@pytest.mark.deep
def test_401_at_the_start_is_waited_out(site, watch):
    token = site.replace_token(write=False)
    agent = watch()
    agent.says(AGAIN)
    site.file.write_text(token)
    agent.says('changes made before now are not shown')
    agent.follows()


@pytest.mark.deep
def test_refusals_at_the_start_end_a_watch_that_cannot_wait_them_out(site, top):
    site.root('user', 'web', '/other=read')
    assert site.curlew.run('watch', top).returncode == 77
    site.replace_token(write=False)
    assert site.curlew.run('watch', '--wait', '1s', top).returncode == 77
    assert at_terminal(site.curlew.environ, 'watch', top)[0] == 77
    site.curlew.environ['CURLEW_TOKEN_FILE'] = '/dev/stdin'
    assert site.curlew.run('watch', top, stdin=b'wrong\n').returncode == 77


def test_wait_limits_the_time_until_a_watch_starts(site, top):
    site.relay.down = True
    ended = site.curlew.run('watch', '--wait', '1s', top)
    assert ended.returncode == 69 and AGAIN not in ended.stderr


def test_malformed_url_ends_a_watch(site, top):
    site.curlew.environ['CURLEW_URL'] = 'http://127.0.0.1:port'
    assert site.curlew.run('watch', top).returncode == 69


@pytest.mark.deep
def test_watch_starts_before_the_service_and_reports_each_cause_once(site, watch):
    token = site.replace_token(write=False)
    site.relay.down = True
    agent = watch()
    agent.says(AGAIN)
    site.relay.down = False
    wait_until(lambda: agent.err.read_text().count(AGAIN) == 2, 30, what='the report of the 401')
    site.file.write_text(token)
    agent.follows()
    assert (agent.err.read_text().count(AGAIN), agent.err.read_text().count(OVER)) == (2, 1)


@pytest.mark.deep
def test_watch_misses_nothing_while_its_token_is_replaced(site, watch, top):
    agent = watch()
    agent.follows()
    token = site.replace_token(write=False)
    agent.says(AGAIN)
    site.root('put', f'{top}/during', '')
    site.file.write_text(token)
    agent.shows('during')
    assert agent.err.read_text().splitlines()[1:] == [f'curlew: {OVER}']


@pytest.mark.deep
def test_watch_survives_a_403(site, watch, top):
    agent = watch()
    agent.follows()
    site.root('user', 'web', '/other=read')
    site.relay.cut()
    agent.says(f'check the token and its grants; {AGAIN}')
    site.root('user', 'web', '/=read')
    agent.says(OVER)
    agent.says('changes are missing here: your grants have changed')
    site.root('put', f'{top}/after', '')
    agent.shows('after')


def test_a_refusal_for_lack_of_tls_does_not_blame_the_token(start, tmp_path, top):
    make_authority(tmp_path / 'tls')
    make_certificate(tmp_path / 'tls', '127.0.0.1')
    node = start('--tls-certificate', tmp_path / 'tls/node.pem', '--tls-key', tmp_path / 'tls/node.key', listen='0.0.0.0:0')
    site = Site(node, tmp_path)
    agent = Watch(site, top)
    try:
        agent.follows()
        site.relay.host = own_address()  # only loopback needs no TLS
        site.relay.cut()
        agent.says(AGAIN)
    finally:
        agent.process.kill()
        agent.process.wait()
        site.relay.close()
    assert 'https://' in agent.err.read_text() and 'grants' not in agent.err.read_text()


@pytest.mark.deep
@pytest.mark.parametrize('status', [404, 429, 503])
def test_watch_pauses_during_an_outage_and_misses_nothing(site, watch, top, status):
    agent = watch('--wait', f'{patience(1):.0f}s')
    agent.follows()
    site.relay.refusal, site.relay.refuses_all = status, True
    site.relay.cut()
    agent.says(AGAIN)
    before = len(site.relay.refused)
    wait_until(lambda: len(site.relay.refused) >= before + 2, 30, what='two more tries')
    assert site.relay.refused[before + 1] - site.relay.refused[before] >= 1
    site.root('put', f'{top}/during', '')
    site.relay.refuses_all = False
    agent.shows('during')
    assert agent.err.read_text().count('\n') == 2


@pytest.mark.parametrize('number', [signal.SIGTERM, signal.SIGINT, signal.SIGHUP])
def test_process_one_ends_on_a_signal(site, top, number):
    unshare = ['unshare', '--user', '--map-root-user', '--pid', '--fork', '--kill-child']
    need_prefix(*unshare)
    outer = subprocess.Popen([*unshare, site.curlew.program, 'watch', top], env=site.curlew.environ,
                             preexec_fn=lambda: signal.signal(number, signal.SIG_DFL))
    try:
        wait_until(lambda: site.sent(b'GET /v1/watch'), what='the request')
        os.kill(int(pathlib.Path(f'/proc/{outer.pid}/task/{outer.pid}/children').read_text()), number)
        assert outer.wait(patience(1)) == 128 + number
    finally:
        outer.kill()
        outer.wait()
