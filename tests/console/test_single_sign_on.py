# SPDX-License-Identifier: Apache-2.0
"""The console behind oauth2-proxy, with the file and options of docs/jwt.md. The issuer is mock_issuer.go."""
import contextlib
import functools
import http.server
import json
import math
import pathlib
import re
import shlex
import shutil
import socket
import subprocess
import threading
import time

import pytest

from harness.client import Client, expect
from harness.closed import root_token
from harness.examples import Shell, execute
from harness.jwt_guide import KEYCLOAK, block, create_users, entry
from harness.loopback import loopback_address
from harness.needs import PATH, needs
from harness.node import Daemon, environment
from harness.pace import leisure, patience
from harness.wait import wait_until
from .hands import button, has, is_empty, shows, write

pytestmark = [pytest.mark.long, needs('go', 'chromium')]
PROXY, VERSION, GO = 'github.com/oauth2-proxy/oauth2-proxy/v7', 'v7.15.6', 26
LIFE_S = math.ceil(leisure(6))


@pytest.fixture(scope='module')
def programs(module_path):
    """A directory with both programs. Go gets its modules as the environment says, also through a proxy."""
    with contextlib.closing(Shell(module_path, environment(PATH=PATH), deadline_s=patience(900))) as shell:
        have = int(re.search(r'go1\.(\d+)', shell.run('go version'))[1])
        if have < GO:
            pytest.skip(f'NEEDS Go 1.{GO} for oauth2-proxy, but this is 1.{have}')
        shell.run(f'go mod init issuer && go get {PROXY}@{VERSION} && go mod download github.com/oauth2-proxy/mockoidc')
        if shell.status != 0:
            pytest.skip(f'NEEDS the Go modules of oauth2-proxy, which cannot be downloaded: {shell.stderr()[-500:]}')
        shutil.copy(pathlib.Path(__file__).with_name('mock_issuer.go'), module_path)
        execute(shell, [(f'go build -mod=mod -o issuer . && go vet . && go build -mod=mod -o oauth2-proxy {PROXY}', None)])
    return module_path


@contextlib.contextmanager
def running(*command, **more):
    with subprocess.Popen(command, stdin=subprocess.PIPE, text=True, env={}, **more) as process:
        try:
            yield process
        finally:
            process.kill()


def listens(host, port):
    with socket.socket() as probe:
        return probe.connect_ex((host, port)) == 0


@pytest.fixture
def site(programs, tmp_path):
    """A node whose `proxy` is the URL of oauth2-proxy."""
    with contextlib.ExitStack() as stack:
        issuer = stack.enter_context(running(programs / 'issuer', f'{LIFE_S}s', stdout=subprocess.PIPE)).stdout.readline().strip()
        (tmp_path / 'issuers.json').write_text(json.dumps([{**entry(KEYCLOAK), 'issuer': issuer}]))
        node = Daemon(tmp_path / 'data', '--access', 'closed', '--jwt-issuers', tmp_path / 'issuers.json').start()
        stack.callback(node.stop)
        node.root, host = Client(node.port, token=root_token(node)), loopback_address()
        create_users(node.root)
        options = block(KEYCLOAK, 'text').replace(entry(KEYCLOAK)['issuer'], issuer).replace('refresh 1m', f'refresh {LIFE_S // 3}s')
        stack.enter_context(running(
            programs / 'oauth2-proxy', *shlex.split(options), '--client-id', 'curlew', '--client-secret', 'secret', '--cookie-secret', 'x' * 32,
            '--upstream', f'http://127.0.0.1:{node.port}', '--http-address', f'{host}:4180', '--cookie-secure=false'))
        wait_until(lambda: listens(host, 4180), what='the start of oauth2-proxy')
        node.proxy_host, node.proxy = host, f'http://{host}:4180'
        yield node


@pytest.fixture
def tab(site, browser):
    """The console, after the login at the proxy."""
    expect(site.root.put('/app/colour', 'blue'), 201)
    opened = browser.open(f'{site.proxy}/console/#/app/colour')
    opened.show()
    opened.wait(shows('Sign in') + ' && document.readyState === "complete"')  # the page's last script keeps the URL's fragment
    button(opened, 'Sign in')
    opened.wait(shows('blue') + f' && {has("#me")}.textContent === "ops"')
    yield opened
    opened.close()


def test_the_console_works_across_several_jwts_without_a_login_form(site, tab):
    tab.run('self.same = true')
    end, version = time.monotonic() + 3 * LIFE_S, 0
    while time.monotonic() < end:
        version += 1
        expect(site.root.put('/app/colour', f'shade {version}.'), 200)
        tab.wait(shows(f'shade {version}.'))
        time.sleep(0.5)
    button(tab, 'Edit')
    write(tab, 'green')
    button(tab, 'Save')
    tab.wait(shows(f'Version {version + 1}'))
    assert site.root.data('/app/colour') == b'green'
    button(tab, 'ops')
    tab.wait(shows('Logged in with the JWT of ann.'))
    assert tab.run('self.same')  # the end of a login would have reloaded the page

    tab.run('fetch("/oauth2/sign_out", {redirect: "manual"}).then(() => true)')
    tab.wait(shows('Sign in') + ' && ' + is_empty('green'))


def test_a_write_from_another_origin_is_refused(site, tab, browser, tmp_path):
    """The page is on another port of the proxy's host, so its request has the cookie, and reaches the node with a JWT."""
    post = f'fetch("{site.proxy}/v1/znodes/app/new", {{method: "POST", mode: "no-cors", credentials: "include", body: "x"}}).then(() => true)'
    (tmp_path / 'index.html').write_text('<title>page</title>')
    handler = functools.partial(http.server.SimpleHTTPRequestHandler, directory=tmp_path)
    with http.server.ThreadingHTTPServer((site.proxy_host, 0), handler) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        origin = f'http://{site.proxy_host}:{server.server_port}'
        page = browser.open(origin)
        page.wait('document.title === "page"')
        page.run(post)
        page.close()
        server.shutdown()
    wait_until(lambda: origin in site.log(), what='the node logs the origin', details=site.log)
    assert site.root.children('/app') == ['colour']
    tab.run(post)
    assert site.root.children('/app') == ['colour', 'new']
