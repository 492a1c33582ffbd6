# SPDX-License-Identifier: Apache-2.0
"""Provokes the common symptoms of docs/troubleshooting.md on the cluster of docs/first-cluster.md. The programs must
print each line of the section's `text` blocks, and its `bash` blocks must work. Those that need ssh are left to
tests/containers/test_machines.py."""
import contextlib
import pathlib
import re
import shutil

import pytest

from harness.cluster import Cluster
from harness.cluster_keys import Key
from harness.examples import Shell, examples, execute, page, section
from harness.faults.cramped import tmpfs
from harness.loopback import Loopback
from harness.needs import need_prefix, needs
from harness.node import binary, environment
from harness.wait import wait_until

pytestmark = needs('curl', 'jq')

PAGE, FIRST = page('docs/troubleshooting.md'), page('docs/first-cluster.md')
PATH = f'{pathlib.Path(binary()).parent}:{environment()["PATH"]}'
VARIES = re.compile(r'\.\.\.|server certificate verification failed.*(?=\))')  # the second is libcurl's text
NUMBER = re.compile(r'\b[abc]\.example|0x\w+|\d+(?:\.\d+)*')


def shown(title):
    return [line for block in re.findall(r'^```text\n(.*?)^```$', section(PAGE, title), re.M | re.S) for line in block.splitlines()]


def is_in(line, printed):
    """Returns whether a printed line ends with `line`, apart from numbers and addresses."""
    return re.search('.*'.join(map(re.escape, VARIES.split(NUMBER.sub('0', line)))) + '$', NUMBER.sub('0', printed), re.M) is not None


class Site:
    """The nodes of a.example to c.example, with the settings of `curlewd setup`, and a shell on the workstation."""

    def __init__(self, cluster):
        self.cluster, self.printed = cluster, ''
        self.key = Key(cluster.directory, 'prod', *(node.host for node in cluster))
        cluster.options = ['--cluster-key', str(self.key.file), '--root-token-file', str(self.key.file), '--access', 'closed']
        self.shell = Shell(cluster.directory, environment(HOME=str(cluster.directory), XDG_CONFIG_HOME='', PATH=PATH))
        cluster.at_close.append(self.shell.close)
        for node in cluster:
            node.expected_errors = True

    def start(self):
        self.cluster.start()
        for title in '3. Give an application access', '5. Create an administrator':
            execute(self.shell, examples(section(FIRST, title), 'bash'), self.here)
        self.run('curlew put /web/colour green')
        return self

    def here(self, text):
        text = text.replace('ssh root@a.example curlewd token', f'curlewd token --data-dir {self.cluster.place(1)}')
        return re.sub(r'\b([abc])\.example', lambda found: self.cluster[' abc'.index(found[1])].host, text)

    def run(self, command, status=0):
        printed = self.shell.run(f'{{ {self.here(command)}\n}} 2>&1 </dev/null')
        assert status in (None, self.shell.status), printed
        self.printed += printed + '\n'
        return printed

    def follow(self, title):
        found = [(command, lines) for command, lines in examples(section(PAGE, title), 'bash') if 'ssh ' not in self.here(command)]
        assert found
        execute(self.shell, found, lambda text: f'{{ {self.here(text)}\n}} </dev/null')

    def health(self, number):
        return f'curlewd health --listen {self.cluster[number].listen}'

    def expect(self, lines, command=':'):
        """Repeats the command until the lines have appeared, in the output of any command or in a log."""
        def everything():
            return self.printed + ''.join(file.read_text() for file in self.cluster.directory.glob('node*.log'))

        def missing():
            return [line for line in lines if not is_in(line, everything())]

        assert lines
        wait_until(lambda: self.run(command, None) is not None and not missing(), 30, 'the documented lines',
                   lambda: f'{missing()}\n{everything()}', every_s=0.1)

    def await_well(self):
        wait_until(lambda: self.run('curlew status', None).startswith('All is well'), 30, 'all is well', lambda: self.printed)


@pytest.fixture
def idle(tmp_path):
    """The site before its nodes start."""
    with contextlib.closing(Cluster(3, tmp_path, network=Loopback(3))) as cluster:
        yield Site(cluster)


@pytest.fixture
def site(idle):
    return idle.start()


def test_a_line_that_differs_is_noticed():
    assert is_in('node 3 at c.example: ... is full', 'ts=1 node 12 at 127.0.0.1: the disk is full\n')
    assert not is_in('node 3 is full', 'node 3 is full, or not\n') and not is_in('node 3 is full', 'node 3 is well\n')


def test_a_node_does_not_start(site):
    site.await_well()
    site.follow('Where to look first')
    cluster, node = site.cluster, site.cluster[3]
    cluster.stop(3)
    four = f'{cluster.peers()},4={node.host}:2191'
    for node.environ, node.options in ({'CURLEW_MAP_SIZE': '100GB'}, []), ({}, ['--listen', cluster[2].listen]), ({}, ['--peers', four]):
        assert node.spawn().finish() in (64, 78)
    site.expect(shown('A node does not start, or stops'), 'curlew status')


def test_a_node_is_not_ready(site):
    cluster = site.cluster
    cluster.stop()
    shutil.rmtree(cluster.place(3))
    cluster[3].options = ['--create-cluster', 'never']
    cluster.spawn(3)
    site.expect(shown('A node is not ready'), site.health(3))
    cluster.spawn(1)
    cluster.spawn(2)
    site.await_well()


