// SPDX-License-Identifier: Apache-2.0
// Serves the page on port 2180. Any web server can do this: the page talks directly to the nodes.
// It also serves the client, so that the page loads while a node is down.
// Usage: node serve.mjs ADDRESS
import {readFile} from 'node:fs/promises';
import {createServer} from 'node:http';

const FILES = new Map([
	['/', ['index.html', 'text/html']],
	['/style.css', ['style.css', 'text/css']],
	['/dashboard.js', ['dashboard.js', 'text/javascript']],
	['/clients/js/curlew.js', ['../../clients/js/curlew.js', 'text/javascript']],
]);

/** @param {{url: string}} request @param {any} response */
async function answer(request, response) {
	const [file, type] = FILES.get(request.url.split('?')[0]) ?? [];
	const body = file && await readFile(new URL(file, import.meta.url)).catch(() => null);
	if (body) response.writeHead(200, {'content-type': `${type}; charset=utf-8`, 'cache-control': 'no-cache'}).end(body);
	else response.writeHead(404).end();
}

process.on('SIGTERM', () => process.exit());
createServer(answer).listen(2180, process.argv[2] ?? '127.0.0.1');
