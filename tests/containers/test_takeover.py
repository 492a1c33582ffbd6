# SPDX-License-Identifier: Apache-2.0
"""Runs the takeover in docs/from-zookeeper.md word for word. Debian's ZooKeeper, Curlew's packages and systemd are
real."""
import json
import pathlib
import select
import subprocess

import pytest

from harness.pace import patience
from harness.wait import wait_until
from .lib.machines import Machines
from .lib.reader import WORKSTATION, Reader, blocks

GUIDE = 'docs/from-zookeeper.md'
SETTINGS = ['tickTime=2000', 'initLimit=10', 'syncLimit=5', 'dataDir=/var/lib/zookeeper', 'clientPort=2181']
FENCE = '/var/lib/curlew/zookeeper-replaced'
LONG_NAME = '/' + 'n' * 9000  # longer than Curlew's limit for paths


class Program:
    """Runs lib/holder.py on the workstation."""

    def __init__(self, machines, hosts):
        machines.copy(WORKSTATION, pathlib.Path(__file__).parent / 'lib/holder.py', '/root')
        self.process = subprocess.Popen(['docker', 'exec', '-i', machines.containers[WORKSTATION], 'python3', '/root/holder.py', hosts],
                                        stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)

    def write(self, name):
        print(name, file=self.process.stdin, flush=True)
        assert select.select([self.process.stdout], [], [], patience(90))[0], f'{name} is not written'
        return json.loads(self.process.stdout.readline())

    def stop(self):
        self.process.communicate(timeout=patience(60))


class Site:
    """Hosts that run ZooKeeper, its operator, and a program that holds a lock."""

    def __init__(self, reader, names):
        self.reader, self.machines, self.names = reader, reader.machines, names
        self.hosts, self.program, self.owner, self.written = None, None, None, []

    def start_zookeeper(self):
        """Configures servers and clients with addresses, not names. A host resolves its own name to 127.0.1.1, and
        other hosts cannot resolve it during a reboot."""
        self.machines.boot(*self.names)
        addresses = [self.machines.run(name, 'hostname -i') for name in self.names]
        # A single ZooKeeper 3.8.0 may never answer a client that connects during its start. kazoo waits for the session
        # timeout divided by the number of addresses, so it gets three.
        self.hosts = ','.join((addresses * 3)[:3])
        servers = [f'server.{number}={address}:2888:3888' for number, address in enumerate(addresses, 1) if len(addresses) > 1]
        for number, name in enumerate(self.names, 1):
            self.machines.run(name, f'printf "%s\\n" {" ".join(SETTINGS + servers)} >/etc/zookeeper/conf/zoo.cfg; '
                                    f'echo {number} >/var/lib/zookeeper/myid; systemctl enable zookeeper; systemctl start zookeeper')
        self.await_servers('zookeeper')

    def await_servers(self, service, *armed):
        """Checks that only these services run on each host, and waits until the first one serves clients."""
        ask = "timeout 5 bash -c 'exec 3<>/dev/tcp/127.0.0.1/2181; printf srvr >&3; cat <&3' || true"
        for name in self.names:
            active = self.machines.run(name, 'for each in zookeeper curlewd; do systemctl -q is-active $each && echo $each; done; true')
            assert active.split() == [service, *armed]
            wait_until(lambda: 'Mode: ' in self.machines.run(name, ask), 90, f'{name} serves clients')
            assert ('curlew' in self.machines.run(name, ask)) == (service == 'curlewd')

    def start_program(self):
        self.program = Program(self.machines, self.hosts)
        wait_until(lambda: self.program.write('start')['queue'] == ['holder', 'rival'], 90, 'one client has the lock and one waits')
        self.owner, self.written = self.program.write('start')['owner'], sorted({'start', *self.written})

    def check_program(self, moment):
        """Checks that the program's session still holds the lock, and that none of its writes is missing."""
        self.written = sorted([*self.written, moment])
        assert self.program.write(moment) == {'lost': False, 'missing': [], 'queue': ['holder', 'rival'], 'owner': self.owner, 'written': self.written}

    def request(self, method, path):
        """Returns a shell command that sends one ZooKeeper request."""
        return f'''python3 -c "from kazoo.client import KazooClient
client = KazooClient('{self.hosts}'); client.start(60); client.{method}('{path}'); client.stop()"'''

    def reboot(self, *services):
        self.machines.reboot(self.names[0])
        self.await_servers(*services)

    def await_status(self, text):
        for name in self.names:
            wait_until(lambda: text in self.machines.run(name, 'curlewd health || true'), 60, f'{name} says "{text}"')

    def everywhere(self, script):
        for name in self.names:
            self.machines.run(name, script)

    def refuse_after_the_stop(self, stop):
        """Creates a znode that Curlew cannot store. The nodes must leave the way free for ZooKeeper."""
        self.machines.run(WORKSTATION, self.request('create', LONG_NAME))
        self.reader.type(*stop)
        self.await_status('cannot be kept')
        wait_until(lambda: not any(self.machines.run(name, f'ls {FENCE} 2>/dev/null || true') for name in self.names), 60, 'no fence is left')
        self.everywhere('systemctl start zookeeper')
        self.await_servers('zookeeper', 'curlewd')
        self.machines.run(WORKSTATION, self.request('delete', LONG_NAME))
        self.await_status('ready to take over')


