# SPDX-License-Identifier: Apache-2.0
"""The programs that users have, behind one interface: `put`, `get` and `lock`. Each raises Failed if it reports a
failure, and AssertionError for a result that its manual does not allow.

A lease has `fence`, `put`, `release` and `holds`. That returns whether the holder believes in its lock, or None while it
is in doubt. `excuses` has the harms during which a tool's requests may fail, and `loses` those that may cost it a lock."""
import contextlib
import json
import subprocess
import threading
import time
import uuid

from clients import driver
from harness.checkers.history import NOT_APPLIED, UNKNOWN
from harness.command import command
from harness.node import environment
from harness.pace import patience

from .diary import DOWN, FULL, HANG, KILL, OUTAGE, STALL, TIMEOUT_S, TOKEN

WAIT_S = 5 * TIMEOUT_S  # for a lock
END_S = patience(120)  # a program that runs for longer hangs


class Failed(Exception):
    def __init__(self, outcome, text, late_s=0):
        """Its cause may have ended `late_s` before the request began."""
        super().__init__(f'{outcome}: {str(text).strip()[:400]}')
        self.outcome, self.text, self.late_s = outcome, str(text), late_s


class Tool:
    """It knows all nodes, or the proxy, or only one `node`. The manual promises it nothing while that node fails. The
    proxy has no health checks, so it can choose a silent node for all attempts of a request."""

    def __init__(self, name, plant, proxied, user='app', node=None):
        self.name = f'{name} at {node}' if node else f'{name} behind the proxy' if proxied else name
        self.slug, self.plant, self.node = self.name.replace(' ', '-'), plant, node
        self.nodes = [node] if node else list(plant)
        self.urls = [plant.proxy_url] if proxied else [each.url for each in self.nodes]
        self.token_file = plant.token_file(user)
        self.loses = {OUTAGE, *(DOWN if node else [HANG] if proxied else [])}
        self.excuses = self.loses | {STALL, FULL, TOKEN}

    def nodes_during(self, since, until):
        """Returns the numbers of the nodes that it may have used."""
        return {node.number for node in self.nodes}

    def close(self):
        pass


# ---- curl ----

class Curl(Tool):
    """Makes one attempt, and believes the `outcome` of the reply."""

    def __init__(self, plant, node=None):
        """A revoked token would end the stream by which it holds a lock at one node."""
        super().__init__('curl', plant, not node, 'steady' if node else 'app', node)
        self.excuses |= {KILL}

    def words(self, method, target, *headers):
        headers = [f'Authorization: Bearer {self.token_file.read_text()}', *headers]
        return ['curl', '-sSN', '--cacert', self.plant.authority, '-X', method, *(f'-H{each}' for each in headers), self.urls[0] + target]

    def broken_stream(self, process, errors):
        """A node ends a stream when its token is revoked, and `curl` cannot name that cause."""
        is_outdated = f'-HAuthorization: Bearer {self.token_file.read_text()}' not in process.args
        return Failed(UNKNOWN, errors + ' (the file has a new token)' * is_outdated)

    def request(self, method, target, body=None, *headers, limit_s=TIMEOUT_S, also=()):
        """Returns the status and the body."""
        done = subprocess.run([*self.words(method, target, *headers), '-m', str(limit_s), '-w', '\n%{http_code} %header{x-zxid}',
                               *([] if body is None else ['--data-binary', '@-'])], input=body, capture_output=True, text=True, check=False)
        body, _, last = done.stdout.rpartition('\n')
        status, zxid = last.split(' ')
        if done.returncode != 0 or not zxid:
            raise Failed(UNKNOWN, f'{status} {done.stderr}')
        if int(status) < 300 or int(status) in also:
            return int(status), body
        assert int(status) in (401, 412, 503, 504, 507), f'{method} {target}: {body}'
        raise Failed(json.loads(body).get('outcome', NOT_APPLIED), body)

    def put(self, path, value, fence=None):
        self.request('PUT', f'/v1/znodes{path}?parents', value, key(), *([f'Curlew-Lock: {fence}'] if fence else []))

    def get(self, path):
        status, body = self.request('GET', f'/v1/znodes{path}?raw', also=[404])
        return body if status == 200 else None

    def lock(self, path, alone=False):
        """Behind the proxy, a lock that should be free has a `ttl`. Otherwise the request waits."""
        if alone and not self.node:
            status, body = self.request('POST', f'/v1/locks{path}?ttl={TIMEOUT_S}s', 'curl', key(), 'Accept: text/plain', also=[409])
            return CurlLease(self, path, int(body), None) if status < 300 else None
        target = f'/v1/locks{path}?timeout={TIMEOUT_S}s&wait={WAIT_S}s'
        limit = ['--keepalive-time', '2'] if self.node else ['-m', str(2 * WAIT_S)]
        stream = subprocess.Popen([*self.words('POST', target, key(), 'Accept: text/plain'), '-fd', 'curl', *limit],
                                  stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True)
        line = stream.stdout.readline()
        if line.endswith('\n') and line.strip():
            return (StreamLease if self.node else CurlLease)(self, path, int(line), stream)
        errors = stream.communicate()[1]
        if stream.returncode != 0:
            raise self.broken_stream(stream, errors)
        return None


