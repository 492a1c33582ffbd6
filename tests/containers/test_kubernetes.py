# SPDX-License-Identifier: Apache-2.0
"""Tests docker/kubernetes/ as far as possible without Kubernetes. Every field must exist in its API. Containers that
are configured like the pods must create a cluster, grow, shrink and survive the loss of a volume."""
import re
import shutil

import pytest

from harness.client import Client, expect
from harness.examples import section
from harness.needs import needs
from harness.wait import wait_until
from .lib import engine
from .lib.kubelet import DEADLINE_S, ROOT_TOKEN, Pods, expand, objects

# ---- The fields of the Kubernetes API that the manifests use ----

LABELS = {str: str}
META = {'name': str}
SELECTOR = {'matchLabels': LABELS}
PROBE = {'httpGet': {'path': str, 'port': str}, 'periodSeconds': int, 'timeoutSeconds': int, 'failureThreshold': int}
CLAIM = {'accessModes': [str], 'resources': {'requests': {'storage': str}}}
CONTAINER = {
    'name': str, 'image': str, 'imagePullPolicy': str, 'command': [str], 'workingDir': str,
    'ports': [{'name': str, 'containerPort': int}],
    'env': [{'name': str, 'value': str, 'valueFrom': {'fieldRef': {'fieldPath': str}, 'secretKeyRef': {'name': str, 'key': str}}}],
    'livenessProbe': PROBE, 'readinessProbe': PROBE, 'lifecycle': {'preStop': {'exec': {'command': [str]}}},
    'resources': {'requests': {'cpu': str, 'memory': str}},
    'securityContext': {'allowPrivilegeEscalation': bool, 'readOnlyRootFilesystem': bool, 'capabilities': {'drop': [str]}},
    'volumeMounts': [{'name': str, 'mountPath': str}]}
POD = {
    'automountServiceAccountToken': bool, 'enableServiceLinks': bool, 'restartPolicy': str,
    'securityContext': {'runAsNonRoot': bool, 'runAsUser': int, 'runAsGroup': int, 'fsGroup': int,
                        'fsGroupChangePolicy': str, 'seccompProfile': {'type': str}},
    'topologySpreadConstraints': [{'maxSkew': int, 'topologyKey': str, 'whenUnsatisfiable': str, 'nodeTaintsPolicy': str,
                                   'labelSelector': SELECTOR}],
    'initContainers': [CONTAINER], 'containers': [CONTAINER],
    'volumes': [{'name': str, 'persistentVolumeClaim': {'claimName': str}, 'secret': {'secretName': str, 'defaultMode': int}}]}
SPECS = {
    ('v1', 'Service'): {'clusterIP': str, 'publishNotReadyAddresses': bool, 'selector': LABELS,
                        'ports': [{'name': str, 'port': int, 'targetPort': str}]},
    ('v1', 'PersistentVolumeClaim'): CLAIM,
    ('policy/v1', 'PodDisruptionBudget'): {'maxUnavailable': int, 'selector': SELECTOR},
    ('networking.k8s.io/v1', 'NetworkPolicy'): {
        'podSelector': SELECTOR, 'ingress': [{'ports': [{'port': str}], 'from': [{'podSelector': SELECTOR}]}]},
    ('apps/v1', 'StatefulSet'): {
        'replicas': int, 'serviceName': str, 'podManagementPolicy': str, 'minReadySeconds': int, 'selector': SELECTOR,
        'template': {'metadata': {'labels': LABELS}, 'spec': POD}, 'volumeClaimTemplates': [{'metadata': META, 'spec': CLAIM}]},
    ('batch/v1', 'CronJob'): {'schedule': str, 'concurrencyPolicy': str,
                              'jobTemplate': {'spec': {'backoffLimit': int, 'template': {'spec': POD}}}}}


def strange(value, wanted, place):
    """Returns a message for every field that the API does not have, or that has the wrong type."""
    if isinstance(wanted, type):
        return [] if type(value) is wanted else [f'{place} is {value!r}']
    if type(value) is not type(wanted):
        return [f'{place} is {value!r}']
    if isinstance(value, list):
        return [each for number, item in enumerate(value) for each in strange(item, wanted[0], f'{place}[{number}]')]
    return [each for name, item in value.items()
            for each in (strange(item, wanted.get(name, wanted.get(str)), f'{place}.{name}')
                         if name in wanted or str in wanted else [f'{place}.{name} is unknown'])]


@pytest.fixture(scope='module')
def found():
    return objects()


def test_every_field_exists_in_the_kubernetes_api(found):
    for (kind, name), each in found.items():
        whole = {'apiVersion': str, 'kind': str, 'metadata': META, 'spec': SPECS[each['apiVersion'], kind]}
        assert strange(each, whole, name) == []


