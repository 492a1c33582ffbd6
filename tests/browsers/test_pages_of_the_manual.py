# SPDX-License-Identifier: Apache-2.0
"""The HTML and JavaScript of the manual. Only their addresses and tokens are replaced."""
import re
import signal

import pytest

from harness.browsers.pages import STATES, TEXTS, equals, shows
from harness.examples import PAGES, page

LEADER = '[document.getElementById("leader").textContent, document.getElementById("leader").getAttribute("state")]'
# Records what the recipe prints, and counts its streams and their errors.
OBSERVER = '''<script>
self.printed = [];
self.errors = self.sources = 0;
console.log = values => printed.push(values);
self.EventSource = class extends EventSource {
    constructor(url) { super(url); sources++; this.addEventListener('error', () => errors++); }
};
</script>'''


def blocks(name, language):
    return re.findall(rf'^```{language}\n(.*?)^```$', page(name), re.M | re.S)


def addressed(text, urls):
    for name, url in zip(('n1', 'n2', 'n3'), urls * 3):
        text = text.replace(f'https://{name}:2181', url)
    return text.replace('http://127.0.0.1:2181', urls[0])


@pytest.fixture
def public(cluster):
    """Lets pages without a token read the paths of the manual."""
    cluster.grant('anonymous', {'/config': 'read', '/settings': 'read'})
    cluster.put({'/config': '', '/settings': ''})
    for path in ('/config', '/settings'):
        cluster.ask('DELETE', f'/v1/znodes{path}?recursive')


def test_every_block_of_html_has_a_test():
    first_lines, with_token = blocks('docs/browsers.md', 'html')
    assert {block for name in PAGES for block in blocks(name, 'html')} == {first_lines, with_token}
    assert blocks('README.md', 'html') == [first_lines]


def test_the_first_lines_follow_a_value_through_a_restart(cluster, public, visit):
    tab = visit(cluster.site.publish(addressed(blocks('README.md', 'html')[0], cluster.urls)))
    tab.wait(shows(['none yet']), 30)
    cluster.put({'/config/theme': 'light'})
    tab.wait(shows(['light']), 30)
    for node in cluster.nodes:
        node.kill()
    tab.wait('getComputedStyle(document.querySelector("curlew-value")).opacity === "0.4"', 30)
    cluster.start_nodes()
    cluster.put({'/config/theme': 'dark'})
    tab.wait(shows(['dark']), 30)


@pytest.mark.parametrize('way', ['direct', 'nginx'])
def test_the_dashboard_with_a_token(cluster, visit, way, top):
    token = cluster.grant(top[1:], {'/app': 'read'})
    cluster.put({'/app': ''})
    cluster.ask('DELETE', '/v1/znodes/app?recursive')
    tab = visit(cluster.site.publish(addressed(blocks('docs/browsers.md', 'html')[1], cluster.addresses(way)).replace('READ-ONLY-TOKEN', token)))
    tab.wait(f'{shows(["none yet"])} && {equals(LEADER, ["nobody", "live"])}', 30)
    cluster.ask('POST', '/v1/locks/app/leader?ttl=1h', 7)
    cluster.put({'/app/result': '42'})
    tab.wait(f'{shows(["42"])} && {equals(LEADER, ["7", "live"])}', 30)
    cluster.ask('DELETE', f'/v1/users/{top[1:]}')
    tab.wait(equals(f'[{TEXTS}, {STATES}, {LEADER}]', [['none yet'], ['refused'], ['unknown', 'refused']]), 30)
    assert tab.run('getComputedStyle(document.querySelector("curlew-value")).opacity') == '0.4'


@pytest.fixture
def recipe(cluster, public, visit, way):
    """A tab that runs the recipe for EventSource, and has printed the first values."""
    cluster.put({'/settings/theme': 'dark', '/settings/font': 'serif'})
    script, = blocks('docs/recipes.md', 'js')
    tab = visit(cluster.site.publish(f'{OBSERVER}<script>{addressed(script, cluster.addresses(way))}</script>'))
    tab.wait(equals('printed[0]', {'/settings': '', '/settings/font': 'serif', '/settings/theme': 'dark'}), 30)
    return tab


@pytest.mark.parametrize('browser, way', [('firefox', 'direct'), ('chromium', 'nginx'), pytest.param('chromium', 'direct', marks=pytest.mark.long),
                                          pytest.param('firefox', 'nginx', marks=pytest.mark.long)], indirect=['browser'])
def test_the_recipe_for_event_source_survives_an_outage(cluster, recipe):
    errors = recipe.run('errors')
    for node in cluster.nodes:
        node.kill()
    recipe.wait(f'errors >= {errors + 3}', 30)  # so it has also met a refused connection, or the 502 of nginx
    cluster.start_nodes()
    cluster.ask('POST', '/v1/multi', {'ops': [{'op': 'delete', 'path': '/settings/font'}, {'op': 'put', 'path': '/settings/theme', 'data': 'light'}]})
    recipe.wait(equals('printed.at(-1)', {'/settings': '', '/settings/theme': 'light'}), 30)


def test_the_recipe_for_event_source_prints_whole_transactions_and_obeys_a_reset(cluster, recipe):
    cluster.put({'/settings/font': 'sans', '/settings/theme': 'light'})
    recipe.wait('printed.at(-1)["/settings/theme"] === "light"', 30)
    cluster.grant('anonymous', {'/settings': 'read', '/settings/font': 'none'})
    recipe.wait(equals('printed.at(-1)', {'/settings': '', '/settings/theme': 'light'}), 30)
    seen = {(values.get('/settings/font'), values.get('/settings/theme')) for values in recipe.run('printed')}
    assert seen == {('serif', 'dark'), ('sans', 'light'), (None, 'light')}


def test_the_recipe_for_event_source_gives_up_a_silent_stream(cluster, recipe):
    cluster.nodes[0].process.send_signal(signal.SIGSTOP)
    try:
        recipe.wait(f'sources > {recipe.run("sources")}', 30)
    finally:
        cluster.nodes[0].process.send_signal(signal.SIGCONT)
    cluster.put({'/settings/theme': 'light'})
    recipe.wait('printed.at(-1)["/settings/theme"] === "light"', 30)
