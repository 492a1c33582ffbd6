# SPDX-License-Identifier: Apache-2.0
"""A cluster from the guide of 0.6.0 moves to the chart by the step in the changelog, while clients hold locks."""
import pytest

from harness.examples import examples, page, section
from harness.released import commit_of
from .lib import engine
from .lib.kubernetes import REGISTRY

pytestmark = pytest.mark.long


def follow_old_guide(namespace, *places):
    """Types the blocks with these titles and numbers, in the files and with the image of 0.6.0."""
    git = f'git -C {engine.SOURCE} --no-pager'
    commit = commit_of(engine.SOURCE / 'tests/upgrades/20-0.6.0')
    guide = namespace.output(f'{git} show {commit}:docs/kubernetes.md')
    namespace.type(f'{git} archive {commit} docker/kubernetes | tar x')
    for title, number in places:
        namespace.type(examples(section(guide, title), 'bash')[number][0].replace('curlew:stable', 'curlew:previous'))
    namespace.curlew('put /colour blue')


@pytest.mark.parametrize('tls, voters, places', [
    (True, 3, [('TLS', 0), ('Install', 1), ('TLS', 1)]),
    (False, 5, [('Install', 0), ('Install', 1), ('Add nodes', 0)])], ids=['tls', 'five without tls'])
def test_a_cluster_moves_without_an_outage(namespace, tls, voters, places):
    follow_old_guide(namespace, *places)
    assert 'does not use the chart yet' in namespace.refused('docker/restore-pods.sh --nightly 1')
    namespace.serves('blue', voters)
    namespace.set(image=f'{REGISTRY}/curlew:stable', tls=tls)
    with namespace.holding_locks(tls):
        namespace.type(*examples(section(page('CHANGELOG.md'), 'Kubernetes'), 'bash')[0])
        namespace.serves('blue', voters)
    assert {pod['spec']['containers'][0]['image'] for pod in namespace.pods().values()} == {f'{REGISTRY}/curlew:stable'}
    # Nothing of the old objects is left, and later changes meet no conflict.
    assert 'curlew-backup-token' not in namespace.output('kubectl get statefulset,cronjob -o yaml')
    namespace.upgrade(clientNamespaces=['shop'])
    namespace.back_up()
