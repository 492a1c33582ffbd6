// SPDX-License-Identifier: Apache-2.0
// Reads the small parts of YAML for check-yaml.js: white space, comments, anchors, tags and scalars.
//
// No pattern repeats a group or searches backwards, so time is linear and the stack stays flat.
// The patterns name space, tab and line end, because \s also matches characters that are text in YAML.

const QUOTE = 'a quote is not closed, or has a wrong escape';
export const TABS = 'indent with spaces, not with tabs';

// YAML does not have \', but Go's parser accepts it.
const ESCAPE = /\\([ \t\n0abtnvfre"'/\\N_LP]|x[\da-fA-F]{2}|u[\da-fA-F]{4}|U[\da-fA-F]{8})/y;
const BLOCK_PLAIN_END = /\n|:[ \t\n]|[ \t]#/g;
const FLOW_PLAIN_END = /[\n,[\]{}]|:[ \t\n,[\]{}]|[ \t]#/g;

/**
 * Ends the check with a complaint.
 * @param {string} why
 * @param {number} at
 * @returns {never}
 */
export function fail(why, at) {
	throw {why, at};
}

/**
 * Ends the check without a complaint.
 * @returns {never}
 */
export function giveUp() {
	throw {};
}

// Methods that begin with `skip` move past something. `inFlow` is true between brackets or braces.
export class Reader {
	/** @param {string} source */
	constructor(source) {
		// Each replacement keeps the length, so that positions are those of the source.
		this.text = source.replace(/^\ufeff/, '\n').replace(/\r\n/g, ' \n').replace(/\r/g, '\n') + '\n';
		this.at = 0;
		this.lineStart = 0; // of the last line that skipBlanks() entered
		this.indent = 0; // the number of spaces at the start of that line
		this.firstToken = 0; // the position of that line's first token
		/** @type {Set<string>} */
		this.anchors = new Set();
		// Only YAML 1.1 takes the first three for line ends. Parsers also disagree about a later byte order mark.
		if (/[\x85\u2028\u2029]|\n\ufeff/.test(this.text)) giveUp();
		this.enterLine();
	}

	/** Returns the next character, or '' at the end. */
	peek() {
		return this.text.charAt(this.at);
	}

	/** @param {RegExp} pattern with the flag y */
	sees(pattern) {
		pattern.lastIndex = this.at;
		return pattern.test(this.text);
	}

	/**
	 * Skips and returns the match, or returns ''.
	 * @param {RegExp} pattern with the flag y
	 */
	take(pattern) {
		const start = this.at;
		if (this.sees(pattern)) this.at = pattern.lastIndex;
		return this.text.slice(start, this.at);
	}

	// ---- Lines ----

	enterLine() {
		this.lineStart = this.at;
		this.indent = this.take(/ */y).length;
		this.skipSpaces();
		this.firstToken = this.at;
	}

	isFirstInLine() {
		return this.at === this.firstToken;
	}

	isAfterTabIndent() {
		return this.isFirstInLine() && this.at > this.lineStart + this.indent;
	}

	isAtLineEnd() {
		return this.sees(/[ \t]*[#\n]/y);
	}

	/** Returns true at `---`, `...` and the end of the text. */
	isAtDocumentEdge() {
		return !this.peek() || (this.at === this.lineStart && this.sees(/(---|\.\.\.)[ \t\n]/y));
	}

	isAtDirective() {
		return this.at === this.lineStart && this.peek() === '%';
	}

	skipSpaces() {
		this.take(/[ \t]*/y);
	}

	skipRestOfLine() {
		this.take(/[^\n]*/y);
	}

	skipBlanks() {
		this.skipSpaces();
		while (this.take(/\n/y)) this.enterLine();
	}

	/** Skips white space and comments. */
	skipGap() {
		for (this.skipBlanks(); this.peek() === '#'; this.skipBlanks()) this.skipRestOfLine();
	}

	// ---- Anchors, aliases and tags ----

	/** Skips `&name` or `*name`, and returns the name. */
	takeName() {
		const start = this.at;
		// YAML 1.1 ends the name before these signs, and 1.2 does not.
		if (this.sees(/.[\w-]+[?:%@`]/y)) giveUp();
		return this.take(/.[^ \t\n,[\]{}]*/y).slice(1) || this.needsQuotes(start);
	}

	skipAlias() {
		const start = this.at;
		if (!this.anchors.has(this.takeName())) fail('the anchor is unknown, or a value that starts with * needs quotes', start);
	}

	/**
	 * Skips the anchors and tags that follow in this line. Returns whether there were any.
	 * @param {boolean} inFlow
	 */
	skipProperties(inFlow) {
		const start = this.at;
		for (; this.sees(/[&!]/y); this.skipSpaces()) {
			if (this.peek() === '&') {
				this.anchors.add(this.takeName());
				continue;
			}
			const tag = this.take(/[^ \t\n]+/y);
			// YAML 1.2 ends a tag before these signs, and 1.1 does not.
			if (inFlow && /[,[\]{}]/.test(tag)) giveUp();
		}
		return this.at > start;
	}

	// ---- Scalars ----

	/**
	 * @param {number} at
	 * @returns {never}
	 */
	needsQuotes(at) {
		fail(`a value that starts with ${this.text[at]} needs quotes`, at);
	}

	/**
	 * Skips the part of a scalar without quotes that is in this line.
	 * @param {boolean} inFlow
	 */
	skipPlainLine(inFlow) {
		const end = inFlow ? FLOW_PLAIN_END : BLOCK_PLAIN_END;
		end.lastIndex = this.at;
		this.at = end.exec(this.text)?.index ?? this.text.length;
	}

	/**
	 * Moves to the next text after a line of a plain scalar. Returns whether it can belong to the scalar.
	 * @param {number} parent the text must be indented more than this
	 */
	findPlainLine(parent) {
		if (!this.sees(/[ \t]*\n/y)) return false;
		this.skipBlanks();
		return this.indent > parent && this.peek() !== '#' && !this.isAtDocumentEdge();
	}

	/**
	 * Skips a scalar in quotes. Its lines may have any indentation, as in parsers of YAML 1.1.
	 * @param {boolean} inFlow
	 */
	skipQuoted(inFlow) {
		const start = this.at;
		const isDouble = this.take(/./y) === '"';
		do this.take(isDouble ? /[^"\\]*/y : /[^']*/y);
		while (this.take(isDouble ? ESCAPE : /''/y));
		if (!this.take(/["']/y)) fail(QUOTE, start);

		const scalar = this.text.slice(start, this.at);
		if (/\n(---|\.\.\.)[ \t\n]/.test(scalar)) fail(QUOTE, start);
		// If other text follows in a later line, the closing quote was meant to open another scalar.
		const mayEnd = this.isAtLineEnd() || (inFlow && this.sees(/[ \t]*[,:\]}]/y));
		if (scalar.includes('\n') && !mayEnd) fail(QUOTE, start);
	}

	/**
	 * Skips a scalar that begins with | or >.
	 * @param {number} parent the indentation of the collection that contains it
	 */
	skipBlockScalar(parent) {
		const start = this.at;
		const header = this.take(/[|>]([1-9][-+]?|[-+][1-9]?)?/y);
		if (!this.isAtLineEnd()) this.needsQuotes(start);
		this.skipRestOfLine();

		const stated = Number(header.replace(/\D/g, ''));
		const indent = stated ? parent + stated : Math.max(parent + 1, this.nextIndent());
		while (this.take(/\n/y)) {
			this.enterLine();
			const isEmpty = this.text[this.lineStart + this.indent] === '\n';
			if (this.isAtDocumentEdge() || (this.indent < indent && !isEmpty)) break;
			this.skipRestOfLine();
		}
		if (this.peek() !== '\n') return;
		// A line with only a tab has ended the scalar, so no more of its text may follow.
		const tab = this.at;
		this.skipGap();
		if (this.indent >= indent && this.peek()) fail(TABS, tab);
	}

	/** Returns the indentation of the next line that has more than spaces. A tab counts as text. */
	nextIndent() {
		const blanks = this.take(/[ \n]*/y);
		this.at -= blanks.length;
		return blanks.length - blanks.lastIndexOf('\n') - 1;
	}
}
