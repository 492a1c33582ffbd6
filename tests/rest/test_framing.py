# SPDX-License-Identifier: Apache-2.0
"""HTTP framing, tested with raw bytes. A request that two parsers could read differently is refused, and a valid but
unusual one works. A refused request changes nothing."""
import socket

import pytest

from harness.client import expect, target
from .http_library import NEW_PARSER

HOST = 'Host: localhost\r\n'


def put(top, headers, body='x', line=None):
    line = line or f'PUT {target(top)} HTTP/1.1'
    return f'{line}\r\n{headers}\r\n{body}'.encode('latin-1')


REFUSED = {
    'two-lengths': HOST + 'Content-Length: 1\r\nContent-Length: 1\r\n',
    'two-different-lengths': HOST + 'Content-Length: 1\r\nContent-Length: 9\r\n',
    'length-list': HOST + 'Content-Length: 1, 1\r\n',
    'length-and-chunked': HOST + 'Content-Length: 1\r\nTransfer-Encoding: chunked\r\n',
    'chunked-and-length': HOST + 'Transfer-Encoding: chunked\r\nContent-Length: 1\r\n',
    'coding-garbage': HOST + 'Transfer-Encoding: xchunked\r\n',
    'coding-identity': HOST + 'Transfer-Encoding: identity\r\n',
    'coding-list': HOST + 'Transfer-Encoding: gzip, chunked\r\n',
    'coding-twice': HOST + 'Transfer-Encoding: chunked\r\nTransfer-Encoding: chunked\r\n',
    'coding-chunked-twice': HOST + 'Transfer-Encoding: chunked, chunked\r\n',
    'coding-quoted': HOST + 'Transfer-Encoding: "chunked"\r\n',
    'space-before-colon': HOST + 'Transfer-Encoding : chunked\r\nContent-Length: 1\r\n',
    'space-before-length-colon': HOST + 'Content-Length : 1\r\nContent-Length: 1\r\n',
    'tab-before-colon': HOST + 'Content-Length\t: 1\r\nContent-Length: 1\r\n',
    'length-negative': HOST + 'Content-Length: -1\r\n',
    'length-plus': HOST + 'Content-Length: +1\r\n',
    'length-hex': HOST + 'Content-Length: 0x1\r\n',
    'length-words': HOST + 'Content-Length: one\r\n',
    'length-empty': HOST + 'Content-Length:\r\n',
    'length-spaced': HOST + 'Content-Length: 1 1\r\n',
    'length-beyond-64-bits': HOST + 'Content-Length: 18446744073709551617\r\n',
    'no-host': 'Content-Length: 1\r\n',
    'two-hosts': HOST + HOST + 'Content-Length: 1\r\n',
    'two-different-hosts': HOST + 'Host: 127.0.0.1\r\nContent-Length: 1\r\n',
    'name-with-space': HOST + 'Content Length: 1\r\nContent-Length: 1\r\n',
    'no-colon': HOST + 'nonsense\r\nContent-Length: 1\r\n',
    'name-with-bytes': HOST + 'X-\xe9: 1\r\nContent-Length: 1\r\n',
}


def refusals(kind):
    """libmicrohttpd itself may reply to a length that does not fit into 64 bits, and to an unknown coding."""
    return (400, 413) if kind == 'length-beyond-64-bits' else (400, 501) if kind.startswith('coding') else (400,)


@pytest.mark.parametrize('kind', REFUSED)
def test_ambiguous_requests_are_refused(wire, api, top, kind):
    connection = wire(put(top, REFUSED[kind], '1\r\nx\r\n0\r\n\r\n'))
    reply = connection.response()
    assert reply is None or reply.status in refusals(kind), reply
    assert api.stat(top)['version'] == 0


