# SPDX-License-Identifier: Apache-2.0
"""A web application that uses its client at import, before the host forks. A request names a function and a znode."""
import json
import os
import sys
import threading

import curlew

client = curlew.Client(timeout=600)
watch = client.watch('/flag')
assert next(iter(watch)).state == watch.snapshot.state == 'live'
assert 'uwsgi' not in sys.modules or threading.active_count() == 1  # or else a worker can hang
client.get('/flag')  # leaves an idle connection


def get(path):
    return client.get(path).text


def flag(_):
    snapshot = watch.snapshot
    return snapshot.state, snapshot.znodes['/flag'].text


def flags_in_greenlets(_):
    import gevent
    return [greenlet.get() for greenlet in [gevent.spawn(flag, '') for _ in range(10)]]


def count(path):
    with client.lock(path + '-lock') as lock:
        return lock.put(path, str(client.get(path).json() + 1)).json()


def pid(_):
    return os.getpid()


def application(request, start):
    body = json.dumps(globals()[request['PATH_INFO'][1:]](request['QUERY_STRING'])).encode()
    start('200 OK', [('Content-Length', str(len(body)))])
    return [body]
