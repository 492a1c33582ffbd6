# SPDX-License-Identifier: Apache-2.0
"""The console skips a byte order mark at the start of JSON, as a node does."""
import json

import pytest

MARK = '\ufeff'


@pytest.fixture
def call(look):
    """Returns a function that calls an export of a module in the page."""
    tab = look('cluster')
    tab.wait('document.querySelector("article")')
    return lambda module, name, *arguments: tab.run(f'import("./{module}.js").then((all) => all.{name}(...{json.dumps(arguments)}) ?? null)')


def test_only_one_mark_at_the_start_is_skipped(call):
    assert call('check', 'newMistake', '/a.json', '', MARK + '{"a": 1}') is None
    assert call('check', 'newMistake', '/a.json', '', MARK + '{\n"a": x}') == {
        'kind': 'JSON', 'why': 'a wrong number, or text without double quotes', 'at': 8, 'line': 2}
    for text in (MARK, MARK * 2 + '{}', f' {MARK}{{}}', '{}' + MARK):
        assert call('check', 'newMistake', '/a.json', '', text) and not call('text', 'isJson', text)


def test_json_in_one_line_keeps_its_mark(call):
    assert call('text', f'packerOf({json.dumps(MARK + "[1,2]")})', '[\n1,\n3\n]') == MARK + '[1,3]'
