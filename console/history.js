// SPDX-License-Identifier: Apache-2.0
// A znode's history: its changes, an old version beside the current one, undo and restore.
import {ask, button, change, lately, linkTo, make, pathText, plural, read, resource, timeOf, znode} from './base.js';
import {apply, differences, drawDifference, isJson, linesOf, merge, packerOf} from './text.js';

const SHOWN = 20; // changes
const TOLD_MAX = 40000; // characters in both values; longer ones are not compared in a list
const PIECE_MAX = 200; // characters of an old or new part in a list
const NAMED = 10; // paths listed when a restore is confirmed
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
	const [old, now] = [before, after].map((text) => linesOf(text ?? '').map((line) => line.replace(/,$/, '')));
	return differences(old, now).flatMap(({from, to, at, lines}) => to - from === lines.length
		? lines.map((line, i) => pieceOf([old[from + i]], [line], at + i)) : pieceOf(old.slice(from, to), lines, at)).filter(({was, is}) => was !== is);
}

const short = (text) => text.length > PIECE_MAX ? `${text.slice(0, PIECE_MAX)}…` : text;
const tell = ({name, was, is}, i) => [i > 0 && ', ', name && make('span.soft', `${name} `), was && make('s', short(was)), ` ${short(is)}`];
const tellFirst = (pieces) => [...pieces.slice(0, 3).map(tell), ...pieces.length > 3 ? [make('span.soft', ` and ${pieces.length - 3} more`)] : []];
const isText = (...values) => values.every((value) => value && value.encoding !== 'base64');

// Describes a summary's change in one line. Empty if its values are unknown.
export const describe = ({before, after}) => isText(before, after) ? tellFirst(changesIn(before.data, after.data)) : [];

const valuesAround = ({path, zxid}) => Promise.all([zxid - 1, zxid].map((at) => read(`${znode(path)}?at=${at}`)));

// Describes any change in several lines. Needs the old values.
export async function whatChanged(event) {
	const [was, is] = await valuesAround(event);
	return isText(was, is) ? changesIn(was.data, is.data).map((piece) => make('p.mono', tell(piece, 0))) : [];
}

// ---- Undo and restore ----

const undoTarget = (path, zxid) => `${resource('history', path)}?at=${zxid}&inexact`;
const planOfAnySize = async (path, zxid) => (await ask('POST', `${undoTarget(path, zxid)}&dry&limit=1000`)).data;
const listOf = (paths) => [paths.slice(0, NAMED).map((each, i) => [i > 0 && ', ', pathText(each)]), paths.length > NAMED && ` and ${paths.length - NAMED} more`];
const shellWord = (text) => /^[\w/.:@=,+-]+$/.test(text) ? text : `'${text.replace(/'/g, "'\\''")}'`;
const commandFor = (path, zxid, options = '') => make('code', `curlew undo ${options}--to ${zxid} ${shellWord(path)}`);

const tellSpared = (spared, path, zxid) => [`${plural(spared, 'znode')} with a ttl ${spared === 1 ? 'stays' : 'stay'} unchanged, to protect the leases of other clients. To restore leases too, run `,
	commandFor(path, zxid, '--leases ')];

function describePlan({created, changed, deleted, paths, spared, lists, opened}, path, zxid) {
	return [make('p', 'This undoes all later changes at and below ', pathText(path), '.'),
		make('p', `${plural(created, 'znode')} created again, ${changed} changed, ${deleted} deleted: `, listOf(paths), '.'),
		lists?.length > 0 && make('p', 'These znodes get their earlier access list back: ', listOf(lists), '.'),
		opened && make('p', pathText(opened), ' has got more readers since then, so they will see what is restored below it.'),
		spared > 0 && make('p', tellSpared(spared, path, zxid))];
}

// Restores a subtree in one transaction. Asks again if the data changes while the dialog is open.
async function restoreAtOnce(path, zxid, shell, done) {
	const target = undoTarget(path, zxid);
	for (let again = false; ; again = true) {
		const {data: plan} = await ask('POST', `${target}&dry`);
		if (!plan.paths.length) return shell.tell(plan.spared ? ['Nothing was restored. ', tellSpared(plan.spared, path, zxid)] : 'Nothing to restore: the data is the same as it was then.');
		const text = [again && make('p.own', 'Nothing was restored, because the data has just changed.'), describePlan(plan, path, zxid)];
		if (!await shell.confirm('Restore', text, plan.deleted > 0)) return;
		if (await change('POST', `${target}&seen=${plan.zxid}`).catch((problem) => problem.status !== 412 && Promise.reject(problem))) return done();
	}
}

// Restores a subtree to its state at `zxid`. A restore of several transactions is left to the command, which can finish
// it after an interruption.
const restore = (path, zxid, shell, done) => shell.attempt(() => restoreAtOnce(path, zxid, shell, done).catch(async (problem) => {
	if (problem.slug !== 'too-many-nodes' || problem.outcome === 'unknown') throw problem;
	const {paths} = await planOfAnySize(path, zxid);
	shell.tell([`Nothing was changed, because ${plural(paths.length, 'znode')} are too much for one transaction. To restore them in parts, run `, commandFor(path, zxid)]);
}));

