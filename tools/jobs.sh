# shellcheck shell=bash
# shellcheck disable=SC2154 # `dev`, which sources this file, has $python and the lists of packages
# What `./dev test`, `./dev check`, `./dev coverage` and the jobs of `./dev ci` run.
source tools/stages.sh
unset PYTHONDONTWRITEBYTECODE # without its cache, each of pytest's many processes needs seconds to start

usual_jobs=(build soak sim sanitize http2 cluster system clients upgrades timed containers rotate)
# Minutes for one turn on two idle cores, with the caches of an earlier run. A job that takes longer does not fail.
declare -A budgets=([build]=2 [soak]=3 [sim]=2 [sanitize]=10 [http2]=1 [cluster]=3 [system]=2 [clients]=3 [upgrades]=2 [timed]=1 [containers]=1 [rotate]=1 [release]=45)

long=no # yes: run the long tests too, and many tests for longer
turns=4
turn= # K/N: run only this part of the tests that take turns
slice= # the job rotate runs this slice of the long tests; it also chooses the part of the job http2
whole=no # yes: all usual jobs run, so some stages may rest
seed= # the first seed of the simulator, and the seed of the long tests
api_suites=(tests/rest tests/cli tests/zookeeper)
# The long tests of these files build packages or machines, which takes longer than a whole slice.
release_files=(tests/containers/test_{machines,newcomer,packages,release,takeover}.py)

# ---- Builds and style ----------------------------------------------------------------------------

build_gcc() { configure_release && build_tree build && build_tree build upgrade-tools compile_commands.json; }

# Compiles everything again, because `./dev test` accepts warnings. With the same flags, ccache repeats them quickly.
build_without_warnings() {
    configure_release && find build -name released -prune -o -name '*.o' -exec rm {} + &&
        build_tree build all-tests compile_commands.json WERROR= 2>&1 | tee "$results/warnings" &&
        ! grep -E '\[-W[a-z]|: warning: ' "$results/warnings" | grep -v '^make'
}

build_asan() {
    configure_tree build-asan CC=clang CFLAGS='-O1 -g' -- --enable-werror --enable-sanitizers=address,undefined &&
        build_tree build-asan all-tests
}

build_tsan() {
    configure_tree build-tsan CFLAGS='-O1 -g' -- --enable-werror --enable-sanitizers=thread && build_tree build-tsan threaded-tests
}

sanitized() {
    ASAN_OPTIONS=detect_leaks=1:abort_on_error=0:${ASAN_OPTIONS:-} UBSAN_OPTIONS=print_stacktrace=1 TSAN_OPTIONS=halt_on_error=1 "$@"
}

# Looking for leaks is half the cost of each call of `curlew`. ASan replaces %b with the name of the program.
ignoring_leaks_of_curlew() {
    echo detect_leaks=0 >"$results/curlew.asan"
    ASAN_OPTIONS=include_if_exists=$results/%b.asan "$@"
}

check_format() { git ls-files '*.c' '*.h' | xargs clang-format --dry-run -Werror; }

# Each version of clang-format and of the linters finds different faults, so only those of Debian 12 are used.
style_stages() {
    stage 'tidy: layering, sizes, marks' sh tools/tidy.sh
    stage 'circles between files' "$python" tools/circles.py build
    if [[ $(clang-format --version) == *'version 14.'* ]]; then
        stage 'format' check_format
        stage 'linters' tools/lint.sh
    else
        stage 'format, linters' printf 'SKIPPED: format and linters need the versions of Debian 12 (clang 14)\n2 skipped\n'
    fi
}

check_tarball() {
    build_tree build distdir distdir=packed || return
    git ls-files | sort | comm -13 <(find build/packed -type f -printf '%P\n' | sort) - >"$results/forgotten"
    rm -rf build/packed
    sed 's/$/: not in the tarball/' "$results/forgotten"
    [ ! -s "$results/forgotten" ]
}

# ---- Tests with real processes -------------------------------------------------------------------

# Measures how slow the machine is, once before all stages, because they load the machine themselves.
measure_machine() {
    TESTS_SLOWNESS=$("$python" tests/harness/pace.py)
    export TESTS_SLOWNESS
    echo "Timeouts are $TESTS_SLOWNESS times those for an idle machine."
}

