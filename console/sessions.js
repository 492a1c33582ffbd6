// SPDX-License-Identifier: Apache-2.0
// The sessions screen: the sessions that clients have opened, newest first, and the znodes that the selected one owns.
import {button, count, facts, lately, linkTo, make, may, operates, pathText, plural, read, readAll, since, span} from './base.js';
import {keptBy} from './holders.js';
import {openList} from './list.js';
import {propose} from './write.js';

const targetOf = (id) => `v1/sessions${id && `/${id}`}`;

function cells(session) {
	const owns = session.ephemeral_count;
	return [session.name ? make('td', session.name) : make('td.mono.soft', session.id), make('td', session.address ?? '–'),
		make('td.num', since(session.ctime)), make('td.num', span(session.timeout_ms)),
		session.bound ? make('td', `n${session.node}`) : make('td.soft', 'renews by itself'), owns ? make('td', plural(owns, 'znode')) : make('td.soft', 'nothing')];
}

// Each entry of a lock or group has a session too. Their own screens show more about them, so they are only counted.
async function load() {
	const all = await readAll('v1/sessions?limit=10000', 'sessions');
	const opened = all.filter(({entry}) => !entry).sort((a, b) => a.ctime - b.ctime).reverse();
	return Object.assign(opened, {ofEntries: all.length - opened.length});
}

/** The node lists the sessions of other users only with read on /. @param {{length: number, ofEntries: number}} sessions */
function sentence({length, ofEntries}) {
	const open = may('read', '/') ? `Open: ${count(length)}, the newest first.` :
		`Only your own sessions are listed${length ? `: ${count(length)}, the newest first` : ''}. To see the others, you need read on /.`;
	return `${open}${ofEntries ? ` Not listed: ${count(ofEntries)} of locks and groups.` : ''}`;
}

export function open(place, shell) {
	const end = ({id, name}, reload) => propose(`End session ${name ?? id}`, async () => {
		const {ephemeral_count: owned} = await read(`${targetOf(id)}?limit=1`);
		return {action: `End session ${name ?? id}`, text: owned ? `Its znodes are deleted with it: ${plural(owned, 'znode')}.` : 'It owns nothing.', send: (send) => send('DELETE', targetOf(id))};
	}).then(reload);

	async function details(id, reload) {
		const session = await read(`${targetOf(id)}?limit=100`);
		const owns = session.ephemeral_count > 0 && plural(session.ephemeral_count, 'znode');
		return [make('section', make('h2', make('b', session.name ?? session.id)), facts([['Session', id], ['From', session.address ?? 'not known'],
			['Open for', `${since(session.ctime)}, since ${lately(session.ctime)}`], keptBy(session, 'ends')])),
			make('section', make('h2', owns ? `Owns ${owns}` : 'Owns nothing'),
				make('ol', session.paths.map((path) => make('li', make('a.mono', {href: linkTo(path)}, pathText(path))))), session.paths.length < session.ephemeral_count && make('p.soft', `Not listed: ${count(session.ephemeral_count - session.paths.length)}.`)),
			!shell.readOnly() && operates() && make('section', make('p', owns && 'Ending this session deletes its znodes immediately. ', 'Its client is notified, and may open another one.'),
				make('p', button(owns ? `End it, with ${owns}…` : 'End it…', '', () => end(session, reload), '.act.end')))];
	}

	return openList(place, shell, {
		name: 'sessions', title: 'Sessions', alive: true, filter: 'Filter by name or address', target: targetOf, load, cells, details, sentence,
		heads: ['Name', 'Address', ['Open for'], ['Timeout'], 'Connected to', 'Owns'],
		idOf: (session) => session.id, words: ({id, name, address}) => [id, name, address],
	});
}
