# SPDX-License-Identifier: Apache-2.0
"""If the reply to a change is lost, `curlew` does not take a later refusal for its outcome."""
import pytest

from harness.command import Curlew
from harness.pace import leisure
from .relay import Relay
from .trouble import closed_fixture, site_fixture  # noqa: F401


@pytest.fixture
def relays(daemon):
    made = [Relay(daemon.port), Relay(daemon.port)]
    yield made
    for relay in made:
        relay.close()


@pytest.mark.parametrize('status', [400, 404, 409, 412, 413, 422])
def test_the_refusal_of_a_proxy_is_not_the_outcome(curlew, relays, top, tmp_path, status):
    relays[0].loses_answers = True
    relays[1].refuses, relays[1].refusal = b'PUT ', status
    Curlew(*(relay.url for relay in relays), home=tmp_path)('put', '--new', top, 'x')
    assert relays[1].refuses is None and curlew('get', top) == 'x'


def test_the_refusal_of_a_node_with_a_lower_limit_is_not_the_outcome(curlew, relays, start, top, tmp_path):
    relays[0].loses_answers = True
    both = Curlew(relays[0].url, f'127.0.0.1:{start("--max-body-bytes", 2048).port}', home=tmp_path)
    assert both.run('put', '--wait', f'{leisure(1000):.0f}ms', top, 'x' * 4000).returncode == 75
    assert curlew('get', top) == 'x' * 4000


def test_a_stored_refusal_is_the_outcome(curlew, relays, top, tmp_path):
    curlew('put', top, 'first')
    relays[0].loses_answers = True
    assert Curlew(*(relay.url for relay in relays), home=tmp_path).run('put', '--new', top, 'x').returncode == 2


def test_a_reply_that_is_lost_on_a_reused_connection_is_noticed(curlew, relays, top, tmp_path):
    """Without a value, `put` reads before it writes. libcurl repeats the write by itself, and gets the refusal."""
    relay = relays[0]

    def lose_answer():
        relay.loses_answers, relay.refuses, relay.refusal = True, b'PUT ', 403
        relay.before[b'PUT /'] = lambda: setattr(relay, 'loses_answers', False)

    relay.before[b'PUT '] = lose_answer
    Curlew(relay.url, home=tmp_path)('put', top)
    assert relay.refuses is None and curlew('get', top) == ''


@pytest.mark.parametrize('what', ['token', 'user'])
def test_a_repeated_delete_does_not_deny_its_own_effect(site, closed, what):
    words = ['--revoke', site.root('token', '-l', 'web').split('\t')[0]] if what == 'token' else ['--delete']
    site.relay.loses_answers = True
    site.root.environ['CURLEW_URL'] = f'{site.relay.url},127.0.0.1:{closed.port}'
    site.root(what, *words, 'web')
    site.relay.loses_answers = False
    assert site.curlew.run('get', '/').returncode == 77
