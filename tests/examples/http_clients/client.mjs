// Sends requests with Node's `fetch` or `http2`, as the argument says. __init__.py describes the input and the output.
import {once} from 'node:events';
import http2 from 'node:http2';
import {createInterface} from 'node:readline';
import {Readable} from 'node:stream';

const sessions = new Map();
let stream, lines;

async function byFetch(method, url, form, text, headers) {
	const body = {none: undefined, whole: text, chunks: new Blob([text]).stream()}[form];
	delete headers.Expect; // fetch refuses to send it
	const reply = await fetch(url, {method, headers, body, duplex: 'half'});
	return [1, reply.status, reply.headers.get('etag'), reply.body ? Readable.fromWeb(reply.body) : []];
}

async function byHttp2(method, url, form, text, headers) {
	const {origin, pathname, search} = new URL(url);
	if (!sessions.has(origin))
		sessions.set(origin, http2.connect(origin));
	const request = sessions.get(origin).request({':method': method, ':path': pathname + search, ...headers},
		form === 'none' ? {} : {endStream: false});
	request.end(form === 'none' ? undefined : text);
	const [head] = await once(request, 'response');
	return [2, head[':status'], head.etag, request];
}

async function run([verb, method, url, form, text, ...rest]) {
	if (verb === 'line')
		return Buffer.from((await lines.next()).value + '\n').toString('hex');
	if (verb === 'close') {
		stream.destroy();
		return '';
	}
	const headers = {}, chunks = [];
	for (let i = 0; i < rest.length; i += 2)
		headers[rest[i]] = rest[i + 1];
	const [version, status, etag, body] = await {fetch: byFetch, http2: byHttp2}[process.argv[2]](method, url, form, text, headers);
	if (verb === 'open') {
		stream = body;
		lines = createInterface(body)[Symbol.asyncIterator]();
	} else {
		for await (const chunk of body)
			chunks.push(chunk);
	}
	return [version, status, etag, Buffer.concat(chunks).toString('hex')].join('\t');
}

async function main() {
	for await (const line of createInterface(process.stdin))
		console.log(await run(line.split('\t')));
}

main();
