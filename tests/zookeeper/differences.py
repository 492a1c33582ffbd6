# SPDX-License-Identifier: Apache-2.0
"""What Curlew says otherwise than ZooKeeper 3.8, on purpose. The reasons stand in docs/from-zookeeper.md, in the row that begins as
`told` says."""
from typing import Callable, NamedTuple


class Difference(NamedTuple):
    told: str
    meant: Callable  # (requests of the step, what ZooKeeper says, what Curlew says) -> whether this is why they differ
    parts: bool = False  # what the two know differs from then on


def words(requests):
    """Those of a step, and those inside of transactions."""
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
    """The server that prepares changes learns of a list only when it is committed."""
    followed = any(request[0] == 'setACL' for request in requests[:-1])
    return followed and any(('-102' in their) != ('-102' in our) for their, our in zip(theirs, ours))


DIFFERENCES = [
    Difference('`check` outside of a transaction', has('check'), parts=True),
    Difference('writes right after a `setACL`', goes_by_the_old_list, parts=True),
    Difference('`checkWatches`', has('checkWatches')),
    Difference('the empty path', has_no_path),
    Difference('events of the end of a session', ends_a_session),
]


def explain(step, theirs, ours):
    """The known reason, or None."""
    return next((known for known in DIFFERENCES if known.meant(step.requests, theirs, ours)), None)
