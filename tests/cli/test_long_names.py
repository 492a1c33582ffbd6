# SPDX-License-Identifier: Apache-2.0
"""`curlew` and names of more than 500 bytes, which format 19 allows."""
import json

from command import Curlew

LONG, LONGEST = 'a%2F' * 500, 'n' * 8192
LINES = ''.join(json.dumps({'path': path, 'data': 'v'}) + '\n'
                for path in ('/x', '/x/a', f'/x/{LONG}', f'/x/{LONG}/below', f'/x/{LONGEST}')).encode()


def test_an_import_under_format_18_changes_nothing(curlew, api, top):
    ended = curlew.run('import', '-', top, stdin=LINES)
    assert ended.returncode == 64 and 'format 19 allows 8,192' in ended.stderr, ended
    assert api.get(top).status == 404


def test_long_names_are_read_written_and_copied(start, tmp_path):
    server = start()
    server.switch_format()
    curlew = Curlew(f'http://127.0.0.1:{server.port}', home=tmp_path)
    curlew('import', '-', '/one', stdin=LINES)
    curlew('put', f'/one/{LONG}', 'value')
    assert curlew('get', f'/one/{LONG}').strip() == 'value'
    assert curlew('ls', '/one').split() == ['a', LONG, LONGEST]
    curlew('import', '-', '/two', stdin=curlew('export', '/one', '-').encode())
    curlew('export', '/one', tmp_path / 'files')
    curlew('import', tmp_path / 'files', '/three')
    for copy in ('/two', '/three'):
        assert curlew('diff', '/one', copy) == ''
        assert curlew('ls', copy).split() == ['a', LONG, LONGEST]
    curlew('rm', f'/one/{LONG}/below')
    curlew('rm', '-r', '--yes', '/one')
    assert 'one' not in curlew('ls', '/').split()
