# SPDX-License-Identifier: Apache-2.0
"""`curlewd setup` makes a machine a node of the key's cluster. Each machine here is a loopback address, a mount
namespace and a stand-in for systemctl. tests/containers/test_machines.py has real ones."""
import contextlib
import os
import re
import shutil
import signal
import socket
import subprocess
import time
from concurrent.futures import ThreadPoolExecutor

import pytest

from harness import certificates
from harness.client import Client, expect
from harness.cluster_keys import Key, described, replace
from harness.loopback import Loopback
from harness.needs import needs
from harness.node import FAULTS, Daemon, binary, environment
from harness.pace import patience
from harness.wait import wait_until
from harness.zookeeper.zk_files import Server

pytestmark = needs('root', 'mount namespace')

GROUP = 61998
RESTARTED = 'ready\ncurlewd: restarting the node\n'
# Keeps its state in /run. It kills its caller at the verb in $KILL_AT.
SYSTEMCTL = '''#!/bin/sh
runs() { ! flock -n /run/held true; }
if [ $1 = show ]; then
    case $4 in
    LoadState) [ $6 != curlewd.service ] || echo loaded;;
    Environment) cat /run/environment;;
    ActiveState) runs && echo active;;
    esac
    exit 0
fi
[ "$KILL_AT" != $2 ] || exec kill -9 $PPID
case $2 in
enable) touch /run/enabled;;
stop | restart) ! runs || kill $(cat /run/pid); flock /run/held true;;
esac
case $2 in start | restart)
    runs && exit 0
    exec 9>/run/held; flock 9
    env -i $(cat /run/environment) $(grep -s ^CURLEW /etc/default/curlewd) "$NODE" --data-dir /var/lib/private/curlew </dev/null >>/run/log 2>&1 &
    echo $! >/run/pid;;
esac
'''


class Machine:
    def __init__(self, root, host):
        self.root, self.host, self.data = root, host, root / 'var/lib/private/curlew'
        for place in 'etc/default', 'etc/systemd/system', 'var/lib/private', 'run/systemd/system', 'bin':
            (root / place).mkdir(parents=True)
        for name, text in {'bin/systemctl': SYSTEMCTL, 'bin/groupadd': f'#!/bin/sh\necho $3:x:{GROUP}: >>/etc/group\n', 'etc/group': 'root:x:0:\n',
                           'bin/journalctl': '#!/bin/sh\ntail -n 5 /run/log\n', 'etc/nsswitch.conf': 'hosts: files\n',
                           'run/environment': f'CURLEW_LISTEN={host}:2181', 'run/log': '', 'run/pid': '', 'run/held': ''}.items():
            (root / name).write_text(text)
            (root / name).chmod(0o755)

    def run(self, *words, text='', status=0, **variables):
        script = ''.join(f'mount -n --bind "$0/{place}" /{place}; ' for place in ('var/lib', 'run', 'etc')) + 'umask 077; exec "$@"'
        done = subprocess.run(['unshare', '--mount', 'sh', '-ec', script, self.root, *words], input=text, capture_output=True, text=True, check=False,
                              timeout=patience(90), env=environment(PATH=f'{self.root}/bin:{os.environ["PATH"]}', NODE=binary(), **variables))
        assert done.returncode == status and not FAULTS.search((done.stderr + self.log()).replace('level=error', '')), (done, self.log())
        return done.stdout + done.stderr

    def setup(self, text, *options, **more):
        return self.run(binary(), 'setup', '--peer-address', self.host, *options, text=text, **more)

    def install(self):
        """Starts the service without settings, as the package does. Returns a client."""
        self.run('systemctl', '-q', 'start')
        wait_until(lambda: subprocess.run([binary(), 'health', '--listen', f'{self.host}:2181'], capture_output=True, check=False).returncode == 0,
                   30, 'the service is ready', self.log)
        return Client(2181, host=self.host)

    def stop(self):
        self.run('systemctl', '-q', 'stop')

    def log(self):
        return (self.root / 'run/log').read_text()

    def state(self):
        """Returns the settings, and the process of the service."""
        return {path: path.read_bytes() for path in (*(self.root / 'etc').rglob('*'), self.root / 'run/pid') if path.is_file()}

    def refused(self, text, *options):
        before = self.state()
        said = self.setup(text, *options, status=1)
        assert self.state() == before
        return said


