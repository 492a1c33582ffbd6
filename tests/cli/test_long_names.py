# SPDX-License-Identifier: Apache-2.0
"""`curlew` and names of more than 500 bytes, which format 19 allows."""
import json

import pytest

from harness.client import Client
from harness.command import Curlew
from harness.node import IN_FORMAT

LONG, LONGEST = 'a%2F' * 500, 'n' * 8192
LINES = ''.join(json.dumps({'path': path, 'data': 'v'}) + '\n'
                for path in ('/x', '/x/a', f'/x/{LONG}', f'/x/{LONG}/below', f'/x/{LONGEST}')).encode()


def test_an_import_under_format_18_changes_nothing(start, tmp_path, top):
    server = start(*IN_FORMAT[18])
    curlew = Curlew(f'http://127.0.0.1:{server.port}', home=tmp_path)
    ended = curlew.run('import', '-', top, stdin=LINES)
    lines = ended.stderr.splitlines()
    assert ended.returncode == 64 and len(lines) == 3, ended
    for line in lines:
        assert line.startswith(f'curlew: bad path (a component is longer than 500 bytes; format 19 allows 8,192): {top}/') and len(line) < 300
    assert 'a%2F/below cannot be a znode' in lines[1]
    assert Client(server.port).get(top).status == 404


def test_a_name_too_long_for_any_format_gets_no_advice_to_use_format_19(curlew):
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
