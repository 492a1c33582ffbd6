# SPDX-License-Identifier: Apache-2.0
"""On a phone, the bar stays in view, and nothing that matters is cut off."""
from harness.client import Client, expect
from .hands import has, labelled, shows

PHONE = {'width': 360, 'height': 740}


def is_in_view(element):
    """An expression: the element is uppermost at two opposite corners, so nothing cuts it off or covers it."""
    return f'''(() => {{
        const it = {element}, {{left, top, right, bottom}} = it.getBoundingClientRect();
        return [[left + 3, top + 3], [right - 3, bottom - 3]].every((point) => it.contains(document.elementFromPoint(...point)));
    }})()'''


def test_an_outage_can_be_read_at_the_end_of_a_long_page(alone):
    node = alone()
    expect(Client(node.port).put('/long', 'line\n' * 100), 201)
    tab = node.look('/long', **PHONE)
    tab.wait(has('.history .what'))
    tab.run(f'{has(".history")}.scrollIntoView()')
    node.kill()
    try:
        tab.wait(has('#tide .mid span'), 30)
        for selector in 'nav', '#tide .ill', '#tide .mid span':
            assert tab.run(is_in_view(has(selector))), selector
    finally:
        node.start()


def test_a_lock_far_down_the_list_can_be_freed(alone):
    node = alone('--cluster-name', 'production')
    for i in range(20):
        expect(Client(node.port).request('POST', f'/v1/locks/job-{i:02}?ttl=10m', b'payments-worker-7f9c8d6b5.prod.internal ' * 4), 200)
    tab = node.look('locks/job-19', **PHONE)
    tab.wait(shows('Is it stuck?'))
    tab.run(f'{has("tr[aria-current=true]")}.scrollIntoView()')
    assert tab.run(is_in_view(labelled('Free')))
    assert tab.run(f'{has("main")}.scrollWidth <= {has("main")}.clientWidth')
