// SPDX-License-Identifier: Apache-2.0
// The reference page. It shows openapi.json, whose texts become only text nodes, never markup.

/** @typedef {Record<string, any>} Part An object of the contract, such as a schema or a parameter. */
/** @typedef {Node | string} Child */
/** @typedef {Part & {method: string, path: string, parameters: Part[]}} Operation */

/** The URL of the node, with the prefix of a proxy, and without a final slash. */
const base = location.origin + location.pathname.replace(/\/[^/]*$/, '');
const filter = /** @type {HTMLInputElement} */ (find('#filter'));
const withToken = /** @type {HTMLInputElement} */ (find('#token'));
/** @type {Part} */
let contract = {};

const LONG_DESCRIPTION = 800; // characters; a longer one continues below the parameters
/** Resources with their own section after that of their tag. They have no own tag, because tags name the classes of generated clients. */
const TOPICS = [
	{tag: 'znodes', name: 'history', paths: /^\/v1\/(history|old-)/, description: 'List and undo changes, and keep or delete old values.'},
	{tag: 'locks', name: 'groups', paths: /^\/v1\/groups/, description: 'Join a group, and list its members.'},
	{tag: 'access', name: 'quotas', paths: /^\/v1\/quotas/, description: 'Limit the znodes and bytes of a subtree.'},
];

/** @param {string} selector */
function find(selector) {
	return /** @type {HTMLElement} */ (document.querySelector(selector));
}

/**
 * @param {string} name The tag, optionally with classes: `b.method.get`.
 * @param {Child[]} children
 */
function make(name, ...children) {
	const [tag, ...classes] = name.split('.');
	const element = document.createElement(tag);
	element.classList.add(...classes);
	element.append(...children);
	return element;
}

/** @type {(id: string, label?: Child) => HTMLElement} */
const link = (id, label = id) => Object.assign(make('a', label), {href: `#${id}`});

/** @type {(label: string, children: Child[]) => HTMLElement} */
const folded = (label, children) => make('details.more', make('summary', label), ...children);

/** @type {(name: Child, note: Child[], children: Child[]) => HTMLElement} */
const row = (name, note, children) => make('div.row', make('div', name, make('small', ...note)), make('div', ...children));

/** @type {(title: string, children: Child[]) => Child[]} */
const titled = (title, children) => children.length ? [make('h3', title), ...children] : [];

// ---- The contract ----

/** @type {(part: Part) => Part} Follows a `$ref`. Members beside it take precedence. */
function resolve(part) {
	const [, , kind, name] = (part.$ref || '').split('/');
	return name ? {...contract.components[kind][name], ...part} : part;
}

/** @returns {Operation[]} Each has the parameters of its path too. */
function operations() {
	return Object.entries(contract.paths).flatMap(([path, {parameters = [], ...methods}]) =>
		Object.entries(methods).map(([method, operation]) =>
			({...operation, method: method.toUpperCase(), path, parameters: [...parameters, ...operation.parameters || []].map(resolve)})));
}

/** @type {(operation: Operation) => string} */
const sectionOf = ({path, tags}) => (TOPICS.find(({paths}) => paths.test(path)) || {name: tags[0]}).name;

/** @type {(media: Part) => Part[]} Each example has a `value`, and may have a `summary`. */
const examplesOf = (media) => 'example' in media ? [{value: media.example}] : Object.values(media.examples || {});

/** @type {(value: unknown, indent?: number) => string} */
const asText = (value, indent) => typeof value === 'string' ? value : JSON.stringify(value, null, indent);

// ---- Descriptions: the part of Markdown that the contract uses ----

