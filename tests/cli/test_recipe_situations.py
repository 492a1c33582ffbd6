# SPDX-License-Identifier: Apache-2.0
"""Every shell recipe of the manual and the contract, in every situation: in both shells, with replies that are not
Curlew's, with empty variables, and on several machines. The recipes are read from the real texts."""
import concurrent.futures
import contextlib
import dataclasses
import functools
import itertools
import pathlib
import re
import subprocess
import textwrap
from typing import Callable

import pytest

from harness.client import Client, expect
from harness.examples import EARLIER_CHANGES, PAGES, examples, page
from harness.node import SOURCE, binary, environment
from harness.pace import patience
from .meddler import PAGE, meddler

CONTRACT, RECIPES = 'openapi/openapi.yaml', 'docs/recipes.md'
OLD = 'old'
FOREIGN = {'redirect': (301, PAGE), 'login page': (200, PAGE), 'empty page': (200, b''), 'blank page': (200, b'\r\n'),
           'bad gateway': (502, PAGE), 'bare status': (502, b'502\n')}
JOB = 'mkdir "$BUSY" || echo overlap >>runs; sleep 0.1; echo run >>runs; rmdir "$BUSY"; exit $STATUS'
PROGRAMS = {'report': JOB, 'server': JOB, 'hostname': 'printf %s "$NAME"', 'editor': 'echo edited >"$1"',
            'curlew': f'word=$1; shift; exec {pathlib.Path(binary()).parent}/curlew "$word" --wait "$WAIT" "$@"'}
both_shells = pytest.mark.parametrize('shell', ['dash', 'bash -eo pipefail'])
numbers = itertools.count()


def blocks(file):
    """Returns the examples of a page, or the indented blocks in the descriptions of the contract."""
    if file != CONTRACT:
        return [commands for commands, _ in examples(page(file))]
    return [textwrap.dedent(block).strip() for block in re.findall(r'(?<=\n\n)(?: {12}.*\n)+', page(file))]


def block(file, words):
    found, = [each for each in blocks(file) if words in each]
    return found


class Place:
    """A subtree and a directory, in which the machines of one situation run a recipe."""

    def __init__(self, node, directory, shell):
        self.node, self.shell, self.top = node, shell, f'/place{next(numbers)}'
        self.directory = directory / self.top[1:]
        self.directory.mkdir()
        for name, text in PROGRAMS.items():
            self.program(name, text)
        (self.directory / 'runs').touch()
        (self.directory / 'last.lines').write_text(OLD)
        expect(self.ask('PUT', '/config/app?parents', OLD), 201)
        expect(self.ask('POST', '/waiting/job-?sequential&parents', ''), 201)

    def program(self, name, text):
        # Another process writes the file. If this one did, a fork in another thread could keep it busy.
        subprocess.run(['install', '/dev/stdin', self.directory / name], input=f'#!/bin/sh\n{text}\n', text=True, check=True)

    def ask(self, method, path, body=None):
        with contextlib.closing(Client(self.node.port)) as api:
            return api.request(method, f'/v1/znodes{self.top}{path}', body and body.encode())

    def run(self, text, url=None, **variables):
        """Runs the text with its znodes and keys moved to this place. Returns its status and its standard error."""
        url = url or f'http://127.0.0.1:{self.node.port}'
        text = re.sub(r'(?<=[ "s])(?=/(config|db|jobs|queue|result|waiting|web|workers)\b)|(?<=order-)', self.top, text)
        text = re.sub(r'(http://127\.0\.0\.1|n1):2181', url, text.removesuffix(' &'))
        usual = {'api': f'{url}/v1', 'CURLEW_URL': url, 'HOME': str(self.directory), 'PATH': f'{self.directory}:/usr/bin:/bin', 'VISUAL': 'editor',
                 'NAME': 'one', 'TZ': 'UTC', 'BUSY': 'busy', 'STATUS': '0', 'WAIT': f'{patience(20):.0f}s'}
        done = subprocess.run([*self.shell.split(), '-c', text], cwd=self.directory, env=environment(**usual | variables),
                              stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=patience(60))
        return done.returncode, done.stderr


# ---- The recipes. Each has a function that counts its effects ----

def runs(place):
    lines = (place.directory / 'runs').read_text().split()
    assert 'overlap' not in lines
    return len(lines)


def created(path):
    return lambda place: int(place.ask('GET', path).status == 200)


