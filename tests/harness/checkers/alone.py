# SPDX-License-Identifier: Apache-2.0
"""A command for `curlew lock` that detects whether another command runs under the same lock."""

# The kernel detects an overlap: descriptor 9 stays locked as long as any process of a command is alive.
SCRIPT = '''exec 9>>{0}/inside
flock -n 9 || echo "$CURLEW_FENCE $(tail -n 3 {0}/runs)" >>{0}/overlap
echo "$CURLEW_FENCE" >>{0}/runs
exec sleep {1:.3f}'''


def script(directory, seconds):
    """Returns the shell script. All commands under one lock must use the same directory."""
    return SCRIPT.format(directory, seconds)


def tokens(directory):
    """Returns the fencing tokens of all commands that ran, in order. Fails if two commands overlapped, or if the
    tokens do not strictly increase."""
    overlap, found = directory / 'overlap', [int(line) for line in (directory / 'runs').read_text(encoding='utf-8').split()]
    assert not overlap.exists(), f'two commands ran under one lock; tokens: {overlap.read_text(encoding="utf-8")}'
    assert found == sorted(set(found)), f'tokens do not grow: {found}'
    return found
