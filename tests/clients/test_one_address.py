# SPDX-License-Identifier: Apache-2.0
"""The only address is that of a balancer, which chooses a node for each connection (rule 2). A client must leave a node
that was removed, or whose machine is lost."""
import pytest

from harness.cluster import Cluster
from harness.faults.balancer import Balancer
from harness.pace import leisure
from harness.wait import wait_until
from .entries import Holder, entries, outlast, queue_up, with_command

pytestmark = pytest.mark.real_time
TIMEOUT_S = 10  # the default
LEASE_S = leisure(6)


@pytest.fixture
def balancer(trio):
    with Balancer(list(trio)) as made:
        yield made


def assert_all_goes_on(client, api, top, fault):
    holder, waiter = Holder(client, api, top), queue_up(client, api, top + '/lock')
    queue, watch = entries(api, top + '/lock'), client.driver.is_library and client.watch(top + '/value')
    if watch:
        watch.until('live', {})
    fault()
    client.put(top + '/value', 'new')
    outlast(LEASE_S)
    if watch:
        watch.until('live', {top + '/value': 'new'})
    holder.assert_kept()
    assert entries(api, top + '/lock') == queue
    holder.lock.close()
    assert waiter.result().fence() == queue[1]


@pytest.mark.parametrize('how, count', [('dropped', 3), ('silent', 1)])
def test_a_call_gets_past_a_lost_machine(balancer, connect, api, top, how, count):
    """The client has several idle connections, and all are dead."""
    client = connect([balancer.url], timeout=TIMEOUT_S)
    for call in [client.start('put', f'{top}/{number}', '') for number in range(20)]:
        call.result()
    balancer.lose(how, count)
    client.put(top, 'new')
    assert (api.data(top), api.stat(top)['version']) == (b'new', 1) and len(balancer.missed) >= count


@with_command
@pytest.mark.parametrize('how', ['dropped', 'silent'])
def test_entries_and_watches_outlast_a_lost_machine(balancer, connect, api, top, how):
    assert_all_goes_on(connect([balancer.url], timeout=LEASE_S), api, top, lambda: balancer.lose(how, 2))
    assert len(balancer.missed) >= 2


class TestWithOwnCluster:
    @pytest.fixture
    def trio(self, tmp_path):
        with Cluster.closed(tmp_path) as nodes:
            yield nodes

    @with_command
    def test_entries_and_watches_leave_a_removed_node(self, trio, balancer, connect, api, top):
        """All connections begin at the first node, and the balancer goes on choosing it too."""
        def remove():
            balancer.chosen = list(trio)
            trio[1].expected_errors = True
            wait_until(lambda: api.request('DELETE', '/v1/cluster/members/n1').status in (202, 204), what='the removal')
            wait_until(lambda: b'removed from the cluster' in trio[1].ask('GET', '/readyz?verbose').body, what='the news')

        wait_until(lambda: api.request('PUT', '/v1/cluster/leader', b'{"id":3}').status == 200, what='the move of the leadership')
        balancer.chosen = [trio[1]]
        assert_all_goes_on(connect([balancer.url], timeout=LEASE_S), api, top, remove)

    @with_command
    def test_a_long_election_causes_few_connections(self, trio, balancer, connect, top):
        """Each 503 ends a connection, but a node holds each request for at least a second."""
        trio.stop(2, 3)
        balancer.chosen = [trio[1]]
        wait_until(lambda: trio[1].ask('GET', '/readyz').status == 503, what='the loss of the leader')
        assert connect([balancer.url], timeout=TIMEOUT_S).fails('put', top, '')
        assert 1 < len(balancer.taken) <= TIMEOUT_S
