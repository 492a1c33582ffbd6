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
