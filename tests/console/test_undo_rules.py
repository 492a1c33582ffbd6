# SPDX-License-Identifier: Apache-2.0
"""Undo and Restore in the console follow the rules of `curlew undo` for leases, access lists and size."""
import json

import pytest

from harness.client import Client, expect
from harness.wait import wait_until
from .hands import button, has, shows

PRIVATE = ['ip:127.0.0.1:cdrwa']


def click(tab, selector):
    tab.wait(has(selector))
    tab.run(f'{has(selector)}.click()')


def undo_version_1(node, path):
    tab = node.look('/')
    click(tab, f'[aria-label^="Undo the change of {path}"][aria-label$="version 1"]')
    return tab


def set_list(api, path, entries):
    expect(api.multi({'op': 'set_acl', 'path': path, 'acl': entries}), 200)


def test_restore_says_that_leases_stay(api, top, look):
    then = api.put(f'{top}/config', 'good').zxid
    api.put(f'{top}/config', 'bad')
    expect(api.post(f'{top}/leader', 'b', ttl='10m'), 201)
    tab = look(f'{top}?at={then}')
    button(tab, 'Restore…')
    tab.wait(shows('1 znode with a ttl stays') + ' && ' + shows(f'curlew undo --leases --to {then} {top}'))
    click(tab, 'dialog .end')
    wait_until(lambda: api.data(f'{top}/config') == b'good')
    assert api.data(f'{top}/leader') == b'b'


def test_a_restore_that_is_too_large_names_the_command(alone):
    node = alone('--max-transaction-nodes', 10)
    api = Client(node.port)
    then = api.put('/a b').zxid
    for number in range(11):
        api.put(f'/a b/{number}')
    tab = node.look(f'/a%20b?at={then}')
    button(tab, 'Restore…')
    tab.wait(shows('Nothing was changed') + ' && ' + shows(f"curlew undo --to {then} '/a b'"))


@pytest.mark.parametrize('opened', ['before the question', 'during the question'])
def test_undo_does_not_publish_a_private_value(alone, opened):
    node = alone()
    api = Client(node.port)
    expect(api.multi({'op': 'create', 'path': '/pw', 'data': 'secret', 'acl': PRIVATE}), 200)
    api.put('/pw', 'harmless')
    if 'before' in opened:
        set_list(api, '/pw', ['world:anyone:cdrwa'])
    tab = undo_version_1(node, '/pw')
    if 'during' in opened:
        tab.wait(has('dialog .end'))
        set_list(api, '/pw', ['world:anyone:cdrwa'])
        click(tab, 'dialog .end')
    tab.wait(shows('get their earlier access list back: /pw'))
    click(tab, 'dialog[open] .end')
    wait_until(lambda: api.data('/pw') == b'secret')
    assert api.request('GET', '/v1/acl/pw').json['acl'] == PRIVATE


def test_undo_does_not_write_into_the_lease_of_another_client(api, top, look):
    """The home page lists such a change only if its history does not know the ttl, so the test calls `undo` itself."""
    path = f'{top}/leader'
    expect(api.post(path, 'a', ttl='10m'), 201)
    item = json.dumps({'path': path, 'zxid': api.put(path, 'a, renewed').zxid, 'event': 'changed'})
    api.delete(path)
    expect(api.post(path, 'b', ttl='10m'), 201)
    tab = look(top)
    tab.wait(shows('leader'))
    tab.run(f'void import("./undo.js").then(({{undo}}) => undo({item}))')
    tab.wait(shows('Nothing to undo'))
    assert api.data(path) == b'b'
