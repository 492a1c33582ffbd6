# SPDX-License-Identifier: Apache-2.0
"""What the harness gives each test: its place in the gate or the deep run, its programs, directories and time limit."""
import json
import os
import pathlib
import re
import shutil
import subprocess
import sys

import pytest

from harness import scratch
from harness.exposition import gauge
from harness.node import SOURCE, environment

# Each test notes what it got. No node is started.
SAMPLE = '''
import json, os, pathlib, pytest
from harness.cluster import Cluster
from harness.node import Daemon, binary

@pytest.fixture(scope='module')
def shared(module_path):
    return Daemon(module_path)

@pytest.fixture
def note(request, shared, tmp_path):
    own = [Daemon(tmp_path), Cluster(1, tmp_path)[1]]
    (tmp_path / 'evidence').touch()
    with open('notes', 'a') as notes:
        print(json.dumps({'id': request.node.nodeid, 'shared': shared.command()[0], 'own': [node.program or binary() for node in own], 'tools': binary(),
                          'leaks': 'include_if_exists' not in os.environ['ASAN_OPTIONS'], 'directory': str(tmp_path)}), file=notes)

def test_usual(note):
    assert 'FAIL' not in os.environ

@pytest.mark.on_disk
def test_on_disk(note): pass

@pytest.mark.xdist_group('named')
def test_named(note): pass

@pytest.mark.real_time
def test_waits(note): pass
'''
KINDS = '''
import threading, time, pytest
from harness.needs import need, needs

def nap(): time.sleep(0)

@pytest.fixture
def rested(): nap()

def test_plain(): pass
@needs('curl')
def test_plain_with_curl(): pass
def test_deep_by_a_name(): time.monotonic()
def test_deep_by_a_helper(): (lambda: nap())()
def test_deep_by_a_fixture(rested): pass
@needs('docker')
def test_deep_by_a_need(): pass
@pytest.mark.real_time
def test_deep_by_a_mark(): pass
def test_plain_but_hides_a_need(): need('docker')
def test_plain_but_hangs(): threading.Event().wait()
'''


def run_pytest(tree, files, *arguments, **variables):
    """Runs files of tests with the harness."""
    for name in 'conftest.py', 'pytest.ini':
        shutil.copy(SOURCE / 'tests' / name, tree)
    for name, text in files.items():
        (tree / name).parent.mkdir()
        (tree / name).write_text(text)
    environ = environment(PYTHONPATH=f'{SOURCE}/tests', ASAN_OPTIONS='', PYTEST_ADDOPTS='', **variables)
    environ.pop('TMPDIR', None)
    return subprocess.run([sys.executable, '-m', 'pytest', f'--basetemp={tree}/disk', *arguments],
                          cwd=tree, env=environ, capture_output=True, text=True, check=False)


def test_the_gate_gets_only_tests_without_clocks_and_other_programs(tmp_path):
    done = run_pytest(tmp_path, {'rest/test_a.py': KINDS, 'cluster/test_b.py': KINDS}, '--collect-only', '-q', '-m', 'not deep')
    assert re.findall(r'^(.*)::(\w+)', done.stdout, re.M) == [('rest/test_a.py', name) for name in re.findall(r'test_plain\w*', KINDS)]


def test_a_test_of_the_gate_fails_if_it_needs_more_than_the_gate_installs(tmp_path):
    done = run_pytest(tmp_path, {'rest/test_a.py': KINDS}, '-k', 'hides')
    assert done.returncode == 1 and 'the gate has no docker: give this test the mark deep' in done.stdout


def test_a_test_that_hangs_fails_at_its_time_limit(tmp_path, pytestconfig):
    assert float(pytestconfig.getini('timeout')) > 0
    done = run_pytest(tmp_path, {'rest/test_a.py': KINDS}, '-k', 'hangs', '-o', 'timeout=0.2')
    assert done.returncode == 1 and 'Failed: Timeout' in done.stdout


def run_sample(tree, *arguments, **variables):
    """Runs the sample in three suites. Returns the notes in the order of the tests."""
    for name in 'sanitized', 'optimised':
        (tree / name).touch()
    done = run_pytest(tree, dict.fromkeys(('cli/test_values.py', 'crash/test_b.py', 'rest/test_c.py'), SAMPLE),
                      f'--optimised={tree}/optimised', *arguments, CURLEWD=f'{tree}/sanitized', **variables)
    assert done.returncode == ('FAIL' in variables), done.stdout + done.stderr
    return [json.loads(line) for line in (tree / 'notes').read_text().splitlines()]


@pytest.mark.parametrize('options, expected', [
    ([], [('sanitized', 'optimised', True), ('optimised', 'optimised', False), ('sanitized', 'optimised', False)]),
    (['--every-node'], [('sanitized', 'sanitized', True), ('sanitized', 'sanitized', False), ('sanitized', 'sanitized', False)])])
def test_each_node_gets_its_build(tmp_path, options, expected):
    for note, (shared, own, leaks) in zip(run_sample(tmp_path, '-k', 'test_usual', *options), expected, strict=True):
        assert note['shared'] == note['tools'] == f'{tmp_path}/{shared}'
        assert (note['own'], note['leaks']) == ([f'{tmp_path}/{own}'] * 2, leaks)


def test_the_users_of_a_node_stay_together(tmp_path):
    notes = run_sample(tmp_path, '-n', '1', '--dist', 'loadgroup', 'cli', 'rest')
    assert {note['id'].partition('::')[2] for note in notes} == {
        f'{name}{group}' for file in ('cli.test_values', 'rest.test_c')
        for name, group in (('test_usual', f'@{file}'), ('test_on_disk', f'@{file}'), ('test_named', '@named'), ('test_waits', ''))}


@pytest.mark.parametrize('variables', [{}, {'FAIL': '1'}], ids=['passed', 'failed'])
def test_files_in_memory_are_removed_and_those_of_failed_tests_move_to_the_disk(tmp_path, variables):
    if not scratch.memory_has_room():
        pytest.skip(f'NEEDS room in {scratch.MEMORY}')
    notes = run_sample(tmp_path, '-k', 'test_usual or test_on_disk', 'crash', 'rest', **variables)
    assert [note['id'] for note in notes if not note['directory'].startswith(str(tmp_path))] == ['rest/test_c.py::test_usual']
    assert [os.path.exists(note['directory']) for note in notes] == [bool(variables), False, False, False]
    kept = {pathlib.Path(os.path.realpath(file)) for file in tmp_path.glob('disk/*/evidence')}
    assert len(kept) == 2 * len(variables)


def test_a_started_node_counts_no_connection_of_the_harness(start):
    for _ in range(5):
        node = start()
        assert gauge(node.port, 'curlew_connections') == 1
        node.stop()
