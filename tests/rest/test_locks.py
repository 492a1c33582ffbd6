# SPDX-License-Identifier: Apache-2.0
"""/v1/locks and /v1/groups: holders, waiting clients, and the ways in which an entry ends."""
import http.client
import os
import signal
import subprocess
import time

import pytest

from harness.client import Client, expect
from harness.examples import examples, page
from harness.exposition import gauge
from harness.lock_entries import LockEntry
from harness.node import environment
from harness.pace import leisure, patience
from harness.wait import wait_until


@pytest.fixture
def lock(top):
    return '/v1/locks' + top


def line(api, url):
    return expect(api.request('GET', url), 200).json


def values(api, url):
    return api.request('GET', url + '?raw').body.decode().splitlines()


def test_waiting_clients_get_the_lock_in_order(api, lock):
    with LockEntry(api.port, lock, 'one') as one:
        token = one.token()
        two, three = LockEntry(api.port, lock, 'two'), LockEntry(api.port, lock, 'three')
        assert two.waits() and values(api, lock) == ['one']
        now = line(api, lock)
        assert [place['token'] for place in now['held']] == [token]
        assert [(place['ahead'], place['value']) for place in now['waiting']] == [(1, 'two'), (2, 'three')]
    after = two.token()
    assert after > token and three.waits(0)
    two.close()
    assert three.token() > after
    three.close()
    wait_until(lambda: line(api, lock)['held'] == [])


def test_a_metric_counts_the_waiting_streams(start):
    port = start().port

    def await_waiters(count):
        wait_until(lambda: gauge(port, 'curlew_lock_waiters') == count, what=f'{count} waiting streams')

    with LockEntry(port, '/v1/locks/a') as holder, LockEntry(port, '/v1/locks/a') as heir:
        with LockEntry(port, '/v1/locks/a'):
            await_waiters(2)
        await_waiters(1)
        holder.close()
        heir.token()
        await_waiters(0)


def test_the_list_of_sessions_marks_those_of_entries(start):
    api = Client(start().port)
    opened = expect(api.request('POST', '/v1/sessions', b'{"timeout_ms":60000}'), 201).json['id']
    with LockEntry(api.port, '/v1/locks/a') as lock, LockEntry(api.port, '/v1/groups/b') as member:
        expected = {opened: False, hex(lock.token()): True, hex(member.token()): True}
        assert {session['id']: session['entry'] for session in line(api, '/v1/sessions')['sessions']} == expected


def test_readers_share_the_lock_and_do_not_overtake_a_writer(api, lock):
    with LockEntry(api.port, lock, 'a', 'shared') as a, LockEntry(api.port, lock, 'b', 'shared') as b:
        assert a.token() < b.token()
        with LockEntry(api.port, lock, 'writer') as writer, LockEntry(api.port, lock, 'c', 'shared') as c:
            assert writer.waits() and c.waits(0)
            a.close()
            assert writer.waits()
            b.close()
            assert writer.token() and c.waits()
            writer.close()
            assert c.token()


def test_a_semaphore_admits_as_many_holders_as_it_has_slots(api, lock):
    places = [LockEntry(api.port, lock, str(i), 'slots=2') for i in range(3)]
    assert places[0].token() < places[1].token() and places[2].waits()
    expect(api.request('POST', lock + '?slots=3', b''), 409, 'lock-differs')
    expect(api.request('POST', lock, b''), 409, 'lock-differs')
    places[0].close()
    assert places[2].token()
    for place in places:
        place.close()


def test_a_wait_that_times_out_returns_no_token(api, lock):
    with LockEntry(api.port, lock) as holder:
        holder.token()
        expect(api.request('POST', lock + '?wait=0s', b''), 409, 'lock-held')
        assert len(line(api, lock)['waiting']) == 0
        with LockEntry(api.port, lock, query='wait=300ms') as waiter:
            assert waiter.end() == 'ended' and not waiter.text.strip()
        wait_until(lambda: line(api, lock)['waiting'] == [])
    wait_until(lambda: line(api, lock)['held'] == [])
    with LockEntry(api.port, lock, query='wait=0s') as place:
        assert place.token()


