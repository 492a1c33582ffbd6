# SPDX-License-Identifier: Apache-2.0
"""Long polls (GET with ?wait): which changes wake them, what they return, and how they time out."""
import concurrent.futures
import socket
import threading
import time

import pytest

from harness.client import Client, Wire, expect
from harness.exposition import POLLS, gauge
from harness.pace import leisure, patience
from harness.wait import wait_until


class Poll(threading.Thread):
    """A long poll that runs in a thread, on its own connection."""

    def __init__(self, port, path, headers=None, **query):
        super().__init__(daemon=True)
        self._port, self._api, self._call = port, Client(port), (path, headers, query)
        self._response = None
        self.start()

    def run(self):
        path, headers, query = self._call
        self._response = self._api.get(path, headers=headers, **{'wait': '5m', **query})
        self._api.close()

    def result(self):
        self.join(patience(20))
        assert self._response is not None, 'the poll does not end'
        return self._response

    def waits(self):
        """Returns whether the poll starts to wait, and still waits a moment later."""
        wait_until(lambda: gauge(self._port, **POLLS) > 0 or not self.is_alive())
        self.join(0.3)
        return self.is_alive()


def position(api, path):
    return api.get(path, view='stat').zxid


@pytest.mark.parametrize('view', [{}, {'raw': True}, {'view': 'stat'}])
def test_a_set_wakes_the_views_of_the_node(api, daemon, top, view):
    poll = Poll(daemon.port, top, since=position(api, top), **view)
    assert poll.waits()
    written = expect(api.put(top, 'new'), 200)
    reply = expect(poll.result(), 200)
    assert reply.zxid == written.zxid
    assert reply.body == expect(api.get(top, **view), 200).body


def test_creation_and_deletion_wake(api, daemon, top):
    poll = Poll(daemon.port, top + '/a', since=position(api, top))
    assert poll.waits()
    api.put(top + '/a', 'x')
    created = expect(poll.result(), 200)
    poll = Poll(daemon.port, top + '/a', since=created.zxid)
    assert poll.waits()
    api.delete(top + '/a')
    expect(poll.result(), 404, 'no-node')


def test_other_nodes_do_not_wake(api, daemon, top):
    poll = Poll(daemon.port, top, since=position(api, top))
    api.put(top + '/child', 'x')
    api.put(top + '/child', 'y')
    api.put(top + 'x', 'x')
    api.delete(top + 'x')
    assert poll.waits()
    last = api.put(top, 'mine')
    assert expect(poll.result(), 200).zxid == last.zxid


def test_a_limit_that_is_too_high_is_refused_before_the_wait(api, top):
    expect(api.get(top, view='children', limit=1000000, wait='100ms'), 400)


def test_a_poll_of_children_wakes_only_when_the_list_changes(api, daemon, top):
    poll = Poll(daemon.port, top, view='children', since=position(api, top))
    api.put(top, 'data')
    assert poll.waits()
    api.put(top + '/a')
    assert expect(poll.result(), 200).json['children'] == ['a']
    poll = Poll(daemon.port, top, view='children', since=position(api, top))
    api.put(top + '/a', 'data of a child')
    api.put(top + '/a/b')
    assert poll.waits()
    api.delete(top + '/a', recursive=True)
    assert expect(poll.result(), 200).json['children'] == []
    poll = Poll(daemon.port, top, view='children', since=position(api, top))
    api.delete(top)
    expect(poll.result(), 404)


def test_a_change_after_since_is_returned_immediately(api, top):
    before = position(api, top)
    api.put(top, 'x')
    assert expect(api.get(top, wait='15s', since=before), 200).json['data'] == 'x'
    before = position(api, top)
    api.put(top + '/a')
    assert expect(api.get(top, wait='15s', since=before, view='children'), 200)
    before = position(api, top)
    api.delete(top + '/a')
    api.delete(top)
    expect(api.get(top, wait='15s', since=before), 404)
    expect(api.get(top + '/a', wait='15s', since=before), 404)


