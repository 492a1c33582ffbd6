# SPDX-License-Identifier: Apache-2.0
"""Every kept change can be found on the home page and in a znode's History, and every line has the same Undo."""
import json

import pytest
from kazoo.client import KazooClient

from harness.client import Client, expect
from harness.closed import Closed
from harness.pace import patience
from harness.wait import wait_until
from .hands import button, click, fail_once, has, hold, labelled, log_in, middle, shows

LINES = '[...document.querySelectorAll(".changes .what")].map((each) => each.textContent)'
UNDOS = 'document.querySelectorAll(".changes [aria-label^=Undo]")'
SUMMARIES = 'performance.getEntriesByType("resource").filter(({name}) => name.includes("?summary")).length'


@pytest.fixture
def node(alone):
    return alone()


@pytest.fixture
def client(node):
    return Client(node.port)


def line(text):
    return f'[...document.querySelectorAll(".changes p")].find((line) => line.querySelector(".what")?.textContent.includes({json.dumps(text)}))'


def undo(tab, text):
    click(tab, f'{line(text)}.querySelector("[aria-label^=Undo]")')
    click(tab, has('dialog .end'))


def count_up(client, path, last):
    for number in range(last + 1):
        client.put(path, f'n: {number}', parents=True)


def create_at_once(client, paths):
    expect(client.multi(*[{'op': 'create', 'path': path, 'data': 'v', 'parents': True} for path in paths]), 200)


def import_343(client):
    create_at_once(client, [f'/app/new/{folder}/{leaf}' for folder in range(18) for leaf in range(18)])


def filter_by(tab, text):
    tab.wait(has('.home .search input'))
    tab.run(f'{has(".home .search input")}.select()')
    tab.type(text)


def test_the_earlier_changes_of_a_znode_open_and_stay_open(node, client):
    count_up(client, '/a', 4)
    tab = node.look('/')
    button(tab, '(and 2 earlier)')
    tab.wait(line('n 0 1') + ' && ' + line('/a + created'))
    for number in range(5, 9):
        client.put('/a', f'n: {number}')
    tab.wait(line('n 7 8'))
    assert tab.run(line('n 0 1') + ' && ' + line('n 3 4') + ' && true')
    assert tab.run(f'{UNDOS}.length === {LINES}.length && new Set({LINES}).size === {LINES}.length')


def test_a_change_behind_busy_siblings_is_found_by_the_filter_and_by_clicks(node, client):
    create_at_once(client, [f'/d/f{number}' for number in range(3, 15)])
    for number in range(3, 15):
        client.put(f'/d/f{number}', f'w{number}')
    tab = node.look('/')
    button(tab, 'Show')
    button(tab, '(and 2 of its siblings)')
    tab.wait(line('/d/f3 v w3'))
    filter_by(tab, 'F3')
    tab.wait(f'{LINES}.join() === "/d/f3 v w3,/d/f3 + created"')
    undo(tab, '/d/f3 v w3')
    wait_until(lambda: client.data('/d/f3') == b'v')


def test_a_late_reply_to_the_filter_does_not_replace_a_newer_one(node, client):
    for path in ('/apple', '/pear'):
        client.put(path)
    tab = node.look('/')
    tab.wait(line('/pear'))
    hold(tab, 'GET', 'contains=apple')
    filter_by(tab, 'apple')
    tab.wait('held.length')
    assert not tab.run(shows('No change'))
    filter_by(tab, 'pear')
    tab.wait(f'{LINES}.join() === "/pear + created"')
    tab.run('release()')
    tab.wait('performance.getEntriesByType("resource").some(({name}) => name.includes("contains=apple"))')
    tab.run('import("./base.js").then(({read}) => read("v1/whoami"))')
    assert tab.run(LINES) == ['/pear + created']


