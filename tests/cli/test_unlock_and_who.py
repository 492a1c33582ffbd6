# SPDX-License-Identifier: Apache-2.0
"""curlew unlock, and curlew who for groups."""
import json
import re

import pytest

from harness.client import Client, expect
from harness.command import Curlew
from harness.sessions import Session
from harness.wait import wait_until
from .relay import Relay
from .terminal import at_terminal


@pytest.fixture
def relay(daemon):
    made = Relay(daemon.port)
    yield made
    made.close()


def enter(curlew, resource, path, value, more=''):
    """Adds a lock entry or group member with a TTL, which needs no connection. Returns its token."""
    return curlew('api', 'POST', f'/v1/{resource}{path}?ttl=10m{more}', value).strip()


def rows(curlew, path):
    return [line.split('\t') for line in curlew.run('who', path).stdout.decode().splitlines()]


def tokens(curlew, path):
    return [row[3] for row in rows(curlew, path)]


def test_unlock_shows_the_holder_and_ends_its_command(curlew, top):
    holder = curlew.start('lock', top, '--', 'sh', '-c', 'echo in; exec sleep 600')
    assert holder.stdout.readline() == b'in\n'
    shown = curlew('who', top)
    ended = curlew.run('unlock', top)
    assert (ended.returncode, ended.stdout.decode()) == (0, shown) and 'only when its client notices' in ended.stderr
    holder.communicate()
    assert holder.returncode == 123
    ended = curlew.run('unlock', top)
    assert (ended.returncode, ended.stderr) == (1, f'curlew: no client holds {top}\n')


def test_a_terminal_lists_each_lock_once_and_those_with_a_queue_first(start, tmp_path):
    curlew = Curlew(f'127.0.0.1:{start().port}', home=tmp_path)
    for path, value, more in (('/pool', 'a', '&slots=3'), ('/idle', 'b', ''), ('/pool', 'c', '&slots=3'), ('/report', 'd', ''),
                              ('/pool', 'e', '&slots=3'), ('/read', '', '&shared'), ('/read', '', '&shared')):
        enter(curlew, 'locks', path, value, more)
    waiting = curlew.start('lock', '/report', 'true')
    try:
        wait_until(lambda: len(rows(curlew, '/report')) == 2)
        shown = [re.split('  +', line) for line in at_terminal(curlew.environ, 'who')[1].splitlines()[1:]]
        assert [(row[0], row[1], row[4]) for row in shown] == \
            [('/report', 'd', '1'), ('/pool', 'a and 2 more', '0'), ('/idle', 'b', '0'), ('/read', '2 holders', '0')]
        assert [line.split('\t')[0] for line in curlew('who').splitlines()] == ['/pool', '/idle', '/pool', '/report', '/pool', '/read', '/read']
        assert at_terminal(curlew.environ, 'who', '-j')[1] == curlew('who', '-j')
    finally:
        waiting.kill()
        waiting.communicate()


def test_unlock_asks_at_a_terminal(curlew, top):
    token = enter(curlew, 'locks', top, 'etl-7')
    assert curlew('unlock', '--dry-run', top).endswith(f'would remove 1 entry from the lock {top}\n')
    status, shown = at_terminal(curlew.environ, 'unlock', top, answers=[('[y/N]', 'n\n')])
    assert status == 1 and shown.index('etl-7') < shown.index('[y/N]') and tokens(curlew, top) == [token]
    assert at_terminal(curlew.environ, 'unlock', top, answers=[('[y/N]', 'y\n')])[0] == 0
    enter(curlew, 'locks', top, 'etl-8')
    assert at_terminal(curlew.environ, 'unlock', '--yes', top)[0] == 0 and tokens(curlew, top) == []


@pytest.mark.parametrize('successor, status', [(['next'], 2), ([], 1)])
def test_unlock_removes_only_the_entry_that_it_has_shown(curlew, relay, top, tmp_path, successor, status):
    def hand_over():
        curlew('unlock', top)
        for value in successor:
            enter(curlew, 'locks', top, value)

    enter(curlew, 'locks', top, 'first')
    relay.before[b'DELETE '] = hand_over
    assert Curlew(relay.url, home=tmp_path).run('unlock', top).returncode == status
    assert [row[0] for row in rows(curlew, top)] == successor


