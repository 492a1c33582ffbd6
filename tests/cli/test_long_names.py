# SPDX-License-Identifier: Apache-2.0
"""`curlew` and names of more than 500 bytes."""
import json

import pytest

from harness.command import Curlew

LONG, LONGEST = 'a%2F' * 500, 'n' * 8192
LINES = ''.join(json.dumps({'path': path, 'data': 'v'}) + '\n'
                for path in ('/x', '/x/a', f'/x/{LONG}', f'/x/{LONG}/below', f'/x/{LONGEST}')).encode()


def test_a_name_that_is_too_long_is_shown_shortened(curlew):
    ended = curlew.run('import', '-', '/x', stdin=json.dumps({'path': '/x'}).encode() + b'\n' + json.dumps({'path': '/x/' + '€' * 3000}).encode())
    assert ended.returncode == 64 and ended.stderr.startswith('curlew: bad path (a component is longer than 8,192 bytes'), ended
    assert '€...€' in ended.stderr and '\\x' not in ended.stderr


def test_a_long_path_does_not_hide_the_rest_of_a_message(curlew, tmp_path):
    deep = '/d' * 2000
    for words, end in ((('export', deep, '-'), 'does not exist'), (('import', f'{tmp_path}/{LONGEST}', '/x'), 'File name too long')):
        said = curlew.run(*words).stderr
        assert said.endswith(f'{end}\n') and len(said) < 200, said


@pytest.mark.deep
def test_long_names_are_read_written_and_copied(start, tmp_path):
    server = start()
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
