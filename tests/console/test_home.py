# SPDX-License-Identifier: Apache-2.0
"""The home page: health, locks with waiting clients, and the changes of the last day."""
import contextlib
import datetime
import json
import time

import pytest

from harness.client import Client, expect
from harness.closed import Closed
from harness.lock_entries import LockEntry
from harness.wait import wait_until
from .hands import button, click, has, labelled, log_in, reach, shows

LIMITS = {'attempts': 4, 'backoff_ms': 200, 'daily': 100}
CHANGES = '[...document.querySelectorAll(".changes .what")].map((each) => each.textContent)'


def limits(**changed):
    return json.dumps({**LIMITS, **changed}, indent=2)


def take(api, path, label='', more=''):
    return expect(api.request('POST', f'/v1/locks{path}?ttl=10m{more}', label.encode(), {'Accept': 'application/json'}), 200).json['token']


@pytest.mark.parametrize('by', ['keys', 'mouse'])
def test_the_home_page_shows_why_a_job_does_not_run_and_what_changed(alone, by):
    """Frequent changes of locks, a heartbeat and a queue must not push the one important change off the screen."""
    node = alone()
    api = Client(node.port)
    expect(api.put('/config/report/limits', limits(), parents=True), 201)
    expect(api.put('/config/report/limits', limits(backoff_ms=250)), 200)
    for i in range(30):
        token = take(api, '/jobs/nightly-report')
        time.sleep(0.002)  # the page leaves out a usual time of 0 ms
        expect(api.request('DELETE', f'/v1/locks/jobs/nightly-report?token={token}'), 204)
        api.put('/services/heartbeat', str(i), parents=True)
        expect(api.post('/queue/job-', sequential=True, parents=True), 201)
    take(api, '/jobs/nightly-report', '{"host":"etl-7","pid":4711}')
    with LockEntry(node.port, '/v1/locks/jobs/nightly-report'):
        for i in range(5):
            take(api, f'/jobs/other{i}')
        tab = node.look('/')
        tab.wait(shows('n1 serves alone') + ' && ' + shows('/jobs/nightly-report is held by etl-7') + ' && ' + shows('usually 0 s. 1 client waits'))
        tab.wait(shows('backoff_ms 200 250') + ' && ' + shows('30 changes of this znode') + ' && ' + shows('30 changes of its children'))
        assert tab.run(f'{has(".changes s")}.getBoundingClientRect().bottom < innerHeight') and '__lock__' not in ''.join(tab.run(CHANGES))
        assert tab.run(f'{has(".held a")}.textContent') == '/jobs/nightly-report'
        undo = f'{has(".changes s")}.closest("p").querySelector("button")'
        if by == 'mouse':
            click(tab, undo)
            click(tab, has('dialog .end'))
        else:
            tab.run(f'{has(".changes s")}.closest("p").querySelector("a").focus()')
            reach(tab, 'Undo')
            reach(tab, 'Undo the change')
        tab.wait(shows('backoff_ms 250 200'))
        assert api.data('/config/report/limits').decode() == limits()
        if by == 'mouse':
            click(tab, has('.home li a'))
        else:
            reach(tab, '/jobs/nightly-report')
        tab.wait(shows('process 4711') + ' && document.querySelectorAll(".turns li").length === 20')
        tab.run('location.hash = "#/jobs/nightly-report"')
        tab.wait(shows('It is a lock: see who holds it'))


def test_an_import_gets_one_line(alone):
    node = alone()
    paths = [f'/config/{service}/{stage}' for service in 'abcd' for stage in 'xyz']
    expect(Client(node.port).multi(*[{'op': 'create', 'path': path, 'data': 'v', 'parents': True} for path in paths]), 200)
    tab = node.look('/')
    tab.wait(f'{CHANGES}.length === 1 && ' + shows('+ 17 created'))
    button(tab, '(show each)')
    tab.wait(f'{CHANGES}.length === 18')


def undo(tab, version):
    control = has(f'[aria-label^="Undo the change of /limits"][aria-label$="version {version}"]')
    tab.wait(control)
    tab.run(f'{control}.click()')
    tab.wait(has('dialog'))


def test_a_deletion_is_undone(alone):
    node = alone()
    api = Client(node.port)
    api.put('/limits', 'precious')
    api.delete('/limits')
    tab = node.look('/')
    tab.wait(shows('deleted'))
    button(tab, 'Undo')
    click(tab, has('dialog .end'))
    wait_until(lambda: api.stat('/limits') is not None)
    assert api.data('/limits') == b'precious'


