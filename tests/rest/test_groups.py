# SPDX-License-Identifier: Apache-2.0
"""The list of groups, and the changes that end the long poll of a group or lock."""
import concurrent.futures
import contextlib

import pytest

from harness.client import Client, expect
from harness.exposition import POLLS, gauge
from harness.wait import wait_until


def enter(api, target, value=''):
    return int(expect(api.request('POST', target + '?ttl=1h', value.encode()), 200).body)


def pages(api, limit, cursor=''):
    while True:
        page = expect(api.request('GET', f'/v1/groups?limit={limit}{cursor}'), 200).json
        yield [(group['path'], group['members']) for group in page['groups']]
        if 'next' not in page:
            return
        cursor = '&cursor=' + page['next']


def ephemeral(api, path, value):
    session = expect(api.request('POST', '/v1/sessions', b'{"timeout_ms": 600000}'), 201).json['credential']
    expect(api.request('POST', f'/v1/znodes{path}?ephemeral&parents', value.encode(), headers={'Curlew-Session': session}), 201)


@contextlib.contextmanager
def waiting(port, target):
    """Yields the future reply of a poll that the node has parked."""
    with contextlib.closing(Client(port)) as client, concurrent.futures.ThreadPoolExecutor() as pool:
        reply = pool.submit(client.request, 'GET', target)
        wait_until(lambda: gauge(port, **POLLS) > 0 or reply.done())
        yield reply


def test_each_group_is_listed_once_with_its_members(start):
    api = Client(start().port)
    assert list(pages(api, 10)) == [[]]
    for name in 'bacbab':
        enter(api, '/v1/groups/' + name)
    enter(api, '/v1/locks/a')
    enter(api, '/v1/locks/only-a-lock')
    expect(api.put('/b/member-', 'no member'), 201)
    ephemeral(api, '/b/instance', 'a member')
    ephemeral(api, '/only-ephemeral/instance', '')
    sizes = [(path, len(api.request('GET', '/v1/groups' + path).json['members'])) for path in ('/b', '/a', '/c')]
    assert sizes[0] == ('/b', 4)
    assert list(pages(api, 10)) == [sizes]
    assert list(pages(api, 2)) == [sizes[:2], sizes[2:]]


def test_a_group_whose_oldest_member_leaves_between_pages_is_not_missed(start):
    api = Client(start().port)
    tokens = [enter(api, '/v1/groups/' + name) for name in 'abcb']
    listing = pages(api, 1)
    assert next(listing) == [('/a', 1)]
    expect(api.request('DELETE', f'/v1/groups/b?token={tokens[1]}'), 204)
    assert list(listing) == [[('/c', 1)], [('/b', 1)]]


@pytest.mark.parametrize('kind', ['groups', 'locks'])
def test_a_new_value_ends_a_poll_and_a_renewal_does_not(api, top, kind):
    target = f'/v1/{kind}{top}'
    token = enter(api, target, 'old:1')
    expect(api.put(top + '/settings', 'a'), 201)
    since = api.request('GET', target).zxid
    with waiting(api.port, f'{target}?raw&wait=5m&since={since}') as reply:
        for body in (b'', b'old:1'):
            expect(api.request('PUT', f'{target}?token={token}', body), 200)
        expect(api.put(top + '/settings', 'b'), 200)
        expect(api.request('GET', f'{target}?wait=0s&since={since}'), 204)
        expect(api.request('PUT', f'{target}?token={token}', b'new:1'), 200)
        assert expect(reply.result(), 200).body == b'new:1\n'
    expect(api.request('PUT', f'{target}?token={token}', b''), 200)
    assert expect(api.request('GET', f'{target}?raw&wait=5m&since={since}'), 200).body == b'new:1\n'
    expect(api.request('GET', f'{target}?wait=0s&since={reply.result().zxid}'), 204)


@pytest.mark.deep
def test_the_poll_of_a_large_group_misses_no_address_in_its_pauses(start):
    """With 1,000 children, a poll pauses for 1 s after each comparison."""
    api, target = Client(start().port), '/v1/groups/web'
    token = enter(api, target, 'old:1')
    for first in range(0, 1000, 100):
        expect(api.multi(*({'op': 'create', 'path': f'/web/{number}'} for number in range(first, first + 100))), 200)
    since = api.request('GET', target).zxid
    with waiting(api.port, f'{target}?raw&wait=5m&since={since}') as reply:
        expect(api.request('PUT', f'{target}?token={token}', b''), 200)
        assert not concurrent.futures.wait([reply], timeout=1.2).done  # the end of a pause does not end the poll
        expect(api.request('PUT', f'{target}?token={token}', b'new:1'), 200)
        assert expect(reply.result(), 200).body == b'new:1\n'


def test_one_new_address_among_renewals_ends_a_poll(api, top):
    target = '/v1/groups' + top
    tokens = [enter(api, target, f'old:{number}') for number in range(5)]
    for changed in tokens:
        since = api.request('GET', target).zxid
        for token in tokens:
            expect(api.request('PUT', f'{target}?token={token}', b'new' if token == changed else b''), 200)
        expect(api.request('GET', f'{target}?wait=0s&since={since}'), 200)


@pytest.mark.parametrize('size', [0, 100000])
def test_a_new_value_of_an_ephemeral_child_ends_a_poll(api, top, size):
    ephemeral(api, top + '/instance', 'a' * (size or 1))
    since = api.request('GET', '/v1/groups' + top).zxid
    with waiting(api.port, f'/v1/groups{top}?raw&wait=5m&since={since}') as reply:
        expect(api.put(top + '/instance', 'b' * size), 200)
        assert expect(reply.result(), 200).body == b'b' * size + b'\n'
    expect(api.request('GET', f'/v1/groups{top}?wait=0s&since={since}'), 200)


def test_a_new_address_ends_a_poll_after_the_history_was_erased(start):
    api = Client(start().port)
    token = enter(api, '/v1/groups/web', 'old:1')
    since = api.request('GET', '/v1/groups/web').zxid
    expect(api.request('PUT', f'/v1/groups/web?token={token}', b'new:1'), 200)
    assert api.request('DELETE', '/v1/old-changes').status < 300
    expect(api.request('GET', f'/v1/groups/web?wait=0s&since={since}'), 200)
