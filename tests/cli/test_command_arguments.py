# SPDX-License-Identifier: Apache-2.0
"""The command of `lock`, `elect` and `watch` keeps its own options, even without `--` before it."""
import pytest

from harness.wait import wait_until


@pytest.mark.parametrize('word', ['lock', 'elect'])
@pytest.mark.parametrize('before', ['{}', '-t 20s {}', '{} -t 20s'])
def test_the_command_of_a_lock_keeps_its_options_and_dashes(curlew, top, word, before):
    assert curlew(word, *before.format(top).split(), 'echo', 'a', '-s', '--', 'b') == 'a -s -- b\n'


@pytest.mark.parametrize('rest', ['-v x', '-i x', '-r --json', '--other x', 'a -- b'])
def test_the_command_of_watch_keeps_its_options(curlew, top, tmp_path, rest):
    curlew('put', top, 'value')
    agent = curlew.start('watch', top, 'echo', *rest.split(), cwd=tmp_path)
    line = agent.stdout.readline()
    agent.terminate()
    agent.communicate()
    assert line.decode() == rest + '\n'


@pytest.mark.parametrize('option', ['--into file', '--into=file'])
def test_watch_takes_its_long_options_after_the_command(curlew, top, tmp_path, option):
    curlew('put', top, 'value')
    agent = curlew.start('watch', top, 'touch', 'ran', *option.split(), cwd=tmp_path)
    wait_until((tmp_path / 'ran').exists)
    agent.terminate()
    agent.communicate()
    assert (tmp_path / 'file').read_text() == 'value'
