# SPDX-License-Identifier: Apache-2.0
"""The subcommands for the cluster itself: status, members, sessions and backup."""
import fcntl
import json
import os
import subprocess

import pytest

from harness.node import binary
from harness.wait import wait_until
from .terminal import at_terminal


@pytest.mark.parametrize('words', [['backup'], ['watch', '/', '--into']])
def test_a_special_file_is_not_replaced(curlew, tmp_path, words):
    """Otherwise root could replace /dev/null by mistake."""
    os.mkfifo(tmp_path / 'pipe')
    ended = curlew.run(*words, tmp_path / 'pipe')
    assert ended.returncode == 74 and 'it is not a regular file' in ended.stderr
    assert (tmp_path / 'pipe').is_fifo()


def test_a_backup_is_whole_or_absent(curlew, top, tmp_path):
    """Only its owner may read the file, because it holds all znodes, whatever their access
    lists."""
    curlew('put', top, 'kept')
    curlew('backup', tmp_path / 'backup')
    assert (tmp_path / 'backup').stat().st_mode & 0o777 == 0o600
    lines = subprocess.run([binary(), 'export', tmp_path / 'backup', top], capture_output=True, check=True).stdout.splitlines()
    assert json.loads(lines[0])['data'] == 'kept'
    assert curlew.run('backup', tmp_path / 'no/such').returncode == 74
    curlew.environ['CURLEW_URL'] = 'http://127.0.0.1:1'
    assert curlew.run('backup', '--wait', '0s', tmp_path / 'second').returncode == 69
    assert [path.name for path in tmp_path.glob('*backup*')] == ['backup'] and not list(tmp_path.glob('second*'))


def test_two_backups_do_not_share_a_file(curlew, tmp_path):
    with open(tmp_path / 'backup.part', 'w', encoding='utf-8') as part:
        fcntl.flock(part, fcntl.LOCK_EX)
        part.write('of the other one')
        part.flush()
        ended = curlew.run('backup', tmp_path / 'backup')
        assert ended.returncode == 74 and 'busy' in ended.stderr
        assert (tmp_path / 'backup.part').read_text(encoding='utf-8') == 'of the other one'
    curlew('backup', tmp_path / 'backup')
    assert [path.name for path in tmp_path.glob('backup*')] == ['backup']


def test_members_lists_and_changes_the_members(curlew):
    row = curlew('members').rstrip('\n').split('\t')
    assert row[0] == 'n1' and row[2] == 'voter' and row[4] == 'voting'
    refused = curlew.run('members', 'remove', 'n1')
    assert refused.returncode == 2 and 'the only voter' in refused.stderr
    assert curlew('members', 'wish', 'n1', 'voter') == ''
    assert json.loads(curlew('members', '-j'))['members'][0]['wanted'] == 'voter'
    for words in (['frobnicate', 'n1'], ['add'], ['wish', 'n1']):
        assert curlew.run('members', *words).returncode == 64


def test_dry_run_of_members_refuses_an_unknown_action(curlew):
    assert curlew.run('members', '--dry-run', 'frobnicate', 'n1').returncode == 64


def test_sessions_lists_sessions_and_their_znodes(curlew, api, top):
    opened = api.request('POST', '/v1/sessions', b'{"timeout_ms":60000,"name":"etl-7"}').json
    api.post(top, 'x', headers={'Curlew-Session': opened['credential']}, ephemeral=True)
    row, = (line.split('\t') for line in curlew('sessions').splitlines() if line.startswith(opened['id'] + '\t'))
    assert row[1:3] == ['etl-7', '127.0.0.1'] and row[-1] == '1'
    assert curlew('sessions', opened['id']) == f'{top}\n'
    assert curlew.run('sessions', '0x99999').returncode == 1


def test_status_reports_a_healthy_cluster(cluster, curlew):
    curlew.environ['CURLEW_URL'] = ','.join(f'{node.host}:{node.port}' for node in cluster)
    # The other nodes learn that a node is ready only from its next status report.
    wait_until(lambda: curlew.run('status').returncode == 0, what='a cluster that is well')
    told = curlew('status').splitlines()
    assert told[0].startswith('All is well: node ') and told[0].endswith('1 of 3 may fail.') and len(told) == 4
    assert json.loads(curlew('status', '-j'))['voters'] == 3


def test_a_backup_goes_to_standard_output(curlew, top, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    curlew('put', top, 'kept')
    ended = curlew.run('backup', '-')
    assert ended.returncode == 0 and not (tmp_path / '-').exists()
    assert b'"kept"' in subprocess.run([binary(), 'export', '-', top], input=ended.stdout, capture_output=True, check=True).stdout
    assert at_terminal(curlew.environ, 'backup', '-') == (64, 'curlew: a backup is binary: send it to a file or a pipe\n')
    with open('/dev/full', 'wb') as full:
        ended = subprocess.run([curlew.program, 'backup', '-'], env=curlew.environ, stdout=full, stderr=subprocess.PIPE, check=False)
    assert ended.returncode == 74 and b'No space left' in ended.stderr


def test_a_backup_that_does_not_fit_names_the_reason(curlew, top, tmp_path):
    curlew('put', top, 'x' * 100000)
    ended = subprocess.run(['sh', '-c', 'trap "" XFSZ; ulimit -f 1; exec "$@"', 'sh', curlew.program, 'backup', tmp_path / 'backup'],
                           env=curlew.environ, capture_output=True, check=False)
    assert ended.returncode == 74 and b'File too large' in ended.stderr
