# SPDX-License-Identifier: Apache-2.0
"""Export and import between earlier releases and today's programs."""
import pytest

from harness import released
from harness.client import Client
from harness.command import Curlew
from harness.node import Daemon
from harness.trees import plant, read, write_files
from . import mixed

TREE = {'': b'top', '/a': b'\xff', '/a/.value': b'1', '/a/50%25': b'2', '/a/x%2Fy': b'3', '/a/ü': b'', '/.acl': b'4', '/z~': b'5'}


@pytest.fixture
def node(tmp_path):
    made = Daemon(tmp_path / 'data').start()
    yield made
    made.stop()


def command(node, home, program=None):
    return Curlew(f'127.0.0.1:{node.port}', home=home, program=program)


def test_exports_of_each_release_are_imported_whole(release, node, tmp_path):
    old, new, api = command(node, tmp_path, released.programs(release) / 'curlew'), command(node, tmp_path), Client(node.port)
    plant(api, '/from', TREE)
    old('export', '/from', tmp_path / 'out')
    new('import', '--all', tmp_path / 'out', '/files')
    plant(api, '/lines', {'/surplus': b''})
    new('import', '--delete', '-', '/lines', stdin=old('export', '/from', '-').encode())
    old('import', '-', '/back', stdin=new('export', '/from', '-').encode())
    assert [read(api, top) for top in ('/files', '/lines', '/back')] == [TREE] * 3


def test_a_node_of_the_first_release_is_read_but_nothing_is_replaced_there(tmp_path, monkeypatch):
    with monkeypatch.context() as patch:
        patch.setenv('CURLEWD', str(mixed.old()))
        node = Daemon(tmp_path / 'data').start()
    try:
        new, api = command(node, tmp_path), Client(node.port, check=False)
        plant(api, '/from', TREE)
        new('export', '/from', tmp_path / 'out')
        # Change only an ASCII name: with json-c 0.18, the old node refuses other text in JSON.
        ended = new.run('import', write_files(tmp_path / 'out', {'a/.value': b'new'}), '/from')
        assert ended.returncode == 69 and 'upgrade the nodes first' in ended.stderr and read(api, '/from') == TREE
        ended = new.run('undo', '/from')
        assert ended.returncode == 69 and 'upgrade the nodes first' in ended.stderr and read(api, '/from') == TREE
        new('api', 'PUT', '/v1/history/from')
        assert new.run('log', '/from').stderr == 'curlew: the history does not go back further\n'
    finally:
        node.stop()
