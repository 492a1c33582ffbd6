#!/bin/sh
# Checks that the names in the documents exist in the source: files and identifiers in `code style`, *mutants* in
# italics, and "oracles" in quotes. Prints every missing name, and fails if there is one. Arguments replace the
# default list of documents.
# $folders holds several words, and no file name in the tree contains a space.
# shellcheck disable=SC2013,SC2038,SC2086
set -u
cd "$(dirname "$0")/.." || exit 1
violations=0
source=$(mktemp)
trap 'rm -f "$source"' EXIT
missing() { printf '%s: there is no %s "%s"\n' "$1" "$2" "$3"; violations=1; }

folders=$(sed -n 's/.*(`\(base < [a-z <|]*\)`).*/\1/p' docs/architecture.md | tr -d '<|')
# All words in the source, except those in lines that begin with // or #.
find $folders tests -name '*.[ch]' -o -name '*.py' | xargs cat |
    grep -v '^ *\(//\|#\)' | grep -oE '[A-Za-z_][A-Za-z0-9_]*' | sort -u >"$source"

in_code_style() { sed '/^```/,/^```/d' "$1" | tr '\n' ' ' | grep -oE '`[^`]+`' | tr -d '`' | sort -u; }
is_file() { [ -e "$1" ] || [ -n "$(find $folders tests bench tools docs openapi dev -name "$1" -print -quit)" ]; }

[ $# -gt 0 ] || set -- docs/paxos.md docs/architecture.md tests/sim/README.md
for document in "$@"; do
    for name in $(in_code_style "$document" | grep -E '^[A-Za-z0-9_./-]+(\.(c|h|py|sh|md|yaml)|/)$'); do
        is_file "$name" || missing "$document" file "$name"
    done
    for name in $(in_code_style "$document" | grep -xE '[A-Za-z_][A-Za-z0-9_]*'); do
        grep -qx "$name" "$source" || [ -e "$name" ] || missing "$document" name "$name"
    done
    for name in $(grep -oE '(^|[^*])\*[a-z]+(_[a-z0-9]+)+\*' "$document" | tr -d '*( |' | sort -u); do
        grep -q "('$name'," tests/mutants/mutants.py || missing "$document" mutant "$name"
    done
    for name in $(grep -oE 'oracles? "[^.;|)]*' "$document" | grep -oE '"[a-z0-9-]+"' | sort -u); do
        grep -rqF "$name" tests/sim --include='*.c' || missing "$document" oracle "$(echo "$name" | tr -d '"')"
    done
done
exit $violations
