# SPDX-License-Identifier: Apache-2.0
"""Clients saturate the links between the nodes."""
import threading
import time
from concurrent.futures import ThreadPoolExecutor

import pytest

from harness.cluster import journal_bytes
from .writes import PATIENCE_S, Session, write_often

pytestmark = pytest.mark.xdist_group('much disk')  # run these tests one at a time

LINKS = '100mbit'
PATIENT = {'Prefer': f'wait={PATIENCE_S - 5}'}  # a write waits 3 s for the links, and longer if other tests use the disk


class Asker(threading.Thread):
    """Repeats one request until it is stopped. Its str() summarises the replies."""

    def __init__(self, what, ask):
        super().__init__(daemon=True)
        self.what, self.ask = what, ask
        self.stopped = threading.Event()
        self.replies, self.longest = [], 0.0
        self.start()

    def run(self):
        while not self.stopped.wait(0.1):
            began = time.monotonic()
            self.replies.append(self.ask())
            self.longest = max(self.longest, time.monotonic() - began)

    def stop(self):
        self.stopped.set()
        self.join()

    def wrong(self):
        return [reply for reply in self.replies if reply is None or reply.status != 200]

    def __str__(self):
        return f'{self.what}: {len(self.replies)} answers, the slowest after {self.longest:.1f} s, {self.wrong()[:3]}'


def narrow(cluster):
    for node in cluster:
        cluster.network.narrow(node.number, LINKS)


def test_reads_and_renewals_are_answered_during_large_writes(make_cluster):
    """A lock is useless if large writes of other clients keep its holder from confirming it."""
    cluster = make_cluster(3).start()
    narrow(cluster)
    assert cluster[1].ask('PUT', '/v1/znodes/small', b'x').status == 201
    sessions = {node: Session(node, 10000) for node in cluster}
    askers = [Asker(f'{node} reads', lambda node=node: node.ask('GET', '/v1/znodes/small', timeout_s=PATIENCE_S))
              for node in cluster]
    askers += [Asker(f'{node} renews', lambda node=node: sessions[node].renew(node)) for node in cluster]
    with ThreadPoolExecutor(12) as pool:
        written = [pool.submit(write_often, cluster[1 + i % 3], f'/v1/znodes/large{i}', bytes([i]) * 1000000, 5, PATIENT)
                   for i in range(12)]
        replies = [reply for one in written for reply in one.result()]
    for asker in askers:
        asker.stop()
        print(asker)
    assert [reply for reply in replies if reply is None or reply.status not in (200, 201)] == []
    assert [str(asker) for asker in askers if asker.wrong() or len(asker.replies) < 3] == []


@pytest.mark.long
def test_forwarded_write_is_in_the_log_only_once(make_cluster):
    """A follower does not resend a write that waits long, because that would delay all other writes further."""
    cluster = make_cluster(3).start()
    for node in cluster:
        cluster.network.narrow(node.number, '20mbit')
    before = journal_bytes(cluster.leader())
    with ThreadPoolExecutor(3) as pool:
        written = [pool.submit(write_often, node, f'/v1/znodes/large{node.number}', bytes(1000000), 4)
                   for node in cluster]
        replies = [reply for one in written for reply in one.result()]
    assert [reply for reply in replies if reply is None or reply.status not in (200, 201)] == []
    assert journal_bytes(cluster.leader()) - before < 1.25 * 1000000 * len(replies)


@pytest.mark.long
def test_node_catches_up_while_clients_saturate_the_links(make_cluster):
    """Otherwise the cluster would tolerate no further failure for as long as the load lasts."""
    cluster = make_cluster(3).start()
    for number in range(150):
        assert cluster[1].ask('PUT', f'/v1/znodes/state{number}', bytes(1000000)).status == 201
    narrow(cluster)
    away = cluster.others(cluster.leader())[0]
    others = cluster.others(away)
    away.kill()
    writers = [Asker(f'writer {i}', lambda i=i: others[i % 2].ask('PUT', f'/v1/znodes/large{i}', bytes(1000000), PATIENT,
                                                                  timeout_s=PATIENCE_S)) for i in range(8)]
    missed = others[0].ask('GET', '/v1/znodes').zxid + 80
    cluster.wait(lambda: others[0].ask('GET', '/v1/znodes').zxid > missed, 'writes that it misses')
    writers += [Asker(f'small writer at {node}', lambda node=node: node.ask('PUT', '/v1/znodes/small', b'x')) for node in others]
    away.spawn()
    cluster.wait_ready([away], deadline_s=120)
    for writer in writers:
        writer.stop()
    assert [str(writer) for writer in writers
            if any(reply is None or reply.status not in (200, 201) for reply in writer.replies)] == []
