// SPDX-License-Identifier: Apache-2.0
// Replaces the lookups of a driver in Node. test_names.py describes how.
import dns from 'node:dns';
import {appendFileSync, existsSync} from 'node:fs';

const folder = process.env.NAME_SERVER;

async function lookup(host) {
	appendFileSync(`${folder}/asked`, `${host}\n`);
	while (existsSync(`${folder}/hangs`)) await new Promise(resolve => setTimeout(resolve, 10));
	appendFileSync(`${folder}/answered`, `${host}\n`);
	return [{address: '127.0.0.1', family: 4}];
}

dns.promises.lookup = lookup;
dns.lookup = (host, {all}, done) => lookup(host).then(found => all ? done(null, found) : done(null, found[0].address, 4));
await import('./driver.mjs');
