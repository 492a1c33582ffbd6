// SPDX-License-Identifier: Apache-2.0
// Finds the mistakes in JSON.

/** @typedef {{why: string, at: number, fatal?: boolean}} Mistake Nothing can be read after a fatal one. */

export const COMMENT = 'JSON has no comments';
const NAME_SHOWN = 40; // characters

// A comment, a string, a word, a sign or the end. A string ends at its first quote without a backslash.
const TOKEN = /[ \t\n\r]*(\/\/.*|\/\*[^]*?\*\/|"[^"\\\n]*(?:\\.[^"\\\n]*)*"|[^\s"{}[\],:/]+|[^]|$)/y;
const WORD = /^(true|false|null|-?(0|[1-9]\d*)(\.\d+)?([eE][-+]?\d+)?)$/;

/**
 * Returns the text that a string stands for, or undefined if the string is malformed.
 * @param {string} word
 * @returns {string | undefined}
 */
function unquote(word) {
	try {
		return JSON.parse(word);
	} catch {
		return undefined;
	}
}

/**
 * Returns the mistakes in their order. Comments, repeated members and final commas are not fatal: some programs accept them.
 * @param {string} text
 * @returns {Mistake[]}
 */
export function checkJson(text) {
	/** @type {Map<string, Mistake>} */
	const found = new Map();
	/** @type {(why: string, at: number) => unknown} */
	const note = (why, at) => found.has(why) || found.set(why, {why, at});
	/** @type {(why: string, at: number) => Mistake[]} */
	const fail = (why, at) => [...found.values(), {why, at, fatal: true}];
	/** @type {(Set<string> | null)[]} the names of each open object, or null for an array */
	const open = [];
	TOKEN.lastIndex = 0;
	for (let want = 'value', last = '', end = 0; ;) {
		const word = TOKEN.exec(text)?.[1] ?? '';
		const at = TOKEN.lastIndex - word.length;
		if (/^\/[/*]/.test(word)) {
			note(COMMENT, at);
			continue;
		}
		const names = open.at(-1);
		const closer = names ? '}' : ']';
		const string = word[0] === '"' ? unquote(word) : null;
		if (string === undefined) return fail('a quote is not closed, or has a wrong escape', at);
		if (want === 'comma' && !open.length) return word ? fail('text follows after the end', at) : [...found.values()];
		if (open.length && word === closer && (want === 'comma' || '{[,'.includes(last))) {
			if (last === ',') note(`remove the comma before ${word}`, end);
			open.pop();
			want = 'comma';
		} else if (want === 'comma') {
			if (word !== ',') return fail(`a comma or ${closer} is missing`, end);
			want = names ? 'name' : 'value';
		} else if (want === 'colon') {
			if (word !== ':') return fail('a colon is missing', end);
			want = 'value';
		} else if (want === 'name') {
			if (string === null) return fail('a name in double quotes is missing', at);
			if (names?.has(string)) note(`the member "${string.slice(0, NAME_SHOWN)}" appears twice`, at);
			names?.add(string);
			want = 'colon';
		} else if (word === '{' || word === '[') {
			open.push(word === '{' ? new Set() : null);
			want = word === '{' ? 'name' : 'value';
		} else if (string !== null || WORD.test(word)) want = 'comma';
		else return '{}[],:'.includes(word) ? fail('a value is missing', end) : fail('a wrong number, or text without double quotes', at);
		[last, end] = [word, TOKEN.lastIndex];
	}
}
