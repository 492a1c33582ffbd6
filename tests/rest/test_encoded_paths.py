# SPDX-License-Identifier: Apache-2.0
"""A path that begins with %2F is decoded as a whole, because clients that are generated from the contract encode it so."""
import urllib.parse

import pytest

from harness import contract
from harness.client import expect
from harness.closed import Closed
from harness.node import Daemon
from harness.streams import Stream

TEMPLATES = [template for template in contract.document()['paths'] if template.endswith('{path}')]


def encoded(path):
    return urllib.parse.quote(path, safe='')


@pytest.mark.parametrize('template', TEMPLATES)
def test_the_example_of_each_route_begins_with_a_slash(template):
    parameter, = (each for each in contract.document()['paths'][template]['parameters'] if each.get('in') == 'path')
    assert parameter['example'].startswith('/')


@pytest.fixture(scope='module')
def without_rights(module_path):
    server = Daemon(module_path / 'closed', '--access', 'closed').start()
    yield Closed(server).user('nobody', {})
    server.stop()


@pytest.mark.parametrize('template, method', [(template, method) for template, method, operation in contract.operations()
                                              if template in TEMPLATES and operation['x-needs'] in ('read', 'write') and method != 'HEAD'])
def test_each_route_checks_the_grants_of_the_decoded_path(without_rights, template, method):
    reply = without_rights.request(method, template.format(path=encoded('/a/b c')), None if method in ('GET', 'DELETE') else b'')
    assert expect(reply, 403).json['path'] == '/a/b c'


def test_each_resource_takes_an_encoded_path(start):
    node = Closed(start('--access', 'closed'))
    path = '/app/a+b %2F ü'
    for method, route, body in [('PUT', 'znodes/{}?parents', b'x'), ('GET', 'znodes/{}', None), ('GET', 'acl/{}', None), ('PUT', 'history/{}', None),
                                ('GET', 'history/{}', None), ('PUT', 'quotas/{}', b'{"max_nodes":9}'), ('GET', 'locks/{}', None),
                                ('GET', 'groups/{}', None)]:
        assert node.root.request(method, '/v1/' + route.format(encoded(path)), body).json['path'] == path
    assert node.root.request('DELETE', '/v1/old-values/' + encoded(path)).status == 200
    with Stream(node.server.port, url=f'/v1/watch/{encoded(path)}?initial', headers={'Authorization': node.root.authorization}) as stream:
        assert stream.next().path == path


def test_the_root_and_a_trailing_slash(api, top):
    assert expect(api.request('GET', '/v1/znodes/%2f'), 200).json['path'] == '/'
    assert expect(api.request('POST', f'/v1/znodes/{encoded(top + "/")}?sequential', b''), 201).json['path'] == top + '/0000000000'
    expect(api.request('PUT', f'/v1/znodes/{encoded(top + "/")}', b''), 400, 'bad-path')


@pytest.mark.parametrize('rest', ['%2Fa', '%2F', '%2fa%2f%252F', '/a', '/a%2Fb'])
def test_location_leads_to_the_new_znode(api, top, rest):
    url = '/v1/znodes/' + encoded(top) + rest
    created = expect(api.request('POST', url + '?sequential&parents', b''), 201)
    assert expect(api.request('GET', urllib.parse.urljoin(url, created.headers['Location'])), 200).json['path'] == created.json['path']


def test_both_spellings_are_the_same_request(api, top):
    expect(api.post(top + '/a', headers={'Idempotency-Key': top}), 201)
    expect(api.request('POST', '/v1/znodes/' + encoded(top + '/a'), b'', {'Idempotency-Key': top}), 201)


@pytest.mark.parametrize('rest', ['a%2Fb', 'a/%2Fb', '%2F%2Fa', '%2Fa%2F..%2Fb', '%2Fa%00', '%2F%ff', '%2Fa%2'])
def test_other_encoded_slashes_and_bad_paths_are_refused(api, rest):
    expect(api.request('PUT', f'/v1/znodes/{rest}?parents', b''), 400, 'bad-path')
