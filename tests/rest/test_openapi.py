# SPDX-License-Identifier: Apache-2.0
"""Checks that openapi.yaml is valid, and that it and the daemon agree in both directions."""
import re

import jsonschema
import pytest
import yaml

from harness import contract
from harness.client import expect, target
from harness.lock_entries import LockEntry
from . import specification

METHODS = ('GET', 'HEAD', 'PUT', 'POST', 'DELETE', 'PATCH')
OPERATIONS = [(template, method, operation['operationId'])
              for template, method, operation in contract.operations()]


def url_of(template, top):
    return {'/v1/znodes/{path}': target(top), '/problems/{slug}': '/problems/internal',
            '/console/{file}': '/console/style.css', '/commands/{command}': '/commands/ruok',
            '/v1/sessions/{id}': '/v1/sessions/0x1', '/v1/cluster/members/{name}': '/v1/cluster/members/n1',
            '/v1/sessions/{id}/stream': '/v1/sessions/0x1/stream',
            '/v1/locks/{path}': '/v1/locks' + top, '/v1/groups/{path}': '/v1/groups' + top,
            '/v1/quotas/{path}': '/v1/quotas//', '/v1/history/{path}': '/v1/history' + top,
            '/v1/old-values/{path}': '/v1/old-values' + top,
            '/v1/watch/{path}': '/v1/watch' + top}.get(template, template)


def finite(template, method):
    """Returns a method whose reply ends: HEAD instead of GET for a stream, otherwise `method`."""
    streams = template.startswith('/v1/watch') or template.endswith('/stream')
    return 'HEAD' if streams and method == 'GET' else method


def takes_place(template, method):
    """Returns whether the operation takes a lock or joins a group. Without a TTL, its reply lasts as long as the
    connection."""
    return method == 'POST' and template.startswith(('/v1/locks/', '/v1/groups/'))


def body_of(method):
    return b'{}' if method in ('PUT', 'POST', 'PATCH') else None


def test_operation_ids_are_unique_snake_case_names():
    ids = [name for _, _, name in OPERATIONS]
    assert len(set(ids)) == len(ids)
    for _, method, name in OPERATIONS:
        assert re.fullmatch(r'[a-z]+(_[a-z]+)*', name) and name.endswith('_' + method.lower())


def test_the_contract_is_valid_openapi():
    assert specification.faults(contract.FILE.read_text(encoding='utf-8')) == []


@pytest.mark.parametrize('responses, fault', [
    ("'200': {description: One, two.}", 'unknown member "two."'),
    ("'200': {description: One, headers: {A: {schema: {description: One, two.}}}}", 'unknown member "two."'),
    ("'200': {description: One, content: {a/b: {example: {reason: one, two}}}}", '"two" has no value'),
    ("'200': {description: One, headers: {A: {schema: {items: {minimun: 1}}}}}", 'unknown member "minimun"'),
    ("'200': {description: One, headers: {A: {schema: {type: [string, null]}}}}", 'schema: '),
    ("'200': {$ref: '#/components/responses/A', headers: {}}", 'unknown member "headers"'),
    ("'200': {description: One}, '200': {description: Two}", '"200" is repeated'),
    ("'200': {}", 'lacks "description"'),
    ('200: {description: One}', 'needs quotes'),
])
def test_an_invalid_contract_is_detected(responses, fault):
    text = "{openapi: 3.1.0, info: {title: A, version: '1'}, paths: {/: {get: {responses: {%s}}}}}"
    assert specification.faults(text % "'200': {description: 'One, two.'}") == []
    assert fault in '\n'.join(specification.faults(text % responses))


def test_every_reference_leads_somewhere():
    def walk(node):
        if isinstance(node, dict):
            if '$ref' in node:
                contract.resolve({'$ref': node['$ref']})
            for value in node.values():
                walk(value)
        elif isinstance(node, list):
            for value in node:
                walk(value)
    walk(contract.document())


