// SPDX-License-Identifier: Apache-2.0
// The driver of the JavaScript client. driver.py describes the protocol.
import {readFileSync} from 'node:fs';
import {createInterface} from 'node:readline';
import {Client, CurlewError} from '../../clients/js/curlew.js';

const objects = new Map();
const now = () => Number(process.hrtime.bigint()) / 1e9;

function decode(_, value) {
	if (value?.$bytes !== undefined) return new Uint8Array(Buffer.from(value.$bytes, 'base64'));
	if (value?.$file !== undefined) return () => readFileSync(value.$file, 'utf8');
	return value;
}

function encode(value) {
	if (value === null || typeof value !== 'object') return value ?? null;
	if (value instanceof Uint8Array) return {$bytes: Buffer.from(value).toString('base64')};
	if (value instanceof CurlewError)
		return {type: value.type, class: value.constructor.name, outcome: value.outcome, problem: value.problem, message: value.message};
	if (value instanceof Error) return {type: value.name, message: value.stack};
	if (Array.isArray(value)) return value.map(encode);
	if (value instanceof Map) return encode(Object.fromEntries(value));
	const names = value.data instanceof Uint8Array ? ['path', 'data', 'text', 'mzxid', 'mtime'] : Object.keys(value);
	return Object.fromEntries(names.map(name => [name, encode(value[name])]));
}

function say(message) {
	console.log(JSON.stringify({at: now(), ...encode(message)}));
}

function inMilliseconds(options) {
	return Object.fromEntries(Object.entries(options).map(([name, value]) =>
		['timeout', 'wait'].includes(name) ? [`${name}Ms`, Math.round(value * 1000)] : [name, value]));
}

function observeLease(on, lease) {
	let heldUntil = 0;
	const sample = () => {
		const time = now();
		if (lease.held) heldUntil = time;
	};
	const timer = setInterval(sample, 10).unref();
	const report = () => {
		clearInterval(timer);
		say({on, lost: lease.signal.reason, held_until: heldUntil});
	};
	if (lease.signal.aborted) report();
	else lease.signal.addEventListener('abort', report);
	sample();
	return lease;
}

function observeWatch(on, {subscribe}) {
	return {close: subscribe(snapshot => say({on, snapshot}))};
}

const keep = (_, object) => object;
const makers = {Client: keep, join: keep, lock: observeLease, session: observeLease, watch: observeWatch};

function invoke(object, name, args, options) {
	if (name === 'Client') return new Client(args[0] ?? undefined, options);
	if (typeof object[name] !== 'function') return object[name];
	return Object.keys(options).length ? object[name](...args, options) : object[name](...args);
}

createInterface({input: process.stdin}).on('line', async line => {
	const {id, on, name, args, options} = JSON.parse(line, decode);
	try {
		const result = await invoke(objects.get(on), name, args, inMilliseconds(options));
		if (name in makers) objects.set(id, makers[name](id, result));
		say({id, result: name in makers ? null : result});
	} catch (error) {
		say({id, error});
	}
});
