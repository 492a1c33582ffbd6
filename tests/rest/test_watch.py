# SPDX-License-Identifier: Apache-2.0
"""Streams of changes: kinds, order, ids, snapshots, resuming and resets."""
import json
import random
import threading
import time

import pytest

from harness.client import Client, Wire, expect
from harness.exposition import families, value
from harness.sessions import Session
from harness.streams import Stream
from harness.wait import wait_until


@pytest.fixture
def watch(daemon):
    """Opens streams of the shared daemon."""
    opened = []

    def connect(*paths, **query):
        opened.append(Stream(daemon.port, *paths, **query))
        return opened[-1].wait_begun()

    yield connect
    for stream in opened:
        stream.close()


def tags(events):
    return [(event.kind, event.path) for event in events]


# ---- Format --------------------------------------------------------------------------------------

def test_a_stream_starts_with_its_headers_and_a_bookmark(watch, top):
    stream = watch(top)
    assert stream.status == 200
    assert stream.headers['Content-Type'] == 'text/event-stream'
    assert stream.headers['Cache-Control'] == 'no-store, no-transform'
    assert stream.headers['X-Accel-Buffering'] == 'no'
    assert stream.headers['X-Zxid'].isdigit() and 'Content-Length' not in stream.headers
    first = stream.next()
    assert first.kind == 'bookmark' and first.id.endswith(f'.{first.zxid}')
    source = watch(top, headers={'Pragma': 'no-cache'})
    assert source.next().kind == 'bookmark' and 250 <= source.retry <= 2000 and stream.retry is None
    assert watch(top, lines=True).headers['Content-Type'] == 'application/x-ndjson'


def test_an_event_has_path_zxid_stat_and_the_value_if_wanted(api, watch, top):
    plain, full = watch(top), watch(top, data=True, lines=True)
    plain.next(), full.next()
    written = api.put(top, 'hällo')
    for stream in (plain, full):
        event = stream.change()
        assert (event.kind, event.path, event.zxid) == ('changed', top, written.zxid)
        assert event.data['stat'] == written.json['stat']
        assert event.data['time'] == written.json['stat']['mtime']
        assert event.id.endswith(f'.{written.zxid}')
        assert (event.data.get('data') == 'hällo') == (stream is full)
    api.put(top, b'\xff\n\n')
    assert full.change().data['encoding'] == 'base64'


def test_a_deletion_has_its_time(api, watch, top):
    expect(api.put(top + '/a'), 201)
    created = api.stat(top + '/a')['ctime']
    stream, parent = watch(top + '/a'), watch(top)
    expect(api.delete(top + '/a'), 204)
    event = stream.change()
    assert event.kind == 'deleted' and created <= event.data['time'] <= created + 3600000
    assert parent.change().data['time'] == event.data['time']


@pytest.mark.deep
def test_bookmarks_come_while_nothing_happens(watch, top):
    stream = watch(top)
    first, second = stream.next(), stream.next()
    assert second.kind == 'bookmark' and second.zxid >= first.zxid


@pytest.mark.real_time
def test_a_bookmark_that_is_due_follows_the_pending_events(start):
    """Busy streams need bookmarks too: after 10 s without one, a client must assume that its copy is stale. The
    reader pauses until a bookmark is due."""
    port = start().port
    api = Client(port)
    expect(api.put('/a'), 201)
    with Stream(port, '/a', data=True, receive_buffer=4096) as stream:
        assert stream.next().kind == 'bookmark'
        for _ in range(130):
            last = expect(api.put('/a', 'x' * 60000), 200).zxid
        time.sleep(6)
        while stream.change().zxid != last:
            pass

        def told_next():
            expect(api.put('/a', 'y'), 200)
            return stream.next().kind
        # On a busy machine, another event may arrive before the node has finished sending the earlier ones.
        assert 'bookmark' in [told_next() for _ in range(5)]
    api.close()


