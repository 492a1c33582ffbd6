# SPDX-License-Identifier: Apache-2.0
"""Locks through the proxies of docs/proxies.md. A client that disconnects frees its lock, and a client whose node
stops can resume its entry."""
import http.client
import time

import pytest

from harness import proxies
from harness.lock_entries import LockEntry
from harness.pace import patience
from harness.wait import wait_until

IDLE_S = {'nginx': 60, 'haproxy': 120, 'caddy': 0}  # the idle timeout of each proxy; 0 means none


@pytest.fixture(scope='module')
def nodes(tmp_path_factory):
    with proxies.cluster(tmp_path_factory.mktemp('nodes')) as cluster:
        yield list(cluster)


@pytest.fixture(params=[proxies.nginx, proxies.haproxy, proxies.caddy], ids=lambda make: make.__name__)
def proxy(request, tmp_path, nodes):
    started = request.param(tmp_path, nodes)
    started.name = request.param.__name__
    yield started
    started.stop()


def take(proxy, value, key=None):
    headers = {'Idempotency-Key': key} if key else {}
    connection = http.client.HTTPConnection(proxy.host, proxy.port, timeout=patience(30))
    return LockEntry(None, f'/v1/locks/behind/{proxy.name}', value, 'timeout=1m&grace=0s', headers, connection)


def test_the_next_client_gets_the_lock_when_the_holder_disconnects(proxy):
    """It gets the lock long before any timeout, even if a waiting client ahead of it has disconnected too."""
    holder = take(proxy, 'holder')
    token, began = holder.token(), time.monotonic()
    with take(proxy, 'gone') as gone, take(proxy, 'next') as following:
        assert gone.waits(0) and following.waits(0)
        gone.close()
        holder.close()
        assert following.token() > token
    assert time.monotonic() - began < patience(10)


@pytest.mark.parametrize('end', ['terminate', 'kill'])
def test_a_client_whose_node_has_stopped_resumes_its_entry(proxy, nodes, end):
    """The proxy must speak HTTP/1.1 to the node: with HTTP/1.0, the default of nginx 1.22, a reply
    that breaks off looks complete. Behind Caddy 2.6 it always does."""
    key = f'{proxy.name}-{end}'
    with take(proxy, 'mine', key) as place:
        token = place.token()
        node = nodes[int(place.headers['X-Node']) - 1]
        getattr(node, end)()
        try:
            assert place.end() == 'cut' or proxy.name == 'caddy'
            wait_until(lambda: comes_back(proxy, key) == token)
        finally:
            node.start()


def comes_back(proxy, key):
    """Reconnects with the key and returns the token, or None while the proxy still forwards to the stopped node."""
    with take(proxy, 'mine', key) as place:
        return place.token() if place.status == 200 else None


@pytest.mark.long
@pytest.mark.parametrize('proxy', [proxies.caddy], indirect=True)
def test_no_quick_reply_is_cut(proxy):
    """Without `request_body`, Caddy cuts about one of 500 on a busy machine."""
    for _ in range(5000):
        with take(proxy, 'holder') as holder:
            assert holder.line()


@pytest.mark.long
def test_a_long_wait_does_not_trigger_the_idle_timeout_of_the_proxy(proxy):
    with take(proxy, 'holder') as holder, take(proxy, 'waiter') as waiter:
        token = holder.token()
        assert waiter.waits(IDLE_S[proxy.name] + 10)
        holder.close()
        assert waiter.token() > token