@pytest.fixture
def machines(tmp_path):
    with contextlib.closing(Loopback(4)) as network, contextlib.ExitStack() as stack:
        made = [Machine(tmp_path / f'machine{number}', network.client_address(number)) for number in network.nodes()]
        for machine in made:
            stack.callback(machine.stop)
        yield made


@pytest.fixture
def key(tmp_path, machines):
    return Key(tmp_path, 'prod', *(machine.host for machine in machines[:3]))


def test_a_cluster_is_set_up_in_any_order_and_then_repeated_grown_and_given_a_new_key(tmp_path, machines, key):
    a, b, c, d = machines
    b.install()
    c.install()
    assert f'curlewd setup --new on {a.host}' in c.setup(key.text)
    assert a.setup(key.text, '--new', '--max-connections', '500') == 'ready\n'
    assert 'never used' in b.setup(key.text, '--new')
    assert key.curlew('@prod', 'status').startswith('All is well: node')
    stored = (a.root / 'etc/curlew/cluster.key').stat()
    assert (stored.st_mode & 0o777, stored.st_uid, stored.st_gid) == (0o640, 0, GROUP) and (a.root / 'run/enabled').exists()
    assert 'SupplementaryGroups=curlew-keys' in (a.root / 'etc/systemd/system/curlewd.service.d/curlew-cluster-key.conf').read_text()
    assert Client(2181, host=a.host).get('/').status == 401

    before = [machine.state() for machine in machines]
    for machine, options in (a, ['--new']), (a, []), (b, []), (c, ['--new']):
        assert machine.setup(key.text, *options).startswith('ready\n')
    assert 'CURLEW_MAX_CONNECTIONS=500 stays' in a.setup(key.text)
    assert [machine.state() for machine in machines] == before

    new = Key(tmp_path, 'new', c.host, b.host, a.host)
    assert 'has another cluster key' in d.refused(new.text) and 'has another cluster key' in a.refused(new.text)
    assert 'does not accept this cluster key' in a.refused(new.text + key.text)
    assert d.setup(key.text) == 'ready\n' and f'n8\t{d.host}:2190\tspare' in key.curlew('@prod', 'members')
    assert f'{b.host} is another node' in d.refused(key.text, '--peer-address', b.host)

    for machine in a, b, c:
        machine.setup(key.text + new.text)
    assert f'the node at {d.host} does not accept' in a.refused(new.text + key.text)  # a member that no key names
    d.stop()
    assert 'has another cluster key' in d.refused(new.text)
    for text in new.text + key.text, new.text:
        for machine in a, b, c:
            assert machine.setup(text).startswith('ready\n')
    assert all(machine.log().count('msg="starting"') == starts for machine, starts in ((a, 1), (b, 2), (c, 2)))
    assert d.setup(new.text) == 'ready\n' and new.curlew('@new', 'whoami').startswith('root\n')
    for machine in machines:
        machine.stop()
    assert 'belongs to a cluster with another key' in a.refused(key.text)


def test_the_first_host_keeps_its_data_and_rejoins_after_a_reinstallation(machines, key):
    a, b, c, _ = machines
    for machine in a, b:
        expect(machine.install().put('/mine', machine.host), 201)
    assert 'holds a cluster that has been used' in b.refused(key.text)
    b.stop()
    assert 'holds a cluster that has been used' in b.refused(key.text)
    assert b.install().data('/mine') == b.host.encode()
    b.stop()
    shutil.rmtree(b.data)
    a.setup(key.text, '--new')
    for machine in b, c:
        machine.setup(key.text)
    assert key.curlew('@prod', 'members').count('\tvoting\t') == 3

    a.stop()
    shutil.rmtree(a.data)
    assert a.setup(key.text, '--new').startswith('ready\n')  # the cluster exists, so the node joins it
    assert Client(2181, host=a.host, token=key.token).data('/mine') == a.host.encode()


def test_new_creates_no_cluster_beside_one_that_lacks_its_quorum(machines, key):
    a, b, c, _ = machines
    for machine in a, b, c:
        machine.setup(key.text, '--new')
    key.curlew('@prod', 'put', '/mine', 'x')
    for machine in a, c:
        machine.stop()
    shutil.rmtree(a.data)
    a.setup(key.text, '--new', status=-signal.SIGKILL, KILL_AT='start')
    assert not (a.data / 'identity').exists()
    assert c.setup(key.text) == 'ready\n' and a.setup(key.text, '--new') == 'ready\n'
    assert Client(2181, host=a.host, token=key.token).data('/mine') == b'x'


