// SPDX-License-Identifier: Apache-2.0
// Compares a subtree ("here") with another path, cluster or file ("there"), and copies lines from there.
import {button, confirmBriefly, curl, encodePath, find, input, linkTo, make, may, parentOf, pathText, plural, read, znode} from './base.js';
import {fail, readFile, readPath} from './compare-sides.js';
import {drawZnode, lossOf, pairsOf, summaryOf} from './compare-znodes.js';
import {drawAsk} from './share.js';
import {planValues, readValue} from './write-values.js';
import {propose} from './write.js';

const SHOWN = 100; // znodes
const ROWS_MAX = 2000;

const drawTitle = (label, {top, name, nodes}) => make('b', label, pathText(top), ` in ${name}`, !nodes.size && ' (no such znode)');

// A view holds one comparison and its staged changes. A closed view does not touch the page.
function newView(shell, note) {
	const staged = new Map(); // path -> its change
	const over = new AbortController();
	const saveButton = make('button.main', {hidden: true}, 'Save');
	const tell = (text) => over.signal.aborted || note.replaceChildren(text);
	const mayLeave = async () => !staged.size || shell.confirm('Discard changes', 'They are not saved.');
	function stage(path, change) {
		if (change) staged.set(path, change);
		else staged.delete(path);
		saveButton.hidden = !staged.size;
		saveButton.textContent = `Save ${plural(staged.size, 'znode')}…`;
	}
	self.addEventListener('beforeunload', (event) => staged.size && event.preventDefault(), over);
	return {pairs: [], staged, stage, saveButton, tell, result: make('div'), mayLeave, signal: over.signal, close: () => over.abort()};
}

// Returns the summary.
async function drawComparison(view, shell, path, readThere, swap) {
	const [here, there] = await Promise.all([readPath(path), readThere()]);
	const pairs = view.pairs = pairsOf(here, there);
	const listed = pairs.filter((pair) => pair.kind !== 'equal');
	const mayWrite = (pair) => !shell.readOnly() && may('write', pair.path);
	const room = {rows: ROWS_MAX};
	view.result.append(make('p.pair', drawTitle('Here: ', here), make('span', swap && make('a.go-on', {href: swap}, 'Swap')), drawTitle('There: ', there)),
		...listed.slice(0, SHOWN).map((pair) => drawZnode(pair, room, mayWrite(pair) && view.stage, shell)));
	return summaryOf(pairs, [here, there]) + (listed[SHOWN] ? ` The first ${SHOWN} are shown.` : '');
}

// Plans the staged changes. A parent that is missing here comes too, with its value from there.
async function planSave({staged, pairs}) {
	const pairAt = new Map(pairs.map((pair) => [pair.path, pair]));
	const changes = new Map(staged);
	for (const {path, base} of changes.values()) {
		const parent = parentOf(path);
		if (base || changes.has(parent) || pairAt.get(parent)?.here || await readValue(parent, '?view=stat').catch(({status}) => status === 403)) continue;
		changes.set(parent, {path: parent, wanted: pairAt.get(parent)?.there ?? {data: ''}});
	}
	const paths = [...changes.keys()].sort(); // parents first
	const losses = paths.map((path) => pairAt.get(path)).filter((pair) => pair && lossOf(pair)).map((pair) => make('p.own', pathText(pair.path), ` is copied without its ${lossOf(pair)}.`));
	return await planValues(`Save ${plural(paths.length, 'znode')}`, paths.map((path) => changes.get(path)), losses) ?? {text: 'Nothing to save: this side has these changes already.'};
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
			if (find('dialog') || !await propose('Save', () => planSave(own))) return;
			if (own.signal.aborted) confirmBriefly('Saved');
			else show(readThere, swap, 'Saved. ');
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
		if (view.staged.size) view.saveButton.click();
	}, over);
	go(firstPlace, firstQuery);
	return {go, mayLeave: () => view.mayLeave(), close: () => { view.close(); over.abort(); }};
}
