# SPDX-License-Identifier: Apache-2.0
"""A ZooKeeper application that runs on the workstation: holder.py HOSTS. It holds a lock that a second client waits
for, and writes all the time. For each line of input, it writes a znode and prints a line of JSON. It closes its sessions
when the input ends."""
import json
import sys
import time

from kazoo.client import KazooClient
from kazoo.retry import KazooRetry


def connect(states):
    client = KazooClient(sys.argv[1], timeout=40, connection_retry=KazooRetry(max_tries=-1, max_delay=0.5),
                         command_retry=KazooRetry(max_tries=-1, max_delay=0.5))
    client.add_listener(states.append)
    client.start(timeout=60)
    return client


def keep_writing(client, acknowledged):
    while True:
        acknowledged.append(client.retry(client.create, '/app/stream/w-', sequence=True, makepath=True).rpartition('/')[2])
        time.sleep(0.02)


def main():
    states, acknowledged = [], []
    holder, rival = connect(states), connect(states)
    lock = holder.Lock('/app/lock', 'holder')
    lock.acquire()
    rival.handler.spawn(rival.Lock('/app/lock', 'rival').acquire)
    rival.handler.spawn(keep_writing, rival, acknowledged)
    for line in sys.stdin:
        due = set(acknowledged)
        holder.retry(holder.ensure_path, f'/app/written/{line.strip()}')
        rival.retry(rival.sync, '/')
        holder.retry(holder.ensure_path, '/app/stream')
        holder.retry(holder.sync, '/')
        missing = sorted(due - set(holder.retry(holder.get_children, '/app/stream')))
        print(json.dumps({'lost': 'LOST' in states, 'missing': missing, 'queue': holder.retry(lock.contenders),
                          'owner': holder.retry(holder.exists, f'/app/lock/{lock.node}').ephemeralOwner,
                          'written': sorted(holder.retry(holder.get_children, '/app/written'))}), flush=True)
    rival.stop()
    holder.stop()


if __name__ == '__main__':
    main()
