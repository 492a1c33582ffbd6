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
# `./dev ci` then prints the commands of its stages, and runs none.
DRY = 'prepare_machine() { :; }; clock() { :; }; stage() { echo "${CURLEW_SEED:-}" "${@:2}"; }'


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
    done = jobs('build_tree() { :; }; CURLEW_SEED=7; stage sample simulate 1; summary', tmp_path)
    assert done.returncode != 0 and re.search(r'\n  FAIL --seed 7 --mode power --count \d+\n0 passed, 1 failed\n$', done.stdout)


@pytest.mark.parametrize('stage', ['stage', 'build_stage'])
@pytest.mark.parametrize('option, repeat', [('', r'\./dev ci b'), ('--long', r'CURLEW_SEED=\1 \./dev ci --long b')])
def test_the_first_red_job_ends_the_run_and_says_how_to_repeat_it(tmp_path, stage, option, repeat):
    done = jobs(f"""prepare_machine() {{ :; }}; build_gcc() {{ :; }}; usual_jobs=(a b c)
        job_a() {{ stage one true; }}; job_b() {{ echo "seed ${{CURLEW_SEED:-}}."; {stage} two exit 69; }}; job_c() {{ touch reached; }}
        run_ci {option}""", tmp_path)
    assert done.returncode == 1 and not (tmp_path / 'reached').exists()
    assert re.search(rf'seed (\d*)\..*\nTo repeat it: {repeat}\n2 passed, 1 failed\n$', done.stdout, re.S), done.stdout


@pytest.fixture
def plan(tmp_path):
    """Makes an empty commit, and returns what `./dev ci` would run then."""
    (tmp_path / 'tests').symlink_to(SOURCE / 'tests')

    def commit(option=''):
        done = jobs(f'git init -q; git -c user.name=a -c user.email=a@example.org commit -q --allow-empty -m any; {DRY}; run_ci {option}', tmp_path)
        assert done.returncode == 0, done.stderr
        return done.stdout

    return commit


def test_every_commit_gets_the_same_tests_and_only_a_long_run_gets_new_seeds(plan):
    assert len({plan() for _ in range(5)}) == 1
    assert plan('--long') != plan('--long')


@pytest.mark.parametrize('option', ['', '--long'])
def test_every_file_of_tests_belongs_to_a_job(plan, option):
    """The stages that only repeat tests, or run those with the mark `optimised`, do not count."""
    stages = [set(line.split()) for line in plan(option).splitlines() if not re.search('build-tsan|--over-http2|build optimised', line)]
    files = [file.relative_to(SOURCE) for file in SOURCE.glob('tests/**/test_*.py')]
    assert files
    for file in files:
        assert sum(bool({str(file), str(file.parent)} & words) and f'--ignore={file}' not in words for words in stages) == 1, file


def test_the_changed_tests_of_older_releases_are_long(tmp_path):
    for name in ('19', '19-1.2'):
        (tmp_path / 'tests/upgrades' / name).mkdir(parents=True)
        (tmp_path / 'tests/upgrades' / name / 'commit.txt').touch()
    for option, releases in ('', ['19-1.2']), ('--long', ['19', '19-1.2']):
        assert re.findall('old_tests tests/upgrades/(.*)', jobs(f'{DRY}; run_ci {option} upgrades', tmp_path).stdout) == releases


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
