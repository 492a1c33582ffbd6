# SPDX-License-Identifier: Apache-2.0
"""The time from a write to the changed element of a page with /curlew.js, and the longest stall of that page.

Three closed nodes with TLS, the browser and the writer share the machine, and so its clock. The writer sends the
numbers 1 to WRITES, one every PAUSE_S. A write has arrived when an element has its number or a later one; painting is
not included. The baseline is the time until the writer has its reply. A stall is the time between two runs of a timer
that repeats as fast as it may, which is every 4 ms."""
import bisect
import contextlib
import pathlib
import statistics
import time

from harness import certificates
from harness.browsers import chromium, firefox, pages
from harness.browsers.installation import Installation
from harness.client import Client, expect
from harness.cluster import ROOT_TOKEN
from measure import row

PARTS = ["chromium", "firefox"]
WRITES = 1000
PAUSE_S = 0.02
OBSERVE = """self.stall = 0;
let last = performance.now();
setInterval(() => { const now = performance.now(); stall = Math.max(stall, now - last); last = now; });
self.arrivals = [];
new MutationObserver(changes => {
    const now = Date.now() + 0.5; // the clock rounds down
    arrivals.push([Math.max(...changes.map(({target}) => Number(target.textContent))), now]);
}).observe(document.body, {childList: true, subtree: true}); null"""
SUBTREE = """client.watch('/large').subscribe(({znodes, state}) => {
    document.body.setAttribute('state', state);
    document.body.textContent = znodes.get('/large/5000')?.text ?? '';
}); null"""


def write(node, paths):
    """Returns when each write was sent, and when its reply came, in milliseconds since 1970."""
    times = []
    with contextlib.closing(Client(node.port, host=node.host, token=ROOT_TOKEN, check=False)) as client:
        for number in range(1, WRITES + 1):
            sent = time.time()
            expect(client.put(paths[number % len(paths)], str(number)), 200)
            times.append((sent * 1000, time.time() * 1000))
            time.sleep(max(0, sent + PAUSE_S - time.time()))
    return times


def measure(name, tab, cluster, script, is_live, paths):
    tab.wait("self.client", 60)
    tab.run(OBSERVE)
    tab.run(script)
    tab.wait(is_live, 60)
    loading_stall = tab.run("[stall, stall = arrivals.length = 0][0]")
    times = write(cluster.only_stream(), paths)
    tab.wait(f"arrivals.at(-1)[0] === {WRITES}")
    arrivals, stall = tab.run("[arrivals, stall]")
    tab.close()
    numbers = [number for number, _ in arrivals]
    shown = [arrivals[bisect.bisect_left(numbers, number)][1] - sent for number, (sent, _) in enumerate(times, 1)]
    replied = [reply - sent for sent, reply in times]
    for what, percent in ((f"{name}: p50", 50), ("  p99", 99)):
        ours, baseline = (statistics.quantiles(column, n=100)[percent - 1] for column in (shown, replied))
        row(what, ours, "ms", baseline, ours / baseline)
    row("  longest stall during the writes", stall, "ms")
    row("  longest stall while the values load", loading_stall, "ms")


def rows(name, browser, cluster, token):
    def new_tab():
        tab = browser.open(cluster.site.publish(pages.dashboard(cluster.urls, token)))
        tab.show()
        return tab

    small = [f"/small/{number}" for number in range(200)]
    cluster.put(dict.fromkeys([*small, *(f"/large/{number}" for number in range(10000))], "0"))
    measure(f"{name}, a page with 200 values", new_tab(), cluster, f"document.body.innerHTML = '{pages.values(small)}'", pages.all_are("live"), small)
    measure(f"{name}, one znode of 10,000", new_tab(), cluster, SUBTREE, "document.body.getAttribute('state') === 'live'", ["/large/5000"])


def table(directory, only):
    directory = pathlib.Path(directory)
    authority = directory / "authority"
    certificates.make_authority(authority)
    browsers = {"chromium": chromium.driven(directory / "chromium", chromium.ONLY_LOOPBACK, authority=authority / "authority.pem"),
                "firefox": firefox.driven(directory / "firefox", authority=authority / "authority.pem")}
    with Installation(directory, authority) as cluster:
        cluster.start_nodes()
        token = cluster.grant("page", {"/": "read"})
        for name in [only] if only else PARTS:
            with browsers[name] as browser:
                rows(name.title(), browser, cluster, token)
