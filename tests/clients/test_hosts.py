# SPDX-License-Identifier: Apache-2.0
"""The Python client inside real hosts, which run the programs of hosted/."""
import concurrent.futures
import contextlib
import http.client
import json
import os
import signal
import socket
import subprocess
import sys
import time

import pytest

import curlew

from harness.certificates import make_authority, make_certificate
from harness.client import Client, expect
from harness.needs import needs
from harness.node import SOURCE, Daemon, environment
from harness.pace import patience
from harness.wait import wait_until
from .driver import HERE
from .entries import entries

# {} is the descriptor of the listening socket.
UWSGI = 'uwsgi_python3 --http-socket fd://{} --master --module wsgi_app --disable-logging --processes '
GUNICORN = sys.executable + ' -m gunicorn --bind fd://{} --preload --workers 4 '
PATHS = [f'/{number}' for number in range(20)]
VALUES = {'/flag': 'old', '/count': '0', **{path: path for path in PATHS}}


@pytest.fixture
def node(tmp_path):
    started = Daemon(tmp_path / 'node').start()
    yield started
    started.stop()


@pytest.fixture
def api(node):
    with contextlib.closing(Client(node.port)) as client:
        expect(client.multi(*({'op': 'put', 'path': path, 'data': data} for path, data in VALUES.items())), 200)
        yield client


def variables(node, **more):
    return environment(PATH='/usr/bin:/bin', PYTHONPATH=str(SOURCE / 'clients/python'), PYTHONDONTWRITEBYTECODE='1',
                       **{'CURLEW_URL': f'127.0.0.1:{node.port}', **more})


class Host:
    def __init__(self, command, node, **more):
        with socket.create_server(('127.0.0.1', 0)) as listener:
            self.address = listener.getsockname()
            self.process = subprocess.Popen(command.format(listener.fileno()).split(), cwd=HERE / 'hosted', env=variables(node, **more),
                                            stdin=subprocess.DEVNULL, pass_fds=[listener.fileno()], start_new_session=True)

    def ask(self, name, path=''):
        with contextlib.closing(http.client.HTTPConnection(*self.address, timeout=patience(40))) as connection:
            connection.request('GET', f'/{name}?{path}')
            return json.load(connection.getresponse())

    def ask_all(self, name, paths, at_once=8):
        with concurrent.futures.ThreadPoolExecutor(at_once) as pool:
            return list(pool.map(lambda path: self.ask(name, path), paths))

    def __enter__(self):
        return self

    def __exit__(self, *_):
        os.killpg(self.process.pid, signal.SIGKILL)
        self.process.wait()


@pytest.mark.parametrize('command', [
    pytest.param(UWSGI + '4', marks=needs('uwsgi_python3'), id='uwsgi'),
    pytest.param(UWSGI + '4 --threads 4', marks=needs('uwsgi_python3'), id='uwsgi-threads'),
    pytest.param(UWSGI + '4 --enable-threads --py-call-uwsgi-fork-hooks', marks=needs('uwsgi_python3'), id='uwsgi-hooks'),
    pytest.param(GUNICORN + '--threads 4 wsgi_app', marks=needs('gunicorn'), id='gunicorn')])
def test_forked_workers_get_their_own_replies_and_a_current_copy(node, api, command, capfd):
    with Host(command, node) as host:
        assert host.ask_all('get', PATHS * 20) == PATHS * 20
        api.put('/flag', 'new')
        assert host.ask_all('flag', PATHS) == [['live', 'new']] * 20
        api.put('/flag', 'newer')
        wait_until(lambda: host.ask_all('flag', PATHS) == [['live', 'newer']] * 20, what='the change')
        assert sorted(host.ask_all('count', ['/count'] * 20)) == list(range(1, 21))
    assert 'Traceback' not in capfd.readouterr().err


@needs('gevent', 'gunicorn', 'certtool')
@pytest.mark.parametrize('scheme', ['http', 'https'])
def test_workers_that_gevent_patches_after_the_fork(tmp_path, monkeypatch, capfd, scheme):
    make_authority(tls := tmp_path / 'tls')
    make_certificate(tls, '127.0.0.1')
    options = ['--tls-certificate', tls / 'node.pem', '--tls-key', tls / 'node.key'] if scheme == 'https' else []
    with contextlib.ExitStack() as stack:
        stack.callback((node := Daemon(tmp_path / 'node', *options).start()).stop)
        url, authority = f'{scheme}://127.0.0.1:{node.port}', str(tls / 'authority.pem')
        monkeypatch.setenv('CURLEW_AUTHORITY', authority)
        client = stack.enter_context(curlew.Client(url, timeout=patience(20)))
        client.transaction({'op': 'put', 'path': path, 'data': data} for path, data in VALUES.items())
        host = stack.enter_context(Host(GUNICORN + '--workers 1 --worker-class gevent wsgi_app', node, CURLEW_URL=url, CURLEW_AUTHORITY=authority))
        assert host.ask('flags_in_greenlets') == [['live', 'old']] * 10
        assert host.ask_all('get', PATHS * 2, at_once=20) == PATHS * 2
        assert sorted(host.ask_all('count', ['/count'] * 10)) == list(range(1, 11))
        client.put('/flag', 'new')
        wait_until(lambda: host.ask('flag') == ['live', 'new'], what='the change')
    assert 'Traceback' not in capfd.readouterr().err


@needs('uwsgi_python3')
def test_a_quiet_worker_and_its_replacement_follow_changes_without_threads(node, api):
    """By default, uWSGI lets threads run only during a request."""
    with Host(UWSGI + '1', node) as host:
        assert host.ask('flag') == ['live', 'old']
        api.put('/flag', 'new')
        time.sleep(11)
        assert host.ask('flag') == ['live', 'new']  # the copy was confirmed for 10 s
        os.kill(host.ask('pid'), signal.SIGKILL)
        api.put('/flag', 'newer')
        assert host.ask('flag') == ['live', 'newer']


@needs('uwsgi_python3')
@pytest.mark.parametrize('options, warnings', [('', 1), (' --enable-threads --lazy-apps', 0)])
def test_a_lock_at_import_gives_a_warning_whose_advice_works(node, api, capfd, options, warnings):
    with Host(UWSGI.replace('wsgi_app', 'locking_app') + '1' + options, node):
        wait_until(lambda: api.data('/flag') == b'imported', what='the import')
    assert capfd.readouterr().err.count('close this lock before the import ends') == warnings


@needs('aiohttp', 'gunicorn')
def test_the_handlers_of_an_asyncio_server_take_turns(node, api):
    with Host(GUNICORN + '--workers 2 --worker-class aiohttp.GunicornWebWorker aiohttp_app', node) as host:
        assert sorted(host.ask_all('count', ['/count'] * 80, at_once=80)) == list(range(1, 81))
        holder = int(expect(api.request('POST', '/v1/locks/count-lock?ttl=1h', b''), 200).body)
        assert host.ask_all('try', ['/count'] * 8) == ['busy'] * 8
        wait_until(lambda: entries(api, '/count-lock') == [holder], what='the end of the entries')


@pytest.mark.deep
@pytest.mark.parametrize('method', ['fork', 'spawn', 'forkserver'])
def test_multiprocessing(node, api, method):
    subprocess.run([sys.executable, HERE / 'hosted/pool.py', method, *PATHS], env=variables(node), check=True, timeout=patience(60))
    assert api.data('/count') == b'20'
