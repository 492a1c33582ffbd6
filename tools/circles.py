# SPDX-License-Identifier: Apache-2.0
"""Fails unless the files that call each other in a circle are exactly those that docs/architecture.md lists, and
unless each file calls only into its own folder and those before it in the table of folders.
Usage: circles.py BUILD. It reads the symbols of the object files, so a call through a pointer is not a call here."""
import collections
import pathlib
import re
import subprocess
import sys

SOURCE = pathlib.Path(__file__).resolve().parents[1]


def source_of(built):
    """Returns the source file of an object file. automake prefixes the target's name to objects with per-target
    flags."""
    return re.sub(r'([^/]*-)?([^/-]*)\.o$', r'\2.c', built)


def layer_of(path):
    return path.partition('/')[0]


def calls_in(build, layers):
    """Maps each file to the files whose symbols it uses. If several layers define a name, the file's own layer counts,
    and otherwise the lowest."""
    defined, used = collections.defaultdict(dict), collections.defaultdict(set)
    objects = [str(built.relative_to(build)) for layer in layers for built in (build / layer).rglob('*.o')]
    symbols = subprocess.run(['nm', '-gPA', *objects], cwd=build, capture_output=True, text=True, check=True).stdout
    files = {f'{built}:': source_of(built) for built in objects if (SOURCE / source_of(built)).exists()}
    for built, name, kind, *_ in map(str.split, symbols.splitlines()):
        if built in files and kind == 'U':
            used[files[built]].add(name)
        elif built in files:
            defined[name][layer_of(built)] = files[built]

    def definition(name, file):
        return defined[name].get(layer_of(file)) or defined[name][min(defined[name], key=layers.index)]

    return {file: {definition(name, file) for name in names if name in defined} for file, names in used.items()}


def reached_from(file, calls):
    reached, pending = set(), [file]
    while pending:
        found = calls.get(pending.pop(), set()) - reached
        reached |= found
        pending += found
    return reached


def circles_in(calls):
    reached = {file: reached_from(file, calls) for file in calls}
    return {frozenset(other for other in reached[file] if file in reached.get(other, ())) for file in calls} - {frozenset()}


def upward_calls(calls: dict[str, set[str]], folders: dict[str, int]) -> list[str]:
    """A header in a lower folder can declare a function of a higher one, so the includes do not show all of these."""
    rank = {file: folders[file.rpartition('/')[0] + '/'] for file in set(calls).union(*calls.values())}
    return sorted(f'{file} calls {other}, whose folder is later in the table' for file in calls for other in calls[file] if rank[other] > rank[file])


def main(build):
    document = (SOURCE / 'docs/architecture.md').read_text(encoding='utf-8')
    layers = re.findall(r'[a-z]+', re.search(r'\(`(base < .*?)`\)', document).group(1))
    rows = re.findall(r'^\| `([a-z/]+)` \| (.*?) \|', document.partition('## Circles')[2].partition('\n## ')[0], re.MULTILINE)
    listed = {frozenset(folder + name for name in re.findall(r'`(.*?)`', names)) for folder, names in rows}
    table = re.findall(r'^\| `([a-z/]+)` \|(.*)', document.partition('## Circles')[0], re.MULTILINE)
    folders = {folder: rank - ('as a part of' in rest) for rank, (folder, rest) in enumerate(table)}
    calls = calls_in(build, layers)
    found, upward = circles_in(calls), upward_calls(calls, folders)
    for fault in upward:
        print(fault)
    for circles, fault in ((found - listed, 'these files call each other; move a function to break the circle'),
                           (listed - found, 'docs/architecture.md lists a circle that does not exist')):
        for circle in circles:
            print(f'{fault}:', *sorted(circle))
    if found != listed or upward:
        sys.exit(1)
    print('circles: 1 passed')


if __name__ == '__main__':
    main(pathlib.Path(sys.argv[1]))
