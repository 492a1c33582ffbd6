// SPDX-License-Identifier: Apache-2.0
// Finds the first syntax error in JSON.

const QUOTE = 'a quote is not closed, or has a wrong escape';
const COLON = 'a colon is missing';

/**
 * @param {string} why
 * @param {number} at
 * @returns {never}
 */
function fail(why, at) {
	throw {why, at};
}

/**
 * Throws {why, at} for the first mistake.
 * @param {string} text
 * @param {number} start where the JSON begins in the text
 */
export function checkJson(text, start) {
	const token = /[ \t\n\r]*("(?:[^"\\\0-\x1f]|\\["\\/bfnrt]|\\u[\da-fA-F]{4})*"|[^\s"{}[\],:]+|.|$)/sy;
	token.lastIndex = start;
	/** @type {string[]} */
	const open = [];
	for (let want = 'value', last = ''; ;) {
		const end = token.lastIndex;
		const word = token.exec(text)?.[1] ?? '';
		const at = token.lastIndex - word.length;
		const closer = open.at(-1);
		const sign = '{}[],:'.includes(word);
		if (word === '"') fail(QUOTE, at);
		if (want === 'comma' && !closer) return word && fail('text follows after the end', at);
		if (word === closer && last === ',') fail(`remove the comma before ${word}`, end);
		if (word === closer && (want === 'comma' || '{['.includes(last))) {
			open.pop();
			want = 'comma';
		} else if (want === 'comma') want = word !== ',' ? fail(`a comma or ${closer} is missing`, end) : closer === '}' ? 'name' : 'value';
		else if (want === 'colon') want = word === ':' ? 'value' : fail(COLON, end);
		else if (want === 'name') want = word[0] === '"' ? 'colon' : fail('a name in double quotes is missing', at);
		else if (word === '{' || word === '[') {
			open.push(word === '{' ? '}' : ']');
			want = word === '{' ? 'name' : 'value';
		} else if (/^"|^(true|false|null|-?(0|[1-9]\d*)(\.\d+)?([eE][-+]?\d+)?)$/.test(word)) want = 'comma';
		else fail(sign ? 'a value is missing' : 'a wrong number, or text without double quotes', sign ? end : at);
		last = word;
	}
}
