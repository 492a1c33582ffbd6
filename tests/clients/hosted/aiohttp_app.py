# SPDX-License-Identifier: Apache-2.0
"""A web application for asyncio. It uses its client before the host forks, and in another event loop."""
import asyncio

from aiohttp import web

import curlew

client = curlew.AsyncClient(timeout=600)
asyncio.run(client.get('/flag'))
asyncio.set_event_loop(asyncio.new_event_loop())  # the worker expects one


async def count(request):
    path = request.query_string
    async with client.lock(path + '-lock') as lock:
        written = await lock.put(path, str((await client.get(path)).json() + 1))
    return web.json_response(written.json())


async def try_to_count(request):
    try:
        return await asyncio.wait_for(count(request), 0.2)
    except asyncio.TimeoutError:
        return web.json_response('busy')


application = web.Application()
application.add_routes([web.get('/count', count), web.get('/try', try_to_count)])