/** @param {string} text */
function inline(text) {
	return text.split(/(`[^`]+`|\*\*[^*`]+\*\*|\*[^*`]+\*)/).map((piece, index) => {
		if (index % 2 === 0) return piece;
		if (piece.startsWith('**')) return make('b', piece.slice(2, -2));
		const inner = piece.slice(1, -1);
		if (piece.startsWith('*')) return make('i', inner);
		const isEntry = document.getElementById(inner) instanceof HTMLDetailsElement;
		return isEntry ? link(inner, make('code', inner)) : make('code', inner);
	});
}

function prose(text = '') {
	return text.trimEnd().split('\n\n').filter(Boolean).map((block) => {
		if (block.startsWith('    ')) return make('pre', block.replace(/^ {4}/gm, ''));
		if (block.startsWith('- ')) return make('ul', ...block.slice(2).split('\n- ').map((item) => make('li', ...inline(item))));
		return make('p', ...inline(block));
	});
}

// ---- Schemas ----

/** @type {(schema: Part) => Part[]} */
const alternativesOf = (schema) => schema['x-shapes'] || schema.oneOf || schema.anyOf || [];

/** @type {(schema: Part) => Child[]} A short name of the type, with links to named schemas. */
function typeOf(schema) {
	if (schema.$ref) return [link(schema.$ref.split('/').pop())];
	if (alternativesOf(schema).length) return alternativesOf(schema).flatMap((one) => [' or ', ...typeOf(one)]).slice(1);
	if (schema.items) return ['list of ', ...typeOf(schema.items)];
	if (schema.additionalProperties instanceof Object) return ['map of ', ...typeOf(schema.additionalProperties)];
	return [schema.format === 'binary' ? 'bytes' : [schema.type || 'any'].flat().join(' or ')];
}

/** @type {(schema: Part) => Child[]} */
function limitsOf(schema) {
	const labels = {const: 'Always', 'x-const': 'Always', enum: 'One of', minimum: 'At least', maximum: 'At most', default: 'Default:'};
	/** @param {string} key A minimum of 0 and the limits of an integer type would be noise. */
	const matters = (key) => key in schema && !(key === 'minimum' && schema[key] === 0) && ![2 ** 31 - 1, 2 ** 31, 2 ** 53 - 1].includes(Math.abs(schema[key]));
	const limits = Object.entries(labels).filter(([key]) => matters(key))
		.map(([key, label]) => `${label} ${[schema[key]].flat().map(String).join(', ')}.`);
	return limits.length ? [make('p', make('small', limits.join(' ')))] : [];
}

/** @type {(schema: Part) => Child[]} A row for each member. Only objects without a name show their own members. */
function members(schema) {
	return Object.entries(schema.properties || {}).map(([name, member]) => {
		const note = [...typeOf(member), (schema.required || []).includes(name) ? ', required' : ''];
		const [summary = ''] = prose(resolve(member).description);
		const text = member.description ? prose(member.description) : [summary];
		return row(make('code', name), note, [...text, ...limitsOf(resolve(member)), ...members(member.items || member)]);
	});
}

/** @type {(schema: Part) => Child[]} */
const showSchema = (schema) => [make('p', make('small', ...typeOf(schema))), ...prose(schema.description), ...limitsOf(schema), ...members(schema)];

// ---- curl lines ----

/** @type {(word: string) => string} Quotes a word for the shell. */
const quoted = (word) => /^[\w./:-]+$/.test(word) ? word : `'${word.replace(/'/g, "'\\''")}'`;

/**
 * The required parameters, and those in `x-curl`. An optional one has its example in `x-example`, or Swagger UI would send it.
 * @type {(operation: Operation, place: string) => Part[]}
 */
const shownIn = (operation, place) => operation.parameters
	.filter((one) => one.in === place && (one.required || (operation['x-curl'] || []).includes(one.name)))
	.map((one) => ({example: one['x-example'], ...one}));

