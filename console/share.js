// SPDX-License-Identifier: Apache-2.0
// Passes a subtree between the consoles of two clusters: one asks, and the other sends it if the user agrees.
import {button, encodePath, make, pathText, plural} from './base.js';
import {BYTES_MAX, fail, load, sideOf, ZNODES_MAX} from './compare-sides.js';

// The content policy forbids requests to another cluster, so its console sends the subtree from a popup. `receive` gets
// a function that returns the side.
export function drawAsk(base, path, {signal, tell}, receive) {
	const hint = 'If that console is too old or off, use a file from `curlew export`.';
	const {origin} = new URL(base);
	let popup;
	const timer = setInterval(() => {
		if (!popup?.closed) return;
		popup = null;
		tell(`The window was closed. ${hint}`);
	}, 300);
	signal.addEventListener('abort', () => {
		clearInterval(timer);
		popup?.close();
	});
	self.addEventListener('message', (event) => {
		if (!popup || event.source !== popup || event.origin !== origin) return;
		const {data} = event;
		const fits = Array.isArray(data?.lines) && data.lines.length <= ZNODES_MAX && JSON.stringify(data).length < 8 * BYTES_MAX;
		receive(() => fits ? sideOf(data, path) : fail('The reply is not an export.'));
	}, {signal});
	return button(`Ask ${base}`, '', () => {
		popup?.close();
		popup = self.open(`${base}/console/#share${encodePath(path)}?to=${location.origin}`, '', 'width=640,height=480');
		tell(popup ? `Agree in the other window. ${hint}` : 'The browser blocked the window. Allow it, and ask again.');
	}, '.main');
}

async function drawConsent(article, path, to, shell) {
	const {origin} = new URL(to);
	const subtree = await load(path);
	if (!article.isConnected) return;
	const send = button(`Send to ${origin}`, '', () => {
		if (!self.opener) return shell.tell('The page that asked is closed.');
		self.opener.postMessage(subtree, origin);
		send.replaceWith('Sent.');
	}, '.main');
	// The delay prevents a click that was meant for another page.
	let timer;
	function delay() {
		send.disabled = true;
		clearTimeout(timer);
		timer = setTimeout(() => { send.disabled = !document.hasFocus(); }, 1000);
	}
	self.onfocus = self.onblur = delay;
	delay();
	article.append(make('div.title', make('h1', origin)), make('p', `A page of this address asks for the paths and values of ${plural(subtree.lines.length, 'znode')} at `,
		make('b', pathText(path)), ` in ${subtree.name}. Send them only if you trust it.`), make('p.choice', send));
}

export function open(firstPlace, shell, firstQuery) {
	const go = (place, query) => shell.attempt(async () => {
		const article = make('article.wide.compare');
		shell.screen.replaceChildren(article);
		await drawConsent(article, `/${place}`, query.get('to'), shell);
	});
	go(firstPlace, firstQuery);
	return {go};
}