def test_head_works_and_invalid_requests_are_refused(api, top):
    assert expect(api.head(top), 200)
    reply = expect(api.request('HEAD', '/v1/watch' + top), 200)
    assert reply.headers['Content-Type'] == 'text/event-stream'
    assert 'Content-Length' not in reply.headers  # GET has none (RFC 9110, section 8.6)
    expect(api.request('PUT', '/v1/watch' + top, b''), 405)
    for url in ('/v1/watch/a/', '/v1/watch/a//b', '/v1/watch?path=a', '/v1/watch?path=/a&path='):
        expect(api.request('GET', url), 400, 'bad-path')
    for query in ('since=x', 'recursive=2', 'wait=1s', 'path=/a', 'since=1&since=2'):
        expect(api.request('GET', f'/v1/watch{top}?{query}'), 400, 'bad-query')
    expect(api.request('GET', '/v1/watch?' + '&'.join(['path=/'] * 1001)), 400)


# ---- Events and their order ----------------------------------------------------------------------

def test_a_watch_of_one_node_sees_the_node_and_its_list_of_children(api, watch, top):
    stream = watch(top)
    api.put(top + '/a', 'x')       # a child is created
    api.put(top + '/a', 'y')       # no event for the value of a child, as in ZooKeeper
    api.put(top + '/a/b')          # no event for a grandchild, as in ZooKeeper
    api.delete(top + '/a/b')
    api.delete(top + '/a')
    api.put(top, 'z')
    api.delete(top)
    api.post(top)
    events = stream.changes(5)
    assert tags(events) == [('children', top), ('children', top), ('changed', top),
                            ('deleted', top), ('created', top)]
    assert [event.data['stat']['numChildren'] for event in events] == [1, 0, 0, 0, 0]
    assert [event.data['stat']['cversion'] for event in events] == [1, 2, 2, 2, 0]
    assert all(event.id for event in events)


def test_a_recursive_watch_sees_all_below_and_no_children_events(api, watch, top):
    stream = watch(top, recursive=True)
    api.put(top + '/a')
    api.put(top + '/a/b', 'x')
    api.put(top + '/a/b', 'x')
    api.put(top + 'x')
    api.delete(top + '/a', recursive=True)
    api.put(top, 'end')
    events = stream.changes(6)
    assert tags(events) == [('created', top + '/a'), ('created', top + '/a/b'),
                            ('changed', top + '/a/b'), ('deleted', top + '/a/b'),
                            ('deleted', top + '/a'), ('changed', top)]
    assert events[3].zxid == events[4].zxid and events[3].id is None and events[4].id


def test_the_event_of_a_znode_precedes_that_of_its_parent(api, watch, top):
    stream = watch(top, top + '/a', top + '/b')
    api.put(top + '/a')
    api.delete(top + '/a')
    events = stream.changes(4)
    assert tags(events) == [('created', top + '/a'), ('children', top),
                            ('deleted', top + '/a'), ('children', top)]
    assert [bool(event.id) for event in events] == [False, True, False, True]


def test_overlapping_paths_make_one_event(api, watch, top):
    stream = watch(top + '/a', top, top + '/a/b', top, recursive=True)
    api.put(top + '/a/b', parents=True)
    api.put(top, 'end')
    assert tags(stream.changes(3)) == [('created', top + '/a'), ('created', top + '/a/b'),
                                       ('changed', top)]


def test_the_root_can_be_watched(api, watch, top):
    alone, below = watch('/'), watch('/', recursive=True)
    api.put(top + 'new')
    api.put(top + 'new/a')
    assert below.change().path == top + 'new' and below.change().path == top + 'new/a'
    assert tags([alone.change()]) == [('children', '/')]


def test_the_events_of_a_multi_share_one_zxid_and_one_id(api, watch, top):
    stream = watch(top, recursive=True, data=True)
    api.put(top + '/x', '0')
    reply = expect(api.multi({'op': 'create', 'path': top + '/a', 'data': '1'},
                             {'op': 'set', 'path': top + '/a', 'data': '2'},
                             {'op': 'check', 'path': top},
                             {'op': 'delete', 'path': top + '/x'}), 200)
    expect(api.multi({'op': 'create', 'path': top + '/b'}, {'op': 'delete', 'path': '/absent'}), 404)
    api.put(top, 'end')
    events = stream.changes(5)
    assert [(e.kind, e.data.get('data')) for e in events[1:4]] == \
        [('created', '1'), ('changed', '2'), ('deleted', None)]
    assert {event.zxid for event in events[1:4]} == {reply.json['zxid']}
    assert [bool(event.id) for event in events] == [True, False, False, True, True]


