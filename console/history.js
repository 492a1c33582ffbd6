// SPDX-License-Identifier: Apache-2.0
// A znode's history: its changes, and an old version beside the current one.
import {button, change, lately, linkTo, make, pathText, read, resource, timeOf, znode} from './base.js';
import {differences, drawDifference, linesOf} from './text.js';

const SHOWN = 20; // changes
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
	const [old, now] = [before, after].map((text) => linesOf(text ?? '').map((line) => line.replace(/,$/, '')));
	return differences(old, now).flatMap(({from, to, at, lines}) => to - from === lines.length
		? lines.map((line, i) => pieceOf([old[from + i]], [line], at + i)) : pieceOf(old.slice(from, to), lines, at)).filter(({was, is}) => was !== is);
}

const short = (text) => text.length > PIECE_MAX ? `${text.slice(0, PIECE_MAX)}…` : text;
const tell = ({name, was, is}, i) => [i > 0 && ', ', name && make('span.soft', `${name} `), was && make('s', short(was)), ` ${short(is)}`];
const tellFirst = (pieces) => [...pieces.slice(0, 3).map(tell), ...pieces.length > 3 ? [make('span.soft', ` and ${pieces.length - 3} more`)] : []];
export const isText = (...values) => values.every((value) => value && value.encoding !== 'base64');

// Describes a summary's change in one line. Empty if its values are unknown.
export const describe = ({before, after}) => isText(before, after) ? tellFirst(changesIn(before.data, after.data)) : [];

export const valuesAround = ({path, zxid}) => Promise.all([zxid - 1, zxid].map((at) => read(`${znode(path)}?at=${at}`)));

// Describes any change in several lines. Needs the old values.
export async function whatChanged(event) {
	const [was, is] = await valuesAround(event);
	return isText(was, is) ? changesIn(was.data, is.data).map((piece) => make('p.mono', tell(piece, 0))) : [];
}

// undo.js is loaded later, because the first page does not need it.
export const undo = (item, shell, done) => shell.attempt(async () => await (await import('./undo.js')).undo(item) && done());
const restore = (path, zxid, shell, done) => shell.attempt(async () => await (await import('./undo.js')).restore(path, zxid) && done());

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