@pytest.mark.real_time
def test_a_time_to_live_needs_no_connection(api, lock):
    taken = expect(api.request('POST', lock + '?ttl=1h', b'nightly', {'Accept': 'application/json'}), 200).json
    assert taken['ttl_ms'] == 3600000
    expect(api.request('POST', lock + '?ttl=1h', b''), 409, 'lock-held')
    assert line(api, lock)['held'][0]['token'] == taken['token']
    expect(api.request('DELETE', f'{lock}?token={taken["token"]}'), 204)
    again = expect(api.request('POST', lock + '?ttl=300ms', b''), 200)
    assert again.headers['Content-Type'].startswith('text/plain') and int(again.body) > taken['token']
    with LockEntry(api.port, lock) as place:
        assert place.token() > int(again.body)


def test_a_waiting_client_can_delete_its_entry(api, lock):
    """A waiting client finds its token in the X-Zxid header, even when it reconnects with its key."""
    key = {'Idempotency-Key': lock}
    with LockEntry(api.port, lock) as holder, LockEntry(api.port, lock, 'late', 'timeout=10s', key) as place:
        assert holder.token() < int(place.headers['X-Zxid'])
        with LockEntry(api.port, lock, 'late', 'timeout=10s', key) as again:
            token = again.headers['X-Zxid']
            assert token == place.headers['X-Zxid']
            expect(api.request('DELETE', f'{lock}?token={token}'), 204)
            assert again.end() == 'ended' and line(api, lock)['waiting'] == []


def test_delete_ends_the_reply_and_succeeds_only_once(api, lock):
    with LockEntry(api.port, lock) as place:
        token = place.token()
        assert expect(api.request('GET', f'{lock}?token={token}'), 200).json['value'] == 'me'
        expect(api.request('DELETE', f'{lock}?token={token}'), 204)
        assert place.end() == 'ended'
    expect(api.request('DELETE', f'{lock}?token={token}'), 412, 'lock-lost')
    expect(api.request('GET', f'{lock}?token={token}'), 412, 'lock-lost')
    expect(api.request('DELETE', lock), 400, 'bad-query')


def test_a_delete_repeated_with_its_key_gets_the_same_reply(api, lock):
    """A client that lost the first reply must not get 412 `not_applied` for a lock that it has
    freed."""
    first, second = (int(expect(api.request('POST', f'{lock}/{name}?ttl=1h', b''), 200).body) for name in 'ab')
    key = {'Idempotency-Key': lock}
    replies = [expect(api.request('DELETE', f'{lock}/a?token={first}', headers=key), 204) for _ in range(2)]
    assert [reply.headers.get('Idempotency-Replayed') for reply in replies] == [None, 'true']
    for token in (first, second):
        for _ in range(2):
            expect(api.request('DELETE', f'{lock}/a?token={token}', headers={'Idempotency-Key': f'{lock}-{token}'}), 412, 'lock-lost')
    expect(api.request('DELETE', f'{lock}/b?token={second}'), 204)


def test_a_token_is_not_valid_for_another_path(api, lock):
    with LockEntry(api.port, lock + '/a') as place:
        token = place.token()
        expect(api.request('DELETE', f'{lock}/b?token={token}'), 412, 'lock-lost')
        expect(api.request('DELETE', f'{lock}?token={token}'), 412, 'lock-lost')


def test_events_report_waiting_holding_and_release(api, lock):
    headers = {'Accept': 'application/x-ndjson'}
    with LockEntry(api.port, lock) as holder, LockEntry(api.port, lock, headers=headers) as place:
        holder.token()
        assert '"event":"waiting"' in place.line()
        holder.close()
        held = place.line()
        while 'heartbeat' in held:
            held = place.line()
        assert '"event":"held"' in held
        token = held.rpartition(':')[2].rstrip('}')
        expect(api.request('DELETE', f'{lock}?token={token}'), 204)
        lost = place.line()
        while 'heartbeat' in lost:
            lost = place.line()
        assert '"reason":"freed"' in lost and place.end() == 'ended'


@pytest.mark.parametrize('url, body, slug', [
    ('/v1/locks/a?shared&slots=2', b'', 'bad-query'), ('/v1/locks/a?ttl=1s&wait=1s', b'', 'bad-query'),
    ('/v1/locks/a?timeout=100ms', b'', 'bad-query'), ('/v1/locks/a/', b'', 'bad-path'), ('/v1/locks/', b'', 'bad-path'),
    ('/v1/locks/a//b', b'', 'bad-path'), ('/v1/locks/a', b'two\nlines', 'bad-request'),
    ('/v1/locks/a', b'x' * 5000, 'body-too-large'), ('/v1/locks/zookeeper/a', b'', 'no-auth')])
