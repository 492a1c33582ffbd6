# SPDX-License-Identifier: Apache-2.0
"""The console shows values, names and figures correctly: up to date, complete or marked as truncated, and in the
right order."""
import json
import subprocess
import urllib.parse

import pytest

from harness.client import Client, expect
from harness.closed import Closed
from harness.node import SOURCE
from harness.wait import wait_until
from .hands import button, click, copied, fail_once, has, hold, labelled, log_in, shows, write

MODULES = [file.name for file in SOURCE.glob('console/*.js') if file.name != 'worker.js']

ROWS = '[...document.querySelectorAll("[role=treeitem]")]'


@pytest.mark.long
def test_each_of_twenty_tabs_is_current_when_it_comes_to_the_front(alone, browser):
    """All tabs read at the same zxid, because no other client writes."""
    node = alone()
    api = Client(node.port)
    expect(api.put('/a/value', 'first', parents=True), 201)
    tabs = []
    try:
        for _ in range(20):
            tabs.append(browser.open(f'http://127.0.0.1:{node.port}/console/#/a/value'))
            tabs[-1].show()
            tabs[-1].wait(shows('first') + ' && ' + shows('serves'))
        expect(api.put('/a/value', 'second'), 200)
        expect(api.put('/a/sibling'), 201)
        for tab in reversed(tabs):
            tab.show()
            tab.wait(shows('Version 1') + f' && {ROWS}.some((row) => row.title === "sibling")')
    finally:
        for tab in tabs:
            tab.close()


@pytest.mark.parametrize('value', [json.dumps([{'n': i} for i in range(70000)], separators=(',', ':')).ljust(1000000), 'a line of a log\n' * 60000,
                                   json.dumps([[i] for i in range(12000)])], ids=['one line', 'many lines', 'many lines when set out'])
def test_a_large_value_makes_few_elements(api, top, look, value):
    expect(api.put(top, value), 200)
    tab = look(top)
    button(tab, 'Show all')
    tab.wait(f'!{labelled("Show all")}')
    assert tab.run('document.querySelectorAll("article *").length') < 1000
    assert ''.join(tab.run(f'{has("article pre")}.textContent').split()) == ''.join(value.split())


def test_a_binary_value_says_where_it_is_cut_and_can_be_downloaded(api, top, look, browser, tmp_path):
    value = bytes(range(256)) * 100
    expect(api.put(f'{top}/blob', value, parents=True), 201)
    browser.call('Browser.setDownloadBehavior', behavior='allow', downloadPath=str(tmp_path))
    tab = look(f'{top}/blob')
    tab.wait(shows('the first 16,384 of 25,600 bytes') + ' && ' + shows('History'))
    click(tab, labelled('Download'))
    wait_until(lambda: [file.read_bytes() for file in tmp_path.glob('blob*') if file.suffix != '.crdownload'] == [value])


@pytest.mark.parametrize('end', ['\n', '\r\n'])
def test_a_copied_value_has_no_annotations(api, top, look, end):
    for number in (200, 250):
        expect(api.put(top, f'a = 1{end}{end}backoff_ms = {number}{end}'), 200)
    tab = look(top)
    tab.wait(has('.was'))
    selected = tab.run(f'getSelection().selectAllChildren({has("article pre")}); getSelection().toString()')
    assert selected.replace('\r', '').rstrip() == 'a = 1\n\nbackoff_ms = 250'
    assert copied(tab, lambda: click(tab, labelled('Copy value'))) == api.data(top).decode()
    assert tab.run(shows('Copied the value'))
    assert copied(tab, lambda: tab.press('y')) == top and tab.run(shows('Copied the path'))


def test_the_curl_line_of_a_closed_node_works(alone, tmp_path):
    node = Closed(alone('--access', 'closed'))
    user = node.user('ann', {'/a': 'read'})
    expect(node.root.put('/a', 'precious'), 201)
    tab = node.server.look('/a')
    log_in(tab, user.token)
    tab.wait(shows('precious') + ' && ' + shows('$CURLEW_TOKEN_FILE'))
    (tmp_path / 'token').write_text(f'# for ann\n{user.token}\nnot to be sent\n')
    for act in (lambda: tab.press('c'), lambda: click(tab, has('#copy-request'))):
        done = subprocess.run(['/bin/sh', '-c', copied(tab, act)], env={'CURLEW_TOKEN_FILE': tmp_path / 'token', 'PATH': '/usr/bin'},
                              capture_output=True, check=True)
        assert json.loads(done.stdout)['data'] == 'precious'


@pytest.mark.parametrize('selector', ['h1', '.feed a', '.history .mono'])
def test_a_path_with_right_to_left_names_begins_with_the_parent(api, top, look, selector):
    path = f'{top}/הורה/ورقة'
    expect(api.put(path, parents=True), 201)
    tab = look(top if selector == '.history .mono' else urllib.parse.quote(path))
    names = f'[...document.querySelectorAll("{selector}")].find((each) => each.textContent.includes("ورقة")).querySelectorAll("bdi:not(:has(*))")'
    tab.wait(f'{names}.length === 3')
    lefts = tab.run(f'[...{names}].map((name) => name.getBoundingClientRect().left)')
    assert lefts == sorted(lefts)


