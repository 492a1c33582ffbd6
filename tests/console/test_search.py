# SPDX-License-Identifier: Apache-2.0
"""The search field, and starting a search by typing anywhere on the page."""
import json

import pytest

from harness.client import Client, expect
from harness.closed import Closed
from .hands import click, has, hold, labelled, log_in, shows, strike

RESULTS = '[...document.querySelectorAll("#found li")].map((each) => each.textContent)'
DONE = '/results?[.]|Nothing found|stopped early/.test(document.querySelector(".found p").textContent)'
LIMITS = json.dumps({'currency': 'EUR', 'review_above': 11000}, indent=2)


def search(tab, text):
    tab.wait(shows('Happening now'))
    tab.press('Escape')
    tab.press('/')
    tab.type(text)
    tab.wait(DONE)
    return tab.run(RESULTS)


@pytest.mark.parametrize('name', ['payments', 'env', 'notes', 'config', 'yaml', 'flags', 'locks', 'jobs', 'hosts/a', 'ärger'])
def test_a_typed_name_begins_a_search_and_does_nothing_else(top, look, name):
    tab = look(top)
    tab.wait(shows('Version 0'))
    strike(tab, name)
    tab.wait(DONE)
    tab.run('new Promise((done) => setTimeout(done, 450))')  # longer than the delay of a shortcut key
    assert tab.run('document.activeElement.value') == name
    assert tab.run(labelled('Pause') + ' && !document.querySelector("textarea, .name, .brief")')


@pytest.mark.parametrize('by', ['keys', 'mouse'])
def test_a_setting_is_found_and_changed_in_three_steps(alone, by):
    node = alone()
    api = Client(node.port)
    for service in ('checkout', 'payments'):
        for stage in ('prod', 'staging'):
            expect(api.put(f'/config/{service}/{stage}/limits.json', LIMITS, parents=True), 201)
    tab = node.look('/')
    tab.wait(shows('serves alone'))
    strike(tab, 'REVIEW_above payments prod')
    tab.wait(shows('"review_above": 11000') + ' && ' + DONE)
    assert tab.run(RESULTS) == ['/config/payments/prod/limits.json"review_above": 11000']
    tab.press('Enter') if by == 'keys' else click(tab, has('#found li'))
    tab.wait(f'{has(".sought")}.textContent.includes("review_above") && ' + shows('History'))
    tab.press('e') if by == 'keys' else click(tab, labelled('Edit'))
    tab.wait('document.activeElement.matches("textarea.field")')
    assert tab.run('document.activeElement.value.slice(document.activeElement.selectionStart)') == '\n}'
    tab.type('0')
    tab.press('s', control=True) if by == 'keys' else click(tab, labelled('Save'))
    tab.wait(shows('Version 1'))
    assert api.data('/config/payments/prod/limits.json').decode() == LIMITS.replace('11000', '110000')


@pytest.mark.parametrize('text, address', [
    ('{top}/payments/', '#{top}/payments'), ('{name}/payments', '#{top}/payments'), ('{top}/paym', '#{top}/payments'), ('{top}/nothing', '#{top}/nothing'),
    ('http://elsewhere:2181/v1/znodes{top}/payments?raw', '#{top}/payments'), ('https://elsewhere/curlew/console/#cluster', '#cluster'),
    ('locks', '#locks'), ('http://elsewhere/v1/groups{top}?raw', '#groups{top}'),
    ('worker of {name}', '#sessions/{session}'), ('{session}', '#sessions/{session}')])
def test_enter_opens_the_best_result_however_soon_it_is_pressed(api, top, look, text, address):
    expect(api.put(f'{top}/payments/prod', parents=True), 201)
    session = expect(api.request('POST', '/v1/sessions', json.dumps({'timeout_ms': 20000, 'name': f'worker of {top[1:]}'}).encode()), 201).json['id']
    words = {'top': top, 'name': top[1:], 'session': session}
    tab = look(top)
    tab.wait(shows('Version 0'))
    tab.press('/')
    tab.type(text.format(**words))
    tab.press('Enter')
    tab.wait(f'location.hash === "{address.format(**words)}" && {has(".found")}.hidden')


