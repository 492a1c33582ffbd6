# SPDX-License-Identifier: Apache-2.0
"""What `curlew` says about changes that are too large for the history."""
import pytest

from harness.client import Client, expect
from harness.command import Curlew

pytestmark = pytest.mark.optimised


def prepare(node, tmp_path):
    api = Client(node.port)
    for i in range(34):
        expect(api.put(f'/big/{i}', b'x' * 1000000, parents=True), 201)
    return Curlew(f'127.0.0.1:{node.port}', home=tmp_path)


def test_rm_warns_before_and_after_a_deletion_that_is_too_large(start, tmp_path):
    curlew = prepare(start(), tmp_path)
    assert curlew.run('rm', '-r', '--dry-run', '/big/0').stderr == ''
    for words in (['--dry-run'], []):
        ended = curlew.run('rm', '-r', *words, '/big')
        assert ended.returncode == 0 and 'cannot be undone' in ended.stderr
        assert 'history of other subtrees' not in ended.stderr


def test_rm_in_several_transactions_warns_only_if_there_is_no_way_back(start, tmp_path):
    node = start('--max-transaction-nodes', 1000)
    curlew = prepare(node, tmp_path)
    ended = curlew.run('rm', '-r', '/big')
    assert ended.returncode == 0 and 'too large for the history and cannot be undone' in ended.stderr
    prepare(node, tmp_path)
    for i in range(10):
        curlew('rm', f'/big/{i}')
    ended = curlew.run('rm', '-r', '/big')
    assert (ended.returncode, ended.stderr) == (0, '')


def test_an_import_in_several_transactions_warns_if_there_is_no_way_back(start, tmp_path):
    curlew = prepare(start(), tmp_path)
    (tmp_path / 'in').mkdir()
    for i in range(34):
        (tmp_path / f'in/{i}').write_text('y' * 100000)
    ended = curlew.run('import', tmp_path / 'in', '/big')
    assert ended.returncode == 0 and 'several transactions and cannot be undone' in ended.stderr


def test_an_import_of_one_transaction_warns_too(start, tmp_path):
    curlew = prepare(start(), tmp_path)
    ended = curlew.run('import', '-', '/big', stdin=b'{"path":"/"}\n' + b''.join(b'{"path":"/%d","data":""}\n' % i for i in range(34)))
    assert ended.returncode == 0 and 'cannot be undone' in ended.stderr


def test_an_undo_says_that_it_cannot_be_taken_back(start, tmp_path):
    ended = prepare(start('--max-bodies-bytes', '64MiB'), tmp_path).run('undo', '/big', '--to', 0)
    assert ended.returncode == 0 and 'cannot be undone' in ended.stderr


def test_rm_does_not_understate_a_subtree_that_it_has_not_listed_whole(start, tmp_path):
    node = start()
    api = Client(node.port)
    for first in range(0, 11000, 1000):
        expect(api.multi(*({'op': 'create', 'path': f'/many/{first + i}', 'parents': True} for i in range(1000))), 200)
    assert 'at least 11000 below it' in Curlew(f'127.0.0.1:{node.port}', home=tmp_path)('rm', '-r', '--dry-run', '/many')
