# SPDX-License-Identifier: Apache-2.0
"""`curlewd take-over` arms a data directory or the package's service. A refusal changes nothing."""
import contextlib
import os
import shutil
import signal
import socket
import subprocess
import sys

import pytest

from harness.client import Client, expect
from harness.needs import need
from harness.node import FAULTS, Daemon, binary, environment
from harness.pace import patience
from harness.zookeeper.zk_files import Server
from .adopt_checks import adopt, contents, running

pytestmark = pytest.mark.on_disk  # a machine's files must be in /tmp
USER, DAEMON_GROUP = 61999, 1
DROP_IN = 'etc/systemd/system/{}.service.d/curlew-take-over.conf'
CONDITION = 'ConditionPathExists=!/var/lib/private/curlew/zookeeper-replaced\n'
LASTING_FENCE = '/etc/curlew-replaced-zookeeper'
PLACES = ('etc/default', 'etc/systemd/system', 'var/lib', 'run')

# Keeps its state in /run. It kills its caller at the verb in $KILL_AT.
SYSTEMCTL = '''#!/bin/sh
state() { if [ -e /run/$1 ]; then echo $2; else echo no; fi; }
stop() { [ ! -s /run/active ] || kill -9 $(cat /run/active); flock /run/held rm -f /run/active; }
if [ $1 = show ]; then
    case $4 in
    LoadState) [ $6 = curlewd.service ] || [ $6 = zookeeper.service ] && echo loaded;;
    Environment) echo "$UNIT_ENVIRONMENT";;
    UnitFileState) state enabled enabled;;
    ActiveState) state active active;;
    RequiredBy | BoundBy | RequisiteOf) [ $6 = zookeeper.service ] && printenv $4;;
    esac
    exit 0
fi
[ "$KILL_AT" != $2 ] || exec kill -9 $PPID
case $2 in
enable) touch /run/enabled;;
disable) rm -f /run/enabled;;
stop) stop;;
start) touch /run/active;;
restart)
    stop
    [ -z "$BROKEN" ] || exit 0
    exec 9>/run/held; flock 9
    env $(grep ^CURLEW /etc/default/curlewd) "$NODE" --data-dir /var/lib/private/curlew >/run/log 2>&1 &
    echo $! >/run/active;;
esac
'''


class ZooKeeper:
    """The files of a server, and a socket at its client port."""

    def __init__(self, directory, port):
        self.server, self.cfg, self.port = Server(directory / 'data'), directory / 'zoo.cfg', port
        self.server.create('/a', b'value')
        self.configure()

    def configure(self, *lines):
        self.cfg.write_text('\n'.join([f'dataDir={self.server.directory}', 'tickTime=2000', f'clientPort={self.port}', 'clientPortAddress=127.0.0.1', *lines]))

    def take_over(self, *options, status=0, prefix=(), **variables):
        done = subprocess.run([*prefix, binary(), 'take-over', self.cfg, *options], capture_output=True, text=True, env=environment(**variables),
                              timeout=patience(60), check=False)
        assert done.returncode == status and not FAULTS.search(done.stderr), done
        return done


@pytest.fixture
def zookeeper(tmp_path):
    with socket.create_server(('127.0.0.1', 0)) as listener:
        yield ZooKeeper(tmp_path / 'zookeeper', listener.getsockname()[1])


@pytest.fixture
def target(tmp_path):
    return tmp_path / 'curlew'


def refusal(zookeeper, target, *options):
    before = contents(target.parent)
    done = zookeeper.take_over('--data-dir', target, *options, status=1)
    assert done.stdout == '' and contents(target.parent) == before
    return done.stderr


# ---- With --data-dir -----------------------------------------------------------------------------


def test_output_is_an_env_file_and_stays_the_same(zookeeper, target):
    options = '--data-dir', target, '--allowed-host', 'a', '--allowed-host', 'b', '--max-body-bytes=2MiB'
    tried = zookeeper.take_over('--dry-run', *options)
    assert not target.exists() and 'would adopt' in tried.stderr
    assert dict(line.split('=', 1) for line in tried.stdout.splitlines()) == {
        'CURLEW_DATA_DIR': str(target), 'CURLEW_ALLOWED_HOST': 'a,b', 'CURLEW_MAX_BODY_BYTES': '2MiB', 'CURLEW_CREATE_CLUSTER': 'never',
        'CURLEW_LISTEN': f'127.0.0.1:{zookeeper.port}', 'CURLEW_ZOOKEEPER_TIMEOUT_MIN': '4s', 'CURLEW_ZOOKEEPER_TIMEOUT_MAX': '40s'}
    for _ in range(2):
        done = zookeeper.take_over(*options)
        assert done.stdout == tried.stdout and f'{target}/zookeeper-replaced' in done.stderr
        assert (target / 'take-over').read_text() == f'keep-all\n{zookeeper.cfg}\n'
    (target / 'take-over').rename(target / 'zookeeper-replaced')
    done = zookeeper.take_over(*options)
    assert done.stdout == tried.stdout and 'under way or done' in done.stderr and not (target / 'take-over').exists()