# pytest_with BUILD MARKS ARGUMENT...: runs several tests in parallel, each with its own daemons.
pytest_with() {
    local build=$1 marks=$2
    shift 2
    [ $long = yes ] || marks="not long${marks:+ and $marks}"
    CURLEWD=$PWD/$build/curlewd keep_files "$python" -m pytest -q -rsfE -m "$marks" ${turn:+"--turn=$turn"} -n 4 --dist loadfile "$@"
}

# old_tests RELEASE [TURN]: runs those tests of a release that have changed since, with today's programs.
old_tests() {
    local part=${2:-1/1} found tests
    found=$(run_python tests/upgrades/old_tests.py "$1" | split -n "r/$part") || return
    [ -n "$found" ] || return 0
    mapfile -t tests <<<"$found"
    turn='' PYTHONPATH=tests/upgrades pytest_with build '' --dist load -p accepted --release="$PWD/$1" ${2:+--partial} "${tests[@]}" ||
        [ $? -eq 5 ] # all of them are long
}

# Runs real clusters in network namespaces. For a user other than root, it first enters a user namespace.
cluster_tests() {
    local inside=()
    [ "$(id -u)" -eq 0 ] || ! unshare --user --map-root-user true 2>/dev/null ||
        inside=(unshare --user --map-root-user --mount --net --pid --fork --kill-child --mount-proc
            sh -c 'ip link set lo up && exec "$@"' sh)
    CURLEWD=$PWD/build/curlewd keep_files "${inside[@]}" "$python" -m pytest -q -rsfE ${turn:+"--turn=$turn"} -n 4 --dist loadgroup "$@"
}

# slice_tests [OPTION]...: runs one slice of the long tests and of the tests with a seed.
slice_tests() {
    local files
    mapfile -t files < <(grep -rlE 'mark\.long|def test.*\bseed\b' tests --include='test_*.py' |
        grep -vxF "$(printf '%s\n' "${release_files[@]}")" | sort)
    CURLEW_SEED=$seed cluster_tests -m '' --slice "$slice" "$@" "${files[@]}"
}

# soak [MINUTES] [--seed N]: its processes end with their namespace, however it ends.
soak() {
    as_root unshare --pid --fork --kill-child --mount-proc env "PYTHONPATH=$PWD/tests" "CURLEWD=${CURLEWD:-$PWD/build/curlewd}" \
        ${TESTS_SLOWNESS:+"TESTS_SLOWNESS=$TESTS_SLOWNESS"} "$python" -B -m soak "$@"
}

soak_if_root() {
    if unshare --pid --fork true 2>/dev/null; then soak "$@"; else printf 'SKIPPED: the soak needs root and namespaces\n1 skipped\n'; fi
}

# ---- The simulator -------------------------------------------------------------------------------

# simulate FACTOR: runs the seeds of this commit in all four modes, two at a time. With factor 1, each mode takes about
# 15 seconds. The numbers are counts, not times, so that every machine runs the same seeds.
simulate() {
    build_tree build tests/sim/sim &&
        printf -- '--mode %s --count %d\n' power $((24 * $1)) quiet $((80 * $1)) safety $((420 * $1)) liveness $((480 * $1)) |
        xargs -P 2 -L 1 build/tests/sim/sim --seed "$seed"
}

mutants() {
    build_tree build tests/mutants/sim &&
        "$python" tests/mutants/mutants.py "$1" build/tests/mutants/sim "$2"
}

# Lists the lines of the core and the driver that the simulator does not reach with a fixed set of seeds.
find_marks() {
    build_tree build tests/sim/marks &&
        "$python" tests/sim/marks.py build "$@"
}

# ---- The jobs ------------------------------------------------------------------------------------

recent_changes() { git log -20 --format= --name-only | grep -E "^($(IFS='|'; echo "$*"))"; }

# Prints a number from 0 to 3. It shifts against the turn, so that over time each quarter meets each turn.
quarter() { echo $(((slice + slice / turns) % turns)); }

# is_due QUARTER PATH...: succeeds if a costly stage must run. In a whole run, that is only for a quarter of the commits,
# and after recent changes of these paths.
is_due() {
    if [ $whole = no ] || [ "$(quarter)" -eq "$1" ] || [ -n "$(recent_changes "${@:2}")" ]; then return 0; fi
    echo "   the tests for $2 rest at this commit; they run if you name the job"
    return 1
}

