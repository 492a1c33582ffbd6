// SPDX-License-Identifier: Apache-2.0
// Polls and watches for all tabs together, because a browser opens only six connections per host. One stream is for the
// paths on screen, one for the feed. Tabs send what they show, and receive the changes. While no tab is visible,
// it only checks that the login lasts. It does not use /curlew.js, because it needs single levels of a huge tree and
// sampled events. A worker belongs to one login, and ends with it.

const root = new URL('..', self.location.href);
const {user} = JSON.parse(self.name);
const POLL_MS = 2000;
const WAIT_S = 3; // for a leader; the node then says why it cannot answer
const HIDDEN_EVERY = 5; // polls; the login of hidden tabs is checked this often
const SILENT_POLLS = 6; // without an event; a stream has a bookmark at least every 5 s
const METRICS_EVERY = 5; // polls
const KEPT_MS = 600000; // of curves
const URL_MAX = 7000; // for a stream; the node accepts 8 KiB
const LOCKS_MAX = 5000;
const FEW_LOCKS = 200; // up to this many are read on every poll, if they come in one page
const FEED_A_SECOND = 20;
const FEED_KEPT = 200;
const FEED_BEGINS = 15; // earlier changes that the feed starts with

const tabs = new Map(); // port -> {paths: {path: zxid}, feed: paths or null, visible}
const visible = () => [...tabs.values()].filter((wish) => wish.visible);
const tell = (message) => tabs.forEach((wish, port) => wish.visible && port.postMessage(message));

// Returns one stream. `silence` counts the polls since its last event, even if it was reopened in between.
function newStream(onEvent) {
	let source = null;
	let query = '';
	const stream = {silence: 0, listen};

	function receive({type, data}) {
		stream.silence = 0;
		if (type !== 'snapshot') onEvent(JSON.parse(data)); // after a reset, the tabs read for themselves
	}

	// Reopens the stream if the query differs, if `again` is set, or if the node has refused it. Returns true in the
	// last case.
	function listen(wanted, since, again) {
		const closed = source?.readyState === EventSource.CLOSED;
		if (wanted === query && !again && !closed) return false;
		source?.close();
		query = wanted;
		source = wanted ? new EventSource(new URL(`v1/watch?${wanted}since=${since}`, root)) : null;
		for (const kind of ['created', 'changed', 'deleted', 'children', 'reset', 'snapshot', 'bookmark', 'skipped', 'problem']) source?.addEventListener(kind, receive);
		return closed;
	}

	return stream;
}

function queryOf(paths) {
	let query = '';
	for (const path of paths) {
		const more = `path=${encodeURIComponent(path)}&`;
		if (query.length + more.length < URL_MAX) query += more;
	}
	return query;
}

// ---- The paths on screen ----

const pathStream = newStream(onChange);
let watched = new Map(); // path -> zxid at which it was read
let position = Infinity; // all events up to this zxid were delivered
let newest = 0; // zxid of the newest event

function follow() {
	const paths = new Map();
	for (const [path, zxid] of visible().flatMap((wish) => Object.entries(wish.paths))) paths.set(path, Math.min(zxid, paths.get(path) ?? zxid));
	const fresh = [...paths].filter(([path, zxid]) => watched.get(path) !== zxid).map(([, zxid]) => zxid);
	const query = queryOf(paths.keys());
	position = query ? Math.min(position, ...fresh) : Infinity;
	watched = paths;
	// A tab that read before the newest event may have missed it, so the stream starts again.
	const closed = pathStream.listen(query, position, fresh.some((zxid) => zxid < newest));
	followFeed();
	return closed;
}

function onChange(event) {
	newest = Math.max(newest, event.zxid);
	if (event.event === 'reset' || event.event === 'problem') tell({again: true});
	else if (event.event !== 'bookmark') tell({event});
	if (event.event === 'reset' || event.event === 'bookmark') position = event.zxid;
}

// ---- The feed: changes below the paths that the tabs name ---------

const feedStream = newStream(onFeed);
let feedQuery = '';
let feedBegan = null; // a zxid; null: not known yet
let reading = null; // identifies the current read of the history
let recent = []; // newest first
let refused = ''; // why events are unavailable

