# SPDX-License-Identifier: Apache-2.0
"""The pages and sections that released programs name are still in the manual. A section that has moved leaves a link
with its title."""
import re
import subprocess

import pytest

from harness import released
from harness.examples import PAGES, page
from harness.node import SOURCE

SHIPPED = ('base', 'paxos', 'storage', 'edge', 'api', 'zookeeper', 'server', 'admin', 'cli', 'console', 'clients', 'docker', 'openapi', 'configure.ac')
PAGE = r'(?P<page>docs/[\w/-]+\.md)'


def shipped_text(commit):
    """Returns the lines that name a page, with their neighbours. Leaves out the comments of C, and joins its strings."""
    released.require(commit)
    lines = subprocess.run(['git', '-C', SOURCE, 'grep', '-hI', '-C2', 'docs/', commit, '--', *SHIPPED], capture_output=True, text=True, check=True).stdout
    return re.sub(r'(?<!\\)"\s+"', '', re.sub(r'^ *//.*', '', lines, flags=re.M)).replace('\\"', '"').replace('\\-', '-')


def sections(text):
    forms = (rf'"(?P<title>[A-Z][\w ,]+)" in {PAGE}', rf'{PAGE}, (?P<title>[A-Z][\w ]+)')
    return {(found['page'], found['title']) for form in forms for found in re.finditer(form, text)}


@pytest.mark.parametrize('release', released.RELEASES, ids=lambda release: release.name)
def test_a_reader_finds_what_a_release_names(release):
    text = shipped_text(released.commit_of(release))
    assert set(re.findall(PAGE, text)) <= set(PAGES)
    named = sections(text)
    assert len(named) > 3
    assert {(name, title) for name, title in named if f'# {title}\n' not in page(name) and f'[{title}](' not in page(name)} == set()
