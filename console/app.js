// SPDX-License-Identifier: Apache-2.0
// The frame of all screens: which one the address names, keys, and what the worker tells.
import {drawSilence, drawTide} from './around.js';
import {ask, below, button, copy, count, encodePath, facts, find, make, nameOf, parentOf, read, showUser, znode} from './base.js';

const OTHERS_MS = 1000; // after the first screen the others come, so that they are there when the node is not
const SILENT_MS = 10000; // a node that answers but has no contact with a majority
const screens = ['cluster', 'events', 'locks', 'sessions']; // beside the tree, a module for each

let screen = null; // what its module's open() has answered
let name = null; // of the screen
let turn = 0; // counts them
let state = null;
let recent = []; // what has happened, for a screen that opens
let refused = ''; // why that is not told
let here = location.href;

// ---- What each screen is given ----

const isOff = (setting) => localStorage[setting] === 'off';
const fixed = find('meta[name=console]')?.content === 'read-only';

const shell = {
	screen: find('#screen'),
	readOnly: () => fixed || localStorage.changes === 'off',
	watch: () => port?.postMessage({paths: screen?.paths?.() ?? {}, feed: screen?.feed ?? null, visible: !document.hidden}),
	setRequest(line, title) {
		find('#request').textContent = line;
		document.title = `${title} · Curlew`;
	},
	// Before what cannot be undone.
	confirm: (what, text) => new Promise((answer) => {
		const dialog = openDialog(what, make('p', text), make('p.choice', button(what, '', () => dialog.close('yes'), '.act.end'), button('Leave it', '', () => dialog.close(), '.act')));
		dialog.addEventListener('close', () => answer(dialog.returnValue === 'yes'));
	}),
	tell: (text) => openDialog('That did not work', make('p', text)),
	attempt: (act) => act().catch((problem) => { shell.tell(problem.message); }),
};

function openDialog(title, ...parts) {
	const dialog = make('dialog', {'aria-label': title, tabindex: -1}, make('h2', title, button('', 'esc', () => dialog.close())), parts);
	dialog.addEventListener('close', () => dialog.remove());
	document.body.append(dialog);
	dialog.showModal();
	return dialog;
}

// ---- The worker ----

// Chromium takes a worker's address only from a policy that the page's headers name.
function workerAddress() {
	const address = new URL('worker.js', import.meta.url).href;
	return self.trustedTypes?.createPolicy('worker', {createScriptURL: () => address}).createScriptURL('') ?? address;
}

let port = null;
// Tabs that were opened before an upgrade of the node keep a worker of their own: it is named after its build.
async function startWorker() {
	const reply = await fetch(import.meta.url, {method: 'HEAD'}).catch(() => null);
	port = self.SharedWorker ? new SharedWorker(workerAddress(), reply?.headers.get('ETag') ?? '').port : new Worker(workerAddress());
	port.onmessage = ({data}) => {
		// Somebody has logged out: what he was shown goes, but for a text that he has not saved.
		if (data.left && self.dispatchEvent(new Event('beforeunload', {cancelable: true}))) return location.reload();
		if (data.again) screen?.again?.();
		if (data.event) screen?.onEvent?.(data.event);
		recent = data.recent ?? recent;
		refused = data.refused ?? refused;
		if (data.recent) screen?.onFeed?.(recent, refused);
		state = data.state ?? state;
		if (data.state) drawState();
		if (data.state?.stranger && !find('.login')) read('v1/cluster').catch(() => {}); // which asks who comes
	};
	shell.watch();
}

function drawState() {
	if (!state || document.hidden) return;
	const silent = state.failed > 1 || Date.now() - Math.max(state.heard, state.asked || Date.now()) > SILENT_MS;
	const {classList} = document.documentElement;
	if (!silent && classList.contains('silent')) screen?.again?.();
	classList.toggle('silent', silent);
	if (silent) return drawSilence(find('#tide'), state);
	if (!state.cluster) return;
	drawTide(find('#tide'), state);
	find('#session-count').textContent = state.sessions && count(Number(state.sessions));
	find('#lock-count').textContent = new Set(state.locks.map((place) => place.path)).size || '';
	screen?.onState?.(state);
}

document.addEventListener('visibilitychange', () => {
	state = null; // it is told anew
	shell.watch();
});
self.addEventListener('pagehide', () => port?.postMessage(null));
self.addEventListener('pageshow', shell.watch);
setInterval(drawState, 1000);

// ---- Which screen ----

function decode(name) {
	try {
		return decodeURIComponent(name);
	} catch {
		return name;
	}
}

// '#/config/a%20b' is the tree at /config/a b, with '?at=9' as it was behind that zxid; '#sessions/0x1f' is a session.
function placeOf(hash) {
	const [path, at] = hash.slice(1).split('?at=');
	const [wanted, ...names] = path.split('/').map(decode);
	return screens.includes(wanted) ? {wanted, place: names.join('/')} : {wanted: 'tree', place: '/' + names.join('/'), at};
}

