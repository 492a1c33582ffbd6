# SPDX-License-Identifier: Apache-2.0
"""The interface of a release is its offer/ and its replies.json. Only the newest release keeps them, because they contain
those of all earlier releases. record_release.py uses this module to check that, and to remove the older interface."""
import json
import re
import shutil

from . import accepted, comparison, replies

FILES = ('offer', 'replies.json')
KINDS = ('offer', 'reply')  # the lines of accepted.txt that are about these files


def read_replies(release):
    return json.loads((release / 'replies.json').read_text(encoding='utf-8'))


def losses(old, new):
    """Compares the interfaces in two directories. Returns {line: reason} for everything that only the old one has.
    The reason is from the old accepted.txt, or None if that does not accept the line."""
    parts, lines = (accepted.read(old, kind) for kind in KINDS)
    offered = {f'offer {line}': next((reason for part, reason in parts.items() if part in line), None)
               for line in comparison.differences(old / 'offer', new / 'offer')}
    return offered | {f'reply {line}': lines.get(line) for line in replies.all_differences(read_replies(old), read_replies(new))}


def require_contained(old, new):
    """Ends the program if the new interface lacks something of the old one that is not accepted. Otherwise prints
    the accepted differences, because no test demands their old form afterwards."""
    found = losses(old, new)
    if refused := [line for line, reason in found.items() if reason is None]:
        raise SystemExit('\n'.join([f'the new interface lacks parts of that in {old}:', *refused,
                                    f'Nothing was recorded. Restore these parts, or add each bug fix with its reason to {old / "accepted.txt"}.']))
    for line, reason in found.items():
        print(f'accepted: {line}\n    {reason}')


def without_interface(text):
    """Returns the text of an accepted.txt without the lines of KINDS, and without the reasons that only they have."""
    kinds = '|'.join(KINDS)
    text = re.sub(rf'^(?:#.*\n)+(?:[ \t]*(?:{kinds}) .*\n)+(?:\n|(?=#)|\Z)', '', text.rstrip() + '\n', flags=re.M)
    return re.sub(rf'^[ \t]*(?:{kinds}) .*\n', '', text, flags=re.M).rstrip() + '\n'


def remove(release):
    """Removes the interface of a release, and its accepted differences."""
    shutil.rmtree(release / 'offer')
    (release / 'replies.json').unlink()
    path = release / 'accepted.txt'
    if any(accepted.read(release, kind) for kind in KINDS):
        path.write_text(without_interface(path.read_text(encoding='utf-8')), encoding='utf-8')
