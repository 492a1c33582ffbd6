# SPDX-License-Identifier: Apache-2.0
"""The `sh` examples of the manual print the output that it shows (see examples.py). Each page gets a new node on its
own address."""
import pathlib

import pytest

from harness.client import Client, expect
from harness.examples import PAGES, Shell, examples, execute, page
from harness.loopback import loopback_address
from harness.node import FAULTS, Daemon, binary, environment

ADDRESS = '127.0.0.1'
PROGRAMS = pathlib.Path(binary()).parent
HERE = ['README.md', 'docs/tutorial.md', 'docs/recipes.md', 'docs/api.md', 'docs/api-errors.md', 'docs/api-locks.md', 'docs/api-watches.md',
        'docs/tls.md', 'docs/upgrades-and-backups.md', 'docs/writing-a-client.md']
ELSEWHERE = {'docs/command-line.md': 'tests/cli/test_documents.py', 'docs/security.md': 'tests/rest/test_security.py',
             'docs/from-zookeeper.md': 'tests/zookeeper/test_zk_guide.py', 'docs/install.md': 'tests/containers/test_documents.py',
             'docs/compose.md': 'tests/containers/test_compose_manual.py', 'docs/clients.md': 'tests/clients/test_js.py',
             'examples/README.md': 'tests/containers/test_dashboard.py', 'docs/secured-zookeeper.md': 'tests/zookeeper/test_zk_take_over_logins.py',
             'docs/configuration.md': 'tests/cli/test_configuration_guide.py', 'docs/jwt.md': 'tests/cli/test_jwt_guide.py',
             'docs/frameworks.md': 'tests/browsers/test_frameworks.py', 'docs/go.md': 'tests/clients/test_go.py',
             'CONTRIBUTING.md': 'tests/rest/test_readme.py'}
# These pages show requests that people copy into scripts. The others also show failures, or start servers.
FOR_SCRIPTS = ['docs/api.md', 'docs/api-errors.md', 'docs/api-locks.md', 'docs/api-watches.md', 'docs/writing-a-client.md']
SLOW = ['docs/recipes.md', 'docs/tutorial.md', 'docs/writing-a-client.md']
RUNS = [pytest.param(name, shell, marks=[pytest.mark.deep] * (name in SLOW))
        for name in HERE for shell in (('bash -eo pipefail', 'dash') if name in FOR_SCRIPTS else ('bash',))]
FROM_THE_FIRST_RELEASE = 'docs/changes/0.2.0.md'
README_END = '\n### In containers\n'  # tests/containers tests the rest


@pytest.mark.parametrize('name, program', RUNS)
def test_the_examples_work(tmp_path, name, program):
    found = examples(page(name).partition(README_END)[0])
    assert found
    address = loopback_address()
    (tmp_path / 'build').symlink_to(PROGRAMS)
    node = Daemon(tmp_path / 'node', host=address, listen=f'{address}:2181').start()
    environ = environment(CURLEW_URL=f'{address}:2181', HOME=str(tmp_path), EDITOR='sed -i s/dark/light/')
    shell = Shell(tmp_path, {**environ, 'PATH': f'{PROGRAMS}:{environ["PATH"]}'}, program.split())
    try:
        execute(shell, found, lambda text: text.replace(ADDRESS, address), lambda text: text.replace(address, ADDRESS))
    finally:
        shell.close()
        node.stop()
    for log in tmp_path.glob('*.log'):
        assert not FAULTS.search(log.read_text(errors='replace')), log.read_text(errors='replace')


def test_the_changelog_moves_znodes_by_their_stream(start, tmp_path):
    old, new = start(), start()
    expect(Client(old.port).put('/app/colour', 'blue', parents=''), 201)
    environ = environment(CURLEW_URL=f'{ADDRESS}:{new.port}', HOME=str(tmp_path))
    shell = Shell(tmp_path, {**environ, 'PATH': f'{PROGRAMS}:{environ["PATH"]}'})
    try:
        execute(shell, examples(page(FROM_THE_FIRST_RELEASE)), lambda text: text.replace(':2181', f':{old.port}'))
    finally:
        shell.close()
    assert Client(new.port).data('/app/colour') == b'blue'


def test_every_page_with_examples_has_a_test():
    assert {name for name in PAGES if examples(page(name))} == {*HERE, *ELSEWHERE, FROM_THE_FIRST_RELEASE}
    for name, test in ELSEWHERE.items():
        assert name.removeprefix('docs/') in page(test)
