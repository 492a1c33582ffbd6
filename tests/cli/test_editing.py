# SPDX-License-Identifier: Apache-2.0
"""curlew edit never overwrites another client's change by mistake, and never loses what the user typed."""
import pathlib
import re

import pytest

from harness.wait import wait_until
from .terminal import at_terminal


@pytest.fixture
def editor(curlew, tmp_path):
    """Returns a function that sets $EDITOR to a shell script with the given lines. In the script, $1 is the file."""
    curlew.environ['TMPDIR'] = str(tmp_path)

    def write(*lines):
        script = tmp_path / 'editor'
        script.write_text('\n'.join(['#!/bin/sh', *lines]) + '\n', encoding='utf-8')
        script.chmod(0o755)
        curlew.environ['EDITOR'] = str(script)
        curlew.environ.pop('VISUAL', None)

    return write


def left_files(tmp_path):
    return [path for path in tmp_path.iterdir() if path.name.startswith('curlew-')]


def test_a_value_is_edited(curlew, editor, top, tmp_path):
    curlew('put', top, '{"a": 1}')
    editor('case $1 in *.json) ;; *) exit 9 ;; esac', '[ $(stat -c %a "$1") = 600 ] || exit 8', 'echo \'{"a": 2}\' >"$1"')
    curlew('edit', top)
    assert curlew('get', top) == '{"a": 2}', 'the editor has ended a line that had no end'
    assert not left_files(tmp_path)


def test_a_final_crlf_that_the_editor_adds_is_dropped_whole(curlew, editor, api, top):
    curlew('put', top, 'a=1\r\nb=1')
    editor(r'printf "a=2\r\nb=1\r\n" >"$1"')
    curlew('edit', top)
    assert api.data(top) == b'a=2\r\nb=1'


def test_a_missing_znode_is_created(curlew, editor, top):
    editor('echo new >"$1"')
    curlew('edit', f'{top}/name')
    assert curlew('get', f'{top}/name') == 'new\n'


@pytest.mark.parametrize('line, status, says', [
    (':', 0, 'unchanged'), ('echo >>"$1"', 0, 'unchanged'), (': >"$1"', 0, 'the file is empty'), ('exit 3', 1, 'exited with status 3'),
    ('echo "{" >"$1"', 1, 'what you wrote is in'), ('echo "{" >"$1"', 1, 'the value is no longer valid JSON')])
def test_nothing_is_stored_by_mistake(curlew, editor, api, top, line, status, says):
    curlew('put', top, '{}')
    editor(line)
    ended = curlew.run('edit', top)
    assert ended.returncode == status and says in ended.stderr
    assert api.stat(top)['version'] == 0


@pytest.mark.parametrize('value', ['\ufeff{"a": 1}', '{"a":' * 64 + '1' + '}' * 64], ids=['mark', 'deep'])
def test_broken_json_is_noticed_in_unusual_values(curlew, editor, api, top, value):
    api.put(top, value.encode())
    editor('sed -i s/1/,/ "$1"')
    assert 'no longer valid JSON' in curlew.run('edit', top).stderr
    editor('sed -i s/1/2/ "$1"')
    curlew('edit', top)
    assert api.data(top) == value.replace('1', '2').encode()


def test_a_file_that_cannot_be_read_back_is_not_deleted(curlew, editor, top, tmp_path):
    curlew('put', top, '{}')
    editor(f'echo "$1" >{tmp_path}/name; rm "$1"; ln -s "$1" "$1"')
    assert curlew.run('edit', top).returncode == 74
    pathlib.Path((tmp_path / 'name').read_text().strip()).unlink()  # raises if curlew has deleted it


def test_a_conflict_keeps_the_other_value_and_saves_the_edit_in_a_file(curlew, editor, api, top):
    curlew('put', top, 'one\ntwo\nthree\n')
    editor(f"curl -sS -X PUT -d theirs 'http://127.0.0.1:{api.port}/v1/znodes{top}' >/dev/null", 'echo mine >"$1"')
    ended = curlew.run('edit', top)
    assert ended.returncode == 2 and curlew('get', top) == 'theirs'
    assert b'-one\n' in ended.stdout and b'+theirs' in ended.stdout
    kept = re.search('what you wrote is in (.*)', ended.stderr)[1]
    assert pathlib.Path(kept).read_text(encoding='utf-8') == 'mine\n'


