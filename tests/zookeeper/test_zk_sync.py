# SPDX-License-Identifier: Apache-2.0
"""A read after `sync` shows every write that was acknowledged before, however slow the threads of its node are."""
import concurrent.futures
import contextlib
import threading

import pytest

from harness.faults.unreadable import preloading
from harness.zookeeper.raw import CREATE, GET, SET, SYNC, Raw, create, put, text, watch

# Makes the apply thread commit late, and a worker pause right after it opens a view. The pause is short, because one of
# 20 ms would end the worker's iteration.
SLOW_THREADS = r"""
#define _GNU_SOURCE
#include <dlfcn.h>
#include <string.h>
#include <sys/prctl.h>
#include <unistd.h>

static void pause_in(const char *thread, unsigned milliseconds)
{
    char name[16] = "";
    prctl(PR_GET_NAME, name);
    if (strcmp(name, thread) == 0)
        usleep(milliseconds * 1000);
}

int mdb_txn_commit(void *transaction)
{
    pause_in("apply", 3);
    return ((int (*)(void *))dlsym(RTLD_NEXT, "mdb_txn_commit"))(transaction);
}

int mdb_txn_renew(void *transaction)
{
    int code = ((int (*)(void *))dlsym(RTLD_NEXT, "mdb_txn_renew"))(transaction);
    pause_in("zookeeper", 2);
    return code;
}
"""


@contextlib.contextmanager
def connected(node):
    client = Raw(node.port, node.host)
    try:
        assert client.hello(timeout_ms=40000)
        yield client
    finally:
        client.close()


@pytest.mark.deep
def test_a_read_after_sync_is_not_served_from_an_older_view(cluster, tmp_path):
    fast, slow = cluster.nodes[1], cluster.nodes[2]
    slow.stop()
    slow.environ = preloading(tmp_path, SLOW_THREADS)
    slow.start()
    over = threading.Event()

    def keep_a_worker_busy():
        with connected(slow) as client:
            while not over.is_set():
                client.ask(GET, watch('/', False))

    with connected(fast) as writer, connected(slow) as reader, concurrent.futures.ThreadPoolExecutor() as pool:
        busy = [pool.submit(keep_a_worker_busy) for _ in range(4)]
        try:
            assert writer.ask(CREATE, create('/value')).error == 0
            for value in map(str, range(300)):
                assert writer.ask(SET, put('/value', value)).error == 0
                reader.send((1, SYNC, text('/value')), (2, GET, watch('/value', False)))
                assert reader.reply().error == 0
                assert reader.reply().body[:4 + len(value)] == text(value)
        finally:
            over.set()
        for worker in busy:
            worker.result()
