# SPDX-License-Identifier: Apache-2.0
"""Rules that keep the contract usable for the generators of docs/generated-clients.md, and for Swagger UI. They need none
of these programs. test_openapi.py has the rules for types."""
import re

import pytest

from harness import contract
from harness.examples import page

SCHEMAS = contract.document()['components']['schemas']
OPERATIONS = {operation['operationId']: operation for _, _, operation in contract.operations()}
BODIES = {name: operation['requestBody']['content'] for name, operation in OPERATIONS.items() if 'requestBody' in operation}
PARAMETERS = [(name, contract.resolve(parameter)) for name, operation in OPERATIONS.items() for parameter in operation.get('parameters', [])]


def objects_in(node):
    """Yields each mapping in a part of the contract, and in the parts that it refers to."""
    if isinstance(node, dict):
        yield node
        node = [*node.values(), contract.resolve(node) if '$ref' in node else None]
    for value in node if isinstance(node, list) else []:
        yield from objects_in(value)


# The optional members of request bodies, as (name, schema).
OPTIONAL = [(name, member) for schema in objects_in(BODIES) for name, member in schema.get('properties', {}).items() if name not in schema.get('required', [])]


def test_a_body_is_json_or_bytes_or_a_label():
    """openapi-generator takes `*/*` for JSON, and so stores text in quotes. It uses the first type. openapi-python-client
    leaves out an operation that offers neither JSON nor bytes."""
    binary, text = ('application/octet-stream', {'type': 'string', 'format': 'binary'}), ('text/plain', {'type': 'string'})
    others = {name: [(media, body['schema']) for media, body in content.items()] for name, content in BODIES.items()
              if not all(media.endswith('json') for media in content)}
    assert {'znode_put', 'lock_post'} <= others.keys()
    assert [name for name, types in others.items() if types not in ([binary], [text, binary])] == []


def test_json_is_the_first_type_of_a_reply():
    """openapi-generator makes the type of the result from the first one."""
    types = [(name, list(contract.resolve(reply).get('content', {}))) for name, operation in OPERATIONS.items() for reply in operation['responses'].values()]
    assert [name for name, media in types if 'application/json' in media[1:]] == []


def test_no_parameter_is_a_constant():
    """openapi-python-client leaves out the operation. Use `pattern`."""
    assert [(name, parameter['name']) for name, parameter in PARAMETERS if 'const' in contract.resolve(parameter['schema'])] == []


def test_no_boolean_is_a_constant():
    """openapi-generator's Java does not compile, and its Python refuses the reply. Use `x-const`."""
    assert [schema for schema in objects_in(SCHEMAS) if any(isinstance(value, bool) for value in [schema.get('const'), *schema.get('enum', [])])] == []


def test_the_tests_hold_replies_to_x_const():
    contract.validate('DeniedNode', {'path': '/a', 'denied': True})
    with pytest.raises(AssertionError):
        contract.validate('DeniedNode', {'path': '/a', 'denied': False})


def test_no_optional_member_has_its_own_default():
    """openapi-typescript would require the member. Write "The default is `VALUE`" in its description."""
    assert len(OPTIONAL) > 20
    assert [name for name, member in OPTIONAL if 'default' in member] == []


def test_an_optional_list_or_map_is_a_reference_with_a_description():
    """Otherwise openapi-generator's Java sends an empty one. That is an invalid `acl`, and removes a user's `logins`."""
    same_if_empty = {'without'}
    collections = [(name, member) for name, member in OPTIONAL if contract.resolve(member).get('type') in ('array', 'object')]
    assert {name for name, member in collections if not {'$ref', 'description'} <= member.keys()} == same_if_empty


def test_an_object_in_a_request_says_which_members_it_has():
    """Otherwise ogen makes a type without members, and a merge could send only `{}`."""
    assert [schema for schema in objects_in(BODIES) if schema.get('type') == 'object' and not {'properties', 'additionalProperties'} & schema.keys()] == []


def test_the_manual_renames_each_schema_that_is_named_like_a_constructor():
    """openapi-generator's Go makes a function NewUser for the schema User."""
    colliding = {name for name in SCHEMAS if name.startswith('New') and 'properties' in SCHEMAS.get(name[3:], {})}
    assert set(re.findall(r'(\w+)=', re.search(r'-g go .*--model-name-mappings (\S+)', page('docs/generated-clients.md'))[1])) == colliding


@pytest.mark.parametrize('parameter, status', [
    ('min_zxid', '412'), ('If-Match', '412'), ('Curlew-Lock', '412'), ('Curlew-Session', '410'), ('Idempotency-Key', '422')])
def test_an_operation_lists_the_errors_of_its_parameters(parameter, status):
    """A generated client has no type for an error that is not listed."""
    names = [name for name, one in PARAMETERS if one['name'] == parameter]
    assert names and [name for name in names if status not in OPERATIONS[name]['responses']] == []


def test_no_optional_parameter_has_an_example():
    """Swagger UI sends each example, such as a session that does not exist. Use `x-example`."""
    assert [(name, parameter['name']) for name, parameter in PARAMETERS
            if not parameter.get('required') and {'example', 'examples'} & {*parameter, *contract.resolve(parameter['schema'])}] == []


def test_the_servers_are_the_default_address_and_the_node_itself():
    """Generators need an absolute URL first. Swagger UI offers both."""
    assert [server['url'] for server in contract.document()['servers']] == ['http://127.0.0.1:2181', '/']
