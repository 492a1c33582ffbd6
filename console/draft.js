// SPDX-License-Identifier: Apache-2.0
// Unsaved texts. A draft is kept in the tab's storage, and sent to the console of another node if this one fails.
// It travels as a message between windows, because the content policy allows requests only to the page's own node.
// A draft belongs to the user who wrote it, and ends with a logout.
import {confirmBriefly, isAnonymous, make, openDialog, stored} from './base.js';

export const editor = {draft: null}; // returns the draft of the open editor
let received = null;
let owner = null; // the name of the page's login; null before and after it
let author = ''; // its user, which is the same at all nodes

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

// The tab's storage belongs to one login at a time.
const ownsStorage = () => stored((all) => all.owner) === owner;
const clearStorage = () => stored((all) => Object.keys(all).forEach((key) => /^(draft |unfolded$|owner$)/.test(key) && all.removeItem(key)));

function takeStorage() {
	if (ownsStorage()) return;
	clearStorage();
	stored((all) => { all.owner = owner; });
}

// A page falls back to the anonymous user when a token expires. The drafts of that token's user then stay, unseen.
/** @param {string} name of the login @param {Record<string, any>} me the reply of whoami */
export function claimDrafts(name, me) {
	[owner, author] = [name, JSON.stringify([me.user, me.jwt])];
	if (!isAnonymous(me) || !stored((all) => all.owner)) takeStorage();
}

/** Keeps the editor's text for the user's next login, or deletes all drafts. @param {boolean} loggedOut */
export function leaveDrafts(loggedOut) {
	const draft = editor.draft?.();
	if (loggedOut) clearStorage();
	else if (draft) keepDraft(draft.page, draft);
	owner = received = editor.draft = null;
}

export const hasDrafts = () => stored((all) => Object.keys(all).some((key) => key.startsWith('draft ')));
export const draftOf = (page) => received?.page === page ? received : ownsStorage() ? parse(stored((all) => all[`draft ${page}`])) : null;

export function keepDraft(page, draft) {
	if (received?.page === page) received = null;
	if (draft && owner) takeStorage();
	if (!ownsStorage()) return !draft;
	stored((all) => all.removeItem(`draft ${page}`));
	return !draft || stored((all) => all[`draft ${page}`] = JSON.stringify(draft));
}

export function goOnAt(address) {
	const url = new URL(address);
	url.hash = `draft${url.hash.slice(1)}`;
	const tab = editor.draft?.() && open(url);
	if (tab) addEventListener('message', ({source}) => source === tab && tab.postMessage(JSON.stringify({...editor.draft?.(), author}), url.origin));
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
	const draft = message?.data?.length < 2e7 && parse(message.data);
	if (!draft) confirmBriefly('No draft arrived. Look in the other tab.');
	else if (draft.author === author) received = {...draft, from: message.origin, select: ''};
	else openDialog('The draft belongs to another user', make('p', 'Log in here as that user. Then follow the link in the other tab again.'));
}
