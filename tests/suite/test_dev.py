# SPDX-License-Identifier: Apache-2.0
"""The quick checks of building and releasing. tests/containers/test_release.py tries the files of a release."""
import json
import os
import pathlib
import re
import subprocess

import pytest

SOURCE = pathlib.Path(__file__).parents[2]
HEADINGS = ['Highlights', 'Before you upgrade', 'Changed', 'Added', 'Fixed']
ADVICE = 'Corrected advice'  # an optional heading


def run(*command, cwd=SOURCE, **environ):
    return subprocess.run(command, cwd=cwd, capture_output=True, text=True, check=False, env={'PATH': os.environ['PATH'], **environ})


def changes(tree):
    return run('bash', '-euo', 'pipefail', '-c', '. tools/release.sh; print_changes "$1"', 'bash', tree)


@pytest.fixture
def tree(tmp_path):
    (tmp_path / 'configure.ac').write_text('AC_INIT([curlew], [1.2], [https://git.example/curlew/issues], [curlew])\n', encoding='utf-8')
    return tmp_path


def test_the_changes_of_a_release_are_its_section_with_absolute_links(tree):
    (tree / 'CHANGELOG.md').write_text(
        '# Changes\n## 1.2.1\n- later\n## 1.2\n### Part\n- [a](docs/a.md#b), [c](https://c.example/), [d](#part)\n## 1.1\n- earlier\n', encoding='utf-8')
    commit = run('git', 'rev-parse', 'HEAD').stdout.strip()
    assert changes(tree).stdout == \
        f'# Curlew 1.2\n### Part\n- [a](https://git.example/curlew/blob/{commit}/docs/a.md#b), [c](https://c.example/), [d](#part)\n'


def test_a_release_needs_a_section_in_the_changelog(tree):
    (tree / 'CHANGELOG.md').write_text('## 1.2.1\n', encoding='utf-8')
    done = changes(tree)
    assert (done.returncode, done.stdout) == (65, '') and 'has no section "## 1.2"' in done.stderr


def test_the_changelog_has_a_section_for_this_version():
    done = changes(SOURCE)
    assert done.returncode == 0 and [heading for heading in re.findall(r'^### (.*)', done.stdout, re.M) if heading != ADVICE] == HEADINGS
    assert 'Earlier releases' not in done.stdout
    assert re.findall(r'\]\((?!https://)[^)]*\)', done.stdout) == [], 'write CHANGELOG.md#... for a link within the changelog'


def releases():
    """Yields the version of each release, newest first, and its parts as pairs of a heading and its text."""
    _, newest, _ = re.split(r'^## ', (SOURCE / 'CHANGELOG.md').read_text(encoding='utf-8'), flags=re.M)
    version, *parts = re.split(r'^### (.*)', newest, flags=re.M)
    yield version.strip(), list(zip(parts[::2], parts[1::2]))
    for file in sorted((SOURCE / 'docs/changes').iterdir(), key=lambda file: [int(number) for number in file.stem.split('.')], reverse=True):
        head, *parts = re.split(r'^## (.*)', file.read_text(encoding='utf-8'), flags=re.M)
        assert head.startswith(f'# Changes in {file.stem}\n')
        yield file.stem, list(zip(parts[::2], parts[1::2]))


def test_each_release_in_the_changelog_has_the_five_headings():
    for version, parts in releases():
        assert re.fullmatch(r'[\d.]+', version), 'there is text before the first heading'
        assert [heading for heading, _ in parts] in (HEADINGS, [*HEADINGS[:2], ADVICE, *HEADINGS[2:]]), version
        assert all(text.strip() for _, text in parts), f'write "Nothing." under an empty heading of {version}'


def test_the_changelog_leads_to_the_steps_of_each_earlier_release():
    newest, *earlier, _ = releases()  # the first release has no steps
    listed = (SOURCE / 'CHANGELOG.md').read_text(encoding='utf-8').partition('\n## Earlier releases\n')[2]
    assert re.findall(r'\(docs/changes/([\d.]+)\.md#before-you-upgrade\)', listed) == [version for version, _ in earlier]
    assert f'(docs/changes/{earlier[0][0]}.md#before-you-upgrade)' in dict(newest[1])['Before you upgrade']


def test_no_action_hides_as_a_bold_line_in_the_lists_of_changes():
    bold = [line for _, parts in releases() for heading, text in parts if heading in ('Changed', 'Added', 'Fixed')
            for line in text.splitlines() if '**' in re.sub('`[^`]*`', '', line)]
    assert bold == [], 'move an action to "Before you upgrade" or "Corrected advice", and what is important to "Highlights"'


@pytest.mark.deep
def test_configure_names_a_missing_pkg_config(tmp_path):
    (tmp_path / 'bin').mkdir()
    for program in pathlib.Path('/usr/bin').iterdir():
        if not re.search('pkg-?conf', program.name):
            (tmp_path / 'bin' / program.name).symlink_to(program)
    done = run(SOURCE / 'configure', '-q', cwd=tmp_path, PATH=str(tmp_path / 'bin'))
    assert done.returncode != 0 and 'error: pkg-config is missing: docs/install.md' in done.stderr


