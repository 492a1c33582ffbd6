// SPDX-License-Identifier: Apache-2.0
// Unsaved texts. A draft is kept in the tab's storage, and sent to the console of another node if this one fails.
// It travels as a message between windows, because the content policy allows requests only to the page's own node.
import {confirmBriefly} from './base.js';

export const editor = {draft: null}; // returns the draft of the open editor
let received = null;
let cleared = false;

// Any page can send a draft, so validate it.
function parse(json) {
	try {
		const draft = JSON.parse(json);
		const {page, path, text, name, create, node, etag} = draft;
		const fits = create ? !node && (path === page || path === page.replace(/\/?$/, '/')) : path === page && /^"[^"]+"$/.test(etag) && Number.isInteger(node.stat.version);
		if (fits && [path, text, name, etag ?? '', node?.data ?? ''].every((each) => typeof each === 'string')) return draft;
	} catch {}
	return null;
}

// The storage may be full or forbidden.
function stored(act) {
	try {
		return act(sessionStorage);
	} catch {}
}

export const draftOf = (page) => received?.page === page ? received : parse(stored((all) => all[`draft ${page}`]));

export function keepDraft(page, draft) {
	if (received?.page === page) received = null;
	stored((all) => all.removeItem(`draft ${page}`));
	return !draft || (!cleared && stored((all) => all[`draft ${page}`] = JSON.stringify(draft)));
}

export function clearDrafts() {
	cleared = true;
	stored((all) => Object.keys(all).forEach((key) => key.startsWith('draft ') && all.removeItem(key)));
}

export function goOnAt(address) {
	const url = new URL(address);
	url.hash = `draft${url.hash.slice(1)}`;
	const tab = editor.draft?.() && open(url);
	if (tab) addEventListener('message', ({source}) => source === tab && tab.postMessage(JSON.stringify(editor.draft?.()), url.origin));
	return Boolean(tab);
}

export async function receiveDrafts() {
	if (!location.hash.startsWith('#draft') || !opener) return;
	history.replaceState(history.state, '', `#${location.hash.slice(6)}`);
	const message = await new Promise((done) => {
		addEventListener('message', (event) => event.source === opener && done(event));
		opener.postMessage('draft', '*');
		setTimeout(done, 5000);
	});
	self.opener = null;
	received = message?.data?.length < 2e7 && parse(message.data);
	if (received) Object.assign(received, {from: message.origin, select: ''});
	else confirmBriefly('No draft arrived. Look in the other tab.');
}
