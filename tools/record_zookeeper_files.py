# SPDX-License-Identifier: Apache-2.0
"""Creates tests/zookeeper/old_files/RELEASE.tar.xz: record_zookeeper_files.py RELEASE CLASS-PATH

The archives there come from servers compiled with javac from ZooKeeper's tags release-3.4.14, release-3.5.10 and
release-3.6.4. Each contains the dataDir of a standalone server and those of an ensemble of three, all killed after
random writes. The file `shown` contains the last tree that the servers served, and the open sessions with their
passwords."""
import pathlib
import sys
import tarfile
import tempfile
import time

from harness.node import SOURCE
from harness.zookeeper import ensemble
from zookeeper.adopt_checks import LONG_TIMEOUT_MS, shown_tree
from zookeeper.adopt_load import Load

ARCHIVES = SOURCE / 'tests/zookeeper/old_files'


def record(directory, release, class_path, count):
    ports = ensemble.free_ports(3 * count)
    members = {f'server.{n + 1}': f'127.0.0.1:{ports[count + n]}:{ports[2 * count + n]}' for n in range(count) if count > 1}
    servers = [ensemble.ZooKeeper(directory / str(n + 1), ports[n], n + 1, ('-Dznode.container.checkIntervalMs=20',), snapCount=100, preAllocSize=8,
                                  maxSessionTimeout=LONG_TIMEOUT_MS, **members) for n in range(count)]
    for server in servers:
        server.class_path = class_path
        server.spawn()
    try:
        for server in servers:
            server.wait()
        load = Load(ports[:count], count, release)
        load.run(4, batch=20)
        sessions = load.settle()
        tree = {path: tuple(shown) for path, shown in shown_tree(ports[0]).items()}
        (directory / 'shown').write_text(repr((tree, sessions)))
        time.sleep(1)  # let the slowest server write its log
    finally:
        for server in servers:
            server.stop()


def main(release, class_path):
    def plain(entry):
        entry.uid, entry.gid, entry.uname, entry.gname = 0, 0, '', ''
        return None if entry.name.endswith(('/log', '/zoo.cfg')) else entry

    with tempfile.TemporaryDirectory() as scratch, tarfile.open(ARCHIVES / f'{release}.tar.xz', 'w:xz') as archive:
        for name, count in (('alone', 1), ('three', 3)):
            record(pathlib.Path(scratch, name), release, class_path, count)
            archive.add(pathlib.Path(scratch, name), name, filter=plain)


if __name__ == '__main__':
    main(*sys.argv[1:])
