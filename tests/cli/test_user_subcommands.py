# SPDX-License-Identifier: Apache-2.0
"""curlew user, token and whoami, on a node that requires tokens."""
import contextlib
import json

import pytest

from harness.command import Curlew, root_token
from .relay import Relay


@pytest.fixture
def known(start, tmp_path):
    """Starts a node that requires tokens. Returns (`by`, the root token): `by(token)` is the command with that
    token, or without any for None."""
    node = start('--access', 'closed')

    def by(token):
        curlew = Curlew(f'127.0.0.1:{node.port}', home=tmp_path)
        if token is not None:
            file = tmp_path / f'token{len(list(tmp_path.glob("token*")))}'
            file.write_text(token, encoding='utf-8')
            curlew.environ['CURLEW_TOKEN_FILE'] = str(file)
        return curlew

    return by, root_token(node)


def test_users_and_tokens_are_created_listed_and_revoked(known):
    by, token = known
    stranger, root = by(None), by(token)
    refused = stranger.run('get', '/a')
    assert refused.returncode == 77 and 'CURLEW_TOKEN_FILE' in refused.stderr
    assert root('whoami') == 'root\n/\tadmin\n'
    web = by(root('user', 'web', '/web=write'))
    assert root('user', 'web', '/web=write', '/shared=read') == '', 'who exists gets no other token'
    assert root('user', 'web') == '/shared\tread\n/web\twrite\n'
    assert [line.split('\t')[0] for line in root('user').splitlines()] == ['web']
    web('put', '/web/a', '1')
    refused = web.run('put', '/other', '1')
    assert refused.returncode == 77 and 'web may not write /other' in refused.stderr
    assert web('whoami', '/web/a') == '/web/a\twrite\tgrant on /web\n'
    for_a_while = by(web('token', '--ttl', '15m', '--label', 'build 42'))
    assert for_a_while('get', '/web/a') == '1'
    rows = [line.split('\t') for line in root('token', '--list', 'web').splitlines()]
    assert [row[4] for row in rows] == ['-', 'build 42'] and rows[0][3] == 'never'
    root('token', '--revoke', rows[1][0], 'web')
    assert for_a_while.run('get', '/web/a').returncode == 77
    root('user', '--delete', 'web')
    assert web.run('get', '/web/a').returncode == 77 and root('user') == ''


def test_user_delete_takes_exactly_one_name(known):
    by, token = known
    root = by(token)
    for name in 'ab':
        root('user', name, f'/{name}=read')
    for words in ([], ['a', 'b'], ['a', '/a=read']):
        assert root.run('user', '--delete', *words).returncode == 64
    assert [line.split('\t')[0] for line in root('user').splitlines()] == ['a', 'b']


def test_a_ttl_of_zero_is_refused(known):
    """A script that rounds 30 seconds down to 0m must not get a token that never expires."""
    by, token = known
    root = by(token)
    root('user', 'web', '/web=read')
    ended = root.run('token', '--ttl', '0m', 'web')
    assert (ended.returncode, ended.stdout) == (64, b'')


def test_status_reports_a_401_as_a_refusal_and_not_as_an_outage(known):
    by, _ = known
    stranger = by(None)
    stranger.environ['CURLEW_URL'] += f',{stranger.environ["CURLEW_URL"]}'
    told = stranger.run('status')
    assert (told.returncode, told.stdout.count(b' refuses the request: unauthenticated.')) == (77, 2)


@pytest.mark.parametrize('urls', ['{},127.0.0.1:1', '127.0.0.1:1,{}'])
def test_status_reports_a_refused_token_while_a_node_is_down(known, urls):
    by, _ = known
    stranger = by('not-a-token-of-this-cluster')
    stranger.environ['CURLEW_URL'] = urls.format(stranger.environ['CURLEW_URL'])
    told = stranger.run('status')
    assert told.returncode == 77 and 'there is no such token' in told.stderr, told.stderr


def test_new_grants_keep_the_other_settings_of_a_user(known):
    by, token = known
    root = by(token)
    root('api', 'PUT', '/v1/users/web', '{"grants":{"/web":"write"},"certificate":"CN=web","requests_per_s":50}')
    assert root('user', 'web', '/web=read') == ''
    user = json.loads(root('user', '-j', 'web'))
    assert (user['grants'], user['certificate'], user['requests_per_s']) == ({'/web': 'read'}, 'CN=web', 50)


def test_removed_grants_are_named(known):
    by, token = known
    root = by(token)
    root('user', 'app', '/=read', '/jobs=read', '/secrets=none')
    for words, verb in ((['--dry-run'], 'would remove'), ([], 'removed')):
        ended = root.run('user', 'app', '/jobs=write', *words)
        assert ended.returncode == 0 and ended.stderr.splitlines()[:-1] == [
            f'curlew: {verb} the grant {grant} of user app' for grant in ('/=read', '/secrets=none')]
    assert 'remove' not in root.run('user', 'app', '/jobs=write', '/more=read').stderr
    assert 'remove' not in root.run('user', 'app', '/other=fly').stderr


def test_revoking_the_token_of_another_user_needs_the_name(known):
    by, token = known
    root = by(token)
    ops = by(root('user', 'ops', '/=admin'))
    root('user', 'web', '/web=read')
    number = ops('token', '-l', 'web').split('\t')[0]
    ended = ops.run('token', '--revoke', number)
    assert ended.returncode == 1 and '--revoke ID USER' in ended.stderr and '`curlew token -l USER`' in ended.stderr
    assert json.loads(ops.run('token', '-j', '--revoke', number).stderr)['status'] == 404
    ops('token', '--revoke', number, 'web')
    assert '`curlew token -l web`' in ops.run('token', '--revoke', number, 'web').stderr


