// SPDX-License-Identifier: Apache-2.0
// The search field. It finds paths, values, screens, locks and sessions as the user types.
import {after, encodePath, find, identity, isWithin, leftOut, linkTo, make, nameOf, now, pathText, plural, read, rootsOf, znode} from './base.js';

const PAUSE_MS = 60; // between a key and the request
const HITS_MAX = 300;
const SHOWN = 50;
const PAGES_MAX = 200; // per search: four seconds of the node's time
const UNITS = {'w(eeks?)?': 6048e5, 'd(ays?)?': 864e5, 'h(r|ours?)?': 36e5, 'm(in|inutes?)?': 6e4, 's(ec|econds?)?': 1e3, 'ms(ec)?': 1};
const SCREENS = {Tree: '#/', 'What changed?': '#/', Sessions: '#sessions', Locks: '#locks', Groups: '#groups', Events: '#events', Cluster: '#cluster'};

const lower = (text) => text.toLowerCase();

// ---- The query ---------

// Converts a pasted URL to a console address.
function addressIn(text) {
	const [, hash, kind, path] = text.match(/https?:\/\/[^\s'"]*?\/(?:console\/(#[^\s'"]*)|v1\/(znodes|history|watch|groups|locks|sessions)\b([^\s'"?]*))/) ?? [];
	return hash ?? (kind && `#${['groups', 'locks', 'sessions'].includes(kind) ? kind : ''}${path.replace(/\/+$/, '') || '/'}`);
}

// Returns the milliseconds of a duration such as '1h30m', or NaN. The rules are those of text_duration in base/text.h.
function milliseconds(text) {
	let sum = 0, previous = Infinity;
	const rest = text.replace(/(\d*\.\d+|\d+)([a-z]+)/gy, (_, number, name) => {
		const unit = Object.entries(UNITS).find(([names, ms]) => ms < previous && new RegExp(`^${names}$`).test(name))?.[1] ?? NaN;
		const [whole, fraction = ''] = number.split('.');
		const part = fraction * unit / 10 ** fraction.length;
		sum += Number.isInteger(part) ? whole * unit + part : NaN;
		previous = unit;
		return '';
	});
	return rest ? NaN : sum;
}

// 'limits prod below:/config since:1d' is {words: ['limits', 'prod'], phrase, top: '/config', after: a time}.
function parse(text) {
	const wish = {top: '/', after: 0};
	const phrase = text.replace(/(?:^|\s)(?:below:\/?(\S*)|since:(\S+))/g, (all, top, since) => {
		if (since && Number.isNaN(milliseconds(since))) return all;
		if (since) wish.after = now() - milliseconds(since);
		else wish.top = '/' + top.replace(/\/+$/, '');
		return '';
	}).trim();
	return {...wish, phrase, words: lower(phrase).split(/\s+/)};
}

function marked(text, words) {
	const [word] = words.filter((each) => each && lower(text).includes(each)).sort((a, b) => b.length - a.length);
	if (!word) return text;
	const at = lower(text).lastIndexOf(word);
	return [text.slice(0, at), make('mark', text.slice(at, at + word.length)), text.slice(at + word.length)];
}

// ---- Results: {rank, address or act, parts}. The lowest rank is first ----

function resultOf({path, in_path: inPath, line, excerpt}, {phrase, words}, sought) {
	const [name, wanted] = [lower(nameOf(path)), lower(phrase).replace(/\/$/, '')];
	const rank = [`/${wanted}`, wanted].includes(lower(path)) ? 2 : name === wanted ? 3 : inPath ? 5 : 6;
	const names = pathText(path).map((part) => part === '/' ? part : make('bdi', marked(part.textContent, words.flatMap((word) => word.split('/')))));
	return {rank, address: linkTo(path) + (line && !inPath ? `?find=${encodeURIComponent(sought)}` : ''),
		parts: [make('span.mono', names), line && make('code', marked(excerpt.trim(), [lower(sought)]))]};
}

// The node searches for one text at a time. So search for the phrase first, then for each word; the other words must be
// in the same path or line. An excerpt shows only a part of a long line, so the searches also compare their line numbers.
async function* searchTree(wish, roots, denied) {
	const phrase = wish.phrase.replace(/^(\/.+)\/$/, '$1');
	const tops = [...new Set(roots.map((root) => isWithin(root, wish.top) ? root : isWithin(wish.top, root) && wish.top))].filter(Boolean);
	const seen = new Map(); // 'LINE PATH' -> the words that were found there
	function hasAllWords({path, line, excerpt = ''}) {
		const key = `${line} ${path}`;
		const text = lower(`${path} ${excerpt}`);
		seen.set(key, wish.words.filter((word) => text.includes(word) || seen.get(key)?.includes(word)));
		return seen.get(key).length === wish.words.length;
	}
	for (const sought of wish.words.length > 1 ? [phrase, ...wish.words] : [phrase]) {
		const fits = (node) => !node.denied && node.stat.mtime >= wish.after && (sought === phrase || hasAllWords(node));
		for (const top of tops) {
			for (let cursor = ''; cursor !== undefined;) {
				const page = await read(`${znode(top)}?view=tree&contains=${encodeURIComponent(sought)}&limit=${HITS_MAX}${cursor && `&cursor=${encodeURIComponent(cursor)}`}`)
					.catch((problem) => problem.status === 404 ? {nodes: []} : Promise.reject(problem));
				cursor = page.next ?? undefined;
				denied.push(...page.denied ?? []);
				yield page.nodes.filter(fits).map((node) => [node.path, resultOf(node, wish, sought)]);
			}
		}
	}
}

