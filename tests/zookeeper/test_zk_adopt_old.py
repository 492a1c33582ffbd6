# SPDX-License-Identifier: Apache-2.0
"""`curlewd adopt` on files written by old ZooKeeper releases. tools/record_zookeeper_files.py made them."""
import ast
import pathlib
import subprocess

import pytest

from .adopt_checks import Shown, adopt, assert_shows, snapshots

ARCHIVES = pathlib.Path(__file__).parent / 'old_files'


@pytest.fixture(params=['3.4.14', '3.5.10', '3.6.4'])
def unpacked(request, tmp_path):
    subprocess.run(['tar', '-xf', ARCHIVES / f'{request.param}.tar.xz', '-C', tmp_path], check=True)
    return tmp_path


def shown(directory):
    tree, sessions = ast.literal_eval((directory / 'shown').read_text())
    return {path: Shown(*fields) for path, fields in tree.items()}, sessions


def test_standalone_server_is_adopted_from_each_of_its_snapshots(unpacked):
    """The last round has only the empty snapshot of the first start, or no snapshot for 3.4."""
    data = unpacked / 'alone/1/data'
    for file in snapshots(data):
        assert_shows(unpacked / 'adopted', *shown(unpacked / 'alone'), data)
        if file.name != 'snapshot.0':
            file.unlink()
    assert_shows(unpacked / 'adopted', *shown(unpacked / 'alone'), data)


def test_ensemble_is_adopted_from_all_directories_or_from_each_one(unpacked):
    directories = sorted(unpacked.glob('three/*/data'))
    refused = adopt(directories[0], '--data-dir', unpacked / 'adopted')
    assert refused.status == 1 and '--stopped-last' in refused.text
    assert_shows(unpacked / 'adopted', *shown(unpacked / 'three'), *directories)
    for directory in directories:
        assert_shows(unpacked / 'adopted', *shown(unpacked / 'three'), directory, '--stopped-last')
