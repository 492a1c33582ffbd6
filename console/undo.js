// SPDX-License-Identifier: Apache-2.0
// Undoes one change, or restores a subtree as it was.
import {ask, change, make, pathText, plural, resource, znode} from './base.js';
import {isText, valuesAround} from './history.js';
import {apply, drawDifference, isJson, merge, packerOf} from './text.js';

const NAMED = 10; // paths listed when a restore is confirmed

const undoTarget = (path, zxid) => `${resource('history', path)}?at=${zxid}&inexact`;
const planOfAnySize = async (path, zxid) => (await ask('POST', `${undoTarget(path, zxid)}&dry&limit=1000`)).data;
const listOf = (paths) => [paths.slice(0, NAMED).map((each, i) => [i > 0 && ', ', pathText(each)]), paths.length > NAMED && ` and ${paths.length - NAMED} more`];
const shellWord = (text) => /^[\w/.:@=,+-]+$/.test(text) ? text : `'${text.replace(/'/g, "'\\''")}'`;
const commandFor = (path, zxid, options = '') => make('code', `curlew undo ${options}--to ${zxid} ${shellWord(path)}`);

const tellSpared = (spared, path, zxid) => [`${plural(spared, 'znode')} with a ttl ${spared === 1 ? 'stays' : 'stay'} unchanged, to protect the leases of other clients. To restore leases too, run `,
	commandFor(path, zxid, '--leases ')];

function describePlan({created, changed, deleted, paths, spared, lists, opened}, path, zxid) {
	return [make('p', 'This undoes all later changes at and below ', pathText(path), '.'),
		make('p', `${plural(created, 'znode')} created again, ${changed} changed, ${deleted} deleted: `, listOf(paths), '.'),
		lists?.length > 0 && make('p', 'These znodes get their earlier access list back: ', listOf(lists), '.'),
		opened && make('p', pathText(opened), ' has got more readers since then, so they will see what is restored below it.'),
		spared > 0 && make('p', tellSpared(spared, path, zxid))];
}

// Restores a subtree in one transaction. Asks again if the data changes while the dialog is open.
async function restoreAtOnce(path, zxid, shell, done) {
	const target = undoTarget(path, zxid);
	for (let again = false; ; again = true) {
		const {data: plan} = await ask('POST', `${target}&dry`);
		if (!plan.paths.length) return shell.tell(plan.spared ? ['Nothing was restored. ', tellSpared(plan.spared, path, zxid)] : 'Nothing to restore: the data is the same as it was then.');
		const text = [again && make('p.own', 'Nothing was restored, because the data has just changed.'), describePlan(plan, path, zxid)];
		if (!await shell.confirm('Restore', text, plan.deleted > 0)) return;
		if (await change('POST', `${target}&seen=${plan.zxid}`).catch((problem) => problem.status !== 412 && Promise.reject(problem))) return done();
	}
}

// Restores a subtree to its state at `zxid`. A restore of several transactions is left to the command, which can finish
// it after an interruption.
export const restore = (path, zxid, shell, done) => shell.attempt(() => restoreAtOnce(path, zxid, shell, done).catch(async (problem) => {
	if (problem.slug !== 'too-many-nodes' || problem.outcome === 'unknown') throw problem;
	const {paths} = await planOfAnySize(path, zxid);
	shell.tell([`Nothing was changed, because ${plural(paths.length, 'znode')} are too much for one transaction. To restore them in parts, run `, commandFor(path, zxid)]);
}));

// Returns whether a plain write may bring back text from before the change. It may not if the znode was created again,
// or if the node's own undo would refuse, warn of an access list or restore it, or spare it as a lease.
async function mayWriteBack({path, zxid}, node) {
	if (node.stat.czxid >= zxid) return false;
	const plan = await planOfAnySize(path, zxid - 1).catch(() => null);
	return plan !== null && !plan.opened && !plan.lists?.includes(path) && (plan.paths.includes(path) || !plan.spared);
}

// Undoes one change of a summary. If its values are known, later changes to other lines stay.
export function undo(item, shell, done) {
	const {path, zxid} = item;
	return shell.attempt(async () => {
		const [before, after] = item.before && item.after ? [item.before, item.after] : await valuesAround(item).catch(() => []);
		if (!isText(before, after)) return restore(path, zxid - 1, shell, done);
		const {data: node, etag} = await ask('GET', znode(path));
		const [old, then, now] = [before, after, node].map(({data}) => data ?? '');
		const merged = merge(then, old, now);
		const whole = now === then || merged.clash || !isText(node) || (isJson(old) && !isJson(apply(merged)));
		const body = whole ? old : (packerOf(now) || String)(apply(merged));
		if (body === now) return shell.tell('Nothing to undo: the value does not have this change.');
		if (!await mayWriteBack(item, node)) return restore(path, zxid - 1, shell, done);
		const later = now !== then && (whole ? 'It was changed again in the same place. Those later changes are undone too.' : 'Later changes of other lines stay.');
		if (!await shell.confirm('Undo the change', [make('p.mono', pathText(path)), make('p', later), drawDifference(now, body, ['now', 'after undo'])])) return;
		// If-Match does not notice a change of the access list.
		if (!await mayWriteBack(item, node)) return restore(path, zxid - 1, shell, done);
		await change('PUT', znode(path), {body, headers: {'If-Match': etag}});
		done();
	});
}
