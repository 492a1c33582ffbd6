// SPDX-License-Identifier: Apache-2.0
// Pairs the lines of two values, and builds the value that results from taking some of them.
import {fail} from './compare-sides.js';
import {differences, hasNameTwice, isJson, linesOf} from './text.js';

const LINES_MAX = 100000; // in both values together

// Each token includes the white space before it.
const tokensOf = (text) => text.trimEnd().match(/\s*("(?:[^"\\]|\\.)*"|[{}[\],:]|[^\s{}[\],:"]+)/g) ?? [];
const nameIn = (line) => line.match(/^( *".*?"|[^:=]*)[:=]/)?.[1];

// Returns the lines `a` and `b`, JSON without commas, and rows that pair a[i] with b[j]. An index is -1 if that side has no line.
export function diffOf(...texts) {
	const setOut = texts.map((text) => linesOf(`${text}\n`));
	const json = setOut.every((lines) => lines.at(-1)); // only JSON loses the empty last line
	const [a, b] = json ? setOut.map((lines) => lines.map((line) => line.replace(/,$/, ''))) : texts.map((text) => text.split(/\r?\n/));
	if (a.length + b.length > LINES_MAX) return null;
	const rows = [];
	const add = (i, j) => rows.push({i, j, differs: a[i] !== b[j]});
	let i = 0;
	let j = 0;
	for (const {from, to, at, lines} of differences(a, b)) {
		while (i < from) add(i++, j++);
		// Changed lines with the same name share a row.
		const names = lines.map(nameIn);
		while (i < to) {
			const ahead = names.slice(j - at, j - at + 100).indexOf(nameIn(a[i]));
			if (ahead > 0) add(-1, j++);
			else add(i++, ahead < 0 ? -1 : j++);
		}
		while (j < at + lines.length) add(-1, j++);
	}
	while (i < a.length) add(i++, j++);
	return {a, b, json, rows};
}

function mergeText(text, {a, b, rows}, taken) {
	const ends = text.match(/\r?\n/g) ?? [];
	const lines = rows.map((row) => ({line: taken.has(row) ? b[row.j] : a[row.i], end: ends[row.i] ?? ends[0] ?? '\n'}));
	return lines.filter(({line}) => line !== undefined).flatMap(({line, end}) => [line, end]).slice(0, -1).join('');
}

// Gives a line the white space of `model`; only up to the value, if their token counts differ.
function spaceLike(model, tokens) {
	const end = tokens.length === model.length ? tokens.length : Math.min(3, model.length);
	return tokens.map((token, k) => k < end ? model[k].match(/\s*/)[0] + token.trim() : token);
}

// Lines that are not taken keep their bytes, except for commas.
function mergeJson(text, {a, b, rows}, taken) {
	const rest = tokensOf(text).reverse();
	const old = a.map((line) => ({tokens: tokensOf(line).map(() => rest.pop()), comma: rest.at(-1)?.trim() === ',' ? rest.pop() : ','}));
	const lines = rows.flatMap((row) => {
		if (!taken.has(row)) return old[row.i] ?? [];
		if (row.j < 0) return [];
		const indent = b[row.j].search(/\S/);
		const model = old[row.i] ?? old[a.findLastIndex((line) => line.search(/[^\s}\]]/) === indent)];
		return {tokens: spaceLike(model?.tokens ?? [], tokensOf(b[row.j])), comma: old[row.i]?.comma ?? ','};
	});
	return lines.map(({tokens, comma}, i) => {
		const opens = /^\s*[{[]/.test(tokens.at(-1));
		const isLast = /^\s*[}\]]/.test(lines[i + 1]?.tokens[0] ?? '}');
		return tokens.join('') + (opens || isLast ? '' : comma);
	}).join('') + text.slice(text.trimEnd().length);
}

export function merge(text, diff, taken) {
	const merged = (diff.json ? mergeJson : mergeText)(text, diff, taken);
	if (!isJson(text)) return merged;
	if (!isJson(merged)) fail('This line alone would break the JSON. Take the whole value.');
	if (hasNameTwice(merged)) fail('The JSON would have a name twice. Take the whole value.');
	return merged;
}