def test_events_come_in_zxid_order_under_load(daemon, watch, top):
    stream = watch(top, recursive=True, data=True)
    stream.next()

    def write(name):
        api = Client(daemon.port)
        for i in range(100):
            expect(api.put(f'{top}/{name}', str(i)), 201 if i == 0 else 200)
        api.close()

    writers = [threading.Thread(target=write, args=(f'n{i}',)) for i in range(5)]
    for writer in writers:
        writer.start()
    events = stream.changes(500)
    for writer in writers:
        writer.join()
    zxids = [event.zxid for event in events]
    assert zxids == sorted(set(zxids))
    for i in range(5):
        values = [e.data['data'] for e in events if e.path == f'{top}/n{i}']
        assert values == [str(n) for n in range(100)]


def test_a_large_value_that_was_overwritten_is_marked_as_omitted(api, watch, top):
    large = 'x' * 200000
    before = api.put(top, large).zxid - 1
    assert watch(top, data=True, since=before).change().data['data'] == large
    api.put(top, 'small')
    first, second = watch(top, data=True, since=before).changes(2)
    assert first.data['data_omitted'] is True and 'data' not in first.data
    assert second.data['data'] == 'small'


def test_a_large_value_is_not_replaced_by_another_of_its_transaction(api, watch, top):
    first, second = 'x' * 70000, 'y' * 70000
    done = expect(api.multi({'op': 'create', 'path': f'{top}/a', 'data': first}, {'op': 'delete', 'path': f'{top}/a'},
                            {'op': 'create', 'path': f'{top}/a', 'data': second}), 200)
    events = watch(f'{top}/a', data=True, since=done.zxid - 1).changes(3)
    assert events[0].data.get('data_omitted') is True and events[2].data['data'] == second


def test_large_values_for_many_slow_readers_are_left_out(start):
    """The memory budget holds only a few of these values. It is freed again when they have been read."""
    daemon = start('--max-bodies-bytes', 6 << 20)
    api = Client(daemon.port)
    expect(api.put('/large', 'small'), 201)
    slow = [Stream(daemon.port, '/large', data=True, receive_buffer=4096) for _ in range(10)]
    for stream in slow:
        stream.next()
    api.put('/large', 'x' * 1000000)
    events = [stream.change() for stream in slow]
    sent = [event for event in events if 'data' in event.data]
    assert len(sent) >= 3 and all(len(event.data['data']) == 1000000 for event in sent)
    left_out = [event for event in events if event.data.get('data_omitted') is True]
    assert left_out and len(sent) + len(left_out) == len(slow)
    for stream in slow[1:]:
        stream.close()

    def has_room():
        api.put('/large', 'y' * 1000000)
        return slow[0].change().data.get('data') == 'y' * 1000000

    wait_until(has_room)


def test_streams_of_many_paths_have_bounded_memory(start):
    """Some streams fit into the budget. The others are closed without a reply, so that browsers reconnect. Small
    writes still work."""
    daemon = start('--max-bodies-bytes', 1 << 20)
    paths = [f'/{i}' for i in range(600)]

    def connect():
        try:
            return Stream(daemon.port, *paths)
        except ConnectionResetError:
            return None

    streams = [connect() for _ in range(20)]
    open_ones = [stream.wait_begun() for stream in streams if stream is not None]
    assert 0 < len(open_ones) < len(streams)
    expect(Client(daemon.port).put('/7', 'x'), 201)
    for stream in open_ones:
        assert stream.change().path == '/7'
        stream.close()
    wait_until(lambda: connect() is not None)


# ---- Snapshots -----------------------------------------------------------------------------------

class Picture:
    """A client's copy of the data, built from events alone."""

    def __init__(self):
        self.nodes, self.listed = {}, {}

    def take(self, event):
        if event.kind == 'reset':
            self.nodes = {}
        elif event.kind in ('snapshot', 'created', 'changed'):
            self.nodes[event.path] = event.data['data']
        elif event.kind == 'deleted':
            self.nodes.pop(event.path, None)


def tree(api, top):
    """Returns the value of every znode in a subtree, by path. Call it while the subtree does not change."""
    paths = [node['path'] for node in expect(api.get(top, view='tree', limit=10000), 200).json['nodes']]
    return {path: api.get(path).json['data'] for path in paths}


