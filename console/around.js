// SPDX-License-Identifier: Apache-2.0
// The parts around a screen: the status line with ten minutes of changes, and the tree's right column.
import {button, clock, count, drawing, encodePath, gigabytes, linkTo, linkToTime, make, now, pathText, read, redraw, resource, since, span, timeOf} from './base.js';
import {goOnAt} from './draft.js';

const LEAST_MS = 60000; // the shortest time axis
const PAST_ENTRIES = 200; // changes read for a lock's history
const PASTS_KEPT = 100; // holders whose lock's history is remembered
const READER = /__rlock__|__READ__/; // in the name of a lock entry
const WIDTH = 1200; // of a curve's viewBox

// ---- Curves ----

// Returns [[time, changes per second]], smoothed over a few samples.
export function ratesOf(points) {
	return points.slice(1).map((point, i) => {
		const from = points[Math.max(0, i - 3)];
		return [point.time, 1000 * (point.zxid - from.zxid) / (point.time - from.time)];
	});
}

// Curves begin when the first tab was opened, so that the axis is no longer than the data.
let begun = Date.now();
export const spanOf = () => Math.max(LEAST_MS, Date.now() - begun);
const placeOf = (time) => 1 - (Date.now() - time) / spanOf();

// Returns an SVG path through [time, value] points, with gaps at null values.
export function line(values, top, height) {
	const pen = (i) => (values[i - 1]?.[1] ?? null) === null ? 'M' : 'L';
	return values.map(([time, value], i) => value === null ? '' : `${pen(i)}${(WIDTH * placeOf(time)).toFixed(1)},${(height - 2 - (height - 6) * value / top).toFixed(1)}`).join('');
}

// Returns a round maximum for the axis.
export function scaleOf(values, least) {
	const most = Math.max(least, ...values.map(([, value]) => value ?? 0));
	const step = 10 ** Math.floor(Math.log10(most));
	return step * [1, 2, 5, 10].find((factor) => factor * step >= most);
}

export const lastOf = (values) => values.at(-1)?.[1] ?? null;
export const rateText = (rate) => rate === null ? '–' : rate.toLocaleString('en', {maximumFractionDigits: rate < 10 ? 1 : 0});
export const timeText = (ms) => `${ms < 10 ? ms.toFixed(1) : Math.round(ms)} ms`;

// ---- The status line -----------

const named = (members) => members.map((member) => `n${member.id}`).join(', ').replace(/, ([^,]*)$/, ' and $1');

export const readyVoters = (members) => members.filter((member) => member.role !== 'spare' && member.ready);

export function healthOf({members, full: refuses, leader, tolerates, voters, missing_links: links = []}) {
	const link = links[0];
	const [well, ill] = [true, false].map((ready) => members.filter((member) => member.ready === ready));
	const full = members.filter((member) => member.disk_full && member.ready);
	const absent = `${named(ill)} ${ill.length === 1 ? 'is' : 'are'} not ready`;
	if (leader === null) return 'There is no leader, so writes are not possible.';
	if (readyVoters(members).length <= voters / 2) return `${absent}, so writes have stopped, or are about to.`;
	if (full.length) return `The disk of ${named(full)} is full${refuses ? ', so only reads and deletes are possible' : ''}.`;
	if (link) return `The link between n${link[0]} and n${link[1]} is missing${tolerates || voters === 1 ? '' : ', and no voter may fail now'}.`;
	if (!ill.length) return members.length === 1 ? `n${leader} serves alone.` : `All ${members.length} nodes serve.`;
	return `${absent}. ${named(well)} ${well.length === 1 ? 'serves' : 'serve'}${tolerates || voters === 1 ? '' : ', and no voter may fail now'}.`;
}

function agreement({members, leader, voters, missing_links: links = []}) {
	const ready = readyVoters(members).length;
	const well = ready >= voters && leader !== null && !links.length;
	const nodes = voters === 1 ? ' node serves' : ' nodes agree';
	return make(well ? 'span.well' : 'span.ill', make('b', `${ready} of ${voters}`), nodes,
		leader === null ? [', ', make('b', 'no node'), ' leads'] : voters > 1 && [', ', make('b', `n${leader}`), ' leads'],
		links.length > 0 && [', ', make('b', links.length === 1 ? 'a link' : `${links.length} links`), ' missing']);
}

// Places text on the time axis. Near the right end, it is to the left of its time.
export const at = (tag, time, text) => make(placeOf(time) > 0.6 ? `${tag}.late` : tag, {style: {left: `${100 * placeOf(time)}%`}}, text);

function water(state) {
	const rates = ratesOf(state.points);
	const mark = state.marks.at(-1);
	const shape = line(rates, scaleOf(rates, 10), 30);
	const first = rates[0] ? WIDTH * placeOf(rates[0][0]) : WIDTH;
	const onclick = ({clientX, currentTarget}) => {
		const {right, width} = currentTarget.getBoundingClientRect();
		location.hash = linkToTime(now() - spanOf() * (right - clientX) / width);
	};
	return make('figure', {title: 'Click to see what changed before that moment', onclick}, drawing(30, 'Changes per second', shape && `${shape}H1210V40H${first.toFixed(1)}Z`), mark && at('figcaption', mark.time, mark.text));
}