def test_every_component_is_used():
    text = contract.FILE.read_text(encoding='utf-8')
    for kind, items in contract.document()['components'].items():
        for name in items:
            if kind == 'securitySchemes' or (kind, name) in (('responses', 'MethodNotAllowed'), ('schemas', 'ProblemSlug')):
                continue
            assert f"'#/components/{kind}/{name}'" in text, f'{kind}/{name}'


def test_every_schema_is_a_valid_json_schema():
    for schema in contract.document()['components']['schemas'].values():
        jsonschema.Draft202012Validator.check_schema(schema)


def test_every_operation_and_parameter_is_described():
    for template, method, operation in contract.operations():
        assert operation['summary'] and operation['tags'], (template, method)
        for parameter in operation.get('parameters', []):
            assert contract.resolve(parameter)['description']


def examples(node):
    """Yields (schema, example) for every media type object in the document."""
    if isinstance(node, dict):
        schema = node.get('schema')
        if schema is not None and 'name' not in node:
            if 'example' in node:
                yield schema, node['example']
            for example in node.get('examples', {}).values():
                yield schema, example['value']
        for value in node.values():
            yield from examples(value)
    elif isinstance(node, list):
        for value in node:
            yield from examples(value)


def test_every_example_obeys_its_schema():
    document = contract.document()
    seen = 0
    for schema, example in examples(document):
        jsonschema.Draft202012Validator(
            {**schema, 'components': document['components']}).validate(example)
        seen += 1
    assert seen > 8


# ---- What code generators need ----

def schemas_in(node):
    """Yields each schema in a part of the contract, and those that it contains or refers to. It ignores `x-shapes`, as
    generators do."""
    if isinstance(node, dict):
        for key, value in contract.resolve(node).items():
            yield from with_parts(value) if key == 'schema' else schemas_in(value)
    elif isinstance(node, list):
        for value in node:
            yield from schemas_in(value)


def with_parts(schema):
    if isinstance(schema, dict):
        schema = contract.resolve(schema)
        yield schema
        for part in [*schema.get('properties', {}).values(), *schema.get('oneOf', []), schema.get('items'), schema.get('additionalProperties')]:
            yield from with_parts(part)


@pytest.fixture(scope='module')
def generated():
    """The schemas from which a generator makes types."""
    return list({id(schema): schema for schema in schemas_in(contract.document()['paths'])}.values())


def test_every_integer_has_64_bits(generated):
    """Some generators choose 32 bits otherwise, which holds no time or zxid."""
    integers = [schema for schema in generated if 'integer' in schema.get('type', '')]
    assert len(integers) > 100
    assert [schema for schema in integers if schema.get('format') != 'int64'] == []


def test_every_constant_and_choice_has_a_type(generated):
    assert [schema for schema in generated if {'const', 'enum'} & set(schema) and 'type' not in schema] == []


def test_no_flag_is_a_string(generated):
    assert [schema for schema in generated if 'true' in schema.get('enum', [])] == []


def test_a_generator_can_tell_all_alternatives_apart(generated):
    """It does so by their types, by a member that only one of them requires, or by a discriminator. For other
    alternatives, use one object with `x-shapes`."""
    assert [schema for schema in generated if 'anyOf' in schema] == []
    for schema in (schema for schema in generated if 'oneOf' in schema):
        choices = [contract.resolve(choice) for choice in schema['oneOf']]
        if 'discriminator' in schema:
            member = schema['discriminator']['propertyName']
            assert schema['discriminator']['mapping'] == \
                {contract.resolve(choice)['properties'][member]['const']: choice['$ref'] for choice in schema['oneOf']}
        elif len({choice['type'] for choice in choices}) < len(choices):
            for choice in choices:
                assert choice['type'] == 'object', schema
                assert set(choice['required']).difference(*(other['properties'] for other in choices if other is not choice)), schema


def test_an_object_with_shapes_has_exactly_their_members(generated):
    for schema in (schema for schema in generated if 'x-shapes' in schema):
        shapes = [contract.resolve(shape) for shape in schema['x-shapes']]
        assert set(schema['properties']) == set().union(*(shape['properties'] for shape in shapes))
        assert set(schema['required']) == set.intersection(*(set(shape['required']) for shape in shapes))


