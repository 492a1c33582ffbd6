# SPDX-License-Identifier: Apache-2.0
"""PATCH: atomic additions to numbers and merges into JSON values, from many clients. Also the lists of a group, which
interpret values too."""
import concurrent.futures
import json

import pytest

from harness.client import Client, expect, target
from harness.sessions import Session


def patch(api, path, body=b'', headers=None, **query):
    return api.request('PATCH', target(path, query), body, headers)


def merge(api, path, changes, headers=None, **query):
    return patch(api, path, json.dumps(changes).encode(), headers, **query)


# ---- Numbers -------------------------------------------------------------------------------------

def test_add_creates_and_increments_a_counter(api, top):
    made = expect(patch(api, top + '/hits', add=1), 201)
    assert made.json['number'] == 1 and made.headers['Location'] == 'hits'
    assert expect(patch(api, top + '/hits', add=100), 200).json['number'] == 101
    reply = expect(patch(api, top + '/hits', add=-59, raw=True), 200)
    assert reply.body == b'42\n' and reply.headers['Content-Type'].startswith('text/plain')
    assert api.data(top + '/hits') == b'42'
    expect(patch(api, top + '/a/b', add=1), 404, 'no-node')
    expect(patch(api, top + '/a/b', add=1, parents=True), 201)


@pytest.mark.parametrize('body', [b'null', b'null\n', b' null\r\n'])
def test_null_is_no_body_for_add_and_no_patch_for_a_merge(api, top, body):
    api.put(top, '41')
    assert expect(patch(api, top, body, add=1), 200).json['number'] == 42
    api.put(top, '{"a":0}')
    expect(patch(api, top, body), 400, 'bad-json')
    assert api.data(top) == b'{"a":0}'


@pytest.mark.parametrize('body', [b'{}', b'"null"', b'nul', b'NULL', b'null 5', b'null\0', b'\n'])
def test_add_refuses_every_other_body(api, top, body):
    api.put(top, '41')
    expect(patch(api, top, body, add=1), 400, 'bad-request')
    assert api.data(top) == b'41'


def test_concurrent_additions_get_distinct_numbers(daemon, top):
    def take(_):
        api = Client(daemon.port)
        numbers = [int(expect(patch(api, top + '/n', add=1, raw=True), 200).body) for _ in range(25)]
        api.close()
        return numbers

    first = Client(daemon.port)
    expect(patch(first, top + '/n', add=0), 201)
    with concurrent.futures.ThreadPoolExecutor(8) as pool:
        numbers = [number for taken in pool.map(take, range(8)) for number in taken]
    assert sorted(numbers) == list(range(1, 201))
    first.close()


def test_a_retry_gets_the_same_number(api, top):
    key = {'Idempotency-Key': 'k' + top[-20:]}
    first = expect(patch(api, top + '/n', add=5, headers=key), 201)
    again = expect(patch(api, top + '/n', add=5, headers=key), 201)
    assert again.json == first.json and again.headers['Idempotency-Replayed'] == 'true'
    assert api.data(top + '/n') == b'5'
    expect(patch(api, top + '/n', add=6, headers=key), 422, 'key-reused')


def test_a_value_that_is_not_a_number_is_not_changed(api, top):
    api.put(top, 'blue')
    problem = expect(patch(api, top, add=1), 422, 'wrong-value').json
    assert problem['outcome'] == 'not_applied' and top in problem['detail']
    assert api.data(top) == b'blue'
    expect(patch(api, top, b'1', add=1), 400, 'bad-request')
    expect(patch(api, top, add='x'), 400, 'bad-query')
    expect(patch(api, top, add=2**53), 400, 'bad-query')


def test_a_counter_keeps_its_line_end(api):
    api.put('/ended', b'41\r\n')
    assert expect(patch(api, '/ended', add=1, raw=True), 200).body == b'42\n'
    assert api.data('/ended') == b'42\r\n'
    api.put('/ended', b'9007199254740991\n')
    assert 'outside the range' in expect(patch(api, '/ended', add=1), 422, 'wrong-value').json['detail']


def test_an_addition_obeys_preconditions(api, top):
    etag = api.put(top, '1').etag
    expect(patch(api, top, add=1, headers={'If-Match': etag}), 200)
    expect(patch(api, top, add=1, headers={'If-Match': etag}), 412, 'precondition-failed')
    expect(patch(api, top, add=1, version=1), 412, 'bad-version')
    assert api.data(top) == b'2'


# ---- JSON ----------------------------------------------------------------------------------------

def test_members_are_merged(api, top):
    api.put(top, '{"pool":{"max":10,"old":1},"rate":1.50}')
    reply = expect(merge(api, top, {'pool': {'max': 20, 'old': None}}), 200)
    assert api.data(top) == b'{"pool":{"max":20},"rate":1.50}'
    assert reply.etag and 'number' not in reply.json
    assert expect(merge(api, top + '/new', {'a': 1, 'b': None}), 201).headers['Location'] == 'new'
    assert api.data(top + '/new') == b'{"a":1}'


