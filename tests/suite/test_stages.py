# SPDX-License-Identifier: Apache-2.0
"""How `./dev ci` chooses its tests and counts their results."""
import os
import pathlib
import re
import subprocess

import pytest

from harness.wait import wait_until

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
DRY = '''prepare_machine() { :; }; clock() { :; }; in_background() { "$@"; }; await_background() { :; }
    stage() { echo "stage ${CURLEW_SEED:-}" "${@:2}"; }'''
# Real lanes, with jobs that the test defines. The background keeps its priority, or it would starve beside other tests.
NO_BUILDS = 'prepare_machine() { :; }; build_gcc() { :; }; build_asan() { :; }; chrt() { priority=$1; }'


def jobs(script, cwd):
    """Runs a script with the functions of jobs.sh."""
    return subprocess.run(['bash', '-euo', 'pipefail', '-c', f'python=/usr/bin/python3; . tools/jobs.sh; cd {cwd}; begin_run; {script}'],
                          cwd=SOURCE, capture_output=True, text=True, check=False, env={'PATH': '/usr/sbin:/usr/bin', 'TMPDIR': str(cwd)})


def test_a_test_that_fails_once_fails_the_run_and_names_its_job(tmp_path):
    (tmp_path / 'conftest.py').write_text((SOURCE / 'tests/conftest.py').read_text(encoding='utf-8'), encoding='utf-8')
    (tmp_path / 'build-asan').mkdir()
    (tmp_path / 'build-asan/curlewd').touch()
    for folder, code in ('good', 'def test_it(): pass'), ('lucky', ONCE):
        (tmp_path / folder).mkdir()
        (tmp_path / folder / f'test_{folder}.py').write_text(code, encoding='utf-8')
    done = jobs(f'''{NO_BUILDS}; export PYTHONPATH={SOURCE}/tests TESTS_SLOWNESS=1
        job_a() {{ queued good -n2; }}; job_b() {{ queued lucky; }}; run_ci a b''', tmp_path)
    assert done.returncode == 1 and 'failing: lucky/test_lucky.py::test_it\n   the queue ... FAILED' in done.stdout, done.stdout
    assert re.search(r'\nfailed: the queue\n  FAILED lucky/test_lucky.py::test_it.*\nTo repeat it: ./dev ci b\n3 passed, 1 failed\n$', done.stdout, re.S)


def test_a_simulated_cluster_that_stalls_fails_the_run(tmp_path):
    simulator = tmp_path / 'build/tests/sim/sim'
    simulator.parent.mkdir(parents=True)
    simulator.write_text('#!/bin/sh\ncase $* in *power*) echo "FAIL $*"; exit 12; esac\n', encoding='utf-8')
    simulator.chmod(0o755)
    done = jobs('build_tree() { :; }; CURLEW_SEED=7; stage sample simulate 1; summary', tmp_path)
    assert done.returncode != 0 and re.search(r'\n  FAIL --seed 7 --mode power --count \d+\n0 passed, 1 failed\n$', done.stdout)


@pytest.mark.parametrize('lane', ['prepare', 'background', 'again', 'alone'])
@pytest.mark.parametrize('option, repeat', [('', r'\./dev ci b'), ('--long', r'CURLEW_SEED=\1 \./dev ci --long b')])
def test_the_first_red_stage_ends_the_run_and_says_how_to_repeat_it(tmp_path, lane, option, repeat):
    done = jobs(f"""{NO_BUILDS}; usual_jobs=(a b c); long_jobs=(); red() {{ echo "seed ${{CURLEW_SEED:-}}."; exit 69; }}
        job_a() {{ prepare one true; }}; job_b() {{ {lane} two red; }}; job_c() {{ {lane} three touch reached; alone four touch reached; }}
        run_ci {option}""", tmp_path)
    assert done.returncode == 1 and not (tmp_path / 'reached').exists()
    assert re.search(rf'seed (\d*)\..*\nTo repeat it: {repeat}\n2 passed, 1 failed\n$', done.stdout, re.S), done.stdout