def test_a_token_is_revoked_also_with_list(known):
    by, token = known
    root = by(token)
    root('user', 'web', '/web=read')
    assert root('token', '-l', '--revoke', root('token', '-l', 'web').split('\t')[0], 'web') == ''


def test_grants_of_anonymous_apply_without_a_token(known):
    by, token = known
    assert by(token)('user', 'anonymous', '/shared=write') == ''
    by(None)('put', '/shared/a', '1')


def test_the_printed_curl_command_shows_no_token(known):
    by, token = known
    ended = by(token).run('token', '--curl', 'nobody-yet')
    assert ended.returncode != 0, 'there is no such user'
    assert 'clw_' not in ended.stderr and '--data-binary @-' in ended.stderr


@pytest.mark.parametrize('grant', ['web=write', '/web', '/web=fly'])
def test_a_malformed_grant_is_refused(known, grant):
    by, token = known
    assert by(token).run('user', 'web', grant).returncode == 64


@contextlib.contextmanager
def through_relay(by, token):
    curlew = by(token)
    with contextlib.closing(Relay(int(curlew.environ['CURLEW_URL'].split(':')[1]))) as relay:
        curlew.environ['CURLEW_URL'] = relay.url
        yield curlew, relay


@pytest.mark.parametrize('exists, other', [(True, ['api', 'PUT', '/v1/users/web', '{"grants":{"/web":"write"}}']), (True, ['user', '--delete', 'web']),
                                           (False, ['user', 'web', '/other=read'])])
def test_a_concurrent_change_of_a_user_is_not_overwritten(known, exists, other):
    by, token = known
    root, seen = by(token), []
    if exists:
        root('api', 'PUT', '/v1/users/web', '{"grants":{"/web":"write"},"certificate":"CN=stolen"}')
    with through_relay(by, token) as (slow, relay):
        relay.before = {b'PUT ': lambda: (root(*other), seen.append(root('user', '-j')))}
        ended = slow.run('user', 'web', '/web=read')
    assert (ended.returncode, ended.stdout) == (2, b'') and [root('user', '-j')] == seen


def test_a_new_user_gets_a_token_even_if_the_reply_is_lost(known):
    by, token = known
    with through_relay(by, token) as (root, relay):
        relay.before = {b'PUT ': lambda: setattr(relay, 'cuts_after', 0)}
        made = root('user', 'web', '/web=read')
    assert by(made)('whoami').startswith('web\n') and len(by(token)('token', '--list', 'web').splitlines()) == 1


def test_the_command_that_creates_a_user_is_idempotent(known, tmp_path):
    by, token = known
    root, file = by(token), tmp_path / 'web.token'
    line = ('user', 'web', '/web=write', '--token-file', file)
    assert root(*line) == '' and file.stat().st_mode & 0o777 == 0o600
    first, user = file.read_text(), root('user', '-j', 'web')
    again = root.run(*line)
    assert (again.returncode, again.stderr, file.read_text(), root('user', '-j', 'web')) == (0, '', first, user)
    assert by(first)('whoami').startswith('web\n')
    assert 'no new token' in root.run(*line[:3]).stderr


def test_no_user_is_created_if_its_token_cannot_be_saved(known, tmp_path):
    by, token = known
    assert by(token).run('user', 'web', '/web=write', '--token-file', tmp_path / 'no/such').returncode == 74
    assert by(token).run('user', 'web', '/web=fly', '--token-file', tmp_path / 'web.token').returncode == 64
    root = by(token)
    for file in ('-', root.environ['CURLEW_TOKEN_FILE']):
        assert root.run('user', 'web', '/web=write', '--token-file', file).returncode == 64
    assert root('user') == '' and not list(tmp_path.glob('web.token*'))


@pytest.mark.parametrize('token_file', ['~/.config/curlew/root.token', 'root.token'])
def test_config_and_token_files_may_have_comments_crlf_and_a_bom(known, tmp_path, token_file):
    by, token = known
    curlew, folder = by(None), tmp_path / '.config/curlew'
    folder.mkdir(parents=True)
    lines = ['[prod] # ours', '; two nodes', f'url = 127.0.0.1:1; {curlew.environ["CURLEW_URL"]} # was n1', f'token-file = {token_file} # of root']
    (folder / 'config').write_text('\n'.join(lines), encoding='utf-8-sig', newline='\r\n')
    (folder / 'root.token').write_text(f'\n# since Monday\n{token}', encoding='utf-8-sig', newline='\r\n')
    assert curlew('@prod', 'whoami').startswith('root\n')
    (folder / 'root.token').write_text(token, encoding='utf-16')
    assert 'root.token: it is UTF-16' in curlew.run('@prod', 'whoami').stderr


@pytest.mark.parametrize('access', ['open', 'closed'])
def test_a_change_of_grants_warns_if_the_node_does_not_enforce_them(start, tmp_path, access):
    node = start('--access', access)
    (tmp_path / 'root.token').write_text(root_token(node), encoding='utf-8')
    curlew = Curlew(f'127.0.0.1:{node.port}', home=tmp_path)
    curlew.environ['CURLEW_TOKEN_FILE'] = str(tmp_path / 'root.token')
    for change in '/=read', '--delete':
        done = curlew.run('user', 'anonymous', change)
        assert (done.returncode, done.stdout) == (0, b'')
        assert ('node 1 is open' in done.stderr) == (access == 'open')
