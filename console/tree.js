// SPDX-License-Identifier: Apache-2.0
// The main screen: the tree, the open znode or home page, and the right column. Only visible rows are in the DOM.
import {ask, below, count, hint, identity, input, isWithin, linkTo, make, ownerOf, parentOf, pathText, read, readAll, rootsOf, znode} from './base.js';
import {openAround} from './around.js';
import {holderOf, locksOf} from './holders.js';
import {openHome} from './home.js';
import {openNode} from './node.js';

const ROW = 24; // pixels, as in style.css
const TAIL = 12; // the last characters of a long name stay visible
const DOTS = 200; // the most changes that are marked
const DECORATED = 1000; // children whose stat is read too
const AGAIN_MS = 2000; // retry delay
const RECOUNT_MS = 1000; // between two reads of a folded folder's stat
const GATHER_MS = 50; // between a change and the read that it causes
const REST_MS = 500; // the longest rest of a small folder between two reads
const NAMES_PER_MS = 10; // a large folder may rest 1 ms longer for this many names
const folders = new Map(); // path -> {names, stats: Map of name -> stat, zxid, restsUntil}
const unfolded = new Set(JSON.parse(sessionStorage.unfolded ?? '[]'));
let changed = []; // paths with unseen changes
let roots = []; // the paths at which the user's grants begin
let rows = []; // {path, name, level, place, of, stat}
let cursor = '/';
let chosen = '/';
let filter = null; // {folder, text}
let locks = new Map(); // path -> lock
let list = null;
let room = null;

// ---- Loading ----------

// A folder may change constantly, so it rests after it was read again: ten times as long as the read took. Its size
// limits the rest, because a busy machine makes the read of a small folder slow too.
async function readFolder(path) {
	const began = performance.now();
	const again = folders.has(path);
	const target = `${znode(path)}?view=children`;
	const {data, zxid} = await ask('GET', `${target}&detail=stat&limit=${DECORATED}`);
	const folder = {names: data.children, stats: new Map(data.nodes.map((node, i) => [data.children[i], node.stat])), zxid, restsUntil: 0};
	if (!folders.has(path)) folders.set(path, folder); // show a long folder's first rows early
	layOut();
	if (data.next) folder.names = folder.names.concat(await readAll(`${target}&limit=10000`, 'children', data.next));
	const ended = performance.now();
	if (again) folder.restsUntil = ended + Math.min(10 * (ended - began), REST_MS + folder.names.length / NAMES_PER_MS);
	folders.set(path, folder);
	layOut();
}

// A long folder takes a while, so concurrent loads share one read.
const loading = new Map(); // path -> its promise
function load(path) {
	if (!loading.has(path)) loading.set(path, readFolder(path).finally(() => loading.delete(path)));
	return loading.get(path);
}

async function reload(path) {
	try {
		await load(path);
	} catch (problem) {
		const refused = problem.status >= 400 && problem.status < 500 && problem.status !== 429;
		if (!refused) return reloadIn(AGAIN_MS, path);
		folders.delete(path);
		unfolded.delete(path);
		layOut();
		watch();
	}
}

const soon = new Map();
function reloadIn(ms, path) {
	if (soon.has(path)) return;
	soon.set(path, setTimeout(async () => {
		await loading.get(path)?.catch(() => {}); // a running read may have missed the change
		await new Promise((done) => setTimeout(done, (folders.get(path)?.restsUntil ?? 0) - performance.now()));
		soon.delete(path);
		const known = folders.has(path);
		await reload(path);
		if (!known) watch();
	}, ms));
}

const reloadSoon = (path) => folders.has(path) && reloadIn(GATHER_MS, path);

