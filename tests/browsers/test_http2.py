# SPDX-License-Identifier: Apache-2.0
"""Browsers at a node with --http2 prefer. Over HTTP/1.1, six streams would block all other requests to it."""
import pytest

from harness.browsers.installation import certificate
from harness.client import Client
from harness.exposition import gauge
from harness.wait import wait_until


@pytest.fixture
def node(start, authority):
    public, key = certificate(authority, '127.0.0.1')
    return start('--tls-certificate', public, '--tls-key', key, '--http2', 'prefer')


@pytest.fixture
def tab(node, visit):
    """A page of the node's origin. Unlike the console, it lets Firefox evaluate expressions."""
    opened = visit(f'https://127.0.0.1:{node.port}/metrics')
    opened.wait('location.protocol === "https:" && document.readyState === "complete"', 30)
    return opened


def test_a_page_with_fifty_event_sources_still_writes(node, tab):
    tab.run('''self.begun = new Set(), self.seen = new Set(), self.sources = Array.from({length: 50}, (_, number) => {
        const source = new EventSource(`/v1/watch/${number}`);
        source.addEventListener('bookmark', () => begun.add(number));
        source.addEventListener('created', () => seen.add(number));
        return source;
    }), true''')
    tab.wait('begun.size === 50', 30)
    assert tab.run('''Promise.all(sources.map((_, number) => fetch(`/v1/znodes/${number}`, {method: 'PUT', body: 'blue'})))
        .then(replies => replies.every(reply => reply.status === 201))''')
    tab.wait('seen.size === 50', 30)
    tab.run('sources.slice(1).forEach(source => source.close()), true')
    wait_until(lambda: gauge(node.port, 'curlew_watchers', kind='stream') == 1)


def test_an_aborted_fetch_frees_only_its_own_lock(node, tab):
    api = Client(node.port)
    assert tab.run('''(async () => {
        self.holders = ['a', 'b'].map(() => new AbortController());
        self.replies = await Promise.all(['a', 'b'].map((name, number) =>
            fetch(`/v1/locks/${name}?timeout=1h`, {method: 'POST', body: name, signal: holders[number].signal})));
        return replies.every(reply => reply.ok);
    })()''')
    tab.run('holders[0].abort(), true')
    wait_until(lambda: not api.children('/a'), 5)
    assert api.children('/b')
