# SPDX-License-Identifier: Apache-2.0
"""Logins with Kerberos, when keys change, files fail or hang, and many clients come together."""
import contextlib
import fcntl
import json
import pathlib
import re
import resource
import time

import pytest

from harness.client import expect
from harness.closed import Closed
from harness.node import Daemon
from harness.pace import patience
from harness.wait import wait_until
from harness.zookeeper import kerberos
from harness.zookeeper.raw import AUTH, CREATE, GET, PING, Raw, create, integer, text, watch
from harness.zookeeper.secured import DIGEST, KERBEROS, Site

from .logins import Exchange, Login, assert_cannot_log_in, assert_refused, names_of, warning

ANONYMOUS_PER_ADDRESS = 500


@pytest.fixture(scope='module')
def site(module_path):
    most = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    resource.setrlimit(resource.RLIMIT_NOFILE, (most, most))
    with Site(module_path / 'site') as made:
        yield made


def start_closed(directory, site):
    node = Daemon(directory, *site.options(DIGEST, KERBEROS, remove=['host', 'realm']), '--zookeeper-login-user', 'proven',
                  '--zookeeper-timeout-max', '5m').start()
    node.closed = Closed(node)
    node.token = expect(node.closed.root.request('PUT', '/v1/users/proven', json.dumps({'grants': {'/': 'write'}}).encode()), 201).json['token']
    return node


@pytest.fixture(scope='module')
def daemon(module_path, site):
    server = start_closed(module_path / 'data', site)
    yield server
    server.stop()


@pytest.fixture(scope='module')
def hbase(site):
    return site.principal('hbase/rs1')


@contextlib.contextmanager
def hanging(keytab):
    """The library waits for a lock on the keytab."""
    with open(keytab, 'r+b') as file:
        fcntl.lockf(file, fcntl.LOCK_EX)
        yield


def test_only_names_of_the_own_realm_are_shortened(daemon, site, hbase):
    assert names_of(Login(daemon.port, hbase).finish()) == {'sasl:hbase'}
    foreign = f'hbase/rs1@{kerberos.TRUSTED_REALM}'
    assert names_of(Login(daemon.port, site.principal(foreign)).finish()) == {f'sasl:{foreign}'}
    assert_cannot_log_in(daemon.port, site.principal('hbase/rs1/more'))


def test_ticket_alone_proves_nothing(daemon, hbase):
    login = Login(daemon.port, hbase)
    assert login.send_token().take_reply() and login.ask(CREATE, create('/early')).error != 0 and names_of(login) == set()


def test_damaged_tokens_are_refused(daemon, hbase):
    for length in range(1, len(Login(daemon.port, hbase).token), 37):
        login = Login(daemon.port, hbase)
        assert_refused(login, text(login.token[:-1][:length]))
    login = Login(daemon.port, hbase)
    while login.send_token().take_reply() and not login.sasl.complete:
        pass
    assert_refused(login, text(login.token[:-1]))


def test_log_says_what_is_wrong_with_a_token(site, hbase, start):
    node = start(*site.options(KERBEROS))
    ticket = Login(node.port, hbase).token
    mechanism, kind = b'\x12\x01\x02\x02', b'\x01\x00'
    assert_refused(Login(node.port, hbase), text(ticket.replace(mechanism + kind, mechanism + b'\x07\x00')))
    warning(node, 'not a Kerberos ticket')
    assert_refused(Login(node.port, hbase), text(ticket.replace(mechanism, b'\x12\x01\x02\x09')))
    warning(node, 'unsupported mechanism', '--sasl-keytab')


def test_ticket_cannot_be_used_again_after_a_restart(site, hbase, tmp_path):
    node = start_closed(tmp_path / 'data', site)
    try:
        login = Login(node.port, hbase)
        ticket = login.token
        login.finish()
        node.kill()
        assert_refused(Login(node.start().port, hbase), text(ticket))
        warning(node, 'replay')
    finally:
        node.stop()


def test_new_key_needs_no_restart(daemon, site, hbase):
    site.kdc.add_key(kerberos.SERVICE, site.keytab)
    site.kdc.forget_tickets()
    assert names_of(Login(daemon.port, hbase).finish()) == {'sasl:hbase'}


