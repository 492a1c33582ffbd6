# SPDX-License-Identifier: Apache-2.0
"""A request above a limit that no option raises fails alone, and the log's advice fits the limit. But a multi with too
many bytes closes the connection if each of its operations would fit."""
import contextlib
import time

import pytest
from kazoo.exceptions import BadArgumentsError, ConnectionLoss

from harness.certificates import make_authority, make_certificate
from harness.client import Client
from harness.node import Daemon
from harness.pace import leisure, patience
from harness.wait import wait_until
from harness.zookeeper.raw import AUTH, CREATE, EXISTS, GET, MULTI, PING, SASL, SET, SET_WATCHES, Raw, create, integer, put, text, watch

from .logins import warning

MOST = 2 << 20
CEILING = '--zookeeper-request-bytes', '2MiB'
CHECK, MULTI_READ, BAD_ARGUMENTS = 13, 22, -8


@pytest.fixture(scope='module')
def daemon(module_path):
    """Its memory for requests is less than the largest ones here."""
    server = Daemon(module_path / 'data', *CEILING, '--max-bodies-bytes', '8MiB', '--zookeeper-timeout-min', '1s').start()
    yield server
    server.stop()


def session(node, timeout_ms=40000):
    client = Raw(node.port)
    assert client.hello(timeout_ms=timeout_ms) == timeout_ms
    return client


def batch(*operations):
    return b''.join(integer(kind) + b'\0' + integer(-1) + body for kind, body in operations) + integer(-1) + b'\1' + integer(-1)


def test_requests_around_those_that_are_too_large_are_answered_in_order(daemon, top):
    client, room = session(daemon), MOST - 8 - len(put(top, b''))
    client.send((1, SET, put(top, bytes(room))), (2, SET, put(top, bytes(room + 1))), (3, SET, put(top, b'small')),
                (4, MULTI, batch((CREATE, create(f'{top}/a')), (SET, put(top, bytes(3000000))))), (5, CREATE, create(f'{top}/a', bytes(30 << 20))),
                (6, MULTI_READ, batch((GET, watch('/' + 'n' * MOST, False)))), (7, EXISTS, watch(f'{top}/a', False)), (8, GET, watch(top, False)))
    replies = [client.reply() for _ in range(8)]
    assert [(reply.xid, reply.error) for reply in replies] == list(enumerate([0, BAD_ARGUMENTS, 0, *[BAD_ARGUMENTS] * 3, -101, 0], 1))
    assert replies[-1].body.startswith(text('small'))
    warning(daemon, f'the limit is {MOST}', 'store its value elsewhere')
    assert 'raise --zookeeper-request-bytes' not in daemon.log()


def test_reply_waits_for_the_last_byte_however_the_request_is_cut(daemon, api):
    client, frame = session(daemon), text(integer(7) + integer(SET) + put('/a', bytes(3000000)))
    for part in (*(frame[at:at + 1] for at in range(14)), frame[14:-1]):
        client.socket.sendall(part)
        api.stat('/')  # gives the node time to read this part alone
    client.socket.settimeout(0.2)
    with pytest.raises(TimeoutError):
        client.reply()
    client.socket.settimeout(patience(10))
    client.socket.sendall(frame[-1:] + text(integer(-2) + integer(PING)))
    assert [client.reply()[::2] for _ in range(2)] == [(7, BAD_ARGUMENTS), (-2, 0)]


def test_batch_succeeds_one_by_one_after_the_lost_connection(zk, top):
    """This is what Pulsar does. Any other error would fail all its writes."""
    paths, whole, states = [zk.create(f'{top}/{number}') for number in range(40)], zk.transaction(), []
    zk.add_listener(states.append)
    for path in paths:
        whole.set_data(path, bytes(100000), version=0)
    with pytest.raises(ConnectionLoss):
        whole.commit()
    wait_until(lambda: states == ['SUSPENDED', 'CONNECTED'], what='a new connection of the same session')
    for path in paths:
        single = zk.transaction()
        single.set_data(path, bytes(100000), version=0)
        assert single.commit()[0].version == 1


def filling(size):
    """Returns an operation whose own multi would be a request of this size."""
    return SET, put('/a', bytes(size - 8 - len(batch((SET, put('/a', b''))))))


SMALL = CHECK, text('/') + integer(-1)
TOO_LARGE_AS_A_WHOLE = {
    'by one byte': lambda: (MULTI, batch(SMALL, filling(MOST + 1 - 9 - len(SMALL[1])))),
    'largest operations': lambda: (MULTI, batch(SMALL, filling(MOST), filling(MOST), SMALL)),
    'above the memory for requests': lambda: (MULTI, batch(*[filling(1000000)] * 30)),
    'also too many operations': lambda: (MULTI, batch(*[SMALL] * 200000)),
    'reads': lambda: (MULTI_READ, batch(*[(GET, watch('/' + 'n' * 400, False))] * 6000)),
}
NOT_CURED_BY_SPLITTING = {
    'only operation': lambda: batch(filling(MOST + 1)),
    'first operation': lambda: batch(filling(MOST + 1), SMALL),
    'last operation': lambda: batch(*[filling(1000000)] * 20, filling(MOST + 1)),
    'no end': lambda: batch(*[filling(1000000)] * 3)[:-9],
    'cut off': lambda: batch(*[filling(1000000)] * 3)[:-100],
    'bytes after the end': lambda: batch(SMALL, SMALL) + bytes(MOST),
    'unknown type': lambda: batch(*[filling(1000000)] * 3, (77, b''), SMALL),
    'negative length': lambda: batch(*[filling(1000000)] * 3, (SET, integer(-2)), SMALL),
}


