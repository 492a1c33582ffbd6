# SPDX-License-Identifier: Apache-2.0
"""kazoo and HTTP clients see each other's znodes, and errors are those that kazoo's recipes expect."""
import pytest
from kazoo import exceptions


def test_both_interfaces_show_the_same_znodes(zk, api, top):
    path = zk.create(f'{top}/a', b'from kazoo')
    shown = api.get(path).json
    assert shown['data'] == 'from kazoo'
    stat = zk.exists(path)
    assert stat.czxid == shown['stat']['czxid'] and stat.ctime == shown['stat']['ctime']
    assert api.put(path, b'from curl').status == 200
    data, stat = zk.get(path)
    assert data == b'from curl' and stat.version == 1
    assert api.put(f'{top}/b', b'').status == 201
    assert sorted(zk.get_children(top)) == ['a', 'b']


def test_null_data_differs_from_empty_data(zk, top):
    assert zk.get(zk.create(f'{top}/null', None))[0] is None
    assert zk.get(zk.create(f'{top}/empty', b''))[0] == b''


def test_sequence_counts_creates_of_the_parent(zk, top):
    zk.create(f'{top}/a')
    assert zk.create(f'{top}/s-', sequence=True) == f'{top}/s-0000000001'
    assert zk.create(f'{top}/', sequence=True) == f'{top}/0000000002'
    assert zk.exists(top).cversion == 3


@pytest.mark.parametrize('error, act', [
    (exceptions.NoNodeError, lambda zk, top: zk.get(f'{top}/no')),
    (exceptions.NoNodeError, lambda zk, top: zk.create(f'{top}/no/a')),
    (exceptions.NoNodeError, lambda zk, top: zk.delete(f'{top}/no')),
    (exceptions.NodeExistsError, lambda zk, top: zk.create(top)),
    (exceptions.NotEmptyError, lambda zk, top: zk.create(f'{top}/a') and zk.delete(top)),
    (exceptions.BadVersionError, lambda zk, top: zk.set(top, b'', version=7)),
    (exceptions.BadVersionError, lambda zk, top: zk.delete(top, version=7)),
    (exceptions.BadArgumentsError, lambda zk, top: zk.create(f'{top}/a\x1e')),
    (exceptions.BadArgumentsError, lambda zk, top: zk.create(f'{top}/a\0')),
    (exceptions.BadArgumentsError, lambda zk, top: zk.delete('/zookeeper')),
    (exceptions.NoAuthError, lambda zk, top: zk.create('/zookeeper/a')),
    (exceptions.NoChildrenForEphemeralsError,
     lambda zk, top: zk.create(zk.create(f'{top}/e', ephemeral=True) + '/a')),
])
def test_failed_requests_raise_the_expected_errors(zk, top, error, act):
    with pytest.raises(error):
        act(zk, top)


def test_multi_is_all_or_nothing(zk, top):
    done = zk.transaction()
    done.create(f'{top}/a', b'1')
    done.set_data(f'{top}/a', b'2', version=0)
    done.check(f'{top}/a', version=1)
    path, stat, *rest = done.commit()
    assert path == f'{top}/a' and stat.version == 1 and rest == [True]
    failed = zk.transaction()
    failed.delete(f'{top}/a')
    failed.create(f'{top}/no/b')
    failed.create(f'{top}/c')
    assert [type(outcome) for outcome in failed.commit()] == [
        exceptions.RolledBackError, exceptions.NoNodeError, exceptions.RuntimeInconsistency]
    assert zk.exists(f'{top}/a') and not zk.exists(f'{top}/c')
