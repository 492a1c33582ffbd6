# SPDX-License-Identifier: Apache-2.0
"""curlew import and diff: memory follows the data, and what is too large is refused before the first change."""
import contextlib
import json
import os
import resource
import subprocess

import pytest

from harness.client import Client
from harness.command import Curlew, warnings
from harness.formats import use_marks
from harness.pace import patience
from harness.trees import write_files

MB = 1000000


def limited(curlew, most, *words, stdin=subprocess.DEVNULL):
    """Runs the command with at most this many bytes of heap."""
    return subprocess.run([curlew.program, *map(str, words)], stdin=stdin, capture_output=True, text=True, env=curlew.environ, check=False,
                          timeout=patience(120), preexec_fn=lambda: resource.setrlimit(resource.RLIMIT_DATA, (most, most)))


@pytest.mark.optimised
@pytest.mark.parametrize('count', [2000, pytest.param(100000, marks=pytest.mark.long)])
def test_memory_follows_the_number_of_files(curlew, daemon, api, top, tmp_path, count):
    """The limit counts all that is allocated, so it is stricter than one on resident memory."""
    use_marks(daemon)
    source = write_files(tmp_path / 'in', {f'{i // 1000}/k{i}': b'value' for i in range(count)})
    keys = [{'key': f'{i // 1000}/k{i}', 'flags': 0, 'value': 'dmFsdWU='} for i in range(count)]
    write_files(tmp_path, {'consul': json.dumps(keys).encode()})
    most = 25 * MB + 1200 * count
    for words in (['import', source, top], ['import', '--delete', source, top], ['export', top, '-']):
        ended = limited(curlew, most, *words)
        assert (ended.returncode, warnings(ended)) == (0, '')
    write_files(tmp_path, {'lines': ended.stdout.encode()})
    for name in ('lines', 'consul'):
        with open(tmp_path / name, 'rb') as stdin:
            ended = limited(curlew, most, 'import', '--dry-run', '--delete', '-', top, stdin=stdin)
        assert (ended.returncode, ended.stdout, ended.stderr) == (0, '', '')
    assert limited(curlew, most, 'diff', top, f'file://{source}').returncode == 0 and len(api.children(f'{top}/1')) == 1000


def test_diff_shows_the_differences_among_equal_files(curlew, tmp_path):
    same = {f'd/{name}': b'same\n' for name in 'abcde'}
    sides = [write_files(tmp_path / side, same | {'d/.value': f'{side}\n'.encode(), f'd/{side}': b'other\n'}) for side in 'bd']
    shown = curlew.run('diff', *(f'file://{side}' for side in sides)).stdout.decode()
    assert [line for line in shown.splitlines() if line[0] not in '-+@'] == [f'diff -ru a/d/{name} b/d/{name}' for name in ('.value', 'b', 'd')]


@pytest.mark.optimised
@pytest.mark.parametrize('producer, status, says', [
    ('yes a,b', 74, 'line 1 is not a znode'),
    ('''printf '{"path":"/a","data":"'; tr '\\0' x </dev/zero''', 74, 'line 1 is larger than any znode'),
    ('''printf '{"items":['; yes '{},' ''', 74, 'line 1 is larger than any znode'),
    ('''printf '['; yes '{"name":1},' ''', 74, 'entry 1 (line 1) is an entry without a key'),
    ('''echo '{"path":"/"}'; seq -f '{"path":"/%.0f","data":"'$(printf %099999d 0)'"}' 100000''', 71, 'curlew: out of memory;')],
    ids=['text', 'string', 'object', 'array', 'znodes'])
def test_endless_input_ends_with_one_sentence(curlew, api, top, producer, status, says):
    with subprocess.Popen(['sh', '-c', producer], stdout=subprocess.PIPE, stderr=subprocess.DEVNULL) as process:
        ended = limited(curlew, 100 * MB, 'import', '-', top, stdin=process.stdout)
    assert ended.returncode == status and says in ended.stderr and ended.stderr.count('\n') == 1 and api.stat(top) is None


@pytest.mark.parametrize('limit', [2000, 2 << 20])
def test_a_value_above_the_limit_of_the_node_is_named_before_the_first_change(start, tmp_path, limit):
    with contextlib.closing(Client(start('--max-body-bytes', str(limit)).port)) as api:
        curlew = Curlew(f'127.0.0.1:{api.port}', home=tmp_path)
        source = write_files(tmp_path / 'in', {'a': b'1', 'z': b''})
        for size in (limit + 1, limit + 200000, 1 << 40):
            os.truncate(source / 'z', size)
            for options in ([], ['--dry-run']):
                ended = curlew.run('import', *options, source, '/x')
                assert ended.returncode == 64 and f'in/z has {size} bytes, but the limit for a value is {limit}\n' in ended.stderr
        ended = curlew.run('import', '--dry-run', '-', '/x', stdin=json.dumps({'path': '/a', 'data': 'x' * (limit + 1)}).encode())
        assert ended.returncode == 64 and f'the value of /x has {limit + 1} bytes' in ended.stderr and api.stat('/x') is None
        os.truncate(source / 'z', limit)
        curlew('import', source, '/x')
        assert api.stat('/x/z')['dataLength'] == limit