def test_the_home_page_continues_where_it_was_cut(node, client):
    for number in range(110):
        client.put(f'/{number // 100}/{number // 10 % 10}/{number % 10}', 'a', parents=True)
        client.put(f'/{number // 100}/{number // 10 % 10}/{number % 10}', 'b')
    tab = node.look('/')
    tab.wait(f'{LINES}.length === 200')
    button(tab, 'Earlier changes')
    tab.wait(shows('No earlier changes are kept'))
    lines = tab.run(LINES)
    assert len(set(lines)) == len(lines) == 2 * 110 + 11 + 2
    client.put('/0/0/0', 'c')
    tab.wait(line('/0/0/0 b c'))
    assert tab.run(LINES)[1:] == lines and not tab.run(f'Boolean({labelled("Earlier changes")})')


def test_the_home_page_continues_beyond_its_day(node, client):
    created = expect(client.put('/old'), 201).json['stat']['mtime']
    tab = node.look(f'/?time={created + 25 * 3600000}')
    tab.wait(shows('No changes.'))
    button(tab, 'Earlier changes')
    tab.wait(line('/old + created') + ' && !' + shows('No changes.'))


def test_the_history_of_a_znode_continues_and_keeps_what_was_opened(node, client):
    count_up(client, '/a', 29)
    tab = node.look('/a')
    tab.wait(f'{LINES}.length === 20')
    button(tab, 'Earlier changes')
    tab.wait(f'{LINES}.length === 30 && {UNDOS}.length === 30 && ' + line('Version 1 n 0 1'))
    assert not tab.run(f'Boolean({labelled("Restore")})')
    for number in range(30, 55):
        client.put('/a', f'n: {number}')
    tab.wait(line('Version 54') + f' && {LINES}.length === 50')
    button(tab, 'Earlier changes')  # between the newest 20 and the 30 that were open
    tab.wait(f'{LINES}.length === 55 && !{labelled("Earlier changes")}')
    click(tab, f'{line("Version 1 n")}.querySelector("a")')
    tab.wait(shows('Version 1, as it was') + ' && ' + labelled('Restore…'))


def test_undo_in_the_history_of_a_folder_takes_back_only_its_line(node, client):
    for path in ('/team/svc', '/team/other'):
        client.put(path, 'one', parents=True)
    client.delete('/team/svc')
    client.put('/team/other', 'two')
    undo(node.look('/team'), '/team/svc − deleted')
    wait_until(lambda: client.stat('/team/svc'))
    assert (client.data('/team/svc'), client.data('/team/other')) == (b'one', b'two')


@pytest.mark.parametrize('place', ['/', '/team'])
def test_a_subtree_that_kazoo_deleted_comes_back_whole(node, client, place):
    leaves = [f'/team/svc/{folder}/{leaf}' for folder in 'abc' for leaf in range(8)]
    create_at_once(client, leaves)
    zookeeper = KazooClient(f'127.0.0.1:{node.port}')
    zookeeper.start(patience(10))
    try:
        zookeeper.delete('/team/svc', recursive=True)
    finally:
        zookeeper.stop()
        zookeeper.close()
    undo(node.look(place), '/team/svc − 28 deleted' if place == '/' else '/team/svc − deleted')
    wait_until(lambda: client.stat('/team/svc'))
    assert [client.data(leaf) for leaf in leaves] == [b'v'] * 24


@pytest.mark.parametrize('place', ['/', '/app'])
def test_an_import_and_the_change_before_it_can_both_be_undone(node, client, place):
    for value in ('good', 'broken'):
        client.put('/app/setting', value, parents=True)
    import_343(client)
    tab = node.look(place)
    if place == '/app':
        button(tab, 'Earlier changes')
    undo(tab, 'good broken')
    wait_until(lambda: client.data('/app/setting') == b'good')
    tab.wait(line('/app/setting') + '.textContent.match(/broken good|changed/)')
    undo(tab, '/app/new + 343 created')
    wait_until(lambda: client.children('/app') == ['setting'])


