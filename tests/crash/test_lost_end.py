# SPDX-License-Identifier: Apache-2.0
"""A single node notices that its disk has put zeros in place of acknowledged writes."""
import subprocess

import pytest

from harness.client import Client, expect
from harness.node import Daemon, binary, environment


def lose_writes_from(directory, value):
    """Zeroes the journal from the block that has the value."""
    for file in (directory / 'journal').iterdir():
        content = file.read_bytes()
        if (at := content.find(value) // 4096 * 4096) >= 0:
            file.write_bytes(content[:at].ljust(len(content), b'\0'))


@pytest.mark.parametrize('ends, first_lost', [(['stop'], 9), (['stop'], 1), (['kill', 'kill'], 5)])
def test_it_refuses_to_start_and_a_restore_saves_the_rest(start, tmp_path, ends, first_lost):
    node = Daemon(tmp_path / 'node').start()
    api = Client(node.port)
    for number in range(10):
        expect(api.put(f'/{number}', f'value {number}'), 201)
    for end in ends:
        if not node.alive():
            node.start()
        getattr(node, end)()
    lose_writes_from(node.directory, b'value %d' % first_lost)
    for _ in range(2):
        refused = Daemon(node.directory).spawn()
        try:
            assert refused.wait_line('the journal has lost acknowledged writes|msg=listening').group() != 'msg=listening'
            assert refused.finish() == 78 and 'keep the directory' in refused.log()
        finally:
            refused.kill()
    restore = [binary(), 'restore', node.directory, '--data-dir', tmp_path / 'saved']
    assert subprocess.run(restore, env=environment()).returncode == 65
    subprocess.run([*restore, '--up-to-damage'], env=environment(), check=True)
    saved = Client(start(directory=tmp_path / 'saved').port)
    assert [number for number in range(10) if saved.stat(f'/{number}')] == list(range(first_lost))