@pytest.mark.parametrize('case', TOO_LARGE_AS_A_WHOLE)
def test_multi_that_is_too_large_only_as_a_whole_closes_the_connection(daemon, api, top, case):
    """Earlier requests get their replies, and later ones are not executed."""
    client = session(daemon)
    client.send((1, SET, put(top, bytes(MOST))), (2, CREATE, create(f'{top}/before')), (3, *TOO_LARGE_AS_A_WHOLE[case]()),
                (4, CREATE, create(f'{top}/after')))
    assert [client.reply()[::2] for _ in range(2)] == [(1, BAD_ARGUMENTS), (2, 0)] and client.ended()
    assert Raw(daemon.port).hello(client.session, client.password) > 0 and api.children(top) == ['before']
    assert 'memory for requests' not in daemon.log()
    warning(daemon, 'its multi has', f'the limit is {MOST}', 'one by one')


@pytest.mark.parametrize('case', NOT_CURED_BY_SPLITTING)
def test_multi_with_a_large_or_malformed_operation_fails_alone(daemon, case):
    client = session(daemon)
    client.send((1, MULTI, NOT_CURED_BY_SPLITTING[case]()), (2, MULTI, batch(SMALL)))
    assert [client.reply()[::2] for _ in range(2)] == [(1, BAD_ARGUMENTS), (2, 0)]


def test_kazoo_keeps_its_connection_over_tls(start, connect, tmp_path):
    files = tmp_path / 'certificates'
    make_authority(files)
    make_certificate(files, '127.0.0.1')
    node, states = start(*CEILING, '--tls-certificate', files / 'node.pem', '--tls-key', files / 'node.key'), []
    client = connect(node.port, use_ssl=True, verify_certs=True, ca=str(files / 'authority.pem'))
    client.add_listener(states.append)
    large, small = client.create_async('/large', bytes(3000000)), client.create_async('/small')
    with pytest.raises(BadArgumentsError):
        large.get()
    assert (small.get(), states) == ('/small', [])


@pytest.mark.parametrize('length, kind', [(3000000, SET_WATCHES), (3000000, AUTH), (3000000, SASL), (3000000, 77), (-1, SET), ((256 << 20) + 1, SET)])
def test_other_types_and_absurd_lengths_close_the_connection(daemon, length, kind):
    client = session(daemon)
    client.socket.sendall(integer(length) + integer(1) + integer(kind))
    assert client.ended()


@pytest.mark.parametrize('options', [(), ('--zookeeper-request-bytes', MOST - 1), (*CEILING, '--access', 'closed')], ids=['default', 'lower', 'no rights'])
def test_lower_limit_or_a_client_without_rights_closes_the_connection(start, options):
    node = start(*options)
    client = session(node)
    client.socket.sendall(integer(3000000) + integer(1) + integer(SET))
    assert client.ended()
    warning(node, '3000000 bytes', 'store its value elsewhere')


@pytest.mark.parametrize('kind', [SET, MULTI])
def test_request_that_trickles_keeps_its_session_but_must_end_within_the_timeout(daemon, top, kind):
    timeout_ms = round(leisure(2000))
    client, api = session(daemon, timeout_ms), Client(daemon.port)
    assert client.ask(CREATE, create(f'{top}/alive', mode=1)).error == 0
    began = time.monotonic()
    client.socket.sendall(integer(3000000) + integer(1) + integer(kind))

    def is_closed():
        with contextlib.suppress(ConnectionError):
            client.socket.sendall(b'x')
            return False
        return True

    wait_until(is_closed, what='the end of the connection')
    assert time.monotonic() - began >= timeout_ms / 1000 and api.stat(f'{top}/alive') is not None
    api.close()


def test_no_option_allows_more_than_10000_operations(start):
    node = start('--max-transaction-nodes', 100000)
    client, check = session(node), (CHECK, text('/') + integer(-1))
    assert client.ask(MULTI, batch(*[check] * 10000)).error == 0
    assert client.ask(MULTI, batch(*[(CREATE, create(f'/{number}')) for number in range(10001)])).error == BAD_ARGUMENTS
    warning(node, '10001 operations', 'the limit is 10000', 'split the transaction', 'left_out=0')


def test_no_option_allows_access_lists_to_grow_without_limit(daemon):
    """Each `auth:` becomes the client's whole name."""
    client, creator = session(daemon), integer(1) + integer(31) + text('auth') + text('')
    assert client.ask(AUTH, integer(0) + text('digest') + text('n' * 400 + ':password')).error == 0
    assert client.ask(MULTI, batch(*[(CREATE, text(f'/{number}') + text(b'') + creator + integer(0)) for number in range(9000)])).error == BAD_ARGUMENTS
    warning(daemon, 'expanded access lists', 'split the transaction')


def test_log_names_the_option_for_the_znodes_of_a_session(start):
    node = start('--max-transaction-nodes', 3)
    client = session(node)
    assert [client.ask(CREATE, create(f'/{number}', mode=1)).error for number in range(4)] == [0, 0, 0, BAD_ARGUMENTS]
    warning(node, 'its session would have more than 3 znodes', '/3', 'raise --max-transaction-nodes')


def test_log_names_the_option_for_the_znodes_of_a_transaction(start, connect):
    node = start('--max-transaction-nodes', 3)
    transaction = connect(node.port).transaction()
    for number in range(5):
        transaction.create(f'/{number}')
    assert any(isinstance(result, BadArgumentsError) for result in transaction.commit())
    warning(node, 'its transaction', 'more than 3 znodes', 'raise --max-transaction-nodes')
