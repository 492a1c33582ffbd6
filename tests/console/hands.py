# SPDX-License-Identifier: Apache-2.0
"""Helpers that act on a page as a person would: find something, click it, type, and move between controls."""
import contextlib
import json

from harness.browsers import chromium
from harness.wait import wait_until

CONTROLS = 200  # how often `reach` presses Tab before it fails


def shows(text):
    return f'document.body.innerText.includes({json.dumps(text)})'


def has(selector):
    return f'document.querySelector({json.dumps(selector)})'


def labelled(text):
    return f'[...document.querySelectorAll("button, a")].find((each) => each.textContent.startsWith({json.dumps(text)}))'


def button(tab, text):
    """Clicks the first button or link whose text starts with `text`."""
    tab.wait(labelled(text))
    tab.run(f'{labelled(text)}.click()')


def write(tab, text):
    """Replaces the content of the text field."""
    tab.wait(has('textarea.field'))
    tab.run(f'(() => {{ const field = {has("textarea.field")}; field.focus(); field.select(); }})()')
    tab.type(text)


def fail_once(tab, part):
    """Makes the page's next request to a URL that contains `part` fail without an answer. The page's `failed` then
    becomes true."""
    tab.run('''(() => {
        const {fetch} = self;
        self.failed = false;
        self.fetch = async (url, ...more) => {
            if (self.failed || !String(url).includes(%s)) return fetch(url, ...more);
            self.failed = true;
            throw new TypeError('no answer');
        };
    })()''' % json.dumps(part))


def hold(tab, method, part):
    """Holds the page's requests with this method to URLs that contain `part`. They wait in `held` until the page's
    release() is called. DevTools' Fetch.enable cannot do this, because it takes effect only some time after it has
    answered."""
    tab.run('''(() => {
        const {fetch} = self;
        self.held = [];
        self.fetch = async (url, more) => {
            if (more?.method === %s && String(url).includes(%s)) await new Promise((done) => { self.held.push(done); });
            return fetch(url, more);
        };
        self.release = () => {
            self.fetch = fetch;
            self.held.forEach((done) => done());
        };
    })()''' % (json.dumps(method), json.dumps(part)))


def pause_file(tab, name):
    """Pauses the page's requests for a file, until Fetch.disable is called. Returns a list that gets their ids."""
    paused, note = [], tab.note

    def keep(method, parameters):
        if method == 'Fetch.requestPaused':
            paused.append(parameters['requestId'])
        note(method, parameters)
    tab.note = keep
    tab.call('Fetch.enable', patterns=[{'urlPattern': f'*/{name}'}])
    return paused


def reach(tab, text):
    """Moves to a control with the Tab key alone, and presses Enter."""
    tab.wait(labelled(text))
    for _ in range(CONTROLS):
        if tab.run(f'document.activeElement.textContent.startsWith({json.dumps(text)}) && document.activeElement.matches("a, button")'):
            tab.press('Enter')
            return
        tab.press('Tab')
    raise AssertionError(f'no way to {text!r} with the Tab key')


def strike(tab, text):
    """Types a text on the page, key by key. The page's timers are held back until the end, so that typing appears
    fast even on a slow machine."""
    tab.run('self.timers = []; self.realTimeout = setTimeout; self.realClear = clearTimeout;'
            'self.setTimeout = (...what) => -self.timers.push(what); self.clearTimeout = (id) => id < 0 ? delete self.timers[-id - 1] : realClear(id); true')
    for key in text:
        tab.press(key)
    tab.run('self.setTimeout = realTimeout; self.clearTimeout = realClear; self.timers.forEach((what) => setTimeout(...what))')


def middle(tab, element):
    """Scrolls to an element, and returns the x and y of its middle."""
    tab.wait(element)
    return tab.run(f'(() => {{ const it = {element}; it.scrollIntoView({{block: "nearest"}}); const box = it.getBoundingClientRect(); '
                   'return {x: box.left + box.width / 2, y: box.top + box.height / 2}; })()')


def click(tab, element):
    """Moves the mouse to the middle of an element, and clicks there."""
    place = middle(tab, element)
    for kind in ('mousePressed', 'mouseReleased'):
        tab.call('Input.dispatchMouseEvent', type=kind, button='left', clickCount=1, **place)


def tap(tab, element):
    """Touches the middle of an element, and lifts the finger."""
    tab.call('Input.dispatchTouchEvent', type='touchStart', touchPoints=[middle(tab, element)])
    tab.call('Input.dispatchTouchEvent', type='touchEnd', touchPoints=[])


def copied(tab, act):
    """Calls `act`, and returns the text that the page puts on the clipboard."""
    tab.run('self.copied = null; addEventListener("copy", (event) => { self.copied = event.clipboardData.getData("text/plain"); }, {once: true})')
    act()
    tab.wait('copied !== null')
    return tab.run('copied')


def log_in(tab, token):
    tab.wait(has('.login input'))
    tab.run(f'{has(".login input")}.focus(), {has(".login input")}.select()')
    tab.type(token)
    tab.press('Enter')
    tab.wait(f'!{has(".login")} && {has("#me")}.textContent')


def log_out(tab):
    tab.wait(f'{has("#me")}.textContent')
    tab.run(f'{has("#me")}.click()')
    button(tab, 'Log out')


def replace_cookie(tab, token, then=''):
    """Logs in as another tab would, without the knowledge of this page. The statement `then` follows immediately."""
    login = json.dumps({'method': 'POST', 'headers': {'Authorization': f'Bearer {token}'}})
    tab.run(f'void fetch("../v1/login", {login}).then(() => {{ {then} }})')


def is_empty(*secrets):
    """An expression: the page has no screen, dialog or light, and none of these texts, not even in a hidden element."""
    absent = ''.join(f' && !(document.title + document.body.textContent).includes({json.dumps(secret)})' for secret in secrets)
    return f'!{has(".tree, aside, textarea, dialog, .found li, .well")}{absent}'


def only_form(*secrets):
    return f'{has(".login")} && !{has("nav")}.checkVisibility() && {is_empty(*secrets)}'


@contextlib.contextmanager
def opened_by(tab, expression):
    """Runs `expression` as a user gesture, and yields the tab that it opens."""
    browser = tab.browser
    known = {each['targetId'] for each in browser.call('Target.getTargets')['targetInfos']}
    tab.call('Runtime.evaluate', expression=expression, userGesture=True)
    # A new tab cannot be used until it has loaded its page.
    found = wait_until(lambda: [each for each in browser.call('Target.getTargets')['targetInfos']
                                if '/console/' in each['url'] and each['type'] == 'page' and each['targetId'] not in known], 10, 'a new tab')
    target = found[0]['targetId']
    session = browser.call('Target.attachToTarget', targetId=target, flatten=True)['sessionId']
    new = chromium.Tab(browser, target, session)
    try:
        yield new
    finally:
        new.close()
