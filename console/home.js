// SPDX-License-Identifier: Apache-2.0
// The home page: the cluster's health, locks with waiters, and a day's changes with undo.
import {healthOf} from './around.js';
import {after, authorised, button, count, curl, encodePath, hint, identity, input, lately, leftOut, levelAt, linkTo, linkToTime, make, may, parentOf, pathText, plural, redraw, rootsOf, since, span, timeOf, utc, znode} from './base.js';
import {ChangeList, mayPass, readSummary, summaryOf, toggleOf} from './history.js';
import {askedText, holderLinks, locksOf, pastOf} from './holders.js';

const BUSY = 10; // a znode with this many unlisted changes gets one line
const TYPING_MS = 300; // the filter waits this long for the next key
const LOCKS_SHOWN = 5;
const ZONE = Intl.DateTimeFormat().resolvedOptions().timeZone;

const localText = (time) => new Date(time - 60000 * new Date(time).getTimezoneOffset()).toISOString().slice(0, 19);

// Returns the end of the second that `text` names; 0: now; NaN: invalid.
function timeIn(text) {
	const time = /^\d+$/.test(text) ? Number(text) : Date.parse(text);
	return !text ? 0 : time > 0 && time < 1e14 ? time - time % 1000 + 999 : NaN;
}

// Groups the changes of a busy znode, and those of a parent's many children, as {path, what, changes}. Every other
// change is a group without `what`.
/** @param {import('./history.js').Change[]} changes */
function fold(changes) {
	const parents = new Set(changes.filter((change) => change.others).map(({path}) => parentOf(path)));
	const busy = new Set(changes.filter((change) => change.earlier >= BUSY).map(({path}) => path));
	const groups = new Map();
	changes.forEach((change, i) => {
		const [path, what] = change.batch ? [] : change.path !== '/' && parents.has(parentOf(change.path)) ? [parentOf(change.path), 'of its children'] : [change.path, busy.has(change.path) && 'of this znode'];
		const key = what ? what + path : i;
		(groups.get(key) ?? groups.set(key, {key, path, what, changes: []}).get(key)).changes.push(change);
	});
	return [...groups.values()];
}

export function openHome(shell) {
	const filter = input('Filter by path or user', {oninput: () => {
		clearTimeout(typing);
		typing = after(TYPING_MS, begin);
	}});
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
	let list = null; // for `time` and the filter
	let typing = 0;
	let timer = 0;
	let took = 0;

	const mayWrite = (path) => !shell.readOnly() && may('write', path);
	const create = () => { if (mayWrite('/')) location.hash = '#/?new'; };

	function lockLine(lock) {
		const {handover, usual} = pastOf(lock, drawNow);
		const length = handover ? `for ${since(handover)}${usual ? `, usually ${span(usual)}` : ''}` : `(${askedText(lock.held[0])})`;
		return make('li', make('a.mono.go-on', {href: `#locks${encodePath(lock.path)}`}, pathText(lock.path)), ' is held by ', make('b.own', holderLinks(lock.held, 5)),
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

	function groupLines({key, path, what, changes}) {
		if (!what) return list.linesOf(changes[0]);
		const open = opened.has(key);
		const total = changes.reduce((sum, change) => sum + 1 + (change.earlier ?? 0) + (change.others ?? 0), 0);
		const toggle = () => {
			if (!opened.delete(key)) opened.add(key);
			drawChanges();
		};
		// The button keeps its label, because redraw() finds the focused control by it.
		return [make('p', timeOf(changes[0].time), make('span.mono.what', make('a', {href: linkTo(path)}, pathText(path)), ' ', make('span.soft', `${plural(total, 'change')} ${what}`)), make('span'),
			toggleOf(open ? 'Hide' : 'Show', `Show or hide the newest changes ${what}: ${path}`, open, toggle)), open && make('div', changes.map((change) => list.linesOf(change)))];
	}

	function drawChanges() {
		redraw(heading, time ? make('span', `What changed in the day before ${lately(time)} `, make('small', `(${ZONE}; ${utc(time)})`)) : make('span', 'What changed in the last day ', make('small', `(times in ${ZONE})`)),
			time !== 0 && make('a.go-on', {href: '#/'}, 'Back to now'));
		const {changes, denied} = list.runs[0], {from} = list.runs.at(-1);
		redraw(rows, list.setting.contains ? list.lines('No change of this day matches.') : list.lines('No changes.', (run) => fold(run).map(groupLines)));
		if (!denied) return redraw(rest); // no reply yet
		redraw(rest, make('p.soft', `Locks and ephemeral znodes are not listed.${leftOut(denied)} `,
			from > 0 && `Changes before ${lately(from)} may be missing: the history begins there${me.user && me.grants['/'] !== 'admin' ? ', or your grants were set then' : ''}.`),
		!time && !list.setting.contains && changes.length < 3 && mayWrite('/') && make('p', 'Try this in a terminal, and watch it appear here:', make('pre.plain', authorised(curl(znode('/hello'), '-X PUT -d world')))));
	}

	async function readChanges() {
		const query = {since: '24h', time, contains: list.setting.contains};
		if (Number.isNaN(time)) throw new Error('The time in the address is not valid. Write it like 2026-03-01T14:30:00Z.');
		me = await identity();
		const roots = rootsOf(me);
		if (!roots.length) throw new Error(`${me.user} has no grant to read any path.`);
		shell.setRequest(curl(summaryOf(roots[0], query)), 'What changed?');
		drawNow();
		const began = Date.now();
		const page = await readSummary(roots, query);
		took = Date.now() - began;
		return page;
	}

	async function load() {
		await list.load(readChanges);
		drawChanges();
		if (mayPass(list.runs[0].problem ?? {})) loadSoon();
	}

	// Each time and filter has its own list, so that a late reply for another one changes nothing.
	function begin() {
		clearTimeout(typing);
		if (!article.isConnected) return;
		list = new ChangeList({shell, draw: drawChanges, done: load, contains: filter.value.trim()});
		drawChanges();
		return load();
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
			if (document.activeElement !== moment) moment.value = time ? localText(time) : '';
			drawNow();
			return begin();
		},
	};
}
