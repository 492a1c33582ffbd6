# SPDX-License-Identifier: Apache-2.0
"""A headless Chromium for tests: started and ended, and driven by the DevTools protocol over two pipes."""
import base64
import contextlib
import fcntl
import json
import os
import pathlib
import select
import shutil
import signal
import subprocess
import time

import pytest

from pace import patience

PROGRAMS = ('chromium', 'chromium-browser', 'google-chrome')
OPTIONS = ('--headless=new', '--no-sandbox', '--disable-gpu', '--no-first-run', '--disable-dev-shm-usage',
           '--disable-background-networking', '--disable-extensions')
DEADLINE_S = 10
KEYS = {'Enter': (13, '\r'), 'Escape': (27, ''), 'ArrowDown': (40, ''), 'ArrowUp': (38, ''), 'Tab': (9, ''),
        'End': (35, ''), 'ArrowRight': (39, '')}


@contextlib.contextmanager
def process(profile, *arguments, **more):
    """Runs a browser without the daemon's variables, and ends it with all the processes that it has started."""
    program = next(filter(None, map(shutil.which, PROGRAMS)), None)
    if program is None:
        pytest.skip('CHROMIUM IS NOT INSTALLED: nothing was proven with a real browser (apt-get install chromium)')
    environ = {name: value for name, value in os.environ.items() if not name.startswith('CURLEW')}
    running = subprocess.Popen([program, *OPTIONS, f'--user-data-dir={profile}', *arguments], stdout=subprocess.DEVNULL,
                               stderr=subprocess.DEVNULL, env=environ, start_new_session=True, **more)
    try:
        yield running
    finally:
        os.killpg(running.pid, signal.SIGKILL)
        running.wait()


@contextlib.contextmanager
def driven(profile, *arguments):
    """A browser that does what it is told: see Browser."""
    theirs_in, ours_out = os.pipe()
    ours_in, theirs_out = os.pipe()
    theirs = [fcntl.fcntl(end, fcntl.F_DUPFD, 10) for end in (theirs_in, theirs_out)]

    def lay_pipes():  # where --remote-debugging-pipe looks for them
        os.dup2(theirs[0], 3)
        os.dup2(theirs[1], 4)

    with process(profile, *arguments, '--remote-debugging-pipe', 'about:blank', preexec_fn=lay_pipes, close_fds=False):
        for end in (theirs_in, theirs_out, *theirs):
            os.close(end)
        try:
            yield Browser(ours_in, ours_out)
        finally:
            os.close(ours_in)
            os.close(ours_out)


class Refused(AssertionError):
    """The browser did not do what it was asked for."""


class Browser:
    """Speaks JSON that ends with NUL. Not for several threads."""

    def __init__(self, reading, writing):
        self.reading, self.writing = reading, writing
        self.number, self.rest, self.tabs = 0, b'', {}

    def call(self, method, session=None, **parameters):
        self.number += 1
        number = self.number
        message = {'id': number, 'method': method, 'params': parameters, **({'sessionId': session} if session else {})}
        os.write(self.writing, json.dumps(message).encode() + b'\0')
        until = time.monotonic() + patience(DEADLINE_S)
        while True:
            reply = self._next(until - time.monotonic())
            if reply.get('id') == number:
                if 'error' in reply:
                    raise Refused(f'{method}: {reply["error"]}')
                return reply['result']
            if reply.get('sessionId') in self.tabs:
                self.tabs[reply['sessionId']].note(reply['method'], reply['params'])

    def _next(self, seconds):
        while b'\0' not in self.rest:
            ready, _, _ = select.select([self.reading], [], [], max(0, seconds))
            assert ready, 'the browser does not answer'
            piece = os.read(self.reading, 1 << 20)
            assert piece, 'the browser has ended'
            self.rest += piece
        message, _, self.rest = self.rest.partition(b'\0')
        return json.loads(message)

    def open(self, url, width=1440, height=900, window=False, context=None):
        """A tab, which hides those beside it, or a window of its own. A context has a cache and connections of its own."""
        where = {'browserContextId': context} if context else {}
        target = self.call('Target.createTarget', url='about:blank', newWindow=window, **where)['targetId']
        session = self.call('Target.attachToTarget', targetId=target, flatten=True)['sessionId']
        tab = self.tabs[session] = Tab(self, target, session)
        for domain in ('Runtime', 'Log', 'Page'):
            tab.call(f'{domain}.enable')
        tab.resize(width, height)
        tab.call('Page.navigate', url=url)
        return tab


class Tab:
    """A page. What it complains of, violations of its policy too, is kept in `complaints`."""

    def __init__(self, browser, target, session):
        self.browser, self.target, self.session = browser, target, session
        self.complaints = []

    def note(self, method, parameters):
        if method == 'Runtime.exceptionThrown':
            details = parameters['exceptionDetails']
            self.complaints.append(details.get('exception', {}).get('description') or details['text'])
        elif method == 'Log.entryAdded' and parameters['entry']['source'] != 'network':
            self.complaints.append(parameters['entry']['text'])

    def call(self, method, **parameters):
        return self.browser.call(method, self.session, **parameters)

    def run(self, expression):
        """The value of an expression, or of what its promise brings."""
        result = self.call('Runtime.evaluate', expression=expression, awaitPromise=True, returnByValue=True)
        assert 'exceptionDetails' not in result, result['exceptionDetails']
        return result['result'].get('value')

    def wait(self, expression, seconds=DEADLINE_S):
        """Waits until the expression is true; while a page loads it may fail."""
        until = time.monotonic() + patience(seconds)
        while not self._is_true(expression):
            assert time.monotonic() < until, f'not within {seconds} s: {expression}\n{self.text()}\n{self.complaints}'
            time.sleep(0.01)

    def wait_complaint(self, text):
        """Waits until the page has complained of this. The browser tells it when it likes."""
        until = time.monotonic() + patience(DEADLINE_S)
        while not any(text in complaint for complaint in self.complaints):
            assert time.monotonic() < until, f'no complaint of {text}: {self.complaints}'
            self.run('new Promise((done) => setTimeout(done, 10))')  # what came with the answer is noted

    def _is_true(self, expression):
        attempt = f'(() => {{ try {{ return Boolean({expression}) }} catch {{ return false }} }})()'
        try:
            return self.call('Runtime.evaluate', expression=attempt, returnByValue=True)['result']['value']
        except Refused as refused:
            if 'navigated' not in str(refused):
                raise
            return False  # the page that was asked has made room for the next one

    def text(self):
        return self.run('document.body.innerText')

    def press(self, key, *, control=False):
        code, text = KEYS[key] if key in KEYS else (ord(key.upper()), key)
        for kind in ('keyDown', 'keyUp'):
            self.call('Input.dispatchKeyEvent', type=kind, key=key, windowsVirtualKeyCode=code, modifiers=2 if control else 0,
                      **({'text': text} if text and kind == 'keyDown' and not control else {}))

    def type(self, text):
        self.call('Input.insertText', text=text)

    def show(self):
        self.call('Page.bringToFront')

    def resize(self, width, height):
        self.call('Emulation.setDeviceMetricsOverride', width=width, height=height, deviceScaleFactor=1, mobile=False)

    def colours(self, scheme):
        self.call('Emulation.setEmulatedMedia', features=[{'name': 'prefers-color-scheme', 'value': scheme}])

    def picture(self, file):
        pathlib.Path(file).write_bytes(base64.b64decode(self.call('Page.captureScreenshot')['data']))

    def close(self):
        self.browser.call('Target.closeTarget', targetId=self.target)