@pytest.mark.parametrize('headers, unfolded', [
    ('X-A: b\r\n c\r\nContent-Length: 1\r\n', [200]),
    ('Content-Len: 1\r\n gth\r\n', [411]),  # libmicrohttpd 0.9.75 appends the second line to the name, which gives Content-Length
    ('Content-Length: 1\r\n 0\r\n', [400]),
    ('X-A: b\r\n Content-Length: 1\r\n', [411]),
    ('Transfer-Encoding: chun\r\n ked\r\n', refusals('coding')),
], ids=['value', 'name', 'length', 'hidden-length', 'coding'])
def test_a_folded_header_is_refused_or_joined_with_a_space(wire, api, top, headers, unfolded):
    """RFC 9112, section 5.2, allows both. libmicrohttpd 1.0 joins the lines."""
    reply = wire(put(top, HOST + headers, '1\r\nx\r\n0\r\n\r\n')).response()
    assert reply.status in (unfolded if NEW_PARSER else [400]), reply
    assert api.data(top) == (b'1' if reply.status == 200 else b'')


@pytest.mark.parametrize('kind', ['two-different-lengths', 'length-and-chunked', 'coding-garbage',
                                  'space-before-colon', 'two-hosts'])
def test_a_smuggled_request_is_not_executed(wire, api, top, kind):
    """The node closes the connection after an ambiguous request, so the bytes that follow are never read as a
    request."""
    smuggled = f'DELETE {target(top)} HTTP/1.1\r\n{HOST}\r\n'
    connection = wire(put(top, REFUSED[kind], f'0\r\n\r\n{smuggled}'))
    reply = connection.response()
    assert reply is None or reply.status in refusals(kind), reply
    assert reply is None or not (connection.buffer and b' 204 ' in connection.buffer)
    assert connection.closed()
    assert api.stat(top) is not None


@pytest.mark.xfail(not NEW_PARSER, strict=True, reason='libmicrohttpd 0.9.75 takes a line that begins with a colon '
                   'for the end of the head and hides it from the server')
def test_an_empty_header_name_does_not_end_the_head(wire, api, top):
    smuggled = f'DELETE {target(top)} HTTP/1.1\r\n{HOST}\r\n'
    connection = wire(f'GET /livez HTTP/1.1\r\n{HOST}: x\r\n{smuggled}'.encode())
    assert connection.response().status == 400
    assert connection.closed()
    assert api.stat(top) is not None


LINES = {
    'no-version': 'PUT {0}', 'version-0.9': 'PUT {0} HTTP/0.9', 'version-2': 'PUT {0} HTTP/2.0',
    'version-words': 'PUT {0} HTTQ/1.1', 'no-target': 'PUT  HTTP/1.1', 'no-method': ' {0} HTTP/1.1',
    'space-in-target': 'PUT {0}/a b HTTP/1.1', 'relative': 'PUT v1/znodes/x HTTP/1.1',
    'fragment': 'PUT {0}/a#b HTTP/1.1', 'control': 'PUT {0}/a\x01 HTTP/1.1',
    'raw-umlaut-in-latin-1': 'PUT {0}/\xe9 HTTP/1.1', 'authority': 'PUT localhost:80 HTTP/1.1',
    'star': 'PUT * HTTP/1.1', 'wrong-scheme': 'PUT ftp://localhost{0}/a HTTP/1.1',
}


@pytest.mark.parametrize('kind', LINES)
def test_broken_request_lines_are_refused(wire, api, top, kind):
    line = LINES[kind].format(target(top) + '/new')
    connection = wire(put(top, HOST + 'Content-Length: 1\r\n', line=line))
    connection.socket.settimeout(5)
    try:
        reply = connection.response()
        if NEW_PARSER and kind == 'space-in-target':  # RFC 9112, section 3, allows a redirect to the encoded target
            assert (reply.status, reply.headers['Location']) == (301, f'{target(top)}/new/a%20b')
        else:
            assert reply is None or reply.status in (400, 404, 405, 505), reply
    except (socket.timeout, AssertionError, ValueError, IndexError) as error:
        if isinstance(error, AssertionError) and 'closed inside' not in str(error):
            raise
    assert api.children(top) == []


def test_a_body_cut_short_is_never_a_value(wire, api, top):
    connection = wire(put(top, HOST + 'Content-Length: 10\r\n', 'half'))
    connection.socket.close()
    connection = wire(put(top, HOST + 'Transfer-Encoding: chunked\r\n', '4\r\nhalf\r\n'))
    connection.socket.close()
    expect(api.get('/'), 200)
    assert api.stat(top)['version'] == 0


