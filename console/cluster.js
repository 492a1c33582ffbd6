// SPDX-License-Identifier: Apache-2.0
// The cluster screen: its health, a row for each node, and curves of up to ten minutes.
import {at, figuresOf, healthOf, isHeard, lastOf, line, ratesOf, rateText, readyVoters, scaleOf, spanOf, timeText} from './around.js';
import {button, change, clock, count, curl, drawing, gigabytes, make, operates, plural, redraw, table, withHeads} from './base.js';

const HEIGHT = 40; // of a curve's viewBox

const heads = ['Node', 'Role', 'State', ['Behind'], ['Answers in'], 'Disk', 'Version'];
const roles = {leader: 'leads', follower: 'votes', spare: 'spare'};

function row(member, cluster) {
	const ill = member.ready ? '' : '.own';
	const {rtt, free} = figuresOf(member, cluster);
	const name = member.client?.startsWith('http') && member.id !== cluster.node ? make('a', {href: `${member.client}/console/#cluster`}, `n${member.id}`) : `n${member.id}`;
	return make('tr', make('td', make('b', name)), make('td', roles[member.role]),
		make(`td.long${ill}`, member.ready ? 'in step' : member.reason),
		make(`td.num${member.ready ? '' : '.own'}`, !isHeard(member, cluster) || cluster.leader === null ? '–' : member.lag_zxids ? plural(member.lag_zxids, 'change') : '0'),
		make('td.num', rtt === null ? '–' : timeText(rtt)),
		make(member.disk_full ? 'td.own' : 'td', free === null ? '–' : `${gigabytes(free)} ${member.disk_full ? 'left: nearly full' : 'free'}`),
		make('td', member.version ?? '–'));
}

// ---- Curves ---------

function curve(label, values, least, unit) {
	const top = scaleOf(values, least);
	const shape = line(values, top, HEIGHT);
	return [make('p', label, make('br'), `0 to ${count(top)}${unit}`),
		drawing(HEIGHT, label.map((part) => part.textContent ?? part).join(''), shape)];
}

// Of marks that are less than a minute apart, only the last has a label.
const marksOf = (marks) => marks.map(({time, text}, i) => at('span', time, marks[i + 1]?.time - time < 60000 ? '' : text));
const axis = () => [5, 4, 3, 2, 1, 0].map((part) => Date.now() - part * spanOf() / 5).map((time) => at('span', time, clock(time)));

function curves({points, times, marks, cluster}) {
	const rates = ratesOf(points);
	const of = (kind) => times.map((each) => [each.time, each[kind]]);
	const last = (kind) => lastOf(of(kind).filter(([, value]) => value !== null));
	const within = (value) => value === null ? '–' : timeText(value);
	return make('section.history', make('h2', spanOf() < 590000 ? `Since ${clock(Date.now() - spanOf())}` : 'The last ten minutes'), make('div.time', make('p'), make('div.marks', marksOf(marks)),
		curve([make('b', rateText(lastOf(rates))), ' writes/s'], rates, 10, ''),
		curve([`Writes at n${cluster.node}, 99 % within `, make('b', within(last('write')))], of('write'), 1, ' ms'),
		curve(['Its disk flush, 99 % within ', make('b', within(last('flush')))], of('flush'), 1, ' ms'),
		make('p'), make('div.axis', axis())));
}

// ---- The screen ----

export async function open(place, shell) {
	const article = make('article.wide');
	const aside = make('aside.one');
	shell.screen.replaceChildren(article, aside);
	shell.setRequest(curl('v1/cluster'), 'Cluster');

	const lead = ({id}) => shell.attempt(() => change('PUT', 'v1/cluster/leader', {body: JSON.stringify({id})}));

	function drawAside({tolerates, voters, members, leader}) {
		const here = readyVoters(members);
		const others = here.filter((member) => member.id !== leader);
		redraw(aside,
			make('section', make('h2', 'Can tolerate the failure of'), make(tolerates || voters === 1 ? 'p.lead' : 'p.lead.gone', tolerates ? plural(tolerates, 'voter') : 'No voter'),
				make('p.soft', `${here.length} of ${plural(voters, 'voter')} ready, ${Math.floor(voters / 2) + 1} needed.`)),
			!shell.readOnly() && operates() && leader !== null && others.length > 0 && make('section', make('h2', 'Change'),
				make('p.choice', others.map((member) => button(`Let n${member.id} lead`, '', () => lead(member), '.act'))),
				make('p.soft', 'No request fails during the handover.')));
	}

	function drawUnknown() {
		redraw(article, make('div.title', make('h1.word', 'The state of the cluster is not known.')), make('p.soft', 'This page shows it as soon as the node reports it.'));
		redraw(aside);
	}

	function onState(state) {
		if (!state.cluster) return drawUnknown();
		redraw(article, make('div.title', make('h1.word', healthOf(state.cluster))), make('p.soft', `Cluster ${state.cluster.cluster_id}, as n${state.cluster.node} sees it.`),
			state.cluster.upgrade && make('p.soft', `Upgrade: ${state.cluster.upgrade.detail}.`),
			...state.cluster.warnings.map((text) => make('p.own', `Warning: ${text}.`)),
			table('', heads, make('tbody', state.cluster.members.map((member) => withHeads(heads, row(member, state.cluster))))), curves(state));
		drawAside(state.cluster);
	}

	return {onState, go: () => {}, needsNoLeader: true};
}
