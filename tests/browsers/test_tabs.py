# SPDX-License-Identifier: Apache-2.0
"""Pages while nodes fail."""
import pytest

from harness.browsers import pages
from harness.browsers.pages import TEXTS, all_are, shows, values


class Tabs:
    """Eight tabs of ten values. A browser has only six connections to a host."""

    def __init__(self, cluster, dashboard, top):
        self.cluster = cluster
        self.paths = [[f'{top}/{tab}/{value}' for value in range(10)] for tab in range(8)]
        self.write('first')
        self.tabs = []
        for number, paths in enumerate(self.paths):
            self.tabs.append(dashboard(values(paths)))
            self.tabs[-1].wait(shows(self.texts(number)), 30)

    def write(self, word):
        self.word = word
        self.cluster.put({path: f'{word} {path}' for paths in self.paths for path in paths})

    def texts(self, number):
        return [f'{self.word} {path}' for path in self.paths[number]]

    def change_and_show_each(self, word):
        """The last tab is visible, and follows the change. The others are live only when they have caught up."""
        for tab in self.tabs[:-1]:
            tab.wait(f'document.hidden && {all_are("stale")}', 30)
        self.write(word)
        self.tabs[-1].wait(shows(self.texts(-1)), 30)
        for number, tab in enumerate(self.tabs):
            tab.show()
            tab.wait(all_are('live'), 30)
            assert tab.run(TEXTS) == self.texts(number)

    def expect_stale(self, number):
        self.tabs[number].show()
        self.tabs[number].wait(f'!document.hidden && {all_are("stale")}', 30)
        assert self.tabs[number].run(TEXTS) == self.texts(number)


@pytest.mark.parametrize('browser, way', [('firefox', 'direct'), ('chromium', 'nginx'), pytest.param('chromium', 'direct', marks=pytest.mark.long),
                                          pytest.param('firefox', 'nginx', marks=pytest.mark.long)], indirect=['browser'])
def test_each_tab_is_live_when_shown_and_stale_during_an_outage(cluster, dashboard, top):
    tabs = Tabs(cluster, dashboard, top)
    cluster.only_stream().kill()
    tabs.change_and_show_each('two nodes')

    survivor = cluster.only_stream()  # its stream stays open, so only the missing bookmarks show the outage
    next(node for node in cluster.running() if node is not survivor).kill()
    tabs.expect_stale(-1)
    survivor.kill()
    tabs.expect_stale(0)
    tabs.expect_stale(-1)

    cluster.start_nodes()
    tabs.change_and_show_each('all are back')
    cluster.only_stream()


def test_a_page_with_one_address_learns_the_other_nodes(cluster, visit, top):
    token = cluster.grant(top[1:], {top: 'read'})
    cluster.put({top: 'first'})
    tab = visit(cluster.site.publish(pages.dashboard(cluster.urls[:1], token, values([top]))))
    tab.wait(shows(['first']), 30)
    tab.wait('performance.getEntriesByType("resource").some(({name}) => name.endsWith("/v1/cluster"))')
    cluster.nodes[0].kill()
    cluster.put({top: 'second'})
    tab.wait(shows(['second']), 30)
