# SPDX-License-Identifier: Apache-2.0
"""Curlew gives the same answers as a real ZooKeeper: compared with recorded transcripts, and with a running
ZooKeeper if one is installed."""
import os
import pathlib
import time

import judge
import pytest
import script
from differences import DIFFERENCES

import ensemble

HERE = pathlib.Path(__file__).parent
LONG = os.environ.get('CURLEW_LONG')
SCRIPTS = 300  # fixed seeds, so that an unrelated change does not fail by chance


@pytest.mark.parametrize('path', judge.TRANSCRIPTS, ids=lambda path: path.stem)
def test_answers_match_zookeepers_transcripts(daemon, path):
    told = script.read(path.read_text())
    steps = [step for step, _ in told]
    different = judge.differ(steps, told, script.play(daemon.port, f'/told-{path.stem}', steps))
    assert different is None, judge.show(steps, different)


@pytest.mark.optimised
@pytest.mark.parametrize('version', ensemble.VERSIONS)
@pytest.mark.takes_turns
def test_random_scripts_get_the_same_answers_as_from_zookeeper(daemon, tmp_path, version):
    reason = ensemble.missing(version)
    if reason:
        pytest.skip(f'no real ZooKeeper to compare with: {reason}')
    seeds = judge.seeds_for(time.time_ns() % 10**9, 600) if LONG else range(SCRIPTS)
    zookeeper = ensemble.quick(tmp_path / 'zookeeper', version).start()
    try:
        assert judge.hold(judge.Judge(zookeeper.port, daemon.port, version), seeds, most=1) == 0
    finally:
        zookeeper.stop()


def test_intended_differences_are_documented():
    guide = (HERE.parents[1] / 'docs' / 'from-zookeeper.md').read_text()
    for known in DIFFERENCES:
        assert f'| {known.told} |' in guide
