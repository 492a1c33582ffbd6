# SPDX-License-Identifier: Apache-2.0
"""`check`, `export` and `restore` say what a file is if it is not a backup."""
import base64
import bz2
import gzip
import io
import lzma
import subprocess
import tarfile

import pytest

from harness.client import Client, expect
from harness.node import binary, environment
from harness.pace import patience
from .helpers import run


def archived(backup):
    archive, member = io.BytesIO(), tarfile.TarInfo('backup')
    member.size = len(backup)
    with tarfile.open(fileobj=archive, mode='w') as tar:
        tar.addfile(member, io.BytesIO(backup))
    return archive.getvalue()


KINDS = {
    'gzip -dc': gzip.compress, 'xz -dc': lzma.compress, 'bzip2 -dc': bz2.compress, 'tar archive': archived, 'base64 -d': base64.b64encode,
    'zstd -dc': lambda backup: b'\x28\xb5\x2f\xfd' + backup,
    'PowerShell': lambda backup: backup.decode('latin-1').encode('utf-16'),
    'curl -i': lambda backup: b'HTTP/1.1 200 OK\r\n\r\n' + backup,
    'HTML': lambda _: b'\r\n<!DOCTYPE html><title>Maintenance</title>',
    'curlew import': lambda _: b'{"path":"/a","data":"1"}\n',
    'error reply': lambda _: b'{"type":"/v1/problems/unauthenticated","title":"A token is needed","status":401}',
    'empty': lambda _: b'',
    'git lfs pull': lambda _: b'version https://git-lfs.github.com/spec/v1\n',
    'curlewd adopt': lambda _: b'ZKSN\0\0\0\2',
}


@pytest.fixture(scope='module')
def backup(daemon):
    return expect(Client(daemon.port).request('GET', '/v1/snapshot'), 200).body


@pytest.mark.parametrize('said', KINDS)
def test_another_kind_of_file_is_named(tmp_path, backup, said):
    file = tmp_path / 'file'
    file.write_bytes(KINDS[said](backup))
    for task in 'check', 'export', 'restore':
        ended = run(task, file, '--data-dir', tmp_path / 'data')
        assert ended.returncode == 65 and said in ended.stderr.partition('not a backup')[2], ended
    assert not (tmp_path / 'data').exists()


@pytest.mark.parametrize('name', ['-', '/dev/stdin'])
def test_a_pipe_is_read_like_a_file(backup, name):
    def check(content):
        return subprocess.run([binary(), 'check', name], input=content, capture_output=True, env=environment(), timeout=patience(30), check=False)
    assert check(backup).stdout.startswith(b'whole')
    assert b'compressed with gzip' in check(gzip.compress(backup)).stderr


def test_debris_in_the_name_of_a_backup_is_named():
    ended = run('check', '~/backup')
    assert ended.returncode == 66 and 'no shell has expanded' in ended.stderr