def edited(place):
    return {OLD: 0, 'edited': 1}[place.ask('GET', '/config/app?raw').body.decode().strip()]


def queued(place):
    return len(place.ask('GET', '/queue?view=children').json.get('children', []))


def saved(place):
    text = (place.directory / 'last.lines').read_text()
    assert text == OLD or place.top in text
    return int(text != OLD)


@dataclasses.dataclass
class Recipe:
    file: str
    words: str  # select its block
    effects: Callable = runs
    of_two: int = 1  # the effects if two machines run it
    adapted: tuple = ('', '')  # a replacement that fits it to a Place
    exclusive: bool = True  # its job runs under a lock

    @property
    def text(self):
        return block(self.file, self.words).replace(*self.adapted)


TABLE = {
    'edit': Recipe(RECIPES, 'curlew edit', edited),
    'lock': Recipe(RECIPES, 'curlew lock /', of_two=2),
    'lock with curl': Recipe(RECIPES, 'read -r token', of_two=2),
    'once': Recipe(RECIPES, 'curlew lock --keep'),
    'once with curl': Recipe(RECIPES, 'LOCK-HELD'),
    'election': Recipe(RECIPES, 'curlew elect', of_two=2),
    'membership': Recipe(RECIPES, 'curlew join /web', of_two=2, exclusive=False),
    'queue': Recipe(RECIPES, 'order-4711', queued),
    'worker': Recipe(RECIPES, '/multi', created('/result'), adapted=('/queue', '/waiting')),
    'fenced write': Recipe('docs/api-locks.md', 'Curlew-Lock', created('/result')),
    'session': Recipe('docs/api-locks.md', 'Curlew-Session', created('/workers/a')),
    'simplest lock': Recipe('docs/writing-a-client.md', 'Curlew-Lock', created('/result'), adapted=('api=http', ': http')),
    'last copy': Recipe('docs/upgrades-and-backups.md', 'last.lines', saved),
}
# Each of these is a recipe of the table, after a replacement.
COPIES = [('lock with curl', CONTRACT, 'read -r token', ('n1:2181/v1', '$api')),
          ('lock with curl', 'docs/api-locks.md', 'read -r token', ('echo "working, token $token"', './report')),
          ('membership', CONTRACT, 'curlew join', ('', ''))]
STREAM = ('docs/writing-a-client.md', 'enter()')  # starts no job, and has its own test


# ---- The situations ----

def all_is_well(recipe, place):
    assert place.run(recipe.text) == (0, '')
    assert recipe.effects(place) == 1


def the_job_fails(recipe, place):
    assert place.run(recipe.text, STATUS='3')[0] == 3


def two_jobs_on_one_machine(recipe, place):
    assert [place.run(text)[0] for text in (recipe.text, recipe.text.replace('/jobs/', '/jobs/other-'))] == [0, 0]
    assert runs(place) == 2


def two_machines(name, zone, recipe, place):
    with concurrent.futures.ThreadPoolExecutor() as pool:
        ends = [pool.submit(place.run, recipe.text), pool.submit(place.run, recipe.text, NAME=name, TZ=zone, BUSY='busy' if recipe.exclusive else 'too')]
    assert [end.result()[0] for end in ends].count(0) >= recipe.of_two
    assert recipe.effects(place) == recipe.of_two


def fails_without_effect(recipe, place, status, errors):
    assert status != 0 and recipe.effects(place) == 0
    assert errors or recipe.effects is not runs, 'cron would not report it'


def a_foreign_reply(reply, recipe, place):
    """curl gets only one, so that its next request meets the node with what it has left in a variable. curlew insists,
    so it gets no other."""
    insists = recipe.text.startswith('curlew')
    with meddler(place.node, lambda request: request.page(*reply) if insists or len(request.server.seen) == 1 else request.forward()) as url:
        status, errors = place.run(recipe.text, url, WAIT='200ms')
    if recipe.exclusive:
        fails_without_effect(recipe, place, status, errors)
    else:
        assert errors


def the_name_is_empty(recipe, place):
    assert place.run(recipe.text, NAME='') == (0, '')
    assert recipe.effects(place) == 1


def the_address_is_empty(recipe, place):
    """If curl took a part of the path for a host, the proxy would get the request, and answer with a token."""
    with meddler(place.node, lambda request: request.page(200, b'1\n')) as url:
        fails_without_effect(recipe, place, *place.run(recipe.text, api='', http_proxy=url, no_proxy='127.0.0.1'))


