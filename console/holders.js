// SPDX-License-Identifier: Apache-2.0
// The holders of locks: their names, and how long they have held a lock.
import {encodePath, make, may, pathText, read, resource, since, span} from './base.js';

const PAST_ENTRIES = 200; // changes read for a lock's history
const PASTS_KEPT = 100; // holders whose lock's history is remembered
const CLIENTS_KEPT = 5000; // sessions whose client's name is remembered
const CLIENTS_ASKED = 50; // sessions that wait to be read
const READER = /__rlock__|__READ__/; // in the name of a lock entry

// `ends` says what happens at the timeout.
export const keptBy = ({bound, node, timeout_ms: timeout}, ends) => ['Kept by', bound ? `its connection to n${node}; ${ends} ${span(timeout)} after that is lost` : `its renewals; ${ends} ${span(timeout)} after the last one`];

// Sessions are read one at a time, so that the browser's few connections stay free for the rest of the page.
const clients = new Map(); // session id -> its name or address; undefined until it is read
let asked = 0;
let lastAsked = Promise.resolve();

/** Returns a session's name or address, if it is known. Otherwise begins to read it. @param {string} id @returns {string | undefined} */
function clientOf(id) {
	if (clients.has(id) || asked >= CLIENTS_ASKED || !may('read', '/')) return clients.get(id);
	clients.set(id, undefined);
	if (clients.size > CLIENTS_KEPT) clients.delete(clients.keys().next().value);
	asked++;
	lastAsked = lastAsked.then(() => read(`v1/sessions/${id}?limit=1`))
		.then(({name, address}) => clients.set(id, name ?? address), () => clients.delete(id)).then(() => { asked--; });
}

/** Waits until holderOf() knows the sessions of these entries. @param {object[]} places @returns {Promise<void>} */
export async function learnNames(places) {
	const before = asked;
	places.forEach(holderOf);
	if (asked > before) await lastAsked;
}

// The value is {"host","pid","user","command"} from `curlew lock`, or any text. Fields that go to make() must not be
// objects, which it takes for attributes.
export function holderOf(place) {
	try {
		const {host, pid, user, command} = JSON.parse(place.value);
		if (host && typeof host === 'string') return {name: host, pid, where: [host, pid && `process ${pid}`, user && `user ${user}`].filter(Boolean).join(', '), command: command && String(command)};
	} catch {} // not JSON
	return {name: place.value || (place.session ? clientOf(place.session) ?? `session ${place.session}` : 'somebody')};
}

// Returns the names of a lock's entries. If two are equal, it adds the pids or the sessions.
export function holdersOf(places) {
	const holders = places.map(holderOf);
	const alike = new Set(holders.map(({name}) => name)).size < holders.length;
	return holders.map(({name, pid}, i) => {
		const mark = pid ?? places[i].session;
		return alike && mark && !name.endsWith(` ${mark}`) ? `${name} (${mark})` : name;
	});
}

/** Returns a link to an entry's session, or only the text if it has none that the user may read. @param {{session?: string}} place @param {string} text */
export const sessionLink = ({session}, text) => session && may('read', '/') ? make('a.go-on', {href: `#sessions/${session}`}, text) : text;

/** Returns the names of the entries from `first` up to `most`, linked to their sessions. @param {object[]} places @param {number} most @param {number} first */
export const holderLinks = (places, most, first = 0) => [holdersOf(places.slice(0, most)).map((name, i) => i >= first && [i > first && ', ', sessionLink(places[i], name)]),
	places.length > most && ', …'];

// Several entries may hold one lock, the oldest first. Locks with the most waiting clients are first, then the newest.
export function locksOf(places) {
	const locks = new Map();
	for (const place of [...places].sort((one, other) => one.ctime - other.ctime)) {
		const lock = locks.get(place.path) ?? {path: place.path, held: [], waits: place.waiting};
		lock.held.push(place);
		locks.set(place.path, lock);
	}
	return [...locks.values()].sort((one, other) => other.waits - one.waits || other.held[0].ctime - one.held[0].ctime);
}