def test_a_node_that_does_not_start_gets_its_former_settings(machines, key):
    a = machines[0]
    a.setup(key.text, '--new')
    before = (a.root / 'etc/default/curlewd').read_text()
    said = a.setup(key.text, '--audit', '/proc/audit.log', status=1)
    assert 'msg="cannot start"' in said and 'its former settings' in said
    assert (a.root / 'etc/default/curlewd').read_text() == before and a.setup(key.text) == 'ready\n'
    assert 'does not move its data' in a.refused(key.text, '--data-dir', a.root / 'other')


def test_a_cluster_without_tls_gets_it_node_by_node_and_keeps_its_plain_zookeeper_clients(machines, key):
    hosts = ','.join(machine.host for machine in machines[:3])
    for machine in machines[:3]:
        (machine.root / 'etc/default/curlewd').write_text(f'CURLEW_PEERS={hosts}\nCURLEW_PEER_ADDRESS={machine.host}\n')
        machine.run('systemctl', '-q', 'start')
    expect([machine.install() for machine in machines[:3]][0].put('/mine', 'x'), 201)
    assert [machine.setup(key.text).partition('\n')[0] for machine in machines[:3]] == ['waiting for the other nodes', 'ready', 'ready']
    assert key.curlew('@prod', 'get', '/mine') == 'x' and key.curlew('@prod', 'status').startswith('All is well')
    assert all('name=--zookeeper-plain value="all"' in machine.log() for machine in machines[:3])


def test_refusals_change_nothing(tmp_path, machines, key):
    a = machines[0]
    with socket.create_server((a.host, 2181)):
        assert 'another program listens' in a.refused(key.text)
    a.install()
    header, _, blocks = key.text.partition('-----')
    for text, reason in (('', 'it is empty'), (key.authority.read_text(), 'NAME.pem is for clients'), (key.text[:-60], 'damaged or cut off'),
                         ('-----' + blocks, 'names no hosts'), (key.text.replace(key.token, key.token[:9]), 'its root-token must have'),
                         (key.text.replace(',', ' '), 'the line "peers" of the cluster key is damaged'), ('#' * 17_000_000, 'larger than 16 MiB')):
        said = a.refused(text)
        assert reason in said and key.token not in said
    for joint in ' ', '':
        assert 'has lost its line ends' in a.refused(key.text.replace('\n', joint), '--peers', a.host)
    assert 'no such address' in a.refused(key.text, '--peer-address', '192.0.2.1')
    assert 'd.example has no address' in a.refused(key.text, '--peer-address', 'd.example')
    assert 'give --peer-address' in a.run(binary(), 'setup', text=key.text, status=1)
    assert 'from standard input' in a.run(binary(), 'setup', key.file, status=64)
    (a.root / 'etc/default/curlewd').write_text('CURLEW_PEERS=x,y,z\n')
    assert 'but this node has CURLEW_PEERS=x,y,z' in a.refused(key.text)


def test_a_single_node_takes_another_key_only_until_it_is_used(tmp_path, machines):
    a = machines[0]
    first, second = (Key(tmp_path, name, a.host) for name in ('first', 'second'))
    for key in first, second:
        assert a.setup(key.text, '--new').startswith('ready')
    second.curlew('@second', 'put', '/mine', 'x')
    assert 'belongs to a cluster with another key' in a.refused(first.text, '--new')
    a.stop()
    assert 'belongs to a cluster with another key' in a.refused(first.text, '--new')
    assert a.setup(second.text) == 'ready\n' and second.curlew('@second', 'get', '/mine') == 'x'


def test_an_interrupted_command_can_be_repeated(machines, key):
    a = machines[0]
    a.install()
    for verb in 'stop', 'daemon-reload', 'start':
        a.setup(key.text, '--new', status=-signal.SIGKILL, KILL_AT=verb)
    assert a.setup(key.text.replace('\n', '\r\n'), '--new') == 'ready\n'
    assert b'Node 1 serves alone' in key.curlew.run('@prod', 'status').stdout


