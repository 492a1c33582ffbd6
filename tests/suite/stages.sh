# shellcheck shell=bash
# shellcheck disable=SC2154 # `dev`, which sources this file, has $python and the lists of packages
# The stages of `./dev check` and `./dev test`, and how their results are counted and reported.

# ---- Stages --------------------------------------------------------------------------------------

passed=0
failed=0
skipped=0
unsteady=0
failed_stages=()
lanes=() # process groups that run stages in the background
results= # directory with each stage's log and, when it has ended, its duration and exit status

begin_run() {
    results=$(mktemp -d)
    trap 'for lane in "${lanes[@]}"; do kill -- "-$lane" 2>/dev/null || true; done; rm -rf "$results"' EXIT
    trap 'exit 130' INT # otherwise the run would continue: pytest handles SIGINT and exits as if a test had failed
}

result_of() { echo "$results/${1//[^A-Za-z0-9]/-}"; }

# run_stage NAME COMMAND...: runs a stage and saves its result. If COMMAND is a function, it must return the failures of
# its steps itself, because `set -e` has no effect in it.
run_stage() {
    local file status=0 TIMEFORMAT='%0R s; CPU: %0U s user, %0S s system'
    file=$(result_of "$1")
    echo "$1" >>"$results/stages"
    shift
    { time "$@" >"$file.log" 2>&1; } 2>"$file.seconds" || status=$?
    echo "$status" >"$file.status"
}

count_of() { (grep -oE "$1" "$2" || true) | tr -cd '0-9\n' | awk '{n+=$1} END {print n+0}'; }

# Adds the counts from automake's and pytest's summaries in a log to the totals.
add_counts() {
    passed=$((passed + $(count_of '^# PASS: +[0-9]+' "$1") + $(count_of '[0-9]+ passed' "$1")))
    skipped=$((skipped + $(count_of '^# SKIP: +[0-9]+' "$1") + $(count_of '[0-9]+ skipped' "$1")))
    unsteady=$((unsteady + $(count_of '[0-9]+ unsteady' "$1")))
    failed=$((failed + $(count_of '^# (FAIL|ERROR|XPASS): +[0-9]+' "$1") + $(count_of '[0-9]+ (failed|error)' "$1")))
}

# Waits for a stage in the background. If all background jobs end without its result, the stage has failed.
await_stage() {
    until [ -f "$1.status" ]; do
        if [ -z "$(jobs -rp)" ] && [ ! -f "$1.status" ]; then
            echo 'the stage did not finish' >>"$1.log"
            echo 'not known' >"$1.seconds"
            echo 1 >"$1.status"
        fi
        sleep 0.2
    done
}

# Prints a stage's result and counts its tests. A failed stage without a failed test counts as one failure.
report_stage() {
    local file before=$failed
    file=$(result_of "$1")
    await_stage "$file"
    echo "== $1"
    add_counts "$file.log"
    if [ "$(cat "$file.status")" -ne 0 ]; then
        [ "$failed" -gt "$before" ] || failed=$((failed + 1))
        failed_stages+=("$1")
        tail -n 150 "$file.log"
    else
        grep -qE '^# PASS:|[0-9]+ passed' "$file.log" || passed=$((passed + 1))
        ! grep -qE '^(UNSTEADY|REPORTED)' "$file.log" || tail -n 150 "$file.log"
    fi
    grep -E '^SKIPPED|skipped:|^image:' "$file.log" | sort | uniq -c || true
    echo "   $(cat "$file.seconds")"
    touch "$file.reported"
}

stage() {
    run_stage "$@"
    report_stage "$1"
}

# Builds the programs, and ends the run if that fails, because the other stages would test an older build.
build_stage() {
    [ -x build/curlewd ] || echo './dev: building, which takes half a minute the first time'
    configure_tree build CFLAGS='-O2 -g' -- --enable-werror
    stage 'build' build_tree build
    [ "$failed" -eq 0 ] || { summary; exit 1; }
}

# in_background COMMAND...: starts a lane, which runs the stages of COMMAND in parallel with the others.
in_background() {
    set -m # gives the lane its own process group
    "$@" >/dev/null &
    lanes+=($!)
    set +m
}

