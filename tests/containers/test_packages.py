# SPDX-License-Identifier: Apache-2.0
"""Installs, runs, upgrades and removes the Debian packages of this checkout in a fresh container. systemd does not
run there, so the test verifies the unit and starts its command directly."""
import contextlib
import re
import subprocess
import uuid

import pytest

from harness.wait import wait_until
from .lib import engine

IMAGE = f'curlew-test-systemd:{engine.TAG}'
UNIT = '/lib/systemd/system/curlewd.service'
NEXT = '99.0'
# Paths that dpkg, apt and systemd change whichever package is installed.
KEPT = re.compile(r'/(var/(lib/(dpkg|systemd|apt)|cache|log)|etc/systemd|run|tmp|dev|root)(/|$)')


def dependencies(package):
    listed = engine.run('dpkg-deb', '-f', str(package), 'Depends')
    return re.findall(r'(?:^|, )([a-z0-9.+-]+)', listed)


class Machine:
    """A container with Debian, the dependencies of the packages, and the tools of systemd."""

    def __init__(self, packages):
        needed = sorted({name for package in packages for name in dependencies(package)})
        recipe = f'FROM {engine.base_image()}\nRUN apt-get update && apt-get install -y --no-install-recommends systemd curl {" ".join(needed)}\n'
        subprocess.run(['docker', 'build', '-q', '-t', IMAGE, '-'], input=recipe.encode(), stdout=subprocess.DEVNULL, check=True,
                       timeout=engine.TIMEOUT_S)
        self.name = f'curlewtest{uuid.uuid4().hex[:8]}'
        engine.docker('run', '-d', '--name', self.name, IMAGE, 'sleep', 'infinity')

    def __call__(self, script, **more):
        return engine.docker('exec', self.name, 'sh', '-ec', script, **more)

    def changed(self):
        """Returns the paths that were added to the image or deleted from it, except those in KEPT."""
        paths = [line[2:] for line in engine.docker('diff', self.name).splitlines() if line[0] in 'AD']
        return [path for path in paths if not KEPT.match(path)]

    def start(self):
        """Runs the unit's command as a user that owns only the state directory."""
        command = re.search('^ExecStart=(.*)$', self(f'cat {UNIT}'), re.M)[1]
        self('mkdir -p /var/lib/curlew; chown -R 65000:65000 /var/lib/curlew')
        engine.docker('exec', '-d', '-u', '65000:65000', self.name, 'sh', '-c', f'echo $$ >/tmp/pid; exec {command}')
        wait_until(lambda: self('curlew status || true').startswith('Node 1 serves alone.'), what='a healthy node')
        self('curlew status')

    def stop(self):
        self('pid=$(cat /tmp/pid); kill $pid; while [ -e /proc/$pid/exe ]; do sleep 0.1; done')

    def close(self):
        engine.docker('rm', '-f', '-v', self.name, check=False)


@pytest.fixture
def machine(packages):
    made = Machine(packages)
    yield made
    made.close()


def install(machine, *packages):
    for package in packages:
        engine.docker('cp', str(package), f'{machine.name}:/tmp/{package.name}')
    return machine(f'dpkg -i {" ".join(f"/tmp/{package.name}" for package in packages)}')


@contextlib.contextmanager
def pretended_systemd(machine):
    """Replaces the tools that packages use to control systemd with stubs, which log their arguments. Every service
    appears to be running."""
    tools = '/usr/local/bin/systemctl /usr/local/bin/deb-systemd-invoke'
    machine(f'mkdir -p /run/systemd/system; for tool in {tools}; do printf \'#!/bin/sh\\necho "$@" >>/tmp/asked\\n\' >$tool; chmod +x $tool; done')
    yield
    machine(f'rm -r {tools} /run/systemd/system')


def raise_version(package, directory):
    """Returns a copy of the package with a higher version, as if it were built from a later commit."""
    content, later = directory / package.stem, directory / f'later-{package.name}'
    engine.run('dpkg-deb', '-R', str(package), str(content))
    control = content / 'DEBIAN/control'
    control.write_text(re.sub('^Version: .*$', f'Version: {NEXT}', control.read_text(), flags=re.M))
    engine.run('dpkg-deb', '--root-owner-group', '-b', str(content), str(later))
    return later


@pytest.mark.long
def test_packages_install_upgrade_and_uninstall_cleanly(machine, packages, tmp_path):
    install(machine, *packages)
    assert machine(f'systemd-analyze verify --man=no {UNIT} 2>&1') == ''
    machine.start()
    machine('curlew put /kept "through an upgrade"')
    machine.stop()
    with pretended_systemd(machine):
        told = install(machine, *(raise_version(package, tmp_path) for package in packages))
    asked = machine('cat /tmp/asked')
    assert 'is-active' in asked and not re.search('start|stop', asked) and 'systemctl restart curlewd' in told
    assert machine("dpkg-query -W -f '${Version} ' curlew curlewd").split() == [NEXT, NEXT]
    machine.start()
    assert machine('curlew get /kept') == 'through an upgrade'
    machine.stop()
    machine('dpkg -r curlew curlewd')
    left = machine.changed()
    assert '/etc/default/curlewd' in left and '/var/lib/curlew/identity' in left
    assert [path for path in left if not path.startswith(('/etc/default/curlewd', '/var/lib/curlew'))] == []
    machine('dpkg -P curlew curlewd')
    assert machine.changed() == []
