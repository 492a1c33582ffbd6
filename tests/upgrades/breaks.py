# SPDX-License-Identifier: Apache-2.0
"""Reads breaks.txt, which lists the deliberate breaks of the previous release's interface."""
import pathlib
import re

FILE = pathlib.Path(__file__).with_suffix('.txt')


def read(kind: str, file: pathlib.Path = FILE) -> list[str]:
    """Returns the breaks of one kind: `offer` or `reply`."""
    found = []
    for number, line in enumerate(file.read_text(encoding='utf-8-sig').splitlines(), 1):
        if parts := re.fullmatch(r'(offer|reply)\s+(\S.*?)\s+#\s*\S.*', line.strip()):
            found += [parts[2]] if parts[1] == kind else []
        elif line.strip() and not line.strip().startswith('#'):
            raise ValueError(f'{file}:{number}: write "offer TEXT  # REASON" or "reply TEXT  # REASON"')
    return found


def check(kind: str, differences: list[str], file: pathlib.Path = FILE) -> None:
    """Fails if a difference is not listed, or if a listed break does not occur."""
    listed = read(kind, file)
    wrong = [f'{kind} {line}' for line in differences if line not in listed]
    wrong += [f'listed, but not broken: {line}' for line in listed if line not in differences]
    assert not wrong, '\n'.join([f'Restore these parts of the previous release, or list each with its reason in {file}:', *wrong])


def clear() -> None:
    """Keeps only the comments, because the interface of a new release includes its breaks."""
    lines = FILE.read_text(encoding='utf-8').splitlines(keepends=True)
    FILE.write_text(''.join(line for line in lines if line.startswith('#')), encoding='utf-8')
