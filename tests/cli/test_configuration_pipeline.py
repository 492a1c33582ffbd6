# SPDX-License-Identifier: Apache-2.0
"""The pipeline of docs/configuration.md with 50 agents, on a closed node with the guide's grants."""
import json
import os
import pathlib
import re
import signal
import subprocess

import pytest

from harness.client import expect
from harness.closed import Closed
from harness.command import command
from harness.examples import examples, page, section
from harness.formats import use_marks
from harness.needs import needs
from harness.node import environment
from harness.pace import patience

GUIDE = page('docs/configuration.md')
AGENTS = 50


def settings(port, flag='on'):
    """Has enough settings for several transactions."""
    return {'db': {'host': 'db1', 'port': port}, 'flags': {f'{number:04}': flag for number in range(1500)}}


class Shop:
    def __init__(self, node, home):
        self.node, self.home, self.site, self.agents = node, home, Closed(node), []
        use_marks(node, self.site.root)
        expect(self.site.root.put('/shop/secrets/db/password', 's3cret', parents=True), 201)
        expect(self.site.root.put('/status'), 201)
        heading, _, *rows = [[cell.strip(' `') for cell in line.split('|')[1:-1]] for line in re.findall(r'^\|.*', GUIDE, re.M)]
        for user, *levels in rows:
            self.site.user(user, {path: level for path, level in zip(heading[1:], levels) if level})
            (home / user).write_text(self.site.shown[-1])

    def start(self, user, script, directory, **more):
        environ = environment(PATH=f'{pathlib.Path(command()).parent}:{os.environ["PATH"]}', HOME=str(self.home),
                              CURLEW_URL=f'127.0.0.1:{self.node.port}', CURLEW_TOKEN_FILE=str(self.home / user))
        return subprocess.Popen(['sh', '-c', script, 'sh', str(AGENTS)], cwd=directory, env=environ, text=True, **more)

    def start_agents(self):
        line = examples(section(GUIDE, 'Settings as a file'))[0][0].partition(' & ')[0]
        for number in range(AGENTS):
            (self.home / str(number)).mkdir()
            self.agents.append(self.start('agent', 'exec ' + line.replace('touch reloaded', 'sh -c "cat >>taken"'), self.home / str(number)))

    def run(self, user, script, values):
        (self.home / 'prod.json').write_text(json.dumps(values, indent=2))
        process = self.start(user, script, self.home, stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        return process.communicate(timeout=patience(120))[0], process.returncode

    def deploy(self, values, max_wait='2m'):
        script = re.search(r"<<'END'\n(.*?)^END$", section(GUIDE, 'Roll out a change'), re.M | re.S)[1]
        return self.run('pipeline', script.replace('rollout', f'rollout --max-wait {max_wait}'), values)

    def expect_everywhere(self, values):
        assert self.run('pipeline', 'curlew rollout --least $1 /status/shop', values) == (f'{AGENTS} current, 0 refused, 0 behind\n', 0)
        assert [json.loads((self.home / f'{number}/shop.json').read_text()) for number in range(AGENTS)] == [values] * AGENTS


@pytest.fixture
def shop(start, tmp_path):
    made = Shop(start('--access', 'closed'), tmp_path)
    yield made
    for agent in made.agents:
        agent.kill()
        agent.wait()


@needs('jq')
def test_the_pipeline_learns_what_the_agents_did(shop):
    shop.start_agents()
    printed, status = shop.run('review', 'curlew import --delete --dry-run prod.json /shop/settings', settings(5432))
    assert status == 0 and '+ /shop/settings/db/port' in printed
    printed, status = shop.deploy(settings(5432))
    assert status == 0 and f'{AGENTS} current' in printed, printed

    printed, status = shop.deploy(settings('54e', 'off'))
    assert status == 1 and 'refused\tthe filter exited with status 5' in printed, printed
    shop.expect_everywhere(settings(5432))

    shop.agents[7].send_signal(signal.SIGSTOP)
    printed, status = shop.deploy(settings(5433), max_wait='3s')
    assert status == 1 and re.search(r'0 refused, [1-9]\d* behind', printed), printed
    shop.agents[7].send_signal(signal.SIGCONT)
    shop.expect_everywhere(settings(5432))

    expect(shop.site.root.request('PUT', '/v1/quotas/shop/settings', b'{"max_bytes":4200}'), 201)
    printed, status = shop.deploy(settings(5434, 'off'))
    assert status == 1 and '1000 changes made' in printed and 'quota' in printed, printed
    shop.expect_everywhere(settings(5432))

    assert shop.run('pipeline', 'curlew import prod.json /shop/settings', settings(5434, 'off'))[1] != 0  # as if it was cancelled
    printed, status = shop.deploy(settings('54e'))
    assert status == 1 and 'refused' in printed, printed
    shop.expect_everywhere(settings(5432))

    for number in range(AGENTS):
        for text in (shop.home / f'{number}/taken').read_text().splitlines():
            assert json.loads(text) in (settings(5432), settings(5433))
    assert shop.site.root.data('/shop/secrets/db/password') == b's3cret'
