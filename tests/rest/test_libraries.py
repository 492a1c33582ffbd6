# SPDX-License-Identifier: Apache-2.0
"""Popular HTTP libraries work with their defaults: text that is not ASCII arrives intact, and streams resume."""
import json
import subprocess

import pytest

from harness.client import TIMEOUT_S, Client, expect
from harness.loopback import loopback_address
from harness.needs import needs
from harness.node import Daemon
from harness.pace import patience
from harness.sessions import Session
from harness.streams import Stream
from harness.wait import wait_until

requests = pytest.importorskip('requests')

TEXT = '22 °C in Århus, Köln \x85 \u2028 \u2029 \x0b \x1c 東京 \U0001f426 \U0010ffff'
ACCEPTS = [None, 'text/event-stream', 'text/event-stream; charset=utf-8', 'application/x-ndjson', 'application/x-ndjson;charset=UTF-8']


@pytest.fixture
def http():
    with requests.Session() as session:
        session.trust_env = False  # no proxy
        yield lambda method, port, url, **more: session.request(method, f'http://127.0.0.1:{port}{url}', timeout=patience(TIMEOUT_S), **more)


def events(reply):
    """Yields the events of either kind of stream."""
    for line in reply.iter_lines(decode_unicode=True):
        line = line.decode() if isinstance(line, bytes) else line
        if line.startswith(('data: ', '{')):
            yield json.loads(line.removeprefix('data: '))


@pytest.mark.parametrize('accept', ACCEPTS)
def test_text_in_a_watch_arrives_intact(http, api, top, accept):
    expect(api.put(top + '/Å', TEXT), 201)
    with http('GET', api.port, f'/v1/watch{top}/Å?initial&data', stream=True, headers={'Accept': accept} if accept else {}) as reply:
        event = next(events(reply))
    assert (event['path'], event['data']) == (top + '/Å', TEXT)


@pytest.mark.parametrize('accept', ACCEPTS[1:])
def test_text_in_the_stream_of_a_lock_arrives_intact(http, api, top, accept):
    with http('POST', api.port, f'/v1/locks{top}/Å\u2028', stream=True, headers={'Accept': accept}) as reply:
        assert next(events(reply))['path'] == top + '/Å\u2028'


@pytest.mark.parametrize('accept, expected', [
    ('*/*', 'text/event-stream; charset=utf-8'), ('text/event-stream', 'text/event-stream'), ('application/x-ndjson', 'application/x-ndjson'),
    ('text/event-stream, text/plain; charset=utf-8', 'text/event-stream'), ('application/x-ndjson; charset=utf-8', 'application/x-ndjson; charset=utf-8')])
def test_a_client_that_names_the_bare_type_gets_it(api, top, accept, expected):
    session = Session(api, 60000)
    for url in (f'/v1/watch{top}', session.url + '/stream?grace=1m'):
        with Stream(api.port, url=url, headers={**session.headers, 'Accept': accept}) as stream:
            assert stream.headers['Content-Type'] == expected


def test_curl_shows_text_without_escapes(http, api, top):
    expect(api.put(top, 'Köln'), 200)
    with http('GET', api.port, f'/v1/watch{top}?initial&data', stream=True) as reply:
        assert 'Köln'.encode() in next(line for line in reply.iter_lines() if line.startswith(b'data: '))


@pytest.mark.parametrize('text', [TEXT, 'Köln'])
def test_text_in_a_reply_arrives_intact(http, api, top, text):
    url = '/v1/znodes' + top
    assert http('PUT', api.port, url, data=text.encode()).status_code == 200
    assert http('GET', api.port, url).json()['data'] == text
    assert http('GET', api.port, url + '?raw', headers={'Accept': 'text/plain'}).text == text
    assert http('GET', api.port, url + '?raw').content == text.encode()
    assert top + '/Köln' in http('GET', api.port, url + '/Köln').json()['detail']


@pytest.mark.parametrize('accept, value, expected', [
    ('text/plain', '<script>ü</script>'.encode(), 'text/plain; charset=utf-8'), ('text/plain, */*', b'', 'text/plain; charset=utf-8'),
    ('text/plain', b'\xff', 'application/octet-stream'), ('*/*', b'a', 'application/octet-stream'), ('text/html', b'a', 'application/octet-stream'),
    ('text/plain;q=0.5, application/octet-stream', b'a', 'application/octet-stream')])
def test_raw_is_text_only_on_request_and_never_a_page(api, top, accept, value, expected):
    expect(api.put(top, value), 200)
    reply = expect(api.get(top, {'Accept': accept}, raw=True), 200)
    assert (reply.body, reply.headers['Content-Type']) == (value, expected)
    assert (reply.headers['X-Content-Type-Options'], reply.headers['Content-Security-Policy']) == ('nosniff', 'sandbox')
    assert 'Accept' in reply.headers['Vary'].split(', ')


def test_a_replacement_for_event_source_resumes_after_a_restart(start):
    node = start()
    url, headers = '/v1/watch/a?initial&data&lastEventId=', {'Cache-Control': 'no-cache'}
    expect(Client(node.port).put('/a', 'before'), 201)
    with Stream(node.port, url=url, headers=headers) as stream:
        assert [event.kind for event in stream.until_bookmark()] == ['snapshot', 'bookmark']
    node.stop()
    expect(Client(node.start().port).put('/a', TEXT), 200)
    with Stream(node.port, url=url + stream.last_id, headers=headers) as resumed:
        event = resumed.change()
    assert (event.kind, event.data['data']) == ('changed', TEXT)


NODE_MODULE = '/usr/share/nodejs/eventsource'
FOLLOWER = """
const source = new (require(process.argv[1]))(process.argv[2]);
for (const kind of ['snapshot', 'changed', 'reset', 'bookmark'])
    source.addEventListener(kind, event => console.log(event.data));
"""


@needs('node', 'eventsource')
def test_the_event_source_of_node_resumes_after_a_restart(tmp_path):
    host, output = loopback_address(), tmp_path / 'events'
    node = Daemon(tmp_path / 'data', listen=f'{host}:2181', host=host).start()

    def seen():
        return [json.loads(line) for line in output.read_bytes().split(b'\n')[:-1]]

    def values():
        return [(event['event'], event.get('data')) for event in seen() if event['event'] != 'bookmark']

    expect(Client(node.port, host=host).put('/a', 'before'), 201)
    with output.open('wb') as file:
        follower = subprocess.Popen(['node', '-e', FOLLOWER, NODE_MODULE, f'http://{host}:2181/v1/watch/a?initial&data'], stdout=file)
    try:
        wait_until(lambda: len(seen()) >= 2, what='the first bookmark')
        node.stop()
        expect(Client(node.start().port, host=host).put('/a', TEXT), 200)
        wait_until(lambda: len(values()) >= 2, what='the change')
        assert values() == [('snapshot', 'before'), ('changed', TEXT)]
    finally:
        follower.kill()
        follower.wait()
        node.stop()


def test_the_header_wins_then_last_event_id_then_since(api, top):
    first, second, third = (api.put(top, value).zxid for value in 'abc')
    for query, headers, position in [({'lastEventId': second}, {'Last-Event-ID': str(third)}, third), ({'lastEventId': second}, {}, second),
                                     ({'lastEventId': ''}, {}, first)]:
        with Stream(api.port, top, since=first, headers=headers, **query) as stream:
            assert stream.next().zxid == position
    with Stream(api.port, top, lastEventId='nonsense') as stream:
        assert stream.next().kind == 'reset'
