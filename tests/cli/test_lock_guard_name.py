# SPDX-License-Identifier: Apache-2.0
"""A kill by name must not end both guards of `curlew lock`."""
import pathlib

from .agents import children_of


def test_the_second_guard_is_not_named_curlew(curlew, top):
    process = curlew.start('lock', top, '--', 'sh', '-c', 'echo "$1"; read line', 'sh', 'curlew')
    assert process.stdout.readline() == b'curlew\n'
    names = {pathlib.Path(f'/proc/{pid}/comm').read_bytes(): pathlib.Path(f'/proc/{pid}/cmdline').read_bytes() for pid in children_of(process.pid)}
    assert process.communicate(b'\n') == (b'', b'') and process.returncode == 0
    assert names[b'lock-guard\n'].rstrip(b'\0') == b'lock-guard'
