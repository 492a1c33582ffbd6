// SPDX-License-Identifier: Apache-2.0
// Compares a subtree ("here") with another path, cluster or file ("there"), and copies lines from there.
import {button, change, confirmBriefly, count, curl, encodePath, find, input, levelAt, linkTo, make, pathText, plural, read, znode} from './base.js';
import {fail, lookUp, readFile, readPath, ZNODES_MAX} from './compare-sides.js';
import {drawAsk} from './share.js';
import {colour, differences, hasNameTwice, isJson, linesOf} from './text.js';

const SHOWN = 100; // znodes
const ROWS_MAX = 2000;
const LINES_MAX = 100000; // in both values together
const WIDTH = 400; // characters per line

// Each token includes the white space before it.
const tokensOf = (text) => text.trimEnd().match(/\s*("(?:[^"\\]|\\.)*"|[{}[\],:]|[^\s{}[\],:"]+)/g) ?? [];
const nameIn = (line) => line.match(/^( *".*?"|[^:=]*)[:=]/)?.[1];

// Returns the lines `a` and `b`, JSON without commas, and rows that pair a[i] with b[j]. An index is -1 if that side has no line.
function diffOf(...texts) {
	const setOut = texts.map((text) => linesOf(`${text}\n`));
	const json = setOut.every((lines) => lines.at(-1)); // only JSON loses the empty last line
	const [a, b] = json ? setOut.map((lines) => lines.map((line) => line.replace(/,$/, ''))) : texts.map((text) => text.split(/\r?\n/));
	if (a.length + b.length > LINES_MAX) return null;
	const rows = [];
	const add = (i, j) => rows.push({i, j, differs: a[i] !== b[j]});
	let i = 0;
	let j = 0;
	for (const {from, to, at, lines} of differences(a, b)) {
		while (i < from) add(i++, j++);
		// Changed lines with the same name share a row.
		const names = lines.map(nameIn);
		while (i < to) {
			const ahead = names.slice(j - at, j - at + 100).indexOf(nameIn(a[i]));
			if (ahead > 0) add(-1, j++);
			else add(i++, ahead < 0 ? -1 : j++);
		}
		while (j < at + lines.length) add(-1, j++);
	}
	while (i < a.length) add(i++, j++);
	return {a, b, json, rows};
}

function mergeText(text, {a, b, rows}, taken) {
	const ends = text.match(/\r?\n/g) ?? [];
	const lines = rows.map((row) => ({line: taken.has(row) ? b[row.j] : a[row.i], end: ends[row.i] ?? ends[0] ?? '\n'}));
	return lines.filter(({line}) => line !== undefined).flatMap(({line, end}) => [line, end]).slice(0, -1).join('');
}

// Gives a line the white space of `model`; only up to the value, if their token counts differ.
function spaceLike(model, tokens) {
	const end = tokens.length === model.length ? tokens.length : Math.min(3, model.length);
	return tokens.map((token, k) => k < end ? model[k].match(/\s*/)[0] + token.trim() : token);
}

// Lines that are not taken keep their bytes, except for commas.
function mergeJson(text, {a, b, rows}, taken) {
	const rest = tokensOf(text).reverse();
	const old = a.map((line) => ({tokens: tokensOf(line).map(() => rest.pop()), comma: rest.at(-1)?.trim() === ',' ? rest.pop() : ','}));
	const lines = rows.flatMap((row) => {
		if (!taken.has(row)) return old[row.i] ?? [];
		if (row.j < 0) return [];
		const indent = b[row.j].search(/\S/);
		const model = old[row.i] ?? old[a.findLastIndex((line) => line.search(/[^\s}\]]/) === indent)];
		return {tokens: spaceLike(model?.tokens ?? [], tokensOf(b[row.j])), comma: old[row.i]?.comma ?? ','};
	});
	return lines.map(({tokens, comma}, i) => {
		const opens = /^\s*[{[]/.test(tokens.at(-1));
		const isLast = /^\s*[}\]]/.test(lines[i + 1]?.tokens[0] ?? '}');
		return tokens.join('') + (opens || isLast ? '' : comma);
	}).join('') + text.slice(text.trimEnd().length);
}

function merge(text, diff, taken) {
	const merged = (diff.json ? mergeJson : mergeText)(text, diff, taken);
	if (!isJson(text)) return merged;
	if (!isJson(merged)) fail('This line alone would break the JSON. Take the whole value.');
	if (hasNameTwice(merged)) fail('The JSON would have a name twice. Take the whole value.');
	return merged;
}

