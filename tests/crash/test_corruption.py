# SPDX-License-Identifier: Apache-2.0
"""Damaged files: a node either starts with all its data, or refuses to start and names the file."""
import collections
import itertools
import pathlib
import random
import re
import shutil
import subprocess
import time

import pytest

from harness import exposition
from harness.client import Client, expect
from harness.faults.unreadable import BLOCK, BadPlaces
from harness.node import LISTENING, Daemon, binary, environment
from harness.pace import patience
from harness.wait import wait_until
from .ledger import LONG

FLIPS = 400 if LONG else 40
SECTOR = 512


def snapshot(port):
    """Returns the path, stat and data of every znode."""
    api = Client(port)
    tree = expect(api.get('/', view='tree', limit=10000), 200).json
    assert 'next' not in tree
    return [(node['path'], node['stat'], api.data(node['path'])) for node in tree['nodes']]


@pytest.fixture(scope='module')
def original(module_path):
    """Returns a data directory with checkpoints and later journal records, and a snapshot of its znodes."""
    directory = module_path / 'data'
    daemon = Daemon(directory, '--checkpoint-journal-bytes', 1 << 20).start()
    api = Client(daemon.port)
    for number in range(40):
        expect(api.put(f'/n{number:02d}', f'{number} ' * 10), 201)
    for number in itertools.count():
        zxid = expect(api.put(f'/n{number % 40:02d}', bytes([number % 256]) * 30000), 200).zxid
        checkpoints = re.findall(r'msg="checkpoint written" slot=\d+ zxid=(\d+)', daemon.log())
        if number > 120 and checkpoints and 8 < zxid - int(checkpoints[-1]) < 25:
            break  # the next checkpoint is due after 35 writes
        time.sleep(0.01)
    content = snapshot(daemon.port)
    daemon.stop()
    return directory, content


def files_of(directory):
    return sorted(path for path in pathlib.Path(directory).rglob('*')
                  if path.is_file() and path.name != 'lock' and 'live' not in path.parts)


def used_sectors(path):
    data = path.read_bytes()
    return [at for at in range(0, len(data), SECTOR) if any(data[at:at + SECTOR])]


def start_damaged(directory, content, damaged, what, environ=None):
    """Starts a node on the directory. It must have all the data, or exit and name the damaged file."""
    daemon = Daemon(directory, environ=environ)
    daemon.expected_errors = True
    daemon.spawn()
    try:
        found = daemon.wait_line(LISTENING)
        if found is not None:
            daemon.port = int(found.group(2))
            daemon.wait_ready()
            assert snapshot(daemon.port) == content, f'started with something else: {what}'
            return 'noticed' if re.search('level=(warning|error)', daemon.log()) else 'started'
        status = daemon.process.wait(patience(20))
        assert status > 0, f'ended with {status}: {what}\n{daemon.log()}'
        assert damaged.name in daemon.log(), f'does not name the file: {what}\n{daemon.log()}'
        daemon.check_log()
        return 'refused'
    finally:
        if daemon.alive():
            daemon.kill()


def copy_of(original, tmp_path):
    directory = tmp_path / 'copy'
    shutil.rmtree(directory, ignore_errors=True)
    shutil.copytree(original, directory)
    return directory


def test_undamaged_copy_starts_with_all_data(original, tmp_path):
    directory, content = original
    copy = copy_of(directory, tmp_path)
    assert start_damaged(copy, content, copy, 'no damage') == 'started'


def test_flipped_bits_are_noticed(original, tmp_path, seed):
    chance = random.Random(seed)
    directory, content = original
    verdicts = []
    for _ in range(FLIPS):
        copy = copy_of(directory, tmp_path)
        path = chance.choice([path for path in files_of(copy) if used_sectors(path)])
        offset = min(chance.choice(used_sectors(path)) + chance.randrange(SECTOR),
                     path.stat().st_size - 1)
        bit = chance.randrange(8)
        with open(path, 'r+b') as file:
            file.seek(offset)
            byte = file.read(1)[0]
            file.seek(offset)
            file.write(bytes([byte ^ 1 << bit]))
        what = f'bit {bit} of byte {offset} of {path.relative_to(copy)} (seed {seed})'
        verdicts.append(start_damaged(copy, content, path, what))
    print(verdicts)
    assert 'noticed' in verdicts, 'no flip was ever noticed: the test proved nothing'


