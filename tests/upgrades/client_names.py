# SPDX-License-Identifier: Apache-2.0
"""client_names.py DIRECTORY: prints the public names of the clients in this directory, with parameters and defaults, one
on each line. It is a program of its own, because it imports the Python client of that directory."""
import importlib
import inspect
import pathlib
import re
import sys

PROTOCOLS = ('__init__', '__enter__', '__exit__', '__iter__', '__aenter__', '__aexit__', '__aiter__')
JS_TYPES = ('Client', 'CurlewError', 'Lease', 'Member', 'Snapshot', 'ValueElement', 'Watch', 'Znode')
JS_MEMBER = re.compile(r'^\t(?:(?:static|async|get|set) )*(#?\w+)(?:\(.*\) \{.*\}$|\((?s:.*?)^\t\})', re.M)


def python_parameters(function):
    for position, parameter in enumerate(inspect.signature(function).parameters.values()):
        if position > 0 and parameter.kind is not parameter.VAR_POSITIONAL:
            if parameter.kind is not parameter.KEYWORD_ONLY:
                yield f'{position}: {parameter.name}'
            if parameter.default is not parameter.empty:
                yield f'{parameter.name}={parameter.default!r}'


def python_names(package):
    for name in package.__all__:
        yield name
        kind = getattr(package, name)
        for base in (base for base in kind.__mro__ if base.__module__.startswith('curlew')):
            methods = {member: value for member, value in vars(base).items() if member[0] != '_' or member in PROTOCOLS}
            assigned = re.findall(r'\bself\.([a-z]\w*) = ', inspect.getsource(base.__init__)) if issubclass(base, Exception) else ()
            if name not in ('Client', 'AsyncClient', 'Error'):  # the client makes the other objects
                methods.pop('__init__', None)
            yield from (f'{name}.{member}' for member in [*methods, *assigned, *inspect.get_annotations(base)] if member[0] != '_' or member in methods)
            for member, value in methods.items():
                yield from (f'{name}.{member}({each})' for each in (python_parameters(value) if inspect.isfunction(value) else ()))


def js_members(text, kind):
    """Reads the text of the module, so that the tests need no Node. It relies on the module's indentation."""
    for properties in re.findall(rf'@typedef \{{object\}} {kind}\n((?: \* @property .*\n)+)', text):
        yield from re.findall(r'\} (\w+)', properties)
    for base, body in re.findall(rf'^(?:export )?class {kind}\b(?: extends (\w+))?[^\n]*\n(.*?)^\}}', text, re.M | re.S):
        yield from (name for name in (js_members(text, base) if base else ()) if not name.startswith('constructor'))
        yield from re.findall(r'\bthis\.(\w+) = ', body)
        for member in (member for member in JS_MEMBER.finditer(body) if member[1][0] != '#'):
            if member[1] != 'constructor':
                yield member[1]
            for names in re.findall(r'only\(options, (.*?)\)', member[0]):
                yield from (f'{member[1]}({{{name}}})' for name in re.findall(r'\w+', names))
            for names in re.findall(r'\{([^{}]*)\} =\s+only\(', member[0]):
                yield from (f'{member[1]}({{{name}}})' for name in re.findall(r"\w+ = (?:\d+|true|false|Infinity|'.*?')", names))


def js_names(text):
    yield from (f'export {name}' for name in re.findall(r'^export \w+ (\w+)', text, re.M))
    yield from (f'<{name}>' for name in re.findall(r"customElements\.define\('(.*?)'", text))
    yield from (f'{kind}.{member}' for kind in JS_TYPES for member in js_members(text, kind))


def go_names(text):
    """Reads text that gofmt has formatted, so that the tests need no Go. A `writer` is a Client or a Lease."""
    for receiver, function in re.findall(r'^func (?:\(\w+ \*?([A-Z]\w*|writer)\) )?([A-Z].*) \{$', text, re.M):
        yield from (f'{kind} {function}'.strip() for kind in (('Client', 'Lease') if receiver == 'writer' else (receiver,)))
    for kind, body in re.findall(r'^type ([A-Z]\w*) struct \{\n(.*?)^\}', text, re.M | re.S):
        yield kind
        yield from (f'{kind}.{name} {of}' for name, of in re.findall(r'^\t([A-Z]\w*) +(.*?)(?: +//.*)?$', body, re.M))
    for body in re.findall(r'^var \(\n(.*?)^\)', text, re.M | re.S):
        yield from re.findall(r'^\t([A-Z]\w*) ', body, re.M)


def main(directory):
    sys.path.insert(0, str(directory / 'python'))
    names = {f'python {name}' for name in python_names(importlib.import_module('curlew'))}
    names |= {f'js {name}' for name in js_names((directory / 'js/curlew.js').read_text(encoding='utf-8'))}
    sources = [path for path in directory.glob('go/curlew/*.go') if not path.name.endswith('_test.go')]
    names |= {f'go {name}' for path in sources for name in go_names(path.read_text(encoding='utf-8'))}
    print(*sorted(names), sep='\n')


if __name__ == '__main__':
    main(pathlib.Path(sys.argv[1]))
