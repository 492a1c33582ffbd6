// SPDX-License-Identifier: Apache-2.0
// The views of a znode: its value in lines, its bytes, and its stat.
import {count, every, facts, make, plural, since, timeOf} from './base.js';
import {colour, indexIn, linesOf} from './text.js';

const LINES_MAX = 3000;
const SHOWN_MAX = 100000; // characters, until the user asks for all
const COLOURED_MAX = 30000;
const DUMPED_MAX = 16384; // bytes

// ---- Relative times, kept up to date ------------------

const told = (time) => `${since(time)} ago`;
export const ago = (time) => Object.assign(timeOf(time, told(time)), {dateTime: time});
every(10000, () => document.querySelectorAll('time[datetime]').forEach((each) => each.replaceChildren(told(each.dateTime))));

// ---- The value ----

const bytesOf = (data) => Uint8Array.from(atob(data), (letter) => letter.charCodeAt(0));

export function download(name, {data, encoding}) {
	const href = URL.createObjectURL(new Blob([encoding === 'base64' ? bytesOf(data) : data]));
	make('a', {href, download: name}).click();
	setTimeout(() => URL.revokeObjectURL(href), 60000);
}

export function drawDump({data}) {
	const bytes = bytesOf(data);
	const lines = [];
	for (let at = 0; at < Math.min(bytes.length, DUMPED_MAX); at += 16) {
		const row = [...bytes.subarray(at, at + 16)];
		const digits = row.map((byte) => byte.toString(16).padStart(2, '0')).join(' ');
		const letters = row.map((byte) => byte > 31 && byte < 127 ? String.fromCharCode(byte) : '.').join('');
		lines.push(`${at.toString(16).padStart(6, '0')}  ${digits.padEnd(48)} ${letters}`);
	}
	return [bytes.length > DUMPED_MAX && make('p.soft.none', `These are the first ${count(DUMPED_MAX)} of ${plural(bytes.length, 'byte')}. Download has all of them.`), make('pre.plain', {tabindex: 0}, lines.join('\n'))];
}

// Shows text without line numbers or colours: its beginning, the part around `sought`, or all of it.
export function drawText(text, {sought = '', whole = false, showAll}) {
	const at = indexIn(text, sought);
	const from = whole || at < SHOWN_MAX / 2 ? 0 : at - 1000;
	const to = whole ? text.length : from + SHOWN_MAX;
	const parts = at < 0 ? text.slice(from, to) : [text.slice(from, at), make('mark.sought', text.slice(at, at + sought.length)), text.slice(at + sought.length, to)];
	const cut = (from > 0 || to < text.length) && make('p.soft.none', `This is ${from ? 'a part' : 'the beginning'} of ${plural(text.length, 'character')}. `, make('button', {onclick: showAll}, 'Show all'));
	return [cut, make('pre.plain', {tabindex: 0}, parts)];
}

// `marks` maps the index of each line changed at `time` to the old text of its changed part, shortened; '' if none.
export function drawLines(text, how, {marks = new Map(), time = 0}) {
	if (!text) return make('p.soft.none', 'It has no value.');
	const lines = text.length <= SHOWN_MAX && linesOf(text);
	if (!lines || lines.length > LINES_MAX) return drawText(lines ? lines.join('\n') : text, how);
	const found = how.sought ? lines.findIndex((line) => line.replace(/\s/g, '').toLowerCase().includes(how.sought.replace(/\s/g, '').toLowerCase())) : -1;
	return make('pre', {tabindex: 0}, lines.map((line, i) => make(`span.l${marks.has(i) ? '.now' : ''}${i === found ? '.sought' : ''}`,
		marks.get(i) && make('span.was', 'was ', make('s', marks.get(i)), ', ', ago(time)), text.length > COLOURED_MAX ? line : colour(line), !line && '\n')));
}

export const drawFacts = (stat, etag) => facts([['Created', timeOf(stat.ctime)], ['Value set', timeOf(stat.mtime)],
	['Versions', `value ${stat.version}, children ${stat.cversion}, access ${stat.aversion}`], ['Children', count(stat.numChildren)], ['Ends with', stat.ephemeralOwner ?? 'no session: it stays'],
	['Zxids', `created ${stat.czxid}, value ${stat.mzxid}, children ${stat.pzxid}`], ['ETag', etag]]);
