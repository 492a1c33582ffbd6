# SPDX-License-Identifier: Apache-2.0
"""Undo with a history that overflows."""
import pytest

from harness.client import Client, expect

pytestmark = pytest.mark.optimised


def undo(api, query, top='/t'):
    return api.request('POST', f'/v1/history{top}?{query}')


def write_all(api, count, value, top='/t'):
    return [api.put(f'{top}/{i:03}', value, parents=True).zxid for i in range(count)][-1]


def test_last_says_whether_changes_were_pushed_out(start):
    api = Client(start().port, check=False)
    api.put('/t')
    assert 'has no change to undo' in expect(undo(api, 'last', '/never'), 410).json['detail']
    for _ in range(35):
        api.put('/noise', 'x' * 1000000)
    assert 'earlier changes are not kept' in expect(undo(api, 'last'), 410).json['detail']


def undo_in_parts(api, query):
    """Repeats the request as the first `curlew undo` did. Returns the number of changes, and the last reply."""
    made = 0
    while (reply := undo(api, f'{query}&limit=1000')).status == 200 and 'paths' not in reply.json:
        made += sum(reply.json[name] for name in ('created', 'changed', 'deleted'))
    return made, reply


def assert_only_pages_undo(api, query, count):
    made, reply = undo_in_parts(api, query)
    detail = expect(reply, 422, 'too-many-nodes').json['detail']
    assert made == 0 and 'curlew undo' in detail and '"ops"' in detail
    pages = [expect(undo(api, f'{query}&dry&ops'), 200).json]
    while 'next' in pages[-1]:
        pages.append(expect(undo(api, f'{query}&dry&ops&cursor={pages[-1]["next"]}'), 200).json)
    assert sum(len(expect(api.multi(*page['ops']), 200).json['results']) for page in pages) == count


@pytest.mark.parametrize('count, fits', [(17, True), (18, False)])
def test_parts_that_would_push_out_large_values_are_refused(start, count, fits):
    """The history holds 33 of these values. Each part records two; the last one may push out the rest."""
    api = Client(start().port, check=False)
    at = write_all(api, count, 'a' * 1000000)
    query = f'at={at}&seen={write_all(api, count, "b" * 1000000)}&inexact'
    if fits:
        assert undo_in_parts(api, query)[0] == count
    else:
        assert_only_pages_undo(api, query, count)
    assert all(api.data(f'/t/{i:03}')[:1] == b'a' for i in range(count))


@pytest.mark.parametrize('count, fits', [(270, True), (340, False)])
def test_parts_that_would_push_values_out_of_the_watch_history_are_refused(start, count, fits):
    api = Client(start(state_format=18).port, check=False)
    at = write_all(api, count, 'a' * 60000)
    query = f'at={at}&seen={api.delete("/t", recursive=True).zxid}&inexact'
    if fits:
        assert undo_in_parts(api, query)[0] == count + 1
    else:
        assert_only_pages_undo(api, query, count + 1)


def test_the_watch_history_can_take_over_from_a_full_one(start):
    """The default history records the large values that the undo replaces. The watch history leaves them out."""
    api = Client(start().port, check=False)
    at = write_all(api, 40, 'good')
    query = f'at={at}&seen={write_all(api, 40, "b" * 1000000)}&limit=2'
    expect(undo(api, query), 422, 'too-many-nodes')
    assert [expect(undo(api, query + '&inexact'), 200).json['changed'] for _ in range(21)] == [2] * 20 + [0]


def test_the_watch_history_cannot_take_over_a_change_of_kind(start):
    api = Client(start().port, check=False)
    write_all(api, 40, 'good')
    at = api.put('/t/z').zxid
    api.multi({'op': 'delete', 'path': '/t/z'}, {'op': 'create', 'path': '/t/z', 'container': True})
    expect(undo(api, f'at={at}&seen={write_all(api, 40, "b" * 1000000)}&limit=2&inexact'), 422, 'too-many-nodes')


def test_parts_that_would_push_out_many_changes_are_refused(start):
    """A recorded history holds 10,000 changes. With format 18 there is no default history."""
    api = Client(start(state_format=18).port, check=False)
    api.put('/t')
    at = expect(api.request('PUT', '/v1/history/t'), 201).json['from']
    for first in range(0, 6000, 1000):
        seen = api.multi(*({'op': 'create', 'path': f'/t/{i}'} for i in range(first, first + 1000))).zxid
    assert_only_pages_undo(api, f'at={at}&seen={seen}', 6000)
