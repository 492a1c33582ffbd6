# SPDX-License-Identifier: Apache-2.0
"""Values pass the proxies of docs/proxies.md unchanged, also if these compress."""
import pytest

from harness import proxies
from harness.pace import patience
from .test_calls import VALUES


@pytest.fixture(scope='module')
def nodes(module_path):
    with proxies.cluster(module_path) as cluster:
        yield list(cluster)


@pytest.fixture(scope='module', params=[proxies.nginx, proxies.haproxy, proxies.caddy, proxies.express], ids=lambda make: make.__name__)
def proxy(request, tmp_path_factory, nodes):
    started = request.param(tmp_path_factory.mktemp('proxy'), nodes, compresses=True)
    yield f'http://{started.host}:{started.port}'
    started.stop()


def test_a_value_and_its_stat_are_exact(program, proxy, top):
    client = program().client(proxy, timeout=patience(20))
    assert client.get(top) is None
    for value in [*VALUES, b'<html>', b'{"a": 1}' * 10000]:
        written = client.put(top, value)
        assert client.get(top) == written and written['data'] == value
