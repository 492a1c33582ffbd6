# SPDX-License-Identifier: Apache-2.0
"""Tab completion: the candidates that `curlew` offers, and the shell scripts that request them. zsh and fish are
tested only if they are installed."""
import pathlib
import subprocess

import pytest

from harness.command import Curlew, command
from harness.needs import needs
from harness.node import SOURCE

COMPLETION = SOURCE / 'cli/completion'


def complete(curlew, *typed):
    return curlew('__complete', *typed).splitlines()


@pytest.fixture
def filled(curlew, top):
    for name in ('alpha/x', 'alps', 'beta', 'a b'):
        curlew('put', f'{top}/{name}')
    return top


def test_paths_are_completed(curlew, filled):
    assert complete(curlew, 'get', f'{filled}/al') == [f'{filled}/alpha/', f'{filled}/alps']
    assert complete(curlew, 'rm', '-r', f'{filled}/alpha/') == [f'{filled}/alpha/x']
    assert len(complete(curlew, 'ls', f'{filled}/')) == 4
    assert f'{filled}/' in complete(curlew, 'get', '')


def test_subcommands_options_and_clusters_are_completed(curlew, tmp_path):
    assert complete(curlew, 's') == ['status', 'sessions']
    assert '--if-version' in complete(curlew, 'put', '/a', '--')
    (tmp_path / '.config/curlew').mkdir(parents=True)
    (tmp_path / '.config/curlew/config').write_text('[prod]\nurl = a\n[staging]\nurl = b\n', encoding='utf-8')
    assert complete(curlew, '@') == ['@prod', '@staging']
    assert complete(curlew, '@prod', 'ge') == ['get']


def test_completion_is_silent_without_a_node(tmp_path):
    ended = Curlew('http://127.0.0.1:1', home=tmp_path).run('__complete', 'get', '/')
    assert (ended.returncode, ended.stdout, ended.stderr) == (0, b'', '')


def ask(curlew, *shell):
    path = f'{pathlib.Path(command()).parent}:{curlew.environ["PATH"]}'
    return subprocess.run(shell, env={**curlew.environ, 'PATH': path}, capture_output=True, text=True, check=True).stdout.split('\n')


@pytest.mark.parametrize('line, words, found', [
    ('curlew get TOP/al', 'curlew get TOP/al', 'TOP/alpha/'), ('curlew st', 'curlew st', 'status'),
    ('curlew @prod st', 'curlew @ prod st', 'status')])
def test_bash_completes(curlew, filled, line, words, found):
    line, words, found = (text.replace('TOP', filled) for text in (line, words, found))
    shown = ask(curlew, 'bash', '-c', f'. {COMPLETION}/curlew; COMP_LINE="{line}" COMP_POINT=${{#COMP_LINE}} COMP_WORDS=({words})\n'
                'COMP_CWORD=$((${#COMP_WORDS[@]} - 1)); COMP_POINT=${#COMP_LINE}; _curlew; printf "%s\\n" "${COMPREPLY[@]}"')
    assert found in shown


def test_bash_inserts_no_commands(curlew, top):
    """Without quoting, a user who can create znodes could run commands in the shell of any person who
    presses Tab."""
    curlew('put', f'{top}/$(id);x')
    line = f'curlew get {top}/'
    shown = ask(curlew, 'bash', '-c', f'. {COMPLETION}/curlew; COMP_LINE="{line}" COMP_POINT={len(line)} COMP_WORDS=({line}) COMP_CWORD=2\n'
                '_curlew; printf "%s\\n" "${COMPREPLY[@]}"')
    assert shown[0] == f'{top}/\\$\\(id\\)\\;x'


def test_bash_completes_after_an_escaped_name(curlew, top):
    curlew('put', f'{top}/a b,c/d')
    typed = f'{top}/a\\ b\\,c/'
    shown = ask(curlew, 'bash', '-c', f". {COMPLETION}/curlew; COMP_LINE='curlew get {typed}' COMP_WORDS=(curlew get '{typed}') COMP_CWORD=2\n"
                'COMP_POINT=${#COMP_LINE}; _curlew; printf "%s\\n" "${COMPREPLY[@]}"')
    assert shown[0] == f'{typed}d'


@needs('fish')
def test_fish_completes(curlew, filled):
    shown = ask(curlew, 'fish', '-c', f'source {COMPLETION}/curlew.fish; complete -C "curlew get {filled}/al"')
    assert f'{filled}/alpha/' in shown


@needs('zsh')
def test_zsh_completes(curlew, filled):
    shown = ask(curlew, 'zsh', '-fc', f'compadd() {{ print -l -- "${{@[$@[(i)--]+1,-1]}}" }}; words=(curlew get {filled}/al) CURRENT=3\n. {COMPLETION}/_curlew')
    assert f'{filled}/alpha/' in shown and f'{filled}/alps' in shown
