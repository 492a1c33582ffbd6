// SPDX-License-Identifier: Apache-2.0
// Runs three nodes, three workers and the page's server until Ctrl-C, and restarts each one that
// ends. The cluster begins empty. `./dev demo` calls this.
// Usage: node demo.mjs CURLEWD ADDRESS
import {spawn} from 'node:child_process';
import {mkdirSync, openSync, closeSync, rmSync, writeFileSync} from 'node:fs';
import {setTimeout as sleep} from 'node:timers/promises';
import {fileURLToPath} from 'node:url';

const DIRECTORY = 'data/demo';
const RESTART_S = 20; // long enough for the page to become stale if two nodes are killed
const NUMBERS = [1, 2, 3];

const [curlewd, address] = process.argv.slice(2);
const nodes = NUMBERS.map(number => `${address}:${2180 + number}`);
const page = `http://${address}:2180`;
// Settings for other clusters must not reach this one.
const env = Object.fromEntries(Object.entries(process.env).filter(([name]) => !name.startsWith('CURLEW_')));
/** @type {Map<string, {kill(signal: string): void}>} */
const running = new Map();

/** @param {string} name @param {string[]} command @param {Record<string, string>} [variables] */
function keepRunning(name, command, variables) {
	const log = openSync(`${DIRECTORY}/${name}.log`, 'a');
	// Ctrl-C reaches only this process, which ends the others.
	const child = spawn(command[0], command.slice(1), {env: {...env, ...variables}, stdio: ['ignore', log, log], detached: true});
	closeSync(log);
	running.set(name, child);
	writeFileSync(`${DIRECTORY}/${name}.pid`, `${child.pid}\n`);
	child.on('exit', () => {
		rmSync(`${DIRECTORY}/${name}.pid`, {force: true});
		console.log(`${name} has ended, and starts again in ${RESTART_S} s. Its log is ${DIRECTORY}/${name}.log`);
		setTimeout(() => keepRunning(name, command, variables), RESTART_S * 1000);
	});
}

/** @param {string} script @param {string} argument */
const nodeCommand = (script, argument) => [process.execPath, fileURLToPath(new URL(script, import.meta.url)), argument];

/** @param {string} url */
async function waitFor(url) {
	while (!await fetch(url).then(response => response.ok, () => false)) await sleep(100);
}

process.on('exit', () => {
	for (const [name, child] of running) {
		child.kill('SIGKILL'); // also ends a stopped process
		rmSync(`${DIRECTORY}/${name}.pid`, {force: true});
	}
});
for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP', 'SIGQUIT']) process.on(signal, () => process.exit());

rmSync(DIRECTORY, {recursive: true, force: true});
mkdirSync(DIRECTORY, {recursive: true});
const peers = NUMBERS.map(number => `${number}=${address}:${2280 + number}`).join();
for (const number of NUMBERS) {
	keepRunning(`n${number}`, [curlewd, '--id', `${number}`, '--peers', peers, '--listen', nodes[number - 1], '--data-dir', `${DIRECTORY}/n${number}`,
		'--cors-token-origin', page, '--cors-token-origin', 'http://localhost:2180']);
}
keepRunning('page', nodeCommand('serve.mjs', address));
for (const url of [page, ...nodes.map(node => `http://${node}/readyz`)]) await waitFor(url);
for (const number of NUMBERS) {
	keepRunning(`worker-${number}`, nodeCommand('worker.mjs', `worker-${number}`), {CURLEW_URL: nodes.join()});
	await waitFor(`http://${nodes[0]}/v1/znodes/demo/result`); // so the first worker leads
}

console.log(`The dashboard is at ${page} until Ctrl-C. Try in another terminal:

    kill -9 $(cat ${DIRECTORY}/worker-1.pid)    # the leader: another worker takes over
    kill -9 $(cat ${DIRECTORY}/n1.pid)          # a node: the page stays live
    kill -9 $(cat ${DIRECTORY}/n[23].pid)       # the other nodes: the page becomes stale
`);