def test_no_example_has_a_yaml_alias():
    """ogen parses each example by itself, and so does not find the anchor."""
    def aliases(events):
        depth, inside = 0, None  # `inside` is the depth of the key of the current example
        for event in events:
            if inside is not None and isinstance(event, yaml.AliasEvent):
                yield event.anchor
            depth += isinstance(event, yaml.CollectionStartEvent) - isinstance(event, yaml.CollectionEndEvent)
            if inside is None and getattr(event, 'value', '') in ('example', 'examples'):
                inside = depth
            elif depth == inside:
                inside = None

    assert list(aliases(yaml.parse('{a: &a 1, example: 2, b: *a, c: {examples: [{d: [], e: *b}]}, f: *a}'))) == ['b']
    assert list(aliases(yaml.parse(contract.FILE.read_text(encoding='utf-8'), Loader=yaml.CSafeLoader))) == []


# ---- The contract and the daemon ----

@pytest.mark.parametrize('template, method, name', OPERATIONS, ids=[o[2] for o in OPERATIONS])
def test_every_documented_operation_is_served(api, top, template, method, name):
    url = url_of(template, top) + ('?ttl=1s' if takes_place(template, method) else '')
    method = finite(template, method)
    reply = api.request(method, url, body_of(method))
    assert reply.status != 405, reply
    assert method == 'HEAD' or reply.status < 400 or reply.slug != 'not-found', reply


@pytest.mark.parametrize('template', contract.document()['paths'])
@pytest.mark.parametrize('method', METHODS)
def test_every_other_method_is_405_with_allow(api, top, template, method):
    allowed = contract.allowed(template)
    if method in allowed:
        return
    reply = api.request(method, url_of(template, top), body_of(method))
    expect(reply, 405, None if method == 'HEAD' else 'method-not-allowed')
    assert {name.strip() for name in reply.headers['Allow'].split(',')} == allowed


@pytest.mark.parametrize('template', contract.document()['paths'])
def test_options_names_the_documented_methods(api, top, template):
    reply = expect(api.request('OPTIONS', url_of(template, top)), 204)
    assert {name.strip() for name in reply.headers['Allow'].split(',')} == \
        contract.allowed(template)


# A valid value for each documented query parameter. The tables that follow override it for some operations.
ACCEPTED = {'view': 'stat', 'raw': '', 'encoding': 'base64', 'detail': 'stat&view=children',
            'depth': '1&view=tree', 'limit': '5&view=children', 'consistency': 'local',
            'min_zxid': '0', 'parents': '', 'sequential': '', 'version': '-1', 'recursive': '',
            'verbose': '', 'wait': '0s', 'since': '0&wait=0s', 'initial': '', 'data': '', 'path': '/',
            'ephemeral': '', 'container': '', 'ttl': '1h', 'grace': '500ms', 'match': '*&view=children',
            'sample': '20', 'shared': '', 'slots': '2', 'timeout': '5s', 'token': '1', 'add': '1', 'user': 'web',
            'at': '0', 'dry': 'true', 'contains': 'a&view=tree', 'summary': '&since=24h', 'passive': '',
            'lastEventId': '0', 'widen': '', 'persistent': '&view=object'}
ACCEPTED_BY_PATCH = {'raw': '&add=1'}
ACCEPTED_BY_WATCH = {'since': '0'}
ACCEPTED_BY_HISTORY = {'until': '5&at=5&dry',
                       'since': '0', 'limit': '5&at=0', 'dry': '&at=0', 'time': '0&dry', 'last': '&dry', 'seen': '0&at=0&dry',
                       'inexact': '&at=0&dry', 'ops': '&at=0&seen=0&dry', 'leases': '&at=0&dry'}
