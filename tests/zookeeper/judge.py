# SPDX-License-Identifier: Apache-2.0
"""Compares Curlew with a real ZooKeeper: both run the same scripts, and must give the same answers.
tools/compare_with_zookeeper.py runs the comparison by hand."""
import itertools
import pathlib
import time

from harness.zookeeper.ensemble import VERSIONS
from . import random_script, script
from .differences import explain

TRANSCRIPTS = sorted((pathlib.Path(__file__).parent / 'golden').glob('*.txt'))
tops = itertools.count(1)


def differ(steps, theirs, ours, version=VERSIONS[-1]):
    """Returns the first step whose answers differ without a known reason, as (number, step, theirs, ours), or None.
    Stops comparing at a known difference after which the servers' states diverge."""
    for number, (step, (_, expected), (_, answers)) in enumerate(zip(steps, theirs, ours), 1):
        if expected == answers:
            continue
        known = explain(step, expected, answers, version)
        if known is None:
            return number, step, expected, answers
        if known.parts:
            return None
    return None


def show(steps, difference):
    """Formats the script up to the differing step, and both servers' answers to that step."""
    number, _, theirs, ours = difference
    return '\n'.join([*(script.write_step(step) for step in steps[:number]), '  ZooKeeper:', *(f'    {line}' for line in theirs),
                      '  Curlew:', *(f'    {line}' for line in ours)])


class Judge:
    def __init__(self, zookeeper, curlew, version):
        self.ports, self.version = (zookeeper, curlew), version

    def difference(self, steps):
        top = f'/{next(tops):07}'
        return differ(steps, *(script.play(port, top, steps) for port in self.ports), self.version)

    def shrink(self, steps):
        """Removes steps and requests as long as the answers still differ."""
        size = len(steps)
        while size > 0:
            at = 0
            while at < len(steps):
                less = steps[:at] + steps[at + size:]
                if less and self.difference(less):
                    steps = less
                else:
                    at += size
            size //= 2
        for at, step in enumerate(steps):
            for request in step.requests[1:] if len(step.requests) > 1 else ():
                less = step._replace(requests=tuple(other for other in steps[at].requests if other is not request))
                if self.difference(steps[:at] + [less] + steps[at + 1:]):
                    steps = steps[:at] + [less] + steps[at + 1:]
        return steps

    def report(self, steps, found):
        """Formats a shortened script and its difference, or the original script if no step can be removed."""
        short = self.shrink(steps[:found[0]])
        return show(short, self.difference(short) or found) if len(short) < found[0] else show(steps, found)


def record(port, path):
    """Runs the script of a transcript, and rewrites the file with the answers."""
    steps = [step for step, _ in script.read(path.read_text())]
    path.write_text(script.write(script.play(port, f'/{next(tops):07}', steps), script.comments(path.read_text())))


def seeds_for(first, seconds):
    """Yields consecutive seeds until the time is up."""
    limit = time.monotonic() + seconds
    return itertools.takewhile(lambda _: time.monotonic() < limit, itertools.count(first))


def hold(judge, seeds, most=20):
    """Runs random scripts, and returns how many of them differed."""
    different = count = 0
    for seed in seeds:
        steps = random_script.make(seed, judge.version)
        found = judge.difference(steps)
        count += 1
        if found:
            different += 1
            print(f'seed {seed}:\n{judge.report(steps, found)}\n', flush=True)
            if different == most:
                break
    print(f'{count} scripts, {different} of them differ')
    return different