def test_one_server_of_an_ensemble_is_enough(zookeeper, target, tmp_path):
    zookeeper.server = Server(tmp_path / 'member', voters=3, myid=2)
    zookeeper.server.create('/a', b'value')
    zookeeper.configure(*(f'server.{number}=127.0.0.{number}:1:2' for number in (1, 2, 3)))
    done = zookeeper.take_over('--data-dir', target)
    assert 'CURLEW_PEERS=1=127.0.0.1:2190,2=127.0.0.2:2190,3=127.0.0.3:2190\nCURLEW_ID=2\n' in done.stdout
    assert 'peer port has no secret' in done.stderr and 'stopped-last' not in done.stderr and 'may be missing' not in done.stderr


def test_curator_is_mentioned_if_it_learns_addresses_from_the_servers(zookeeper, target, tmp_path):
    zookeeper.server = Server(tmp_path / 'member', voters=3, myid=2)
    zookeeper.server.create('/a', b'value')
    for ending in '', f';127.0.0.1:{zookeeper.port}':
        zookeeper.configure(*(f'server.{number}=127.0.0.{number}:1:2{ending}' for number in (1, 2, 3)))
        assert ('give such clients all addresses' in zookeeper.take_over('--data-dir', target, '--dry-run').stderr) == bool(ending)


def test_an_address_that_the_node_could_not_listen_on_is_refused(zookeeper, target, tmp_path):
    """The addresses are reserved for documentation, and are only bound."""
    zookeeper.server = Server(tmp_path / 'member', voters=3, myid=2)
    zookeeper.server.create('/a', b'value')
    zookeeper.configure('quorumListenOnAllIPs=true', *(f'server.{number}=198.51.100.{number}:1:2' for number in (1, 2, 3)))
    for more in [], ['--dry-run'], ['--peers', 'a,b,c', '--peer-address', '198.51.100.2']:
        said = refusal(zookeeper, target, *more)
        assert '198.51.100.2:2190: this machine has no such address' in said and 'host names' in said
    assert 'CURLEW_ID=2\n' in zookeeper.take_over('--data-dir', target, '--dry-run', '--peers', 'a,b,c').stdout
    zookeeper.configure('clientPortAddress=198.51.100.2')
    assert f'198.51.100.2:{zookeeper.port}: this machine has no such address' in refusal(zookeeper, target)


def test_security_settings_of_the_file_and_the_process_need_consent(zookeeper, target):
    zookeeper.configure('ssl.keyStore.password=hunter2')
    command = [sys.executable, '-c', 'input()', 'x' * 50_000, '-Dzookeeper.skipACL=yes', '-Dzookeeper.log.dir=/a', '-Djute.maxbuffer=0x400000',
               '-Dcom.sun.management.jmxremote.ssl=true', 'org.apache.zookeeper.server.quorum.QuorumPeerMain', 'zoo.cfg']
    with subprocess.Popen(command, cwd=zookeeper.cfg.parent, stdin=subprocess.PIPE, stderr=subprocess.DEVNULL):
        said = refusal(zookeeper, target)
        assert said.endswith('--without ssl.keyStore.password,skipACL\n') and 'jute.maxbuffer' in said and 'hunter2' not in said
        zookeeper.take_over('--data-dir', target, '--without', 'skipACL', '--without=other,ssl.keyStore.password')


def test_other_refusals_change_nothing(zookeeper, target):
    assert 'hunter2' not in refusal(zookeeper, target, '--root-token-file', 'hunter2')
    target.mkdir()
    (target / 'notes').touch()
    assert 'holds other files' in refusal(zookeeper, target) and 'holds other files' in refusal(zookeeper, target, '--dry-run')
    (target / 'notes').unlink()
    zookeeper.server.create('/' + 'n' * 9000, b'')
    assert 'give --leave-out' in refusal(zookeeper, target)
    zookeeper.take_over('--data-dir', target, '--leave-out')
    assert (target / 'take-over').read_text().startswith('leave-out\n')


