# SPDX-License-Identifier: Apache-2.0
"""A file that `curlew` has written survives a power loss, because its directory is flushed too."""
import re
import subprocess

import pytest

from harness.command import Curlew, command, root_token
from harness.needs import need_prefix
from harness.pace import patience


@pytest.mark.parametrize('words, last_step', [
    ('user web /web=write --token-file out/web.token', r'rename\w*\(.*"out/web\.token"'),
    ('backup out/monday', r'rename\w*\(.*"out/monday"'),
    ('new-cluster prod a.example', r'fsync\S*/prod\.key>')], ids=['token', 'backup', 'key'])
def test_the_name_of_a_new_file_is_flushed(start, tmp_path, words, last_step):
    node, folder = start(), tmp_path / 'out'
    folder.mkdir()
    (tmp_path / 'root.token').write_text(root_token(node), encoding='utf-8')
    environ = {**Curlew(f'127.0.0.1:{node.port}', home=tmp_path).environ, 'CURLEW_TOKEN_FILE': str(tmp_path / 'root.token'),
               'ASAN_OPTIONS': 'detect_leaks=0'}  # that check does not work under strace
    strace = need_prefix('strace', '-o', str(tmp_path / 'trace'), '-y', '-e', 'trace=fsync,/^rename')
    subprocess.run([*strace, command(), *words.split()], cwd=tmp_path if 'out/' in words else folder, env=environ, check=True,
                   capture_output=True, timeout=patience(30))
    assert re.search(last_step + r'.*\nfsync\S*/out>\) += 0', (tmp_path / 'trace').read_text(encoding='utf-8'))


@pytest.mark.parametrize('fault, name', [('/^rename:error=EIO', r'web\.token\.\w{6}'), ('fsync:error=EIO:when=4', r'web\.token')],
                         ids=['the rename', 'the last flush'])
def test_a_failure_after_the_user_was_created_says_where_its_token_is(start, tmp_path, fault, name):
    node, folder = start(), tmp_path / 'out'
    folder.mkdir()
    (tmp_path / 'root.token').write_text(root_token(node), encoding='utf-8')
    environ = {**Curlew(f'127.0.0.1:{node.port}', home=tmp_path).environ, 'CURLEW_TOKEN_FILE': str(tmp_path / 'root.token'),
               'ASAN_OPTIONS': 'detect_leaks=0'}
    strace = need_prefix('strace', '-o', str(tmp_path / 'trace'), '-e', f'inject={fault}')
    ended = subprocess.run([*strace, command(), 'user', 'web', '/web=write', '--token-file', 'web.token'], cwd=folder, env=environ,
                           check=False, capture_output=True, text=True, timeout=patience(30))
    file, = folder.iterdir()
    assert re.fullmatch(name, file.name) and file.read_text(encoding='utf-8').strip()
    assert ended.returncode == 74 and ended.stderr.endswith(f'the token is in {file.name}\n'), ended
