# SPDX-License-Identifier: Apache-2.0
"""The history of znodes in the console: the authors of changes, comparing versions, and restoring old ones."""
import json
import subprocess

import pytest

from harness.client import expect
from harness.node import binary, environment
from .hands import button, click, has, labelled, shows


@pytest.fixture
def kept(api, top):
    expect(api.request('PUT', '/v1/history' + top), 201)
    yield top
    expect(api.request('DELETE', '/v1/history' + top), 204)


@pytest.fixture(scope='package')
def maria(nodes):
    """The request headers of a user named maria."""
    token = subprocess.run([binary(), 'token', '--data-dir', str(nodes[1].directory)], env=environment(),
                           capture_output=True, text=True, check=True).stdout.strip()
    from harness.client import Client
    root = Client(nodes[1].port, host=nodes[1].host, token=token)
    made = expect(root.request('PUT', '/v1/users/maria', b'{"grants":{"/":"write"}}'), 201)
    return {'Authorization': f'Bearer {made.json["token"]}'}


def test_a_version_is_compared_and_restored(api, kept, maria, look):
    path = f'{kept}/limits'
    first = json.dumps({'daily': 100, 'notify': 'oncall'})
    api.put(path, first)
    api.put(path, json.dumps({'daily': 200, 'notify': 'oncall'}), headers=maria)
    tab = look(path)
    tab.wait(shows('by maria') + ' && ' + shows('was 100') + ' && ' + shows('daily 100 200'))
    button(tab, 'Compare versions')
    tab.wait(shows('then') + ' && ' + has('.off') + ' && ' + has('.on'))
    assert tab.run('document.querySelector("#request").textContent').count('?at=') == 1
    button(tab, 'Restore…')
    tab.wait(shows(f'1 znode changed: {path}'))
    assert api.stat(path)['version'] == 1
    tab.run('document.querySelector("dialog .end").click()')
    tab.wait(shows('Version 2'))
    assert api.data(path).decode() == first


def test_restore_asks_again_if_it_would_undo_more_than_was_confirmed(api, kept, look):
    then = expect(api.put(f'{kept}/a', 'one'), 201).json['zxid']
    expect(api.put(f'{kept}/a', 'two'), 200)
    tab = look(f'{kept}?at={then}')
    button(tab, 'Restore…')
    tab.wait(shows(f'1 znode changed: {kept}/a.'))
    expect(api.put(f'{kept}/b', 'by somebody'), 201)
    tab.run('document.querySelector("dialog .end").click()')
    tab.wait(shows(f'1 znode deleted: {kept}/b.') + ' && ' + shows(f'1 znode changed: {kept}/a.'))
    assert api.data(f'{kept}/b') == b'by somebody'
    button(tab, 'Go back')


def test_the_focus_stays_on_the_same_undo_button(api, kept, look):
    """A new version shifts the lines, so the button at the same position would undo a different change."""
    for value in ('one', 'two', 'three'):
        expect(api.put(kept, value), 200)
    tab = look(kept)
    tab.wait(labelled('Undo'))
    tab.run(f'{labelled("Undo")}.focus()')
    row = tab.run('document.activeElement.closest("p").textContent')
    expect(api.put(kept, 'four'), 200)
    tab.wait(shows('Version 4'))
    assert tab.run('document.activeElement.closest("p")?.textContent') == row


def test_an_event_shows_what_has_changed(api, kept, look):
    """It shows the change line by line."""
    api.put(f'{kept}/limits', '{"daily": 100, "notify": "oncall", "weekly": 500}')
    tab = look('events')
    tab.wait(shows('Kinds'))
    api.put(f'{kept}/limits', '{"daily": 200, "notify": "mail", "weekly": 500}')
    row = f'[...document.querySelectorAll("tbody tr")].find((row) => /{kept[1:]}.limits.*version 1$/.test(row.textContent))'
    tab.wait(row)
    tab.run(f'{row}.click()')
    tab.wait(shows('What changed') + ' && ' + shows('daily 100 200') + ' && ' + shows('notify "oncall" "mail"'))
    api.put(f'{kept}/limits', 'another')
    button(tab, 'Open this version')
    tab.wait(shows('Beside now') + ' && ' + shows('"daily": 200'))


