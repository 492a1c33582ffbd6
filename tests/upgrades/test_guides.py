# SPDX-License-Identifier: Apache-2.0
"""A cluster with the settings of a guide of the previous release is upgraded under load, with no other step."""
import concurrent.futures
import contextlib
import itertools
import threading

import pytest

from harness import released
from harness.cluster import Cluster
from harness.cluster_keys import Key, replace
from harness.command import Curlew
from harness.loopback import Loopback
from harness.wait import wait_until
from . import mixed

pytestmark = pytest.mark.deep


def settings(guide, directory, hosts):
    """Returns the options of the nodes, and the variables and the scheme of their clients."""
    if guide == 'compose':
        return ['--published', '127.0.0.1:2181'], {}, 'http'
    key = Key(directory, 'prod', *hosts)
    replace(directory / 'token', key.token)
    closed, variables = ['--access', 'closed', '--root-token-file', directory / 'token'], {'CURLEW_TOKEN_FILE': str(directory / 'token')}
    if guide == 'takeover':
        return [*closed, '--zookeeper-plain', 'all'], variables, 'http'
    return [*closed, '--cluster-key', key.file], {**variables, 'CURLEW_AUTHORITY': str(key.authority)}, 'https'


@pytest.mark.parametrize('guide', ['first cluster', 'compose', 'takeover'])
def test_no_write_fails_and_all_is_well_after_each_node(tmp_path, guide):
    old, over = released.programs(), threading.Event()
    with contextlib.closing(Cluster(3, tmp_path / 'cluster', network=Loopback(3))) as cluster:
        options, variables, scheme = settings(guide, tmp_path, [node.host for node in cluster])
        for node in cluster:
            node.program, node.options = old / 'curlewd', options
            node.spawn()
        theirs, ours = (Curlew(*(f'{scheme}://{node.listen}' for node in cluster), home=tmp_path, program=program) for program in (old / 'curlew', None))
        for curlew in theirs, ours:
            curlew.environ.update(variables)

        def write():
            for count in itertools.takewhile(lambda _: not over.is_set(), itertools.count(1)):
                theirs('put', '--wait', '1m', '/count', count)
            return count

        wait_until(lambda: theirs.run('status').returncode == 0, 60, 'a healthy cluster')
        with concurrent.futures.ThreadPoolExecutor() as pool, contextlib.ExitStack() as stack:
            writer = pool.submit(write)
            stack.callback(over.set)
            for node in cluster:
                mixed.restart(node, mixed.new())
                wait_until(lambda: ours.run('status').returncode == 0, 60, f'a healthy cluster after {node}')
        assert ours('get', '/count') == str(writer.result())
