# SPDX-License-Identifier: Apache-2.0
"""Runs the pods of docker/kubernetes/ as containers, with the environment, names, volumes, permissions, memory limits
and probes that Kubernetes would give them. It does not simulate the scheduler, and the Service for clients is only a
name of all pods."""
import os
import re
import shutil
import tempfile
import uuid

import yaml

from harness.client import Client
from harness.loopback import loopback_address
from harness.node import FAULTS
from harness.wait import wait_until
from . import engine

MANIFESTS = engine.SOURCE / 'docker/kubernetes'
NAMESPACE = 'default'
DEADLINE_S = 40
ROOT_TOKEN = 'the-token-of-the-secret-curlew-root'


def objects(text=None):
    """Returns all objects of the text, or else of the manifests, by (kind, name)."""
    text = text or ''.join(file.read_text() for file in sorted(MANIFESTS.glob('*.yaml')))
    return {(each['kind'], each['metadata']['name']): each for each in yaml.safe_load_all(text) if each}


def expand(text, known):
    """Expands $(NAME) as Kubernetes does in a container's variables and commands. Unknown names stay unchanged."""
    return re.sub(r'\$\$|\$\(([^)]*)\)', lambda found: '$' if found[0] == '$$' else known.get(found[1], found[0]), text)


def amount(quantity):
    """Returns the bytes or processors of a quantity such as 512Mi or 200m."""
    number, unit = re.fullmatch(r'(\d+)(\D*)', quantity).groups()
    return int(number) * {'m': 0.001, '': 1, 'Mi': 1 << 20, 'Gi': 1 << 30}[unit]


def service_links(services):
    """Returns the variables that a pod gets for each service with an address, unless enableServiceLinks is false."""
    found = {}
    for service in services:
        prefix, port = service['metadata']['name'].upper().replace('-', '_'), service['spec']['ports'][0]['port']
        if service['spec'].get('clusterIP') != 'None':
            found.update({f'{prefix}_SERVICE_HOST': '10.96.0.1', f'{prefix}_SERVICE_PORT': str(port),
                          f'{prefix}_PORT': f'tcp://10.96.0.1:{port}'})
    return found


