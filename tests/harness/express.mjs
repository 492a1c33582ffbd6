// SPDX-License-Identifier: Apache-2.0
// A site with Debian's Express, which compresses like Next.js and webpack's development server: node express.mjs FILE
// It passes /v1 and /curlew on to the nodes in turn. With `pages`, it also renders and serves a page of that folder.
import {readFileSync} from 'node:fs';
import {createRequire} from 'node:module';

const require = createRequire(import.meta.url); // only this follows NODE_PATH
const {listen, nodes, pages} = JSON.parse(readFileSync(process.argv[2], 'utf8'));
const express = require('express'), proxy = require('http-proxy').createProxyServer();
const site = express().use(require('compression')());
let turn = 0;

function passOn(request, reply) {
	const options = {target: nodes[turn++ % nodes.length], headers: {'X-Forwarded-Host': request.headers.host}};
	proxy.web(request, reply, options, () => reply.headersSent ? reply.destroy() : reply.sendStatus(502));
}

// A client that leaves must close its stream at the node too.
proxy.on('proxyReq', (passed, request, reply) => reply.on('close', () => passed.destroy()));
site.use('/curlew', passOn).all(/^\/v1\//, passOn);
if (pages) site.get('/', (request, reply) => reply.send(require(`${pages}/server.js`).render())).use(express.static(pages));
site.listen(...listen.split(':').reverse());