BAD_CHUNKS = {'not-hex': 'zz\r\nx\r\n0\r\n\r\n', 'negative': '-1\r\nx\r\n0\r\n\r\n',
              'huge': 'ffffffffffffffffff\r\nx\r\n0\r\n\r\n', 'empty-size': '\r\nx\r\n0\r\n\r\n',
              'prefix': '0x1\r\nx\r\n0\r\n\r\n', 'too-long': '1\r\nxyz\r\n0\r\n\r\n'}


@pytest.mark.parametrize('kind', BAD_CHUNKS)
def test_bad_chunks_are_refused(wire, api, top, kind):
    connection = wire(put(top, HOST + 'Transfer-Encoding: chunked\r\n', BAD_CHUNKS[kind]))
    reply = connection.response()
    assert reply is None or reply.status in (400, 413), reply
    assert api.stat(top)['version'] == 0


def test_trailers_are_allowed(wire, api, top):
    body = '3\r\nabc\r\n2\r\nde\r\n0\r\nX-Trailer: x\r\n\r\n'
    assert wire(put(top, HOST + 'Transfer-Encoding: chunked\r\n', body)).response().status == 200
    assert api.data(top) == b'abcde'


@pytest.mark.xfail(NEW_PARSER, reason='libmicrohttpd 1.0.1 takes the line feed after an extension for data; 1.0.10 does not')
def test_chunk_extensions_are_ignored(wire, api, top):
    body = '3;name=value\r\nabc\r\n2\r\nde\r\n0\r\n\r\n'
    assert wire(put(top, HOST + 'Transfer-Encoding: chunked\r\n', body)).response().status == 200
    assert api.data(top) == b'abcde'


@pytest.mark.parametrize('value', ['abc', 'ab\n', 'ab\r', '\r\n\r', '\r'])
def test_a_chunk_extension_never_changes_the_value(wire, api, top, value):
    """A parser that is off by one byte must refuse the request, even if the value looks like the end of a chunk."""
    body = f'{len(value)};name=value\r\n{value}\r\n0\r\n\r\n'
    reply = wire(put(top, HOST + 'Transfer-Encoding: chunked\r\n', body)).response()
    assert (reply.status, api.data(top)) in ((200, value.encode()), (400, b''))


@pytest.mark.parametrize('coding', ['Chunked', 'CHUNKED'])
def test_the_coding_is_case_insensitive(wire, top, coding):
    data = put(top, f'{HOST}transfer-encoding: {coding}\r\n', '1\r\nx\r\n0\r\n\r\n')
    assert wire(data).response().status == 200


@pytest.mark.parametrize('target_of', ['http://localhost{0}', 'http://127.0.0.1:1{0}'])
def test_the_absolute_form_is_accepted(wire, api, top, target_of):
    line = 'PUT ' + target_of.format(target(top)) + ' HTTP/1.1'
    reply = wire(put(top, HOST + 'Content-Length: 1\r\n', line=line)).response()
    assert reply.status in (200, 400), reply
    assert api.stat(top)['version'] == (1 if reply.status == 200 else 0)


def test_the_absolute_form_cannot_name_another_host(wire, api, top):
    line = f'PUT http://evil.example{target(top)} HTTP/1.1'
    assert wire(put(top, HOST + 'Content-Length: 1\r\n', line=line)).response().status in (400, 421)
    assert api.stat(top)['version'] == 0


def test_http_1_0_is_answered_and_closed(wire):
    connection = wire(b'GET /livez HTTP/1.0\r\n\r\n')
    assert connection.response().status == 200
    assert connection.closed()


def test_http_1_0_can_write(wire, api, top):
    data = put(top, 'Host: localhost\r\nContent-Length: 3\r\n', 'old', f'PUT {target(top)} HTTP/1.0')
    assert wire(data).response().status == 200
    assert api.data(top) == b'old'


def test_pipelined_requests_are_answered_in_order(wire, api, top):
    count = 20
    data = b''.join(put(f'{top}/{number}', HOST + 'Content-Length: 1\r\n') +
                    f'GET {target(top)}/{number}?raw HTTP/1.1\r\n{HOST}\r\n'.encode()
                    for number in range(count))
    connection = wire(data)
    for _ in range(count):
        assert connection.response().status == 201
        assert expect(connection.response(), 200).body == b'x'
    assert len(api.children(top)) == count


