// SPDX-License-Identifier: Apache-2.0
// The choices that the editor offers if somebody else has changed or deleted the znode.
import {button, clock, make} from './base.js';
import {apply, drawPieces, merge, packerOf} from './text.js';

const choice = (kind, text, key, does, act) => make('div', button(text, key, act, kind), make('p', does));

function drawChoices(why, more, choices, goBack) {
	return make('section.clash', {'aria-label': 'Not saved', tabindex: -1}, make('p', make('b', `Not saved: ${why}`), more),
		make('div.choices', choices, choice('', 'Continue editing', '', 'Saves nothing, keeps your text.', goBack)));
}

// A view has a `section` with the choices, and the changed lines as `pieces`.
export function deletedView({create, goBack}) {
	const choices = [choice('.main', 'Create it again', '', 'Creates it with your text.', create)];
	return {section: drawChoices('the znode was deleted', ' while you were writing.', choices, goBack), pieces: ''};
}

// Merges the user's text with the current znode. If `takes` is true, `both` can be saved; `lines` is how it is shown.
export function clashOf(before, mine, {data, stat, encoding}) {
	const merged = merge(before, mine, data ?? '');
	const lines = apply(merged);
	const both = (packerOf(mine) && packerOf(data) || String)(lines);
	return {merged, lines, both, stat, takes: !merged.clash && encoding !== 'base64'};
}

// The user began with `version`, and the user `other` saved first.
export function clashView({merged, stat, takes}, version, other, {takeBoth, takeMine, goBack}) {
	const theirs = `version ${stat.version}`;
	const overlap = merged.clash ? 'You both have changed the same lines.' : 'No line was changed by both of you.';
	const more = ` That was ${theirs} at ${clock(stat.mtime)}, while you were writing. ${overlap}`;
	const choices = [takes && choice('.main', 'Take both', 'ctrl-s', 'Saves what you see below.', takeBoth),
		choice('', 'Mine only', '', `Undoes what ${theirs} changed.`, takeMine)];
	return {
		section: drawChoices(`${other} saved first.`, more, choices, goBack),
		pieces: drawPieces(merged, {base: `version ${version}`, mine: 'you', theirs}),
	};
}
