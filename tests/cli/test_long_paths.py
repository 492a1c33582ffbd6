# SPDX-License-Identifier: Apache-2.0
"""get, put and rm beyond the limits of one request: paths that do not fit into a URL, and small transactions."""
import json
import re

import pytest

from harness.command import Curlew

DUBBO, LONGEST = 'a%2F' * 1658 + 'end', '€' * 2730


def lines(*paths):
    return ''.join(json.dumps({'path': path, 'data': 'v'}) + '\n' for path in paths).encode()


@pytest.mark.deep
@pytest.mark.parametrize('name', [DUBBO, f'{LONGEST}/{LONGEST}/{LONGEST}'], ids=['dubbo', 'deep'])
def test_a_path_that_does_not_fit_into_a_url_is_read_written_and_deleted(curlew, top, name):
    path = f'{top}/{name}'
    for words, status in [
            (['get'], 1), (['rm'], 1), (['rm', '-r'], 1), (['put'], 0), (['put'], 0), (['put', '--new'], 2),
            (['put', '--if-version=0'], 2), (['put', '--if-version=1'], 0), (['rm', '--if-version=0'], 2)]:
        ended = curlew.run(*words, path)
        assert ended.returncode == status, (words, ended.stderr)
    assert curlew('get', path) == ''
    curlew('put', path, '-', stdin=b'\xff\0')
    assert curlew.run('put', path).returncode == 64 and curlew.run('get', path).stdout == b'\xff\0'
    for words in (['put', '--json', '{}', 'text'], ['get', '--json', '{}']):
        long, short = (json.loads(curlew(*(word.format(at) for word in words))) for at in (path, f'{top}/short'))
        assert (long.keys(), long.get('data'), long['path']) == (short.keys(), short.get('data'), path)
    curlew('rm', path)
    assert curlew.run('get', path).returncode == 1


@pytest.mark.parametrize('limit, methods', [('8KiB', []), ('48KiB', ['PUT', 'DELETE'])])
def test_no_change_is_sent_with_a_url_that_the_node_refuses(start, tmp_path, limit, methods):
    """The node closes the connection. If libcurl 8 is still sending, it reports a reset instead of the refusal."""
    node = start('--max-url-bytes', limit, '--max-header-bytes', '52KiB')
    curlew = Curlew(f'http://127.0.0.1:{node.port}', home=tmp_path)
    ended = [curlew.run(*words, '--curl') for words in (['put', f'/{LONGEST}', 'v'], ['rm', f'/{LONGEST}'])]
    assert [each.returncode for each in ended] == [0, 0]
    assert re.findall(r'-X (PUT|DELETE)', ''.join(each.stderr for each in ended)) == methods


def test_a_change_with_a_long_url_is_not_in_doubt_if_no_node_answers(tmp_path):
    curlew = Curlew('127.0.0.1:1', home=tmp_path)
    for words in (['put', f'/{LONGEST}', 'v'], ['rm', f'/{LONGEST}']):
        assert curlew.run(*words, '--wait', '0s').returncode == 69


def test_a_subtree_whose_path_does_not_fit_into_a_url_is_deleted(curlew, top):
    path = f'{top}/{DUBBO}'
    curlew('import', '-', top, stdin=lines('/x', '/x/stays', *(f'/x/{DUBBO}/{i}/leaf' for i in range(25))))
    assert curlew('rm', '-r', '--dry-run', path).endswith(' and at least 25 below it\n')
    assert 'has 25 children' in curlew.run('rm', path).stderr
    assert curlew.run('rm', '-r', '--if-version=7', path).returncode == 2
    assert curlew('tree', top).count('leaf') == 25
    curlew('rm', '-r', '--if-version=0', path)
    assert curlew('ls', top) == 'stays\n'


def test_rm_takes_pieces_that_the_node_accepts(start, tmp_path):
    curlew = Curlew(f'127.0.0.1:{start("--max-transaction-nodes", "5").port}', home=tmp_path)
    curlew('put', '/big' + '/a' * 12, '')
    curlew('rm', '-r', '/big')
    assert curlew.run('get', '/big').returncode == 1
