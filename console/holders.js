// SPDX-License-Identifier: Apache-2.0
// The holders of locks: their names, and how long they have held a lock.
import {encodePath, make, pathText, read, resource, since, span} from './base.js';

const PAST_ENTRIES = 200; // changes read for a lock's history
const PASTS_KEPT = 100; // holders whose lock's history is remembered
const READER = /__rlock__|__READ__/; // in the name of a lock entry

// `ends` says what happens at the timeout.
export const keptBy = ({bound, node, timeout_ms: timeout}, ends) => ['Kept by', bound ? `its connection to n${node}; ${ends} ${span(timeout)} after that is lost` : `its renewals; ${ends} ${span(timeout)} after the last one`];

// The value is {"host","pid","user","command"} from `curlew lock`, or any text. Fields that go to make() must not be
// objects, which it takes for attributes.
export function holderOf(place) {
	try {
		const {host, pid, user, command} = JSON.parse(place.value);
		if (host && typeof host === 'string') return {name: host, pid, where: [host, pid && `process ${pid}`, user && `user ${user}`].filter(Boolean).join(', '), command: command && String(command)};
	} catch {} // not JSON
	return {name: place.value || 'somebody'};
}

// Returns the names of a lock's entries. If two are equal, it adds the pids.
export function holdersOf(places) {
	const holders = places.map(holderOf);
	const alike = new Set(holders.map(({name}) => name)).size < holders.length;
	return holders.map(({name, pid}) => alike && pid ? `${name} (${pid})` : name);
}

// Several entries may hold one lock. Locks with the most waiting clients are first, then the newest.
export function locksOf(places) {
	const locks = new Map();
	for (const place of places) {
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
	const handover = denied?.length ? null : handoverOf(held[0], entries);
	return known ? {turns, handover, usual: lengths.length >= 3 && lengths[lengths.length >> 1]} : {turns: [], handover};
}

// Returns the result of turnsOf(), or {} until it is read; `onRead` is called then. A history costs the node a scan, so
// it is read once for each holder, and only if clients wait.
const pasts = new Map(); // holder's token -> {past, readers: the callbacks that wait for it}
export function pastOf(lock, onRead) {
	const {token} = lock.held[0];
	if (lock.waits && !pasts.has(token)) {
		const fresh = {past: {}, readers: new Set()};
		pasts.set(token, fresh);
		turnsOf(lock).then((past) => {
			fresh.past = past;
			for (const reader of fresh.readers) reader();
			fresh.readers.clear();
		});
		if (pasts.size > PASTS_KEPT) pasts.delete(pasts.keys().next().value);
	}
	const {past = {}, readers} = pasts.get(token) ?? {};
	if (!past.turns) readers?.add(onRead);
	return past;
}

export const askedText = ({ctime}) => `asked ${since(ctime)} ago`;

export function lockLine(lock, onRead) {
	const {path, held, waits} = lock;
	const {handover} = pastOf(lock, onRead);
	return make('li', make('p', make('a.mono', {href: `#locks${encodePath(path)}`}, pathText(path)), make('span', handover ? since(handover) : askedText(held[0]))),
		make('p', make('b.own', holdersOf(held).join(', ')), make('span', waits ? `${waits} wait` : `token ${held[0].token}`)));
}
