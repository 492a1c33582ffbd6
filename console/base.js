// SPDX-License-Identifier: Apache-2.0
// Helpers for all screens: elements, requests and formatting.

// ---- Elements: text is inserted as text, so no value can become markup -----

export const find = (selector) => document.querySelector(selector);

// make('a.own', {href: '#/'}, 'text', more...) is <a class="own" href="#/">text...</a>; onNAME is a listener.
export function make(what, ...parts) {
	const [tag, ...classes] = what.split('.');
	const element = document.createElement(tag);
	if (classes.length) element.className = classes.join(' ');
	for (const part of parts.flat(Infinity)) {
		if (part == null || part === false) continue;
		if (part instanceof Node || typeof part !== 'object') element.append(part);
		else Object.entries(part).forEach(([name, value]) => give(element, name, value));
	}
	return element;
}

function give(element, name, value) {
	if (name.startsWith('on')) element.addEventListener(name.slice(2), value);
	else if (name === 'style') Object.entries(value).forEach((each) => element.style.setProperty(...each));
	else if (name.startsWith('aria-') && typeof value === 'boolean') element.setAttribute(name, value);
	else if (value !== false && value != null) element.setAttribute(name, value === true ? '' : value);
}

// Hidden from screen readers, which would read it as part of the control's name.
export const hint = (key) => make('kbd', {'aria-hidden': true}, key);
const shortcut = (key) => key.replace('ctrl-', 'Control+').replace('esc', 'Escape') || null;
// The second click of a double click is ignored, because another button may be there by then.
export const button = (text, key = '', act, kind = '') => make(`button${kind}`, {onclick: (event) => { if (event.detail < 2) act?.(event); }, 'aria-keyshortcuts': shortcut(key)}, text, key && hint(key));
export const input = (label, more) => make('input', {type: 'text', 'aria-label': label, placeholder: label, spellcheck: 'false', autocomplete: 'off', ...more});

export const facts = (pairs) => make('dl.facts', pairs.filter(Boolean).map(([name, text]) => [make('dt', name), make('dd', text)]));

// A heading wrapped in an array marks a numeric column.
export const table = (kind, heads, body) => make(`table.list${kind}`, make('thead', make('tr', heads.map((head) => make(Array.isArray(head) ? 'th.num' : 'th', head)))), body);

// Gives each cell the head of its column, which a narrow screen shows beside the value.
export function withHeads(heads, row) {
	for (const cell of row.cells) cell.dataset.head = heads[cell.cellIndex];
	return row;
}

// Replaces an element's content. The focus stays on the same control even if it moves, so that a key press cannot hit
// another one.
export function redraw(element, ...parts) {
	const drawn = element.cloneNode();
	drawn.append(...parts.flat(Infinity).filter(Boolean));
	if (element.isEqualNode(drawn)) return; // keeps selected text and tooltips
	const wordsOf = (control) => control.href ?? control.getAttribute('aria-label') ?? (control.closest('tr') ?? control.closest('button'))?.textContent;
	const words = wordsOf(document.activeElement);
	const alike = () => [...element.querySelectorAll('a, button, [tabindex]')].filter((control) => wordsOf(control) === words);
	const at = alike().indexOf(document.activeElement);
	element.replaceChildren(...drawn.childNodes);
	if (at >= 0) alike()[at]?.focus();
}

export function drawing(height, label, d) {
	const [svg, path] = ['svg', 'path'].map((tag) => document.createElementNS('http://www.w3.org/2000/svg', tag));
	const set = (element, attributes) => Object.entries(attributes).forEach((each) => element.setAttribute(...each));
	set(svg, {viewBox: `0 0 1200 ${height}`, preserveAspectRatio: 'none', role: 'img', 'aria-label': label});
	set(path, {'vector-effect': 'non-scaling-stroke', d});
	svg.append(path);
	return svg;
}