@needs('certtool')
def test_the_key_of_the_present_authority_replaces_the_nodes_certificate(tmp_path, machines):
    a, files = machines[0], tmp_path / 'files'
    certificates.make_node_options(files, a.host)
    (a.root / 'run/environment').write_text(
        f'CURLEW_LISTEN={a.host}:2181 CURLEW_PEERS={a.host} CURLEW_PEER_ADDRESS={a.host} CURLEW_PEER_AUTHORITY={files}/authority.pem ' + ' '.join(
            f'CURLEW_{use}_CERTIFICATE={files}/node.pem CURLEW_{use}_KEY={files}/node.key' for use in ('PEER', 'TLS')))
    expect(a.install().put('/mine', 'x'), 201)
    for said in RESTARTED, 'ready\n':
        assert a.setup((files / 'authority.key').read_text() + (files / 'authority.pem').read_text()) == said
        assert described(files / 'authority.pem', a.host)['subject'] == ((('commonName', 'Curlew node'),),)
    token = a.run(binary(), 'token', '--data-dir', a.data).strip()
    assert Client(2181, host=a.host, token=token).data('/mine') == b'x'


def test_take_over_stores_the_key_and_setup_keeps_its_settings(tmp_path, machines):
    a = machines[0]
    key, cfg = Key(tmp_path, 'prod', a.host), tmp_path / 'zoo.cfg'
    Server(tmp_path / 'data').create('/a', b'value')
    cfg.write_text(f'dataDir={tmp_path}/data\nclientPort=2181\nclientPortAddress={a.host}\n')
    for path in tmp_path, *tmp_path.glob('data/**/*'), tmp_path / 'data', cfg:
        path.chmod(0o755)
    with socket.create_server((a.host, 2181)):
        before = a.state()
        assert 'NAME.pem is for clients' in a.run(binary(), 'take-over', cfg, '--cluster-key', key.authority, status=1) and a.state() == before
        assert 'ready to take over' in a.run(binary(), 'take-over', cfg, '--cluster-key', key.file)
        assert 'waits to take over ZooKeeper' in a.refused(key.text)
    wait_until(lambda: key.curlew.run('@prod', 'get', '/a').stdout == b'value', 60, 'the node has taken over', a.log)
    block = (a.root / 'etc/default/curlewd').read_text()
    assert a.setup(key.text) == RESTARTED and (a.root / 'etc/default/curlewd').read_text().endswith(block)
    assert key.curlew('@prod', 'get', '/a') == 'value'


def test_clients_use_the_name_in_the_key_if_the_node_has_run_with_an_address(tmp_path, machines):
    a = machines[0]
    (a.root / 'etc/hosts').write_text(f'{a.host} a.example\n')
    (a.root / 'etc/default/curlewd').write_text(f'CURLEW_PEERS={a.host}\n')
    key = Key(tmp_path, 'prod', 'a.example')
    said = a.run(binary(), 'setup', '--new', text=key.text)
    assert said.startswith('ready\n') and said.endswith(f'has all these names: {a.host} a.example\n')
    described(key.authority, a.host, name='a.example')
    assert [each['client'] for each in Client(2181, host=a.host, token=key.token).request('GET', '/v1/cluster').json['members']] == ['https://a.example:2181']


def test_a_directory_is_prepared_for_another_supervisor(tmp_path, machines, key):
    a = machines[0]
    replace(tmp_path / 'own.key', key.text)
    said = a.setup('', '--new', '--data-dir', tmp_path / 'node', '--cluster-key', tmp_path / 'own.key', '--listen', f'{a.host}:2181')
    assert not (a.root / 'etc/curlew').exists()
    node = Daemon(tmp_path / 'node', listen=f'{a.host}:2181', host=a.host,
                  environ=dict(line.split('=', 1) for line in said.splitlines() if line.startswith('CURLEW_')))
    with contextlib.ExitStack() as stack:
        stack.callback(node.start().stop)
        assert b'Node 1 serves alone' in key.curlew.run('@prod', 'status').stdout
    said = a.setup(key.text, '--new', '--data-dir', tmp_path / 'node')
    assert 'CURLEW_CLUSTER_KEY=/etc/curlew/cluster.key\n' in said and 'the key is stored in /etc/curlew/cluster.key' in said
    assert (a.root / 'etc/curlew/cluster.key').stat().st_mode & 0o777 == 0o600


