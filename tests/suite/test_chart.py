# SPDX-License-Identifier: Apache-2.0
"""Renders and lints the Helm chart, without a cluster. The long job `kubernetes` runs it."""
import json
import subprocess
import time

import pytest
import yaml

from harness import kubernetes_programs
from harness.examples import page
from harness.needs import needs
from harness.node import SOURCE

pytestmark = [needs('go client'), pytest.mark.xdist_group('chart')]

CHART = SOURCE / 'docker/chart'
EVERYTHING = {
    'replicas': 7, 'zones': 3, 'names': ['lb.example'], 'cpu': 2, 'storage': {'class': 'fast'}, 'env': {'CURLEW_CLUSTER_NAME': 'on'},
    'secrets': ['sasl'], 'serviceAccounts': {'shop/web': ['/shop=write', '/=read'], '123/a': ['/=none']}, 'clientNamespaces': ['shop', 'true'],
    'issuers': [{'issuer': 'https://issuer.example', 'audience': 'prod', 'rules': [{'user': 'ci', 'claims': {'id': 12345678}}]}],
    'prometheus': {'namespace': 'monitoring', 'labels': {'release': 'stack'}}, 'newCluster': '2027-01-10T13:00:00+01:00',
    'pod': {'tolerations': [{'operator': 'Exists'}], 'securityContext': {'runAsUser': None, 'runAsGroup': None, 'fsGroup': None}}}


def helm(*arguments, **values):
    return subprocess.run([kubernetes_programs.build('helm') / 'helm', *arguments, CHART, '-n', 'prod', '-f', '-'], capture_output=True, text=True,
                          input=json.dumps({'image': 'curlew:1', **values}), check=False)


def render(*arguments, **values):
    done = helm('template', *arguments, **values)
    assert done.returncode == 0, done.stderr
    return {(each['kind'], each['metadata']['name']): each for each in yaml.safe_load_all(done.stdout) if each}


def pods_in(objects):
    workloads = {name: each['spec'].get('jobTemplate', each)['spec'] for (_, name), each in objects.items() if each['kind'] in (
        'StatefulSet', 'Deployment', 'Job', 'CronJob')}
    return {name: spec['template']['spec'] for name, spec in workloads.items()}


def variables_of(pod):
    return {each['name']: each.get('value') for each in pod['containers'][0]['env']}


@pytest.fixture(scope='module')
def usual():
    return render()


@pytest.fixture(scope='module')
def everything():
    return render(**EVERYTHING)


@pytest.mark.parametrize('values', [{'tls': False}, EVERYTHING], ids=['without tls', 'everything'])
def test_the_linter_finds_nothing(values):
    done = helm('lint', '--strict', **values)
    assert done.returncode == 0, done.stdout + done.stderr


def test_an_upgrade_declares_the_same_objects_as_an_installation(everything):
    assert render('--is-upgrade', **EVERYTHING) == everything
    assert {each['metadata']['namespace'] for each in everything.values()} == {'prod'}


@pytest.mark.parametrize('values, message', [
    ({'image': 'registry.example:5000/curlew'}, '/image'), ({'replica': 5}, 'replica'),
    ({'replicas': 1}, '/replicas'), ({'replicas': 8}, '/replicas'), ({'tls': 'no'}, '/tls'),
    ({'memory': '512m'}, '/memory'), ({'newCluster': True}, '/newCluster'), ({'newCluster': '2027-13-01T00:00:00Z'}, 'month out of range'),
    ({'machines': 5}, 'above replicas'), ({'env': {'CURLEW_CREATE_CLUSTER': 'auto'}}, 'the chart sets CURLEW_CREATE_CLUSTER'),
    ({'env': {'NEW_CLUSTER': '1'}}, 'NEW_CLUSTER'), ({'serviceAccounts': {'web': ['/=read']}}, 'web'),
    ({'serviceAccounts': {'shop/web': ['/shop=all']}}, '/shop=all'), ({'pod': {'terminationGracePeriodSeconds': 1}}, 'terminationGrace')])
def test_a_wrong_value_is_refused(values, message):
    done = helm('template', **values)
    assert done.returncode != 0 and done.stdout == '' and message in done.stderr, done.stderr


@pytest.mark.parametrize('age_s, creates', [(None, 'never'), (-7200, 'never'), (60, 'auto'), (3700, 'never')])
def test_nodes_may_create_a_cluster_only_in_the_hour_after_the_time(usual, tmp_path, age_s, creates):
    (tmp_path / 'curlewd').symlink_to('/usr/bin/env')
    pod = pods_in(usual)['curlew']
    variables = {**usual['ConfigMap', 'curlew']['data'], 'CURLEW_CREATE_CLUSTER': variables_of(pod)['CURLEW_CREATE_CLUSTER']}
    if age_s:
        variables['NEW_CLUSTER'] = str(int(time.time()) - age_s)
    printed = subprocess.check_output(pod['containers'][0]['command'], env={**variables, 'PATH': f'{tmp_path}:/usr/bin:/bin'}, text=True)
    assert f'CURLEW_CREATE_CLUSTER={creates}\n' in printed


def test_the_time_of_a_new_cluster_restarts_no_pod(usual):
    asked = render(newCluster=EVERYTHING['newCluster'])
    assert [name for name in usual if asked[name] != usual[name]] == [('ConfigMap', 'curlew')]
    assert asked['ConfigMap', 'curlew']['data'] == {'NEW_CLUSTER': '1799582400'}


def test_only_the_nodes_get_the_cluster_key(usual):
    pods = pods_in(usual)
    assert variables_of(pods.pop('curlew'))['CURLEW_CLUSTER_KEY'] == '/run/curlew/key' and len(pods) == 3
    for pod in pods.values():
        assert [[item['key'] for item in each['secret']['items']] for each in pod['volumes'] if 'secret' in each] == [['token', 'authority']]


def test_a_node_has_the_time_to_stop(usual):
    pod = pods_in(usual)['curlew']
    assert (variables_of(pod)['CURLEW_KEEP_QUORUM_FOR'], variables_of(pod)['CURLEW_STOP_WITHIN']) == ('7d', '60s')
    assert pod['terminationGracePeriodSeconds'] >= 3 + 7 * 86400 + 60 + 15


def test_all_pods_get_the_value_pod(everything):
    for pod in pods_in(everything).values():
        assert pod['tolerations'] == [{'operator': 'Exists'}]
        assert pod['securityContext']['runAsNonRoot'] and not pod['securityContext'].get('runAsUser')


def test_clients_and_prometheus_may_connect_and_log_in(usual, everything):
    def admitted(objects):
        peers = objects['NetworkPolicy', 'curlew']['spec']['ingress'][0]['from']
        return sorted(each['namespaceSelector']['matchLabels']['kubernetes.io/metadata.name'] for each in peers[1:])

    assert (admitted(usual), admitted(everything)) == ([], ['123', 'monitoring', 'shop', 'true'])
    own, accounts = json.loads(everything['StatefulSet', 'curlew']['spec']['template']['metadata']['annotations']['curlew/issuers'])
    assert own == EVERYTHING['issuers'][0] and accounts['audience'] == 'curlew.prod.svc'
    assert accounts['rules'][1] == {'user': 'shop.web', 'claims': {'sub': 'system:serviceaccount:shop:web'}}
    assert everything['PrometheusRule', 'curlew']['spec'] == yaml.safe_load(page('docs/monitoring/alerts.yaml'))
