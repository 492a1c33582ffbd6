# SPDX-License-Identifier: Apache-2.0
"""A slow name server costs no lock and no request. In these drivers every name means 127.0.0.1. A lookup hangs while
the file `hangs` exists in the folder NAME_SERVER, and adds its name to the files `asked` and `answered`."""
import pytest

from harness.certificates import make_authority, sign
from harness.node import Daemon
from harness.pace import leisure
from harness.wait import wait_until
from .driver import HERE, LANGUAGES
from .entries import NEVER_S
from .network import Network, holding, write

pytestmark = pytest.mark.real_time
NAMES = ['a.invalid', 'b.invalid', 'c.invalid']


@pytest.fixture(scope='module')
def node(module_path):
    started = Daemon(module_path / 'data', *(word for name in NAMES for word in ('--allowed-host', name))).start()
    yield started
    started.stop()


@pytest.fixture
def network(node):
    with Network([node] * len(NAMES)) as relays:
        relays.urls = [url.replace('127.0.0.1', name) for url, name in zip(relays.urls, NAMES)]
        yield relays


@pytest.fixture
def start(program, tmp_path, monkeypatch):
    for language, script in {'js': 'name_server.mjs', 'python': 'name_server.py', 'asyncio': 'name_server.py'}.items():
        command, trusted = LANGUAGES[language]
        monkeypatch.setitem(LANGUAGES, language, ([*command[:-1], HERE / script, command[-1]], trusted))
    return lambda **more: program(NAME_SERVER=str(tmp_path), **more)


def wait_for_names(file, names=NAMES):
    wait_until(lambda: file.exists() and set(file.read_text().split()) >= set(names), what=f'all names in {file.name}')


def test_names_are_looked_up_side_by_side(start, network, tmp_path, top):
    (tmp_path / 'hangs').touch()
    client = start().client(network.urls, timeout=NEVER_S)
    first = client.start('put', top, 'a')
    wait_for_names(tmp_path / 'asked')
    (tmp_path / 'hangs').unlink()
    assert first.result()['text'] == 'a'


def test_a_lock_moves_to_another_node_while_the_name_server_hangs(start, network, tmp_path, top):
    lock = start().client(network.urls, timeout=leisure(4)).lock(top)
    wait_for_names(tmp_path / 'answered')
    (tmp_path / 'hangs').touch()
    network.relays[0].stop()
    lock.put(top, 'a')
    wait_until(lambda: any(stream.node > 0 and stream.status == 200 for stream in network.seen(holding)), what='another stream')
    assert lock.held() and network.seen(write)[-1].headers['host'].startswith(tuple(NAMES[1:]))


def test_tls_checks_the_name_after_a_slow_lookup(start, tmp_path):
    make_authority(tmp_path / 'ours')
    (tmp_path / 'ours/node.cfg').write_text(f'cn = "node"\ndns_name = {NAMES[0]}\ntls_www_server\nsigning_key\nexpiration_days = 2\n')
    sign(tmp_path / 'ours', 'node')
    node = Daemon(tmp_path / 'node', '--allowed-host', NAMES[0], '--allowed-host', NAMES[1],
                  '--tls-certificate', tmp_path / 'ours/node.pem', '--tls-key', tmp_path / 'ours/node.key').start()
    try:
        (tmp_path / 'hangs').touch()
        driver = start(authority=tmp_path / 'ours/authority.pem')
        call = driver.client([f'https://{NAMES[0]}:{node.port}'], timeout=NEVER_S).start('put', '/a', 'a')
        other = driver.client([f'https://{NAMES[1]}:{node.port}'], timeout=0.5)
        assert other.fails('put', '/a', 'b').outcome == 'not_applied'  # this also makes the lookups slow
        (tmp_path / 'hangs').unlink()
        assert call.result()['text'] == 'a'
        assert other.fails('get', '/a').type == 'unavailable'
    finally:
        node.stop()
