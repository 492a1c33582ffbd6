# SPDX-License-Identifier: Apache-2.0
"""The backups and restores of docs/kubernetes.md, in a real Kubernetes."""
import pytest

from .lib.typist import damage

pytestmark = pytest.mark.long

NIGHTLY = 'docker/restore-pods.sh --nightly'


def fencing_token(namespace):
    return int(namespace.curlew('lock /job -- printenv CURLEW_FENCE'))


def archives(namespace):
    return [namespace.output(f'kubectl exec curlew-{ordinal} -- find /data -path "*/checkpoint-archive/*/identity"').count('\n') for ordinal in range(3)]


def interrupted(commands, ordinal):
    """Returns the commands with a kubectl that fails when it is to empty the volume of this pod."""
    return f'''(kubectl() {{ [[ " $* " != *" curlew-{ordinal} "*" --empty " ]] && command kubectl "$@"; }}; export -f kubectl; {commands})'''


@pytest.fixture
def tainted(kubernetes):
    """Returns the value that lets pods run on the machines."""
    kubernetes.kubectl('taint', 'nodes', '--all', 'dedicated=curlew:NoSchedule')
    yield {'tolerations': [{'key': 'dedicated', 'operator': 'Exists'}]}
    kubernetes.kubectl('taint', 'nodes', '--all', 'dedicated-')


def test_lost_volumes_give_no_empty_cluster_and_no_backup_is_replaced(namespace):
    lose_all = 'helm uninstall curlew --wait && kubectl delete pvc -l app=curlew'
    namespace.install()
    before = fencing_token(namespace)
    day = namespace.back_up()
    first = namespace.output(f'{NIGHTLY} list').split()[-1]
    namespace.type(lose_all)

    namespace.type('''helm install curlew docker/chart -f ~/values.yaml --set newCluster="$(date -u -d '-61 minutes' +%FT%TZ)"''')
    for ordinal in range(3):
        namespace.wait(f'kubectl exec curlew-{ordinal} -- curlewd health', 'set newCluster in the Helm chart')
    namespace.type('helm upgrade curlew docker/chart -f ~/values.yaml --set newCluster="$(date -u +%FT%TZ)"; kubectl delete pod -l app=curlew')
    namespace.wait('kubectl exec curlew-0 -- curlew status', 'All is well')
    namespace.back_up()
    namespace.type(lose_all)

    namespace.type('helm install curlew docker/chart -f ~/values.yaml')
    assert first.startswith(f'{day}.')
    namespace.type(f'{NIGHTLY} {first}')
    namespace.serves('blue')
    assert fencing_token(namespace) > before


def test_a_backup_that_hangs_does_not_block_the_next(namespace):
    namespace.install(backup={'schedule': '* * * * *'})
    select = """kubectl patch cronjob curlew-backup -p '{"spec": {"jobTemplate": {"spec": {"template": {"spec": {"nodeSelector": %s}}}}}}'"""
    namespace.type(select % '{"no": "such"}')
    namespace.wait('kubectl get events --field-selector reason=FailedScheduling', r'pod/curlew-backup-\d')
    hung = namespace.get('cronjob curlew-backup')['status']['active'][0]['name']
    namespace.type(select % 'null')
    later = f'curlew-backup-{int(hung.rpartition("-")[2]) + 2}'
    namespace.wait(f'kubectl get job {later}', 'Complete')


def test_a_restore_on_tainted_machines_under_a_quota_while_the_chart_is_applied(namespace, tainted):
    namespace.type('kubectl create quota tight --hard requests.memory=3392Mi,limits.memory=3392Mi,requests.cpu=810m,pods=6')
    namespace.install(pod=tainted)
    namespace.follow('Make a backup')
    day = namespace.back_up()
    (from_file, _), (nightly, _), (delete_old_data, _) = namespace.blocks('Restore a backup')
    with namespace.applied_all_the_time():
        namespace.curlew('put /colour red')
        before = namespace.uids()
        damage(namespace.home / 'monday')
        assert 'no whole backup' in namespace.refused(from_file)
        damage(namespace.home / 'monday')
        assert '--nightly list' in namespace.refused(f'{NIGHTLY} {day}.12345678')
        assert namespace.uids() == before
        assert 'the old nodes start again' in namespace.refused(f'{from_file} --no-such-option')
        namespace.serves('red')
        assert archives(namespace) == [0, 0, 0]

        namespace.type(nightly.replace('1', day))
        namespace.serves('blue')
    assert archives(namespace) == [1, 1, 1]
    namespace.type(delete_old_data)
    assert archives(namespace) == [0, 0, 0]


def test_an_interrupted_restore_starts_no_node_and_can_be_repeated(namespace):
    namespace.install()
    namespace.follow('Make a backup')
    namespace.curlew('put /colour red')
    commands, _ = namespace.blocks('Restore a backup')[0]
    assert 'run this script again' in namespace.refused(interrupted(commands, 2))
    namespace.type('kubectl delete pod curlew-2')
    namespace.wait('kubectl logs curlew-2 -c restore', 'waits for a restore')
    assert not any('running' in pod['status']['containerStatuses'][0]['state'] for pod in namespace.pods().values())
    namespace.type(commands)
    namespace.serves('blue')


def test_the_last_machine_gives_a_new_cluster(namespace):
    """It comes last, because the machines that replace the lost ones have other names."""
    namespace.install(pod={'affinity': {'nodeAffinity': {'requiredDuringSchedulingIgnoredDuringExecution': {'nodeSelectorTerms': [
        {'matchExpressions': [{'key': 'kubernetes.io/hostname', 'operator': 'NotIn', 'values': ['machine1']}]}]}}}})  # other tests need it
    namespace.serves('blue')
    pods = namespace.pods()
    lost = [pods[name]['spec']['nodeName'] for name in ('curlew-0', 'curlew-1')]
    (commands, _), = namespace.blocks('Recover from a lost quorum')
    deletions, _, restore = commands.partition(' &&\n')
    for machine in lost:
        namespace.kubernetes.lose(machine)
    try:
        printed = namespace.refused(restore)
        assert 'does not answer' in printed and 'nothing has changed' in printed
    finally:
        for machine in lost:
            namespace.kubernetes.replace(machine)
    namespace.type(deletions)
    assert 'node 2 belonged to the cluster' in namespace.refused(restore.replace('1,2', '1'))
    assert 'run this script again' in namespace.refused(interrupted(restore, 1))
    namespace.type(restore)
    namespace.serves('blue')
