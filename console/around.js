// SPDX-License-Identifier: Apache-2.0
// The parts around a screen: the status line with ten minutes of changes, and the tree's right column.
import {button, clock, count, drawing, gigabytes, linkTo, linkToTime, make, now, pathText, redraw, timeOf} from './base.js';
import {goOnAt} from './draft.js';
import {lockLine, locksOf} from './holders.js';

const LEAST_MS = 60000; // the shortest time axis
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

/** Returns whether the node hears from a member. @param {Record<string, any>} member @param {{node: number}} cluster */
export const isHeard = (member, {node}) => member.id === node || member.ready || member.rtt_ms !== null;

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

// Replaces the status line in an outage. It links to the other nodes, except those that the last status reports as
// silent. It names moments, not durations: the page may have been opened long after the outage began.
/** @param {Element} tide @param {Record<string, any>} state @param {string} head @param {string} sentence */
function drawOutage(tide, {cluster, points}, head, sentence) {
	begun = points[0]?.time ?? begun;
	const others = (cluster?.members ?? []).filter((member) => member.id !== cluster.node && isHeard(member, cluster) && member.client?.startsWith('http'));
	const links = others.flatMap((member, i) => [i ? ' or ' : '', make('a.go-on', {href: `${member.client}/console/${location.hash}`,
		onclick: (event) => goOnAt(event.target.href) && event.preventDefault()}, `n${member.id}`)]);
	redraw(tide, make('p', make('span.ill', make('b', head))), make('p.mid', make('span', sentence), links.length > 0 && make('span', 'Continue at ', links)));
}

export function drawSilence(tide, state) {
	const {cluster, heard, problem} = state;
	drawOutage(tide, state, heard ? `Last heard ${clock(heard)}` : 'Not heard yet',
		`${cluster ? `n${cluster.node}` : 'The node'} ${problem ? `gives no status: ${problem.replace(/\.$/, '')}` : 'does not answer'}. It is asked again every 2 s.`);
}

/** @param {Element} tide @param {Record<string, any>} state */
export const drawNoLeader = (tide, state) => drawOutage(tide, state, 'No leader',
	`n${state.cluster.node} answers, but has no leader.${state.led ? ` This page last saw one at ${clock(state.led)}.` : ''}`);

// Replaces the status line when the node answers, but a stream is silent.
export const drawStall = (tide) => redraw(tide, make('p', make('span.ill', make('b', 'Not live'))),
	make('p.mid', make('span', 'The stream of changes is silent. '), make('span', 'The page is read again every 12 s.')));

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
			nodes.replaceChildren(...cluster?.members.map((member) => nodeLine(member, cluster)) ?? [make('tr', make('td', 'Not known.'))]);
			all = locksOf(locks);
			drawLocks();
		},
	};
}
