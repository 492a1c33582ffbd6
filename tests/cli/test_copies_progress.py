# SPDX-License-Identifier: Apache-2.0
"""A long import, export or backup shows its progress at a terminal, and leaves nothing of it behind."""
import concurrent.futures
import contextlib
import time

from harness.command import Curlew
from harness.trees import plant, write_files
from .relay import Relay
from .terminal import at_terminal

ERASE = '\r\x1b[K'


def test_progress_is_shown_only_at_a_terminal_and_erased_before_other_output(daemon, api, top, tmp_path):
    plant(api, top, {'/a': b'1'})
    source = write_files(tmp_path / 'in', {'b': b'2', 'b~': b''})

    def slowly(words, terminal=True):
        """Holds the first request for longer than the second after which progress is shown."""
        with contextlib.closing(Relay(daemon.port)) as relay:
            relay.before = {b'GET /v1/snapshot' if 'backup' in words else b'GET /v1/znodes': lambda: time.sleep(1.1)}
            curlew = Curlew(relay.url, home=tmp_path)
            return at_terminal(curlew.environ, *words)[1] if terminal else curlew.run(*words).stderr

    with concurrent.futures.ThreadPoolExecutor() as pool:
        scripted = pool.submit(slowly, ['export', top, tmp_path / 'script'], terminal=False)
        runs = [slowly(words) for words in (['import', source, f'{top}-copy'], ['export', top, '-'], ['backup', tmp_path / 'backup'])]
    assert scripted.result() == '' and all(ERASE in shown for shown in runs), runs
    imported, exported, saved = ([line.split(ERASE)[-1] for line in shown.split('\n')] for shown in runs)
    assert imported[0].startswith('curlew: left out') and imported[1:] == [f'+ {top}-copy', f'+ {top}-copy/b', 'curlew: 2 changes made: 2 created', '']
    assert [line[:8] for line in exported] == ['{"path":', '{"path":', ''] and saved == ['']
