# SPDX-License-Identifier: Apache-2.0
"""Writes under `curlew lock` carry the lock's token, unless it is certain that they go to another cluster."""
import json
import subprocess

import pytest

from harness.cluster import Cluster
from harness.command import Curlew, root_token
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


def variables_of_a_lock(curlew, *words):
    printed = curlew(*words, '--', 'env').splitlines()
    return dict(line.split('=', 1) for line in printed if line.startswith(('CURLEW_LOCK', 'CURLEW_FENCE')))


@pytest.mark.parametrize('cluster', [[], ['@site']], ids=['same address', 'same name'])
def test_a_late_write_is_refused_after_a_restore(node, start, tmp_path, cluster):
    config = tmp_path / '.config/curlew/config'
    config.parent.mkdir(parents=True)
    config.write_text(f'[site]\nurl = {node.listen}\n')
    node.start()
    curlew = Curlew(node.listen, home=tmp_path)
    curlew('backup', tmp_path / 'backup')
    variables = variables_of_a_lock(curlew, *cluster, 'lock', '/job')
    node.terminate()
    node.directory = tmp_path / 'restored'
    subprocess.run([binary(), 'restore', tmp_path / 'backup', '--data-dir', node.directory], capture_output=True, check=True)
    if cluster:
        config.write_text(f'[site]\nurl = 127.0.0.1:{start(directory=node.directory).port}\n')
    else:
        node.start()
    curlew.environ.update(variables)
    assert curlew.run(*cluster, 'put', '/result', 'late').returncode == 2
    assert curlew.run(*cluster, 'get', '/result').returncode == 1


def test_a_token_without_the_name_of_its_lock_is_sent(curlew, top):
    curlew.environ['CURLEW_FENCE'] = variables_of_a_lock(curlew, 'lock', f'{top}/lock')['CURLEW_FENCE']
    assert curlew.run('put', f'{top}/value', 'late').returncode == 2


def test_the_address_of_a_lock_has_no_password(daemon, top, tmp_path):
    (tmp_path / 'token').write_text(root_token(daemon))
    curlew = Curlew(f'http://name:password@127.0.0.1:{daemon.port}', home=tmp_path)
    curlew.environ['CURLEW_TOKEN_FILE'] = str(tmp_path / 'token')
    assert variables_of_a_lock(curlew, 'lock', top)['CURLEW_LOCK_URL'] == f'127.0.0.1:{daemon.port}'
