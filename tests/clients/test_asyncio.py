# SPDX-License-Identifier: Apache-2.0
"""What only AsyncClient has: tasks, their cancellation, and an event loop that can block."""
import asyncio
import contextlib
import functools
import inspect
import math
import os
import random
import signal
import threading

import pytest

import curlew

from harness.client import expect
from harness.cluster import ROOT_TOKEN
from harness.pace import patience
from harness.wait import wait_until
from .entries import LEASE_S, NEVER_S, entries, outlast
from .network import anything, read, watching, write
from .test_python import next_line, script


def in_loop(test):
    """Runs a test in an event loop. An error that only the loop sees fails it too."""
    async def run(fixtures, errors):
        asyncio.get_running_loop().set_exception_handler(lambda _, context: errors.append(context))
        task = asyncio.create_task(test(**fixtures))
        await asyncio.wait([task], timeout=patience(120))
        assert task.done(), 'the test hangs'
        task.result()

    @functools.wraps(test)
    def wrapper(**fixtures):
        errors = []
        asyncio.run(run(fixtures, errors))
        assert errors == []
    return wrapper


def until(condition, what):
    return asyncio.to_thread(wait_until, condition, what=what)


@pytest.fixture
def client(network):
    yield (made := curlew.AsyncClient(network.urls, token=ROOT_TOKEN, timeout=NEVER_S))
    asyncio.run(made.close())


@pytest.fixture
def direct(trio):
    """A client without the relays, which would be too slow for a crowd."""
    yield (made := curlew.AsyncClient([f'127.0.0.1:{node.port}' for node in trio], token=ROOT_TOKEN, timeout=NEVER_S))
    asyncio.run(made.close())


@pytest.fixture
def threads():
    """Returns a function that lists the client's threads of this test."""
    others = set(threading.enumerate())
    return lambda: [thread.name for thread in set(threading.enumerate()) - others if thread.name.startswith('curlew')]


def take_away(api, path, lock):
    expect(api.request('DELETE', f'/v1/locks{path}?token={lock.fence}'), 204)


@pytest.mark.parametrize('name', ['Client', 'Lease', 'Member', 'Watch'])
def test_the_names_and_parameters_are_those_of_the_plain_client(name):
    def offer(kind):
        return {member: callable(value) and list(inspect.signature(value).parameters.values())
                for member, value in inspect.getmembers(kind) if member[0] != '_' or (name, member) == ('Client', '__init__')}
    assert offer(getattr(curlew, 'Async' + name)) == offer(getattr(curlew, name))


def test_an_async_function_for_the_token_is_refused():
    with pytest.raises(TypeError, match='async'):
        curlew.AsyncClient(token=asyncio.sleep)


# ---- Crowds ----

@pytest.mark.parametrize('cancels', [0, 150])
@in_loop
async def test_200_tasks_take_turns_and_leave_nothing(direct, api, top, threads, cancels):
    inside, fences, choice = set(), [], random.Random(os.environ.get('CURLEW_SEED', '1'))

    async def take_turn():
        async with direct.lock(top) as lock:
            assert not inside
            inside.add(lock)
            try:
                fences.append(lock.fence)
                await lock.put(top, str(lock.fence))
            finally:
                inside.remove(lock)

    tasks = [asyncio.create_task(take_turn()) for _ in range(200)]
    victims = choice.choices(tasks, k=cancels)  # some are cancelled twice
    for task in victims:
        task.cancel()
        await asyncio.sleep(choice.choice([0, 0.001, 0.02]))
    await asyncio.wait(tasks)
    assert all(task in victims if task.cancelled() else task.result() is None for task in tasks)
    assert fences == sorted(set(fences)) and len(fences) >= 200 - cancels
    await until(lambda: not threads() and not entries(api, top), 'the end of the threads and entries')


