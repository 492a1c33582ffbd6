// SPDX-License-Identifier: Apache-2.0
// Carries the change from one text to another over to a third, which may have changed too. The change
// is a list of edits, one for each member or line. No byte outside the edits that are taken changes.
import {lineEndOf, split} from './parts.js';
import {differences} from './text.js';

/** @typedef {import('./parts.js').Part} Part */
/**
 * @typedef {object} Edit
 * @property {string} place such as `pool.max`, or `line 7`
 * @property {string} [now] the part as it is; missing if the edit adds it
 * @property {string} [wanted] missing if the edit removes it
 * @property {boolean} clash the third text has changed this part too
 */
/** @typedef {(taken: Set<Edit>) => string | undefined} Writer gives a part's text, or nothing if it is removed */
/** @typedef {{edits: Edit[], fit: (text: string) => string}} Merging `fit` gives new text the line ends of the third one */
/** @typedef {{part: Part, index: number, whole?: boolean, guessed?: number[]}} Entry */
/** @typedef {(part: Part) => string | undefined} Namer */

// ---- Which part is which ----

/**
 * Cuts two lists into stretches that are equal and differ in turn.
 * @param {Part[]} a @param {Part[]} b @param {(part: Part) => unknown} by
 * @returns {Generator<{olds: Part[], news: Part[], from: number, differs: boolean}>}
 */
function* stretches(a, b, by) {
	let [i, j] = [0, 0];
	for (const {from, to, at, lines} of differences(a.map(by), b.map(by))) {
		yield {olds: a.slice(i, from), news: b.slice(j, at), from: i, differs: false};
		[i, j] = [to, at + lines.length];
		yield {olds: a.slice(from, to), news: b.slice(at, j), from, differs: true};
	}
	yield {olds: a.slice(i), news: b.slice(j), from: i, differs: false};
}

/** Returns the parts without a name whose content occurs once, by id. @param {Part[]} parts @param {Namer} nameOf */
function uniqueIn(parts, nameOf) {
	const found = new Map();
	for (const part of parts) if (nameOf(part) === undefined) found.set(part.id, !found.has(part.id) && part);
	return found;
}

/** Returns whether two parts have half of their inner parts in common. @param {Part} one @param {Part} other */
function resembles(one, other) {
	const ids = new Set(one.parts.map(({id}) => id));
	return 2 * other.parts.filter(({id}) => ids.has(id)).length >= Math.max(1, one.parts.length, other.parts.length);
}

/**
 * Pairs the parts of one stretch: by their places if all resemble each other, and else by how they begin.
 * The rest is paired by place too, but merged only as a `whole`. That is a guess if the numbers differ.
 * @param {Part[]} before @param {Part[]} after @returns {{olds: Part[], news: Part[], whole: boolean}[]}
 */
function pair(before, after) {
	if (before.length === after.length && before.every((part, i) => resembles(part, after[i]))) return [{olds: before, news: after, whole: false}];
	return [...stretches(before, after, (part) => (part.parts[0] ?? part).id)].map(({olds, news, differs}) => ({olds, news, whole: differs}));
}

/**
 * Gives each part of `side` a key: its name, or else the part of `base` that it comes from. A content
 * that both have once is the same part, even if it has moved. `guessed` and `touched` have indexes in
 * `base`: those around a guess, and those around all parts that were replaced, added or removed.
 * @param {Part[]} base @param {Part[]} side @param {Namer} nameOf
 */
function match(base, side, nameOf) {
	const [inBase, inSide] = [base, side].map((parts) => uniqueIn(parts, nameOf));
	const keyOf = (/** @type {Part} */ part) => nameOf(part) !== undefined ? `=${part.name}` : inSide.get(part.id) && inBase.get(part.id);
	const origins = new Map();
	const touched = new Set();
	for (const {olds, news, from} of stretches(base, side, (part) => keyOf(part) || part.id)) {
		const around = Array.from({length: olds.length + 1}, (_, i) => from + i);
		const pairs = pair(olds.filter((part) => !keyOf(part)), news.filter((part) => !keyOf(part)));
		if (pairs.some(({whole}) => whole)) around.forEach((index) => touched.add(index));
		const first = origins.size;
		for (const {olds: before, news: after, whole} of pairs) {
			const guessed = before.length === after.length ? undefined : around;
			after.forEach((part, i) => origins.set(part, {key: before[i] ?? `+${from} ${origins.size - first} ${part.id}`, whole, guessed}));
		}
	}
	/** @type {Map<unknown, Entry>} */
	const entries = new Map(side.map((part, index) => [keyOf(part) || origins.get(part).key, {part, index, ...origins.get(part)}]));
	return {entries, touched};
}

/** A name that one list has twice does not identify a part. @param {Part[][]} lists */
function namerFor(lists) {
	const repeated = new Set();
	for (const parts of lists) {
		const seen = new Set();
		for (const {name} of parts) (seen.has(name) ? repeated : seen).add(name);
	}
	return (/** @type {Part} */ {name}) => repeated.has(name) ? undefined : name;
}

/**
 * Returns the keys of `first`, and each other key of `second` after the one that it follows there.
 * @param {Map<unknown, Entry>} first @param {Map<unknown, Entry>} second
 */
function weave(first, second) {
	const followers = new Map();
	let last = null;
	for (const key of second.keys()) {
		if (first.has(key)) last = key;
		else (followers.get(last) ?? followers.set(last, []).get(last)).push(key);
	}
	return [null, ...first.keys()].flatMap((key) => followers.has(key) ? [key, ...followers.get(key)] : key).slice(1);
}

// ---- Edits ----

/** @param {string} above @param {Entry} entry */
function placeOf(above, {part: {name, line}, index}) {
	if (name === undefined) return line ? above : `${above}[${index}]`;
	return [above, name].filter(Boolean).join('.');
}

