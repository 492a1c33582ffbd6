// SPDX-License-Identifier: Apache-2.0
// Line-based text: JSON formatting and diffs.
import {make, plural} from './base.js';

const SET_OUT_MAX = 300000; // characters; linesOf() does not format longer text
const COLOURED_MAX = 2000; // characters; a longer line is not coloured, because each token is an element
const DEPTH_MAX = 40; // of indentation
const WIDTH = 72; // of an array kept on one line
const STEPS_MAX = 2000000; // of a diff; above that, all differences become one piece
const DRAWN = 300; // lines, and characters of a long line

// Formatting changes only white space, so numbers keep their digits.
const tokensOf = (text) => text.match(/\s+|"(?:[^"\\]|\\.)*"|[{}[\],:]|[^\s{}[\],:"]+|"/g) ?? [];

// Returns the end index of an empty object, or of an array that fits on one line; otherwise 0.
function endOfShort(tokens, start) {
	let end = start + 1;
	while (!'{}[]'.includes(tokens[end])) end++;
	const fits = tokens[start] + tokens[end] === '[]' && tokens.slice(start, end).join(' ').length < WIDTH;
	return fits || (end === start + 1 && '}]'.includes(tokens[end])) ? end : 0;
}

export function setOut(text) {
	const tokens = tokensOf(text).filter((token) => token.trim());
	const turn = (depth) => '\n' + '  '.repeat(Math.min(depth, DEPTH_MAX));
	let lines = '';
	for (let i = 0, depth = 0; i < tokens.length; i++) {
		const token = tokens[i];
		const end = '{['.includes(token) && endOfShort(tokens, i);
		if (end) {
			lines += tokens.slice(i, end + 1).map((each) => each === ',' ? ', ' : each).join('');
			i = end;
		} else if ('{['.includes(token)) lines += token + turn(++depth);
		else if ('}]'.includes(token)) lines += turn(--depth) + token;
		else lines += token + (token === ',' ? turn(depth) : token === ':' ? ' ' : '');
	}
	return lines;
}

// A node skips a byte order mark at the start of JSON, but JSON.parse refuses it.
export const markOf = (text) => text[0] === '\ufeff' ? text[0] : '';
export const withoutMark = (text) => text.slice(markOf(text).length);

export function isJson(text) {
	try {
		const value = JSON.parse(withoutMark(text));
		return typeof value === 'object' && value !== null;
	} catch {
		return false;
	}
}

export const linesOf = (text) => (text.length <= SET_OUT_MAX && isJson(text) ? setOut(text) : text).split('\n');

// If `model` is single-line JSON, returns a function that writes JSON in its style.
export const packerOf = (model) => isJson(model) && ['', ' '].map((space) => (text) => !isJson(text) ? text
	: markOf(model) + tokensOf(text).map((token) => token === ',' || token === ':' ? token + space : token.trim()).join('') + model.slice(model.trimEnd().length))
	.find((pack) => pack(model) === model);

