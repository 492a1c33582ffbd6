# SPDX-License-Identifier: Apache-2.0
"""The editor, Undo and Delete show the exact result, and write it only if that still holds."""
import json

import pytest

from harness.client import Client, expect
from harness.wait import wait_until
from .hands import button, click, has, hold, labelled, shows, write

YES = has('dialog .end')
CLOSED = f'!{has("dialog")}'
FORMS = {'lines': lambda members: json.dumps(members, indent=2), 'one line': json.dumps,
         'yaml': lambda members: ''.join(f'{name}: {value}\n' for name, value in members.items())}


def undo(tab, path, version):
    click(tab, has(f'[aria-label^="Undo the change of {path} "][aria-label$="changed, version {version}"]'))


def confirm(tab):
    click(tab, YES)
    tab.wait(CLOSED)


@pytest.mark.parametrize('form', FORMS)
def test_undo_takes_back_one_member_and_only_once(api, top, look, form):
    text = FORMS[form]
    for members in ({'host': 'a', 'timeout': 1}, {'host': 'a', 'timeout': 2}, {'host': 'b', 'timeout': 2}, {'host': 'b', 'timeout': 2, 'retries': 3}):
        api.put(top, text(members))
    tab = look(top)
    undo(tab, top, 2)
    confirm(tab)
    assert api.data(top).decode() == text({'host': 'b', 'timeout': 1, 'retries': 3})
    tab.wait(has('[aria-label$="changed, version 5"]'))  # its line moves the others
    undo(tab, top, 2)
    tab.wait(shows('Nothing to undo') + f' && !{YES}')


def test_a_member_that_has_changed_again_goes_back_only_with_a_tick(api, top, look):
    for a, e in (1, 1), (2, 1), (3, 1), (3, 2):
        api.put(top, json.dumps({'a': a, 'e': e}))
    tab = look(top)
    undo(tab, top, 2)
    tab.wait(shows('a: replace "a": 3 with "a": 1') + f' && {YES}.disabled')
    click(tab, has('.tick'))
    confirm(tab)
    assert api.data(top) == b'{"a": 1, "e": 2}'


def test_undo_asks_again_after_a_change_during_its_question(api, top, look):
    for value in 'a=1\nb=1', 'a=2\nb=1':
        api.put(top, value)
    tab = look(top)
    undo(tab, top, 2)
    tab.wait(YES)
    api.put(top, 'a=2\nb=2')
    click(tab, YES)
    tab.wait(shows('Look again') + ' && ' + shows('Later changes stay'))
    assert api.data(top) == b'a=2\nb=2'
    confirm(tab)
    assert api.data(top) == b'a=1\nb=2'


def test_a_change_from_before_a_deletion_can_be_undone(api, top, look):
    path = f'{top}/a'
    for value in 'good', 'bad':
        api.put(path, value)
    api.delete(path)
    expect(api.request('POST', f'/v1/history{top}?last'), 200)
    tab = look(top)
    undo(tab, path, 1)
    confirm(tab)
    assert api.data(path) == b'good'


def test_an_undo_is_done_once_while_the_leader_is_lost(api, nodes, top, look):
    expect(api.request('PUT', '/v1/cluster/leader', b'{"id":3}'), 200)
    for value in 'good', 'bad':
        api.put(top, value)
    tab = look(top)
    undo(tab, top, 2)
    tab.wait(YES)
    hold(tab, 'POST', 'v1/multi')
    click(tab, YES)
    tab.wait('held.length')
    nodes[2].kill()
    try:
        tab.run('release()')
        tab.wait(CLOSED)
        assert (api.data(top), api.stat(top)['version']) == (b'good', 3)
    finally:
        nodes[2].start()


def test_an_undo_waits_for_a_node_that_restarts(api, nodes, top, look):
    for value in 'good', 'bad':
        api.put(top, value)
    tab = look(top)
    undo(tab, top, 2)
    tab.wait(YES)
    nodes[0].kill()
    try:
        click(tab, YES)
        tab.wait(labelled('Stop waiting'))
    finally:
        nodes[0].start()
    tab.wait(CLOSED)
    assert api.data(top) == b'good'


def set_all(api, top, values):
    return expect(api.multi(*({'op': 'put', 'path': f'{top}/{name}', 'data': value} for name, value in values.items())), 200).zxid