def test_a_url_with_a_time_opens_the_page_at_that_time(alone):
    node = alone()
    api = Client(node.port)
    second = expect(api.put('/before'), 201).json['stat']['mtime'] // 1000
    wait_until(lambda: time.time() > second + 1.01)
    expect(api.put('/after'), 201)
    moment = datetime.datetime.fromtimestamp(second, datetime.timezone.utc)
    tab = node.look(f'/?time={moment:%Y-%m-%dT%H:%M:%SZ}')
    tab.wait(shows(f'{moment:%Y-%m-%d %H:%M:%S} UTC') + f' && {CHANGES}.length')
    assert tab.run(CHANGES) == ['/before + created']
    button(tab, 'Back to now')
    tab.wait(f'{CHANGES}.length === 2')
    click(tab, has('.tide figure'))
    tab.wait(shows('What changed in the day before') + ' && location.hash.startsWith("#/?time=")')
    tab.run('location.hash = "#/?time=teatime"')
    tab.wait(shows('The time in the address is not valid') + f' && !{CHANGES}.length')


def test_an_empty_cluster_shows_an_example_command_and_can_create_a_znode(alone):
    node = alone()
    api = Client(node.port)
    tab = node.look('/')
    tab.wait(shows('n1 serves alone') + ' && ' + shows(f"curl -X PUT -d world 'http://127.0.0.1:{node.port}/v1/znodes/hello'"))
    expect(api.put('/hello', 'world'), 201)
    tab.wait(f'{CHANGES}[0] === "/hello + created"')
    button(tab, 'New znode')
    tab.wait('document.activeElement.matches(".name")')
    tab.type('mine')
    tab.press('s', control=True)
    tab.wait('location.hash === "#/mine"')
    button(tab, 'Tree')
    button(tab, 'Open /')
    tab.wait(shows('Version 0') + ' && ' + shows('with 3 children'))


def test_a_user_with_grants_below_the_root_has_a_tree_changes_and_a_feed(alone):
    node = Closed(alone('--access', 'closed'))
    user = node.user('ann', {'/config': 'write', '/team/a': 'read'})
    for path in ('/config/web/limits', '/team/a/notes', '/team/b/secret'):
        expect(node.root.put(path, 'one', parents=True), 201)
    tab = node.server.look('/')
    log_in(tab, user.token)
    rows = '[...document.querySelectorAll("[role=treeitem]")].map((row) => row.title).join()'
    tab.wait(f'{rows} === "/config,web,/team/a,notes"')
    for path in ('/team/b/secret', '/team/a/notes', '/config/web/limits'):
        expect(node.root.put(path, 'two'), 200)
    tab.wait(f'{CHANGES}.slice(0, 2).join() === "/config/web/limits one two,/team/a/notes one two"')
    tab.wait(has('.feed b[title=changed] + a[title="/team/a/notes"]'))
    assert 'secret' not in tab.text() and not tab.run(f'Boolean({labelled("New znode")})')
    assert tab.run('[...document.querySelectorAll(".changes p")].slice(0, 2).map((line) => Boolean(line.querySelector("button")))') == [True, False]
    click(tab, has('.changes .what a'))
    tab.wait(f'{rows} === "/config,web,limits,/team/a,notes" && ' + shows('Version 1'))


def test_holders_on_one_host_are_distinguished_by_pid(api, top, look):
    tokens = [take(api, top, json.dumps({'host': 'vm', 'pid': pid}), '&slots=3') for pid in (11, 12)]
    with contextlib.ExitStack() as stack:
        for token in tokens:
            stack.callback(api.request, 'DELETE', f'/v1/locks{top}?token={token}')
        look('locks').wait(shows('vm (11), vm (12)'))


def test_an_anonymous_user_with_grants_sees_its_part_and_can_log_in(alone):
    node = Closed(alone('--access', 'closed'))
    node.user('anonymous', {'/public': 'read'})
    for path in ('/public/a', '/private'):
        expect(node.root.put(path, parents=True), 201)
    tab = node.server.look('/')
    tab.wait(has('[role=treeitem][title=a]') + ' && !' + shows('private'))
    button(tab, 'anonymous')
    button(tab, 'Log in')
    log_in(tab, node.root.token)
    tab.wait(has('[role=treeitem][title=private]') + f' && {CHANGES}.includes("/private + created")')


def test_undo_keeps_later_changes_of_a_value_that_is_too_long_for_the_list(alone):
    node = alone()
    api = Client(node.port)
    for value in ('a=1\n-\nb=1', 'a=2\n-\nb=1', 'a=2\n-\nb=2'):
        api.put('/limits', value + '\nx' * 12000)
    tab = node.look('/')
    undo(tab, 1)
    button(tab, 'Undo the change')
    wait_until(lambda: api.data('/limits').startswith(b'a=1\n-\nb=2'))
