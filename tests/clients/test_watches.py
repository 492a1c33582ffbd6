# SPDX-License-Identifier: Apache-2.0
"""A copy shows only states that existed, and is `live` only when it is current (F12, F13)."""
import contextlib
import json

import pytest

from harness.client import expect
from harness.wait import wait_until
from .driver import texts
from .network import page, watching

pytestmark = pytest.mark.real_time
FIRST_BOOKMARK = rb'bookmark.*?\}\n+'
OPEN, PRIVATE = 'world:anyone:cdrwa', 'world:anyone:cdwa'


def put_all(api, values):
    """Writes the values in one transaction, and returns them."""
    expect(api.multi(*({'op': 'put', 'path': path, 'data': value, 'parents': True} for path, value in values.items())), 200)
    return values


def state(top, value):
    return {top: value, f'{top}/a': value, f'{top}/b': value}


def assert_only(watch, states):
    """The watch has shown only these states, in this order."""
    shown = [states.index(texts(snapshot)) for snapshot in watch.snapshots() if snapshot['state'] != 'loading']
    assert shown == sorted(shown)
    assert all(one != other for one, other in zip(watch.snapshots(), watch.snapshots()[1:])), 'a snapshot without a change'


def test_f12_streams_that_are_cut_never_show_half_a_transaction(connect, network, api, top):
    """The cuts fall into the first snapshot and into the changes: between events, inside them and inside a character."""
    places = [rb'/a".*?\}\n+', rb'/b"', rb'\xc3|\\u00', rb'/a".*?"data"', rb'/b".*?\}(?=\n)']
    states = [put_all(api, state(top, 'é'))]
    cuts = [network.inject(watching, cut=place) for place in places * 3]
    watch = connect().watch(top)
    for cut in cuts:
        while not cut.hit:
            states.append(put_all(api, state(top, f'é{len(states)}')))
            wait_until(lambda: cut.hit or [texts(snapshot) for snapshot in watch.snapshots()[-1:]] == states[-1:], what='the cut or the change')
    watch.until('live', states[-1])
    assert_only(watch, states)


def test_f12_a_stream_that_stalls_inside_a_transaction_resumes_before_it(connect, network, api, top):
    states = [put_all(api, state(top, 'old'))]
    stall = network.inject(watching, pause=rb'"new".*?"new".*?\}\n+')
    client = connect()
    watch = client.watch(top)
    watch.until('live', states[0])
    states.append(put_all(api, state(top, 'new')))
    stall.wait_hit()
    client.get(top)  # gives the client time to read the first half
    network.relays[0].cut()
    watch.until('live', states[1])
    assert_only(watch, states)
    assert b'snapshot' not in network.seen(watching)[-1].reply


def test_f12_a_resumed_stream_is_live_only_when_it_has_caught_up(connect, network, api, top):
    states = [put_all(api, state(top, 'old'))]
    client = connect()
    watch = client.watch(top)
    watch.until('live', states[0])
    with network.down():
        watch.until('stale', states[0])
        since = len(watch.events)
        states += [put_all(api, state(top, str(number))) for number in range(3)]
        stall = network.inject(watching, pause=FIRST_BOOKMARK)
    stall.wait_hit()
    client.get(top)  # gives the client time to read the bookmark
    stall.release()
    watch.until('live', states[-1])
    assert_only(watch, states)
    assert all(texts(snapshot) == states[-1] for snapshot in watch.snapshots()[since:] if snapshot['state'] == 'live')


def test_f12_an_omitted_value_is_never_shown(connect, network, trio, api, top):
    states = [put_all(api, state(top, 'old'))]
    watch = connect().watch(top)
    watch.until('live', states[0])
    with network.down():
        states += [put_all(api, {**state(top, letter), top + '/a': letter * 70000}) for letter in 'xy']
        for node in trio:  # a node that lacks the second write would still have the first value
            with contextlib.closing(trio.client(node.number)) as client:
                expect(client.get(top), 200)
    watch.until('live', states[-1])
    assert any(b'data_omitted' in stream.reply for stream in network.seen(watching))
    assert_only(watch, states)


def user(api, top, grants):
    """Creates or replaces a user, and returns the reply."""
    return api.request('PUT', f'/v1/users{top}', json.dumps({'grants': grants}).encode()).json


def test_f12_after_a_reset_the_new_copy_replaces_the_old_one_at_once(connect, network, api, top):
    states = [put_all(api, state(top, 'old')), {top: 'old', top + '/a': 'old'}]
    watch = connect(token=user(api, top, {top: 'read'})['token']).watch(top)
    watch.until('live', states[0])
    user(api, top, {top: 'read', top + '/b': 'none'})
    watch.until('live', states[1])
    assert any(b'reset' in stream.reply for stream in network.seen(watching))
    assert_only(watch, states)


