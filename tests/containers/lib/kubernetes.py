# SPDX-License-Identifier: Apache-2.0
"""A real Kubernetes in containers: one with the control plane and CoreDNS, and one with a kubelet for each machine.

The containers have no network of Docker, and so no route out. A bridge in the first one joins them, and the programs of a
test enter its network namespace. Volumes are folders of the machines. Nothing enforces a NetworkPolicy."""
import json
import pathlib
import shutil
import uuid

from harness import kubernetes_programs, released
from harness.wait import wait_until
from . import engine, machines

CONTROL = 100  # the last number of its address
ZONES = {1: 'a', 2: 'a', 3: 'b', 4: 'c'}  # of the first machines
VOLUMES = 40  # on each machine. None is used twice
REGISTRY = 'registry.example'
RECIPE = '''
RUN apt-get update && apt-get install -y --no-install-recommends containerd runc containernetworking-plugins iproute2 nftables openssl
'''
KUBECONFIG = {
    'apiVersion': 'v1', 'kind': 'Config', 'current-context': 'test', 'users': [{'name': 'admin', 'user': {'token': 'admin'}}],
    'clusters': [{'name': 'test', 'cluster': {'server': f'https://10.0.0.{CONTROL}:6443', 'insecure-skip-tls-verify': True}}],
    'contexts': [{'name': 'test', 'context': {'cluster': 'test', 'user': 'admin'}}]}
STORAGE_CLASS = {
    'apiVersion': 'storage.k8s.io/v1', 'kind': 'StorageClass', 'provisioner': 'kubernetes.io/no-provisioner',
    'metadata': {'name': 'local', 'annotations': {'storageclass.kubernetes.io/is-default-class': 'true'}},
    'volumeBindingMode': 'WaitForFirstConsumer'}


def save_images(image, directory):
    """Saves what the machines have in place of a registry: this checkout under two tags, and the previous release."""
    context = directory / 'context'
    context.mkdir()
    for name in 'curlewd', 'curlew':
        shutil.copy(released.programs() / name, context)
    recipes = {'curlew:stable': '', 'curlew:next': 'LABEL next=yes', 'curlew:previous': 'COPY curlewd curlew /usr/bin/',
               'pause:1': 'ENTRYPOINT ["sleep", "infinity"]'}
    for name, recipe in recipes.items():
        (context / 'Dockerfile').write_text(f'FROM {image}\n{recipe}\n')
        engine.docker('build', '-q', '-t', f'{REGISTRY}/{name}', str(context))
    names = [f'{REGISTRY}/{name}' for name in recipes]
    engine.docker('save', '-o', str(directory / 'images.tar'), *names)
    engine.docker('image', 'rm', *names)


def volume(machine, number):
    on_machine = {'matchExpressions': [{'key': 'kubernetes.io/hostname', 'operator': 'In', 'values': [machine]}]}
    return {'apiVersion': 'v1', 'kind': 'PersistentVolume', 'metadata': {'name': f'{machine}-{number}'},
            'spec': {'capacity': {'storage': '10Gi'}, 'accessModes': ['ReadWriteOnce'], 'storageClassName': 'local',
                     'local': {'path': f'/var/lib/volumes/{number}'}, 'nodeAffinity': {'required': {'nodeSelectorTerms': [on_machine]}}}}


