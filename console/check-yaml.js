// SPDX-License-Identifier: Apache-2.0
// Finds the first syntax error in YAML. This file has the structure, and yaml-reader.js the small parts.
//
// The check accepts both YAML 1.2 and what the common parsers of YAML 1.1 accept. Where these would read a text in
// different ways, it gives up without a complaint. One rule is stricter than some parsers: a key must not appear twice.
//
// Each function skips one construct. `parent` is the indentation of the enclosing block collection, or -1.
import {fail, giveUp, Reader, TABS} from './yaml-reader.js';

const DEPTH_MAX = 200; // of nested collections; limits the stack

const COLON = 'a colon is missing, or the space after it';
const INDENT = 'the indentation is wrong';

const DASH = /-(?=[ \t\n])/y;
const ENTRY_MARK = /[-?:](?=[ \t\n])/y; // a list's item, an explicit key, or its value
const KEY_END = /[ \t]*:(?=[ \t\n])/y;
const NOT_PLAIN = /[,\]}|>@`%]|-[ \t\n]/y;

// ---- Scalars and flow collections: [a, b] and {a: b} ----

/**
 * Skips an alias, a quoted scalar, a flow collection or the first line of a plain scalar. Returns true for the last.
 * @param {Reader} reader
 * @param {boolean} inFlow
 * @param {number} depth
 */
function skipContent(reader, inFlow, depth) {
	const first = reader.peek();
	if (first === '*') reader.skipAlias();
	else if (first === '"' || first === "'") reader.skipQuoted(inFlow);
	else if (first === '[' || first === '{') skipFlowCollection(reader, depth + 1);
	else if (reader.sees(NOT_PLAIN)) reader.needsQuotes(reader.at);
	else {
		reader.skipPlainLine(inFlow);
		return true;
	}
	return false;
}

/**
 * Skips a key or value inside brackets, which may be empty, and the gap after it.
 * @param {Reader} reader
 * @param {number} depth
 */
function skipFlowNode(reader, depth) {
	do reader.skipGap();
	while (reader.skipProperties(true));
	if (reader.isAtDocumentEdge() || reader.sees(/[,\]}]|:[ \t\n,\]}]/y)) return;
	// For YAML 1.1 this is the mark of a key or value. For 1.2 it can begin a plain scalar.
	if (reader.sees(/[?:]\W/y)) giveUp();
	const isPlain = skipContent(reader, true, depth);
	while (isPlain && reader.findPlainLine(-1)) reader.skipPlainLine(true);
	reader.skipGap();
}

/**
 * The lines may have any indentation, as in parsers of YAML 1.1.
 * @param {Reader} reader
 * @param {number} depth
 */
function skipFlowCollection(reader, depth) {
	if (depth > DEPTH_MAX) giveUp();
	let last = reader.at; // the start of the last entry
	const closer = reader.take(/./y) === '[' ? ']' : '}';
	do {
		reader.skipGap();
		if (reader.peek() === ',') fail('a value is missing', reader.at);
		if (!reader.isAtDocumentEdge()) last = reader.at;
		reader.take(/\?[ \t]|\?(?=\n)/y);
		skipFlowNode(reader, depth);
		if (reader.take(/:/y)) skipFlowNode(reader, depth);
	} while (reader.take(/,/y));
	if (reader.peek() !== closer) fail(`a comma or ${closer} is missing`, last);
	reader.at++;
}

// ---- Block collections ----

/**
 * Skips `key:` and returns the key as it is written. If no key follows, stays in place and returns null.
 * @param {Reader} reader
 * @param {number} depth
 */
function takeKey(reader, depth) {
	const {at, lineStart, indent, firstToken} = reader;
	reader.skipProperties(false);
	if (!reader.isAtLineEnd() && !reader.sees(/[|>]|[-?][ \t\n]/y)) skipContent(reader, false, depth);
	const key = reader.text.slice(at, reader.at);
	if (!key.includes('\n') && reader.take(KEY_END)) return key;
	Object.assign(reader, {at, lineStart, indent, firstToken});
	return null;
}

/**
 * Adds a key to those of its mapping. Keys count as equal only if they are written alike.
 * @param {Set<string>} keys
 * @param {string} written
 * @param {number} at
 */
function addKey(keys, written, at) {
	let end = written.length;
	while (written[end - 1] === ' ' || written[end - 1] === '\t') end--;
	const key = written.slice(0, end);
	// Parsers accept several merges, and an alias can mean another node each time.
	if (key === '<<' || key.includes('*') && /^[*&![{]/.test(key)) return;
	if (keys.has(key)) fail(`the key ${key.slice(0, 40)} is there twice`, at);
	keys.add(key);
}

/**
 * Skips the gap after a node, and returns the indentation of the next line, or -1 at the end of the document.
 * @param {Reader} reader
 * @param {number} most the largest indentation that is allowed
 */
function findNextLine(reader, most) {
	reader.skipGap();
	if (reader.isAtDocumentEdge() || reader.isAtDirective()) return -1;
	if (!reader.isFirstInLine()) fail('text follows after the end', reader.at);
	if (reader.isAfterTabIndent()) fail(TABS, reader.at);
	if (reader.indent > most) fail(INDENT, reader.at);
	return reader.indent;
}

/**
 * Skips a list or a mapping.
 * @param {Reader} reader
 * @param {number} parent
 * @param {number} depth
 */
function skipBlockCollection(reader, parent, depth) {
	if (depth > DEPTH_MAX) giveUp();
	if (reader.isAfterTabIndent()) fail(TABS, reader.at);
	const column = reader.at - reader.lineStart;
	const isList = reader.sees(DASH);
	/** @type {Set<string>} */
	const keys = new Set();
	do {
		const start = reader.at;
		if (reader.sees(DASH) !== isList) {
			if (column === parent) return; // the list ends at the next key of its parent
			fail(INDENT, start);
		}
		const mark = reader.take(ENTRY_MARK);
		if (!mark) addKey(keys, takeKey(reader, depth) ?? fail(COLON, start), start);
		skipBlockNode(reader, {parent: column, inMapping: !isList, afterMark: Boolean(mark)}, depth);
	} while (findNextLine(reader, column) === column);
}

/**
 * Where a node is. After a mark such as `-`, a block collection may begin in the same line.
 * @typedef {{parent: number, inMapping: boolean, afterMark: boolean}} Place
 */

/**
 * Skips the gap before a node. Returns false if the node is empty, because the next text belongs to an ancestor.
 * @param {Reader} reader
 * @param {Place} place
 */
function findNode(reader, {parent, inMapping}) {
	reader.skipGap();
	if (reader.isAtDocumentEdge() || reader.isAtDirective()) return false;
	if (!reader.isFirstInLine() || reader.indent > parent) return true;
	// A list may have the indentation of its key. Parsers of YAML 1.1 also allow that for | and >.
	return reader.indent === parent && !reader.isAfterTabIndent() && (reader.sees(/[|>]/y) || (inMapping && reader.sees(DASH)));
}

/**
 * Returns the sign that makes the next text an entry of a block collection, or ''. Stays in place.
 * @param {Reader} reader
 * @param {number} depth
 */
function entrySign(reader, depth) {
	const start = reader.at;
	const sign = reader.take(ENTRY_MARK) || (takeKey(reader, depth) === null ? '' : ':');
	reader.at = start;
	return sign;
}

/**
 * Skips a value of any kind, which may be empty.
 * @param {Reader} reader
 * @param {Place} place
 * @param {number} depth
 */
function skipBlockNode(reader, place, depth) {
	let mayNest = place.afterMark;
	while (findNode(reader, place)) {
		const sign = entrySign(reader, depth);
		if (sign && !mayNest && !reader.isFirstInLine()) fail(`a value with "${sign} " needs quotes`, reader.at);
		if (sign) return skipBlockCollection(reader, place.parent, depth + 1);
		if (!reader.skipProperties(false)) return skipLeaf(reader, place.parent, depth);
		mayNest = false;
	}
}

/**
 * Skips a value that is not a block collection.
 * @param {Reader} reader
 * @param {number} parent
 * @param {number} depth
 */
function skipLeaf(reader, parent, depth) {
	if (reader.sees(/[|>]/y)) return reader.skipBlockScalar(parent);
	const start = reader.at;
	const beginsLine = reader.isFirstInLine();
	const isPlain = skipContent(reader, false, depth);
	while (isPlain && reader.findPlainLine(parent)) {
		const line = reader.at;
		const hasTab = reader.isAfterTabIndent();
		reader.skipPlainLine(false);
		if (!reader.sees(KEY_END)) continue;
		// A scalar cannot contain a key. Either its first line was meant as a key too, or this line is indented too far.
		if (hasTab) fail(TABS, line);
		if (beginsLine) fail(COLON, start);
		fail(INDENT, line);
	}
}

// ---- Documents ----

/** @param {Reader} reader */
function skipDirectives(reader) {
	const start = reader.at;
	for (; reader.isAtDirective(); reader.skipGap()) reader.skipRestOfLine();
	if (reader.at > start && !reader.sees(/---[ \t\n]/y)) reader.needsQuotes(start);
}

/**
 * Throws {why, at} for the first mistake, or {} if it gives up.
 * @param {string} text
 */
export function checkYaml(text) {
	const reader = new Reader(text);
	for (reader.skipGap(); reader.peek();) {
		skipDirectives(reader);
		if (reader.isAtDocumentEdge()) reader.take(/---|\.\.\./y);
		skipBlockNode(reader, {parent: -1, inMapping: false, afterMark: false}, 0);
		findNextLine(reader, -1);
	}
}
