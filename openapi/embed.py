# SPDX-License-Identifier: Apache-2.0
"""Prints the C file that api/openapi.h declares: the contract as YAML and as JSON, and the reference page.

Usage: embed.py VERSION"""
import base64
import gzip
import hashlib
import json
import pathlib
import sys
import zlib

import yaml

HERE = pathlib.Path(__file__).parent


def read(name: str) -> bytes:
    return (HERE / name).read_bytes()


def as_json(text: bytes) -> bytes:
    document = yaml.load(text, Loader=getattr(yaml, 'CSafeLoader', yaml.SafeLoader))
    return json.dumps(document, separators=(',', ':')).encode() + b'\n'


def page(style: bytes, script: bytes) -> bytes:
    """The page is one file, so that it needs one route and works without the console."""
    icon = b'data:image/svg+xml;base64,' + base64.b64encode(read('../console/icon.svg'))
    return read('reference.html').replace(b'@ICON@', icon).replace(b'@STYLE@', style).replace(b'@SCRIPT@', script)


def policy(style: bytes, script: bytes) -> str:
    """Allows only this style and this script, and requests to the page's own node. No text can become markup."""
    def digest(text: bytes) -> str:
        return f"'sha256-{base64.b64encode(hashlib.sha256(text).digest()).decode()}'"

    return (f"default-src 'none'; script-src {digest(script)}; style-src {digest(style)}; img-src data:; connect-src 'self'; "
            "base-uri 'none'; form-action 'none'; frame-ancestors 'none'; require-trusted-types-for 'script'; trusted-types 'none'")


def print_array(declaration: str, data: bytes) -> None:
    print(f'{declaration}[] = {{')
    for start in range(0, len(data), 32):
        print(*data[start:start + 32], sep=',', end=',\n')
    print('};')


def print_file(name: str, content_type: str, data: bytes) -> None:
    """Prints a `struct console_file`."""
    texts = []
    for array, content in ((f'{name}_plain', data), (f'{name}_gzip', gzip.compress(data, mtime=0))):
        print_array(f'static const unsigned char {array}', content)
        texts.append(f'{{{array}, sizeof {array}, "\\"{zlib.crc32(content)}\\""}}')
    print(f'const struct console_file {name} = {{"{name}", "{content_type}", {", ".join(texts)}}};')


def main(version: str) -> None:
    contract = read('openapi.yaml').replace(b'@VERSION@', version.encode())
    style, script = read('reference.css'), read('reference.js')
    print('#include "api/openapi.h"')
    print_array('const unsigned char openapi_text', contract)
    print('const size_t openapi_length = sizeof openapi_text;')
    print_file('openapi_json', 'application/json', as_json(contract))
    print_file('reference_page', 'text/html; charset=utf-8', page(style, script))
    print(f'const char reference_policy[] = "{policy(style, script)}";')


if __name__ == '__main__':
    main(sys.argv[1])
