# SPDX-License-Identifier: Apache-2.0
"""Runs the `bash` examples of the manual on a workstation that reaches other machines by ssh. The packages and
systemd are real."""
import re

import pytest

from harness.examples import PAGES, examples, page, section
from .lib import engine
from .lib.machines import Machines
from .lib.reader import INSTALL, WORKSTATION, Reader, blocks, guide_with_certificates, in_a_checkout

FIRST, OPERATIONS = 'docs/first-cluster.md', 'docs/operations.md'
BACKUPS, TROUBLE, TLS = 'docs/upgrades-and-backups.md', 'docs/troubleshooting.md', 'docs/tls.md'
COMMON_REPAIRS = ('Where to look first', 'A node does not start, or stops', 'A node is not ready', 'Nodes do not connect', 'Start a missing node',
                  'A disk is full', 'A token is refused', 'A client cannot connect', 'A lock has moved, or does not move')


@pytest.fixture
def reader(packages, tmp_path):
    machines = Machines()
    try:
        made = Reader(machines, packages, tmp_path)
        yield made
        made.shell.close()
    finally:
        machines.close()


def test_every_page_with_examples_has_a_test():
    """The exceptions are the examples that run tests. test_kubernetes*.py cover kubernetes.md, jwt.md and CHANGELOG.md.
    test_takeover.py covers from-zookeeper.md, and test_python_programs.py covers clients.md. generated-clients.md says
    which of its commands test_generated_go_client.py runs. test_zookeeper_in_compose.py covers zookeeper-in-compose.md, and
    test_configuration_guide.py covers configuration.md."""
    assert {name for name in PAGES if examples(page(name), 'bash')} == {
        'README.md', INSTALL, FIRST, OPERATIONS, BACKUPS, TROUBLE, TLS, 'docs/clients.md', 'docs/kubernetes.md', 'docs/from-zookeeper.md', 'docs/testing.md',
        'docs/generated-clients.md', 'docs/zookeeper-in-compose.md', 'docs/configuration.md', 'docs/jwt.md', 'CHANGELOG.md'}
    assert [re.sub(' *#.*', '', command) for command, _ in blocks('README.md')] == [
        'git clone https://github.com/curlew/curlew && cd curlew\n./dev run\n./dev test']


def follow_in_a_checkout(reader, title):
    reader.type(f'cd ~/curlew && {in_a_checkout(title)}')
    for example in blocks(INSTALL, title)[1:]:
        reader.type(*example)


def install_four_machines(reader):
    reader.machines.boot('a', 'b', 'c')
    reader.install_packages('a', 'b', 'c')
    reader.type('apt-get update && apt-get install ./build/packages/curlew_*.deb curl jq')


@pytest.mark.long
def test_each_way_to_install_works(reader):
    """From a checkout. test_release.py downloads the files, and test_tarball.py has the tarball."""
    follow_in_a_checkout(reader, 'Debian packages')
    reader.type('curlew put /kept yes')
    reader.follow(TROUBLE, 'Files are damaged')
    reader.type('curlew get /kept', ['yes'])
    reader.follow(INSTALL, 'Remove the packages')
    reader.type('hash -r; ! command -v curlew curlewd && test ! -e /var/lib/private/curlew')

    follow_in_a_checkout(reader, 'From source')
    reader.follow(INSTALL, 'Remove your own build')
    reader.type('hash -r; ! command -v curlew curlewd && test -e /var/lib/private/curlew/identity')

    reader.type('! command -v curl; ./dev run >run.log 2>&1 &\nuntil grep -q "Curlew answers" run.log; do sleep 1; done')
    reader.type(*examples(page('README.md'))[0])


def follow_backups(reader):
    reader.type(examples(section(page(BACKUPS), 'Make a backup'))[0][0])
    reader.follow(BACKUPS, 'Make a backup')
    crontab = reader.shell.run('cat /etc/cron.d/curlew-backup')
    variables, (user, job) = re.findall(r'^\w+=.*', crontab, re.M), re.search(r'^0 3 \* \* \* (\w+) (.*)', crontab, re.M).groups()
    engine.docker('exec', '-u', user, reader.machines.containers[WORKSTATION], 'env', '-i', *variables, 'sh', '-c', job.replace('\\%', '%'))
    reader.type('cat /srv/backup/curlew-[1-7] | ssh a.example curlewd export - /app/colour', ['{"path":"/app/colour","data":"blue",...'])
    reader.type('curlew put /app/colour red')
    reader.follow(BACKUPS, 'Restore a whole cluster')
    reader.follow(BACKUPS, 'Restore a part of the tree')
    reader.type('for host in a b c; do ssh $host.example apt-get purge curlewd; done')
    reader.install_packages('a', 'b', 'c')
    reader.follow(BACKUPS, 'Restore onto new machines')
    reader.follow(BACKUPS, 'Restore a whole cluster')


