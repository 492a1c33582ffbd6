// SPDX-License-Identifier: Apache-2.0
// The events screen: live changes below a path, filtered by kind.
import {signs} from './around.js';
import {button, clock, count, facts, identity, input, isWithin, linkTo, make, pathText, plural, rootsOf, span, timeOf} from './base.js';
import {undoButton, whatChanged} from './history.js';
import {openList} from './list.js';

function cells(event) {
	if (event.event === 'skipped')
		return [make('td', clock(event.time)), make('td'), make('td.long', {colspan: 3}, make('b', event.count ? `${count(event.count)} skipped` : 'Some skipped'),
			` in ${span(event.until - event.time + 1000)}, more than 20 a second. A narrower path shows them.`)];
	const [sign, kind] = signs[event.event];
	return [make('td.soft', timeOf(event.time, clock(event.time))), make(`td.${kind}`, sign), make('td.mono.long', make('a', {href: linkTo(event.path)}, pathText(event.path))),
		make('td', event.user), make('td.soft', event.event === 'changed' ? `version ${count(event.stat?.version ?? event.version)}` : event.event)];
}

export async function open(place, shell) {
	const below = input('Below', {value: '/', onchange: () => follow()});
	const boxes = Object.keys(signs).map((value) => make('input', {type: 'checkbox', checked: true, value, onchange: () => screen.again()}));
	const form = make('form.filters', {onsubmit: (event) => event.preventDefault()}, make('h2', 'Below'), below,
		make('h2', 'Kinds'), boxes.map((box) => make('label', box, make(`b.mono.${signs[box.value][1]}`, signs[box.value][0]), box.value)));
	const pauseButton = button('Pause', 'p', () => pause());
	const roots = rootsOf(await identity());
	let feed = roots.length ? roots : ['/'];
	let recent = [];
	let why = ''; // why events are unavailable
	let held = null; // the events shown while paused

	const idOf = ({zxid, path}) => `${zxid}${path}`;
	const load = () => (held ?? recent).filter(({event, path}) => (!path || feed.some((top) => isWithin(path, top))) && boxes.every((box) => box.checked || box.value !== event));

	function sentence({length}) {
		if (!held) return length ? 'Up to 20 events per second are listed. Further events are only counted.' : why || 'Nothing has happened lately.';
		const missed = held[0] ? recent.findIndex((event) => idOf(event) === idOf(held[0])) : recent.length;
		return `Paused. ${missed < 0 ? `More than ${recent.length}` : count(missed)} have happened since.`;
	}

	async function details(id) {
		const event = recent.find((each) => idOf(each) === id);
		if (!event?.path) return [];
		const changes = event.event === 'changed' && await whatChanged(event).catch(() => null);
		return [make('section', make('h2', make('b.mono', pathText(event.path))),
			facts([['At', clock(event.time)], ['Zxid', count(event.zxid)], event.user && ['By', event.user], event.stat && ['Version', `${count(event.stat.version)}, ${plural(event.stat.dataLength, 'byte')}`]]),
			make('p', make('a.act', {href: linkTo(event.path) + (changes ? `?at=${event.zxid}` : '')}, changes ? 'Open this version' : 'Open the znode'), ' ',
				undoButton({...event, version: event.stat?.version ?? event.version, ephemeral: event.stat?.ephemeralOwner}, shell, () => {}))),
		changes?.length > 0 && make('section', make('h2', 'What changed'), changes)];
	}

	const screen = await openList(place, shell, {
		name: 'events', title: 'Events', filter: 'Path or user contains', form, more: pauseButton, load, idOf, cells, details, sentence,
		heads: ['Time', 'Kind', 'Znode', 'By', 'What'], words: ({path, user}) => [path, user],
		option: '-N', target: () => `v1/watch?${feed.map((path) => `path=${encodeURIComponent(path)}&`).join('')}recursive&sample=20`,
	});

	function pause() {
		held = held ? null : recent;
		pauseButton.firstChild.data = held ? 'Resume' : 'Pause';
		screen.again();
	}

	function onFeed(news, refused) {
		recent = news;
		why = refused;
		screen.again();
	}

	function follow() {
		const top = '/' + below.value.replace(/^\/+|\/+$/g, '');
		screen.feed = feed = top === '/' && roots.length ? roots : [top];
		screen.go('');
		shell.watch();
	}

	return Object.assign(screen, {onFeed, feed, keys: {...screen.keys, p: pause}});
}