def test_initial_lists_what_exists_and_then_a_bookmark(api, watch, top):
    for name in ('b', 'a', 'a/x', 'a-', 'c'):
        api.put(f'{top}/{name}', name)
    events = watch(top, recursive=True, initial=True, data=True).until_bookmark()
    assert [e.path for e in events[:-1]] == \
        [top] + [f'{top}/{name}' for name in ('a', 'a/x', 'a-', 'b', 'c')]
    assert {e.kind for e in events[:-1]} == {'snapshot'}
    assert not any(e.id for e in events[:-1]) and events[-1].id
    alone = watch(top + '/c', top + '/a', top + '/absent', initial=True).until_bookmark()
    assert tags(alone[:-1]) == [('snapshot', top + '/a'), ('snapshot', top + '/c')]


def test_a_path_that_does_not_exist_waits_for_created(api, watch, top):
    stream = watch(top + '/a', initial=True, recursive=True)
    assert tags(stream.until_bookmark()) == [('bookmark', None)]
    api.put(top + '/a')
    assert tags([stream.change()]) == [('created', top + '/a')]


@pytest.mark.real_time
def test_a_change_after_a_snapshot_is_sent_immediately(api, watch, top):
    """It must not wait for the next bookmark, which would take 2.5 s on average."""
    api.put(top + '/a')
    waited = 0
    for number in range(10):
        stream = watch(top + '/a', initial=True)
        stream.until_bookmark()
        tree(api, top)  # gives the stream time to go to sleep
        api.put(top + '/a', str(number))
        started = time.monotonic()
        assert tags([stream.change()]) == [('changed', top + '/a')]
        waited += time.monotonic() - started
        stream.close()
    assert waited < 10


@pytest.mark.deep
def test_a_long_snapshot_with_concurrent_writes_gives_an_exact_copy(daemon, api, watch, top):
    """2,000 znodes of 1 KB make a snapshot that the node sends in dozens of pieces. After the snapshot and the later
    events, the client's copy must equal the tree."""
    chance = random.Random(1)
    for start in range(0, 2000, 500):
        expect(api.multi(*({'op': 'create', 'path': f'{top}/n{i:04}', 'data': 'x' * 1000}
                           for i in range(start, start + 500))), 200)
    stop = threading.Event()

    def write():
        writer = Client(daemon.port)
        while not stop.is_set():
            path = f'{top}/n{chance.randrange(2500):04}'
            if chance.random() < 0.4:
                writer.delete(path)
            else:
                writer.put(path, str(chance.random()))
        writer.put(top, 'end')
        writer.close()

    stream = watch(top, recursive=True, initial=True, data=True, receive_buffer=4096)
    picture = Picture()
    writer = threading.Thread(target=write)
    writer.start()
    for event in stream.until_bookmark():
        assert event.kind == 'bookmark' or event.id is None
        picture.take(event)
    stop.set()
    while picture.nodes.get(top) != 'end':
        picture.take(stream.next())
    writer.join()
    assert picture.nodes == tree(api, top)


# ---- Resuming ------------------------------------------------------------------------------------

@pytest.mark.parametrize('lines', [False, True])
def test_resuming_at_any_id_gives_exactly_the_later_events(api, watch, top, lines):
    stream = watch(top, recursive=True, lines=lines)
    start = stream.next()
    for i in range(5):
        api.put(f'{top}/{i}')
    api.multi(*({'op': 'delete', 'path': f'{top}/{i}'} for i in range(5)))
    events = stream.changes(10)
    ids = [start.id] + [event.id for event in events]
    for index, id_ in enumerate(ids):
        if id_ is None:
            continue
        for position in ({'since': id_}, {'headers': {'Last-Event-ID': id_}},
                         {'since': id_.rpartition('.')[2]}):
            again = watch(top, recursive=True, lines=lines, **position)
            first = again.next()
            assert first.kind == 'bookmark' and first.id == id_
            assert tags(again.changes(len(events) - index)) == tags(events[index:])
            again.close()


