# SPDX-License-Identifier: Apache-2.0
"""Tests which failures fail a run of `./dev ci`, and which are only reported."""
import pathlib
import re
import subprocess

import pytest

SOURCE = pathlib.Path(__file__).parents[2]
ONCE = '''
import pathlib
def test_it():
    seen = pathlib.Path(__file__).with_suffix('.seen')
    if not seen.exists():
        seen.touch()
        assert False, 'not the first time'
'''
NEVER = '''
import pytest
@pytest.mark.parametrize('value', ['two words'])
def test_it(value):
    assert False, 'never'
'''
PROMISE = f'''
import sys
sys.path.insert(0, '{SOURCE}/tests/lib')
from promise import promised
{ONCE.replace("def", "@promised()" + chr(10) + "def")}'''


@pytest.fixture
def judge(tmp_path):
    """Returns a function that runs a test in a stage, and returns whether the run passes and its output."""
    def run(kind, test, options='', unsteady='test_it'):
        path = tmp_path / 'test_sample.py'
        path.write_text(test, encoding='utf-8')
        script = f'''python=/usr/bin/python3; . tests/suite/stages.sh; begin_run; unsteady_tests={unsteady}
            stage sample {kind} $python -m pytest -q -rfE -n 1 {options} --rootdir {tmp_path} {path}; summary'''
        done = subprocess.run(['bash', '-c', script], cwd=SOURCE, capture_output=True, text=True, check=False,
                              env={'PATH': '/usr/bin:/bin', 'CURLEW_SEED': '7', 'TMPDIR': str(tmp_path)})
        return done.returncode == 0, done.stdout + done.stderr
    return run


def test_a_test_that_passes_the_second_time_is_unsteady(judge):
    passes, printed = judge('second_chance', ONCE)
    assert passes and re.search(r'^UNSTEADY: \S*test_sample.py::test_it', printed, re.M) and '1 passed, 0 failed' in printed


def test_only_a_listed_test_is_retried(judge):
    passes, printed = judge('second_chance', ONCE, unsteady='test_another')
    assert not passes and 'UNSTEADY' not in printed and printed.endswith('\n0 passed, 1 failed\n')


def test_retry_runs_only_the_failed_test_of_a_group(judge, tmp_path):
    passes, printed = judge('second_chance', f"""
import pytest
pytestmark = pytest.mark.xdist_group('one at a time')
{ONCE}
def test_other():
    with open('{tmp_path}/others', 'a', encoding='utf-8') as file:
        file.write('x')
""", '--dist loadgroup')
    assert passes and 'UNSTEADY' in printed and (tmp_path / 'others').read_text(encoding='utf-8') == 'x'


@pytest.mark.parametrize('kind, test', [('second_chance', NEVER), ('second_chance', PROMISE), ('only_promises', PROMISE)])
def test_repeated_failure_or_broken_promise_fails_the_run(judge, kind, test):
    passes, printed = judge(kind, test)
    assert not passes and '0 passed, 1 failed' in printed and re.search(r'^failed: sample\n(  UNSTEADY.*\n)?  FAILED \S*::test_it', printed, re.M)


def test_mentioning_broken_promise_does_not_fail_the_run(judge):
    passes, printed = judge('only_promises', PROMISE.partition('@promised')[0] + '''
import pytest
from promise import BrokenPromise
def test_it():
    with pytest.raises(BrokenPromise):
        pass
''')
    assert passes and 'DID NOT RAISE' in printed


def test_a_slice_that_cannot_start_fails_the_run(judge):
    passes, printed = judge('only_promises false', NEVER)
    assert not passes and '0 passed, 1 failed' in printed


def test_failure_of_a_long_test_is_only_reported(judge):
    passes, printed = judge('only_promises', NEVER)
    assert passes and re.search(r"^REPORTED: CURLEW_SEED=7 /usr/bin/python3 -m pytest -m '' '\S*test_sample.py::test_it\[two words\]'", printed, re.M)


@pytest.mark.parametrize('make, counts', [
    ('echo PASS: a; echo PASS: b.py', '4 passed, 0 failed'),
    ('echo FAIL: a; echo PASS: b.py; false', '3 passed, 1 failed'),
    ('echo SKIP: a', 'skipped: 1\n0 passed, 0 failed'),
    ('false', '0 passed, 1 failed'),
])
def test_the_results_of_make_check_are_counted(tmp_path, make, counts):
    (tmp_path / 'a.log').write_text('7 passed\n', encoding='utf-8')
    (tmp_path / 'b.log').write_text('3 passed, 1 deselected in 1s\n', encoding='utf-8')
    script = f'. tests/suite/stages.sh; begin_run; build_tree() {{ {make}; }}; stage sample make_check {tmp_path}; summary'
    done = subprocess.run(['bash', '-euo', 'pipefail', '-c', script], cwd=SOURCE, capture_output=True, text=True, check=False)
    assert done.stdout.endswith(f'\n{counts}\n') and (done.returncode == 0) == counts.endswith(' 0 failed')


def test_all_turns_together_run_each_marked_test_once():
    def collected(*options):
        done = subprocess.run(['/usr/bin/python3', '-m', 'pytest', '--collect-only', '-q', 'tests/containers', *options],
                              cwd=SOURCE, capture_output=True, text=True, check=True)
        return [line for line in done.stdout.splitlines() if '::' in line]

    everything, unmarked = collected(), collected('-m', 'not long and not takes_turns')
    assert 0 < len(unmarked) < len(everything)
    assert sorted(collected('--turn=1/2') + collected('--turn=2/2')) == sorted(everything + unmarked)
