# SPDX-License-Identifier: Apache-2.0
"""What ./dev does to a fresh Debian machine."""
import contextlib
import re

import pytest

from harness.needs import needs
from .lib import engine
from .lib.machines import Machines

pytestmark = needs('docker')


@pytest.fixture
def machines():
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


@pytest.mark.long(360)
def test_dev_test_passes_in_a_bare_container(tmp_path):
    """The container has only the packages that ./dev installs, no git history, and Docker's small /dev/shm."""
    engine.run('git', '-C', str(engine.SOURCE), 'archive', '--prefix=curlew/', '-o', str(tmp_path / 'source.tar'), 'HEAD')
    printed = engine.docker('run', '--rm', '-v', f'{tmp_path}:/given:ro', engine.base_image(),
                            'sh', '-c', 'tar xf /given/source.tar && timeout 1500 curlew/dev test', timeout_s=1600)
    assert re.search(r'\n\n\d{4,} passed, 0 failed$', printed), printed[-4000:]