// A missing path is listed last, so that the user can create it.
async function openPath(text) {
	const path = text.replace(/\/+/g, '/').replace(/(.)\/$/, '$1');
	const missing = await read(`${znode(path)}?view=stat`).then(() => false, ({status}) => status === 404 || status === 400);
	return [path, {rank: missing ? 9 : 0, address: linkTo(path), parts: [make('span.mono', pathText(path)), missing && make('i', 'does not exist')]}];
}

function others(text, {actions, locks, sessions}) {
	const wanted = lower(text);
	const result = (name, kind, to, fits = lower(name).includes(wanted)) => fits && [kind + (to.address ?? name),
		{rank: lower(name) === wanted ? 1 : kind === 'lock' ? 7 : 4, ...to, parts: [make('span', marked(name, [wanted])), make('i', kind)]}];
	const address = addressIn(text) ?? (/^0x[0-9a-f]+$/.test(wanted) && `#sessions/${wanted}`);
	return [address && result(text, 'address', {address, rank: 0}),
		...Object.entries(SCREENS).map(([name, hash]) => result(name, 'screen', {address: hash}, lower(name).startsWith(wanted))),
		...Object.entries(actions).map(([name, act]) => result(name, 'action', {act}, lower(name).startsWith(wanted))),
		...text ? [locks.map(({path}) => result(path, 'lock', {address: `#locks${encodePath(path)}`})),
			sessions.map(({id, name}) => name && result(name, 'session', {address: `#sessions/${id}`}))].flatMap((list) => list.filter(Boolean).slice(0, 5)) : []].filter(Boolean);
}

// ---- The field ----

// `actions` maps names to functions, and `locks()` returns the lock holders. Returns a function that starts a search.
export function openSearch(actions, locks) {
	const field = find('#go');
	const list = make('ul', {id: 'found', role: 'listbox', 'aria-label': 'Results'});
	const note = make('p.soft', {role: 'status'});
	const panel = make('div.found', {hidden: true, onmousedown: (event) => event.preventDefault()}, list, note);
	let sessions = Promise.resolve([]);
	let search = null; // {results: Map, shown, chosen, done, enter}: `enter` opens the first result as soon as that is certain
	let before = null; // the element that had the focus

	function close() {
		search = null;
		field.value = '';
		field.blur();
	}

	function take({address, act}) {
		close();
		if (act) act();
		else location.hash = address;
	}

	function draw() {
		const {results, done, enter} = search;
		const shown = search.shown = [...results.values()].sort((one, other) => one.rank - other.rank).slice(0, SHOWN);
		const chosen = Math.max(0, shown.indexOf(search.chosen));
		if (enter && shown[0] && (done || shown[0].rank === 0)) return take(shown[0]);
		list.replaceChildren(...shown.map((result) => result.element ??= make('li', {role: 'option', onclick: () => take(result)}, result.parts)));
		shown.forEach(({element}, i) => Object.assign(element, {id: `found-${i}`, ariaSelected: i === chosen}));
		field.setAttribute('aria-activedescendant', shown.length ? `found-${chosen}` : '');
		note.textContent = done || 'Searching…';
	}

	// Returns the sentence below the results.
	async function collect(own, text) {
		const add = (pairs) => {
			for (const [key, result] of pairs) if (!own.results.has(key)) own.results.set(key, result);
			if (search === own) draw();
			return search === own;
		};
		add(others(text, {actions, locks: locks(), sessions: []}));
		const wish = parse(text);
		if (!wish.phrase) return 'Type part of a name or value. More words, below:/config and since:1d narrow the search.';
		await new Promise((done) => after(PAUSE_MS, done));
		if (search !== own || (text[0] === '/' && !add([await openPath(text)]))) return;
		if (!add(others(text, {actions, locks: [], sessions: await sessions}))) return;
		let pages = 0;
		const denied = [];
		for await (const hits of searchTree(wish, rootsOf(await identity()), denied)) {
			if (!add(hits) || own.results.size >= HITS_MAX || ++pages === PAGES_MAX) return 'The search stopped early. Add a word, or below:/path, to find the rest.';
		}
		const {size} = own.results;
		return (size > SHOWN ? `The first ${SHOWN} of ${size} results. Add a word to narrow them.` : size ? `${plural(size, 'result')}.` : 'Nothing found.') + leftOut(denied);
	}

	async function start() {
		const own = search = {results: new Map(), done: ''};
		own.done = await collect(own, field.value.trim()).catch((problem) => `The search failed: ${problem.message}`);
		if (search === own) draw();
	}

	function move(step) {
		search.chosen = search.shown.at((Math.max(0, search.shown.indexOf(search.chosen)) + step) % search.shown.length);
		draw();
		search?.chosen?.element.scrollIntoView({block: 'nearest'});
	}

	const keys = {
		ArrowDown: () => move(1), ArrowUp: () => move(-1),
		Enter: () => search.chosen ? take(search.chosen) : (search.enter = true, draw()),
		Escape: () => { close(); before?.focus(); },
	};

	function show(open) {
		panel.hidden = !open;
		field.ariaExpanded = String(open);
	}

	field.onkeydown = (event) => {
		if (!keys[event.key] || event.isComposing || !search) return;
		event.preventDefault(); // or the same Enter presses a button of the dialog that it opens
		event.stopPropagation();
		keys[event.key]();
	};
	field.onfocus = ({relatedTarget}) => {
		before = relatedTarget;
		sessions = read('v1/sessions?limit=10000').then((page) => page.sessions, () => []);
		show(true);
		start();
	};
	field.onblur = () => { search = null; show(false); };
	field.oninput = start;
	field.closest('label').after(panel);
	return (text = '') => {
		field.value = text;
		field.focus();
	};
}
