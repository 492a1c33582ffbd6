// SPDX-License-Identifier: Apache-2.0
// Lists of changes, each with its Undo: for the home page, and as the History of a znode.
import {signs} from './around.js';
import {button, change, count, lately, linkTo, make, may, operates, parentOf, pathText, read, resource, timeOf, znode} from './base.js';
import {differences, drawDifference, linesOf} from './text.js';

const SHOWN = 20; // changes with which a znode's History begins
const LISTED = 200; // changes in other pages, per root
const TOLD_MAX = 40000; // characters in both values; longer ones are not compared in a list
const PIECE_MAX = 200; // characters of an old or new part in a list
const ENTRY = /(__(r?lock|READ|WRIT)__|\b(lock|latch|lease|member|slots-\d+)-)\d{10}$/; // as Curlew and ZooKeeper's libraries name them

// ---- Describing a change ----

// Splits `"limit": 200,` and `limit: 200` into name and value. Other lines have no name.
function partsOf(lines) {
	const [, quoted, plain, value] = lines.join(' ').match(/^\s*(?:"((?:[^"\\]|\\.)*)": |([\w.-]+)(?:: | ?= ?))?(.*)/s);
	return [quoted ?? plain, value];
}

function pieceOf(before, after, at) {
	const [[old, was], [name, is]] = [before, after].map(partsOf);
	const renamed = before.length && after.length && old !== name;
	return renamed ? {at, was: before.join(' ').trim(), is: after.join(' ').trim()} : {at, name: name ?? old, was, is};
}

function changesIn(before, after) {
	if (`${before}${after}`.length > TOLD_MAX) return [];
	if (before && !after) return [{at: 0, name: 'emptied', was: '', is: ''}];
	const [old, now] = [before, after].map((text) => linesOf(text ?? '').map((line) => line.replace(/,?\r?$/, '')));
	return differences(old, now).flatMap(({from, to, at, lines}) => to - from === lines.length
		? lines.map((line, i) => pieceOf([old[from + i]], [line], at + i)) : pieceOf(old.slice(from, to), lines, at)).filter(({was, is}) => was !== is);
}

const short = (text) => text.length > PIECE_MAX ? `${text.slice(0, PIECE_MAX)}…` : text;
const tell = ({name, was, is}, i) => [i > 0 && ', ', name && make('span.soft', `${name} `), was && make('s', short(was)), ` ${short(is)}`];
const tellFirst = (pieces) => [...pieces.slice(0, 3).map(tell), ...pieces.length > 3 ? [make('span.soft', ` and ${pieces.length - 3} more`)] : []];
const isText = (...values) => values.every((value) => value && value.encoding !== 'base64');

// Describes a summary's change in one line. Empty if its values are unknown.
/** @param {Partial<Change>} item */
const describe = ({before, after}) => isText(before, after) ? tellFirst(changesIn(before.data, after.data)) : [];

const valuesAround = ({path, zxid}) => Promise.all([zxid - 1, zxid].map((at) => read(`${znode(path)}?at=${at}`)));

// Describes any change in several lines. Needs the old values.
export async function whatChanged(event) {
	const [was, is] = await valuesAround(event);
	return isText(was, is) ? changesIn(was.data, is.data).map((piece) => make('p.mono', tell(piece, 0))) : [];
}

// ---- Undo ----

// undo.js is loaded later, because the first page does not need it.
export const undo = (item, shell, done) => shell.attempt(async () => await (await import('./undo.js')).undo(item) && done());
const restore = (path, zxid, shell, done) => shell.attempt(async () => await (await import('./undo.js')).restore(path, zxid) && done());

// Ephemeral znodes and the entries of locks and groups have no old values. A znode with a kept value only has such a name.
/** @param {Change} item */
const lasts = (item) => !item.ephemeral && (!ENTRY.test(item.path) || (item.before ?? item.after ?? item.data) !== undefined);
/** @param {Change} item */
const pathOf = (item) => item.batch?.path ?? item.path;

// Returns false if the user cannot undo the change.
/** @param {Change} item @param {any} shell @param {() => void} done */
export function undoButton(item, shell, done) {
	if (shell.readOnly() || !may('write', pathOf(item)) || !lasts(item)) return false;
	const control = button('Undo', '', () => undo(item, shell, done));
	// The label names exactly one change, because redraw() tells controls apart by it.
	control.ariaLabel = `Undo the change${item.batch ? 's' : ''} of ${pathOf(item)} at ${lately(item.time)}, zxid ${item.zxid}, ${item.event}, version ${item.version}`;
	return control;
}

