# SPDX-License-Identifier: Apache-2.0
"""Types docs/kubernetes.md into a namespace of kubernetes.py, under Pod Security `restricted`."""
import contextlib
import json
import pathlib
import re
import uuid

import yaml

from harness.node import binary
from harness.wait import wait_until
from .kubernetes import KUBECONFIG, REGISTRY
from .typist import Typist

UPGRADE = 'Upgrade, or change settings'
STAYS = 'this node stays until the others have a majority without it'
LOCKS = 10
HOLD = f'''
for n in $(seq {LOCKS}); do (curlew lock /locks/$n -- sleep infinity; echo "LOST lock $n") & done
while sleep 0.5; do curlew put /written $SECONDS || echo FAILED to write; done
'''
RESTRICTED = {'runAsNonRoot': True, 'seccompProfile': {'type': 'RuntimeDefault'}, 'allowPrivilegeEscalation': False,
              'capabilities': {'drop': ['ALL']}}


class Namespace(Typist):
    def __init__(self, kubernetes, directory):
        self.kubernetes, self.name = kubernetes, f'test{uuid.uuid4().hex[:6]}'
        (directory / 'bin').mkdir()
        for program in kubernetes.programs / 'helm', kubernetes.programs / 'kubectl', pathlib.Path(binary()).with_name('curlew'):
            (directory / 'bin' / program.name).symlink_to(program)
        (directory / 'kubeconfig').write_text(json.dumps(KUBECONFIG))
        super().__init__('docs/kubernetes.md', 'bash', directory, lambda text: text.replace('NAMESPACE', self.name), kubernetes.entering(), 900,
                         KUBECONFIG=str(directory / 'kubeconfig'))
        self.type('''kubectl create namespace NAMESPACE && kubectl config set-context --current --namespace NAMESPACE
            kubectl label namespace NAMESPACE pod-security.kubernetes.io/enforce=restricted''')

    def set(self, **values):
        file = self.home / 'values.yaml'
        file.write_text(yaml.safe_dump({**(yaml.safe_load(file.read_text()) if file.exists() else {}), **values}))

    def install(self, **values):
        before, _, command = self.blocks('Install')[0][0].rpartition('\n')
        self.type(before)
        self.set(**values)
        self.type(command)
        self.curlew('put /colour blue')

    def upgrade(self, **values):
        self.set(**values)
        self.type(*self.blocks(UPGRADE)[0])

    @contextlib.contextmanager
    def applied_all_the_time(self):
        """Does what Argo CD or Flux does, every ten seconds."""
        self.type('''helm template curlew docker/chart -f ~/values.yaml >~/declared.yaml && touch ~/applies
            while [ -e ~/applies ]; do kubectl apply --server-side --force-conflicts -f ~/declared.yaml || echo FAILED; sleep 10; done >~/applied 2>&1 &
            applier=$!''')
        yield
        self.type('rm ~/applies; wait $applier')
        assert 'FAILED' not in (log := (self.home / 'applied').read_text()), log

    def curlew(self, arguments, ordinal=0):
        return self.output(f'kubectl exec curlew-{ordinal} -- curlew {arguments}')

    def get(self, what):
        return json.loads(self.output(f'kubectl get -o json {what}'))

    def pods(self):
        return {pod['metadata']['name']: pod for pod in self.get('pods -l app=curlew')['items']}

    def uids(self):
        return {pod['metadata']['uid'] for pod in self.pods().values()}

    def wait(self, command, printed, deadline_s=300):
        """Waits until the output of the command has a match of this pattern."""
        wait_until(lambda: re.search(printed, self.shell.run(self.adapted(command) + ' 2>&1')), deadline_s, f'{command} prints {printed}',
                   lambda: self.shell.run(self.adapted(f'{command}; kubectl get pods -o wide; kubectl get events | tail') + ' 2>&1'), every_s=2)

    def serves(self, colour, voters=3):
        """Waits until all pods vote in one cluster, and checks their value."""
        self.wait('kubectl exec curlew-0 -- curlew members | cut -f 5', rf'\A(voting\n){{{voters}}}\Z')
        self.wait('kubectl exec curlew-0 -- curlew status', 'All is well')
        assert [self.curlew('get /colour', ordinal) for ordinal in range(voters)] == [colour] * voters
        assert len({json.loads(self.curlew('api /v1/cluster', ordinal))['cluster_id'] for ordinal in range(voters)}) == 1

    def back_up(self):
        """Runs the nightly job now, and returns the name of its day."""
        self.type('''kubectl delete job tonight --ignore-not-found && kubectl create job tonight --from=cronjob/curlew-backup &&
            kubectl wait --for=condition=Complete job/tonight --timeout=3m''')
        return self.output('docker/restore-pods.sh --nightly list | tail -n 1').split()[-1][0]

    @contextlib.contextmanager
    def holding_locks(self, tls=True):
        """Clients at the Service hold locks and write. None may lose a lock, and no write may fail."""
        self._start_holders(tls)
        who = f"kubectl exec curlew-0 -- sh -c 'for n in $(seq {LOCKS}); do curlew who /locks/$n; done'"
        self.wait(who, f'(.*\tholds\t.*\n){{{LOCKS}}}')
        held = self.output(who)
        yield
        before = self.curlew('get /written')
        wait_until(lambda: self.curlew('get /written') != before, what='the writes go on', every_s=1)
        log = self.output('kubectl logs holders')
        assert not re.search('LOST|FAILED', log), log
        assert self.output(who) == held
        self.type('kubectl delete pod holders --grace-period=1')

    def _start_holders(self, tls):
        variables = {'CURLEW_URL': 'http://curlew:2181', 'CURLEW_TOKEN_FILE': '/login/token'}
        if tls:
            variables = {'CURLEW_URL': 'https://curlew:2181', 'CURLEW_TOKEN_FILE': '/login/key', 'CURLEW_AUTHORITY': '/login/key'}
        container = {'name': 'holders', 'image': f'{REGISTRY}/curlew:stable', 'command': ['bash', '-c', HOLD], 'securityContext': RESTRICTED,
                     'env': [{'name': name, 'value': value} for name, value in variables.items()],
                     'volumeMounts': [{'name': 'login', 'mountPath': '/login'}]}
        self.kubernetes.apply({'apiVersion': 'v1', 'kind': 'Pod', 'metadata': {'name': 'holders', 'namespace': self.name}, 'spec': {
            'nodeName': 'machine1', 'restartPolicy': 'Never', 'enableServiceLinks': False, 'containers': [container], 'securityContext': {'fsGroup': 2180},
            'volumes': [{'name': 'login', 'secret': {'secretName': 'curlew-key' if tls else 'curlew-root', 'defaultMode': 0o440}}]}})

    def close(self):
        super().close()
        self.kubernetes.kubectl('delete', 'namespace', self.name, '--wait=false', '--ignore-not-found')
