# SPDX-License-Identifier: Apache-2.0
"""The checks of the layout find each kind of violation, in a small tree with its own table of folders."""
import shutil
import subprocess

import pytest

from harness.needs import find, needs
from harness.node import SOURCE

ARCHITECTURE = """(`base < storage < api`)
| `base/` | - | all |
| `storage/db/` | - | only for its layer |
| `storage/state/` | - | `state.h`; the rest only for its layer |
| `storage/view/` | - | all but `inner.h` |
| `api/` | - | none |
| `api/http/` | - | `api.h` |
## Circles
"""


def run_tool(tree, files, *command):
    """Writes the files into the tree, and returns the output of the command."""
    shutil.copytree(SOURCE / 'tools', tree / 'tools', dirs_exist_ok=True)
    for name, text in {'docs/architecture.md': ARCHITECTURE, **files}.items():
        (tree / name).parent.mkdir(parents=True, exist_ok=True)
        (tree / name).write_text(text)
    return subprocess.run(command, cwd=tree, stdin=subprocess.DEVNULL, capture_output=True, text=True, check=False, timeout=120).stdout


@pytest.mark.parametrize('file, header, fault', [
    ('storage/view/a.c', 'storage/state/rows.h', None),
    ('storage/state/a.c', 'storage/db/tables.h', None),
    ('api/a.c', 'storage/state/state.h', None),
    ('api/a.c', 'storage/view/view.h', None),
    ('api/http/a.c', 'api/request.h', None),
    ('storage/state/a.c', 'storage/view/view.h', 'whose folder is later in the table'),
    ('api/a.c', 'api/http/api.h', 'whose folder is later in the table'),
    ('api/a.c', 'storage/state/rows.h', 'which is not public'),
    ('api/a.c', 'storage/db/tables.h', 'which is not public'),
    ('api/a.c', 'storage/view/inner.h', 'which is not public')])
def test_an_include_follows_the_table(tmp_path, file, header, fault):
    output = run_tool(tmp_path, {file: f'#include "{header}"\n'}, 'sh', 'tools/tidy.sh')
    assert [line for line in output.splitlines() if line.startswith(f'{file} includes')] == ([f'{file} includes {header}, {fault}'] if fault else [])


@pytest.mark.parametrize('count', [25, 26])
def test_a_folder_has_at_most_25_source_files(tmp_path, count):
    output = run_tool(tmp_path, {f'base/{number}.c': '' for number in range(count)}, 'sh', 'tools/tidy.sh')
    assert (f'base/: {count}' in output) == (count > 25)


@needs('cc')
@pytest.mark.parametrize('caller, called, expected', [
    ('storage/view/a', 'storage/state/b', 'circles: 1 passed'),
    ('storage/state/a', 'storage/view/b', 'storage/state/a.c calls storage/view/b.c, whose folder is later in the table')])
def test_a_call_follows_the_table(tmp_path, caller, called, expected):
    files = {f'{caller}.c': 'void b(void);\nvoid a(void) { b(); }\n', f'{called}.c': 'void b(void) {}\n', 'base/c.c': '', 'api/d.c': ''}
    script = 'for file in */*.c */*/*.c; do "$0" -c $file -o ${file%c}o; done; /usr/bin/python3 tools/circles.py .'
    assert run_tool(tmp_path, files, 'sh', '-c', script, find('cc')) == f'{expected}\n'
