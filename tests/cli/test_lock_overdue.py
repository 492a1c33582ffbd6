# SPDX-License-Identifier: Apache-2.0
"""curlew lock --keep after an outage, in which the ttl of its entry has stood still."""
import json
import time

import pytest

from harness.command import Curlew
from .relay import Relay

HOUR_MS = 3600000
JOB = ['--', 'echo', 'ran']


def take(curlew, top, value):
    """Takes the lock with a ttl that lasts longer than the value says, as after an outage. Returns the token."""
    token = int(curlew('api', 'POST', f'/v1/locks{top}?ttl=1h', json.dumps(value)))
    time.sleep(0.003)
    return token


def now_ms():
    return int(time.time() * 1000)


@pytest.mark.parametrize('age_ms, keep_ms, runs', [(HOUR_MS, 1, True), (2 * HOUR_MS, HOUR_MS, False), (-HOUR_MS, 1, False), (HOUR_MS, None, False)],
                         ids=['over', 'not by the clock of the cluster', 'not by the clocks of the machines', 'of another client'])
def test_an_entry_is_removed_only_if_all_clocks_say_that_its_time_is_over(curlew, top, age_ms, keep_ms, runs):
    take(curlew, top, {'time': now_ms() - age_ms, 'keep_ms': keep_ms})
    machines = [curlew.start('lock', '--keep', '50m', top, *JOB) for _ in range(3)]
    ends = sorted((*machine.communicate(), machine.returncode) for machine in machines)
    assert ends == [(b'', b'', 1)] * (3 - runs) + [(b'ran\n', b'', 0)] * runs
    assert len(curlew('ls', top).split()) == 1


def test_an_entry_that_is_renewed_in_the_meantime_stays(curlew, daemon, top, tmp_path):
    token, relay = take(curlew, top, {'time': now_ms() - HOUR_MS, 'keep_ms': 1}), Relay(daemon.port)
    relay.before[b'POST /v1/multi'] = lambda: curlew('api', 'PUT', f'/v1/locks{top}?token={token}', '')
    ended = Curlew(relay.url, home=tmp_path).run('lock', '--keep', '50m', top, *JOB)
    relay.close()
    assert (ended.returncode, ended.stdout) == (1, b'')


def test_an_entry_says_when_it_was_taken_and_for_how_long(curlew, top):
    before = now_ms()
    curlew('lock', '--keep', '1h', top, *JOB)
    value = json.loads(curlew('api', f'/v1/locks{top}?raw'))
    assert before <= value['time'] <= now_ms() and value['keep_ms'] == HOUR_MS
