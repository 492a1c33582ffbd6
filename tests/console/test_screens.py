# SPDX-License-Identifier: Apache-2.0
"""The screens of the console, in a real browser against three real nodes."""
import json
import subprocess

from harness.client import Client, connection_to, expect
from harness.closed import Closed
from harness.lock_entries import LockEntry
from harness.node import Daemon, binary, environment
from harness.pace import patience
from harness.wait import wait_until
from .hands import button, has, labelled, pause_file, shows

MARKUP = '<img src=x onerror=document.title="ran">'
LIMITS = {'currency': 'EUR', 'daily': 250000, 'retry': {'attempts': 4, 'backoff_ms': 200}, 'notify': 'oncall'}


def test_the_tree_shows_a_value_and_follows_changes_by_other_clients(api, top, look):
    path = f'{top}/limits'
    api.put(path, json.dumps(LIMITS))
    tab = look(path)
    tab.wait(shows('"backoff_ms": 200'))
    tab.wait('document.querySelector("[aria-selected=true][role=treeitem]").title === "limits"')
    assert tab.run('document.querySelector("#request").textContent').endswith(f"/v1/znodes{path}'")
    api.put(path, json.dumps({**LIMITS, 'retry': {'attempts': 4, 'backoff_ms': 350}}))
    tab.wait(shows('"backoff_ms": 350') + ' && ' + shows('was 200'))
    api.put(f'{top}/another')
    tab.wait(shows('another'))
    api.delete(path)
    tab.wait(shows('There is no such znode'))


def test_an_unchanged_row_is_not_redrawn(api, top, look):
    """The row stays the same DOM element after a change that does not affect it."""
    tab = look(top)
    tab.wait(has('.cursor[aria-selected=true]') + ' && ' + has(f'.feed a[title="{top}"]'))
    tab.run(f'self.row = {has(".cursor[aria-selected=true]")}; true')
    expect(api.put(top, 'x'), 200)
    tab.wait(has(f'.feed b[title=changed] + a[title="{top}"]'))
    assert tab.run('row.isConnected')


def test_an_unchanged_button_is_not_redrawn(look):
    tab = look('cluster')
    tab.wait(labelled('Let n'))
    tab.run(f'self.control = {labelled("Let n")}; self.axis = {has(".axis")}; true')
    tab.wait('!axis.isConnected')  # the axis shows times, so it is redrawn every second
    assert tab.run('control.isConnected')


def test_nothing_that_is_shown_becomes_markup(api, top, look):
    path = f'{top}/{MARKUP}'
    expect(api.put(path, json.dumps({MARKUP: MARKUP})), 201)
    session = expect(api.request('POST', '/v1/sessions', json.dumps({'timeout_ms': 60000, 'name': MARKUP}).encode()), 201).json
    tab = look(f'{top}/%3Cimg%20src%3Dx%20onerror%3Ddocument.title%3D%22ran%22%3E')
    tab.wait(shows(f'{{\n  "{MARKUP.replace(chr(34), chr(92) + chr(34))}"'))
    tab.run('location.hash = "#events"')
    tab.wait(shows('Events'))
    api.put(path, MARKUP)
    tab.wait(shows(path))
    tab.run(f'location.hash = "#sessions/{session["id"]}"')
    tab.wait(shows('Owns nothing') + ' && ' + shows(MARKUP) + ' && ' + shows('\nIts client is notified'))
    assert tab.run('document.images.length') == 0 and tab.run('document.title') != 'ran'


def test_the_sessions_of_locks_are_only_counted(api, top, look):
    session = expect(api.request('POST', '/v1/sessions', b'{"timeout_ms":60000}'), 201).json
    with LockEntry(None, f'/v1/locks{top}', connection=connection_to(api.host, api.port, patience(20))) as entry:
        token = entry.token()
        tab = look('sessions')
        tab.wait(has(f'a[href="#sessions/{session["id"]}"]') + ' && ' + shows('of locks and groups.'))
        assert not tab.run('!!' + has(f'a[href="#sessions/{token:#x}"]'))


def test_a_subtree_is_found_by_its_name_and_deleted_after_confirmation(api, top, look):
    api.put(f'{top}/a')
    tab = look('cluster')
    tab.wait(shows('Can tolerate the failure of'))
    tab.press('/')
    tab.type(top)
    tab.wait(has('#found [aria-selected=true]'))
    tab.press('Enter')
    button(tab, 'Delete…')
    tab.wait(shows('everything below it, 2 znodes'))
    assert api.stat(top) is not None
    button(tab, 'Delete 2 znodes')
    tab.wait('location.hash === "#/"')
    assert api.stat(top) is None


