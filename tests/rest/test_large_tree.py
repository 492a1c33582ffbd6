# SPDX-License-Identifier: Apache-2.0
"""Startup of a node with a large database."""
import pytest

from harness.client import Client, expect
from harness.node import Daemon
from harness.processes import database_of

MB = 1000000
VALUES = 100


@pytest.mark.deep
def test_a_start_loses_no_data_and_leaves_no_unused_pages(start):
    daemon = start()
    api = Client(daemon.port, check=False)
    for number in range(VALUES):
        expect(api.put(f'/v{number}', bytes([number]) * MB), 201)
    expect(api.request('GET', '/v1/snapshot'), 200)
    for number in range(VALUES * 2 // 3):
        expect(api.put(f'/v{number}', bytes([number + 1]) * MB), 200)
    daemon.kill()

    api = Client(daemon.start().port, check=False)
    for number in range(VALUES):
        assert api.get(f'/v{number}', raw=True).body == bytes([number + (number < VALUES * 2 // 3)]) * MB
    used = next(float(line.split()[1]) for line in api.request('GET', '/metrics').body.decode().splitlines()
                if line.startswith('curlew_store_bytes '))
    assert database_of(daemon).stat().st_blocks * 512 < used + 4 * MB


@pytest.mark.deep
@pytest.mark.parametrize('source', ['checkpoint', 'journal'])
def test_a_start_with_too_small_a_map_says_so(start, source):
    daemon = start('--checkpoint-journal-bytes', '1GiB')
    api = Client(daemon.port, check=False)
    for number in range(VALUES // 2):
        expect(api.put(f'/v{number}', bytes(MB)), 201)
    if source == 'checkpoint':
        expect(api.request('GET', '/v1/snapshot'), 200)
    daemon.stop()
    cramped = Daemon(daemon.directory, '--map-size', '32MiB')
    cramped.spawn()
    assert cramped.finish() > 0
    assert 'needs more space' in cramped.log()


def test_an_unwritable_database_is_not_blamed_on_the_checkpoint(start):
    daemon = start()
    api = Client(daemon.port, check=False)
    for number in range(VALUES // 2):
        expect(api.put(f'/v{number}', bytes(MB)), 201)
    expect(api.request('GET', '/v1/snapshot'), 200)
    daemon.stop()
    limited = Daemon(daemon.directory, prefix=('prlimit', f'--fsize={20 * MB}'))
    limited.spawn()
    assert limited.finish() > 0
    assert 'cannot load it' in limited.log()
