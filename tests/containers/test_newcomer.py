# SPDX-License-Identifier: Apache-2.0
"""What ./dev does to a fresh Debian machine."""
import contextlib

import pytest

import engine
from machines import Machines


@pytest.fixture
def machines():
    reason = engine.why_not()
    if reason is not None:
        pytest.skip(f'./dev WAS NOT TESTED ON A FRESH MACHINE: {reason}')
    with contextlib.closing(Machines()) as made:
        made.boot('a')
        yield made


@pytest.mark.long(60)
def test_an_installation_starts_and_enables_no_service(machines):
    """The second half shows that a plain apt-get does start the same service on this machine."""
    state = 'systemctl is-active cron || true; systemctl is-enabled cron || true'
    machines.copy('a', engine.SOURCE / 'dev', '/root/dev')
    machines.run('a', "bash -c 'source /root/dev help; require_packages cron'")
    assert machines.run('a', state).split() == ['inactive', 'disabled']
    machines.run('a', 'apt-get purge cron; apt-get install cron')
    assert machines.run('a', state).split() == ['active', 'enabled']
