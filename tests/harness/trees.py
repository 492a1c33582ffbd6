# SPDX-License-Identifier: Apache-2.0
"""Helpers for subtrees as dictionaries that map relative paths to values."""
import base64
import json

from harness.client import expect, target


def api_lines(api, top):
    """Returns the API's export of the subtree as JSON lines, as curl would save it."""
    url = target(top, {'view': 'tree', 'detail': 'data'})
    return expect(api.request('GET', url, headers={'Accept': 'application/x-ndjson'}, check=False), 200).body


def read(api, top):
    nodes = [json.loads(line) for line in api_lines(api, top).splitlines()]
    return {node['path'][len(top):]: base64.b64decode(node['data']) if node['encoding'] == 'base64' else (node['data'] or '').encode()
            for node in nodes}


def plant(api, top, tree):
    """Creates the znodes, with their parents."""
    ops = [{'op': 'create', 'path': top + path, 'parents': True, 'data': base64.b64encode(tree[path]).decode(), 'encoding': 'base64'}
           for path in sorted(tree)]
    for at in range(0, len(ops), 1000):
        expect(api.request('POST', '/v1/multi', json.dumps({'ops': ops[at:at + 1000]}).encode(), check=False), 200)


def write_files(directory, files):
    for name, content in files.items():
        (directory / name).parent.mkdir(parents=True, exist_ok=True)
        (directory / name).write_bytes(content)
    return directory