// Returns whether a plain write may bring back text from before the change. It may not if the znode was created again,
// or if the node's own undo would refuse, warn of an access list or restore it, or spare it as a lease.
async function mayWriteBack({path, zxid}, node) {
	if (node.stat.czxid >= zxid) return false;
	const plan = await planOfAnySize(path, zxid - 1).catch(() => null);
	return plan !== null && !plan.opened && !plan.lists?.includes(path) && (plan.paths.includes(path) || !plan.spared);
}

// Undoes one change of a summary. If its values are known, later changes to other lines stay.
export function undo(item, shell, done) {
	const {path, zxid} = item;
	return shell.attempt(async () => {
		const [before, after] = item.before && item.after ? [item.before, item.after] : await valuesAround(item).catch(() => []);
		if (!isText(before, after)) return restore(path, zxid - 1, shell, done);
		const {data: node, etag} = await ask('GET', znode(path));
		const [old, then, now] = [before, after, node].map(({data}) => data ?? '');
		const merged = merge(then, old, now);
		const whole = now === then || merged.clash || !isText(node) || (isJson(old) && !isJson(apply(merged)));
		const body = whole ? old : (packerOf(now) || String)(apply(merged));
		if (body === now) return shell.tell('Nothing to undo: the value does not have this change.');
		if (!await mayWriteBack(item, node)) return restore(path, zxid - 1, shell, done);
		const later = now !== then && (whole ? 'It was changed again in the same place. Those later changes are undone too.' : 'Later changes of other lines stay.');
		if (!await shell.confirm('Undo the change', [make('p.mono', pathText(path)), make('p', later), drawDifference(now, body, ['now', 'after undo'])])) return;
		// If-Match does not notice a change of the access list.
		if (!await mayWriteBack(item, node)) return restore(path, zxid - 1, shell, done);
		await change('PUT', znode(path), {body, headers: {'If-Match': etag}});
		done();
	});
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

// Reads the history at and below `path`. `node` is the znode shown, current or as of zxid `at`, and `before` the one
// shown previously. Returns the `section`, and for the znode's last change `version`, `user`, `time` and `marks` (a Map
// of line -> old text). Calls `done` after a write.
export async function lookBack({path, at, node, before, known = new Map()}, shell, done) {
	const target = resource('history', path);
	const [{changes, kept, next, from}, rights, now] = await Promise.all([read(`${target}?limit=${SHOWN}`), read(`v1/whoami?path=${encodeURIComponent(path)}`),
		at ? read(znode(path)).catch(() => null) : node]);
	const mayWrite = !shell.readOnly() && ['write', 'admin'].includes(rights.may);
	// A recorded history begins when it is switched on. Another one may go back further.
	if (kept && !next && changes.length < SHOWN) changes.push(...(await read(`${target}?at=${from}&limit=${SHOWN - changes.length}`)).changes);
	const own = changes.filter((each) => each.path === path);
	await addPieces(own, {path, node, before, known}, now);
	if (kept && !next && changes.at(-1)?.zxid > from && own.at(-1)?.event !== 'created') changes.push({path, event: 'before', zxid: changes.at(-1).zxid - 1});

	// Outside a recorded history, ephemeral znodes and the entries of locks and groups have no old values.
	const lasts = (each) => (kept && each.zxid >= from) || !(node?.stat.ephemeralOwner || ENTRY.test(each.path));
	const addressOf = (each) => linkTo(each.path) + (lasts(each) ? `?at=${each.event === 'deleted' ? each.zxid - 1 : each.zxid}` : '');
	const back = (each) => make('button', {'aria-label': `Restore the state ${each.time ? `of ${lately(each.time)}, zxid ${each.zxid}` : 'before these changes'}`,
		onclick: () => restore(path, each.zxid, shell, done)}, 'Restore');
	const row = (each, i) => make('tr', {'aria-current': String(each.zxid) === at}, make('td', each.version), make('td', each.time && timeOf(each.time)), make('td', each.user),
		make('td.mono', make('a', {href: addressOf(each)}, each.pieces?.length ? tellFirst(each.pieces) : each.event, each.path !== path && [' ', pathText(each.path)])),
		make('td', i === 0 ? 'now' : mayWrite && lasts(each) && each.zxid < changes[i - 1].zxid && back(each)));
	const more = make('span', own[1] && make('a', {href: addressOf(own[1])}, 'Compare versions'),
		!kept && mayWrite && (rights.access === 'open' || rights.grants['/'] === 'admin') && path !== '/' && button('Keep old values', '', () => shell.attempt(() => change('PUT', target).then(done))));

	return {
		...own[0], mayWrite, marks: new Map(at || own[0]?.zxid !== node?.stat.mzxid ? [] : own[0]?.pieces.map((piece) => [piece.at, short(piece.was)])),
		compare: at && (() => drawDifference(node.data ?? '', now?.data ?? '', ['then', 'now'])), restore: () => restore(path, at, shell, done),
		section: make('section.history', make('h2', changes.length ? 'History' : 'No changes lately', more), make('table', changes.map(row))),
	};
}
