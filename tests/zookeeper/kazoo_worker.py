# SPDX-License-Identifier: Apache-2.0
"""Takes a lock repeatedly with kazoo. While it holds the lock, it creates and deletes a file, which fails if another
holder has created it.

Usage: kazoo_worker.py HOSTS LOCK FILE TIMES"""
import pathlib
import sys

from kazoo.client import KazooClient
from kazoo.retry import KazooRetry

hosts, lock, file, times = sys.argv[1:]
retry = {'max_tries': -1, 'delay': 0.05, 'max_delay': 0.5}
client = KazooClient(hosts, timeout=15, connection_retry=KazooRetry(**retry), command_retry=KazooRetry(**retry))
client.start()
for i in range(int(times)):
    with client.Lock(lock, 'python'):
        pathlib.Path(file).touch(exist_ok=False)
        pathlib.Path(file).unlink()
    print(i)
client.stop()
