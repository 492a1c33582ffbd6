# SPDX-License-Identifier: Apache-2.0
"""What `curlew undo` says beside its plan: spared leases, restored access lists, and the age of a zxid."""
import re

from harness.client import expect


def test_a_lease_stays_with_its_new_holder(curlew, api, top):
    api.put(f'{top}/config', 'good', parents=True)
    good = expect(api.post(f'{top}/leader', 'a', ttl='10m'), 201).zxid
    api.put(f'{top}/config', 'bad')
    api.delete(f'{top}/leader')
    expect(api.post(f'{top}/leader', 'b', ttl='10m'), 201)
    expect(api.post(f'{top}/host-b', ttl='10m'), 201)
    ended = curlew.run('undo', top)
    assert (ended.returncode, ended.stdout.decode()) == (0, f'~ {top}/config\n') and '2 znodes with a ttl stay' in ended.stderr
    assert [api.data(f'{top}/{name}') for name in ('config', 'leader', 'host-b')] == [b'good', b'b', b'']
    assert '--leases' in curlew.run('undo', top, '--to', good).stderr and api.data(f'{top}/leader') == b'b'
    curlew('undo', top, '--to', good, '--leases')
    assert api.data(f'{top}/leader') == b'a' and api.stat(f'{top}/host-b') is None


def test_a_restored_access_list_is_named(curlew, api, top):
    private = ['ip:127.0.0.1:cdrwa']
    good = expect(api.multi({'op': 'create', 'path': top, 'data': 'secret', 'acl': private}), 200).zxid
    api.delete(top)
    api.put(top, 'placeholder')
    ended = curlew.run('undo', top, '--to', good)
    assert ended.returncode == 0 and f'{top} gets its earlier access list back' in ended.stderr
    assert api.request('GET', f'/v1/acl{top}').json['acl'] == private


def test_a_zxid_is_shown_with_its_age(curlew, api, top):
    good = api.put(top, 'good').zxid
    api.put(top, 'bad')
    ended = curlew.run('undo', top, '--to', good, '--dry-run')
    assert re.search(rf'zxid {good} is the state before the change of [-\d]+ [:\d]+, \d+ (s|min) ago', ended.stderr)


def test_undo_warns_if_it_restores_a_znode_below_one_that_was_opened(curlew, api, top):
    def set_list(path, entry):
        curlew('api', 'PUT', f'/v1/acl{path}', '{"acl":["%s"]}' % entry)

    for name in ('other', 'v/key'):
        api.put(f'{top}/{name}', 'secret', parents=True)
    for name in ('other', 'v'):
        set_list(f'{top}/{name}', 'ip:127.0.0.1:cdrwa')
    good = api.put(top, 'good').zxid
    api.delete(f'{top}/v/key')
    set_list(f'{top}/other', 'world:anyone:cdrwa')
    assert 'more readers' not in curlew.run('undo', '--dry-run', top, '--to', good).stderr
    set_list(f'{top}/v', 'world:anyone:cdrwa')
    for path in (top, f'{top}/v/key'):
        assert f'{top}/v has got more readers' in curlew.run('undo', '--dry-run', path, '--to', good).stderr
    assert curlew.run('undo', top, '--to', good).returncode == 1 and api.stat(f'{top}/v/key') is None
    curlew('undo', '--yes', top, '--to', good)
    assert api.data(f'{top}/v/key') == b'secret'
