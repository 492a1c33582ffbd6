// SPDX-License-Identifier: Apache-2.0
// A page belongs to one login. It shows nothing before that login, and begins again empty when the login ends.
//
// Each request names the page's user, and the node refuses it if the cookie belongs to another user. So the login has
// ended when the node refuses its status, which all users may read, or when the user has logged out in any tab.
import {bindPage, button, fetchHead, find, input, isAnonymous, make, openDialog, rootsOf, send, stopPage, stored, WHOAMI} from './base.js';
import {claimDrafts, hasDrafts, leaveDrafts} from './draft.js';

const AGAIN_MS = 2000; // between attempts to reach the node
const CHECK_MS = 500; // between looks for a logout in another tab
const EMPTY = document.body.cloneNode(true);
const IN_DOUBT = ['no-leader', 'behind']; // the node would refuse the cookie, but cannot ask a leader

/** @typedef {{me: Record<string, any>, cluster: string}} Login The reply of whoami, and the cluster's id. */

/** @type {Login} */
let login = null;
let lastLogout = ''; // when the page was loaded
let ended = false;
let onEnd = () => {};

// ---- Logouts ----

// Only a node can delete the login's cookie. So a logout is first noted in a cookie that scripts can use. That needs no
// node, and reaches the same tabs as the login: those of all ports of the host. Its value is a random number, with
// DUE behind it until a node has deleted the login.
const DUE = '-due';
const NOTE_S = 400 * 86400; // the most that browsers allow
const secure = location.protocol === 'https:';
const noteName = () => `${secure ? '__Host-' : ''}curlew_logout_${login.cluster}`;
const readNote = () => document.cookie.split('; ').find((each) => each.startsWith(`${noteName()}=`))?.split('=')[1] ?? '';
const logoutNumber = () => readNote().replace(DUE, '');

/** @param {string} value */
function writeNote(value) {
	document.cookie = `${noteName()}=${value}; Path=/; Max-Age=${NOTE_S}; SameSite=Strict${secure ? '; Secure' : ''}`;
}

// A node's 401 deletes the cookie too.
async function deleteLogin() {
	await send('DELETE', 'v1/login').catch((problem) => problem.slug === 'unauthenticated' || Promise.reject(problem));
	writeNote(logoutNumber());
}

export function logOut() {
	writeNote(crypto.getRandomValues(new Uint32Array(1))[0] + DUE);
	endLogin();
}

// ---- The page without a login ----

/** Empties the page. With a part, it shows only that part, below the name. @param {Node} [part] */
function showOnly(part) {
	document.body.replaceChildren(...EMPTY.cloneNode(true).childNodes);
	document.documentElement.className = '';
	document.title = `Curlew · ${location.host}`;
	find('#place').textContent = location.host;
	if (!part) return;
	for (const each of document.querySelectorAll('header > :not(.mark), #tide, footer')) each.toggleAttribute('hidden', true);
	find('#screen').replaceChildren(part);
}

/** @param {string} text */
const showNote = (text) => showOnly(make('article.wide', make('p', {role: 'status'}, text)));

/** Returns the login that the browser has, or null. Throws if the node does not say. @returns {Promise<Login>} */
async function findLogin() {
	const look = () => Promise.all([WHOAMI, 'v1/cluster'].map((target) => send('GET', target)));
	try {
		// A 401 deletes an old cookie, and the node may admit the browser without one.
		const [{data: me}, {data: status}] = await look().catch((problem) => problem.status === 401 ? look() : Promise.reject(problem));
		return me.user === 'anonymous' && !rootsOf(me).length ? null : {me, cluster: status.cluster_id};
	} catch (problem) {
		if (problem.status === 401) return null;
		throw problem;
	}
}

// A node with TLS marks its cookie as Secure, and a browser drops such a cookie if a proxy serves the page without TLS.
/** Returns the new login, or throws. @param {string} token @returns {Promise<Login>} */
async function logInWith(token) {
	if (!/^[ -~]+$/.test(token)) throw new Error('Enter a token or a JWT.');
	await send('POST', 'v1/login', {headers: {Authorization: `Bearer ${token}`}});
	login = await findLogin().then((found) => found && !isAnonymous(found.me) ? found
		: Promise.reject(new Error('The browser has not kept the login. Allow cookies, or open this page with https://.')));
	if (readNote().endsWith(DUE)) writeNote(logoutNumber()); // the new login has replaced the old one
	return login;
}

