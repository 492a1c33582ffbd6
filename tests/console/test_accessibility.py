# SPDX-License-Identifier: Apache-2.0
"""Rules of accessibility, on all screens of the console and on the reference page."""
import json

import pytest

from harness.client import Client, expect
from harness.closed import Closed
from harness.lock_entries import LockEntry
from .hands import button, has, log_in, shows

LIMITS = '/config/payments/eu-central-1/production/checkout-limits-by-currency.json'

# Returns a line for each element that breaks a rule.
FAULTS = r'''(() => {
    const all = (selector) => [...document.querySelectorAll(selector)];
    const style = getComputedStyle;
    const words = (text) => (text.toLowerCase().match(/[\p{L}\p{N}]+/gu) ?? []).join(' ');
    const isInline = (node) => node instanceof Text || node instanceof Element && style(node).display === 'inline';

    // WCAG 1.4.1: a link differs from the text around it by more than its colour.
    const ownText = (node) => node.data ?? [...node.childNodes].filter((each) => isInline(each) && !each.href).map(ownText).join('');
    const blockOf = (element) => isInline(element) ? blockOf(element.parentElement) : element;
    const isInSentence = (link) => isInline(link) && words(ownText(blockOf(link)));
    const standsOut = (link) => style(link).textDecorationLine === 'underline' || style(link).fontWeight !== style(link.parentElement).fontWeight;

    // WCAG 2.5.3: a user of speech input says the text that a control shows.
    const textOf = (node) => node.data ?? (node.ariaHidden ? '' : [...node.childNodes].map(textOf).join(''));
    const labelOf = (control) => control.matches('input') ? [...control.labels].map(textOf).join('').trim() || control.placeholder : textOf(control);
    const controls = all(':is(a, button, input, summary, [role=treeitem], [role=option])[aria-label]');

    return [
        ...all('a').filter((link) => isInSentence(link) && !standsOut(link)).map((link) => `not underlined: ${link.textContent}`),
        ...controls.filter((each) => !words(each.ariaLabel).includes(words(labelOf(each)))).map((each) => `"${each.ariaLabel}" lacks "${labelOf(each)}"`),
        ...all('th').filter((head) => !words(head.textContent)).map((head) => `empty head in: ${head.parentElement.textContent}`),
        ...all('[aria-activedescendant]').map((each) => each.getAttribute('aria-activedescendant'))
            .filter((id) => id && !document.getElementById(id)).map((id) => `no element: ${id}`),
    ];
})()'''


@pytest.fixture
def node(alone):
    """A node with a configuration that has changed, a busy queue, a session with a znode, a group and a held lock."""
    node = alone('--cluster-name', 'prod:red')
    api = Client(node.port)
    for daily in (100, 200):
        api.put(LIMITS, json.dumps({'currency': 'EUR', 'daily': daily}), parents=True)
    expect(api.put(LIMITS.replace('production', 'staging'), '{"currency": "EUR", "daily": 5}', parents=True), 201)
    for _ in range(12):
        expect(api.post('/queue/job-', sequential=True, parents=True), 201)
    node.session = expect(api.request('POST', '/v1/sessions', b'{"timeout_ms": 60000, "name": "worker-3"}'), 201).json
    expect(api.post('/leader', headers={'Curlew-Session': node.session['credential']}, ephemeral=True), 201)
    expect(api.request('POST', '/v1/groups/web?ttl=10m', b'10.0.0.8:80'), 200)
    expect(api.request('POST', '/v1/locks/report?ttl=10m', b'etl-7'), 200)
    return node


def walk(tab, node):
    """Shows each screen, and yields its name."""
    for place, *texts in (
            ('/', '1 client waits', '12 changes of its children', 'read-only'),
            ('/leader', 'It ends with session worker-3'),
            ('/report', 'see who holds it'),
            ('/missing', 'There is no such znode'),
            (f'sessions/{node.session["id"]}', 'Owns 1 znode'),
            ('locks/report', 'Is it stuck?'),
            ('groups/web', '1 member'),
            ('events', '/report/'),
            ('cluster', 'Answers in'),
            (f'compare{LIMITS}?with={LIMITS.replace("production", "staging")}', 'Take all'),
            (LIMITS, 'Undo')):
        tab.run(f'location.hash = "#{place}"')
        tab.wait(' && '.join(map(shows, texts)))
        yield place
    button(tab, 'Edit')
    tab.wait(has('textarea.field'))
    yield 'editor'
    tab.press('Escape')
    button(tab, 'Delete…')
    tab.wait(has('dialog'))
    yield 'dialog'


def test_links_names_and_heads_of_the_console(node):
    with LockEntry(node.port, '/v1/locks/report'):
        tab = node.look('/')
        assert {fault: screen for screen in walk(tab, node) for fault in tab.run(FAULTS)} == {}


def test_links_and_names_of_the_reference(look):
    tab = look('/')
    tab.wait(has('.home'))
    tab.run('location = "../reference"')
    tab.wait(has('#schemas'))
    tab.run('document.querySelectorAll(".entry").forEach((entry) => entry.hidden = entry.open = true)')  # their layout would take a second
    tab.wait('[...document.querySelectorAll(".entry")].every((entry) => entry.children.length === 2)')
    assert tab.run(FAULTS) == []


def test_events_show_whole_paths(node):
    """A path has one line if there is room, and wraps beside the details of an event."""
    tab = node.look('events', width=1280)
    tab.wait(has('.events td'))
    expect(Client(node.port).put(LIMITS), 200)
    link = has(f'.events a[href="#{LIMITS}"]')
    cut = '[...document.querySelectorAll("article, .list td")].filter((each) => each.scrollWidth > each.clientWidth).map((each) => each.innerText)'
    tab.wait(link)
    assert tab.run(cut) == [] and tab.run(f'{link}.offsetHeight') < 20
    tab.run(f'{link}.closest("tr").click()')
    tab.wait(shows('Zxid'))
    assert tab.run(cut) == []


def test_an_empty_tree_has_no_active_row(alone):
    node = Closed(alone('--access', 'closed'))
    tab = node.server.look('/')
    log_in(tab, node.user('ann', {}).token)
    tab.wait(has('[role=tree]') + ' && ' + shows('has no grant'))
    tab.run(f'{has("[role=tree]")}.dispatchEvent(new Event("scroll"))')  # draws it
    assert tab.run(f'{has("[role=tree]")}.getAttribute("aria-activedescendant")') is None
