# SPDX-License-Identifier: Apache-2.0
"""How the contract as JSON and its reference page are served. tests/console/test_reference_page.py uses the page."""
import base64
import gzip
import hashlib
import re

import pytest
import yaml

from harness.client import Client, expect
from harness.node import Daemon


@pytest.fixture(scope='module')
def stranger(module_path):
    """A client without a token, of a closed node without the console."""
    server = Daemon(module_path / 'closed', '--access', 'closed', '--console', 'off').start()
    yield Client(server.port)
    server.stop()


def test_the_json_equals_the_yaml(stranger):
    text = expect(stranger.request('GET', '/openapi.yaml'), 200).body
    assert expect(stranger.request('GET', '/openapi.json'), 200).json == yaml.load(text, Loader=yaml.CSafeLoader)


def test_the_policy_of_the_page_allows_only_its_own_script_and_style(stranger):
    reply = expect(stranger.request('GET', '/reference'), 200)
    script, style = (base64.b64encode(hashlib.sha256(re.search(b'<%s[^>]*>(.*?)</%s>' % (tag, tag), reply.body, re.S)[1]).digest()).decode()
                     for tag in (b'script', b'style'))
    assert reply.headers['Content-Security-Policy'] == (
        f"default-src 'none'; script-src 'sha256-{script}'; style-src 'sha256-{style}'; img-src data:; connect-src 'self'; "
        "base-uri 'none'; form-action 'none'; frame-ancestors 'none'; require-trusted-types-for 'script'; trusted-types 'none'")


@pytest.mark.parametrize('url', ['/openapi.json', '/reference'])
def test_a_browser_gets_it_compressed_and_revalidates_it(stranger, url):
    plain = stranger.request('GET', url)
    packed = stranger.request('GET', url, headers={'Accept-Encoding': 'gzip'}, check=False)
    assert gzip.decompress(packed.body) == plain.body and packed.etag != plain.etag
    expect(stranger.request('GET', url, headers={'Accept-Encoding': 'gzip', 'If-None-Match': packed.etag}), 304)
