# SPDX-License-Identifier: Apache-2.0
"""A certificate that is added after a takeover locks out no ZooKeeper client on another machine."""
import contextlib
import re

from harness.needs import need
from harness.netns import Namespace
from harness.node import Daemon
from harness.zookeeper.secured import Site
from harness.zookeeper.zk_files import Server

from .adopt_checks import adopt, curlewd

ADDRESS = '10.78.0.1'
AGE = re.compile(r'\d+ s old')


def test_plain_clients_stay_when_a_certificate_is_added(tmp_path):
    need('network namespaces')
    Server(tmp_path / 'data').create('/a', b'value')
    (tmp_path / 'zoo.cfg').write_text(f'dataDir={tmp_path}/data\nclientPort=2181\n')
    with contextlib.closing(Namespace()) as space:
        space.ip([f'addr add {ADDRESS}/32 dev lo'])
        with space.entered(), Site(tmp_path / 'site', ADDRESS) as site:
            first, again = (curlewd('take-over', tmp_path / 'zoo.cfg', '--data-dir', tmp_path / 'node') for _ in range(2))
            assert first.status == again.status == 0 and '--zookeeper-plain' not in first.text
            assert AGE.sub('', first.text) == AGE.sub('', again.text)
            for options in ([], site.options(client_auth='want')[:4]):
                node = Daemon(tmp_path / 'node', *options, listen='*:2181')
                node.environ = dict(line.split('=', 1) for line in first.text.splitlines() if line.startswith('CURLEW_'))
                site.callback(node.start().stop)
                client = site.connect(2181)
                assert client.get('/a')[0] == b'value'
                client.stop()
                node.stop()


def test_adopt_by_hand_names_the_option_if_other_machines_can_connect(tmp_path):
    Server(tmp_path / 'data').create('/a', b'value')
    for options, names in ([], False), (['--listen=*:2181'], True), (['--listen=*:2181', '--zookeeper-plain=all'], False):
        done = adopt(tmp_path / 'data', '--dry-run', *options)
        assert done.status == 0 and ('set --zookeeper-plain all' in done.text) == names