def test_undo_offers_the_rest_of_a_transaction(api, top, look):
    set_all(api, top, {'primary': 'db1', 'replica': 'db2'})
    set_all(api, top, {'primary': 'db2', 'replica': 'db1'})
    tab = look(f'{top}/primary')
    undo(tab, f'{top}/primary', 1)
    tab.wait(shows(f'also changed: {top}/replica'))
    button(tab, 'Take back all of it')
    tab.wait(shows('2 znodes changed'))
    confirm(tab)
    assert [api.data(f'{top}/{name}') for name in ('primary', 'replica')] == [b'db1', b'db2']


def test_a_znode_that_stays_is_linked_to_where_its_change_can_be_undone(api, top, look):
    set_all(api, top, {'a': 'x=1\ny=1', 'b': '1'})
    set_all(api, top, {'a': 'x=2\ny=1', 'b': '2'})
    api.put(f'{top}/a', 'x=2\ny=2')
    tab = look(f'{top}/b')
    undo(tab, f'{top}/b', 1)
    button(tab, 'Take back all of it')
    tab.wait(shows('1 znode stays'))
    click(tab, has('dialog a'))
    tab.wait(CLOSED)
    undo(tab, f'{top}/a', 1)
    confirm(tab)
    assert api.data(f'{top}/a') == b'x=1\ny=2'


def test_a_long_restore_names_every_znode_and_opens_at_its_top(alone):
    node = alone('--cluster-name', 'prod:red')
    api = Client(node.port)
    api.put('/t')
    then = set_all(api, '/t', {f'old{number:02}': 'good' for number in range(12)})
    set_all(api, '/t', {f'{name}{number:02}': f'bad {number}' for name in ('new', 'old') for number in range(12)})
    tab = node.look(f'/t?at={then}')
    button(tab, 'Restore…')
    tab.wait(shows('12 znodes deleted: /t/new') + ' && ' + shows('12 znodes changed: /t/old') + ' && ' + shows('bad 11'))
    assert tab.run(f'{has("dialog")}.scrollTop') == 0
    button(tab, 'and 2 more')
    assert all(f'/t/new{number:02}' in tab.run(f'{has("dialog")}.textContent') for number in range(12))


def test_the_editor_counts_the_versions_that_were_saved_first(api, top, look):
    tab = look(top)
    button(tab, 'Edit')
    write(tab, 'mine')
    for value in 'one', 'two':
        api.put(top, value)
    tab.press('s', control=True)
    tab.wait(shows('2 versions were saved first') + ' && ' + shows('Undoes all that was saved after version 0'))


def test_take_both_changes_no_other_byte(api, top, look):
    before = '{\r\n\t"pool": {"min": 1, "max": 10},\r\n\t"rate": 1.50\r\n}\r\n'
    api.put(top, before)
    tab = look(top)
    button(tab, 'Edit')
    write(tab, before.replace('\r', '').replace('10', '20'))
    api.put(top, before.replace('"min": 1', '"min": 2'))
    tab.press('s', control=True)
    button(tab, 'Take both')
    tab.wait(shows('Version 3'))
    assert api.data(top).decode() == before.replace('"min": 1, "max": 10', '"min": 2, "max": 20')


@pytest.mark.parametrize('ticked, result', [(False, b'a=theirs\nb=mine\nc=theirs'), (True, b'a=mine\nb=mine\nc=theirs')])
def test_a_clash_in_the_editor_concerns_only_its_line(api, top, look, ticked, result):
    api.put(top, 'a=0\nb=0\nc=0')
    tab = look(top)
    button(tab, 'Edit')
    write(tab, 'a=mine\nb=mine\nc=0')
    api.put(top, 'a=theirs\nb=0\nc=theirs')
    tab.press('s', control=True)
    if ticked:
        click(tab, has('.tick'))
    button(tab, 'Save as shown')
    tab.wait(shows('Version 3'))
    assert api.data(top) == result


def name_new_child(tab, name):
    button(tab, 'New child')
    tab.wait(has('.name'))
    tab.type(name)


def test_a_name_with_a_final_space_gets_a_question_and_its_check(api, top, look):
    tab = look(top)
    name_new_child(tab, 'db.json ')
    write(tab, 'a: 1')
    tab.press('s', control=True)
    tab.wait(shows('ends with a space') + ' && ' + shows('not valid JSON'))
    assert api.children(top) == []


