// SPDX-License-Identifier: Apache-2.0
// Finds the first syntax error in YAML.

const QUOTE = 'a quote is not closed, or has a wrong escape';
const COLON = 'a colon is missing';
const INDENT = 'the indentation is wrong';

const fail = (why, at) => {
	throw {why, at};
};

export function checkYaml(source) {
	const text = source.replace(/\r|^\ufeff/g, '').replace(/[^\S \t\n]/g, '_') + '\n';
	let at = 0;

	function take(pattern) {
		pattern.lastIndex = at;
		const found = pattern.exec(text)?.[0] ?? '';
		at += found.length;
		return found;
	}

	const gap = () => take(/(\s|#.*)*/y);
	const tags = () => take(/((!<.*?>|[&!][^\s,[\]{}]*)[ \t]*)*/y);
	const plain = () => take(/.*?(?=:\s|\s#|\n)/y);
	const colon = () => take(/[ \t]*:(?=\s)/y);
	const lead = () => text.slice(text.lastIndexOf('\n', at - 1) + 1, at);

	// Returns the next token's column, or -1 at the end of a document.
	function column() {
		gap();
		if (/^ *\t\s*$/.test(lead())) fail('indent with spaces, not with tabs', at);
		return lead().length || -/^((---|\.\.\.)\s|$)/.test(text.slice(at, at + 4));
	}

	function enclosed() {
		const start = at;
		const opener = take(/[[{]/y);
		const closer = opener === '{' ? '}' : ']';
		if (opener) {
			do {
				item();
				if (take(/:/y)) item();
			} while (take(/,/y));
			if (text[at++] !== closer) fail(`a comma or ${closer} is missing`, start);
		} else if (/["']/.test(text[at])) {
			const quoted = take(/"([^"\\]|\\[\s0abtnvfre"/\\N_LP]|\\[xuU][\da-fA-F]{2})*"|'([^']|'')*'/y);
			if (!quoted || (quoted.includes('\n') && /[^\s,:\]}]/.test(text[at]))) fail(QUOTE, start);
		} else if (!take(/\*\w[^\s,:[\]{}]*/y) && /[*@`%]/.test(text[at])) fail(`a value that starts with ${text[at]} needs quotes`, at);
		return at > start;
	}

	function item() {
		do gap(); while (tags() || take(/\?\s/y));
		if (!enclosed()) take(/.*?(?=:?[,[\]{}]|:\s|\s#|$)/sy);
		gap();
	}

	// After a key, a list may have the indentation of its parent.
	function block(parent, afterKey) {
		const own = column();
		const inline = lead().trim();
		const dash = () => /-\s/.test(text.slice(at, at + 2));
		if (own < 0 || (!inline && own <= parent - Number(afterKey && dash()))) return;
		const list = dash();
		const keys = new Set();
		for (let first = true; first || column() === own; first = false) {
			const start = at;
			if (dash() !== list) return own === parent || fail(INDENT, at);
			const mark = take(/[-?:](?=\s)/y);
			if (!mark) {
				const tagged = tags();
				if (first && tagged && /[#\n]/.test(text[at])) return block(parent, afterKey);
				const header = first && take(/[|>][-+\d]*[ \t]*(#.*)?\n/y);
				if (header) {
					const indent = parent + Number(header.match(/^.[-+]?(\d)/)?.[1]) || text.slice(at).match(/^(?: *\n)*( *)/)[1].length;
					return take(RegExp(`( {${Math.max(indent, parent + 1)}}.*\n| *\n)*`, 'y'));
				}
				const bare = !enclosed() && plain();
				const key = text.slice(start, at).trim();
				if (!colon()) {
					if (!first) fail(`${COLON}, or the space after it`, start);
					while (bare && !gap().includes('#') && column() > parent && plain())
						if (colon()) fail(inline ? INDENT : `${COLON}, or the space after it`, inline ? at : start);
					return;
				}
				if (keys.has(key) && key !== '<<') fail(`the key ${key.slice(0, 40)} is there twice`, start);
				keys.add(key);
			}
			if (first && inline && afterKey && !/^[ ?:-]*$/.test(inline)) fail(`a value with "${mark || ':'} " needs quotes`, start);
			block(own, mark !== '-');
			end(own);
		}
	}

	const end = (own) => column() > own && fail(lead().trim() ? 'text follows after the end' : INDENT, at);
	while (at < text.length) {
		do gap(); while (take(/%.*|(---|\.\.\.)(?=\s)/y));
		block(-1, false);
		end(-1);
	}
}