def test_labels_and_port_names_match_between_objects(found):
    pods = found['StatefulSet', 'curlew']['spec']
    labels = pods['template']['metadata']['labels']
    nodes = found['Service', pods['serviceName']]['spec']
    assert (nodes['clusterIP'], nodes['publishNotReadyAddresses']) == ('None', True)
    selectors = [pods['selector']['matchLabels'], nodes['selector'], found['Service', 'curlew']['spec']['selector'],
                 found['PodDisruptionBudget', 'curlew']['spec']['selector']['matchLabels'],
                 found['NetworkPolicy', 'curlew']['spec']['podSelector']['matchLabels']]
    assert selectors == [labels] * len(selectors)
    container, = pods['template']['spec']['containers']
    ports = {each['name'] for each in container['ports']}
    assert {each['targetPort'] for kind, name in found if kind == 'Service' for each in found[kind, name]['spec']['ports']} == ports
    assert container['lifecycle']['preStop']['exec']['command'][0] == 'sleep'  # a terminating pod must not remove its member


def test_variables_are_expanded_as_in_a_pod():
    assert expand('$(A).b $$(A) $(date +%u)', {'A': 'a'}) == 'a.b $(A) $(date +%u)'


def test_documented_sed_command_sets_the_image_of_a_registry():
    shown = section((engine.SOURCE / 'docs/deployment.md').read_text(), 'Kubernetes')
    put_in = re.search(r'^(sed .*) \| kubectl apply', shown, re.M)[1]
    images = re.findall(r'image: (\S+)', engine.run('sh', '-c', f'cd {engine.SOURCE} && {put_in}'))
    assert sorted(images) == ['curlimages/curl', *['registry.example/curlew:stable'] * 2]


# ---- The pods as containers ----

@pytest.fixture(scope='module')
def pods(image, tmp_path_factory):
    directory = tmp_path_factory.mktemp('volumes')
    (directory / 'curlew-nodes').mkdir()
    (directory / 'curlew-nodes/secret').write_text('known to the nodes alone')
    (directory / 'curlew-root').mkdir()
    (directory / 'curlew-root/token').write_text(ROOT_TOKEN)
    made = Pods(image, directory)
    yield made
    try:
        made.check_logs()
    finally:
        made.close()


def members(pods):
    return expect(pods.client(0).request('GET', '/v1/cluster/members'), 200).json['members']


def await_voters(pods, count):
    wait_until(lambda: [each['role'] for each in members(pods)] == ['voter'] * count, DEADLINE_S, f'{members(pods)}')


def remove(pods, member):
    """Removes the member. Retries, because the request is refused until a new voter has caught up."""
    wait_until(lambda: pods.client(0).request('DELETE', member).status == 404, DEADLINE_S, f'{member} is removed')


@pytest.mark.long
def test_the_cluster_grows_and_shrinks_with_its_replicas(pods):
    pods.scale(1)
    wait_until(lambda: pods.passes(0, 'livenessProbe'), DEADLINE_S, 'the first pod is alive')
    assert not pods.passes(0, 'readinessProbe')
    pods.scale(pods.set['replicas'])
    pods.wait_ready()
    expect(pods.client(0).put('/kept', 'x'), 201)

    pods.scale(5)
    pods.wait_ready()
    await_voters(pods, 5)

    for each in members(pods):
        if re.match('curlew-[34]', each['peer']):
            remove(pods, f'/v1/cluster/members/n{each["id"]}')
    pods.scale(3)
    pods.wait_ready()
    assert [pods.client(ordinal).data('/kept') for ordinal in range(3)] == [b'x'] * 3


def test_client_without_a_token_is_refused(pods):
    pods.scale(pods.set['replicas'])
    pods.wait_ready()
    assert Client(2181, host=pods.host(0)).get('/').status == 401
    assert pods.client(0).get('/').status == 200


@pytest.mark.long
def test_a_pod_whose_claim_was_deleted_comes_back(pods):
    pods.scale(3)
    pods.wait_ready()
    pods.delete(1)
    shutil.rmtree(pods.claim(1))
    pods.scale(3)
    pods.wait_ready()
    await_voters(pods, 3)


@needs('curl')
def test_the_backup_is_fetched_checked_and_kept(pods, found, tmp_path):
    pods.scale(3)
    pods.wait_ready()
    job = found['CronJob', 'curlew-backup']['spec']['jobTemplate']['spec']['template']['spec']
    fetch, = job['initContainers']
    keep, = job['containers']
    place = keep['volumeMounts'][0]['mountPath']
    tmp_path.chmod(0o777)
    secret = fetch['env'][0]
    assert secret['valueFrom']['secretKeyRef'] == {'name': 'curlew-root', 'key': 'token'}
    command = [expand(part, {secret['name']: ROOT_TOKEN}).replace(place, str(tmp_path)) for part in fetch['command']]
    engine.run(*command, '--connect-to', f'::{pods.host(1)}:')
    command = [expand(part, {}) for part in keep['command']]
    printed = engine.docker('run', '--rm', '--user', str(job['securityContext']['runAsUser']), '-v', f'{tmp_path}:{place}',
                            '-w', keep['workingDir'], '--entrypoint', command[0], pods.image, *command[1:])
    assert printed.startswith('whole: ')
    assert re.fullmatch('curlew-[1-7]', ' '.join(each.name for each in tmp_path.iterdir()))
