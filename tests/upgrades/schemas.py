# SPDX-License-Identifier: Apache-2.0
"""Converts the files that offer.py writes into one JSON schema of everything that clients may use. Its members are
the requests with their parameters, the options with their values, the subcommands, the problems, the metrics and
the names of the clients."""
import json
import pathlib
import re

import yaml

OPTION = re.compile(r'^  (?:(-\w), |    )?(--\S+)(?: (\S+))? +(.*)$', re.M)
# Matches the end of an option's help text: the default, in brackets or after "default:", and the environment variable.
TAIL = re.compile(r'(?:[(\[]([^()\[\]]+)[)\]]|default: (.*?))?(?: (\$\w+))?$')
REFUSAL = re.compile(r'curlewd: (--\S+) is .*; it must be (?:between (\d+) and (\d+)|(.*))')
DAEMON_WORD = re.compile(r'^   or: curlewd (\w+)|\[(--[\w-]+)', re.M)
OPEN_LABELS = ('peer', 'version', 'cluster_id')  # the values of these labels differ between clusters or releases


def group(members, required=(), **more):
    return {'properties': members, 'required': list(required), **more}


def resolved(node, document):
    """Returns the YAML node with each $ref replaced by its target. The target's name is stored as `component`."""
    if isinstance(node, list):
        return [resolved(item, document) for item in node]
    if not isinstance(node, dict):
        return node
    if 'x-shapes' in node:  # the exact forms of an object that has all their members, for code generators
        return {'anyOf': resolved(node['x-shapes'], document)}
    if node.get('pattern') == '^[*]$':  # a constant header, in the form for code generators
        node = {**node, 'pattern': None, 'const': '*'}
    found = {'const' if key == 'x-const' else key: resolved(value, document) for key, value in node.items() if key != '$ref'}
    if '$ref' in node:
        _, _, kind, name = node['$ref'].split('/')
        found = {'component': name, **resolved(document['components'][kind][name], document), **found}
    return found


def schemas_of(things):
    """Returns the schemas of parameters, headers or bodies, by name."""
    return {name: {'component': thing.get('component'), **thing['schema'], 'description': thing.get('description')} for name, thing in things.items()}


def required(things):
    return [name for name, thing in things.items() if thing.get('required')]


def read_reply(response):
    headers = response.get('headers', {})
    return group(schemas_of({**headers, **response.get('content', {})}), required(headers), component=response.get('component'))


def read_operation(operation, parameters):
    """Returns the schema of a request and its replies. A new error status is compatible, but any other new status is
    a difference."""
    named = {f'{parameter["in"]} {parameter["name"]}': parameter for parameter in parameters}
    body, replies = operation.get('requestBody', {}), operation['responses']
    return group({**schemas_of(named),
                  'body': group(schemas_of(body.get('content', {}))),
                  'x-needs': {'const': operation.get('x-needs')},
                  'status': {'enum': [status for status in replies if status < '400'], 'reply': True},
                  'reply': group({status: read_reply(response) for status, response in replies.items()}, reply=True)},
                 required({**named, 'body': body}))


def read_contract(text):
    document = yaml.load(text, Loader=yaml.CSafeLoader)
    found = {}
    for path, item in resolved(document['paths'], document).items():
        shared = item.pop('parameters', [])
        for method, operation in item.items():
            found[f'{method.upper()} {path}'] = read_operation(operation, shared + operation.get('parameters', []))
    return group(found)


def read_problems(text):
    rows = [json.loads(line) for line in text.splitlines()]
    return group({row['type']: group({name: {'const': value} for name, value in row.items() if name != 'title'}) for row in rows})


def read_options(text):
    """Parses the help of a program. Returns each option with its letter, its variable and its value."""
    found = {}
    for letter, name, value, meaning in OPTION.findall(re.sub(r'\n {10,}', ' ', text)):
        preset, words, variable = TAIL.search(meaning).groups()
        found[name] = group({other: {} for other in (letter, variable) if other})
        if value:
            kind = 'CHOICE' if '|' in value else value
            found[name]['properties'][kind] = {'default': preset or words}
            found[name]['required'] = [kind]
    return found


def read_daemon(text, refusals):
    """Returns the schema of curlewd: its options with the bounds or choices of their values, and its subcommands."""
    options = read_options(text)
    for line in refusals.splitlines():
        name, minimum, maximum, choices = REFUSAL.match(line).groups()
        value = options[name]['properties'][options[name]['required'][0]]
        value.update({'enum': re.split(', | or ', choices)} if choices else {'minimum': int(minimum), 'maximum': int(maximum)})
    return group({**options, **{word or option: {} for word, option in DAEMON_WORD.findall(text)}})


def read_metrics(text):
    """Returns the schema of the metrics: each one with its type, its labels and their values."""
    found, metric = {}, {}
    for line in text.splitlines():
        if line.startswith('# TYPE '):
            _, _, name, type_ = line.split()
            metric = {type_: {}}
            found[name] = group(metric)
        elif line[0] != '#':
            for label, value in re.findall(r'(\w+)="([^"]*)"', line):
                metric.setdefault(label, {} if label in OPEN_LABELS else {'enum': []}).get('enum', []).append(value)
    return group(found)


def read(directory):
    """Returns the schema of the release that is recorded in `directory`."""
    directory = pathlib.Path(directory)
    texts = {file.name: file.read_text(encoding='utf-8') for file in directory.glob('*.*')}
    words = {file.stem: group(read_options(file.read_text(encoding='utf-8'))) for file in sorted(directory.glob('curlew/*'))}
    return group({'request': read_contract(texts['openapi.yaml']),
                  'problem': read_problems(texts['problems.jsonl']),
                  'curlewd': read_daemon(texts['curlewd.txt'], texts['curlewd-refusals.txt']),
                  'curlew': group(words),
                  'client': group({line: {} for line in texts['clients.txt'].splitlines()}),
                  'metric': read_metrics(texts['metrics.txt'])})
