# SPDX-License-Identifier: Apache-2.0
"""Long values are truncated to the width of the terminal. In a pipe, a fixed limit applies."""
import contextlib
import termios

import pytest

from .terminal import Shell, at_terminal


@pytest.mark.parametrize('columns, name, value, shown', [
    (60, 'a', 'x' * 200, 'x' * 51 + '...'),
    (60, 'a', 'x' * 54, 'x' * 54),
    (60, 'a', 'x' * 54 + '\n', 'x' * 54),
    (60, 'a', 'x' * 53 + '\nmore', 'x' * 51 + '...'),
    (160, 'a', 'x' * 150, 'x' * 150),
    (60, 'ü', 'é' * 200, 'é' * 51 + '...'),
    (60, '名前', '値' * 200, '値' * 24 + '...'),
    (60, 'a', '値' * 200, '値' * 25 + '...'),
    (60, 'a', 'e\u0301' * 54, 'e\u0301' * 54),
    (60, 'n' * 70, 'value', '...'),
], ids=['long', 'exact', 'line-end', 'two-lines', 'wide-terminal', 'accents', 'wide-name', 'half-a-character', 'combining', 'no-room'])
def test_tree_cuts_values_at_the_edge_of_the_terminal(curlew, top, columns, name, value, shown):
    curlew('put', f'{top}/{name}', value)
    assert at_terminal(curlew.environ, 'tree', '-d', top, columns=columns) == (0, f'{top}\n  {name} = {shown}\n')


def test_tree_cuts_values_after_100_bytes_in_a_pipe(curlew, top):
    for name, value in {'a': 'x' * 100, 'b': 'x' * 101, 'c': '値' * 40, 'd': 'x' * 99 + '\ny'}.items():
        curlew('put', f'{top}/{name}', value)
    lines = [top, f'  a = {"x" * 100}', f'  b = {"x" * 100}...', f'  c = {"値" * 33}...', f'  d = {"x" * 99}...']
    assert curlew('tree', '-d', top).splitlines() == lines
    assert at_terminal(curlew.environ, 'tree', '-d', top)[1].splitlines() == lines, 'a terminal without a size'


def test_tables_align_wide_characters(curlew, top):
    for name in ('名前名前', 'abcdefgh'):
        curlew('put', f'{top}/{name}')
    rows = at_terminal(curlew.environ, 'ls', '-l', top)[1].splitlines()[1:]
    assert [row.split('0 bytes')[0] for row in rows] == ['abcdefgh  ', '名前名前  ']


def test_the_values_of_members_follow_a_terminal_that_is_resized(curlew):
    with contextlib.closing(Shell(curlew.environ)) as shell:
        shell.type('curlew watch --group /g\n')
        shell.expect('has no members yet')
        for columns, value, end in ((60, 'x' * 200, ' = ' + 'x' * 21 + '...'), (60, '10.0.0.7:8080', ' = 10.0.0.7:8080'),
                                    (250, 'x' * 180, ' = ' + 'x' * 180 + '   version 0, 180 bytes')):
            termios.tcsetwinsize(shell.terminal, (24, columns))
            curlew('api', 'POST', '/v1/groups/g?ttl=1m', value)
            shell.expect(f'{end}\n')