def test_nodes_do_not_connect(site):
    site.cluster.stop(3)
    site.cluster[3].options = ['--cluster-key', Key(site.cluster.directory, 'other').file]
    site.cluster.spawn(3)
    site.expect(shown('Nodes do not connect'))


def test_a_quorum_is_lost(site):
    *without_quorum, not_admitted = shown('A quorum is lost')
    site.run('CURLEW_URL=https://c.example:2181 curlew get /web/colour')  # so node 3 has the value
    site.cluster.stop(1, 2)
    site.expect(without_quorum, 'curlew status; curl -sS --cacert prod.pem -u "web:$(cat web.token)" -H "Prefer: wait=1" https://c.example:2181/v1/znodes/web')
    site.follow('Start a missing node')
    shutil.rmtree(site.cluster.place(2))
    site.cluster.spawn(2)
    site.expect([not_admitted], site.health(2))


def test_a_disk_is_full(idle, tmp_path):
    with contextlib.ExitStack() as stack:
        for node in idle.cluster:
            stack.enter_context(tmpfs(node.directory, '300m'))
        idle.cluster.options += ['--heartbeat', '1s']  # with a sanitizer, one large write outlasts the usual election timeout
        site = idle.start()
        *full, node_has_room, cluster_has_room = shown('A disk is full')
        (tmp_path / 'large').write_bytes(b'x' * 900000)
        site.run('for n in $(seq 300); do curlew put /web/cache/$n @large || break; done')
        site.expect(full, 'curlew put /web/cache/$((++n)) @large; curlew status')
        site.follow('Find what takes the room')
        site.follow('Stop the program that fills it')
        *repair, check = examples(section(PAGE, 'Delete znodes'), 'bash')
        execute(site.shell, repair, lambda text: f'{text} --wait 60s </dev/null')  # with a sanitizer, the delete takes seconds
        site.await_well()
        execute(site.shell, [check])
        site.expect([node_has_room, cluster_has_room])
        site.run('curlew put /web/colour red && curlewd export before-cleanup /web/cache/1 | grep -q xxx')
        site.cluster.stop()


def test_a_token_is_refused(site):
    site.run('curlew token web --ttl 1s >web.token')
    site.run('env -u CURLEW_TOKEN_FILE curlew get /web/colour', 77)
    site.expect(shown('A token is refused')[:2], 'CURLEW_TOKEN_FILE=web.token curlew get /web/colour; echo\n'
                'curl -sS --cacert prod.pem -u "web:$(cat web.token)" https://b.example:2181/v1/znodes/web/colour')
    site.follow('Give an application a new token')
    site.run('CURLEW_TOKEN_FILE=web.token curlew put /shop/cart empty', 77)
    site.expect(shown('A token is refused'))
    site.follow('The user lacks a grant')

    site.run('curlew token --revoke $(curlew token --list | cut -f 1) && ! curlew whoami')
    site.follow('Your own token is gone')
    site.cluster.stop(1)
    site.cluster.start(1)
    assert site.run('CURLEW_URL=https://a.example:2181 curlew whoami').startswith('admin\n')
    assert site.run('stat -c %a admin.token web.token') == '600\n600\n'


def test_a_client_cannot_connect(site):
    site.run('CURLEW_URL=https://c.example:2181 env -u CURLEW_AUTHORITY curlew get /web/colour', 69)
    site.run('curl -sS https://c.example:2181/readyz', 60)
    site.expect([*shown('The certificate is not accepted'), 'msg="a client failed to connect with TLS"...the authority of this node\'s certificate...'])
    site.follow('The certificate is not accepted')
    site.cluster.stop(3)
    site.run('CURLEW_URL=https://c.example:2181 curlew get /web/colour --wait 1s', 69)
    site.run('curl -sS https://c.example:2181/readyz', 7)
    site.expect(shown('The connection is refused'))


@needs('network namespaces')
def test_a_client_does_not_use_tls(idle, tmp_path):
    """A client on a loopback address needs no TLS, so this node has another address, in a network of its own."""
    with contextlib.closing(Shell(tmp_path, environment(PATH=f'{PATH}:/usr/sbin'), [*need_prefix('unshare', '--net'), 'bash'])) as idle.shell:
        idle.run('ip link set lo up && ip address add 10.0.0.3/32 dev lo')
        idle.run('curlewd --cluster-key prod.key --listen 10.0.0.3:2181 --data-dir data >>node.log 2>&1 &')
        idle.expect(shown('The client does not use TLS'), 'CURLEW_URL=10.0.0.3 curlew get /web/colour')


def test_a_lock_has_moved_or_is_stuck(site):
    hold = 'curlew lock {} /jobs/report -- sh -c "touch runs; sleep 600" >>holder.out 2>&1 & holder=$!; until rm runs; do sleep 0.1; done'
    site.run(hold.format('--timeout 2s'))
    site.run('kill -KILL $holder; while curlew who /jobs/report; do sleep 0.1; done')
    site.follow('A lock has moved')

    site.run(hold.format(''))
    site.expect(shown('A lock is stuck'), 'script -qc "curlew lock --max-wait 2s /jobs/report -- true" /dev/null | tr -d "\\r"')
    site.follow('A lock is stuck')
    site.run('wait $holder', 123)
    site.run('cat holder.out')
    nodes = ' '.join(str(node.process.pid) for node in site.cluster)
    site.expect(shown('A lock has moved'), f'curlew lock --timeout 2s --wait 1s /jobs/other -- sh -c "kill -STOP {nodes}; sleep 600"; kill -CONT {nodes}')
