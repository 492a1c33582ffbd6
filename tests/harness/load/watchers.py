# SPDX-License-Identifier: Apache-2.0
"""Watchers of a cluster. Each reads a stream of changes from one node until the stream breaks, is silent for too
long or is dropped at random. Then it resumes after the last id, at another node. At the end, each must have seen
every change of its paths once, in order and with the right content."""
import collections
import http.client
import random
import threading
import time

from harness.connection import Lost, NotSent
from harness.streams import Ended, Stream, watch_url

SILENCE_S = (1.5, 8)  # silence after which a watcher leaves a node (min, max); bookmarks come at least every 5 s
WHIM = 0.004          # probability of dropping the stream after an event
BROKEN = (NotSent, Lost, Ended, OSError, http.client.HTTPException)


class NodeStream(Stream):
    """A stream from a node in a namespace. It does not check events against the contract, because tests/rest does."""

    def __init__(self, node, *paths, lines=False, last_id=None, timeout_s=20, **query):
        self.lines, self.comments, self.retry, self.last_id = lines, 0, None, last_id
        self._text = b''
        self._connection = node.connection(timeout_s)
        headers = {'Accept': 'application/x-ndjson' if lines else 'text/event-stream'}
        if last_id is not None:
            headers['Last-Event-ID'] = last_id
        try:
            self._reply = self._connection.begin('GET', watch_url(*paths, **query), headers)
        except BROKEN:
            self._connection.close()
            raise
        if self._reply.status != 200:
            raise AssertionError(f'the stream was refused with {self._reply.status}: {self._reply.read()!r}')
        self.socket = self._connection.socket

    def step(self):
        """Returns the next event, or None for a heartbeat."""
        event = self._parse_line() if self.lines else self._parse_block()
        if event is not None:
            self.last_id = event.id or self.last_id
        return event

    def next(self):
        while (event := self.step()) is None:
            pass
        return event


class Watcher(threading.Thread):
    """A watcher thread. Read `seen` only after it has ended."""

    def __init__(self, number, cluster, seed, since, *paths, lines=False, recursive=False, data=False):
        super().__init__(daemon=True, name=f'watcher {number}')
        self.cluster, self.chance = cluster, random.Random(f'watcher/{seed}/{number}')
        self.since, self.paths, self.lines = since, paths, lines
        self.recursive, self.data = recursive, data
        self.choices = cluster.others  # function that returns the nodes to try after leaving a given one
        self.position, self.last_id = since, None
        self.seen = []       # bodies of the events, without bookmarks
        self.pending = []    # events of a transaction whose last event has not arrived
        self.cuts = collections.Counter()  # counts why streams ended, and how many ended inside a transaction
        self.nodes = collections.Counter()
        self.until = None    # position at which to stop
        self.failure = None

    def __str__(self):
        return f'{self.name} of {", ".join(self.paths)} {"below" if self.recursive else "alone"}'

    def run(self):
        node = None
        try:
            while not self.is_done():
                node = self.chance.choice(self.choices(node))
                try:
                    self._follow(node)
                except BROKEN as error:
                    self._cut(type(error).__name__)
                    time.sleep(self.chance.uniform(0, 0.1))
        except Exception as error:  # noqa: B902 finish() reports it
            self.failure = error

    def is_done(self):
        return self.until is not None and self.position >= self.until

    def _follow(self, node):
        query = {name: True for name in ('recursive', 'data') if getattr(self, name)}
        if self.last_id is None:
            query['since'] = self.since
        patience_s = max(SILENCE_S) if self.until is not None else self.chance.uniform(*SILENCE_S)
        with NodeStream(node, *self.paths, lines=self.lines, last_id=self.last_id, timeout_s=patience_s,
                        **query) as stream:
            self.nodes[node.number] += 1
            while not self.is_done():
                event = stream.next()
                if not self.is_done():  # finish() may have set `until` during the read
                    self._take(event, node)
                if self.chance.random() < WHIM:
                    return self._cut('whim')

    def _cut(self, why):
        """Counts a broken stream. Drops the events of an incomplete transaction, because the next stream repeats
        them."""
        self.cuts[why] += 1
        self.cuts['inside a transaction'] += bool(self.pending)
        self.pending = []

    def _take(self, event, node):
        if event.kind not in ('created', 'changed', 'deleted', 'children', 'bookmark'):
            raise AssertionError(f'{self}, at {node}: {event}')
        if event.zxid < self.position or event.kind != 'bookmark' and event.zxid == self.position:
            raise AssertionError(f'{self}, at {node}, was at {self.position} and received the older {event}')
        if event.kind != 'bookmark':
            self.pending.append({name: value for name, value in event.data.items() if name != 'id'})
        if event.id is None:
            return
        if event.kind == 'bookmark' and self.pending:
            raise AssertionError(f'{self}, at {node}: a bookmark inside a transaction: {self.pending}')
        self.seen += self.pending
        self.pending = []
        self.position, self.last_id = event.zxid, event.id


