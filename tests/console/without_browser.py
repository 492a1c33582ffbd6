# SPDX-License-Identifier: Apache-2.0
"""Runs functions of the console in Node, which is faster than a browser."""
import json
import shutil
import subprocess

import pytest

from harness.needs import need
from harness.node import SOURCE

RUNNER = '''
import {readFileSync} from 'node:fs';
const [module, name, calls] = JSON.parse(readFileSync(0, 'utf8'));
const exports = await import(`./${module}.js`);
console.log(JSON.stringify(calls.map((values) => exports[name](...values) ?? null)));
'''


@pytest.fixture(scope='module')
def call_each(tmp_path_factory):
    """Returns a function that calls an export of a module once for each list of arguments, and returns the results."""
    need('node')
    folder = shutil.copytree(SOURCE / 'console', tmp_path_factory.mktemp('modules') / 'console')
    (folder / 'package.json').write_text('{"type": "module"}')
    (folder / 'runner.js').write_text(RUNNER)

    def call(module, name, calls):
        request = json.dumps([module, name, list(calls)]).encode()
        return json.loads(subprocess.run(['node', folder / 'runner.js'], input=request, stdout=subprocess.PIPE, check=True).stdout)
    return call
