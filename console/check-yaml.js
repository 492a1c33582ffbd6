// SPDX-License-Identifier: Apache-2.0
// Finds the mistakes in YAML with js-yaml. Only the syntax counts, so any tag passes, such as !Ref or !vault.
import {FAILSAFE_SCHEMA, loadAll, Type, YAMLException} from './js-yaml.js';

/** @typedef {import('./check-json.js').Mistake} Mistake */

const SHOWN = 120; // characters of a key or a reason
const schema = FAILSAFE_SCHEMA.extend(['scalar', 'sequence', 'mapping'].map((kind) => new Type('', {kind, multi: true})));

/**
 * Returns the first mistake. Text that is nested too deeply for js-yaml has none.
 * @param {string} text
 * @param {boolean} mayRepeatKeys
 * @returns {Mistake | undefined}
 */
function firstMistake(text, mayRepeatKeys) {
	/** @type {number[]} */
	const starts = []; // of the nodes that are being read
	let count = 0;
	/** @type {import('./js-yaml.js').Listener} */
	function listener(event, state) {
		if (event === 'open') starts.push(state.position);
		else starts.pop();
		// js-yaml turns each key into a string, which aliases can make huge. So each collection, and each merge key, gets a short one of its own.
		if (event === 'close' && (state.result instanceof Object || state.result === '<<')) state.result = `\0${count++}`;
	}
	try {
		loadAll(text, null, {schema, listener, json: mayRepeatKeys});
		return undefined;
	} catch (problem) {
		if (!(problem instanceof YAMLException) || problem.reason.includes('maxDepth')) return undefined;
		const {reason, mark: {position}} = problem;
		if (reason === 'duplicated mapping key') {
			return {why: `the key ${text.slice(position, position + SHOWN).split(/:?\s*[\n\r]|:\s/)[0]} is there twice`, at: position};
		}
		// An open quote or bracket is noticed at the end, but the user needs its start.
		const at = reason.startsWith('unexpected end') ? starts.at(-1) ?? 0 : position;
		return {why: reason.slice(0, SHOWN), at: Math.min(at, text.length), fatal: true};
	}
}

/**
 * Returns the first repeated key, which some programs accept, and the first fatal mistake.
 * @param {string} text
 * @returns {Mistake[]}
 */
export function checkYaml(text) {
	const first = firstMistake(text, false);
	return [first ?? [], (first && !first.fatal && firstMistake(text, true)) || []].flat();
}
