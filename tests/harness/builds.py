# SPDX-License-Identifier: Apache-2.0
"""Chooses between the build with sanitizers and the optimised one, for each test. Starting a node costs three times as
much with ASan, and the tests start many nodes. So a usual run has the sanitizers in the nodes that
the tests of a file share, and in the commands. The nodes that a test starts itself are the optimised build."""
import os
import pathlib
from typing import NamedTuple

from harness.schedule import suite_of

ALWAYS = {'cli', 'rest', 'zookeeper'}  # these suites get the sanitizers in every run
NEVER = {'containers', 'soak', 'suite'}  # these build their own programs
# These limit a node's memory, or load it as far as the optimised build can go.
AT_THE_LIMIT = {'cluster/test_cramped.py', 'cluster/test_full_links.py', 'cluster/test_large_writes.py', 'cluster/test_overload.py',
                'crash/test_memory_share.py', 'crash/test_room.py'}
LEAK_CHECKED = {'test_copies.py', 'test_lock_fence.py', 'test_values.py'}
# Looking for leaks is half the cost of each call of `curlew`. ASan replaces %b with the name of the program.
IGNORE_LEAKS = f'include_if_exists="{pathlib.Path(__file__).with_name("%b.asan")}"'


class Choice(NamedTuple):
    curlewd: str  # for shared nodes and for subcommands; `curlew` is in its directory
    own_nodes: str
    asan_options: str


class Builds:
    def __init__(self, sanitized: str, optimised: str, every_node: bool) -> None:
        self.sanitized, self.optimised, self.every_node = sanitized, optimised, every_node
        self.asan_options = os.environ.get('ASAN_OPTIONS', '')

    def choose(self, path: pathlib.Path) -> Choice:
        """Returns the programs for the tests of a file."""
        suite = suite_of(path)
        can_be_sanitized = suite not in NEVER and f'{suite}/{path.name}' not in AT_THE_LIMIT
        sanitized = can_be_sanitized if self.every_node else suite in ALWAYS
        checks_leaks = suite == 'cli' and (self.every_node or path.name in LEAK_CHECKED)
        return Choice(self.sanitized if sanitized else self.optimised,
                      self.sanitized if sanitized and self.every_node else self.optimised,
                      self.asan_options if checks_leaks else f'{self.asan_options}:{IGNORE_LEAKS}')