@pytest.mark.deep
def test_configure_names_all_missing_packages_as_the_manual_does(tmp_path):
    done = run(SOURCE / 'configure', '-q', cwd=tmp_path, PKG_CONFIG_LIBDIR=str(tmp_path))
    named = [*re.search('sudo apt install (.*)', done.stderr)[1].split(), 'libgsasl-dev', 'libkrb5-dev']  # these two are optional
    for name in ('docs/install.md', 'dev', 'debian/control', 'docker/Dockerfile'):
        listed = re.findall(r'\b(?:lib|zlib)[\w-]+-dev\b', (SOURCE / name).read_text(encoding='utf-8'))
        assert set(listed) - {'libc6-dev', 'libcmocka-dev', 'libcurl4-openssl-dev'} == set(named), name


@pytest.mark.deep
def test_configure_does_not_advise_installing_a_library_that_is_too_old(tmp_path):
    (tmp_path / 'libuv.pc').write_text('Name: libuv\nDescription: old\nVersion: 1.43.0\n', encoding='utf-8')
    done = run(SOURCE / 'configure', '-q', cwd=tmp_path, PKG_CONFIG_PATH=str(tmp_path))
    assert done.returncode != 0 and 'libuv >= 1.44 (found 1.43.0)' in done.stderr
    assert 'container' in done.stderr and 'apt install' not in done.stderr


def install(stubs):
    """Lets ./dev install what a build needs. dpkg knows no package, and apt-get only prints its arguments."""
    return run('bash', '-c', f"""source dev help >/dev/null; dpkg-query() {{ :; }}; as_root() {{ echo "$*" >&2; [ "$2" != update ]; }}
        {stubs}; require_packages "${{build_packages[@]}}" """)


def test_dev_installs_despite_a_dead_source_and_keeps_the_flavour_of_libcurl():
    done = install('apt-cache() { :; }')
    assert done.returncode == 0 and re.search('apt-get install .* liblmdb-dev', done.stderr) and 'libcurl' not in done.stderr


@pytest.mark.parametrize('stubs, reason', [
    ('uname() { echo Darwin; }', 'not Linux'),
    ('pkg-config() { false; }; apt-cache() { [ $2 = libuv1-dev ] && echo "  Candidate: 1:1.43.0-1" || echo "  Candidate: (none)"; }',
     'too old: libuv1-dev 1.43.0 (1.44 is needed)')], ids=['system', 'library'])
def test_dev_installs_nothing_where_it_cannot_build_and_names_the_line_of_the_readme(stubs, reason):
    done = install(stubs)
    assert done.returncode == 69 and f'{reason}\n' in done.stderr and 'apt-get install' not in done.stderr
    assert re.search('docker compose .*\n', done.stderr)[0] in (SOURCE / 'README.md').read_text(encoding='utf-8')


def test_git_converts_no_line_ends(tmp_path):
    run('git', '-c', 'core.autocrlf=true', 'checkout-index', f'--prefix={tmp_path}/', 'dev', 'openapi/openapi.yaml')
    assert b'\r' not in (tmp_path / 'dev').read_bytes() + (tmp_path / 'openapi/openapi.yaml').read_bytes()


def test_a_warning_does_not_end_dev_build(tmp_path):
    """`./dev run` builds in the same way. A stub of make prints the commands that the real one would run."""
    (tmp_path / 'make').write_text('#!/bin/sh\nexec /usr/bin/make -n -W ../base/log.c "$@" base/log.o\n', encoding='utf-8')
    (tmp_path / 'make').chmod(0o755)
    strict = run(tmp_path / 'make', '-C', 'build', 'V=1').stdout
    lenient = run('./dev', 'build', PATH=f'{tmp_path}:{os.environ["PATH"]}').stdout
    assert '-Werror' in strict and '-Wall' in lenient and '-Werror' not in lenient


def test_editors_find_the_command_for_a_file():
    commands = {entry['file']: entry for entry in json.loads((SOURCE / 'build/compile_commands.json').read_bytes())}
    for name in ('../cli/main.c', '../tests/unit/base/test_map.c'):
        done = run(*commands[name]['arguments'], '-fsyntax-only', cwd=commands[name]['directory'])
        assert done.returncode == 0, done.stderr


def test_the_flags_of_a_packager_reach_the_compiler():
    printed = run('make', '-n', '-C', 'build', '-W', '../cli/main.c', 'V=1', 'cli/main.o').stdout
    assert ' -O2 ' in printed and 'unwind' not in printed


def test_an_unknown_job_is_refused_with_the_jobs_that_the_help_lists():
    done = run('./dev', 'ci', 'sanitise')
    jobs = done.stderr.partition('the jobs are: ')[2].split()
    assert done.returncode == 64 and jobs and set(jobs) <= set(re.findall(r'\w+', run('./dev', 'help').stdout))


def test_the_nightly_workflow_runs_every_job_of_the_deep_run_and_debian_unstable():
    listed = re.search(r'job: \[(.*)\]', (SOURCE / '.github/workflows/ci.yml').read_text(encoding='utf-8'))[1]
    assert listed.split(', ') == run('bash', '-c', '. tools/jobs.sh; echo "${deep_jobs[@]}" unstable').stdout.split()
