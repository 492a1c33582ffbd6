# SPDX-License-Identifier: Apache-2.0
"""Operands that name another target than the user means: refused, or a warning in a script and a prompt at a
terminal."""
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
    ('put {top} new\r', 'carriage return', False), ('put @prod {top}', CLUSTER, False)]

REFUSED = [
    *((line.format('@other:/x'), CLUSTER) for line in (
        'put {} 1', 'rm -r {}', 'edit {}', 'undo {}', 'unlock {}', 'import {{files}} {}', 'lock {} true', 'elect {} true',
        'join {} a:1', 'log --erase {}')),
    ('put @prod:{top} 1', '`curlew @prod put ...`'), ('put http://me:secret@n1:2181/x 1', 'CURLEW_URL'),
    ('rm -r {top}\r', 'CRLF'), ('rm -r ', 'empty'), ('import {files} ', 'empty'), ('put {top}//a 1', 'empty'),
    ('join -- a:1 true', 'usage'), ('put {top}/a', 'the value is missing'), ('user --delete', 'one user'),
    ('members remove', 'usage'), ('sessions ', 'empty'), ('token --revoke  web', 'empty')]

PLAIN = ['put {top} 1', 'put / ', 'put {bare} 1', 'put /@prod:{top} 1', 'put @scope{top} 1', 'lock -- {top} true',
         'lock {bare} -- true', 'ls {top}/']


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


@pytest.mark.parametrize('line', [line for line, warning, prompts in DOUBTFUL if warning == SLASH and not prompts])
@pytest.mark.parametrize('terminal', [True, False])
def test_a_slash_alone_causes_only_a_warning_because_completion_adds_it(scene, line, terminal):
    if terminal:
        status, shown = at_terminal(scene.curlew.environ, *scene.words(line))
    else:
        ended = scene.curlew.run(*scene.words(line))
        status, shown = ended.returncode, ended.stderr
    assert (status, shown.count(SLASH), PROMPT in shown) == (0, 1, False), shown


@pytest.mark.parametrize('line, warning, prompts', [row for row in DOUBTFUL if row[1] != SLASH or row[2]])
def test_a_doubtful_target_causes_a_prompt_at_a_terminal_and_a_warning_in_a_script(scene, line, warning, prompts):
    words, before = scene.words(line), scene.state()
    status, shown = at_terminal(scene.curlew.environ, *words, answers=[(PROMPT, 'n\n')])
    assert (status, shown.count(PROMPT), warning in shown) == (1, 1, not prompts), shown
    assert scene.state() == before
    ended = scene.curlew.run(*words)
    assert (ended.returncode, ended.stderr.count(warning)) == (0, 1), ended


def test_a_slip_is_carried_out_after_yes_and_never_stops_a_job_with_other_input(scene):
    environ, path = scene.curlew.environ, scene.top
    for value, options, more in (('1\r', [], {'answers': [(PROMPT, 'y\n')]}), ('2\r', ['--yes'], {}),
                                 ('3\r', [], {'prefix': ['sh', '-c', '"$@" </dev/null', 'sh']})):
        status, shown = at_terminal(environ, 'put', *options, path, value, **more)
        assert (status, 'carriage return' in shown, scene.curlew('get', path)) == (0, True, value)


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


def test_an_ordinary_target_causes_no_warning(scene):
    for line in PLAIN:
        ended = scene.curlew.run(*scene.words(line))
        assert (ended.returncode, ended.stderr) == (0, ''), ended


def test_a_token_without_a_user_names_its_owner_and_its_end(site):
    site.root('user', 'web', '/=admin')
    for words, said in (([], 'user web; it never expires'), (['--ttl', '1h'], 'user web; it expires in')):
        ended = site.curlew.run('token', *words)
        assert said in ended.stderr and ended.stdout.startswith(b'clw_') and ended.stdout.count(b'\n') == 1 and 'clw_' not in ended.stderr
    assert site.root.run('token', 'web').stderr == ''


def test_a_denied_znode_does_not_look_like_an_empty_one(site, top):
    site.root('put', f'{top}/hidden', 'secret')
    site.root('user', 'web', '/=read', f'{top}/hidden=none')
    ended = site.curlew.run('tree', '-d', top)
    assert (ended.returncode, ended.stdout.decode()) == (0, f'{top}\n  hidden\n') and f'may not read {top}/hidden' in ended.stderr
    assert at_terminal(site.curlew.environ, 'tree', '-d', top) == (0, f'{top}\n  hidden (denied)\n')
    assert f'may not read {top}/hidden' in site.curlew.run('ls', '-l', top).stderr
