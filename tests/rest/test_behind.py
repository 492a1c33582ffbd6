# SPDX-License-Identifier: Apache-2.0
"""A node that is behind, or has no majority, says nothing final from its old state: it confirms no copy, and refuses no client."""
import time

import pytest

from client import expect
from streams import Stream
from trio import ROOT_TOKEN, Trio

ROOT = {'Authorization': f'Bearer {ROOT_TOKEN}'}


@pytest.fixture(scope='module')
def trio(module_path):
    with Trio(module_path) as made:
        yield made


def until_comment(stream):
    """Returns the kinds of the events before the next heartbeat."""
    return [event.kind for event in iter(stream.next_or_comment, None)]


def test_the_second_bookmark_needs_no_tick(trio):
    """A stream's first tick comes at a random time within five seconds, so ticks alone would take over four minutes."""
    position = expect(trio.client(0).put('/prompt'), 201).zxid
    began = time.monotonic()
    for number in range(100):
        written = expect(trio.client(number % 2).put('/prompt', 'x'), 200).zxid
        with Stream(trio.nodes[2].port, '/prompt', since=position, headers=ROOT) as stream:
            assert stream.next().zxid == position
            change, bookmark = stream.until_bookmark()
            assert (change.zxid, bookmark.zxid) == (written, written)
        position = written
        assert time.monotonic() - began < 120


def test_a_node_that_has_just_lost_its_majority_sends_no_second_bookmark(trio):
    position = expect(trio.client(2).put('/alone'), 201).zxid
    with trio.third_alone():
        stream = Stream(trio.nodes[2].port, '/alone', since=position, lines=True, headers=ROOT)
        assert until_comment(stream) == ['bookmark']
    with stream:
        assert stream.next().kind == 'bookmark'


def test_the_second_bookmark_follows_the_changes_that_the_node_has_missed(trio):
    position = expect(trio.client(2).put('/missed'), 201).zxid
    with trio.third_behind(lambda: [expect(trio.client(0).put('/missed', 'x'), 200) for _ in range(20)]):
        stream = Stream(trio.nodes[2].port, '/missed', since=position, headers=ROOT)
    with stream:
        assert stream.next().zxid == position
        assert [event.kind for event in stream.until_bookmark()] == ['changed'] * 20 + ['bookmark']