def test_a_transaction_has_exact_counts_and_lists_its_members(node, client):
    client.put('/big/earlier', parents=True)
    create_at_once(client, [f'/big/{folder}/{leaf}' for folder in range(17) for leaf in range(52)])
    expect(client.delete('/big', recursive=True), 204)
    tab = node.look('/')
    tab.wait(line('/big − 903 deleted'))
    click(tab, f'{line("/big + 901 created")}.querySelector("[aria-expanded]")')
    members = 'document.querySelectorAll(".changes div .what").length'
    for listed in (200, 400, 600, 800):
        tab.wait(f'{members} === {listed}')
        click(tab, has('.changes div .note button'))
    tab.wait(f'{members} === 901 && !{has(".changes div .note button")}')


def test_undo_is_offered_only_where_the_user_may_write(alone):
    node = Closed(alone('--access', 'closed'))
    user = node.user('ann', {'/team': 'read', '/team/mine': 'write'})
    for path in ('/team/theirs', '/team/mine'):
        expect(node.root.put(path, parents=True), 201)
    tab = node.server.look('/team')
    log_in(tab, user.token)
    tab.wait(line('/team/theirs'))
    assert [label.split()[4] for label in tab.run(f'[...{UNDOS}].map((each) => each.ariaLabel)')] == ['/team/mine']


@pytest.mark.parametrize('page', ['/leader', '/?znode'])
def test_an_ephemeral_znode_has_no_undo(node, client, page):
    session = expect(client.request('POST', '/v1/sessions', b'{"timeout_ms": 600000}'), 201).json
    expect(client.post('/leader', headers={'Curlew-Session': session['credential']}, ephemeral=True), 201)
    tab = node.look(page)
    tab.wait(line('created'))
    assert tab.run(f'{UNDOS}.length') == 0


def test_a_double_click_on_undo_asks_once(node, client):
    count_up(client, '/a', 1)
    tab = node.look('/')
    place = middle(tab, labelled('Undo'))
    hold(tab, 'GET', 'v1/')
    for clicks in (1, 2):
        for kind in ('mousePressed', 'mouseReleased'):
            tab.call('Input.dispatchMouseEvent', type=kind, button='left', clickCount=clicks, **place)
    tab.run('release()')
    click(tab, has('dialog .end'))
    tab.wait(line('n 1 0'))
    assert not tab.run(f'Boolean({has("dialog")})')


def test_an_event_has_undo(node, client):
    client.put('/a', 'one')
    tab = node.look('events')
    tab.wait(shows('Kinds'))
    client.put('/a', 'two')
    click(tab, '[...document.querySelectorAll("tbody td")].find((cell) => cell.textContent === "version 1")')
    button(tab, 'Undo')
    click(tab, has('dialog .end'))
    wait_until(lambda: client.data('/a') == b'one')


def test_a_history_that_could_not_be_read_says_so(node, client):
    count_up(client, '/a', 24)
    tab = node.look('cluster')
    tab.wait(shows('node serves'))
    fail_once(tab, 'v1/history/a?limit')
    tab.run('location.hash = "#/a"')
    tab.wait(shows('The history could not be read'))
    assert not tab.run(shows('No changes'))
    button(tab, 'Try again')
    tab.wait(line('Version 24 n 23 24'))
    fail_once(tab, '?summary')
    button(tab, 'Earlier changes')
    tab.wait(shows('The history could not be read') + f' && {LINES}.length === 20')
    button(tab, 'Earlier changes')
    tab.wait(f'{LINES}.length === 25 && !' + shows('could not be read'))


def test_an_open_history_follows_its_znode_without_further_summaries(node, client):
    count_up(client, '/a', 24)
    tab = node.look('/a')
    button(tab, 'Earlier changes')
    tab.wait(f'{LINES}.length === 25')
    before = tab.run(SUMMARIES)
    for number in (25, 26, 27):
        client.put('/a', f'n: {number}')
        tab.wait(line(f'Version {number}'))
    assert tab.run(SUMMARIES) == before == 2
