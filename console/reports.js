// SPDX-License-Identifier: Apache-2.0
// The reports of `curlew watch --report`: which agents of a group have taken the current value. The rule is that of
// `curlew rollout`, in cli/subcommands/rollout_agents.c.
import {count, fetchHead, released, znode} from './base.js';

/** @typedef {{host: string, path: string, target: string, etag?: string, error?: string}} Report */
/** @typedef {{etag?: string, why?: string}} Value its ETag, or why that is unknown */
/** @typedef {{value: string, path: string}} Member */
/** @typedef {{member: Member, report?: Report, state: string, why?: string}} Agent */

const PATHS_READ = 50;
const STATES = ['refused', 'behind', 'unknown', 'current']; // in the order of the list
const REFUSALS = {
	401: 'You must log in to read its path.',
	403: 'You may not read all that it watches.',
	404: 'Its path does not exist.',
	422: 'Its path cannot be read as an object, for example because a change is unfinished.',
};
const byName = new Intl.Collator('en', {numeric: true}).compare;

/** @param {unknown} value */
const isText = (value) => typeof value === 'string' && value !== '';
/** A compressing proxy adds W/. @param {string} [etag] */
const strong = (etag) => etag?.replace(/^W\//, '');

/** Returns the report in a member's value, if it is one. @param {string} value @returns {Report | undefined} */
export function reportOf(value) {
	try {
		const {host, object, znode: single, etag, error} = JSON.parse(value);
		const given = object ?? single;
		if (typeof host !== 'string' || !isText(given) || (object != null && single != null) || ![etag, error].every((each) => each == null || isText(each))) return;
		const path = `/${given.replace(/^\/|(?<!\/)\/+$/g, '')}`;
		if (/\/(\/|\.\.?(\/|$))/.test(path)) return; // the browser would resolve `..` to another route
		return {host, path, target: `${znode(path)}?${object ? 'view=object' : 'raw'}`, etag, error};
	} catch {} // not JSON, or the path is no valid text
}

/** @param {string} target @returns {Promise<Value>} */
async function readValue(target) {
	const reply = await fetchHead('HEAD', target, {}).catch(() => null);
	if (!reply?.headers.has('X-Zxid')) return {why: 'The node does not answer.'};
	const etag = reply.ok && reply.headers.get('ETag');
	return etag ? {etag} : {why: REFUSALS[reply.status] ?? 'Its path could not be read.'};
}

/** Returns the values that the members watch, by target. @param {Member[]} members @returns {Promise<Record<string, Value>>} */
export async function readValues(members) {
	const targets = [...new Set(members.map(({value}) => reportOf(value)?.target).filter(Boolean))].slice(0, PATHS_READ);
	const values = await Promise.all(targets.map(async (target) => [target, await readValue(target)]));
	await released();
	return Object.fromEntries(values);
}

/** @param {Report | undefined} report @param {Record<string, Value>} values @returns {{state: string, why?: string}} */
function stateOf(report, values) {
	if (!report) return {state: 'unknown', why: 'This member is no report.'};
	const {etag, why} = values[report.target] ?? {why: `Only ${PATHS_READ} paths are read here. Use curlew rollout.`};
	if (!etag) return {state: 'unknown', why};
	if (strong(report.etag) !== strong(etag)) return {state: 'behind'};
	return report.error ? {state: 'refused', why: report.error} : {state: 'current'};
}

/** Returns the state of each member, refused ones first. @param {Member[]} members @param {Record<string, Value>} values @returns {Agent[]} */
export function judge(members, values) {
	return members.map((member) => {
		const report = reportOf(member.value);
		return {member, report, ...stateOf(report, values)};
	}).sort((one, other) => STATES.indexOf(one.state) - STATES.indexOf(other.state) || byName(one.report?.host ?? '', other.report?.host ?? ''));
}

/** @param {Agent[]} agents */
export function sumOf(agents) {
	const number = (wanted) => agents.filter(({state}) => state === wanted).length;
	return ['current', 'refused', 'behind', 'unknown'].filter((state) => state !== 'unknown' || number(state) > 0).map((state) => `${count(number(state))} ${state}`).join(', ');
}
