# shellcheck shell=bash
# shellcheck disable=SC2154 # `dev`, which sources this file, has $python and the lists of packages
# What `./dev test`, `./dev check`, `./dev coverage` and the jobs of `./dev ci` run.
source tools/stages.sh
unset PYTHONDONTWRITEBYTECODE # without its cache, each of pytest's many processes needs seconds to start
export PYTHONHASHSEED=1       # the order of a set can decide what a seeded test does

# The cheap jobs come first. Each must take less than an hour on two cores, even with --long.
usual_jobs=(build sim crash unit http2 threads clients timed soak upgrades zookeeper cli containers browsers cluster rest)
long_jobs=(mutants machines release) # these have only long tests

long=no # yes: run the long tests too, and many tests for longer
api_suites=(tests/rest tests/cli tests/zookeeper)
machine_files=(tests/containers/test_{machines,newcomer,packages,takeover}.py)
release_files=(tests/containers/test_{release,tarball}.py)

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
    CURLEWD=$PWD/$build/curlewd keep_files "$python" -m pytest -q -rsfE -m "$marks" -n 4 --dist loadfile "$@"
}

# old_tests RELEASE: runs those tests of a release that have changed since, with today's programs.
old_tests() {
    local found tests
    found=$(run_python tests/upgrades/old_tests.py "$1") || return
    [ -n "$found" ] || return 0
    mapfile -t tests <<<"$found"
    PYTHONPATH=tests/upgrades pytest_with build '' --dist load -p accepted --release="$PWD/$1" "${tests[@]}" ||
        [ $? -eq 5 ] # all of them are long
}

# Runs real clusters in network namespaces. For a user other than root, it first enters a user namespace.
cluster_tests() {
    local inside=()
    [ "$(id -u)" -eq 0 ] || ! unshare --user --map-root-user true 2>/dev/null ||
        inside=(unshare --user --map-root-user --mount --net --pid --fork --kill-child --mount-proc
            sh -c 'ip link set lo up && exec "$@"' sh)
    CURLEWD=$PWD/build/curlewd keep_files "${inside[@]}" "$python" -m pytest -q -rsfE -n 4 --dist loadgroup "$@"
}

# soak [MINUTES] [--seed N]: its processes end with their namespace, however it ends.
soak() {
    as_root unshare --pid --fork --kill-child --mount-proc env "PYTHONPATH=$PWD/tests" "CURLEWD=${CURLEWD:-$PWD/build/curlewd}" \
        "TESTS_SLOWNESS=$("$python" tests/harness/pace.py --soak)" "$python" -B -m soak "$@"
}

soak_if_root() {
    if unshare --pid --fork true 2>/dev/null; then soak "$@"; else printf 'SKIPPED: the soak needs root and namespaces\n1 skipped\n'; fi
}

# ---- The simulator -------------------------------------------------------------------------------

# simulate FACTOR: runs all four modes, two at a time. With factor 1, each mode takes about
# 15 seconds. The numbers are counts, not times, so that every machine runs the same seeds.
simulate() {
    build_tree build tests/sim/sim &&
        printf -- '--mode %s --count %d\n' power $((24 * $1)) quiet $((80 * $1)) safety $((420 * $1)) liveness $((480 * $1)) |
        xargs -P 2 -L 1 build/tests/sim/sim --seed "${CURLEW_SEED:-1}"
}

# Lists the lines of the core and the driver that the simulator does not reach with a fixed set of seeds.
find_marks() {
    build_tree build tests/sim/marks &&
        "$python" tests/sim/marks.py build "$@"
}

# ---- The jobs ------------------------------------------------------------------------------------

# usual_or_long A B: prints A in a usual run, and B with --long.
usual_or_long() { if [ $long = no ]; then echo "$1"; else echo "$2"; fi; }

# asan_stage NAME PYTEST...
asan_stage() {
    build_stage 'ASan: build' build_asan
    stage "ASan: $1" sanitized pytest_with build-asan 'not optimised' -n 6 "${@:2}"
}

job_build() {
    stage 'gcc, without warnings' build_without_warnings
    style_stages
    stage 'the tarball is complete' check_tarball
    stage 'the scripts and the harness' pytest_with build '' --dist load tests/suite
}