# Lowers the priority of this lane, because its stages use the CPU all the time. With an even lower priority, other work
# on the machine would starve them.
stay_behind_others() { renice -n 3 -p "$BASHPID"; }

# Reports the remaining background stages, each when it ends.
report_rest() {
    local name running
    while running=$(jobs -rp); do
        if read -r name; then
            [ -f "$(result_of "$name").reported" ] || report_stage "$name"
        elif [ -n "$running" ]; then
            sleep 0.2
        else
            break
        fi
    done <"$results/stages"
    lanes=()
}

# Prints the ten slowest tests, from the durations that pytest and unit_tests have logged.
slowest_tests() {
    echo 'slowest tests:'
    find "$results" -name '*.log' -exec grep -hE '^[0-9.]+s (call|setup|teardown) ' {} + | sort -rnu | head -n 10
}

# Names the failed tests again, because a CI service may show only the end of the output.
summary() {
    local name
    for name in "${failed_stages[@]}"; do
        echo "failed: $name"
        grep -E '^(FAILED|ERROR|FAIL:?) ' "$(result_of "$name").log" | cut -c1-300 | sed -n '1,10s/^/  /p' || true
    done
    [ "$unsteady" -eq 0 ] || echo "UNSTEADY: $unsteady passed only on a retry; see above, and fix them"
    echo "$passed passed, $failed failed, $skipped skipped"
    [ "$failed" -eq 0 ] && [ ${#failed_stages[@]} -eq 0 ]
}

# measure_machine DURATION: measures how slow the machine is, and prints the expected duration. It runs once before all
# stages, because they load the machine themselves.
measure_machine() {
    TESTS_SLOWNESS=$("$python" tests/lib/pace.py)
    export TESTS_SLOWNESS
    echo "$1 on an idle machine with two cores; this one is $TESTS_SLOWNESS times slower at the moment"
}

# ---- Style ---------------------------------------------------------------------------------------

check_format() { git ls-files '*.c' '*.h' | xargs clang-format --dry-run -Werror; }

# Each version of clang-format and of the linters finds different faults, so only those of Debian 12 are used.
style_stages() {
    run_stage 'tidy: layering, sizes, marks' sh tests/tidy.sh
    run_stage 'circles between files' "$python" tests/circles.py build
    if [[ $(clang-format --version) == *'version 14.'* ]]; then
        run_stage 'format' check_format
        run_stage 'linters' tests/lint.sh
    else
        run_stage 'format, linters' echo '0 passed, 2 skipped: format and linters need the versions of Debian 12 (clang 14)'
    fi
}

# ---- Unit tests, and builds with sanitizers ------------------------------------------------------

# Matches the failures that are never retried or tolerated: crashes, sanitizer reports, and broken promises (see
# tests/lib/promise.py).
broken_promise='Sanitizer|runtime error:|^E +([a-z.]+)?BrokenPromise|assertion failed|ended with -(4|6|7|8|11)\b'

# make_tests BUILD PROGRAMS: runs test programs. Prints the duration of those that take a second or more, in pytest's
# format.
make_tests() {
    local timed="bash -c 'TIMEFORMAT=\"%Rs call     \$\$0\"; time \"\$\$0\"'" status=0
    build_tree "$1" check-TESTS -j4 LOG_COMPILER="$timed" TESTS="$2" TEST_SUITE_LOG="$results/make$BASHPID.log" || status=$?
    find "$1/tests" -name '*.log' -exec grep -hE '^[1-9][0-9.]*s call ' {} + || true
    return $status
}

# unit_tests BUILD VARIABLE: builds and runs the programs in a variable of tests/local.mk. As in second_chance, up to
# three failed programs are retried once.
unit_tests() {
    local log status=0 failures
    log=$(mktemp -p "$results")
    make_tests "$1" "\$($2)" >"$log" 2>&1 || status=$?
    mapfile -t failures < <(sed -n 's/^FAIL: //p' "$log")
    if [ $status -ne 0 ] && [ ${#failures[@]} -ge 1 ] && [ ${#failures[@]} -le 3 ] &&
        ! (cd "$1" && grep -qE "$broken_promise|exception|exit status: 1[23][0-9]" "${failures[@]/%/.log}") &&
        make_tests "$1" "${failures[*]}" >"$log.again" 2>&1; then
        sed -E 's/^FAIL: /UNSTEADY: /; s/^# FAIL: +([0-9]+)/\1 unsteady/' "$log"
        cat "$log.again"
        return 0
    fi
    cat "$log"
    return $status
}

build_asan() {
    configure_tree build-asan CC=clang CFLAGS='-O1 -g' -- --enable-werror --enable-sanitizers=address,undefined &&
        build_tree build-asan && build_tree build-asan all-tests
}

build_tsan() {
    configure_tree build-tsan CFLAGS='-O1 -g' -- --enable-werror --enable-sanitizers=thread &&
        build_tree build-tsan && build_tree build-tsan threaded-tests
}

sanitized() {
    ASAN_OPTIONS=detect_leaks=1:abort_on_error=0 UBSAN_OPTIONS=print_stacktrace=1 TSAN_OPTIONS=halt_on_error=1 "$@"
}

# ---- Tests with real processes -------------------------------------------------------------------

# keep_files PYTEST...: keeps the files of failed tests in a directory for this stage, because pytest keeps only those
# of its last few runs.
keep_files() {
    local status=0 files
    files=$(mktemp -d "${TMPDIR:-/tmp}/curlew-failed-XXXX")
    PYTEST_DEBUG_TEMPROOT=$files "$@" || status=$?
    [ $status -ne 0 ] || rm -rf "$files"
    return $status
}

# second_chance PYTEST...: retries failed tests once, one at a time, because a stalled machine can make a correct test
# fail. The first failure is still shown. There is no retry after a broken promise or more than three failures.
second_chance() {
    local kept status=0
    kept=$(mktemp -d -p "$results")
    set -- keep_files "$@" --durations=10 --durations-min=1 -o addopts= -o cache_dir="$kept/cache"
    "$@" >"$kept/first" 2>&1 || status=$?
    # xdist appends the group to a test's name. Remove it, or pytest would not find the test and would rerun all of
    # them.
    [ ! -f "$kept/cache/v/cache/lastfailed" ] || sed -i -E 's/@[^]"@]*": true/": true/' "$kept/cache/v/cache/lastfailed"
    if [ "$status" -eq 1 ] && [ "$(grep -cE '^(FAILED|ERROR) ' "$kept/first")" -le 3 ] &&
        ! grep -qE "$broken_promise" "$kept/first" &&
        "$@" -n 0 --last-failed --last-failed-no-failures none >"$kept/second" 2>&1; then
        sed -E 's/^(FAILED|ERROR) /UNSTEADY: /; s/([0-9]+) (failed|errors?)/\1 unsteady/g' "$kept/first"
        cat "$kept/second"
        status=0
    else
        cat "$kept/first"
    fi
    return $status
}

long=no # yes: run all tests, and for longer

# pytest_with BUILD MARKS ARGUMENT...: runs several tests in parallel, each with its own daemons.
pytest_with() {
    local build=$1 marks=$2
    shift 2
    [ $long = yes ] || marks="not long${marks:+ and $marks}"
    CURLEWD=$PWD/$build/curlewd second_chance "$python" -m pytest -q -rsfE -m "$marks" -n 4 --dist loadfile "$@"
}

# Runs those tests of the first release that have changed since, against the current programs, with the old pytest.ini
# and conftest.py.
old_tests() {
    local found tests
    found=$("$python" tests/upgrades/old_tests.py) || return
    mapfile -t tests <<<"$found"
    PYTHONPATH=tests/upgrades pytest_with build '' --dist load -p accepted "${tests[@]}"
}

# Runs real clusters in network namespaces. For a user other than root, it first enters a user namespace.
cluster_tests() {
    local inside=()
    [ "$(id -u)" -eq 0 ] || ! unshare --user --map-root-user true 2>/dev/null ||
        inside=(unshare --user --map-root-user --mount --net --pid --fork --kill-child --mount-proc
            sh -c 'ip link set lo up && exec "$@"' sh)
    CURLEWD=$PWD/build/curlewd "$1" "${inside[@]}" "$python" -m pytest -q -rsfE -n 3 --dist loadgroup "${@:2}"
}

# Derives a number from the commit's hash, so that each commit is tested with new seeds.
commit_seed() { echo $((0x$(git rev-parse HEAD 2>/dev/null | cut -c1-12 || echo 1))); }

# only_promises PYTEST...: runs tests whose failures do not fail the run, unless they show a broken promise. Other
# failures are printed with the command that repeats them.
only_promises() {
    local log status=0
    log=$(mktemp -p "$results")
    keep_files "$@" --durations=10 --durations-min=1 -o addopts= >"$log" 2>&1 || status=$?
    if [ "$status" -ne 1 ] || grep -qE "$broken_promise" "$log"; then
        cat "$log"
        return $status
    fi
    sed -E "s#^(FAILED|ERROR) ([^] ]*\[[^]]*\]|[^ ]*)#REPORTED: CURLEW_SEED=$CURLEW_SEED $python -m pytest -m '' '\2'#
        s/([0-9]+) (failed|errors?)/\1 reported/g" "$log"
}

# Runs one slice of the long tests and of the tests with a seed. Slice and seed depend on the commit.
slice_tests() {
    local files
    mapfile -t files < <(grep -rlE 'mark\.long|def test.*\bseed\b' tests --include='test_*.py')
    # Keep the image for the container stage, which comes next.
    CURLEW_KEEP_IMAGE=yes CURLEW_SEED=$(($(commit_seed) % 1000000)) cluster_tests only_promises -m '' --slice "$(git rev-list --count HEAD)" "${files[@]}"
}

# Runs the container tests. Without a Docker engine, they report that they were skipped.
container_tests() {
    if docker version >/dev/null 2>&1; then
        require_packages mmdebstrap
        docker compose version >/dev/null 2>&1 || require_packages docker-compose
    fi
    pytest_with build '' -n 0 tests/containers
}

# ---- The simulator -------------------------------------------------------------------------------

only_stood_still=12 # SIM_LIVENESS of tests/sim/world.h

# simulate_mode MODE SECONDS: runs the seeds of this commit. A cluster that makes no progress breaks no promise, so here
# that is only reported. With the fixed seeds (usual_seeds) it is a failure.
simulate_mode() {
    local status=0
    build/tests/sim/sim --mode "$1" --seed "$(commit_seed)" --seconds "$2" || status=$?
    [ $status -eq $only_stood_still ] || return $status
    echo "REPORTED: a simulated cluster made no progress in mode $1; the line with FAIL has the command that repeats it"
}

# simulate SECONDS: runs all four modes, two at a time.
simulate() {
    build_tree build tests/sim/sim || return
    export -f simulate_mode commit_seed
    export only_stood_still
    printf '%s\n' safety liveness power quiet | xargs -P 2 -I MODE bash -c "simulate_mode MODE $1"
}

usual_seeds() { build_tree build tests/sim/sim && build/tests/sim/sim; }

mutants() {
    build_tree build tests/mutants/sim &&
        "$python" tests/mutants/mutants.py run build/tests/mutants/sim "$@"
}

# Lists the lines of the core and the driver that the simulator does not reach with a fixed set of seeds.
find_marks() {
    build_tree build tests/sim/marks &&
        "$python" tests/sim/marks.py build "$@"
}

# ---- The tarball ---------------------------------------------------------------------------------

# Checks that the tarball contains every tracked file, and that it builds, installs and uninstalls. A few unit tests run
# to show that they find their files.
check_tarball() {
    local few
    few=$(echo tests/unit/{base/test_map,paxos/test_core,storage/state/test_tree,edge/test_busy,api/test_query,server/test_options})
    build_tree build distcheck AM_MAKEFLAGS="check_PROGRAMS='$few' TESTS='$few'" DISTCHECK_CONFIGURE_FLAGS=CFLAGS=-O0 || return
    tar tf build/curlew-*.tar.xz | sed 's|^[^/]*/||' | sort >build/packed
    git ls-files | sort | comm -13 build/packed - >build/forgotten
    sed 's/$/: not in the tarball/' build/forgotten
    [ ! -s build/forgotten ]
}

# ---- The runs ------------------------------------------------------------------------------------

# check_choice PYTEST...: exits if the arguments select no test, because parallel pytest does not report an unknown
# name.
check_choice() {
    local found
    found=$("$python" -m pytest --collect-only -q -o addopts= "$@" 2>&1) || {
        tail -n 5 <<<"$found"
        echo './dev check: no test matches; tests marked long or optimised are left out' >&2
        exit 64
    }
}

run_check() {
    begin_run
    require_packages "${build_packages[@]}" "${test_packages[@]}"
    # Leave out the slow files: the failure tests in test_operations.py take a minute, and so does building the first
    # release.
    [[ " $*" == *tests/* ]] || set -- tests/{rest,cli,zookeeper,upgrades} --ignore=tests/{rest/test_operations,upgrades/test_rolling,upgrades/test_switch,upgrades/test_old_copies}.py "$@"
    measure_machine 'Three minutes'
    build_stage
    check_choice -m 'not long and not optimised' "$@" # after the build, because collecting some tests needs the programs
    in_background checking_stages
    stage 'REST, command, ZooKeeper' pytest_with build 'not optimised' "$@"
    report_rest
    summary
}

checking_stages() {
    stay_behind_others
    style_stages
    run_stage 'unit tests, fuzz corpora' unit_tests build check_PROGRAMS
    run_stage 'simulator' simulate 5
}

# The stages that mostly use the CPU: builds, and the simulator, whose time is virtual. The first build keeps the normal
# priority, because foreground stages wait for it.
computing_stages() {
    run_stage 'ASan, UBSan: build' build_asan
    stay_behind_others
    run_stage 'TSan: build' build_tsan
    run_stage 'ASan, UBSan: fuzz corpora' sanitized unit_tests build-asan REPLAYS
    style_stages
    run_stage 'simulator: usual seeds' usual_seeds
    run_stage 'ASan, UBSan: simulator' sanitized build-asan/tests/sim/sim --seconds 15
    run_stage 'simulator: every line of the core and the driver' find_marks
    if [ $long = no ]; then run_stage 'simulator: mutants' mutants; else run_stage 'simulator: mutants' mutants "$(commit_seed)"; fi
    run_stage 'simulator: fresh seeds' simulate "$([ $long = no ] && echo 25 || echo 600)"
    run_stage 'distcheck' check_tarball
}

# The stages with whole clusters, which spend most of their time waiting.
cluster_stages() {
    run_stage 'gcc: cluster' cluster_tests second_chance -m "$([ $long = yes ] || echo 'not long')" tests/cluster
    [ $long = yes ] || run_stage 'gcc: a slice of the long tests' slice_tests
    run_stage 'containers' container_tests
}

run_test() {
    [[ $* == '' || $* == --long ]] || { usage >&2; exit 64; }
    begin_run
    require_packages "${build_packages[@]}" "${test_packages[@]}" "${zookeeper_packages[@]}"
    unpack_promtool
    [ "${1:-}" != --long ] || { long=yes; export CURLEW_LONG=1; }
    measure_machine "$([ $long = no ] && echo 'About 35 minutes' || echo Hours)"
    build_stage
    in_background computing_stages
    in_background cluster_stages
    stage 'gcc: console' pytest_with build '' tests/console
    stage 'gcc: crash, upgrades, the suite itself' pytest_with build '' tests/crash tests/upgrades tests/suite
    stage 'gcc: measurements of REST, command, ZooKeeper' pytest_with build optimised tests/rest tests/cli tests/zookeeper
    stage 'gcc: old tests that have changed' old_tests
    report_stage 'ASan, UBSan: build'
    stage 'ASan, UBSan: unit tests' sanitized unit_tests build-asan UNIT_TESTS
    stage 'ASan, UBSan: REST, command, ZooKeeper' sanitized pytest_with build-asan 'not optimised' tests/rest tests/cli tests/zookeeper
    report_stage 'TSan: build'
    stage 'TSan: unit tests' sanitized unit_tests build-tsan THREADED_TESTS
    # Threads interact in requests that wait or stream, and with many concurrent clients. Other tests add little for
    # TSan.
    local threaded=(tests/rest/test_{connections,long_poll,bound_sessions,sessions,watch,export}.py tests/zookeeper/test_zk_order.py)
    [ $long = no ] || threaded=(tests/rest)
    stage 'TSan: REST' sanitized pytest_with build-tsan 'not optimised' "${threaded[@]}"
    report_rest
    slowest_tests
    summary
}