def test_a_refusal_does_not_end_with_a_newline(api, url, body, slug):
    reply = api.request('POST', url, body)
    assert reply.slug == slug and not reply.body.endswith(b'\n')


def test_an_entry_survives_a_restart_and_is_resumed_with_its_key(start):
    node = start()
    key = {'Idempotency-Key': 'mine'}
    place = LockEntry(node.port, '/v1/locks/job', query='timeout=1m', headers=key)
    token = place.token()
    node.terminate()
    with pytest.raises((http.client.IncompleteRead, ConnectionError)):
        while place.line() is not None:
            pass
    node.start()
    with LockEntry(node.port, '/v1/locks/job', 'other') as other:
        assert other.waits()
        with LockEntry(node.port, '/v1/locks/job', query='timeout=1m', headers=key) as again:
            assert again.token() == token and other.waits(0)
            with LockEntry(node.port, '/v1/locks/job', query='timeout=1m', headers=key) as newest:
                assert newest.token() == token
                assert again.end() == 'ended'
                api = Client(node.port)
                expect(api.request('DELETE', f'/v1/locks/job?token={token}'), 204)
                assert newest.end() == 'ended' and other.token() > token
                late = expect(api.request('POST', '/v1/locks/job?timeout=1m', b'me', key), 204)
                assert late.headers['Idempotency-Replayed'] == 'true'
                api.close()


JOB, = [commands for commands, _ in examples(page('docs/recipes.md')) if 'read -r token' in commands]


@pytest.fixture(params=['dash', 'bash'])
def shell(request, daemon, tmp_path):
    def run(text):
        return subprocess.Popen([request.param, '-c', text], cwd=tmp_path, stderr=subprocess.PIPE,
                                env=environment(api=f'http://127.0.0.1:{daemon.port}/v1'), start_new_session=True)
    return run


def job(directory, text):
    file = directory / 'report'
    file.write_text('#!/bin/sh\n' + text)
    file.chmod(0o755)


@pytest.mark.deep
def test_jobs_do_not_overlap_even_if_they_close_their_input(shell, tmp_path):
    job(tmp_path, 'exec <&-; mkdir busy || echo overlap >>log; sleep 0.1; rmdir busy; echo done >>log; exit 3\n')
    for each in [shell(JOB) for _ in range(3)]:
        assert each.communicate(timeout=patience(60))[1] == b''  # cron mails all output
        assert each.returncode == 3
    assert (tmp_path / 'log').read_text().splitlines() == ['done'] * 3


def test_a_job_that_reads_its_input_ends(shell, tmp_path):
    job(tmp_path, 'cat; echo done >>log\n')
    assert shell(JOB).wait(patience(60)) == 0
    assert (tmp_path / 'log').read_text() == 'done\n'


def test_the_next_job_runs_when_curl_is_killed(api, shell, tmp_path):
    job(tmp_path, 'echo run >>log; sleep 1000\n')
    first = shell(JOB)
    wait_until(lambda: (tmp_path / 'log').exists())
    second = shell(JOB)
    wait_until(lambda: len(line(api, '/v1/locks/jobs/report')['waiting']) == 1)
    subprocess.run(['pkill', '-9', '-g', str(first.pid), 'curl'], check=True)
    wait_until(lambda: (tmp_path / 'log').read_text() == 'run\nrun\n')
    for each in (first, second):
        os.killpg(each.pid, signal.SIGKILL)
        each.wait()


# ---- Tokens on writes ------------------------------------------------------------------------------

def test_no_write_is_applied_after_its_lock_is_lost(api, top, lock):
    with LockEntry(api.port, lock) as place:
        token = place.token()
        fence = {'Curlew-Lock': str(token)}
        expect(api.put(top + '/result', b'1', fence), 201)
        key = {'Idempotency-Key': f'{top}-2', **fence}
        expect(api.put(top + '/result', b'2', key), 200)
        expect(api.request('DELETE', f'{lock}?token={token}'), 204)
    for reply in (api.put(top + '/result', b'3', fence), api.post(top + '/other', b'', fence),
                  api.delete(top + '/result', fence), api.request('PATCH', f'/v1/znodes{top}/result?add=1', None, fence),
                  api.multi({'op': 'delete', 'path': top + '/result'}, headers=fence)):
        expect(reply, 412, 'lock-lost')
    assert expect(api.put(top + '/result', b'2', key), 200).headers['Idempotency-Replayed'] == 'true'
    assert api.data(top + '/result') == b'2'


