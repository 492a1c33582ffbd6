# SPDX-License-Identifier: Apache-2.0
"""Starts and stops a headless Chromium for tests, and drives it with the DevTools protocol over two pipes."""
import base64
import contextlib
import fcntl
import json
import os
import pathlib
import select
import signal
import subprocess
import time

from harness.needs import find, need
from harness.pace import patience
from harness.wait import wait_until

OPTIONS = ('--headless=new', '--no-sandbox', '--disable-gpu', '--no-first-run', '--disable-dev-shm-usage',
           '--disable-background-networking', '--disable-extensions',
           # These start processes for the browser's own pages, which no test shows.
           '--disable-features=WebUIOmniboxPopup,WebUIOmniboxAimPopup,WebUIOmniboxFullPopup,InitialWebUI,WebUIReloadButton,'
           'PreloadTopChromeWebUI,SpareRendererForSitePerProcess')
ONLY_LOOPBACK = '--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.*'
DEADLINE_S = 10
KEYS = {'Enter': (13, '\r'), 'Escape': (27, ''), 'ArrowDown': (40, ''), 'ArrowUp': (38, ''), 'Tab': (9, ''),
        'End': (35, ''), 'ArrowRight': (39, '')}
# When an address of the machine changes, as in the tests with Docker, Chromium fails all its requests with
# ERR_NETWORK_CHANGED, even those to loopback. It learns of the change from a netlink socket, which this library refuses.
NO_NETLINK = """
#include <errno.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>
int socket(int domain, int type, int protocol)
{
    return domain == AF_NETLINK ? (errno = EAFNOSUPPORT, -1) : syscall(SYS_socket, domain, type, protocol);
}
"""


def only_loopback(names):
    """Returns ONLY_LOOPBACK, but with names that lead to 127.0.0.1."""
    return ONLY_LOOPBACK.replace('=', '=' + ''.join(f'MAP {name} 127.0.0.1, ' for name in names))


def trust(directory, authority):
    """Creates a browser's database of certificates, with the authority in this file."""
    need('certutil')
    directory.mkdir(parents=True, exist_ok=True)
    for arguments in (['-N', '--empty-password'], ['-A', '-n', 'tests', '-t', 'C,,', '-i', authority]):
        subprocess.run(['certutil', '-d', f'sql:{directory}', *arguments], check=True)


@contextlib.contextmanager
def process(profile, *arguments, authority=None, **more):
    """Runs a browser without the CURLEW environment variables. It trusts the certificate in the file `authority`. On
    exit, kills it and all its child processes."""
    need('chromium', 'cc')
    environ = {name: value for name, value in os.environ.items() if not name.startswith('CURLEW')}
    os.makedirs(profile, exist_ok=True)
    environ['LD_PRELOAD'] = library = f'{profile}/no_netlink.so'
    subprocess.run([find('cc'), '-x', 'c', '-shared', '-fPIC', '-o', library, '-'], input=NO_NETLINK.encode(), check=True)
    if authority:
        trust(profile / '.pki' / 'nssdb', authority)
        environ['HOME'] = str(profile)
    running = subprocess.Popen([find('chromium'), *OPTIONS, f'--user-data-dir={profile}', *arguments], stdout=subprocess.DEVNULL,
                               stderr=subprocess.DEVNULL, env=environ, start_new_session=True, **more)
    try:
        yield running
    finally:
        os.killpg(running.pid, signal.SIGKILL)
        running.wait()


@contextlib.contextmanager
def driven(profile, *arguments, authority=None):
    """Runs a browser and yields a Browser object that controls it."""
    theirs_in, ours_out = os.pipe()
    ours_in, theirs_out = os.pipe()
    theirs = [fcntl.fcntl(end, fcntl.F_DUPFD, 10) for end in (theirs_in, theirs_out)]

    def lay_pipes():  # --remote-debugging-pipe uses descriptors 3 and 4
        os.dup2(theirs[0], 3)
        os.dup2(theirs[1], 4)

    with process(profile, *arguments, '--remote-debugging-pipe', 'about:blank', authority=authority, preexec_fn=lay_pipes, close_fds=False):
        for end in (theirs_in, theirs_out, *theirs):
            os.close(end)
        try:
            yield Browser(ours_in, ours_out)
        finally:
            os.close(ours_in)
            os.close(ours_out)


class Refused(AssertionError):
    """The browser returned an error for a DevTools call."""


class Browser:
    """A DevTools connection. Its messages are NUL-terminated JSON. Not thread-safe."""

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

    def open(self, url, width=1440, height=900, window=False, context=None, blocked=()):
        """Opens a tab, which hides the other tabs of its window, or a new window. Each browser context has its own
        cache and connections. Requests for the URL patterns in `blocked` fail."""
        where = {'browserContextId': context} if context else {}
        target = self.call('Target.createTarget', url='about:blank', newWindow=window, **where)['targetId']
        session = self.call('Target.attachToTarget', targetId=target, flatten=True)['sessionId']
        tab = self.tabs[session] = Tab(self, target, session)
        for domain in ('Runtime', 'Log', 'Page'):
            tab.call(f'{domain}.enable')
        if blocked:
            tab.call('Network.enable')
            tab.call('Network.setBlockedURLs', urls=blocked)
        tab.resize(width, height)
        tab.call('Page.navigate', url=url)
        return tab

    def certificate_problem(self, url):
        """Returns why the browser refuses the certificate of a page, or None if it shows the page."""
        tab = self.open('about:blank')
        problem = tab.call('Page.navigate', url=url).get('errorText')
        tab.close()
        assert problem is None or problem.startswith('net::ERR_CERT_'), problem
        return problem


class Tab:
    """A page. `complaints` collects its exceptions and log entries, including content policy violations."""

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
        """Evaluates an expression and returns its value, awaiting it if it is a promise."""
        result = self.call('Runtime.evaluate', expression=expression, awaitPromise=True, returnByValue=True)
        assert 'exceptionDetails' not in result, result['exceptionDetails']
        return result['result'].get('value')

    def wait(self, expression, seconds=DEADLINE_S):
        """Waits until the expression is true. An exception counts as false, because the page may still be loading."""
        wait_until(lambda: self._is_true(expression), seconds, expression, lambda: f'{self.text()}\n{self.complaints}')

    def wait_complaint(self, text):
        """Waits until a complaint contains `text`. The browser reports complaints asynchronously."""
        def has_complained():
            if any(text in complaint for complaint in self.complaints):
                return True
            self.run('new Promise((done) => setTimeout(done, 10))')  # each call collects pending events
            return False
        wait_until(has_complained, DEADLINE_S, f'a complaint of {text}', lambda: self.complaints, every_s=0)

    def _is_true(self, expression):
        attempt = f'(() => {{ try {{ return Boolean({expression}) }} catch {{ return false }} }})()'
        try:
            return self.call('Runtime.evaluate', expression=attempt, returnByValue=True)['result']['value']
        except Refused as refused:
            if 'navigated' not in str(refused) and 'default execution context' not in str(refused):
                raise
            return False  # the page navigated away during the call, or a new window has no document yet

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