class Pods:
    """The pods of the StatefulSet, by ordinal, and their volume claims."""

    def __init__(self, image, directory):
        """`directory` holds the volumes. It must already contain each secret, as a subdirectory with one file per
        key."""
        self.image, self.network, self.directory = image, f'curlewtest{uuid.uuid4().hex[:8]}', directory
        self.define(objects())
        self.address = loopback_address().rpartition('.')[0]
        self.running, self.printed = {}, []  # containers by ordinal; logs of deleted containers
        self.jobs = {}  # containers by the name of their Job
        engine.docker('network', 'create', self.network)

    def define(self, found):
        """Uses these objects for the pods that start from now on."""
        self.objects = found
        self.set = found['StatefulSet', 'curlew']['spec']
        self.spec = self.set['template']['spec']
        self.container, = self.spec['containers']

    def name(self, ordinal):
        return f'curlew-{ordinal}'

    def environment(self, spec, name):
        services = [each for (kind, _), each in self.objects.items() if kind == 'Service']
        known = service_links(services) if spec.get('enableServiceLinks', True) else {}
        fields = {'metadata.name': name, 'metadata.namespace': NAMESPACE}
        for variable in spec['containers'][0].get('env', []):
            known[variable['name']] = expand(variable['value'], known) if 'value' in variable else \
                fields[variable['valueFrom']['fieldRef']['fieldPath']]
        return known

    # ---- Volumes ----

    def claims(self):
        return sorted(each.parent.name for each in self.directory.glob('*/lost+found'))

    def create_claim(self, name):
        """Returns the claim's volume. A new one looks like a fresh file system that the pod's group may write to."""
        volume = self.directory / name
        if not volume.exists():
            (volume / 'lost+found').mkdir(mode=0o700, parents=True)
            os.chown(volume, 0, self.spec['securityContext']['fsGroup'])
            volume.chmod(0o2775)
        return volume

    def claim(self, ordinal):
        template, = self.set['volumeClaimTemplates']
        return self.create_claim(f'{template["metadata"]["name"]}-{self.name(ordinal)}')

    def lose(self, ordinal):
        """Deletes the pod and its volume."""
        self.delete(ordinal)
        shutil.rmtree(self.claim(ordinal))

    def volume(self, source, group):
        """Returns the directory of a claim or secret, which must exist. A secret's files belong to root and `group`."""
        if 'emptyDir' in source:
            return tempfile.mkdtemp(dir=self.directory)
        if 'persistentVolumeClaim' in source:
            assert source['persistentVolumeClaim']['claimName'] in self.claims(), source
            return self.directory / source['persistentVolumeClaim']['claimName']
        directory = self.directory / source['secret']['secretName']
        for file in directory.iterdir():
            os.chown(file, 0, group)
            file.chmod(source['secret']['defaultMode'])
        return directory

    # ---- Pods ----

    def run(self, spec, name, *options, **claims):
        """Starts a pod, and returns its container. `claims` has the volumes of a StatefulSet's templates."""
        (container,), rights = spec['containers'], spec['securityContext']
        assert container['securityContext']['readOnlyRootFilesystem'] and container['securityContext']['capabilities'] == {'drop': ['ALL']}
        known = self.environment(spec, name)
        volumes = {**claims, **{each['name']: self.volume(each, rights['fsGroup']) for each in spec['volumes']}}
        mounts = [f'--volume={volumes[each["name"]]}:{each["mountPath"]}' for each in container['volumeMounts']]
        command = [expand(part, known) for part in container.get('command', [])]
        memory = amount(container['resources']['limits']['memory'])
        return engine.docker(
            'run', '-d', '--hostname', name, '--network', self.network, '--read-only', '--cap-drop', 'ALL', '--security-opt',
            'no-new-privileges', '--user', f'{rights["runAsUser"]}:{rights["runAsGroup"]}', '--group-add', str(rights['fsGroup']),
            f'--memory={memory}', f'--memory-swap={memory}', *options, *mounts, *(f'--env={key}={value}' for key, value in known.items()),
            *(f'--entrypoint={program}' for program in command[:1]), self.image, *command[1:])

    def start(self, ordinal):
        self.running[ordinal] = self.run(
            self.spec, self.name(ordinal), '--network-alias', f'{self.name(ordinal)}.{self.set["serviceName"]}', '--network-alias', 'curlew',
            '-p', f'{self.host(ordinal)}:2181:{self.port("client")}', data=self.claim(ordinal))

    def back_up(self):
        """Runs the nightly job once. Returns its exit status and log."""
        self.create_claim('curlew-backup')
        container = self.run(self.objects['CronJob', 'curlew-backup']['spec']['jobTemplate']['spec']['template']['spec'], 'curlew-backup')
        try:
            return int(engine.docker('wait', container)), engine.logs(container)
        finally:
            engine.docker('rm', '-fv', container)

    def delete(self, ordinal):
        container = self.running.pop(ordinal)
        engine.docker('stop', container)
        self.printed.append(engine.logs(container))
        engine.docker('rm', container)

    def scale(self, replicas):
        """Starts all missing pods without waiting for them. Deletes surplus pods, highest ordinal first."""
        assert self.set['podManagementPolicy'] == 'Parallel'
        for ordinal in sorted(self.running, reverse=True):
            if ordinal >= replicas:
                self.delete(ordinal)
        for ordinal in range(replicas):
            if ordinal not in self.running:
                self.start(ordinal)

    def close(self):
        for container in [*self.running.values(), *self.jobs.values()]:
            engine.docker('rm', '-fv', container, check=False)
        engine.docker('network', 'rm', self.network, check=False)

    # ---- Inspection ----

    def host(self, ordinal):
        return f'{self.address}.{10 + ordinal}'

    def port(self, name):
        return next(each['containerPort'] for each in self.container['ports'] if each['name'] == name)

    def client(self, ordinal):
        return Client(2181, host=self.host(ordinal), token=ROOT_TOKEN)

    def passes(self, ordinal, probe):
        """Sends the probe's request as a kubelet would, and returns whether it succeeds."""
        wanted = self.container[probe]['httpGet']
        assert self.port(wanted['port']) == 2181
        client = Client(2181, host=self.host(ordinal))
        try:
            return client.request('GET', wanted['path']).status == 200
        except OSError:
            return False
        finally:
            client.close()

    def wait_ready(self):
        for ordinal, container in self.running.items():
            wait_until(lambda: self.passes(ordinal, 'readinessProbe'), DEADLINE_S,
                       f'{self.name(ordinal)} is ready; log:\n{engine.logs(container)}')

    def check_logs(self):
        """Checks that no node has logged a fault, except that it was removed, or that a peer's name resolved to another node."""
        for text in [*self.printed, *map(engine.logs, self.running.values())]:
            for line in text.splitlines():
                assert not FAULTS.search(line) or re.search("was removed from the cluster|'s address for node", line), f'{line}\n{text[-4000:]}'
