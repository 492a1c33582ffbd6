# SPDX-License-Identifier: Apache-2.0
"""The groups screen, and the link to the API's reference."""
import json

from harness.client import Client, expect
from .hands import button, has, labelled, shows

MARKUP = '<img src=x onerror=document.title="ran">'
ROWS = '[...document.querySelectorAll("tbody tr")].map((row) => [...row.cells].map((cell) => cell.textContent))'


def join(api, group, value):
    return expect(api.request('POST', f'/v1/groups{group}?ttl=10m', value.encode(), {'Accept': 'application/json'}), 200).json['token']


def test_groups_are_listed_with_their_addresses_and_follow_changes(alone):
    node = alone()
    api = Client(node.port)
    moved = join(api, '/web', 'old:1')
    join(api, '/web', '{"address":"10.0.0.8","port":80,"zone":"b"}')
    gone = join(api, '/db/main', 'db:5432')
    tab = node.look('/')
    button(tab, 'Groups')
    tab.wait(shows('Groups: 2. Members: 3.'))
    assert tab.run(ROWS) == [['/db/main', '1', 'db:5432'], ['/web', '2', 'old:1, 10.0.0.8:80']]
    button(tab, '/web')
    tab.wait(shows('"zone":"b"'))
    expect(api.request('PUT', f'/v1/groups/web?token={moved}', b'new:1'), 200)
    expect(api.request('DELETE', f'/v1/groups/db/main?token={gone}'), 204)
    tab.run('document.dispatchEvent(new Event("visibilitychange"))')  # reloads without the wait of 5 s
    tab.wait(f'{has("aside")}.innerText.includes("new:1") && !{shows("db:5432")}')
    assert tab.run(ROWS) == [['/web', '2', 'new:1, 10.0.0.8:80']]


def test_names_and_addresses_are_always_shown_as_text(alone):
    node = alone()
    values = [MARKUP, json.dumps({'address': MARKUP, 'port': {'style': {'position': 'fixed'}}}), '{"address":{"class":"unseen"}}', 'null']
    for value in values:
        join(Client(node.port), '/%3Cb%3E%20%3F', value)
    tab = node.look('groups')
    button(tab, '/<b> ?')
    tab.wait(shows('4 members'))
    assert tab.run(ROWS) == [['/<b> ?', '4', ', '.join([MARKUP, MARKUP, *values[2:]])]]
    assert all(value in tab.run(f'{has("aside")}.innerText') for value in values)
    assert not tab.run(f'Boolean({has("main :is(img, [style], .unseen)")})')


def test_empty_pages_and_repeated_groups_are_passed_over(look):
    pages = [{'groups': [{'path': '/b', 'members': 3}], 'next': '1'}, {'groups': [], 'next': '2'},
             {'groups': [{'path': '/a', 'members': 1}, {'path': '/b', 'members': 2}]}]
    tab = look('locks')
    tab.wait(shows('Next in the queue'))
    tab.run('''(() => {
        const {fetch} = self;
        self.fetch = async (url, ...more) => {
            if (!String(url).includes('v1/groups')) return fetch(url, ...more);
            if (!String(url).includes('v1/groups?')) throw new TypeError('no answer');
            return Response.json(%s[new URL(url).searchParams.get('cursor') ?? 0], {headers: {'X-Zxid': '1'}});
        };
    })()''' % json.dumps(pages))
    button(tab, 'Groups')
    tab.wait(shows('Groups: 2.'))
    assert tab.run(ROWS) == [['/a', '1', 'select it to see them'], ['/b', '2', 'select it to see them']]


def test_the_link_to_the_reference_is_relative(look):
    """It must stay below the prefix of a proxy."""
    tab = look('groups')
    tab.wait(labelled('API'))
    assert tab.run(f'{labelled("API")}.getAttribute("href")') == '../reference'