def test_unlock_reports_success_after_a_lost_answer(curlew, relay, top, tmp_path):
    def lose_answer():
        relay.loses_answers = True
        relay.before[b'DELETE /'] = lambda: setattr(relay, 'loses_answers', False)

    enter(curlew, 'locks', top, 'first')
    relay.before[b'DELETE '] = lose_answer
    assert Curlew(relay.url, home=tmp_path).run('unlock', top).returncode == 0
    assert not relay.before and tokens(curlew, top) == []


def test_unlock_removes_one_entry_by_token_or_all_holders(curlew, top):
    readers = [enter(curlew, 'locks', top, name, '&shared') for name in 'abc']
    waiting = curlew.start('lock', top, 'echo', 'ran')
    wait_until(lambda: len(tokens(curlew, top)) == 4, what='a waiting client')
    queued = tokens(curlew, top)[3]
    curlew('unlock', '--token', readers[1], top)
    assert curlew.run('unlock', '--token', readers[1], top).returncode == 2
    assert curlew.run('unlock', '--token', 0, top).returncode == 64
    assert tokens(curlew, top) == [readers[0], readers[2], queued]
    ended = curlew.run('unlock', '--token', queued, top)
    assert (ended.returncode, ended.stdout.split(b'\t')[1]) == (0, b'waits') and 'queues again' in ended.stderr
    wait_until(lambda: len(tokens(curlew, top)) == 3, what='a client that waits again')
    assert queued not in tokens(curlew, top)
    assert len(curlew('unlock', top).splitlines()) == 2
    assert waiting.communicate()[0] == b'ran\n'


def test_unlock_leaves_a_group_alone(curlew, top):
    token = enter(curlew, 'groups', top, '10.0.0.7:80')
    assert curlew.run('unlock', top).returncode == curlew.run('unlock', '--token', token, top).returncode == 1
    assert tokens(curlew, top) == [token]


def test_unlock_names_the_znode_of_a_holder_without_a_token(curlew, top):
    curlew('put', f'{top}/x__lock__0000000000', 'kazoo')
    ended = curlew.run('unlock', top)
    assert ended.returncode == 1 and f'`curlew rm`: {top}/x__lock__0000000000' in ended.stderr
    assert [row[0] for row in rows(curlew, top)] == ['kazoo']


def test_unlock_says_how_to_end_the_session_of_such_a_holder(curlew, daemon, top):
    expect(Session(Client(daemon.port), 600000).ephemeral(f'{top}/x__lock__', sequential=True, parents=True), 201)
    ended = curlew.run('unlock', top)
    assert ended.returncode == 1
    curlew(*ended.stderr.partition(': curlew ')[2].split())
    assert curlew.run('who', top).returncode == 1


def test_who_lists_the_members_of_a_group(curlew, top):
    assert curlew.run('who', top).returncode == 1
    assert json.loads(curlew('who', '-j', top)) == {'path': top, 'held': [], 'waiting': []}
    values = ['10.0.0.7:80', '{"host":"b","port":80}']
    made = [enter(curlew, 'groups', top, value) for value in values]
    assert [row[:2] + row[3:] for row in rows(curlew, top)] == [[value, 'member', token, '-'] for value, token in zip(values, made)]
    assert [member['value'] for member in json.loads(curlew('who', '-j', top))['members']] == values


def test_who_does_not_mistake_a_new_lock_holder_for_a_group_member(curlew, relay, top, tmp_path):
    relay.before[b'GET /v1/groups'] = lambda: enter(curlew, 'locks', top, 'late')
    ended = Curlew(relay.url, home=tmp_path).run('who', top)
    assert (ended.returncode, ended.stdout, relay.before) == (1, b'', {})


@pytest.mark.parametrize('word', ['unlock', 'join', 'undo'])
def test_paths_are_completed(curlew, top, word):
    curlew('put', f'{top}/report', '')
    assert curlew('__complete', word, f'{top}/r') == f'{top}/report\n'


def test_the_root_has_no_holder(curlew):
    assert at_terminal(curlew.environ, 'who', '/') == (1, 'curlew: no client holds /\n')
