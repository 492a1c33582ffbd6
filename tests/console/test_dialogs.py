# SPDX-License-Identifier: Apache-2.0
"""The dialogs that write, with replies that a real node gives only at certain moments. They run without a browser."""
import pytest

from harness.node import SOURCE
from .without_browser import run_script  # noqa: F401

FREE = '''
const {read} = await import('./base.js');
const {propose} = await import('./write.js');
const replies = {held: {held: true}, released: {}, done: {}, busy: problem(503, 'overloaded'), full: problem(507, 'no-space'),
    unknown: problem(503, 'outcome-unknown', 'unknown')};
serve(() => replies[input.shift()]);
propose('Free', async () => ({text: '', action: 'Free', holds: async () => Boolean((await read('v1/locks/a')).held),
    send: (send) => send('DELETE', 'v1/sessions/1')}));
await confirm();
'''


@pytest.fixture
def play(run_script):  # noqa: F811
    """Returns a function that runs a script in fake_page.js, and returns what the page then shows and what it has sent."""
    return lambda script, given=None: run_script(f'''
        const {{body, confirm, problem, sent, serve, settle}} = await import('{(SOURCE / "tests/console/fake_page.mjs").as_uri()}');
        {script}
        await settle();
        const output = {{requests: sent.map(({{request}}) => request), times: sent.map(({{time}}) => time),
            text: body.textContent, links: body.below.flatMap(({{attributes}}) => attributes.href ?? [])}};''', given)


@pytest.mark.parametrize('replies, methods, text', [
    ('held busy released', 'GET DELETE GET', 'Look again'),
    ('held busy held done', 'GET DELETE GET DELETE', ''),
    ('held unknown busy done', 'GET DELETE DELETE DELETE', ''),
    ('held full', 'GET DELETE', 'Nothing was changed: no-space')])
def test_a_plan_is_checked_before_each_attempt_until_one_may_be_applied(play, replies, methods, text):
    page = play(FREE, replies.split())
    assert [request.split()[0] for request in page['requests']] == methods.split()
    assert text in page['text'] and bool(page['text']) == bool(text)


def test_the_pauses_grow_while_the_node_is_overloaded(play):
    page = play(FREE, ['busy', 'held', *['busy'] * 20])
    assert page['times'] == [0, 500, 500, 1500, 3500, *range(7500, 68000, 8000)]
    assert 'Nothing was changed: overloaded' in page['text']


def test_undo_does_not_take_a_rate_limit_for_a_refusal(play):
    """After a refusal, it would offer to undo the whole value instead of a part."""
    page = play('''
        serve((request) => request.startsWith('POST') ? problem(429, 'rate-limited') : {data: request, stat: {mzxid: 9}});
        (await import('./undo.js')).undo({path: '/a', zxid: 5, event: 'changed'});''')
    assert 'rate-limited' in page['text'] and sum(request.startswith('POST') for request in page['requests']) == 1


def test_a_znode_that_stays_is_linked_to_a_moment_at_which_it_existed(play):
    changes = [('/a/replaced', 'created', 7), ('/a/new', 'changed', 7), ('/a/new', 'created', 6), ('/a/replaced', 'deleted', 5), ('/a/old', 'changed', 5)]
    page = play('''
        serve((request) => request.startsWith('POST') ? {paths: [], newer: ['/a/new', '/a/old', '/a/replaced'], newer_count: 3} : {changes: input});
        (await import('./undo.js')).undo({path: '/a', zxid: 7, batch: {path: '/a', first: 5, last: 7}});''',
                [dict(zip(('path', 'event', 'zxid'), change)) for change in changes])
    assert page['links'] == ['#/a/new?at=6', '#/a/old?at=4', '#/a/replaced?at=4']


@pytest.mark.parametrize('more', [False, True])
def test_delete_says_if_it_will_not_read_the_subtree_again(play, more):
    page = play('''
        serve(() => ({nodes: Array.from({length: 10000}, (_, i) => ({path: `/a/${i}`})), next: input ? 'cursor' : undefined}));
        (await import('./delete.js')).remove('/a');''', more)
    assert 'several transactions' in page['text'] and ('too large to be read again' in page['text']) == more
