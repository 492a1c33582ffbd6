// SPDX-License-Identifier: Apache-2.0
// The home page: the cluster's health, locks with waiters, and a day's changes with undo.
import {healthOf, signs} from './around.js';
import {after, authorised, button, count, curl, encodePath, hint, identity, input, isWithin, lately, leftOut, levelAt, linkTo, linkToTime, make, parentOf, pathText, plural, read, redraw, resource, rootsOf, since, span, timeOf, utc, znode} from './base.js';
import {describe, undo} from './history.js';
import {askedText, holdersOf, locksOf, pastOf} from './holders.js';

const DAY_MS = 86400000;
const LISTED = 200; // changes per root
const BUSY = 10; // this many changes are grouped into one line
const LOCKS_SHOWN = 5;
const ZONE = Intl.DateTimeFormat().resolvedOptions().timeZone;

const summaryOf = (root, time) => `${resource('history', root)}?summary&since=24h${time ? `&time=${time}` : ''}&limit=${LISTED}`;
const localText = (time) => new Date(time - 60000 * new Date(time).getTimezoneOffset()).toISOString().slice(0, 19);

// Returns the end of the second that `text` names; 0: now; NaN: invalid.
function timeIn(text) {
	const time = /^\d+$/.test(text) ? Number(text) : Date.parse(text);
	return !text ? 0 : time > 0 && time < 1e14 ? time - time % 1000 + 999 : NaN;
}

const commonPath = (top, path) => isWithin(path, top) ? top : commonPath(parentOf(top), path);

// Groups changes as {path, what, changes, total}: those of a busy znode, of a parent's many children, or many creations
// or deletions in one transaction. Omits an empty parent that was created with its child.
function fold(changes) {
	const parents = new Set(changes.filter((change) => change.others).map(({path}) => parentOf(path)));
	const busy = new Set(changes.filter((change) => change.earlier >= BUSY).map(({path}) => path));
	const made = new Set(changes.filter(({event}) => event === 'created').map(({path, zxid}) => zxid + parentOf(path)));
	const groups = new Map();

	function groupOf({path, zxid, event}) {
		const batch = changes.filter((other) => other.zxid === zxid && other.event === event);
		if (event !== 'changed' && batch.length >= BUSY) return [batch.map((each) => each.path).reduce(commonPath), `in one transaction (${event}, zxid ${zxid})`];
		if (path !== '/' && parents.has(parentOf(path))) return [parentOf(path), 'of its children'];
		return [path, busy.has(path) && 'of this znode'];
	}

	changes.forEach((change, i) => {
		const [path, what] = groupOf(change);
		if (!what && made.has(change.zxid + path) && !change.after?.data) return;
		const key = what ? what + path : i;
		const group = groups.get(key) ?? groups.set(key, {key, path, what, changes: [], total: 0}).get(key);
		group.changes.push(change);
		group.total += 1 + (change.earlier ?? 0) + (change.others ?? 0);
	});
	return [...groups.values()];
}

