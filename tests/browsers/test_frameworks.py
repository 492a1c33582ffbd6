# SPDX-License-Identifier: Apache-2.0
"""The code of docs/frameworks.md, with Debian's React behind Debian's Express. Only addresses and tokens are replaced."""
import json
import pathlib
import re
import subprocess

import pytest

from harness import proxies
from harness.browsers.pages import equals
from harness.examples import Shell, examples, execute, page, section
from harness.loopback import loopback_address
from harness.needs import needs
from harness.node import SOURCE, binary, environment
from harness.pace import patience
from harness.wait import wait_until

GUIDE = page('docs/frameworks.md')
CLIENT, DASHBOARD, VITE, NEXT, NUXT, MEMBERSHIP, VUE = re.findall(r'^```jsx?\n(.*?)^```$', GUIDE, re.M | re.S)
# The second dashboard hydrates late, when the first one has its values. `Draft` would loop if `parsed` changed.
APP = '''
import {lazy, StrictMode, Suspense, useEffect, useState} from 'react';
import Dashboard from './Dashboard.jsx';
import {useWatch} from './watch.jsx';
import {useMembership} from './membership.js';
const Late = globalThis.location ? lazy(() => new Promise(resolve => { self.hydrateLate = () => resolve({default: Draft}); })) : Draft;
function Draft() {
    const plan = useWatch('/app').znodes.get('/app/plan')?.parsed, [draft, setDraft] = useState();
    useEffect(() => setDraft(plan), [plan]);
    for (const name of ['a', 'b']) useMembership('/viewers', name);
    return <output>{JSON.stringify([plan, draft])}</output>;
}
export default <StrictMode><Dashboard /><Suspense><Late /></Suspense></StrictMode>;
'''
SERVER = '''
import {renderToString} from 'react-dom/server';
import app from './app.jsx';
export const render = () => `<!doctype html><div id="root">${renderToString(app)}</div><script src="browser.js"></script>`;
'''
BROWSER = '''
import {hydrateRoot} from 'react-dom/client';
import app from './app.jsx';
self.complaints = [];
console.error = (...parts) => complaints.push(parts.join(' '));
addEventListener('error', event => console.error(event.message));
addEventListener('unhandledrejection', event => console.error(event.reason));
self.rendered = {text: document.body.innerText, output: document.querySelector('output')};
self.root = hydrateRoot(document.getElementById('root'), app, {onRecoverableError: console.error});
'''
STATE, TITLE, OUTPUT = (f'document.querySelector("{name}").textContent' for name in ('[role=status]', 'h1', 'output'))


def node(directory, script):
    done = subprocess.run(['node', '--input-type=module', '-e', script], cwd=directory, env=environment(),
                          capture_output=True, text=True, timeout=patience(60))
    assert done.returncode == 0, done.stderr
    return done.stdout


def write(directory, files):
    for name, text in files.items():
        (directory / name).parent.mkdir(parents=True, exist_ok=True)
        (directory / name).write_text(text)


@pytest.fixture
def project(tmp_path):
    (tmp_path / 'node_modules').mkdir()
    (tmp_path / 'node_modules/curlew-client').symlink_to(SOURCE / 'clients/js')
    return tmp_path


@pytest.fixture
def site(cluster, project):
    proxy = proxies.express(project, cluster.nodes, pages=project / 'out')
    yield f'http://{proxy.host}:{proxy.port}'
    proxy.stop()


def bundle(project, token):
    write(project, {'client.js': CLIENT.replace('READ-ONLY-TOKEN', token), 'Dashboard.jsx': DASHBOARD, 'membership.js': MEMBERSHIP,
                    'watch.jsx': DASHBOARD + 'export {useWatch};',
                    'app.jsx': APP, 'server.jsx': SERVER, 'browser.jsx': BROWSER})
    for name, platform in ('server', 'node'), ('browser', 'browser'):
        subprocess.run(['esbuild', f'{name}.jsx', '--bundle', '--jsx=automatic', f'--platform={platform}', '--outdir=out', '--log-level=error',
                        '--define:process.env.NODE_ENV="development"'], cwd=project, env=environment(NODE_PATH='/usr/share/nodejs'), check=True)


def shows(workers, *items):
    return equals(f'[{STATE}, {TITLE}, ...[...document.querySelectorAll("li")].map(item => item.textContent)]',
                  ['live', f'Workers: {workers}', '/app: ', *items])


