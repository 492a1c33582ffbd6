# SPDX-License-Identifier: Apache-2.0
"""./dev does what the documents say: "A cluster" of CONTRIBUTING.md runs with a copy of ./dev, on its own address. This
file also tests examples.py."""
import re
import stat

import pytest

from harness.examples import Shell, examples, execute, matches, page, section
from harness.loopback import loopback_address
from harness.needs import need
from harness.node import FAULTS, SOURCE, binary, environment

ADDRESS = '127.0.0.1'
CLUSTER = 'A cluster'
BUILD = '    build_release\n    cluster_stop\n'  # lines of cluster_start in ./dev


@pytest.fixture
def shell(tmp_path):
    need('curl')
    made = Shell(tmp_path, environment(EDITOR='sed -i s/dark/light/'))
    yield made
    made.close()


def copy_dev(directory, address):
    """Copies ./dev, and changes it to use another address and the daemon under test."""
    text = (SOURCE / 'dev').read_text(encoding='utf-8')
    assert BUILD in text, './dev cluster builds in another way'
    copy = directory / 'dev'
    copy.write_text(text.replace(BUILD, '    cluster_stop\n').replace(ADDRESS, address), encoding='utf-8')
    copy.chmod(copy.stat().st_mode | stat.S_IXUSR)
    (directory / 'build').mkdir()
    (directory / 'build' / 'curlewd').symlink_to(binary())


@pytest.mark.parametrize('listen, url', [('*:2181', '127.0.0.1:2181'), (':2181', '127.0.0.1:2181'), ('[::]:2181', '127.0.0.1:2181'),
                                         ('[::1]:80', '[::1]:80'), ('10.0.0.1:2181', '10.0.0.1:2181')])
def test_dev_run_prints_a_url_that_can_be_pasted(shell, listen, url):
    tell = re.search(r'^tell_where\(\) \{.*?^\}', (SOURCE / 'dev').read_text(encoding='utf-8'), re.M | re.S)[0]
    for line in (f'level=info msg="listening" address={listen}', f'{{"level":"info","msg":"listening","address":"{listen}"}}'):
        assert f'Curlew answers at http://{url} until' in shell.run(f"{tell}\n(tell_where <<<'{line}')")


def test_dev_suggests_a_second_node_if_the_port_is_taken(start, shell):
    node = start()
    check = re.search(r'^require_ports\(\) \{.*?^\}', (SOURCE / 'dev').read_text(encoding='utf-8'), re.M | re.S)[0]
    told = shell.run(f'{check}\nnode_address={ADDRESS} cluster_dir=none\n(require_ports {node.port} 2>&1)')
    assert f'port {node.port} is taken by process {node.process.pid}' in told
    assert '--data-dir' in re.search(r"'\./dev run (--listen .*?)'", told)[1], 'the first node has the usual directory'


@pytest.mark.parametrize('entries, chosen', [('', ''), ('cluster', 'data/node'), ('demo node', 'data/node'), ('cluster identity', ''), ('demo journal', '')])
def test_dev_run_finds_a_directory_beside_the_cluster_and_the_demo(shell, entries, chosen):
    choose = re.search(r'^choose_data_dir\(\) \{.*?^\}', (SOURCE / 'dev').read_text(encoding='utf-8'), re.M | re.S)[0]
    assert shell.run(f'{choose}\nfor name in {entries}; do mkdir -p data/$name; done; choose_data_dir; printf %s "$CURLEW_DATA_DIR"') == chosen


def test_the_example_of_dev_cluster_works(shell, tmp_path):
    found = examples(section(page('CONTRIBUTING.md'), CLUSTER))
    assert any('kill -9' in command for command, _ in found)
    address = loopback_address()
    copy_dev(tmp_path, address)
    try:
        execute(shell, found, lambda command: command.replace(ADDRESS, address),
                lambda printed: printed.replace(address, ADDRESS))
    finally:
        shell.run('./dev cluster stop')
    logs = sorted(tmp_path.glob('data/cluster/*/log'))
    assert len(logs) == 3
    for log in logs:
        text = log.read_text(errors='replace')
        assert not FAULTS.search(text), text
    assert not list(tmp_path.glob('data/cluster/*/pid')), './dev cluster stop has left processes'


def test_the_comparison_notices_a_difference():
    assert matches(['{"zxid":...}'], '{"zxid":9}\n')
    assert matches(['a', '...', 'c'], 'a\nb\nb\nc\n')
    assert matches([], '')
    assert not matches(['{"zxid":...}'], '{"txid":9}\n')
    assert not matches(['a'], 'a\nb\n')
    assert not matches(['a'], '')


def test_blocks_are_found():
    assert examples('x\n```sh\na \\\n  b\nc\n```\n```\nout\n```\n```bash\nno\n```\n```sh\nd\n```\n\n```\nno\n```\n') == \
        [('a \\\n  b\nc', ['out']), ('d', None)]


def test_sections_are_found():
    assert section('# a\n## b\nx\n### c\ny\n## d\n', 'b') == 'x\n### c\ny\n'
    assert section('## d\nz\n', 'd') == 'z\n'


def test_a_false_example_is_noticed(shell):
    with pytest.raises(AssertionError, match='should print'):
        execute(shell, [('echo one', ['two'])])
    with pytest.raises(AssertionError, match='ends the shell'):
        execute(shell, [('exit 3', [])])