@pytest.mark.deep
def test_many_unrelated_changes_are_skipped_in_several_steps(api, watch, top):
    """Skipping them all in one step would block the other clients of the HTTP worker, and the
    expiry of all sessions."""
    expect(api.put(top + '/other'), 201)
    before = api.put(top, '1').zxid
    for _ in range(11):
        expect(api.multi(*({'op': 'set', 'path': top + '/other', 'data': ''} for _ in range(1000))), 200)
    after = api.put(top, '2').zxid
    stream = watch(top, since=before)
    assert stream.change().zxid == after
    assert stream.comments > 0, 'nothing was sent in between'


def test_last_event_id_overrides_since_and_initial(api, watch, top):
    id_ = watch(top).next().id
    api.put(top, 'x')
    stream = watch(top, since=0, initial=True, headers={'Last-Event-ID': id_})
    assert [stream.next().kind for _ in range(2)] == ['bookmark', 'changed']


def test_an_impossible_position_gives_a_reset_and_a_snapshot(api, watch, top):
    own = watch(top).next().id
    other = f'{int(own[:8], 16) ^ 1:08x}{own[8:]}'
    cases = [({'headers': {'Last-Event-ID': 'nonsense'}}, 'cluster'), ({'since': other}, 'cluster'),
             ({'since': api.put(top).zxid + 1000}, 'future')]
    for position, reason in cases:
        stream = watch(top, **position)
        assert stream.status == 200
        events = stream.until_bookmark()
        assert [event.kind for event in events] == ['reset', 'snapshot', 'bookmark']
        assert events[0].data['reason'] == reason and events[0].id is None and events[2].id
        api.put(top, 'x')
        assert stream.change().kind == 'changed'


def test_a_stream_resumes_across_a_restart(start):
    daemon = start()
    api = Client(daemon.port)
    api.put('/a', '0')
    stream = Stream(daemon.port, '/', recursive=True, data=True)
    last = stream.next().id
    api.put('/a', '1')
    api.put('/b', '2')
    api.close()
    daemon.kill()
    stream.close()
    daemon.start()
    with Stream(daemon.port, '/', recursive=True, data=True, headers={'Last-Event-ID': last}) as again:
        assert again.next().id == last
        Client(daemon.port).put('/a', '3')
        assert [(e.kind, e.path, e.data['data']) for e in again.changes(3)] == \
            [('changed', '/a', '1'), ('created', '/b', '2'), ('changed', '/a', '3')]


# ---- Feeds for people: `since` as a duration, and `sample` ---------------------------------------

@pytest.mark.real_time
def test_since_can_be_a_duration(start):
    daemon = start()
    api = Client(daemon.port)
    api.put('/a', '1')
    wait_until(lambda: time.time() * 1000 > api.stat('/a')['mtime'] + 5500, what='more than five seconds')
    api.put('/a', '2')
    with Stream(daemon.port, '/a', data=True, since='5s') as late, Stream(daemon.port, '/a', since='24h') as early:
        first = early.next()
        assert (first.kind, first.zxid, first.data['complete']) == ('bookmark', 0, True)
        assert [event.kind for event in early.changes(2)] == ['created', 'changed']
        late.next()
        assert late.change().data['data'] == '2'
        last = late.last_id
    with Stream(daemon.port, '/a', since='24h', headers={'Last-Event-ID': last}) as again:
        assert again.next().id == last  # a browser that reconnects does not start over
    expect(api.get('/a', wait='1s', since='1s'), 400, 'bad-query')
    expect(api.request('GET', '/v1/watch/a?since=0s'), 400, 'bad-query')


@pytest.mark.real_time
def test_a_sample_counts_what_it_leaves_out(api, watch, top):
    feed, all_ = watch(top, recursive=True, sample=5), watch(top, recursive=True)
    feed.next()
    api.multi(*({'op': 'create', 'path': f'{top}/{i}'} for i in range(500)))
    events = feed.changes(6)
    assert [event.kind for event in events] == ['created'] * 5 + ['skipped']
    assert events[4].id and events[5].data['count'] == 495
    assert len(all_.changes(500)) == 500
    time.sleep(1)  # the sample limit is per second
    api.put(top, 'x')
    assert feed.change().kind == 'changed'