def test_a_node_that_came_and_went_since_counts_as_changed(api, top):
    before = position(api, top)
    api.put(top + '/a')
    api.delete(top + '/a')
    expect(api.get(top + '/a', wait='15s', since=before), 404)
    api.put(top + '/other')
    expect(api.get(top + '/a', wait='0s', since=position(api, top)), 204)


def test_no_since_means_from_now(api, daemon, top):
    api.put(top, 'old')
    poll = Poll(daemon.port, top)
    assert poll.waits()
    api.put(top, 'new')
    assert expect(poll.result(), 200).json['data'] == 'new'
    absent = Poll(daemon.port, top + '/absent')
    assert absent.waits()
    api.put(top + '/absent')
    expect(absent.result(), 200)


@pytest.mark.real_time
def test_a_timeout_is_204_with_the_zxid_to_continue_from(api, top):
    before = position(api, top)
    began = time.monotonic()
    reply = expect(api.get(top, wait='250ms', since=before), 204)
    assert time.monotonic() - began >= 0.25
    assert reply.zxid >= before and reply.body == b'' and 'ETag' not in reply.headers
    other = api.put(top + 'other')
    assert expect(api.get(top, wait='1ms', since=before), 204).zxid >= other.zxid
    expect(api.get(top + '/absent', wait='10ms'), 204)


@pytest.mark.real_time
def test_a_wait_that_outlives_the_history_ends_with_204(api, daemon, top):
    """The node has seen that the znode was absent the whole time, although the writes exceed the history's 32 MiB."""
    poll = Poll(daemon.port, top + '/absent', wait=f'{leisure(3):.0f}s')
    assert poll.waits()
    expect(api.put(top + '/other'), 201)
    expect(api.put('/long'), 201)
    for _ in range(600):
        expect(api.put('/long', b'x' * 65000), 200)
    expect(poll.result(), 204)


def test_a_timeout_is_304_when_the_etag_matches(api, top):
    tag = api.get(top).etag
    assert expect(api.get(top, {'If-None-Match': tag}, wait='10ms'), 304).etag == tag
    expect(api.get(top, {'If-None-Match': '"1"'}, wait='10ms'), 204)
    children = api.get(top, view='children').etag
    expect(api.get(top, {'If-None-Match': children}, wait='10ms', view='children'), 304)


def test_future_positions_and_invalid_parameters_are_refused(api, top):
    beyond = position(api, top) + 1000000
    expect(api.get(top, wait='10s', since=beyond), 412, 'future-position')
    expect(api.get(top, wait='10s', since=f'00000000.{position(api, top)}'), 412, 'future-position')
    for query in ({'since': 1}, {'wait': '1'}, {'wait': '-1s'}, {'wait': '2h'}, {'wait': ''},
                  {'wait': '1s', 'since': 'x'}, {'wait': '1s', 'view': 'tree'},
                  {'wait': '1s', 'view': 'children', 'detail': 'stat'},
                  {'wait': '1s', 'view': 'children', 'cursor': 'AWE'}):
        expect(api.get(top, **query), 400, 'bad-query')
    expect(api.head(top, since=1), 400)


@pytest.mark.parametrize('query', [{'raw': True}, {'view': 'object'}], ids=['raw', 'object'])
def test_head_waits_for_the_tag_of_the_next_value(api, daemon, top, query):
    since = position(api, top)
    expect(api.head(top, wait='0s', since=since, **query), 204)
    with concurrent.futures.ThreadPoolExecutor() as pool:
        poll = pool.submit(Client(daemon.port).head, top, wait='5m', since=since, **query)
        wait_until(lambda: gauge(daemon.port, **POLLS) == 1)
        expect(api.put(top, 'new'), 200)
    assert expect(poll.result(), 200).etag == api.get(top, **query).etag


