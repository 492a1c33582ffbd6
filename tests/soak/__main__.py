# SPDX-License-Identifier: Apache-2.0
"""Runs a soak. The last line counts it as one test."""
import argparse
import contextlib
import logging
import pathlib
import random
import shutil
import sys
import tempfile
import traceback

import pytest

from harness.needs import need

from .day import Day
from .diary import FULL, SIGNS
from .holders import LOSS_S
from .troubles import ACCIDENTS

INSTALLED = 'a checkpoint of another node was installed'


def minutes(text):
    if not 0 < float(text) <= 24 * 60:
        raise argparse.ArgumentTypeError('give more than 0 and at most 1440 minutes')
    return float(text)


def print_shares(day):
    print(f'{"share of the time in which it excuses":<40}{"any failure":>14}{"a 507":>10}{"a lost lock":>14}')
    for tool in day.tools + day.confined:
        failure, full = (day.diary.share(tool, excuses) for excuses in (tool.excuses - set(SIGNS), {FULL}))
        print(f'{tool.name:<40}{failure:>14.0%}{full:>10.0%}{day.diary.share(tool, tool.loses, LOSS_S):>14.0%}')


def print_installs(day):
    """A soak without any has not tested what clients see when their node installs a checkpoint."""
    counts = {node: node.log_file.read_text(errors='replace').count(INSTALLED) for node in day.plant}
    print(f'installs of checkpoints: {sum(counts.values())} ({", ".join(f"{node}: {count}" for node, count in counts.items())})')


def soak(directory, seed, seconds, accidents):
    """Returns the findings."""
    need('root', 'git clone', 'network namespaces', 'mount namespace', 'certtool', 'curl', 'nginx', 'node')
    logging.basicConfig(filename=directory / 'kazoo.log', level=logging.INFO, format='%(asctime)s %(message)s')
    with contextlib.ExitStack() as stack:
        day = Day(directory, seed, seconds, accidents, stack)
        try:
            day.run()
        except Exception:  # noqa: B902 the day cannot go on
            day.diary.finding(traceback.format_exc())
        day.diary.closed = True  # the users that still run fail when the cluster is removed
        print(f'{"user":<50}{"successes":>10}{"excused":>10}')
        for name in sorted(actor.name for actor in day.actors):
            print(f'{name:<50}{day.diary.successes[name]:>10}{day.diary.excused[name]:>10}')
        print_shares(day)
        print_installs(day)
        return day.diary.findings


def main():
    parser = argparse.ArgumentParser('./dev soak', description='Uses a cluster with all kinds of clients while faults hit it, and checks the guarantees.',
                                     allow_abbrev=False)
    parser.add_argument('minutes', type=minutes, nargs='?', default=2, help='how long faults come; 2 by default')
    parser.add_argument('--seed', type=int, default=random.randrange(10**6), help='chooses the faults and operations; random by default')
    parser.add_argument('--only', action='append', choices=ACCIDENTS, metavar='ACCIDENT', help='after the first two, only this accident comes; may be repeated')
    parser.add_argument('--one-core', action='store_true', help='give all processes one core together, and do not lengthen the timeouts')
    options = parser.parse_args()
    directory = pathlib.Path(tempfile.mkdtemp(prefix='curlew-soak-'))
    print(f'./dev soak {options.minutes:g} --seed {options.seed}{" --one-core" * options.one_core}; the logs are in {directory}', flush=True)
    try:
        findings = soak(directory, options.seed, 60 * options.minutes, options.only or ACCIDENTS)
    except pytest.skip.Exception as reason:
        shutil.rmtree(directory)
        print(f'SKIPPED: {reason}\n1 skipped')
        return 0
    if not findings:
        shutil.rmtree(directory)
    for finding in findings:
        print(f'FAILED {finding.strip().splitlines()[0][:250]}')
    print(f'1 failed; the logs are in {directory}' if findings else '1 passed')
    return 1 if findings else 0


sys.exit(main())
