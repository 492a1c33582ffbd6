# SPDX-License-Identifier: Apache-2.0
"""When the Debian package starts its service, and what a purge deletes. The scripts run below a root of their own, with stubs for systemd's tools."""
import contextlib
import os
import socket
import subprocess

import pytest

from harness.node import SOURCE

SCRIPT = SOURCE / 'debian/curlewd.postinst'
STARTED = ['enable curlewd.service', 'start curlewd.service']
NEXT_STEP = 'curlewd take-over /etc/zookeeper/conf/zoo.cfg'
DATA, FENCE = 'var/lib/private/curlew', 'etc/curlew-replaced-zookeeper'
DROP_IN = 'etc/systemd/system/{}.service.d/curlew-take-over.conf'
CFG, LOG = 'etc/zookeeper/conf/zoo.cfg', 'zk/version-2/log.1'

pytestmark = pytest.mark.skipif(not SCRIPT.exists(), reason='this source has no Debian packaging')


@pytest.fixture
def bound():
    """A socket that holds a port without listening on it."""
    with contextlib.closing(socket.socket()) as made:
        made.bind(('0.0.0.0', 0))
        yield made


def install(root, bound, files, old=''):
    """Returns what the script has asked of systemd, and its output. PORT in a file stands for the port of `bound`."""
    stub = f'#!/bin/sh\necho "$@" >>{root}/asked\n'
    files = {'etc/default/curlewd': '#CURLEW_LISTEN=*:1\nCURLEW_LISTEN="*:PORT"\n', 'asked': '', 'run/systemd/system/unit': '',
             'bin/deb-systemd-helper': stub, 'bin/deb-systemd-invoke': stub, 'bin/systemctl': '#!/bin/sh\nexit 3\n', **files}
    for name, text in files.items():
        (root / name).parent.mkdir(parents=True, exist_ok=True)
        (root / name).write_text(text.replace('PORT', str(bound.getsockname()[1])))
        (root / name).chmod(0o700)
    done = subprocess.run(['sh', SCRIPT, 'configure', old], capture_output=True, text=True, check=True,
                          env={'DPKG_ROOT': str(root), 'PATH': f'{root}/bin:{os.defpath}'})
    assert done.stderr == ''
    return (root / 'asked').read_text().splitlines(), done.stdout


@pytest.mark.parametrize('files', [
    {}, {CFG: 'clientPort=PORT\ndataDir=/zk\n'}, {CFG: 'clientPort=2181\n#clientPort=PORT\ndataDir=/zk\n', LOG: ''}])
def test_the_service_starts_if_its_port_belongs_to_nobody(tmp_path, bound, files):
    assert install(tmp_path, bound, files) == (STARTED, '')


@pytest.mark.parametrize('files', [
    {CFG: 'clientPort=2181\ndataDir=/zk', 'etc/default/curlewd': ''},
    {CFG: 'clientPort = PORT \r\ndataDir=/other\r\ndataLogDir: /zk\r\n'},
    {CFG: 'dataDir=/zk\nserver.1=a:2888:3888;0.0.0.0:PORT\n'},
    {CFG: 'dataDir=/zk\ndynamicConfigFile=/dynamic\n', 'dynamic': 'server.1=a:2888:3888:participant;PORT\n'},
    {CFG: 'clientPort=PORT\ndataDir=/zk\n', 'etc/default/curlewd': '',
     'etc/systemd/system/curlewd.service.d/a.conf': '[Service]\nEnvironment=CURLEW_LISTEN=[::]:PORT CURLEW_PUBLISHED=a:1\n'}])
def test_the_service_does_not_take_the_port_of_a_stopped_zookeeper(tmp_path, bound, files):
    asked, told = install(tmp_path, bound, {**files, LOG: ''})
    assert asked == [] and 'a ZooKeeper with data' in told and NEXT_STEP in told


def test_the_service_does_not_wait_for_a_port_in_use(tmp_path, bound):
    bound.listen()
    asked, told = install(tmp_path, bound, {})
    assert asked == [] and 'another program listens' in told and 'curlewd take-over FILE' in told
    assert 'take-over' not in install(tmp_path, bound, {}, old='0.6.0')[1]


