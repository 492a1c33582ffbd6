# SPDX-License-Identifier: Apache-2.0
"""The Go client apart from faults: its own tests and examples, its module, and the programs of docs/go.md."""
import contextlib
import json
import os
import re
import shutil

import pytest

from harness.client import Client
from harness.examples import Shell, examples, execute, page, section
from harness.go import MODULE
from harness.needs import needs
from harness.node import SOURCE, binary, environment
from harness.pace import patience
from harness.wait import wait_until

pytestmark = needs('go client')
GUIDE = page('docs/go.md')
PATH = re.match(r'module (\S+)', (MODULE / 'go.mod').read_text())[1]


@pytest.fixture
def shell(tmp_path):
    """A shell in an empty module. Go can download nothing."""
    (tmp_path / 'app').mkdir()
    variables = environment(CHECKOUT=str(SOURCE), GOPROXY='off', GOFLAGS='-buildvcs=false', no_proxy='127.0.0.1',
                            PATH=f'{os.path.dirname(binary())}:{os.environ["PATH"]}')
    with contextlib.closing(Shell(tmp_path / 'app', variables, deadline_s=patience(240))) as made:
        execute(made, [('go mod init app', None)])
        yield made


def output(shell, command):
    printed = shell.run(command)
    assert shell.status == 0, printed + shell.stderr()
    return printed


def test_the_tests_and_examples_of_the_package_pass(shell, start):
    printed = output(shell, f'CURLEW_TEST_URL=127.0.0.1:{start().port} go -C {MODULE} test -race -count=1 -v ./...')
    assert '--- PASS: Example ' in printed and '--- SKIP' not in printed


def test_the_module_needs_no_other_and_has_the_licence(shell):
    assert output(shell, f'go -C {MODULE} list -m all').split() == [PATH]
    assert (MODULE / 'LICENSE').read_bytes() == (SOURCE / 'LICENSE').read_bytes()


@pytest.mark.deep
def test_the_guide_works(shell, start):
    address = f'127.0.0.1:{start().port}'
    execute(shell, examples(GUIDE), lambda text: text.replace('127.0.0.1:2181', address))
    output(shell, 'go vet ./... && test -z "$(gofmt -l .)"')


@pytest.mark.deep
def test_another_module_gets_it_by_its_tag_and_holds_an_election(shell, start, tmp_path):
    """Git takes the repository's address for that of a local one, which has only the module."""
    shutil.copytree(MODULE, (repository := tmp_path / 'curlew') / 'clients/go')
    tag = re.search(r'git tag (clients/go/\w+)', page('docs/releasing.md'))[1].replace('VERSION', '0.9.9')
    output(shell, f'(cd {repository} && git init -q && git add . && git -c user.name=a -c user.email=a@example.org commit -qm a && git tag {tag})')
    output(shell, f'export GIT_CONFIG_COUNT=1 GIT_CONFIG_KEY_0=url.file://{repository}.insteadOf GIT_ALLOW_PROTOCOL=file '
                  f'GIT_CONFIG_VALUE_0=https://{PATH.removesuffix("/clients/go")} GOPROXY=direct GOSUMDB=off GOMODCACHE={tmp_path}/modules')
    output(shell, f'go get -modcacherw {PATH}@v0.9.9')
    (command, _), = examples(section(GUIDE, 'Hold an election'))
    assert re.search(r'^func main.*?^}', command, re.M | re.S)[0].count('\n') < 25
    output(shell, command.partition('export')[0])
    node = start()
    with contextlib.closing(Client(node.port)) as api:
        def queue():
            found = json.loads(api.request('GET', '/v1/locks/app/leader').body)
            return [[entry['token'] for entry in found[name]] for name in ('held', 'waiting')]

        try:
            first = output(shell, f'export CURLEW_URL=127.0.0.1:{node.port}; ./election & echo $!').strip()
            wait_until(lambda: api.data('/app/result'), what='the first leader')
            output(shell, './election &')
            waiting = wait_until(lambda: queue()[1], what='the second candidate')
            output(shell, f'kill {first} && wait {first}')
            wait_until(lambda: queue() == [waiting, []], what='the second leader')
        finally:
            shell.run('kill $(jobs -p); wait')
        assert queue() == [[], []]
