# SPDX-License-Identifier: Apache-2.0
"""Imports, undoes and backups with `curlew`. These are bulk, so other large writes may make them fail. But their
exit status must be true."""
import itertools
import json
import shutil
import subprocess
import time

from harness.checkers.history import NOT_APPLIED
from harness.node import binary

from .actor import Actor
from .diary import ANY, FLOOD, FULL, SHORT
from .tools import Failed


class Importer(Actor):
    """Imports two versions of a configuration, undoes the second, and deletes it all. Between the imports, another
    client takes a lease in the subtree. Each round has a new subtree, because a write of a failed round can come late."""
    pause_s = (1, 4)

    def __init__(self, day, tool):
        super().__init__(day, 'import and undo', tool)
        self.excuses, self.rounds = tool.excuses | {FLOOD}, itertools.count()
        self.directory = self.plant.directory / f'import-{tool.slug}'

    def step(self):
        top = f'/config/{self.tool.slug}-{next(self.rounds)}'
        try:
            first = self.load(top, {})
            zxid = self.plant.insist('GET', '/v1/znodes').zxid
            self.plant.insist('POST', f'/v1/znodes{top}/lease?ttl=1h', 'held', also=[409])
            second = self.load(top, first)
            return self.undo(top, zxid, first, second)
        finally:
            self.delete(top)

    def values(self, top):
        return {path.rpartition('/')[2]: znode['data'] for path, znode in self.plant.children(top).items() if not path.endswith('/lease')}

    def change(self, top, before, wanted, *words, also=()):
        """Runs a subcommand that makes the subtree `wanted`, and compares its status with what it has done."""
        try:
            done = self.tool.run(*words, also=also)
        except Failed as failure:
            if failure.outcome == NOT_APPLIED and ' changes ' not in failure.text:
                assert self.values(top) == before, f'{top} has changed, although the status was 69: {failure.text}'
            raise
        assert self.values(top) == (wanted if done.returncode == 0 else before), f'{top} is wrong after {done}'
        return done

    def load(self, top, before):
        count, size = self.chance.choice([(20, 100), (20, 100), (300, 100), (1500, 10), (8, 100_000)])
        files = {f'file-{self.chance.randrange(2 * count)}': self.chance.randbytes(size // 2).hex() for _ in range(count)}
        shutil.rmtree(self.directory, ignore_errors=True)
        self.directory.mkdir()
        for name, text in files.items():
            (self.directory / name).write_text(text)
        self.change(top, before, before | files, 'import', self.directory, top)
        return before | files

    def undo(self, top, zxid, first, second):
        done = self.change(top, second, first, 'undo', '--to', zxid, top, also=[1])
        if done.returncode == 1:
            raise Failed(NOT_APPLIED, done.stderr)  # other writes or a full disk have pushed the old values out
        assert self.plant.insist('GET', f'/v1/znodes{top}/lease', also=[404]).status == 200, f"the undo of {top} has deleted another client's lease"
        return True

    def delete(self, top):
        """A full disk is no excuse."""
        began = time.monotonic()
        try:
            self.tool.run('rm', '-r', top, also=[1])
        except Failed as failure:
            self.diary.failure(self, failure, began, self.excuses - {FULL})
            self.plant.insist('DELETE', f'/v1/znodes{top}?recursive', also=[404])


class Backup(Actor):
    """A backup has every write that was acknowledged before it. A failed one leaves the last file alone."""
    pause_s = (3, 10)

    def __init__(self, day, tool):
        super().__init__(day, 'backup', tool)
        self.excuses, self.file = ANY | {SHORT}, self.plant.directory / 'backup'  # it is one long reply, from a file of one node

    def step(self):
        before, (path, value) = self.file.exists() and self.file.read_bytes(), self.day.newest
        try:
            self.tool.run('backup', self.file)
        except Failed:
            assert before == (self.file.exists() and self.file.read_bytes()), 'a failed backup has changed the file'
            raise
        done = subprocess.run([binary(), 'export', self.file, path], capture_output=True, check=False)
        assert done.returncode == 0 and json.loads(done.stdout.splitlines()[0])['data'] == value, f'the backup lacks {path}: {done}'
        return True


class Script(Actor):
    """Runs commands that must end with a certain status, and checks the cluster's health after each fault."""
    pause_s = (1, 3)

    def __init__(self, day, tool):
        super().__init__(day, 'exit statuses', tool)
        large = self.plant.directory / 'too-large'
        large.write_bytes(bytes(1_000_001))
        self.cases = [(1, 'get', '/missing'), (2, 'put', '--new', '/feed/a', 'x'), (2, 'put', '--if-version=2000000000', '/feed/a', 'x'),
                      (64, 'put', '/forbidden', f'@{large}'), (74, 'put', '/forbidden', '@missing'), (77, 'user', 'intruder', '/=admin')]

    def step(self):
        status, *words = self.chance.choice(self.cases)
        done = self.tool.run(*words, also=[status])
        assert done.returncode == status, done
        return True

    def settle(self):
        self.wait(lambda: self.tool.run('status', also=[1]).returncode == 0, 'the status is 0', lambda: self.tool.run('status', also=[1]))