@needs('esbuild', 'react')
def test_the_dashboard_hydrates_and_follows_through_a_bad_value_and_a_killed_node(cluster, project, site, visit, top):
    cluster.put({'/app': ''})
    cluster.ask('DELETE', '/v1/znodes/app?recursive')
    cluster.put({'/app/plan': '{"workers": 0}', '/app/z': 'last', '/viewers': ''})
    bundle(project, cluster.grant(top[1:], {'/app': 'read', '/viewers': 'write'}))
    tab = visit(site)
    tab.wait(shows(0, '/app/plan: {"workers": 0}', '/app/z: last'), 30)
    assert tab.run('rendered.text').split() == ['loading', 'Workers:', 'unknown', '[null,null]']
    tab.wait('self.hydrateLate')
    tab.run('hydrateLate()')
    tab.wait(f'{OUTPUT} === `[{{"workers":0}},{{"workers":0}}]`')
    assert tab.run('rendered.output.isConnected'), 'React has replaced what the server rendered'

    for workers in range(1, 21):
        cluster.put({'/app/plan': json.dumps({'workers': workers})})
        tab.wait(f'{TITLE} === "Workers: {workers}"')
    for bad in ('{"workers":8,}', '{"workers":{}}', 'null'):
        cluster.put({'/app/plan': bad})
        tab.wait(shows('unknown', f'/app/plan: {bad}', '/app/z: last'))

    def viewers():
        return sorted(member['value'] for member in cluster.ask('GET', '/v1/groups/viewers').json['members'])
    wait_until(lambda: viewers() == ['a', 'b'], what='one member for each effect', details=lambda: (viewers(), tab.run('complaints')))
    cluster.only_stream().kill()
    cluster.put({'/app/plan': '{"workers":9}', '/app/a': 'first'})
    tab.wait(shows(9, '/app/a: first', '/app/plan: {"workers":9}', '/app/z: last'), 60)
    assert tab.run('complaints') == []
    tab.run('root.unmount()')
    wait_until(lambda: not cluster.streams() and not viewers(), 60, 'the end of the stream and the members')


def test_a_plain_event_source_gets_every_change(cluster, project, site, visit, top):
    cluster.grant('anonymous', {top: 'read'})
    write(project, {'out/empty.html': '<!doctype html>'})
    tab = visit(f'{site}/empty.html')
    tab.wait(f'location.origin === "{site}"')
    tab.run(f'''self.values = [];
        const source = new EventSource('/curlew/v1/watch{top}?data');
        source.addEventListener('bookmark', () => {{ self.begun = true; }});
        for (const kind of ['created', 'changed']) source.addEventListener(kind, ({{data}}) => values.push(JSON.parse(data).data));''')
    tab.wait('self.begun')
    for number in range(20):
        cluster.put({top: str(number)})
        tab.wait(equals('values', [str(each) for each in range(number + 1)]))


@needs('node')
def test_the_node_of_the_guide_gives_its_value_to_the_hook_for_vue(project):
    """Debian has no Vue 3, so three functions stand in for it."""
    address, programs = loopback_address(), pathlib.Path(binary()).parent
    shell = Shell(project, {**environment(HOME=str(project)), 'PATH': f'{programs}:{environment()["PATH"]}'})
    try:
        (start, _), (commands, _) = examples(section(GUIDE, '2. Start a node that requires tokens'))
        shell.run(f'{start} >log 2>&1 &'.replace('127.0.0.1', address))
        wait_until(lambda: 'ready' in shell.run(f'curlewd health --listen {address}:2181').split(), what='the node')
        execute(shell, [(commands + ' >page.token', None)], lambda text: text.replace('127.0.0.1', address))
        write(project, {
            'package.json': '{"type": "module"}', 'vue.js': VUE,
            'client.js': CLIENT.replace('READ-ONLY-TOKEN', (project / 'page.token').read_text().strip()),
            'node_modules/vue/index.js': 'exports.shallowRef = value => ({value}); exports.toValue = get => get();'
                                         'exports.watchPostEffect = run => run(stop => { globalThis.unmount = stop; });'})
        assert node(project, f'''
            globalThis.location = new URL('http://{address}:2181');
            globalThis.isSecureContext = false; // as in a page
            const direct = fetch;
            globalThis.fetch = (url, options) => direct(url.replace('/curlew/', '/'), options);
            const snapshot = (await import('./vue.js')).useWatch(() => '/app');
            while (snapshot.value.state === 'loading') await new Promise(resolve => setTimeout(resolve, 5));
            console.log(snapshot.value.state, snapshot.value.znodes.get('/app/plan').parsed.workers);
            unmount();''') == 'live 3\n'
    finally:
        shell.close()


@needs('node')
def test_the_settings_for_vite_next_and_nuxt_lead_to_the_node(tmp_path):
    """Debian has none of them, so three functions stand in for Nuxt."""
    write(tmp_path, {'vite.mjs': VITE, 'next.mjs': NEXT, 'nuxt.mjs': NUXT})
    assert node(tmp_path, '''
        const asked = '/curlew/v1/watch?initial';
        const [[prefix, {target, rewrite}]] = Object.entries((await import('./vite.mjs')).default.server.proxy);
        const [{source, destination}] = await (await import('./next.mjs')).default.rewrites();
        console.log(asked.startsWith(prefix) && target + rewrite(asked));
        console.log(asked.replace(source.replace(':path*', ''), destination.replace(':path*', '')));

        Object.assign(globalThis, {defineEventHandler: handler => handler, getHeader: (event, name) => event.node.req.headers[name],
            proxyRequest: (event, url, options) => ({url, ...options})});
        const res = new (await import('node:events')).EventEmitter(), req = {url: asked, headers: {accept: 'application/x-ndjson'}};
        const {url, headers, fetchOptions: {signal}} = (await import('./nuxt.mjs')).default({node: {req, res}});
        console.log(url, headers.accept, signal.aborted, res.emit('close') && signal.aborted);
        ''').split() == ['http://127.0.0.1:2181/v1/watch?initial'] * 3 + ['application/x-ndjson', 'false', 'true']
