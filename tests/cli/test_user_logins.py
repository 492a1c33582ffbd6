# SPDX-License-Identifier: Apache-2.0
"""`curlew user` with --login and --no-logins."""
import json

import pytest

from harness.command import Curlew, root_token
from harness.node import Daemon

from .terminal import at_terminal


@pytest.fixture(scope='module')
def daemon(module_path):
    node = Daemon(module_path / 'data', '--access', 'closed').start()
    yield node
    node.stop()


@pytest.fixture
def root(daemon, tmp_path):
    (tmp_path / 'token').write_text(root_token(daemon))
    curlew = Curlew(f'http://127.0.0.1:{daemon.port}', home=tmp_path)
    curlew.environ['CURLEW_TOKEN_FILE'] = str(tmp_path / 'token')
    return curlew


def test_logins_change_only_on_request(root):
    def shown():
        return json.loads(root('user', 'ops', '--json'))
    root('user', 'ops', '/=read', '--no-logins')
    root('user', 'ops', '--login', 'sasl:super', '--login', 'sasl:hbase')
    assert (shown()['grants'], shown()['logins']) == ({'/': 'read'}, ['sasl:super', 'sasl:hbase'])
    root('user', 'ops', '/=admin')
    before = shown()
    assert (before['grants'], before['logins']) == ({'/': 'admin'}, ['sasl:super', 'sasl:hbase'])

    assert root('user', 'ops') == '/\tadmin\n' and root('user').endswith('\t/=admin\n')
    for words in (['user'], ['user', 'ops']):
        assert 'sasl:hbase' in str(at_terminal(root.environ, *words))

    root('user', 'ops', '/=admin', '--login', 'sasl:super', '--login', 'sasl:hbase')
    assert 'would remove the login sasl:super' in root.run('user', 'ops', '--no-logins', '--dry-run').stderr
    assert shown() == before
    assert root.run('user', 'ops', '--login', 'sasl:super').stderr == 'curlew: removed the login sasl:hbase of user ops\n'
    taken = root.run('user', 'web', '/=read', '--login', 'sasl:super')
    assert taken.returncode != 0 and taken.stdout == b'' and 'another user has' in taken.stderr
    root('user', 'ops', '--no-logins')
    assert 'logins' not in shown()
    assert root('user', 'web', '/=read', '--login', 'sasl:super').startswith('clw_')


@pytest.mark.parametrize('words, status, message', [
    (['--login', 'sasl:a'], 64, 'need the name'), (['a', '--login', 'sasl:a', '--no-logins'], 64, 'exclude'),
    (['a', '--delete', '--no-logins'], 64, 'exclude'), (['a', '/=read', *['--login', 'sasl:a'] * 17], 64, 'at most 16'),
    (['a', '--login', 'sasl:a,sasl:b'], 64, 'repeat it'), (['nobody', '--login', 'sasl:a'], 1, 'give its grants')])
def test_mistakes_are_explained(root, words, status, message):
    ended = root.run('user', *words)
    assert ended.returncode == status and message in ended.stderr
