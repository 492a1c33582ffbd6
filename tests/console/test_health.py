# SPDX-License-Identifier: Apache-2.0
"""What the console says about the health of a cluster."""
import json

from .hands import shows


def test_a_missing_link_shows_in_the_heading_and_the_status_line(look):
    tab = look('cluster')
    tab.wait(shows('Can tolerate the failure of'))
    members = [{'id': number, 'ready': True} for number in (1, 2, 3)]
    cluster = json.dumps({'members': members, 'leader': 1, 'voters': 3, 'tolerates': 0, 'missing_links': [[2, 3]]})
    tab.run(f'''void import('./around.js').then(({{healthOf, drawTide}}) => {{
        const line = document.createElement('div');
        drawTide(line, {{cluster: {cluster}, points: [], times: [], marks: []}});
        self.said = [healthOf({cluster}), line.querySelector('.ill').textContent];
    }})''')
    tab.wait('self.said')
    assert tab.run('said') == ['The link between n2 and n3 is missing, and no voter may fail now.', '3 of 3 nodes agree, n1 leads, a link missing']


def test_the_heading_says_whether_enough_voters_are_ready(look):
    """The leader is still known for a while after the loss of its majority. n4 is a spare."""
    headings = {(): 'n1, n2, n3 and n4 are not ready, so writes have stopped, or are about to.',
                (1, 4): 'n2 and n3 are not ready, so writes have stopped, or are about to.',
                (1, 2): 'n3 and n4 are not ready. n1 and n2 serve, and no voter may fail now.'}
    clusters = [{'members': [{'id': number, 'ready': number in ready, 'role': 'spare' if number == 4 else 'voter'} for number in (1, 2, 3, 4)],
                 'leader': 1, 'voters': 3, 'tolerates': 0} for ready in headings]
    tab = look('cluster')
    tab.wait(shows('Can tolerate the failure of'))
    tab.run(f"void import('./around.js').then(({{healthOf}}) => {{ self.said = {json.dumps(clusters)}.map(healthOf); }})")
    tab.wait('self.said')
    assert tab.run('said') == list(headings.values())
