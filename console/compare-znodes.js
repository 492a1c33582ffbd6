// SPDX-License-Identifier: Apache-2.0
// Pairs the znodes of two sides, and draws each pair with the buttons that take its lines.
import {count, make, pathText, plural} from './base.js';
import {diffOf, merge} from './compare-lines.js';
import {fail, lookUp, ZNODES_MAX} from './compare-sides.js';
import {colour} from './text.js';

const WIDTH = 400; // characters per line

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
export function drawZnode(pair, room, stage, shell) {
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

export function pairsOf(...sides) {
	const keys = new Set(sides.flatMap((side) => [...side.nodes.keys()]));
	const top = sides[0].top.replace(/\/$/, '');
	return [...keys].sort().flatMap((key) => {
		const [here, there] = sides.map((side) => lookUp(side, key));
		return here?.skip || there?.skip ? [] : {path: top + key || '/', here, there, kind: kindOf({here, there})};
	});
}

export function summaryOf(pairs, sides) {
	const counts = ['different', 'only here', 'only there', 'not readable', 'equal'].flatMap((kind) => {
		const {length} = pairs.filter((pair) => pair.kind === kind);
		return length ? `, ${count(length)} ${kind}` : [];
	});
	const isCut = sides.some((side) => [...side.nodes.values()].some((node) => node.unread > 0));
	const rest = isCut ? ` Others are not compared: a side is incomplete, or has more than ${count(ZNODES_MAX)} znodes or 8 MB.` : '';
	return `${plural(pairs.length, 'znode')}${counts.join('')}.${rest}`;
}
