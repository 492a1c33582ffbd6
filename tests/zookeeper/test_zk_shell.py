# SPDX-License-Identifier: Apache-2.0
"""zkCli.sh, ZooKeeper's own shell, prints the same with Curlew as with a real ZooKeeper."""
import pathlib
import re
import subprocess

import pytest

from harness.client import expect
from harness.needs import need, needs
from harness.pace import patience
from harness.zookeeper import ensemble

PROGRAM = pathlib.Path('/usr/share/zookeeper/bin/zkCli.sh')
# All commands of the shell, except those for quotas.
COMMANDS = """\
version
create /app hello
create /app again
create /none/below x
create -e /app/own mine
create -s /app/line- one
create -c /app/container
create -t 100000 /app/passing x
create -e /app/own/below x
ls /app
ls -s /app
ls -R /app
ls /none
get /app
get -s /app
get -w /app
stat /app
stat -w /app
set /app other
set -s /app third
set -v 9 /app fourth
get /none
addWatch /app
addWatch -m PERSISTENT /app/line
create /app/seen
set /app/seen x
removewatches /app
removewatches /app
getAllChildrenNumber /app
getEphemerals
getEphemerals /app
getAcl /app
getAcl -s /app
addauth digest ann:secret
whoami
setAcl /app/seen auth::cdrwa
getAcl /app/seen
setAcl /app/seen wrong
setAcl -v 9 /app/seen world:anyone:r
create /app/closed x world:anyone:r
create /app/closed/below
sync /app
config
config -c
reconfig -remove 3
delete /app
delete -v 9 /app/seen
delete /app/seen
delete /none
history
redo 2
printwatches
printwatches off
printwatches on
deleteall /app
ls /
close
ls /
connect
ls /
nonsense
quit
"""
# Output that differs from run to run.
PASSING = re.compile(r'(?<=Zxid = )0x\w+|(?<=time = ).*|127\.0\.0\.1:\d+')

# Another thread prints each event in two pieces, possibly in the middle of a line.
EVENT = re.compile(r'\nWATCHER::\n|\n(WatchedEvent .*)\n')


def told(port, logs):
    """Returns the shell's output lines, sorted, and then the events of znodes. Events of the connection are left out,
    because the shell may exit before it prints the last one."""
    done = subprocess.run([PROGRAM, '-server', f'127.0.0.1:{port}'], input=COMMANDS, capture_output=True, text=True, timeout=patience(60),
                          env={'PATH': '/usr/bin:/bin', 'ZOO_LOG_DIR': str(logs)}, check=False)
    events = [event for event in EVENT.findall(done.stdout) if event and 'type:None' not in event]
    return sorted(PASSING.sub('', line) for line in (EVENT.sub('', done.stdout) + done.stderr).splitlines()) + events


@pytest.mark.long
@needs('zookeeper', 'zkCli.sh')
def test_every_command_prints_the_same_as_with_zookeeper(daemon, tmp_path):
    zookeeper = ensemble.quick(tmp_path / 'zookeeper').start()
    try:
        expected = told(zookeeper.port, tmp_path)
    finally:
        zookeeper.stop()
    assert 'Created /app' in expected and any('type:NodeCreated' in line for line in expected)
    assert told(daemon.port, tmp_path) == expected


QUOTA_COMMANDS = """\
create /q
create /q/a 12345
create /q/a/x 678
create /q/b
listquota /q/a
delquota /q/a
setquota -n 5 /none
setquota -n 5 /q/a
listquota /q/a
setquota -n 9 /q
setquota -n 9 /q/a/x
setquota -n 1 /q/a
setquota -b 100 /q/a
listquota /q/a
setquota -N 7 /q/b
setquota -B 70 /q/b
listquota /q/b
ls -R /zookeeper/quota
delquota -n /q/a
delquota -B /q/b
listquota /q/a
listquota /q/b
delquota -b /q/a
listquota /q/a
delquota /q/a
listquota /q/a
ls /zookeeper/quota/q
delquota /q/b
ls /zookeeper/quota
ls /zookeeper/quota/q
setquota -n 4 /q
quit
"""


def quotas_told(port, version):
    """Runs the quota commands in the shell of this version, and returns the relevant output lines in order."""
    jars = f'{ensemble.class_path(version)}:/usr/share/java/commons-cli.jar'
    done = subprocess.run(['java', '-XX:TieredStopAtLevel=1', '-cp', jars, 'org.apache.zookeeper.ZooKeeperMain', '-server', f'127.0.0.1:{port}'],
                          input=QUOTA_COMMANDS, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, timeout=patience(60), check=False)
    return [line for line in done.stdout.splitlines() if re.search('/q|/none|^\\[|quota', line)]


def with_one_limit(line):
    """Converts a line of ZooKeeper to what Curlew prints: one limit as both the soft and the hard one. The commands
    above set only one of the two at a time."""
    found = re.fullmatch(r'(Output quota for \S+) count=(.*),bytes=(.*)=;byteHardLimit=(.*);countHardLimit=(.*)', line)
    if found is None:
        return line
    nodes, size = max(int(found[2]), int(found[5])), max(int(found[3]), int(found[4]))
    return f'{found[1]} count={nodes},bytes={size}=;byteHardLimit={size};countHardLimit={nodes}'


@pytest.mark.long
@pytest.mark.parametrize('version', ensemble.VERSIONS)
def test_quota_commands_print_the_same_as_with_zookeeper(daemon, api, zk, tmp_path, version):
    need(f'zookeeper {version}')
    zookeeper = ensemble.quick(tmp_path / 'zookeeper', version).start()
    try:
        expected = quotas_told(zookeeper.port, version)
    finally:
        zookeeper.stop()
    assert 'Output stat for /q/a count=2,bytes=8' in expected
    assert quotas_told(daemon.port, version) == [with_one_limit(line) for line in expected]
    assert expect(api.request('GET', '/v1/quotas'), 200).json['quotas'] == [
        {'path': '/q', 'max_nodes': 4, 'max_bytes': None, 'nodes': 4, 'bytes': 8, 'counting': False}]
    expect(api.request('DELETE', '/v1/quotas/q'), 204)
    zk.delete('/q', recursive=True)
