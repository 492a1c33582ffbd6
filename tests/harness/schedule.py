# SPDX-License-Identifier: Apache-2.0
"""The order of the tests in the queue, and the groups that one worker runs together (pytest --dist loadgroup)."""
import pathlib

import pytest


def suite_of(path: pathlib.Path) -> str:
    return path.parent.name


def shares_a_fixture(item: pytest.Function, scope: str) -> bool:
    return any(definitions[-1].scope == scope for definitions in item._fixtureinfo.name2fixturedefs.values())


def rank(item: pytest.Function) -> int:
    """Tests that wait come first, while the processors are still free for their deadlines. Suites that share a browser or
    an image follow, because one worker needs long for each."""
    return 0 if item.get_closest_marker('real_time') else 1 if shares_a_fixture(item, 'package') else 2


def arrange(items: list[pytest.Function]) -> None:
    """Sorts the tests, and keeps those together that share a node. Tests that wait go to any worker."""
    items.sort(key=rank)
    for item in items:
        if rank(item) > 0 and shares_a_fixture(item, 'module') and not item.get_closest_marker('xdist_group'):
            item.add_marker(pytest.mark.xdist_group(f'{suite_of(item.path)}.{item.path.stem}'))
