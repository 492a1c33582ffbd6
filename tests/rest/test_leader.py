# SPDX-License-Identifier: Apache-2.0
"""Requests for a leader (PUT /v1/cluster/leader) in a single-node cluster, including invalid ones."""
import pytest

from harness.client import expect

LEADER = '/v1/cluster/leader'


def test_requesting_the_current_leader_succeeds(api):
    for _ in range(2):
        assert expect(api.request('PUT', LEADER, b'{"id":1}'), 200).json == {'id': 1}


def test_requesting_a_non_member_as_leader_is_404(api):
    reply = expect(api.request('PUT', LEADER, b'{"id":2}'), 404, 'no-member')
    assert 'there is no member n2' in reply.json['detail']


@pytest.mark.parametrize('body', [b'', b'{}', b'{"id":0}', b'{"id":65536}', b'{"id":"1"}', b'{"id":null}', b'{"id":1.5}',
                                  b'{"id":1,"now":true}', b'[1]', b'1'])
def test_a_body_without_a_valid_node_id_is_refused(api, body):
    expect(api.request('PUT', LEADER, body), 400, 'bad-json')


def test_a_request_with_an_invalid_session_is_refused(api):
    headers = {'Curlew-Session': '99.00000000000000000000000000000000'}
    assert api.request('PUT', LEADER, b'{"id":1}', headers=headers).status in (400, 403, 410)


def test_preconditions_do_not_apply(api):
    expect(api.request('PUT', LEADER, b'{"id":1}', headers={'If-Match': '"1"'}), 400, 'bad-header')
