# SPDX-License-Identifier: Apache-2.0
"""A page writes and locks with its own token, and is independent of the console's login."""
import json

import pytest

from harness.browsers.pages import STATES, TEXTS, equals, shows, values
from harness.cluster import ROOT_TOKEN

WHO = 'fetch("/v1/whoami").then(reply => reply.json()).then(({user}) => user)'
LOG_IN = f'fetch("/v1/login", {{method: "POST", headers: {{authorization: "Bearer {ROOT_TOKEN}"}}}}).then(reply => reply.status)'
LOG_OUT = 'fetch("/v1/login", {method: "DELETE"}).then(reply => reply.status)'
FAILURE = '.then(() => "none", error => error.type)'
both_ways = pytest.mark.parametrize('way', ['direct', 'nginx'])


@pytest.fixture
def console(cluster, visit, way):
    """A tab of the console's origin, logged in as root. The console itself forbids the eval() that drives Firefox."""
    tab = visit(f'{cluster.addresses(way)[0]}/curlew.js')
    tab.wait('location.pathname === "/curlew.js"')
    assert tab.run(LOG_IN) == 204
    yield tab
    assert tab.run(LOG_OUT) == 204


def test_a_dashboard_neither_uses_nor_replaces_the_login_of_the_console(cluster, console, dashboard, top):
    cluster.put({top: 'value', f'{top}-secret': 'secret'})
    tab = dashboard(values([top, f'{top}-secret']), site=cluster.neighbour)
    tab.wait(equals(f'[{STATES}, {TEXTS}]', [['live', 'refused'], ['value', '']]))
    assert tab.run('client.request("GET", "/v1/whoami").then(({user}) => user)') == top[1:]
    assert tab.run(f'new curlew.Client().get("{top}-secret"){FAILURE}') == 'unauthenticated'
    assert tab.run(f'fetch("{cluster.urls[0]}/v1/znodes{top}-secret", {{credentials: "include"}}).then(reply => reply.ok, () => false)') is False
    tab.run(f'client.request("POST", "/v1/login"){FAILURE}')
    assert console.run(WHO) == 'root'


@pytest.mark.parametrize('way', ['nginx'])
def test_the_origin_of_nginx_has_http2_and_may_write_with_the_login(console, top):
    assert console.run('performance.getEntriesByType("navigation")[0].nextHopProtocol') == 'h2'
    assert console.run(f'fetch("/v1/znodes{top}", {{method: "PUT"}}).then(reply => reply.status)') == 201


@both_ways
def test_a_page_writes(cluster, dashboard, top):
    cluster.grant(top[1:], {top: 'write'})
    path, text = f'{top}/é ?#%', 'grüße 😀'
    tab = dashboard(values([path]))
    mzxid = tab.run(f'client.put("{path}", "first").then(znode => znode.mzxid)')
    change = f'client.put("{path}", {json.dumps(text)}, {{mzxid: {mzxid}}}){FAILURE}'
    assert [tab.run(change), tab.run(change)] == ['none', 'precondition-failed']
    tab.wait(shows([text]))
    assert tab.run(f'client.put("{top}-other", ""){FAILURE}') == 'no-auth'
    assert tab.run(f'client.delete("{path}")') is True
    tab.wait(shows(['']))


@both_ways
def test_a_lock_passes_from_one_tab_to_another(cluster, dashboard, top):
    cluster.grant(top[1:], {top: 'write'})
    lock = f'client.lock("{top}/lock", {{label: "%s"}}).then(lease => {{ self.lease = lease; }}); null'
    first = dashboard()
    first.run(lock % 'first')
    first.wait('lease.held', 30)
    second = dashboard(values([f'{top}/result']))
    second.run(f'client.watch("{top}/lock").subscribe(({{members}}) => {{ self.members = members; }}); ' + lock % 'second')
    second.wait(equals('members', ['first', 'second']), 30)
    assert first.run(f'lease.put("{top}/result", "first"){FAILURE}') == 'none'
    assert second.run('"lease" in self') is False

    first.run('lease.close()')
    second.wait('lease.held', 30)
    assert second.run('lease.fence') > first.run('lease.fence')
    assert second.run(f'lease.put("{top}/result", "second"){FAILURE}') == 'none'
    assert first.run(f'lease.put("{top}/result", "late"){FAILURE}') == 'lock-lost'
    second.wait(shows(['second']))
    second.run('lease.close()')
