# SPDX-License-Identifier: Apache-2.0
"""Measures how fast the console loads with a cold and a warm browser cache: the time until the first paint, and
until a znode's value is shown.

Usage: ./dev python bench/console.py [ROUNDS [ROUND_TRIP_MS]]

Elapsed times are meaningful only on an idle machine. On a busy one, look at the processor time, and use a round trip
of 8000 ms so that it dominates everything else."""
import asyncio
import contextlib
import statistics
import sys
import tempfile
import threading

from harness.browsers import chromium
from harness.client import Client, expect
from harness.node import Daemon

ROUNDS = 15
ROUND_TRIP_MS = 50
chromium.DEADLINE_S = 200
FAST, SLOW = 1e9, 2e6  # bits per second
PIECE = 1460
# Records when the page is first painted, and when the value is painted.
NOTE = '''self.painted = new Promise((done) => new PerformanceObserver(() => done(true)).observe({type: 'paint', buffered: true}));
new MutationObserver((_, observer) => {
    if (!document.querySelector('pre')?.textContent.includes('a value')) return;
    observer.disconnect();
    requestAnimationFrame(() => setTimeout(() => { self.there = performance.now(); }));
}).observe(document, {childList: true, subtree: true});'''
FIGURES = '''[performance.getEntriesByName('first-contentful-paint')[0].startTime, self.there,
    1 + performance.getEntriesByType('resource').filter(({name}) => name.includes('/console/')).length]'''


def processor_ms(browser):
    """Returns the processor time used by all processes of the browser."""
    return 1000 * sum(process['cpuTime'] for process in browser.call('SystemInfo.getProcessInfo')['processInfo'])


class Link:
    """A slow network link to a port. As in TCP, opening a connection takes one round trip."""

    def __init__(self, port, round_trip_s, bits_a_second):
        self.target, self.delay, self.rate = port, round_trip_s / 2, bits_a_second / 8
        self.free = {'up': 0, 'down': 0}  # when each direction becomes idle
        self.loop = asyncio.new_event_loop()
        server = self.loop.run_until_complete(asyncio.start_server(self._connect, '127.0.0.1', 0))
        self.port = server.sockets[0].getsockname()[1]
        threading.Thread(target=self.loop.run_forever, daemon=True).start()

    async def _connect(self, reader, writer):
        await asyncio.sleep(2 * self.delay)
        with contextlib.suppress(OSError):  # the node has stopped
            there, back = await asyncio.open_connection('127.0.0.1', self.target)
            await asyncio.gather(self._carry(reader, back, 'up'), self._carry(there, writer, 'down'))

    async def _carry(self, reader, writer, way):
        under_way = asyncio.Queue()
        arriving = self.loop.create_task(self._arrive(under_way, writer))
        with contextlib.suppress(ConnectionError):
            while piece := await reader.read(PIECE):
                self.free[way] = max(self.loop.time(), self.free[way]) + len(piece) / self.rate
                under_way.put_nowait((self.free[way] + self.delay, piece))
        under_way.put_nowait((0, b''))
        await arriving

    async def _arrive(self, under_way, writer):
        with contextlib.suppress(ConnectionError):
            while (arrival := await under_way.get())[1]:
                await asyncio.sleep(arrival[0] - self.loop.time())
                writer.write(arrival[1])
        writer.close()


def look(browser, url):
    """Loads the page twice in a new browser context, and returns the figures of both loads."""
    context = browser.call('Target.createBrowserContext')['browserContextId']
    figures = []
    for _ in range(2):
        tab = browser.open('about:blank', window=True, context=context)
        tab.show()
        tab.call('Page.addScriptToEvaluateOnNewDocument', source=NOTE)
        before = processor_ms(browser)
        tab.call('Page.navigate', url=url)
        tab.run('self.painted')
        taken = processor_ms(browser) - before
        tab.wait('self.there', chromium.DEADLINE_S)
        figures.append([taken, *tab.run(FIGURES)])
        tab.close()
    browser.call('Target.disposeBrowserContext', browserContextId=context)
    return figures


def main(rounds=ROUNDS, round_trip_ms=ROUND_TRIP_MS):
    links = {'loopback': None, f'{round_trip_ms} ms': (round_trip_ms / 1000, FAST), f'{round_trip_ms} ms, 2 Mbit/s': (round_trip_ms / 1000, SLOW)}
    with tempfile.TemporaryDirectory(dir='/dev/shm') as directory, chromium.driven(f'{directory}/profile') as browser:
        node = Daemon(f'{directory}/data').start()
        expect(Client(node.port).put('/a/b', 'a value', parents=True), 201)
        ports = {name: Link(node.port, *link).port if link else node.port for name, link in links.items()}
        taken = {name: [] for name in ports}
        for _ in range(rounds):
            for name, port in ports.items():
                taken[name].append(look(browser, f'http://127.0.0.1:{port}/console/#/a/b'))
        node.stop()
    print('| link | | files | processor, first paint, a value (ms; median, lowest) | | |\n|---|---|---|---|---|---|')
    for name, looks in taken.items():
        for i, which in enumerate(('never seen', 'seen before')):
            *times, files = zip(*(figures[i] for figures in looks))
            cells = [f'{statistics.median(column):.0f}, {min(column):.0f}' for column in times]
            print(f'| {name} | {which} | {max(files)} | {" | ".join(cells)} |')


if __name__ == '__main__':
    main(*map(int, sys.argv[1:]))
