// SPDX-License-Identifier: Apache-2.0
// The JavaScript clients of starved.py, with the commands of starved_clients.py. Each client has its own connections.
// With `http2`, its `fetch` uses one connection for each node, as that of a browser does.
//
//   NODE_EXTRA_CA_CERTS=AUTHORITY node starved_clients.mjs js|http2 HOST:PORT,... [AUTHORITY]
// @ts-nocheck
import {randomBytes} from 'node:crypto';
import {readFileSync} from 'node:fs';
import http2 from 'node:http2';
import {createInterface} from 'node:readline';
import {Readable} from 'node:stream';
import {setTimeout as sleep} from 'node:timers/promises';
import {createSecureContext} from 'node:tls';
import {Client} from '../clients/js/curlew.js';

const KEYS = 11, CALLS = 32, TIMELY_S = 2;
const [kind, hosts, authority] = process.argv.slice(2);
const secureContext = authority && createSecureContext({ca: readFileSync(authority)});
const urls = hosts.split(',').map(host => `${authority ? 'https' : 'http'}://${host}`);
const holders = [], writers = [];
const seconds = () => performance.now() / 1000;
const times = (count, run) => Promise.all(Array.from({length: count}, (_, number) => run(number)));

function fetchByHttp2(sessions, url, {method, body, signal, headers}) {
	const {origin, pathname, search} = new URL(url);
	if (!sessions.get(origin) || sessions.get(origin).closed || sessions.get(origin).destroyed)
		sessions.set(origin, http2.connect(origin, {secureContext, maxSessionMemory: 100}).on('error', () => {}));
	const length = body && {'content-length': body.length};
	const stream = sessions.get(origin).request({':method': method, ':path': pathname + search, ...length, ...headers});
	signal.addEventListener('abort', () => stream.close(http2.constants.NGHTTP2_CANCEL));
	stream.end(body);
	return new Promise((resolve, reject) => {
		signal.addEventListener('abort', () => reject(signal.reason));
		stream.on('error', reject).on('close', () => reject(new Error('the stream is closed')));
		stream.on('response', ({':status': status, ...rest}) =>
			resolve(new Response(status === 204 ? null : Readable.toWeb(stream), {status, headers: Object.entries(rest)})));
	});
}

console.warn = () => {};

function connect(first) {
	const options = kind === 'http2' ? {fetch: fetchByHttp2.bind(null, new Map())} : {};
	return new Client([...urls.slice(first % urls.length), ...urls.slice(0, first % urls.length)], options);
}

const write = (number, data) => writers[number].put(`/values/${number % KEYS}`, data).then(() => true, () => false);

const commands = {
	async hold(count, step = 0) {
		let next = 0;
		await times(4, async () => {
			for (let number; (number = next++) < count;)
				holders.push(await connect(step * number).lock(`/locks/${process.pid}-${number}`));
		});
		return holders.length;
	},
	spread: count => commands.hold(count, 1),
	lost: () => holders.filter(lease => !lease.held).length,
	async prepare(count) {
		while (writers.length < count) await write(writers.push(connect(writers.length)) - 1, '');
		return null;
	},
	async flood(count, size, duration) {
		const data = randomBytes(Number(size)), until = seconds() + Number(duration);
		let done = 0;
		await times(Number(count), async number => {
			while (seconds() < until) if (await write(number % writers.length, data) && seconds() < until) done++;
		});
		return done / duration;
	},
	async offer(size, rates) {
		const data = randomBytes(Number(size)), perSecond = rates.split(',').map(Number), began = seconds();
		const counts = perSecond.map(() => [0, 0]), busy = writers.map(() => 0);
		const call = async (number, due) => {
			busy[number]++;
			const succeeded = await write(number, data), end = seconds() - began;
			busy[number]--;
			if (succeeded && end < counts.length) counts[Math.floor(end)][0]++;
			if (succeeded && end < due + TIMELY_S) counts[Math.floor(due)][1]--;
		};
		for (let index = 0, due = 0; due < counts.length; index++, due += 1 / perSecond[Math.floor(due)]) {
			counts[Math.floor(due)][1]++;
			if (began + due > seconds()) await sleep((began + due - seconds()) * 1000);
			if (busy[index % busy.length] < CALLS) call(index % busy.length, due);
		}
		await sleep(TIMELY_S * 1000);
		return counts;
	},
};

for await (const line of createInterface({input: process.stdin})) {
	const [name, ...words] = line.split(' ');
	console.log(JSON.stringify(await commands[name](...words)));
}
process.exit();
