# SPDX-License-Identifier: Apache-2.0
"""The log names the sessions that expire, within a bound."""
import json

import pytest

from harness.client import Client, expect
from harness.lock_entries import LockEntry
from harness.wait import wait_until


@pytest.mark.deep
def test_the_log_names_expired_sessions_but_not_all_of_a_crowd(start):
    node = start()
    api, body = Client(node.port), json.dumps({'timeout_ms': 1000, 'name': 'a "job"'}).encode()
    ids = [expect(api.request('POST', '/v1/sessions', body), 201).json['id'] for _ in range(250)]
    wait_until(lambda: b'curlew_session_expirations_total 250\n' in api.request('GET', '/metrics').body, what='the end of all sessions')
    with LockEntry(node.port, '/v1/locks/job', query='timeout=1s&passive'):
        assert node.wait_line('a session has expired.* ephemerals=1 path="/job/')
    node.stop()
    assert rf'session={ids[0]} client=127.0.0.1 name="a \"job\"" timeout_ms=1000 ephemerals=0 ' in node.log()
    assert 100 <= node.log().count('ephemerals=0') <= 200  # a new minute can begin meanwhile
