# SPDX-License-Identifier: Apache-2.0
"""Waits for a condition, with a deadline that fits the machine."""
import time

from harness.pace import patience


def wait_until(condition, deadline_s=20, what='condition', details=None, every_s=0.01):
    """Polls until condition() is true and returns its value. The deadline is that for an idle machine. If it passes,
    the error names `what`, and shows the result of details()."""
    began = time.monotonic()
    while not (value := condition()):
        if time.monotonic() > began + patience(deadline_s):
            raise AssertionError(f'{what} did not come true in {time.monotonic() - began:.1f} s' + (f'\n{details()}' if details else ''))
        time.sleep(every_s)
    return value
