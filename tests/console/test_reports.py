# SPDX-License-Identifier: Apache-2.0
"""The page of a group of reports."""
import json

from harness.client import Client, expect
from .hands import has, shows
from .test_groups_screen import MARKUP, ROWS, join
from .without_browser import call_each, run_script  # noqa: F401

SHOP = 'v1/znodes/shop?view=object'
AGENTS = '[...document.querySelectorAll("aside li")].map((agent) => [...agent.querySelectorAll("a, span, p.soft")].map((part) => part.textContent))'


def report(host='a', **more):
    return json.dumps({'host': host, 'object': '/shop', **more})


def test_only_reports_name_a_target(call_each):  # noqa: F811
    targets = {report(): SHOP, report(object='shop/'): SHOP, report(object='/'): 'v1/znodes?view=object',
               report(object=None, znode='/a?b#c'): 'v1/znodes/a%3Fb%23c?raw'}
    assert [found['target'] for found in call_each('reports', 'reportOf', ([value] for value in targets))] == list(targets.values())
    others = ['', 'web:80', 'null', '{"host":"a","pid":1}', report(host={}), report(znode='/a'), report(etag=5), report(error={}), report(error=''),
              *(report(object=path) for path in ('', '/../snapshot', '/a/..', '/a/./b', '/a//b', '/\ud800', ['/a']))]
    assert call_each('reports', 'reportOf', ([value] for value in others)) == [None] * len(others)


def test_agents_are_judged_and_refused_ones_come_first(call_each):  # noqa: F811
    values = {SHOP: {'etag': 'W/"2"'}, 'v1/znodes/shop?raw': {'etag': '"7"'}, 'v1/znodes/hidden?view=object': {'why': 'hidden'}}
    members = [report('web10', etag='"2"'), report('web9', etag='W/"2"'), report('new'), report('old', etag='"1"', error='before'), 'web:80',
               report('hidden', object='/hidden'), report('unread', object='/unread'), report('raw', object=None, znode='/shop', etag='"2"'),
               report('strict', etag='"2"', error='no')]
    agents, = call_each('reports', 'judge', [[[{'value': value} for value in members], values]])
    assert [(agent.get('report', {}).get('host'), agent['state']) for agent in agents] == [
        ('strict', 'refused'), ('new', 'behind'), ('old', 'behind'), ('raw', 'behind'), (None, 'unknown'), ('hidden', 'unknown'), ('unread', 'unknown'),
        ('web9', 'current'), ('web10', 'current')]
    assert [agents[at].get('why') for at in (0, 2, 5)] == ['no', None, 'hidden']
    assert call_each('reports', 'sumOf', [[agents], [agents[:1]]]) == ['2 current, 1 refused, 3 behind, 3 unknown', '0 current, 1 refused, 0 behind']


def test_the_page_follows_the_value_and_the_members(alone):
    node = alone()
    api = Client(node.port)
    api.put('/shop/port', '1', parents=True)
    etag = api.get('/shop', view='object').etag
    join(api, '/status', report('a', etag=etag))
    late = join(api, '/status', report('b'))
    join(api, '/status', report('c', etag=etag, error=MARKUP))
    tab = node.look('groups/status')

    def reload_until(text):
        tab.run('document.dispatchEvent(new Event("visibilitychange"))')  # reloads without the wait of 5 s
        tab.wait(shows(text))

    tab.wait(shows('1 current, 1 refused, 1 behind'))
    assert tab.run(AGENTS) == [['c', 'refused', MARKUP], ['b', 'behind'], ['a', 'current']]
    assert tab.run(ROWS) == [['/status', '3', 'a, b, c']] and not tab.run(f'Boolean({has("main img")})')
    expect(api.request('PUT', f'/v1/groups/status?token={late}', report('b', etag=etag).encode()), 200)
    reload_until('2 current, 1 refused, 0 behind')
    api.put('/shop/port', '2')
    reload_until('0 current, 0 refused, 3 behind')
    expect(api.request('PUT', '/v1/acl/shop/port', json.dumps({'acl': ['world:anyone:cdwa']}).encode()), 200)
    reload_until('0 current, 0 refused, 0 behind, 3 unknown')
    assert tab.run(AGENTS)[0] == ['a', 'unknown', 'You may not read all that it watches.']
