// SPDX-License-Identifier: Apache-2.0
// Splits a value into the parts that a merge works with: the members and elements of JSON, or the
// lines of any other text, nested by their indentation.
import {isJson, markOf} from './text.js';

/**
 * A part's text is `head`, then the `gap` and the text of each inner part, then `foot`.
 * @typedef {object} Part
 * @property {number} id equal for parts that differ only in layout
 * @property {string} type '{', '[' or 'lines'; '' for a part that is not split further
 * @property {string} [name] of a member, or of a line such as `name: value` or `name=value`
 * @property {string} lead a member's name as it is written, with its colon
 * @property {string} text without `lead`
 * @property {string} gap the comma and white space before it
 * @property {string} head
 * @property {Part[]} parts
 * @property {string} foot
 * @property {number} [line] where it begins, unless it is JSON
 */
/** @typedef {(content: string) => number} Numbering */

const DEPTH_MAX = 200; // deeper JSON counts as lines, and deeper lines lie side by side
const PARTS_MAX = 100000; // JSON with more counts as lines, and a text with more lines as one part
const NAME = /^\s*(?:export\s+)?("[^"]*"|[\w./-]+)\s*(?:=(?!=*\s*$)|:(?:\s|$))|^(\[.*\])\s*$/; // not base64, which ends with =
const NONE = [];

/**
 * All parts have the same members, which makes them several times faster.
 * @param {Partial<Part>} given @returns {Part}
 */
const partWith = ({id, type = '', name, lead = '', text, head = '', parts = NONE, foot = '', line}) => ({id, type, name, lead, text, gap: '', head, parts, foot, line});

/** Returns the first line end of a text. @param {string} text */
export const lineEndOf = (text) => text.match(/\r?\n/)?.[0] ?? '\n';

// ---- JSON ----

/** @param {string} text valid JSON @param {Numbering} idOf @returns {Part} */
function splitJson(text, idOf) {
	const token = /[\s,:]*("[^"\\]*(?:\\.[^"\\]*)*"|[{}[\]]|[^\s,:{}[\]]+)/y;
	const next = () => token.exec(text)[1];
	let count = 0;

	/** @param {string} first its first token @param {boolean} isMember @param {number} depth @returns {Part} */
	function part(first, isMember, depth) {
		if (depth > DEPTH_MAX || ++count > PARTS_MAX) throw new RangeError();
		const begin = token.lastIndex - first.length;
		const word = isMember ? next() : first;
		const start = token.lastIndex - word.length;
		const [name, lead] = isMember ? [JSON.parse(first), text.slice(begin, start)] : [];
		if (word !== '{' && word !== '[') return partWith({name, lead, text: word, id: idOf(`${name}:${word}`)});
		const parts = [];
		let end = token.lastIndex;
		for (let inner = next(); inner !== '}' && inner !== ']'; inner = next()) {
			const gap = text.slice(end, token.lastIndex - inner.length);
			parts.push(part(inner, word === '{', depth + 1));
			parts.at(-1).gap = gap;
			end = token.lastIndex;
		}
		const ids = word === '{' ? Int32Array.from(parts, ({id}) => id).sort() : parts.map(({id}) => id);
		return partWith({name, lead, type: word, head: word, parts, foot: text.slice(end, token.lastIndex), text: text.slice(start, token.lastIndex), id: idOf(`${name}:${word}${ids}`)});
	}

	const value = part(next(), false, 0);
	value.name = '';
	return partWith({type: '[', id: value.id, text, head: text.match(/^\s*/)[0], parts: [value], foot: text.slice(token.lastIndex)});
}

// ---- Lines ----

/**
 * Returns how deep each line lies. A section such as [db] holds the lines after it, and a key of
 * YAML the dashes below it. Blank lines and comments lie beside the next line.
 * @param {string[]} lines
 */
function depthsOf(lines) {
	const depths = Array(lines.length);
	for (let i = lines.length - 1; i >= 0; i--) {
		const indent = lines[i].search(/\S/);
		if (indent < 0 || lines[i][indent] === '#') depths[i] = depths[i + 1] ?? -1;
		else depths[i] = /^\[.*\]\s*$/.test(lines[i]) ? -1 : 2 * indent + Number(/^\s*-\s/.test(lines[i]));
	}
	return depths;
}

/**
 * The first inner part of a line is the line itself. The last line gets a line end too.
 * @param {string} whole @param {Numbering} idOf @param {boolean} withNames @returns {Part}
 */
function splitLines(whole, idOf, withNames) {
	const head = markOf(whole);
	const lines = (whole.slice(head.length) + lineEndOf(whole)).match(/[^\n]*\n/g);
	const depths = depthsOf(lines);
	let at = 0;

	/** @param {Part[]} parts @param {number} depth @param {number} level of parts around it @param {string} [name] @returns {Part} */
	function withDeeperLines(parts, depth, level, name) {
		while (level <= DEPTH_MAX && depths[at] > depth) {
			const text = lines[at++];
			const [, key, section] = (withNames && text.match(NAME)) || [];
			const own = partWith({name: '', text, line: at, id: idOf(text.slice(0, text.endsWith('\r\n') ? -2 : -1))});
			parts.push(withDeeperLines([own], depths[at - 1], level + 1, key ?? section));
		}
		const id = parts.length === 1 && !parts[0].type ? parts[0].id : idOf(`\n${parts.map((part) => part.id)}`);
		return partWith({type: 'lines', name, parts, line: parts[0].line, text: parts.reduce((all, {text}) => all + text, ''), id});
	}

	const all = withDeeperLines([], -Infinity, 0);
	return Object.assign(all, {head, text: head + all.text});
}

/**
 * Splits all texts in the same way: as JSON if each one is JSON.
 * @param {string[]} texts @returns {Part[]}
 */
export function split(...texts) {
	const ids = new Map();
	const idOf = (content) => ids.get(content) ?? ids.set(content, ids.size).size - 1;
	try {
		if (texts.every(isJson)) return texts.map((text) => splitJson(text, idOf));
	} catch {} // too deep, or too many parts
	if (texts.some((text) => text.split('\n', PARTS_MAX + 1).length > PARTS_MAX)) return texts.map((text) => partWith({text, id: idOf(text)}));
	const withNames = texts.some((text) => text.trim().includes('\n')); // or a merge of single lines could give two
	return texts.map((text) => splitLines(text, idOf, withNames));
}