@pytest.mark.deep
@in_loop
async def test_a_burst_takes_few_threads_and_holds_up_no_lease(client, network, top, threads):
    async with client.lock(top) as lock:
        late = network.inject(read, times=math.inf, delay=True)
        reads = asyncio.gather(*(client.get(top) for _ in range(500)))
        await asyncio.to_thread(late.wait_hit, 4)
        await until(lambda: threads().count('curlew-call') >= 32, 'the threads')
        assert threads().count('curlew-call') == 32
        written = await lock.put(top, 'a')
        late.release()
        assert await reads == [written] * 500


@in_loop
async def test_a_call_takes_an_idle_thread(monkeypatch, threads):
    monkeypatch.setattr(curlew._bridge, 'LINGER_SECONDS', NEVER_S)
    queue, used = curlew._bridge.Queue(), set()
    for _ in range(3):
        used.add(await queue.call(threading.current_thread))
        await until(lambda: queue._idle, 'the idle thread')
    assert len(used) == 1
    with queue.changed:
        queue.changed.notify()
    await until(lambda: not threads(), 'the end of the thread')


@in_loop
async def test_a_burst_of_locks_lets_other_tasks_run(direct, top, threads):
    locks = asyncio.gather(*(direct.lock(f'{top}/{number}') for number in range(20)))
    while not threads():
        await asyncio.sleep(0)
    assert threads().count('curlew-entry') <= 1
    assert all(lock.held for lock in await locks)


# ---- Cancellation ----

CALLS = {'lock': lambda client, top: client.lock(top), 'join': lambda client, top: client.join(top, 'a:1'),
         'session': lambda client, _: client.session(), 'watch': lambda client, top: client.watch(top)}


@pytest.mark.parametrize('name', CALLS)
@in_loop
async def test_a_result_that_comes_with_the_cancellation_is_closed(client, api, top, threads, name):
    task = asyncio.create_task(CALLS[name](client, top))
    while not threads():
        await asyncio.sleep(0)
    wait_until(lambda: 'curlew-wait' not in threads(), what='the result')  # blocks the loop, so the task does not get it
    assert threads() and task.cancel()
    await until(lambda: not threads() and task.cancelled(), 'the end of the threads')
    assert entries(api, top) == []


@pytest.mark.parametrize('name', ['get', 'lock', 'watch'])
@in_loop
async def test_a_program_that_cancels_early_leaves_a_node_that_hangs(client, network, top, name):
    late = network.inject(lambda request: request.node == 0, times=math.inf, delay=True)
    while not network.seen(lambda request: request.node > 0):
        sent, task = len(network.exchanges), asyncio.create_task(getattr(client, name)(top))
        await until(lambda: len(network.exchanges) > sent, 'the request')
        task.cancel()
        await asyncio.wait([task])
    late.release()
    assert late.hit


@in_loop
async def test_cancelled_calls_end_and_are_not_sent_later(client, network, top, threads):
    late = network.inject(anything, times=math.inf, delay=True)
    calls = asyncio.gather(client.watch(top), client.request('GET', f'/v1/znodes{top}?wait=1h'), *(client.put(top, '') for _ in range(32)))
    await until(lambda: len({request.key for request in late.hit}) > 4 and network.seen(watching) and network.seen(read), 'the requests')
    queued = asyncio.create_task(client.put(top + '/queued', ''))
    await asyncio.sleep(0)
    for each in (queued, calls):
        each.cancel()
        with pytest.raises(asyncio.CancelledError):
            await each
    await until(lambda: not threads() and not any(request.open for request in late.hit), 'the end of the calls')
    assert not network.seen(lambda request: 'queued' in request.path)


@in_loop
async def test_a_standby_exits_at_ctrl_c(client, network, api, top):
    lock = await client.lock(top)
    with script(network, top, f'''
import asyncio
async def main():
    async with curlew.AsyncClient({network.urls!r}, token={ROOT_TOKEN!r}) as standby:
        await standby.lock(top)
try:
    asyncio.run(main())
except KeyboardInterrupt:
    print('ended', flush=True)
''') as process:
        wait_until(lambda: len(entries(api, top)) == 2, what='the standby')
        process.send_signal(signal.SIGINT)
        assert (next_line(process), process.wait(patience(20))) == ('ended', 0)
        wait_until(lambda: entries(api, top) == [lock.fence], 5, what='the end of the entry')


