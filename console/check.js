// SPDX-License-Identifier: Apache-2.0
// Decides whether a value is JSON or YAML, and finds the mistakes that a write would bring in.
import {checkJson, COMMENT} from './check-json.js';
import {checkYaml} from './check-yaml.js';
import {markOf, withoutMark} from './text.js';

/** @typedef {import('./check-json.js').Mistake} Mistake */
/** @typedef {{kind: string, why: string, at: number, line: number}} Complaint */

const LOOKED_AT = 4000; // characters at the start of a value
const LOG_LEVEL = /^(trace|debug|info|warn|warning|error|fatal): /i;
const TWO_ENTRIES = /^(---\s+)?(- )?[a-z_][\w./-]*:(?=\s)(.*\n)+? *(- |[\w./-]+:\s)/i;

/** @type {(kind: string, text: string) => Mistake[]} */
const check = (kind, text) => kind ? (kind === 'JSON' ? checkJson : checkYaml)(withoutMark(text)) : [];

/** @type {(mistakes: Mistake[]) => boolean} */
const isUnreadable = (mistakes) => mistakes.some(({fatal}) => fatal);

/**
 * Returns 'JSON', 'YAML' or ''. The name decides, or else the look. Logs can have a colon or an object in each line, too.
 * @param {string} path
 * @param {string} value
 */
function kindOf(path, value) {
	if (/\.json$/i.test(path)) return 'JSON';
	if (/\.ya?ml$/i.test(path)) return 'YAML';
	if (/\.(log|txt|md|properties|jsonl)$/i.test(path)) return '';
	const text = withoutMark(value);
	if (/^\s*\{\s*"/.test(text)) return /^\{.*\}\s*\n\S/.test(text) ? '' : 'JSON';
	if (/^\s*[{[/]/.test(text)) return isUnreadable(check('JSON', text)) ? '' : 'JSON';
	const start = text.slice(0, LOOKED_AT).replaceAll('\r', '').replace(/^ *(#.*)?\n/gm, '');
	return TWO_ENTRIES.test(start) && !LOG_LEVEL.test(start) && !check('YAML', text).length ? 'YAML' : '';
}

/**
 * Returns the first mistake in `text` that is not excused by the mistakes in `before`.
 * @param {string} path
 * @param {string} before
 * @param {string} text
 * @param {(old: Mistake[]) => Mistake[]} excuses chooses among the mistakes in `before`; a fatal one excuses all
 * @returns {Complaint | undefined}
 */
function complain(path, before, text, excuses) {
	const kind = kindOf(path, before || text);
	const mistakes = before || text ? check(kind, text) : [];
	const old = mistakes.length && before ? excuses(check(kind, before)) : [];
	const excused = new Set(old.map(({why}) => why));
	const mistake = mistakes.find(({why}) => !excused.has(why));
	if (!mistake || isUnreadable(old)) return undefined;
	const at = markOf(text).length + mistake.at;
	return {kind, why: mistake.why, at, line: text.slice(0, at).split('\n').length};
}

/**
 * Returns the first mistake that a write of `after` would bring in. `before` is '' for a new or empty znode.
 * What the old value does already is no new mistake, such as a comment in JSON. After an unreadable value, all passes.
 * @type {(path: string, before: string, after: string) => Complaint | undefined}
 */
export const newMistake = (path, before, after) => complain(path, before, after, (old) => old);

/**
 * Returns the first mistake in `text`, even if `before` has it too. Only comments pass, if `before` has one.
 * @type {(path: string, before: string, text: string) => Complaint | undefined}
 */
export const mistakeIn = (path, before, text) => complain(path, before, text, (old) => old.filter(({why}) => why === COMMENT));
