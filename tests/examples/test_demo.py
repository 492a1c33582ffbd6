# SPDX-License-Identifier: Apache-2.0
"""`./dev demo` does what examples/README.md says. It runs on its own address, and restarts processes only on request."""
import os
import pathlib
import re
import shutil
import signal
import subprocess

import pytest

from harness.browsers import chromium
from harness.client import Client, expect
from harness.examples import page
from harness.loopback import loopback_address
from harness.needs import need
from harness.node import FAULTS, SOURCE, binary, environment
from harness.wait import wait_until

RESTART = 'setTimeout(() => keepRunning(name, command, variables), RESTART_S * 1000);'
ON_REQUEST = "process.once('SIGUSR2', () => keepRunning(name, command, variables));"
STATE = 'document.body.dataset.state'
RESULT = 'document.querySelector("curlew-value").textContent'
LEADER = 'document.getElementById("leader").textContent'


def rows(name, mood):
    """An expression for the names in one of the page's lists."""
    return f'[...document.querySelectorAll("#{name} li{mood} b")].map(b => b.textContent).join()'


def replace(file, old, new):
    text = file.read_text(encoding='utf-8')
    assert old in text, f'{file.name} has changed'
    file.write_text(text.replace(old, new), encoding='utf-8')


class Demo:
    def __init__(self, directory):
        self.directory, self.address = directory, loopback_address()
        for name in ('examples', 'clients'):
            shutil.copytree(SOURCE / name, directory / name)
        shutil.copy(SOURCE / 'dev', directory)
        (directory / 'build').symlink_to(pathlib.Path(binary()).parent)
        replace(directory / 'dev', '    build_release\n    require_ports 2180', '    require_ports 2180')
        replace(directory / 'dev', '127.0.0.1', self.address)
        replace(directory / 'examples/dashboard/demo.mjs', RESTART, ON_REQUEST)
        with open(directory / 'output', 'wb') as output:
            self.process = subprocess.Popen(['./dev', 'demo'], cwd=directory, stdout=output, stderr=output,
                                            env=environment(CURLEW_ACCESS='closed', CURLEW_TOKEN_FILE='of-another-cluster'))

    def output(self):
        return (self.directory / 'output').read_text(encoding='utf-8')

    def type(self, command):
        export = re.search('`(export .*?)`', page('examples/README.md'))[1].replace('127.0.0.1', self.address)
        subprocess.run(['bash', '-c', f'{export}; {command}'], cwd=self.directory, env=environment(), check=True)

    def restart_ended(self, count):
        wait_until(lambda: self.output().count('has ended') == count, 30, self.output())
        self.process.send_signal(signal.SIGUSR2)


@pytest.fixture
def demo(tmp_path):
    need('node')
    made = Demo(tmp_path)
    try:
        wait_until(lambda: f'http://{made.address}:2180' in made.output(), 60, 'the demo prints its URL')
        yield made
    finally:
        made.process.terminate()
        made.process.wait()
    for log in tmp_path.glob('data/demo/n*.log'):
        assert not FAULTS.search(log.read_text(errors='replace')), log.read_text(errors='replace')


@pytest.fixture
def tab(demo, tmp_path):
    with chromium.driven(tmp_path / 'profile', chromium.ONLY_LOOPBACK) as browser:
        opened = browser.open(f'http://{demo.address}:2180/')
        opened.wait(f'{STATE} === "live" && {rows("workers", ":not(.bad)")} === "worker-1,worker-2,worker-3"', 30)
        yield opened
        assert opened.complaints == []


def test_the_page_shows_what_the_manual_says(demo, tab):
    put, kill_leader, kill_node, kill_other_nodes = re.findall(r'^\| `((?:build/|kill ).*?)` \|', page('examples/README.md'), re.M)
    assert all(command in demo.output() for command in (kill_leader, kill_node, kill_other_nodes))
    demo.type(put)
    tab.wait(f'{RESULT} === "Hi from worker-1" && document.forms.config.greeting.value === "Hi"', 30)

    demo.type(kill_leader)
    tab.wait(f'{rows("workers", ".bad")} === "worker-1" && /worker-[23]/.test({LEADER}) && {RESULT} === "Hi from " + {LEADER}', 30)
    leader = tab.run(LEADER)
    assert "refuses a former leader's writes. Last written at" in tab.text()

    demo.type(kill_node)
    demo.type(put.replace('Hi', "'<img src=x>'"))
    tab.wait(f'{rows("nodes", ".bad")} === "n1" && {STATE} === "live" && {RESULT} === "<img src=x> from {leader}"', 30)
    assert tab.run('document.images.length') == 0

    demo.type(kill_other_nodes)
    tab.wait(f'{STATE} === "stale" && {rows("nodes", ".unknown")} === "n1,n2,n3"', 30)
    assert 'No node has reported' in tab.text() and 'There is no' not in tab.text()
    assert tab.run(LEADER) == leader

    demo.restart_ended(4)
    tab.wait(f'{STATE} === "live" && {rows("nodes", ":not(.bad, .unknown)")} === "n1,n2,n3" && {rows("workers", ".bad")} === ""', 60)
    demo.type(put)
    tab.wait(f'{RESULT} === "Hi from " + {LEADER}', 60)
    assert demo.output().count('has ended') == 4, 'the other workers have survived the outage'


def test_the_form_saves_but_overwrites_no_unseen_change(demo, tab):
    def edit(text):
        tab.run('document.forms.config.greeting.select(), document.forms.config.greeting.focus()')
        tab.type(text)

    client = Client(2181, host=demo.address)
    edit('Grüß Gott')
    tab.press('Enter')
    tab.wait(f'saved.textContent === "Saved" && {RESULT} === "Grüß Gott from worker-1"', 30)
    edit('mine')
    expect(client.put('/demo/config/greeting', 'theirs'), 200)
    tab.wait(f'{RESULT} === "theirs from worker-1"', 30)
    assert tab.run('document.forms.config.greeting.value') == 'mine'
    tab.press('Enter')
    tab.wait('saved.textContent.includes("another change") && document.forms.config.greeting.value === "theirs"', 30)
    assert client.data('/demo/config/greeting') == b'theirs'


def test_ctrl_c_ends_all_processes_even_a_stopped_one(demo):
    pids = [int(file.read_text()) for file in demo.directory.glob('data/demo/*.pid')]
    assert len(pids) == 7
    os.kill(pids[0], signal.SIGSTOP)
    demo.process.send_signal(signal.SIGINT)
    assert demo.process.wait() == 0
    wait_until(lambda: not any(os.path.exists(f'/proc/{pid}/exe') for pid in pids), 30, 'all processes have ended')
    assert list(demo.directory.glob('data/demo/*.pid')) == []
