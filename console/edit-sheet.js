// SPDX-License-Identifier: Apache-2.0
// The editor's text field, with line numbers and a slider for long text.
import {make} from './base.js';

const ROW = 20; // pixels, as in style.css
export const LONG = 20000; // characters
const IN_PARTS = 10 * LONG;

// Browsers are slow with long text in a field, so it holds only the part between `head` and `tail`.
export function makeSheet() {
	const field = make('textarea.field', {'aria-label': 'Value', spellcheck: 'false', wrap: 'off', onscroll: draw});
	const numbers = make('div.numbers', {'aria-hidden': true});
	const slider = make('input', {type: 'range', onchange: () => show(whole(), whole().length * slider.value / 100 | 0)});
	const part = make('label.own', 'Only a part of this long text is shown: ', slider);
	const whole = () => head + field.value + tail;
	let head = '';
	let tail = '';
	let marked = 0;

	function draw() {
		const top = Math.floor(field.scrollTop / ROW);
		const first = top + head.split('\n').length;
		numbers.style.top = `${12 - field.scrollTop % ROW}px`;
		numbers.replaceChildren(...field.value.split('\n').slice(top, top + 200).map((_, i) => make(first + i === marked ? 'p.gone' : 'p', first + i)));
	}

	function mark(line) {
		marked = line;
		draw();
	}

	function show(text, at = 0) {
		const cut = (i) => i > 0 ? i + (text.slice(i, i + 200).indexOf('\n') + 1 || Number(/[\udc00-\udfff]/.test(text[i]))) : 0;
		part.hidden = text.length < IN_PARTS;
		head = part.hidden ? '' : text.slice(0, cut(at - LONG));
		tail = part.hidden ? '' : text.slice(cut(at + LONG));
		field.value = text.slice(head.length, text.length - tail.length);
		slider.value = 100 * at / text.length;
		draw();
	}

	function jump(at) {
		if (!part.hidden || field.textLength >= IN_PARTS) show(whole(), at);
		at -= head.length;
		field.blur();
		field.setSelectionRange(at, at);
		field.focus();
		field.scrollTop = field.value.slice(0, at).split('\n').length * ROW - field.clientHeight / 2;
	}

	// A selection of the whole part stands for the whole text. The field then gets all of it, so that the browser can
	// copy, replace and undo as usual.
	function widen() {
		if (part.hidden || field.selectionStart > 0 || field.selectionEnd < Math.max(1, field.textLength)) return;
		field.value = whole();
		head = tail = '';
		part.hidden = true;
		field.select();
		draw();
	}

	for (const name of ['select', 'copy', 'cut', 'beforeinput']) field.addEventListener(name, widen); // `select` can come late
	field.addEventListener('input', ({isComposing}) => {
		if (!isComposing && field.textLength >= IN_PARTS) jump(head.length + field.selectionEnd);
	});

	return {field, whole, show, mark, jump, sheet: [part, make('div.sheet', numbers, field)]};
}