job_build() {
    stage 'gcc, without warnings' build_without_warnings
    style_stages
    stage 'the tarball is complete' check_tarball
    build_stage 'clang, with ASan and UBSan' build_asan
    build_stage 'gcc, with TSan' build_tsan
}

job_soak() {
    build_stage 'build the releases' "$python" tests/harness/released.py
    stage 'a bad day' soak_if_root "$([ $long = no ] && echo 2 || echo 60)" --seed "$seed"
}

job_sim() {
    stage 'every line of the core and the driver' find_marks
    if [ $long = no ]; then stage 'mutants' mutants turn "${turn:-1/1}"; else stage 'mutants' mutants run "$seed"; fi
    stage 'fresh seeds' simulate "$([ $long = no ] && echo 1 || echo 40)"
}

# Three fuzz targets are slow with ASan, so they take turns there. Prints those that this turn leaves out.
resting_fuzzers() {
    [ -z "$turn" ] || printf 'tests/fuzz/fuzz_%s\n' conversation journal checkpoint | sed "${turn%/*}d" | xargs
}

# unsanitized_files KEPT...: ASan doubles the cost of a test, so each commit sanitizes a quarter of the files, those that
# were changed recently, and those that are named. Prints the others.
unsanitized_files() {
    [ -n "$turn" ] || return 0
    printf '%s\n' tests/{zookeeper,cli,rest}/test_*.py | awk "NR % $turns != $(quarter)" |
        grep -vxF "$(recent_changes tests; printf '%s\n' "$@")"
}

job_sanitize() {
    local leak_checked=(tests/cli/test_{values,copies,lock_fence}.py)
    # Threads interact during startup, in logins, in requests that wait or stream, and with many concurrent clients. Other tests add little for TSan.
    local threaded=(tests/rest/test_{watch,sessions,export,bound_sessions,long_poll,connections,hanging_files,crowds,long_reads,starting,http2_locks}.py tests/zookeeper/test_zk_{order,login*}.py)
    local quick plain
    mapfile -t quick < <(sed -n '/^QUICK_TESTS/,/[^\\]$/p' tests/local.mk | grep -oE 'tests/(rest|zookeeper)/\w+\.py')
    mapfile -t plain < <(unsanitized_files "${quick[@]}")
    [ $long = no ] || { leak_checked=(tests/cli/test_*.py); threaded=(tests/rest); }
    build_stage 'ASan: build' build_asan
    stage 'ASan: unit tests, fuzz corpora' sanitized make_check build-asan check-TESTS "TESTS=\$(filter-out $(resting_fuzzers),\$(UNIT_TESTS))"
    stage 'ASan: simulator' sanitized build-asan/tests/sim/sim --count 2
    stage 'ASan: leaks of curlew' sanitized pytest_with build-asan 'not optimised' "${leak_checked[@]}"
    # The slowest files are in tests/zookeeper, so it comes first. `./dev test` runs the quick tests for every commit.
    stage 'REST, command, ZooKeeper, partly with ASan' ignoring_leaks_of_curlew sanitized pytest_with build-asan 'not optimised' -n 6 \
        tests/{zookeeper,cli,rest} "${leak_checked[@]/#/--ignore=}" "${quick[@]/#/--takes-turns=}" "${plain[@]/#/--unsanitized=}"
    build_stage 'TSan: build' build_tsan
    stage 'TSan: unit tests' sanitized make_check build-tsan check-TESTS 'TESTS=$(THREADED_TESTS)'
    stage 'TSan: REST' sanitized pytest_with build-tsan 'not optimised' --all-take-turns "${threaded[@]}"
}

# A turn has a quarter of the files, and the slice chooses an eighth of their tests.
job_http2() {
    local files=(tests/rest/test_{access,acl,history,multi,undo,watch}*.py
        tests/rest/test_{audit,backup,bound_sessions,browsers,children_tree_paging,client_script,console,deep_paths,delete_recursive}.py
        tests/rest/test_{durations,encoded_paths,erase,errors,export,groups,idempotency,limits,lock_znodes,locks,long_poll,metrics,openapi}.py
        tests/rest/test_{origins,passive,patch,preconditions,quotas,search,secrets,security,service,sessions,users,znodes,zookeeper_rules}.py)
    build_stage 'ASan: build' build_asan
    mapfile -t files < <(printf '%s\n' "${files[@]}" | split -n "r/${turn:-1/1}")
    turn=${turn:+$((slice / turns % 8 + 1))/8} stage 'ASan: the API over HTTP/2' \
        sanitized pytest_with build-asan 'not optimised' --over-http2 --all-take-turns "${files[@]}"
}