export function openHome(shell) {
	const filter = input('Filter by path or user', {oninput: drawChanges});
	const moment = make('input', {type: 'datetime-local', step: 1, onchange: () => {
		const chosen = Date.parse(moment.value);
		if (chosen > 0 || !moment.value) location.hash = chosen ? linkToTime(chosen) : '#/';
	}});
	const [top, locks, heading, rows, rest] = ['div', 'section', 'h2', 'div.changes', 'div.rest'].map((what) => make(what));
	const article = make('article.home', top, locks, make('section', heading, make('p.tools', make('label.search', filter, hint('f')), make('label', 'Until ', moment)), rows, rest));
	const opened = new Set(); // groups
	let me = null;
	let state = null;
	let time = 0;
	let found = null; // the result of readChanges(), or its Error; null until then
	let timer = 0;
	let took = 0;
	let turn = 0;

	const mayWrite = (path) => me && !shell.readOnly() && ['write', 'admin'].includes(levelAt(me.grants, path));
	const create = () => { if (mayWrite('/')) location.hash = '#/?new'; };

	function lockLine(lock) {
		const {handover, usual} = pastOf(lock, drawNow);
		const length = handover ? `for ${since(handover)}${usual ? `, usually ${span(usual)}` : ''}` : `(${askedText(lock.held[0])})`;
		return make('li', make('a.mono.go-on', {href: `#locks${encodePath(lock.path)}`}, pathText(lock.path)), ' is held by ', make('b.own', holdersOf(lock.held).slice(0, 5).join(', ')),
			` ${length}. ${count(lock.waits)} ${lock.waits === 1 ? 'client waits' : 'clients wait'}.`);
	}

	function drawNow() {
		const cluster = state?.cluster;
		const waited = locksOf(state?.locks ?? []).filter((lock) => lock.waits);
		redraw(top, make('div.title', make('h1.word', cluster ? healthOf(cluster) : 'Curlew'), me && levelAt(me.grants, '/') !== 'none' && make('a.act', {href: '#/?znode'}, 'Open /'), mayWrite('/') && button('New znode', 'n', create)),
			(cluster?.warnings ?? []).map((text) => make('p.own', `Warning: ${text}.`)), make('p.soft', 'Choose a znode in the tree, or type to search all names and values.'));
		locks.hidden = !waited.length;
		redraw(locks, make('h2', 'Locks with waiting clients', waited.length > LOCKS_SHOWN && make('a', {href: '#locks'}, `All ${count(waited.length)}`)), make('ul', waited.slice(0, LOCKS_SHOWN).map(lockLine)));
	}

	const line = (change, path, what, control) => make('p', timeOf(change.time), make('span.mono.what', make('a', {href: linkTo(path)}, pathText(path)), ' ', what), make('span.soft', change.user), control);

	function changeLine(change) {
		const [sign, kind] = signs[change.event];
		const pieces = describe(change);
		const label = `Undo the change of ${change.path} at ${lately(change.time)}, version ${change.version}`;
		return line(change, change.path, make('span', pieces.length ? pieces : make(`span.${kind}`, `${sign} ${change.event}`), change.earlier && make('span.soft', ` (and ${count(change.earlier)} earlier)`)),
			mayWrite(change.path) && make('button', {'aria-label': label, onclick: () => undo(change, shell, load)}, 'Undo'));
	}

	function groupLines({key, path, what, changes, total}) {
		if (!what) return changeLine(changes[0]);
		const open = opened.has(key) || filter.value !== '';
		const toggle = () => {
			if (!opened.delete(key)) opened.add(key);
			drawChanges();
		};
		// The button keeps its label, because redraw() finds the focused control by it.
		return [line({time: changes[0].time}, path, make('span.soft', `${plural(total, 'change')} ${what}`),
			make('button', {'aria-expanded': open, 'aria-label': `Show or hide the newest changes ${what}: ${path}`, onclick: toggle}, open ? 'Hide' : 'Show')), open && make('div', changes.map(changeLine))];
	}

	function drawChanges() {
		redraw(heading, time ? make('span', `What changed in the day before ${lately(time)} `, make('small', `(${ZONE}; ${utc(time)})`)) : make('span', 'What changed in the last day ', make('small', `(times in ${ZONE})`)),
			time !== 0 && make('a.go-on', {href: '#/'}, 'Back to now'));
		if (!found?.changes) {
			redraw(rows);
			return redraw(rest, make('p.soft', found?.message ?? 'Reading the history…'));
		}
		const {changes, from, cut} = found;
		const wanted = filter.value.toLowerCase();
		const groups = fold(changes).map((group) => ({...group, changes: group.changes.filter(({path, user = ''}) => `${path} ${user}`.toLowerCase().includes(wanted))})).filter((group) => group.changes.length);
		const earlier = cut || (!from && (time || Date.now()) - DAY_MS);
		redraw(rows, groups.map(groupLines));
		redraw(rest, make('p.soft', !groups.length && (changes.length ? 'No listed change matches. ' : 'No changes. '), `Locks and ephemeral znodes are not listed.${leftOut(found.denied)} `,
			from && `Changes before ${lately(from)} may be missing: the history begins there${me.user && me.grants['/'] !== 'admin' ? ', or your grants were set then' : ''}. `, earlier && make('a.go-on', {href: linkToTime(earlier)}, 'Earlier changes')),
		!time && changes.length < 3 && mayWrite('/') && make('p', 'Try this in a terminal, and watch it appear here:', make('pre.plain', authorised(curl(znode('/hello'), '-X PUT -d world')))));
	}

	async function readChanges() {
		if (Number.isNaN(time)) throw new Error('The time in the address is not valid. Write it like 2026-03-01T14:30:00Z.');
		me = await identity();
		const roots = rootsOf(me);
		if (!roots.length) throw new Error(`${me.user} has no grant to read any path.`);
		shell.setRequest(curl(summaryOf(roots[0], time)), 'What changed?');
		drawNow();
		const began = Date.now();
		const pages = await Promise.all(roots.map((root) => read(summaryOf(root, time))));
		took = Date.now() - began;
		const latest = (timeOfPage) => Math.max(...pages.map((page) => timeOfPage(page) || 0)) || null;
		return {changes: pages.flatMap((page) => page.changes).sort((one, other) => other.zxid - one.zxid), denied: pages.flatMap((page) => page.denied ?? []),
			from: latest((page) => !page.complete && page.from_time), cut: latest((page) => page.left_out && page.changes.at(-1)?.time)};
	}

	async function load() {
		const own = ++turn;
		const result = await readChanges().catch((problem) => problem);
		if (own !== turn) return;
		found = result;
		drawChanges();
		if (result.status === 0 || result.status === 429 || result.status >= 500) loadSoon();
	}

	// A summary costs the node a scan of its history, so wait longer after a slow one.
	function loadSoon() {
		timer ||= after(Math.min(30000, Math.max(500, 30 * took)), () => {
			timer = 0;
			if (article.isConnected && !document.hidden) load();
		});
	}

	return {
		article, loadSoon, keys: {n: create, f: () => filter.focus()},
		onFeed: () => (time > 0 && time < Date.now() - 60000) || loadSoon(),
		onState: (news) => { state = news; drawNow(); },
		show(text) {
			time = timeIn(text);
			found = null;
			if (document.activeElement !== moment) moment.value = time ? localText(time) : '';
			drawNow();
			drawChanges();
			return load();
		},
	};
}
