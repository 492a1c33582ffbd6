# SPDX-License-Identifier: Apache-2.0
"""The editor shows a long value in parts, but Select all concerns the whole value."""
import pytest

from harness.client import expect
from .hands import button, has, shows

FIELD = has('textarea.field')
VALUE = ''.join(f'{i} {"word " * 20}\n' for i in range(2500))


@pytest.fixture
def tab(api, top, look):
    expect(api.put(top, VALUE), 200)
    opened = look(top)
    button(opened, 'Edit')
    opened.wait(shows('Only a part') + f' && document.activeElement === {FIELD}')
    return opened


def command(tab, name):
    """Runs an editing command of the browser, as its shortcut does."""
    tab.call('Input.dispatchKeyEvent', type='rawKeyDown', commands=[name])


def saved(api, top, tab):
    button(tab, 'Save')
    tab.wait(f'!{FIELD}')
    return api.data(top).decode()


def test_typing_replaces_the_whole_value(api, top, tab):
    command(tab, 'selectAll')
    tab.type('short')
    assert not tab.run(shows('Only a part'))
    assert saved(api, top, tab) == 'short'


def test_the_whole_value_is_cut_and_pasted(api, top, tab):
    for name in 'selectAll', 'cut':
        command(tab, name)
    tab.type('first\n')
    command(tab, 'paste')
    tab.wait(shows('Only a part') + f' && {FIELD}.textLength < 50000')
    tab.type('last')
    assert saved(api, top, tab) == f'first\n{VALUE}last'


def test_undo_brings_the_whole_value_back(tab):
    for name in 'selectAll', 'deleteBackward':
        command(tab, name)
    tab.wait(shows('Save changes 2,500 lines'))
    command(tab, 'undo')
    tab.wait(shows('No change'))
