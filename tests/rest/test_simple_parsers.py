# SPDX-License-Identifier: Apache-2.0
"""Parsers that split Server-Sent Events at blank lines get the first event of every kind of stream. Each position of
the line `retry:` breaks one of them, so only an EventSource gets it."""
import contextlib
import http.client
import json
import re

import pytest

from harness.client import expect
from harness.http2 import LibraryConnection
from harness.pace import patience
from harness.sessions import Session
from harness.streams import Stream

FIRST_EVENTS = {'watch': 'bookmark', 'snapshot': 'snapshot', 'paths': 'bookmark', 'locks': 'held', 'groups': 'held', 'sessions': 'bound'}
EVENT_SOURCE = ('Pragma', 'no-cache')


@pytest.fixture(params=['http1', 'http2'])
def connection(request, daemon):
    if request.param == 'http2':
        made = LibraryConnection('127.0.0.1', daemon.port, patience(10), None, '')
    else:
        made = http.client.HTTPConnection('127.0.0.1', daemon.port, timeout=patience(10))
    with contextlib.closing(made):
        yield made


@pytest.fixture
def first_block(api, connection, top):
    """Returns a function that opens a stream of a kind, and returns its text up to the first blank line."""
    def read(kind, *headers, accept='text/event-stream', end=b'\n\n'):
        expect(api.put(f'{top}/a', 'blue', parents=True), 201)
        if kind == 'sessions':
            session = Session(api, 30000)
            line, headers = ('GET', f'{session.url}/stream'), (*headers, *session.headers.items())
        elif kind in ('locks', 'groups'):
            line, headers = ('POST', f'/v1/{kind}{top}/entries'), (*headers, ('Content-Length', '0'))
        else:
            line = 'GET', '/v1/watch' + {'watch': top, 'snapshot': f'{top}/a?initial&data', 'paths': f'?path={top}&path={top}/a'}[kind]
        connection.putrequest(*line)
        for header in (('Accept', accept), *headers):
            connection.putheader(*header)
        connection.endheaders()
        with contextlib.closing(connection.getresponse()) as reply:
            assert reply.status == 200
            text = b''
            while end not in text:
                assert (piece := reply.read1()), text
                text += piece
        return text.partition(end)[0].decode()
    return read


def wants_event_first(block):
    return block.split('\n')[0].removeprefix('event: ')


def matches_the_whole_event(block):
    found = re.search(r'event: (\w+)\ndata: .*\n(id: .*\n)?\n', block + '\n\n')
    return found and found[1]


def skips_the_line_retry(block):
    return wants_event_first(re.sub(r'(?m)^retry: .*\n', '', block))


def takes_all_after_data(block):
    return json.loads(block.partition('data: ')[2])['event']


def takes_the_last_line(block):
    return json.loads(block.split('\n')[-1].removeprefix('data: '))['event']


@pytest.mark.parametrize('kind', FIRST_EVENTS)
def test_simple_parsers_get_the_first_event(first_block, kind):
    block, parsers = first_block(kind), [wants_event_first, matches_the_whole_event, skips_the_line_retry]
    if FIRST_EVENTS[kind] != 'bookmark':  # the event has no id
        parsers += [takes_all_after_data, takes_the_last_line]
    assert [parse(block) for parse in parsers] == [FIRST_EVENTS[kind]] * len(parsers), block


def test_a_parser_resumes_with_all_after_id(api, daemon, first_block, top):
    position = first_block('watch').partition('id: ')[2]
    expect(api.put(top, 'green'), 200)
    with Stream(daemon.port, top, since=position) as resumed:
        assert resumed.status == 200 and resumed.change().kind == 'changed'


@pytest.mark.parametrize('kind', FIRST_EVENTS)
def test_an_event_source_gets_retry_in_its_first_event(first_block, kind):
    """Some libraries would make an empty message of a block with only `retry`."""
    found = re.match(r'retry: (\d+)\nevent: (\w+)\ndata: ', first_block(kind, EVENT_SOURCE))
    assert found and 250 <= int(found[1]) <= 2000 and found[2] == FIRST_EVENTS[kind]


def test_pragma_may_be_repeated(first_block):
    """It is a list, to which a proxy may add a line."""
    assert first_block('watch', EVENT_SOURCE, EVENT_SOURCE).startswith('retry: ')


@pytest.mark.parametrize('kind, accept', [('watch', 'application/x-ndjson'), ('locks', 'application/x-ndjson'), ('locks', 'text/plain')])
def test_other_forms_have_no_retry(first_block, kind, accept):
    assert json.loads(first_block(kind, EVENT_SOURCE, accept=accept, end=b'\n'))