/** @param {string} why @param {(login: Login) => void} done */
function makeForm(why, done) {
	const token = input('Token', {type: 'password', placeholder: 'clw_…; on the machine of the node `curlewd token` prints one'});
	const note = make('span', {role: 'status'}, why);
	return make('form.login', {onsubmit(event) {
		event.preventDefault();
		logInWith(token.value.trim()).then(done, (problem) => note.replaceChildren(problem.message));
	}}, make('b', 'Log in'), note, token, button('Continue'));
}

// For the anonymous user, whose page ends with the login.
export const offerLogin = () => openDialog('Log in', makeForm('', () => endLogin(''))).querySelector('input').focus();

// ---- The beginning ----

/** Like findLogin, but first completes a logout that no node has heard of. @returns {Promise<Login>} */
async function findWantedLogin() {
	const found = await findLogin();
	if (!found) return null;
	login = found;
	if (!readNote().endsWith(DUE)) return found;
	await deleteLogin();
	return findLogin();
}

/** Shows the form until there is a login. It may come from another tab. @returns {Promise<Login>} */
const waitForLogin = () => new Promise((resolve) => {
	const over = new AbortController();
	let timer = 0;
	const why = stored((all) => all.ended) || 'This node requires a token.';
	stored((all) => all.removeItem('ended'));

	function done(found) {
		over.abort();
		resolve(found);
	}

	function showForm(text) {
		if (find('.login')) return;
		showOnly(makeForm(text, done));
		if (!hasDrafts()) find('.login input').focus(); // a user who is still typing must not send that text as a token
	}

	async function look() {
		const found = await findWantedLogin().catch((problem) => problem);
		if (over.signal.aborted) return;
		if (!found) return showForm(why);
		if (found.me) return done(found);
		if (IN_DOUBT.includes(found.slug)) showForm('The node has no leader, and cannot confirm your last login.');
		else if (!find('.login')) showNote(`${found.message} The page asks again every 2 s.`);
		clearTimeout(timer);
		timer = setTimeout(look, AGAIN_MS);
	}

	document.addEventListener('visibilitychange', () => document.hidden || (find('.login') && look()), over);
	look();
});

/**
 * Waits for a login, and gives the page to it. Returns a name that no other user's login and no later one has.
 * @param {() => void} ends is called when the login ends @returns {Promise<{user: string, name: string}>}
 */
export async function beginLogin(ends) {
	login = await waitForLogin();
	const {me, cluster} = login;
	if (find('#tide').hidden) showOnly();
	lastLogout = logoutNumber();
	onEnd = ends;
	const name = JSON.stringify([cluster, me.user, me.jwt, lastLogout]);
	claimDrafts(name, me);
	const user = bindPage(me, {check, refused});
	setInterval(check, CHECK_MS);
	document.addEventListener('visibilitychange', check);
	return {user, name};
}

// ---- The end ----

function check() {
	if (logoutNumber() !== lastLogout) endLogin();
}

// A 401 alone does not end the login: it is also how a node refuses the anonymous user, and a proxy a single path.
/** @param {object} headers name the page's user */
const refused = (headers) => send('GET', 'v1/cluster', {headers}).catch((problem) => problem.status === 401 && endLogin());

const whyEnded = () => 'jwt' in login.me ? 'Your JWT has expired or is no longer accepted. Enter a new one. With single sign-on, reload the page.'
	: isAnonymous(login.me) ? '' : 'Your login has ended. Enter a token.';

// While the node is down, a reload would replace the page by the browser's error, or by that of a proxy.
async function reloadSoon() {
	if (readNote().endsWith(DUE)) await deleteLogin().catch(() => {});
	const reply = await fetchHead('HEAD', 'console/', {}).catch(() => null);
	if (reply?.status < 500) location.reload();
	else setTimeout(reloadSoon, AGAIN_MS);
}

/** Empties the page, and reloads it as soon as the node answers. @param {string} why is shown in the next form */
export async function endLogin(why = whyEnded()) {
	if (ended) return;
	ended = true;
	const loggedOut = logoutNumber() !== lastLogout;
	leaveDrafts(loggedOut);
	stored((all) => { all.ended = loggedOut ? '' : why; });
	stopPage();
	onEnd();
	showNote(`${loggedOut ? 'You are logged out' : 'The login of this page has ended'}. Waiting for the node…`);
	reloadSoon();
}

// These listeners come first. After the end, no screen can prevent the reload, or answer a key or another window.
for (const type of ['beforeunload', 'keydown', 'message', 'popstate', 'visibilitychange'])
	self.addEventListener(type, (event) => ended && event.stopImmediatePropagation(), true);
