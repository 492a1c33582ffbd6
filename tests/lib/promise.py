# SPDX-License-Identifier: Apache-2.0
"""Failures that a busy machine cannot explain. They fail `./dev ci` even in a test that it would retry or only report."""
import contextlib


class BrokenPromise(AssertionError):
    """The service violated one of its guarantees."""


@contextlib.contextmanager
def promised():
    """Turns every AssertionError inside into a BrokenPromise. Also works as a decorator."""
    try:
        yield
    except AssertionError as wrong:
        raise BrokenPromise(str(wrong)) from wrong
