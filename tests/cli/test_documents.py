# SPDX-License-Identifier: Apache-2.0
"""The man page of `curlew` contains what `curlew help SUBCOMMAND` prints. Its EXAMPLES section and the examples in
docs/command-line.md work. To regenerate the help texts in the man page, run this file as a program:
./dev python tests/cli/test_documents.py"""
import functools
import os
import re
import subprocess

import pytest

from harness.command import command, root_token
from harness.examples import Shell, examples, execute
from harness.node import SOURCE, binary, environment

MAN_PAGE = SOURCE / 'cli/curlew.1'
GUIDE = SOURCE / 'docs/command-line.md'
WRITTEN = r'(?ms)^(\.SH %s\n\.\\" [^\n]*\n)(.*?)(?=^\.\\" End)'
OPTION = re.compile(r'^  (?:-(\w), |    )--(\S+)(?: ([A-Z]+))? +(.*)$', re.M)
EXAMPLES = re.compile(r'^\.SH EXAMPLES\n.*?\.nf\n(.*?)^\.fi', re.M | re.S)
DEFAULT = '127.0.0.1:2181'


@functools.cache
def printed(*words):
    return subprocess.run([command(), *words], capture_output=True, text=True, check=True, env=environment()).stdout


def words():
    return re.findall(r'^  ([\w-]+) ', printed('help'), re.M)


def roff(text):
    return text.replace('\\', '\\e').replace('-', '\\-')


def options(word):
    """Returns (name, roff text) for each option of the subcommand `word`."""
    return [(name, f'.TP\n\\fB{roff(f"-{letter}, " if letter else "")}\\-\\-{roff(name)}\\fR{f" {value}" if value else ""}\n{roff(help)}\n')
            for letter, name, value, help in OPTION.findall(printed('help', word))]


def common():
    """Returns the options that all subcommands share."""
    each = [options(word) for word in words()]
    return [option for option in each[0] if all(option in others for others in each)]


def paragraph(text):
    """Converts a paragraph of help to roff. Text in backticks becomes bold, and an indented line becomes an example."""
    text = re.sub(r'`(.*?)`', r'\\fB\1\\fR', roff(text))
    return '.PP\n' + re.sub(r'(?m)^    (.*)', lambda found: '.IP\n' + found[1].replace("'", '\\(aq'), text) + '\n'


def entry(word):
    head, *details, _ = printed('help', word).split('\n\n')
    usage, about = head.split('\n')
    operands = usage.split('[OPTION]... ')[1].strip()
    own = ''.join(text for name, text in options(word) if (name, text) not in common())
    return f'.SS {roff(word)} {roff(operands)}\n'.replace(' \n', '\n') + f'{roff(about)}\n' + ''.join(map(paragraph, details)) + own


def parts():
    return {'SUBCOMMANDS': ''.join(entry(word) for word in words()),
            'GENERAL OPTIONS': ''.join(text for _, text in common())}


def test_the_man_page_is_what_help_prints():
    text = MAN_PAGE.read_text(encoding='utf-8')
    for heading, wanted in parts().items():
        found = re.search(WRITTEN % heading, text)
        assert found[2] == wanted, 'regenerate it: ./dev python tests/cli/test_documents.py'


def shell_with_the_command(tmp_path):
    (tmp_path / 'bin').mkdir()
    (tmp_path / 'bin' / 'curlew').symlink_to(command())
    (tmp_path / 'bin' / 'curlewd').symlink_to(binary())
    return Shell(tmp_path, environment(PATH=f'{tmp_path}/bin:{os.environ["PATH"]}', HOME=str(tmp_path), EDITOR='sed -i s/dark/light/'))


@pytest.mark.deep
def test_the_examples_of_the_man_page_work(start, tmp_path):
    lines = EXAMPLES.search(MAN_PAGE.read_text(encoding='utf-8'))[1].replace('\\-', '-').splitlines()
    assert len(lines) > 5
    shell = shell_with_the_command(tmp_path)
    try:
        shell.run(f'export CURLEW_URL=127.0.0.1:{start().port}')
        execute(shell, [(line, None) for line in lines])
    finally:
        shell.close()


@pytest.mark.deep
def test_the_examples_of_the_guide_work(start, tmp_path):
    found = examples(GUIDE.read_text(encoding='utf-8'))
    assert len(found) > 3
    shell = shell_with_the_command(tmp_path)
    node = start()
    address = f'127.0.0.1:{node.port}'
    (tmp_path / 'root.token').write_text(root_token(node), encoding='utf-8')
    try:
        shell.run(f'export CURLEW_URL={address}')
        execute(shell, found, lambda text: text.replace(DEFAULT, address), lambda text: text.replace(address, DEFAULT))
    finally:
        shell.close()


def rewrite():
    text = MAN_PAGE.read_text(encoding='utf-8')
    for heading, wanted in parts().items():
        text = re.sub(WRITTEN % heading, lambda found: found[1] + wanted, text)
    MAN_PAGE.write_text(text, encoding='utf-8')


if __name__ == '__main__':
    rewrite()
