# SPDX-License-Identifier: Apache-2.0
"""A running node installs a checkpoint of another node. It executes none of the commands that the checkpoint covers, so
its clients and its session expiry must learn of their effects in another way."""
import contextlib
import time

import pytest

from harness.load import overloading
from harness.streams import Stream
from harness.wait import wait_until
from harness.zookeeper import raw
from .members import hand_over
from .writes import LocalReader, Session, fill_a_segment, trim_journals

pytestmark = pytest.mark.xdist_group('much disk')

NEVER_S = 3600  # a timeout that no test waits for


def require(reply, *statuses):
    assert reply is not None and reply.status in statuses, reply
    return reply


class Clients:
    """Clients of one node, which keep their connections. Those that are called `ended` lose what they hold."""

    def __init__(self, node, stack):
        self.node, self.stack = node, stack
        require(node.ask('PUT', '/v1/znodes/watched', b'old'), 201)
        self.watch = self.stream('/watched', data=True).wait_begun()
        self.session, self.ended_session = (Session(node, NEVER_S * 1000) for _ in range(2))
        self.session.ephemeral(node, '/session')
        self.session_stream = self.stream(url=f'/v1/sessions/{self.ended_session.id}/stream', schema='SessionEvent',
                                          headers=self.ended_session.headers).wait_begun()
        self.lock, self.ended_lock = (stack.enter_context(overloading.take_lock(node, name, f'timeout={NEVER_S}s')) for name in 'ab')
        self.token, self.ended_token = self.lock.token(), self.ended_lock.token()
        self.zookeeper, self.ended_zookeeper = (
            stack.enter_context(contextlib.closing(overloading.zookeeper(node, NEVER_S))) for _ in range(2))
        assert self.zookeeper.ask(raw.CREATE, raw.create('/ephemeral', mode=1)).error == 0
        assert self.zookeeper.ask(raw.GET, raw.watch('/watched')).error == 0

    def stream(self, *paths, **more):
        with self.node.cluster.network.switch.entered():
            return self.stack.enter_context(Stream(self.node.port, *paths, host=self.node.host, lines=True, **more))

    def change_at(self, leader):
        require(leader.ask('PUT', '/v1/znodes/watched', b'new'), 200)
        require(leader.ask('DELETE', f'/v1/locks/b?token={self.ended_token}'), 204)
        self.ended_session.keep(leader, 'DELETE', status=204)
        with leader.cluster.network.switch.entered(), contextlib.closing(raw.Raw(leader.port, leader.host)) as moved:
            assert moved.hello(self.ended_zookeeper.session, self.ended_zookeeper.password) > 0
            assert moved.ask(raw.CLOSE).error == 0

    def assert_notified(self):
        """Only reads, because a request could make the node look at its state."""
        assert self.zookeeper.reply().event == (raw.CHANGED, '/watched')
        assert self.ended_zookeeper.ended()
        event = self.watch.change()
        if event.kind == 'reset':
            event = self.watch.change()
        assert (event.path, event.data['data']) == ('/watched', 'new')
        assert self.session_stream.next().kind == 'bound'
        wait_until(lambda: (event := self.session_stream.next_or_comment()) and event.kind == 'expired', what='the event `expired`')
        wait_until(lambda: self.ended_lock.line() is None, what='the end of the deleted lock')

    def assert_kept(self):
        self.session.keep(self.node)
        require(self.node.ask('PUT', f'/v1/locks/a?token={self.token}', b''), 200)
        assert self.lock.line() == ''
        for path in ('/session', '/ephemeral'):
            assert self.zookeeper.ask(raw.EXISTS, raw.watch(path, False)).error == 0
        require(self.node.ask('PUT', '/v1/znodes/watched', b'newest'), 200)
        assert self.watch.change().data['data'] == 'newest'


def test_clients_live_through_an_install_and_the_node_then_expires_sessions(make_cluster):
    cluster = make_cluster(3, '--heartbeat', '500ms', '--zookeeper-timeout-max', f'{NEVER_S}s').start()
    leader = cluster.leader()
    away = cluster.others(leader)[0]
    others = cluster.others(away)
    with contextlib.ExitStack() as stack:
        clients = Clients(away, stack)
        segments = [min((node.directory / 'journal').iterdir()) for node in others]
        for node in others:
            cluster.network.refuse(away.number, node.number)  # if packets were only lost, queued entries would arrive later
        fill_a_segment(leader)
        clients.change_at(leader)
        session = Session(leader, 6000)
        with LocalReader(session, [leader], 0.2):
            session.ephemeral(leader, '/silent')
            trim_journals(leader, others)
            cluster.wait(lambda: not any(file.exists() for file in segments), 'the journals are trimmed')
            cluster.network.heal()
            cluster.wait(lambda: 'a checkpoint of another node was installed' in away.log(), 'the install')
            clients.assert_notified()
            cluster.wait(lambda: (reply := hand_over(leader, away.number)) and reply.status == 200, f'{away} leads')
        cluster.wait(lambda: (reply := away.ask('GET', '/v1/znodes/silent')) and reply.status == 404, 'the silent session ends',
                     session.timeout_s + 10)
        assert time.monotonic() - session.asked >= session.timeout_s, 'it ended early'
        assert cluster.leader() is away
        clients.assert_kept()
    cluster.check_logs()
