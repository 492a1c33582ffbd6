# SPDX-License-Identifier: Apache-2.0
"""Pages that stay open for long: many pages, hidden pages, and restarts of nodes."""
import json
import time

from harness.client import Client, expect
from harness.pace import patience
from .hands import fail_once, has, shows, write

POLL_S = 2  # a visible page polls the cluster's status at this interval
# Records the messages that a page sends to its worker, and delays its requests for znodes by 300 ms.
SLOW = """
self.wishes = [];
const {postMessage} = MessagePort.prototype;
MessagePort.prototype.postMessage = function (wish) { self.wishes.push(wish); postMessage.call(this, wish); };
const {fetch} = self;
self.fetch = async (url, ...more) => {
    if (String(url).includes('v1/znodes')) await new Promise((done) => setTimeout(done, 300));
    return fetch(url, ...more);
};
"""


def test_more_windows_than_the_browser_has_connections_all_get_updates(api, top, look):
    windows = [look(top, window=True) for _ in range(9)]
    for window in windows:
        window.wait(shows('Version 0') + ' && !document.hidden')
    api.put(top, 'for all of you')
    for window in windows:
        window.wait(shows('for all of you'))


def test_a_page_watches_from_the_zxid_of_its_read(api, top, look):
    """This holds even if the read is slow. Otherwise the node would scan its whole history for each page that opens."""
    expect(api.put(top, 'late'), 200)
    tab = look('about:blank')
    tab.call('Page.addScriptToEvaluateOnNewDocument', source=SLOW)
    tab.run(f'location.hash = "#{top}"; location.reload()')
    tab.wait('self.wishes?.some((wish) => Object.keys(wish.paths ?? {}).length) && ' + shows('late'))
    assert tab.run('self.wishes.every((wish) => Object.values(wish.paths ?? {}).every((zxid) => zxid > 0))')


def test_a_hidden_tab_stops_polling(api, nodes, top, look, browser):
    """It only checks its login, every 10 s."""
    def asked():
        """Returns how many requests node 1 has served, according to its metrics."""
        text = expect(node.request('GET', '/metrics'), 200).body.decode()
        return sum(float(line.rsplit(' ', 1)[1]) for line in text.splitlines() if line.startswith('curlew_request_duration_seconds_count'))

    node = Client(nodes[0].port, host=nodes[0].host)
    tab = look(top)
    tab.wait(shows('nodes agree'))
    other = browser.open('about:blank')
    other.show()
    tab.wait('document.hidden')
    until = time.monotonic() + patience(30)
    while True:
        before = asked()
        api.put(top, 'unseen')
        time.sleep(2 * POLL_S)
        if asked() - before <= 1:
            break
        assert time.monotonic() < until, 'a hidden tab keeps sending requests'
    tab.show()
    tab.wait(shows('unseen'))
    other.close()
    node.close()


def test_open_pages_survive_a_rolling_restart(nodes, top, look):
    reading, writing = look(top), look(top)
    writing.wait(shows('Version 0'))
    writing.press('e')
    write(writing, 'written through it all')
    reading.show()
    for number, node in enumerate(nodes, 1):
        node.stop()
        node.start()
        expect(Client(node.port, host=node.host).put(top, f'after {number}'), 200)
        reading.wait(shows(f'after {number}') + f' && !{has(".silent")}', 20)
    writing.show()
    writing.press('s', control=True)
    writing.wait(shows('saved first'))
    assert writing.run('document.querySelector(".tick").textContent').count('written through it all') == 1


def test_a_change_is_shown_even_if_the_first_read_fails(api, top, look):
    tab = look(top)
    tab.wait(shows('Version 0'))
    fail_once(tab, f'/znodes{top}')
    expect(api.put(top, 'late'), 200)
    tab.wait('failed && ' + shows('late'))


def test_a_znode_is_watched_even_if_the_first_read_fails(api, top, look):
    """This happens if a user opens a znode while the node restarts."""
    tab = look('/')
    tab.wait(shows('Happening now'))
    fail_once(tab, f'/znodes{top}')
    tab.run(f'location.hash = "#{top}"')
    tab.wait('failed && ' + shows('Version 0'))
    expect(api.put(top, 'and still told'), 200)
    tab.wait(shows('and still told'))


def test_a_parent_folder_is_shown_even_if_the_first_read_fails(api, top, look):
    parent = f'/0{top[1:]}'  # sorts first, so its row is visible
    expect(api.put(f'{parent}/leaf', parents=True), 201)
    tab = look('/')
    tab.wait(shows('Happening now') + ' && ' + has('[role=treeitem]'))
    fail_once(tab, f'/znodes{parent}?view=children')
    tab.run(f'location.hash = "#{parent}/leaf"')
    tab.wait('failed && [...document.querySelectorAll("[role=treeitem]")].some((row) => row.title === "leaf")')


def test_a_worker_belongs_to_the_build_of_its_page(api, nodes, look, browser):
    tab = look('cluster')
    tab.wait(shows('nodes agree'))
    build = Client(nodes[0].port, host=nodes[0].host).request('GET', '/console/app.js', headers={'Accept-Encoding': 'gzip'}).etag
    workers = [target for target in browser.call('Target.getTargets')['targetInfos'] if target['type'] == 'shared_worker']
    assert {json.loads(worker['title'])['build'] for worker in workers} == {build}  # a set, because an exiting worker may still be listed


def test_a_lost_majority_is_not_shown_as_an_unreachable_node(nodes, top, look):
    tab = look(top)
    tab.wait(shows('nodes agree'))
    for node in nodes[1:]:
        node.kill()
    try:
        tab.wait(shows('n1 answers, but has no leader'), 30)
    finally:
        for node in nodes[1:]:
            node.start()
    tab.wait(shows('nodes agree'), 15)


def test_an_unreachable_node_is_reported_with_links_to_the_others(nodes, top, look):
    tab = look(top)
    tab.resize(390, 800)  # a phone has the least room for the message
    tab.wait(shows('Version 0'))
    tab.wait(shows('nodes agree'))
    nodes[0].kill()
    try:
        tab.wait(shows('Last heard') + ' && ' + shows('Continue at n2 or n3'), 15)
        assert tab.run(f'getComputedStyle({has(".mid a")}).textDecorationLine') == 'underline'
    finally:
        nodes[0].start()
    tab.wait(shows('nodes agree'), 15)