def test_the_list_of_keys_stays_open_after_enter(top, look):
    tab = look(top)
    search(tab, 'all keys')
    tab.press('Enter')
    tab.wait(has('dialog[open]'))
    tab.run('new Promise((done) => requestAnimationFrame(() => setTimeout(done)))')
    assert tab.run(shows('cancel, close'))


def test_arrows_choose_a_result_and_words_narrow_the_search(api, top, look):
    word = f'needle{top[1:]}x'
    for name, value in (('a/one', f'x\n{word} = first\n{word} = second'), ('b/two', f'{word} = third'), (f'c/{word}', '')):
        expect(api.put(f'{top}/{name}', value, parents=True), 201)
    tab = look(top)
    assert search(tab, f'{word} below:{top}/b/') == [f'{top}/b/two{word} = third']
    assert search(tab, f'{top[1:]}/b/ third') == search(tab, f'= {top}/b') == [f'{top}/b/two{word} = third']
    assert search(tab, f'{word} = second') == [f'{top}/a/one{word} = second']
    assert search(tab, f'{word} since:0s') == [] and tab.run(shows('Nothing found'))
    assert search(tab, f'{word} since:1d') == [f'{top}/c/{word}', f'{top}/a/one{word} = first', f'{top}/b/two{word} = third']
    for key in ('ArrowUp', 'Enter'):
        tab.press(key)
    tab.wait(f'location.hash.startsWith("#{top}/b/two")')


def test_a_late_reply_does_not_replace_newer_results(api, top, look):
    for name in ('first', 'second'):
        expect(api.put(f'{top}/{name}{top[1:]}x'), 201)
    tab = look(top)
    tab.wait(shows('Version 0'))
    hold(tab, 'GET', 'contains=first')
    tab.press('/')
    tab.type(f'first{top[1:]}x')
    tab.wait('held.length')
    found = search(tab, f'second{top[1:]}x')
    tab.run('release(); new Promise((done) => setTimeout(done, 200))')
    assert tab.run(RESULTS) == found == [f'{top}/second{top[1:]}x']


def test_a_search_continues_over_pages_and_says_when_it_stops(alone):
    node = alone()
    api = Client(node.port)
    for i in range(9):
        expect(api.put(f'/large{i}', 'x' * 1000000), 201)
    expect(api.multi(*[{'op': 'create', 'path': '/many/item-', 'sequential': True, 'parents': True}] * 400), 200)
    expect(api.put('/z', 'y' * 900000 + ' the needle'), 201)
    tab = node.look('/')
    assert len(search(tab, 'item-')) == 50 and tab.run(shows('stopped early'))
    assert len(search(tab, 'needle')) == 1
    tab.press('Enter')
    tab.wait(f'{has("mark.sought")}.textContent === "needle"')


def test_a_user_finds_only_what_they_may_read(alone):
    node = Closed(alone('--access', 'closed'))
    user = node.user('ann', {'/config': 'read', '/config/secret': 'none', '/config/secret/open': 'read', '/missing': 'read'})
    for path in ('/config/a', '/config/secret/b', '/config/secret/open/c', '/other/d'):
        expect(node.root.put(path, 'needle', parents=True), 201)
    tab = node.server.look('/')
    log_in(tab, user.token)
    assert search(tab, 'needle') == ['/config/aneedle', '/config/secret/open/cneedle']


def test_words_are_found_far_apart_in_one_line(api, top, look):
    for name, gap in ('one', ' '), ('two', '\n'):
        expect(api.put(f'{top}/{name}', f'alpha {"x" * 300}{gap}omega'), 201)
    assert [found.startswith(f'{top}/one') for found in search(look(top), f'omega alpha below:{top}')] == [True]


def test_a_value_is_found_that_looks_like_a_url_of_the_api(api, top, look):
    url = f'https://shop.example/v1/sessions{top}'
    expect(api.put(top, f'login: {url}'), 200)
    assert search(look(top), url) == [f'{url}address', f'{top}login: {url}']
