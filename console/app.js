// SPDX-License-Identifier: Apache-2.0
// The frame around all screens: routing, the top bar, keyboard shortcuts and the worker's messages.
//
// The modules are served as written: bundling would save only half a round trip. Those that index.html names stay few,
// even if one has several jobs, because four more cost a round trip. The others load later, and have one job each.
import {drawNoLeader, drawSilence, drawStall, drawTide} from './around.js';
import {authorised, button, copy, count, every, facts, find, identity, isAnonymous, make, noticePresses, openDialog, operates, pathTitle, redraw, released} from './base.js';
import {receiveDrafts} from './draft.js';
import {beginLogin, endLogin, logOut, offerLogin} from './login.js';
import {openSearch} from './search.js';

const OTHERS_MS = 1000; // delay before preloading
const CURRENT_MS = 10000; // an older status says nothing about the present
const screens = ['cluster', 'compare', 'events', 'groups', 'locks', 'sessions', 'share']; // one module each; the default is 'tree'
// The content policy forbids generated icons, so the tab's title shows the cluster's colour.
const DOTS = {red: '🔴', orange: '🟠', yellow: '🟡', green: '🟢', blue: '🔵', purple: '🟣', grey: '⚪'};

let screen = null; // returned by its module's open()
let name = null;
let turn = 0; // counts opened screens
let state = null;
let recent = []; // the latest events
let refused = ''; // why events are unavailable
let cluster = null; // the last known status
let request = ''; // the screen's curl line
let title = '';

// ---- The screens' API -------------

const isOff = (setting) => localStorage[setting] === 'off';
const fixed = find('meta[name=console]')?.content === 'read-only';

const shell = {
	get screen() { return find('#screen'); },
	locks: () => state?.locks ?? [],
	readOnly: () => fixed || localStorage.changes === 'off',
	watch: () => port?.postMessage({paths: screen?.paths?.() ?? {}, feed: screen?.feed ?? null, visible: !document.hidden}),
	setRequest(line, text) {
		request = line;
		title = text[0] === '/' ? pathTitle(text.slice(1).split('/').slice(-3).join('/') || '/') : text;
		drawFrame();
	},
	confirm: (what, text) => new Promise((answer) => {
		const dialog = openDialog(what, make('p', text), make('p.choice', button(what, '', () => dialog.close('yes'), '.act.end'), button('Go back', '', () => dialog.close(), '.act')));
		dialog.addEventListener('close', () => answer(dialog.returnValue === 'yes'));
	}),
	tell: (text) => openDialog('That did not work', make('p', text)),
	attempt: (act) => act().catch((problem) => { shell.tell(problem.message); }),
};

function drawFrame() {
	const {name = null, colour = null} = cluster ?? {};
	find('#request').textContent = authorised(request);
	find('#name').textContent = name;
	find('header').dataset.colour = colour ?? '';
	document.title = `${colour ? `${DOTS[colour] ?? ''} ` : ''}${title || 'Curlew'} · ${name ?? location.host}`;
}

// ---- The worker ----

// Chromium accepts a worker's URL only from a Trusted Types policy that the page's headers name.
function workerAddress() {
	const address = new URL('worker.js', import.meta.url).href;
	return self.trustedTypes?.createPolicy('worker', {createScriptURL: () => address}).createScriptURL('') ?? address;
}

let port = null;
const build = fetch(import.meta.url, {method: 'HEAD'}).then((reply) => reply.headers.get('ETag'), () => null);
// The worker is named after the build and the login, so tabs share it only if they have the same of both.
/** @param {{user: string, name: string}} login */
async function startWorker(login) {
	const name = JSON.stringify({build: await build, ...login});
	await released();
	port = self.SharedWorker ? new SharedWorker(workerAddress(), {name}).port : new Worker(workerAddress(), {name});
	port.onmessage = async ({data}) => {
		if (data.ended) return endLogin();
		await released();
		if (data.again) identity(true).then(() => screen?.again?.());
		if (data.event) screen?.onEvent?.(data.event);
		recent = data.recent ?? recent;
		refused = data.refused ?? refused;
		if (data.recent) screen?.onFeed?.(recent, refused);
		state = data.state ?? state;
		if (data.state) drawState();
	};
	shell.watch();
}

// Screens get only what holds now. `cluster` is null if the node does not say, and `locks` is then empty.
function drawState() {
	if (!state || document.hidden) return;
	const current = state.failed < 2 && Date.now() - state.heard < CURRENT_MS;
	const known = current ? state : {...state, cluster: null, sessions: null, locks: null};
	cluster = state.cluster ?? cluster;
	drawFrame();
	drawCounts(known);
	const pale = drawBar(find('#tide'), current);
	const {classList} = document.documentElement;
	if (!pale && classList.contains('silent')) screen?.again?.();
	classList.toggle('silent', pale);
	screen?.onState?.({...known, locks: known.locks ?? []});
}

