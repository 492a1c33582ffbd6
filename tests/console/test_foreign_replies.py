# SPDX-License-Identifier: Apache-2.0
"""The console believes only whole replies of a node."""
import json

from .hands import shows

JSON = {'X-Zxid': '1', 'Content-Type': 'application/problem+json'}
BUSY = json.dumps({'type': '/problems/rate-limited', 'outcome': 'not_applied'})
# The status, headers and body of a reply, and the status and outcome of the Problem that it must give.
REPLIES = [
    (200, {}, 'Back soon', 0, 'unknown'),
    (200, {}, '', 0, 'unknown'),
    (404, {}, 'No such page', 0, 'unknown'),
    (503, {'Content-Type': 'application/json'}, BUSY, 0, 'unknown'),
    (413, {}, 'Too large', 413, 'not_applied'),
    (200, {**JSON, 'Content-Type': 'application/json'}, '{"stat":', 0, 'unknown'),
    (404, JSON, '{"type":"/problems/no-', 0, 'unknown'),
    (429, JSON, BUSY, 429, 'not_applied'),
    (429, {**JSON, 'Server': 'nginx'}, BUSY, 429, 'unknown'),
    (503, {**JSON, 'Via': '1.1 edge'}, BUSY, 503, 'unknown'),
]


def with_replies(tab, replies, source):
    """Runs the body of an async function that has `base`. Its requests to a URL with ?parents get `replies` first."""
    tab.run('''import('./base.js').then(async (base) => {
        const {fetch} = self, replies = %s;
        self.fetch = async (url, more) => {
            const [status, headers, body] = String(url).endsWith('?parents') && replies.shift() || [];
            return status ? new Response(body, {status, headers}) : fetch(url, more);
        };
        %s
    }).then((result) => { self.result = result; }) && 0''' % (json.dumps(replies), source))
    tab.wait('self.result')
    return tab.run('self.result')


def test_a_foreign_or_cut_reply_is_no_result(top, look):
    tab = look(top)
    tab.wait(shows('Version 0'))
    assert with_replies(tab, REPLIES, f'''
        const results = [];
        while (replies.length) results.push(await base.ask('PUT', 'v1/znodes{top}?parents').catch(({{status, outcome}}) => [status, outcome]));
        return results;''') == [[status, outcome] for *_, status, outcome in REPLIES]


def test_a_change_in_doubt_is_sent_again(api, top, look):
    tab = look(top)
    tab.wait(shows('Version 0'))
    with_replies(tab, [REPLIES[0], REPLIES[-2]], f"return base.change('PUT', 'v1/znodes{top}?parents', {{body: 'new'}});")
    assert api.data(top) == b'new'


def test_a_single_refusal_is_not_repeated_and_does_not_end_the_login(api, top, look):
    """A proxy may refuse one path. A reload for that would come again and again."""
    tab = look(top)
    tab.wait(shows('Version 0'))
    refusal = json.dumps({'type': '/problems/unauthenticated', 'detail': 'use curl -u'})
    assert with_replies(tab, [(401, JSON, refusal)], f"return base.change('PUT', 'v1/znodes{top}?parents', {{body: 'new'}}).catch(String);") \
        == 'Error: You must log in for this.'
    assert api.stat(top)['version'] == 0 and tab.run(shows('Version 0'))
