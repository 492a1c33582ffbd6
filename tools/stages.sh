# shellcheck shell=bash
# shellcheck disable=SC2154 # `dev`, which sources this file, has $python
# Runs the stages of jobs.sh, and counts and reports their results.

passed=0
failed=0
skipped=0
results= # directory with the log of the current stage, and the lines for the summary
repeat=  # the command that repeats a failure

begin_run() {
    results=$(mktemp -d)
    touch "$results/summary"
    trap 'rm -rf "$results"' EXIT
    trap 'exit 130' INT # otherwise the run would continue: pytest handles SIGINT and exits as if a test had failed
}

# count_of WORDS LOG: adds up the numbers before WORDS in closing lines, such as "3 passed, 1 skipped in 2s".
count_of() {
    { grep -aE '^([a-z]+: )?[0-9]+ (passed|failed|skipped|error|xfailed)' "$2" | grep -oE "[0-9]+ ($1)" || true; } |
        awk '{n += $1} END {print n + 0}'
}

# record NAME STATUS LOG: counts the tests in a log. A log without counts is one test.
record() {
    local good bad
    good=$(count_of passed "$3") bad=$(count_of 'failed|error' "$3")
    skipped=$((skipped + $(count_of skipped "$3")))
    if [ "$2" -ne 0 ]; then
        failed=$((failed + (bad > 0 ? bad : 1)))
        echo "failed: $1" >>"$results/summary"
    elif ! grep -qE '[0-9]+ (passed|skipped|xfailed)' "$3"; then
        good=1
    fi
    passed=$((passed + good))
    grep -aE '^(FAILED|ERROR|FAIL):? ' "$3" | cut -c1-300 | sed -n '1,10s/^/  /p' >>"$results/summary" || true
}

clock() { printf '%d:%02d' $(($1 / 60)) $(($1 % 60)); }

# stage NAME COMMAND...: runs a command, and shows its output only if a test has failed. If COMMAND is a function, it must
# return the failures of its steps itself, because `set -e` has no effect in it.
stage() {
    local log=$results/stage.log status=0 began=$SECONDS
    printf '   %s ... ' "$1"
    ("${@:2}") >"$log" 2>&1 || status=$?
    echo "$([ $status -eq 0 ] && echo ok || echo FAILED), $(clock $((SECONDS - began)))"
    record "$1" $status "$log"
    if [ $status -ne 0 ]; then
        tail -n 200 "$log"
    else
        sed -nE 's/^(SKIPPED|image:)/      &/p' "$log"
    fi
}

# Runs a stage, and ends the run if it fails, because the next stages would test an older build.
build_stage() {
    local before=$failed
    stage "$@"
    [ "$failed" -eq "$before" ] || { summary; exit 1; }
}

# Names the failed tests again, because a CI service may show only the end of the output.
summary() {
    echo
    cat "$results/summary"
    [ "$failed" -eq 0 ] || [ -z "$repeat" ] || echo "To repeat it: $repeat"
    [ "$skipped" -eq 0 ] || echo "skipped: $skipped"
    echo "$passed passed, $failed failed"
    [ "$failed" -eq 0 ]
}

# make_check BUILD ARGUMENT...: runs automake's tests, and prints the logs of the failed ones. The last line counts each
# program as one test, and each file of pytest by its tests. Many tests mostly wait, so two run on each processor.
make_check() {
    local log=$results/make.log status=0 result name
    build_tree "$1" -j$((2 * $(nproc))) "${@:2}" 2>&1 | tee "$log" | sed -uE '/^(=+$|# [A-Z]+:|Testsuite summary|See \.)/d' || status=$?
    while IFS=': ' read -r result name; do
        [ "$result" = PASS ] || tail -n 60 "$1/${name%.py}.log" | sed -E '/^(FAILED|ERROR) /!s/^/    /' >&2
        [[ $name == *.py ]] && grep -aE '^[0-9]+ (passed|failed|skipped|error)' "$1/${name%.py}.log" && continue
        case $result in PASS) echo '1 passed' ;; SKIP) echo '1 skipped' ;; *) echo '1 failed' ;; esac
    done < <(grep -aE '^(PASS|SKIP|FAIL|ERROR): ' "$log") >"$log.counts"
    echo "check: $(count_of passed "$log.counts") passed, $(count_of 'failed|error' "$log.counts") failed," \
        "$(count_of skipped "$log.counts") skipped"
    return $status
}

# keep_files PYTEST...: keeps the files of failed tests in a directory for this stage, because pytest keeps only those
# of its last few runs.
keep_files() {
    local status=0 files
    files=$(mktemp -d "${TMPDIR:-/tmp}/curlew-failed-XXXX")
    PYTEST_DEBUG_TEMPROOT=$files "$@" || status=$?
    [ $status -ne 0 ] || rm -rf "$files"
    return $status
}
