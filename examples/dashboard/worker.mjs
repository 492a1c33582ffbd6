// SPDX-License-Identifier: Apache-2.0
// A worker: it joins a group, stands for election, and works while it leads.
// Usage: CURLEW_URL=n1,n2,n3 node worker.mjs NAME
import {setTimeout as sleep} from 'node:timers/promises';
import {Client, CurlewError} from '../../clients/js/curlew.js';

const DEFAULTS = {greeting: 'Hello', seconds: '1'};
const name = process.argv[2] ?? `worker-${process.pid}`;

// `linger: false` hands over the lock of a killed worker within milliseconds. This is safe only
// because all of the leader's work is writes through its lease.
const client = new Client(null, {linger: false});
const config = client.watch('/demo/config');

/** @param {keyof DEFAULTS} key */
const setting = key => config.getSnapshot().znodes.get(`/demo/config/${key}`)?.text ?? DEFAULTS[key];

/**
 * Returns a handler that accepts errors of these types, and throws all others.
 * @param {...string} types @returns {(error: unknown) => void}
 */
const accept = (...types) => error => {
	if (!(error instanceof CurlewError && types.includes(error.type))) throw error;
};

async function begin() {
	for (const [key, value] of Object.entries(DEFAULTS)) await client.create(`/demo/config/${key}`, value).catch(accept('node-exists'));
	return client.join('/demo/workers', name);
}

async function lead() {
	const leader = await client.lock('/demo/leader', {label: name});
	console.log(`${name} leads`);
	try {
		while (leader.held) {
			// The cluster refuses these writes if the lock has ended, even if this worker does not know that yet.
			await leader.put('/demo/result', `${setting('greeting')} from ${name}`);
			await leader.request('PATCH', `/v1/znodes/demo/rounds/${encodeURIComponent(name)}?add=1&parents`);
			const seconds = Math.min(Math.max(Number(setting('seconds')) || 1, 0.1), 10);
			await sleep(seconds * 1000, null, {signal: leader.signal}).catch(() => {});
		}
	} finally {
		await leader.close();
		console.log(`${name} has stopped leading`);
	}
}

process.on('SIGTERM', () => process.exit());
await new Promise(resolve => config.subscribe(({state}) => state !== 'loading' && resolve(null)));
while (!await begin().catch(accept('unavailable'))) console.log('waiting for the cluster');
for (;;) await lead().catch(accept('lock-lost', 'unavailable'));