def test_a_write_with_several_tokens_needs_all_their_locks(api, top, lock):
    with LockEntry(api.port, lock + '/a') as a, LockEntry(api.port, lock + '/b') as b:
        tokens = f'{a.token()}, {b.token()}'
        expect(api.put(top + '/x', b'', {'Curlew-Lock': tokens}), 201)
        b.close()
        wait_until(lambda: api.put(top + '/x', b'', {'Curlew-Lock': tokens}).status == 412)


@pytest.mark.parametrize('value', ['', 'mine', '5,', '5,,6', '-5', '5;6', ','.join('123456789')])
def test_malformed_tokens_are_refused(api, top, value):
    expect(api.put(top, b'', {'Curlew-Lock': value}), 400, 'bad-header')


# ---- Renewing --------------------------------------------------------------------------------------

def test_put_renews_an_entry_and_can_change_its_value(api, lock):
    with LockEntry(api.port, lock, 'one') as place:
        token = place.token()
        assert expect(api.request('PUT', f'{lock}?token={token}', b''), 200).json['value'] == 'one'
        assert expect(api.request('PUT', f'{lock}?token={token}', b'two'), 200).json['value'] == 'two'
        assert values(api, lock) == ['two']
    wait_until(lambda: not values(api, lock))
    expect(api.request('PUT', f'{lock}?token={token}', b''), 412, 'lock-lost')
    expect(api.request('PUT', lock, b''), 400, 'bad-query')


@pytest.mark.real_time
def test_a_renewing_client_keeps_the_lock_without_a_connection(api, lock):
    """With a grace period as long as the timeout, each renewal lasts for the whole timeout, even after the
    connection has closed."""
    timeout_ms = int(leisure(1) * 1000)
    with LockEntry(api.port, lock, query=f'timeout={timeout_ms}ms&grace={timeout_ms}ms') as place:
        url = f'{lock}?token={place.token()}'
    until = time.monotonic() + 4 * timeout_ms / 1000
    while time.monotonic() < until:
        expect(api.request('PUT', url, b''), 200)
        time.sleep(timeout_ms / 10000)
    wait_until(lambda: line(api, lock)['held'] == [])


SHORT = 'timeout=1h&grace=100ms'


def outlast_grace(api, lock):
    """Waits until a grace period that started earlier must be over: another client disconnects, and its entry
    expires."""
    with LockEntry(api.port, f'{lock}/witness', query=SHORT) as witness:
        witness.token()
    wait_until(lambda: line(api, f'{lock}/witness')['held'] == [])


def test_a_renewed_lock_survives_the_loss_of_its_connection(api, lock):
    """It also survives the loss of connections that were opened after the renewal."""
    key = {'Idempotency-Key': lock}
    with LockEntry(api.port, lock, query=SHORT, headers=key) as place:
        url = f'{lock}?token={place.token()}'
        assert [expect(api.request('PUT', url, value), 200).json['value'] for value in (b'', b'two')] == ['me', 'two']
    for renews in (True, False):
        outlast_grace(api, lock)
        with LockEntry(api.port, lock, query=SHORT, headers=key) as again:
            assert url.endswith(f'={again.token()}')
            if renews:
                expect(api.request('PUT', url, b''), 200)
    outlast_grace(api, lock)
    expect(api.request('DELETE', url), 204)


def test_waiting_client_that_renews_keeps_its_entry(api, lock):
    with LockEntry(api.port, lock) as holder:
        holder.token()
        with LockEntry(api.port, lock, 'late', SHORT) as place:
            token = int(place.headers['X-Zxid'])
            expect(api.request('PUT', f'{lock}?token={token}', b''), 200)
        outlast_grace(api, lock)
        assert values(api, lock) == ['me'] and [each['token'] for each in line(api, lock)['waiting']] == [token]
        expect(api.request('DELETE', f'{lock}?token={token}'), 204)