/** @param {Operation} operation */
function exampleUrl(operation) {
	const path = shownIn(operation, 'path').reduce((text, one) => text.replace(`{${one.name}}`, one.example.replace(/^\//, '')), operation.path);
	const query = shownIn(operation, 'query').map((one) => one.schema.type === 'boolean' ? one.name : `${one.name}=${one.example}`);
	return base + path + (query.length ? `?${query.join('&')}` : '');
}

/** @param {Operation} operation */
function curlLine(operation) {
	const {method, requestBody = {content: {}}, responses} = operation;
	const types = Object.keys((responses[200] || {}).content || {});
	const [body] = Object.values(requestBody.content).flatMap(examplesOf);
	const words = ['curl'];
	if (method !== 'GET') words.push(method === 'HEAD' ? '-I' : `-X ${method}`);
	if (types.includes('text/event-stream') && !types.includes('application/json')) words.push('-N');
	if (types.join() === 'application/octet-stream') words.push('-OJ');
	if (withToken.checked && operation['x-needs'] !== 'nothing') words.push(`-H "Authorization: Bearer $(grep -m1 '^[^#]' "$CURLEW_TOKEN_FILE")"`);
	// It takes two words, because zsh does not split one.
	if (location.protocol === 'https:') words.push('${CURLEW_AUTHORITY:+--cacert} ${CURLEW_AUTHORITY:+"$CURLEW_AUTHORITY"}');
	for (const header of shownIn(operation, 'header')) words.push('-H', quoted(`${header.name}: ${header.example}`));
	if (body) words.push('-d', quoted(asText(body.value)));
	return [...words, quoted(exampleUrl(operation))].join(' ');
}

/** @param {Operation} operation */
function showCurl(operation) {
	const line = make('pre', curlLine(operation));
	withToken.addEventListener('change', () => line.replaceChildren(curlLine(operation)));
	const copy = make('button', 'Copy');
	copy.onclick = () => { // navigator.clipboard does not exist on plain HTTP
		/** @type {Selection} */ (getSelection()).selectAllChildren(line);
		document.execCommand('copy');
	};
	return make('div.curl', line, copy);
}

// ---- Operations ----

/** @type {(parameter: Part) => Child} A parameter, or a header of a reply. */
function showParameter({name, required, schema, description}) {
	return row(make('code', name), [...typeOf(schema), required ? ', required' : ''], [...prose(description), ...limitsOf(resolve(schema))]);
}

/** @type {(message: Part) => Child[]} The body of a request or a reply, in each of its media types. */
function showContent({description, content = {}}) {
	return [...prose(description), ...Object.entries(content).flatMap(([type, media]) => {
		const rows = members(resolve(media.schema));
		return [
			make('p', make('code', type), ': ', ...typeOf(media.schema)),
			...prose(media.schema.description),
			...rows.length ? [folded('Members', rows)] : [],
			...examplesOf(media).map(({summary, value}) => folded(summary ? `Example: ${summary}` : 'Example', [make('pre', asText(value, 2))])),
		];
	})];
}

/** @param {Operation} operation */
function showReplies(operation) {
	const replies = [], errors = [];
	for (const [status, part] of Object.entries(operation.responses)) {
		const reply = resolve(part);
		if (Number(status) >= 400) {
			errors.push(row(make('b.failed', status), [], prose(reply.description)));
			continue;
		}
		const headers = Object.entries(reply.headers || {}).map(([name, header]) => showParameter({name, ...resolve(header)}));
		replies.push(row(make('b.fine', status), [], [...showContent(reply), ...headers.length ? [folded('Headers', headers)] : []]));
	}
	return [...replies, folded('Errors', [make('p', 'The body of an error is a ', link('Problem'), '.'), ...errors])];
}

/** @param {Operation} operation */
function showOperation(operation) {
	/** @param {string} place */
	const parameters = (place) => operation.parameters.filter((one) => one.in === place).map(showParameter);
	const text = prose(operation.description);
	const details = (operation.description || '').length > LONG_DESCRIPTION ? text.splice(1) : [];
	return [
		showCurl(operation),
		make('p', make('small', link(operation.operationId), ' · needs: ', link('basics', operation['x-needs']))),
		...text,
		...titled('Path', parameters('path')),
		...titled('Query', parameters('query')),
		...titled('Headers', parameters('header')),
		...titled('Body', showContent(operation.requestBody || {})),
		...titled('Details', details),
		...titled('Replies', showReplies(operation)),
	];
}

// ---- The page ----

/**
 * A line that can be opened and linked to. Its content is made when it first opens.
 * @param {string} id
 * @param {Child[]} heading
 * @param {() => Child[]} content
 * @param {string[]} keywords Further words that the filter finds.
 */
function entry(id, heading, content, keywords = []) {
	const summary = make('summary', ...heading);
	const details = Object.assign(make('details.entry', summary), {id});
	details.dataset.words = [id, summary.textContent, ...keywords].join(' ').toLowerCase();
	details.addEventListener('toggle', () => details.append(make('div', ...content())), {once: true});
	summary.onclick = () => history.replaceState(null, '', details.hasAttribute('open') ? '#' : `#${id}`);
	return details;
}

/** @param {Operation} operation */
function operationEntry(operation) {
	const {operationId, method, path, summary, parameters, tags} = operation;
	const heading = [make(`b.method.${method.toLowerCase()}`, method), make('code', path), make('span', summary)];
	return entry(operationId, heading, () => showOperation(operation), [...tags, sectionOf(operation), ...parameters.map((one) => one.name)]);
}

/** @type {(name: string, description: string, entries: Child[]) => void} */
function addSection(name, description, entries) {
	const title = name[0].toUpperCase() + name.slice(1);
	find('main').append(Object.assign(make('section', make('h2', title), ...prose(description), ...entries), {id: name}));
	find('nav').append(link(name, title));
}

function showContract() {
	find('#version').append(contract.info.version);
	find('#intro').append(entry('basics', [make('b', 'Basics'), make('span', 'Paths, flags, retries, tokens and generated clients')],
		() => prose(contract.info.description)));
	const sections = [...contract.tags].flatMap((tag) => [tag, ...TOPICS.filter((topic) => topic.tag === tag.name)]);
	for (const {name, description} of sections) {
		/** @param {Operation} one The resource that gives the section its name comes first, and operations on the root last. */
		const rank = (one) => one.operationId.startsWith('root_') ? 2 : one.path.includes(name) ? 0 : 1;
		addSection(name, description, operations().filter((one) => sectionOf(one) === name).sort((a, b) => rank(a) - rank(b)).map(operationEntry));
	}
	const schemas = contract.components.schemas;
	addSection('schemas', 'The JSON values in requests and replies.',
		Object.keys(schemas).sort().map((name) => entry(name, [make('code', name)], () => showSchema(schemas[name]))));
}

function applyFilter() {
	const words = filter.value.toLowerCase().split(' ').filter(Boolean);
	for (const section of document.querySelectorAll('section')) {
		const entries = /** @type {HTMLElement[]} */ ([...section.querySelectorAll('.entry')]);
		for (const one of entries) one.hidden = !words.every((word) => String(one.dataset.words).includes(word));
		section.hidden = entries.every((one) => one.hidden);
	}
	find('#intro').hidden = words.length > 0;
	find('#status').textContent = find('section:not([hidden])') ? '' : 'No operation or schema matches.';
}

/** @param {string} hash */
function reveal(hash) {
	const target = document.getElementById(hash.slice(1));
	if (!target) return;
	if (target.closest('[hidden]')) {
		filter.value = '';
		applyFilter();
	}
	if (target instanceof HTMLDetailsElement) target.open = true;
	target.scrollIntoView();
}

async function start() {
	const reply = await fetch('openapi.json');
	if (!reply.ok) throw new Error(`status ${reply.status}`);
	contract = await reply.json();
	showContract();
	applyFilter();
	reveal(location.hash);
	filter.oninput = () => {
		applyFilter();
		scrollTo(0, 0);
	};
	addEventListener('hashchange', () => reveal(location.hash));
	addEventListener('click', ({target}) => { // a link to the current fragment causes no hashchange
		const clicked = /** @type {Element} */ (target).closest('a');
		if (clicked && clicked.hash === location.hash) reveal(clicked.hash);
	});
}

start().catch((error) => find('#status').append(`Cannot show openapi.json (${error.message}). Reload the page.`));