function kindOf(token, next) {
	if (token[0] === '"' && next !== ':') return 's';
	return /^(-?\d.*|true|false|null)$/.test(token) ? 'n' : /["\w]/.test(token) ? 'k' : '';
}

export const colour = (line) => line.length > COLOURED_MAX ? line : tokensOf(line).map((token, i, all) => make(`span.${kindOf(token, all[i + 1])}`, token));

// Myers' diff: a step removes or adds a line to get to (x, y), then follows equal lines to (i, j).
function lastStep(a, b) {
	let left = a.length && b.length && STEPS_MAX;
	const step = (before, x, y) => {
		let i = x, j = y;
		for (left--; i < a.length && a[i] === b[j]; left--) i++, j++;
		return {before, x, y, i, j};
	};
	for (let row = [step(null, 0, 0)]; left > 0;) {
		const last = row.find(({i, j}) => i === a.length && j === b.length);
		if (last) return last;
		row = [...row, null].map((own, k) => !own || row[k - 1]?.i >= own.i ? step(row[k - 1], row[k - 1].i + 1, row[k - 1].j) : step(own, own.i, own.j + 1));
	}
	return {before: {i: 0, j: 0}, x: a.length, y: b.length};
}

// Each piece replaces lines `from` to `to` of `a` with `lines`, which begin at `at` in `b`.
export function differences(a, b) {
	let start = 0;
	while (start < a.length && a[start] === b[start]) start++;
	let end = 0;
	while (end < Math.min(a.length, b.length) - start && a.at(-1 - end) === b.at(-1 - end)) end++;
	const [left, right] = [a, b].map((lines) => lines.slice(start, lines.length - end));
	const pieces = [];
	for (let step = lastStep(left, right); step.before && left.length + right.length;) {
		const {x, y} = step;
		do step = step.before; while (step.before && step.x === step.i);
		pieces.unshift({from: start + step.i, to: start + x, at: start + step.j, lines: right.slice(step.j, y)});
	}
	return pieces;
}

const fold = (text, draw) => make('button.fold', {onclick({target}) {
	target.closest('pre').focus({preventScroll: true});
	target.replaceWith(...draw());
}}, `… ${text}`);

function drawLine(text, other = '') {
	if (text.length < 2 * DRAWN) return text.length < DRAWN / 2 ? colour(text) : text;
	let at = 0;
	while (at < text.length && text[at] === other[at]) at++;
	at = Math.max(0, at - 30);
	const hide = (part) => part && fold(plural(part.length, 'character'), () => [part]);
	return [hide(text.slice(0, at)), text.slice(at, at + DRAWN), hide(text.slice(at + DRAWN))];
}

const drawRows = (rows) => rows.slice(0, DRAWN).map((row) => row()).concat(rows.length > DRAWN ? fold('more lines', () => drawRows(rows.slice(DRAWN))) : []);

// `names` has the labels for the base and for each piece's author.
export function drawPieces({base, pieces}, names, near = 3) {
	let at = 0;
	let number = 0;
	const row = (kind, name, text, other) => {
		const style = {'counter-set': `line ${kind.startsWith('.off') ? number : ++number}`};
		return () => make(`span.l${kind}`, {style}, name && make('span.by', name), make('span', drawLine(text, other)));
	};
	const common = (to, tail) => {
		const head = number && near;
		const rows = base.slice(at, to).map((text) => row('', '', text));
		const hidden = rows.slice(head, Math.max(0, rows.length - tail));
		if (hidden.length > 3 * near) rows.splice(head, hidden.length, ...near ? [() => fold(plural(hidden.length, 'unchanged line'), () => drawRows(hidden))] : []);
		return rows;
	};
	const rows = pieces.flatMap(({from, to, lines, by}) => {
		const all = common(from, near).concat(base.slice(from, to).map((text, i) => row(`.off.${by}`, names.base, text, lines[i])),
			lines.map((text, i) => row(`.on.${by}`, names[by], text, base[from + i])));
		at = Math.max(at, to);
		return all;
	});
	return make('pre.diff', {tabindex: 0}, drawRows(rows.concat(common(base.length, 0))));
}

export const changesOf = (base, lines) => ({base, pieces: differences(base, lines).map((piece) => ({...piece, by: 'mine'}))});
export const onlySpace = (one, other) => one !== other && one.replace(/\s/g, '') === other.replace(/\s/g, '');

export function drawDifference(before, after, [base, mine] = ['', '']) {
	const space = onlySpace(before, after);
	const split = space ? (text) => text.split('\n') : linesOf;
	const drawn = drawPieces(changesOf(split(before), split(after)), {base, mine});
	if (space) drawn.prepend(make('span.fold', 'Only white space differs.'));
	return drawn;
}

// Shows what a write changes. It hides no change of layout, so JSON is set out only if it stays in one line.
export function drawResult(before, after, [base, mine]) {
	if (![before, after].some((text) => text.trim().includes('\n'))) return drawDifference(before, after, [base, mine]);
	return drawPieces(changesOf(before.split('\n'), after.split('\n')), {base, mine});
}

// Like indexOf, but ignores case.
export const indexIn = (text, sought) => sought ? text.search(RegExp(sought.replace(/\W/g, '\\$&'), 'i')) : -1;