def test_a_change_is_shown_with_the_value_just_before_it(api, top, look):
    """This holds even where no old values are recorded, and even if the page last saw an older value."""
    seen = []
    for value in ('one', 'two', 'three'):
        expect(api.put(top, value), 200)
        seen.append(expect(api.get(top), 200).json)
    tab = look(top)
    tab.wait(shows('was two') + ' && ' + shows('one two'))
    what = json.dumps({'path': top, 'at': '', 'node': seen[2], 'before': seen[0]})
    assert tab.run('import("./history.js").then(({lookBack}) => '
                   f'lookBack({what}, {{readOnly: () => true}})).then(({{marks}}) => [...marks.values()])') == ['two']


def test_a_change_is_undone_where_no_history_is_recorded(api, top, look):
    for value in ('one', 'two'):
        expect(api.put(top, value), 200)
    tab = look(top)
    button(tab, 'Undo')
    click(tab, has('dialog .end'))
    tab.wait(shows('Version 3'))
    assert api.data(top) == b'one'


def test_a_sequential_znode_has_undo_but_a_lock_entry_has_none(api, top, look):
    path = f'{top}/block-0000000007'
    for value in ('one', 'two'):
        api.put(path, value)
    tab = look(path)
    button(tab, 'Undo')
    click(tab, has('dialog .end'))
    tab.wait(shows('Version 2'))
    assert api.data(path) == b'one'

    token = expect(api.request('POST', f'/v1/locks{top}?ttl=10m', b'me', {'Accept': 'application/json'}), 200).json['token']
    expect(api.request('DELETE', f'/v1/locks{top}?token={token}'), 204)
    entries = '[...document.querySelectorAll(".history p")].filter((row) => row.textContent.includes("__lock__"))'
    tab = look(top)
    tab.wait(f'{entries}.length === 2 && {labelled("Undo")}')
    assert not tab.run(f'{entries}.some((row) => row.querySelector("button"))')


def test_a_deleted_subtree_comes_back(api, kept, look):
    api.put(f'{kept}/a/b', 'deep', parents=True)
    api.delete(f'{kept}/a', recursive=True)
    tab = look(f'{kept}/a')
    tab.wait(shows('There is no such znode') + ' && ' + shows('deleted'))
    button(tab, 'Undo')
    tab.wait(shows('2 znodes created again'))
    click(tab, has('dialog .end'))
    tab.wait(shows('with one child'))
    assert api.data(f'{kept}/a/b') == b'deep'


def test_the_keep_old_values_button_starts_recording(api, top, look):
    api.put(top, 'one')
    tab = look(top)
    tab.wait(shows('History'))
    button(tab, 'Keep old values')
    tab.wait(f'!({labelled("Keep old values")})')
    try:
        api.put(top, 'two')
        tab.wait(shows('one two') + ' && ' + labelled('Undo'))
        assert api.request('GET', '/v1/history' + top).json['kept']
    finally:
        expect(api.request('DELETE', '/v1/history' + top), 204)


def test_a_value_that_changes_during_the_confirmation_is_not_overwritten(api, top, look):
    for value in ('one', 'two'):
        expect(api.put(top, value), 200)
    tab = look(top)
    button(tab, 'Compare versions')
    button(tab, 'Restore…')
    tab.wait(shows('This undoes all later changes'))
    expect(api.put(top, 'by a colleague'), 200)
    tab.run('document.querySelector("dialog .end").click()')
    tab.wait(shows('Look again'))
    assert api.data(top) == b'by a colleague'


def test_the_history_of_a_folder_follows_its_children(api, top, look):
    expect(api.put(f'{top}/a'), 201)
    tab = look(top)
    tab.wait(shows(f'{top}/a + created') + ' && ' + has('.feed a'))
    expect(api.put(f'{top}/a', 'x'), 200)
    tab.wait(f'{has(".history .what")}.textContent === "{top}/a ~ changed"')


def test_changes_from_before_a_recording_stay_listed(api, top, look):
    for value in ('{"a": 1}', '{"a": 1, "b": 2}'):
        expect(api.put(top, value), 200)
    expect(api.request('PUT', '/v1/history' + top), 201)
    try:
        expect(api.put(top, '{"a": 1, "b": 3}'), 200)
        rows = '[...document.querySelectorAll(".history .what > span")].map((cell) => cell.textContent)'
        look(top).wait(f'{rows}.length === 4 && {rows}.slice(0, 2).join() === "b 2 3,b  2"')
    finally:
        expect(api.request('DELETE', '/v1/history' + top), 204)
