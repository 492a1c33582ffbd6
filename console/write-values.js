// SPDX-License-Identifier: Apache-2.0
// Plans writes of values. Each carries a change over to the value that the znode has now, and leaves a
// real clash to the user.
import {make, pathText, read, znode} from './base.js';
import {merge} from './merge.js';

/** @typedef {{data: string | null, binary?: boolean, mzxid?: number}} Value a binary one is in base64 */
/** @typedef {{path: string, base?: Value, wanted: Value}} Change without `base`, it creates the znode */

const CLASHES_SHOWN = 50; // more get one tick together
const PART_MAX = 200; // characters

/** The API may give text in base64, too. @param {{data?: string, encoding?: string}} node @returns {Value} */
export function valueOf({data, encoding}) {
	if (!data || encoding !== 'base64') return {data};
	try {
		return {data: new TextDecoder('utf-8', {fatal: true, ignoreBOM: true}).decode(Uint8Array.from(atob(data), (letter) => letter.charCodeAt(0)))};
	} catch {
		return {data, binary: true};
	}
}

/** Resolves to undefined if there is no znode. @param {string} path @param {string} query @returns {Promise<Value | undefined>} */
export const readValue = (path, query = '') => read(znode(path) + query)
	.then((node) => ({...valueOf(node), mzxid: node.stat.mzxid}), (problem) => problem.status === 404 ? undefined : Promise.reject(problem));

/** @param {Value} [one] @param {Value} [other] */
const isSame = (one, other) => !one === !other && one?.data === other?.data && one?.binary === other?.binary;
/** Returns the text that stands for a value in a preview. @param {Value} [value] */
export const shownOf = (value) => value && (value.binary ? `(binary, in base64) ${value.data}` : value.data ?? '');

// ---- One value ----

/** @param {string} [part] */
const drawPart = (part) => part === undefined ? 'nothing' : make('code', part.trim().slice(0, PART_MAX), part.trim()[PART_MAX] && '…');

/** @param {...any} words */
function tick(...words) {
	const box = make('input', {type: 'checkbox'});
	return {box, label: make('label.tick', box, make('span', words))};
}

/**
 * Carries the change from `base` to `wanted` over to `now`. Each clash gets a tick, and `value` returns
 * the result with those that the user has set.
 * @param {Value | undefined} base @param {Value} wanted @param {Value | undefined} now
 * @returns {{ticks: HTMLElement[], value: () => Value | undefined}}
 */
export function carryOver(base, wanted, now) {
	if (isSame(base, now) || isSame(wanted, now)) return {ticks: [], value: () => wanted};
	if (!now || [base, wanted, now].some((value) => value?.binary)) {
		const {box, label} = tick(now ? 'Replace the whole value' : 'Create the znode again');
		return {ticks: [label], value: () => box.checked ? wanted : now};
	}
	const {edits, apply} = merge(base?.data ?? '', wanted.data ?? '', now.data ?? '');
	const clashes = edits.filter(({clash}) => clash);
	const ticks = new Map(clashes.slice(0, CLASHES_SHOWN).map((edit) => [edit, tick(make('b', edit.place || 'The value'), ': replace ', drawPart(edit.now), ' with ', drawPart(edit.wanted))]));
	const rest = clashes.length > CLASHES_SHOWN && tick(`Replace the other ${clashes.length - CLASHES_SHOWN}`);
	return {
		ticks: [...ticks.values(), rest].filter(Boolean).map(({label}) => label),
		value() {
			const taken = edits.filter((edit) => !edit.clash || (ticks.get(edit) ?? rest).box.checked);
			return taken.length ? {data: apply(taken)} : now;
		},
	};
}

// ---- Several values in one transaction ----

/** @param {string} path @param {Value | undefined} now @param {Value} value */
const operationFor = (path, now, {data, binary}) => ({op: now ? 'set' : 'create', path, mzxid: now?.mzxid, data, encoding: binary ? 'base64' : 'utf8'});

/**
 * Returns a plan for write.js, or null if the values have the changes already.
 * @param {string} action @param {Change[]} changes parents first @param {any} text stands above the results
 * @returns {Promise<import('./write.js').Plan | null>}
 */
export async function planValues(action, changes, text) {
	const all = await Promise.all(changes.map(async ({path, base, wanted}) => {
		const now = await readValue(path);
		return {path, now, moved: !isSame(base, now), ...carryOver(base, wanted, now)};
	}));
	const writes = () => all.map((each) => ({...each, next: each.value()})).filter(({now, next}) => !isSame(now, next));
	const clashing = all.filter(({ticks}) => ticks.length);
	if (!clashing.length && !writes().length) return null;
	return {
		action,
		text: [text, all.some(({moved}) => moved) && make('p', 'Later changes stay.'),
			clashing.map(({path, ticks}) => [make('p.own', pathText(path), ' was changed in the same place since. Tick what should be replaced all the same:'), ticks])],
		results: () => writes().map(({path, now, next}) => ({path, before: shownOf(now), after: shownOf(next)})),
		isEmpty: () => !writes().length,
		send: (send) => send('POST', 'v1/multi', {body: JSON.stringify({ops: writes().map(({path, now, next}) => operationFor(path, now, next))})}),
	};
}
