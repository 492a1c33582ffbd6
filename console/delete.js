// SPDX-License-Identifier: Apache-2.0
// Deletes a znode with its subtree: exactly the znodes that the question names, unless the user agrees to more.
import {count, make, pathText, pathTitle, plural, read, znode} from './base.js';
import {AskAgain, listOf, propose} from './write.js';

const LISTED_MAX = 10000; // znodes; by default, no transaction takes more
const OPS_MAX = 1000; // of a multi, by default
const PART = 5000; // znodes, at first

/** Lists a subtree, parents first. `next` is set if there are more. @param {string} path */
async function readSubtree(path) {
	let [nodes, next] = [[], ''];
	do {
		const page = await read(`${znode(path)}?view=tree&detail=stat&limit=${LISTED_MAX}${next && `&cursor=${encodeURIComponent(next)}`}`);
		[nodes, next] = [nodes.concat(page.nodes), page.next];
	} while (next && nodes.length < LISTED_MAX);
	return {nodes, next};
}

// The node's limits can be lower than their defaults.
const isTooLarge = ({slug}) => ['too-many-nodes', 'body-too-large', 'bad-json', 'bad-query'].includes(slug);
/** @param {{nodes: {path: string, stat?: {mzxid: number}}[]}} subtree @returns {object[]} children first */
const deletionsOf = ({nodes}) => nodes.map(({path, stat}) => ({op: 'delete', path, mzxid: stat?.mzxid})).reverse();

/**
 * The node's limit is unknown, and large values count as several znodes. So the parts shrink until they fit.
 * @param {string} path @param {import('./write.js').Send} send
 */
async function deleteInParts(path, send) {
	for (let limit = PART, more = true; more;) {
		try {
			({data: {more}} = await send('DELETE', `${znode(path)}?recursive&limit=${limit}`));
		} catch (problem) {
			if (!isTooLarge(problem) || limit === 1) throw problem;
			limit = Math.ceil(limit / 4);
		}
	}
}

/** Resolves to whether the znode was deleted. @param {string} path */
export function remove(path) {
	let isLarge = false;
	return propose(`Delete ${pathTitle(path)}`, async (again) => {
		const {nodes, next} = await readSubtree(path);
		const inParts = isLarge || nodes.length > OPS_MAX;
		const all = next ? `more than ${count(nodes.length)} znodes` : plural(nodes.length, 'znode');
		// A subtree that changes all the time could never be deleted otherwise.
		const whatever = make('input', {type: 'checkbox'});
		const body = JSON.stringify({ops: deletionsOf({nodes})});
		return {
			action: `Delete ${nodes.length === 1 ? pathTitle(path) : all}`, grave: true,
			text: [make('p', nodes.length === 1 ? 'Its value is deleted too.' : [pathText(path), ` is deleted with everything below it, ${all}: `, listOf(nodes.map((node) => node.path)), '.']),
				inParts && make('p.own', 'That may take several transactions. What is added while they run is deleted too, and the history may be too small to undo them.'),
				next ? make('p.own', 'The subtree is too large to be read again first. What is added or changed while you read this is deleted too.')
					: again && make('label.tick', whatever, 'Also delete what is added or changed until then')],
			holds: async () => !inParts || whatever.checked || Boolean(next) || JSON.stringify({ops: deletionsOf(await readSubtree(path))}) === body,
			send: (send) => inParts || whatever.checked ? deleteInParts(path, send) : send('POST', 'v1/multi', {body}).catch((problem) => {
				isLarge = isTooLarge(problem);
				throw isLarge ? new AskAgain('that is too much for one transaction') : problem;
			}),
		};
	});
}
