# SPDX-License-Identifier: Apache-2.0
"""Containers that simulate Debian machines: they run systemd and sshd, and reach each other as NAME.example."""
import subprocess
import uuid

from harness.wait import wait_until
from . import engine

IMAGE = f'curlew-test-machine:{engine.TAG}'
RECIPE = r'''
RUN rm -f /usr/sbin/policy-rc.d && echo 'APT::Get::Assume-Yes "true"; APT::Install-Recommends "false";' >/etc/apt/apt.conf.d/90tests && \
    apt-get update && apt-get install systemd sudo openssh-server && \
    systemctl mask getty.target systemd-binfmt.service proc-sys-fs-binfmt_misc.automount && \
    ssh-keygen -q -t ed25519 -N '' -f /root/.ssh/id_ed25519 && cp /root/.ssh/id_ed25519.pub /root/.ssh/authorized_keys && \
    echo 'StrictHostKeyChecking accept-new' >/root/.ssh/config
ENV container=docker DEBIAN_FRONTEND=noninteractive
'''
# A separate image, because Java is large. ZooKeeper is disabled in it until a test enables it.
ZOOKEEPER_IMAGE = f'curlew-test-zookeeper-machine:{engine.TAG}'
ZOOKEEPER_RECIPE = '''
RUN apt-get update && apt-get install zookeeperd python3-kazoo && update-rc.d zookeeper disable
'''
# systemd must write to the container's own control group: the first path with cgroup v2, the second with v1.
# /run is shared, as on a real machine.
BOOT = ('for path in /sys/fs/cgroup /sys/fs/cgroup/systemd; do mount -o remount,bind,rw $path; done; '
        'mount --make-rshared /run; exec /lib/systemd/systemd')


def build(image, base, recipe):
    subprocess.run(['docker', 'build', '-q', '-t', image, '-'], input=f'FROM {base}{recipe}'.encode(),
                   stdout=subprocess.DEVNULL, check=True, timeout=engine.TIMEOUT_S)
    return image


class Machines:
    def __init__(self, with_zookeeper=False):
        self.image = build(IMAGE, engine.base_image(), RECIPE)
        if with_zookeeper:
            self.image = build(ZOOKEEPER_IMAGE, IMAGE, ZOOKEEPER_RECIPE)
        self.network, self.containers = f'curlewtest{uuid.uuid4().hex[:8]}', {}
        engine.docker('network', 'create', self.network)

    def boot(self, *names):
        """Starts the machines. Each resolves its own name to 127.0.1.1, as Debian does. SYS_ADMIN lets systemd give
        a service its own mounts, which DynamicUser= needs. SYS_PTRACE lets root see the program of another user's
        process. ZooKeeper's init script stops nothing without it."""
        for name in names:
            self.containers[name] = engine.docker(
                'run', '-d', '--hostname', name, '--network', self.network, '--network-alias', f'{name}.example', '--cap-add', 'SYS_ADMIN',
                '--cap-add', 'SYS_PTRACE', '--add-host', f'{name}.example:127.0.1.1', '--security-opt', 'apparmor=unconfined', '--cgroupns', 'private',
                '--tmpfs', '/run', '--tmpfs', '/run/lock', self.image, 'sh', '-c', BOOT)
        for name in names:
            self.await_boot(name)

    def await_boot(self, name):
        wait_until(lambda: self.run(name, 'systemctl is-active multi-user.target || true') == 'active', 60, f'{name} has booted')

    def reboot(self, name):
        """Restarts the machine abruptly, as after a power failure."""
        engine.docker('restart', '-t', '0', self.containers[name])
        self.await_boot(name)

    def run(self, name, script):
        return engine.docker('exec', self.containers[name], 'sh', '-ec', script)

    def copy(self, name, source, target):
        engine.docker('cp', str(source), f'{self.containers[name]}:{target}')

    def close(self):
        for container in self.containers.values():
            engine.docker('rm', '-f', '-v', container, check=False)
        engine.docker('network', 'rm', self.network, check=False)