def test_waiting_client_that_renews_gets_the_lock(api, lock):
    """When a waiting entry reaches the front, its timeout is raised to the requested one before it gets the lock.
    This must work even if a renewal by PUT has detached the entry from its connection, or the queue would stop."""
    with LockEntry(api.port, lock) as holder:
        first = holder.token()
        with LockEntry(api.port, lock, 'late', SHORT) as place:
            token = int(place.headers['X-Zxid'])
            expect(api.request('PUT', f'{lock}?token={token}', b''), 200)
            expect(api.request('DELETE', f'{lock}?token={first}'), 204)
            assert place.token() == token
            expect(api.request('DELETE', f'{lock}?token={token}'), 204)


@pytest.mark.real_time
def test_renewal_while_waiting_gives_the_full_timeout_after_reconnects(api, lock):
    """The client's full timeout applies, although the timeout was limited to 10 s while it waited."""
    key = {'Idempotency-Key': lock}
    with LockEntry(api.port, lock) as holder:
        first = holder.token()
        with LockEntry(api.port, lock, 'late', SHORT, key) as place:
            token = int(place.headers['X-Zxid'])
            expect(api.request('PUT', f'{lock}?token={token}', b''), 200)
            expect(api.request('DELETE', f'{lock}?token={first}'), 204)
            assert place.token() == token
    with LockEntry(api.port, lock, 'late', SHORT, key) as again:
        assert again.token() == token
    with LockEntry(api.port, f'{lock}/witness', query='timeout=1h&grace=11s') as witness:
        witness.token()
    wait_until(lambda: line(api, f'{lock}/witness')['held'] == [], 30)
    expect(api.request('DELETE', f'{lock}?token={token}'), 204)


def test_deleting_a_renewed_entry_ends_its_session(api, lock):
    with LockEntry(api.port, lock, query=SHORT) as place:
        token = place.token()
        expect(api.request('PUT', f'{lock}?token={token}', b''), 200)
        expect(api.request('DELETE', f'{lock}?token={token}'), 204)
        assert place.end() == 'ended'
    wait_until(lambda: api.request('GET', f'/v1/sessions/{token:#x}').status == 410)


@pytest.mark.deep
def test_deleting_a_renewed_entry_without_a_connection_ends_its_session(api, lock):
    with LockEntry(api.port, lock, query=SHORT) as place:
        token = place.token()
        expect(api.request('PUT', f'{lock}?token={token}', b''), 200)
    expect(api.request('DELETE', f'{lock}?token={token}'), 204)
    wait_until(lambda: api.request('GET', f'/v1/sessions/{token:#x}').status == 410)


@pytest.mark.real_time
def test_a_lock_with_a_ttl_lasts_as_long_as_it_is_renewed(api, lock):
    ttl_s = leisure(1.5)
    token = int(expect(api.request('POST', f'{lock}?ttl={ttl_s * 1000:.0f}ms', b'work'), 200).body)
    url = f'{lock}?token={token}'
    for _ in range(4):
        time.sleep(ttl_s / 3)
        assert expect(api.request('PUT', url, b''), 200).json['value'] == 'work'
    wait_until(lambda: not values(api, lock))
    expect(api.request('PUT', url, b''), 412, 'lock-lost')


@pytest.mark.parametrize('value', [b'', b'more'], ids=['bare', 'value'])
def test_a_repeated_renewal_renews_once_more(api, lock, value):
    """A replay for an Idempotency-Key would repeat the reply without extending the time."""
    token = int(expect(api.request('POST', f'{lock}?ttl=1h', b'work'), 200).body)
    url, key = f'{lock}?token={token}', {'Idempotency-Key': lock}
    first, second = (int(expect(api.request('PUT', url, value, key), 200).headers['X-Zxid']) for _ in range(2))
    assert second > first and values(api, lock) == [(value or b'work').decode()]


# ---- Lists and groups ------------------------------------------------------------------------------

