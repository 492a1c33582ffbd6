# SPDX-License-Identifier: Apache-2.0
"""A client finds a node that answers, applies a write once, and says truly what it knows of the outcome (F2, F3)."""
import math

import pytest

from harness.client import expect
from harness.pace import leisure
from .network import Network, anything, page, problem, read, write

pytestmark = pytest.mark.real_time
SHORT_S = leisure(1.5)  # the timeout of a call that must run out of time


def test_f2_a_write_whose_reply_is_lost_is_applied_once(connect, network, api, top):
    client, keys = connect(), set()

    def once(name, *args, **options):
        before = len(network.seen(write))
        faults = [network.inject(write, cut=0), network.inject(write, cut=rb'\r\n\r')]
        result = client.call(name, *args, **options)
        key, = {attempt.key for attempt in network.seen(write)[before:]}
        assert all(fault.hit for fault in faults) and key and key not in keys
        keys.add(key)
        return result

    assert once('create', top + '/job-', '', sequential=True)['path'] == top + '/job-0000000000'
    assert api.children(top) == ['job-0000000000']
    mzxid = once('create', top + '/n', '1')['mzxid']
    assert once('put', top + '/n', '2', mzxid=mzxid)['mzxid'] == api.stat(top + '/n')['mzxid']
    once('request', 'PATCH', f'/v1/znodes{top}/n?add=1')
    assert (api.data(top + '/n'), api.stat(top + '/n')['version']) == (b'3', 2)
    assert once('transaction', [{'op': 'create', 'path': top + '/m', 'data': 'm'}])[0]['text'] == 'm'
    assert once('delete', top + '/n') is True


def test_f2_a_reply_that_breaks_inside_its_body_is_no_result(connect, network, api, top):
    client = connect()
    faults = [network.inject(write, cut=rb'"stat"'), network.inject(read, cut=b'first half')]
    assert client.create(top, 'first half, second half') == client.get(top)
    assert all(fault.hit for fault in faults)


def test_f2_a_late_attempt_does_not_undo_a_later_write(connect, network, api, top):
    client = connect(timeout=leisure(6))
    late = network.inject(write, delay=True)
    client.put(top, 'first')
    client.put(top, 'second')
    late.release()
    client.driver.wait(lambda: late.hit[0].status, 'the late reply')
    assert api.data(top) == b'second'


def test_f2_a_write_that_takes_no_key_is_not_repeated(connect, network, api, top):
    expect(api.request('PUT', f'/v1/users{top}', b'{"grants":{}}'), 201)
    client, body = connect(), f'{{"user":"{top[1:]}","label":"new"}}'
    assert 'token' in client.request('POST', '/v1/tokens', body)
    network.inject(lambda exchange: exchange.path == '/v1/tokens' and not exchange.key, cut=0)
    assert client.fails('request', 'POST', '/v1/tokens', body).outcome == 'unknown'
    assert [exchange.status for exchange in network.exchanges].count(201) == 2


def test_f3_the_outcome_is_unknown_if_no_node_answers_after_a_lost_reply(connect, network, top):
    client = connect(timeout=2 * SHORT_S)
    network.inject(write, cut=0)
    network.inject(write, times=math.inf, answer=problem(503, 'no-leader'))
    failure = client.fails('put', top, 'a')
    assert (failure.type, failure.outcome, failure.problem['type']) == ('unavailable', 'unknown', '/problems/no-leader')


@pytest.mark.parametrize('fault', [{'answer': problem(504, 'outcome-unknown', outcome='unknown')}, {'answer': page(502)}, {'delay': True}],
                         ids=['504', 'proxy', 'silence'])
def test_f3_the_outcome_is_unknown_if_an_attempt_may_have_arrived(connect, network, top, fault):
    network.inject(anything, times=math.inf, **fault)
    failure = connect(timeout=SHORT_S).fails('put', top, 'a')
    assert (failure.type, failure.outcome) == ('unavailable', 'unknown')
    assert len(network.exchanges) < 100 * SHORT_S, 'no pause between the rounds'


def test_f3_the_outcome_is_not_applied_if_no_attempt_was_accepted(connect, network, top):
    """If the client does not run for a while, it gives up an attempt and rightly says `unknown`. So one call in five suffices."""
    client = connect(timeout=SHORT_S)
    network.inject(anything, times=math.inf, answer=problem(503, 'no-leader'))
    for relay in network.relays[1:]:
        relay.stop()
    failures = (client.fails('put', top, 'a') for _ in range(5))
    assert ('unavailable', 'not_applied') in ((failure.type, failure.outcome) for failure in failures)


def test_f3_only_a_stored_result_ends_the_doubt(connect, network, api, top):
    client = connect()
    network.inject(write, cut=0)
    network.inject(write, answer=problem(401, 'unauthenticated'))
    failure = client.fails('create', top, 'a')
    assert (failure.type, failure.outcome, api.data(top)) == ('unauthenticated', 'unknown', b'a')
    network.inject(write, cut=0)
    failure = client.fails('create', top, 'b')
    assert (failure.type, failure.outcome) == ('node-exists', 'not_applied')


def test_a_client_begins_at_the_first_address_and_goes_to_the_next(connect, network, top):
    client = connect()
    for answer in [b'', *map(page, (408, 429, 502, 503, 504)), problem(503, 'draining')]:
        network.inject(write, answer=answer)
    assert client.create(top, 'a')['text'] == 'a'
    assert [attempt.node for attempt in network.seen(write)][:8] in ([0, 1, 2, 0, 1, 2, 0, 1], [0, 2, 1, 0, 2, 1, 0, 2])


def test_a_client_leaves_a_silent_node(connect, network, top):
    network.inject(lambda exchange: exchange.node == 0, times=math.inf, delay=True)
    network.inject(write, pause=rb'"stat"')
    assert connect(timeout=leisure(6)).create(top, 'a')['text'] == 'a'
    assert [attempt.node for attempt in network.seen(write)][:3] in ([0, 1, 2], [0, 2, 1])


@pytest.mark.parametrize('status', [200, 404])
def test_a_foreign_page_is_no_result(connect, network, api, top, status):
    """The client may fail or ask another node. It must not report a missing znode, or a write that did not happen."""
    client = connect()
    for name, *args in [['get', top], ['put', top, 'b'], ['delete', top]]:
        api.put(top, 'a')
        fault = network.inject(lambda exchange: read(exchange) or write(exchange), answer=page(status))
        reply = client.start(name, *args).reply()
        assert fault.hit
        if 'error' in reply:
            assert reply['error']['outcome'] and reply['error']['type'] != 'no-node'
        else:
            assert reply['result'] and api.data(top) == {'get': b'a', 'put': b'b', 'delete': None}[name]


def test_a_redirect_is_not_followed(connect, network, trio, top):
    with Network([trio[1]]) as elsewhere:
        fault = network.inject(read, answer=page(307, more=f'Location: {elsewhere.urls[0]}/v1/znodes{top}\r\n'))
        connect().start('get', top).reply()
        assert fault.hit and elsewhere.exchanges == []


def test_the_address_of_a_proxy_leads_to_no_other_address(connect, network, api, top):
    client = connect(network.urls[:1], timeout=leisure(3))
    client.put(top, 'a')
    assert client.get(top)['text'] == 'a'
    with network.down():
        assert client.fails('put', top, 'b').type == 'unavailable'
    assert client.get(top)['text'] == 'a'
