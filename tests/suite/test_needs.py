# SPDX-License-Identifier: Apache-2.0
"""Tests of harness/needs.py."""
import pytest

from harness import needs


@pytest.fixture
def absent(monkeypatch):
    monkeypatch.setitem(needs.INSTALLED, 'absent', ('its-package', lambda: None))
    monkeypatch.setattr(needs, 'in_gate', False)


@pytest.mark.parametrize('installed, outcome', [('other', pytest.skip), ('other its-package', pytest.fail)], ids=['skips', 'fails'])
def test_a_missing_need_fails_only_if_ci_has_installed_it(absent, monkeypatch, installed, outcome):
    monkeypatch.setenv('TESTS_PACKAGES', installed)
    with pytest.raises((pytest.skip.Exception, pytest.fail.Exception), match='its-package') as raised:
        needs.need('absent')
    assert raised.type is outcome.Exception


@pytest.mark.parametrize('state', [needs.need, needs.needs])
def test_an_unknown_need_is_an_error(state):
    with pytest.raises(ValueError, match='chromiun'):
        state('root', 'chromiun')
