# SPDX-License-Identifier: Apache-2.0
"""The API, the daemon and the command read durations by the same rules."""
import re
from urllib.parse import quote

import pytest

from harness.client import expect
from harness.command import Curlew
from harness.node import SOURCE
from .helpers import run


@pytest.fixture
def curlew(daemon, tmp_path):
    return Curlew(f'http://127.0.0.1:{daemon.port}', home=tmp_path)


@pytest.mark.parametrize('text, ms', [('90.5s', 90500), ('1h0m0s', 3600000), ('1h 30min', 5400000), ('7d', 604800000)])
def test_a_duration_means_the_same_everywhere(api, curlew, text, ms):
    taken = api.request('POST', f'/v1/locks/l{ms}?ttl={quote(text)}', b'', {'Accept': 'application/json'})
    assert expect(taken, 200).json['ttl_ms'] == ms
    assert run('--way-back', text, '--version').returncode == 0
    assert f'ttl={ms}ms' in curlew.run('lock', '--keep', text, '--curl', f'/k{ms}', '--', 'true').stderr


@pytest.mark.parametrize('text, wanted', [('0.5ms', 'whole number of milliseconds'), ('1h30', 'with its unit'), ('1.5', 'with its unit')])
def test_a_wrong_duration_gets_the_same_reason_everywhere(api, curlew, text, wanted):
    assert wanted in expect(api.request('POST', f'/v1/znodes/t?ttl={text}', b''), 400).json['detail']
    for ended in run('--way-back', text), curlew.run('get', '/', '--wait', text):
        assert ended.returncode == 64 and wanted in ended.stderr


@pytest.mark.parametrize('text, sent', [('90', 'since=90000ms'), ('1m0.5s', 'since=60500ms'), ('12d0.5s', 'since=1036801s')])
def test_the_command_sends_a_duration_as_one_number(curlew, text, sent):
    assert sent in curlew.run('log', '/', '--since', text, '--curl').stderr


def test_the_patterns_of_the_contract_allow_each_form():
    patterns = re.findall(r"pattern: '(.*)'", (SOURCE / 'openapi/openapi.yaml').read_text(encoding='utf-8'))
    durations = [pattern for pattern in patterns if re.search(pattern, '500ms') and not re.search(pattern, 'soon')]
    assert durations
    assert [(pattern, text) for pattern in durations for text in ('90.5s', '1h0m0s', '1h 30min', '7d') if not re.search(pattern, text)] == []
