# SPDX-License-Identifier: Apache-2.0
"""Two ClickHouse servers write to a replicated table while the three nodes are killed and restarted."""
import concurrent.futures
import contextlib
import subprocess
import urllib.request

import pytest

from harness.loopback import loopback_address
from harness.needs import find, needs
from harness.pace import patience
from harness.wait import wait_until

PROGRAM = find('clickhouse-server')
HTTP = 8123
ROWS = 100  # rows inserted per server, each in its own block
TABLE = "CREATE TABLE rows (day Date, name String) ENGINE = ReplicatedMergeTree('/clickhouse/rows', '{replica}', day, name, 8192)"
SETTINGS = """<yandex>
  <logger><level>warning</level><log>{place}/log</log><errorlog>{place}/errors</errorlog></logger>
  <listen_host>{address}</listen_host> <http_port>{http}</http_port> <tcp_port>9000</tcp_port>
  <interserver_http_host>{address}</interserver_http_host> <interserver_http_port>9009</interserver_http_port>
  <path>{place}/data/</path> <tmp_path>{place}/tmp/</tmp_path> <mark_cache_size>10000000</mark_cache_size>
  <zookeeper>{nodes}<session_timeout_ms>10000</session_timeout_ms></zookeeper>
  <merge_tree><zookeeper_session_expiration_check_period>1</zookeeper_session_expiration_check_period></merge_tree>
  <macros><replica>{address}</replica></macros>
  <users_config>{place}/users.xml</users_config> <default_profile>default</default_profile> <default_database>default</default_database>
</yandex>"""
USERS = """<yandex>
  <profiles><default/></profiles> <quotas><default/></quotas>
  <users><default><password/><networks><ip>127.0.0.0/8</ip></networks><profile>default</profile><quota>default</quota></default></users>
</yandex>"""


class ClickHouse:
    """A ClickHouse server on its own loopback address."""

    def __init__(self, place, nodes):
        place.mkdir()
        self.place, self.address = place, loopback_address()
        listed = ''.join(f'<node index="{n}"><host>{node.host}</host><port>{node.port}</port></node>' for n, node in nodes.items())
        (place / 'users.xml').write_text(USERS)
        (place / 'config.xml').write_text(SETTINGS.format(place=place, address=self.address, http=HTTP, nodes=listed))
        self.process = subprocess.Popen([PROGRAM, f'--config-file={place}/config.xml'], cwd=place, stdout=subprocess.DEVNULL,
                                        stderr=subprocess.DEVNULL)

    def query(self, text):
        with urllib.request.urlopen(f'http://{self.address}:{HTTP}/', text.encode(), timeout=patience(30)) as reply:
            return reply.read().decode().split()

    def ready(self):
        assert self.process.poll() is None, (self.place / 'errors').read_text()
        with contextlib.suppress(OSError):
            return self.query('SELECT 1') == ['1']

    def insert(self, name):
        """Retries until the insert is acknowledged. ClickHouse deduplicates blocks through the table's znodes."""
        def taken():
            with contextlib.suppress(OSError):
                self.query(f"INSERT INTO rows VALUES ('2026-01-01', '{name}')")
                return True
        wait_until(taken, 60, what=f'row {name}')


@pytest.fixture
def servers(cluster, tmp_path):
    started = [ClickHouse(tmp_path / name, cluster.nodes) for name in ('first', 'second')]
    try:
        for server in started:
            wait_until(server.ready, 60, what='ClickHouse')
        yield started
    finally:
        for server in started:
            server.process.kill()
            server.process.wait()


@pytest.mark.long
@needs('clickhouse-server')
def test_both_replicas_get_all_rows(cluster, servers):
    for server in servers:
        server.query(TABLE)
    with cluster.killing(1, 2, 3), concurrent.futures.ThreadPoolExecutor() as pool:
        list(pool.map(lambda server: [server.insert(f'{server.address}/{i}') for i in range(ROWS)], servers))
    expected = sorted(f'{server.address}/{i}' for server in servers for i in range(ROWS))
    for server in servers:
        wait_until(lambda: sorted(server.query('SELECT name FROM rows')) == expected, 60, what='all rows')
    api = cluster.client(1)
    assert api.children('/clickhouse/rows/replicas') == sorted(server.address for server in servers)
    api.close()
