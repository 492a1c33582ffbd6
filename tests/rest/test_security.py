# SPDX-License-Identifier: Apache-2.0
"""Executes the examples of docs/security.md (see examples.py) on their own closed node."""
from harness.examples import Shell, examples, execute
from harness.loopback import loopback_address
from harness.needs import needs
from harness.node import FAULTS, SOURCE, binary, environment

ADDRESS = '127.0.0.1'


@needs('curl', 'jq')
def test_the_usual_tasks_work(tmp_path):
    (tmp_path / 'curlewd').symlink_to(binary())
    environ = environment()
    shell = Shell(tmp_path, {**environ, 'PATH': f'{tmp_path}:{environ["PATH"]}'})
    address = loopback_address()
    try:
        execute(shell, examples((SOURCE / 'docs/security.md').read_text(encoding='utf-8')),
                lambda text: text.replace(ADDRESS, address), lambda text: text.replace(address, ADDRESS))
        tokens = shell.run('echo $root $web $board $build').split()
    finally:
        shell.close()
    log = (tmp_path / 'log').read_text(errors='replace')
    assert len(tokens) == 4 and not any(token in log for token in tokens)
    assert not FAULTS.search(log), log
