# SPDX-License-Identifier: Apache-2.0
"""Writes under `curlew lock` carry the lock's token only if the id of the cluster matches, so that id must be right."""
import json
import subprocess

import pytest

from harness.cluster import Cluster
from harness.command import Curlew
from harness.node import binary
from harness.pace import patience
from harness.wait import wait_until
from .trouble import node_fixture  # noqa: F401


def cluster_id(curlew):
    return json.loads(curlew('api', '/v1/cluster'))['cluster_id']


@pytest.fixture(scope='module')
def empty(module_path):
    """The address of a node that has an empty data directory and waits for its peers."""
    node = Cluster(3, module_path / 'empty').spawn(1)
    wait_until(lambda: Curlew(node.listen, home=module_path).run('api', '/v1/cluster').returncode == 0)
    yield node.listen
    node.stop()


def test_a_lock_does_not_take_its_name_from_an_empty_node(curlew, empty, top, tmp_path):
    both = Curlew(empty, curlew.environ['CURLEW_URL'], home=tmp_path)
    assert both('lock', top, '--', 'sh', '-c', 'echo $CURLEW_LOCK') == f'{cluster_id(curlew)}{top}\n'


def test_a_late_write_is_refused_although_the_first_node_is_empty(curlew, empty, top, tmp_path):
    lock, fence = curlew('lock', f'{top}/lock', '--', 'sh', '-c', 'echo $CURLEW_LOCK $CURLEW_FENCE').split()
    both = Curlew(empty, curlew.environ['CURLEW_URL'], home=tmp_path)
    both.environ.update(CURLEW_LOCK=lock, CURLEW_FENCE=fence)
    assert both.run('put', f'{top}/value', 'late').returncode == 2
    assert curlew.run('get', f'{top}/value').returncode == 1


def test_a_lock_that_waits_through_a_restore_has_the_new_name(node, tmp_path):
    node.start()
    curlew = Curlew(node.listen, home=tmp_path)
    curlew('backup', tmp_path / 'backup')
    curlew('lock', '--keep', '1h', '/job', '--', 'true')
    waiting = curlew.start('lock', '/job', '--', 'sh', '-c', 'echo $CURLEW_LOCK')
    wait_until(lambda: 'waits' in curlew('who', '/job'))
    node.terminate()
    node.directory = tmp_path / 'restored'
    subprocess.run([binary(), 'restore', tmp_path / 'backup', '--data-dir', node.directory], capture_output=True, check=True)
    node.start()
    assert waiting.communicate(timeout=patience(30))[0].decode() == f'{cluster_id(curlew)}/job\n'