def test_a_sample_never_becomes_a_snapshot(api, watch, top):
    zxid = api.put(top).zxid
    feed = watch(top, recursive=True, sample=5, since=zxid + 1000)
    first = feed.next()
    assert (first.kind, first.data['reason']) == ('skipped', 'future') and 'count' not in first.data
    assert feed.next().kind == 'bookmark'
    api.put(top, 'x')
    assert feed.change().kind == 'changed'
    expect(api.request('GET', f'/v1/watch{top}?sample=5&initial'), 400, 'bad-query')


# ---- Long histories and slow readers -------------------------------------------------------------

def overflow(api, path):
    """Writes more values than the history keeps (32 MiB), and returns the last zxid."""
    for i in range(40):
        reply = expect(api.multi(*({'op': 'set', 'path': path, 'data': f'{i}.{j}' + 'x' * 60000}
                                   for j in range(16))), 200)
    return reply.zxid


def test_a_position_older_than_the_history_is_a_reset(start):
    daemon = start()
    api = Client(daemon.port, timeout_s=60)
    api.put('/a/b', 'first', parents=True)
    old = api.put('/big').zxid
    idle = Stream(daemon.port, '/a', recursive=True)
    idle.next()
    overflow(api, '/big')
    with Stream(daemon.port, '/a', recursive=True, since=old, data=True) as stream:
        events = stream.until_bookmark()
        assert [event.kind for event in events] == ['reset', 'snapshot', 'snapshot', 'bookmark']
        assert events[0].data['reason'] == 'history' and events[2].data['data'] == 'first'
    with Stream(daemon.port, '/a', recursive=True, since='24h') as stream:
        assert stream.next().data['complete'] is False
    with Stream(daemon.port, '/a', recursive=True, since=old, sample=5) as stream:
        assert [stream.next().kind for _ in range(2)] == ['skipped', 'bookmark']
    api.put('/a', 'end')
    assert idle.change().kind == 'changed'  # this stream never lagged, so it needs no reset
    idle.close()


@pytest.mark.optimised
def test_a_slow_reader_gets_a_reset_and_costs_no_memory(start):
    daemon = start()
    api = Client(daemon.port, timeout_s=60)
    api.put('/big')
    slow = [Stream(daemon.port, '/big', data=True, receive_buffer=4096) for _ in range(50)]
    for stream in slow:
        stream.next()
    overflow(api, '/big')
    before = resident_kib(daemon)
    overflow(api, '/big')
    last = api.put('/big', 'last').zxid
    assert resident_kib(daemon) - before < 100000  # 50 readers x 32 MiB would be 1.6 GB
    for stream in slow[:5]:
        events = read_to(daemon, stream, last)
        assert 'reset' in {event.kind for event in events}
        assert events[-1].data['data'] == 'last'
    for stream in slow:
        stream.close()


def read_to(daemon, stream, zxid):
    """Returns the events up to the one that shows the znode at `zxid`. When its memory budget is short, the node
    cuts off a reader that has paused for half a minute. The function then resumes at the last event id."""
    events = []
    while not events or events[-1].zxid != zxid or events[-1].kind not in ('snapshot', 'changed'):
        try:
            events.append(stream.next())
        except ConnectionResetError:
            position = {'Last-Event-ID': stream.last_id}
            stream = Stream(daemon.port, '/big', data=True, headers=position)
    return events


def resident_kib(daemon):
    with open(f'/proc/{daemon.process.pid}/status', encoding='ascii') as status:
        return int(next(line for line in status if line.startswith('VmRSS')).split()[1])


def test_a_large_transaction_has_one_id_at_its_end(api, watch, top):
    stream = watch(top, recursive=True, data=True)
    reply = expect(api.multi(*({'op': 'create', 'path': f'{top}/{i:03}', 'data': 'x' * 1500}
                               for i in range(300))), 200)
    events = stream.changes(300)
    assert [event.path for event in events] == [f'{top}/{i:03}' for i in range(300)]
    assert {event.zxid for event in events} == {reply.json['zxid']}
    assert [event.id for event in events[:-1]] == [None] * 299 and events[-1].id


# ---- Credentials ---------------------------------------------------------------------------------

