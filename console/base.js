// SPDX-License-Identifier: Apache-2.0
// What all screens share: elements, requests, words.

// ---- Elements: text goes in as text, so that no value can become markup ----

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

export const button = (text, key, act, kind = '') => make(`button${kind}`, {onclick: act}, text, key && make('kbd', key));
export const input = (label, more) => make('input', {type: 'text', 'aria-label': label, placeholder: label, spellcheck: 'false', autocomplete: 'off', ...more});

export const facts = (pairs) => make('dl.facts', pairs.filter(Boolean).map(([name, text]) => [make('dt', name), make('dd', text)]));

// A head in a list of its own is that of numbers.
export const table = (kind, heads, body) => make(`table.list${kind}`, make('thead', make('tr', heads.map((head) => make(Array.isArray(head) ? 'th.num' : 'th', head)))), body);

// Draws anew what is in an element. Who was at a control there stays at it, also when others stand before it now: a key that he
// presses then must not do what another one does.
export function redraw(element, ...parts) {
	const drawn = element.cloneNode();
	drawn.append(...parts.flat(Infinity).filter(Boolean));
	if (element.isEqualNode(drawn)) return; // what is replaced between press and release gets no click
	const wordsOf = (control) => control.href ?? (control.closest('tr') ?? control.closest('button'))?.textContent;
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

// Told to who cannot see it, at most a sentence in five seconds.
let said = 0;
export function say(sentence) {
	if (Date.now() - said < 5000) return;
	said = Date.now();
	find('#said').textContent = sentence;
}

// Without a secure context there is no clipboard, but there is this.
export function copy(text) {
	const field = make('textarea.unseen');
	const before = document.activeElement;
	field.value = text;
	document.body.append(field);
	field.select();
	document.execCommand('copy');
	field.remove();
	before?.focus();
	say('Copied');
}

// ---- Paths ----

export const encodePath = (path) => path.split('/').map(encodeURIComponent).join('/');
export const parentOf = (path) => path.slice(0, path.lastIndexOf('/')) || '/';
export const nameOf = (path) => path.slice(path.lastIndexOf('/') + 1);
export const below = (parent, name) => (parent === '/' ? '/' : parent + '/') + name;
export const isWithin = (path, top) => top === '/' || path === top || path.startsWith(top + '/');
export const linkTo = (path) => '#' + encodePath(path);
export const resource = (kind, path) => `v1/${kind}${path === '/' ? '' : encodePath(path)}`;
export const znode = (path) => resource('znodes', path);

// ---- Requests ----

// Where the node is, also behind a proxy that serves it under a prefix.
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

let ahead = 0; // of this machine's clock, in milliseconds
const now = () => Date.now() - ahead;

async function readProblem(reply) {
	return new Problem(reply.status, await reply.json().catch(() => ({detail: `The answer was ${reply.status}.`})));
}

// A node that asks who comes is told once for all that wait, above what was typed; then everything goes on.
let asked = null;
const login = () => asked ??= new Promise((done) => {
	const token = input('Token', {type: 'password', placeholder: 'clw_…; on the machine of the node `curlewd token` prints one'});
	const note = make('span', 'A token, please.');
	find('#tide').after(make('form.login', {async onsubmit(event) {
		event.preventDefault();
		const reply = await fetch(urlOf('v1/login'), {method: 'POST', headers: {Authorization: `Bearer ${token.value.trim()}`}}).catch(() => null);
		if (!reply?.ok) return note.replaceChildren(reply ? (await readProblem(reply)).message : 'The node does not answer.');
		this.remove();
		asked = null;
		done();
		showUser();
	}}, make('b', 'Who comes?'), note, token, button('Go on')));
	// Keep the focus in an editor, or the user's text goes into the token field and Enter sends it. No
	// test; to check by hand, delete the cookie while you type.
	if (!document.activeElement?.matches('textarea:read-write')) token.focus();
});

// Answers {data, etag, zxid}, or throws a Problem; status 0 is no answer at all.
/** @param {string} method @param {string} target @param {{headers?: object, body?: string}} options */
export async function ask(method, target, {headers, body} = {}) {
	const reply = await fetch(urlOf(target), {method, headers, body}).catch(() => {
		throw new Problem(0, {});
	});
	const difference = Date.now() - Date.parse(reply.headers.get('Date'));
	ahead = Math.abs(difference) > 2000 ? difference : 0;
	if (reply.status === 401) return login().then(() => ask(method, target, {headers, body}));
	if (!reply.ok) throw await readProblem(reply);
	const data = reply.headers.get('Content-Type')?.includes('json') ? await reply.json() : await reply.text();
	return {data, etag: reply.headers.get('ETag'), zxid: Number(reply.headers.get('X-Zxid'))};
}

export const read = async (target) => (await ask('GET', target)).data;

export const showUser = () => read('v1/whoami').then(({user}) => { find('#me').textContent = user ?? ''; }, () => {});

const passes = new Set(['silent', 'starting', 'draining', 'no-leader', 'overloaded', 'behind', 'outcome-unknown']);
const PATIENCE_MS = 60000;

// A change is asked for again with the same key until its outcome is known, and happens once.
/** @param {string} method @param {string} target @param {{headers?: object, body?: string}} options @param {(problem: Problem) => void} waits */
export async function change(method, target, {headers, body} = {}, waits = () => {}) {
	const begun = Date.now();
	const keyed = {...headers, 'Idempotency-Key': crypto.getRandomValues(new Uint32Array(4)).join('-')};
	for (;;) {
		try {
			return await ask(method, target, {headers: keyed, body});
		} catch (problem) {
			if (!passes.has(problem.slug) || Date.now() - begun > PATIENCE_MS) throw problem;
			waits(problem);
		}
		await new Promise((done) => setTimeout(done, 500));
	}
}

// What all pages of a list have under a name, from a cursor on.
export async function readAll(target, name, cursor) {
	let all = [];
	do {
		const page = await read(target + (cursor ? `&cursor=${encodeURIComponent(cursor)}` : ''));
		all = all.concat(page[name]);
		cursor = page.next;
	} while (cursor);
	return all;
}

// What a session is called, if that is known already; else `later` is called when it may be.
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

// ---- Words ----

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
export const gigabytes = (bytes) => `${(bytes / 1e9).toFixed(bytes < 1e10 ? 1 : 0)} GB`;