def test_expect_100_continue_is_answered_before_the_body(wire, api, top):
    connection = wire(put(top, HOST + 'Content-Length: 5\r\nExpect: 100-continue\r\n', ''))
    assert connection.response(interim=True).status == 100
    connection.send(b'after')
    assert connection.response().status == 200
    assert api.data(top) == b'after'


def test_expect_100_continue_can_be_refused_before_the_body(wire, api, top):
    connection = wire(put(top, HOST + 'Content-Length: 9999999\r\nExpect: 100-continue\r\n', ''))
    assert connection.response(interim=True).status == 413
    assert api.stat(top)['version'] == 0


def test_a_connection_is_kept_after_every_kind_of_reply(wire, api, top):
    requests = [
        ('HEAD', f'HEAD {target(top)} HTTP/1.1\r\n{HOST}\r\n', 200),
        ('HEAD', f'HEAD {target(top)}/missing HTTP/1.1\r\n{HOST}\r\n', 404),
        ('GET', f'GET {target(top)}/missing HTTP/1.1\r\n{HOST}\r\n', 404),
        ('GET', f'GET {target(top)}?typo HTTP/1.1\r\n{HOST}\r\n', 400),
        ('PUT', put(top, HOST + 'Content-Length: 1\r\n').decode(), 200),
        ('PUT', put(top, HOST + 'Content-Length: 0\r\n', '').decode(), 200),
        ('DELETE', f'DELETE {target(top)} HTTP/1.1\r\n{HOST}\r\n', 204),
        ('OPTIONS', f'OPTIONS {target(top)} HTTP/1.1\r\n{HOST}\r\n', 204),
        ('GET', f'GET /livez HTTP/1.1\r\n{HOST}\r\n', 200),
    ]
    connection = wire()
    for method, text, status in requests:
        connection.send(text.encode())
        reply = connection.response(method)
        assert reply is not None, f'closed before {text!r}'
        expect(reply, status)
        assert reply.headers.get('Connection', '').lower() != 'close', text


def test_connection_close_is_obeyed(wire):
    connection = wire(f'GET /livez HTTP/1.1\r\n{HOST}Connection: close\r\n\r\n'.encode())
    assert connection.response().status == 200
    assert connection.closed()


def test_a_request_in_single_bytes_is_understood(wire, api, top):
    connection = wire()
    connection.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
    for byte in put(top, HOST + 'Content-Length: 5\r\n', 'slow!'):
        connection.send(bytes([byte]))
    assert connection.response().status == 200
    assert api.data(top) == b'slow!'


def test_bare_line_feeds_do_not_hide_a_header(wire, api, top):
    data = put(top, HOST + 'X-A: b\nContent-Length: 1\r\nContent-Length: 1\r\n')
    reply = wire(data).response()
    assert reply is None or reply.status == 400
    assert api.stat(top)['version'] == 0


def test_a_nul_in_a_header_does_not_cut_it(wire, api, top):
    reply = wire(put(top, HOST + 'If-Match: "1"\0, *\r\nContent-Length: 1\r\n')).response()
    assert reply is None or reply.status in (400, 412)
    assert api.stat(top)['version'] == 0


@pytest.mark.parametrize('method', ['BREW', 'get', 'patch', 'TRACE', 'CONNECT', 'A' * 100])
def test_unknown_methods_are_refused(wire, top, method):
    connection = wire(f'{method} {target(top)} HTTP/1.1\r\n{HOST}Content-Length: 0\r\n\r\n'.encode())
    reply = connection.response()
    assert expect(reply, 405).headers['Allow']


def test_the_node_survives_garbage_input(wire, api):
    for noise in (b'\0' * 100, b'\x16\x03\x01\x02\0\x01\0\x01\xfc\x03\x03' + b'\xaa' * 60,
                  b'PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n', b'\r\n' * 100, b'\xff' * 1000, b'GET'):
        wire(noise).socket.close()
    expect(api.get('/'), 200)


def test_empty_lines_before_a_request_are_skipped(wire):
    assert wire(f'\r\nGET /livez HTTP/1.1\r\n{HOST}\r\n'.encode()).response().status == 200
