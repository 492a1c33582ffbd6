# SPDX-License-Identifier: Apache-2.0
"""How `./dev ci` chooses its tests and counts their results."""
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
        assert False, 'the first time'
'''


def jobs(script, cwd):
    """Runs a script with the functions of jobs.sh."""
    return subprocess.run(['bash', '-euo', 'pipefail', '-c', f'python=/usr/bin/python3; . tools/jobs.sh; cd {cwd}; begin_run; {script}'],
                          cwd=SOURCE, capture_output=True, text=True, check=False, env={'PATH': '/usr/sbin:/usr/bin', 'TMPDIR': str(cwd)})


def test_a_cluster_test_that_fails_once_fails_the_run(tmp_path):
    (tmp_path / 'test_sample.py').write_text(ONCE, encoding='utf-8')
    done = jobs('stage sample cluster_tests -n 0 test_sample.py; summary', tmp_path)
    assert done.returncode != 0 and re.search(r'\nfailed: sample\n  FAILED test_sample.py::test_it.*\n0 passed, 1 failed\n$', done.stdout)


def test_a_simulated_cluster_that_stalls_fails_the_run(tmp_path):
    simulator = tmp_path / 'build/tests/sim/sim'
    simulator.parent.mkdir(parents=True)
    simulator.write_text('#!/bin/sh\ncase $* in *power*) echo "FAIL $*"; exit 12; esac\n', encoding='utf-8')
    simulator.chmod(0o755)
    done = jobs('build_tree() { :; }; seed=7; stage sample simulate 1; summary', tmp_path)
    assert done.returncode != 0 and re.search(r'\n  FAIL --seed 7 --mode power --count \d+\n0 passed, 1 failed\n$', done.stdout)


@pytest.mark.parametrize('result, counts', [('echo 3 passed, 0 failed', '6 passed, 0 failed'), ('false', '0 passed, 2 failed')])
def test_each_usual_job_runs_once_and_those_beside_the_others_count(tmp_path, result, counts):
    (tmp_path / 'dev').write_text(f'#!/bin/sh\necho $3 >>ran\n{result}\n', encoding='utf-8')
    (tmp_path / 'dev').chmod(0o755)
    done = jobs('cp() { :; }; run_job() { echo $1 >>ran; }; echo ${usual_jobs[@]} >usual; turn=1/4; run_usual_jobs; summary', tmp_path)
    assert done.stdout.endswith(f'\n{counts}\n') and (done.returncode == 0) == counts.endswith(' 0 failed')
    assert sorted((tmp_path / 'ran').read_text().split()) == sorted((tmp_path / 'usual').read_text().split())


def test_the_seed_follows_the_files_and_the_slice_follows_the_number_of_commits(tmp_path):
    def commit(change):
        done = jobs(f"""git init -q; {change}; git -c user.name=a -c user.email=a@example.org commit -q --allow-empty -m any
            choose_tests no >/dev/null; echo $seed $turn $slice""", tmp_path)
        return done.stdout.split()

    first, same, changed = commit('true'), commit('true'), commit('touch file; git add file')
    assert first[0] == same[0] != changed[0]
    assert [first[1:], same[1:], changed[1:]] == [['2/4', '1'], ['3/4', '2'], ['4/4', '3']]


def test_each_file_is_sanitized_in_each_turn_and_after_it_has_changed(tmp_path):
    names = {f'tests/{suite}/test_{letter}.py' for suite in ('rest', 'cli', 'zookeeper') for letter in 'abc'}
    for name in names:
        (tmp_path / name).parent.mkdir(parents=True, exist_ok=True)
        (tmp_path / name).touch()

    def sanitized(turn, commits):
        script = f'git() {{ echo tests/cli/test_a.py; }}; turn={turn} slice={commits}; unsanitized_files tests/rest/test_b.py'
        return names - set(jobs(script, tmp_path).stdout.split())

    same_turn = [sanitized('1/4', commits) for commits in range(0, 16, 4)]
    assert set.union(*same_turn) == names == sanitized('', 0)
    assert set.intersection(*same_turn) == {'tests/cli/test_a.py', 'tests/rest/test_b.py'}


def test_a_costly_stage_runs_once_with_each_turn_after_a_change_and_by_name(tmp_path):
    def due(settings, changed='other'):
        script = f'git() {{ echo {changed}; }}; {settings}; for slice in $(seq 0 15); do ! is_due 1 a b >&2 || echo $((slice % 4)); done'
        return sorted(jobs(script, tmp_path).stdout.split())

    assert due('whole=yes') == ['0', '1', '2', '3']
    assert len(due('whole=yes', 'b/file')) == len(due('whole=no')) == 16


@pytest.mark.parametrize('make, counts', [
    ('echo PASS: a; echo PASS: b.py', '4 passed, 0 failed'),
    ('echo FAIL: a; echo PASS: b.py; false', '3 passed, 1 failed'),
    ('echo SKIP: a', 'skipped: 1\n0 passed, 0 failed'),
    ('false', '0 passed, 1 failed'),
])
def test_the_results_of_make_check_are_counted(tmp_path, make, counts):
    (tmp_path / 'a.log').write_text('7 passed\n', encoding='utf-8')
    (tmp_path / 'b.log').write_text('3 passed, 1 deselected in 1s\n', encoding='utf-8')
    script = f'. tools/stages.sh; begin_run; build_tree() {{ {make}; }}; stage sample make_check {tmp_path}; summary'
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


def test_a_named_file_takes_turns():
    def collected(*options):
        done = subprocess.run(['/usr/bin/python3', '-m', 'pytest', '--collect-only', '-q', *options, __file__], capture_output=True, text=True, check=True)
        return {line for line in done.stdout.splitlines() if '::' in line}

    first, second = (collected(f'--turn={part}/2', f'--takes-turns={__file__}') for part in (1, 2))
    assert first and second and not first & second and first | second == collected('--turn=1/2')
