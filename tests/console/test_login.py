# SPDX-License-Identifier: Apache-2.0
"""The rarer ways in which a login begins and ends. tests/browsers/test_console_login.py has the main ones."""
import json

from harness.client import expect
from harness.closed import Closed
from harness.wait import wait_until
from .hands import button, has, hold, is_empty, labelled, log_in, log_out, only_form, opened_by, pause_file, shows, write

FIELD = has('textarea.field')
DRAFTS = 'Object.keys(sessionStorage).some((key) => key.startsWith("draft"))'


def delete_tokens(root, name):
    for token in expect(root.request('GET', f'/v1/tokens?user={name}'), 200).json['tokens']:
        expect(root.request('DELETE', f'/v1/tokens/{token["id"]}?user={name}'), 204)


def new_token(root, name):
    return expect(root.request('POST', '/v1/tokens', json.dumps({'user': name}).encode()), 201).json['token']


def edit(tab):
    button(tab, 'Edit')
    write(tab, 'typed secret')
    tab.wait(DRAFTS)


def start_closed(alone):
    """Returns a closed node with the user `ann`, who may write the secret at /a."""
    node = Closed(alone('--access', 'closed'))
    node.ann = node.user('ann', {'/': 'write'}).token
    expect(node.root.put('/a', 'stored secret'), 201)
    return node


def test_the_form_is_all_and_says_nothing_of_curl(alone):
    tab = start_closed(alone).server.look('/a')
    tab.wait(only_form() + f' && document.activeElement === {has(".login input")}')
    for token, answer in ('wrong', 'there is no such token'), (' ', 'Enter a token'), ('a b', 'there is no such token'), ('clw_…', 'Enter a token'):
        tab.run(f'{has(".login input")}.select()')
        tab.type(token)
        tab.press('Enter')
        tab.wait(shows(answer))
        assert 'curl ' not in tab.text() and 'Authorization' not in tab.text()


def test_a_login_whose_cookie_is_dropped_says_so(alone):
    node = start_closed(alone)
    tab = node.server.look('/a')
    tab.wait(only_form())
    tab.run('{ const {fetch} = self; self.fetch = (url, more) => fetch(url, {...more, credentials: "omit"}); }')
    tab.type(node.ann)
    tab.press('Enter')
    tab.wait(shows('The browser has not kept the login') + ' && ' + only_form())


def test_a_page_is_emptied_even_if_no_tab_is_visible(alone, browser):
    node = start_closed(alone)
    tab = node.server.look('cluster')  # it has no stream
    log_in(tab, node.ann)
    tab.wait(shows('serves alone'))
    window = browser.call('Browser.getWindowForTarget', targetId=tab.target)['windowId']
    browser.call('Browser.setWindowBounds', windowId=window, bounds={'windowState': 'minimized'})
    tab.wait('document.hidden')
    delete_tokens(node.root, 'ann')
    tab.wait(only_form('serves alone') + ' && document.hidden', 20)


def test_the_anonymous_user_gets_neither_the_page_nor_the_draft(alone):
    node = start_closed(alone)
    node.user('anonymous', {'/public': 'read'})
    tab = node.server.look('/a')

    def log_in_as_ann(token):
        button(tab, 'anonymous')
        button(tab, 'Log in')
        log_in(tab, token)
        tab.wait(f'{has("#me")}.textContent === "ann"')

    tab.wait(shows('You must log in for this'))
    log_in_as_ann(node.ann)
    edit(tab)
    delete_tokens(node.root, 'ann')
    tab.wait(shows('You must log in for this') + ' && ' + has('.well'))
    assert not tab.run(f'Boolean({FIELD})') and 'secret' not in tab.text()
    log_in_as_ann(new_token(node.root, 'ann'))
    tab.wait(f'{FIELD}.value === "typed secret"')


