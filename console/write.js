// SPDX-License-Identifier: Apache-2.0
// The one way to write: show the exact result, check it, and write it only if what was shown still
// holds. Otherwise show the new result, and ask again.
import {after, button, change, count, input, make, openDialog, pathText, read} from './base.js';
import {newMistake} from './check.js';
import {mayPass} from './history.js';
import {drawResult} from './text.js';

/**
 * A value before and after a write, as text. A new znode has no `before`.
 * @typedef {{path: string, before?: string, after: string}} Result
 */
/** @typedef {(method: string, target: string, options?: {headers?: object, body?: string}) => Promise<any>} Send */
/**
 * What a write will do, as the node's data stands. `results` and `send` follow the ticks in `text`.
 * @typedef {object} Plan
 * @property {any} text
 * @property {string} [action] the button's label; without it, there is nothing to do
 * @property {boolean} [grave] in a red cluster, the user must type the cluster's name
 * @property {() => Result[]} [results]
 * @property {() => boolean} [isEmpty] whether the ticks leave nothing to write
 * @property {() => Promise<boolean>} [holds] checks what the conditions of `send` cannot, before the first write
 * @property {(send: Send) => Promise<unknown>} [send] must fail if the data has changed since
 */

const WAITS_MS = 2000; // until a dialog says that it waits
const PATIENCE_MS = 60000; // for a write that is certainly not applied, as for one in doubt
const PAUSE_MS = 500; // before its second attempt; each further pause is twice as long
const PAUSE_MAX_MS = 8000;
const NAMED = 10; // paths in a list
const OUTDATED = ['bad-version', 'precondition-failed', 'no-node', 'node-exists', 'not-empty'];

// A plan's `send` throws this to get a new question. Its message, if any, says why.
export class AskAgain extends Error {}

/**
 * Lists the first paths, and the others after a click.
 * @param {string[]} paths @param {(path: string) => any} draw
 */
export function listOf(paths, draw = pathText) {
	const drawFrom = (first, end) => paths.slice(first, end).map((each, i) => [first + i > 0 && ', ', draw(each)]);
	return [drawFrom(0, NAMED), paths.length > NAMED && make('span', ' ', make('button.go-on', {onclick: ({target}) => target.parentNode.replaceWith(make('span', drawFrom(NAMED)))}, `and ${count(paths.length - NAMED)} more`))];
}

/**
 * Returns the reasons to think again about a result.
 * @param {Result} result @returns {string[]}
 */
export function doubtsAbout({path, before, after}) {
	const mistake = newMistake(path.trim(), before ?? '', after);
	const isOdd = before === undefined && /(^|\/)\s|\s(\/|$)|[\p{Cc}\u00a0\u200b\ufeff]/u.test(path);
	return [isOdd && 'The name begins or ends with a space, or has an invisible character.',
		mistake && `This is not valid ${mistake.kind}. Line ${mistake.line}: ${mistake.why}.`].filter(Boolean);
}

// ---- The dialog ----

/** @param {Result} result @param {string[]} doubts */
function drawOne(result, doubts) {
	const {path, before, after} = result;
	return make('section', make('p.mono', pathText(path), before === undefined && make('span.soft', after ? ' is created' : ' is created without a value')),
		doubts.map((doubt) => make('p.gone', doubt)), (before ?? '') !== after && drawResult(before ?? '', after, ['now', 'new']));
}

/**
 * Draws a plan, and resolves when the user confirms it.
 * @param {HTMLElement} body @param {Plan} plan @param {string | false} name must be typed @param {() => void} close
 */
const confirmed = (body, plan, name, close) => new Promise((done) => {
	const typed = name && input(`Type ${name} to confirm`, {class: 'typed', oninput: allow, onkeydown: ({key}) => key === 'Enter' && yes.click()});
	const yes = button(plan.action, '', done, '.act.end');
	const results = make('div.results');

	function allow() {
		yes.disabled = Boolean(plan.isEmpty?.() || (name && typed.value.trim() !== name));
	}

	function draw() {
		const checked = (plan.results?.() ?? []).map((result) => ({result, doubts: doubtsAbout(result)}));
		results.replaceChildren(...checked.map(({result, doubts}) => drawOne(result, doubts)));
		yes.textContent = plan.action + (checked.some(({doubts}) => doubts.length) ? ' anyway' : '');
		allow();
	}

	body.replaceChildren(make('div', {onchange: draw}, plan.text), results, make('p.choice', typed, yes, button('Go back', '', close, '.act')));
	draw();
	if (typed) typed.focus({preventScroll: true});
});

