# SPDX-License-Identifier: Apache-2.0
"""Both clients over TLS at a node with --http2 prefer, whichever version of HTTP their runtime chooses."""
import contextlib

import pytest

from harness.certificates import make_node_options
from harness.client import Client, expect
from harness.loopback import loopback_address
from .entries import LEASE_S, NEVER_S, Holder, outlast, queue_up, with_command

pytestmark = pytest.mark.real_time
# A client renews after a quarter of the timeout, and `curlew` ends its job after three. The other half must cover the
# node's stop (2 s if clients keep connecting), its start (5 s on a busy machine) and the client's pause (1 s).
RESTART_LEASE_S = 6 * LEASE_S


@pytest.fixture
def node(start, tmp_path):
    """It has the same port after a restart."""
    host = loopback_address()
    return start(*make_node_options(tmp_path / 'tls', host), '--http2', 'prefer', listen=f'{host}:2181', host=host)


@pytest.fixture
def api(node):
    with contextlib.closing(Client(node.port, node.host)) as client:
        yield client


@pytest.fixture
def connect(node, program, tmp_path):
    return lambda **options: program(authority=tmp_path / 'tls/authority.pem').client([f'https://{node.host}:{node.port}'], **options)


@with_command
def test_entries_stay_beyond_their_timeout_and_through_a_restart(connect, node, api, top):
    holder = Holder(connect(timeout=RESTART_LEASE_S), api, top)
    assert node.terminate() == 0
    node.start()
    outlast(RESTART_LEASE_S)
    holder.assert_kept()


def test_locks_end_one_by_one_and_all_entries_with_their_process(connect, api, top):
    client = connect(timeout=NEVER_S, linger=False)
    holder, closed, deleted = Holder(client, api, top), client.lock(top + '/closed'), client.lock(top + '/deleted')
    waiter = queue_up(client, api, top + '/closed')
    closed.close()
    assert waiter.result().held()
    expect(api.request('DELETE', f'/v1/locks{top}/deleted?token={deleted.fence()}'), 204)
    assert deleted.loss()['lost']['type'] == 'lock-lost'
    holder.assert_kept()
    client.driver.kill()
    holder.wait_gone()
