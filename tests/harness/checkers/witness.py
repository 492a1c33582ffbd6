# SPDX-License-Identifier: Apache-2.0
"""Checks a history against its zxids.

Changes of the tree have consecutive zxids, and every reply names the zxid at which it was true. So the service
claims one order for all operations on all znodes, and only that order has to be checked. This is stronger than a
search for any order. It also covers what a search per znode cannot: transactions, local reads, and the total number
of changes."""
import bisect
import collections
import dataclasses

from harness.checkers.history import NOT_APPLIED, OK, REFUSED, UNKNOWN, Found, by_key, settled


@dataclasses.dataclass
class Effect:
    """A change of one znode that is known to have happened."""
    zxid: int
    found: Found | None  # the znode after the change; None if it was deleted or no reply shows it
    op: object           # the operation that made it; None if replies show only its version and zxid


class Timeline:
    """Everything known about one znode, in the order of the zxids."""

    def __init__(self, key, ops):
        self.key, self.ops = key, ops
        self.problems = []
        self.effects = {}
        self.writers = {op.value: op for op in ops if op.is_write and op.value is not None}
        self.hidden = [op for op in ops if op.is_write and op.outcome == UNKNOWN]
        self._acknowledged()
        self._observed()
        self.order = sorted(self.effects)

    def problem(self, text, *ops):
        shown = [str(op) for op in ops if op is not None]
        self.problems.append('\n    '.join([f'{self.key}: {text}', *shown]))

    def _acknowledged(self):
        for op in self.ops:
            if not op.is_write or op.outcome != OK:
                continue
            if op.zxid in self.effects:
                self.problem('two writes have one zxid', self.effects[op.zxid].op, op)
            elif op.found is not None and op.found.mzxid != op.zxid:
                self.problem('the zxid of a write is not the mzxid of its result', op)
            self.effects[op.zxid] = Effect(op.zxid, op.found, op)

    def _observed(self):
        """Checks that every state in a reply comes from exactly one write, and not from one that was refused or not
        applied."""
        shown = [op for op in self.ops if op.found is not None]
        for op in sorted(shown, key=lambda op: op.found.value is None):
            effect = self.effects.get(op.found.mzxid)
            if effect is None:
                self._explain(op)
            elif _is_delete(effect):
                self.problem('a znode is seen whose last change was a delete', effect.op, op)
            elif effect.found is None:
                effect.found = op.found  # part of a transaction whose result shows no znode
            elif not _agree(effect.found, op.found):
                self.problem(f'one zxid, two states: {effect.found}, {op.found}', effect.op, op)

    def _explain(self, op):
        writer = self.writers.get(op.found.value)
        if op.found.value is None:
            self.effects[op.found.mzxid] = Effect(op.found.mzxid, op.found, None)
        elif writer is None:
            self.problem('a value that no client wrote', op)
        elif writer.outcome in (NOT_APPLIED, REFUSED):
            self.problem('a write that was refused or not applied has taken effect', writer, op)
        else:
            self.problem('a write has happened twice, or at a zxid other than the reported one', writer, op)

    def last_effect(self, zxid):
        """Returns the last known change at or before `zxid`, or None."""
        at = bisect.bisect_right(self.order, zxid)
        return self.effects[self.order[at - 1]] if at else None

    def may_hide(self, op, kinds=('put', 'create', 'delete')):
        """Returns whether a write of these kinds with an unknown outcome may have taken effect before `op` returned."""
        return any(each.invoked < op.returned and each.kind in kinds for each in self.hidden)

    def check_states(self):
        """Checks that every reply shows the state at its own zxid."""
        for op in self.ops:
            if op.zxid is None or op.returned is None:
                continue
            if op.kind == 'get' and op.outcome == OK or op.outcome == REFUSED:
                self._check_state(op, self.last_effect(op.zxid))

    def _check_state(self, op, effect):
        if op.status == 409:
            if (effect is None or _is_delete(effect)) and not self.may_hide(op, ('put', 'create')):
                self.problem('a reply says that the znode exists, but no write had created it', op)
        elif op.status == 404:
            if effect is not None and not _is_delete(effect) and not self.may_hide(op, ('delete',)):
                self.problem('a reply says that the znode does not exist, but it had been created', effect.op, op)
        elif op.found is None:
            pass  # a 412 without the current state
        elif op.found.mzxid > op.zxid:
            self.problem('a reply shows something newer than its own zxid', op)
        elif effect is not None and effect.zxid > op.found.mzxid:
            self.problem('a reply shows a stale state: it lacks a change at or before its zxid',
                         effect.op, op)

    def check_versions(self):
        """Checks that between two known changes the version grows by one, plus at most the number of unknown writes."""
        before, between = None, 0
        for effect in (self.effects[zxid] for zxid in self.order):
            if _is_delete(effect):
                before, between = None, 0
            elif effect.found is None:
                between += 1
            else:
                hidden = _growth(before, effect.found) - between
                if not 0 <= hidden <= len(self.hidden):
                    self.problem(f'the version grew by {hidden} more than by the known writes, and '
                                 f'{len(self.hidden)} are unknown: {before}, {effect.found}',
                                 effect.op)
                before, between = effect.found, 0