def test_button_names_for_a_screen_reader_are_unique_and_omit_shortcuts(api, top, look):
    for value in ('one', 'two', 'three'):
        expect(api.put(top, value), 200)
    tab = look(top)
    tab.wait(labelled('Undo'))
    names = [node['name']['value'].strip() for node in tab.call('Accessibility.getFullAXTree')['nodes'] if node.get('role', {}).get('value') == 'button']
    assert {'Edit', 'New child', 'Pause'} <= set(names) and len(set(names)) == len(names)


def test_the_tab_and_the_bar_name_the_cluster(alone):
    node = alone('--cluster-name', 'prod:red')
    api = Client(node.port)
    expect(api.put('/config/payments/eu/limits.json', parents=True), 201)
    tab = node.look('/config/payments/eu/limits.json')
    tab.wait('document.title === "🔴 payments/eu/limits.json · prod"')
    assert tab.run(f'[{has("#name")}.textContent, getComputedStyle({has("#name")}).backgroundColor]') == ['prod', 'rgb(198, 47, 34)']
    button(tab, 'Delete…')
    tab.wait(f'{has("dialog .end")}.disabled')
    tab.type('prod')
    click(tab, has('dialog .end'))
    wait_until(lambda: api.stat('/config/payments/eu/limits.json') is None)


def test_long_names_show_their_ends_and_the_tree_can_be_widened(api, top, look):
    name = 'com.example.payments.settlement.reconciliation.worker-'
    for end in 'ab':
        expect(api.put(f'{top}/{name}{end}'), 201)
    tab = look(f'{top}/{name}a')
    row = has('[role=treeitem][aria-selected=true]')
    tab.wait(f'{row}.title === "{name}a"')
    cut = f'{row}.firstChild.scrollWidth > {row}.firstChild.clientWidth'
    assert tab.run(f'{cut} && {row}.scrollWidth === {row}.clientWidth && {row}.lastChild.data.endsWith("worker-a")')
    tab.run(f'{has(".edge")}.focus()')
    for _ in range(6):
        tab.press('ArrowRight')
    tab.wait(f'!({cut})')
    tab.run('localStorage.clear()')


def test_a_narrow_window_reaches_every_child(api, top, look):
    expect(api.multi(*[{'op': 'create', 'path': f'{top}/Device-', 'sequential': True}] * 1000), 200)
    tab = look(top, width=560)
    tab.wait(has('[aria-setsize="1000"]') + ' && ' + shows('nodes agree'))  # the status line pushes the tree down
    assert tab.run(f'{has("#go")}.offsetWidth > 50 && document.documentElement.scrollWidth <= innerWidth')
    click(tab, has('.filter input'))
    tab.type('device-0000000999')
    click(tab, has('[title="Device-0000000999"]'))
    tab.wait(f'location.hash === "#{top}/Device-0000000999"')


def test_a_node_that_is_gone_has_no_figures(nodes, look):
    tab = look('cluster')
    row = '[...document.querySelectorAll("tbody tr")].at(-1).textContent'
    tab.wait(f'/ ms.*GB free/.test({row})')
    nodes[2].kill()
    try:
        tab.wait(shows('n3 is not ready') + f' && !/ ms|GB free/.test({row})')
    finally:
        nodes[2].start()
    tab.wait(shows('All 3 nodes serve'))


def test_the_chosen_view_is_kept_by_its_name(api, top, look):
    for name, value in (('json', '{"a": 1}'), ('yaml', 'a: 1')):
        expect(api.put(f'{top}/{name}', value), 201)
    tab = look(f'{top}/json')
    button(tab, 'All facts')
    for name in ('yaml', 'json'):
        tab.run(f'location.hash = "#{top}/{name}"')
        tab.wait(f'{has("h1")}.textContent.endsWith("{name}") && ' + shows('History'))
        assert tab.run(f'{has("[role=tab][aria-selected=true]")}.textContent') == 'All facts'


def test_back_asks_once_and_keeps_the_history_of_the_browser(api, top, look):
    for name in 'abc':
        expect(api.put(f'{top}/{name}', f'value {name}'), 201)
    tab = look(f'{top}/a')
    for name in 'abc':
        tab.run(f'location.hash = "#{top}/{name}"')
        tab.wait(shows(f'value {name}'))
    tab.press('e')
    write(tab, 'not saved')
    for name in 'ba':
        tab.run('history.back()')
        tab.wait(f'location.hash === "#{top}/{name}" && {has("dialog")}')
    assert tab.run('document.querySelectorAll("dialog").length') == 1
    button(tab, 'Go back')
    tab.wait(f'location.hash === "#{top}/c" && {has("textarea.field")}.value === "not saved" && !{has("dialog")}')
    tab.run('history.back()')
    tab.wait(has('dialog .end'))
    tab.run(f'{has("dialog .end")}.click()')
    tab.wait(shows('value b'))


