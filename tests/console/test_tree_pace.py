# SPDX-License-Identifier: Apache-2.0
"""The tree shows a change promptly, but rests between the reads of a large folder."""
import pytest

from harness.client import expect
from .hands import has

# The page's clock stands still, except that each read of the folder takes 2 s, as on a busy machine. `waits` lists the tree's timers.
SLOW_READS = '''(() => {
    const {fetch, setTimeout} = self;
    let now = performance.now();
    performance.now = () => now;
    self.waits = [];
    self.setTimeout = (act, ms) => { if (new Error().stack.split('\\n')[2].includes('tree.js')) waits.push(ms); return setTimeout(act, ms); };
    self.fetch = (url, ...more) => { if (String(url).includes('/folder?view=children')) now += 2000; return fetch(url, ...more); };
})()'''


@pytest.mark.parametrize('thousands, rest_ms', [(0, 500), (10, 1500)])
def test_the_size_of_a_folder_limits_its_rest_after_a_slow_read(api, top, look, thousands, rest_ms):
    folder = f'{top}/folder'
    expect(api.put(f'{folder}/a', parents=True), 201)
    for _ in range(thousands):
        expect(api.multi(*[{'op': 'create', 'path': f'{folder}/z', 'sequential': True}] * 1000), 200)
    tab = look(f'{folder}/a')
    tab.wait(has('[role=treeitem][title=a]'))
    tab.run(SLOW_READS)
    for name in 'bcd':
        expect(api.put(f'{folder}/{name}'), 201)
        tab.wait(has(f'[role=treeitem][title={name}]'))
    waits = tab.run('waits')
    assert any(abs(wait - rest_ms) < 1 for wait in waits) and max(waits) < 1501, waits
