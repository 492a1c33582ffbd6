# SPDX-License-Identifier: Apache-2.0
"""Replies have every member and header that they had in each release."""
import json

from harness.node import Daemon
from . import accepted
from .replies import ask, missing


def differences(old, new):
    """Yields a line for a changed status, and for each header or member that only the old reply has."""
    if old['status'] != new['status']:
        yield f'status was {old["status"]}, is {new["status"]}'
    yield from (f'header {name} is gone' for name in old['headers'] if name not in new['headers'])
    yield from (f'member {path} is gone' for path in missing(old['members'], new['members']))


def test_replies_keep_all_their_headers_and_members(release, tmp_path):
    node = Daemon(tmp_path / 'data', '--access', 'open').start()
    today = ask(node)
    node.stop()
    old = json.loads((release / 'replies.json').read_text(encoding='utf-8'))
    lines = [f'{request}: {line}' for request, reply in old.items() for line in differences(reply, today[request])]
    assert lines == list(accepted.read(release, 'reply'))


def test_each_kind_of_difference_is_reported():
    old = {'status': 200, 'headers': ['etag', 'x-zxid'], 'members': {'stat': {'version': {}}, 'path': {}}}
    new = {'status': 201, 'headers': ['x-zxid', 'x-new'], 'members': {'stat': {'revision': {}}, 'path': {}}}
    assert list(differences(old, new)) == ['status was 200, is 201', 'header etag is gone', 'member stat.version is gone']
    assert not list(differences(new, {**new, 'headers': ['x-new', 'x-newer', 'x-zxid'], 'members': {**new['members'], 'more': {}}}))