/**
 * `clash` is set if the parts do not show it themselves.
 * @param {Merging} merging @param {string} place @param {(Part | undefined)[]} three base, wanted, now
 * @param {{whole?: boolean, clash?: boolean}} how @returns {Writer}
 */
function mergePart(merging, place, three, {whole, clash} = {}) {
	const [base, wanted, now] = three;
	if (wanted?.id === base?.id || wanted?.id === now?.id) return () => now?.text;
	if (!whole && three.every((part) => part?.type && part.type === base.type)) return mergeInside(merging, place, three);
	const {line} = now ?? wanted;
	const shown = (/** @type {Part} */ part) => part && part.lead + part.text.replace(/\r?\n$/, '');
	const edit = {place: [place, line && `line ${line}`].filter(Boolean).join(', '), now: shown(now), wanted: shown(wanted), clash: clash || now?.id !== base?.id};
	merging.edits.push(edit);
	return (taken) => taken.has(edit) ? wanted && merging.fit(wanted.text) : now?.text;
}

/**
 * Adds an edit if the change has moved lines or elements. The order of members means nothing.
 * @param {Merging} merging @param {string} place @param {Map<unknown, Entry>[]} three @returns {Edit | undefined}
 */
function mergeOrder(merging, place, three) {
	const shared = three.map((entries) => [...entries].filter(([key]) => three.every((each) => each.has(key))));
	const [base, wanted, now] = shared.map((entries) => entries.map(([key]) => three[0].get(key).index).join());
	if (wanted === base || wanted === now) return undefined;
	const names = (entries) => entries.map(([, {part}]) => part.name ?? (part.line ? part.parts[0] : part).text.trim()).filter(Boolean).join(', ');
	merging.edits.push({place: place ? `the order in ${place}` : 'the order', now: names(shared[2]), wanted: names(shared[1]), clash: now !== base});
	return merging.edits.at(-1);
}

/**
 * Joins inner parts. A new one gets the commas and spaces of its neighbours.
 * @param {Merging} merging @param {Part} now @param {Part} wanted @param {{old?: Entry, part: Part, text: string}[]} inner
 */
function join(merging, now, wanted, inner) {
	const model = now.parts.length ? now : wanted;
	const fit = model === now ? String : merging.fit;
	const [first, second] = model.parts;
	const colon = now.type === '{' && first?.lead.slice(first.lead.lastIndexOf('"') + 1);
	const between = now.type === 'lines' ? '' : second?.gap ?? `,${first?.gap || (colon === ': ' ? ' ' : '')}`;
	const texts = inner.map(({old, part, text}, i) => {
		const gap = !i ? fit(first.gap) : old?.index ? old.part.gap : fit(between);
		return gap + (old ? old.part.lead : part.lead && part.lead.slice(0, part.lead.lastIndexOf('"') + 1) + colon) + text;
	});
	return now.head + texts.join('') + (texts.length ? fit(model.foot) : now.parts.length ? now.foot.trim() : now.foot);
}

/** @param {Merging} merging @param {string} place @param {Part[]} three @returns {Writer} */
function mergeInside(merging, place, three) {
	const nameOf = namerFor(three.map(({parts}) => parts));
	const matches = three.map(({parts}) => match(three[0].parts, parts, nameOf));
	const lists = matches.map(({entries}) => entries);
	const [base, wanted, now] = lists;
	// A part that the change has removed may be one that it has added elsewhere, with other content.
	const mayRepeat = [...base].some(([key, {part}]) => key === part && !wanted.has(key) && now.has(key) && now.get(key).part.id !== part.id);
	const crowded = new Map(); // whether the third text has changed a stretch too, or something beside it
	const isCrowded = (around) => crowded.get(around) ?? crowded.set(around, around.some((index) => matches[2].touched.has(index))).get(around);
	const writers = new Map(weave(now, wanted).map((key) => {
		const {whole, guessed} = wanted.get(key) ?? {};
		const how = {whole: whole || now.get(key)?.whole, clash: guessed && (mayRepeat || isCrowded(guessed))};
		return [key, mergePart(merging, placeOf(place, now.get(key) ?? wanted.get(key)), lists.map((entries) => entries.get(key)?.part), how)];
	}));
	const order = three[0].type === '{' ? undefined : mergeOrder(merging, place, lists);
	return (taken) => {
		const keys = taken.has(order) ? weave(wanted, now) : [...writers.keys()];
		const inner = keys.map((key) => ({old: now.get(key), part: wanted.get(key)?.part, text: writers.get(key)(taken)}));
		return join(merging, three[2], three[1], inner.filter(({text}) => text !== undefined));
	};
}

/**
 * Returns the edits that lead from `base` to `wanted`, except those that `now` has already.
 * `apply` returns `now` with some of them.
 * @param {string} base @param {string} wanted @param {string} now
 * @returns {{edits: Edit[], apply: (taken: Iterable<Edit>) => string}}
 */
export function merge(base, wanted, now) {
	const three = split(base, wanted, now);
	const isLines = three[0].type === 'lines';
	const end = lineEndOf(now);
	const inLines = three[0].type !== '[' || now.trim().includes('\n');
	/** @type {Merging} */
	const merging = {edits: [], fit: (text) => inLines ? text.replace(/\r?\n/g, end) : text.replace(/\r?\n\s*/g, '')};
	const write = mergePart(merging, '', three);
	const addedEnd = now.endsWith('\r') && end === '\n' ? /\n$/ : /\r?\n$/; // split() has given the last line one
	return {edits: merging.edits, apply: (taken) => isLines ? write(new Set(taken)).replace(addedEnd, '') : write(new Set(taken))};
}
