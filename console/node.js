// SPDX-License-Identifier: Apache-2.0
// Shows one znode, current or as of a zxid, with its actions. It updates when the znode changes.
import {ask, authorised, below, button, copy, count, curl, encodePath, isWithin, linkTo, make, may, nameOf, ownerOf, parentOf, pathText, plural, redraw, say, znode} from './base.js';
import {draftOf} from './draft.js';
import {lookBack} from './history.js';
import {isJson} from './text.js';
import {ago, download, drawDump, drawFacts, drawLines, drawText} from './value.js';

const AGAIN_MS = 2000; // after a failed read, or a change below the znode

export function openNode(shell) {
	const article = make('article');
	let reply = null; // the last one: {data, etag, zxid}, or a Problem
	let node = null; // its data
	let path = '/';
	let at = ''; // the zxid to show; '': the current state
	let view = ''; // the selected tab; '': the first
	let how = {}; // display options: {sought, whole}
	let known = new Map(); // old values, for history.js
	let past = null; // the result of lookBack()
	let looking = null; // the URL being read
	let again = false;
	let editing = null;
	let stale = false; // the last read got no reply
	let timer = 0;

	const mayWrite = () => !at && !shell.readOnly() && may('write', path);
	const place = () => znode(path) + (at && `?at=${at}`);

	const breadcrumbs = () => {
		const names = path.split('/').slice(1, -1);
		return make('h1', names.map((name, i) => make('a', {href: linkTo('/' + names.slice(0, i + 1).join('/'))}, pathText(`/${name}`))), pathText(`/${nameOf(path)}`));
	};

	function heading() {
		const editable = mayWrite() && node.encoding !== 'base64';
		return make('div.title', breadcrumbs(), !at && make('a.act', {href: `#compare${encodePath(path)}`}, 'Compare'),
			mayWrite() && !node.stat.ephemeralOwner && button('New child', 'n', create), mayWrite() && path !== '/' && button('Delete…', '', remove, '.quiet'),
			editable && button('Edit', 'e', edit, '.main'), at && past.mayWrite && button('Restore…', '', past.restore, '.main'));
	}

	function sentence() {
		const {stat} = node;
		if (at) return make('p.soft', `Version ${count(stat.version)}, as it was at zxid ${count(Number(at))}. `, make('a.go-on', {href: linkTo(path)}, 'What is there now'));
		const parts = [`Version ${count(stat.version)}`, stat.mtime > 0 && [`, ${stat.version === 0 ? 'created' : 'changed'} `, ago(stat.mtime)]];
		if (past?.version === stat.version && past.user) parts.push(` by ${past.user}`);
		if (stat.numChildren) parts.push(`, with ${stat.numChildren === 1 ? 'one child' : `${count(stat.numChildren)} children`}`);
		parts.push('.');
		if (stat.ephemeralOwner)
			parts.push(' It ends with session ', make('a.go-on.own', {href: `#sessions/${stat.ephemeralOwner}`}, ownerOf(stat.ephemeralOwner, () => node && !editing && draw()) ?? stat.ephemeralOwner), '.');
		if (shell.locks().some((lock) => lock.path === path)) parts.push(' It is a lock: ', make('a.go-on', {href: `#locks${encodePath(path)}`}, 'see who holds it'), '.');
		return make('p.soft', parts);
	}

	// Returns the tabs as [name, draw function].
	function views() {
		const text = node.data ?? '';
		const shown = {...how, showAll: () => { how.whole = true; draw(); }};
		const about = ['All facts', () => drawFacts(node.stat, reply.etag)];
		if (node.encoding === 'base64') return [['Bytes', () => drawDump(node)], about];
		const json = isJson(text);
		return [past?.compare && ['Beside now', past.compare], [json ? 'JSON' : 'Text', () => drawLines(text, shown, past ?? {})],
			json && ['Bytes as stored', () => drawText(text, shown)], about].filter(Boolean);
	}

	function draw() {
		article.inert = false;
		if (!article.isConnected) return;
		shell.setRequest(curl(place()), path);
		if (!node) return drawMissing();
		const all = views();
		const chosen = all.find(([name]) => name === view) ?? all[0];
		const tab = (each) => make('button', {role: 'tab', 'aria-selected': each === chosen, onclick: () => { view = each === all[0] ? '' : each[0]; draw(); }}, each[0]);
		const tools = [plural(node.stat.dataLength, 'byte'), node.data && node.encoding !== 'base64' && button('Copy value', '', () => copy(node.data, 'the value')),
			node.data && button('Download', '', () => download(nameOf(path), node))];
		redraw(article, heading(), sentence(), stale && make('p.own', 'This may be old: the node does not answer.'), make('div.views', make('div', {role: 'tablist'}, all.map(tab)), make('div', tools)), chosen[1](), past?.section);
		if (how.unseen) article.querySelector('.sought')?.scrollIntoView({block: 'center'});
		how.unseen &&= !past;
	}

	function drawMissing() {
		const missing = reply.status === 404;
		const [there, name] = at ? [path, 'What is there now'] : missing ? [parentOf(path), ['Go to ', pathText(parentOf(path))]] : ['/', 'Go to the first page'];
		redraw(article, make('div.title', breadcrumbs(), missing && mayWrite() && button('Create', 'n', create, '.main')),
			make('p.soft', missing ? 'There is no such znode. ' : `${reply.message} `, make('a.go-on', {href: linkTo(there)}, name)), past?.section);
	}

	// ---- Actions ------------

	const copyRequest = () => copy(authorised(curl(place())), 'the command');

	async function openEditor(what) {
		const page = path;
		const {openEdit} = await import('./edit.js');
		if (editing || page !== path || !article.isConnected) return;
		article.inert = false;
		editing = openEdit(article, shell, {...what, page}, (target) => {
			editing = past = null;
			if (!target && node) draw(); // show the old value until the node replies
			if (target && target !== path) location.hash = linkTo(target);
			else show(path);
		});
	}

	const edit = () => node && !editing && mayWrite() && node.encoding !== 'base64' && openEditor({path, node, etag: reply.etag, select: how.sought});
	const create = () => !editing && mayWrite() && openEditor({path: reply?.status === 404 ? path : below(path, ''), create: true});

	// The user may navigate away before confirming, or during the delete.
	const remove = () => shell.attempt(async () => {
		const doomed = path;
		const deleted = await (await import('./delete.js')).remove(doomed);
		if (deleted && path === doomed && article.isConnected) location.hash = linkTo(parentOf(doomed));
	});

	// ---- Loading ----------

	// Draws the value as soon as it arrives, and again with its history.
	async function look(asked) {
		const answer = await ask('GET', asked).catch((problem) => problem);
		const refused = answer.status >= 400 && answer.status < 500 && answer.status !== 429;
		const silent = !answer.data && !refused;
		if (asked === place() && editing && !silent) [reply, node] = [answer, answer.data]; // so that the page follows a znode that opened with a draft
		if (asked !== place() || editing) return;
		stale = silent;
		if (silent) followSoon();
		if (node && silent) return draw();
		const before = node;
		reply = answer;
		node = reply.data ?? null;
		if (!past && !at) draw();
		const found = await lookBack({path, at, node, before, known}, shell, () => at ? location.assign(linkTo(path)) : follow(), () => past && !editing && draw()).catch(() => ({}));
		if (asked !== place() || editing) return;
		past = found;
		draw();
		if (node && before && node.stat.mzxid !== before.stat.mzxid) say(`${path} has changed, version ${node.stat.version}`);
	}

	function followSoon() {
		timer ||= setTimeout(() => {
			timer = 0;
			if (article.isConnected) follow().then(shell.watch);
		}, AGAIN_MS);
	}

	// Runs only one read of a URL at a time.
	async function follow() {
		const asked = place();
		again = looking === asked;
		if (again) return;
		looking = asked;
		do {
			again = false;
			await look(asked);
		} while (again && asked === place());
		if (looking === asked) looking = null;
	}

	// `query` may have `at`, `find`, or `new` to create a child.
	async function show(next, query = new URLSearchParams()) {
		const moment = query.get('at') ?? '';
		if (editing && next === path) return;
		if (path !== next || at !== moment) {
			article.inert = true; // its buttons still belong to the previous znode
			past = node = reply = null;
			known = new Map();
			how = {};
		}
		if (query.has('find')) [how, view] = [{sought: query.get('find'), unseen: true}, ''];
		path = next;
		at = moment;
		editing = null;
		const draft = !at && draftOf(path);
		if (draft || query.has('new')) await (draft ? openEditor(draft) : create());
		await follow();
	}

	function onEvent(event) {
		if (event.path !== path || event.zxid <= reply?.zxid) return;
		if (editing) editing.onChange(event);
		else follow();
	}

	return {
		article, show, follow, onEvent, busy: () => Boolean(editing),
		// For the history. A refused path has no stream, but the feed reports a changed access list as skipped events.
		onFeed: (recent) => !editing && (reply?.status === 403 || recent.some((event) => event.path && event.zxid > reply?.zxid && isWithin(event.path, path))) && followSoon(),
		mayLeave: () => editing?.mayLeave() ?? true,
		paths: () => node || reply?.status === 404 ? {[path]: reply.zxid} : {}, // a refused path would end the watch stream that all tabs share
		keys: {c: copyRequest, y: () => copy(path, 'the path'), e: edit, n: create},
	};
}