def key():
    return f'Idempotency-Key: {uuid.uuid4()}'


class CurlLease:
    """Keeps its own deadline, as the manual asks."""

    def __init__(self, curl, path, fence, stream):
        self.curl, self.fence, self.stream = curl, fence, stream
        self.target, self.made, self.renewed = f'/v1/locks{path}?token={fence}', time.monotonic(), None

    def holds(self):
        if self.renewed is None or time.monotonic() > self.renewed + TIMEOUT_S / 6:
            sent = time.monotonic()
            try:
                if self.curl.request('PUT', self.target, '', limit_s=TIMEOUT_S / 4, also=[412])[0] == 412:
                    return False
                self.renewed = sent
            except Failed:
                pass
        return time.monotonic() < (self.renewed or self.made) + 0.9 * TIMEOUT_S and (True if self.renewed else None)

    def put(self, path, value):
        self.curl.put(path, value, self.fence)

    def release(self):
        try:
            self.curl.request('DELETE', self.target)
        except Failed:
            pass  # the timeout frees it
        if self.stream:
            self.stream.kill()
            self.stream.communicate()


class StreamLease(CurlLease):
    """Never renews. It believes in its lock while the node sends heartbeats."""

    def __init__(self, *arguments):
        super().__init__(*arguments)
        self.heard, self.reader = self.made, threading.Thread(target=self.read, daemon=True)
        self.reader.start()

    def read(self):
        with contextlib.suppress(ValueError):  # release() has closed the pipe
            for _ in self.stream.stdout:
                self.heard = time.monotonic()

    def holds(self):
        silence_s = time.monotonic() - self.heard
        return self.reader.is_alive() and silence_s < TIMEOUT_S and (silence_s < TIMEOUT_S / 8 or None)


# ---- curlew ----

