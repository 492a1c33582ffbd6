// SPDX-License-Identifier: Apache-2.0
// Undoes one change and keeps the later ones, or restores a subtree as it was.
import {ask, button, identity, isWithin, linkTo, make, parentOf, pathText, plural, read, readAll, resource, rootsOf} from './base.js';
import {mayPass} from './history.js';
import {planValues, readValue, shownOf, valueOf} from './write-values.js';
import {listOf, propose} from './write.js';

/** @typedef {import('./write.js').Plan & {top?: string}} Plan `top` is the subtree that it covers */
/** @typedef {{path: string, at: number, until?: number}} Span the changes at and below `path` after zxid `at` */
/** @typedef {{path: string, zxid: number, event: string, batch?: {path: string, first: number, last: number}}} Item of a history */

const UNDO = 'Undo the change';
const VALUES_SHOWN = 50;

// ---- What the node undoes ----

/** @param {Span} span */
const targetOf = ({path, at, until}) => `${resource('history', path)}?at=${at}${until ? `&until=${until}` : ''}&inexact`;
/** @param {Span} span */
const dryRunOfAnySize = async (span) => (await ask('POST', `${targetOf(span)}&dry&limit=1000`)).data;
/** @param {string} text */
const shellWord = (text) => /^[\w/.:@=,+-]+$/.test(text) ? text : `'${text.replace(/'/g, "'\\''")}'`;
/** @param {Span} span */
const commandFor = ({path, at, until}, options = '') => make('code', `curlew undo ${options}--to ${at} ${until ? `--until ${until} ` : ''}${shellWord(path)}`);

/** @param {string} path @param {number} at */
const linkToOld = (path, at) => make('a.go-on', {href: `${linkTo(path)}?at=${at}`, onclick: ({target}) => target.closest('dialog').close()}, pathText(path));

/**
 * Returns the zxids at which a span has created the znodes that did not exist before it.
 * @param {Span} span @returns {Promise<Map<string, number>>}
 */
async function readCreations({path, at, until}) {
	const changes = await readAll(`${resource('history', path)}?at=${until}&since=${at}&limit=1000`, 'changes');
	const oldest = new Map(changes.map((change) => [change.path, change]));
	return new Map([...oldest.values()].filter(({event}) => event === 'created').map((change) => [change.path, change.zxid]));
}

/** Says what a dry run leaves alone. @param {any} dry @param {Span} span @param {Map<string, number>} [creations] */
const whatStays = ({spared, newer, newer_count: all}, span, creations) => [
	all > 0 && make('p', make('b.own', `${plural(all, 'znode')} ${all === 1 ? 'stays' : 'stay'} because of later changes: `), listOf(newer, (path) => linkToOld(path, creations.get(path) ?? span.at)),
		`${all > newer.length ? ', and others' : ''}. Each link shows the znode as it was before this change, or as this change created it. There you can undo this change in its History, or restore it.`),
	spared > 0 && make('p', `${plural(spared, 'znode')} with a ttl ${spared === 1 ? 'stays' : 'stay'} unchanged, to protect the leases of other clients. To restore leases too, run `, commandFor(span, '--leases '))];

/** Reads the operations that a dry run has planned, by their kind. @param {Span} span @param {number} seen */
async function readOperations(span, seen) {
	const kinds = {delete: [], set: [], create: []};
	for (let cursor = ''; cursor !== undefined;) {
		const {data} = await ask('POST', `${targetOf(span)}&dry&ops&seen=${seen}&limit=1000${cursor && `&cursor=${encodeURIComponent(cursor)}`}`);
		for (const op of data.ops) kinds[op.op]?.push(op);
		cursor = data.next;
	}
	return kinds;
}

/** @param {any} dry @param {Record<string, {path: string}[]>} kinds @param {Span} span */
const whatHappens = ({lists, opened}, kinds, span) => [
	!span.until && make('p', 'This undoes all later changes at and below ', pathText(span.path), '.'),
	Object.entries({delete: 'deleted', set: 'changed', create: 'created again'}).map(([kind, word]) => kinds[kind].length > 0
		&& make('p', make('b', `${plural(kinds[kind].length, 'znode')} ${word}: `), listOf(kinds[kind].map(({path}) => path)), '.')),
	lists?.length > 0 && make('p', 'These znodes get their earlier access list back: ', listOf(lists), '.'),
	opened && make('p', pathText(opened), ' has got more readers since then, so they will see what is restored below it.'),
	kinds.set.length > VALUES_SHOWN && make('p.own', `Only the first ${VALUES_SHOWN} changed values are shown.`)];

