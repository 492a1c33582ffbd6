# SPDX-License-Identifier: Apache-2.0
"""The clients as packages: their READMEs, licences and types. tests/examples installs that of Python."""
import json
import re
import shutil
import sys
import tarfile

import pytest

from harness.examples import examples, page, section
from harness.needs import needs
from harness.node import SOURCE
from .test_js import run

CLIENTS = SOURCE / 'clients'
TSC = 'tsc --strict --noEmit --skipDefaultLibCheck --target es2022 --module node16'.split()

# Types fit if they have the same public names, and if the real one can stand for the declared one.
COMPARISON = '''
import * as declared from 'curlew-client';
import * as real from './real.mjs';
type Made<Name extends 'lock' | 'join' | 'put' | 'watch'> = Awaited<ReturnType<real.Client[Name]>>;
type Fits<Real extends Declared, Declared extends Record<keyof Real & string, unknown>> = true;
type All = [Fits<real.Client, declared.Client>, Fits<Made<'lock'>, declared.Lease>, Fits<Made<'join'>, declared.Member>,
    Fits<Made<'put'>, declared.Znode>, Fits<Made<'watch'>, declared.Watch>, Fits<real.Snapshot, declared.Snapshot>,
    Fits<Required<real.CurlewError>, Required<declared.CurlewError>>, Fits<typeof real, typeof declared>];
'''
SLIPS = '''
// @ts-expect-error
await client.lock('/a', {wait: 1});
// @ts-expect-error
(await client.get('/a')).text;
'''
# Debian's compiler lacks `await using` and the library esnext.disposable. These are the declarations of that library.
DISPOSING = '''
import {Client} from 'curlew-client';
declare global { interface SymbolConstructor { readonly asyncDispose: unique symbol } }
const client = new Client();
const all: {[Symbol.asyncDispose](): PromiseLike<void>}[] = [client, await client.lock('/a'), await client.join('/b', 'c')];
'''


def example(language):
    return re.search(rf'^```{language}\n(.*?)^```$', (CLIENTS / language / 'README.md').read_text(), re.M | re.S)[1]


@pytest.fixture
def project(tmp_path):
    """Has the files that npm would install."""
    (package := tmp_path / 'node_modules/curlew-client').mkdir(parents=True)
    for name in ['package.json', *json.loads((CLIENTS / 'js/package.json').read_text())['files']]:
        shutil.copy(CLIENTS / 'js' / name, package)
    return tmp_path


@pytest.mark.parametrize('language, command', [('python', sys.executable), pytest.param('js', 'node', marks=needs('node'))])
def test_a_package_has_the_licence_and_a_readme_that_works(url, project, language, command):
    assert (CLIENTS / language / 'LICENSE').read_bytes() == (SOURCE / 'LICENSE').read_bytes()
    (project / 'job.mjs').write_text(example(language))
    assert run(command, project / 'job.mjs', CURLEW_URL=url, PYTHONPATH=str(CLIENTS / 'python'), PYTHONDONTWRITEBYTECODE='1') == 'done\n'


@needs('tsc')
def test_strict_typescript_takes_the_package_without_the_types_of_a_browser(project):
    (project / 'job.mts').write_text(example('js') + SLIPS)
    (project / 'node.d.ts').write_text('interface AbortSignal {}\ndeclare const console: {log(text: string): void};')
    run(*TSC, '--lib', 'es2022', 'job.mts', 'node.d.ts', cwd=project)


@needs('tsc')
def test_the_types_are_disposable_if_the_compiler_has_the_symbol(project):
    (project / 'job.mts').write_text(DISPOSING)
    run(*TSC, 'job.mts', cwd=project)


@needs('tsc')
def test_the_declarations_fit_the_code(project):
    shutil.copy(CLIENTS / 'js/curlew.js', project / 'real.mjs')
    (project / 'compare.mts').write_text(COMPARISON)
    run(*TSC, '--allowJs', 'compare.mts', cwd=project)


def install_with_npm(directory, url, command):
    """Runs the command in a new project, then `npm ci` in a copy of what a user would commit, and the README there."""
    (project := directory / 'project').mkdir(exist_ok=True)
    (project / 'package.json').write_text('{}')
    (project / 'job.mjs').write_text(example('js'))
    npm = {'HOME': str(directory), 'npm_config_offline': 'true', 'npm_config_audit': 'false', 'npm_config_update_notifier': 'false'}
    run('sh', '-c', command, cwd=project, **npm)
    clone = shutil.copytree(project, directory / 'clone', ignore=shutil.ignore_patterns('node_modules'))
    shutil.rmtree(project)
    run('npm', 'ci', cwd=clone, **{**npm, 'npm_config_cache': str(directory / 'empty')})
    assert run('node', 'job.mjs', cwd=clone, CURLEW_URL=url) == 'done\n'
    return clone


@needs('npm')
def test_npm_installs_the_tarball_of_a_release(url, tmp_path):
    (project := tmp_path / 'project').mkdir()
    run('bash', '-euo', 'pipefail', '-c', '. tools/release.sh; make_npm_tarball . "$1"', 'bash', project, cwd=SOURCE)
    run('npm', 'pack', '--offline', CLIENTS / 'js', cwd=tmp_path, HOME=str(tmp_path))
    released, = project.iterdir()
    with tarfile.open(released) as ours, tarfile.open(tmp_path / released.name) as of_npm:
        assert sorted(ours.getnames()) == sorted(of_npm.getnames())
    (command, _), = examples(section(page('docs/frameworks.md'), '1. Install the client'))
    install_with_npm(tmp_path, url, command)


@needs('npm', 'tsc', 'git clone')
def test_npm_installs_the_client_from_the_repository(url, tmp_path):
    """The repository here has only the files that matter, and one that must stay out."""
    shutil.copytree(CLIENTS, (repository := tmp_path / 'curlew') / 'clients')
    shutil.copy(SOURCE / 'package.json', repository)
    run('sh', '-ec', 'git init -q; git add .; git -c user.name=a -c user.email=a@example.org commit -qm a; git tag v', cwd=repository)
    clone = install_with_npm(tmp_path, url, f'npm install git+file://{repository}#v')
    assert [folder.name for folder in (clone / 'node_modules/curlew-client/clients').iterdir()] == ['js']
    (clone / 'job.mts').write_text(example('js') + SLIPS)
    run(*TSC, 'job.mts', cwd=clone)
