# SPDX-License-Identifier: Apache-2.0
"""The search takes the same durations as the API."""
from harness.client import expect
from .test_search import search


def test_since_takes_what_the_api_takes(api, top, look):
    word = f'needle{top[1:]}x'
    expect(api.put(f'{top}/{word}', '', parents=True), 201)
    tab = look(top)
    for text in '1.1h', '1h30m', '90min', '1w', '1h30', '1m1h', '1h0.5ms':
        valid = api.request('POST', f'/v1/znodes{top}/t?ttl={text}', b'').status != 400
        assert search(tab, f'{word} since:{text}') == [f'{top}/{word}'] * valid, text
