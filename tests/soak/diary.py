# SPDX-License-Identifier: Apache-2.0
"""The record of a soak: which harm was done when, what has succeeded, and which promises were broken.

A client's failure is a finding, unless a harm that excuses it has lasted during the request."""
import collections
import contextlib
import dataclasses
import math
import re
import threading
import time

from harness.pace import leisure

TIMEOUT_S = round(leisure(10))  # of locks, sessions and members; the default
MOST_FINDINGS = 20

STOP = 'stop'      # a node stops cleanly
KILL = 'kill'      # a node ends without notice
HANG = 'hang'      # a node is silent, slow or cut off
SHORT = 'short'    # a node is short of space; that alone excuses no write
STALL = 'stall'    # there is no majority for a moment
OUTAGE = 'outage'  # there may be no majority for longer
FULL = 'full'      # the nodes that work and have room are no majority
FLOOD = 'flood'    # large writes overload the cluster
TOKEN = 'token'    # a token is revoked
DOWN = frozenset({STOP, KILL, HANG})
ANY = DOWN | {STALL, OUTAGE, FULL, FLOOD, TOKEN}
NOTICED_S = 1  # some harms are found by looking at the nodes, which takes this long
# These harms excuse only a failure that names them. kazoo has no error for a full disk.
SIGNS = {SHORT: r'full|507', FULL: r'full|507|OperationTimeoutError|not kept|history', TOKEN: r'401|unauthenticated|token is|new token'}


@dataclasses.dataclass
class Harm:
    kinds: set
    nodes: set  # the numbers of the nodes that it hits, one at a time
    begin: float
    end: float = math.inf

    def with_other(self, other):
        """Returns what follows if both come at the same time."""
        if self is other or len(self.nodes | other.nodes) < 2 or max(self.begin, other.begin) > min(self.end, other.end):
            return set()
        full = SHORT in self.kinds and other.kinds & (DOWN | {SHORT})
        return {FULL} if full else {OUTAGE} if self.kinds & DOWN and other.kinds & DOWN else set()


class Diary:
    def __init__(self, file):
        self.began = time.monotonic()
        self.file = file
        self.harms = []
        self.findings, self.closed = [], False
        self.successes, self.excused = collections.Counter(), collections.Counter()
        self._writing = threading.Lock()

    def note(self, text, shown=True):
        line = f'{time.strftime("%H:%M:%S", time.gmtime())} {time.monotonic() - self.began:7.1f}  {text}'
        with self._writing, open(self.file, 'a', encoding='utf-8') as file:
            print(line, file=file)
            if shown:
                print(line, flush=True)

    def begin(self, kinds, nodes=()):
        self.harms.append(harm := Harm(set(kinds), set(nodes), time.monotonic()))
        return harm

    @contextlib.contextmanager
    def harming(self, kinds, nodes=()):
        """The block must include the cluster's recovery."""
        harm = self.begin(kinds, nodes)
        yield harm
        harm.end = time.monotonic()

    def harms_during(self, since, until, tool=None):
        """Leaves out the troubles of single nodes that the tool has not used."""
        harms = [harm for harm in self.harms if harm.end >= since and harm.begin <= until]
        used = tool and tool.nodes_during(since, until)
        return set().union(*(harm.kinds - DOWN if used and not harm.nodes & used else harm.kinds for harm in harms),
                           *(one.with_other(other) for one in harms for other in harms))

    def share(self, tool, excuses, tail_s=0):
        """Returns the share of the time since the first harm in which one of these excuses holds."""
        first, now = self.harms[0].begin if self.harms else self.began, time.monotonic()
        moments = [first + (now - first) * step / 500 for step in range(500)]
        return sum(bool(self.harms_during(moment - tail_s, moment, tool) & excuses) for moment in moments) / len(moments)

    def finding(self, text):
        if not self.is_full():
            self.findings.append(text)
            self.note(f'FINDING {text}')

    def is_full(self):
        return self.closed or len(self.findings) >= MOST_FINDINGS

    def expect(self, condition, text):
        if not condition:
            self.finding(text)
        return condition

    def failure(self, actor, text, since, excuses):
        """Records the failure of a request that began at `since`."""
        seconds = time.monotonic() - since
        for pause_s in (0, NOTICED_S):
            time.sleep(pause_s)
            harms = self.harms_during(since, time.monotonic(), actor.tool)
            if any(re.search(SIGNS.get(harm, ''), str(text)) for harm in harms & excuses):
                self.excused[actor.name] += 1
                self.note(f'excused: {actor.name}: {text}', shown=False)
                return
        self.finding(f'{actor.name}: {text}, after {seconds:.1f} s with {", ".join(sorted(harms)) or "no fault"}')
