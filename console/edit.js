// SPDX-License-Identifier: Apache-2.0
// The editor: changes a value or creates a znode.
import {after, ask, below, button, change, confirmBriefly, copy, curl, find, input, linkTo, make, nameOf, parentOf, pathText, plural, znode} from './base.js';
import {mistakeIn} from './check.js';
import {editor, keepDraft} from './draft.js';
import {clashView, deletedView} from './edit-conflict.js';
import {LONG, makeSheet} from './edit-sheet.js';
import {changesOf, drawPieces, indexIn, isJson, onlySpace, packerOf, setOut} from './text.js';
import {carryOver, valueOf} from './write-values.js';
import {doubtsAbout} from './write.js';

// `what` is {page, path, node, etag} or {page, path, create}, maybe with `text` and `select`. `done` gets the path if it was saved.
export function openEdit(article, shell, what, done) {
	const {create, page, etag} = what;
	const {field, whole, show, mark, jump, sheet} = makeSheet();
	const nameField = create && input('name', {class: 'name', value: what.name ?? nameOf(what.path), onkeydown: onNameKey});
	const note = make('p.soft', {role: 'status'});
	const question = make('section.clash', {role: 'alert'});
	const ahead = make('section.ahead', {'aria-label': 'Save changes'});
	const version = what.node?.stat.version;
	const resumed = 'name' in what;
	const parent = parentOf(what.path);
	const above = make('span', parent !== '/' && make('a', {href: linkTo(parent)}, pathText(parent)), '/');
	const over = new AbortController();
	let before = what.node?.data ?? '';
	let pack = !what.formatted && before.length > 60 && packerOf(before); // for single-line JSON
	let trusted = !what.from;
	let unsure = what.unsure; // it may have been saved
	let saving = false;
	let other = ''; // who has saved in the meantime, if that is known
	let asking = null;
	let old = null;
	let timer = 0;

	const isAbsolute = () => create && nameField.value.startsWith('/');
	const path = () => create ? (isAbsolute() ? nameField.value : below(parent, nameField.value)).replace(/(.)\/+$/, '$1') : what.path;
	const shown = (value) => pack && isJson(value) ? setOut(value) : value.replace(/\r\n/g, '\n');
	const text = () => pack ? pack(whole()) : whole().replace(/\n/g, before.includes('\r\n') ? '\r\n' : '\n');
	const touched = () => text() !== before;
	const draft = (now = text()) => now !== before && {page, path: what.path, create, etag, node: what.node && {data: before, stat: {version}},
		name: create ? nameField.value : '', text: now, formatted: !pack, from: what.from, unsure: unsure || saving};

	function title(...buttons) {
		const heading = make('h1', above, create ? nameField : make('bdi', nameOf(what.path)));
		return make('div.title', heading, button('Cancel', 'esc', leave, '.quiet'), buttons);
	}

	function drawEditor() {
		if (over.signal.aborted) return;
		note.textContent = (what.from ? `This draft came from ${what.from}. ` : resumed ? 'Your draft is back. ' : '')
			+ (create ? '' : `You began with version ${version}. `) + (unsure ? 'It may have been saved.' : 'Nothing is saved yet.');
		article.replaceChildren(title(button('Format', '', format), button(create ? 'Create' : 'Save', 'ctrl-s', save, '.main')), note, ...sheet, ahead, question);
		(create && !nameField.value ? nameField : field).focus();
		onInput(null);
	}

	function onInput(event) {
		question.replaceChildren();
		above.hidden = isAbsolute();
		clearTimeout(timer);
		if (event && before.length + whole().length > LONG) timer = after(500, refresh);
		else refresh();
	}

	function refresh() {
		if (over.signal.aborted) return;
		const value = whole();
		old ??= shown(before);
		const now = draft();
		const changes = changesOf(old.split('\n'), (now ? value : old).split('\n'));
		const changed = changes.pieces.reduce((sum, {from, to, lines}) => sum + Math.max(to - from, lines.length), 0);
		const mistake = value && mistakeIn(path().trim(), before, value);
		mark(mistake?.line);
		ahead.replaceChildren(make('div', mistake && button(`Line ${mistake.line}: ${mistake.why}`, '', () => jump(mistake.at), '.gone'),
			!keepDraft(page, now) && make('p.own', 'The browser cannot keep a draft: a reload loses your text.'),
			make('p.soft', !now ? !create && 'No change.' : `Save changes ${onlySpace(old, value) ? 'only white space in ' : ''}${plural(changed, 'line')}.`,
				pack && (mistake ? ' It will be saved in lines.' : ' It will stay in one line.'))), drawPieces(changes, {}, 0));
		shell.setRequest(curl(znode(path()), create ? '-X POST' : `-X PUT -H 'If-Match: ${etag}'`, '--data-binary @FILE'), path());
	}

	function format() {
		if (saving) return;
		if (!isJson(whole())) return note.replaceChildren('This is not valid JSON.');
		pack = old = null;
		show(setOut(whole()));
		onInput(null);
	}

	function drawWaiting() {
		if (over.signal.aborted || note.firstElementChild) return;
		if (!field.isConnected) drawEditor();
		note.replaceChildren('No answer yet. It is sent again, and saved only once.', button('Copy your text', '', () => copy(text(), 'your text')));
	}

	function waits(problem) {
		unsure ||= problem.outcome === 'unknown';
		drawWaiting();
	}

	// Locks the fields during a save, because text typed then would be lost.
	function hold(now) {
		saving = field.readOnly = now;
		if (create) nameField.readOnly = now;
		onInput(null);
	}

	async function store(body, match) {
		if (saving) return;
		if (shell.readOnly()) return note.replaceChildren('Not saved: this console is read-only.');
		if (create && !/[^/]/.test(nameField.value)) return note.replaceChildren('Not saved: the znode needs a name.');
		if (/\/\.\.?(\/|$)/.test(path())) return note.replaceChildren('Not saved: "." and ".." are not names.');
		hold(true);
		note.textContent = 'Saving…';
		const late = after(2000, drawWaiting);
		try {
			if (match) await change('PUT', znode(path()), {body, headers: {'If-Match': match}, signal: over.signal}, waits);
			else await change('POST', `${znode(path())}?parents`, {body, signal: over.signal}, waits);
			finish(path());
		} catch (problem) {
			await refuse(problem);
		} finally {
			clearTimeout(late);
			hold(over.signal.aborted);
		}
	}

	// The question gets neither the focus nor a shortcut, so typing cannot answer it. `visible` has the lines that it counts.
	function checkAndStore(body, match, visible, replaced = before) {
		const doubts = saving ? [] : doubtsAbout({path: path(), before: create ? undefined : replaced, after: visible});
		if (!doubts.length) return store(body, match);
		question.replaceChildren(make('p', make('b', 'Not saved. '), doubts.join(' ')),
			make('p.choice', button('Save anyway', '', () => {
				(field.isConnected ? field : find('.clash')).focus();
				store(body, match);
			}, '.act.end')));
	}

	async function save() {
		if (!trusted) await resume();
		if (!trusted || over.signal.aborted) return;
		if (create || touched()) checkAndStore(text(), etag, whole());
		else finish();
	}

	const current = () => ask('GET', znode(path())).catch((problem) => problem);
	const holds = ({data: node}, value) => node && !valueOf(node).binary && (valueOf(node).data ?? '') === value;

	async function refuse(problem) {
		if (over.signal.aborted) return;
		unsure ||= problem.outcome === 'unknown';
		const reply = (unsure || !create) && [404, 409, 412].includes(problem.status) && await current();
		if (holds(reply, text())) return finish(path()); // an earlier attempt succeeded
		if (!create && reply.data) return drawClash(reply);
		if (!create && reply.status === 404) return drawDeleted();
		if (!field.isConnected) drawEditor();
		note.textContent = `${unsure ? 'It may have been saved' : 'Not saved'}: ${problem.message.replace(/\.$/, '')}.`;
	}

	function finishIfSaved(reply) {
		if (over.signal.aborted || saving || !unsure || !holds(reply, text())) return;
		confirmBriefly('Your text was saved');
		finish(path());
	}

	// A draft from another page may be wrong about the old value.
	async function resume() {
		const reply = await current();
		finishIfSaved(reply);
		if (over.signal.aborted || saving) return;
		if (reply.data && reply.etag === etag) [before, old] = [valueOf(reply.data).data ?? '', null];
		trusted ||= create || reply.data || reply.status === 404;
		refresh();
		if (!trusted) note.textContent = `Not saved: ${reply.message}`;
		else if (!create && reply.data && reply.etag !== etag) note.append(` Version ${reply.data.stat.version} was saved in the meantime.`);
	}

	function drawRefusal({section, pieces}) {
		if (over.signal.aborted) return;
		note.textContent = `You began with version ${version}.`;
		article.replaceChildren(title(), note, section, question, pieces);
		find('.clash').focus(); // not a button, which a typed space would press
	}

	const drawDeleted = () => drawRefusal(deletedView({create: () => store(text(), null), goBack: drawEditor}));

	function drawClash(reply) {
		const mine = text();
		const now = valueOf(reply.data);
		const merged = carryOver({data: before}, {data: mine}, now);
		const isSaved = () => holds(reply, merged.value().data) || merged.value() === now;
		if (!merged.ticks.length && unsure && isSaved()) return finish(path());
		drawRefusal(clashView({before, version, now, stat: reply.data.stat, other, merged}, {
			takeBoth: () => isSaved() ? finish(path()) : checkAndStore(merged.value().data, reply.etag, merged.value().data, now.binary ? '' : now.data ?? ''),
			takeMine: () => store(mine, reply.etag),
			goBack: drawEditor,
		}));
	}

	function finish(target) {
		if (over.signal.aborted) return;
		over.abort();
		editor.draft = null;
		keepDraft(page, null);
		done(target);
	}

	const mayLeave = async () => !touched() || await (asking ??= shell.confirm('Discard your changes',
		saving ? 'It is being saved, and that may still happen.' : unsure ? 'It may have been saved.' : 'It is not saved.').finally(() => { asking = null; }));
	const leave = async () => await mayLeave() && finish();

	function onKey(event) {
		const saves = event.key === 's' && (event.ctrlKey || event.metaKey);
		if ((!saves && event.key !== 'Escape') || find('dialog') || !event.target.matches('body, article, article *')) return;
		event.preventDefault(); // or this Esc also closes the dialog
		if (!saves) leave();
		else if (!event.repeat) article.querySelector('.main')?.click();
	}

	function onNameKey(event) {
		if (event.key !== 'Enter' || event.isComposing) return;
		event.preventDefault(); // or the value begins with a line end
		field.focus();
	}

	// After a save without an answer, the change may be the user's own.
	function onChange({event, user, stat}) {
		if (saving || create || event === 'children') return;
		other = user ?? '';
		note.textContent = event === 'deleted' ? 'This znode has been deleted.' : `Version ${stat?.version ?? ''} was saved${other && ` by ${other}`} in the meantime. You will see both when you save.`;
		if (unsure) current().then(finishIfSaved);
	}

	if (/\r(?!\n)/.test(before) || (before.includes('\r') && /(?<!\r)\n/.test(before))) {
		shell.tell('This value has mixed line endings, which the editor would alter. Change it with curl.');
		finish();
		return null;
	}
	show(shown(what.text ?? before));
	editor.draft = draft;
	article.addEventListener('input', onInput, over);
	document.addEventListener('keydown', onKey, over);
	self.addEventListener('beforeunload', (event) => {
		refresh();
		if (touched()) event.preventDefault();
	}, over);
	drawEditor();
	const found = indexIn(whole(), what.select);
	// Put the cursor at the end of a short line: the user searched for a name to change its value.
	if (found >= 0 || whole().length > 500) jump(found < 0 ? 0 : found + (whole().slice(found).match(/^.{0,200}?(?=,?(\n|$))/)?.[0].length ?? 0));
	if (resumed) resume();
	return {onChange, mayLeave: async () => await mayLeave() && (finish(), true)};
}