// Earlier changes come from the history, newest first, and the stream continues from there. A stream would start with
// the oldest, and only count those after a large transaction.
async function beginFeed(paths, query) {
	const own = reading = query && {};
	feedQuery = query;
	feedBegan = null;
	recent = [];
	refused = '';
	if (!query) return;
	const replies = await Promise.all(paths.map((path) => get(`v1/history${path === '/' ? '' : path.split('/').map(encodeURIComponent).join('/')}?limit=${FEED_BEGINS}`)));
	const pages = replies.map((reply) => reply?.data);
	if (reading !== own) return;
	const refusal = pages.find((page) => page?.status < 500);
	refused = refusal?.status === 401 ? 'You must log in for this.' : refusal?.detail ?? '';
	feedBegan = Math.min(...replies.map((reply, i) => pages[i]?.changes ? reply.zxid : state.cluster.zxid));
	const changes = pages.flatMap((page) => page?.changes ?? []).filter(({zxid}) => zxid <= feedBegan);
	recent = [...new Map(changes.map(({zxid, time, user, event, path, version}) => [zxid + event + path, {zxid, time, until: time, user, event, path, version}])).values()]
		.sort((one, other) => other.zxid - one.zxid).slice(0, FEED_BEGINS);
	later();
	followFeed();
}

function followFeed() {
	if (!state.cluster) return;
	const paths = [...new Set(visible().flatMap((wish) => wish.feed ?? []))].sort();
	const query = queryOf(paths);
	if (query !== feedQuery) beginFeed(paths, query);
	feedStream.listen(query && feedBegan !== null ? `${query}recursive&sample=${FEED_A_SECOND}&` : '', Math.max(feedBegan, recent[0]?.zxid ?? 0));
}

function onFeed(event) {
	const time = event.time ?? Date.now();
	const [last, ...older] = recent;
	if (event.event === 'skipped' && last?.event === 'skipped') recent = [{...last, count: (last.count ?? 0) + (event.count ?? 0), until: time}, ...older];
	else if (event.path || event.event === 'skipped') recent = [{...event, time, until: time}, ...recent.slice(0, FEED_KEPT - 1)];
	else return;
	refused = '';
	later();
}

// Notifies the tabs at most ten times a second.
let waiting = false;
function later() {
	if (waiting) return;
	waiting = true;
	setTimeout(() => {
		waiting = false;
		tell({recent, refused});
	}, 100);
}

// ---- Silent streams ----

// A stream can be silent while polls work: it has stalled, or a proxy passes a reply on only when it has ended. Such a
// stream is reopened every SILENT_POLLS, and the changes that it should have brought are read instead.
//
// The unit is a poll that finds a leader, not time. So a suspended machine, a throttled timer, a changed clock or an
// election does not make a healthy stream look silent.
function checkStreams() {
	const streams = [watched.size > 0 && pathStream, feedQuery && (!refused || recent.length > 0) && feedStream].filter(Boolean); // the tabs show a refusal
	const due = streams.filter((stream) => ++stream.silence % SILENT_POLLS === 0);
	state.stalled = streams.some((stream) => stream.silence >= SILENT_POLLS);
	if (due.includes(feedStream)) feedQuery = ''; // it begins again, with the history
	if (due.includes(pathStream)) {
		pathStream.listen('');
		tell({again: true});
	}
}

// ---- The cluster's status ----

// `cluster` is the last status. It came at the time `heard`, and last named a leader at `led`. `failed` counts the polls
// since then, and `problem` is the node's reason for the last failure. `sessions` and `locks` are null if unknown.
const state = {stalled: false, cluster: null, heard: 0, led: 0, asked: 0, failed: 0, problem: '', points: [], marks: [], times: [], sessions: null, locks: null, moreLocks: false};
let polls = 0;
let fewLocks = true; // reading them is cheap
let skipped = 0; // polls while no tab is visible
let before = null; // the previous histograms

let polling = null;
const pollOnce = () => polling ??= poll().finally(() => { polling = null; });

// All users may read the status, so a refusal means that the login has ended.
async function readStatus() {
	const reply = await get('v1/cluster');
	if (reply?.status === 401) end();
	return reply;
}

function forgetCounts() {
	state.sessions = state.locks = null;
	polls = 0; // the next poll reads both
}

function rest() {
	state.asked = 0;
	forgetCounts();
	if (++skipped % HIDDEN_EVERY === 0) readStatus();
}

async function poll() {
	if (visible().length === 0) return rest();
	state.asked ||= Date.now();
	const reply = await readStatus();
	const serves = reply?.ok && reply.data.leader !== null;
	state.failed = reply?.ok ? 0 : state.failed + 1;
	state.problem = reply?.ok ? '' : reply?.data?.detail ?? '';
	if (reply?.ok) note(reply.data);
	if (serves) checkStreams();
	else forgetCounts();
	if (follow()) tell({again: true}); // the user may have lost access to a path
	tell({state}); // the other reads may hang
	if (!serves) return;
	const all = polls++ % METRICS_EVERY === 0;
	await Promise.all([all && measure(), (all || fewLocks) && readLocks()]);
	tell({state});
}

