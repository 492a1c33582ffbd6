// SPDX-License-Identifier: Apache-2.0
// The JavaScript client of client_costs.py, with the commands of client_jobs.py.
//
//   node client_jobs.mjs CURLEW_JS HOST:PORT,...
// @ts-nocheck
import {createInterface} from 'node:readline';
import {setTimeout as sleep} from 'node:timers/promises';
import {pathToFileURL} from 'node:url';

const VALUE = 'x'.repeat(100), TIMEOUT_MS = 10000;
const {Client} = await import(pathToFileURL(process.argv[2]));
const client = new Client(process.argv[3]), leases = [];
const children = (path, count) => Array.from({length: Number(count)}, (_, number) => `${path}/k${number}`);
let taken = 0, last;

/**
 * Takes each snapshot until `isLast` accepts its summary, and returns that. It needs a new client, because a client
 * keeps a copy after its last subscriber has left.
 */
function watch(path, isLast) {
	const follower = new Client(process.argv[3]);
	return new Promise((resolve, reject) => {
		follower.watch(path).subscribe(({state, error, znodes, members}) => {
			const summary = `${znodes.size} ${members.length} ${members[0]}`;
			if (error) reject(error);
			if (state === 'live' && isLast(summary)) resolve(summary);
		});
	}).finally(() => follower.close());
}

const jobs = {
	get: async path => (await client.get(`${path}/k0`)).data.length,
	async lock(path) {
		const lease = await client.lock(`${path}/lock`), {held} = lease;
		await lease.close();
		return Number(held);
	},
	burst: async (path, count) => (await Promise.all(children(path, count).map(child => client.put(child, VALUE)))).length,
	async gets(path, count) {
		const znodes = await client.transaction(children(path, count).map(child => ({op: 'get', path: child})));
		return znodes.reduce((sum, znode) => sum + znode.data.length, 0);
	},
	load: path => watch(path, () => true),
};

const commands = {
	spent: () => Object.values(process.cpuUsage()).reduce((user, system) => user + system) / 1e6,
	async repeat(seconds, name, path, count) {
		const results = {}, until = performance.now() + seconds * 1000;
		do {
			const result = await jobs[name](path, count);
			results[result] = (results[result] ?? 0) + 1;
		} while (performance.now() < until);
		return results;
	},
	follow: (path, mark) => new Promise(loaded => {
		last = watch(path, summary => {
			taken++;
			loaded();
			return summary.endsWith(` ${mark}`);
		});
	}),
	snapshots: () => taken,
	followed: () => Promise.race([last, sleep(TIMEOUT_MS, 'no mark arrived')]),
	async keep(path, count) {
		for (const child of children(path, count)) leases.push(await client.lock(child));
	},
	kept: () => leases.filter(lease => lease.held).length,
};

for await (const line of createInterface({input: process.stdin})) {
	const [name, ...words] = line.split(' ');
	console.log(JSON.stringify(await commands[name](...words) ?? null));
}
process.exit();
