// SPDX-License-Identifier: Apache-2.0
// Reads one side of a comparison from this cluster, or from the lines of an export.
import {isWithin, read, znode} from './base.js';
import {isJson} from './text.js';
import {valueOf} from './write-values.js';

export const ZNODES_MAX = 5000;
export const BYTES_MAX = 8000000;

export function fail(text) {
	throw new Error(text);
}

const decode = (bytes, encoding) => new TextDecoder(encoding, {fatal: true, ignoreBOM: true}).decode(bytes);
const isPath = (path) => typeof path === 'string' && (path === '/' || path[0] === '/' && !/\/\.{0,2}(\/|$)/.test(path));
const parentKey = (key) => key.slice(0, key.lastIndexOf('/'));

// Returns the cluster's name and the lines of an export, with only the fields that another console may get.
export async function load(top) {
	if (!isPath(top)) fail(`${top} is not a path.`);
	const cluster = await read('v1/cluster').catch(() => ({}));
	const name = cluster.name ?? location.host;
	const lines = [];
	let bytes = 0;
	let cursor = '';
	do {
		const page = await read(`${znode(top)}?view=tree&detail=data${cursor && `&cursor=${encodeURIComponent(cursor)}`}`).catch((problem) => {
			if (cursor || ![403, 404].includes(problem.status)) throw problem;
			return {nodes: problem.status === 403 ? [{path: top, denied: true}] : []};
		});
		for (const {path, data, encoding, denied, ephemeral, acl, ttl_ms, stat} of page.nodes) {
			bytes += path.length + (data?.length ?? 0);
			if (bytes > BYTES_MAX || lines.length === ZNODES_MAX) return {name, lines};
			lines.push({path, data: ephemeral ? '' : data, encoding, denied, ephemeral, acl: Boolean(acl), ttl_ms, stat: {numChildren: stat?.numChildren}});
		}
		cursor = page.next;
	} while (cursor);
	return {name, lines};
}

function isLine({path, data, encoding, denied, ephemeral}) {
	const hasValue = data === undefined ? denied || ephemeral : data === null || typeof data === 'string';
	return isPath(path) && hasValue && ['utf8', 'base64'].includes(encoding ?? 'utf8');
}

// A side maps keys (paths relative to the top) to znodes. `unread` counts the children that have no line.
export function sideOf({name, lines}, top = lines[0]?.path) {
	const nodes = new Map();
	lines.forEach((line, i) => {
		const refuse = () => fail(`Entry ${i + 1} is not a line of an export: {"path":…,"data":…}.`);
		if (!line || !isLine(line) || !isWithin(line.path, top)) refuse();
		const {path, denied, ephemeral, acl, ttl_ms, stat} = line;
		const key = path === top ? '' : path.slice(top === '/' ? 0 : top.length);
		if (nodes.has(key)) refuse();
		const unread = stat?.numChildren - (path === '/' ? 1 : 0); // /zookeeper has no line
		nodes.set(key, {...valueOf(line), denied, skip: ephemeral, acl, ttl_ms, unread});
	});
	for (const key of nodes.keys()) {
		if (!key) continue;
		const parent = nodes.get(parentKey(key));
		if (parent) parent.unread--;
		else nodes.set(parentKey(key), {skip: true}); // it exists, but its value is unknown
		if (nodes.size > lines.length + ZNODES_MAX) fail('Too many parents have no line.');
	}
	return {name, top, nodes};
}

// A znode without a line counts as missing only if all children of its nearest ancestor were read.
export function lookUp({nodes}, key) {
	if (nodes.has(key)) return nodes.get(key);
	while (key && !nodes.has(key)) key = parentKey(key);
	const ancestor = nodes.get(key);
	if (ancestor?.denied) return ancestor;
	return ancestor?.unread > 0 ? {skip: true} : null;
}

export const readPath = async (path) => sideOf(await load(path), path);

export async function readFile(file) {
	if (file.size > BYTES_MAX) fail('The file has more than 8 MB.');
	const bytes = new Uint8Array(await file.arrayBuffer());
	const text = decode(bytes, bytes[0] === 255 ? 'utf-16' : 'utf-8');
	const lines = text.split('\n').map((line) => line.trim()).filter((line) => line && line[0] !== '#');
	if (!lines.length) fail('The file is empty.');
	return sideOf({name: file.name, lines: lines.map((line) => isJson(line) && JSON.parse(line))});
}