def test_a_second_name_is_mentioned_because_browsers_need_it(machines, key):
    a = machines[0]
    assert 'browser' not in a.setup(key.text, '--new')
    assert f'`curlew browser-pem` that has all these names: {a.host} lb.example\n' in a.setup(key.text, '--allowed-host', 'lb.example')


def test_the_root_token_is_withdrawn_as_in_the_manual_unless_the_node_does_not_start(machines, key):
    a = machines[0]
    a.setup(key.text, '--new')
    without = re.sub('(?m)^root-token.*\n', '', key.text)
    assert 'its former settings' in a.setup(without, '--audit', '/proc/audit.log', status=1)
    assert (a.root / 'etc/curlew/cluster.key').read_text() == key.text
    assert a.setup(without).startswith('ready\n')
    assert Client(2181, host=a.host, token=key.token).get('/').status == 401
    assert Client(2181, host=a.host, token=a.run(binary(), 'token', '--data-dir', a.data).strip()).get('/').status == 200


def test_the_replacement_of_a_dead_host_does_not_wait_for_it(machines, key):
    a, b, c, d = machines
    for machine in a, b, c:
        machine.setup(key.text, '--new')
    c.stop()
    began = time.monotonic()
    assert d.setup(key.text) == 'ready\n' and time.monotonic() - began < 30  # setup's own deadline


def test_the_last_host_waits_for_a_member_that_was_silent_for_a_moment(machines, key):
    a, b, c, _ = machines
    a.setup(key.text, '--new')
    b.setup(key.text)
    b.stop()  # a node that has just joined is silent too, until it has opened its data

    def finish():
        return c.setup(key.text), key.curlew.run('@prod', 'status').stdout
    with ThreadPoolExecutor() as pool:
        finished = pool.submit(finish)
        wait_until(lambda: 'this node joined the cluster' in c.log(), 30, 'the last node has joined', c.log)
        b.install()
        said, status = finished.result()
    assert said == 'ready\n' and b'All is well' in status, status


def test_a_clone_does_not_move_a_node_that_runs(machines, key):
    a, b, c, d = machines
    for machine in a, b, c:
        machine.setup(key.text, '--new')
    b.stop()
    for place in 'etc', 'var':
        shutil.copytree(b.root / place, d.root / place, dirs_exist_ok=True)
    b.setup(key.text)
    assert f'a copy of node 2, which still runs at {b.host}' in d.refused(key.text)
    settings = d.root / 'etc/default/curlewd'
    settings.write_text(re.sub('CURLEW_PEER_ADDRESS=.*\n', '', settings.read_text()))  # the list has the address too
    assert 'a copy of node 2' in d.refused(key.text)

    shutil.rmtree(d.data)
    assert d.setup(key.text).startswith('ready\n')
    assert re.findall(r'(?m)^(n[28])\t(.*?):', key.curlew('@prod', 'members')) == [('n2', b.host), ('n8', d.host)]


def test_a_node_moves_to_another_port_and_to_another_machine(machines, key):
    a, b, c, d = machines
    for machine in a, b, c:
        machine.setup(key.text, '--new')
    assert b.setup(key.text, '--peer-address', f'{b.host}:2191').startswith('ready\n')
    b.stop()
    for place in 'etc', 'var':
        shutil.copytree(b.root / place, d.root / place, dirs_exist_ok=True)
    assert d.setup(key.text).startswith('ready\n')
    wait_until(lambda: f'n2\t{d.host}:' in key.curlew('@prod', 'members'), 30, 'the cluster has the new address')


def test_a_restart_is_reported_and_needs_another_value(machines, key):
    a = machines[0]
    a.setup(key.text, '--new')
    settings, process = a.root / 'etc/default/curlewd', (a.root / 'run/pid').read_text()
    settings.write_text(settings.read_text() + 'CURLEW_CREATE_CLUSTER=never\n export\tCURLEW_CLUSTER_NAME=mine\n')  # the first as in a restore
    assert a.setup(key.text) == 'ready\ncurlewd: systemd ignores the line for CURLEW_CLUSTER_NAME in /etc/default/curlewd: remove the word export\n'
    assert (a.root / 'run/pid').read_text() == process
    settings.write_text(settings.read_text().replace('export', '#') + 'CURLEW_HTTP2=off\n')
    assert a.setup(key.text) == RESTARTED and (a.root / 'run/pid').read_text() != process