// Returns when `holder` got its lock, or null if `entries`, oldest first, do not show it. An entry's ctime is when it
// asked. It holds from then on, or from the deletion of the last older entry that blocked it.
function handoverOf(holder, entries) {
	const own = entries.findIndex(({event, path, zxid}) => event === 'created' && (path === holder.path || zxid === holder.token));
	if (own < 0) return null;
	const later = entries.slice(own).map(({event, path, time}) => ({event, time, name: path.replace(/.*\//, '')}));
	const younger = new Set(later.filter(({event}) => event === 'created').map(({name}) => name));
	const [asked] = later;
	const last = later.findLast(({name}) => !younger.has(name) && !name.startsWith('member-') && !(READER.test(name) && READER.test(asked.name)));
	return last && asked.name.startsWith('slots-') ? null : (last ?? asked).time; // in a semaphore, `last` may have held beside it
}

/** Returns a holder with its token or its znode's path, one of which handoverOf() needs. The list of locks has neither
 * for a ZooKeeper client. @param {string} path @param {object} holder @returns {Promise<object>} */
async function entryOf(path, holder) {
	if (holder.token || holder.path !== path) return holder;
	const {held} = await read(resource('locks', path)).catch(() => ({held: []}));
	return held.find(({session, ctime}) => session === holder.session && ctime === holder.ctime) ?? holder;
}

// Returns a lock's earlier holds from the history: {turns: [{begin, length}], newest first; usual: their median
// length; handover: that of its first holder}. `turns` is empty if the lock has several holders, or its holder is
// older than the history.
export async function turnsOf({path, held, waits}) {
	const {changes, denied} = await read(`${resource('history', path)}?limit=${PAST_ENTRIES}`).catch(() => ({changes: []}));
	const entries = changes.filter((change) => change.event !== 'changed' && /^\/[^/]*\d{10}$/.test(change.path.slice(path.length))).reverse();
	const created = new Set(entries.filter(({event}) => event === 'created').map((entry) => entry.path));
	const queue = entries.map((entry) => entry.path).filter((entry) => !created.has(entry));
	const turns = [];
	let [begin, crowded] = [null, false];
	for (const {event, path: entry, time} of entries) {
		if (event === 'deleted' && entry === queue[0] && begin) turns.unshift({begin, length: time - begin});
		if (event === 'created' ? !queue.length : entry === queue[0]) begin = time;
		if (event === 'created') crowded = queue.push(entry) > 1 || crowded;
		else queue.splice(queue.indexOf(entry), 1);
	}
	const known = held.length === 1 && held[0].ctime >= entries[0]?.time && (!crowded || waits > 0) && !entries.some((entry) => READER.test(entry.path));
	const lengths = turns.map(({length}) => length).sort((a, b) => a - b);
	const handover = denied?.length ? null : handoverOf(await entryOf(path, held[0]), entries);
	return known ? {turns, handover, usual: lengths.length >= 3 && lengths[lengths.length >> 1]} : {turns: [], handover};
}

// Returns the result of turnsOf(), or {} until it is read; `onRead` is called then. A history costs the node a scan, so
// it is read once for each holder, and only if clients wait.
const pasts = new Map(); // lock and holder -> {past, readers: the callbacks that wait for it}
export function pastOf(lock, onRead) {
	const {token, session, ctime} = lock.held[0];
	const key = `${token || session} ${ctime} ${lock.path}`;
	if (lock.waits && !pasts.has(key)) {
		const fresh = {past: {}, readers: new Set()};
		pasts.set(key, fresh);
		turnsOf(lock).then((past) => {
			fresh.past = past;
			for (const reader of fresh.readers) reader();
			fresh.readers.clear();
		});
		if (pasts.size > PASTS_KEPT) pasts.delete(pasts.keys().next().value);
	}
	const {past = {}, readers} = pasts.get(key) ?? {};
	if (!past.turns) readers?.add(onRead);
	return past;
}

export const askedText = ({ctime}) => `asked ${since(ctime)} ago`;

export function lockLine(lock, onRead) {
	const {path, held, waits} = lock;
	const {handover} = pastOf(lock, onRead);
	return make('li', make('p', make('a.mono', {href: `#locks${encodePath(path)}`}, pathText(path)), make('span', handover ? since(handover) : askedText(held[0]))),
		make('p', make('b.own', holderLinks(held, 5)), make('span', waits ? `${waits} wait` : held[0].token > 0 && `token ${held[0].token}`)));
}
