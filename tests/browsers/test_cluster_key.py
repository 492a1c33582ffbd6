# SPDX-License-Identifier: Apache-2.0
"""A browser that has imported the file of `curlew new-cluster` or `curlew browser-pem` trusts the nodes, and no other
site that has a certificate from their key."""
import contextlib
import json

import pytest

from harness.browsers import chromium, firefox
from harness.client import Client
from harness.cluster_keys import Clock, Key, company_key, shown
from harness.loopback import loopback_address
from harness.needs import needs
from harness.wait import wait_until

NAMES = ['a.example', 'b.example', 'd.example', 'n1', 'bank.example', 'www.a.example', 'bank.n1']  # all lead to 127.0.0.1
TOKEN_FIELD = 'document.querySelector("form.login input")'
pytestmark = pytest.mark.parametrize('kind', ['chromium', 'firefox'])


def trusting(kind, directory, authority):
    if kind == 'firefox':
        return firefox.driven(directory / 'profile', authority, NAMES)
    return chromium.driven(directory / 'profile', chromium.only_loopback(NAMES), authority=authority)


def run(tab, expression):
    """Unlike Tab.run, it works in Firefox under the console's content policy."""
    if isinstance(tab, firefox.Tab):
        return tab.call('WebDriver:ExecuteScript', script=f'return {expression}', args=[])['value']
    return tab.run(expression)


@needs('cc')
def test_the_console_follows_a_value_through_a_restart_and_a_renewal(kind, tmp_path, start):
    key, clock = Key(tmp_path, 'prod', 'a.example', 'b.example', 'c.example'), Clock(tmp_path)
    clock.set(-31)  # so that the browser's clock agrees with the certificates before and after the renewal
    node = start('--cluster-key', key.file, '--root-token-file', key.file, '--access', 'closed', '--http2', 'prefer',
                 '--client-url', 'https://a.example', '--allowed-host', 'b.example', environ=clock.environ)

    def follow(tab, colour):
        with contextlib.closing(Client(node.port, token=key.token)) as client:
            assert client.request('PUT', '/v1/znodes/colour', colour.encode()).status in (200, 201)
        wait_until(lambda: colour in run(tab, 'document.body.innerText'), 60, colour, every_s=0.05)

    def log_in(host):
        tab = browser.open(f'https://{host}:{node.port}/console/#/colour')
        wait_until(lambda: run(tab, f'{TOKEN_FIELD} !== null'), 30, 'the form for the token', every_s=0.05)
        run(tab, f'({TOKEN_FIELD}.value = {json.dumps(key.token)}, {TOKEN_FIELD}.form.requestSubmit())')
        return tab

    with trusting(kind, tmp_path, key.for_browsers) as browser:
        tab = log_in('a.example')
        follow(tab, 'maroon')
        node.stop()
        node.listen = f'127.0.0.1:{node.port}'
        node.start()
        follow(tab, 'indigo')

        before = shown('127.0.0.1', node.port)
        clock.set(0)
        wait_until(lambda: shown('127.0.0.1', node.port) != before, what='a new certificate')
        follow(tab, 'violet')
        follow(log_in('b.example'), 'orange')  # a new connection, which gets the new certificate


@pytest.mark.parametrize('origin', ['new-cluster', pytest.param('company', marks=[needs('certtool'), pytest.mark.long])])
def test_only_the_given_names_are_accepted(kind, origin, tmp_path, start):
    key = Key(tmp_path, 'prod')
    file = key.file if origin == 'new-cluster' else company_key(tmp_path, 'a.example')
    added, foreign = loopback_address(), loopback_address()
    key.for_browsers.write_text(key.curlew('browser-pem', file, 'd.example', 'n1', 'a_b', '10.0.0', added))

    def accepts(host):
        where = {'listen': f'{host}:0', 'host': host} if host not in NAMES else {}
        node = start('--cluster-key', file, '--allowed-host', host, **where)
        problem = browser.certificate_problem(f'https://{host}:{node.port}/metrics')
        node.stop()
        return problem is None

    with trusting(kind, tmp_path, key.for_browsers) as browser:
        hosts = ['a.example', 'd.example', 'n1', added, 'bank.example', 'www.a.example', 'bank.n1', foreign]
        assert list(filter(accepts, hosts)) == hosts[:4]