class Kubernetes:
    def __init__(self, directory):
        self.directory, self.prefix = directory, f'curlewtest{uuid.uuid4().hex[:8]}'
        self.containers, self.last = {}, max(ZONES)
        kubernetes_programs.build('helm')
        self.programs = kubernetes_programs.build('kubernetes')
        self.image = machines.build(f'curlew-test-kubernetes:{engine.TAG}', engine.base_image(), RECIPE)

    def start(self, image):
        (self.directory / 'logs').mkdir()
        (self.directory / 'kubeconfig').write_text(json.dumps(KUBECONFIG))
        shutil.copy(pathlib.Path(__file__).with_name('kubernetes_machine.sh'), self.directory)
        save_images(image, self.directory)
        self._create('control')
        self.run('control', f'ip link add machines up type bridge; ip address add 10.0.0.{CONTROL}/24 dev machines')
        self._start('control', 'control')
        wait_until(lambda: self.kubectl('get', 'serviceaccount', 'default', check=False), 180, 'the control plane runs', every_s=1)
        self.apply(STORAGE_CLASS)
        for number, zone in ZONES.items():
            self.boot(number, zone)

    def _create(self, name, *options):
        self.containers[name] = engine.docker(
            'run', '-d', '--init', '--name', f'{self.prefix}-{name}', '--hostname', name, '--network', 'none', '--cap-add', 'NET_ADMIN',
            '--tmpfs', '/run:exec', '-v', f'{self.programs}:/programs:ro', '-v', f'{self.directory}:/shared', *options, self.image,
            'sleep', 'infinity')

    def _start(self, name, *arguments):
        engine.docker('exec', '-d', self.containers[name], 'sh', '-c', f'/shared/kubernetes_machine.sh "$@" >/shared/logs/{name} 2>&1', 'sh', *arguments)

    def _pid(self, name):
        return str(engine.inspect(self.containers[name])['State']['Pid'])

    def boot(self, number, zone):
        name = f'machine{number}'
        self._create(name, '--cap-add', 'SYS_ADMIN', '--cap-add', 'SYS_PTRACE', '--cgroupns', 'private', '-v', '/var/lib',
                     '--security-opt', 'seccomp=unconfined', '--security-opt', 'apparmor=unconfined')
        engine.run('ip', 'link', 'add', name, 'netns', self._pid('control'), 'type', 'veth', 'peer', 'eth0', 'netns', self._pid(name))
        self.run('control', f'ip link set {name} up master machines; ip route add 10.244.{number}.0/24 via 10.0.0.{number}')
        self.run(name, f'''ip link set eth0 up; ip address add 10.0.0.{number}/24 dev eth0
            for n in $(seq 20); do [ $n = {number} ] || ip route add 10.244.$n.0/24 via 10.0.0.$n; done
            ip route add 10.96.0.0/16 dev eth0
            seq -f /var/lib/volumes/%g {VOLUMES} | xargs mkdir -p''')
        self._start(name, 'machine', str(number), zone)
        self.apply(*(volume(name, each + 1) for each in range(VOLUMES)))
        self.kubectl('wait', '--for=create', '--for=condition=Ready', f'node/{name}', '--timeout=5m')

    def lose(self, name):
        """Ends a machine with its volumes, and does not tell Kubernetes."""
        engine.docker('rm', '-f', '-v', self.containers.pop(name))

    def replace(self, name):
        """Removes a lost machine from Kubernetes, and adds a new one in its zone."""
        zone = self.kubectl('get', 'node', name, '-o', r'jsonpath={.metadata.labels.topology\.kubernetes\.io/zone}')
        self.kubectl('delete', 'node', name)
        self.last += 1
        self.boot(self.last, zone)

    def run(self, name, script):
        return engine.docker('exec', self.containers[name], 'sh', '-ec', script)

    def entering(self):
        """Returns the start of a command that reaches Kubernetes, and nothing else."""
        return ['nsenter', '--net', '--target', self._pid('control')]

    def kubectl(self, *arguments, **more):
        return engine.run(*self.entering(), str(self.programs / 'kubectl'), f'--kubeconfig={self.directory}/kubeconfig',
                          f'--cache-dir={self.directory}/cache', *arguments, **more)

    def apply(self, *objects):
        file = self.directory / f'{uuid.uuid4().hex}.json'
        file.write_text(json.dumps({'apiVersion': 'v1', 'kind': 'List', 'items': objects}))
        self.kubectl('apply', '--server-side', '-f', str(file))

    def close(self):
        engine.docker('rm', '-f', '-v', *self.containers.values(), check=False)
