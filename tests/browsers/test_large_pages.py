# SPDX-License-Identifier: Apache-2.0
"""Pages with many values. `./dev bench --browser` measures their speed."""
import pytest

from harness.browsers.pages import shows, values

WATCH = '''self.requests = [];
const plainFetch = fetch;
self.fetch = (url, options) => { requests.push(url); return plainFetch(url, options); };
client.watch('%s').subscribe(snapshot => { self.latest = snapshot; }); null'''


@pytest.mark.parametrize('way', ['direct', 'nginx'])
def test_200_values_use_one_stream(cluster, dashboard, top):
    paths = [f'{top}/value-{number}' for number in range(200)]
    cluster.put(dict.fromkeys(paths, 'old'))
    tab = dashboard(values(paths))
    tab.wait(shows(['old'] * 200), 30)
    cluster.put({path: path for path in paths})
    tab.wait(shows(paths), 30)
    cluster.only_stream()
    assert tab.run(f'client.get("{paths[0]}").then(znode => znode.text)') == paths[0]


def test_values_that_are_added_one_by_one_join_the_stream(cluster, dashboard, top):
    paths = [f'{top}/{number}' for number in range(8)]
    cluster.put({path: path for path in paths})
    tab = dashboard()
    for count, path in enumerate(paths, 1):
        tab.run(f"document.body.insertAdjacentHTML('beforeend', '{values([path])}')")
        tab.wait(shows(paths[:count]), 30)
    cluster.only_stream()


def test_a_change_to_one_of_10000_znodes_leaves_the_others_alone(cluster, dashboard, top):
    cluster.put({f'{top}/{number}': 'old' for number in range(10000)})
    tab = dashboard()
    tab.run(WATCH % top)
    tab.wait('latest.state === "live"', 60)
    assert tab.run('self.before = latest; requests.length = 0; before.znodes.size') == 10001
    cluster.put({f'{top}/5000': 'new'})
    tab.wait(f'latest.znodes.get("{top}/5000").text === "new"', 30)
    assert tab.run('[...latest.znodes].filter(([path, znode]) => znode !== before.znodes.get(path)).map(([path]) => path)') == [f'{top}/5000']
    assert tab.run(f'[latest.znodes.size, before.znodes.get("{top}/5000").text]') == [10001, 'old']
    assert not [url for url in tab.run('requests') if 'initial' in url or '/v1/znodes' in url]


def test_a_page_gets_no_more_locks_than_it_can_renew(cluster, dashboard, top):
    cluster.grant(top[1:], {top: 'write'})
    tab = dashboard(values([f'{top}/result']))
    assert tab.run(f'''Promise.allSettled([0, 1, 2, 3, 4, 5].map(number => client.lock(`{top}/${{number}}`))).then(results => {{
        self.locks = results.flatMap(({{value}}) => value ?? []);
        return results.map(({{value, reason}}) => value?.held ?? reason.name); }})''') == [True] * 3 + ['RangeError'] * 3
    tab.run(f'locks[0].put("{top}/result", "done")')
    tab.wait(shows(['done']), 30)
    assert tab.run(f'locks[0].close().then(() => client.lock("{top}/5")).then(lock => lock.held)')
    tab.run('client.close()')


def test_2000_reads_at_once_succeed_beside_a_lock(cluster, dashboard, top):
    cluster.grant(top[1:], {top: 'write'})
    cluster.put({f'{top}/{number}': str(number) for number in range(2000)})
    tab = dashboard(values([f'{top}/0']))
    tab.run(f'''client.lock("{top}/lock").then(lock => {{
        self.lock = lock;
        Promise.all(Array.from({{length: 2000}}, (_, number) => client.get(`{top}/${{number}}`).then(znode => znode.json(), String)))
            .then(results => {{ self.results = results; }}); }})''')
    tab.wait('self.results', 180)
    assert tab.run('[results, lock.held]') == [list(range(2000)), True]
    tab.run('client.close()')