// ---- Pages of changes ----

/**
 * @typedef {{path: string, zxid: number, event: string, [member: string]: any}} Change an item of the API
 * @typedef {object} Page
 * @property {Change[]} changes newest first
 * @property {number} [floor] the zxid at which a limit has cut the page
 * @property {Source} [next] reads the page of earlier changes
 * @property {number} [from] the time at which the history begins, if the page reaches it
 * @property {string[]} [denied]
 * @typedef {() => Promise<Page>} Source
 */

/** @param {string} path @param {object} query members without a value are left out */
export const summaryOf = (path, query) => `${resource('history', path)}?summary&${new URLSearchParams(Object.entries({...query, limit: LISTED}).filter(([, value]) => value))}`;

// Reads the summaries of `roots` as one page, with the changes that are `wanted`. Later pages have no `since`.
/** @param {string[]} roots @param {{contains?: string, since?: string, time?: number, at?: number}} query @param {(item: Change) => boolean} wanted @returns {Promise<Page>} */
export async function readSummary(roots, query, wanted = () => true) {
	const pages = await Promise.all(roots.map((root) => read(summaryOf(root, query))));
	const floor = Math.max(...pages.map((page) => page.next_at ?? 0));
	const from = Math.max(...pages.map((page) => page.complete ? 0 : page.from_time));
	const end = floor ? {at: floor} : query.since && !from && {time: pages[0].from_time - 1};
	return {
		changes: pages.flatMap((page) => page.changes).filter((item) => item.zxid > floor && wanted(item)).sort((one, other) => other.zxid - one.zxid),
		floor, from: floor ? 0 : from, denied: pages.flatMap((page) => page.denied ?? []), next: end ? () => readSummary(roots, {contains: query.contains, ...end}, wanted) : null,
	};
}

/** @param {{path: string, first: number, last: number}} batch @param {string} cursor @returns {Promise<Page>} */
async function readMembers(batch, cursor = '') {
	const {changes, next} = await read(`${resource('history', batch.path)}?at=${batch.last}&since=${batch.first - 1}&limit=${LISTED}${cursor && `&cursor=${cursor}`}`);
	return {changes, next: next && (() => readMembers(batch, next))};
}

// Returns the changes that an item only counts, and the words for them.
/** @param {Change} item @param {string} contains @returns {{words: string, source: Source}[]} */
function countedIn({path, zxid, batch, earlier, others}, contains) {
	const query = {contains, at: zxid - 1}, parent = parentOf(path);
	return [
		batch && {words: 'show each', source: () => readMembers(batch)},
		earlier && {words: `and ${count(earlier)} earlier`, source: () => readSummary([path], query, (item) => item.path === path)},
		others && {words: `and ${count(others)} of its siblings`, source: () => readSummary([parent], query, (item) => item.path !== parent && parentOf(item.path) === parent)},
	].filter(Boolean);
}

// ---- A list of changes ----

/**
 * @typedef {object} Setting what a list and the lists within it have in common
 * @property {any} shell
 * @property {() => void} draw is called when lines() has changed
 * @property {() => void} done is called after a write
 * @property {string} [contains] the filter
 * @property {string} [top] the znode whose History this is
 * @property {string} [at] the zxid as of which that znode is shown
 */

/** @param {Change} item */
const idOf = ({zxid, path, event, version, batch}) => [zxid, path, event, version, batch?.first].join(' ');
// Whether the same request may succeed later.
/** @param {{status?: number}} problem */
export const mayPass = ({status}) => status === 0 || status === 429 || status >= 500;
// The page of `path` as a change left it, or as it was before a deletion.
/** @param {string} path @param {Change} item */
const versionOf = (path, {zxid, event, batch}) => `${linkTo(path)}?at=${event === 'deleted' ? (batch?.first ?? zxid) - 1 : zxid}`;

/** @param {Change} item */
function tellChange(item) {
	const told = (event, number = '') => make(`span.${signs[event][1]}`, `${signs[event][0]} ${number}${event}`);
	if (item.batch) return Object.keys(signs).filter((event) => item.batch[event]).map((event, i) => [i > 0 && ', ', told(event, `${count(item.batch[event])} `)]);
	const pieces = item.pieces ? tellFirst(item.pieces) : describe(item);
	return pieces.length ? pieces : told(item.event);
}

