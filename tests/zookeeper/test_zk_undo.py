# SPDX-License-Identifier: Apache-2.0
"""A subtree that a ZooKeeper client deletes in many transactions is one change, and comes back whole."""
import pathlib
import subprocess

import pytest

from harness.client import expect
from harness.command import Curlew
from harness.needs import needs
from harness.pace import patience
from .test_zk_shell import PROGRAM


@pytest.fixture
def check(daemon, api, zk, top, tmp_path):
    def values():
        return {node['path']: node['data'] for node in expect(api.get(top, view='tree', detail='data'), 200).json['nodes']}

    def run(delete, undo_at):
        svc, curlew = f'{top}/svc', Curlew(f'127.0.0.1:{daemon.port}', home=tmp_path)
        for number in range(24):
            zk.create(f'{svc}/{number % 3}/{number}', b'%d' % number, makepath=True)
        was = values()
        delete(svc)
        item = expect(api.request('GET', f'/v1/history{top}?summary'), 200).json['changes'][0]
        assert (item['path'], item['batch']['deleted']) == (svc, 28) and item['batch']['first'] < item['zxid']
        assert [line.split('\t')[1] for line in curlew('log', svc).splitlines()] == ['-'] * 28 + ['+'] * 28
        assert len(curlew('undo', undo_at).splitlines()) == 28
        assert values() == was
    return run


@pytest.mark.parametrize('where', ['{}/svc', '{}', '/'])
def test_kazoo(check, zk, top, where):
    check(lambda path: zk.delete(path, recursive=True), where.format(top))


@pytest.mark.long
@needs('java', 'curator-recipes')
def test_curator(check, daemon, top):
    words = ['java', '-cp', '/usr/share/java/curator-recipes.jar', pathlib.Path(__file__).with_name('CuratorDelete.java'), f'127.0.0.1:{daemon.port}']
    check(lambda path: subprocess.run([*words, path], capture_output=True, timeout=patience(60), check=True), top)


@pytest.mark.long
@needs('zkCli.sh')
def test_the_shell_in_batches(check, daemon, top, tmp_path):
    check(lambda path: subprocess.run([PROGRAM, '-server', f'127.0.0.1:{daemon.port}', 'deleteall', path, '-b', '5'], capture_output=True,
                                      env={'PATH': '/usr/bin:/bin', 'ZOO_LOG_DIR': str(tmp_path)}, timeout=patience(60), check=True), top)