class Command(Tool):
    def __init__(self, plant, proxied, user='app', node=None):
        super().__init__('curlew', plant, proxied, user, node)
        self.environ = environment(CURLEW_URL=','.join(self.urls), CURLEW_AUTHORITY=str(plant.authority), HOME=str(plant.directory),
                                   CURLEW_TOKEN_FILE=str(self.token_file), XDG_CONFIG_HOME='', XDG_STATE_HOME='')

    def start(self, *words, **more):
        return subprocess.Popen([command(), *map(str, words)], env=self.environ, text=True, **{'stdin': subprocess.DEVNULL, **more})

    def run(self, *words, also=(), **variables):
        """Returns the process if its status is 0 or in `also`."""
        done = subprocess.run([command(), *map(str, words)], env={**self.environ, **variables}, stdin=subprocess.DEVNULL,
                              capture_output=True, text=True, timeout=END_S, check=False)
        if done.returncode == 0 or done.returncode in also:
            return done
        assert done.returncode in (69, 75), f'curlew {" ".join(map(str, words))}: status {done.returncode}: {done.stderr}'
        raise Failed(NOT_APPLIED if done.returncode == 69 else UNKNOWN, f'{words[0]}: {done.stderr}')

    def put(self, path, value, fence=None):
        done = self.run('put', path, value, **({'also': [2], 'CURLEW_FENCE': str(fence)} if fence else {}))
        if done.returncode != 0:
            raise Failed(NOT_APPLIED, done.stderr)

    def get(self, path):
        done = self.run('get', path, also=[1])
        return done.stdout if done.returncode == 0 else None

    def lock(self, path, alone=False):
        process = self.start('lock', '-t', f'{TIMEOUT_S}s', '-w', f'{WAIT_S}s', path, '--', 'sh', '-c', 'echo $CURLEW_FENCE; exec cat',
                             stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.PIPE, bufsize=1)
        if line := process.stdout.readline():
            return CommandLease(self, process, int(line))
        errors = process.communicate()[1]
        assert process.returncode in (1, 123, 125), f'lock: status {process.returncode}: {errors}'
        if process.returncode != 1:
            raise Failed(UNKNOWN, errors)
        return None


class CommandLease:
    """The holder is `cat`, which believes in its lock for as long as it answers."""

    def __init__(self, tool, process, fence):
        self.tool, self.process, self.fence, self.lost = tool, process, fence, False

    def holds(self):
        try:
            self.process.stdin.buffer.raw.write(b'\n')
            self.lost = not self.process.stdout.readline()
        except BrokenPipeError:
            self.lost = True
        return not self.lost

    def put(self, path, value):
        self.tool.put(path, value, self.fence)

    def release(self):
        errors = self.process.communicate(timeout=END_S)[1]
        assert self.process.returncode in ((123,) if self.lost else (0, 123)), f'lock: status {self.process.returncode}: {errors}'
        return errors


# ---- The Python and JavaScript clients ----

class SharedDriver(driver.Driver):
    """Several threads can call it."""
    sending = threading.Lock()

    def send(self, *arguments):
        with self.sending:
            return super().send(*arguments)


class Library(Tool):
    def __init__(self, language, plant, proxied, node=None, beside=None):
        """It runs in the process of the library `beside`, if that is given."""
        super().__init__(language, plant, proxied, node=node)
        self.language, self.beside = language, beside
        self.driver = beside.driver if beside else SharedDriver(language, plant.directory / self.slug, plant.authority)
        self.client = self.driver.client(self.urls, token=self.token_file, timeout=TIMEOUT_S)

    def call(self, remote, name, *args, **options):
        return self.result(remote.start(name, *args, **options))

    def result(self, call):
        self.driver.wait(call.done, f'the reply to {call.name}', END_S)
        try:
            return call.result()
        except driver.Failure as failure:
            assert failure.type in ('unavailable', 'disk-full', 'unauthenticated', 'lock-lost', 'lock-held'), failure
            raise Failed(failure.outcome, failure) from None
        finally:
            del self.driver.replies[call.number]

    def put(self, path, value):
        self.call(self.client, 'put', path, value)

    def get(self, path):
        return (self.call(self.client, 'get', path) or {}).get('text')

    def lock(self, path, alone=False):
        try:
            return LibraryLease(self, self.call(self.client, 'lock', path, wait=WAIT_S))
        except Failed as failure:
            if 'lock-held' in str(failure):
                return None
            raise

    def close(self):
        self.call(self.client, 'close')
        status = 0 if self.beside else self.driver.finish()
        assert status == 0, f'{self.name} ended with {status}: {self.driver.errors.read_text()}'


class LibraryLease:
    def __init__(self, tool, remote):
        self.tool, self.remote, self.fence = tool, remote, int(tool.call(remote, 'fence'))

    def holds(self):
        return self.tool.call(self.remote, 'held')

    def put(self, path, value):
        self.tool.call(self.remote, 'put', path, value)

    def release(self):
        self.tool.call(self.remote, 'close')
        return ' '.join(str(event['lost']) for event in self.remote.events)
