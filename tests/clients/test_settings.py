# SPDX-License-Identifier: Apache-2.0
"""The token file and the variables, in the forms in which people save them."""
import pytest

from harness.cluster import ROOT_TOKEN
from harness.node import Daemon
from .entries import NEVER_S

GOOD = ['{}', '{}\r\n', '\ufeff{}\n', '\n  {}\t\n\n', '"{}"\r\n', "'{}'", '\ufeff# Ansible managed\r\n#\r\n{}\r\n', '# a long header\n' * 1000 + '{}',
        '#comment\n{}']
BAD = [('{}\n', 'utf-16', 'UTF-16'), ('{}', 'utf-16-le', 'UTF-16'), ('{}', 'utf-16-be', 'UTF-16'), ('# {}\n', 'utf-8', 'only comments'),
       ('', 'utf-8', 'empty'), ('Bearer {}', 'utf-8', 'one word'), ('#\n' * 32760 + '{}', 'utf-8', 'larger than 64 KiB')]


@pytest.fixture(scope='module')
def url(module_path):
    (module_path / 'root').touch(0o600)
    (module_path / 'root').write_text(ROOT_TOKEN)
    node = Daemon(module_path / 'data', '--root-token-file', module_path / 'root').start()
    yield f'127.0.0.1:{node.port}'
    node.stop()


def test_each_form_of_a_token_file_works_or_names_its_fault(program, url, tmp_path):
    file = tmp_path / 'token'
    driver = program(CURLEW_TOKEN_FILE=f'"{file}"\r', CURLEW_URL=f'\ufeff# Ansible managed\r\n "{url}, {url}"\r')
    client = driver.client(None, timeout=NEVER_S)
    for form in GOOD:
        file.write_bytes(form.format(ROOT_TOKEN).encode())
        assert client.request('GET', '/v1/whoami')['user'] == 'root', form[:40]
    for form, encoding, words in BAD:
        file.write_bytes(form.format(ROOT_TOKEN).encode(encoding))
        failure = client.fails('get', '/')
        assert failure.type == 'unauthenticated' and words in str(failure) and ROOT_TOKEN[:8] not in str(failure)


def test_a_missing_token_file_is_named(program, url, tmp_path):
    file = tmp_path / 'gone.txt'
    assert f'CURLEW_TOKEN_FILE={file}: ' in str(program(CURLEW_TOKEN_FILE=str(file)).client(url).fails('get', '/'))


def test_a_token_in_the_wrong_place_is_not_printed(program, url):
    driver = program(CURLEW_TOKEN_FILE=ROOT_TOKEN)
    failures = [driver.client(url).fails('get', '/'), driver.send(None, 'Client', [f'root:{ROOT_TOKEN}@{url}/a'], {}).failure()]
    assert 'it must name a file' in str(failures[0]) and ROOT_TOKEN not in str(failures)
