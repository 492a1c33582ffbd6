# SPDX-License-Identifier: Apache-2.0
"""kazoo, with the interface of tools.py."""
import contextlib
import time

from kazoo import exceptions
from kazoo.client import KazooClient
from kazoo.handlers.threading import KazooTimeoutError
from kazoo.retry import KazooRetry, RetryFailedError

from harness.checkers.history import NOT_APPLIED, UNKNOWN
from harness.pace import leisure
from harness.wait import wait_until

from .diary import DOWN, TIMEOUT_S
from .tools import END_S, WAIT_S, Failed, Tool

INTERRUPTED = (exceptions.ConnectionLoss, exceptions.SessionExpiredError, exceptions.OperationTimeoutError, KazooTimeoutError, RetryFailedError)
REFUSED = (exceptions.SystemZookeeperError, exceptions.NotReadOnlyCallError)
RECONNECT_S = leisure(2)  # once its node is back, kazoo connects to learn of an expiry, and again for a new session


@contextlib.contextmanager
def outcomes():
    try:
        yield
    except INTERRUPTED as error:
        raise Failed(UNKNOWN, repr(error), RECONNECT_S if isinstance(error, exceptions.SessionExpiredError) else 0) from None
    except REFUSED as error:
        raise Failed(NOT_APPLIED, repr(error)) from None


class Kazoo(Tool):
    """It repeats no request, so one fails if its node does. With `randomize_hosts` it could choose a silent node again."""

    def __init__(self, plant, node=None):
        super().__init__('kazoo', plant, False, 'steady', node)
        self.excuses |= DOWN
        self.visits = []  # (time, the number of the node that it has connected to)
        self.client = KazooClient(','.join(f'{each.host}:{each.port}' for each in self.nodes), timeout=TIMEOUT_S,
                                  use_ssl=True, ca=str(plant.authority), randomize_hosts=False,
                                  auth_data=[('digest', f'steady:{self.token_file.read_text()}')],
                                  connection_retry=KazooRetry(max_tries=-1, max_delay=0.3))
        self.expiries = 0
        self.client.add_listener(self._count)
        self.client.start(END_S)

    def _count(self, state):
        self.expiries += state == 'LOST'
        if state == 'CONNECTED':
            names = [name for _, name in self.client._connection._socket.getpeercert()['subjectAltName']]
            self.visits += [(time.monotonic(), node.number) for node in self.plant if node.host in names]

    def nodes_during(self, since, until):
        earlier = [number for at, number in self.visits if at < since]
        return {*earlier[-1:], *(number for at, number in self.visits if since <= at <= until)}

    def put(self, path, value):
        with outcomes():
            self.client.create_async(path, value.encode(), makepath=True).get(timeout=TIMEOUT_S)

    def get(self, path):
        with outcomes(), contextlib.suppress(exceptions.NoNodeError):
            self.client.sync_async(path).get(timeout=TIMEOUT_S)
            return self.client.get_async(path).get(timeout=TIMEOUT_S)[0].decode()
        return None

    def lock(self, path, alone=False):
        lease = KazooLease(self, path)
        try:
            with outcomes(), contextlib.suppress(exceptions.LockTimeout):
                if lease.lock.acquire(timeout=WAIT_S) and (stat := self.client.exists(f'{path}/{lease.lock.node}')):
                    lease.fence = stat.czxid
                    return lease
        finally:
            if lease.fence is None:
                lease.release()
        return None

    def close(self):
        self.client.stop()
        self.client.close()


class KazooLease:
    def __init__(self, tool, path):
        self.tool, self.client, self.expiries, self.fence = tool, tool.client, tool.expiries, None
        self.lock = tool.client.Lock(path, 'kazoo')

    def holds(self):
        connected = self.client.state == 'CONNECTED'
        return self.tool.expiries == self.expiries and (connected or None)

    def put(self, path, value):
        transaction = self.client.transaction()
        transaction.check(f'{self.lock.path}/{self.lock.node}', -1)
        transaction.create(path, value.encode())
        with outcomes():
            results = transaction.commit_async().get(timeout=TIMEOUT_S)
        if any(isinstance(result, Exception) for result in results):
            raise Failed(NOT_APPLIED, results)

    def release(self):
        """kazoo leaves its entry behind if a connection breaks at the wrong moment."""
        def is_gone():
            with contextlib.suppress(*INTERRUPTED):
                with contextlib.suppress(exceptions.NoNodeError):
                    for name in self.client.get_children(self.lock.path):
                        if name.startswith(self.lock.prefix):
                            self.client.delete(f'{self.lock.path}/{name}')
                return True
            return False

        wait_until(is_gone, END_S, "the end of kazoo's entry", every_s=0.1)
