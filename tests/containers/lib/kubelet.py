# SPDX-License-Identifier: Apache-2.0
"""Runs the pods of docker/kubernetes/ as containers, with the environment, names, volumes, permissions and probes
that Kubernetes would give them. It does not simulate the scheduler or the Service for clients."""
import os
import re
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


def objects():
    """Returns all objects of the manifests, by (kind, name)."""
    found = [each for file in sorted(MANIFESTS.glob('*.yaml')) for each in yaml.safe_load_all(file.read_text()) if each]
    return {(each['kind'], each['metadata']['name']): each for each in found}


def expand(text, known):
    """Expands $(NAME) as Kubernetes does in a container's variables and commands. Unknown names stay unchanged."""
    return re.sub(r'\$\$|\$\(([^)]*)\)', lambda found: '$' if found[0] == '$$' else known.get(found[1], found[0]), text)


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
        self.objects = objects()
        self.set = self.objects['StatefulSet', 'curlew']['spec']
        self.spec = self.set['template']['spec']
        self.container, = self.spec['containers']
        self.address = loopback_address().rpartition('.')[0]
        self.running, self.printed = {}, []  # containers by ordinal; logs of deleted containers
        engine.docker('network', 'create', self.network)

    def name(self, ordinal):
        return f'curlew-{ordinal}'

    def environment(self, ordinal):
        services = [each for (kind, _), each in self.objects.items() if kind == 'Service']
        known = service_links(services) if self.spec.get('enableServiceLinks', True) else {}
        fields = {'metadata.name': self.name(ordinal), 'metadata.namespace': NAMESPACE}
        for variable in self.container['env']:
            known[variable['name']] = expand(variable['value'], known) if 'value' in variable else \
                fields[variable['valueFrom']['fieldRef']['fieldPath']]
        return known

    # ---- Volumes ----

    def claim(self, ordinal):
        """Returns the pod's volume. A new one looks like a fresh file system that the pod's group may write to."""
        template, = self.set['volumeClaimTemplates']
        volume = self.directory / f'{template["metadata"]["name"]}-{self.name(ordinal)}'
        if not volume.exists():
            (volume / 'lost+found').mkdir(mode=0o700, parents=True)
            os.chown(volume, 0, int(self.rights('fsGroup')))
            volume.chmod(0o2775)
        return volume

    def rights(self, name):
        return str(self.spec['securityContext'][name])

    def secret(self, source):
        """Gives the secret's files to root and the pod's group, and returns their directory."""
        directory = self.directory / source['secretName']
        for file in directory.iterdir():
            os.chown(file, 0, int(self.rights('fsGroup')))
            file.chmod(source['defaultMode'])
        return directory

    def mounts(self, ordinal):
        secrets = {each['name']: each['secret'] for each in self.spec['volumes']}
        for mount in self.container['volumeMounts']:
            name = mount['name']
            source = self.secret(secrets[name]) if name in secrets else self.claim(ordinal)
            yield from ('-v', f'{source}:{mount["mountPath"]}')

    # ---- Pods ----

    def start(self, ordinal):
        context = self.container['securityContext']
        assert context['readOnlyRootFilesystem'] and context['capabilities'] == {'drop': ['ALL']}
        variables = [part for pair in self.environment(ordinal).items() for part in ('-e', '='.join(pair))]
        self.running[ordinal] = engine.docker(
            'run', '-d', '--hostname', self.name(ordinal), '--network', self.network, '--network-alias',
            f'{self.name(ordinal)}.{self.set["serviceName"]}', '--read-only', '--cap-drop', 'ALL', '--security-opt',
            'no-new-privileges', '--user', f'{self.rights("runAsUser")}:{self.rights("runAsGroup")}', '--group-add',
            self.rights('fsGroup'), '-p', f'{self.host(ordinal)}:2181:{self.port("client")}', *self.mounts(ordinal),
            *variables, self.image)

    def delete(self, ordinal):
        container = self.running.pop(ordinal)
        engine.docker('stop', container)
        self.printed.append(engine.logs(container))
        engine.docker('rm', container)

    def scale(self, replicas):
        """Starts all missing pods without waiting for them. Deletes surplus pods, highest ordinal first."""
        assert self.set['podManagementPolicy'] == 'Parallel'
        for ordinal in sorted(self.running, reverse=True)[:-replicas]:
            self.delete(ordinal)
        for ordinal in range(replicas):
            if ordinal not in self.running:
                self.start(ordinal)

    def close(self):
        for container in self.running.values():
            engine.docker('rm', '-f', container, check=False)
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
        client = self.client(ordinal)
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
        """Checks that no node has logged a fault, except that it was removed from the cluster."""
        for text in [*self.printed, *map(engine.logs, self.running.values())]:
            for line in text.splitlines():
                assert not FAULTS.search(line) or 'was removed from the cluster' in line, f'{line}\n{text[-4000:]}'