/** Draws the status line, and returns whether the screen may be old. @param {Element} tide @param {boolean} current */
function drawBar(tide, current) {
	const unanswered = state.failed > 0 || (state.asked > 0 && Date.now() - state.asked > CURRENT_MS);
	if (!current && !unanswered) {
		tide.replaceChildren(); // the first poll of a page that was just opened or shown
		return document.documentElement.classList.contains('silent');
	}
	if (!current) {
		drawSilence(tide, state);
		return true;
	}
	if (state.cluster.leader === null) {
		drawNoLeader(tide, state);
		return !screen?.needsNoLeader;
	}
	const stalled = state.stalled && Boolean(screen?.feed); // the other screens need no stream
	(stalled ? drawStall : drawTide)(tide, state);
	return stalled;
}

// The metrics count the sessions of all users, but only operators find them all on the page.
/** @param {{sessions: string, locks: {path: string}[], moreLocks: boolean}} known */
function drawCounts({sessions, locks, moreLocks}) {
	const paths = new Set(locks?.map((place) => place.path)).size;
	find('#session-count').textContent = sessions !== null && operates() ? count(Number(sessions)) : '';
	find('#lock-count').textContent = paths ? count(paths) + (moreLocks ? '+' : '') : '';
}

document.addEventListener('visibilitychange', () => {
	state = null; // the worker sends it again
	if (!document.hidden) screen?.onVisible?.();
	shell.watch();
});
self.addEventListener('pagehide', () => port?.postMessage(null));
self.addEventListener('pageshow', shell.watch);
noticePresses();
every(1000, drawState);

// ---- Routing ---------

function decode(name) {
	try {
		return decodeURIComponent(name);
	} catch {
		return name;
	}
}

