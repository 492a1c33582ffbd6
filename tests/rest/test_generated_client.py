# SPDX-License-Identifier: Apache-2.0
"""Uses a client that Perl's OpenAPI::Client makes from /openapi.json. It checks each call against the contract, and
builds the request by the rules of OpenAPI alone."""
import hashlib
import json
import pathlib
import subprocess

import pytest

from harness.needs import need
from harness.pace import patience

PERL = '/usr/bin/perl'
META_SCHEMA = b'https://spec.openapis.org/oas/3.1/schema/2021-05-20'


@pytest.fixture(scope='module')
def call(daemon, module_path):
    """Returns a function that calls an operation of the client, and returns the body of the reply."""
    need('openapi-client')
    # The library would download the schema of OpenAPI 3.1, so its cache gets an empty one. specification.py does that check.
    (module_path / hashlib.md5(META_SCHEMA).hexdigest()).write_text('{}')
    client = subprocess.Popen([PERL, pathlib.Path(__file__).with_name('generated_client.pl'), f'http://127.0.0.1:{daemon.port}'],
                              stdin=subprocess.PIPE, stdout=subprocess.PIPE, encoding='utf-8',
                              env={'JSON_VALIDATOR_CACHE_PATH': str(module_path), 'MOJO_REQUEST_TIMEOUT': str(patience(20))})

    def run(operation, status, body=None, **parameters):
        print(json.dumps([operation, parameters, body]), file=client.stdin, flush=True)
        target, got, reply = json.loads(client.stdout.readline())
        assert got == status, (target, reply)
        return reply

    yield run
    client.communicate(timeout=patience(20))


def test_it_reaches_a_nested_path_and_sends_flags(call, api, top):
    path = f'{top}/a b/ü?'
    assert call('znode_put', 404, 'hello', path=path, parents=False)['type'] == '/problems/no-node'
    call('znode_put', 201, 'hello', path=path, parents=True)
    assert api.data(path) == b'hello'
    assert call('znode_get', 200, path=path)['data'] == 'hello'
    assert call('znode_get', 200, path=top, view='children')['children'] == ['a b']


def test_it_sends_and_receives_a_number_of_53_bits(call, top):
    assert call('znode_patch', 200, path=top, add=2 ** 53 - 1)['number'] == 2 ** 53 - 1


def test_its_call_for_a_lock_returns(call, top):
    path, lease = f'{top}/jobs/report', {'ttl': '1h', 'Accept': 'application/json'}
    token = call('lock_post', 200, 'first', path=path, **lease)['token']
    assert call('lock_post', 409, 'second', path=path, **lease)['type'] == '/problems/lock-held'
    assert call('lock_put', 200, '', path=path, token=token)['value'] == 'first'
    call('lock_delete', 204, path=path, token=token)
    assert call('lock_post', 200, 'second', path=path, **lease)['token'] > token


def test_its_call_to_join_a_group_returns(call, top):
    call('group_post', 200, 'web:80', path=f'{top}/web', ttl='1h', Accept='application/json')
    assert [member['value'] for member in call('group_get', 200, path=f'{top}/web')['members']] == ['web:80']


def test_it_sends_a_multi(call, api, top):
    call('multi_post', 200, {'ops': [{'op': 'check', 'path': top, 'version': 0}, {'op': 'put', 'path': f'{top}/a', 'data': 'x'}]})
    assert api.data(f'{top}/a') == b'x'