def test_a_logout_ends_a_draft_that_waits_for_its_user(alone):
    node = start_closed(alone)
    waiting = node.server.look('/a')
    log_in(waiting, node.ann)
    edit(waiting)
    delete_tokens(node.root, 'ann')
    waiting.wait(only_form('secret'))
    token, other = new_token(node.root, 'ann'), node.server.look('/a')
    log_in(other, token)
    log_out(other)
    other.wait(only_form())
    log_in(waiting, token)
    waiting.wait(shows('stored secret') + f' && {labelled("Edit")} && !{DRAFTS}')


def test_a_logout_leaves_another_cluster_on_the_host_alone(alone):
    tabs = []
    for node in start_closed(alone), start_closed(alone):
        tabs.append(node.server.look('/a'))
        log_in(tabs[-1], node.ann)
    edit(tabs[1])
    log_out(tabs[0])
    tabs[0].wait(only_form())
    button(tabs[1], 'Save')
    tabs[1].wait(shows('Version 1') + f' && !{FIELD}')


def test_a_logout_reaches_the_other_nodes_of_the_host(closed_cluster):
    """They share the cookie, but neither the worker nor the storage."""
    cluster = closed_cluster
    expect(cluster.root.put('/a', 'stored secret'), 201)
    first = cluster.look(1, '/a')
    log_in(first, cluster.token)
    second = cluster.look(2, '/a')
    edit(second)
    log_out(first)
    second.wait(only_form('secret') + f' && !{DRAFTS}')


def test_a_logout_at_a_dead_node_holds_after_its_tab_is_closed(closed_cluster):
    cluster = closed_cluster
    tab = cluster.look(1, 'cluster')
    log_in(tab, cluster.token)
    cluster[1].kill()
    log_out(tab)
    tab.wait(shows('You are logged out') + ' && ' + is_empty())
    tab.close()
    tab = cluster.look(2, 'cluster')
    tab.wait(only_form())
    log_in(tab, cluster.token)
    tab.wait(shows('n1 is not ready'), 20)


def test_a_screen_that_loads_after_the_logout_is_not_shown(alone):
    node = Closed(alone('--access', 'closed'))
    tab = node.server.look('cluster')
    tab.wait(has('.login'))
    paused = pause_file(tab, 'cluster.js')
    log_in(tab, node.user('ann', {'/': 'read'}).token)
    wait_until(lambda: tab.run('true') and paused, what='the request for the screen')
    hold(tab, 'HEAD', 'console/')  # the page reloads only after this
    log_out(tab)
    tab.call('Fetch.disable')
    tab.run('import("./cluster.js").then(() => new Promise((done) => setTimeout(done, 300)))')
    assert tab.run(shows('You are logged out') + ' && ' + is_empty())


def test_a_draft_moves_to_another_node_only_for_its_user(closed_cluster):
    """The other node has another host name, and so its own login."""
    cluster = closed_cluster
    expect(cluster.root.put('/a', 'stored secret'), 201)
    ann, bob = (cluster.user(name, {'/': 'write'}) for name in ('ann', 'bob'))
    tab = cluster.look(1, '/a')
    log_in(tab, ann)
    edit(tab)
    tab.run('import("./draft.js").then((module) => { self.goOnAt = module.goOnAt; })')
    move = f'goOnAt("http://localhost:{cluster[2].port}/console/#/a")'
    with opened_by(tab, move) as new:
        new.wait(only_form('secret'))
        log_in(new, bob)
        new.wait(shows('The draft belongs to another user') + ' && ' + shows('stored secret') + f' && !{FIELD} && !{DRAFTS}')
        new.press('Escape')
        log_out(new)
        new.wait(only_form())
    with opened_by(tab, move) as new:
        log_in(new, ann)
        new.wait(f'{FIELD}.value === "typed secret"')
    with opened_by(tab, move.replace('localhost', '127.0.0.1')) as new:
        new.wait(f'{FIELD}.value === "typed secret" && {DRAFTS}')
        log_out(tab)
        new.wait(only_form('secret') + f' && !{DRAFTS}')