def follow_new_key(reader):
    """The same processes show the new certificates. Users outside the group cannot read the key."""
    processes = 'for host in a b c; do ssh -n $host.example systemctl show -p MainPID curlewd; done'
    before = reader.shell.run(processes)
    reader.follow(TLS, 'Replace the key')
    reader.type('! curlew @prod status; mv prod2.key prod.key; mv prod2.pem prod.pem')
    reader.type('ssh a.example "test -e /etc/curlew/cluster.key && ! runuser -u nobody cat /etc/curlew/cluster.key"')
    assert reader.shell.run(processes) == before


def open_console(reader, names):
    """curl checks the limits of the authority as a browser does."""
    for name in names:
        reader.type(f'curl -fsSL -o /dev/null --cacert prod-browser.pem https://{name}.example:2181/console/')


def follow_members(reader):
    reader.machines.boot('d', 'e')
    reader.install_packages('d', 'e')
    add, listing = blocks(OPERATIONS, 'Add nodes')
    reader.type(*add)
    reader.await_voters(5)
    reader.type(*listing)
    reader.follow(TLS, 'Browsers')
    open_console(reader, 'abcde')
    reader.follow(OPERATIONS, 'Remove nodes')
    reader.await_voters(3)


def follow_failures(reader):
    reader.type("for host in a b; do ssh $host.example 'systemctl stop curlewd; rm -r /var/lib/private/curlew'; done")
    recover = blocks(TROUBLE, 'Make a new cluster from what is left')[0][0]
    reader.type('! ' + recover.replace('--lost 1,2', '--lost 1'))
    reader.follow(TROUBLE, 'Make a new cluster from what is left')
    reader.type('for host in a b; do ssh $host.example systemctl start curlewd; done')
    reader.await_voters(3)


@pytest.mark.long
def test_examples_for_operating_a_cluster_work(reader):
    install_four_machines(reader)
    reader.follow(FIRST)
    reader.type('for host in a b c; do ssh $host.example "! grep -i root.token /etc/curlew/cluster.key /etc/default/curlewd"; done')
    open_console(reader, 'abc')
    reader.follow(OPERATIONS, 'Move the leadership')
    reader.type(f'cd ~/curlew && {in_a_checkout("Debian packages")}')
    reader.follow(BACKUPS, 'Upgrade a cluster')
    reader.type('cd ~/curlew-cluster')
    follow_new_key(reader)
    follow_members(reader)
    follow_failures(reader)
    reader.follow(TROUBLE, 'The other nodes have lost writes')
    reader.follow(TROUBLE, 'A data directory is lost')
    reader.type('curlew get /web/colour', ['green'])
    follow_backups(reader)
    elsewhere = blocks(TLS, 'Move from certificates to a key') + blocks(TROUBLE, 'Files are damaged') + common_repairs()
    assert set(reader.untyped(FIRST, OPERATIONS, BACKUPS, TLS, TROUBLE)) <= {command for command, _ in elsewhere}


def common_repairs():
    return [example for title in COMMON_REPAIRS for example in blocks(TROUBLE, title)]


@pytest.mark.long
def test_the_common_repairs_work(reader):
    """Types the examples that need ssh. tests/rest/test_troubleshooting.py types the others."""
    install_four_machines(reader)
    reader.follow(FIRST)
    reader.await_voters(3)
    reader.follow(TROUBLE, 'Where to look first')
    reader.follow(TROUBLE, 'A node is not ready')

    start, correct = blocks(TROUBLE, 'A node does not start, or stops')
    reader.type('ssh c.example systemctl stop curlewd')
    reader.type(*start)
    reader.type('ssh c.example "echo CURLEW_MAP_SIZE=100GB >>/etc/default/curlewd; systemctl restart curlewd; '
                'until journalctl -u curlewd | grep -q 100GB; do sleep 1; done"')
    reader.type(*correct)

    reader.type('curlew new-cluster other a.example b.example c.example')
    reader.type('ssh c.example "systemctl stop curlewd; cat >/etc/curlew/cluster.key; systemctl start curlewd" <other.key')
    reader.type('ssh c.example "until curlewd health 2>&1 | grep -q \'another cluster key\'; do sleep 1; done"')
    reader.follow(TROUBLE, 'Nodes do not connect')

    reader.type('ssh c.example "echo CURLEW_LISTEN=127.0.0.1:2181 >>/etc/default/curlewd; systemctl restart curlewd"')
    reader.follow(TROUBLE, 'The connection is refused')
    reader.type('CURLEW_URL=https://c.example:2181 curlew get /web/colour', ['green'])

    reader.type('for host in a b; do ssh $host.example systemctl stop curlewd; done')
    reader.follow(TROUBLE, 'Start a missing node')
    reader.type('ssh a.example systemctl start curlewd')
    reader.await_voters(3)

    reader.type('ssh c.example "systemctl stop curlewd; rm -r /var/lib/private/curlew"')
    reader.follow(TROUBLE, 'A data directory is lost')
    reader.await_voters(3)

    reader.type('rm admin.token')
    reader.follow(TROUBLE, 'Your own token is gone')

    reader.type('curlew lock --timeout 2s /jobs/report -- sleep 60 >/dev/null 2>&1 & until curlew who /jobs/report; do sleep 1; done')
    reader.type('disown; kill -KILL $!; while curlew who /jobs/report; do sleep 1; done; sleep 1')
    reader.follow(TROUBLE, 'A lock has moved')

    reader.type(*blocks(TROUBLE, 'Find what takes the room')[0])
    assert [command for command, _ in common_repairs() if 'ssh ' in command and command not in reader.typed] == []


