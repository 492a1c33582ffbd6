# SPDX-License-Identifier: Apache-2.0
"""With ?passive, the stream of a lock, group or session does not renew it: only the client's own requests do."""
import json

import pytest

from harness.client import expect
from harness.cluster import ROOT_TOKEN, Cluster
from harness.lock_entries import LockEntry
from harness.pace import leisure
from harness.sessions import Session, wait_gone
from harness.streams import Stream
from harness.wait import wait_until

LINES = {'Accept': 'application/x-ndjson'}
KINDS = ['locks', 'groups']


def short():
    return f'timeout={round(leisure(1000))}ms'


def until(entry, kind):
    """Returns the next event of this kind."""
    while (event := json.loads(entry.line()))['event'] != kind:
        assert event['event'] != 'lost', event
    return event


@pytest.mark.parametrize('kind', KINDS)
def test_an_entry_that_is_not_renewed_expires_while_an_ordinary_one_stays(api, top, kind):
    with LockEntry(api.port, f'/v1/{kind}{top}/ordinary', query=short() + '&passive=0') as ordinary:
        token = ordinary.token()
        with LockEntry(api.port, f'/v1/{kind}{top}/passive', query=short() + '&passive', headers=LINES) as passive:
            until(passive, 'held')
            wait_until(lambda: api.children(top + '/passive') == [], what='the expiry')
            assert until(passive, 'lost')['reason'] == 'expired'
        expect(api.request('GET', f'/v1/{kind}{top}/ordinary?token={token}'), 200)


def test_a_waiting_entry_that_is_not_renewed_expires(api, top):
    expect(api.request('POST', f'/v1/locks{top}?ttl=1h', b''), 200)
    with LockEntry(api.port, f'/v1/locks{top}', query=short() + '&passive', headers=LINES) as waiter:
        until(waiter, 'waiting')
        wait_until(lambda: len(api.children(top)) == 1, what='the expiry')
        assert until(waiter, 'lost')['reason'] == 'expired'


@pytest.mark.parametrize('kind', KINDS)
def test_renewals_keep_the_entry_and_its_stream(api, top, kind):
    url = f'/v1/{kind}{top}'
    with LockEntry(api.port, url, query=short() + '&passive', headers=LINES) as entry:
        token = until(entry, 'held')['token']
        for _ in range(12):  # two timeouts
            expect(api.request('PUT', f'{url}?token={token}', b''), 200)
            until(entry, 'heartbeat')
        expect(api.request('DELETE', f'{url}?token={token}'), 204)
        assert until(entry, 'lost')['reason'] == 'freed'


@pytest.mark.parametrize('kind', KINDS)
def test_closing_ends_the_entry(api, top, kind):
    with LockEntry(api.port, f'/v1/{kind}{top}', query='timeout=1h&passive') as entry:
        expect(api.request('PUT', f'/v1/{kind}{top}?token={entry.token()}', b''), 200)
    wait_until(lambda: api.children(top) == [], what='the end of the entry')


@pytest.mark.parametrize('first, second', [('&passive', ''), ('', '&passive')])
def test_a_repeated_request_may_add_or_drop_the_flag(api, top, first, second):
    url, headers = f'/v1/locks{top}', {**LINES, 'Idempotency-Key': top}
    with LockEntry(api.port, url, query='timeout=1h' + first, headers=headers) as old:
        token = until(old, 'held')['token']
        with LockEntry(api.port, url, query='timeout=1h' + second, headers=headers) as new:
            assert (new.status, until(new, 'held')['token']) == (200, token)
            assert until(old, 'lost')['reason'] == 'replaced'


@pytest.mark.parametrize('kind', KINDS)
def test_an_entry_with_a_ttl_cannot_be_passive(api, top, kind):
    assert 'passive' in expect(api.request('POST', f'/v1/{kind}{top}?ttl=1h&passive', b''), 400, 'bad-query').json['detail']


@pytest.mark.deep
def test_a_session_that_is_not_renewed_expires(api, top):
    session = Session(api, 1000)
    expect(session.ephemeral(top + '/a'), 201)
    with Stream(api.port, url=session.url + '/stream?passive', schema='SessionEvent', headers=session.headers) as stream:
        wait_gone(api, top + '/a')
        assert [event.kind for event in stream.rest()] == ['bound', 'expired']


def test_closing_ends_the_session(api, top):
    session = Session(api, 3600000)
    expect(session.ephemeral(top + '/a'), 201)
    with Stream(api.port, url=session.url + '/stream?passive', schema='SessionEvent', headers=session.headers) as stream:
        assert stream.next().kind == 'bound'
    wait_gone(api, top + '/a')


def test_a_node_without_a_majority_cuts_a_passive_holder(tmp_path):
    with Cluster.closed(tmp_path) as trio:
        query = f'timeout={round(leisure(3000))}ms&passive'
        with LockEntry(trio[3].port, '/v1/locks/a', query=query, headers={'Authorization': f'Bearer {ROOT_TOKEN}'}) as entry:
            entry.token()
            with trio.alone(3):
                assert entry.end() == 'cut'
