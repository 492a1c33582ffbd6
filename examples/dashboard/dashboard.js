// SPDX-License-Identifier: Apache-2.0
// Draws the page from four watches, which share one connection. Values become text, never HTML.
import {Client, CurlewValue} from '../../clients/js/curlew.js';

/** @typedef {import('../../clients/js/curlew.js').Snapshot} Snapshot */
/** @typedef {import('../../clients/js/curlew.js').CurlewError} CurlewError */
/** @typedef {'good' | 'lead' | 'bad' | 'unknown'} Mood */

const urls = [2181, 2182, 2183].map(port => `http://${location.hostname}:${port}`);
const client = CurlewValue.client = new Client(urls); // for nodes that need tokens, add {token: '...'}
const demo = client.watch('/demo'), election = client.watch('/demo/leader');
const group = client.watch('/demo/workers'), config = client.watch('/demo/config');

// ---- Elements -----------------------------------------------------------------------------------

/** @param {string} id */
const byId = id => /** @type {HTMLElement} */ (document.getElementById(id));

/** @param {string} tag @param {string} className @param {...(Node | string)} children */
function element(tag, className, ...children) {
	const made = Object.assign(document.createElement(tag), {className});
	made.append(...children);
	return made;
}

/** @param {Mood} mood @param {string} name @param {string} role @param {string} detail */
const row = (mood, name, role, detail) => element('li', mood, element('b', '', name), element('span', '', role), element('small', '', detail));

/** @param {number} time */
const clock = time => new Date(time).toLocaleTimeString('en-GB');

/** @param {Mood} mood @param {string} text */
function note(mood, text) {
	byId('events').prepend(element('li', mood, element('time', '', clock(Date.now())), text));
	byId('events').children[12]?.remove();
}

/**
 * Returns a function that takes a list of names, and reports which have come and gone.
 * @param {(name: string) => void} onCome @param {(name: string) => void} onGo
 */
function changes(onCome, onGo) {
	/** @type {readonly string[]} */
	let before = [];
	return (/** @type {readonly string[]} */ names) => {
		before.filter(name => !names.includes(name)).forEach(onGo);
		names.filter(name => !before.includes(name)).forEach(onCome);
		before = names;
	};
}

// ---- Whether the page is current ----------------------------------------------------------------

demo.subscribe(({state, error}) => {
	if (document.body.dataset.state === state) return;
	document.body.dataset.state = byId('state').textContent = state;
	byId('explanation').textContent = {
		loading: '',
		live: 'A majority of the nodes confirms these values',
		stale: `Since ${clock(Date.now())}, these values may be out of date`,
		refused: error?.message ?? '',
		denied: 'An access list hides these values',
	}[state];
	if (!document.hidden) note(state === 'live' ? 'good' : 'bad', `The page is ${state}`);
});

// ---- The leader and the workers -----------------------------------------------------------------

const noteLeader = changes(name => note('lead', `${name} leads`), () => {});
const noteWorkers = changes(name => note('good', `${name} has joined`), name => note('bad', `${name} has left`));
/** @type {Set<string>} also those that have left */
const workers = new Set();

// All watches of a client change together, and /demo changes whenever the others do.
demo.subscribe(({znodes}) => {
	const [leader, ...waiting] = election.getSnapshot().members, {members} = group.getSnapshot();
	const result = znodes.get('/demo/result');
	byId('written').textContent = result ? `Last written at ${clock(result.mtime)}.` : '';
	byId('leader').textContent = leader ?? 'none';
	byId('queue').textContent = waiting.length > 0 ? `Next: ${waiting.join(', then ')}` : 'No other worker waits';

	for (const name of members) workers.add(name);
	byId('workers').replaceChildren(...[...workers].sort().map(name => {
		const rounds = znodes.get(`/demo/rounds/${name}`)?.text ?? '0', done = `${rounds} ${rounds === '1' ? 'round' : 'rounds'}`;
		if (!members.includes(name)) return row('bad', name, 'gone', done);
		return name === leader ? row('lead', name, 'leads', done) : row('good', name, 'waits', done);
	}));
});
group.subscribe(({members}) => noteWorkers(members));
election.subscribe(({members}) => noteLeader(members.slice(0, 1)));

// ---- The configuration --------------------------------------------------------------------------

const inputs = [...byId('config').querySelectorAll('input')];
/** @type {Map<HTMLInputElement, number>} the edited fields, with the mzxid at which the edit began */
const edits = new Map();

/** @param {HTMLInputElement} input */
const pathOf = input => `/demo/config/${input.name}`;

/** @param {Snapshot} snapshot */
function showConfig({znodes}) {
	for (const input of inputs) if (!edits.has(input)) input.value = znodes.get(pathOf(input))?.text ?? '';
}

/** Saves all edits or none. With `mzxid`, it cannot overwrite a change that the user has not seen. */
async function save() {
	const ops = [...edits].map(([input, mzxid]) => ({op: 'put', path: pathOf(input), data: input.value, mzxid}));
	try {
		await client.transaction(ops);
		edits.clear();
		return 'Saved';
	} catch (caught) {
		const error = /** @type {CurlewError} */ (caught);
		if (error.type !== 'precondition-failed') return `${error.outcome === 'unknown' ? 'Perhaps saved' : 'Not saved'}: ${error.message}`;
		edits.clear();
		return 'Not saved: another change came first';
	}
}

config.subscribe(showConfig);
for (const input of inputs) {
	input.addEventListener('input', () => {
		if (!edits.has(input)) edits.set(input, config.getSnapshot().znodes.get(pathOf(input))?.mzxid ?? 0);
		byId('saved').textContent = 'Not saved yet';
	});
}
byId('config').addEventListener('submit', async event => {
	event.preventDefault();
	if (edits.size === 0 || inputs[0].readOnly) return;
	for (const input of inputs) input.readOnly = true;
	byId('saved').textContent = 'Saving';
	byId('saved').textContent = await save();
	for (const input of inputs) input.readOnly = false;
	showConfig(config.getSnapshot());
});

// ---- The nodes ----------------------------------------------------------------------------------

// The state of the nodes is no znode, so the page asks for it. It needs no majority.
const prober = new Client(urls, {timeoutMs: 3000});
const noteNodes = changes(name => note('bad', `${name} is not ready`), name => note('good', `${name} is ready`));

async function showNodes() {
	/** @type {{leader: number | null, tolerates: number, members: {id: number, ready: boolean, reason: string | null}[]} | null} */
	const cluster = await prober.request('GET', '/v1/cluster').catch(() => null);
	if (!cluster) { // the nodes may be well, and only this page cut off
		byId('nodes').replaceChildren(...urls.map((_, index) => row('unknown', `n${index + 1}`, 'unknown', '')));
		byId('tolerates').textContent = 'No node has reported the state of the cluster';
		return;
	}
	const {leader, tolerates, members} = cluster;
	byId('nodes').replaceChildren(...members.map(({id, ready, reason}) => {
		if (!ready) return row('bad', `n${id}`, 'not ready', reason ?? '');
		return id === leader ? row('lead', `n${id}`, 'leads the cluster', '') : row('good', `n${id}`, 'follows', '');
	}));
	const spare = tolerates > 0 ? `The cluster survives the loss of ${tolerates} more` : 'The cluster needs all remaining nodes';
	byId('tolerates').textContent = leader ? spare : 'There is no leader';
	noteNodes(members.filter(({ready}) => !ready).map(({id}) => `n${id}`));
}

for (;;) {
	if (!document.hidden) await showNodes();
	await new Promise(resolve => setTimeout(resolve, 1000));
}
