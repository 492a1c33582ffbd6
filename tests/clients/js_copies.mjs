// SPDX-License-Identifier: Apache-2.0
// What a change costs a live copy, and when it arrives. test_js.py runs each case: node js_copies.mjs NAME
// The stream, the clocks and the timers are simulated, so a case needs no node and takes no time.
import assert from 'node:assert/strict';
import {Client} from '../../clients/js/curlew.js';

const LARGE = 2000, REST_MS = 8; // of a copy of that size
const timers = new Set();
let time = 0, zxid = 0, deliver;

Object.defineProperty(performance, 'now', {value: () => time});
Date.now = () => time;
globalThis.clearTimeout = timer => timers.delete(timer);
globalThis.setTimeout = (run, ms = 0) => {
	const timer = {run, at: time + ms};
	timers.add(timer);
	return timer;
};

const settle = () => new Promise(resolve => globalThis.setImmediate(resolve));

async function advance(ms) {
	const end = time + ms;
	for (let next; (next = [...timers].sort((a, b) => a.at - b.at)[0])?.at <= end; await settle()) {
		timers.delete(next);
		time = Math.max(time, next.at);
		next.run();
	}
	time = end;
}

const client = new Client('http://n1,http://n2', {token: null, fetch: async () => ({
	ok: true, headers: {get: () => null, has: name => name === 'x-zxid'},
	body: {getReader: () => ({read: () => new Promise(resolve => { deliver = resolve; }), cancel: async () => {}})},
})});

// Sends one piece of the stream. No timer runs.
async function send(...events) {
	deliver({value: Buffer.from(events.map(event => `${JSON.stringify(event)}\n`).join(''))});
	await settle();
}

const put = (path, data = '', czxid = 0) =>
	({event: 'changed', path, data, stat: {mzxid: zxid + 1, mtime: 0, czxid, ephemeralOwner: czxid}});
const many = (count, make) => Array.from({length: count}, (_, index) => make(index));
const confirm = more => send({event: 'bookmark', id: `c.${zxid}`, ...more});

function commit(...events) {
	zxid++;
	return send(...events.map((event, index) => ({...event, zxid, ...index === events.length - 1 && {id: `c.${zxid}`}})));
}

// Loads copies, and returns the snapshots that the listener of each one gets.
async function follow(paths, events) {
	const seen = paths.map(() => []);
	paths.forEach((path, index) => client.watch(path).subscribe(snapshot => seen[index].push(snapshot)));
	await advance(0);
	await send(...events.map(event => ({...event, event: 'snapshot'})));
	await confirm();
	for (const snapshots of seen) assert.equal(snapshots.at(-1).state, 'live');
	return seen;
}

const followLarge = (...others) => follow(['/app', ...others], many(LARGE, index => put(`/app/${index}`)));
const textOf = (snapshots, path) => snapshots.at(-1).znodes.get(path)?.text;

// Adds up `weigh` for the calls of a method.
function count(prototype, name, weigh) {
	const real = prototype[name], counter = {sum: 0};
	prototype[name] = function (...parts) {
		counter.sum += weigh(this, ...parts);
		return real.apply(this, parts);
	};
	return counter;
}