@pytest.mark.parametrize('answer, value', [('m', 'ONE\ntwo\n3\n'), ('o', 'ONE\ntwo\nthree\n'), ('l', 'one\ntwo\n3\n')])
def test_a_conflict_at_a_terminal_offers_merge_overwrite_and_leave(curlew, editor, api, top, tmp_path, answer, value):
    curlew('put', top, 'one\ntwo\nthree\n')
    (tmp_path / 'theirs').write_text('one\ntwo\n3\n', encoding='utf-8')
    editor(f'[ -e {tmp_path}/once ] && exit', f'touch {tmp_path}/once', 'sed -i s/one/ONE/ "$1"',
           f"curl -sS -X PUT --data-binary @{tmp_path}/theirs 'http://127.0.0.1:{api.port}/v1/znodes{top}' >/dev/null")
    status, shown = at_terminal(curlew.environ, 'edit', top, answers=[('[l]eave?', f'{answer}\n')])
    assert '-three' in shown and '+3' in shown
    assert api.data(top).decode() == value
    assert (status == 0) == (answer != 'l') and len(left_files(tmp_path)) == (answer == 'l')


def test_a_failed_merge_overwrites_nothing(curlew, editor, api, top, tmp_path):
    """The merge fails if git is missing. The editor must not then open with only the user's text, which would be
    stored over the other change."""
    (tmp_path / 'bin').mkdir()
    (tmp_path / 'bin/git').write_text('#!/bin/sh\nexit 127\n', encoding='utf-8')
    (tmp_path / 'bin/git').chmod(0o755)
    curlew.environ['PATH'] = f'{tmp_path}/bin:{curlew.environ["PATH"]}'
    curlew('put', top, 'one\ntwo\n')
    editor(f'[ -e {tmp_path}/once ] && exit', f'touch {tmp_path}/once', 'sed -i s/one/ONE/ "$1"',
           f"curl -sS -X PUT -d theirs 'http://127.0.0.1:{api.port}/v1/znodes{top}' >/dev/null")
    status, shown = at_terminal(curlew.environ, 'edit', top, answers=[('[l]eave?', 'm\n'), ('could not merge', 'l\n')])
    assert status == 2 and api.data(top) == b'theirs', shown
    assert [path.read_text(encoding='utf-8') for path in left_files(tmp_path)] == ['ONE\ntwo\n']


def test_the_file_passed_to_diff_is_readable_only_by_its_owner(curlew, editor, api, top, tmp_path):
    (tmp_path / 'bin').mkdir()
    (tmp_path / 'bin/diff').write_text('#!/bin/sh\nstat -c %a "$6"\nexit 1\n', encoding='utf-8')
    (tmp_path / 'bin/diff').chmod(0o755)
    curlew.environ['PATH'] = f'{tmp_path}/bin:{curlew.environ["PATH"]}'
    curlew('put', top, 'secret')
    editor(f"curl -sS -X PUT -d theirs 'http://127.0.0.1:{api.port}/v1/znodes{top}' >/dev/null", 'echo mine >"$1"')
    assert curlew.run('edit', top).stdout == b'600\n'


def test_conflict_markers_are_not_stored_by_mistake(curlew, editor, api, top, tmp_path):
    curlew('put', top, 'one\n')
    editor(f'[ -e {tmp_path}/once ] && exit', f'touch {tmp_path}/once', 'echo mine >"$1"',
           f"curl -sS -X PUT -d theirs 'http://127.0.0.1:{api.port}/v1/znodes{top}' >/dev/null")
    status, shown = at_terminal(curlew.environ, 'edit', top, answers=[('[l]eave?', 'm\n'), ("git's conflict markers", 'l\n')])
    assert status == 1 and api.data(top) == b'theirs', shown
    assert '<<<<<<< you\nmine\n' in left_files(tmp_path)[0].read_text(encoding='utf-8')


def test_ctrl_c_goes_to_the_editor_and_does_not_end_curlew(curlew, editor, api, top):
    editor('trap \'echo new >"$1"; exit 0\' INT', 'echo ready', 'while :; do sleep 0.1; done')
    status, shown = at_terminal(curlew.environ, 'edit', top, answers=[('ready', '\x03')])
    assert status == 0 and api.data(top) == b'new\n', shown


@pytest.mark.deep
def test_the_file_stays_for_an_editor_that_returns_immediately(curlew, editor, top, tmp_path):
    curlew('put', top, 'old')
    editor(':')
    ended = wait_until(lambda: (ended := curlew.run('edit', top)) and '--wait' in ended.stderr and ended)
    assert ended.returncode == 0 and [str(file) in ended.stderr for file in left_files(tmp_path)] == [True]
    editor('sleep 1.1')
    assert '--wait' not in curlew.run('edit', top).stderr and len(left_files(tmp_path)) == 1
