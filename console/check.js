// SPDX-License-Identifier: Apache-2.0
// Decides whether a value is JSON or YAML, and runs the check for that format.
import {checkJson} from './check-json.js';
import {checkYaml} from './check-yaml.js';
import {isJson, markOf, withoutMark} from './text.js';

export function check(kind, text) {
	try {
		if (kind === 'JSON') checkJson(text, markOf(text).length);
		else if (kind) checkYaml(text);
	} catch ({why, at}) { // no `why`: the check gave up
		return why && {why, at, line: text.slice(0, at).split('\n').length};
	}
}

export const kindByName = (name) => /\.json$/i.test(name) ? 'JSON' : /\.ya?ml$/i.test(name) ? 'YAML' : '';

// Guesses the format. Logs can have a colon or an object in each line, too.
export function kindByLook(name, value) {
	const text = withoutMark(value);
	if (/\.(log|txt|md|properties|jsonl)$/i.test(name)) return '';
	if (/^\s*\{\s*"/.test(text) ? !/^\{.*\}\s*\n\S/.test(text) : isJson(text)) return 'JSON';
	const start = text.slice(0, 4000).replace(/^ *(#.*)?\r?\n/gm, '');
	return /^(---\s+)?(- )?(?!(info|warn|warning|error):)[a-z_][\w-]*:(.*\n)+? *(- |[\w-]+:\s)/.test(start) && !check('YAML', text) ? 'YAML' : '';
}
