# SPDX-License-Identifier: Apache-2.0
"""What a person does with a page: looks for something, clicks it, writes, goes from control to control."""
import json

CONTROLS = 200  # that a page has at most


def shows(text):
    return f'document.body.innerText.includes({json.dumps(text)})'


def has(selector):
    return f'document.querySelector({json.dumps(selector)})'


def labelled(text):
    return f'[...document.querySelectorAll("button, a")].find((each) => each.textContent.startsWith({json.dumps(text)}))'


def button(tab, text):
    """Clicks what has this text."""
    tab.wait(labelled(text))
    tab.run(f'{labelled(text)}.click()')


def write(tab, text):
    """Replaces what is in the text field."""
    tab.wait(has('textarea.field'))
    tab.run(f'(() => {{ const field = {has("textarea.field")}; field.focus(); field.select(); }})()')
    tab.type(text)


def fail_once(tab, part):
    """The page's next request to an address with this part gets no answer; `failed` is true then."""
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
    """The page's requests with this method to addresses with this part wait in `held` for release(). DevTools' Fetch.enable
    begins to hold them some time after it has answered."""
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


def reach(tab, text):
    """Goes to a control with the Tab key alone, and presses Enter."""
    tab.wait(labelled(text))
    for _ in range(CONTROLS):
        if tab.run(f'document.activeElement.textContent.startsWith({json.dumps(text)}) && document.activeElement.matches("a, button")'):
            tab.press('Enter')
            return
        tab.press('Tab')
    raise AssertionError(f'no way to {text!r} with the Tab key')


def strike(tab, text):
    """Types a text on the page, key by key. The page's timers wait meanwhile, as they do for a quick typist on an idle machine."""
    tab.run('self.timers = []; self.realTimeout = setTimeout; self.realClear = clearTimeout;'
            'self.setTimeout = (...what) => -self.timers.push(what); self.clearTimeout = (id) => id < 0 ? delete self.timers[-id - 1] : realClear(id); true')
    for key in text:
        tab.press(key)
    tab.run('self.setTimeout = realTimeout; self.clearTimeout = realClear; self.timers.forEach((what) => setTimeout(...what))')


def click(tab, element):
    """Moves the mouse to the middle of an element, and clicks there."""
    tab.wait(element)
    x, y = tab.run(f'(() => {{ const it = {element}; it.scrollIntoView({{block: "nearest"}}); const box = it.getBoundingClientRect(); '
                   'return [box.left + box.width / 2, box.top + box.height / 2]; })()')
    for kind in ('mousePressed', 'mouseReleased'):
        tab.call('Input.dispatchMouseEvent', type=kind, x=x, y=y, button='left', clickCount=1)


def copied(tab, act):
    """What the page puts on the clipboard when `act` is called."""
    tab.run('self.copied = null; addEventListener("copy", (event) => { self.copied = event.clipboardData.getData("text/plain"); }, {once: true})')
    act()
    tab.wait('copied !== null')
    return tab.run('copied')


def log_in(tab, token):
    tab.wait(has('.login input'))
    tab.run(f'{has(".login input")}.select()')
    tab.type(token)
    tab.press('Enter')
    tab.wait(f'!{has(".login")}')
