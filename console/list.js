// SPDX-License-Identifier: Apache-2.0
// A screen with a list that reloads every few seconds, and the selected item's details on the right.
import {clock, count, curl, encodePath, every, find, hint, input, leftOut, make, may, now, pathTitle, redraw, table, withHeads} from './base.js';

const SHOWN = 1000; // rows
const AGAIN_MS = 5000;

/** Returns whether a list of paths is complete: neither grants nor access lists hide anything. @param {{denied?: string[]}} items */
export const isWhole = ({denied}) => may('read', '/') && !denied?.length;

// `kind` describes the list: its name and title, the filter's label and words(item), column heads and cells(item),
// load(), idOf(item), a summary sentence(items), details(id, reload), which reloads too if `alive`, and the target(id)
// and curl option of the request shown. `form` and `more` are optional elements.
export async function openList(place, shell, kind) {
	const filter = input(kind.filter, {oninput: () => draw()});
	const note = make('p.soft');
	const rest = make('p.rest');
	const body = make('tbody', {onclick: ({target}) => target.closest('a') || target.closest('tr').querySelector('a').click()});
	const article = make(kind.form ? 'article' : 'article.wide', make('div.title', make('h1.word', kind.title), make('label.search', filter, hint('f')), kind.more), note,
		table(`.${kind.name}`, kind.heads, body), rest);
	const aside = make('aside.one');
	let items = [];
	let loaded = 0; // when `items` were read
	let failure = ''; // why the last load failed
	let chosen = place;

	const addressOf = (id) => `#${kind.name}${id && `/${encodePath(id)}`}`;
	const choose = (id) => { location.hash = addressOf(id); };
	const shown = () => items.filter((item) => !filter.value || kind.words(item).some((word) => word?.toLowerCase().includes(filter.value.toLowerCase())));

	function row(item) {
		const id = kind.idOf(item);
		const [first, ...others] = kind.cells(item);
		first.replaceChildren(make('a', {href: addressOf(id)}, [...first.childNodes]));
		return withHeads(kind.heads, make('tr', {'aria-current': id === chosen}, first, others));
	}

	function draw() {
		const all = shown();
		redraw(body, all.slice(0, SHOWN).map(row));
		note.textContent = failure ? `The list could not be read${loaded ? `, and is from ${clock(loaded)}` : ''}: ${failure}` :
			loaded ? kind.sentence(items) + leftOut(items['denied']) : '';
		rest.textContent = all.length > SHOWN ? `${count(all.length - SHOWN)} more: type a part of its name` : '';
	}

	async function load() {
		try {
			[items, loaded, failure] = [await kind.load(), now(), ''];
		} catch (problem) {
			failure = problem.message;
		}
		draw();
	}

	async function drawDetails(id) {
		const told = id ? await kind.details(id, reload).catch((problem) => [make('section', make('p', problem.message))]) : [];
		if (chosen !== id) return;
		const sections = told.flat(Infinity).filter(Boolean);
		sections[0]?.querySelector('h2')?.append(make('a', {href: `#${kind.name}`}, 'Close ', hint('esc')));
		redraw(aside, sections);
	}

	const reload = () => load().then(() => drawDetails(chosen));
	const again = kind.alive ? reload : load;

	async function go(id) {
		chosen = id;
		shell.setRequest(curl(kind.target(id), kind.option ?? ''), id ? pathTitle(id) : kind.title);
		draw();
		await drawDetails(id);
	}

	function move(step) {
		const ids = shown().map(kind.idOf);
		if (ids.length) choose(ids[Math.min(ids.length - 1, Math.max(0, ids.indexOf(chosen) + step))]);
	}

	shell.screen.replaceChildren(kind.form ?? '', article, aside);
	const timer = every(AGAIN_MS, () => document.hidden || find('dialog') || again());
	await load();
	await go(place);
	return {
		go, close: () => clearInterval(timer), again, onVisible: again,
		keys: {j: () => move(1), k: () => move(-1), f: () => filter.focus(), Escape: () => choose('')},
	};
}
