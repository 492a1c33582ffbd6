// SPDX-License-Identifier: Apache-2.0
// The locks screen: holders, waiters, and freeing a stuck lock.
import {button, count, encodePath, facts, leftOut, linkTo, make, may, operates, parentOf, pathText, plural, read, readAll, since, span, timeOf} from './base.js';
import {askedText, holderLinks, holderOf, holdersOf, keptBy, learnNames, locksOf, sessionLink, turnsOf} from './holders.js';
import {isWhole, openList} from './list.js';
import {propose} from './write.js';

const LINES = 50; // locks whose waiters are read
const IN_ROW = 5; // holders or waiters named in the list
const IN_DETAILS = 100; // waiters, or znodes of a session
const TURNS = 20; // earlier holds shown
const targetOf = (id) => `v1/locks${id && `/${encodePath(id)}`}`;
const idOf = (lock) => lock.path.slice(1);

// If a lock's waiters cannot be read, its row has their number.
async function load() {
	const listed = await readAll('v1/locks?limit=1000', 'locks');
	const locks = locksOf(listed);
	await Promise.all(locks.filter((lock) => lock.waits).slice(0, LINES).map(async (lock) => {
		lock.waiting = (await read(targetOf(idOf(lock))).catch(() => null))?.waiting.slice(0, IN_ROW);
	}));
	await learnNames(locks.slice(0, LINES).flatMap(({held, waiting = []}) => [...held.slice(0, IN_ROW), ...waiting]));
	return Object.assign(locks, {denied: listed.denied});
}

function cells({path, held, waits, waiting = []}) {
	const next = holdersOf(waiting).flatMap((name, i) => [i ? ', ' : '', name, make('span.soft', ` ${since(waiting[i].ctime)}`)]);
	return [make('td.mono', pathText(path)), make('td.own', holderLinks(held, IN_ROW)), make('td.num', `${since(held[0].ctime)} ago`), make('td.num.soft', held[0].token || '–'),
		next.length ? make('td', next, waits > waiting.length && `, and ${count(waits - waiting.length)} more`) : make('td.soft', waits ? `${waits} wait` : 'none')];
}

// A lock entry with a token and without a TTL has its own session, whose id is the token.
async function keeperOf({token, session}) {
	const id = token ? `0x${token.toString(16)}` : session;
	const keeper = id && may('read', '/') && await read(`v1/sessions/${id}?limit=1`).catch(() => null);
	return keeper && keptBy(keeper, 'free');
}

/** @param {object[]} waiting */
function drawQueue(waiting) {
	const names = holdersOf(waiting.slice(0, IN_DETAILS));
	return waiting.length > 0 && make('section', make('h2', 'Queue'),
		make('ol', names.map((name, i) => make('li', `${i + 1}. `, sessionLink(waiting[i], name), ' ', make('span.soft', `waits ${since(waiting[i].ctime)}`)))),
		waiting.length > IN_DETAILS && make('p.soft', 'and more'));
}

function drawTurns(turns) {
	const longest = Math.max(1, ...turns.map(({length}) => length));
	return turns.length > 0 && make('section', make('h2', 'Held before'),
		make('ol.turns', turns.map(({begin, length}) => make('li', {style: {'--part': `${100 * length / longest}%`}}, timeOf(begin), make('i'), span(length)))));
}

function sentence(locks) {
	if (!locks.length) return isWhole(locks) ? 'No lock is held.' : 'No lock is listed. You see only the paths that you may read.';
	const waited = locks.filter((lock) => lock.waits).length;
	return isWhole(locks) ? `Held: ${count(locks.length)}. Waited for: ${waited || 'none'}.` :
		`Held, of the locks that you may read: ${count(locks.length)}.${waited ? ` Waited for: ${waited}.` : ''}`;
}

/** Says what happens to a holder that is freed, or how else to free it. @param {{token?: number, session?: string, path: string}} holder @param {string} name */
function effectOn({token, session, path}, name) {
	if (token) return `Writes with the token of ${name} are then refused, but its program may keep running.`;
	if (session) return `Freeing ends the session of ${name}. Its client is notified when it is connected, but its program may keep running.`;
	return [`No session owns the entry of ${name}. It holds the lock until `, make('a.go-on', {href: linkTo(path)}, 'its znode'), ' is deleted.'];
}