function kindOf({here, there}) {
	if (here?.denied || there?.denied) return 'not readable';
	if (!here) return 'only there';
	if (!there) return 'only here';
	return here.data === there.data && here.binary === there.binary ? 'equal' : 'different';
}

function remarkOn({kind, here, there}, diff) {
	if (kind === 'not readable') return `may not be read ${here?.denied ? 'here' : 'there'}`;
	if (kind !== 'different') return kind;
	if (here.binary || there.binary) return 'binary values differ';
	if (!here.data && !there.data) return 'null and empty values differ';
	return diff?.rows.every((row) => !row.differs) && 'only the layout differs';
}

function warningOn({here, there}) {
	const lost = [there.acl && !here?.acl && 'access list', there.ttl_ms && !here && 'TTL'].filter(Boolean);
	return lost.length > 0 && make('span', `will be copied without its ${lost.join(' and ')}`);
}

// Returns a function that makes a row's button. Row null means the whole value.
function takerOf({path, here, there}, diff, stage, shell) {
	const op = here ? {op: 'set', path, mzxid: here.mzxid} : {op: 'create', path, parents: true};
	const buttons = new Map();
	let taken = new Set();

	function toggle(row) {
		const changed = diff?.rows.filter((each) => each.differs) ?? [];
		if (row && taken.has(null) && changed.some((each) => !buttons.has(each))) fail('There are too many lines to show. Take back the whole value.');
		let next;
		if (!row) next = new Set(taken.has(null) ? [] : [null, ...changed]);
		else next = new Set(changed.filter((each) => each === row ? !taken.has(each) : taken.has(each)));
		if (!next.size) stage(path, null);
		else if (next.has(null)) stage(path, {...op, data: there.data, encoding: there.binary ? 'base64' : 'utf8'});
		else stage(path, {...op, data: merge(here.data ?? '', diff, next)});
		taken = next;
		buttons.forEach((control, each) => control.setAttribute('aria-pressed', taken.has(each)));
	}

	return (text, what, row = null) => {
		buttons.set(row, make('button', {'aria-label': `Take ${what} of ${path}`, 'aria-pressed': false, onclick: () => shell.attempt(async () => toggle(row))}, text));
		return buttons.get(row);
	};
}

// A long line is cut around its first difference.
function drawLine(kind, line, i, other = '') {
	if (line === undefined) return make('span');
	let at = 0;
	while (line.length > WIDTH && at < line.length && line[at] === other[at]) at++;
	at = Math.max(0, at - WIDTH / 4);
	return make(`span${kind}`, make('i.soft', i + 1), at > 0 && '…', colour(line.slice(at, at + WIDTH)), line[at + WIDTH] && '…');
}

// Draws the changed rows and their neighbours.
function drawRows({here, there}, {a, b, rows}, take, room) {
	const isShown = (k) => [k - 1, k, k + 1].some((near) => rows[near]?.differs);
	const shown = [...rows.keys()].filter(isShown);
	const drawn = shown.slice(0, room.rows).map((k) => {
		const {i, j, differs} = rows[k];
		const gap = k > shown[0] && !isShown(k - 1);
		const arrow = differs && here && there && take && (j < 0 ? take('×', `away line ${i + 1}`, rows[k]) : take('←', `line ${j + 1}`, rows[k]));
		return make(`p.pair${differs ? '' : '.same'}${gap ? '.gap' : ''}`, drawLine(differs ? '.theirs' : '', here ? a[i] : undefined, i, b[j]), arrow || make('span'),
			drawLine(differs ? '.mine' : '', there ? b[j] : undefined, j, a[i]));
	});
	room.rows -= shown.length;
	return drawn;
}

// `room` counts the rows that the page may still show. `stage` is false if the user may not write.
function drawZnode(pair, room, stage, shell) {
	const {path, kind, here, there} = pair;
	const readable = kind !== 'not readable';
	const isText = readable && !here?.binary && !there?.binary;
	const diff = isText && room.rows > 0 ? diffOf(here?.data ?? '', there?.data ?? '') : null;
	const take = readable && there && stage && takerOf(pair, diff, stage, shell);
	const rows = diff && drawRows(pair, diff, take, room);
	const isCut = isText && (!diff || room.rows < 0);
	return make('section', make('h2', make('b.mono', pathText(path)), make('span.soft', remarkOn(pair, diff)), take && [warningOn(pair), take('Take all', 'all')]),
		rows, isCut && make('p.soft', 'There are too many lines to show.'));
}