def test_delete_applies_to_the_znode_that_the_dialog_names(api, top, look):
    """This holds even if the user has moved to another znode while the dialog was open."""
    for name in 'ab':
        expect(api.put(f'{top}/{name}'), 201)
    tab = look(f'{top}/a')
    tab.wait(shows('Version 0'))
    button(tab, 'Delete…')
    tab.wait(shows('Its value is deleted too'))
    tab.run(f'location.hash = "#{top}/b"')  # as the browser's Back button does
    tab.wait('document.title.includes("/b ·")')
    button(tab, f'Delete {top}/a')
    wait_until(lambda: api.stat(f'{top}/a') is None)
    assert api.stat(f'{top}/b') is not None
    assert tab.run('location.hash') == f'#{top}/b'


def test_deleting_a_single_znode_does_not_delete_a_new_child(api, top, look):
    """The child is created while the confirmation dialog is open."""
    tab = look(top)
    tab.wait(shows('Version 0'))
    button(tab, 'Delete…')
    tab.wait(shows('Its value is deleted too'))
    expect(api.put(f'{top}/new'), 201)
    button(tab, f'Delete {top}')
    tab.wait(shows('Nothing was changed') + ' && ' + shows('Delete 2 znodes'))
    assert api.stat(f'{top}/new') is not None


def test_the_count_of_znodes_that_a_session_owns_is_current(api, top, look):
    """This applies to the session's page and to the confirmation dialog for ending it."""
    session = expect(api.request('POST', '/v1/sessions', b'{"timeout_ms": 60000}'), 201).json
    owner = {'Curlew-Session': session['credential']}
    tab = look(f'sessions/{session["id"]}')
    tab.wait(shows('Owns nothing'))
    expect(api.post(f'{top}/a', headers=owner, ephemeral=True), 201)
    tab.wait(shows('Owns 1 znode'))
    button(tab, 'End it')
    tab.wait(shows('deleted with it: 1 znode.'))
    button(tab, 'Go back')
    expect(api.request('DELETE', f'/v1/sessions/{session["id"]}', headers=owner), 204)
    tab.wait(f'!{labelled("End it")}')


def test_a_stuck_lock_is_freed(api, top, look):
    held = api.request('POST', f'/v1/locks{top}?ttl=10m', b'{"host":"etl-7","pid":4711}', {'Accept': 'application/json'})
    assert held.status in (200, 201), held
    tab = look(f'locks{top}')
    tab.wait(shows('etl-7') + ' && ' + shows('process 4711'))
    button(tab, 'Free it…')
    button(tab, f'Free {top}')
    tab.wait(shows('No client holds it'))
    assert api.request('GET', f'/v1/locks{top}').json['held'] == []


def test_all_holders_of_a_shared_lock_are_named(api, top, look):
    for name in (b'one', b'two'):
        taken = api.request('POST', f'/v1/locks{top}?shared&ttl=10m', name, {'Accept': 'application/json'})
        assert taken.status in (200, 201), taken
    tab = look(f'locks{top}')
    tab.wait(shows('And by'))
    assert 'two' in tab.run('document.querySelector("aside").innerText')
    for place in api.request('GET', f'/v1/locks{top}').json['held']:
        expect(api.request('DELETE', f'/v1/locks{top}?token={place["token"]}'), 204)


def test_the_value_of_a_holder_is_always_shown_as_text(api, top, look):
    value = b'{"host":[{"style":{"position":"fixed","inset":"0"},"onclick":"x"},"Log in at evil.example"],"command":{"class":"unseen"}}'
    held = api.request('POST', f'/v1/locks{top}?ttl=10m', value, {'Accept': 'application/json'})
    assert held.status in (200, 201), held
    tab = look(f'locks{top}')
    tab.wait(shows('Is it stuck?') + ' && ' + shows('"position":"fixed"'))
    assert not tab.run(f'Boolean({has("aside [style]")})')
    expect(api.request('DELETE', f'/v1/locks{top}?token={api.request("GET", f"/v1/locks{top}").json["held"][0]["token"]}'), 204)


def test_read_only_mode_offers_no_changes(api, top, look):
    tab = look(top)
    tab.wait(shows('New child'))
    tab.run('localStorage.changes = "off"; self.old = true; location.reload()')
    tab.wait('!self.old && ' + shows('Version 0') + ' && !' + shows('New child'))
    for key in ('e', 'Tab'):  # a shortcut key waits for a second letter; Tab ends that wait
        tab.press(key)
    tab.run('import("./edit.js").then(() => new Promise((done) => setTimeout(done)))')
    assert not tab.run(shows('Delete')) and not tab.run(f'Boolean({has("textarea.field")})')
    tab.run('localStorage.clear()')


