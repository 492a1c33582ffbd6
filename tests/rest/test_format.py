# SPDX-License-Identifier: Apache-2.0
"""The state format of a single-node cluster, and requests that must not switch it. See tests/upgrades for clusters
with several releases."""
import json

import pytest

from harness.client import Client, expect
from harness.node import Daemon

FORMAT = '/v1/cluster/format'


@pytest.fixture(scope='module')
def daemon(module_path):
    server = Daemon(module_path / 'data', state_format=18).start()
    yield server
    server.stop()


def test_a_new_node_begins_in_format_20_whatever_its_way_back(start):
    node = start('--way-back', '0s')
    api = Client(node.port)
    expect(api.put('/' + 'n' * 501), 201)
    upgrade = expect(api.request('GET', FORMAT), 200).json
    assert upgrade == {'format': 20, 'state': 'finished', 'next_format': None, 'switch_in_ms': None, 'preview': False, 'detail': upgrade['detail']}
    assert 'switched' not in node.log()
    assert 'cannot go back to 18' in expect(api.request('PUT', FORMAT, b'{"format":18}'), 400, 'bad-arguments').json['detail']


def test_a_node_can_hold_the_switch_back(api):
    upgrade = expect(api.request('GET', FORMAT), 200).json
    assert upgrade == {'format': 18, 'state': 'held', 'next_format': 20, 'switch_in_ms': None, 'preview': False, 'detail': upgrade['detail']}
    cluster = expect(api.request('GET', '/v1/cluster'), 200).json
    assert (cluster['upgrade'], cluster['members'][0]['newest_format']) == (upgrade, 21)
    assert expect(api.request('PUT', FORMAT, b'{"format":18}'), 200).json == upgrade
    assert expect(api.request('PUT', FORMAT + '?dry', b'{"format":20}'), 200).json == upgrade


@pytest.mark.parametrize('body', [
    b'', b'19', b'{}', b'{"format":17}', b'{"format":22}', b'{"format":4294967315}', b'{"format":"19"}', b'{"format":19.0}',
    b'{"format":19,"force":true}', b'{"format":19,"without":3}', b'{"format":19,"without":["n3"]}', b'{"format":19,"without":[0]}',
    b'{"format":19,"without":[65537]}', b'{"format":19,"without":null}', json.dumps({'format': 19, 'without': [1] * 13}).encode()])
def test_a_wrong_body_changes_nothing(api, body):
    expect(api.request('PUT', FORMAT, body), 400, 'bad-json')
    assert api.request('GET', FORMAT).json['format'] == 18


def test_only_members_can_be_left_out(api):
    assert 'node 3, which is not a member' in expect(api.request('PUT', FORMAT, b'{"format":19,"without":[3]}'), 404, 'no-member').json['detail']
    assert api.request('GET', FORMAT).json['format'] == 18


def test_preconditions_do_not_apply(api):
    expect(api.request('PUT', FORMAT, b'{"format":19}', headers={'If-Match': '"1"'}), 400, 'bad-header')


def test_the_switch_survives_a_crash(start):
    node = start(state_format=18)
    api = Client(node.port)
    zxid = expect(api.request('PUT', '/v1/znodes/a', b'1'), 201).json['stat']['mzxid']
    for _ in range(2):
        assert expect(api.request('PUT', FORMAT, b'{"format":20}'), 200).json['state'] == 'finished'
    node.kill()
    api = Client(node.start().port)
    assert expect(api.request('GET', FORMAT), 200).json['format'] == 20
    assert expect(api.request('PUT', '/v1/znodes/a', b'2'), 200).json['stat']['mzxid'] == zxid + 1


def test_a_request_can_name_a_format_between(start):
    api = Client(start(state_format=18).port)
    upgrade = expect(api.request('PUT', FORMAT, b'{"format":19}'), 200).json
    assert upgrade == {'format': 19, 'state': 'held', 'next_format': 20, 'switch_in_ms': None, 'preview': False, 'detail': upgrade['detail']}
    assert 'a node can go back to 0.3.0' in upgrade['detail']


def test_a_request_for_a_format_that_was_passed_changes_nothing(start):
    api = Client(start().port)
    for target in (FORMAT, FORMAT + '?dry'):
        assert expect(api.request('PUT', target, b'{"format":19,"without":[3]}'), 200).json['format'] == 20