def test_the_list_has_all_held_locks_and_no_groups(api, top, lock):
    places = [LockEntry(api.port, f'{lock}/{name}', name) for name in ('a', 'b', 'b', 'c')]
    for place in places[:2] + places[3:]:
        place.token()
    member = LockEntry(api.port, f'/v1/groups{top}/g')
    member.token()
    found, url = [], '/v1/locks?limit=2'
    while url:
        page = expect(api.request('GET', url), 200).json
        assert len(page['locks']) <= 2
        found += [(each['path'], each['value'], each['waiting']) for each in page['locks'] if each['path'].startswith(top)]
        url = 'next' in page and f'/v1/locks?limit=2&cursor={page["next"]}'
    assert found == [(f'{top}/a', 'a', 0), (f'{top}/b', 'b', 1), (f'{top}/c', 'c', 0)]
    for place in places + [member]:
        place.close()


def test_a_page_of_the_list_is_cut_by_its_bytes(start):
    api = Client(start('--max-page-bytes', '6000').port)
    for name in 'abc':
        expect(api.request('POST', f'/v1/locks/{name}?ttl=1h', b'v' * 4000), 200)
    page = expect(api.request('GET', '/v1/locks'), 200).json
    assert [lock['path'] for lock in page['locks']] == ['/a', '/b']
    page = expect(api.request('GET', '/v1/locks?cursor=' + page['next']), 200).json
    assert [lock['path'] for lock in page['locks']] == ['/c'] and 'next' not in page


def test_the_list_counts_only_waiting_clients(api, top, lock):
    """It counts neither other holders, nor group members and ordinary znodes at the same path."""
    expect(api.put(f'{top}/settings', b''), 201)
    expect(api.request('POST', f'/v1/groups{top}?ttl=1h', b'member'), 200)
    places = [LockEntry(api.port, lock, str(number), query) for number, query in enumerate(('shared', 'shared', '', 'shared'))]
    for place in places[:2]:
        place.token()
    held = [each for each in api.request('GET', '/v1/locks').json['locks'] if each['path'] == top]
    assert [(each['value'], each['waiting']) for each in held] == [('0', 2), ('1', 2)]
    for place in places:
        place.close()


def test_a_group_lists_its_members_in_every_format(api, top):
    group = '/v1/groups' + top
    members = [LockEntry(api.port, group, value) for value in
               ('10.0.0.7:8080', '{"address":"10.0.0.8","port":81,"zone":"a","weight":2,"a-b":"c","up":true}')]
    tokens = [member.token() for member in members]
    expect(api.request('POST', group + '?ttl=1h', b'slow'), 200)
    assert api.request('GET', group + '?raw').body.splitlines()[0] == b'10.0.0.7:8080'
    listed = expect(api.request('GET', group), 200).json['members']
    assert [member['token'] for member in listed][:2] == tokens and len(listed) == 3
    first, second, third = expect(api.request('GET', group + '?view=prometheus'), 200).json
    assert first == {'targets': ['10.0.0.7:8080'], 'labels': {'__meta_curlew_path': top + '/member-0000000000'}}
    assert second == {'targets': ['10.0.0.8:81'],
                      'labels': {'__meta_curlew_path': top + '/member-0000000001', 'zone': 'a', 'weight': '2'}}
    assert third['targets'] == ['slow']
    members[0].close()
    wait_until(lambda: len(api.request('GET', group).json['members']) == 2)
    members[1].close()
    expect(api.request('POST', group + '?wait=1s', b''), 400, 'bad-query')


@pytest.mark.optimised
def test_a_group_with_too_many_other_children_is_422(start):
    """Without a limit on children that are not members, one request blocks its HTTP worker for
    seconds."""
    api = Client(start().port, timeout_s=60)
    expect(api.put('/many'), 201)
    expect(api.request('POST', '/v1/groups/many?ttl=1h', b'here'), 200)
    for part in range(100):
        expect(api.multi(*({'op': 'create', 'path': f'/many/a{part}-{i}', 'data': ''} for i in range(1000))), 200)
    assert values(api, '/v1/groups/many') == ['here']
    expect(api.put('/many/b'), 201)
    expect(api.request('GET', '/v1/groups/many'), 422, 'too-many-nodes')


def test_a_missing_group_is_empty(api):
    assert expect(api.request('GET', '/v1/groups/nobody'), 200).json == {'path': '/nobody', 'members': []}
    assert expect(api.request('GET', '/v1/groups/nobody?view=prometheus'), 200).json == []
    assert expect(api.request('GET', '/v1/groups/nobody?raw'), 200).body == b''