async function go() {
	if (screen?.mayLeave && !await screen.mayLeave()) {
		history.replaceState(null, '', here);
		return;
	}
	here = location.href;
	const {wanted, place, at} = placeOf(location.hash || '#/');
	for (const link of document.querySelectorAll('nav a')) link.setAttribute('aria-current', link.hash.slice(1).replace('/', 'tree') === wanted ? 'page' : 'false');
	if (wanted === name) return screen?.go?.(place, at);
	screen?.close?.();
	screen = null;
	name = wanted;
	const asked = here;
	const own = ++turn;
	const opened = await shell.attempt(async () => {
		const {open} = await import(`./${wanted}.js`);
		return own === turn && open(place, shell, at); // else somebody has gone on while the module came
	});
	if (!opened && own === turn) name = null; // the next click tries again
	if (!opened || own !== turn) return opened?.close?.();
	screen = opened;
	screen.onFeed?.(recent, refused);
	find('#keys').replaceChildren(...[...ALL_KEYS.filter(([key]) => key[0] in (screen.keys ?? {})).slice(0, 4), ALL_KEYS.at(-1)].flatMap(([key, does]) => [make('kbd', key), does]));
	drawState();
	shell.watch();
	// The user may have followed a link while this screen loaded. Tests hit that only by chance.
	if (here !== asked) go();
}

self.addEventListener('hashchange', go);

// ---- Keys ----

const ALL_KEYS = [['/', 'go to a path, session or action'], ['j k', 'move'], ['h l', 'fold, unfold'], ['↵', 'open'], ['f', 'find a name'],
	['e', 'edit'], ['n', 'new child'], ['c', 'copy as curl'], ['y', 'copy the path'], ['p', 'pause'], ['ctrl-s', 'save'], ['esc', 'cancel, close'], ['?', 'all keys']];

function setting(text, key) {
	const box = make('input', {type: 'checkbox', checked: !isOff(key), onchange: () => {
		localStorage[key] = box.checked ? 'on' : 'off';
		location.reload();
	}});
	return make('label', box, text);
}

function showKeys() {
	openDialog('All keys', facts(ALL_KEYS.map(([key, does]) => [make('kbd', key), does])),
		make('p.choice', setting('Single letters are keys', 'letters'), !fixed && setting('Offer changes', 'changes')));
}

// The worker, which other tabs may keep, has streams that began with his token.
async function logOut() {
	await ask('DELETE', 'v1/login');
	port?.postMessage('left');
	location.reload();
}

// What one may do here, and the way out.
async function showGrants() {
	const {user, grants} = await read('v1/whoami');
	openDialog(user, make('p.soft', 'You may, at and below each path:'), facts(Object.entries(grants)), make('p.choice', button('Log out', '', () => shell.attempt(logOut), '.act')));
}

const common = {'/': () => find('#go').focus(), '?': showKeys};

document.addEventListener('keydown', (event) => {
	const {key, target} = event;
	if (event.ctrlKey || event.metaKey || event.altKey || find('dialog')) return;
	if (target.matches('input, textarea, select')) return;
	if (key.length > 1 && key !== 'Escape' && target !== document.body) return; // they scroll, or follow a link
	const act = key.length === 1 && isOff('letters') && key !== '?' ? null : common[key] ?? screen?.keys?.[key];
	if (act) event.preventDefault();
	if (act) act();
	else if (/^\S$/.test(key)) screen?.keys?.f?.(); // typing goes on there
});

// ---- Going by name ----

const field = find('#go');
const words = {Tree: '#/', Sessions: '#sessions', Locks: '#locks', Events: '#events', Cluster: '#cluster', 'All keys': ''};

async function offer() {
	const text = field.value;
	let offers = Object.keys(words);
	if (text.startsWith('/')) {
		const parent = parentOf(text);
		const query = `view=children&limit=50&match=${encodeURIComponent(nameOf(text).replace(/[*?]/g, '?'))}*`;
		const {children} = await read(`${znode(parent)}?${query}`).catch(() => ({children: []}));
		offers = children.map((child) => below(parent, child));
	}
	if (text === field.value) find('#places').replaceChildren(...offers.map((value) => make('option', {value})));
}

function goTo(text) {
	field.value = '';
	field.blur();
	if (text.startsWith('/')) location.hash = encodePath(text);
	else if (/^0x[0-9a-f]+$/.test(text)) location.hash = `#sessions/${text}`;
	else if (words[text]) location.hash = words[text];
	else if (text) showKeys();
}

field.onfocus = field.oninput = offer;
field.onkeydown = ({key}) => {
	if (key === 'Enter') goTo(field.value.trim());
	if (key === 'Escape') goTo('');
};

// ---- The frame ----

find('#place').textContent = location.host;
find('#copy-request').onclick = () => copy(find('#request').textContent);
find('#colours').value = localStorage.colours ?? 'auto';
find('#colours').onchange = ({target}) => { localStorage.colours = target.value; };
find('#me').onclick = () => shell.attempt(showGrants);
startWorker();
go();
showUser();
setTimeout(() => screens.forEach((each) => import(`./${each}.js`).catch(() => {})), OTHERS_MS);
