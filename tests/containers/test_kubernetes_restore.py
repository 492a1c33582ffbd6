# SPDX-License-Identifier: Apache-2.0
"""Tests what restore/run.sh does if Kubernetes is in its way. No node runs: the StatefulSet only has its replicas and
claims. test_kubernetes_manual.py has the restores that succeed."""
import pytest

from .lib.kubectl import Kubectl, remove_patience
from .lib.kubelet import Pods
from .lib.typist import Typist

SOURCES = ['/dev/null', '--nightly 1', '--from curlew-2 --lost 1,2']
FORCE = "If their machine is off for good, run 'kubectl delete pod NAME --force'"


@pytest.fixture
def kubectl(image, tmp_path):
    pods = Pods(image, tmp_path / 'volumes')
    for name in 'curlew-backup', 'data-curlew-0', 'data-curlew-1', 'data-curlew-2':
        pods.create_claim(name)
    made = Kubectl(pods, tmp_path / 'bin')
    made.replicas = 3
    yield made
    made.close()
    pods.close()


@pytest.fixture
def refused(kubectl, tmp_path):
    """A function that runs the script, which must fail and leave no Job. It returns the output."""
    typist = Typist('docs/kubernetes.md', 'bash', tmp_path)
    remove_patience(typist.checkout)

    def run(arguments):
        printed = typist.refused(f'docker/kubernetes/restore/run.sh {arguments}')
        assert typist.shell.status == 1 and not kubectl.pods.jobs, printed
        return printed
    yield run
    typist.close()


@pytest.mark.parametrize('source', SOURCES)
def test_nothing_stops_if_the_job_gets_no_pod(kubectl, refused, source):
    kubectl.quota = 0
    printed = refused(source)
    assert (kubectl.replicas, kubectl.variables) == (3, {})
    assert 'nothing has changed' in printed and 'exceeded quota' in printed and '--replicas=0' in printed
    assert 'delete the claim' not in printed and 'stay stopped' not in printed and 'pod/shop' not in printed


def test_a_repeated_restore_whose_job_gets_no_pod_blames_no_claim(kubectl, refused):
    kubectl.quota = kubectl.replicas = 0
    printed = refused(SOURCES[0])
    assert kubectl.replicas == 0
    assert 'exceeded quota' in printed and 'the pods stay stopped' in printed
    assert 'delete the claim' not in printed and '--replicas=0' not in printed


def test_terminating_pods_are_named_before_the_survivor_stops(kubectl, refused):
    kubectl.lost = {'curlew-0': True, 'curlew-1': True}
    assert f'curlew-0 curlew-1. {FORCE}' in refused(SOURCES[2])
    assert kubectl.replicas == 3


def test_pods_that_do_not_end_after_the_stop_are_named(kubectl, refused):
    kubectl.lost = {'curlew-0': False, 'curlew-1': False}  # Kubernetes has not evicted them yet
    printed = refused(SOURCES[2])
    assert f'curlew-0 curlew-1. {FORCE}' in printed and 'the pods stay stopped' in printed