job_sim() {
    stage 'every line of the core and the driver' find_marks
    stage 'the mutants fit the source' build_tree build tests/mutants/generated/stamp
    stage 'all four modes' simulate "$(usual_or_long 1 40)"
}

job_unit() {
    build_stage 'ASan: build' build_asan
    stage 'ASan: unit tests, fuzz corpora' sanitized make_check build-asan check-TESTS 'TESTS=$(UNIT_TESTS)'
    stage 'ASan: simulator' sanitized build-asan/tests/sim/sim --count 2
}

job_http2() {
    local files=(tests/rest/test_{bound_sessions,errors,export,locks,long_poll,watch,znodes}.py)
    [ $long = no ] || files=(tests/rest/test_{access,acl,history,multi,undo,watch}*.py
        tests/rest/test_{audit,backup,bound_sessions,browsers,children_tree_paging,client_script,console,deep_paths,delete_recursive}.py
        tests/rest/test_{durations,encoded_paths,erase,errors,export,groups,idempotency,limits,lock_znodes,locks,long_poll,metrics,openapi}.py
        tests/rest/test_{origins,passive,patch,preconditions,quotas,search,secrets,security,service,sessions,users,znodes,zookeeper_rules}.py)
    asan_stage 'the API over HTTP/2' --over-http2 "${files[@]}"
}

# Threads interact during startup, in logins, in requests that wait or stream, and with many concurrent clients.
job_threads() {
    local files=(tests/rest/test_{watch,export,bound_sessions,long_poll,connections,crowds,starting,http2_locks}.py tests/zookeeper/test_zk_{order,login_passwords}.py)
    [ $long = no ] || files=(tests/rest tests/zookeeper/test_zk_{order,login*}.py)
    build_stage 'TSan: build' build_tsan
    stage 'TSan: unit tests' sanitized make_check build-tsan check-TESTS 'TESTS=$(THREADED_TESTS)'
    stage 'TSan: real nodes' sanitized pytest_with build-tsan 'not optimised' "${files[@]}"
}

job_crash() { stage 'crashes, full disks, damaged files' pytest_with build '' tests/crash; }

# The tests of faults mostly wait. The others keep the processors busy, which would cost those their short leases.
job_clients() {
    local busy=(tests/clients/test_{asyncio,hosts,js,packages}.py)
    stage 'faults' pytest_with build '' -n 12 --dist load tests/clients "${busy[@]/#/--ignore=}"
    stage 'hosts, bursts, packages' pytest_with build '' --dist load "${busy[@]}"
}

job_soak() {
    build_stage 'build the releases' "$python" tests/harness/released.py
    stage 'a bad day' soak_if_root "$(usual_or_long 2 45)" --seed "${CURLEW_SEED:-1}"
    stage 'faults that it must find' pytest_with build '' -n 0 tests/soak
}