// Returns a node's whole reply as {ok, status, zxid, data}. A foreign or cut reply gives null, like no reply. A proxy's
// 401 counts, because single sign-on ends with it.
async function get(target) {
	try {
		// @ts-ignore: TypeScript 4.8 does not know AbortSignal.timeout.
		const reply = await fetch(new URL(target, root), {headers: {'Curlew-User': user, Prefer: `wait=${WAIT_S}`}, redirect: 'manual', signal: AbortSignal.timeout(2 * POLL_MS)});
		const {ok, status, headers} = reply;
		if (!headers.has('X-Zxid')) return status === 401 ? {ok, status} : null;
		const isJson = headers.get('Content-Type')?.includes('json');
		const data = await (isJson ? reply.json() : reply.text());
		return isJson || data.endsWith('\n') ? {ok, status, zxid: Number(headers.get('X-Zxid')), data} : null;
	} catch {
		return null;
	}
}

function note(cluster) {
	const time = Date.now();
	state.heard = time;
	if (cluster.leader !== null) state.led = time;
	state.marks.push(...differences(state.cluster, cluster).map((text) => ({time, text})));
	state.cluster = cluster;
	state.points.push({time, zxid: cluster.zxid});
	for (const list of [state.points, state.marks, state.times])
		while (list.length && list[0].time < time - KEPT_MS) list.shift();
}

function differences(old, cluster) {
	if (!old) return [];
	const marks = [];
	if (cluster.leader !== old.leader) marks.push(cluster.leader ? `n${cluster.leader} leads` : 'no leader');
	for (const member of cluster.members) {
		const was = old.members.find((each) => each.id === member.id);
		if (!was) marks.push(`n${member.id} joins`);
		else if (was.ready !== member.ready) marks.push(`n${member.id} ${member.ready ? 'is back' : 'is out'}`);
	}
	return marks;
}

// Latencies come from the difference between two samples.
async function measure() {
	const reply = await get('metrics');
	state.sessions = null;
	if (!reply?.ok) return;
	const text = reply.data;
	const look = ['curlew_request_duration_seconds_bucket{op="write",result="done",', 'curlew_wal_fsync_duration_seconds_bucket{'].map((name) => bucketsOf(text, name));
	state.sessions = text.match(/^curlew_sessions (\d+)/m)?.[1] ?? null;
	const [write, flush] = look.map((buckets, i) => slowest(before?.[i] ?? buckets, buckets));
	state.times.push({time: Date.now(), write, flush});
	before = look;
}

// Reads all pages up to LOCKS_MAX, because a lock with waiters can be on any page.
async function readLocks() {
	const locks = [];
	let [cursor, pages] = ['', 0];
	for (; cursor !== undefined && locks.length < LOCKS_MAX; pages++) {
		const page = (await get(`v1/locks?limit=${LOCKS_MAX}${cursor && `&cursor=${encodeURIComponent(cursor)}`}`))?.data;
		if (!page?.locks) return state.locks = null;
		locks.push(...page.locks);
		cursor = page.next;
	}
	state.locks = locks;
	fewLocks = pages === 1 && locks.length <= FEW_LOCKS;
	state.moreLocks = cursor !== undefined;
}

// Returns [bound in seconds, cumulative count] pairs.
const bucketsOf = (text, start) => text.split('\n').filter((line) => line.startsWith(start))
	.map((line) => line.match(/le="([^"]+)"} (\d+)/)).map(([, bound, number]) => [Number(bound), Number(number)]);

// Returns the 99th percentile in ms between two samples, or null.
function slowest(old, buckets) {
	const counts = buckets.map(([bound, number], i) => [bound, number - old[i][1]]);
	const all = counts.at(-1)?.[1];
	return all > 0 && 1000 * counts.find(([, number]) => number >= 0.99 * all)[0] || null;
}

// ---- The tabs ----

function onWish(port, wish) {
	const fresh = wish?.visible && !tabs.get(port)?.visible;
	if (wish) tabs.set(port, wish);
	else tabs.delete(port);
	if (fresh) {
		watched = new Map(); // the tab has missed events while hidden
		port.postMessage({recent, refused, state});
		if (!state.asked) pollOnce();
	}
	clearTimeout(settling);
	settling = setTimeout(follow, 100);
}

// Ends the login in all tabs, also in hidden ones.
function end() {
	for (const stream of [pathStream, feedStream]) stream.listen('');
	for (const port of tabs.keys()) port.postMessage({ended: true});
	tabs.clear();
	self.close();
}

// Debounces follow(), so that browsing the tree does not open a stream per step.
let settling = 0;

const join = (port) => { port.onmessage = ({data}) => data === 'ended' ? end() : onWish(port, data); };

self.onconnect = ({ports: [port]}) => join(port);
if (!('SharedWorkerGlobalScope' in self)) join(self); // without SharedWorker, each tab has its own
setInterval(pollOnce, POLL_MS);