def test_a_merge_into_a_deep_document_changes_only_its_own_bytes(api, top):
    def document(leaf):
        return b'{"a":' * 63 + leaf + b'}' * 63 + b'\n'

    api.put(top, document(b'{"b": 1.50, "c": 1}'))
    expect(patch(api, top, document(b'{"c":2}')), 200)
    assert api.data(top) == document(b'{"b": 1.50, "c": 2}')
    assert 'the limit is 64 levels' in expect(patch(api, top, document(b'{"c":[]}')), 400, 'bad-json').json['detail']


def test_a_merge_does_not_replace_a_counter(api, top):
    api.put(top, '41')
    assert '?add=' in expect(merge(api, top, {'add': 1}), 422, 'wrong-value').json['detail']
    assert api.data(top) == b'41'


@pytest.mark.parametrize('value', ['[1, 2]', '[]', '"text"', 'true', '1.5', 'null'])
def test_a_merge_replaces_other_values_as_the_rfc_says(api, top, value):
    api.put(top, value + '\n')
    expect(merge(api, top, {'a': 1}), 200)
    assert api.data(top) == b'{"a":1}\n'


def test_no_change_is_lost(daemon, api, top):
    api.put(top, '{}')

    def change(worker):
        client = Client(daemon.port)
        for i in range(20):
            expect(merge(client, top, {f'{worker}.{i}': i}), 200)
        client.close()

    with concurrent.futures.ThreadPoolExecutor(6) as pool:
        list(pool.map(change, range(6)))
    assert len(json.loads(api.data(top))) == 120
    assert api.stat(top)['version'] == 121


def test_a_retry_of_a_merge_changes_nothing(api, top):
    api.put(top, '{}')
    key = {'Idempotency-Key': 'm' + top[-20:]}
    first = expect(merge(api, top, {'a': 1}, key), 200)
    api.put(top, 'no JSON any more')
    again = expect(merge(api, top, {'a': 1}, key), 200)
    assert again.json == first.json and again.headers['Idempotency-Replayed'] == 'true'
    expect(merge(api, top, {'a': 2}, key), 422, 'key-reused')
    assert api.data(top) == b'no JSON any more'


def test_a_merge_is_replayed_after_its_session_has_ended(api, top):
    session = Session(api, 60000)
    headers = {**session.headers, 'Idempotency-Key': session.id}
    api.put(top, '{}')
    first = expect(merge(api, top, {'a': 1}, headers), 200)
    expect(session.close(), 204)
    assert expect(merge(api, top, {'a': 1}, headers), 200).json == first.json
    expect(merge(api, top, {'a': 1}, session.headers), 410, 'session-expired')


@pytest.mark.parametrize('body', [b'', b'[1]', b'5', b'blue', b'{"a":1,"a":2}', b'{"a":18446744073709551616}'])
def test_other_bodies_are_refused(api, top, body):
    api.put(top, '{"a":0}')
    expect(patch(api, top, body), 400, 'bad-json')
    assert api.data(top) == b'{"a":0}'


def test_a_value_that_is_not_json_is_not_changed(api, top):
    api.put(top, 'blue')
    expect(merge(api, top, {'a': 1}), 422, 'wrong-value')
    expect(merge(api, top, {'a': 1}, raw=True), 400, 'bad-query')
    assert api.data(top) == b'blue'


def test_a_merge_obeys_preconditions(api, top):
    etag = api.put(top, '{}').etag
    for headers in ({'If-Match': etag}, {'If-Match': '*'}):
        expect(merge(api, top, {'a': 1}, headers), 200)
    for headers in ({'If-Match': etag}, {'If-None-Match': '*'}):
        problem = expect(merge(api, top, {'a': 1}, headers), 412, 'precondition-failed').json
        assert problem['current']['version'] == 3
    expect(merge(api, top, {'a': 1}, version=0), 412, 'bad-version')
    expect(merge(api, top + '/x', {'a': 1}, {'If-Match': '*'}), 412, 'precondition-failed')
    expect(merge(api, top + '/x', {'a': 1}, version=0), 404, 'no-node')
    expect(merge(api, top + '/x', {'a': 1}, {'If-None-Match': '*'}), 201)
    expect(merge(api, top + '/y/z', {'a': 1}), 404, 'no-node')
    expect(merge(api, top + '/y/z', {'a': 1}, parents=True), 201)


def test_a_merge_whose_result_is_too_large_is_413(start):
    api = Client(start('--max-body-bytes', '1024').port)
    expect(merge(api, '/a', {'a': 'x' * 600}), 201)
    expect(merge(api, '/a', {'b': 'x' * 600}), 413, 'body-too-large')
    assert b'"b"' not in api.data('/a')


# ---- The values of a group -----------------------------------------------------------------------

def test_a_group_reads_addresses_as_echo_jq_and_editors_save_them(api, top):
    group = '/v1/groups' + top
    session = Session(api, 60000)
    api.put(top)
    for value in b'a:1\n', b'\xef\xbb\xbfb:2\r\n', b'\xef\xbb\xbf\n{\n"address": "c",\n"port": 3\n}\n', b'\n':
        expect(api.request('POST', f'/v1/znodes{top}/m?sequential&ephemeral', value, session.headers), 201)
    assert [each['targets'] for each in expect(api.request('GET', group + '?view=prometheus'), 200).json] == [['a:1'], ['b:2'], ['c:3']]
    assert expect(api.request('GET', group + '?raw'), 200).body == b'a:1\nb:2\n{ "address": "c", "port": 3 }\n\n'
