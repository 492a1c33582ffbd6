# SPDX-License-Identifier: Apache-2.0
"""Finds mistakes that a YAML parser accepts but that make a document invalid OpenAPI 3.1, or change its meaning.

The usual one is a comma in a flow mapping: {description: One, two.} has the description "One" and a second member "two."."""
import jsonschema
import yaml

from harness.contract import METHODS


def kind(required='', optional='', **nested):
    """A kind of object: (its required members, {each allowed member: the kind of its value, or None for a plain value}).
    [K] is a list of objects of kind K, and {'*': K} is a map from any name to them."""
    return required.split(), {**dict.fromkeys(f'{required} {optional}'.split()), **nested}


HEADER = {'schema': 'schema', 'content': {'*': 'media'}, 'examples': {'*': 'example'}}
# The part of OpenAPI 3.1 and JSON Schema 2020-12 that openapi.yaml needs. Add a member only if the specification allows it.
KINDS = {
    'document': kind('openapi info', info='info', servers=['server'], tags=['tag'], paths={'*': 'path'}, components='components',
                     security=None),
    'info': kind('title version', 'summary description', license='license'),
    'license': kind('name', 'identifier url'),
    'server': kind('url', 'description'),
    'tag': kind('name', 'description'),
    'components': kind(schemas={'*': 'schema'}, responses={'*': 'response'}, parameters={'*': 'parameter'}, headers={'*': 'header'},
                       securitySchemes={'*': 'scheme'}),
    'scheme': kind('type', 'scheme description'),
    'path': kind('', 'summary description', parameters=['parameter'], **dict.fromkeys(METHODS, 'operation')),
    'operation': kind('', 'operationId tags summary description deprecated security', parameters=['parameter'], requestBody='body',
                      responses={'*': 'response'}),
    'parameter': kind('name in', 'description required deprecated allowEmptyValue style explode example', **HEADER),
    'header': kind('', 'description required deprecated example', **HEADER),
    'body': kind('content', 'description required', content={'*': 'media'}),
    'response': kind('description', headers={'*': 'header'}, content={'*': 'media'}),
    'media': kind('', 'example', schema='schema', examples={'*': 'example'}),
    'example': kind('', 'summary description value'),
    'discriminator': kind('propertyName', 'mapping'),
    'reference': kind('$ref', 'summary description'),
    'schema': kind('', '$ref type format description default deprecated examples const enum required pattern minimum maximum '
                   'minLength maxLength minItems maxItems minProperties maxProperties', discriminator='discriminator',
                   properties={'*': 'schema'}, additionalProperties='schema', items='schema',
                   allOf=['schema'], anyOf=['schema'], oneOf=['schema']),
}
REFERABLE = ('scheme', 'parameter', 'header', 'body', 'response', 'example')
META_SCHEMA = jsonschema.Draft202012Validator(jsonschema.Draft202012Validator.META_SCHEMA)


def yaml_faults(node):
    """Finds members without a value and repeated members, even in examples. An intended null must be written as
    `null`."""
    if isinstance(node, yaml.SequenceNode):
        for item in node.value:
            yield from yaml_faults(item)
    elif isinstance(node, yaml.MappingNode):
        seen = set()
        for key, value in node.value:
            where = f'line {key.start_mark.line + 1}: "{key.value}"'
            if value.value == '' and not value.style:
                yield f'{where} has no value'
            if key.value in seen:
                yield f'{where} is repeated'
            seen.add(key.value)
            yield from yaml_faults(value)


def object_faults(value, name, where):
    """Finds missing and unknown members in an object of the kind `name`, and in the objects inside it."""
    if name == 'schema' and isinstance(value, bool):
        return
    if not isinstance(value, dict):
        yield f'{where} is not an object'
        return
    required, allowed = KINDS['reference' if '$ref' in value and name in REFERABLE else name]
    yield from (f'{where} lacks "{member}"' for member in required if member not in value)
    for member, inner in value.items():
        if member in allowed:
            yield from member_faults(inner, allowed[member], f'{where}/{member}')
        elif not str(member).startswith('x-'):
            yield f'{where} has the unknown member "{member}"'
    if name == 'schema':
        own = {member: inner for member, inner in value.items() if not allowed.get(member)}  # nested schemas are checked above
        yield from (f'{where}: {error.message}' for error in META_SCHEMA.iter_errors(own))


def member_faults(value, expected, where):
    if isinstance(expected, str):
        yield from object_faults(value, expected, where)
    elif expected and not isinstance(value, type(expected)):
        yield f'{where} is not a {type(expected).__name__}'
    elif isinstance(expected, list):
        for index, item in enumerate(value):
            yield from object_faults(item, expected[0], f'{where}/{index}')
    elif expected:
        for key, item in value.items():
            if not isinstance(key, str):
                yield f'{where}/{key} needs quotes'
            yield from object_faults(item, expected['*'], f'{where}/{key}')


def faults(text):
    """Returns one message for each mistake in the text of an OpenAPI document."""
    found = [*yaml_faults(yaml.compose(text, Loader=yaml.CSafeLoader)),
             *object_faults(yaml.load(text, Loader=yaml.CSafeLoader), 'document', '#')]
    return list(dict.fromkeys(found))  # an alias repeats the faults of its anchor
