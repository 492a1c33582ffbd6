# SPDX-License-Identifier: Apache-2.0
"""`curlew lock` at a node with --http2 prefer. The programs of 0.2.0 and 0.3.0 offer both versions of HTTP, so they get
HTTP/2. Later ones offer only HTTP/1.1."""
import contextlib

import pytest

from harness import released
from harness.certificates import make_node_options
from harness.client import Client, expect
from harness.command import Curlew
from harness.exposition import families, value
from harness.loopback import loopback_address
from harness.node import Daemon
from harness.pace import leisure
from harness.wait import wait_until

JOB = '--', 'sh', '-c', 'echo in; read line; echo out'


@pytest.fixture
def node(tmp_path):
    """It has the same port after a restart."""
    host = loopback_address()
    made = Daemon(tmp_path / 'data', *make_node_options(tmp_path / 'tls', host), '--http2', 'prefer', listen=f'{host}:2181', host=host).start()
    yield made
    made.stop()


@pytest.fixture(params=[None, *released.RELEASES], ids=lambda release: release.name if release else 'today')
def curlew(request, node, tmp_path):
    made = Curlew(f'https://{node.host}:{node.port}', home=tmp_path, program=request.param and released.programs(request.param) / 'curlew')
    made.environ['CURLEW_AUTHORITY'] = str(tmp_path / 'tls/authority.pem')
    made.gets_http2 = request.param is not None and request.param.name in ('18', '19')
    # The same two programs read all of the system's certificates for each connection. That takes a second on a busy
    # machine, and they need several connections within one session timeout.
    made.short_timeout_s = leisure(10 if made.gets_http2 else 3)
    return made


def ask(node, method, url):
    with contextlib.closing(Client(node.port, node.host)) as api:
        return api.request(method, url)


def tokens(node, state='held'):
    return [entry['token'] for entry in expect(ask(node, 'GET', '/v1/locks/job'), 200).json[state]]


def holding(curlew, timeout_s):
    process = curlew.start('lock', '-t', f'{timeout_s * 1000:.0f}ms', '/job', *JOB)
    assert process.stdout.readline() == b'in\n'
    return process


def test_the_lock_passes_from_job_to_job_and_a_deleted_entry_ends_its_job(curlew, node):
    first = holding(curlew, 3600)
    assert (value(families(ask(node, 'GET', '/metrics').body.decode()), 'curlew_shared_streams') > 0) == curlew.gets_http2
    assert curlew.run('lock', '-n', '/job', 'true').returncode == 1
    second = curlew.start('lock', '/job', *JOB)
    waiting = wait_until(lambda: tokens(node, 'waiting'))
    assert first.communicate(b'\n') == (b'out\n', b'') and first.returncode == 0
    assert second.stdout.readline() == b'in\n' and tokens(node) == waiting
    expect(ask(node, 'DELETE', f'/v1/locks/job?token={waiting[0]}'), 204)
    assert second.wait() == 123
    second.communicate()


def test_a_holder_keeps_its_lock_beyond_the_timeout_and_through_a_restart(curlew, node):
    timeout_s = curlew.short_timeout_s
    holder, before = holding(curlew, timeout_s), tokens(node)
    assert node.terminate() == 0
    node.start()
    assert curlew.run('lock', '-w', f'{timeout_s * 1200:.0f}ms', '/job', 'true').returncode == 1
    assert tokens(node) == before
    assert holder.communicate(b'\n')[0] == b'out\n' and holder.returncode == 0


def test_the_lock_of_a_killed_holder_becomes_free(curlew, node):
    holder = holding(curlew, curlew.short_timeout_s)
    holder.kill()
    holder.communicate()
    wait_until(lambda: tokens(node) == [], curlew.short_timeout_s + 20)