def test_the_background_runs_beside_the_queue_and_ends_before_the_last_lane(tmp_path):
    """The two stages meet at a pipe, so neither can end before the other has begun."""
    os.mkfifo(tmp_path / 'pipe')
    done = jobs(f"""{NO_BUILDS}; run_queue() {{ echo "$@" >>order; timeout 600 cat pipe; }}
        job_a() {{ alone last sh -c 'echo last >>order'; queued one; prepare first sh -c 'echo first >>order'; }}
        job_b() {{ prepare first false; queued two; background beside timeout 600 sh -c "echo >pipe; sleep 0.2; echo beside ${{priority:-}} >>order"; }}
        run_ci a b""", tmp_path)
    assert done.returncode == 0 and done.stdout.endswith('\n6 passed, 0 failed\n'), done.stdout
    assert (tmp_path / 'order').read_text().splitlines() == ['first', 'one two', 'beside --idle', 'last']


def test_an_interrupted_run_ends_the_background_and_frees_the_memory_of_its_tests(tmp_path):
    os.mkfifo(tmp_path / 'pipe')
    done = jobs(f"""{NO_BUILDS}; run_queue() {{ cat pipe >pid; mktemp -d /dev/shm/curlew-test-$TESTS_RUN-XXXX >left; kill -INT $$; }}
        job_a() {{ queued one; background beside sh -c 'echo $$ >pipe; exec sleep 600'; }}; run_ci a""", tmp_path)
    assert done.returncode == 130 and not os.path.exists((tmp_path / 'left').read_text().strip())
    program = pathlib.Path('/proc', (tmp_path / 'pid').read_text().strip(), 'exe')
    wait_until(lambda: not program.exists(), what='the end of the stage')


CHECK = f'{NO_BUILDS}; require_git() {{ :; }}; require_ci_packages() {{ :; }}; measure_machine() {{ :; }}; count_choice() {{ echo 2; }}'


@pytest.mark.parametrize('failing, rounds, status', [(0, 3, 0), (2, 2, 1)])
def test_check_repeats_tests_beside_busy_cores_until_they_fail(tmp_path, failing, rounds, status):
    done = jobs(f"""{CHECK}; run_queue() {{ echo "$(jobs -pr | wc -l) $*" >>rounds; [ "$(wc -l <rounds)" -ne {failing} ]; }}
        run_check tests/a.py --repeat 3 -k 'b or c'""", tmp_path)
    assert done.returncode == status, done.stderr
    assert (tmp_path / 'rounds').read_text().splitlines() == [f'{2 * len(os.sched_getaffinity(0))} -n 2 tests/a.py -k b or c --every-node'] * rounds


@pytest.mark.parametrize('words, status, count', [('', 0, '2'), ('-v', 0, '2'), ('-q -k one', 0, '1'), ('-k three', 64, '')])
def test_check_counts_the_chosen_tests(tmp_path, words, status, count):
    (tmp_path / 'test_a.py').write_text('def test_one(): pass\ndef test_two(): pass\n', encoding='utf-8')
    done = jobs(f'count_choice test_a.py {words}', tmp_path)
    assert (done.returncode, done.stdout.strip(), 'no test matches' in done.stderr) == (status, count, status != 0)


@pytest.mark.parametrize('words', ['--repeat', 'tests/a.py --repeat', '--repeat 3', '--repeat tests/a.py', '--repeat 0 tests/a.py', '--repeat= tests/a.py'])
def test_check_refuses_a_repeat_without_a_number_or_tests(tmp_path, words):
    done = jobs(f'{CHECK}; run_check {words}', tmp_path)
    assert done.returncode == 64 and '--repeat needs a number' in done.stderr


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
    stages = [set(line.split()) for line in plan(option).splitlines()
              if line.startswith('stage') and not re.search('build-tsan|--over-http2|build optimised', line)]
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