// '#/config/a%20b' is the tree at /config/a b, with '?at=9' as of that zxid; '#sessions/0x1f' is a session.
function placeOf(hash) {
	const [, path, text] = hash.match(/^#([^?]*)\??(.*)/s);
	const query = new URLSearchParams(text);
	const [wanted, ...names] = path.split('/').map(decode);
	return screens.includes(wanted) ? {wanted, place: names.join('/'), query} : {wanted: 'tree', place: '/' + names.join('/'), query};
}

async function go() {
	const asked = location.href;
	const {wanted, place, query} = placeOf(location.hash || '#/');
	for (const link of document.querySelectorAll('nav a')) link.setAttribute('aria-current', link.hash.slice(1).replace('/', 'tree') === wanted ? 'page' : 'false');
	if (wanted === name) return screen?.go?.(place, query);
	screen?.close?.();
	screen = null;
	name = wanted;
	const own = ++turn;
	const opened = await shell.attempt(async () => {
		const {open} = await import(`./${wanted}.js`);
		await released();
		return own === turn && open(place, shell, query); // unless the user has left in the meantime
	});
	if (!opened && own === turn) name = null; // the next click tries again
	if (!opened || own !== turn) return opened?.close?.();
	screen = opened;
	screen.onFeed?.(recent, refused);
	drawKeys();
	drawState();
	shell.watch();
	// The user may have followed a link while this screen loaded. Tests hit that only by chance.
	if (location.href !== asked) go();
}

// Each browser history entry has its number as its state. So a cancelled navigation is undone with history.go(), and no
// entry is lost.
let shown = 0; // the entry that the screen shows
let entry = 0; // the one in the address bar
let address = ''; // the screen's URL
let asking = false;

async function onAddress() {
	entry = history.state ?? entry + 1;
	history.replaceState(entry, '');
	if (asking || (entry === shown && location.href === address)) return;
	asking = true;
	const leaves = await screen?.mayLeave?.() ?? true;
	asking = false;
	if (!leaves) return entry === shown ? history.replaceState(entry, '', address) : history.go(shown - entry);
	[shown, address] = [entry, location.href];
	await go();
	drawKeys();
}

// ---- Keys ----

const NO_KEYS = {};
const keysNow = () => screen?.busy?.() ? null : screen?.keys ?? NO_KEYS; // none while the user edits
const SECOND_LETTER_MS = 400;
const MOVES = 'jkhl'; // these change no data, so they do not wait for a second letter

const ALL_KEYS = [['/', 'search, or just type'], ['j k', 'move'], ['h l', 'fold, unfold'], ['↵', 'open'], ['f', 'filter'],
	['e', 'edit'], ['n', 'new child'], ['c', 'copy as curl'], ['y', 'copy the path'], ['p', 'pause'], ['ctrl-s', 'save'], ['esc', 'cancel, close'], ['?', 'all keys']];

// One letter is a shortcut; two in a row begin a search.
function listenToKeys(search) {
	let typed = ''; // letters that may begin a search
	let waiting = null; // the first letter's pending shortcut
	let timer = 0;

	function settle() {
		const act = waiting;
		clearTimeout(timer);
		typed = '';
		waiting = null;
		act?.();
	}

	function onLetter(key, keys, repeated) {
		const moves = [...typed + key].every((each) => MOVES.includes(each) && keys[each]);
		if (repeated && !moves) return;
		const shortcut = moves || (!typed && keys[key]);
		const text = typed + key;
		waiting = null;
		settle();
		if (!shortcut) return search(text);
		if (moves) keys[key]();
		else waiting = () => keysNow() === keys && !find('dialog') && keys[key]();
		typed = text.slice(-3);
		timer = setTimeout(settle, SECOND_LETTER_MS);
	}

	document.addEventListener('pointerdown', () => { waiting = null; settle(); });
	document.addEventListener('keydown', (event) => {
		const {key, target} = event;
		const keys = keysNow();
		const altGraph = event.getModifierState('AltGraph');
		if (((event.ctrlKey || event.altKey) && !altGraph) || event.metaKey || key === 'Shift' || find('dialog') || target.matches('input, textarea, select') || !keys) return;
		const letter = /^\S$/u.test(key) && key !== '?' && (key !== '/' || typed !== '');
		if (localStorage.letters === 'off' && (letter || key === '/')) return;
		if (key === 'Escape') waiting = null;
		if (!letter) settle();
		const free = key === 'Escape' || target === document.body; // elsewhere, these keys scroll or follow a link
		const act = letter ? () => onLetter(key, keys, event.repeat) : {'/': search, '?': showKeys}[key] ?? (free && keys[key]);
		if (!act) return;
		event.preventDefault();
		act();
	});
}

function drawKeys() {
	const own = ALL_KEYS.filter(([key]) => key[0] in (screen?.keys ?? {})).slice(0, 4);
	find('#keys').replaceChildren(...[...own, ALL_KEYS.at(-1)].flatMap(([key, does]) => [make('kbd', key), does]));
}

function setting(text, key) {
	const box = make('input', {type: 'checkbox', checked: !isOff(key), onchange: () => {
		localStorage[key] = box.checked ? 'on' : 'off';
		location.reload();
	}});
	return make('label', box, text);
}

function showKeys() {
	openDialog('All keys', facts(ALL_KEYS.map(([key, does]) => [make('kbd', key), does])),
		make('p.choice', setting('Keys and typing work outside fields', 'letters'), !fixed && setting('Offer changes', 'changes')));
}

async function showGrants() {
	const me = await identity();
	const grants = make('div', facts(Object.entries(me.grants)));
	const way = isAnonymous(me) ? button('Log in', '', () => { dialog.close(); offerLogin(); }, '.act') : button('Log out', '', logOut, '.act');
	const dialog = openDialog(me.user, me.jwt && make('p', `Logged in with the JWT of ${me.jwt}.`), make('p.soft', 'You may, at and below each path:'), grants, make('p.choice', way));
	redraw(grants, facts(Object.entries((await identity(true)).grants)));
}

// ---- The frame ----

async function start() {
	find('#place').textContent = location.host;
	startWorker(await beginLogin(() => port?.postMessage('ended')));
	find('#copy-request').onclick = () => copy(find('#request').textContent, 'the command');
	find('#colours').value = localStorage.colours ?? 'auto';
	find('#colours').onchange = ({target}) => { localStorage.colours = target.value; };
	find('#me').textContent = (await identity()).user;
	find('#me').onclick = showGrants;
	listenToKeys(openSearch({'All keys': showKeys}, shell.locks));
	await receiveDrafts();
	await released();
	shown = entry = history.state ?? 0;
	address = location.href;
	history.replaceState(entry, '');
	// Not hashchange: it reports the second of two quick steps twice, and two entries can have the same URL.
	self.addEventListener('popstate', onAddress);
	go();
	// Load the other modules in advance, so that they work when the node is down.
	setTimeout(() => [...screens, 'delete', 'edit', 'undo'].forEach((each) => import(`./${each}.js`).catch(() => {})), OTHERS_MS);
}

start();