def test_a_closed_node_requires_a_login_and_a_logout_affects_all_tabs(tmp_path, browser):
    node = Daemon(tmp_path / 'data', '--access', 'closed').start()
    token = subprocess.run([binary(), 'token', '--data-dir', str(node.directory)], env=environment(), capture_output=True, text=True, check=True).stdout.strip()
    api = Client(node.port)
    headers = {'Authorization': f'Bearer {token}'}
    tab = browser.open(f'http://127.0.0.1:{node.port}/console/#/greeting')
    tab.show()
    beside = None
    try:
        tab.wait(has('.login'))
        tab.type('clw_0123456789abcdef0123456789abcdef')
        tab.press('Enter')
        tab.wait(shows('there is no such token'))
        expect(api.put('/greeting', 'hello', headers=headers), 201)
        tab.run(f'{has(".login input")}.select()')
        tab.type(token)
        tab.press('Enter')
        tab.wait(shows('hello') + ' && !' + has('.login'))
        tab.wait('document.querySelector("#me").textContent === "root"')
        expect(api.put('/greeting', 'once more', headers=headers), 200)
        tab.wait(shows('once more'))
        assert token not in tab.run('document.cookie')
        button(tab, 'root')
        tab.wait(has('dialog') + ' && ' + shows('admin'))
        beside = browser.open(f'http://127.0.0.1:{node.port}/console/#/greeting')
        beside.show()
        beside.wait(shows('once more') + ' && ' + shows('Happening now') + ' && ' + has('.feed a'))
        button(tab, 'Log out')
        # The other tab must not show the next user new changes, or data that the previous user saw.
        beside.wait(has('.login') + ' && !' + has('.feed a') + ' && !' + shows('once more'))
        expect(api.put('/later', 'x', headers=headers), 201)
        tab.show()
        tab.wait(has('.login'))
        beside.show()
        beside.run('new Promise((done) => setTimeout(done, 1000))')
        assert not beside.run(shows('later'))
    finally:
        for each in (tab, beside):
            each and each.close()
        node.stop()
    assert not tab.complaints


def test_a_value_disappears_when_its_grant_is_removed(tmp_path, browser):
    """Znodes that the user may still read continue to be updated."""
    node = Closed(Daemon(tmp_path / 'data', '--access', 'closed').start())
    user = node.user('somebody', {'/': 'read'})
    expect(node.root.put('/a', 'precious'), 201)
    tab = browser.open(f'http://127.0.0.1:{node.server.port}/console/#/a')
    tab.show()
    try:
        tab.wait(has('.login'))
        tab.type(user.token)
        tab.press('Enter')
        tab.wait(shows('precious'))
        node.user('somebody', {'/': 'read', '/a': 'none'})
        tab.wait(shows('somebody may not read /a') + ' && !' + shows('precious'), 20)  # a stream rechecks its user's rights every 5 s
        expect(node.root.put('/later'), 201)
        tab.wait('[...document.querySelectorAll("[role=treeitem]")].some((row) => row.title === "later")')
    finally:
        tab.close()
        node.server.stop()


def test_every_screen_asks_for_a_login_when_the_token_ends(tmp_path, browser):
    """This includes a screen that sends no requests of its own, which would otherwise keep showing old data."""
    node = Closed(Daemon(tmp_path / 'data', '--access', 'closed').start())
    user = node.user('somebody', {'/': 'read'})
    tab = browser.open(f'http://127.0.0.1:{node.server.port}/console/#cluster')
    tab.show()
    try:
        for _ in range(2):
            tab.wait(has('.login'))
            tab.type(user.token)
            tab.press('Enter')
            tab.wait(shows('serves alone') + ' && !' + has('.login'))
            tab.run('fetch("../v1/login", {method: "DELETE"}).then(() => true)')  # like the cookie expiring after twelve hours
    finally:
        tab.close()
        node.server.stop()


def test_events_are_shown_where_the_user_may_read(tmp_path, browser):
    """For other paths the page says why it shows no events."""
    node = Closed(Daemon(tmp_path / 'data', '--access', 'closed').start())
    user = node.user('web', {'/web': 'read'})
    expect(node.root.put('/web'), 201)
    tab = browser.open(f'http://127.0.0.1:{node.server.port}/console/#events')
    tab.show()
    try:
        tab.wait(has('.login'))
        tab.type(user.token)
        tab.press('Enter')
        tab.wait(shows('Up to 20 events per second'))
        tab.run('(() => { const field = document.querySelector(".filters [type=text]"); field.value = "/db"; field.dispatchEvent(new Event("change")); })()')
        tab.wait(shows('web may not read /db') + ' && !' + shows('Nothing has happened lately'))
    finally:
        tab.close()
        node.server.stop()


