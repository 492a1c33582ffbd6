#!/usr/bin/env bash
# Runs the usual linter of each language over all tracked files and prints every finding.
set -euo pipefail
export LC_ALL=C
cd "$(dirname "${BASH_SOURCE[0]}")/.."

[ $# -eq 0 ] || { echo 'Usage: tools/lint.sh' >&2; exit 64; }

llvm=$(sed -nE 's/^llvm=([0-9]+).*/\1/p' dev)
linters=(clang-tidy shellcheck flake8 mypy tsc eslint gofmt go-vet javac)
python=/usr/bin/python3
scratch=$(mktemp -d)
trap 'rm -rf "$scratch"' EXIT

# A release archive has no list of tracked files: there, all files count that no tool has generated.
all_files() {
    { git ls-files 2>/dev/null || find -- * \( -path 'build*' -o -name autom4te.cache -o -name configure \) -prune -o -type f -print; } |
        while IFS= read -r file; do [ ! -f "$file" ] || echo "$file"; done | sort
}

files_for() {
    case $1 in
    clang-tidy) sed -n '/\.c$/p' ;;
    shellcheck) xargs -d '\n' awk 'FNR == 1 && (/^#!.*[\/ ](ba|da)?sh( |$)/ || FILENAME ~ /\.sh$/) {print FILENAME} {nextfile}' ;;
    flake8) sed -n '/\.py$/p' ;;
    mypy) sed -n '/^tests\//d; /^bench\//d; /^tools\//d; /\.py$/p' ;;
    tsc) sed -n '/^tests\//d; /\.m\?js$/p' ;;
    eslint) sed -n '/^console\//d; /\.m\?js$/p' ;;
    gofmt) sed -n '/\.go$/p' ;;
    go-vet) sed -n '/\/generated_client\.go$/d; /\/mock_issuer\.go$/d; /^tools\/kubernetes\//d; /\.go$/p' ;; # their tests get the packages that they need, and vet them
    javac) sed -n '/^examples\/.*\.java$/p; /^tests\/examples\/.*\.java$/p' ;; # the others need ZooKeeper's or Curator's libraries
    esac <"$scratch/files"
}

# The compiler flags are those of the build, so clang's own warnings are findings, too.
run_clang_tidy() {
    [ -f build/compile_commands.json ] || { echo 'build/compile_commands.json is missing: run ./dev build'; return 1; }
    xargs -d '\n' -P "$(nproc)" -n 16 "clang-tidy-$llvm" --quiet --config-file=tools/lint/clang-tidy.yaml -p build --extra-arg=-O0 |
        sed -E "/: note: /d; s|^($PWD/build/)?\.\./||"
}

# A file outside a module is a program. The modules need a newer Go than that of Debian 12.
run_go_vet() {
    local file module status=0
    while IFS= read -r file; do
        module=$(cd "$(dirname "$file")" && go env GOMOD)
        if [ "$module" = /dev/null ]; then go vet "$file" || status=1; else dirname "$module" >>"$scratch/modules"; fi
    done
    [ -s "$scratch/modules" ] && "$python" tests/harness/go.py usable || return $status
    while IFS= read -r module; do
        go -C "$module" vet ./... 2>&1 | sed -E "s|^(vet: )?(\./)?|$module/|" || status=1
    done < <(sort -u "$scratch/modules")
    return $status
}

# Reads names of files and prints findings as FILE:LINE:TEXT.
run_linter() {
    case $1 in
    clang-tidy) run_clang_tidy ;;
    shellcheck) xargs -d '\n' shellcheck --external-sources --format=gcc --exclude=SC2016 ;; # awk and sed have a $ of their own
    flake8) xargs -d '\n' -P "$(nproc)" -n 64 "$python" -m flake8 --jobs=1 --config=tools/lint/python.ini ;;
    mypy) xargs -d '\n' "$python" -m mypy --config-file=tools/lint/python.ini --cache-dir=build/mypy --no-error-summary ;;
    tsc) printf 'tools/lint/%s.json\n' tsconfig strict | xargs -n 1 tsc --pretty false --project |
        sed -E 's/^([^ (]+)\(([0-9]+),([0-9]+)\)/\1:\2:\3/' ;;
    eslint) NODE_PATH=/usr/share/nodejs xargs -d '\n' eslint --no-eslintrc --config tools/lint/eslint.json --format unix ;;
    gofmt) xargs -d '\n' gofmt -l | sed 's/$/:1: not formatted; run gofmt -w/' ;;
    go-vet) run_go_vet ;;
    javac) xargs -d '\n' javac -Xlint:all -Werror -d "$scratch/classes" ;;
    esac
}

# Prints the findings of a linter. If it fails without a finding, or cannot run (xargs returns 124 or
# more), prints its whole output.
print_findings() {
    local output=$scratch/output status=0
    files_for "$1" >"$scratch/input"
    [ -s "$scratch/input" ] || return 0
    run_linter "$1" <"$scratch/input" >"$output" 2>&1 || status=$?
    sed -nE "s|^($PWD/)?([^ :][^:]*:[0-9]+:.*)|\2|p" "$output" | sort -u | tee "$scratch/findings"
    if [ "$status" -ge 124 ] || { [ "$status" -ne 0 ] && [ ! -s "$scratch/findings" ]; }; then
        cat "$output"
        echo "lint: $1 did not work"
    fi
}

all_files >"$scratch/files"
for linter in "${linters[@]}"; do print_findings "$linter"; done | tee "$scratch/report"
[ ! -s "$scratch/report" ] || exit 1
echo 'lint: 1 passed'
