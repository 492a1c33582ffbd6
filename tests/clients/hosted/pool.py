# SPDX-License-Identifier: Apache-2.0
"""pool.py METHOD PATH...: the processes of a pool use a global client, while their parent holds a lock."""
import multiprocessing
import sys

import curlew

client = curlew.Client(timeout=600)
watch = client.watch('/flag')


def work(path):
    with client.lock('/count-lock') as lock:
        lock.put('/count', str(client.get('/count').json() + 1))
    return client.get(path).text, watch.snapshot.znodes['/flag'].text


def create(path):
    client.create(path)


if __name__ == '__main__':
    method, *paths = sys.argv[1:]
    with client.lock('/parent') as parent:
        parent.put('/flag', 'new')
        with multiprocessing.get_context(method).Pool(3) as pool:
            assert pool.map(work, paths) == [(path, 'new') for path in paths]
            try:
                pool.apply(create, ['/flag'])
                sys.exit('the error was lost')
            except curlew.NodeExists:
                parent.put('/flag', 'still held')
