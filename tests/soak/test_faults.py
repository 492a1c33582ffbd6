# SPDX-License-Identifier: Apache-2.0
"""Tests the soak itself: it must find each of these faults. One program has them all, and $FAULT chooses one."""
import os
import shutil
import subprocess
import sys

import pytest

from harness import released
from harness.needs import need

# name: (file, the right text, the text with the fault, what the soak must find)
FAULTS = {
    'sessions-expire-early': (
        'server/sessions/session_clock.c', 'info->timeout_ms * NS_PER_MS;', 'info->timeout_ms * NS_PER_MS * (FAULT ? 7 : 10) / 10;', 'two holders'),
    'stale-node-keeps-zookeeper-clients': (
        'zookeeper/worker.c', 'bool serves = ', 'bool serves = !FAULT && ', 'two holders'),
    'unconfirmed-stream-is-not-cut': (
        'api/resources/locks/entry_stream.c', 'timeout_ns(entry) * 2 / 3', 'timeout_ns(entry) * (FAULT ? 3000 : 2) / 3', 'two holders'),
    'lagging-node-ignores-the-last-change': (
        'server/replication/shortcut.c', 'read->answers++;', 'read->answers++; last = FAULT ? 1 : last;', 'confirms a lock that has ended'),
    'small-write-overtakes-its-connection': (
        'server/replication/bulk/backlog.c', 'submission->bulk || bulk_queue_has_earlier',
        'FAULT && submission->connection ? submission->command->length > 2048 : submission->bulk || bulk_queue_has_earlier', 'out of order'),
}


@pytest.mark.parametrize('fault', FAULTS)
def test_the_fault_fits_the_source(fault):
    file, right, _, _ = FAULTS[fault]
    assert (released.SOURCE / file).read_text().count(right) == 1


@pytest.fixture(scope='module')
def program(module_path):
    need('root', 'git clone', 'network namespaces', 'mount namespace')
    for file in subprocess.check_output(['git', '-C', released.SOURCE, 'ls-files'], text=True).splitlines():
        (module_path / file).parent.mkdir(parents=True, exist_ok=True)
        shutil.copy(released.SOURCE / file, module_path / file, follow_symlinks=False)
    for name, (file, right, wrong, _) in FAULTS.items():
        switch = f'#include <stdlib.h>\n#include <string.h>\n#define FAULT (strcmp(getenv("FAULT"), "{name}") == 0)\n'
        (module_path / file).write_text(switch + (module_path / file).read_text().replace(right, wrong))
    released.make_programs(module_path)
    return module_path / 'curlewd'


@pytest.mark.long
@pytest.mark.parametrize('fault', FAULTS)
def test_the_shortest_soak_finds(program, tmp_path, fault):
    environ = {**os.environ, 'FAULT': fault, 'CURLEWD': str(program), 'PYTHONPATH': str(released.SOURCE / 'tests'), 'TMPDIR': str(tmp_path)}
    done = subprocess.run(['unshare', '--pid', '--fork', '--kill-child', '--mount-proc', sys.executable, '-B', '-m', 'soak', '0.1', '--seed', '1'],
                          env=environ, stdout=subprocess.PIPE, text=True, check=False)
    findings = [line for line in done.stdout.splitlines() if line.startswith('FAILED')]
    print(*findings, sep='\n')
    assert done.returncode == 1 and any(FAULTS[fault][3] in line for line in findings), done.stdout
