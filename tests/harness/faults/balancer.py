# SPDX-License-Identifier: Apache-2.0
"""One address in front of nodes, like a Service of Kubernetes or HAProxy in mode tcp. It can act as if a machine behind
it were lost."""
import contextlib
import ctypes
import functools
import socket
import struct
import threading

from .tcp_relay import TcpRelay

SO_ATTACH_FILTER = 26
LOAD_HALF, JUMP_IF_EQUAL, RETURN = 0x28, 0x15, 0x06  # instructions of classic BPF
SYN_SENT = '02'


def drop_packets(listener, source_ports):
    """Makes the listener ignore the packets from these ports, or from all if that is None."""
    program = [(LOAD_HALF, 0, 0, 0)]
    for port in source_ports or ():
        program += [(JUMP_IF_EQUAL, 0, 1, port), (RETURN, 0, 0, 0)]
    program.append((RETURN, 0, 0, 0 if source_ports is None else 0xffffffff))
    code = ctypes.create_string_buffer(b''.join(struct.pack('HBBI', *each) for each in program))
    listener.setsockopt(socket.SOL_SOCKET, SO_ATTACH_FILTER, struct.pack('HP', len(program), ctypes.addressof(code)))


def connecting_ports(port):
    """Returns the ports of the sockets that wait for an answer from this port of loopback."""
    with open('/proc/net/tcp', encoding='ascii') as table:
        rows = [line.split() for line in table]
    return {int(row[1][-4:], 16) for row in rows if row[3] == SYN_SENT and row[2].endswith(f':{port:04X}')}


class Balancer(TcpRelay):
    """New connections go in turn to the nodes in `chosen`, each after `delay_s`."""

    def __init__(self, nodes, delay_s=0):
        self.chosen, self._delay_s = list(nodes), delay_s
        self.missed = set()  # the clients' ports of the new connections that have got no answer
        self._sockets, self._silent, self._to_silence = [], set(), 0
        self._lock, self._closed, self._dropper = threading.Lock(), threading.Event(), None
        super().__init__(functools.partial(self._connect_to, node) for node in nodes)
        self.url = f'http://127.0.0.1:{self.port}'

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self._closed.set()
        if self._dropper:
            self._dropper.join()
        self.close()
        for each in self._sockets:
            with contextlib.suppress(OSError):
                each.shutdown(socket.SHUT_RDWR)

    def lose(self, how, count):
        """The open connections fall silent, and the next `count` get no answer. With 'silent', the balancer accepts
        these. With 'dropped', their packets vanish, including those that TCP repeats."""
        with self._lock:
            self._silent.update(self._sockets)
            self._to_silence = count if how == 'silent' else 0
        if how == 'dropped':
            drop_packets(self._server, None)
            self._dropper = threading.Thread(target=self._drop, args=(len(self.missed) + count,), daemon=True)
            self._dropper.start()

    def _drop(self, total):
        while len(self.missed) < total and not self._closed.wait(0.1):
            self.missed |= connecting_ports(self.port)
        drop_packets(self._server, self.missed)

    def _connect_to(self, node):
        if node not in self.chosen:
            raise ConnectionRefusedError
        self._closed.wait(self._delay_s)
        made = socket.create_connection((node.host, node.port))
        self._sockets.append(made)
        return made

    def _carry(self, client):
        with self._lock:
            self._sockets.append(client)
            self._to_silence -= 1
            if self._to_silence >= 0:
                self.missed.add(client.getpeername()[1])
                return
        super()._carry(client)

    def _pass(self, one, other):
        with contextlib.suppress(OSError):
            while (data := one.recv(65536)) and one not in self._silent:
                other.sendall(data)
        if one in self._silent:
            self._closed.wait()
        for each in (one, other):
            with contextlib.suppress(OSError):
                each.shutdown(socket.SHUT_RDWR)
