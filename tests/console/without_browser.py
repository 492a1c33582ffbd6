# SPDX-License-Identifier: Apache-2.0
"""Runs functions of the console in Node, which is faster than a browser."""
import json
import shutil
import subprocess

import pytest

from harness.needs import need
from harness.node import SOURCE

CALLS = '''
const [module, name, calls] = input;
const exports = await import(`./${module}.js`);
const output = calls.map((values) => exports[name](...values) ?? null);
'''


@pytest.fixture(scope='module')
def run_script(tmp_path_factory):
    """Returns a function that runs JavaScript beside the console's modules. The script gets `input`, and defines `output`."""
    need('node')
    folder = shutil.copytree(SOURCE / 'console', tmp_path_factory.mktemp('modules') / 'console')
    (folder / 'package.json').write_text('{"type": "module"}')

    def run(script, given):
        (folder / 'runner.js').write_text("import {readFileSync} from 'node:fs'; const input = JSON.parse(readFileSync(0, 'utf8'));"
                                          f'{script} console.log(JSON.stringify(output));')
        return json.loads(subprocess.run(['node', folder / 'runner.js'], input=json.dumps(given).encode(), stdout=subprocess.PIPE, check=True).stdout)
    return run


@pytest.fixture(scope='module')
def call_each(run_script):
    """Returns a function that calls an export of a module once for each list of arguments, and returns the results."""
    return lambda module, name, calls: run_script(CALLS, [module, name, list(calls)])
