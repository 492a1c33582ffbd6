// SPDX-License-Identifier: Apache-2.0
// Deletes a znode with its subtree: exactly the znodes that the question names, unless the user agrees to more.
import {count, make, pathText, pathTitle, plural, read, znode} from './base.js';
import {AskAgain, listOf, propose} from './write.js';

const LISTED_MAX = 10000; // znodes; by default, no transaction takes more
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

const isTooLarge = ({slug}) => slug === 'too-many-nodes' || slug === 'body-too-large';

/**
 * The node's limit is unknown, and large values count as several znodes. So the parts shrink until they fit.
 * @param {string} path @param {import('./write.js').Send} send
 */
async function deleteInParts(path, send) {
	for (let limit = PART, more = true; more;) {
		try {
			({data: {more}} = await send('DELETE', `${znode(path)}?recursive&limit=${limit}`));
		} catch (problem) {
			if (!(isTooLarge(problem) || problem.slug === 'bad-query') || limit === 1) throw problem;
			limit = Math.ceil(limit / 4);
		}
	}
}

/** Resolves to whether the znode was deleted. @param {string} path */
export function remove(path) {
	let isLarge = false;
	return propose(`Delete ${pathTitle(path)}`, async (again) => {
		const {nodes, next} = await readSubtree(path);
		const inParts = isLarge || Boolean(next);
		const all = next ? `more than ${count(nodes.length)} znodes` : plural(nodes.length, 'znode');
		// A subtree that changes all the time could never be deleted otherwise.
		const whatever = make('input', {type: 'checkbox'});
		const ops = nodes.map((node) => ({op: 'delete', path: node.path, mzxid: node.stat?.mzxid})).reverse();
		return {
			action: `Delete ${nodes.length === 1 ? pathTitle(path) : all}`, grave: true,
			text: [make('p', nodes.length === 1 ? 'Its value is deleted too.' : [pathText(path), ` is deleted with everything below it, ${all}: `, listOf(nodes.map((node) => node.path)), '.']),
				inParts ? make('p.own', 'It is deleted in several transactions, with whatever is added until then. The history may be too small to undo it.')
					: again && make('label.tick', whatever, 'Also delete what is added or changed until then')],
			send: (send) => inParts || whatever.checked ? deleteInParts(path, send) : send('POST', 'v1/multi', {body: JSON.stringify({ops})}).catch((problem) => {
				isLarge = isTooLarge(problem);
				throw isLarge ? new AskAgain('that is too much for one transaction') : problem;
			}),
		};
	});
}
