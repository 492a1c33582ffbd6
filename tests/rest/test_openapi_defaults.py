# SPDX-License-Identifier: Apache-2.0
"""Stating a default changes nothing. Several generated clients, and Swagger UI, send every default of the contract."""
import json
import re
import urllib.parse

import pytest

from harness import contract
from harness.client import expect
from harness.closed import Closed
from harness.sessions import Session

# Bodies that replace the example of the contract, because that does not leave out every member with a default.
BODIES = {'multi_post': {'ops': [
    {'op': 'check', 'path': '/app'}, {'op': 'create', 'path': '/app/a', 'data': 'YQ=='}, {'op': 'set', 'path': '/app/a', 'data': 'Yg=='},
    {'op': 'put', 'path': '/app/a', 'data': 'Yw=='}, {'op': 'create', 'path': '/app/b'}, {'op': 'delete', 'path': '/app/b'},
    {'op': 'set_acl', 'path': '/app/a', 'acl': ['world:anyone:r']}]}}
CHANGING_HEADERS = ('date', 'x-request-id', 'server-timing', 'content-length')
CHANGING_MEMBERS = re.compile(rb'"(request_id|ctime|mtime|time)":[^,}]+')


def parameters_of(template, operation):
    return [contract.resolve(one) for one in contract.document()['paths'][template].get('parameters', []) + operation.get('parameters', [])]


def body_of(operation):
    """Returns the description of the JSON body, with its schema and examples."""
    return next((body for media, body in operation.get('requestBody', {}).get('content', {}).items() if media.endswith('json')), {'schema': {}})


def member_defaults(schema):
    """Returns {name: default} for the members of an object. That includes the defaults in their descriptions."""
    found = {name: contract.default_of({**contract.resolve(member), **member}) for name, member in schema.get('properties', {}).items()}
    return {name: value for name, value in found.items() if value is not None}


def objects_with_defaults(schema):
    schema = contract.resolve(schema)
    parts = [*schema.get('properties', {}).values(), *schema.get('oneOf', []), *([schema['items']] if 'items' in schema else [])]
    return ([schema] if member_defaults(schema) else []) + [found for part in parts for found in objects_with_defaults(part)]


def with_defaults(value, schema, stated):
    """Returns the value with all defaults of its members. Adds (id of the schema, member) to `stated` for each."""
    schema = contract.resolve(schema)
    if 'discriminator' in schema:
        schema = contract.resolve({'$ref': schema['discriminator']['mapping'][value[schema['discriminator']['propertyName']]]})
    if isinstance(value, list):
        return [with_defaults(item, schema.get('items', {}), stated) for item in value]
    if not isinstance(value, dict):
        return value
    stated.update((id(schema), name) for name in member_defaults(schema).keys() - value.keys())
    return {**member_defaults(schema), **{name: with_defaults(member, schema.get('properties', {}).get(name, {}), stated) for name, member in value.items()}}


def both_bodies(operation):
    """Returns the body without and with its defaults."""
    body, stated = body_of(operation), set()
    if not body['schema']:
        return None, None
    plain = BODIES.get(operation['operationId']) or body.get('example') or next(iter(body['examples'].values()))['value']
    full = with_defaults(plain, body['schema'], stated)
    assert stated == {(id(one), name) for one in objects_with_defaults(body['schema']) for name in member_defaults(one)}, 'extend BODIES'
    return json.dumps(plain).encode(), json.dumps(full).encode()


def defaults_of(parameters):
    return [(one, schema['default']) for one in parameters for schema in [contract.resolve(one['schema'])] if 'default' in schema]


def further_arguments(parameters):
    """Returns each flag, and a long poll. A default that is only right for the plain request would break these."""
    return [(one, '0s' if one['name'] == 'wait' else True) for one in parameters if one['name'] == 'wait' or one['schema'].get('type') == 'boolean']


def furnished(node):
    """Creates what the examples of the contract name. Returns a client, and the values that replace examples."""
    api = Closed(node).user('admin', {'/': 'admin'})
    for path in ('/app/config', '/app/config/a', '/config', '/web/a'):
        expect(api.put(path, 'x', parents=True), 201)
    for method, url, body in (('POST', '/v1/locks/jobs/report?ttl=1h', b'n1'), ('POST', '/v1/groups/web?ttl=1h', b'web:80'),
                              ('PUT', '/v1/users/web', b'{}'), ('PUT', '/v1/quotas/web', b'{"max_nodes":100}')):
        assert api.request(method, url, body).status in (200, 201)
    return api, {'/v1/sessions/{id}': Session(api, 60000).url.rpartition('/')[2], '/v1/cluster/members/{name}': 'n1'}


def result(scene, template, method, arguments, body):
    """Sends a request with these (parameter, value). Returns the reply without the parts that differ each time."""
    api, names = scene
    texts = {place: {one['name']: value if isinstance(value, str) else json.dumps(value) for one, value in arguments if one['in'] == place}
             for place in ('path', 'query', 'header')}
    path = template.format(**{name: urllib.parse.quote(names.get(template, value), safe='') for name, value in texts['path'].items()})
    reply = api.request(method, f'{path}?{urllib.parse.urlencode(texts["query"])}', body, texts['header'])
    return {'status': reply.status, 'headers': [pair for pair in reply.headers.pairs if pair[0] not in CHANGING_HEADERS],
            'body': CHANGING_MEMBERS.sub(b'', reply.body),
            'znodes': method not in ('GET', 'HEAD') and CHANGING_MEMBERS.sub(b'', api.get('/app', view='tree', detail='data').body)}


@pytest.fixture(scope='module')
def shared(daemon):
    return furnished(daemon)


@pytest.mark.parametrize('template, method, operation', [
    pytest.param(template, method, operation, id=operation['operationId']) for template, method, operation in contract.operations()
    if defaults_of(parameters_of(template, operation)) or objects_with_defaults(body_of(operation)['schema'])])
def test_an_operation_gives_the_same_result_with_its_defaults(shared, start, template, method, operation):
    def send(arguments, body):
        return result(shared if method in ('GET', 'HEAD') else furnished(start()), template, method, arguments, body)

    parameters = parameters_of(template, operation)
    required = [(one, one['example']) for one in parameters if one.get('required')]
    plain_body, full_body = both_bodies(operation)
    for further in [[], *([one] for one in further_arguments(parameters))]:
        plain = send(required + further, plain_body)
        assert further or plain['status'] < 300, plain
        assert send(defaults_of(parameters) + required + further, full_body) == plain, further