def test_only_a_node_that_holds_nothing_gives_way(zookeeper, target):
    waiting = Daemon(target, '--create-cluster', 'never', '--peers', '127.0.0.1:1,127.0.0.1:2', '--peer-address', f'127.0.0.2:{zookeeper.port}').spawn()
    assert waiting.wait_line('starting as a new node')
    waiting.kill()
    zookeeper.take_over('--data-dir', target)
    assert not list(target.glob('identity*'))
    shutil.rmtree(target)
    with running(target):
        assert 'in use' in zookeeper.take_over('--data-dir', target, status=1).stderr
    assert 'never used' in zookeeper.take_over('--data-dir', target).stderr and not list(target.glob('identity*'))
    shutil.rmtree(target)
    with running(target) as node:
        expect(Client(node.port).put('/a', 'x'), 201)
    assert 'holds the data of a Curlew node' in refusal(zookeeper, target)
    shutil.rmtree(target)
    assert adopt(zookeeper.server.directory, '--prepare', '--data-dir', target).status == 0
    zookeeper.take_over('--data-dir', target)


# ---- The service ---------------------------------------------------------------------------------


class Machine:
    """Directories that replace the machine's own in a mount namespace, and a fake systemctl."""

    def __init__(self, root, zookeeper):
        self.root, self.zookeeper = root, zookeeper
        self.defaults, self.data = root / 'etc/default/curlewd', root / 'var/lib/private/curlew'
        for place in (*PLACES, 'run/systemd/system', 'bin'):
            (root / place).mkdir(parents=True)
        (root / 'bin/systemctl').write_text(SYSTEMCTL)
        (root / 'bin/systemctl').chmod(0o755)

    def take_over(self, *options, **more):
        script = ''.join(f'mount -n --bind "$0/{place}" /{place}; ' for place in PLACES) + 'umask 077; exec "$@"'
        return self.zookeeper.take_over(*options, prefix=['unshare', '--mount', 'sh', '-ec', script, self.root],
                                        PATH=f'{self.root}/bin:{os.environ["PATH"]}', NODE=binary(), **more)

    def has(self, *names):
        return all((self.root / 'run' / name).exists() for name in names)

    def pretend_to_run(self):
        for name in ('enabled', 'active'):
            (self.root / 'run' / name).touch()

    def stop(self):
        with contextlib.suppress(FileNotFoundError, ValueError, ProcessLookupError):
            os.kill(int((self.root / 'run/active').read_text()), signal.SIGKILL)


@pytest.fixture
def machine(tmp_path, zookeeper):
    need('root', 'mount namespace')
    if not all(os.path.isdir('/' + place) for place in PLACES) or tmp_path.parts[1] != 'tmp':
        pytest.skip('NEEDS /etc/systemd/system, and temporary files in /tmp')
    made = Machine(tmp_path / 'root', zookeeper)
    yield made
    made.stop()


def test_service_is_armed_and_keeps_the_operators_settings(machine, zookeeper):
    own = '# mine\nCURLEW_MAX_BODY_BYTES=2MiB\nCURLEW_LOG_LEVEL=info'
    machine.defaults.write_text(own)
    machine.defaults.chmod(0o640)
    os.chown(zookeeper.server.directory, USER, DAEMON_GROUP)
    zookeeper.server.directory.chmod(0o750)
    done = machine.take_over('--cluster-name', 'prod', '--max-connections', '500', UNIT_ENVIRONMENT='"A=b c" CURLEW_ZOOKEEPER_TIMEOUT_MAX=90s')
    assert 'ready to take over' in done.stdout.splitlines()[-1] and 'curlewd health' in done.stderr and machine.has('enabled')
    text = machine.defaults.read_text()
    assert text.endswith(own + '\n') and 'CURLEW_CLUSTER_NAME=prod\n' in text and '1MiB' not in text and 'TIMEOUT_MAX' not in text
    assert [path.stat().st_mode & 0o777 for path in (machine.defaults, machine.data.parent, machine.root / DROP_IN.format('curlewd'))] == [0o640, 0o700, 0o644]
    assert (machine.root / DROP_IN.format('zookeeper')).read_text().endswith(CONDITION)
    assert (machine.root / DROP_IN.format('curlewd')).read_text().partition('[Service]\n')[2].splitlines()[:-1] == [
        f'BindReadOnlyPaths="-{zookeeper.cfg.parent}"', 'SupplementaryGroups=daemon', f'BindReadOnlyPaths="-{zookeeper.server.directory}"',
        f'BindReadOnlyPaths="-{zookeeper.server.directory}/version-2"']

    zookeeper.configure('minSessionTimeout=6000', 'maxCnxns=20000')
    machine.take_over('--cluster-name', 'live')
    again = dict(line.split('=', 1) for line in machine.take_over().stdout.splitlines() if line.startswith('CURLEW_'))
    assert [again[f'CURLEW_{name}'] for name in ('CLUSTER_NAME', 'MAX_CONNECTIONS', 'ZOOKEEPER_TIMEOUT_MIN')] == ['live', '500', '6s']
    assert all(machine.defaults.read_text().count(f'{name}=') == 1 for name in again)
    assert 'journalctl' in machine.take_over(status=1, BROKEN='yes').stderr
    (machine.data / 'zookeeper-replaced').touch()
    before = contents(machine.root)
    assert 'under way or done' in machine.take_over().stderr and contents(machine.root) == before


