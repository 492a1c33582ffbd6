# SPDX-License-Identifier: Apache-2.0
"""Changes the members and the leader of a cluster, and waits for the result."""
import json
import threading

MEMBERS = '/v1/cluster/members'


class Writer(threading.Thread):
    """Writes one value after the other through one node, and expects every write to succeed."""

    def __init__(self, node):
        super().__init__(daemon=True)
        self.node, self.written, self.refused, self.done = node, 0, None, threading.Event()

    def run(self):
        connection = self.node.connection(timeout_s=30)
        while not self.done.is_set() and self.refused is None:
            reply = connection.request('PUT', '/v1/znodes/load', str(self.written).encode(), {})
            self.written += reply.status in (200, 201)
            self.refused = None if reply.status in (200, 201) else reply
        connection.close()

    def stop(self):
        self.done.set()
        self.join()
        assert self.refused is None, self.refused


def start_founders(cluster):
    initial = [cluster[number] for number in cluster.initial]
    for node in initial:
        node.spawn()
    cluster.wait_ready(initial)
    return initial


def why(node):
    reply = node.ask('GET', '/readyz?verbose')
    return reply.body.decode() if reply is not None and reply.status == 503 else ''


def invite(first_member, node):
    invited = first_member.ask('POST', MEMBERS, json.dumps({'peer': node.peer}).encode())
    assert (invited.status, invited.json.get('peer')) == (201, node.peer), invited.body


def let_in(cluster, first_member, node, number=8):
    """Invites the node, waits until it is a ready spare, and returns the path of its member resource."""
    invite(first_member, node)
    cluster.wait_ready([node])
    member, = (each for each in first_member.ask('GET', MEMBERS).json['members'] if each['peer'] == node.peer)
    assert (member['id'], member['role']) == (number, 'spare')
    return f'{MEMBERS}/n{member["id"]}'


def voters(node):
    """Returns the addresses of the voters, according to `node`."""
    reply = node.ask('GET', MEMBERS)
    return {each['peer'] for each in reply.json['members'] if each['role'] == 'voter'} if reply else set()


def await_voters(cluster, node, expected):
    peers = {cluster[number].peer for number in expected}
    cluster.wait(lambda: voters(node) == peers, f'{expected} vote', deadline_s=60)


def hand_over(asked, number, wait_s=10):
    return asked.ask('PUT', '/v1/cluster/leader', json.dumps({'id': number}).encode(), {'Prefer': f'wait={wait_s}'})