/** @param {Change} item @param {HTMLElement[]} toggles @param {Setting} setting */
function drawLine(item, toggles, {shell, done, top, at}) {
	const path = pathOf(item), version = lasts(item) && versionOf(top ?? path, item);
	const name = path === top && !item.batch ? make('a', {href: version || linkTo(path)}, `Version ${item.version}`) : make('a', {href: linkTo(path)}, pathText(path));
	return make('p', {'aria-current': String(item.zxid) === at}, version ? make('a', {href: version}, timeOf(item.time)) : timeOf(item.time),
		make('span.mono.what', name, ' ', make('span', tellChange(item), toggles.map((toggle) => [' ', toggle]))), make('span.soft', item.user), undoButton(item, shell, done));
}

/** @param {string} text @param {string} label @param {boolean} open @param {() => void} act */
export const toggleOf = (text, label, open, act) => Object.assign(button(text, '', act), {ariaLabel: label, ariaExpanded: String(open)});

// The newest page is read again and again. When the user opens more, a copy of that page is held, with all that is
// opened from it, and the newest page adds only later changes. So the list consists of runs of changes, newest first.
export class ChangeList {
	/** @type {(Page & {problem?: any, reading?: boolean, continued?: boolean})[]} */
	runs = [{changes: [], reading: true}];
	/** @type {Map<string, ChangeList>} the lists that are open below lines */
	#inner = new Map();
	#turn = 0;

	/** @param {Setting} setting */
	constructor(setting) {
		this.setting = setting;
	}

	// Reads the newest page. If the node refuses, nothing stays listed.
	/** @param {Source} source */
	async load(source) {
		const own = ++this.#turn;
		const page = await source().catch((problem) => ({...mayPass(problem) ? this.runs[0] : {changes: []}, problem}));
		if (own !== this.#turn) return;
		this.source = source;
		this.runs[0] = {...page, reading: false};
		if (this.runs[0].problem && !mayPass(this.runs[0].problem)) this.runs.length = 1;
	}

	/** @param {Source} source */
	#loadAndDraw(source) {
		this.load(source).then(this.setting.draw);
	}