def test_a_watch_passes_errors_of_proxies_and_foreign_pages(connect, network, api, top):
    states = [put_all(api, state(top, 'old'))]
    watch = connect().watch(top)
    watch.until('live', states[0])
    with network.down():
        faults = [network.inject(watching, answer=page(status)) for status in (502, 200, 404, 503)]
        states.append(put_all(api, state(top, 'new')))
    watch.until('live', states[1])
    assert all(fault.hit for fault in faults)
    assert_only(watch, states)


def test_a_watch_follows_a_subtree_that_comes_and_goes(connect, network, api, top):
    client = connect()
    watch, neighbour = client.watch(top + '/a'), client.watch(top + '/ab')
    watch.until('live', {})
    put_all(api, {top + '/a/plain': 'no member', top + '/ab': 'next door'})
    members = [client.join(top + '/a', address) for address in ('z:1', 'a:1')]
    watch.until('live', members=['z:1', 'a:1'])
    members[0].close()
    watch.until('live', members=['a:1'])
    members[1].close()
    expect(api.delete(top + '/a', recursive=True), 204)
    watch.until('live', {}, members=[])
    neighbour.until('live', {top + '/ab': 'next door'})
    watch.close()
    neighbour.close()
    wait_until(lambda: not any(stream.open for stream in network.seen(watching)), what='the end of the streams')


def test_f13_the_values_of_a_withdrawn_grant_vanish(connect, api, top):
    one, other = top + '/one', top + '/other'
    put_all(api, {one: 'secret', other: 'old'})
    client = connect(token=user(api, top, {one: 'read', other: 'read'})['token'])
    withdrawn, kept = client.watch(one), client.watch(other)
    withdrawn.until('live', {one: 'secret'})
    kept.until('live', {other: 'old'})
    user(api, top, {other: 'read'})
    assert withdrawn.until('refused', {})['error']['type'] == 'no-auth'
    kept.until('live', put_all(api, {other: 'new'}))
    user(api, top, {one: 'read', other: 'read'})
    withdrawn.until('live', {one: 'secret'}, error=None)
    assert_only(kept, [{other: 'old'}, {other: 'new'}])


def test_f13_the_values_of_a_withdrawn_token_vanish(connect, api, top, tmp_path):
    values, token = put_all(api, {top: 'secret'}), tmp_path / 'token'
    token.write_text(user(api, top, {top: 'read'})['token'])
    client = connect(token=token)
    watch = client.watch(top)
    watch.until('live', values)
    expect(api.request('DELETE', f'/v1/users{top}'), 204)
    assert watch.until('refused', {})['error']['type'] == 'unauthenticated'
    assert client.fails('get', top).type == 'unauthenticated'
    token.write_text(user(api, top, {top: 'read'})['token'])
    watch.until('live', values, error=None)


def set_list(api, path, entry):
    expect(api.multi({'op': 'set_acl', 'path': path, 'acl': [entry]}), 200)


def test_a_watch_says_what_an_access_list_hides(connect, network, api, top):
    secret = top + '/secret'
    values = put_all(api, {top: 'open', secret: 'secret'})
    set_list(api, secret, PRIVATE)
    client = connect(token=user(api, top, {top: 'read'})['token'])
    inner, outer = client.watch(secret), client.watch(top)

    def assert_hidden():
        inner.until('denied', {}, denied=[secret], error=None)
        outer.until('live', {top: 'open'}, denied=[secret])

    def assert_shown():
        inner.until('live', {secret: 'secret'}, denied=[])
        outer.until('live', values, denied=[])

    assert_hidden()
    set_list(api, secret, OPEN)
    assert_shown()
    set_list(api, secret, PRIVATE)
    assert_hidden()
    with network.down():
        inner.until('stale', {}, denied=[secret])
    assert_hidden()
    expect(api.multi({'op': 'delete', 'path': secret}, {'op': 'create', 'path': secret, 'data': 'secret'}), 200)
    assert_shown()
    assert all(snapshot['state'] != 'live' or snapshot['znodes'] for snapshot in inner.snapshots())
    assert not any(set(snapshot['denied']) & set(snapshot['znodes']) for snapshot in inner.snapshots() + outer.snapshots())
    assert client.driver.warnings(f'{secret}: the watch is denied') and client.driver.warnings(f'{top}: the watch leaves out')