function pairsOf(...sides) {
	const keys = new Set(sides.flatMap((side) => [...side.nodes.keys()]));
	const top = sides[0].top.replace(/\/$/, '');
	return [...keys].sort().flatMap((key) => {
		const [here, there] = sides.map((side) => lookUp(side, key));
		return here?.skip || there?.skip ? [] : {path: top + key || '/', here, there, kind: kindOf({here, there})};
	});
}

function summaryOf(pairs, sides) {
	const counts = ['different', 'only here', 'only there', 'not readable', 'equal'].flatMap((kind) => {
		const {length} = pairs.filter((pair) => pair.kind === kind);
		return length ? `, ${count(length)} ${kind}` : [];
	});
	const isCut = sides.some((side) => [...side.nodes.values()].some((node) => node.unread > 0));
	const rest = isCut ? ` Others are not compared: a side is incomplete, or has more than ${count(ZNODES_MAX)} znodes or 8 MB.` : '';
	return `${plural(pairs.length, 'znode')}${counts.join('')}.${rest}`;
}

const drawTitle = (label, {top, name, nodes}) => make('b', label, pathText(top), ` in ${name}`, !nodes.size && ' (no such znode)');

// A view holds one comparison and its staged changes. A closed view does not touch the page.
function newView(shell, note) {
	const staged = new Map(); // path -> its operation
	const over = new AbortController();
	const saveButton = make('button.main', {hidden: true}, 'Save');
	const tell = (text) => over.signal.aborted || note.replaceChildren(text);
	const mayLeave = async () => !staged.size || shell.confirm('Discard changes', saveButton.disabled ? 'They may still be saved.' : 'They are not saved.');
	function stage(path, op) {
		if (op) staged.set(path, op);
		else staged.delete(path);
		saveButton.hidden = !staged.size;
		saveButton.textContent = `Save ${plural(staged.size, 'znode')}`;
	}
	self.addEventListener('beforeunload', (event) => staged.size && event.preventDefault(), over);
	return {staged, stage, saveButton, tell, result: make('div'), mayLeave, signal: over.signal, close: () => over.abort()};
}

// Returns the summary.
async function drawComparison(view, shell, path, readThere, swap) {
	const [here, there, {grants}] = await Promise.all([readPath(path), readThere(), read('v1/whoami')]);
	const pairs = pairsOf(here, there);
	const listed = pairs.filter((pair) => pair.kind !== 'equal');
	const mayWrite = (pair) => !shell.readOnly() && /write|admin/.test(levelAt(grants, pair.path));
	const room = {rows: ROWS_MAX};
	view.result.append(make('p.pair', drawTitle('Here: ', here), make('span', swap && make('a.go-on', {href: swap}, 'Swap')), drawTitle('There: ', there)),
		...listed.slice(0, SHOWN).map((pair) => drawZnode(pair, room, mayWrite(pair) && view.stage, shell)));
	return summaryOf(pairs, [here, there]) + (listed[SHOWN] ? ` The first ${SHOWN} are shown.` : '');
}

// Returns a prefix for the next summary, or nothing if the view stays.
async function save({staged, saveButton, result, tell, signal}, shell) {
	const ops = [...staged.keys()].sort().map((path) => staged.get(path)); // parents first
	result.inert = saveButton.disabled = true;
	tell('Saving…');
	const problem = await change('POST', 'v1/multi', {body: JSON.stringify({ops})}).then(() => null, (error) => error);
	result.inert = saveButton.disabled = false;
	tell('');
	if (!problem) return 'Saved. ';
	if ([409, 412].includes(problem.status) && !signal.aborted) {
		const again = await shell.confirm('Discard changes', `Not saved, because somebody else saved a change first: ${problem.message}`);
		return again && 'Not saved. ';
	}
	shell.tell(`${problem.outcome === 'unknown' ? 'It may have been saved' : 'Not saved'}: ${problem.message}`);
}

const addressOf = (path, other) => `#compare${encodePath(path)}?with=${encodeURIComponent(other)}`;
const trim = (path) => path.replace(/(.)\/+$/, '$1');
const clusters = () => localStorage.clusters?.split(' ') ?? [];

