# SPDX-License-Identifier: Apache-2.0
"""A client logs trouble once, with the path and the reason."""
import re

import pytest

from harness.client import expect
from harness.wait import wait_until
from .entries import LEASE_S, NEVER_S, Holder, entries, outlast
from .network import holding, problem, renewal

pytestmark = pytest.mark.real_time


def warning(client, text):
    """Waits for the only line with this text."""
    line, = wait_until(lambda: client.driver.warnings(text), what=text, details=client.driver.warnings)
    return line


def test_ordinary_use_logs_nothing(connect, api, top):
    client = connect(timeout=NEVER_S)
    holder = Holder(client, api, top)
    assert client.fails('lock', top + '/lock', wait=0).type == 'lock-held'
    holder.lock.close()
    client.close()
    assert (client.driver.finish(), client.driver.warnings()) == (0, [])


def test_an_outage_is_logged_once_for_each_thing(connect, network, api, top):
    client = connect(timeout=LEASE_S)
    holder = Holder(client, api, top)
    client.start('lock', top + '/lock')
    wait_until(lambda: len({request.query['token'] for request in network.seen(renewal)}) == 2, what='the waiter')
    client.watch(top).until('live')
    texts = [f'{top}/lock: the lock has ended', 'the session has ended', f'{top}: the watch is stale', f'{top}/other: still waiting',
             f'cannot renew /v1/groups{top}/group', f'cannot renew /v1/locks{top}/lock']
    with network.down():
        client.start('lock', top + '/other')
        for text in texts:
            assert re.search(r'http://127\.0\.0\.1:\d+: \S', warning(client, text))
        outlast(LEASE_S)
        holder.wait_gone()
        assert len(client.driver.warnings()) == len(texts), client.driver.warnings()
    warning(client, f'{top}: the watch is live again')
    warning(client, f'{top}/group: the membership has ended')


def test_a_token_that_has_ended_is_logged(connect, api, top):
    client = connect(token=api.request('PUT', f'/v1/users{top}', b'{"grants":{"/":"write"}}').json['token'], timeout=LEASE_S)
    client.watch(top).until('live')
    client.lock(top)
    expect(api.request('DELETE', f'/v1/users{top}'), 204)
    for text in ('the watch is refused', 'the lock has ended'):
        assert 'token' in warning(client, f'{top}: {text}')


def test_a_member_that_cannot_join_again_is_logged(connect, network, api, top):
    client = connect(network.urls[:1], timeout=NEVER_S)
    client.join(top, 'a:1')
    network.inject(holding, answer=problem(403, 'no-auth', 'no grant'))
    expect(api.request('DELETE', f'/v1/groups{top}?token={entries(api, top)[0]}'), 204)
    assert 'no grant' in warning(client, f'cannot join {top} again')