const cases = {
	async a_small_copy_gets_each_change_without_a_timer_beside_a_large_one() {
		const [large, small] = await followLarge('/app/1');
		for (const text of 'abc') {
			await commit(put('/app/1', text));
			assert.deepEqual([textOf(small, '/app/1'), textOf(large, '/app/1')], [text, 'a']);
		}
		await advance(REST_MS + 1);
		assert.equal(textOf(large, '/app/1'), 'c');
	},

	async a_large_copy_collects_quick_changes_but_does_not_delay_a_lone_one() {
		const [seen] = await followLarge(), before = seen.length;
		for (let step = 0; step < 100; step++) {
			await commit(put('/app/1', `${step}`));
			assert.equal(client.watch('/app').getSnapshot(), seen.at(-1));
			await advance(1);
		}
		assert.ok(seen.length - before <= 100 / REST_MS + 1);
		await advance(2 * REST_MS + 1);
		assert.equal(textOf(seen, '/app/1'), '99');
		await commit(put('/app/1', 'lone'));
		assert.equal(textOf(seen, '/app/1'), 'lone');
	},

	async a_new_state_does_not_wait_for_a_rest() {
		const [seen] = await followLarge();
		await advance(6000);
		await send({event: 'other'}); // the stream stays open, but confirms nothing
		await advance(3998);
		for (const text of 'ab') await commit(put('/app/1', text));
		await advance(3);
		assert.deepEqual([seen.at(-1).state, textOf(seen, '/app/1')], ['stale', 'b']);
		await commit(put('/app/1', 'c'));
		await confirm();
		assert.deepEqual([seen.at(-1).state, textOf(seen, '/app/1')], ['live', 'c']);
	},

	async a_stale_copy_gets_its_last_change_when_the_client_closes() {
		const [seen] = await followLarge();
		time += 10000;
		for (const text of 'abc') await commit(put('/app/1', text));
		assert.deepEqual([seen.at(-1).state, textOf(seen, '/app/1')], ['stale', 'b']);
		await client.close();
		await advance(0);
		assert.equal(textOf(seen, '/app/1'), 'c');
	},

	async the_events_of_a_piece_share_one_timer() {
		const timed = count(globalThis, 'setTimeout', () => 1);
		await followLarge();
		assert.ok(timed.sum < 20);
	},

	async members_that_come_and_go_are_not_sorted_again() {
		const [seen] = await follow(['/group'], many(100, index => put(`/group/${index}`, `${100 - index}`, 100 - index)));
		const sorted = count(Array.prototype, 'sort', list => list.length);
		await commit(put('/group/new', '101', 101));
		await commit(put('/group/0', 'changed', 100));
		await commit({event: 'deleted', path: '/group/99'});
		assert.equal(sorted.sum, 0);
		assert.deepEqual(seen.at(-1).members, [...many(98, index => `${index + 2}`), 'changed', '101']);
	},

	async the_ancestors_of_a_deep_path_are_not_looked_up() {
		const path = '/a'.repeat(2000), [all, below, beside] = await follow(['/', '/a/a', '/a/ab'], []);
		const hashed = count(Map.prototype, 'get', (_, key) => key?.length ?? 0);
		await commit(put(path, 'deep'));
		assert.ok(hashed.sum < 5 * path.length);
		assert.deepEqual([all, below, beside].map(seen => textOf(seen, path)), ['deep', 'deep', undefined]);
	},

	// A copy grows and shrinks around the size from which it rests. Each snapshot must be a state of the
	// model, never an earlier one than the last, and the same at the end. No change may be later than a rest.
	async snapshots_follow_a_model() {
		let seed = Number(process.env.CURLEW_SEED ?? 1) % 2147483646 + 1;
		const below = limit => (seed = seed * 48271 % 2147483647) % limit;
		const FIXED = 990, paths = many(16, index => `/app/n${index}`), model = new Map(), states = [], times = [];
		const byAge = (a, b) => a.stat.czxid - b.stat.czxid || (a.path < b.path ? -1 : 1);
		const note = () => {
			const members = [...model.values()].filter(({stat}) => stat.ephemeralOwner).sort(byAge).map(({data}) => data);
			states.push([FIXED + model.size, paths.map(path => model.get(path)?.data), members]);
			times.push(time);
		};
		const change = path => {
			const known = model.get(path);
			if (known && below(2)) return model.delete(path) && {event: 'deleted', path};
			return model.set(path, put(path, `${path} ${zxid}`, known?.stat.czxid ?? [0, zxid + 1, below(zxid + 1)][below(3)])).get(path);
		};
		const zxidOf = snapshot => snapshot.znodes.get('/app/0').mzxid;
		const [seen] = await follow(['/app'], many(FIXED, index => put(`/app/${index}`)));
		seen.length = 0;
		for (note(); zxid < 300; await advance([0, 0, 1, 2, 7][below(5)])) {
			const events = [put('/app/0'), ...many(1 + below(3), () => change(paths[below(paths.length)]))];
			note();
			await commit(...events);
			const missing = zxidOf(seen.at(-1)) + 1;
			assert.ok(missing > zxid || time - times[missing] <= 6);
			assert.equal(client.watch('/app').getSnapshot(), seen.at(-1));
		}
		await advance(6);
		assert.equal(zxidOf(seen.at(-1)), zxid);
		seen.forEach((snapshot, index) => {
			const {znodes, members} = snapshot;
			assert.ok(znodes instanceof Map && (index === 0 || zxidOf(snapshot) > zxidOf(seen[index - 1])));
			assert.deepEqual([znodes.size, paths.map(path => znodes.get(path)?.text), members], states[zxidOf(snapshot)]);
		});
	},
};

await cases[process.argv[2]]();
console.log('passed');
