// SPDX-License-Identifier: Apache-2.0
// Just enough of a page and a node to run the console's dialogs in Node. Its clock jumps to the next timer.
import {setImmediate} from 'node:timers';

class Element extends EventTarget {
	constructor() {
		super();
		this.children = [];
		this.attributes = {};
	}

	append(...parts) { this.children.push(...parts); }
	replaceChildren(...parts) { this.children = parts; }
	setAttribute(name, value) { this.attributes[name] = value; }
	get textContent() { return this.children.map((each) => each.textContent ?? each).join(''); }
	set textContent(text) { this.children = [text]; }
	/** @returns {Element[]} */
	get below() { return this.children.filter((each) => each instanceof Element).flatMap((each) => [each, ...each.below]); }
	close() { this.dispatchEvent(new Event('close')); }
	remove() { body.children = body.children.filter((each) => each !== this); }
	focus() {}
	showModal() {}
}

export const body = new Element();
/** @type {{request: string, time: number}[]} */
export const sent = [];
/** @type {Set<{act: () => void, time: number}>} */
const timers = new Set();
let now = 0;

/** Lets everything happen that does not wait for the user. */
export async function settle() {
	for (;;) {
		await new Promise(setImmediate);
		const [next] = [...timers].sort((one, other) => one.time - other.time);
		if (!timers.delete(next)) return;
		now = next.time;
		next.act();
	}
}

/** Presses the button that confirms the dialog. */
export async function confirm() {
	await settle();
	body.below.find(({className}) => className === 'act end').dispatchEvent(Object.assign(new Event('click'), {detail: 1}));
	await settle();
}

/** @param {number} status @param {string} slug */
export const problem = (status, slug, outcome = 'not_applied') => ({status, type: `/problems/${slug}`, detail: slug, outcome});

/** `answer` gets a line such as `GET v1/cluster`, and returns the reply's JSON. @param {(request: string) => any} answer */
export function serve(answer) {
	globalThis.fetch = async (url, {method}) => {
		const request = `${method} ${url.slice(url.indexOf('/v1/') + 1)}`;
		const data = request === 'GET v1/cluster' ? {} : (sent.push({request, time: now}), answer(request));
		return {status: data.status ?? 200, ok: !data.status, headers: new Headers({'Content-Type': 'application/json', 'X-Zxid': '1'}), json: async () => data};
	};
}

/** @param {() => void} act @param {number} ms */
function startTimer(act, ms) {
	const timer = {act, time: now + ms};
	timers.add(timer);
	return timer;
}

Date.now = () => now;
Object.assign(globalThis, {Node: Element, document: {body, createElement: () => new Element()}, setTimeout: startTimer, clearTimeout: (timer) => timers.delete(timer)});
