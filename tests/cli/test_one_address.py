# SPDX-License-Identifier: Apache-2.0
"""The only address is that of a balancer, and a machine behind it is lost. tests/clients has the cases for locks."""
import select

import pytest

from harness.certificates import make_node_options
from harness.command import Curlew
from harness.faults.balancer import Balancer
from harness.wait import wait_until
from .agents import Service
from .terminal import at_terminal

pytestmark = [pytest.mark.real_time, pytest.mark.parametrize('how', ['dropped', 'silent'])]


@pytest.fixture
def balancer(daemon):
    with Balancer([daemon]) as made:
        yield made


@pytest.fixture
def balanced(balancer, tmp_path):
    return Curlew(balancer.url, home=tmp_path)


@pytest.mark.parametrize('words, shown', [
    (['get', '{}/COLOUR'], 'red'), (['put', '{}/COLOUR', 'blue'], ''), (['run', '{}', '--', 'printenv', 'COLOUR'], 'red\n'),
    (['lock', '{}/lock', '--', 'echo', 'held'], 'held\n')], ids=['get', 'put', 'run', 'lock'])
def test_a_script_gets_past_two_connections_without_an_answer(curlew, balancer, balanced, top, how, words, shown):
    curlew('put', top)
    curlew('put', top + '/COLOUR', 'red')
    balancer.lose(how, 2)
    assert balanced(*(word.format(top) for word in words)) == shown and len(balancer.missed) == 2
    assert curlew('get', top + '/COLOUR') == ('blue' if 'put' in words else 'red')


def test_a_terminal_tries_again_too(curlew, balancer, balanced, top, how):
    curlew('put', top, 'red')
    balancer.lose(how, 2)
    status, shown = at_terminal(balanced.environ, 'get', top)
    assert status == 0 and 'red' in shown and len(balancer.missed) == 2, shown


def test_a_slow_handshake_gets_more_time_than_tcp(start, tmp_path, how):
    with Balancer([start(*make_node_options(tmp_path / 'tls', '127.0.0.1'))], delay_s=2.5) as balancer:
        secured = Curlew(f'https://127.0.0.1:{balancer.port}', home=tmp_path)
        secured.environ['CURLEW_AUTHORITY'] = str(tmp_path / 'tls/authority.pem')
        balancer.lose(how, 1)
        assert secured('get', '/') == '' and len(balancer.missed) == 1


def test_a_watch_goes_on(curlew, balancer, balanced, top, how):
    curlew('put', top, 'red')
    with balanced.start('watch', '-r', top) as watch:
        try:
            wait_until(lambda: curlew('put', top, 'red') == '' and select.select([watch.stdout], [], [], 0)[0], what='a line')
            balancer.lose(how, 2)
            curlew('put', top + '/new')
            assert any(f'{top}/new'.encode() in line for line in watch.stdout) and len(balancer.missed) == 2
        finally:
            watch.kill()


def test_an_agent_goes_on(curlew, balancer, balanced, top, tmp_path, how):
    curlew('put', top, 'red')
    service = Service(balanced, tmp_path)
    try:
        service.agent(top)
        service.await_running('red')
        balancer.lose(how, 2)
        curlew('put', top, 'blue')
        service.await_running('blue', 40)
    finally:
        service.close()