def test_a_folded_folder_shows_its_number_of_children_without_a_new_listing(alone):
    node = alone()
    api = Client(node.port)
    expect(api.put('/folder/a', parents=True), 201)
    tab = node.look('/')
    label = has('[role=treeitem][title=folder]') + '?.ariaLabel'
    tab.wait(f'{label} === "folder 1" && ' + has('.feed a'))
    hold(tab, 'GET', 'view=children')
    for name in 'bc':
        expect(api.put(f'/folder/{name}'), 201)
    tab.wait(f'{label} === "folder 3"')
    for name in 'abc':
        expect(api.delete(f'/folder/{name}'), 204)
    tab.wait(f'{label} === "folder"')
    expect(api.put('/folder/d'), 201)
    tab.wait(f'{label} === "folder 1"')


def test_a_folded_folder_is_counted_again_if_the_feed_skips_its_changes(alone):
    node = alone()
    api = Client(node.port)
    for path in '/busy/a', '/folder/a':
        expect(api.put(path, parents=True), 201)
    tab = node.look('/')
    label = has('[role=treeitem][title=folder]') + '?.ariaLabel'
    tab.wait(f'{label} === "folder 1" && ' + has('.feed a'))
    paths = [f'/busy/{i}' for i in range(100)] + ['/folder/b']
    expect(api.multi(*({'op': 'create', 'path': path} for path in paths)), 200)
    tab.wait(f'{label} === "folder 2"')


def test_a_value_shows_with_only_the_modules_that_the_page_names(api, top, look):
    """Each further module would cost a round trip."""
    expect(api.put(top, 'the first value'), 200)
    page = (SOURCE / 'console/index.html').read_text(encoding='utf-8')
    later = {name for name in MODULES if f'"{name}"' not in page}
    assert later >= {'check.js', 'cluster.js', 'compare.js', 'edit.js', 'events.js', 'groups.js', 'js-yaml.js', 'locks.js', 'sessions.js', 'share.js'}
    look(top, blocked=[f'*/{name}' for name in later]).wait(shows('the first value'))


def test_all_other_modules_are_loaded_in_advance(top, look):
    loaded = 'performance.getEntriesByType("resource").map(({name}) => name.split("/console/")[1])'
    tab = look(top)
    tab.wait(f'{json.dumps(MODULES)}.every((name) => {loaded}.includes(name))')
    button(tab, 'Compare')
    tab.wait(shows('Compare with'))


def test_the_tree_shows_new_children_of_a_leaf_and_those_added_while_it_was_hidden(api, top, look):
    expect(api.put(f'{top}/leaf'), 201)
    tab = look(f'{top}/leaf')
    tab.wait(has('[title=leaf][aria-selected=true]') + ' && ' + shows('History'))
    expect(api.put(f'{top}/leaf/child'), 201)
    tab.wait(has('[title=leaf][aria-expanded=false]'))
    tab.run('location.hash = "#cluster"')
    tab.wait(shows('Can tolerate the failure of'))
    expect(api.put(f'{top}/unseen'), 201)
    tab.run(f'location.hash = "#{top}"')
    tab.wait(has('[role=treeitem][title=unseen]'))


def test_a_refusal_ends_when_the_access_list_reveals_the_znode(alone):
    node = alone()
    api = Client(node.port)

    def set_list(entry):
        expect(api.multi({'op': 'set_acl', 'path': '/a/b', 'acl': [entry]}), 200)

    expect(api.put('/a/b', 'maroon', parents=True), 201)
    tab = node.look('/a/b')
    tab.wait(shows('History'))
    set_list('world:anyone:cdwa')
    tab.wait(shows('an access list'))
    expect(api.put('/c'), 201)
    tab.wait(has('.feed a[title="/c"]') + ' && ' + has('[role=treeitem][title=c]'))  # the streams have begun again
    set_list('world:anyone:cdrwa')
    tab.wait(shows('maroon') + ' && !' + shows('an access list'))


def test_the_buttons_of_a_znode_do_not_act_on_the_next_one(api, top, look):
    expect(api.put(f'{top}/next'), 201)
    tab = look(top)
    tab.wait(shows('History'))
    hold(tab, 'GET', f'znodes{top}/next')
    tab.run(f'location.hash = "#{top}/next"')
    tab.wait('held.length')
    click(tab, labelled('Delete…'))
    tab.run('release()')
    tab.wait(f'{has("h1")}.textContent.endsWith("next") && ' + shows('History'))
    assert not tab.run(f'Boolean({has("dialog")})')


def test_a_value_that_could_not_be_read_again_is_marked(api, top, look):
    tab = look(top)
    tab.wait(shows('History'))
    fail_once(tab, f'/znodes{top}')
    tab.run('self.marked = false; new MutationObserver(() => { marked ||= document.body.textContent.includes("This may be old"); })'
            '.observe(document.body, {childList: true, subtree: true})')
    expect(api.put(top, 'new'), 200)
    tab.wait('marked && ' + shows('Version 1') + ' && !' + shows('This may be old'))


def test_the_n_key_on_a_missing_znode_offers_to_create_that_znode(api, top, look):
    tab = look(f'{top}/missing')
    tab.wait(shows('There is no such znode'))
    tab.press('n')
    tab.wait(f'{has(".name")}.value === "missing"')