def _growth(before, after):
    """Returns the number of changes between two observed states of a znode. `before` is None if it did not exist."""
    if before is None:
        return after.version
    told = None not in (before.czxid, after.czxid)
    if before.czxid != after.czxid if told else after.version <= before.version:
        return after.version + 1  # it was deleted and created again
    return after.version - before.version - 1


def _is_delete(effect):
    return effect.op is not None and effect.op.kind == 'delete'


def _agree(one, other):
    """Returns whether two observations of one state agree. A field that is None matches any value."""
    return all(a is None or b is None or a == b for a, b in zip(one, other))


def real_time(ops):
    """Checks that a reply's zxid is at least that of every reply that ended before its request began. For a
    successful write it must be greater. A local read may have a lower zxid."""
    problems, best = [], None
    events = []
    for op in ops:
        if op.zxid is None:
            continue
        if not op.local and op.outcome in (OK, REFUSED):
            events.append((op.invoked, 0, op))
        if op.returned is not None and op.outcome in (OK, REFUSED):
            events.append((op.returned, 1, op))
    for _, is_return, op in sorted(events, key=lambda event: event[:2]):
        if is_return:
            if best is None or op.zxid > best.zxid:
                best = op
        elif best is not None and (op.zxid < best.zxid or
                                   op.zxid == best.zxid and op.is_write and op.outcome == OK):
            problems.append(f'time runs backwards: the first of these was answered before the second '
                            f'was asked\n    {best}\n    {op}')
    return problems


def local_reads(ops):
    """Checks that local reads respect min_zxid, and that a node's state never goes back while its process runs."""
    problems, newest = [], {}
    events = []
    for op in ops:
        if op.local and op.outcome == OK:
            events += [(op.invoked, 0, op), (op.returned, 1, op)]
            if op.zxid < op.min_zxid:
                problems.append(f'older than min_zxid={op.min_zxid}: {op}')
    for _, is_return, op in sorted(events, key=lambda event: event[:2]):
        before = newest.get((op.node, op.boot))
        if is_return:
            if before is None or op.zxid > before.zxid:
                newest[op.node, op.boot] = op
        elif before is not None and op.zxid < before.zxid:
            problems.append(f'a node went back in time\n    {before}\n    {op}')
    return problems


def transactions(ops):
    """Checks that a transaction changes all its znodes at one zxid, and that no other write has this zxid."""
    problems, owners = [], {}
    zxids = collections.defaultdict(dict)
    for op in ops:
        if op.is_write and op.outcome == OK:
            owner = owners.setdefault(op.zxid, op)
            if owner is not op and (owner.group is None or owner.group != op.group):
                problems.append(f'two changes have one zxid\n    {owner}\n    {op}')
            if op.group is not None:
                zxids[op.group][op.zxid] = op
    for group, places in zxids.items():
        if len(places) > 1:
            problems.append('\n    '.join([f'transaction {group} happened in parts',
                                           *map(str, places.values())]))
    return problems


def total(ops, timelines, first_zxid, last_zxid):
    """Checks that the number of changes between the two zxids is that of the known writes, plus at most that of the
    unknown ones. So no write took effect twice, and no change happened without a write."""
    effects = {zxid: effect for timeline in timelines for zxid, effect in timeline.effects.items()}
    known = {zxid for zxid in effects if first_zxid < zxid}
    if known and max(known) > last_zxid:
        return [f'the last zxid is {last_zxid}, below that of {effects[max(known)].op}']
    hidden = {op.group or id(op) for op in ops if op.is_write and op.outcome == UNKNOWN}
    changes = last_zxid - first_zxid
    if len(known) <= changes <= len(known) + len(hidden):
        return []
    return [f'{changes} changes from zxid {first_zxid} to {last_zxid}, but {len(known)} are known to '
            f'have happened and {len(hidden)} are unknown']


def check(ops, first_zxid=None, last_zxid=None):
    """Returns a message for everything in the history that contradicts the order of the zxids. If the zxids before
    the first and after the last operation are given, it also checks the number of changes."""
    ops = settled(ops)
    timelines = [Timeline(key, own) for key, own in sorted(by_key(ops).items())]
    problems = real_time(ops) + local_reads(ops) + transactions(ops)
    for timeline in timelines:
        timeline.check_states()
        timeline.check_versions()
        problems += timeline.problems
    if first_zxid is not None:
        problems += total(ops, timelines, first_zxid, last_zxid)
    return problems
