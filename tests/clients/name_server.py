# SPDX-License-Identifier: Apache-2.0
"""Replaces the lookups of a driver in Python. test_names.py describes how."""
import os
import pathlib
import runpy
import socket
import sys
import time

folder = pathlib.Path(os.environ['NAME_SERVER'])


def note(name, host):
    with (folder / name).open('a') as file:
        file.write(host + '\n')


def look_up(host, port, **_):
    note('asked', host)
    while (folder / 'hangs').exists():
        time.sleep(0.01)
    note('answered', host)
    return [(socket.AF_INET, socket.SOCK_STREAM, 0, '', ('127.0.0.1', port))]


socket.getaddrinfo = look_up
runpy.run_path(sys.argv[1], run_name='__main__')