/** Runs a plan's own check. @param {Plan} plan */
async function check({holds = async () => true}) {
	if (!await holds().catch((problem) => Promise.reject(Object.assign(problem, {outcome: 'not_applied', passes: mayPass(problem)})))) throw new AskAgain();
}

/** Keeps change() from repeating a write that is certainly not applied. @param {any} problem */
function stopUnlessInDoubt(problem) {
	if (problem.outcome !== 'unknown') throw Object.assign(problem, {passes: true});
}

/**
 * Makes a plan's first write, with the plan's check before each attempt. Once an attempt may have been
 * applied, the check could fail because of it. From then on, change() repeats the write by itself.
 * @param {Plan} plan @param {(waits: (problem: any) => void) => Promise<any>} write @param {AbortSignal} signal
 */
async function writeChecked(plan, write, signal) {
	const aborted = new Promise((done) => signal.addEventListener('abort', done));
	for (let pause = PAUSE_MS, end = Date.now() + PATIENCE_MS; ; pause = Math.min(2 * pause, PAUSE_MAX_MS)) {
		try {
			await check(plan);
			return await write(stopUnlessInDoubt);
		} catch (problem) {
			if (!problem.passes || Date.now() > end) throw problem;
			await Promise.race([new Promise((done) => setTimeout(done, pause)), aborted]);
			if (signal.aborted) throw problem;
		}
	}
}

/**
 * Sends a plan, and returns what went wrong. If the node does not answer, the user can stop waiting.
 * @param {Plan} plan @param {HTMLElement} note @param {AbortSignal} signal @param {() => void} close
 */
async function carryOut(plan, note, signal, close) {
	let begun = false; // a plan of several writes has made the first
	/** @type {Send} */
	const send = (method, target, options) => {
		const write = (waits) => change(method, target, {...options, signal}, waits);
		return (begun ? write() : writeChecked(plan, write, signal)).then((reply) => (begun = true, reply));
	};
	const timer = after(WAITS_MS, () => note.replaceChildren('No answer yet. It is sent again, and done only once. ', button('Stop waiting', '', close, '.act')));
	note.textContent = 'Sending…';
	const problem = await plan.send(send).then(() => null, (error) => error);
	clearTimeout(timer);
	if (!problem || problem instanceof AskAgain || (!begun && OUTDATED.includes(problem.slug))) return {again: problem && ((problem instanceof AskAgain && problem.message) || 'the data has changed in the meantime')};
	return {failure: `${begun ? 'Only a part is known to be done' : problem.outcome === 'unknown' ? 'It may have been done' : 'Nothing was changed'}: ${problem.message}`};
}

/**
 * Opens a dialog that shows a plan and carries it out. Resolves to whether that has happened.
 * @param {string} title @param {(again: boolean) => Promise<Plan>} planned reads the data, and makes the plan
 */
export async function propose(title, planned) {
	const [note, body] = [make('p', {role: 'status'}), make('div')];
	const dialog = openDialog(title, note, body);
	const over = new AbortController();
	const close = () => dialog.close();
	const closed = new Promise((done) => dialog.addEventListener('close', () => done(over.abort())));
	for (let again = ''; ;) {
		note.textContent = 'Reading…';
		const [plan, cluster] = await Promise.all([planned(again !== ''), read('v1/cluster')]).catch((problem) => [/** @type {Plan} */ ({text: problem.message})]);
		note.replaceChildren(again ? make('b.own', `Nothing was changed, because ${again}. Look again.`) : '');
		if (!plan.action) {
			body.append(make('div', plan.text));
			return false;
		}
		await Promise.race([confirmed(body, plan, plan.grave && cluster.colour === 'red' && cluster.name, close), closed]);
		if (over.signal.aborted) return false;
		body.replaceChildren();
		dialog.focus();
		const outcome = await carryOut(plan, note, over.signal, close);
		({again} = outcome);
		if (again && !over.signal.aborted) continue;
		close();
		if (outcome.failure) openDialog('That did not work', make('p', outcome.failure));
		return !outcome.failure && !again;
	}
}