export function drawTide(tide, state) {
	begun = state.points[0]?.time ?? begun;
	const write = state.times.findLast((each) => each.write !== null)?.write;
	tide.replaceChildren(make('p', agreement(state.cluster)), water(state), make('p.rare',
		state.points.length > 1 && make('span', make('b', rateText(lastOf(ratesOf(state.points)))), ' writes/s'),
		write !== undefined && make('span', '99 % within ', make('b', timeText(write)))));
}

// Replaces the status line when the node is silent or has no leader, and links to the other nodes.
export function drawSilence(tide, state) {
	const {cluster, heard, asked, failed} = state;
	const others = (cluster?.members ?? []).filter((member) => member.id !== cluster.node && member.client?.startsWith('http'));
	const links = others.flatMap((member, i) => [i ? ' or ' : '', make('a.go-on', {href: `${member.client}/console/${location.hash}`,
		onclick: (event) => goOnAt(event.target.href) && event.preventDefault()}, `n${member.id}`)]);
	const waited = make('span', `${cluster ? `n${cluster.node}` : 'The node'} ${failed ? 'has not answered' : 'answers, but has had no leader'} for ${span(Date.now() - (heard || asked))}. It is asked again every 2 s.`);
	redraw(tide, make('p', make('span.ill', make('b', heard ? `Last heard ${clock(heard)}` : 'Not heard yet'))),
		make('p.mid', waited, links.length > 0 && make('span', 'Continue at ', links)));
}

// Replaces the status line when the node answers, but a stream is silent.
export const drawStall = (tide) => redraw(tide, make('p', make('span.ill', make('b', 'Not live'))),
	make('p.mid', make('span', 'The stream of changes is silent. '), make('span', 'The page is read again every 12 s.')));

// ---- Sessions and locks ----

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

function lockLine(lock, onRead) {
	const {path, held, waits} = lock;
	const {handover} = pastOf(lock, onRead);
	return make('li', make('p', make('a.mono', {href: `#locks${encodePath(path)}`}, pathText(path)), make('span', handover ? since(handover) : askedText(held[0]))),
		make('p', make('b.own', holdersOf(held).join(', ')), make('span', waits ? `${waits} wait` : `token ${held[0].token}`)));
}

// ---- The right column ----

export const signs = {created: ['+', 'made'], changed: ['~', 'set'], deleted: ['−', 'gone']};

function eventLine(event) {
	if (event.event === 'skipped') return make('li', make('time', clock(event.time)), make('b'), make('span.soft', event.count ? `${count(event.count)} more` : 'more'));
	const [sign, kind] = signs[event.event];
	return make('li', timeOf(event.time, clock(event.time)), make(`b.${kind}`, {title: event.event}, sign),
		make('a', {href: linkTo(event.path), title: event.path}, make('bdi', {dir: 'ltr'}, pathText(event.path.slice(1).replace(/[^/]*__lock__\d+$/, '…') || '/'))));
}

// An unreachable member has no round trip time, and its other figures are from its last report.
export const figuresOf = (member, {node}) => ({rtt: member.rtt_ms, free: member.id === node || member.rtt_ms !== null ? member.disk_free_bytes : null});

function nodeLine(member, cluster) {
	const {rtt, free} = figuresOf(member, cluster);
	return make('tr', make('th', `n${member.id}`), make(member.ready ? 'td' : 'td.own', {title: member.reason}, !member.ready ? 'not ready' : member.id === cluster.leader ? 'leads' : 'in step'),
		make('td', rtt === null ? '' : timeText(rtt)),
		make(member.disk_full ? 'td.own' : 'td', free === null ? '' : `${gigabytes(free)} ${member.disk_full ? 'left' : 'free'}`));
}

export function openAround() {
	const feed = make('ul.feed');
	const nodes = make('table.nodes');
	const held = make('section', {hidden: true});
	const pauseButton = button('Pause ', 'p', () => pause());
	let all = []; // locks
	let paused = false;
	let recent = [];
	let why = ''; // why events are unavailable

	function onFeed(news, refused) {
		recent = news;
		why = refused;
		if (!paused) redraw(feed, recent.length ? recent.slice(0, 12).map(eventLine) : make('li.soft', why || 'Nothing lately.'));
	}

	function pause() {
		paused = !paused;
		pauseButton.firstChild.data = paused ? 'Resume ' : 'Pause ';
		onFeed(recent, why);
	}

	function drawLocks() {
		held.hidden = !all.length;
		redraw(held, make('h2', 'Locks ', make('a', {href: '#locks'}, `All ${count(all.length)}`)), make('ul.held', all.slice(0, 4).map((lock) => lockLine(lock, drawLocks))));
	}

	onFeed([], '');
	return {
		aside: make('aside', make('section', make('h2', 'Happening now ', pauseButton), feed), held,
			make('section', make('h2', 'Nodes ', make('a', {href: '#cluster'}, 'Details')), nodes)),
		pause, onFeed,
		onState({cluster, locks}) {
			nodes.replaceChildren(...cluster.members.map((member) => nodeLine(member, cluster)));
			all = locksOf(locks);
			drawLocks();
		},
	};
}
