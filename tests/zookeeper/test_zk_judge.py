# SPDX-License-Identifier: Apache-2.0
"""Curlew gives the same answers as a real ZooKeeper: compared with recorded transcripts, and with a running
ZooKeeper if one is installed."""
import os
import pathlib

import pytest

from harness.needs import need
from harness.zookeeper import ensemble
from . import judge, script
from .differences import DIFFERENCES

HERE = pathlib.Path(__file__).parent
FIRST = int(os.environ.get('CURLEW_SEED') or 0)
SCRIPTS = 10000 if os.environ.get('CURLEW_LONG') else 300


@pytest.mark.parametrize('path', judge.TRANSCRIPTS, ids=lambda path: path.stem)
def test_answers_match_zookeepers_transcripts(daemon, path):
    told = script.read(path.read_text())
    steps = [step for step, _ in told]
    different = judge.differ(steps, told, script.play(daemon.port, f'/told-{path.stem}', steps))
    assert different is None, judge.show(steps, different)


@pytest.mark.optimised
@pytest.mark.parametrize('version', ensemble.VERSIONS)
def test_random_scripts_get_the_same_answers_as_from_zookeeper(daemon, tmp_path, version):
    need(f'zookeeper {version}')
    zookeeper = ensemble.quick(tmp_path / 'zookeeper', version).start()
    try:
        assert judge.hold(judge.Judge(zookeeper.port, daemon.port, version), range(FIRST, FIRST + SCRIPTS), most=1) == 0
    finally:
        zookeeper.stop()


def test_intended_differences_are_documented():
    guide = (HERE.parents[1] / 'docs' / 'zookeeper-compatibility.md').read_text()
    for known in DIFFERENCES:
        assert f'| {known.told} |' in guide
