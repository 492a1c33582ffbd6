// SPDX-License-Identifier: Apache-2.0
// Undoes one change and keeps the later ones, or restores a subtree as it was.
import {ask, linkTo, make, parentOf, pathText, plural, read, resource} from './base.js';
import {planValues, readValue, shownOf} from './write-values.js';
import {AskAgain, listOf, propose} from './write.js';

/** @typedef {import('./write.js').Plan} Plan */
/** @typedef {{path: string, at: number, until?: number}} Span the changes at and below `path` after zxid `at` */
/** @typedef {{path: string, zxid: number, event: string, batch?: {path: string, first: number, last: number}}} Item of a history */

const UNDO = 'Undo the change';
const VALUES_SHOWN = 10;

// ---- What the node undoes ----

/** @param {Span} span */
const targetOf = ({path, at, until}) => `${resource('history', path)}?at=${at}${until ? `&until=${until}` : ''}&inexact`;
/** @param {Span} span */
const dryRunOfAnySize = async (span) => (await ask('POST', `${targetOf(span)}&dry&limit=1000`)).data;
/** @param {string} text */
const shellWord = (text) => /^[\w/.:@=,+-]+$/.test(text) ? text : `'${text.replace(/'/g, "'\\''")}'`;
/** @param {Span} span */
const commandFor = ({path, at, until}, options = '') => make('code', `curlew undo ${options}--to ${at} ${until ? `--until ${until} ` : ''}${shellWord(path)}`);

/** Says what a dry run leaves alone. @param {any} dry @param {Span} span */
const whatStays = ({spared, newer, newer_count: all}, span) => [
	all > 0 && make('p.own', `${plural(all, 'znode')} ${all === 1 ? 'stays' : 'stay'} because of later changes at or below ${all === 1 ? 'it' : 'them'}: `, listOf(newer, all), '. Undo the later changes there.'),
	spared > 0 && make('p', `${plural(spared, 'znode')} with a ttl ${spared === 1 ? 'stays' : 'stay'} unchanged, to protect the leases of other clients. To restore leases too, run `, commandFor(span, '--leases '))];

/** @param {any} dry @param {Span} span */
const whatHappens = ({created, changed, deleted, paths, lists, opened}, span) => [
	!span.until && make('p', 'This undoes all later changes at and below ', pathText(span.path), '.'),
	make('p', `${plural(created, 'znode')} created again, ${changed} changed, ${deleted} deleted: `, listOf(paths), '.'),
	lists?.length > 0 && make('p', 'These znodes get their earlier access list back: ', listOf(lists), '.'),
	opened && make('p', pathText(opened), ' has got more readers since then, so they will see what is restored below it.')];

/** Returns the first few values that an undo replaces. @param {string[]} paths @param {number} at */
async function resultsOf(paths, at) {
	const pairs = await Promise.all(paths.slice(0, VALUES_SHOWN).map((path) => Promise.all([path, readValue(path), readValue(path, `?at=${at}`)]).catch(() => [])));
	return pairs.filter(([, now, then]) => now && then).map(([path, now, then]) => ({path, before: shownOf(now), after: shownOf(then)}));
}

/**
 * An undo of several transactions is left to the command, which can finish it after an interruption.
 * @param {string} action @param {Span} span @returns {Promise<Plan>}
 */
async function planSpan(action, span) {
	const dry = await ask('POST', `${targetOf(span)}&dry`).then(({data}) => data, (problem) => problem.slug === 'too-many-nodes' ? null : Promise.reject(problem));
	if (!dry) return {text: [`Nothing was changed, because ${plural((await dryRunOfAnySize(span)).paths.length, 'znode')} are too much for one transaction. To do it in parts, run `, commandFor(span)]};
	const stays = whatStays(dry, span);
	if (!dry.paths.length) return {text: stays.some(Boolean) ? ['Nothing can be undone here.', stays] : `Nothing to ${span.until ? 'undo' : 'restore'}: the data is as it was before, apart from leases and ephemeral znodes.`};
	const results = dry.changed ? await resultsOf(dry.paths, span.at) : [];
	return {action, text: [whatHappens(dry, span), stays], grave: dry.deleted > 0, results: () => results, send: (send) => send('POST', `${targetOf(span)}&seen=${dry.zxid}`)};
}

// ---- One change ----

/**
 * Returns whether a plain write may bring back text from before the change. It may not if the node's
 * own undo would refuse, warn of an access list or restore it, or spare the znode as a lease.
 * @param {Item} item
 */
async function mayWriteBack({path, zxid}) {
	const dry = await dryRunOfAnySize({path, at: zxid - 1}).catch((problem) => problem.status >= 400 && problem.status < 500 ? null : Promise.reject(problem));
	return dry !== null && !dry.opened && !dry.lists?.includes(path) && (dry.paths.includes(path) || !dry.spared);
}

/** Plans the undo of a changed value by members or lines, if that is possible. @param {Item} item @returns {Promise<Plan | undefined>} */
async function planValue(item) {
	const {path, zxid} = item;
	const [wanted, base, now] = await Promise.all([`?at=${zxid - 1}`, `?at=${zxid}`, ''].map((query) => readValue(path, query)))
		.catch((problem) => problem.slug === 'history-gone' ? [] : Promise.reject(problem));
	if (!wanted || !base || !now || !await mayWriteBack(item)) return undefined;
	const plan = await planValues(UNDO, [{path, base, wanted}], '');
	if (!plan) return {text: 'Nothing to undo: the value does not have this change.'};
	// The condition of a write does not notice a change of the access list.
	return {...plan, send: async (send) => await mayWriteBack(item) ? plan.send(send) : Promise.reject(new AskAgain())};
}

/** @param {Item} item @returns {Span} */
const spanOf = ({path, zxid, batch}) => batch ? {path: batch.path, at: batch.first - 1, until: batch.last} : {path, at: zxid - 1, until: zxid};

/** A deletion may belong to that of a subtree, which only the summary at its top shows. @param {Item} item @returns {Promise<Plan>} */
async function planDeletion(item) {
	let top = item.path;
	while (!await readValue(parentOf(top), '?view=stat').catch(({status}) => status === 403)) top = parentOf(top);
	const {changes} = await read(`${resource('history', top)}?summary${top === item.path ? `&at=${item.zxid}` : ''}&limit=1`);
	const whole = changes.find(({batch}) => batch?.first <= item.zxid && item.zxid <= batch.last);
	if (whole || top === item.path) return planSpan(UNDO, spanOf(whole ?? item));
	return {text: [make('a.go-on', {href: linkTo(top)}, pathText(top)), ' was deleted later. Undo that first.']};
}

/** Resolves to whether it was undone. @param {Item} item */
export const undo = (item) => propose(UNDO, async () => {
	if (!item.batch && item.event === 'deleted') return planDeletion(item);
	return (!item.batch && item.event === 'changed' && await planValue(item)) || planSpan(UNDO, spanOf(item));
});

/** Restores a subtree to its state at a zxid, and resolves to whether it did. @param {string} path @param {number} at */
export const restore = (path, at) => propose('Restore', () => planSpan('Restore', {path, at}));