def situations(recipe):
    rows = [('all is well', all_is_well, True), ('the job fails', the_job_fails, recipe.effects is runs),
            ('two jobs', two_jobs_on_one_machine, recipe.effects is runs and '/jobs/' in recipe.text),
            ('empty name', the_name_is_empty, 'hostname' in recipe.text), ('empty address', the_address_is_empty, '$api' in recipe.text),
            *((name, functools.partial(a_foreign_reply, reply), True) for name, reply in FOREIGN.items()),
            *((f'machines one and {name} in {zone}', functools.partial(two_machines, name, zone), True)
              for name in ('one', 'two') for zone in ('UTC', 'IST-5:30'))]
    return {name: situation for name, situation, applies in rows if applies}


@pytest.mark.deep
@both_shells
@pytest.mark.parametrize('name', TABLE)
def test_a_recipe_is_safe_in_every_situation(daemon, tmp_path, name, shell):
    with concurrent.futures.ThreadPoolExecutor(6) as pool:  # they mostly wait
        ends = {what: pool.submit(situation, TABLE[name], Place(daemon, tmp_path, shell)) for what, situation in situations(TABLE[name]).items()}
    assert {what: end.exception() for what, end in ends.items() if end.exception()} == {}


# ---- Situations of a single recipe ----

def test_an_edit_keeps_the_change_of_a_colleague(daemon, tmp_path):
    place = Place(daemon, tmp_path, 'dash')
    place.program('editor', f'curlew put {place.top}/config/app theirs; echo mine >"$1"')
    assert place.run(TABLE['edit'].text)[0] != 0
    assert place.ask('GET', '/config/app?raw').body == b'theirs'


@both_shells
def test_two_machines_make_different_keys(daemon, tmp_path, shell):
    line, = re.findall('^key=.*', block(*STREAM), re.M)
    place = Place(daemon, tmp_path, shell)
    assert place.run(f'{line}; echo $key >&2') != place.run(f'{line}; echo $key >&2')


@both_shells
@pytest.mark.parametrize('reply', FOREIGN)
def test_a_token_is_not_deleted_without_a_new_one(daemon, tmp_path, shell, reply):
    place, methods = Place(daemon, tmp_path, shell), []

    def fault(request):
        methods.append(request.command)
        request.page(*FOREIGN[reply]) if request.command == 'POST' else request.page(200, b'{"tokens":[{"id":"old"}]}')

    with meddler(daemon, fault) as url:
        assert place.run('as_root() { curl -sS "$@"; }\n' + block('docs/security.md', 'old='), url)[0] != 0
    assert methods == ['GET', 'POST']


# ---- The table is complete ----

@pytest.mark.parametrize('name, file, words, replacement', COPIES)
def test_a_copy_is_the_same_recipe(name, file, words, replacement):
    assert block(file, words).replace(*replacement).endswith(TABLE[name].text.removesuffix(' &'))


def risky_lines(text):
    """Returns the lines in which curl takes a lock, stays in a group, or has a variable in a protecting header."""
    risk = r'(-\w*d|--data\S*|POST) .*/locks/(?!\S*token=)|-\w*N.*/groups/|(If-Match|Curlew-Lock|Curlew-Session|Idempotency-Key): \S*\$'
    return {line.strip() for line in text.replace('\\\n', '').splitlines() if re.search(r'\bcurl -', line) and re.search(risk, line)}


def test_the_table_has_every_recipe_for_locks_and_conditions():
    tested = [*((recipe.file, recipe.words) for recipe in TABLE.values()), *(copy[1:3] for copy in COPIES), STREAM]
    programs = [str(file.relative_to(SOURCE)) for folder in ('admin', 'api', 'cli', 'server', 'console', 'examples')
                for file in (SOURCE / folder).rglob('*') if file.suffix in ('.c', '.1', '.8', '.js', '.html', '.sh')]
    files = {*PAGES, CONTRACT, 'dev', *programs} - {'CHANGELOG.md', *EARLIER_CHANGES}
    found = {(file, line) for file in files for line in risky_lines(page(file).replace('\\-', '-'))}
    assert len(found) > 5
    assert found == {(file, line) for file, words in tested for line in risky_lines(block(file, words))}