/**
 * An undo of several transactions is left to the command, which can finish it after an interruption.
 * @param {string} action @param {Span} span @returns {Promise<Plan>}
 */
async function planSpan(action, span) {
	const dry = await ask('POST', `${targetOf(span)}&dry`).then(({data}) => data, (problem) => problem.slug === 'too-many-nodes' ? null : Promise.reject(problem));
	if (!dry) return {text: [`Nothing was changed, because ${plural((await dryRunOfAnySize(span)).paths.length, 'znode')} are too much for one transaction. To do it in parts, run `, commandFor(span)]};
	const stays = whatStays(dry, span, dry.newer_count > 0 ? await readCreations(span) : undefined);
	if (!dry.paths.length) return {text: stays.some(Boolean) ? ['Nothing can be undone here.', stays] : `Nothing to ${span.until ? 'undo' : 'restore'}: the data is as it was before, apart from leases and ephemeral znodes.`};
	const kinds = await readOperations(span, dry.zxid);
	const results = await Promise.all(kinds.set.slice(0, VALUES_SHOWN).map(async (op) => ({path: op.path, before: shownOf(await readValue(op.path)), after: shownOf(valueOf(op))})));
	return {action, top: span.path, text: [stays, whatHappens(dry, kinds, span)], grave: dry.deleted > 0, results: () => results,
		send: (send) => send('POST', `${targetOf(span)}&seen=${dry.zxid}`)};
}

// ---- One change ----

/**
 * Returns whether a plain write may bring back text from before the change. It may not if the node's
 * own undo would refuse, warn of an access list or restore it, or spare the znode as a lease.
 * @param {Item} item
 */
async function mayWriteBack({path, zxid}) {
	const dry = await dryRunOfAnySize({path, at: zxid - 1}).catch((problem) => mayPass(problem) ? Promise.reject(problem) : null);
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
	return {...plan, holds: () => mayWriteBack(item)};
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
	return {text: [linkToOld(top, item.zxid), ' was deleted later. Undo that first.']};
}

/** @param {Item} item @returns {Promise<Plan>} */
async function planItem(item) {
	if (!item.batch && item.event === 'deleted') return planDeletion(item);
	return (!item.batch && item.event === 'changed' && await planValue(item)) || planSpan(UNDO, spanOf(item));
}

/**
 * Returns the paths that an item's transaction has changed too, and that its plan leaves alone.
 * @param {Item} item @param {Plan} plan
 */
async function restOfTransaction({path, zxid}, {top}) {
	const lists = await Promise.all(rootsOf(await identity()).map((root) => readAll(`${resource('history', root)}?at=${zxid}&since=${zxid - 1}&limit=1000`, 'changes')
		.catch((problem) => problem.status === 403 ? [] : Promise.reject(problem))));
	return [...new Set(lists.flat().filter((each) => !each.ephemeral && !(top ? isWithin(each.path, top) : each.path === path)).map((each) => each.path))];
}

/** @param {string} top @param {string} path @returns {string} */
const commonPath = (top, path) => isWithin(path, top) ? top : commonPath(parentOf(top), path);

/**
 * Half of a transaction can be a state that never existed, so the dialog offers the whole one.
 * @param {Item} item @returns {Promise<boolean>} whether it was undone
 */
export async function undo(item) {
	let batch = null;
	const done = await propose(UNDO, async () => {
		const plan = await planItem(item);
		const others = plan.action && !item.batch ? await restOfTransaction(item, plan) : [];
		const widen = ({target}) => {
			batch = {path: others.reduce(commonPath, item.path), first: item.zxid, last: item.zxid};
			target.closest('dialog').close();
		};
		const offer = others.length > 0 && make('p', make('b.own', 'The same transaction also changed: '),
			listOf(others), '. ', button('Take back all of it…', '', widen, '.act'));
		return {...plan, text: [offer, plan.text]};
	});
	return batch ? undo({...item, batch}) : done;
}

/** Restores a subtree to its state at a zxid, and resolves to whether it did. @param {string} path @param {number} at */
export const restore = (path, at) => propose('Restore', () => planSpan('Restore', {path, at}));
