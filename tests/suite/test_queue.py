# SPDX-License-Identifier: Apache-2.0
"""What the harness does for the queue: the order of tests, their programs and directories, and a settled start."""
import json
import os
import pathlib
import shutil
import subprocess
import sys

import pytest

from harness import scratch
from harness.cluster import Cluster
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

@pytest.fixture(scope='package')
def browser(): pass

@pytest.mark.xdist_group('named')
def test_named(browser, note): pass

@pytest.mark.real_time
def test_waits(note): pass
'''


def run_sample(tree, *arguments, **variables):
    """Runs the sample in three suites. Returns the notes in the order of the tests."""
    for name in 'conftest.py', 'pytest.ini':
        shutil.copy(SOURCE / 'tests' / name, tree)
    for name in 'cli/test_values.py', 'crash/test_b.py', 'rest/test_c.py':
        (tree / name).parent.mkdir()
        (tree / name).write_text(SAMPLE)
    for name in 'sanitized', 'optimised':
        (tree / name).touch()
    environ = environment(CURLEWD=f'{tree}/sanitized', PYTHONPATH=f'{SOURCE}/tests', ASAN_OPTIONS='', PYTEST_ADDOPTS='', **variables)
    environ.pop('TMPDIR', None)
    done = subprocess.run([sys.executable, '-m', 'pytest', f'--optimised={tree}/optimised', f'--basetemp={tree}/disk', *arguments],
                          cwd=tree, env=environ, capture_output=True, text=True, check=False)
    assert done.returncode == ('FAIL' in variables), done.stdout + done.stderr
    return [json.loads(line) for line in (tree / 'notes').read_text().splitlines()]


@pytest.mark.parametrize('options, expected', [
    ([], [('sanitized', 'optimised', True), ('optimised', 'optimised', False), ('sanitized', 'optimised', False)]),
    (['--every-node'], [('sanitized', 'sanitized', True), ('sanitized', 'sanitized', False), ('sanitized', 'sanitized', False)])])
def test_each_node_gets_its_build(tmp_path, options, expected):
    for note, (shared, own, leaks) in zip(run_sample(tmp_path, '-k', 'test_usual', *options), expected, strict=True):
        assert note['shared'] == note['tools'] == f'{tmp_path}/{shared}'
        assert (note['own'], note['leaks']) == ([f'{tmp_path}/{own}'] * 2, leaks)


def test_waiting_tests_come_first_and_the_users_of_a_node_stay_together(tmp_path):
    notes = run_sample(tmp_path, '-n', '1', '--dist', 'loadgroup', 'cli', 'rest')
    assert [note['id'].partition('::')[2] for note in notes] == [
        *['test_waits'] * 2, *['test_named@named'] * 2, 'test_usual@cli.test_values', 'test_on_disk@cli.test_values',
        'test_usual@rest.test_c', 'test_on_disk@rest.test_c']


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


def test_a_started_cluster_has_switched_its_format(tmp_path):
    with Cluster(3, tmp_path) as cluster:
        assert ['the cluster has switched its format' in node.log() for node in cluster] == [True] * 3
