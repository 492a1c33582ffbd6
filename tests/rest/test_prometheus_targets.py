# SPDX-License-Identifier: Apache-2.0
"""The addresses of a group's members as Prometheus needs them."""
import json

import pytest

from harness.client import expect


@pytest.mark.parametrize('number, member, target', [
    (1, {'address': 'fd00::7', 'port': 8080}, '[fd00::7]:8080'), (2, {'address': '[fd00::7]', 'port': 8080}, '[fd00::7]:8080'),
    (3, {'address': '[fd00::7]:8080'}, '[fd00::7]:8080'), (4, {'address': 'a.example', 'port': 8080}, 'a.example:8080')])
def test_an_ipv6_address_has_brackets_before_its_port(api, number, member, target):
    expect(api.request('POST', f'/v1/groups/g{number}?ttl=1h', json.dumps(member).encode()), 200)
    assert expect(api.request('GET', f'/v1/groups/g{number}?view=prometheus'), 200).json[0]['targets'] == [target]