@pytest.mark.long
def test_the_five_lines_work_in_any_order_when_repeated_and_after_a_reinstallation(reader):
    install_four_machines(reader)
    reader.follow(FIRST, '1. Install Curlew')
    (lines, well), = blocks(FIRST, '2. Create the cluster')
    new, a, b, c, status = lines.splitlines()
    reader.type('\n'.join([new, c, b, a, status]), well)
    reader.type('curlew @prod put /kept yes')
    processes = 'for host in a b c; do ssh -n $host.example systemctl show -p MainPID curlewd; done'
    before = reader.shell.run(processes)
    reader.type('\n'.join([f'! {new}', a, b, c, status]), well)
    assert reader.shell.run(processes) == before

    reader.type('ssh a.example "apt-get purge curlewd && test ! -e /etc/curlew/cluster.key"')
    reader.install_packages('a')
    reader.type(a, ['ready'])
    reader.await_voters(3, '@prod')
    reader.machines.reboot('b')
    reader.await_voters(3, '@prod')
    reader.type('curlew @prod get /kept', ['yes'])


@pytest.mark.long
def test_a_cluster_from_the_guide_of_the_last_release_moves_to_a_key(reader):
    reader.machines.boot('a', 'b', 'c')
    for example in guide_with_certificates():
        reader.type(*example)
    reader.follow(TLS, 'Move from certificates to a key')
    reader.await_voters(3)
    reader.type('curlew get /web/colour', ['green'])
    reader.type('for host in a b c; do gnutls-cli --x509cafile authority.pem -p 2181 $host.example | grep -q "CN=Curlew node"; done')


ELSEWHERE = """
groupadd -r curlew-data; install -d -m 770 -g curlew-data /srv/audit /dev/shm/curlew
install -d -m 700 /home/operator/keys; cd /home/operator/keys; curlew new-cluster own localhost
mkdir -p /etc/systemd/system/curlewd.service.d; cat >/etc/systemd/system/curlewd.service.d/own.conf <<END
[Service]
Type=exec
AmbientCapabilities=CAP_NET_BIND_SERVICE CAP_DAC_OVERRIDE
SupplementaryGroups=curlew-data
ReadWritePaths=/srv/audit
ProtectHome=tmpfs
BindReadOnlyPaths=/home/operator/keys
ExecStartPost=env CURLEW_URL=https://localhost:443 CURLEW_AUTHORITY=$PWD/own.pem curlew put /confined yes
END
printf 'CURLEW_%s\\n' LISTEN=localhost:443 AUDIT=/srv/audit/log LIVE_DIR=/dev/shm/curlew CLUSTER_KEY=$PWD/own.key >/etc/default/curlewd
sed 's/^MemTotal:.*/MemTotal: 1234567 kB/' /proc/meminfo >/run/meminfo; mount --bind /run/meminfo /proc/meminfo
"""


@pytest.mark.long
def test_the_confined_service_works_with_the_drop_ins_of_an_operator(reader):
    """A file covers /proc/meminfo, as in an LXC container. ExecStartPost shows that libcurl works within the limits.
    Without Type=exec, systemd starts both programs at once, and both try to move the data when DynamicUser changes."""
    def serves():
        reader.type('systemctl daemon-reload; systemctl restart curlewd; '
                    'timeout 30 sh -c "until curlewd health --listen localhost:443; do sleep 0.2; done" || journalctl -u curlewd >&2')
        reader.type('CURLEW_URL=https://localhost:443 CURLEW_AUTHORITY=/home/operator/keys/own.pem curlew put /kept yes')

    reader.type('apt-get update; apt-get install ./build/packages/*.deb')
    reader.machines.run(WORKSTATION, ELSEWHERE)
    serves()
    reader.type('grep -q /confined /srv/audit/log')
    reader.type('cd /proc/$(systemctl show -P MainPID curlewd); grep Seccomp: status; grep MemTotal: root/proc/meminfo; cd',
                ['Seccomp:\t2', 'MemTotal: 1234567 kB'])
    reader.type(r"printf 'DynamicUser=no\nUser=root\nAmbientCapabilities=\n' >>/etc/systemd/system/curlewd.service.d/own.conf")
    serves()