export function openDialog(title, ...parts) {
	const dialog = make('dialog', {'aria-label': title, tabindex: -1}, make('h2', title, button('Close', 'esc', () => dialog.close())), parts);
	dialog.addEventListener('close', () => dialog.remove());
	document.body.append(dialog);
	dialog.showModal();
	return dialog;
}

// Announces to screen readers, at most once in five seconds.
let said = 0;
export function say(sentence) {
	if (Date.now() - said < 5000) return;
	said = Date.now();
	find('#said').textContent = sentence;
}

// Shows a short confirmation, below the focused button if there is one.
export function confirmBriefly(sentence) {
	const box = document.activeElement?.closest('button')?.getBoundingClientRect();
	const note = make('p.brief', {role: 'status'}, box && {style: {left: `${box.left + box.width / 2}px`, top: `${Math.min(box.bottom + 4, innerHeight - 64)}px`}}, sentence);
	find('.brief')?.remove();
	document.body.append(note);
	setTimeout(() => note.remove(), 2000);
}

// navigator.clipboard needs a secure context, and a text field would change line ends.
export function copy(text, what) {
	const put = (event) => {
		event.clipboardData.setData('text/plain', text);
		event.preventDefault();
	};
	document.addEventListener('copy', put);
	confirmBriefly(document.execCommand('copy') ? `Copied ${what}` : 'The browser refused to copy');
	document.removeEventListener('copy', put);
}

// Uses the tab's storage, which may be full or forbidden.
/** @template T @param {(all: Storage) => T} act @returns {T | undefined} */
export function stored(act) {
	try {
		return act(sessionStorage);
	} catch {}
}

// ---- Presses ----

// A line that is replaced or moved between press and release loses the click, or gives it to another line. So all that
// redraws the page by itself awaits released(): replies, the worker's messages and timers.
//
// This is how many ms they wait after each event. The click of a touch comes some time after its pointerup, and the
// page may never learn of a release.
const WAIT_AFTER = {pointerdown: 5000, pointerup: 500, pointercancel: 0, click: 0};
let press = null; // a promise, while a button or finger is down
let endPress = null;
let pressTimer = 0;

function onPointer({type}) {
	if (type === 'pointerdown') press ??= new Promise((done) => { endPress = done; });
	clearTimeout(pressTimer);
	pressTimer = setTimeout(() => {
		press = null;
		endPress?.();
	}, WAIT_AFTER[type]);
}
export const noticePresses = () => Object.keys(WAIT_AFTER).forEach((type) => self.addEventListener(type, onPointer, true));

// After the end of the login it never returns, so nothing draws old data again.
export async function released() {
	await press;
	if (stopped.signal.aborted) await new Promise(() => {});
}
// setTimeout and setInterval for code that draws.
export const after = (ms, act) => setTimeout(() => released().then(act), ms);
export const every = (ms, act) => setInterval(() => released().then(act), ms);

// ---- Paths ----

export const encodePath = (path) => path.split('/').map(encodeURIComponent).join('/');
export const parentOf = (path) => path.slice(0, path.lastIndexOf('/')) || '/';
export const nameOf = (path) => path.slice(path.lastIndexOf('/') + 1);
export const below = (parent, name) => (parent === '/' ? '/' : parent + '/') + name;
export const isWithin = (path, top) => top === '/' || path === top || path.startsWith(top + '/');
export const linkTo = (path) => '#' + encodePath(path);
export const linkToTime = (time) => `#/?time=${new Date(time).toISOString().slice(0, 19)}Z`;
// Each name is isolated, or a path with Arabic or Hebrew names would show its leaf first.
export const pathText = (path) => path.split('/').flatMap((name, i) => [i > 0 && '/', name && make('bdi', name)]).filter(Boolean);
// The same for a title, which cannot contain elements.
export const pathTitle = (path) => path.replace(/[^/]*[\u0590-\u08ff][^/]*/g, '\u2068$&\u2069');
export const resource = (kind, path) => `v1/${kind}${path === '/' ? '' : encodePath(path)}`;
export const znode = (path) => resource('znodes', path);

