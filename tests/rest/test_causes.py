# SPDX-License-Identifier: Apache-2.0
"""A request that is too large is told which limit it has passed, and what helps."""
import json

import pytest

from harness.client import Wire, expect


@pytest.mark.parametrize('entries', [257, 600])
def test_a_long_access_list_is_named(api, entries):
    body = json.dumps({'acl': [f'ip:10.0.{i // 256}.{i % 256}:r' for i in range(entries)]})
    assert 'access list' in expect(api.request('PUT', '/v1/acl/a', body.encode()), 400, 'bad-json').json['detail']


@pytest.mark.parametrize('line, advised', [('POST /v1/multi', True), ('PUT /v1/znodes/a', False)])
def test_only_a_large_multi_is_advised_to_use_base64(daemon, line, advised):
    with Wire(daemon.port, f'{line} HTTP/1.1\r\nHost: localhost\r\nContent-Length: 1440000\r\nExpect: 100-continue\r\n\r\n'.encode()) as wire:
        assert ('base64' in expect(wire.response(), 413).json['detail']) == advised
