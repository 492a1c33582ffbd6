# SPDX-License-Identifier: Apache-2.0
"""Saving a value while other pages or clients change it, and while the cluster loses its leader."""
import json

from harness.client import expect
from harness.wait import wait_until
from .hands import button, has, hold, shows, write

LIMITS = {'currency': 'EUR', 'daily': 250000, 'notify': 'oncall'}


def test_concurrent_changes_of_different_lines_are_merged(api, top, look):
    before = json.dumps(LIMITS, indent=2)
    api.put(top, before)
    tab = look(top)
    tab.wait(shows('oncall'))
    tab.press('e')
    write(tab, before.replace('oncall', 'mine'))
    api.put(top, before.replace('EUR', 'CHF'))
    tab.press('s', control=True)
    tab.wait(shows('saved first') + ' && ' + shows('No line was changed by both of you'))
    assert api.data(top).decode() == before.replace('EUR', 'CHF')
    tab.press('s', control=True)
    tab.wait(shows('Version 3'))
    assert api.data(top).decode() == before.replace('EUR', 'CHF').replace('oncall', 'mine')


def test_a_conflict_in_one_line_makes_the_user_choose(api, top, look):
    api.put(top, 'a\nb\nc')
    tab = look(top)
    tab.wait(shows('b'))
    tab.press('e')
    write(tab, 'a\nmine\nc')
    api.put(top, 'a\ntheirs\nc')
    tab.press('s', control=True)
    tab.wait(shows('changed the same lines'))
    assert not tab.run(shows('Take both'))
    button(tab, 'Mine only')
    tab.wait(shows('Version 3'))
    assert api.data(top) == b'a\nmine\nc'


def test_a_line_inserted_beside_a_changed_line_is_a_conflict(api, top, look):
    """The inserted line may belong to the old text of its neighbour."""
    api.put(top, 'a\nb\nc')
    tab = look(top)
    tab.wait(shows('b'))
    tab.press('e')
    write(tab, 'a\nb\nmine\nc')
    api.put(top, 'a\ntheirs\nc')
    tab.press('s', control=True)
    tab.wait(shows('saved first'))
    assert tab.run(shows('changed the same lines')) and not tab.run(shows('Take both'))


def test_a_value_that_is_already_stored_counts_as_saved(api, top, look):
    """This happens after a save whose answer was lost."""
    tab = look(top)
    tab.wait(shows('Version 0'))
    tab.press('e')
    write(tab, 'the same')
    api.put(top, 'the same')
    tab.press('s', control=True)
    tab.wait(shows('Version 1') + f' && !{has("textarea.field")} && !' + shows('Not saved'))


def test_typing_does_not_answer_the_conflict_dialog(api, top, look):
    """If the conflict dialog put the focus on "Mine only", the next space would undo the other
    user's change."""
    api.put(top, 'a')
    tab = look(top)
    tab.wait(shows('Version 1'))
    tab.press('e')
    write(tab, 'mine')
    api.put(top, 'theirs')
    tab.press('s', control=True)
    tab.wait(shows('changed the same lines'))
    for key in (' ', 'Enter'):
        tab.press(key)
    tab.run('new Promise((done) => setTimeout(done, 300))')
    assert tab.run(shows('changed the same lines'))
    assert api.data(top) == b'theirs'


def test_saves_of_two_tabs_are_merged(api, top, look):
    api.put(top, 'a\nb\nc')
    tabs = {text: look(top) for text in ('a\nb\nlast', 'first\nb\nc')}
    for text, tab in tabs.items():
        tab.show()
        tab.wait(shows('Version 1'))
        tab.press('e')
        write(tab, text)
    one, other = tabs.values()
    one.show()
    one.press('s', control=True)
    one.wait(shows('Version 2'))
    other.show()
    other.press('s', control=True)
    other.wait(shows('saved first'))
    other.press('s', control=True)
    other.wait(shows('Version 3'))
    one.show()
    one.wait(shows('Version 3'))
    assert api.data(top) == b'first\nb\nlast'


def test_a_znode_deleted_during_the_edit_can_be_created_again(api, top, look):
    tab = look(top)
    tab.wait(shows('Version 0'))
    tab.press('e')
    write(tab, 'kept')
    api.delete(top)
    tab.press('s', control=True)
    button(tab, 'Create it again')
    tab.wait(shows('Version 0') + ' && ' + shows('kept'))
    assert api.data(top) == b'kept'


