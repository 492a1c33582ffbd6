// SPDX-License-Identifier: Apache-2.0
// Pairs the znodes of two sides, and draws each pair with the buttons that take its members or lines.
import {count, make, pathText, plural} from './base.js';
import {fail, lookUp, ZNODES_MAX} from './compare-sides.js';
import {merge} from './merge.js';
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
	return diff?.edits.length === 0 && 'only the layout differs';
}

// Returns what a copy of the znode would lack, or ''.
export const lossOf = ({here, there}) => [there.acl && !here?.acl && 'access list', there.ttl_ms && !here && 'TTL'].filter(Boolean).join(' and ');

// Returns a function that makes an edit's button. Edit null means the whole value.
function takerOf({path, here, there}, diff, stage, shell) {
	const buttons = new Map();
	const edits = diff?.edits ?? [];
	let taken = new Set();

	function toggle(edit) {
		if (edit && taken.has(null) && edits.some((each) => !buttons.has(each))) fail('There are too many lines to show. Take back the whole value.');
		if (!edit) taken = new Set(taken.has(null) ? [] : [null, ...edits]);
		else taken = new Set(edits.filter((each) => each === edit ? !taken.has(each) : taken.has(each)));
		stage(path, taken.size > 0 && {path, base: here ?? undefined, wanted: taken.has(null) ? there : {data: diff.apply(taken)}});
		buttons.forEach((control, each) => control.setAttribute('aria-pressed', taken.has(each)));
	}

	return (text, what, edit = null) => {
		buttons.set(edit, make('button', {'aria-label': `Take ${what} of ${path}`, 'aria-pressed': false, onclick: () => shell.attempt(async () => toggle(edit))}, text));
		return buttons.get(edit);
	};
}

// A long line is cut around its first difference.
function drawLine(line, other = '') {
	let at = 0;
	while (line.length > WIDTH && at < line.length && line[at] === other[at]) at++;
	at = Math.max(0, at - WIDTH / 4);
	return [at > 0 && '…', colour(line.slice(at, at + WIDTH)), line[at + WIDTH] && '…', '\n'];
}

// Draws one row for each edit, as far as there is room.
function drawRows(edits, take, room) {
	const rows = [];
	for (const edit of edits) {
		if (room.rows <= 0) return [rows, make('p.soft', 'There are too many lines to show.')];
		const [left, right] = [edit.now, edit.wanted].map((part) => part?.split(/\r?\n/));
		const side = (kind, lines, others) => make(lines ? `span.${kind}` : 'span', lines?.slice(0, room.rows).map((line, i) => drawLine(line, others?.[i])), lines?.length > room.rows && '…');
		const arrow = take && (right ? take('←', edit.place, edit) : take('×', `away ${edit.place}`, edit));
		rows.push(make('p.pair', edit.place && make('i.soft', edit.place), side('theirs', left, right), arrow || make('span'), side('mine', right, left)));
		room.rows -= Math.max(left?.length ?? 0, right?.length ?? 0);
	}
	return rows;
}

// `room` counts the lines that the page may still show. `stage` is false if the user may not write.
export function drawZnode(pair, room, stage, shell) {
	const {path, kind, here, there} = pair;
	const readable = kind !== 'not readable';
	const isText = readable && !here?.binary && !there?.binary;
	const diff = isText && here && there && room.rows > 0 ? merge(here.data ?? '', there.data ?? '', here.data ?? '') : null;
	const take = readable && there && stage && takerOf(pair, diff, stage, shell);
	const edits = diff?.edits ?? (isText && (here ?? there).data ? [{now: here?.data, wanted: there?.data}] : []);
	return make('section', make('h2', make('b.mono', pathText(path)), make('span.soft', remarkOn(pair, diff)),
		take && [lossOf(pair) !== '' && make('span', `will be copied without its ${lossOf(pair)}`), take('Take all', 'all')]), drawRows(edits, diff && take, room));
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
