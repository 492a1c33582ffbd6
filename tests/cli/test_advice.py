# SPDX-License-Identifier: Apache-2.0
"""The hints that `curlew` prints for the syntax of other clients, and for shell variables that are not set."""
import pytest


@pytest.mark.parametrize('guess, advice', [
    ('set', 'curlew put`'), ('create', 'curlew put --new'), ('del', 'curlew rm`'), ('delete', 'curlew rm`'), ('deleteall', 'curlew rm -r'),
    ('kv', 'curlew get'), ('snapshot', 'curlew backup'), ('restore', 'curlewd restore'), ('locks', 'curlew who'), ('history', 'curlew log')])
def test_a_subcommand_of_another_client_names_the_right_one(curlew, guess, advice):
    for words in ([guess, '/a'], ['help', guess]):
        ended = curlew.run(*words)
        assert ended.returncode == 64 and f'unknown subcommand "{guess}"' in ended.stderr and advice in ended.stderr


@pytest.mark.parametrize('line', ['--endpoints X get /x', '--endpoints=X get /x', 'get /x --endpoints X', '-server X ls /',
                                  'kv get -http-addr=X x', 'ls --url X'])
def test_error_for_an_address_option_names_curlew_url(curlew, line):
    ended = curlew.run(*line.split())
    assert ended.returncode == 64 and ended.stderr.count('CURLEW_URL') == 1


@pytest.mark.parametrize('line', ['get --hostile /x', 'get --bad host', 'lock --bad /x -- true --host'])
def test_errors_for_other_options_do_not_name_curlew_url(curlew, line):
    ended = curlew.run(*line.split())
    assert ended.returncode == 64 and 'CURLEW_URL' not in ended.stderr


@pytest.mark.parametrize('line', [
    'watch --dry-run /a --into -- ./reload', 'watch --dry-run /a --filter -- cat', 'watch --dry-run /a --into --group',
    'find --name -- /', 'find --name=-- /', 'lock -w -- /a true', 'token --label --dry-run'])
def test_an_option_whose_value_is_missing_is_refused(curlew, line):
    ended = curlew.run(*line.split())
    assert (ended.returncode, ended.stdout) == (64, b'') and 'is a variable not set?' in ended.stderr


def test_other_values_may_begin_with_dashes(curlew, top):
    for name in ('--json', '--other'):
        curlew('put', f'{top}/{name}', '')
    assert curlew('find', top, '--name=--json') == f'{top}/--json\n'
    assert curlew('find', top, '--name', '--other') == f'{top}/--other\n'
