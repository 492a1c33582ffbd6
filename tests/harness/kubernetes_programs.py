# SPDX-License-Identifier: Apache-2.0
"""Builds Helm and Kubernetes from the Go modules that tools/helm and tools/kubernetes name, into build/kubernetes.
These are two modules, because Helm needs older libraries of Kubernetes.

As a program, it builds the modules in its arguments, and so fills Go's cache before tests with deadlines begin."""
import fcntl
import functools
import os
import pathlib
import re
import subprocess
import sys

from harness import go

FOLDER = go.SOURCE / 'build/kubernetes'


def version_flags(module: pathlib.Path) -> str:
    """Kubernetes learns its version only from the linker."""
    found = re.search(r'k8s\.io/kubernetes (v\S+)', (module / 'go.mod').read_text())
    return f'-X k8s.io/component-base/version.gitVersion={found[1]}' if found else ''


@functools.cache
def build(name: str) -> pathlib.Path:
    """Returns the folder of the programs. They are static, so that they also run in containers."""
    module = go.SOURCE / 'tools' / name
    FOLDER.mkdir(parents=True, exist_ok=True)
    with open(FOLDER / f'{name}.lock', 'w') as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        subprocess.run(['go', 'build', '-buildvcs=false', '-trimpath', '-gcflags=all=-dwarf=false', f'-ldflags=-s -w {version_flags(module)}',
                        '-o', f'{FOLDER}/', 'tool'], cwd=module, env={**os.environ, 'CGO_ENABLED': '0'}, check=True)
    return FOLDER


if __name__ == '__main__':
    if go.why_not():
        print(f'SKIPPED: for Helm and Kubernetes, {go.why_not()}\n1 skipped')
    else:
        for argument in sys.argv[1:]:
            build(argument)