job_upgrades() {
    local releases release
    mapfile -t releases < <(dirname tests/upgrades/*/commit.txt | sort -V)
    [ $long = yes ] || releases=("${releases[-1]}")
    build_stage 'build the releases' "$python" tests/harness/released.py
    stage 'old data, mixed clusters' pytest_with build '' --dist loadgroup tests/upgrades
    for release in "${releases[@]}"; do stage "changed tests of $release" old_tests "$release"; done
}

job_browsers() {
    stage 'console' pytest_with build '' -n 3 tests/console
    stage 'pages, examples' pytest_with build '' -n 3 --dist loadgroup tests/browsers tests/examples
}

job_timed() {
    build_stage 'ASan: build' build_asan
    stage "the kernel's timeouts" sanitized build-asan/tests/unit/edge/clients/test_client_host
    stage 'time and memory' pytest_with build optimised -n 2 "${api_suites[@]}"
}

job_containers() {
    local elsewhere=()
    [ $long = no ] || elsewhere=("${machine_files[@]}" "${release_files[@]}")
    stage 'the image, Compose, Kubernetes' pytest_with build '' -n 0 tests/containers "${elsewhere[@]/#/--ignore=}"
}

job_cluster() { stage 'clusters with faults' cluster_tests -m "$(usual_or_long 'not long' '')" -n 5 tests/cluster; }

job_cli() {
    local leak_checked=(tests/cli/test_{values,copies,lock_fence}.py)
    [ $long = no ] || { asan_stage 'the command and its leaks' tests/cli; return; }
    asan_stage 'leaks of the command' "${leak_checked[@]}"
    ignoring_leaks_of_curlew asan_stage 'the command' tests/cli "${leak_checked[@]/#/--ignore=}"
}

job_rest() { ignoring_leaks_of_curlew asan_stage 'the HTTP API' tests/rest; }

job_zookeeper() { ignoring_leaks_of_curlew asan_stage "ZooKeeper's clients, the takeover" tests/zookeeper; }

# The seeds stay fixed. With others, a few mutants outlast their budgets by chance.
job_mutants() {
    build_stage 'build the mutants' build_tree build tests/mutants/sim
    stage 'the simulator finds each' "$python" tests/mutants/mutants.py run build/tests/mutants/sim 1
}

job_machines() { long=yes stage 'packages and ./dev on whole machines' pytest_with build '' -n 0 "${machine_files[@]}"; }

job_release() {
    stage 'distcheck' build_tree build distcheck
    long=yes stage 'the files of a release' pytest_with build '' -n 0 "${release_files[@]}"
}

# ---- The commands --------------------------------------------------------------------------------

# run_jobs JOB...: stops after the first job that fails.
run_jobs() {
    local job began
    for job in "$@"; do
        began=$SECONDS repeat="${CURLEW_SEED:+CURLEW_SEED=$CURLEW_SEED }./dev ci $(usual_or_long '' '--long ')$job"
        echo "== $job"
        [ "$job" != "$1" ] || build_stage 'the programs' build_gcc
        "job_$job"
        echo "== $job: $(clock $((SECONDS - began)))" | tee -a "$results/summary"
        [ "$failed" -eq 0 ] || break
    done
    summary
}

prepare_machine() {
    require_git
    require_ci_packages "${zookeeper_packages[@]}"
    ! command -v dpkg-query >/dev/null || export TESTS_PACKAGES="${test_packages[*]} ${ci_packages[*]} ${zookeeper_packages[*]} krb5-kdc krb5-admin-server"
    if docker version >/dev/null 2>&1; then
        require_packages mmdebstrap
        docker compose version >/dev/null 2>&1 || require_packages docker-compose
    fi
    measure_machine
}

run_ci() {
    local word chosen=() all=("${usual_jobs[@]}")
    unset CURLEW_LONG
    for word in "$@"; do
        if [ "$word" = --long ]; then
            long=yes all=("${usual_jobs[@]}" "${long_jobs[@]}")
            export CURLEW_LONG=1 CURLEW_SEED=${CURLEW_SEED:-$SRANDOM}
        elif [[ $word == -h || $word == --help ]]; then
            usage
            exit
        elif declare -F "job_$word" >/dev/null; then
            chosen+=("$word")
        else
            echo "./dev ci: there is no job or option \"$word\"; the jobs are: ${usual_jobs[*]} ${long_jobs[*]}" >&2
            exit 64
        fi
    done
    [[ ${CURLEW_SEED:-} =~ ^[0-9]*$ ]] || { echo './dev ci: CURLEW_SEED must be a whole number' >&2; exit 64; }
    prepare_machine
    begin_run
    [ -z "${CURLEW_SEED:-}" ] || echo "The seed is $CURLEW_SEED."
    run_jobs "${chosen[@]:-${all[@]}}"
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
    repeat='./dev test'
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
    # Leave out the slow files: test_operations.py, test_troubleshooting.py and building the releases take a minute each.
    [[ " $*" == *tests/* ]] || set -- "${api_suites[@]}" tests/upgrades --ignore=tests/{rest/test_{operations,troubleshooting},upgrades/test_{rolling,switch,old_{copies,locks},cluster_key}}.py "$@"
    begin_run
    measure_machine
    build_stage 'the programs' build_gcc
    check_choice -m 'not long and not optimised' "$@" # after the build, because collecting some tests needs the programs
    style_stages
    stage 'unit tests, fuzz corpora, simulator' make_check build check-TESTS 'TESTS=$(check_PROGRAMS)'
    stage 'REST, command, ZooKeeper' pytest_with build 'not optimised' -n 6 "$@"
    summary
}