def test_line_endings_are_preserved(api, top, look):
    api.put(top, 'a\r\nb\r\n')
    tab = look(top)
    tab.wait(shows('Version 1'))
    tab.press('e')
    write(tab, 'a\nc\n')
    tab.press('s', control=True)
    tab.wait(shows('Version 2'))
    assert api.data(top) == b'a\r\nc\r\n'
    api.put(top, 'a\r\nb\n')
    tab.wait(shows('Version 3'))
    tab.press('e')
    tab.wait(shows('mixed line endings'))


def test_a_change_is_saved_once_while_the_leader_is_lost(api, nodes, top, look):
    expect(api.request('PUT', '/v1/cluster/leader', b'{"id":3}'), 200)
    tab = look(top)
    tab.wait(shows('Version 0'))
    tab.press('e')
    write(tab, 'kept')
    nodes[2].kill()
    try:
        tab.press('s', control=True)
        tab.wait(shows('Version 1'))
        assert (api.data(top), api.stat(top)['version']) == (b'kept', 1)
        tab.run('location.hash = "#cluster"')
        tab.wait(shows('n3 is not ready'))
    finally:
        nodes[2].start()
    tab.wait(shows('All 3 nodes serve'))


def test_the_field_ignores_typing_during_a_save(api, top, look):
    """Such text would not be saved, and would be lost when the field closes."""
    tab = look(top)
    tab.wait(shows('Version 0'))
    tab.press('e')
    write(tab, 'all of it')
    hold(tab, 'PUT', top)
    tab.press('s', control=True)
    tab.wait('held.length && ' + shows('Saving…'))
    tab.type(' and more')
    assert tab.run(f'{has("textarea.field")}.value') == 'all of it'
    tab.run('release()')
    tab.wait(shows('Version 1'))
    assert api.data(top) == b'all of it'


def test_a_late_save_does_not_navigate_back_to_its_znode(api, top, look):
    """It also must not discard what the user has since typed for another znode."""
    expect(api.put(f'{top}/other', 'elsewhere'), 201)
    tab = look(top)
    tab.wait(shows('Version 0'))
    tab.press('e')
    write(tab, 'mine')
    hold(tab, 'PUT', top)
    tab.press('s', control=True)
    tab.wait('held.length && ' + shows('Saving…'))
    button(tab, 'Cancel')
    tab.wait(shows('that may still happen'))
    button(tab, 'Discard')
    tab.wait(f'!{has("textarea.field")}')
    tab.run(f'location.hash = "#{top}/other"')
    tab.wait(shows('elsewhere') + ' && document.title.split(" ")[0].endsWith("other")')
    tab.press('e')
    write(tab, 'kept')
    tab.run('release()')
    wait_until(lambda: api.data(top) == b'mine', what='the late save')
    tab.run('new Promise((done) => setTimeout(done, 500))')
    assert tab.run('location.hash') == f'#{top}/other'
    assert tab.run(f'{has("textarea.field")}?.value') == 'kept'


def test_the_name_of_a_new_znode_may_contain_slashes(api, top, look):
    tab = look(top)
    tab.wait(shows('Version 0'))
    tab.press('n')
    tab.wait(has('.name'))
    tab.type('a/b')
    tab.press('s', control=True)
    tab.wait(f'location.hash === "#{top}/a/b"')
    assert api.children(f'{top}/a') == ['b']


def test_a_json_member_that_both_sides_added_is_a_conflict(api, top, look):
    before = json.dumps(LIMITS, indent=2)
    api.put(top, before)
    tab = look(top)
    tab.wait(shows('oncall'))
    tab.press('e')
    write(tab, before.replace('{', '{\n  "retries": 5,'))
    api.put(top, before.replace('250000,', '250000,\n  "retries": 9,'))
    tab.run('document.activeElement.blur()')  # Ctrl-S also works outside the field
    tab.press('s', control=True)
    tab.wait(shows('saved first'))
    assert not tab.run(shows('Take both'))


def test_a_double_click_on_edit_does_not_save(top, look):
    tab = look(top)
    button(tab, 'Edit')
    write(tab, 'not yet')
    tab.run(f'{has(".main")}.dispatchEvent(new MouseEvent("click", {{detail: 2}}))')
    assert tab.run(shows('Nothing is saved yet'))
