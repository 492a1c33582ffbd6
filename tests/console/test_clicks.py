# SPDX-License-Identifier: Apache-2.0
"""A click or a tap reaches the line that the user has pressed, even if the line changes before the release."""
import json

import pytest

from harness.client import Client, expect
from .hands import click, has, middle, shows, tap

# Keeps back the worker's messages, or the replies for a part of a URL, that contain "added", and sets `waiting`. They
# arrive as soon as a button or a finger is down.
UNTIL_PRESSED = '''((source) => {
    const pressed = new Promise((done) => ['mousedown', 'touchstart'].forEach((kind) => addEventListener(kind, done)));
    const pass = async (data) => {
        if (JSON.stringify(data).includes('added')) await (self.waiting = pressed);
        return data;
    };
    const {json} = Response.prototype;
    Response.prototype.json = function () { return json.call(this).then(this.url.includes(source) ? pass : null); };
    if (source !== 'worker') return;
    const {postMessage} = MessagePort.prototype;
    MessagePort.prototype.postMessage = function (wish) {
        MessagePort.prototype.postMessage = postMessage;
        const {onmessage} = this;
        this.onmessage = (event) => pass(event.data).then(() => onmessage(event));
        this.postMessage(wish);
    };
    dispatchEvent(new Event('pageshow')); // makes the page use its port
})(%s)'''


def create(api, name):
    expect(api.put(f'/{name}'), 201)


def lock(api, name):
    expect(api.request('POST', f'/v1/locks/{name}?ttl=10m', b''), 200)


# The screen, the line of "old", what adds a line above it, how the page learns of that, and where the click leads.
# Sessions and groups share their code with locks.
LINES = {
    'tree': ('/', '[role=treeitem][title=old]', create, 'view=children', '#/old'),
    'changes': ('/', '.changes a[href="#/old"]', create, '?summary', '#/old'),
    'feed': ('/', '.feed a[title="/old"]', create, 'worker', '#/old'),
    'events': ('events', '.events a[href="#/old"]', create, 'worker', '#/old'),
    'locks': ('locks', '.locks a[href="#locks/old"]', lock, 'v1/locks?', '#locks/old'),
}


@pytest.mark.parametrize('press', [click, tap])
@pytest.mark.parametrize('name', LINES)
def test_a_line_that_moves_during_a_press_gets_the_click(alone, name, press):
    place, line, add, source, address = LINES[name]
    node = alone()
    api = Client(node.port)
    add(api, 'old')
    tab = node.look(place)
    tab.wait(has(line) + ' && ' + shows('node serves'))
    tab.run(UNTIL_PRESSED % json.dumps(source))
    add(api, 'added')
    tab.run('document.dispatchEvent(new Event("visibilitychange"))')  # a list then reloads without its delay
    tab.wait('self.waiting')
    press(tab, has(line))
    tab.wait(f'location.hash === "{address}"')


@pytest.mark.parametrize('press', [click, tap])
def test_a_result_that_moves_during_a_press_gets_the_click(alone, press):
    node = alone()
    expect(Client(node.port).put('/loc', 'added loc'), 201)
    tab = node.look('cluster')
    tab.wait(shows('node serves'))
    tab.run(UNTIL_PRESSED % json.dumps('contains='))
    tab.press('/')
    tab.type('loc')
    tab.wait('self.waiting')
    press(tab, has('#found li'))  # the screen Locks; the znode of exactly this name will be listed above it
    tab.wait('location.hash === "#locks"')


def test_the_page_goes_on_if_the_release_never_arrives(api, top, look):
    tab = look(top)
    tab.wait(shows('Version 0'))
    tab.call('Input.dispatchMouseEvent', type='mousePressed', button='left', clickCount=1, **middle(tab, has('article .soft')))
    expect(api.put(top, 'while pressed'), 200)
    tab.wait(shows('while pressed'), 15)
