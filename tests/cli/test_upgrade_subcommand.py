# SPDX-License-Identifier: Apache-2.0
"""curlew upgrade, and the line about upgrades in curlew status."""
import json

import pytest

from harness.command import Curlew
from harness.node import Daemon
from .terminal import at_terminal


@pytest.fixture(scope='module')
def daemon(module_path):
    server = Daemon(module_path / 'data', state_format=18).start()
    yield server
    server.stop()


def format_of(curlew):
    return json.loads(curlew('upgrade', '--json'))['format']


@pytest.mark.parametrize('words', [['now'], ['19x'], [''], ['1234567'], ['--without', 'n3'], ['19', '--without', ''],
                                   ['19', '--without', 'n3,'], ['19', '--without', 'c.example'], ['19', '20']])
def test_wrong_arguments_change_nothing(curlew, words):
    assert curlew.run('upgrade', *words).returncode == 64
    assert format_of(curlew) == 18


def test_the_node_refuses_unknown_formats_and_members(curlew):
    assert 'a format that this node knows: 18 to 21' in curlew.run('upgrade', '22').stderr
    assert 'node 4, which is not a member' in curlew.run('upgrade', '19', '--without', 'n1,4').stderr
    assert format_of(curlew) == 18


def test_a_dry_run_does_not_switch(curlew):
    ended = curlew.run('upgrade', '--dry-run', '19')
    assert (ended.returncode, ended.stdout, ended.stderr) == (0, b'would switch to format 19, with no way back\n', '')
    assert curlew.run('upgrade', '--dry-run', '19', '--without', 'n9').returncode != 0
    assert format_of(curlew) == 18


def test_status_shows_the_upgrade_line_only_at_a_terminal(curlew, start, tmp_path):
    assert 'Upgrade' not in curlew('status')
    assert 'Upgrade: the cluster uses format 18' in at_terminal(curlew.environ, 'status')[1]
    assert 'Upgrade' not in Curlew(f'http://127.0.0.1:{start().port}', home=tmp_path)('status')


def test_upgrade_asks_at_a_terminal_before_the_switch(start, tmp_path):
    curlew = Curlew(f'http://127.0.0.1:{start(state_format=18).port}', home=tmp_path)
    at_terminal(curlew.environ, 'upgrade', '20', answers=[('[y/N]', 'n\n')])
    assert format_of(curlew) == 18
    at_terminal(curlew.environ, 'upgrade', '20', answers=[('[y/N]', 'y\n')])
    assert curlew('upgrade') == 'Upgrade: the cluster uses format 20, the newest of this release.\n'


def test_a_script_that_finishes_an_upgrade_can_be_repeated(start, tmp_path):
    curlew = Curlew(f'http://127.0.0.1:{start().port}', home=tmp_path)
    for words in (['--yes'], ['--dry-run']):
        assert curlew('upgrade', *words, '20') == 'Upgrade: the cluster uses format 20, the newest of this release.\n'
    assert 'cannot go back to 18' in curlew.run('upgrade', '--yes', '18').stderr
