# SPDX-License-Identifier: Apache-2.0
"""Accessibility of the console: every task works with the keyboard alone, and a screen reader gets names and roles."""
import os

import pytest

from harness.client import expect
from .hands import has, hold, reach, shows, write

CHILDREN = 100000 if os.environ.get('CURLEW_LONG') else 10000  # creating them takes most of the test's time
CONTROLS = ('button', 'link', 'textbox', 'checkbox', 'combobox', 'treeitem', 'tab')


def test_a_value_is_changed_with_keys_alone(api, top, look):
    api.put(top, 'one')
    tab = look(top)
    tab.wait(shows('one'))
    tab.press('e')
    write(tab, 'two')
    tab.press('s', control=True)
    tab.wait(shows('Version 2') + f' && !{has("textarea.field")}')
    assert api.data(top) == b'two'
    tab.press('n')
    tab.wait(has('.name'))
    tab.type('child')
    tab.press('s', control=True)
    tab.wait(shows('Version 0') + f' && !{has(".name")}')
    assert api.children(top) == ['child']


def test_znodes_are_restored_and_deleted_with_keys_alone(api, top, look):
    expect(api.request('PUT', '/v1/history' + top), 201)
    api.put(top, 'one')
    api.put(top, 'two')
    tab = look('/')
    tab.wait(shows('Happening now'))
    tab.press('/')
    tab.type(top)
    tab.press('Enter')
    tab.wait(shows('two'))
    reach(tab, 'Undo')
    tab.wait(has('dialog'))
    reach(tab, 'Undo')
    tab.wait(shows('Version 3'))
    assert api.data(top) == b'one'
    expect(api.request('DELETE', '/v1/history' + top), 204)
    reach(tab, 'Delete…')
    tab.wait(has('dialog'))
    reach(tab, 'Delete')
    tab.wait('location.hash === "#/"')
    assert api.stat(top) is None


def test_sessions_end_and_locks_are_freed_with_keys_alone(api, top, look):
    session = expect(api.request('POST', '/v1/sessions', b'{"timeout_ms": 60000, "name": "keys"}'), 201).json
    held = api.request('POST', f'/v1/locks{top}?ttl=10m', b'keys', {'Accept': 'application/json'})
    assert held.status in (200, 201), held
    tab = look('sessions')
    tab.wait(shows('keys'))
    reach(tab, 'keys')
    reach(tab, 'End it')
    tab.wait(has('dialog'))
    reach(tab, 'End session')
    tab.wait(f'!{has("dialog")}')
    tab.wait('!document.querySelector("tbody").textContent.includes("keys")')
    expect(api.request('GET', f'/v1/sessions/{session["id"]}'), 410)
    reach(tab, 'Locks')
    tab.wait(shows(top))
    reach(tab, top)
    reach(tab, 'Free it')
    tab.wait(has('dialog'))
    reach(tab, 'Free')
    tab.wait(shows('No client holds it'))


def test_the_filter_finds_a_name_in_a_long_folder(api, look):
    for _ in range(CHILDREN // 1000):
        expect(api.multi(*[{'op': 'create', 'path': '/long/n-', 'sequential': True, 'parents': True}] * 1000), 200)
    tab = look('/long/n-0000000000')
    tab.wait(has(f'[aria-setsize="{CHILDREN}"]'), 20)
    assert tab.run('document.querySelectorAll("[role=treeitem]").length') < 100
    tab.press('f')
    tab.wait('document.activeElement.matches(".filter input")')
    tab.type(f'{CHILDREN - 1}')
    tab.press('Enter')
    tab.wait(f'location.hash.endsWith("{CHILDREN - 1}")')
    tab.wait(has(f'[aria-selected=true][aria-posinset="{CHILDREN}"]'))
    tab.press('End')
    tab.wait(shows('zookeeper'))


def test_only_one_read_of_a_long_folder_is_in_flight(api, top, look):
    """This holds even while the folder keeps changing."""
    for _ in range(2):
        expect(api.multi(*[{'op': 'create', 'path': f'{top}/n-', 'sequential': True}] * 1000), 200)
    tab = look(top)
    tab.wait(has('.cursor[aria-selected=true]'))
    hold(tab, 'GET', f'/znodes{top}?view=children&limit=10000')
    tab.press('l')
    tab.wait('held.length')  # the request for the remaining names
    for i in range(5):
        expect(api.put(f'{top}/{i}'), 201)
        tab.run('new Promise((done) => setTimeout(done, 100))')
    assert tab.run('held.length') == 1
    tab.run('release()')
    tab.wait(has('[aria-setsize="2005"]'))


@pytest.mark.parametrize('place, words', [('/', 'Happening now'), ('sessions', 'the newest first'), ('locks', 'Next in the queue'),
                                          ('events', 'Kinds'), ('cluster', 'Can tolerate the failure of')])
def test_a_screen_reader_has_a_name_for_each_control(api, look, place, words):
    expect(api.request('POST', '/v1/sessions', b'{"timeout_ms": 60000}'), 201)
    tab = look(place)
    tab.wait(shows(words))
    told = [(node['role']['value'], node.get('name', {}).get('value')) for node in tab.call('Accessibility.getFullAXTree')['nodes'] if 'role' in node]
    controls = [name for role, name in told if role in CONTROLS]
    assert len(controls) > 5 and all(controls)
    assert {'banner', 'navigation', 'main', 'status'} <= {role for role, _ in told}


def test_a_screen_reader_gets_level_and_state_of_tree_items(api, top, look):
    for name in 'abc':
        api.put(f'{top}/{name}')
    tab = look(f'{top}/b')
    tab.wait(has('[aria-selected=true][aria-posinset="2"]'))
    nodes = tab.call('Accessibility.getFullAXTree')['nodes']
    items = {node['name']['value']: {each['name']: each['value'].get('value') for each in node['properties']}
             for node in nodes if node.get('role', {}).get('value') == 'treeitem'}
    assert (items['b']['level'], items['b']['selected']) == (2, True)
    assert items[top[1:] + ' 3' if top[1:] + ' 3' in items else top[1:] + '3']['expanded']