job_cluster() { stage 'clusters with faults' cluster_tests -m "$([ $long = yes ] || echo 'not long')" -n 5 tests/cluster; }

job_system() {
    ! is_due 0 console tests/console || stage 'console' pytest_with build '' -n 3 tests/console
    stage 'crashes, and the suite itself' pytest_with build '' tests/crash tests/suite
}

job_clients() {
    stage 'both clients' pytest_with build '' -n 12 --dist load tests/clients
    ! is_due 1 examples clients/js tests/{browsers,examples,harness/browsers} ||
        stage 'browsers, examples' pytest_with build '' -n 3 --dist loadgroup tests/browsers tests/examples
}

job_upgrades() {
    local releases release
    mapfile -t releases < <(dirname tests/upgrades/*/commit.txt | sort -V)
    build_stage 'build the releases' "$python" tests/harness/released.py
    stage 'old data, mixed clusters' pytest_with build '' --dist loadgroup tests/upgrades
    for release in "${releases[@]}"; do # the newest one does not take turns
        stage "changed tests of $release" old_tests "$release" "$([ "$release" = "${releases[-1]}" ] || echo "$turn")"
    done
}

job_timed() {
    build_stage 'ASan: build' build_asan
    stage "the kernel's timeouts" sanitized build-asan/tests/unit/edge/clients/test_client_host
    stage 'time and memory' pytest_with build optimised -n 2 "${api_suites[@]}"
}

job_containers() {
    ! is_due 2 docker .dockerignore configure.ac Makefile.am tests/containers ||
        long=no stage 'the image, Compose, Kubernetes' pytest_with build '' -n 0 tests/containers
}

job_rotate() { stage 'a slice of the long tests' slice_tests; }

job_release() {
    stage 'distcheck' build_tree build distcheck
    long=yes stage 'packages, whole machines, long tests of containers' pytest_with build long -n 0 tests/containers
}

# ---- The commands --------------------------------------------------------------------------------

run_job() {
    local began=$SECONDS budget=", budget ${budgets[$1]}:00"
    [ -n "$turn" ] || budget=
    echo "== $1"
    "job_$1"
    echo "== $1: $(clock $((SECONDS - began)))$budget" | tee -a "$results/summary"
}

# run_beside IDLE_JOB JOB...: runs the jobs in order. The first one does not depend on time, so it runs at the same time,
# on what the others leave of the processors.
run_beside() {
    local job beside
    env --default-signal=INT chrt --idle 0 ./dev ci "--turn=$turn" "$1" >"$results/beside.log" 2>&1 &
    beside=$!
    for job in "${@:2}"; do run_job "$job"; done
    stage "the job $1, which began with $2" finish_beside $beside
}

finish_beside() {
    local status=0
    wait "$1" || status=$?
    cat "$results/beside.log"
    return $status
}

run_usual_jobs() {
    local job whole=yes
    cp build/curlewd build/curlew "$results" # the job build links them again
    CURLEWD=$results/curlewd run_beside build soak
    for job in sanitize http2; do run_job $job; done
    run_beside sim cluster system clients upgrades
    for job in timed containers rotate; do run_job $job; done
}

# choose_tests ALL: derives the seed from the files of the last commit, so that a new message does not change it. Turn and
# slice follow the number of commits, so that consecutive commits cover all tests.
choose_tests() {
    local commits
    commits=$(git rev-list --count HEAD)
    seed=$((0x$(git rev-parse 'HEAD^{tree}' | cut -c1-12)))
    slice=${slice:-$commits}
    if [ "$1" = yes ]; then turn=; else turn=${turn:-$((commits % turns + 1))/$turns}; fi
    [ $long = no ] || export CURLEW_SEED=$seed
    echo "The seed is $seed. To repeat this choice of tests at another commit: ./dev ci ${turn:+--turn=}${turn:---all} --slice=$slice"
}

run_ci() {
    local word all=no list=no chosen=()
    for word in "$@"; do
        if [ "$word" = --long ]; then
            long=yes all=yes
            export CURLEW_LONG=1
        elif [ "$word" = --all ]; then
            all=yes
        elif [[ $word == --turn=[1-$turns]/$turns ]]; then
            turn=${word#*=}
        elif [[ $word =~ ^--slice=[0-9]+$ ]]; then
            slice=${word#*=}
        elif [ "$word" = --list ]; then
            list=yes
        elif [[ $word == -h || $word == --help ]]; then
            usage
            exit
        elif [[ $word =~ ^[a-z0-9]+$ && -v budgets[$word] ]]; then
            chosen+=("$word")
        else
            echo "./dev ci: there is no job \"$word\"; the jobs are: ${usual_jobs[*]} release" >&2
            exit 64
        fi
    done
    [ ${#chosen[@]} -gt 0 ] || [ $long = no ] || chosen=("${usual_jobs[@]/rotate/release}")
    [ ${#chosen[@]} -gt 0 ] || [ $all = no ] || chosen=("${usual_jobs[@]}")
    require_git
    require_ci_packages "${zookeeper_packages[@]}"
    ! command -v dpkg-query >/dev/null || export TESTS_PACKAGES="${test_packages[*]} ${ci_packages[*]} ${zookeeper_packages[*]} krb5-kdc krb5-admin-server"
    if docker version >/dev/null 2>&1; then
        require_packages mmdebstrap
        docker compose version >/dev/null 2>&1 || require_packages docker-compose
    fi
    begin_run
    measure_machine
    choose_tests $all >>"$results/summary"
    cat "$results/summary"
    build_stage 'the programs' build_gcc
    [ $list = no ] || { slice_tests --collect-only -n 0; return; }
    [ ${#chosen[@]} -gt 0 ] || run_usual_jobs
    for word in "${chosen[@]}"; do run_job "$word"; done
    summary
}

# quick_tests BUILD: builds and runs `make check`, and shows each result as it comes.
quick_tests() {
    local status=0
    echo './dev: building the tests'
    make --no-print-directory -C "$1" -j"$(nproc)" all-tests WERROR= | sed -un 's/^ *CCLD */built /p'
    PYTHON=$python make_check "$1" check WERROR= 2>&1 | tee "$results/quick.log" | sed -u '/^check: /d' || status=$?
    record "make check; the logs are in $1/test-suite.log" $status "$results/quick.log"
}

run_test() {
    [[ $* == '' || $* == --long ]] || { usage >&2; exit 64; }
    [ $# -eq 0 ] || { require_git; ./dev test; exec ./dev ci --long; }
    require_packages "${build_packages[@]}" "${test_packages[@]}"
    build_release
    begin_run
    quick_tests build
    summary
}

run_soak() {
    require_git
    require_packages "${build_packages[@]}" "${test_packages[@]}" git iproute2 nftables gnutls-bin nodejs e2fsprogs
    unpack_program nginx /usr/sbin/nginx
    build_release
    "$python" tests/harness/released.py >/dev/null
    soak "$@"
}

run_coverage() {
    [ $# -eq 0 ] || { usage >&2; exit 64; }
    require_packages "${build_packages[@]}" "${test_packages[@]}" gcovr
    configure_tree build-coverage CFLAGS='-O1 -g' -- --enable-coverage
    find build-coverage -name '*.gcda' -delete
    begin_run
    quick_tests build-coverage
    mkdir -p build-coverage/html
    (cd build-coverage && gcovr --root .. --exclude '\.\./tests/' --print-summary --html-details html/index.html .)
    echo "The report is $PWD/build-coverage/html/index.html"
    summary
}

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
    require_git
    require_ci_packages
    # Leave out the slow files: the failure tests in test_operations.py take a minute, and so does building the releases.
    [[ " $*" == *tests/* ]] || set -- "${api_suites[@]}" tests/upgrades --ignore=tests/{rest/test_operations,upgrades/test_{rolling,switch,old_copies}}.py "$@"
    begin_run
    measure_machine
    build_stage 'the programs' build_gcc
    check_choice -m 'not long and not optimised' "$@" # after the build, because collecting some tests needs the programs
    style_stages
    stage 'unit tests, fuzz corpora, simulator' make_check build check-TESTS 'TESTS=$(check_PROGRAMS)'
    stage 'REST, command, ZooKeeper' pytest_with build 'not optimised' -n 6 "$@"
    summary
}