// ---- Requests ----

// The node's base URL, which may include a proxy's prefix.
const root = new URL('..', import.meta.url);
const urlOf = (target) => new URL(target, root).href;
const quote = (text) => `'${text.replace(/'/g, "'\\''")}'`;
export const curl = (target, ...options) => ['curl', ...options, quote(urlOf(target))].filter(Boolean).join(' ');

export class Problem extends Error {
	constructor(status, told) {
		super(told.detail ?? 'The node does not answer.');
		Object.assign(this, {status, zxid: told.zxid, slug: told.type?.replace(/.*\//, '') ?? 'silent', outcome: told.outcome ?? 'unknown'});
	}
}

let ahead = 0; // ms by which this machine's clock is ahead of the node's
export const now = () => Date.now() - ahead;

// With these statuses a proxy refuses a request itself. After any other foreign reply it may have passed it on.
const NOT_PASSED_ON = [301, 308, 400, 401, 403, 407, 408, 411, 413, 414, 415, 421, 431];
// With these a node refuses an attempt before it has looked up the key. A proxy may have made an earlier attempt.
const BEFORE_THE_KEY = [429, 503, 507];

// Returns a node's whole reply as {headers, data}, or throws a Problem. A foreign or cut reply counts as no reply, so
// that a proxy's 404 is no missing znode. docs/writing-a-client.md has the rules.
/** @param {string} method @param {string} target @param {{headers?: object, body?: string, signal?: AbortSignal}} options */
export async function send(method, target, options = {}) {
	const reply = await fetchHead(method, target, options);
	const {status, headers} = reply;
	const isJson = headers.get('Content-Type')?.includes('json') && status !== 204;
	if (!headers.has('X-Zxid') || (!reply.ok && !isJson)) {
		const detail = `The reply with ${status ? `status ${status}` : 'a redirect'} is not from Curlew. Check the proxy.`;
		throw NOT_PASSED_ON.includes(status) ? new Problem(status, {detail, outcome: 'not_applied'}) : new Problem(0, {detail});
	}
	const route = headers.get('Curlew-Route'), asked = /^\/?(v1\/[^/?]*)/.exec(target)?.[1];
	if (asked && ![null, method, `${method} /${asked}`].includes(route))
		throw new Problem(0, {detail: `The reply is for another request, ${route}. Check the proxy.`});
	const difference = Date.now() - Date.parse(headers.get('Date'));
	ahead = Math.abs(difference) > 2000 ? difference : 0;
	const data = await (isJson ? reply.json() : reply.text()).catch(silence);
	if (reply.ok) return {headers, data};
	const inDoubt = BEFORE_THE_KEY.includes(status) && (headers.has('Server') || headers.has('Via'));
	throw new Problem(status, inDoubt ? {...data, outcome: 'unknown'} : data);
}

// A healthy node begins its reply within WAIT_S. An upload gets more time.
const WAIT_S = 5;
const REPLY_MS = 8000;
const SLOW_BYTES_A_MS = 20;

/** @returns {never} */
function silence() {
	throw new Problem(0, {});
}

// Returns any reply as soon as it begins, or throws a Problem.
/** @param {string} method @param {string} target @param {{headers?: object, body?: string, signal?: AbortSignal}} options */
export function fetchHead(method, target, {headers, body, signal}) {
	const late = new AbortController();
	const timer = setTimeout(() => late.abort(), REPLY_MS + (body?.length ?? 0) / SLOW_BYTES_A_MS);
	// @ts-ignore: TypeScript 4.8 does not know AbortSignal.any.
	const either = AbortSignal.any([late.signal, signal ?? late.signal]);
	return fetch(urlOf(target), {method, headers: {...headers, Prefer: `wait=${WAIT_S}, route`}, body, signal: either, redirect: 'manual'})
		.catch(silence).finally(() => clearTimeout(timer));
}

// Sends a request as the page's user. Returns {data, etag, zxid}, or throws a Problem. Status 0 means no reply. After
// the end of the login it sends nothing, and never returns.
/** @param {string} method @param {string} target @param {{headers?: object, body?: string}} options */
export async function ask(method, target, {headers, body} = {}) {
	guard?.check();
	const reply = await send(method, target, {headers: {...headers, ...asUser}, body, signal: stopped.signal}).catch(explainRefusal).finally(released);
	return {data: reply.data, etag: reply.headers.get('ETag'), zxid: Number(reply.headers.get('X-Zxid'))};
}

// The node's own text is about headers.
/** @param {Problem & {status: number, slug: string}} problem @returns {Promise<never>} */
async function explainRefusal(problem) {
	if (problem.status === 401) await guard?.refused(asUser);
	if (problem.slug === 'unauthenticated') problem.message = 'You must log in for this.';
	throw problem;
}

export const read = async (target) => (await ask('GET', target)).data;

// ---- The user ----

// A local read, because it needs no leader.
export const WHOAMI = 'v1/whoami?consistency=local';

let user = null; // the last reply of whoami
let asUser = {}; // the header that names the user
let guard = null;
const stopped = new AbortController();

/**
 * Makes `me` the user of all requests, and returns its name.
 * @param {Record<string, any>} me
 * @param {{check: () => void, refused: (headers: object) => Promise<any>}} calls come before each request, and after a 401
 */
export function bindPage(me, calls) {
	[user, guard] = [me, calls];
	asUser = {'Curlew-User': me.user ?? 'anonymous'};
	return asUser['Curlew-User'];
}

// Ends all requests and timers for good.
export const stopPage = () => stopped.abort();

// Returns {user, grants, access, jwt}. With `again` it reads the grants again, if the node answers.
export async function identity(again = false) {
	if (again) user = await read(WHOAMI).catch(() => user);
	return user;
}

// On an open node, a client without a token has no user.
/** @param {Record<string, any>} me */
export const isAnonymous = (me) => (me?.user ?? 'anonymous') === 'anonymous';
// Returns whether the user may manage the cluster, and see all sessions.
export const operates = () => user?.user === null || may('admin', '/');

// Completes a curl line with the variables that `curlew` uses too. The authority takes two words, because zsh does not
// split one.
const WITH_TOKEN = ` -H "Authorization: Bearer $(grep -m1 '^[^#]' "$CURLEW_TOKEN_FILE")"`; // never all of a cluster key
const WITH_AUTHORITY = ' ${CURLEW_AUTHORITY:+--cacert} ${CURLEW_AUTHORITY:+"$CURLEW_AUTHORITY"}';
export const authorised = (line) => line && line + (isAnonymous(user) ? '' : WITH_TOKEN) + (root.protocol === 'https:' ? WITH_AUTHORITY : '');

// The longest grant that covers a path decides.
export const levelAt = (grants, path) => grants[Object.keys(grants).filter((top) => isWithin(path, top)).sort().at(-1)] ?? 'none';

const LEVELS = ['none', 'read', 'write', 'admin'];
// Returns whether the user's grants give `level` at a path. An access list can still refuse.
export const may = (level, path) => LEVELS.indexOf(levelAt(user?.grants ?? {}, path)) >= LEVELS.indexOf(level);

// Returns the paths that a user may read, but cannot reach from their parents.
export const rootsOf = ({grants}) => Object.keys(grants).filter((path) => grants[path] !== 'none' && (path === '/' || levelAt(grants, parentOf(path)) === 'none')).sort();

// ---- Changes and lists ----

const passes = new Set(['silent', 'starting', 'draining', 'no-leader', 'overloaded', 'behind', 'outcome-unknown']);
const PATIENCE_MS = 60000;

// Retries a write for up to PATIENCE_MS, or until `signal` is aborted. The key stays the same, so it is applied only once.
/** @param {string} method @param {string} target @param {{headers?: object, body?: string, signal?: AbortSignal}} options @param {(problem: Problem) => void} waits */
export async function change(method, target, {headers, body, signal} = {}, waits = () => {}) {
	const begun = Date.now();
	const keyed = {...headers, 'Idempotency-Key': crypto.getRandomValues(new Uint32Array(4)).join('-')};
	const aborted = new Promise((done) => signal?.addEventListener('abort', done));
	const stop = (outcome) => Promise.reject(new Problem(0, {type: 'stopped', detail: 'You have stopped waiting, so it is not sent again.', outcome}));
	for (let unsure = false; ;) {
		try {
			return await (signal?.aborted ? stop('not_applied') : Promise.race([ask(method, target, {headers: keyed, body}), aborted.then(() => stop('unknown'))]));
		} catch (problem) {
			// Only a stored outcome says what became of an earlier attempt.
			if (unsure && ![404, 409, 412].includes(problem.status)) problem.outcome = 'unknown';
			unsure = problem.outcome === 'unknown';
			const again = passes.has(problem.slug) || (unsure && problem.status === 429);
			if (!again || Date.now() - begun > PATIENCE_MS) throw problem;
			waits(problem);
		}
		await Promise.race([new Promise((done) => setTimeout(done, 500)), aborted]);
	}
}

// Concatenates the array `name` of all pages, starting at `cursor`.
export async function readAll(target, name, cursor) {
	let all = [];
	const denied = [];
	do {
		const page = await read(target + (cursor ? `&cursor=${encodeURIComponent(cursor)}` : ''));
		all = all.concat(page[name]);
		denied.push(...page.denied ?? []);
		cursor = page.next;
	} while (cursor);
	return Object.assign(all, {denied});
}

// Returns a sentence for the member `denied` of one or more replies, or ''.
export function leftOut(denied = []) {
	const [first, ...others] = new Set(denied);
	return first ? ` You may not read ${first}${others.length ? ` and ${count(others.length)} more` : ''}, so nothing there is listed.` : '';
}

// Returns a session's name if it is cached. Otherwise fetches the names and calls `later`.
const owners = new Map();
let asking = null;
export function ownerOf(id, later) {
	if (!owners.has(id)) {
		owners.set(id, null);
		asking ??= read('v1/sessions?limit=1000').then(({sessions}) => sessions.forEach((session) => owners.set(session.id, session.name)), () => {})
			.then(() => { asking = null; });
		asking.then(later);
	}
	return owners.get(id);
}

// ---- Formatting ----

export const count = new Intl.NumberFormat('en').format;
export const plural = (number, word) => `${count(number)} ${word}${number === 1 ? '' : 's'}`;

export function span(ms) {
	const seconds = Math.max(0, Math.round(ms / 1000));
	if (seconds < 60) return `${seconds} s`;
	if (seconds < 3600) return `${Math.round(seconds / 60)} min`;
	if (seconds < 86400) return `${Math.round(seconds / 3600)} h`;
	return plural(Math.round(seconds / 86400), 'day');
}

export const since = (time) => span(now() - time);
export const clock = new Intl.DateTimeFormat('en-GB', {timeStyle: 'medium'}).format;
export const lately = (time) => now() - time < 43200000 ? clock(time) : new Date(time).toLocaleString('en-GB', {dateStyle: 'medium', timeStyle: 'short'});
// Logs are in UTC, so a time's tooltip shows UTC.
export const utc = (time) => `${new Date(time).toISOString().slice(0, 19).replace('T', ' ')} UTC`;
export const timeOf = (time, text = lately(time)) => make('time', {title: utc(time)}, text);
export const gigabytes = (bytes) => `${(bytes / 1e9).toFixed(bytes < 1e10 ? 1 : 0)} GB`;