@pytest.mark.parametrize('unit, text', [
    ('etc/systemd/system/zookeeper.service', ''), ('lib/systemd/system/confluent-zookeeper.service', ''),
    ('etc/systemd/system/zk.service', '[Service]\nExecStart=/opt/kafka/bin/zookeeper-server-start.sh /etc/kafka/zookeeper.properties\n')])
def test_the_service_leaves_the_usual_port_to_a_zookeeper_with_unknown_settings(tmp_path, bound, unit, text):
    asked, told = install(tmp_path, bound, {unit: text, 'etc/default/curlewd': ''})
    assert asked == [] and f'this host has {os.path.basename(unit)}' in told and 'curlewd take-over FILE' in told
    assert install(tmp_path, bound, {}) == (STARTED, ''), 'the operator has chosen another port'


@pytest.mark.parametrize('files, is_fenced', [(['take-over'], False), (['take-over', 'zookeeper-replaced'], False), (['zookeeper-replaced'], True)])
def test_an_upgrade_adds_the_fence_that_outlasts_the_data_directory(tmp_path, bound, files, is_fenced):
    fence, reach = '[Unit]\nConditionPathExists=!/var/lib/private/curlew/zookeeper-replaced\n', '[Service]\n'
    install(tmp_path, bound, {DROP_IN.format('zookeeper'): fence, DROP_IN.format('curlewd'): reach, **{f'{DATA}/{name}': '' for name in files}}, old='0.4.0')
    install(tmp_path, bound, {}, old='0.4.0')
    assert (tmp_path / DROP_IN.format('zookeeper')).read_text() == f'{fence}ConditionPathExists=!/{FENCE}\n'
    assert (tmp_path / DROP_IN.format('curlewd')).read_text() == reach and (tmp_path / FENCE).exists() == is_fenced


@pytest.mark.parametrize('sign, is_kept', [(f'{DATA}/take-over', False), (f'{DATA}/zookeeper-replaced', True), (FENCE, True)])
def test_a_purge_keeps_the_only_copy_of_the_writes_since_a_takeover(tmp_path, sign, is_kept):
    for name in sign, f'{DATA}/identity', DROP_IN.format('zookeeper'):
        (tmp_path / name).parent.mkdir(parents=True, exist_ok=True)
        (tmp_path / name).touch()
    done = subprocess.run(['sh', SCRIPT.with_suffix('.postrm'), 'purge'], capture_output=True, text=True, check=True,
                          env={'DPKG_ROOT': str(tmp_path), 'PATH': os.defpath})
    kept = list(tmp_path.glob(f'{DATA}.*/identity'))
    assert len(kept) == is_kept and (str(kept[0].parent) in done.stdout if is_kept else done.stdout == '')
    assert not any((tmp_path / name).exists() for name in (DATA, FENCE, DROP_IN.format('zookeeper')))


@pytest.mark.parametrize('is_stored', [True, False])
def test_a_purge_deletes_only_a_cluster_key_that_curlewd_has_stored(tmp_path, is_stored):
    key, drop_in = tmp_path / 'etc/curlew/cluster.key', tmp_path / 'etc/systemd/system/curlewd.service.d/curlew-cluster-key.conf'
    for file in [key, drop_in][:1 + is_stored]:
        file.parent.mkdir(parents=True)
        file.touch()
    subprocess.run(['sh', SCRIPT.with_suffix('.postrm'), 'purge'], check=True, env={'DPKG_ROOT': str(tmp_path), 'PATH': os.defpath})
    assert key.exists() != is_stored and not drop_in.parent.exists()


@pytest.mark.parametrize('package', ['curlew', 'curlewd'])
def test_a_package_is_not_installed_over_the_tarball(tmp_path, package):
    def preinst(action):
        return subprocess.run(['sh', SOURCE / f'debian/{package}.preinst', action], capture_output=True, text=True, env={'DPKG_ROOT': str(tmp_path)})

    assert preinst('install').returncode == 0
    (tmp_path / 'opt/curlew/current').mkdir(parents=True)
    (tmp_path / 'opt/curlew/current/install').touch(0o755)
    assert preinst('install').returncode == 1 and 'install --remove' in preinst('install').stderr
    assert preinst('upgrade').returncode == 0
