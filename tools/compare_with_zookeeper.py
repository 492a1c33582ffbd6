# SPDX-License-Identifier: Apache-2.0
"""Compares Curlew with a real ZooKeeper: both run the same scripts, and must give the same answers.

  ./dev python tools/compare_with_zookeeper.py [--seed N] [--seconds N]
      runs random scripts, and minimizes those whose answers differ
  ./dev python tools/compare_with_zookeeper.py --record FILE...
      runs the scripts of these transcripts, and writes ZooKeeper's answers into them

--zookeeper 3.8 or 3.9 selects the version; the default is 3.9."""
import argparse
import pathlib
import sys
import tempfile
import time

from harness.node import Daemon
from harness.zookeeper.ensemble import VERSIONS, missing, quick
from zookeeper.judge import Judge, hold, record, seeds_for


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument('--seed', type=int, default=time.time_ns() % 10**9)
    parser.add_argument('--seconds', type=float, default=60)
    parser.add_argument('--record', nargs='+', type=pathlib.Path, metavar='FILE')
    parser.add_argument('--zookeeper', choices=VERSIONS, default=VERSIONS[-1])
    options = parser.parse_args()
    if missing(options.zookeeper):
        sys.exit(f'no ZooKeeper to compare with: {missing(options.zookeeper)}')
    with tempfile.TemporaryDirectory() as directory:
        zookeeper = quick(f'{directory}/zookeeper', options.zookeeper).start()
        try:
            if options.record:
                for path in options.record:
                    record(zookeeper.port, path)
                return 0
            curlew = Daemon(f'{directory}/curlew').start()
            try:
                return 1 if hold(Judge(zookeeper.port, curlew.port, options.zookeeper), seeds_for(options.seed, options.seconds)) else 0
            finally:
                curlew.stop()
        finally:
            zookeeper.stop()


if __name__ == '__main__':
    sys.exit(main())
