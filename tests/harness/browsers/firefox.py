# SPDX-License-Identifier: Apache-2.0
"""Starts and stops a headless Firefox for tests, and drives it with the Marionette protocol. Browser and Tab have the
basic methods of those in chromium.py."""
import contextlib
import json
import os
import signal
import socket
import subprocess

from harness.browsers.chromium import trust
from harness.needs import find, need
from harness.pace import patience
from harness.wait import wait_until

START_S = 60
DEADLINE_S = 20
PREFERENCES = {
    'marionette.port': 0,
    # Firefox resolves no names, and its own services are off. So it reaches only the addresses that a test gives it.
    'network.dns.disabled': True,
    'network.trr.mode': 5,
    'network.proxy.type': 0,
    'network.captive-portal-service.enabled': False,
    'network.connectivity-service.enabled': False,
    'services.settings.server': 'data:,#remote-settings-dummy/v1',
    'app.normandy.enabled': False,
    'app.update.disabledForTesting': True,
    'extensions.update.enabled': False,
    'extensions.systemAddon.update.enabled': False,
    'media.gmp-manager.updateEnabled': False,
    'datareporting.healthreport.uploadEnabled': False,
    'datareporting.policy.dataSubmissionEnabled': False,
    'datareporting.usage.uploadEnabled': False,
    'telemetry.fog.test.localhost_port': -1,
    'browser.region.network.url': '',
    'browser.safebrowsing.malware.enabled': False,
    'browser.safebrowsing.phishing.enabled': False,
    'dom.push.connection.enabled': False,
    # These start processes that no test needs.
    'browser.newtabpage.enabled': False,
    'browser.newtab.preload': False,
    'dom.ipc.processPrelaunch.enabled': False,
    'dom.ipc.processCount.webIsolated': 1,
}
# With this variable, Firefox accepts another server for remote settings, and aborts before any connection to the Internet.
VARIABLES = {'MOZ_DISABLE_NONLOCAL_CONNECTIONS': '1', 'MOZ_CRASHREPORTER_DISABLE': '1'}
EVALUATE = 'try { window.eval("") } catch { return eval(arguments[0]) } return window.eval(arguments[0])'
KEYS = {'Enter': '\ue007', 'Escape': '\ue00c', 'Tab': '\ue004'}


@contextlib.contextmanager
def driven(profile, authority=None, names=()):
    """Runs a browser that trusts the certificate in the file `authority`, and yields a Browser object that controls
    it. `names` lead to 127.0.0.1. On exit, kills it and all its child processes."""
    need('firefox')
    profile.mkdir()
    preferences = {**PREFERENCES, 'network.dns.localDomains': ','.join(names)}
    (profile / 'user.js').write_text(''.join(f'user_pref("{name}", {json.dumps(value)});\n' for name, value in preferences.items()))
    if authority:
        trust(profile, authority)
    with open(profile / 'log', 'wb') as log:
        running = subprocess.Popen([find('firefox'), '--headless', '--marionette', '--no-remote', '--profile', profile], stdout=log, stderr=log,
                                   env={'PATH': os.environ['PATH'], 'HOME': str(profile), **VARIABLES}, start_new_session=True)
    try:
        with socket.create_connection(('127.0.0.1', wait_port(running, profile))) as connection:
            yield Browser(connection)
    finally:
        with contextlib.suppress(ProcessLookupError):
            os.killpg(running.pid, signal.SIGKILL)
        running.wait()


def wait_port(running, profile):
    file, log = profile / 'MarionetteActivePort', (profile / 'log').read_text
    wait_until(lambda: running.poll() is not None or file.exists() and file.read_text(), START_S, 'the start of Firefox', log, 0.05)
    assert running.poll() is None, f'Firefox does not start:\n{log()}'
    return int(file.read_text())


class Browser:
    """A Marionette connection. A message is its length, a colon and JSON. Not thread-safe."""

    def __init__(self, connection):
        connection.settimeout(patience(START_S))
        self.connection, self.replies, self.number = connection, connection.makefile('rb'), 0
        self._next()  # the greeting
        self.call('WebDriver:NewSession', timeouts={'script': int(patience(DEADLINE_S) * 1000)})
        self.first = self.current = self.call('WebDriver:GetWindowHandle')['value']

    def call(self, command, **parameters):
        self.number += 1
        message = json.dumps([0, self.number, command, parameters]).encode()
        self.connection.sendall(b'%d:%s' % (len(message), message))
        _, number, error, result = self._next()
        assert number == self.number and error is None, f'{command}: {error}'
        return result

    def _next(self):
        length = b''
        while (digit := self.replies.read(1)) != b':':
            assert digit, 'the browser has ended'
            length += digit
        return json.loads(self.replies.read(int(length)))

    def select(self, handle, show=False):
        """Directs the next calls to a tab."""
        if show or handle != self.current:
            self.call('WebDriver:SwitchToWindow', handle=handle, focus=show)
        self.current = handle

    def open(self, url):
        """Opens a tab, which hides the other tabs."""
        self.select(self.first)
        tab = Tab(self, self.call('WebDriver:NewWindow', type='tab')['handle'])
        tab.show()
        tab.call('WebDriver:Navigate', url=url)
        return tab

    def certificate_problem(self, url):
        """Returns why the browser refuses the certificate of a page, or None if it shows the page."""
        tab = self.open('about:blank')
        try:
            tab.call('WebDriver:Navigate', url=url)
        except AssertionError as error:
            if 'insecure certificate' not in str(error) and 'nssFailure' not in str(error):
                raise
            return str(error)
        finally:
            tab.close()
        return None


class Tab:
    def __init__(self, browser, handle):
        self.browser, self.handle = browser, handle

    def call(self, command, **parameters):
        self.browser.select(self.handle)
        return self.browser.call(command, **parameters)

    def run(self, expression):
        """Evaluates an expression and returns its value, awaiting it if it is a promise. It runs as a script of the
        page. If the page's content policy forbids eval(), it runs in Marionette's sandbox, which sees the same window."""
        return self.call('WebDriver:ExecuteScript', script=EVALUATE, args=[expression])['value']

    def wait(self, expression, seconds=DEADLINE_S):
        """Waits until the expression is true. An exception counts as false, because the page may still be loading."""
        wait_until(lambda: self._is_true(expression), seconds, expression, self.text, 0.05)

    def _is_true(self, expression):
        try:
            return self.run(f'(() => {{ try {{ return Boolean({expression}) }} catch {{ return false }} }})()')
        except AssertionError as error:
            if 'Document was unloaded' not in str(error):
                raise
            return False

    def press(self, key):
        strokes = [{'type': kind, 'value': KEYS.get(key, key)} for kind in ('keyDown', 'keyUp')]
        self.call('WebDriver:PerformActions', actions=[{'type': 'key', 'id': 'keyboard', 'actions': strokes}])

    def type(self, text):
        assert self.run(f'document.execCommand("insertText", false, {json.dumps(text)})')

    def text(self):
        return self.run('document.body.innerText')

    def show(self):
        self.browser.select(self.handle, show=True)

    def close(self):
        self.call('WebDriver:CloseWindow')
