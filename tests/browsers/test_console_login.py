# SPDX-License-Identifier: Apache-2.0
"""A page of the console belongs to one login: two users and two tabs, over TLS, in both browsers."""
import json
import os
import subprocess
import types

import pytest

from console.hands import button, has, hold, is_empty, labelled, log_in, log_out, only_form, replace_cookie, shows, write
from harness.wait import wait_until

FIELD = has('textarea.field')
DRAFTS = 'Object.keys(sessionStorage).some((key) => key.startsWith("draft"))'


@pytest.fixture
def team(cluster, visit, top):
    """The users ann and bob, who may both write the secret at `top`. `first` and `second` are tabs of ann that show it.
    The second one is visible."""
    cluster.put({top: 'stored secret'})
    team = types.SimpleNamespace(name=f'ann{top[2:]}', other=f'bob{top[2:]}', url=f'{cluster.urls[0]}/console/#{top}')
    team.ann, team.bob = (cluster.grant(name, {top: 'write'}) for name in (team.name, team.other))
    team.value = lambda: cluster.ask('GET', f'/v1/znodes{top}').json['data']
    team.first = visit(team.url)
    log_in(team.first, team.ann)
    team.first.wait(shows('stored secret') + ' && ' + has('.well'))
    team.second = visit(team.url)
    team.second.wait(shows('stored secret') + ' && ' + has('.well'))
    yield team
    cluster.start_nodes()
    team.second.wait(f'{has(".login")} || {has("#me")}.textContent')
    if not team.second.run(f'Boolean({has(".login")})'):
        log_out(team.second)  # other tests share the cookie, and Firefox does not close a tab with unsaved text
    for tab in team.first, team.second:
        tab.wait(only_form())


def edit(tab):
    button(tab, 'Edit')
    write(tab, 'typed secret')
    tab.press('s')  # after a real key, a browser may ask before it leaves the page
    tab.wait(DRAFTS)


def end_tokens(cluster, name):
    """Deletes the user's tokens, and returns a new one."""
    for token in cluster.ask('GET', f'/v1/tokens?user={name}').json['tokens']:
        cluster.ask('DELETE', f'/v1/tokens/{token["id"]}?user={name}')
    return cluster.ask('POST', '/v1/tokens', {'user': name}).json['token']


def has_no_draft(tab):
    tab.wait(shows('stored secret') + ' && ' + labelled('Edit'))
    return not tab.run(f'Boolean({FIELD}) || {DRAFTS}')


def test_a_deleted_token_empties_all_tabs_and_its_user_finds_the_draft(cluster, team):
    edit(team.second)
    token = end_tokens(cluster, team.name)
    for tab in team.second, team.first:
        tab.wait(only_form('secret', team.name) + ' && ' + shows('Your login has ended'))
    assert team.first.run('document.hidden')
    assert team.second.run('document.activeElement === document.body')  # further typing must not go into the form
    wait_until(lambda: not cluster.streams(), what='the end of all streams')

    log_in(team.second, token)
    team.second.wait(shows('Your draft is back') + f' && {FIELD}.value === "typed secrets"')
    team.first.show()
    team.first.wait(shows('stored secret'))


def test_the_next_user_gets_neither_the_draft_nor_a_waiting_write(cluster, team):
    tab = team.second
    edit(tab)
    hold(tab, 'PUT', 'v1/znodes')
    button(tab, 'Save')
    tab.wait('self.held.length')
    end_tokens(cluster, team.name)
    tab.run('self.release?.()')
    tab.wait(only_form('secret'))
    log_in(tab, team.bob)
    assert has_no_draft(tab) and team.value() == 'stored secret'


def test_a_page_does_not_write_with_the_cookie_of_another_user(team):
    """The write leaves directly after the other login, so the page cannot have noticed it."""
    tab = team.second
    edit(tab)
    hold(tab, 'PUT', 'v1/znodes')
    button(tab, 'Save')
    tab.wait('self.held.length')
    replace_cookie(tab, team.bob, then='self.release()')
    for each in tab, team.first:
        each.wait(f'{has("#me")}.textContent === "{team.other}"')
    assert has_no_draft(tab) and team.value() == 'stored secret'


def test_a_logout_ends_the_draft_of_a_hidden_tab(team):
    edit(team.second)
    team.first.show()
    log_out(team.first)
    for tab in team.first, team.second:
        tab.wait(only_form('secret', team.name) + f' && !{DRAFTS}')
    team.second.show()
    log_in(team.second, team.ann)
    assert has_no_draft(team.second)


def test_a_logout_needs_no_node(cluster, team):
    team.first.show()
    edit(team.first)
    team.second.show()
    cluster.nodes[0].kill()
    log_out(team.second)
    for tab in team.second, team.first:
        tab.wait(shows('You are logged out') + f' && !{DRAFTS} && ' + is_empty('secret', team.name))
    cluster.start_nodes()
    for tab in team.second, team.first:
        tab.wait(only_form('secret'))
    assert team.second.run('fetch("/v1/cluster").then((reply) => reply.status)') == 401


def test_the_curl_line_works_with_the_variables_of_the_manual(team, authority, tmp_path):
    (tmp_path / 'my token').write_text(team.ann + '\n')
    variables = {'PATH': os.environ['PATH'], 'CURLEW_TOKEN_FILE': tmp_path / 'my token', 'CURLEW_AUTHORITY': authority / 'authority.pem'}
    done = subprocess.run(['sh', '-c', team.second.run(f'{has("#request")}.textContent')], env=variables, capture_output=True, check=True)
    assert json.loads(done.stdout)['data'] == 'stored secret'
