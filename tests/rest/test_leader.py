# SPDX-License-Identifier: Apache-2.0
"""Requests for a leader (PUT /v1/cluster/leader) in a single-node cluster, including invalid ones."""
import pytest

from client import expect

LEADER = '/v1/cluster/leader'


def test_who_leads_already_goes_on(api):
    for _ in range(2):
        assert expect(api.request('PUT', LEADER, b'{"id":1}'), 200).json == {'id': 1}


def test_who_is_no_member_cannot_lead(api):
    reply = expect(api.request('PUT', LEADER, b'{"id":2}'), 404, 'no-member')
    assert 'there is no member n2' in reply.json['detail']


@pytest.mark.parametrize('body', [b'', b'{}', b'{"id":0}', b'{"id":65536}', b'{"id":"1"}', b'{"id":null}', b'{"id":1.5}',
                                  b'{"id":1,"now":true}', b'[1]', b'1'])
def test_what_names_no_node_is_refused(api, body):
    expect(api.request('PUT', LEADER, body), 400, 'bad-json')


def test_a_session_that_has_ended_may_not_ask(api):
    headers = {'Curlew-Session': '99.00000000000000000000000000000000'}
    assert api.request('PUT', LEADER, b'{"id":1}', headers=headers).status in (400, 403, 410)


def test_preconditions_do_not_apply(api):
    expect(api.request('PUT', LEADER, b'{"id":1}', headers={'If-Match': '"1"'}), 400, 'bad-header')