/** Returns the question before a holder's session is ended. @param {string} id @param {string} session @param {string} name */
async function costOfEnding(id, session, name) {
	const {paths, ephemeral_count: owned} = await read(`v1/sessions/${session}?limit=${IN_DETAILS}`);
	const entry = paths.find((path) => parentOf(path) === `/${id}`);
	const others = paths.filter((path) => path !== entry);
	return [make('p', `${name} loses it. Its session is ended, so that its client notices. `,
		owned > 1 ? `That also deletes ${plural(owned - 1, 'other znode')} of this session:` : 'The session owns no other znode.'),
	make('ol', others.map((each) => make('li.mono', pathText(each)))), others.length < owned - 1 && make('p.soft', 'and more')];
}

/**
 * A ZooKeeper client does not watch its own entry. If only that were deleted, the client would work on beside the next holder.
 * @param {string} id @param {{token?: number, session?: string}} holder @param {string} name @returns {Promise<import('./write.js').Plan>}
 */
async function planFreeing(id, {token, session}, name) {
	const holds = async () => (await read(targetOf(id))).held.some((each) => token ? each.token === token : each.session === session);
	if (!await holds()) return {text: `${name} has released the lock in the meantime.`};
	const target = token ? `${targetOf(id)}?token=${token}` : `v1/sessions/${session}`;
	return {action: `Free /${id}`, text: token ? `${name} loses it.` : await costOfEnding(id, session, name),
		holds, send: (send) => send('DELETE', target)};
}

export function open(place, shell) {
	const free = (id, holder, name, reload) => propose(`Free /${id}`, () => planFreeing(id, holder, name)).then(reload);

	// The details name each holder's token or session. Otherwise redraw() could keep the button of an earlier holder.
	function stuck(id, held, waiting, reload) {
		const mayFree = ({token, session, path}) => token ? may('write', path) : Boolean(session) && operates();
		const names = holdersOf([...held, ...waiting]), next = names[held.length];
		const freeButton = (i, text) => button(text, '', () => free(id, held[i], names[i], reload), '.act.end');
		if (held.length > 1) return held.some(mayFree) && make('section', make('h2', 'Is it stuck?'), make('p', 'A holder that you free loses the lock, but its program may keep running.'),
			held.map((holder, i) => mayFree(holder) && make('p', freeButton(i, `Free it from ${names[i]}…`), make('span.soft', holder.token ? ` token ${holder.token}` : ` ends session ${holder.session}`))));
		const [holder] = held, ownerless = !holder.token && !holder.session;
		return (mayFree(holder) || ownerless) && make('section', make('h2', 'Is it stuck?'),
			make('p', next && !ownerless && `If you free it, ${next} gets it immediately. `, effectOn(holder, names[0])),
			!ownerless && make('p', freeButton(0, next ? `Free it for ${next}…` : 'Free it…')));
	}

	async function details(id, reload) {
		const {held, waiting, denied} = await read(targetOf(id));
		const [first, ...others] = held;
		const head = make('h2', make('b.mono', pathText(`/${id}`)));
		if (!first) return [make('section', head, make('p', leftOut(denied) || 'No client holds it.')), drawQueue(waiting)];
		const [past] = await Promise.all([turnsOf({path: `/${id}`, held, waits: waiting.length}), learnNames([...held, ...waiting].slice(0, IN_DETAILS))]);
		const {name, where, command} = holderOf(first);
		return [make('section', head, facts([['Held by', make('span', make('b.own', name), past.handover ? `, for ${since(past.handover)}` : `, ${askedText(first)}`)], past.usual && ['Usually', `for ${span(past.usual)}`],
			others.length > 0 && ['And by', holderLinks(held, IN_DETAILS, 1)], command && ['Runs', command], where && ['Where', where],
			first.token && ['Token', first.token], first.session && ['Session', sessionLink(first, first.session)], await keeperOf(first)]), denied && make('p', leftOut(denied))),
		drawQueue(waiting),
		// With several holders or hidden entries, freeing one may not admit the next waiter.
		!shell.readOnly() && stuck(id, held, others.length || denied ? [] : waiting.slice(0, 1), reload), drawTurns(past.turns.slice(0, TURNS))];
	}

	return openList(place, shell, {
		name: 'locks', title: 'Locks', alive: true, filter: 'Filter by path or name', target: targetOf, load, cells, details, idOf, sentence,
		heads: ['Lock', 'Held by', ['Asked'], ['Token'], 'Next in the queue, and for how long'],
		words: ({path, held}) => [path, ...held.flatMap((each) => [each.value || holderOf(each).name, each.session])],
	});
}