// A folded folder is not watched, but the feed reports its children. Only its stat is read then, and only one stat in
// RECOUNT_MS, so that the load does not grow with the tree.
const miscounted = new Set(); // paths, in the order in which they are read
const statOf = (path) => folders.get(parentOf(path))?.stats.get(path.replace(/.*\//, ''));
let recounting = false;
let lastSkip; // when the feed last skipped changes

async function recount() {
	if (recounting) return;
	recounting = true;
	for (const path of miscounted) {
		await new Promise((done) => setTimeout(done, RECOUNT_MS));
		if (!list || document.hidden) break;
		miscounted.delete(path);
		const reply = await read(`${znode(path)}?view=stat`).catch(() => null);
		if (reply?.stat.pzxid > statOf(path)?.pzxid) Object.assign(statOf(path), reply.stat);
		draw();
	}
	recounting = false;
}

function noteChildren(events) {
	for (const {event, path, zxid} of events) {
		const parent = path && event !== 'changed' && parentOf(path);
		if (parent && !unfolded.has(parent) && zxid > statOf(parent)?.pzxid) miscounted.add(parent);
	}
	const skip = events.find(({event}) => event === 'skipped')?.until;
	if (skip && skip !== lastSkip && list) { // any folder may have changed
		for (const {path} of rows.slice(...inView())) if (!unfolded.has(path) && statOf(path)) miscounted.add(path);
	}
	lastSkip = skip;
	recount();
}

// ---- Rows ----

function addRows(parent, level) {
	const folder = folders.get(parent);
	if (!folder) return;
	const names = filter?.folder === parent ? folder.names.filter((name) => name.toLowerCase().includes(filter.text)) : folder.names;
	names.forEach((name, i) => {
		const path = below(parent, name);
		rows.push({path, name, level, place: i + 1, of: names.length, stat: folder.stats.get(name)});
		if (unfolded.has(path)) addRows(path, level + 1);
	});
}

function layOut() {
	rows = [];
	roots.forEach((path, i) => {
		if (path !== '/') rows.push({path, name: path, level: 1, place: i + 1, of: roots.length});
		if (unfolded.has(path) || path === '/') addRows(path, path === '/' ? 1 : 2);
	});
	try {
		sessionStorage.unfolded = JSON.stringify([...unfolded].slice(0, 200));
	} catch {} // drafts can fill the storage
	if (!list) return;
	room.style.setProperty('height', `${rows.length * ROW}px`);
	draw();
}

function beside({path, stat}) {
	if (path === '/zookeeper') return make('i', 'read-only');
	const lock = locks.get(path);
	if (lock) return make('i.own', `${holderOf(lock.held[0]).name}${lock.waits ? `, ${lock.waits} wait` : ''}`);
	if (stat?.ephemeralOwner) return make('i.own', ownerOf(stat.ephemeralOwner, draw) ?? 'ephemeral');
	return stat?.numChildren > 0 && make('i', count(stat.numChildren));
}

// A row without a stat may have children.
const mayUnfold = ({stat}) => !stat || stat.numChildren > 0;

// A long name loses its middle first, because names in one folder often differ at their ends.
function drawName({name}) {
	const split = name.length > 2 * TAIL && /^[ -~]*$/.test(name);
	return split ? [make('span', name.slice(0, -TAIL)), name.slice(-TAIL)] : make('span', pathText(name));
}

function drawRow(row, index) {
	const marked = changed.some((path) => path === row.path || (!unfolded.has(row.path) && isWithin(path, row.path)));
	const remark = beside(row);
	return make('li', {
		id: `row-${index}`, role: 'treeitem', 'aria-level': row.level, 'aria-setsize': row.of, 'aria-posinset': row.place,
		'aria-selected': row.path === chosen, 'aria-expanded': mayUnfold(row) ? String(unfolded.has(row.path)) : null,
		class: `row${marked ? ' new' : ''}${row.path === cursor ? ' cursor' : ''}`, style: {top: `${index * ROW}px`, '--deep': row.level - 1},
		title: row.name, 'aria-label': [row.name, remark?.textContent].filter(Boolean).join(' '),
	}, drawName(row), remark && [' ', remark]);
}

// Returns the start and the end of the rows that are drawn.
function inView() {
	const first = Math.max(0, Math.floor(list.scrollTop / ROW) - 5);
	return [first, first + Math.ceil(list.clientHeight / ROW) + 10];
}

// Unchanged rows are kept, with their tooltips, because a busy tree is redrawn ten times a second.
function draw() {
	if (!list) return;
	const [first, last] = inView();
	const before = [...list.children].slice(1); // skip the spacer
	const drawn = rows.slice(first, last).map((row, i) => drawRow(row, first + i));
	drawn.forEach((row, i) => {
		if (!before[i]) list.append(row);
		else if (!before[i].isEqualNode(row)) before[i].replaceWith(row);
	});
	before.slice(drawn.length).forEach((row) => row.remove());
	const active = `row-${at()}`;
	if (list.children.namedItem(active)) list.setAttribute('aria-activedescendant', active);
	else list.removeAttribute('aria-activedescendant'); // there is no cursor, or it is scrolled out of the DOM
}

const indexOf = (path) => rows.findIndex((row) => row.path === path);
const at = () => indexOf(cursor);

function moveTo(index) {
	const row = Math.min(rows.length - 1, Math.max(0, index));
	cursor = rows[row]?.path ?? cursor;
	list.scrollTop = Math.min(row * ROW, Math.max(list.scrollTop, (row + 1) * ROW - list.clientHeight));
	draw();
}

// ---- Mouse and keys ----

async function unfold(path) {
	unfolded.add(path);
	if (!folders.has(path)) await reload(path);
	layOut();
	watch();
}

function fold(path) {
	unfolded.delete(path);
	layOut();
}

function goIn() {
	const row = rows[at()];
	if (!row || !mayUnfold(row)) return;
	if (unfolded.has(row.path)) moveTo(at() + 1);
	else unfold(row.path);
}

function goOut() {
	if (unfolded.has(cursor)) fold(cursor);
	else if (indexOf(parentOf(cursor)) >= 0) moveTo(indexOf(parentOf(cursor)));
}

const moves = {
	j: () => moveTo(at() + 1), ArrowDown: () => moveTo(at() + 1), k: () => moveTo(at() - 1), ArrowUp: () => moveTo(at() - 1),
	l: goIn, ArrowRight: goIn, h: goOut, ArrowLeft: goOut, Home: () => moveTo(0), End: () => moveTo(rows.length - 1),
	Enter: () => { location.hash = linkTo(cursor); },
};

function onClick(event) {
	const item = event.target.closest('[role=treeitem]');
	if (!item) return;
	const row = rows[Number(item.id.slice(4))];
	const fromLeft = event.clientX - item.getBoundingClientRect().left;
	const onArrow = fromLeft < 16 * row.level + 14;
	cursor = row.path;
	if (onArrow && unfolded.has(row.path)) return fold(row.path);
	if (mayUnfold(row) && !unfolded.has(row.path)) unfold(row.path);
	if (!onArrow) location.hash = linkTo(row.path);
}

// ---- The screen ----

let watch = () => {};

// Unfolds a path's ancestors. A narrow window shows few rows, so there the path is unfolded and scrolled to the top.
async function reveal(path) {
	const root = roots.filter((each) => isWithin(path, each)).at(-1);
	const narrow = matchMedia('(max-width: 720px)').matches;
	const above = [];
	for (let parent = path; root && parent !== root;) above.unshift(parent = parentOf(parent));
	for (const parent of narrow && root ? [...above, path] : above) {
		unfolded.add(parent);
		if (!folders.has(parent)) await reload(parent);
	}
	layOut();
	if (list && narrow) list.scrollTop = ROW * indexOf(path);
	if (list) moveTo(indexOf(path));
}

// The handle that resizes the tree.
function makeEdge() {
	const set = (width) => {
		localStorage.width = edge.ariaValueNow = Math.round(Math.max(200, Math.min(innerWidth / 2, width)));
		document.body.style.setProperty('--tree', `${localStorage.width}px`);
	};
	const edge = make('div.edge', {role: 'separator', tabindex: 0, 'aria-label': 'Width of the tree', 'aria-orientation': 'vertical', 'aria-valuenow': 300, 'aria-valuemax': 2000,
		onpointerdown: ({pointerId}) => edge.setPointerCapture(pointerId), onpointermove: ({pointerId, clientX}) => edge.hasPointerCapture(pointerId) && set(clientX),
		onkeydown: ({key}) => /Left|Right/.test(key) && set(list.offsetWidth + (key === 'ArrowLeft' ? -40 : 40))});
	if (localStorage.width) set(Number(localStorage.width));
	return edge;
}

function makeTree() {
	const narrow = () => {
		filter = field.value ? {folder: filter?.folder ?? (unfolded.has(cursor) ? cursor : parentOf(cursor)), text: field.value.toLowerCase()} : null;
		layOut();
		if (filter) moveTo(rows.findIndex((row) => parentOf(row.path) === filter.folder));
	};
	const field = input('Filter this level', {oninput: narrow, onkeydown: ({key}) => {
		if (key !== 'Enter' && key !== 'Escape') return;
		if (key === 'Enter') location.hash = linkTo(cursor);
		field.value = '';
		narrow();
		list.focus();
	}});
	room = make('li', {role: 'none'});
	list = make('ul', {role: 'tree', 'aria-label': 'Znodes', tabindex: 0, onclick: onClick, onscroll: draw,
		onkeydown: (event) => {
			if (!moves[event.key] || event.key.length === 1 || event.ctrlKey || event.altKey || event.metaKey) return;
			event.preventDefault();
			event.stopPropagation();
			moves[event.key]();
		}}, room);
	return make('div.tree', make('label.filter', field, hint('f')), list, makeEdge());
}

// Reads the user's grants and the unfolded folders below them. Unfolds new roots.
async function readRoots() {
	const before = roots;
	roots = rootsOf(await identity());
	for (const root of roots) if (!before.includes(root)) unfolded.add(root);
	for (const path of unfolded) if (!roots.some((root) => isWithin(path, root))) unfolded.delete(path);
	await Promise.all(roots.filter((root) => unfolded.has(root)).map(reload));
	for (const path of unfolded) if (!folders.has(path)) reload(path).then(() => watch());
	layOut();
}

export function open(place, shell, query) {
	const tree = makeTree();
	const [node, home] = [openNode(shell), openHome(shell)];
	const around = openAround();
	shell.screen.replaceChildren(tree, home.article, around.aside);
	const size = new ResizeObserver(draw);
	size.observe(list);
	watch = shell.watch;
	let newest = Infinity; // the newest zxid seen
	const begun = readRoots().then(() => { newest = Math.min(...roots.map((root) => folders.get(root)?.zxid ?? Infinity)); });
	const atHome = () => home.article.isConnected;
	const filterKey = {f: () => tree.querySelector('input').focus()};
	const [homeKeys, nodeKeys] = [home.keys, {...node.keys, ...filterKey}].map((own) => ({...moves, ...own, p: around.pause}));

	// '#/' is the home page, and '#/?znode' the znode '/'.
	async function go(path, query) {
		const first = path === '/' && !['znode', 'new', 'at', 'find'].some((name) => query.has(name));
		const {article} = first ? home : node;
		if (!article.isConnected) tree.nextSibling.replaceWith(article);
		chosen = path;
		changed = changed.filter((each) => each !== path);
		await Promise.all([first ? home.show(query.get('time')) : node.show(path, query), begun.then(() => reveal(path))]);
		watch();
	}

	function onEvent(event) {
		if (event.event !== 'changed' && event.zxid > folders.get(event.path)?.zxid) reloadSoon(event.path);
		const above = event.event === 'children' && folders.get(parentOf(event.path)); // it shows the number of children
		if (above && above.names.length <= DECORATED && event.zxid > above.zxid) reloadSoon(parentOf(event.path));
		if (!atHome()) node.onEvent(event);
	}

	function onFeed(recent, refused) {
		const news = recent.filter(({event, path, zxid}) => path && path !== chosen && event !== 'deleted' && zxid > newest).map((event) => event.path);
		changed = [...new Set([...news, ...changed])].slice(0, DOTS);
		newest = Math.max(newest, recent.find((event) => event.zxid)?.zxid ?? 0);
		noteChildren(recent);
		around.onFeed(recent, refused);
		(atHome() ? home : node).onFeed(recent);
		draw();
	}

	function paths() {
		const wanted = atHome() ? {} : node.paths();
		for (const path of unfolded) if (folders.has(path)) wanted[path] = Math.min(wanted[path] ?? Infinity, folders.get(path).zxid);
		return wanted;
	}

	go(place, query);
	return {
		go, paths, onEvent, onFeed, mayLeave: node.mayLeave, busy: node.busy,
		get feed() { return roots; },
		get keys() { return atHome() ? homeKeys : nodeKeys; },
		onState(state) {
			locks = new Map(locksOf(state.locks).map((lock) => [lock.path, lock]));
			around.onState(state);
			home.onState(state);
			draw();
		},
		again() {
			[...folders.keys()].forEach(reloadSoon);
			readRoots().then(watch);
			if (atHome()) home.loadSoon();
			else node.follow().then(watch);
		},
		onVisible: () => atHome() && home.loadSoon(),
		close: () => { size.disconnect(); list = null; },
	};
}