ACCEPTED_BY_HISTORY_GET = {'contains': 'a&summary', **ACCEPTED_BY_HISTORY, 'time': '0&summary&since=24h'}
ACCEPTED_BY_DELETE = {'limit': '5&recursive'}
ACCEPTED_BY_PLAIN_LISTS = {'limit': '5'}
PLAIN_LISTS = ('/v1/sessions', '/v1/sessions/{id}', '/v1/locks', '/v1/groups', '/v1/users', '/v1/quotas')
ACCEPTED_BY_GROUPS = {'view': 'members'}
QUERIES = [(template, method, contract.resolve(parameter)['name'])
           for template, method, operation in contract.operations()
           for parameter in operation.get('parameters', [])
           if contract.resolve(parameter)['in'] == 'query']


@pytest.mark.parametrize('template, method, name', QUERIES, ids=lambda value: value.strip('/'))
def test_every_documented_parameter_is_known(api, top, template, method, name):
    url = url_of(template, top)
    if takes_place(template, method):
        with LockEntry(api.port, url, query=f'{name}={ACCEPTED[name]}') as place:
            assert place.status == 200
        return
    if name == 'cursor' and 'sessions' in template:
        for _ in range(2):
            api.request('POST', '/v1/sessions', b'{"timeout_ms": 60000}')
        value = api.request('GET', '/v1/sessions?limit=1').json['next']
    elif name == 'cursor' and template in ('/v1/locks', '/v1/groups'):
        for each in 'ab':
            api.request('POST', f'{template}{top}/{each}?ttl=1h', b'')
        value = api.request('GET', f'{template}?limit=1').json['next']
    elif name == 'cursor' and 'history' in template and method == 'POST':
        at = api.put(top, 'x').zxid
        query = f'dry&ops&limit=1&at={at}&seen={api.put(top + "/a/b", parents=True).zxid}'
        value = api.request('POST', f'{url}?{query}').json['next'] + '&' + query
    elif name == 'cursor' and 'history' in template:
        api.put(top, 'x')
        value = api.request('GET', f'{url}?limit=1').json['next']
    elif name == 'cursor' and template in ('/v1/users', '/v1/quotas'):
        value = 'AWI'
    elif name == 'cursor':
        api.put(top + '/a')
        api.put(top + '/b')
        page = api.request('GET', f'{url}?view=children&limit=1').json
        value = page['next'] + '&view=children'
    else:
        special = ACCEPTED_BY_WATCH if 'watch' in template else \
            ACCEPTED_BY_HISTORY_GET if 'history' in template and method == 'GET' else \
            ACCEPTED_BY_HISTORY if 'history' in template else \
            ACCEPTED_BY_PLAIN_LISTS if template in PLAIN_LISTS else \
            ACCEPTED_BY_GROUPS if 'groups' in template else \
            ACCEPTED_BY_DELETE if method == 'DELETE' else \
            ACCEPTED_BY_PATCH if method == 'PATCH' else {}
        value = special.get(name) or ACCEPTED[name]
    method = finite(template, method)
    reply = api.request(method, f'{url}?{name}={value}', body_of(method))
    # The reply to a HEAD has no problem body to check. A session's stream needs a credential, so it gives 403.
    assert reply.status < 400 or reply.slug != 'bad-query' if method != 'HEAD' \
        else reply.status in ((403,) if template.endswith('/stream') else (200, 204) if 'wait' in name + value else (200,)), reply


@pytest.mark.parametrize('template, method, name', OPERATIONS, ids=[o[2] for o in OPERATIONS])
def test_undocumented_parameters_are_unknown(api, top, template, method, name):
    known = {query for t, m, query in QUERIES if (t, m) == (template, method)}
    method = finite(template, method)
    for query in (set(ACCEPTED) | {'ttl'}) - known:
        reply = api.request(method, f'{url_of(template, top)}?{query}=1', body_of(method))
        assert reply.status == 400, (query, reply)
        assert method == 'HEAD' or reply.slug == 'bad-query', (query, reply)


def test_the_checker_notices_an_undocumented_member():
    with pytest.raises(AssertionError):
        contract.validate('Health', {'status': 'ok', 'surprise': 1})
