// SPDX-License-Identifier: Apache-2.0
// The locks screen: holders, waiters, and freeing a stuck lock.
import {button, change, count, encodePath, facts, leftOut, make, pathText, read, readAll, since, span, timeOf} from './base.js';
import {askedText, holderOf, holdersOf, keptBy, locksOf, turnsOf} from './holders.js';
import {openList} from './list.js';

const LINES = 50; // locks whose waiters are read
const TURNS = 20; // earlier holds shown
const targetOf = (id) => `v1/locks${id && `/${encodePath(id)}`}`;
const idOf = (lock) => lock.path.slice(1);

async function load() {
	const listed = await readAll('v1/locks?limit=1000', 'locks');
	const locks = locksOf(listed);
	await Promise.all(locks.filter((lock) => lock.waits).slice(0, LINES).map(async (lock) => { lock.waiting = (await read(targetOf(idOf(lock)))).waiting; }));
	return Object.assign(locks, {denied: listed.denied});
}

function cells({path, held, waits, waiting = []}) {
	const next = holdersOf(waiting.slice(0, 5)).flatMap((name, i) => [i ? ', ' : '', name, make('span.soft', ` ${since(waiting[i].ctime)}`)]);
	return [make('td.mono', pathText(path)), make('td.own', holdersOf(held).join(', ')), make('td.num', `${since(held[0].ctime)} ago`), make('td.num.soft', held[0].token),
		next.length ? make('td', next) : make('td.soft', waits ? `${waits} wait` : 'none')];
}

// A lock entry without a TTL has its own session, whose id is the token.
async function keeperOf({token}) {
	const session = token && await read(`v1/sessions/0x${token.toString(16)}`).catch(() => null);
	return session && keptBy(session, 'free');
}

function drawTurns(turns) {
	const longest = Math.max(1, ...turns.map(({length}) => length));
	return turns.length > 0 && make('section', make('h2', 'Held before'),
		make('ol.turns', turns.map(({begin, length}) => make('li', {style: {'--part': `${100 * length / longest}%`}}, timeOf(begin), make('i'), span(length)))));
}

const sentence = (locks) => locks.length ? `Held: ${count(locks.length)}. Waited for: ${locks.filter((lock) => lock.waits).length || 'none'}.` :
	locks.denied?.length ? 'No lock is listed.' : 'No lock is held.';

export function open(place, shell) {
	const free = (id, {token}, name, reload) => shell.attempt(async () => {
		if (!await shell.confirm(`Free /${id}`, `${name} loses it.`)) return;
		await change('DELETE', `${targetOf(id)}?token=${token}`);
		reload();
	});

	function stuck(id, held, waiting, reload) {
		const [name, next] = holdersOf([held, ...waiting]);
		return make('section', make('h2', 'Is it stuck?'),
			make('p', next && `If you free it, ${next} gets it immediately. `, `Writes with the token of ${name} are then refused, but its program may keep running.`),
			make('p', button(next ? `Free it for ${next}…` : 'Free it…', '', () => free(id, held, name, reload), '.act.end')));
	}

	async function details(id, reload) {
		const {held: [held, ...others], waiting, denied} = await read(targetOf(id));
		const head = make('h2', make('b.mono', pathText(`/${id}`)));
		if (!held) return [make('section', head, make('p', leftOut(denied) || 'No client holds it.'))];
		const {name, where, command} = holderOf(held);
		const past = await turnsOf({path: `/${id}`, held: [held, ...others], waits: waiting.length});
		return [make('section', head, facts([['Held by', make('span', make('b.own', name), past.handover ? `, for ${since(past.handover)}` : `, ${askedText(held)}`)], past.usual && ['Usually', `for ${span(past.usual)}`],
			others.length > 0 && ['And by', holdersOf([held, ...others]).slice(1, 101).join(', ')], command && ['Runs', command],
			where && ['Where', where], held.token && ['Token', held.token], await keeperOf(held)])),
		waiting.length > 0 && make('section', make('h2', 'Queue'),
			make('ol', holdersOf(waiting.slice(0, 100)).map((each, i) => make('li', `${i + 1}. ${each} `, make('span.soft', `waits ${since(waiting[i].ctime)}`))))),
		// With several holders, freeing one may not admit the next waiter.
		!shell.readOnly() && held.token && stuck(id, held, others.length ? [] : waiting.slice(0, 1), reload), drawTurns(past.turns.slice(0, TURNS))];
	}

	return openList(place, shell, {
		name: 'locks', title: 'Locks', alive: true, filter: 'Filter by path or name', target: targetOf, load, cells, details, idOf, sentence,
		heads: ['Lock', 'Held by', ['Asked'], ['Token'], 'Next in the queue, and for how long'],
		words: ({path, held}) => [path, ...held.map((each) => each.value)],
	});
}
