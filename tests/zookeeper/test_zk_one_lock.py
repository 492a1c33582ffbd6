# SPDX-License-Identifier: Apache-2.0
"""curl shares locks with Java and Python clients while nodes are killed. Each holder creates a file, which fails if
another holder has created it. Curator and kazoo do not see each other's entries at one path, even on ZooKeeper, so
each of them shares a separate lock with curl."""
import concurrent.futures
import itertools
import pathlib
import shutil
import subprocess
import sys

import pytest

from harness.client import expect
from harness.pace import patience

CURATOR = pathlib.Path('/usr/share/java/curator-recipes.jar')
TIMES = 10
TIMES_CURL = 5  # fewer, because curl takes up to a second to release the lock
# As in docs/recipes.md. The job fails if its file already exists.
SHELL = """for i in $(seq $TIMES); do
    curl -q -fsNd curl "$LOCK?timeout=30s" | ( read -r token && set -C && : >"$FILE" && sleep 0.005 && rm "$FILE"; exit ) || exit
    echo "$i"
done"""


def worker(command, **environ):
    return subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True, env={'PATH': '/usr/bin:/bin', **environ})


def curl(url, lock, file):
    return worker(['bash', '-c', SHELL], LOCK=f'{url}/v1/locks{lock}', FILE=str(file), TIMES=str(TIMES_CURL))


def java(hosts, lock, file):
    source = pathlib.Path(__file__).with_name('CuratorWorker.java')
    return worker(['java', '-cp', CURATOR, source, hosts, lock, file, str(TIMES)])


def python(hosts, lock, file):
    return worker([sys.executable, pathlib.Path(__file__).with_name('kazoo_worker.py'), hosts, lock, file, str(TIMES)])


def watch_over(api, locks, workers, cluster):
    """Kills and restarts nodes 1 and 3 alternately until all workers are done. Returns the values of all lock
    entries seen through `api`, whose node stays up."""
    seen = set()
    victims = itertools.cycle((1, 3))

    def look():
        for lock in locks:
            line = expect(api.request('GET', f'/v1/locks{lock}'), 200).json
            assert len(line['held']) <= 1
            seen.update(place['value'] for place in line['held'] + line['waiting'])

    with concurrent.futures.ThreadPoolExecutor(1) as pool:
        while any(process.poll() is None for process in workers):
            victim = cluster.nodes[next(victims)]
            victim.kill()
            for _ in range(20):
                look()
            starting = pool.submit(victim.start)
            while not starting.done():
                look()
            starting.result()
    return seen


@pytest.mark.deep
def test_lock_has_one_holder_across_protocols(cluster, tmp_path):
    api, hosts, url = cluster.client(2), cluster.hosts(1), f'http://{cluster.nodes[2].listen}'
    workers = [curl(url, '/for-python', tmp_path / 'python'), python(hosts, '/for-python', tmp_path / 'python')]
    if shutil.which('java') and CURATOR.exists():
        workers += [curl(url, '/for-java', tmp_path / 'java'), java(hosts, '/for-java', tmp_path / 'java')]
    try:
        seen = watch_over(api, ('/for-python', '/for-java'), workers, cluster)
        for process in workers:
            printed, errors = process.communicate(timeout=patience(60))
            assert process.returncode == 0 and printed.split(), errors
        assert {'curl', 'python'} <= seen
    finally:
        for process in workers:
            process.kill()
            process.communicate()
        api.close()
