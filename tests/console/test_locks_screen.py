# SPDX-License-Identifier: Apache-2.0
"""The locks of kazoo and Curator in the console, who may free a lock, and what the lists say when they know little."""
import pathlib
import subprocess

import pytest
from kazoo.client import KazooClient, KazooState

from harness.client import Client, expect
from harness.closed import Closed
from harness.needs import needs
from harness.pace import patience
from harness.sessions import Session
from harness.wait import wait_until
from .hands import button, has, labelled, log_in, shows


@pytest.fixture
def kazoo():
    """Returns a function that starts a client of a node. The client's `states` are those that kazoo has reported."""
    started = []

    def start(node):
        client = KazooClient(f'127.0.0.1:{node.port}', timeout=40)
        started.append(client)
        client.states = []
        client.add_listener(client.states.append)
        client.start(timeout=patience(10))
        client.session = hex(client.client_id[0])
        return client

    yield start
    for client in started:
        client.stop()
        client.close()


def within(selector, text):
    return f'[...document.querySelectorAll({selector!r})].some((each) => each.innerText.includes({text!r}))'


def holders(node, lock):
    return Client(node.port).request('GET', f'/v1/locks{lock}').json['held']


def queue(client, lock, name):
    """Adds the entry of a waiting client."""
    client.create(f'{lock}/{name}__lock__', name.encode(), ephemeral=True, sequence=True)


def test_a_kazoo_lock_is_shown_wherever_locks_are(alone, kazoo):
    node = alone()
    holder, waiter = kazoo(node), kazoo(node)
    assert holder.Lock('/job').acquire() and holder.Lock('/idle', 'etl-7').acquire()
    queue(waiter, '/job', 'etl-8')
    link = f'a[href="#sessions/{holder.session}"]'
    tab = node.look('/')
    tab.wait(shows('is held by 127.0.0.1 for') + ' && ' + shows('1 client waits.') + ' && ' + has(f'article {link}'))
    tab.wait(within(f'.held {link}', '127.0.0.1') + ' && ' + within(f'.held {link}', 'etl-7') + ' && ' + shows('127.0.0.1, 1 wait'))
    assert not tab.run('/undefined|token 0/.test(document.body.innerText)')
    tab.run('location.hash = "#locks/job"')
    tab.wait(shows('Held: 2. Waited for: 1.') + ' && ' + within(f'tbody {link}', '127.0.0.1') + ' && ' + within('tbody', 'etl-8'))
    tab.wait(has(f'aside {link}') + ' && ' + within(f'aside a[href="#sessions/{waiter.session}"]', 'etl-8'))
    assert not tab.run(shows('undefined'))


def test_kazoo_notices_that_its_lock_is_freed(alone, kazoo):
    node = alone()
    holder = kazoo(node)
    assert holder.Lock('/job', 'etl-7').acquire()
    holder.create('/alive', ephemeral=True)
    queue(kazoo(node), '/job', 'etl-8')
    tab = node.look('locks/job')
    button(tab, 'Free it for etl-8…')
    tab.wait(within('dialog', 'also deletes 1 other znode') + ' && ' + within('dialog li', '/alive'))
    button(tab, 'Free /job')
    wait_until(lambda: KazooState.LOST in holder.states)
    assert [entry['value'] for entry in holders(node, '/job')] == ['etl-8']


def test_a_session_is_not_ended_once_it_has_released_the_lock(alone, kazoo):
    node = alone()
    holder = kazoo(node)
    lock = holder.Lock('/job', 'etl-7')
    assert lock.acquire()
    tab = node.look('locks/job')
    button(tab, 'Free it…')
    tab.wait(within('dialog', 'owns no other znode'))
    lock.release()
    button(tab, 'Free /job')
    tab.wait(shows('Nothing was changed') + ' && ' + shows('has released the lock'))
    expect(Client(node.port).request('GET', f'/v1/sessions/{holder.session}'), 200)