	#hold() {
		this.runs.splice(1, 0, {...this.runs[0], problem: null});
	}

	/** @param {number} index of the run to continue */
	async #readEarlier(index) {
		if (index === 0) this.#hold();
		const run = this.runs[index || 1];
		if (run.reading) return;
		Object.assign(run, {reading: true, problem: null});
		this.setting.draw();
		try {
			const page = await run.next(), listed = new Set(run.changes.map(idOf));
			Object.assign(run, page, {changes: [...run.changes, ...page.changes.filter((item) => !listed.has(idOf(item)))], continued: true});
		} catch (problem) {
			run.problem = problem;
		}
		run.reading = false;
		this.setting.draw();
	}

	/** @param {string} key @param {Source} source */
	#toggle(key, source) {
		if (!this.#inner.delete(key)) {
			this.#hold();
			this.#inner.set(key, new ChangeList(this.setting)).get(key).#loadAndDraw(source);
		}
		this.setting.draw();
	}

	// Returns the line of a change, and the lists that are open below it.
	/** @param {Change} item */
	linesOf(item) {
		const counted = countedIn(item, this.setting.contains).map(({words, source}) => ({words, source, key: `(${words}) ${item.path}, zxid ${item.zxid}`}));
		const toggles = counted.map(({words, source, key}) => toggleOf(`(${words})`, key, this.#inner.has(key), () => this.#toggle(key, source)));
		return [drawLine(item, toggles, this.setting), counted.map(({key}) => this.#inner.has(key) && make('div', this.#inner.get(key).lines('They are not kept any longer.')))];
	}

	// Returns all lines. `none` is the sentence for a list that is known to be empty.
	/** @param {string} none @param {(changes: Change[]) => any} arrange returns the lines of one run */
	lines(none, arrange = (changes) => changes.map((item) => this.linesOf(item))) {
		const note = (...parts) => parts.some(Boolean) && make('p.note', parts);
		const empty = this.runs.every((run) => !run.changes.length && !run.floor && !run.reading && !run.problem);
		return [note(empty && none), this.runs.map((run, i) => {
			const older = this.runs[i + 1], held = older?.changes[0]?.zxid ?? 0;
			const failure = run.problem && make('span.own', `The history could not be read. ${run.problem.message} `);
			const more = run.next && (!older || (held && run.floor > held)) && button('Earlier changes', '', () => this.#readEarlier(i));
			return [i === 0 && note(failure, failure && mayPass(run.problem) && button('Try again', '', () => this.#loadAndDraw(this.source))),
				arrange(run.changes.filter((item) => item.zxid > held)),
				note(i > 0 && failure, more || null, run.reading && ' Reading the history…', !older && !run.next && run.continued && 'No earlier changes are kept.')];
		})];
	}
}

// ---- The section of a znode ----

// Sets `pieces` on each change. `known` maps zxids to {before, after}; it is filled only once, because a summary is
// costly.
async function addPieces(own, {path, node, before, known}, now) {
	const follows = before && node?.stat.czxid === before.stat.czxid && own[0]?.version === before.stat.version + 1 && own[0].zxid === node.stat.mzxid;
	if (follows) known.set(own[0].zxid, {before, after: node});
	if (!known.size && own.some(({event, data}) => event === 'changed' && data === undefined) && !node?.stat.ephemeralOwner) {
		const {changes} = await read(`${resource('history', path)}?summary&limit=1000`).catch(() => ({changes: []}));
		known.set(0, {});
		for (const each of changes) if (each.path === path) known.set(each.zxid, each);
	}
	own.forEach((each, i) => {
		const values = each.data !== undefined ? {before: each, after: i ? own[i - 1].data !== undefined && own[i - 1] : now?.stat.mzxid === each.zxid && now} : known.get(each.zxid) ?? {};
		each.pieces = each.event === 'changed' && isText(values.before, values.after) ? changesIn(values.before.data, values.after.data) : [];
	});
	for (const zxid of known.keys()) if (zxid && zxid < own.at(-1)?.zxid) known.delete(zxid);
}

// Reads the newest changes from the plain list, which costs the node little. Earlier ones come from a summary, which has
// their values and gives an import one line.
/** @param {string} path @returns {Promise<Page & {kept: boolean}>} */
async function readNewest(path) {
	const target = resource('history', path), first = await read(`${target}?limit=${SHOWN}`);
	// A recorded history begins when it is switched on. Another one may go back further.
	const second = first.kept && !first.next && first.changes.length < SHOWN && await read(`${target}?at=${first.from}&limit=${SHOWN - first.changes.length}`);
	const changes = [...first.changes, ...second ? second.changes : []], {next, from} = second || first;
	const at = changes.at(-1)?.zxid; // inclusive, because the page may end within a transaction
	return {changes, kept: first.kept, floor: next && at, next: (next || from) && (() => readSummary([path], {at}))};
}

/** @type {WeakMap<object, ChangeList>} the list of each visit to a znode, by its `known` */
const lists = new WeakMap();

// Reads the history at and below `path`. `node` is the znode shown, current or as of zxid `at`, and `before` the one
// shown previously. Returns the `section`, and for the znode's last change `version`, `user`, `time` and `marks` (a Map
// of line -> old text). Calls `done` after a write, and `draw` when `section` has changed.
export async function lookBack({path, at, node, before, known = new Map()}, shell, done, draw) {
	const list = lists.get(known) ?? lists.set(known, new ChangeList({shell, done, draw, top: path, at})).get(known);
	const current = at ? read(znode(path)).catch(() => null) : node;
	let own = [], kept = true;

	async function source() {
		const page = await readNewest(path);
		({kept} = page);
		own = page.changes.filter((each) => each.path === path);
		await addPieces(own, {path, node, before, known}, await current);
		return page;
	}

	const [now] = await Promise.all([current, list.load(source)]);
	const mayWrite = !shell.readOnly() && may('write', path);
	const more = () => make('span', own[1] && lasts(own[1]) && make('a', {href: versionOf(path, own[1])}, 'Compare versions'),
		!kept && mayWrite && operates() && path !== '/' && button('Keep old values', '', () => shell.attempt(() => change('PUT', resource('history', path)).then(done))));

	return {
		...own[0], mayWrite, marks: new Map(at || own[0]?.zxid !== node?.stat.mzxid ? [] : own[0]?.pieces.map((piece) => [piece.at, short(piece.was)])),
		compare: at && (() => drawDifference(node.data ?? '', now?.data ?? '', ['then', 'now'])), restore: () => restore(path, at, shell, done),
		get section() { return make('section.history', make('h2', 'History', more()), make('div.changes', list.lines('No changes lately.'))); },
	};
}
