# SPDX-License-Identifier: Apache-2.0
"""The history of changes at and below a znode."""
import base64
import time

import pytest

from harness.client import Client, expect


def pages(api, path, **query):
    """Yields all pages of a history."""
    cursor = ''
    text = ''.join(f'&{name}={value}' for name, value in query.items())
    for _ in range(2000):
        page = expect(api.request('GET', f'/v1/history{path}?{text}{cursor}'), 200).json
        yield page
        if 'next' not in page:
            return
        cursor = '&cursor=' + page['next']
    raise AssertionError('the history does not end')


def told(found):
    return [(change['event'], change['path'], change['zxid']) for page in found for change in page['changes']]


def test_changes_come_newest_first(api, top):
    created = api.stat(top)['czxid']
    one = api.put(top + '/a', '1').zxid
    two = api.put(top + '/a', '2').zxid
    api.put(top + 'beside')
    gone = api.delete(top + '/a').zxid
    page, = pages(api, top)
    assert told([page]) == [('deleted', top + '/a', gone), ('changed', top + '/a', two), ('created', top + '/a', one),
                            ('created', top, created)]
    assert page['path'] == top and page['complete'] and page['changes'][1]['version'] == 1 and 'user' not in page['changes'][0]
    assert abs(page['changes'][0]['time'] / 1000 - time.time()) < 3600
    assert told(pages(api, top + '/a', since=one)) == told([page])[:2]
    assert told(pages(api, top + '/a', since='1h')) == told([page])[:3]
    assert told(pages(api, top + '/missing')) == []


@pytest.mark.parametrize('limit', [1, 2, 7, 100])
def test_pages_of_every_size_make_the_same_history(api, top, limit):
    expected = []
    for i in range(4):
        zxid = expect(api.multi(*({'op': 'create', 'path': f'{top}/{i}.{j}'} for j in range(5))), 200).zxid
        expected += [('created', f'{top}/{i}.{j}', zxid) for j in range(5)]
        for _ in range(40 if limit == 7 else 0):
            api.put(top + 'beside')  # so that the history is longer than one search window of 128 zxids
    got = list(pages(api, top, limit=limit))
    assert all(len(page['changes']) <= limit for page in got)
    assert told(got)[:-1] == expected[::-1]


def test_the_history_of_the_root_has_all_changes(api, top):
    last = api.put(top, 'x').zxid
    page = expect(api.request('GET', '/v1/history?limit=1'), 200).json
    assert told([page]) == [('changed', top, last)] and 'next' in page


def test_a_trimmed_history_is_marked_incomplete(start):
    api = Client(start().port, timeout_s=60)
    first = api.put('/a').zxid
    for i in range(36):
        expect(api.multi(*({'op': 'set', 'path': '/a', 'data': 'x' * 60000} for _ in range(16))), 200)
    page = next(pages(api, '/a', limit=1000))
    assert not page['complete'] and not next(pages(api, '/a', since='1h'))['complete'] and next(pages(api, '/a', since=page['from']))['complete']
    assert page['from'] > first and all(change['zxid'] > page['from'] for change in page['changes'])


def test_long_paths_make_short_pages(start):
    """Each change in a deep tree is listed with its full path, so ten thousand of them could take hundreds of
    megabytes."""
    api = Client(start('--max-page-bytes', '65536').port)
    levels = 1000
    expect(api.put('/abc' * levels, parents=True), 201)
    got = list(pages(api, '/abc', limit=levels))
    assert [path for _, path, _ in told(got)] == ['/abc' * i for i in range(levels, 0, -1)]
    assert all(sum(len(change['path']) for change in page['changes']) < 70000 for page in got)


@pytest.mark.parametrize('query', ['limit=0', 'limit=10001', 'cursor=x', 'cursor=AXh4', 'since=x', 'wait=1s'])
def test_a_history_checks_its_query(api, top, query):
    expect(api.request('GET', f'/v1/history{top}?{query}'), 400, 'bad-query')


def test_a_forged_cursor_in_the_future_is_cheap(api, top):
    """A search that starts at a zxid far in the future would keep an HTTP worker busy for ever."""
    cursor = base64.urlsafe_b64encode(b'\x01%d.0' % (2 ** 64 - 1)).decode().rstrip('=')
    page = expect(api.request('GET', f'/v1/history{top}?cursor={cursor}'), 200).json
    assert told([page]) == [('created', top, api.stat(top)['czxid'])]


def test_since_in_the_future_is_412(api, top):
    expect(api.request('GET', f'/v1/history{top}?since={api.put(top).zxid + 1000}'), 412, 'future-position')