// The address may name a znode, in the console or the API.
function parseCluster(text) {
	const url = /^[^/]+:\d+(\/|$)/.test(text) ? `${location.protocol}//${text}` : text;
	const [, base, rest = ''] = url.match(/^(https?:\/\/[^\s?#@]+?)(\/|\/(?:console|v1)(?:[/#].*)?)?$/) ?? fail('Give a /path or an http:// address.');
	const path = rest.match(/^\/(?:console\/?#(?:compare)?|v1\/znodes)(\/[^?]*)/)?.[1];
	return {base, top: path && trim(decodeURIComponent(path))};
}

// Suggests recent clusters, and paths that differ in one of the last three names.
async function offer(element, path) {
	const add = (other) => element.append(make('a.go-on.mono', {href: addressOf(path, other)}, pathText(other)));
	const names = path.split('/');
	clusters().forEach(add);
	for (let i = names.length - 1; i > 0 && i > names.length - 4; i--) {
		const {children = []} = await read(`${znode(names.slice(0, i).join('/') || '/')}?view=children&limit=10`).catch(() => ({}));
		const others = children.map((name) => names.with(i, name).join('/')).filter((other) => other !== path);
		const found = await Promise.all(others.map((other) => read(`${znode(other)}?view=stat`).then(() => other, () => '')));
		found.filter(Boolean).slice(0, 3).forEach(add);
	}
}

// Returns the form, and the listeners for a dropped file.
function drawForm(field, submit, choose) {
	const picker = make('input', {type: 'file', hidden: true, onchange: () => choose(picker.files[0]).then(() => { picker.value = ''; })});
	const form = make('form.choice', {onsubmit(event) {
		event.preventDefault();
		submit(field.value.trim());
	}}, make('label', 'Compare with', field), button('Compare', '', null, '.act'), make('button.act', {type: 'button', onclick: () => picker.click()}, 'File…'), picker);
	return [form, {ondragover: (event) => event.preventDefault(), ondrop(event) {
		if (!event.dataTransfer.files[0]) return;
		event.preventDefault();
		choose(event.dataTransfer.files[0]);
	}}];
}

function startComparison(path, other, view, show) {
	if (other[0] === '/') return show(() => readPath(trim(other)), addressOf(trim(other), path));
	const {base, top = path} = parseCluster(other);
	const ask = drawAsk(base, top, view, (readThere) => {
		localStorage.clusters = [...new Set([base, ...clusters()])].slice(0, 5).join(' ');
		show(readThere, `${base}/console/${addressOf(top, location.origin + location.pathname + linkTo(path))}`);
	});
	view.result.append(ask);
	ask.focus();
}

export function open(firstPlace, shell, firstQuery) {
	const field = input('Compare with', {placeholder: '/path or http://host:port'});
	const note = make('p', {role: 'status', tabindex: -1});
	const [title, offers, body] = ['div.title', 'p', 'div'].map((tag) => make(tag));
	let path, other, view;

	function reset() {
		view?.close();
		view = newView(shell, note);
		title.replaceChildren(make('h1', make('a', {href: linkTo(path)}, pathText(path))), view.saveButton);
		body.replaceChildren(view.result);
		view.tell('');
		return view;
	}

	async function show(readThere, swap, outcome = '') {
		const own = reset();
		own.saveButton.onclick = async () => {
			const text = await save(own, shell);
			if (!text) return;
			if (own.signal.aborted) confirmBriefly(text);
			else show(readThere, swap, text);
		};
		if (outcome) note.focus();
		own.tell('Reading…');
		own.tell(outcome + await drawComparison(own, shell, path, readThere, swap).catch((problem) => problem.message));
	}

	const choose = (file) => shell.attempt(async () => {
		const side = await readFile(file);
		if (view.signal.aborted || !await view.mayLeave()) return;
		other = field.value = '';
		history.replaceState(history.state, '', addressOf(path, ''));
		show(() => side);
	});

	// Submitting the same text rereads both sides, and adds no history entry.
	const submit = (text) => shell.attempt(async () => {
		if (text !== other) location.hash = addressOf(path, text);
		else if (text && await view.mayLeave()) await startComparison(path, other, reset(), show);
	});

	const go = (place, query) => shell.attempt(async () => {
		if (path !== trim(`/${place}`)) {
			path = trim(`/${place}`);
			offers.replaceChildren(make('span.choice'));
			offer(offers.firstChild, path);
		}
		other = field.value = query.get('with') ?? '';
		shell.setRequest(curl(`${znode(path)}?view=tree&detail=data`), `Compare ${path}`);
		reset();
		if (other) await startComparison(path, other, view, show);
		else field.focus();
	});

	shell.screen.replaceChildren(make('article.wide.compare', title, drawForm(field, submit, choose), offers, note, body));
	const over = new AbortController();
	document.addEventListener('keydown', (event) => {
		if (event.key !== 's' || !(event.ctrlKey || event.metaKey)) return;
		event.preventDefault();
		if (view.staged.size && !find('dialog')) view.saveButton.click();
	}, over);
	go(firstPlace, firstQuery);
	return {go, mayLeave: () => view.mayLeave(), close: () => { view.close(); over.abort(); }};
}