def test_a_wrong_credential_is_not_ignored(api, watch, top):
    session = Session(api, 60000)
    assert watch(top, headers=session.headers).next().kind == 'bookmark'
    wrong = {'Curlew-Session': session.id + '.' + '0' * 32}
    for method in ('GET', 'HEAD'):
        expect(api.request(method, '/v1/watch' + top, headers=wrong), 403)
    expect(api.request('GET', '/v1/watch' + top + '?since=999999999', headers=wrong), 403,
           'session-denied')
    expect(session.close(), 204)
    expect(api.request('GET', '/v1/watch' + top, headers=session.headers), 410, 'session-expired')
    malformed = {'Curlew-Session': 'x'}
    expect(api.request('GET', '/v1/watch' + top, headers=malformed), 400, 'bad-header')


# ---- Many streams, disconnects and shutdown ------------------------------------------------------

def test_a_thousand_streams_all_get_a_change(daemon, api, top):
    request = f'GET /v1/watch{top} HTTP/1.1\r\nHost: localhost\r\n\r\n'.encode()
    wires = [Wire(daemon.port, request) for _ in range(1000)]

    def read_until(wire, text):
        while text not in wire.buffer:
            piece = wire.socket.recv(65536)
            assert piece
            wire.buffer += piece

    for wire in wires:
        read_until(wire, b'event: bookmark')
    api.put(top, 'x')
    for wire in wires:
        read_until(wire, b'event: changed')
        wire.socket.close()


def test_a_client_that_dies_frees_its_stream(start):
    daemon = start('--max-connections', '10')
    api = Client(daemon.port)
    for _ in range(5):
        wait_until(lambda: connections(api) == 1, 5)
        streams = [Stream(daemon.port, '/a') for _ in range(8)]
        for stream in streams:
            stream.next()
            stream.close()
        wait_until(lambda: served(daemon, 8), 5)
    api.close()


def connections(api):
    """Returns the number of connections that the daemon counts as open."""
    return value(families(api.request('GET', '/metrics').body.decode()), 'curlew_connections')


def served(daemon, count):
    request = b'GET /readyz HTTP/1.1\r\nHost: localhost\r\n\r\n'
    wires = [Wire(daemon.port, request) for _ in range(count)]
    replies = [wire.response() for wire in wires]
    for wire in wires:
        wire.socket.close()
    return all(reply is not None and reply.status == 200 for reply in replies)


def test_draining_closes_streams_so_that_browsers_reconnect(start):
    daemon = start()
    Client(daemon.port).put('/a')
    streams = [Stream(daemon.port, '/a') for _ in range(30)]
    streams.append(Stream(daemon.port, '/', recursive=True, initial=True))
    for stream in streams:
        stream.until_bookmark()
    assert daemon.terminate() == 0
    for stream in streams:
        assert {event.kind for event in stream.rest()} <= {'bookmark'}
        stream.close()


@pytest.mark.deep
def test_a_client_that_does_not_read_does_not_block_shutdown(start):
    daemon = start()
    api = Client(daemon.port)
    api.put('/a')
    stream = Stream(daemon.port, '/a', data=True, receive_buffer=4096)
    stream.next()
    for i in range(200):
        api.put('/a', str(i) * 20000)
    api.close()
    assert daemon.terminate() == 0
    stream.close()


def test_a_stream_can_start_on_a_used_connection(wire, top):
    connection = wire(b'GET /livez HTTP/1.1\r\nHost: localhost\r\n\r\n')
    assert connection.response().status == 200
    connection.send(f'GET /v1/watch{top} HTTP/1.1\r\nHost: localhost\r\n\r\n'.encode())
    while b'event: bookmark' not in connection.buffer:
        assert connection._more()


def test_http_1_0_streams_end_with_the_connection(daemon, api, wire, top):
    connection = wire(f'GET /v1/watch{top} HTTP/1.0\r\nAccept: application/x-ndjson\r\n\r\n'.encode())
    while b'\n' not in connection.buffer.partition(b'\r\n\r\n')[2]:
        assert connection._more()
    head, _, body = connection.buffer.partition(b'\r\n\r\n')
    assert b'200' in head and b'chunked' not in head
    assert json.loads(body.splitlines()[0])['event'] == 'bookmark'


def test_a_request_line_may_arrive_in_pieces(wire, top):
    connection = wire(b'GET /v1/wat')
    for piece in (b'ch', top.encode(), b' HTTP/1.1\r\nHost: loc', b'alhost\r\n\r\n'):
        connection.send(piece)
    while b'event: bookmark' not in connection.buffer:
        assert connection._more()
