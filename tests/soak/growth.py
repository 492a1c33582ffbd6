# SPDX-License-Identifier: Apache-2.0
"""Checks that the memory and the descriptors of long-lived processes do not grow."""
import collections
import os
import pathlib
import re
import subprocess

Sample = collections.namedtuple('Sample', 'kib descriptors')
ALLOWED = Sample(kib=6144, descriptors=16)
# With fewer samples, the first ones may come before the first flood has filled the buffers, or before the clients have moved in.
# The last one may come right after a flood.
ENOUGH, ALLOWED_AT_FIRST = 36, Sample(kib=49152, descriptors=300)


def measure(pid):
    """Counts neither the page cache nor the database, because both follow the limit. Core dumps leave out the database (`dd`)."""
    regions = re.findall(r'^Anonymous: +(\d+) kB$.*?^VmFlags:(.*?)$', pathlib.Path(f'/proc/{pid}/smaps').read_text(encoding='utf-8'), re.M | re.S)
    return Sample(sum(int(kib) for kib, flags in regions if 'dd' not in flags.split()), len(os.listdir(f'/proc/{pid}/fd')))


def describe(node):
    """Lists the node's descriptors and connections."""
    files = subprocess.run(['ls', '-l', f'/proc/{node.process.pid}/fd'], capture_output=True, text=True, check=False).stdout
    return f'{node}:\n{files}{node.cluster.network.spaces[node.number].run("ss", "-taneo", "exclude", "time-wait")}'


class Growth:
    def __init__(self):
        self.samples = collections.defaultdict(list)

    def sample(self, name, process):
        self.samples[name, process.pid].append(measure(process.pid))

    def check(self, diary):
        """Compares the lowest samples in the last third of each process's life with the highest ones in its first third."""
        for (name, _), samples in self.samples.items():
            if not (third := len(samples) // 3):
                continue
            early, late = Sample(*map(max, zip(*samples[:third]))), Sample(*map(min, zip(*samples[-third:])))
            diary.note(f'{name}, {len(samples)} samples: from {early} to {late}', shown=len(samples) >= ENOUGH)
            for unit, before, after, allowed in zip(Sample._fields, early, late, ALLOWED if len(samples) >= ENOUGH else ALLOWED_AT_FIRST):
                diary.expect(after <= before + allowed, f'{name} has grown from {before} to {after} {unit}')
