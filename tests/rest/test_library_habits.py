# SPDX-License-Identifier: Apache-2.0
"""What HTTP libraries and proxies do by themselves: they send an empty body in several ways, add the parameter `_`, and
believe the length of a 304. tests/examples/test_http_clients.py runs the libraries themselves."""
import json

import pytest

from harness.client import Wire, expect
from harness.http2 import Connection
from harness.sessions import Session


def without_length(daemon, version, url):
    if version == 2:
        with Connection(daemon.port) as connection:
            return connection.request('PUT', url)
    with Wire(daemon.port, f'PUT {url} HTTP/1.1\r\nHost: localhost\r\n\r\n'.encode()) as wire:
        return wire.response()


def in_chunks(method, url, chunks='', headers=None):
    lines = ''.join(f'{name}: {value}\r\n' for name, value in (headers or {}).items())
    return f'{method} {url} HTTP/1.1\r\nHost: localhost\r\nTransfer-Encoding: chunked\r\n{lines}\r\n{chunks}0\r\n\r\n'.encode()


@pytest.mark.parametrize('version', [1, 2])
@pytest.mark.parametrize('kind', ['locks', 'groups'])
def test_a_renewal_needs_no_length_and_keeps_the_value(daemon, api, top, kind, version):
    token = int(expect(api.request('POST', f'/v1/{kind}{top}?ttl=10m', b'a:80'), 200).body)
    entry = expect(without_length(daemon, version, f'/v1/{kind}{top}?token={token}'), 200).json
    assert (entry['value'], api.data(entry['path']), api.stat(entry['path'])['version']) == ('a:80', b'a:80', 1)


@pytest.mark.parametrize('version', [1, 2])
def test_a_forgotten_body_changes_nothing(daemon, api, top, version):
    written = expect(api.put(top, 'value'), 200).zxid
    for url in ('/v1/znodes', '/v1/znodes' + top):
        expect(without_length(daemon, version, url), 411, 'length-required')
    for url in ('acl', 'acl' + top, 'quotas' + top, 'cluster/leader', 'cluster/format', 'cluster/members/1'):
        expect(without_length(daemon, version, '/v1/' + url), 400, 'bad-json')
    assert api.get(top).zxid == written


def test_a_route_without_a_body_accepts_an_empty_one_in_chunks(daemon, api, top):
    session = Session(api, 60000)
    with Wire(daemon.port) as wire:
        wire.send(in_chunks('PUT', session.url, headers=session.headers))
        expect(wire.response(), 200)
        wire.send(in_chunks('DELETE', '/v1/znodes' + top, '9\r\nversion=3\r\n'))
        assert 'DELETE takes no body' in expect(wire.response(), 400, 'bad-request').json['detail']
        wire.send(in_chunks('DELETE', '/v1/znodes' + top))
        expect(wire.response(), 204)


def test_a_body_without_a_length_is_refused_over_http2_if_the_route_takes_none(daemon, api, top):
    with Connection(daemon.port) as connection:
        exchange = connection.begin('DELETE', '/v1/znodes' + top, end=False)
        exchange.send(b'version=3')
        expect(exchange.response(), 400, 'bad-request')
    assert api.stat(top)


@pytest.mark.http1
@pytest.mark.parametrize('url', ['/v1/znodes/', '/v1/znodes/?view=children', '/console/', '/curlew.js'])
def test_a_304_announces_no_bytes(daemon, api, url):
    headers = {'If-None-Match': api.request('GET', url).etag}
    assert expect(api.request('GET', url, headers=headers), 304).headers['Content-Length'] == '0'
    with Connection(daemon.port) as connection:
        assert 'Content-Length' not in expect(connection.request('GET', url, headers=headers), 304).headers


@pytest.mark.parametrize('query', ['_=1763800000000', '_', '_=1&_=2', '%5F=%'])
def test_the_parameter_against_caches_is_ignored(api, top, query):
    expect(api.put(top, 'value'), 200)
    assert expect(api.request('GET', f'/v1/znodes{top}?{query}&raw'), 200).body == b'value'
    for url in ('/', '/livez', '/metrics', '/v1/cluster', '/v1/sessions'):
        expect(api.request('GET', f'{url}?{query}'), 200)


@pytest.mark.parametrize('query', ['_raw', '__=1', '_=1&what'])
def test_other_unknown_parameters_are_refused(api, top, query):
    expect(api.request('GET', f'/v1/znodes{top}?{query}'), 400, 'bad-query')


def test_the_parameter_against_caches_does_not_make_another_request(api, top):
    replies = [expect(api.request('PATCH', f'/v1/znodes{top}/count?add=1{more}', headers={'Idempotency-Key': top}), 201) for more in ('&_=1', '&_=2', '')]
    assert ['Idempotency-Replayed' in reply.headers for reply in replies] == [False, True, True]
    assert json.loads(api.data(top + '/count')) == 1
