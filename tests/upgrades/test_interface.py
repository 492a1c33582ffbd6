# SPDX-License-Identifier: Apache-2.0
"""The interface of the newest release replaces the one before it, but only if it contains that one."""
import json
import pathlib
import shutil

import pytest

from harness.released import NEWEST, RELEASES, numbers_of
from . import accepted, interface

LOST = ['offer curlewd --heartbeat: is gone', 'reply GET /v1/znodes/a: header etag is gone', 'reply GET /livez: is not in replies.py']


def test_only_the_newest_release_has_an_interface():
    """No test reads an older one, so its files and its accepted differences would guard nothing."""
    assert [path for release in RELEASES for name in interface.FILES if (path := release / name).exists()] == [NEWEST / name for name in interface.FILES]
    assert [line for release in RELEASES[:-1] for kind in interface.KINDS for line in accepted.read(release, kind)] == []


def test_releases_are_sorted_by_their_numbers():
    names = ['20', '20-0.9.0', '20-0.10.0', '21']
    assert sorted(reversed(names), key=lambda name: numbers_of(pathlib.Path(name))) == names


@pytest.fixture
def old(tmp_path):
    """The newest interface, without accepted differences."""
    shutil.copytree(NEWEST / 'offer', tmp_path / 'old/offer')
    shutil.copy(NEWEST / 'replies.json', tmp_path / 'old')
    return tmp_path / 'old'


@pytest.fixture
def smaller(old, tmp_path):
    """An interface that lacks what LOST names."""
    new = shutil.copytree(old, tmp_path / 'new')
    for name in ('curlewd.txt', 'curlewd-refusals.txt'):
        file = new / 'offer' / name
        file.write_text(file.read_text(encoding='utf-8').replace('--heartbeat ', '--pulse '), encoding='utf-8')
    replies = interface.read_replies(new)
    replies['GET /v1/znodes/a']['headers'].remove('etag')
    del replies['GET /livez']
    (new / 'replies.json').write_text(json.dumps(replies), encoding='utf-8')
    return new


def test_an_interface_that_lacks_something_is_refused(old, smaller):
    with pytest.raises(SystemExit) as refusal:
        interface.require_contained(old, smaller)
    assert str(refusal.value).splitlines()[1:-1] == LOST


def test_accepted_differences_are_printed_with_their_reason(old, smaller, capsys):
    (old / 'accepted.txt').write_text('\n'.join(['# A reason.', 'offer --heartbeat: is gone', *LOST[1:]]), encoding='utf-8')
    interface.require_contained(old, smaller)
    assert capsys.readouterr().out == ''.join(f'accepted: {line}\n    A reason.\n' for line in LOST)


def test_removing_an_interface_keeps_the_other_files_and_accepted_differences(old):
    (old / 'limits.txt').touch()
    text = '# Head.\n\n# One.\noffer a\nreply b\n\n# Two.\noffer c\ntest d\n# Three.\nreply e\n# Four.\nsame f 0\n\n# Five.\noffer g'
    (old / 'accepted.txt').write_text(text, encoding='utf-8')
    interface.remove(old)
    assert sorted(path.name for path in old.iterdir()) == ['accepted.txt', 'limits.txt']
    assert (old / 'accepted.txt').read_text(encoding='utf-8') == '# Head.\n\n# Two.\ntest d\n# Four.\nsame f 0\n'