@pytest.mark.parametrize('broken', ['keytab', 'cache'])
def test_fault_of_the_node_is_no_refusal(daemon, site, hbase, broken):
    """After AuthFailed a client would give up its session, although another node could serve it."""
    def unavailable():
        return gauge_of(daemon, 'curlew_zookeeper_logins_total{mechanism="kerberos",result="unavailable"}')
    held, before = Login(daemon.port, hbase).finish(), unavailable()
    file = site.keytab if broken == 'keytab' else daemon.directory / 'kerberos-replays'
    away = file.rename(site.directory / 'away')
    file.mkdir()
    try:
        assert Login(daemon.port, hbase, held).send_token().ended()
    finally:
        file.rmdir()
        away.rename(file)
    warning(daemon, '--sasl-keytab', 'kerberos-replays')
    assert unavailable() == before + 1
    assert Login(daemon.port, hbase, held).finish().ask(PING).error == 0


def gauge_of(node, sample):
    lines = expect(node.closed.root.request('GET', '/metrics'), 200).body.decode().splitlines()
    return next(float(line.split()[-1]) for line in lines if line.startswith(sample))


def test_keytab_that_hangs_delays_only_kerberos_logins(daemon, site, hbase):
    connected = Login(daemon.port, hbase).finish()
    with hanging(site.keytab):
        waiting = [Login(daemon.port, hbase).send_token() for _ in range(ANONYMOUS_PER_ADDRESS + 10)]
        waiting.pop(0).close()  # the one whose ticket is being checked
        waiting.pop().close()
        assert connected.ask(CREATE, create('/served')).error == 0
        assert Login(daemon.port, site.password('ann')).finish().ask(GET, watch('/served')).error == 0
        with_token = Raw(daemon.port)
        with_token.hello()
        with_token.ask(AUTH, integer(0) + text('digest') + text(f'proven:{daemon.token}'))
        assert with_token.ask(GET, watch('/served')).error == 0
    for login in waiting:
        assert login.finish(is_sent=True).ask(GET, watch('/served')).error == 0
        login.close()


def test_node_stops_while_the_keytab_hangs(site, hbase, tmp_path):
    node = start_closed(tmp_path / 'data', site)
    with hanging(site.keytab):
        login = Login(node.port, hbase).send_token()
        wait_until(lambda: re.search(f'-> .*:{site.keytab.stat().st_ino} ', pathlib.Path('/proc/locks').read_text()), what='the node waits for the lock')
        login.close()
        node.stop()


def test_wait_for_the_keytab_does_not_count_as_time_without_rights(daemon, site, hbase):
    held = Login(daemon.port, hbase).finish()
    with hanging(site.keytab):
        back, stranger = Login(daemon.port, hbase, held).send_token(), Raw(daemon.port)
        stranger.hello()
        stranger.socket.settimeout(patience(30))
        assert stranger.ended()
    warning(daemon, 'has not authenticated', 'a token or a login')
    assert back.finish(is_sent=True).ask(PING).error == 0


@pytest.mark.long
def test_3000_clients_that_reconnect_together_keep_their_sessions(site, hbase, tmp_path):
    """They all have one address, so most of them are sent away at first. That must happen before their handshake."""
    node = start_closed(tmp_path / 'data', site)
    identities = [hbase, site.password('ann')] * 1500

    def log_in(raw, identity, began):
        """This test logs its clients in one by one. On a busy machine, some have used up their 10 s by then."""
        try:
            return raw.use(identity).finish()
        except ConnectionError:
            assert time.monotonic() - began >= 10
            raw.close()
            return None

    def come_together(sessions):
        served, left = {}, list(enumerate(sessions))
        while left:
            began = time.monotonic()
            connections = [(number, Exchange(node.port).send_hello(*session)) for number, session in left]
            admitted = [(number, raw) for number, raw in connections if raw.is_admitted()]
            served |= {number: raw for number, raw in admitted if log_in(raw, identities[number], began)}
            left = [(number, session) for number, session in left if number not in served]
        return [served[number] for number in range(len(sessions))]

    try:
        first = come_together([(0, bytes(16))] * len(identities))
        node.kill()
        for raw in first:
            raw.close()
        node.start()
        second = come_together([(raw.session, raw.password) for raw in first])
        assert [raw.session for raw in second] == [raw.session for raw in first]
        assert all(raw.ask(GET, watch('/')).error == 0 for raw in second)
        warning(node, 'too many other clients')
        for raw in second:
            raw.close()
    finally:
        node.stop()
