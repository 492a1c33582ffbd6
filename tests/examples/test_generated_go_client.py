# SPDX-License-Identifier: Apache-2.0
"""Makes a client with the command of docs/generated-clients.md for oapi-codegen, and does the usual jobs with it."""
import contextlib
import pathlib
import re
import shutil

import pytest

from harness.examples import Shell, examples, execute, page, section
from harness.needs import PATH, needs
from harness.node import environment
from harness.pace import patience

MANUAL = page('docs/generated-clients.md')
DOWNLOAD = examples(section(MANUAL, 'Commands'), 'bash')[0]
GUIDE = section(MANUAL, 'oapi-codegen')
RESULTS = '''text 201
json 201
bytes 201
get grün€
compare-and-set 200 412
list ["a b" "bytes" "colour" "json"]
tree "/app/a b"="" "/app/a b/text"="grün€"
transaction 2
session true 404
long poll 204 green
lock /problems/lock-held first 204
group web:80
counter 9007199254740991
error /problems/no-node not_applied
cluster 1 true'''


@pytest.fixture
def shell(tmp_path):
    """A shell in an empty Go module. Go gets its modules as the environment says, also through a proxy."""
    with contextlib.closing(Shell(tmp_path, environment(PATH=PATH, no_proxy='127.0.0.1'), deadline_s=patience(600))) as made:
        have, want = (re.search(r'[Gg]o ?1\.(\d+)', text)[1] for text in (made.run('go version'), GUIDE))
        if int(have) < int(want):
            pytest.skip(f'NEEDS Go 1.{want} for oapi-codegen, but this is 1.{have}')
        generator, runtime = re.findall(r'\S+@v\S+', GUIDE)
        made.run(f'go run -n {generator} && go mod download {runtime}')
        if made.status != 0:
            pytest.skip(f'NEEDS the Go modules of oapi-codegen, which cannot be downloaded: {made.stderr()[-500:]}')
        execute(made, [('go mod init app', None)])
        yield made


@pytest.mark.long
@needs('go', 'curl')
def test_a_client_from_oapi_codegen_does_the_usual_jobs(shell, tmp_path, daemon, api):
    shutil.copy(pathlib.Path(__file__).with_name('generated_client.go'), tmp_path)
    steps = [DOWNLOAD, *examples(GUIDE, 'bash'), ('go vet .', None), ('go run . http://127.0.0.1:2181', RESULTS.splitlines())]
    execute(shell, steps, lambda text: text.replace(':2181', f':{daemon.port}'))
    stored = {'a b/text': 'grün€'.encode(), 'json': b'{"max": 10}', 'bytes': b'\x00\xff\r\n', 'size': b'large'}
    assert {name: api.data(f'/app/{name}') for name in stored} == stored
