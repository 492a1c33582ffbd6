// SPDX-License-Identifier: Apache-2.0
// The choices that the editor offers if the znode was changed or deleted while the user was writing.
import {button, clock, make} from './base.js';
import {drawResult} from './text.js';
import {shownOf} from './write-values.js';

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

// The user began with the text `before` of `version`, and `now` is stored. `other` saved it, if that is known.
// `merged` is the result of carryOver().
export function clashView({before, version, now, stat, other, merged}, {takeBoth, takeMine, goBack}) {
	const theirs = `version ${stat.version}`;
	const result = make('div');
	const draw = () => result.replaceChildren(drawResult(shownOf(now), shownOf(merged.value()), [theirs, 'you']));
	const clashes = merged.ticks.length > 0;
	const overlap = clashes ? 'You both have changed the same lines. Tick where yours should count.' : 'No line was changed by both of you.';
	const more = [` The newest is ${theirs}, saved at ${clock(stat.mtime)}. ${overlap}`, make('span', {onchange: draw}, merged.ticks)];
	const choices = [clashes ? choice('', 'Save as shown', '', 'Saves what you see below.', takeBoth) : choice('.main', 'Take both', 'ctrl-s', 'Saves what you see below.', takeBoth),
		choice('', 'Mine only', '', `Undoes all that was saved after version ${version}.`, takeMine)];
	draw();
	return {
		section: drawChoices(stat.version > version + 1 ? `${stat.version - version} versions were saved first.` : other ? `${other} saved first.` : 'another version was saved first.', more, choices, goBack),
		pieces: make('div', result, make('h2', `What was saved after version ${version}`), drawResult(before, shownOf(now), [`version ${version}`, theirs])),
	};
}
