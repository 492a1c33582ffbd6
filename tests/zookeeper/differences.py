# SPDX-License-Identifier: Apache-2.0
"""Intended differences between Curlew and ZooKeeper. Each has a row in docs/zookeeper-compatibility.md that begins
with the text in `told`."""
import re
from collections import Counter
from typing import Callable, NamedTuple


class Difference(NamedTuple):
    told: str
    meant: Callable  # (requests, ZooKeeper's answers, Curlew's answers) -> whether this explains the difference
    parts: bool = False  # the servers' states diverge afterwards
    only: str = ''  # the ZooKeeper version that it applies to; '' for both


def words(requests):
    """Yields the requests of a step, and the operations inside its transactions."""
    for name, *arguments in requests:
        yield name, *arguments
        if name in ('multi', 'multiRead'):
            yield from arguments[0]


def has(name):
    return lambda requests, theirs, ours: any(request[0] == name for request in requests)


def has_no_path(requests, theirs, ours):
    return any(len(request) > 1 and request[1] in ('', None) for request in words(requests))


def ends_a_session(requests, theirs, ours):
    return requests[0][0] == 'closeSession' and sorted(theirs) == sorted(ours)


def goes_by_the_old_list(requests, theirs, ours):
    """ZooKeeper checks a write against the old access list until the setACL before it is committed."""
    followed = any(request[0] == 'setACL' for request in requests[:-1])
    return followed and any(('-102' in their) != ('-102' in our) for their, our in zip(theirs, ours))


def lacks_the_stat(requests, theirs, ours):
    """The replies match once each create in a transaction is reduced to type 1 without a stat."""
    def plain(answers):
        return [re.sub(r'(?:(?<=ok )|(?<=; ))15 ("[^"]*") \[[^]]*]', r'1 \1', answer) for answer in answers]
    return any(name == 'multi' and has('create2')(rest[0], theirs, ours) for name, *rest in requests) and plain(theirs) == plain(ours)


def apart_from_null_lists(requests, theirs, ours):
    """Returns their answers, with ours for each transaction that both refuse for a null access list. ZooKeeper refuses it
    as a whole, and Curlew with a result for each operation."""
    operations = [operation for name, *rest in requests if name == 'multi' for operation in rest[0]]
    if not any(name.startswith('create') and rest[2] is None for name, *rest in operations):
        return theirs
    replies = (our for our in ours if ': event ' not in our)
    pairs = [(their, '' if ': event ' in their else next(replies, '')) for their in theirs]
    return [our if their.endswith(': -5') and ': ok error ' in our else their for their, our in pairs]


def has_a_null_list(requests, theirs, ours):
    return apart_from_null_lists(requests, theirs, ours) == ours


def shows_the_unreadable(requests, theirs, ours):
    return has('exists')(requests, theirs, ours) and any(': ok [' in their and our.endswith(': -102') for their, our in zip(theirs, ours))


def reports_the_unreadable(requests, theirs, ours):
    """ZooKeeper sends extra events about existing znodes. Scripts for 3.8 have hardly any unreadable znodes, so they
    still check these events."""
    rest = iter(theirs := apart_from_null_lists(requests, theirs, ours))
    return (any(request[0].startswith('setWatches') for request in requests) and theirs != ours and all(answer in rest for answer in ours) and
            all(re.search(': event (created|changed|children) ', answer) for answer in Counter(theirs) - Counter(ours)))


DIFFERENCES = [
    Difference('`check` outside of a transaction', has('check'), parts=True),
    Difference('writes right after a `setACL`', goes_by_the_old_list, parts=True),
    Difference('`checkWatches`', has('checkWatches'), only='3.8'),
    Difference('the empty path', has_no_path),
    Difference('events of the end of a session', ends_a_session),
    Difference('`exists` without the permission to read', shows_the_unreadable, parts=True, only='3.8'),  # 3.8 sets a watch
    Difference('`setWatches` without the permission to read', reports_the_unreadable, parts=True, only='3.9'),  # 3.9 uses up the watch
    Difference('`create2` in a transaction', lacks_the_stat, only='3.8'),
    Difference('a null access list in a transaction', has_a_null_list, only='3.9'),
]


def explain(step, theirs, ours, version):
    """Returns the known difference that explains the answers, or None."""
    return next((known for known in DIFFERENCES if known.only in ('', version) and known.meant(step.requests, theirs, ours)), None)
