# SPDX-License-Identifier: Apache-2.0
"""Runs the examples of docs/from-zookeeper.md, changing only the ports. The data is moved from a real ZooKeeper if
one is installed, otherwise from a Curlew node. tests/containers/test_takeover.py runs the `bash` examples."""
import os
import pathlib
import re
import subprocess
import sys

import pytest

from harness.examples import Shell, examples, execute, section
from harness.node import Daemon, binary, environment
from harness.zookeeper import ensemble

GUIDE = (pathlib.Path(__file__).parents[2] / 'docs' / 'from-zookeeper.md').read_text(encoding='utf-8')


def test_client_examples_work(daemon):
    found = re.findall(r'^```(python|sh)\n(.*?)^```$', section(GUIDE, 'Connect a client'), re.MULTILINE | re.DOTALL)
    assert [language for language, _ in found] == ['python', 'sh']
    python, bash = (text.replace('2181', str(daemon.port)) for _, text in found)
    subprocess.run([sys.executable, '-c', python], check=True)
    assert subprocess.run(['bash', '-c', bash], check=True, capture_output=True).stdout == b'hello'


def test_monitoring_example_works(daemon, tmp_path):
    shell = Shell(tmp_path, environment())
    try:
        steps = examples(section(GUIDE, 'Monitoring'))
        assert len(steps) == 1
        execute(shell, steps, lambda text: text.replace('2181', str(daemon.port)))
    finally:
        shell.close()


@pytest.mark.deep
def test_examples_for_moving_data_work(connect, tmp_path):
    old = (Daemon if ensemble.missing() else ensemble.quick)(tmp_path / 'old').start()
    new = Daemon(tmp_path / 'new').start()
    (tmp_path / 'curlew').symlink_to(pathlib.Path(binary()).parent / 'curlew')
    shell = Shell(tmp_path, environment(PATH=f'{tmp_path}:{os.environ["PATH"]}', HOME=str(tmp_path)))

    def there(text):
        return re.sub(':218[01]', lambda found: f':{old.port}' if found[0] == ':2180' else f':{new.port}', text)

    steps = examples(re.sub('^   (?=[^ ])', '', section(GUIDE, 'Move your data'), flags=re.M))
    assert len(steps) == 3
    try:
        before, after = connect(old.port), connect(new.port)
        for path in ('/app', '/app/leader', '/app/old', '/other'):
            before.create(path, path.encode())
        execute(shell, steps[:1], there)
        before.delete('/app/old')
        execute(shell, steps[1:2], there)
        assert after.get('/app/leader')[0] == b'/app/leader' and after.get_children('/app') == ['leader']
        after.create('/new')
        execute(shell, steps[2:], there)
        assert before.exists('/new')
    finally:
        shell.close()
        new.stop()
        old.stop()
