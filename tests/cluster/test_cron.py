# SPDX-License-Identifier: Apache-2.0
"""Cron jobs on ten machines that must run exactly once: with curl and an Idempotency-Key, and with `curlew lock --keep`."""
import os
import pathlib
import random
import signal
import subprocess
import time

import pytest

from harness.loopback import CLIENT_PORT
from harness.node import binary, environment
from harness.pace import leisure, patience

MACHINES = 10
MINUTES = 60 if os.environ.get('CURLEW_LONG') == '1' else 6
# Each machine has its own name, so the key is its own too.
SCRIPT = '''minute=$(date +%H%M)
for node in $nodes; do
  curl -q -fsm 20 -d "$(hostname)" -H "Idempotency-Key: $(hostname)-$minute" "http://$node/v1/locks/jobs/minutes/$minute?ttl=1h" && break
done | ( read -r token && ./report; exit )'''
WORDS = {'hostname': 'echo $MACHINE', 'date': 'echo $MINUTE', 'report': 'echo $MINUTE $MACHINE >>runs'}


class Machine:
    """A machine that runs cron jobs, with its own name and clock."""

    def __init__(self, cluster, directory, number):
        self.name, self.directory = f'machine{number}', directory
        self.space = cluster.network.add_host()
        self.nodes = [f'{node.address}:{CLIENT_PORT}' for node in cluster]
        self.job = None

    def run(self, minute, chance):
        """Starts the script, with the nodes in random order."""
        line = f"nodes='{' '.join(chance.sample(self.nodes, len(self.nodes)))}' {SCRIPT}"
        self.job = subprocess.Popen(
            [*self.space.prefix(), 'dash', '-c', line], cwd=self.directory, pass_fds=[self.space.descriptor],
            start_new_session=True, env=environment(MACHINE=self.name, MINUTE=f'{minute:04}',
                                                    PATH=f'{self.directory}:{os.environ["PATH"]}'))

    def die(self):
        """Kills the job without closing its connections: the link goes down first."""
        self.space.run('ip', 'link', 'set', 'client', 'down')
        os.killpg(self.job.pid, signal.SIGKILL)

    def end(self):
        self.job.wait(patience(90))
        self.space.run('ip', 'link', 'set', 'client', 'up')


def strike(cluster, machines, chance):
    """Kills or terminates a node (most often the leader), kills a machine, or does nothing. Returns the killed
    machine, or None."""
    what = chance.choice(['kill', 'terminate', 'machine', 'nothing'])
    victim = chance.choice([cluster.leader(), *cluster]) if what != 'machine' else chance.choice(machines)
    time.sleep(chance.random() * 0.1)
    if what == 'machine':
        victim.die()
        return victim
    if what != 'nothing':
        getattr(victim, what)()
    return None


@pytest.mark.long
def test_a_job_runs_on_one_machine_each_minute(make_cluster, tmp_path, seed):
    """Nodes and machines die. A simulated minute lasts until the jobs of all ten machines have ended."""
    for word, text in WORDS.items():
        (tmp_path / word).write_text(f'#!/bin/sh\n{text}\n')
        (tmp_path / word).chmod(0o755)
    cluster, chance = make_cluster(3).start(), random.Random(seed)
    machines = [Machine(cluster, tmp_path, number) for number in range(MACHINES)]
    winners = set()
    for minute in range(MINUTES):
        for machine in machines:
            machine.run(minute, chance)
        dead = strike(cluster, machines, chance)
        for machine in machines:
            machine.end()
        cluster.heal()
        cluster.wait_ready()
        held, = cluster[1].ask('GET', f'/v1/locks/jobs/minutes/{minute:04}').json['held']
        runs = [line.split()[1] for line in (tmp_path / 'runs').read_text().splitlines() if line.startswith(f'{minute:04}')]
        assert len(runs) <= 1, (minute, runs, held)
        assert runs == [held['value']] or (runs == [] and dead is not None and held['value'] == dead.name), (minute, runs, held)
        winners.update(runs)
    assert len(winners) > 1
    cluster.check_logs()


# Name, interval, --keep and duration of each job, in minutes. The last one takes longer than --keep.
JOBS = [('short', 5, 3.5, 0), ('long', 15, 13, 10), ('overlong', 15, 5, 10)]


def start_job(machine, minute, job, minute_s):
    """Runs the crontab line. The job logs when it begins and ends."""
    name, _, keep, duration = job
    script = f'echo begin {minute} >>{name}; sleep {max(0.01, duration * minute_s)}; echo end {minute} >>{name}'
    return subprocess.Popen(
        [*machine.space.prefix(), pathlib.Path(binary()).parent / 'curlew', 'lock', '--keep', f'{keep * minute_s * 1000:.0f}ms',
         f'/jobs/{name}', '--', 'sh', '-c', script],
        cwd=machine.directory, pass_fds=[machine.space.descriptor], stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT, env=environment(CURLEW_URL=','.join(machine.nodes), HOME=str(machine.directory)))


@pytest.mark.long
def test_jobs_with_keep_run_exactly_once_for_an_hour(make_cluster, tmp_path, seed):
    """The clocks of the machines differ by up to half a minute, and the leader restarts every quarter of an hour."""
    cluster, chance, minute_s = make_cluster(3).start(), random.Random(seed), leisure(2)
    machines = [Machine(cluster, tmp_path, number) for number in range(MACHINES)]
    for machine in machines:
        chance.shuffle(machine.nodes)
    started, began = [], time.monotonic()
    for minute in range(0, 60, 5):
        for late, machine in zip(sorted(chance.uniform(0, 0.5) for _ in machines), chance.sample(machines, MACHINES)):
            time.sleep(max(0, began + (minute + late) * minute_s - time.monotonic()))
            started += [(job[0], minute, start_job(machine, minute, job, minute_s)) for job in JOBS if minute % job[1] == 0]
        if minute % 15 == 5:
            time.sleep(minute_s)
            cluster.leader().terminate()
            cluster.heal()
    ends = {}
    for name, minute, process in started:
        ends.setdefault((name, minute), []).append((process.communicate(timeout=patience(90))[0], process.returncode))
    for name, interval, _, _ in JOBS:
        minutes = range(0, 60, interval)
        assert (tmp_path / name).read_text() == ''.join(f'begin {minute}\nend {minute}\n' for minute in minutes), name
        for minute in minutes:
            assert sorted(ends[name, minute]) == [(b'', 0)] + [(b'', 1)] * (MACHINES - 1), (name, minute)
    cluster.check_logs()