def test_a_whole_path_names_a_new_znode_and_enter_leads_to_its_value(api, top, look):
    tab = look(top)
    name_new_child(tab, f'{top}/config/db.json')
    tab.press('Enter')
    tab.type('{}')
    tab.press('s', control=True)
    tab.wait(f'location.hash === "#{top}/config/db.json"')
    assert api.data(f'{top}/config/db.json') == b'{}'


def test_the_draft_of_a_child_without_a_name_has_no_conflict(look):
    tab = look('/?new')
    write(tab, 'a value')
    tab.run('self.old = true; dispatchEvent(new Event("beforeunload")); Event.prototype.preventDefault = () => {}; location.reload()')
    tab.wait('!self.old && ' + shows('Your draft is back'))
    tab.press('s', control=True)
    tab.wait(shows('needs a name'))
    assert 'Version 0' not in tab.text()


def test_a_save_that_arrives_after_the_page_has_given_up_is_the_users_own(api, top, look):
    tab = look(top)
    button(tab, 'Edit')
    write(tab, 'mine')
    tab.run('''(() => {
        const {fetch} = self;
        const refusal = {type: '/v1/problems/internal', outcome: 'unknown', detail: 'no result'};
        self.fetch = async (url, more) => more?.method === 'PUT' ? Response.json(refusal, {status: 500, headers: {'X-Zxid': '1'}}) : fetch(url, more);
    })()''')
    tab.press('s', control=True)
    tab.wait(shows('It may have been saved'))
    api.put(top, 'mine')
    tab.wait(f'!{has("textarea.field")} && ' + shows('Version 1'))


# ---- Delete ----

def test_delete_asks_again_if_the_subtree_has_grown(api, top, look):
    api.put(f'{top}/a')
    tab = look(top)
    button(tab, 'Delete…')
    tab.wait(labelled('Delete 2 znodes'))
    api.put(f'{top}/a/1')
    click(tab, YES)
    tab.wait(labelled('Delete 3 znodes') + ' && ' + shows('Look again'))
    assert api.children(f'{top}/a') == ['1']
    click(tab, has('.tick'))
    api.put(f'{top}/a/2')
    confirm(tab)
    assert api.stat(top) is None


def test_a_subtree_that_no_multi_takes_is_checked_and_deleted(alone):
    node = alone()
    api = Client(node.port)
    api.put('/big')
    for first in 0, 600:
        set_all(api, '/big', {first + number: '' for number in range(600)})
    tab = node.look('/big')
    button(tab, 'Delete…')
    tab.wait(labelled('Delete 1,201 znodes') + ' && ' + shows('several transactions'))
    api.put('/big/late')
    click(tab, YES)
    tab.wait(labelled('Delete 1,202 znodes'))
    confirm(tab)
    assert api.stat('/big') is None


def test_large_values_are_deleted_in_parts_after_a_question(alone):
    node = alone('--max-transaction-nodes', 100)
    api = Client(node.port)
    for number in range(90):
        expect(api.put(f'/big/{number}', 'x' * 17000, parents=True), 201)
    tab = node.look('/big')
    button(tab, 'Delete…')
    click(tab, YES)
    tab.wait(shows('too much for one transaction'))
    assert len(api.children('/big')) == 90
    confirm(tab)
    assert api.stat('/big') is None


def test_a_red_cluster_asks_for_its_name_even_if_its_status_is_late(alone):
    node = alone('--cluster-name', 'prod:red')
    api = Client(node.port)
    api.put('/a')
    tab = node.look('/a', blocked=['*/worker.js'])
    button(tab, 'Delete…')
    tab.wait(f'{YES}.disabled')
    tab.type('prod')
    tab.press('Enter')
    wait_until(lambda: api.stat('/a') is None)


def test_a_delete_that_waits_says_so_and_can_be_stopped(api, nodes, top, look):
    tab = look(top)
    button(tab, 'Delete…')
    tab.wait(YES)
    nodes[0].kill()
    try:
        click(tab, YES)
        button(tab, 'Stop waiting')
        tab.wait(shows('It may have been done: You have stopped waiting'))
    finally:
        nodes[0].start()
    tab.wait(shows('3 of 3'))
    tab.run('new Promise((done) => setTimeout(done, 1500))')  # three pauses between attempts
    assert api.stat(top) is not None
