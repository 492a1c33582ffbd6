# SPDX-License-Identifier: Apache-2.0
"""Undo with a history that overflows."""
import pytest

from harness.client import Client, expect
from harness.node import IN_FORMAT

pytestmark = pytest.mark.optimised


def undo(api, query, top='/t'):
    return api.request('POST', f'/v1/history{top}?{query}')


def write_all(api, count, value, top='/t'):
    return [api.put(f'{top}/{i:03}', value, parents=True).zxid for i in range(count)][-1]


def test_last_says_whether_changes_were_pushed_out(start):
    api = Client(start(*IN_FORMAT[19]).port, check=False)
    api.put('/t')
    assert 'has no change to undo' in expect(undo(api, 'last', '/never'), 410).json['detail']
    for _ in range(35):
        api.put('/noise', 'x' * 1000000)
    assert 'earlier changes are not kept' in expect(undo(api, 'last'), 410).json['detail']
