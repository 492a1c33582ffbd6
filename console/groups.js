// SPDX-License-Identifier: Apache-2.0
// The groups screen: each group with its members and their addresses, or the states of its agents.
import {count, encodePath, leftOut, linkTo, make, pathText, plural, read, readAll, since} from './base.js';
import {isWhole, openList} from './list.js';
import {judge, readValues, reportOf, sumOf} from './reports.js';

const READ = 50; // groups whose addresses are read for the list
const IN_ROW = 20; // addresses shown in the list
const IN_DETAILS = 1000;
const STATE_ELEMENTS = {refused: 'span.gone', behind: 'span', unknown: 'span.soft', current: 'span.made'};
const targetOf = (id) => `v1/groups${id && `/${encodePath(id)}`}`;
const idOf = (group) => group.path.slice(1);

// The value is any text, an agent's report, or {"address","port"}, as Curator writes it.
function addressOf({value}) {
	const host = reportOf(value)?.host;
	if (host) return host;
	try {
		const {address, port} = JSON.parse(value);
		if (address && typeof address === 'string') return port && typeof port !== 'object' ? `${address}:${port}` : address;
	} catch {} // not JSON
	return value || 'no address';
}

// A group can come on several pages. If its members cannot be read, its details say why.
async function load() {
	const listed = await readAll('v1/groups?limit=1000', 'groups');
	const groups = [...new Map(listed.map((group) => [group.path, group])).values()].sort((one, other) => one.path < other.path ? -1 : 1);
	await Promise.all(groups.slice(0, READ).map(async (group) => {
		const reply = await read(targetOf(idOf(group))).catch(() => null);
		if (reply) Object.assign(group, {members: reply.members.length, addresses: reply.members.map(addressOf), denied: reply.denied});
	}));
	return Object.assign(groups, {denied: listed.denied});
}

function cells({path, members, addresses, denied}) {
	const shown = addresses?.slice(0, IN_ROW).map((address, i) => [i > 0 && ', ', make('bdi', address)]);
	return [make('td.mono', pathText(path)), make('td.num', denied && 'at least ', count(members)),
		shown ? make('td.mono.own.fill', shown, members > IN_ROW && ', …') : make('td.soft.fill', 'select it to see them')];
}

function drawMember(member) {
	const address = addressOf(member);
	return make('li', make('p', make('a.mono.own', {href: linkTo(member.path)}, address), make('span.soft', since(member.ctime))),
		member.value && member.value !== address && make('p.soft', member.value));
}

const drawList = (items, draw) => [make('ol.members', items.slice(0, IN_DETAILS).map(draw)), items.length > IN_DETAILS && make('p.soft', `and ${count(items.length - IN_DETAILS)} more`)];

const drawMembers = (members, denied) => [
	make('p', members.length ? `${denied ? 'At least ' : ''}${plural(members.length, 'member')}, and for how long:` : !denied && 'It has no members.'), drawList(members, drawMember)];

// The watched path is shown for each agent only if they differ.
async function drawAgents(members, denied) {
	const agents = judge(members, await readValues(members));
	const paths = [...new Set(agents.map(({report}) => report?.path).filter(Boolean))];
	const link = (path) => make('a.mono.go-on', {href: linkTo(path)}, pathText(path));
	const draw = ({member, report, state, why}) => make('li',
		make('p', make('a.mono.own', {href: linkTo(member.path)}, addressOf(member)), make(STATE_ELEMENTS[state], state)),
		paths.length > 1 && report && make('div', link(report.path)), why && make('p.soft', why));
	return [make('p', make('b', `${denied ? 'At least ' : ''}${sumOf(agents)}`)), paths.length === 1 && make('p.soft', 'The agents watch ', link(paths[0]), '.'), drawList(agents, draw)];
}

async function details(id) {
	const {members, denied} = await read(targetOf(id));
	const shown = members.some(({value}) => reportOf(value)) ? await drawAgents(members, denied) : drawMembers(members, denied);
	return [make('section', make('h2', make('b.mono', pathText(`/${id}`))), denied && make('p', leftOut(denied)), shown)];
}

function sentence(groups) {
	if (!groups.length) return isWhole(groups) ? 'No group has members. A server becomes one with curlew join.' : 'No group is listed. You see only the paths that you may read.';
	return `Groups${isWhole(groups) ? '' : ' that you may read'}: ${count(groups.length)}. Members: ${count(groups.reduce((sum, {members}) => sum + members, 0))}.`;
}

export const open = (place, shell) => openList(place, shell, {
	name: 'groups', title: 'Groups', alive: true, filter: 'Filter by path or address', target: targetOf, load, cells, details, idOf, sentence,
	heads: ['Group', ['Members'], 'Addresses'], words: ({path, addresses = []}) => [path, ...addresses],
});
