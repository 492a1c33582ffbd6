# SPDX-License-Identifier: Apache-2.0
"""What the node did not say is shown as unknown, and the Cluster page works when the cluster does not."""
from harness.client import expect
from harness.closed import Closed
from .hands import has, labelled, log_in, log_out, only_form, shows

PALE = has('.silent')
COUNTS = f'{has("#session-count")}.textContent + {has("#lock-count")}.textContent'
NO_LEADER = shows('There is no leader') + ' && ' + shows('n1 answers, but has no leader')
# Notes whether the tree's screen was ever bright with a status.
NOTE_BRIGHT = f'''new MutationObserver(() => {{ self.bright ||= Boolean({has(".nodes th")} && !{PALE}); }})
    .observe(document, {{subtree: true, childList: true, attributes: true}})'''


def healthy(cluster, place):
    """Returns a tab of root at n1, which shows a session and a lock in its bar."""
    expect(cluster.root.request('POST', '/v1/locks/job?ttl=10m', b'x'), 200)
    tab = cluster.look(1, place)
    log_in(tab, cluster.token)
    tab.wait(shows('All 3 nodes serve') + f' && {has("#lock-count")}.textContent === "1" && {has("#session-count")}.textContent', 20)
    return tab


def test_the_cluster_page_is_current_without_a_majority(closed_cluster):
    cluster = closed_cluster
    tab = healthy(cluster, 'cluster')
    tab.wait(labelled('Let n'))
    for number in 2, 3:
        cluster[number].kill()
    current = f'{NO_LEADER} && !{PALE} && !{shows("Continue at")} && !{labelled("Let n")} && !({COUNTS})'
    tab.wait(current + ' && ' + shows('This page last saw one at'), 30)
    tab.run('self.old = true; location.reload()')
    tab.wait(f'!self.old && {current}')

    log_out(tab)
    tab.wait(only_form())
    log_in(tab, cluster.token)
    tab.wait(current + ' && !' + shows('last saw one'))  # this page does not know when the outage began
    cluster.start()
    tab.wait(shows('All 3 nodes serve'), 30)


def test_other_screens_stay_pale_without_a_leader(closed_cluster):
    cluster = closed_cluster
    tab = healthy(cluster, '/')
    for number in 2, 3:
        cluster[number].kill()
    tab.wait(f'{NO_LEADER} && {PALE} && !{shows("in step")}', 30)
    tab.call('Page.addScriptToEvaluateOnNewDocument', source=NOTE_BRIGHT)
    tab.run('self.old = true; location.reload()')
    tab.wait(f'!self.old && {NO_LEADER} && {PALE}')
    tab.run('location.hash = "#/job"')
    tab.wait(f'{has("#request")}.textContent.includes("/job") && {PALE}')
    assert not tab.run('self.bright')


def test_a_silent_node_leaves_no_old_sentence(closed_cluster):
    cluster = closed_cluster
    first = healthy(cluster, '/')
    second = cluster.look(1, 'cluster')
    cluster[3].kill()
    for tab in first, second:
        tab.wait(shows('n3 is not ready. n1 and n2 serve'), 30)
    second.wait(shows('has not heard'))
    cluster[1].kill()
    for tab, unknown in (first, 'Not known.'), (second, 'The state of the cluster is not known.'):
        tab.wait(f'{shows("Last heard")} && {shows(unknown)} && {PALE} && !({COUNTS})', 20)
        assert not [word for word in ('serve', 'leads', 'in step', 'tolerate', 'n3') if word in tab.text()]
        assert tab.run('[...document.querySelectorAll("#tide a")].map((link) => link.text)') == ['n2']


def test_a_restricted_user_sees_no_count_of_the_sessions_of_others(alone):
    node = Closed(alone('--access', 'closed'))
    for path in '/own/lock', '/other/lock':
        expect(node.root.request('POST', f'/v1/locks{path}?ttl=10m', b'x'), 200)
    tab = node.server.look('sessions')
    log_in(tab, node.user('ann', {'/own': 'write'}).token)
    tab.wait(shows('Only your own sessions') + f' && {has("#lock-count")}.textContent === "1"')  # both counts come in one message
    assert tab.run(f'{has("#session-count")}.textContent') == ''


def test_only_an_operator_is_offered_a_change_of_leader(closed_cluster):
    tab = closed_cluster.look(1, 'cluster')
    log_in(tab, closed_cluster.user('ann', {'/': 'write'}))
    tab.wait(shows('All 3 nodes serve') + ' && ' + shows('Can tolerate the failure of'), 20)
    assert not tab.run(f'Boolean({labelled("Let n")})')
