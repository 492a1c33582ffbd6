# SPDX-License-Identifier: Apache-2.0
"""Types docs/kubernetes.md into a real Kubernetes, while clients hold locks. test_kubernetes_restore.py has the backups."""
import json
import pathlib

import pytest
import yaml

from harness.examples import examples, page, section
from .lib import engine
from .lib.kubernetes import REGISTRY, ZONES
from .lib.namespace import STAYS, UPGRADE

pytestmark = pytest.mark.long

OPERATOR = 'github.com/prometheus-operator/prometheus-operator@v0.96.0'


def values_in(namespace, title):
    (text, _), = examples(section(namespace.text, title), 'yaml')
    return yaml.safe_load(text)


def machine_of(pod):
    return pod['spec']['nodeName']


def test_the_cluster_grows_and_shrinks_in_one_step(namespace):
    namespace.install()
    with namespace.holding_locks():
        namespace.upgrade(replicas=7)
        namespace.serves('blue', 7)
        namespace.upgrade(replicas=3)
        namespace.serves('blue')
        assert 'data-curlew-3 has no pod' in namespace.refused('docker/restore-pods.sh --from curlew-0')
        namespace.type('helm upgrade curlew docker/chart -f ~/values.yaml --set replicas=7')  # with the volumes of removed nodes
        for ordinal in 3, 6:
            namespace.wait(f'kubectl logs curlew-{ordinal}', 'was removed from the cluster')
        namespace.wait('kubectl logs deployment/curlew-sync', 'delete the claim data-curlew-6')
        namespace.upgrade()
        namespace.type(*namespace.blocks(UPGRADE)[1])
        namespace.upgrade(replicas=5)
        namespace.serves('blue', 5)
        namespace.upgrade(replicas=3, image=f'{REGISTRY}/curlew:next')  # the StatefulSet ends three of five pods together
        namespace.serves('blue')
        namespace.follow('Replace a volume')
        namespace.serves('blue')


def test_no_pod_ends_while_a_drained_one_is_missing(namespace):
    namespace.install()
    pods = namespace.pods()
    assert sorted(ZONES[int(machine_of(pod)[-1])] for pod in pods.values()) == ['a', 'b', 'c']
    drained, second = (next(name for name, pod in pods.items() if machine_of(pod) == machine) for machine in ('machine3', 'machine4'))
    drain = 'kubectl drain --pod-selector app=curlew'
    with namespace.holding_locks():
        try:
            namespace.type(f'{drain} machine3')
            assert 'disruption budget' in namespace.refused(f'{drain} machine4 --timeout 8s')
            namespace.type('kubectl uncordon machine4')
            namespace.set(image=f'{REGISTRY}/curlew:next')
            namespace.type(f'helm upgrade curlew docker/chart -f ~/values.yaml; kubectl delete pod {second} --wait=false')
            namespace.wait(f'kubectl logs {second}', STAYS)
            namespace.type('sleep 45')  # longer than a lock lives without a quorum, and than Kubernetes waits by default
            assert namespace.pods()[second]['metadata']['uid'] == pods[second]['metadata']['uid']
        finally:
            namespace.kubernetes.kubectl('uncordon', 'machine3', 'machine4')
        namespace.type('kubectl rollout status statefulset/curlew')
        assert {pod['spec']['containers'][0]['image'] for pod in namespace.pods().values()} == {f'{REGISTRY}/curlew:next'}
        namespace.type('kubectl delete pod curlew-0 curlew-2')
        namespace.serves('blue')
    namespace.type('kubectl delete namespace NAMESPACE --timeout 7m')


def test_a_wrong_option_stops_one_pod_and_can_be_taken_back(namespace):
    namespace.install()
    with namespace.holding_locks():
        namespace.set(issuers=[{'issuer': 'https://issuer.example', 'audience': 'prod', 'rules': [{'user': 'root', 'claims': {'sub': 'a'}}]}])
        namespace.type('helm upgrade curlew docker/chart -f ~/values.yaml')
        namespace.wait('kubectl logs curlew-2', 'cannot start')
        namespace.upgrade(issuers=[])
        namespace.serves('blue')


