# SPDX-License-Identifier: Apache-2.0
"""What ./dev does on a fresh Debian machine, and on one that is in use."""
import contextlib
import re

import pytest

from harness.faults.cramped import exfat
from harness.needs import needs
from .lib import engine
from .lib.machines import Machines

pytestmark = needs('docker')
PASSED = r'\n\d{4,} passed, 0 failed, 0 skipped$'
# The proxy refuses to ask this machine, and one package source is gone.
MOVE_IN = r'''
apt-get update -qq && DEBIAN_FRONTEND=noninteractive apt-get install -qq --no-install-recommends libcurl4-openssl-dev sudo tinyproxy-bin
useradd -m -u 1000 developer && echo 'developer ALL=(ALL) NOPASSWD: ALL' >/etc/sudoers.d/developer
echo 'deb file:/gone stable main' >/etc/apt/sources.list.d/gone.list
printf '%s\n' '^127\.' '^localhost$' >/etc/refused
printf '%s\n' 'Listen 127.0.0.1' 'Port 3128' 'Filter "/etc/refused"' 'LogFile "/var/log/proxy"' >/etc/proxy.conf
tinyproxy -c /etc/proxy.conf
'''
RUN = '''
./dev run >~/log 2>&1 &
until grep -s 'curl.*greeting' ~/log >~/advice; do kill -0 $! || { cat ~/log; exit 1; }; sleep 1; done
sh ~/advice
build/curlew get /greeting
kill $! && wait $!
'''


@pytest.fixture
def machines():
    with contextlib.closing(Machines()) as made:
        made.boot('a')
        yield made


@pytest.mark.long
def test_an_installation_starts_and_enables_no_service(machines):
    """The second half shows that a plain apt-get does start the same service on this machine."""
    state = 'systemctl is-active cron || true; systemctl is-enabled cron || true'
    machines.copy('a', engine.SOURCE / 'dev', '/root/dev')
    machines.run('a', "bash -c 'source /root/dev help; require_packages cron'")
    assert machines.run('a', state).split() == ['inactive', 'disabled']
    machines.run('a', 'apt-get purge cron; apt-get install cron')
    assert machines.run('a', state).split() == ['active', 'enabled']


@pytest.mark.long
def test_dev_test_passes_in_a_bare_container(tmp_path):
    """The container has only the packages that ./dev installs, no git history, and Docker's small /dev/shm."""
    engine.run('git', '-C', str(engine.SOURCE), 'archive', '--prefix=curlew/', '-o', str(tmp_path / 'source.tar'), 'HEAD')
    printed = engine.docker('run', '--rm', '-v', f'{tmp_path}:/given:ro', engine.base_image(),
                            'sh', '-c', 'tar xf /given/source.tar && timeout 1500 curlew/dev test', timeout_s=1600)
    assert re.search(PASSED, printed), printed[-4000:]


@pytest.fixture
def lived_in(tmp_path):
    """Runs scripts as a developer in a clone that asks for Windows' line ends, on exFAT, with a space in its path."""
    with exfat(tmp_path / 'disk', 3000, owner=1000) as disk:
        engine.run('git', 'clone', '-q', '--depth=1', '-c', 'core.autocrlf=true', engine.SOURCE.as_uri(), str(disk / 'curlew'))
        container = engine.docker('run', '-d', '--init', '-v', f'{disk}:/my work', engine.base_image(), 'sleep', '3600')
        try:
            engine.docker('exec', container, 'sh', '-ec', MOVE_IN)
            yield lambda script: engine.docker('exec', '-u', 'developer', '-w', '/my work/curlew', '-e', 'http_proxy=http://127.0.0.1:3128',
                                               container, 'sh', '-ec', script, timeout_s=1600)
        finally:
            engine.docker('rm', '-f', container)


@pytest.mark.long
def test_dev_works_on_a_machine_that_is_in_use(lived_in):
    assert re.fullmatch(r'\{"path":"/greeting",.*\}\s*hello', lived_in(RUN))
    assert 'liblmdb-dev' in lived_in('sudo cat /var/log/proxy')
    assert 'libcurl.so' in lived_in('ldd build/curlew')
    assert lived_in('./dev cluster 3 >&2; ./dev cluster status; ./dev cluster stop').count('"status":"ok"') == 3
    printed = lived_in('./dev test')
    assert re.search(PASSED, printed), printed[-4000:]