def finish(watchers, cluster, zxid):
    """Waits until the watchers have seen all changes up to `zxid`. Each thread ends at its next event."""
    for watcher in watchers:
        watcher.until = zxid
    for watcher in watchers:
        cluster.wait(lambda: watcher.is_done() or not watcher.is_alive(), f'{watcher}, at {watcher.position}, reaches {zxid}')
        if watcher.failure is not None:
            raise watcher.failure


def whole_story(node, since, zxid):
    """Returns the story: every change of the tree after `since` and up to `zxid`, as one node reports it."""
    told, position = [], since
    with NodeStream(node, '/', recursive=True, data=True, since=since) as stream:
        while position < zxid:
            event = stream.next()
            if event.kind != 'bookmark' and event.zxid <= zxid:
                told.append(event)
            if event.id is not None:  # only the last event of a transaction has an id
                position = event.zxid
    strange = [event for event in told if event.kind not in ('created', 'changed', 'deleted')]
    assert not strange, f'{node}: {strange}'
    return [event.data for event in told]


def parent_of(path):
    return path.rpartition('/')[0] or '/'


class Projection:
    """Computes the events that a watcher must see. The story must begin with a tree that has only the root."""

    def __init__(self, story):
        self.story = story
        self.lists = {}  # path: [cversion, numChildren]

    def of(self, paths, recursive, data):
        self.lists = {'/': [None, None]}
        seen = []
        for event in self.story:
            self._count(event)
            if any(covers(path, event['path'], recursive) for path in paths):
                seen.append(event if data else without_data(event))
            if not recursive and event['event'] != 'changed' and parent_of(event['path']) in paths:
                seen.append(self._children(event))
        return seen

    def _count(self, event):
        if event['event'] == 'changed':
            return
        step = 1 if event['event'] == 'created' else -1
        if step > 0:
            self.lists[event['path']] = [0, 0]
        parent = self.lists[parent_of(event['path'])]
        if parent[0] is not None:
            parent[0], parent[1] = parent[0] + 1, parent[1] + step

    def _children(self, event):
        path = parent_of(event['path'])
        return {'event': 'children', 'path': path, 'zxid': event['zxid'], 'time': event['time'],
                'stat': tuple(self.lists[path])}


def covers(watched, path, recursive):
    return path == watched or recursive and path.startswith(watched.rstrip('/') + '/')


def without_data(event):
    return {name: value for name, value in event.items() if name not in ('data', 'encoding')}


def comparable(event):
    """Reduces the stat of a `children` event to the fields that can be computed from a story."""
    if event['event'] != 'children':
        return event
    stat = event['stat']
    assert stat['pzxid'] == event['zxid'], event
    return {**event, 'stat': (stat['cversion'], stat['numChildren'])}


def difference(expected, seen):
    """Describes the first difference between the two lists of events, or returns None if they are equal."""
    for number, (one, other) in enumerate(zip(expected, seen)):
        if one != other:
            return f'event {number} should be\n    {one}\nand is\n    {other}'
    if len(expected) != len(seen):
        first = (expected if len(expected) > len(seen) else seen)[min(len(expected), len(seen))]
        return f'{len(expected)} events were expected and {len(seen)} came; the first missing or extra one: {first}'
    return None


def check_story(story, ops, first_zxid, last_zxid, others=()):
    """Checks that the story has a change at every zxid, contains every acknowledged write, and otherwise only writes
    with an unknown outcome. `others` has the prefixes of paths that other clients write. With `others`, gaps are
    allowed, because their sessions use zxids without changing a znode."""
    zxids = sorted({event['zxid'] for event in story})
    assert others or zxids == list(range(first_zxid + 1, last_zxid + 1)), 'zxids are missing, or out of range'
    assert [event['zxid'] for event in story] == sorted(event['zxid'] for event in story)
    places = {(event['zxid'], event['path']): event for event in story}
    assert len(places) == len(story), 'a change is reported twice'
    for op in ops:
        if op.is_write and op.outcome == 'ok':
            event = places.pop((op.zxid, op.key), None)
            assert event is not None and fits(event, op), f'an acknowledged write is reported as {event}: {op}'
    unknown = {(op.key, op.value) for op in ops if op.is_write and op.outcome == 'unknown'}
    for event in (event for event in places.values() if not event['path'].startswith(others)):
        value = None if event['event'] == 'deleted' else event['data'].partition('|')[0]
        assert (event['path'], value) in unknown, f'no client wrote this: {event}'


def fits(event, op):
    if op.kind == 'delete':
        return event['event'] == 'deleted'
    kind = 'created' if op.found.version == 0 else 'changed'
    return (event['event'], event['stat']['version'], event['data'].partition('|')[0]) == \
        (kind, op.found.version, op.value)
