# SPDX-License-Identifier: Apache-2.0
"""Export and import between the previous release and today's programs."""
import pytest

from harness import released
from harness.client import Client
from harness.command import Curlew
from harness.node import Daemon
from harness.trees import plant, read

TREE = {'': b'top', '/a': b'\xff', '/a/.value': b'1', '/a/50%25': b'2', '/a/x%2Fy': b'3', '/a/ü': b'', '/.acl': b'4', '/z~': b'5'}


@pytest.fixture
def node(tmp_path):
    made = Daemon(tmp_path / 'data').start()
    yield made
    made.stop()


def command(node, home, program=None):
    return Curlew(f'127.0.0.1:{node.port}', home=home, program=program)


def test_exports_of_the_previous_release_are_imported_whole(node, tmp_path):
    old, new, api = command(node, tmp_path, released.programs() / 'curlew'), command(node, tmp_path), Client(node.port)
    plant(api, '/from', TREE)
    old('export', '/from', tmp_path / 'out')
    new('import', '--all', tmp_path / 'out', '/files')
    plant(api, '/lines', {'/surplus': b''})
    new('import', '--delete', '--yes', '-', '/lines', stdin=old('export', '/from', '-').encode())
    old('import', '-', '/back', stdin=new('export', '/from', '-').encode())
    assert [read(api, top) for top in ('/files', '/lines', '/back')] == [TREE] * 3
