# SPDX-License-Identifier: Apache-2.0
"""Reads the accepted differences from a release, in its accepted.txt. A comment gives the reason for the lines below it:

    test ID      a released test that fails with today's programs
    offer TEXT   a part of a line that test_offer.py reports
    reply LINE   a line that test_replies.py reports
    same ID SUM  code of a released test file, and the checksum of today's code that checks the same; see old_tests.py

Only the newest release has lines `offer` and `reply`; see interface.py.

Each of the first three must occur, so that the list stays accurate. This file is also the pytest plugin that checks
this for the released tests. It imports no module of today's tests, because that would hide the released one."""
import pathlib

import pytest


def read(release, kind):
    """Returns the differences of one kind, as {difference: reason}."""
    path, found, reason = pathlib.Path(release, 'accepted.txt'), {'test': {}, 'offer': {}, 'reply': {}, 'same': {}}, ''
    for number, line in enumerate(path.read_text(encoding='utf-8').splitlines() if path.exists() else [], 1):
        word, _, rest = line.strip().partition(' ')
        if word in ('', '#'):
            reason = rest
        elif word in found and rest and reason:
            found[word][rest] = reason
        else:
            raise ValueError(f'{path}:{number}: expected "test ID", "offer TEXT", "reply LINE" or "same ID SUM", below a comment with the reason')
    return found[kind]


def pytest_addoption(parser):
    parser.addoption('--release', metavar='DIRECTORY', help='the directory with accepted.txt')


def pytest_collection_modifyitems(config, items):
    accepted = read(config.getoption('release'), 'test')
    for item in items:
        if item.nodeid in accepted:
            item.add_marker(pytest.mark.xfail(reason=accepted[item.nodeid], strict=True))


@pytest.hookimpl(optionalhook=True)
def pytest_xdist_node_collection_finished(node, ids):
    release = node.config.getoption('release')
    unknown = read(release, 'test').keys() - set(ids)
    if unknown:
        pytest.exit(f'{release}/accepted.txt names tests that have not changed, or do not exist: {", ".join(sorted(unknown))}', 4)
