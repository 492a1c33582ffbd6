# SPDX-License-Identifier: Apache-2.0
"""The driver of AsyncClient. driver.py describes the protocol."""
import asyncio
import inspect

import curlew

from python_driver import invoke, main, sample_held, say, say_failure, say_result


async def run(call):
    number, name = call.pop('id'), call['name']
    try:
        result = invoke(curlew.AsyncClient, **call)
        result = await result if inspect.isawaitable(result) else result
    except Exception as error:
        return say_failure(number, name, error)
    say_result(number, name, result)
    if name == 'watch':
        async for snapshot in result:
            say(on=number, snapshot=snapshot)
    elif name in ('lock', 'session'):
        held_until = sample_held(result)
        try:
            await result.sleep()
        except curlew.Error as error:
            say(on=number, lost=error, held_until=held_until[0])


async def serve():
    loop, calls = asyncio.get_running_loop(), []
    await asyncio.to_thread(main, lambda call: calls.append(asyncio.run_coroutine_threadsafe(run(call), loop)))


asyncio.run(serve())