def test_service_refusals_change_nothing(machine, zookeeper):
    def refused(*options):
        before = contents(machine.root)
        said = machine.take_over(*options, status=1).stderr
        assert contents(machine.root) == before
        return said

    machine.defaults.write_text('CURLEW_LISTEN = "127.0.0.1:1"\n')
    assert 'is "127.0.0.1:1": remove that setting' in refused()
    assert 'another value in /etc/default/curlewd' in refused('--listen', f'127.0.0.1:{zookeeper.port}')
    machine.defaults.unlink()
    zookeeper.server.log.chmod(0o640)
    assert f'chgrp -R GROUP {zookeeper.server.directory}' in refused()
    zookeeper.server.log.chmod(0o600)
    os.chown(zookeeper.server.log, USER, DAEMON_GROUP)
    assert f'run: chmod -R g+rX {zookeeper.server.directory}' in refused()
    zookeeper.server.log.chmod(0o644)

    machine.data.parent.mkdir()
    with running(machine.data) as node:
        expect(Client(node.port).put('/a', 'x'), 201)
    machine.pretend_to_run()
    before = contents(machine.data), contents(machine.root / 'etc')
    assert 'holds the data of a Curlew node' in machine.take_over(status=1).stderr
    assert (contents(machine.data), contents(machine.root / 'etc')) == before and machine.has('enabled', 'active')
    (machine.root / 'run/systemd/system').rmdir()
    assert 'give --data-dir' in refused()


def test_interrupted_command_leaves_the_service_disabled_and_can_be_repeated(machine):
    machine.data.parent.mkdir()
    with running(machine.data):
        (machine.data / 'lock').unlink()
    for path in (machine.data, *machine.data.rglob('*')):
        os.chown(path, USER, USER)
    machine.pretend_to_run()
    for verb in ('stop', 'daemon-reload', 'enable'):
        machine.take_over(status=-signal.SIGKILL, KILL_AT=verb)
        assert not machine.has('enabled')
    assert [path.name for path in machine.data.rglob('*') if path.stat().st_uid != USER] == ['take-over']
    machine.take_over()
    assert machine.has('enabled')


def test_services_that_depend_on_zookeeper_are_named(machine):
    said = machine.take_over('--dry-run', BoundBy='exporter.service', RequisiteOf='solr.service').stderr
    assert 'exporter.service cannot run without zookeeper.service' in said and 'its Requisite= to Wants=' in said
    said = machine.take_over(RequiredBy='kafka.service').stderr
    assert 'systemctl stop --job-mode=ignore-dependencies zookeeper.service\n' in said and 'kafka.service would stop too' in said
    assert 'cannot run without' not in said


def test_a_replaced_zookeeper_is_not_taken_over_again_when_the_data_directory_is_gone(machine, zookeeper, tmp_path):
    machine.take_over()
    assert f'ConditionPathExists=!{LASTING_FENCE}\n' in (machine.root / DROP_IN.format('zookeeper')).read_text()
    machine.stop()
    (tmp_path / 'etc').mkdir()
    (tmp_path / LASTING_FENCE[1:]).touch()
    script = 'mount -n --bind "$0/etc" /etc; mount -n -t tmpfs none /var/lib; exec "$@"'
    done = zookeeper.take_over(prefix=['unshare', '--mount', 'sh', '-ec', script, tmp_path])
    assert f'done ({LASTING_FENCE} exists)' in done.stderr
