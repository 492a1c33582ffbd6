# SPDX-License-Identifier: Apache-2.0
"""A lock whose timeout is too short for the distance between the nodes says so, and blocks no other client."""
import contextlib
import json
import select

from harness.command import Curlew
from harness.pace import patience
from .test_locks import take

LINES = {'Accept': 'application/x-ndjson'}
ADVICE = 'use a longer timeout'


def far_follower(make_cluster):
    """A confirmation takes about 0.8 s at this node."""
    cluster = make_cluster(3, '--heartbeat', '100ms')
    cluster.network.separate(200)
    return cluster, cluster.others(cluster.start().leader())[0]


def last_event(text):
    return json.loads([line for line in text.splitlines() if '{' in line][-1].removeprefix('data: '))


def test_an_entry_that_is_confirmed_too_late_leaves_and_says_why(make_cluster):
    _, node = far_follower(make_cluster)
    key = {**LINES, 'Idempotency-Key': 'again'}
    with contextlib.ExitStack() as stack:
        def enter(url, query='timeout=2s', headers=None):
            return stack.enter_context(take(node, '/v1/' + url, query, headers))

        assert enter('locks/passive', 'timeout=2s&passive').token() > 0  # it has two thirds of the timeout
        enter('locks/reconnected', headers=key)
        text, events = enter('locks/text'), [
            enter('locks/reconnected', headers=key), enter('locks/lines', 'timeout=2s&wait=0s', LINES),
            enter('groups/events', headers={'Accept': 'text/event-stream'})]
        patient = [enter(f'locks/{name}', 'timeout=1m') for name in ('text', 'reconnected')]
        assert text.line() is None and text.text.decode().strip().endswith(ADVICE)
        for entry in events:
            event = last_event(entry.reply.read().decode())
            assert event['reason'] == 'unconfirmed' and event['detail'].endswith(ADVICE)
        assert all(entry.token() > 0 for entry in patient)


def test_the_command_says_that_its_entries_expire_on_the_way(make_cluster, tmp_path):
    cluster, node = far_follower(make_cluster)
    with cluster.network.switch.entered():
        process = Curlew(f'http://{node.listen}', home=tmp_path).start('lock', '-t', '500ms', '/job', '--', 'true')
    try:
        assert select.select([process.stderr], [], [], patience(20))[0]
        assert b'use a longer --timeout' in process.stderr.readline()
        with take(node, '/v1/locks/job', 'timeout=1m') as other:
            assert other.token() > 0
    finally:
        process.kill()
        process.communicate()
