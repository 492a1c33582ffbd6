# SPDX-License-Identifier: Apache-2.0
"""A deliberate break of the interface is one line with its reason."""
import pathlib

import pytest

from harness.released import numbers_of
from . import breaks


@pytest.fixture
def file(tmp_path):
    (tmp_path / 'breaks.txt').write_text('# A comment.\n\noffer limit: is gone  # It lost data.\n reply\theader etag is gone # It leaked.\n')
    return tmp_path / 'breaks.txt'


def test_a_listed_break_is_accepted(file):
    breaks.check('offer', ['limit: is gone'], file)


def test_an_unlisted_break_fails_and_so_does_a_line_without_a_break(file):
    with pytest.raises(AssertionError, match='\nreply GET /: header etag is gone\nlisted, but not broken: header etag is gone$'):
        breaks.check('reply', ['GET /: header etag is gone'], file)


@pytest.mark.parametrize('line', ['offer limit: is gone', 'offer limit: is gone  # ', 'offer   # A reason.', 'test a.py  # A reason.'])
def test_a_line_needs_a_kind_a_text_and_a_reason(file, line):
    file.write_text(f'# A comment.\n{line}\n')
    with pytest.raises(ValueError, match='breaks.txt:2: write'):
        breaks.read('offer', file)


def test_releases_are_sorted_by_their_numbers():
    names = ['20', '20-0.9.0', '20-0.10.0', '21']
    assert sorted(reversed(names), key=lambda name: numbers_of(pathlib.Path(name))) == names
