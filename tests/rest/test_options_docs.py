# SPDX-License-Identifier: Apache-2.0
"""docs/options.md and the man page list the same options as `curlewd --help`. Run this file as a program to
regenerate both lists: ./dev python tests/rest/test_options_docs.py"""
import re
import subprocess

from harness.node import SOURCE, binary

PAGE = SOURCE / 'docs/options.md'
TABLE = re.compile(r'^## All options\n.*?\n(\| option .*?)(?=\n\n|\Z)', re.M | re.S)
MAN_PAGE = SOURCE / 'server/install/curlewd.8'
VARIABLES = re.compile(r'^\.SH ENVIRONMENT\n.*?\n\.nf\n(.*?)\n\.fi', re.M | re.S)
ROW = re.compile(r'^  --(\S+)(?: (\S+))?\s+(.*)$')
TAIL = re.compile(r'^(.*?)(?: \[([^][]+)\])?(?: \$(CURLEW_\w+))?$')
AGAIN = 'regenerate it: ./dev python tests/rest/test_options_docs.py'


def options():
    """Returns (name, placeholder, meaning, default, variable) for each option, in the order of --help."""
    text = subprocess.run([binary(), '--help'], capture_output=True, text=True, check=True).stdout
    text = text[text.index('\n  --') + 1:]
    found = []
    for row in re.sub(r'\n {10,}', ' ', text).splitlines():
        name, value, rest = ROW.match(row).groups()
        found.append((name, value, *TAIL.match(rest).groups()))
    return found


def markdown(text):
    """Formats option names and address patterns as Markdown code."""
    return re.sub(r'--[a-z-]+|\*:PORT|\S*HOST\S*', r'`\g<0>`', text)


def table():
    lines = ['| option | environment | default | meaning |', '|---|---|---|---|']
    for name, value, meaning, preset, variable in options():
        if variable:
            meaning, _, described = meaning.partition('; default: ')
            cells = f'`--{name} {value}`', f'`{variable}`', f'`{preset}`' if preset else markdown(described), markdown(meaning)
            lines.append('| ' + ' | '.join(cell.replace('|', '\\|') for cell in cells) + ' |')
    return '\n'.join(lines)


def variables():
    return '\n'.join(row[4] for row in options() if row[4])


def test_every_option_has_a_variable_and_a_meaning():
    found = options()
    assert len(found) > 25
    for name, value, meaning, _, variable in found:
        assert len(meaning) > 10
        assert variable == (None if value is None else 'CURLEW_' + name.upper().replace('-', '_'))


def test_the_table_of_options_matches_the_help():
    assert TABLE.search(PAGE.read_text(encoding='utf-8')).group(1).strip() == table(), AGAIN


def test_the_man_page_has_all_variables():
    assert VARIABLES.search(MAN_PAGE.read_text(encoding='utf-8')).group(1) == variables(), AGAIN


def rewrite(file, pattern, wanted):
    text = file.read_text(encoding='utf-8')
    begin, end = pattern.search(text).span(1)
    file.write_text(text[:begin] + wanted + text[end:].rstrip('\n') + '\n', encoding='utf-8')


if __name__ == '__main__':
    rewrite(PAGE, TABLE, table())
    rewrite(MAN_PAGE, VARIABLES, variables())