def test_every_holder_of_a_shared_lock_can_be_freed(alone, kazoo):
    node = alone()
    for name in (b'one', b'two'):
        expect(Client(node.port).request('POST', '/v1/locks/job?shared&ttl=10m', name), 200)
    assert kazoo(node).ReadLock('/job', 'three').acquire()
    tab = node.look('locks/job')
    for name, left in (('two', ['one', 'three']), ('three', ['one'])):
        button(tab, f'Free it from {name}…')
        button(tab, 'Free /job')
        tab.wait(f'!{labelled(f"Free it from {name}")}')
        assert [entry['value'] for entry in holders(node, '/job')] == left


@needs('java', 'curator-recipes')
def test_curator_locks_are_listed_and_freed(alone):
    node = alone()
    source = pathlib.Path(__file__).parents[1] / 'zookeeper' / 'CuratorHolder.java'
    with subprocess.Popen(['java', '-cp', '/usr/share/java/curator-recipes.jar', source, f'127.0.0.1:{node.port}'],
                          stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as program:
        api = Client(node.port)
        wait_until(lambda: [(lock['path'], lock['waiting']) for lock in api.request('GET', '/v1/locks').json['locks']] == [
            ('/curator/mutex', 1), ('/curator/shared', 1), ('/curator/shared', 1)], patience(60))
        tab = node.look('locks/curator/mutex')
        tab.wait(shows('Held: 2. Waited for: 2.'))
        for holder in holders(node, '/curator/mutex') + holders(node, '/curator/shared'):
            tab.wait(has(f'tbody a[href="#sessions/{holder["session"]}"]'))
        button(tab, 'Free it for')
        button(tab, 'Free /curator/mutex')
        assert program.stdout.readline() == 'LOST\n'


@pytest.mark.parametrize('level, frees', [('read', []), ('write', ['own']), ('admin', ['own', 'foreign', 'session'])])
def test_only_what_the_user_may_do_is_offered(alone, level, frees):
    node = alone('--access', 'closed')
    closed = Closed(node)
    expect(closed.root.request('POST', '/v1/locks/own?ttl=10m', b'etl-7'), 200)
    session = Session(closed.root, 600000)
    expect(session.ephemeral('/foreign/x__lock__', b'etl-8', sequential=True, parents=True), 201)
    tab = node.look('locks')
    log_in(tab, closed.who_may({'/': level}).token)
    for what, place, text in (('own', 'locks/own', 'etl-7'), ('foreign', 'locks/foreign', 'etl-8'), ('session', f'sessions/{session.id}', 'Owns 1')):
        tab.run(f'location.hash = "#{place}"')
        tab.wait(within('aside', text))
        assert tab.run(f'Boolean({labelled("Free it")} || {labelled("End it")})') == (what in frees)


def test_a_restricted_user_is_not_told_that_there_is_nothing(alone):
    node = alone('--access', 'closed')
    closed = Closed(node)
    Session(closed.root, 600000)
    for kind in ('locks', 'groups'):
        expect(closed.root.request('POST', f'/v1/{kind}/other/{kind}?ttl=10m', b'me'), 200)
    tab = node.look('locks')
    log_in(tab, closed.who_may({'/app': 'write'}).token)
    for screen, text in (('locks', 'No lock is listed.'), ('groups', 'No group is listed.'), ('sessions', 'Only your own sessions are listed.')):
        tab.run(f'location.hash = "#{screen}"')
        tab.wait(shows(text))


@pytest.mark.parametrize('screen, empty', [('locks', 'No lock is held'), ('groups', 'No group has members'), ('sessions', 'Open: 0')])
def test_a_list_that_cannot_be_read_says_so(alone, screen, empty):
    tab = alone().look('cluster')
    tab.wait(has('article'))
    tab.run('''(() => {
        const {fetch} = self;
        self.broken = true;
        self.fetch = (url, ...more) => self.broken && String(url).includes('v1/%s') ? Promise.reject(new TypeError('no answer')) : fetch(url, ...more);
    })()''' % screen)
    tab.run(f'location.hash = "#{screen}"')
    tab.wait(shows('The list could not be read: '))
    tab.run(f'{has("article .search input")}.focus()')
    tab.type('x')
    assert tab.run(shows('The list could not be read: ')) and not tab.run(shows(empty))
    tab.run('self.broken = false')
    tab.wait(shows(empty))
    tab.run('self.broken = true')
    tab.wait(shows('The list could not be read, and is from ') + f' && !{shows(empty)}')
