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
        self.hosts = ','.join(addresses)
        servers = [f'server.{number}={address}:2888:3888' for number, address in enumerate(addresses, 1) if len(addresses) > 1]
        for number, name in enumerate(self.names, 1):
            self.machines.run(name, f'printf "%s\\n" {" ".join(SETTINGS + servers)} >/etc/zookeeper/conf/zoo.cfg; '
                                    f'echo {number} >/var/lib/zookeeper/myid; systemctl enable zookeeper; systemctl start zookeeper')
        self.await_servers('zookeeper')

    def await_servers(self, service):
        """Checks that only this service runs on each host, and waits until it serves clients."""
        ask = "timeout 5 bash -c 'exec 3<>/dev/tcp/127.0.0.1/2181; printf srvr >&3; cat <&3' || true"
        for name in self.names:
            assert self.machines.run(name, 'for each in zookeeper curlewd; do systemctl -q is-active $each && echo $each; done; true') == service
            wait_until(lambda: 'Mode: ' in self.machines.run(name, ask), 90, f'{name} serves clients')
            assert ('curlew' in self.machines.run(name, ask)) == (service == 'curlewd')

    def start_program(self):
        self.program = Program(self.machines, self.hosts)
        wait_until(lambda: self.program.write('start')['queue'] == ['holder', 'rival'], 90, 'one client has the lock and one waits')
        self.owner, self.written = self.program.write('start')['owner'], sorted({'start', *self.written})

    def check_program(self, moment):
        """Checks that the program's session still holds the lock, and that none of its writes is missing."""
        self.written = sorted([*self.written, moment])
        assert self.program.write(moment) == {'lost': False, 'queue': ['holder', 'rival'], 'owner': self.owner, 'written': self.written}

    def request(self, method, path):
        """Returns a shell command that sends one ZooKeeper request."""
        return f'''python3 -c "from kazoo.client import KazooClient
client = KazooClient('{self.hosts}'); client.start(60); client.{method}('{path}'); client.stop()"'''

    def reboot(self, service):
        self.machines.reboot(self.names[0])
        self.reader.shell.run(f'on {self.names[0]}.example -O exit || true')  # the shared ssh connection is dead
        self.await_servers(service)

    def refuse_after_the_stop(self, switch):
        """Creates a znode that Curlew cannot store, after the preparation. The switch must fail and leave ZooKeeper
        running and enabled."""
        for name in self.names:
            self.machines.run(name, f'''cat >/usr/local/bin/curlewd <<'END'
#!/bin/sh
/usr/bin/curlewd "$@" || exit
{self.request("create", LONG_NAME)}
END
chmod +x /usr/local/bin/curlewd''')
        self.reader.type(*switch)
        assert 'cannot be kept' in self.reader.shell.stderr()
        self.await_servers('zookeeper')
        for name in self.names:
            assert self.machines.run(name, 'systemctl is-enabled zookeeper curlewd || true').split() == ['enabled', 'disabled']
            self.machines.run(name, 'rm -rf /usr/local/bin/curlewd /var/lib/private/curlew')
        self.machines.run(WORKSTATION, self.request('delete', LONG_NAME))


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


@pytest.mark.long(200)
@pytest.mark.parametrize('names', ['a', 'abc'])
def test_takeover_and_return_to_zookeeper_work(site, names):
    reader = site.reader
    (three_hosts, one_server), (switch_one, switch_three) = blocks(GUIDE, '1. Name the hosts'), blocks(GUIDE, '4. Switch')
    ways = [(one_server, switch_one), (three_hosts, switch_three)]
    name_hosts, switch = ways.pop(len(names) > 1)
    site.start_zookeeper()
    reader.type(*name_hosts)
    reader.follow(GUIDE, '2. Install Curlew without starting it')
    site.reboot('zookeeper')
    site.start_program()
    reader.follow(GUIDE, '3. Try it')
    site.refuse_after_the_stop(switch)
    site.check_program('refused')

    reader.type(*switch)
    site.await_servers('curlewd')
    reader.type(switch[0], ['a.example has switched'])  # running the switch again changes nothing
    site.await_servers('curlewd')
    reader.type('for host in $hosts; do on $host systemctl stop curlewd; done')
    reader.type(switch[0], ['a.example has switched'])  # even while Curlew is down
    reader.type('for host in $hosts; do on $host systemctl start curlewd; done')
    site.await_servers('curlewd')
    site.check_program('switched')
    reader.follow(GUIDE, '5. Check the cluster')
    reader.type(f'curlew sessions | grep {site.owner:x}', ['...adopted...'])
    reader.type('env -u CURLEW_TOKEN_FILE curlew put /outside open')
    reader.follow(GUIDE, '6. Restrict access')
    reader.type('! env -u CURLEW_TOKEN_FILE curlew put /outside closed && curlew get /outside', ['open'])
    site.reboot('curlewd')
    site.check_program('rebooted')

    site.program.stop()
    reader.follow(GUIDE, 'Return to ZooKeeper')
    site.await_servers('zookeeper')
    site.reboot('zookeeper')
    site.start_program()
    site.check_program('back')
    assert reader.untyped(GUIDE) == [command for command, _ in ways[0]]