@pytest.fixture
def site(names, packages, tmp_path):
    machines = Machines(with_zookeeper=True)
    made = None
    try:
        made = Site(Reader(machines, packages, tmp_path), names)
        yield made
    finally:
        machines.close()
        if made:
            made.reader.shell.close()
            if made.program:
                made.program.stop()


@pytest.mark.long
@pytest.mark.parametrize('names', ['a', 'abc'])
def test_takeover_and_return_to_zookeeper_work(site, names):
    reader = site.reader
    (arm, ready), stop = blocks(GUIDE, 'The three commands')
    if len(names) == 1:
        arm, ready = arm.replace(' b.example c.example', ''), ['...', 'this node is ready to take over: stop ZooKeeper']
    site.start_zookeeper()
    site.start_program()
    reader.type(arm, ready)
    site.check_program('armed')
    if len(names) > 1:  # a single server would be taken over
        site.reboot('zookeeper', 'curlewd')
        site.await_status('ready to take over')
    site.refuse_after_the_stop(stop)
    site.check_program('refused')

    reader.type(*stop)
    site.await_servers('curlewd')
    site.check_program('switched')
    reader.follow(GUIDE, 'Check the cluster')
    site.everywhere('curlewd take-over /etc/zookeeper/conf/zoo.cfg')  # changes nothing
    for name in names:
        wait_until(lambda: not site.machines.run(name, 'systemctl show curlewd -P DropInPaths'), 30, "the node does not need ZooKeeper's group")
    site.everywhere('! systemctl -q is-enabled zookeeper')
    site.everywhere('systemctl stop curlewd')
    site.everywhere('systemctl enable zookeeper; systemctl start zookeeper; ! systemctl -q is-active zookeeper')
    site.everywhere('systemctl start curlewd')
    site.await_servers('curlewd')
    reader.type(f'as_admin sessions | grep {site.owner:x}', ['...adopted...'])
    reader.type('sudo apt install ./build/packages/curlew_*.deb; export CURLEW_URL=${hosts// /,}')
    reader.type('curlew put /outside open')
    reader.follow(GUIDE, 'Restrict access')
    reader.type('! curlew put /outside closed && curlew get /outside', ['open'])
    site.reboot('curlewd')
    site.check_program('rebooted')

    site.program.stop()
    reader.follow(GUIDE, 'Return to ZooKeeper')
    site.await_servers('zookeeper')
    site.reboot('zookeeper')
    site.start_program()
    site.check_program('back')
    assert len(reader.untyped(GUIDE)) == (len(names) == 1)
