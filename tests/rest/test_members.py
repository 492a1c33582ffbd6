# SPDX-License-Identifier: Apache-2.0
"""The members of a single-node cluster, and invitations to it."""
import json
import time

import pytest

from harness.client import Client, expect
from harness.loopback import loopback_address
from harness.node import Daemon
from harness.wait import wait_until

MEMBERS = '/v1/cluster/members'


@pytest.fixture(scope='module')
def place():
    return f'{loopback_address()}:2281'


@pytest.fixture(scope='module')
def open_node(module_path, place):
    """A node that other nodes can reach."""
    server = Daemon(module_path / 'open', '--peer-address', place).start()
    yield server
    server.stop()


@pytest.fixture
def open_api(open_node):
    client = Client(open_node.port)
    yield client
    client.close()


def invite(api, peer, **options):
    return api.request('POST', MEMBERS, json.dumps({'peer': peer}).encode(), **options)


def invited(api):
    return {item['peer']: item['until'] for item in expect(api.request('GET', MEMBERS), 200).json['invited']}


def test_a_cluster_of_one_has_a_member(api):
    itself, = expect(api.request('GET', MEMBERS), 200).json['members']
    assert itself == {'id': 1, 'peer': '', 'role': 'voter', 'wanted': 'as-needed', 'state': 'voting', 'lag_zxids': 0, 'waiting_for': None}
    assert expect(api.request('GET', f'{MEMBERS}/n1'), 200).json == itself


@pytest.mark.parametrize('name', ['n2', 'n0', 'n65537', 'n1x', '1', 'n', 'a.example', '%20'])
def test_an_unknown_member_is_404(api, name):
    for method in ('GET', 'DELETE'):
        expect(api.request(method, f'{MEMBERS}/{name}'), 404, 'no-member')


def test_a_bare_number_is_not_a_member_name(api):
    reply = expect(api.request('DELETE', f'{MEMBERS}/1'), 404, 'no-member')
    assert 'the one with this id is n1' in reply.json['detail']


def want(api, role, **options):
    return api.request('PUT', f'{MEMBERS}/n1', json.dumps({'role': role}).encode(), **options)


def test_the_last_voter_cannot_leave(api):
    wait_until(lambda: want(api, 'as-needed').status == 200, what='that the first node is a member')
    for reply in (api.request('DELETE', f'{MEMBERS}/n1'), want(api, 'spare')):
        expect(reply, 409, 'last-voter')
        assert 'n1 is the only voter' in reply.json['detail']
    assert expect(api.request('GET', f'{MEMBERS}/n1'), 200).json['wanted'] == 'as-needed'


def test_the_preferred_role_can_be_set_and_read(api):
    wait_until(lambda: want(api, 'as-needed').status == 200, what='that the first node is a member')
    key = {'Idempotency-Key': 'wish'}
    assert expect(want(api, 'voter', headers=key), 200).json == {'id': 1, 'wanted': 'voter'}
    assert expect(api.request('GET', f'{MEMBERS}/n1'), 200).json['wanted'] == 'voter'
    expect(want(api, 'as-needed'), 200)
    assert expect(want(api, 'voter', headers=key), 200).headers['Idempotency-Replayed'] == 'true'
    assert expect(api.request('GET', f'{MEMBERS}/n1'), 200).json['wanted'] == 'as-needed'
    expect(api.request('PUT', f'{MEMBERS}/n2', b'{"role":"voter"}'), 404, 'no-member')


@pytest.mark.parametrize('body', [b'', b'{}', b'{"role":""}', b'{"role":"gone"}', b'{"role":null}', b'{"role":1}', b'{"peer":"a"}',
                                  b'{"role":"vote"}', b'{"role":"voter","peer":"a"}'])
def test_an_invalid_role_is_refused(api, body):
    expect(api.request('PUT', f'{MEMBERS}/n1', body), 400, 'bad-json')


def test_a_node_without_a_peer_address_cannot_invite(api):
    reply = expect(invite(api, 'd.example'), 409, 'no-peer-address')
    assert '--peer-address' in reply.json['detail']
    assert invited(api) == {}


@pytest.mark.deep
def test_a_node_reports_its_peer_address(open_api, place):
    itself, = expect(open_api.request('GET', MEMBERS), 200).json['members']
    assert (itself['peer'], itself['role'], itself['state']) == (place, 'voter', 'voting')
    wait_until(lambda: invite(open_api, place).status == 409, what='that it is entered')
    expect(invite(open_api, place), 409, 'member-exists')


def test_local_reads_of_a_reachable_single_node_are_fresh(open_api):
    expect(open_api.put('/fresh', 'x'), 201)

    def staleness():
        return expect(open_api.request('GET', '/v1/znodes/fresh?consistency=local'), 200).headers.all('X-Staleness-Ms')

    wait_until(staleness, what='that the node knows how fresh it is')
    assert int(staleness()[0]) < 10000


def test_an_invitation_is_listed_with_its_expiry(open_api):
    reply = expect(invite(open_api, 'd.example'), 201)
    assert reply.json == {'peer': 'd.example:2190', 'valid_ms': 3600000}
    assert abs(invited(open_api)['d.example:2190'] / 1000 - 3600 - time.time()) < 120
    assert 'd.example:2190' not in str(open_api.request('GET', '/v1/cluster').json)


def test_an_invitation_can_be_repeated(open_api):
    key = {'Idempotency-Key': 'invitation'}
    assert 'Idempotency-Replayed' not in expect(invite(open_api, 'again.example:1', headers=key), 201).headers
    assert expect(invite(open_api, 'again.example:1', headers=key), 201).headers['Idempotency-Replayed'] == 'true'
    expect(invite(open_api, 'again.example:1'), 201)
    assert list(invited(open_api)).count('again.example:1') == 1


@pytest.mark.parametrize('body', [b'', b'{}', b'{"peer":""}', b'{"peer":7}', b'{"peer":"a b"}', b'{"peer":"a:0"}', b'{"peer":"::1"}',
                                  b'{"peer":"a","role":"voter"}', b'["a"]', json.dumps({'peer': 'a' * 255}).encode()])
def test_an_invalid_address_is_not_invited(open_api, body):
    before = invited(open_api)
    expect(open_api.request('POST', MEMBERS, body), 400, 'bad-json')
    assert invited(open_api) == before


def test_preconditions_do_not_apply(open_api):
    for method, url, body in (('POST', MEMBERS, b'{"peer":"a"}'), ('DELETE', f'{MEMBERS}/n1', None)):
        expect(open_api.request(method, url, body, headers={'If-Match': '"1"'}), 400, 'bad-header')