@pytest.mark.parametrize('kind', ['locks', 'groups'])
def test_poll_of_a_lock_or_group_refuses_a_position_of_another_cluster(api, top, kind):
    """The zxid in such a position says nothing about this cluster, so 204 would hide changes."""
    own = api.request('GET', '/v1/cluster').json['cluster_id'][:8]
    url, zxid = f'/v1/{kind}{top}?wait=10ms&since=', position(api, top)
    expect(api.request('GET', f'{url}{own}.{zxid}'), 204)
    expect(api.request('GET', f'{url}{int(own, 16) ^ 1:08x}.{zxid}'), 412, 'future-position')


def test_no_change_is_lost_between_two_polls(api, daemon, top):
    """A writer counts up. The poller must reach the last value, and no poll may time out."""
    last, since, seen = 300, position(api, top), []
    writer = threading.Thread(target=lambda: [Client(daemon.port).put(top, str(i))
                                              for i in range(1, last + 1)])
    writer.start()
    while not seen or seen[-1] != last:
        reply = expect(api.get(top, wait='10s', since=since), 200)
        assert reply.zxid > since
        since = reply.zxid
        seen.append(int(reply.json['data']))
    writer.join()
    assert seen == sorted(set(seen))


def test_many_polls_of_one_node_wake_together(api, daemon, top):
    wires = [Wire(daemon.port, f'GET /v1/znodes{top}?wait=5m&raw HTTP/1.1\r\nHost: localhost\r\n\r\n'
                  .encode()) for _ in range(500)]
    other = Poll(daemon.port, top + '/other')
    wait_until(lambda: gauge(daemon.port, **POLLS) == 501)
    api.put(top, 'news')
    assert all(wire.response().body == b'news' for wire in wires)
    for wire in wires:
        wire.socket.close()
    assert other.waits()
    api.put(top + '/other')
    expect(other.result(), 200)


def test_the_connection_of_a_poll_can_be_used_again(api, top, wire):
    get = f'GET /v1/znodes{top}?wait=20ms HTTP/1.1\r\nHost: localhost\r\n\r\n'.encode()
    connection = wire(get + get)
    assert [connection.response().status for _ in range(2)] == [204, 204]
    connection.send(get.replace(b'?wait=20ms', b''))
    assert connection.response().status == 200


@pytest.mark.real_time
@pytest.mark.http1
def test_draining_ends_polls_immediately(start):
    daemon = start()
    Client(daemon.port).put('/a')
    polls = [Poll(daemon.port, '/a', wait='60s') for _ in range(20)]
    wait_until(lambda: gauge(daemon.port, **POLLS) == 20)
    began = time.monotonic()
    daemon.terminate()
    assert time.monotonic() - began < patience(5)
    for poll in polls:
        reply = expect(poll.result(), 204)  # nothing has changed, and the next poll must use a new connection
        assert (reply.zxid, reply.headers['Connection']) == (1, 'close')


@pytest.mark.real_time
@pytest.mark.parametrize('reset', [True, False])
def test_a_client_that_goes_away_frees_its_connection(start, reset):
    """After the clients of waiting polls disconnect, the node no longer counts their connections."""
    daemon = start('--max-connections', '8')
    Client(daemon.port).put('/a')
    request = b'GET /v1/znodes/a?wait=60s HTTP/1.1\r\nHost: localhost\r\n\r\n'
    for _ in range(10):
        wait_until(lambda: gauge(daemon.port, 'curlew_connections') == 1)
        wires = [Wire(daemon.port, request) for _ in range(6)]
        wait_until(lambda: gauge(daemon.port, **POLLS) == 6)
        for wire in wires:
            if reset:
                wire.socket.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, b'\1\0\0\0\0\0\0\0')
            wire.socket.close()
        limit = time.monotonic() + patience(5)
        while True:
            probes = [Wire(daemon.port, b'GET /readyz HTTP/1.1\r\nHost: localhost\r\n\r\n')
                      for _ in range(6)]
            served = [(probe.response() or Wire).__dict__.get('status') for probe in probes]
            for probe in probes:
                probe.socket.close()
            if served == [200] * 6:
                break
            assert time.monotonic() < limit, served