@in_loop
async def test_an_iteration_goes_on_after_a_timeout(client, top):
    snapshots = aiter(await client.watch(top))
    with pytest.raises(TimeoutError):
        while True:
            await asyncio.wait_for(anext(snapshots), 0.01)
    written = await client.put(top, 'a')
    assert await anext(each.znodes async for each in snapshots if each.znodes) == {top: written}
    assert (await anext(aiter(client.watch(top)))).znodes == {top: written}


# ---- Blocks ----

@pytest.mark.parametrize('last_words, raised', [(lambda lock: lock.sleep(), curlew.LockLost), (lambda lock: lock.put(7, ''), ExceptionGroup)])
@in_loop
async def test_a_task_group_hides_no_loss_and_the_loss_no_other_error(client, api, top, last_words, raised):
    async def work():
        take_away(api, top, lock)
        with contextlib.suppress(asyncio.CancelledError):
            await asyncio.Future()
        await last_words(lock)

    with pytest.raises(raised):
        async with client.lock(top) as lock, asyncio.TaskGroup() as group:
            group.create_task(work())


@in_loop
async def test_a_loss_cancels_a_block_that_was_entered_through_gather(client, api, top):
    with pytest.raises(curlew.LockLost):
        async with contextlib.AsyncExitStack() as stack:
            lock, = await asyncio.gather(stack.enter_async_context(client.lock(top)))
            take_away(api, top, lock)
            await asyncio.Future()


@in_loop
async def test_a_loss_cancels_the_block_in_the_middle_of_a_write(client, network, api, top):
    network.inject(write, times=math.inf, delay=True)
    with pytest.raises(curlew.LockLost) as raised:
        async with client.lock(top) as lock:
            take_away(api, top, lock)
            await client.put(top, 'late')
    assert raised.value.outcome == 'unknown' and asyncio.current_task().cancelling() == 0


@in_loop
async def test_the_loss_of_an_outer_lease_passes_the_inner_block(client, api, top):
    with pytest.raises(curlew.SessionExpired):
        async with client.session() as session, client.lock(top):
            await session.create(top + '-owned', ephemeral=True)
            expect(api.request('DELETE', f'/v1/sessions/{api.stat(top + "-owned")["ephemeralOwner"]}'), 204)
            await asyncio.Future()
    assert entries(api, top) == []


@in_loop
async def test_a_loss_hides_no_cancellation_from_outside(client, api, top):
    async def lead():
        async with client.lock(top) as lock:
            take_away(api, top, lock)
            try:
                await asyncio.Future()
            finally:
                task.cancel()
                await asyncio.Future()

    await asyncio.wait([task := asyncio.create_task(lead())])
    assert task.cancelled()


@in_loop
async def test_a_block_that_never_waits_raises_its_loss_and_leaves_no_cancellation(client, api, top):
    with pytest.raises(curlew.LockLost):
        async with client.lock(top) as lock:
            take_away(api, top, lock)
            wait_until(lambda: not lock.held)
    assert await client.get('/')


@in_loop
async def test_close_cancels_only_the_blocks_of_other_tasks(client, top):
    async def hold(lease):
        async with lease:
            await asyncio.Future()

    other = asyncio.create_task(hold(await client.lock(top + '/other')))
    async with client.lock(top + '/outer'), client.lock(top + '/inner') as inner:
        await inner.close()
        await client.close()
        with pytest.raises(curlew.LockLost, match='the client was closed'):
            await other


@in_loop
async def test_a_blocked_loop_keeps_its_lock(network, top):
    async with curlew.AsyncClient(network.urls, token=ROOT_TOKEN, timeout=LEASE_S) as client, client.lock(top) as lock:
        outlast(LEASE_S)
        assert (await lock.put(top, 'a')).text == 'a'