def test_unreadable_blocks_are_noticed(original, tmp_path, seed):
    """A failing disk usually returns a read error rather than wrong bytes."""
    chance = random.Random(seed)
    directory, content = original
    disk = BadPlaces(tmp_path)
    verdicts = collections.Counter()
    for _ in range(FLIPS // 2):
        copy = copy_of(directory, tmp_path)
        path = chance.choice([path for path in files_of(copy) if used_sectors(path)])
        offset = chance.choice(used_sectors(path))
        disk.heal()
        disk.spoil(path, offset)
        what = f'byte {offset // BLOCK * BLOCK} of {path.relative_to(copy)} cannot be read (seed {seed})'
        verdicts[start_damaged(copy, content, path, what, disk.environment())] += 1
    print(verdicts)
    assert verdicts['noticed'] > 0


@pytest.mark.parametrize('damage', ['removed', 'emptied', 'halved', 'zeroed'])
def test_a_damaged_file_is_noticed(original, tmp_path, damage):
    directory, content = original
    for number, original_path in enumerate(files_of(directory)):
        if not used_sectors(original_path):
            continue
        copy = copy_of(directory, tmp_path)
        path = files_of(copy)[number]
        if damage == 'removed':
            path.unlink()
        else:
            size = path.stat().st_size
            with open(path, 'r+b') as file:
                if damage == 'zeroed':
                    file.write(bytes(size))
                else:
                    file.truncate(0 if damage == 'emptied' else size // 2 // SECTOR * SECTOR)
        what = f'{path.relative_to(copy)} {damage}'
        check_missing(copy, content, path, what, damage)


def check_missing(copy, content, path, what, damage):
    """Like start_damaged, but for a removed file it is enough that the node names its subdirectory."""
    named = path if damage != 'removed' else path.parent
    if named == copy:
        named = pathlib.Path(path.name)
    start_damaged(copy, content, named, what)


def test_damage_in_the_journal_that_a_start_skips_is_found_afterwards(make):
    node = make('--checkpoint-journal-bytes', '1GiB').start()
    api = Client(node.port, check=False, timeout_s=90)
    for number in range(40):
        expect(api.put(f'/{number % 2}', bytes([number]) * 1_000_000), 200 + (number < 2))
    expect(api.request('GET', '/v1/snapshot'), 200)  # writes a checkpoint
    expect(api.put('/later', 'x'), 201)
    content = snapshot(node.port)
    node.kill()
    first = min(files_of(node.directory / 'journal'))
    with open(first, 'r+b') as file:
        file.seek(8 << 20)
        file.write(b'damage')
    assert snapshot(node.start().port) == content
    assert node.wait_line('checkpoint written')
    assert re.search(f'state recovered.*the journal is damaged, but a checkpoint has the same data.*{first.name}: byte', node.log(), re.S)
    assert exposition.gauge(node.port, 'curlew_disk_damaged') == 1
    wait_until(lambda: not first.exists(), what='the removal of the damaged file')
    node.kill()
    assert snapshot(node.start().port) == content
    node.stop()


def test_a_file_of_another_node_is_noticed(original, tmp_path):
    directory, content = original
    other = Daemon(tmp_path / 'other').start()
    expect(Client(other.port).put('/foreign', 'x'), 201)
    other.stop()
    foreign = files_of(tmp_path / 'other' / 'journal')[0]
    copy = copy_of(directory, tmp_path)
    target = next(path for path in files_of(copy / 'journal') if used_sectors(path))
    shutil.copy(foreign, target)
    assert start_damaged(copy, content, target, 'a journal file of another node') == 'refused'


def refusal(directory):
    """Checks that a node refuses to start on the directory, and returns its log."""
    daemon = Daemon(directory)
    daemon.expected_errors = True
    daemon.spawn()
    assert daemon.process.wait(patience(20)) == 78
    daemon.check_log()
    assert 'keep the directory' in daemon.log()
    return daemon.log()


def restore(directory, target, *options):
    """Restores a single node as docs/troubleshooting.md describes. Returns a snapshot of the restored znodes, or the
    finished process if the restore fails."""
    done = subprocess.run([binary(), 'restore', directory, *options, '--data-dir', target], capture_output=True,
                          text=True, timeout=patience(60), env=environment(), check=False)
    if done.returncode != 0:
        return done
    daemon = Daemon(target).start()
    try:
        return snapshot(daemon.port)
    finally:
        daemon.stop()


def newest_write(content):
    return max(stat['mzxid'] for _, stat, _ in content)


def test_restore_saves_the_writes_before_the_damage(original, tmp_path):
    directory, content = original
    copy = copy_of(directory, tmp_path)
    path = max(files_of(copy / 'journal'), key=lambda file: len(used_sectors(file)))
    with open(path, 'r+b') as file:
        file.seek(used_sectors(path)[-200])
        file.write(bytes(100))
    assert re.search(r'journal/\w+: byte \d+', refusal(copy))
    refused = restore(copy, tmp_path / 'refused')
    assert refused.returncode == 65 and '--up-to-damage restores the data before' in refused.stderr
    saved = restore(copy, tmp_path / 'saved', '--up-to-damage')
    assert [path for path, _, _ in saved] == [path for path, _, _ in content]
    assert newest_write(content) - 20 < newest_write(saved) < newest_write(content)


def test_restore_saves_the_newest_checkpoint_if_the_journal_is_lost(original, tmp_path):
    directory, content = original
    copy = copy_of(directory, tmp_path)
    for path in files_of(copy / 'journal'):
        path.unlink()
    assert 'journal' in refusal(copy)
    saved = restore(copy, tmp_path / 'saved', '--up-to-damage')
    checkpoint = max(files_of(copy / 'checkpoint'))
    assert saved == restore(checkpoint, tmp_path / 'checkpoint')
    assert newest_write(content) - 35 < newest_write(saved) < newest_write(content)


def test_restore_skips_unreadable_blocks_that_it_does_not_need(original, tmp_path):
    """The unreadable blocks are in the first groups of the journal and in the older checkpoint."""
    directory, content = original
    copy = copy_of(directory, tmp_path)
    disk = BadPlaces(tmp_path)
    disk.spoil(min(files_of(copy / 'journal')), 2 * BLOCK)
    disk.spoil(min(files_of(copy / 'checkpoint')), BLOCK)
    done = subprocess.run([binary(), 'restore', copy, '--data-dir', tmp_path / 'saved'], capture_output=True, text=True,
                          timeout=patience(60), env=environment(**disk.environment()), check=False)
    assert done.returncode == 0, done.stderr
    assert 'the journal is damaged, but a checkpoint has the same data' in done.stderr
    daemon = Daemon(tmp_path / 'saved').start()
    saved = snapshot(daemon.port)
    daemon.stop()
    assert newest_write(saved) == newest_write(content)