def test_an_application_logs_in_with_its_service_account(namespace):
    pods_of_kubernetes = section(page('docs/jwt.md'), 'Pods of Kubernetes')
    namespace.install(**values_in(namespace, 'Applications'))
    namespace.type('kubectl create namespace shop && kubectl -n shop wait --for=create serviceaccount/default')
    namespace.type(*examples(pods_of_kubernetes, 'bash')[0])
    web = yaml.safe_load(namespace.there(examples(pods_of_kubernetes, 'yaml')[0][0]))
    web['containers'][0].update(image=f'{REGISTRY}/curlew:stable', command=['sleep', 'infinity'])
    namespace.kubernetes.apply(*({'apiVersion': 'v1', 'kind': 'Pod', 'metadata': {'name': name, 'namespace': 'shop'},
                                  'spec': {**web, 'serviceAccountName': name, 'terminationGracePeriodSeconds': 1}} for name in ('web', 'default')))
    namespace.type('kubectl -n shop wait --for=condition=Ready pod --all --timeout 3m')
    assert namespace.output('kubectl -n shop exec web -- curlew whoami') == 'shop.web\n/shop\twrite\n'
    namespace.type('kubectl -n shop exec web -- curlew lock /shop/job -- curlew put /shop/colour red')
    assert 'no rule' in namespace.refused('kubectl -n shop exec default -- curlew whoami')

    namespace.upgrade(serviceAccounts={'shop/web': ['/shop=read', '/a $(HOME) $$ "b"=write']})
    assert namespace.output('kubectl -n shop exec web -- curlew whoami') == 'shop.web\n/a $(HOME) $$ "b"\twrite\n/shop\tread\n'
    namespace.type('kubectl delete namespace shop --wait=false')


def test_the_prometheus_operator_accepts_the_objects_and_their_login_works(namespace):
    module = pathlib.Path(json.loads(engine.run('go', '-C', '/', 'mod', 'download', '-json', OPERATOR))['Dir'])
    for kind in 'podmonitors', 'prometheusrules':
        namespace.type(f'kubectl apply --server-side -f {module}/example/prometheus-operator-crd/monitoring.coreos.com_{kind}.yaml')
    namespace.install()
    namespace.follow('Prometheus')
    before = namespace.uids()
    namespace.upgrade(**values_in(namespace, 'Prometheus'))
    assert namespace.uids() == before
    assert namespace.get('prometheusrule curlew')['spec'] == yaml.safe_load(page('docs/monitoring/alerts.yaml'))
    endpoint, = namespace.get('podmonitor curlew')['spec']['podMetricsEndpoints']
    for name, secret in ('token', endpoint['authorization']['credentials']), ('authority', endpoint['tlsConfig']['ca']['secret']):
        namespace.type(f'kubectl get secret {secret["name"]} -o jsonpath={{.data.{secret["key"]}}} | base64 -d >~/{name}')
    host, address = endpoint['tlsConfig']['serverName'], namespace.pods()['curlew-1']['status']['podIP']
    assert '\ncurlew_has_leader 1\n' in namespace.output(
        f'curl -sf --noproxy "*" --cacert ~/authority --oauth2-bearer "$(cat ~/token)" --resolve {host}:2181:{address} https://{host}:2181/metrics')


def test_a_cluster_without_tls_gets_a_key_and_then_another(namespace):
    (for_browsers, _), (secrets, _) = namespace.blocks('TLS')
    key = namespace.blocks('Install')[0][0].partition('\necho')[0]
    namespace.type(secrets)
    namespace.install(tls=False)
    namespace.back_up()
    namespace.set(tls=True)
    namespace.type('helm upgrade curlew docker/chart -f ~/values.yaml; kubectl delete pod -l app=curlew')
    namespace.serves('blue')
    namespace.type(for_browsers)
    namespace.type('kubectl port-forward service/curlew 2181 >/dev/null 2>&1 & forwarder=$!')
    namespace.wait('curlew @prod status', 'All is well')
    namespace.type('curl -sf --noproxy "*" --cacert ~/prod-browser.pem https://localhost:2181/readyz; kill $forwarder')

    namespace.type('kubectl delete secret curlew-key\n' + key.replace('prod', 'prod2'))
    namespace.type('kubectl delete pod -l app=curlew')
    namespace.serves('blue')
    namespace.back_up()
