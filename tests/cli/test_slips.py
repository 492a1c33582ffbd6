# SPDX-License-Identifier: Apache-2.0
"""Operands that name another target than the user means: a script gets a refusal, and a person a prompt."""
import pytest

from .terminal import at_terminal
from .trouble import closed_fixture, site_fixture  # noqa: F401

SLASH, DASHES, CLUSTER = 'ends with a slash', 'PATH is missing before `--`', 'does not select a cluster'
PROMPT = '[y/N]'

# The words, the warning, and whether the subcommand prompts at a terminal even without a slip. {top} has a child, a
# history and a held lock, and {bare} is {top} without its slash.
DOUBTFUL = [
    ('rm -r {top}/', SLASH, True), ('rm -r {top}//', SLASH, True), ('rm {top}/a/', SLASH, False),
    ('rm -r {top}/a/', SLASH, False), ('put {top}/ new', SLASH, False), ('undo {top}/', SLASH, True),
    ('unlock {top}/lock/', SLASH, True), ('import {files} {top}/', SLASH, False),
    ('import --delete {files} {top}/', SLASH, True), ('lock {top}/ -- true', SLASH, False),
    ('elect {top}/ -- true', SLASH, False), ('join {top}/ a:1 -- true', SLASH, False),
    ('lock -- {bare} true', DASHES, False), ('elect -- {bare} true', DASHES, False),
    ('lock -n -- {files}/a true', DASHES, False), ('put {bare}/b', 'the only argument', False),
    ('put {top} new\r', 'carriage return', False), ('log --erase {top}/', SLASH, True)]

REFUSED = [
    *((line.format('@other:/x'), CLUSTER) for line in (
        'put {} 1', 'rm -r {}', 'edit {}', 'undo {}', 'unlock {}', 'import {{files}} {}', 'lock {} true', 'elect {} true',
        'join {} a:1', 'log --erase {}')),
    ('put @prod:{top} 1', '`curlew @prod put ...`'), ('put http://me:secret@n1:2181/x 1', 'CURLEW_URL'),
    ('rm -r {top}\r', 'CRLF'), ('rm -r ', 'empty'), ('import {files} ', 'empty'), ('put {top}//a 1', 'empty'),
    ('join -- a:1 true', 'usage'), ('put {top}/a', 'the value is missing'), ('user --delete', 'one user'),
    ('members remove', 'usage'), ('sessions ', 'empty'), ('token --revoke  web', 'empty'),
    ('token', 'USER is missing'), ('get {top}/', SLASH), ('watch {top}/ --into {files}/a', SLASH), ('rm -r @prod/', SLASH),
    ('watch -r {top}/a --into {files}/a', '--object')]

PLAIN = ['put {top} 1', 'put / ', 'put {bare} 1', 'put /@prod:{top} 1', 'put @scope{top} 1', 'lock -- {top} true',
         'lock {bare} -- true', 'ls {top}/', 'log {top}/']


class Scene:
    def __init__(self, curlew, api, top, home):
        self.curlew, self.api, self.top, self.files = curlew, api, top, home / 'files'
        self.files.mkdir()
        (self.files / 'a').write_text('new')
        (self.files / 'a').chmod(0o755)
        (home / '.config/curlew').mkdir(parents=True)
        (home / '.config/curlew/config').write_text('[prod]\nurl = 127.0.0.1:1\n')
        assert api.request('POST', f'/v1/locks{top}/lock?ttl=1h', b'holder').status == 200
        for path in (f'/@prod:{top}', f'{top}/old', f'{top}/a'):
            assert api.put(path, 'old', parents=True).status == 201

    def words(self, line):
        return line.format(top=self.top, bare=self.top[1:], files=self.files).split(' ')

    def state(self):
        paths = (self.top, '/@prod', '/@prod:', '/@other:', str(self.files))
        return [self.api.get(path, view='tree').json.get('nodes') for path in paths]


@pytest.fixture
def scene(curlew, api, top, tmp_path):
    return Scene(curlew, api, top, tmp_path)


@pytest.mark.parametrize('line, warning, prompts', DOUBTFUL)
def test_a_doubtful_target_causes_a_prompt_at_a_terminal_and_is_refused_in_a_script(scene, line, warning, prompts):
    words, before = scene.words(line), scene.state()
    status, shown = at_terminal(scene.curlew.environ, *words, answers=[(PROMPT, 'n\n')])
    assert (status, shown.count(PROMPT), warning in shown) == (1, 1, not prompts), shown
    ended = scene.curlew.run(*words)
    assert (ended.returncode, ended.stderr.count(warning)) == (64, 1), ended
    assert scene.state() == before


def test_only_an_answer_permits_a_slip(scene):
    """A script that a person has started has the terminal too."""
    environ, path = scene.curlew.environ, scene.top
    assert at_terminal(environ, 'put', path, '1\r', answers=[(PROMPT, 'y\n')])[0] == 0
    for options, more in (['--yes'], {}), (['--dry-run', '--yes'], {}), ([], {'prefix': ['sh', '-c', '"$@" </dev/null', 'sh']}):
        status, shown = at_terminal(environ, 'put', *options, path, '2\r', **more)
        assert (status, 'carriage return' in shown, scene.curlew('get', path)) == (64, True, '1\r')


@pytest.mark.deep
def test_a_wrong_target_is_refused(scene):
    before = scene.state()
    for line, message in REFUSED:
        ended = scene.curlew.run(*scene.words(line))
        assert (ended.returncode, ended.stdout) == (64, b'') and message in ended.stderr and 'secret' not in ended.stderr, ended
    assert at_terminal(scene.curlew.environ, 'put', '@other:/x', '1')[0] == 64
    assert scene.state() == before


def test_an_existing_znode_that_looks_like_a_cluster_stays_usable(scene):
    scene.curlew('put', '/@exists:', '')
    ended = scene.curlew.run('put', '@exists:/new', '1')
    assert ended.returncode == 0 and CLUSTER in ended.stderr and scene.curlew('get', '/@exists:/new') == '1'
    status, shown = at_terminal(scene.curlew.environ, 'put', '@prod', scene.top, answers=[(PROMPT, 'n\n')])
    assert status == 1 and CLUSTER in shown


def test_an_ordinary_target_causes_no_warning(scene):
    for line in PLAIN:
        ended = scene.curlew.run(*scene.words(line))
        assert (ended.returncode, ended.stderr) == (0, ''), ended


def test_a_token_without_a_user_names_its_owner_and_its_end(site):
    site.root('user', 'web', '/=admin')
    ended = site.curlew.run('token', '--ttl', '1h')
    assert 'user web; it expires in' in ended.stderr and ended.stdout.startswith(b'clw_') and ended.stdout.count(b'\n') == 1 and 'clw_' not in ended.stderr
    assert site.root.run('token', 'web').stderr == ''


def test_a_denied_znode_does_not_look_like_an_empty_one(site, top):
    site.root('put', f'{top}/hidden', 'secret')
    site.root('user', 'web', '/=read', f'{top}/hidden=none')
    ended = site.curlew.run('tree', '-d', top)
    assert (ended.returncode, ended.stdout.decode()) == (0, f'{top}\n  hidden\n') and f'may not read {top}/hidden' in ended.stderr
    assert at_terminal(site.curlew.environ, 'tree', '-d', top) == (0, f'{top}\n  hidden (denied)\n')
    assert f'may not read {top}/hidden' in site.curlew.run('ls', '-l', top).stderr