def test_the_feed_resumes_after_a_new_login(tmp_path, browser):
    """The login ends while the user is looking at another tab."""
    node = Closed(Daemon(tmp_path / 'data', '--access', 'closed').start())
    user = node.user('somebody', {'/': 'read'})
    expect(node.root.put('/a'), 201)
    tabs = [browser.open(f'http://127.0.0.1:{node.server.port}/console/#/')]
    tab = tabs[0]
    tab.show()
    try:
        for hide in (True, False):
            tab.wait(has('.login'))
            tab.run(f'{has(".login input")}.focus()')
            tab.type(user.token)
            tab.press('Enter')
            tab.wait(has('.feed a') + ' && !' + has('.login'))
            if hide:
                tab.run('fetch("../v1/login", {method: "DELETE"}).then(() => true)')
                tabs.append(browser.open('about:blank'))
                tabs[1].show()
                tab.wait('document.hidden')
                tabs[1].run('new Promise((done) => setTimeout(done, 500))')  # wait for its worker to end the stream
                tab.show()
    finally:
        for each in tabs:
            each.close()
        node.server.stop()


def test_a_screen_that_loads_late_does_not_replace_the_current_one(look):
    tab = look('/')
    tab.wait(shows('Happening now'))
    paused = pause_file(tab, 'events.js')
    tab.run('self.old = true; location.reload()')
    tab.wait('!self.old && ' + shows('Happening now'))
    tab.run('location.hash = "#events"')
    tab.run('location.hash = "#sessions"')
    tab.wait(shows('Open: '))
    wait_until(lambda: tab.run('true') and paused, what='the request for the other screen')
    tab.call('Fetch.disable')  # releases the paused request
    tab.run('import("./events.js").then(() => new Promise((done) => setTimeout(done, 300)))')
    assert tab.run(shows('Open: '))


def test_the_feed_begins_with_the_newest_change(api, top, look):
    """This holds even directly after a transaction with more changes than the page shows in a second."""
    expect(api.multi(*({'op': 'create', 'path': f'{top}/{i}'} for i in range(100))), 200)
    expect(api.put(f'{top}/newest'), 201)
    tab = look('/')
    tab.wait(has(f'.feed li a[title="{top}/newest"]'))  # another test's lock may end and be listed above it
    tab.run('location.hash = "#events"')  # this screen must not wait for the next change
    tab.wait(shows('Up to 20 events per second') + ' && ' + shows(f'{top}/newest'))


def test_events_begin_with_the_newest_even_if_the_page_knew_an_older_zxid(api, top, look):
    """The page polls the cluster's position only every two seconds, and not at all while it is hidden."""
    tab = look('cluster')
    tab.wait(shows('nodes agree'))
    expect(api.multi(*({'op': 'create', 'path': f'{top}/{i}'} for i in range(100))), 200)
    expect(api.put(f'{top}/newest'), 201)
    tab.run('location.hash = "#events"')
    tab.wait(shows(f'{top}/newest'))


def test_a_page_that_breaks_its_policy_is_noticed(look):
    """Otherwise the check for errors in `look` would prove nothing."""
    tab = look('/')
    tab.wait(shows('Happening now'))
    tab.run('document.body.append(Object.assign(new Image(), {src: "data:image/gif;base64,R0lGODlhAQABAAAAACw="}))')
    tab.wait_complaint('Content Security Policy')
    tab.complaints.clear()


def test_filters_have_a_border(look):
    tab = look('/')
    for place, field in (('/', '.filter input'), ('/', '.tools [type=text]'), ('/', '.tools [type=datetime-local]'), ('locks', '.search input')):
        tab.run(f'location.hash = "#{place}"')
        tab.wait(has(field))
        assert tab.run(f'getComputedStyle({has(field)}).boxShadow') != 'none', field


def test_lists_fit_a_phone(alone):
    node, name = alone(), 'long' * 20
    api = Client(node.port)
    for kind in ('locks', 'groups'):
        expect(api.request('POST', f'/v1/{kind}/{kind}-{name}?ttl=10m', name.encode()), 200)
    expect(api.request('POST', '/v1/sessions', json.dumps({'timeout_ms': 60000, 'name': name[:60]}).encode()), 201)
    tab = node.look('/', width=390)
    tab.wait(has('.home'))
    cut = '[...document.querySelectorAll("html, .list td")].filter((each) => each.scrollWidth > each.clientWidth).map((each) => each.innerText)'
    for screen in ('sessions', 'locks', 'groups', 'events', 'cluster'):
        tab.run(f'location.hash = "#{screen}"')
        tab.wait(has('.axis' if screen == 'cluster' else f'.list.{screen} td'))
        assert tab.run(cut) == [], screen
    assert 'Version' in tab.run(f'getComputedStyle({has(".list td:last-child")}, "::before").content')


def test_a_phone_shows_only_the_ends_of_the_time_axis(look):
    """More labels would overlap."""
    tab = look('cluster', width=390)
    tab.wait(has('.axis'))
    assert tab.run(f'[...{has(".axis")}.children].map((label) => label.checkVisibility())') == [True, False, False, False, False, True]
