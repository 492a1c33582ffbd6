# SPDX-License-Identifier: Apache-2.0
"""Measures how slow this machine is. Tests state their times for an idle machine with two cores, and waits scale
them by the slowness. It affects only timing, never what counts as correct."""
import os
import sys
import time

QUIET_S = 0.0025  # duration of one piece of work on an idle machine
SOAK_QUIET_S = 0.0012  # the soak's floods fill two cores of this speed
LOOK_S = 1
MOST = 12
VARIABLE = 'TESTS_SLOWNESS'


def queue():
    """Returns the one-minute load average per processor."""
    return os.getloadavg()[0] / os.cpu_count()


def runnable():
    """Returns the number of runnable processes at this moment, including this one."""
    with open('/proc/loadavg', encoding='ascii') as load:
        return int(load.read().split()[3].partition('/')[0])


def measure(quiet_s=QUIET_S):
    """Returns the larger of two figures: how many times longer a fixed piece of work takes than on an idle machine,
    and the runnable processes per processor. The load average is not used, because it counts processes that ended a
    minute ago."""
    pieces, processes, began = 0, 0, time.monotonic()
    while time.monotonic() < began + LOOK_S:
        sum(range(100000))
        processes += runnable()
        pieces += 1
    now = (time.monotonic() - began) / pieces / quiet_s
    return max(1, now, processes / pieces / os.cpu_count())


def slowness():
    """Returns 1 on an idle machine, up to MOST on a slow one. Measured once per run, and inherited by its processes."""
    if VARIABLE not in os.environ:
        os.environ[VARIABLE] = f'{min(measure(), MOST):.1f}'
    return float(os.environ[VARIABLE])


def patience(seconds):
    """Scales a timeout for work to finish. Also considers the current load, which may have risen since the
    measurement."""
    return seconds * max(slowness(), min(queue(), MOST))


def longest(seconds: float) -> float:
    """Scales a timeout that is computed at import, before the load of the tests has begun. It must fit any load."""
    return seconds * MOST


def leisure(seconds):
    """Scales a deadline that a client must meet, such as its session timeout. A busy machine delays each of the
    client's steps, but there are few, so slowness counts at most threefold."""
    return seconds * min(slowness(), 3)


if __name__ == '__main__':
    print(max(slowness(), round(min(measure(SOAK_QUIET_S), MOST), 1)) if '--soak' in sys.argv else slowness())
