# SPDX-License-Identifier: Apache-2.0
"""How the Python client reads HTTP, without a node."""
import io

import pytest

from curlew import _reply

OK = b'HTTP/1.1 200 OK\r\n'
CHUNKED = OK + b'Transfer-Encoding: chunked\r\n\r\n'
SIZED = OK + b'Content-Length: 6\r\n\r\na\nbc\nd'
IN_CHUNKS = CHUNKED + b'3;name=value\r\na\nb\r\n03\r\nc\nd\r\n0\r\nTrailer: 1\r\n\r\n'


def reply(data, piece=8192):
    return _reply.Reply(io.BufferedReader(io.BytesIO(data), piece))


@pytest.mark.parametrize('data, will_close', [
    (SIZED, False), (IN_CHUNKS, False), (OK + b'\r\na\nbc\nd', True), (SIZED.replace(b'\r', b''), False),
    (b'HTTP/1.1 100 Continue\r\n\r\nHTTP/1.1 103 Early Hints\r\nLink: a\r\n\r\n' + SIZED, False),
    (SIZED.replace(b' OK', b''), False), (SIZED.replace(b'OK', b'OK\r\nCONNECTION: Close'), True), (SIZED.replace(b'1.1', b'1.0'), True),
    (SIZED.replace(b'1.1 200 OK', b'1.0 200 OK\r\nConnection: Keep-Alive'), False), (IN_CHUNKS.replace(b'OK', b'OK\r\nContent-Length: 1'), False)])
@pytest.mark.parametrize('piece', [1, 8192])
def test_each_form_of_a_body_is_read_to_its_end(monkeypatch, data, will_close, piece):
    monkeypatch.setattr(_reply, 'PIECE_BYTES', piece)
    whole = reply(data, piece)
    assert (whole.status, whole.will_close, whole.read(), whole._source.read()) == (200, will_close, b'a\nbc\nd', b'')
    assert list(reply(data, piece).lines()) == [b'a', b'bc']


@pytest.mark.parametrize('status', [b'204', b'304'])
def test_some_replies_never_have_a_body(status):
    empty = reply(SIZED.replace(b'200', status))
    assert (empty.read(), empty.will_close) == (b'', False)


def test_the_first_header_of_a_name_counts():
    assert reply(OK + b'X-Zxid:  1 \r\nx-zxid: 2\r\nVia:a:b\r\n\r\n').headers == {'x-zxid': '1', 'via': 'a:b'}


@pytest.mark.parametrize('data', [SIZED, IN_CHUNKS])
@pytest.mark.parametrize('read', [lambda each: each.read(), lambda each: list(each.lines())], ids=['whole', 'lines'])
def test_a_reply_that_is_cut_at_any_byte_is_refused(data, read):
    for length in range(len(data)):
        with pytest.raises(OSError, match='cut short'):
            read(reply(data[:length]))


@pytest.mark.parametrize('data, reason', [
    (b'SSH-2.0\r\n', 'not HTTP'), (b'HTTP/1.1 2000 OK\r\n\r\n', 'not HTTP'), (OK + b'a: b\r\n' * 100 + b'\r\n', 'too many'),
    (OK + b'a: ' + b'b' * 65536 + b'\r\n\r\n', 'too long'), (CHUNKED + b'0\r\n' + b'a: b\r\n' * 100 + b'\r\n', 'too many'),
    (CHUNKED + b'-1\r\n', 'no size'), (CHUNKED + b'1\r\nab\r\n', 'longer than'), (OK + b'\r\n' + b'a' * 11, 'too long'),
    (OK + b'Content-Length: 11\r\n\r\n' + b'a' * 11, 'too long'), (CHUNKED + b'6\r\naaaaaa\r\n' * 2, 'too long')], ids=lambda value: value[:20])
def test_a_malformed_or_oversized_reply_is_refused(monkeypatch, data, reason):
    monkeypatch.setattr(_reply, 'REPLY_MAX', 10)
    with pytest.raises(OSError, match=reason):
        reply(data).read()
    with pytest.raises(OSError, match=reason):
        list(reply(data).lines())
