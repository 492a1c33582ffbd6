# shellcheck shell=bash
# shellcheck disable=SC2154 # stages.sh has $results and $job
# Runs the stages of several jobs together. A job is a function that puts each of its stages into a lane:
#
#   prepare NAME COMMAND...      first: builds the programs that tests need
#   background NAME COMMAND...   work without deadlines; it gets the processor time that the next two lanes leave
#   queued FOLDER [OPTION]...    tests of real nodes; one pytest runs those of all jobs
#   again NAME COMMAND...        after the queue: tests that need a pytest of their own, such as one with another build
#   alone NAME COMMAND...        last, with nothing beside it
#
# Each job is called once for each lane, and then runs only the stages of that lane.

lane=
queue=()          # the arguments for pytest
declare -A job_of # the job of each of them
declare -A begun  # the names of stages; several jobs may need the same one

# in_lane LANE NAME COMMAND...: no stage begins after a failure.
in_lane() {
    if [ "$1" != "$lane" ] || [ -n "${begun[$2]:-}" ] || has_failed; then return 0; fi
    begun[$2]=yes
    stage "${@:2}"
}

prepare() { in_lane prepare "$@"; }
background() { in_lane background "$@"; }
again() { in_lane again "$@"; }
alone() { in_lane alone "$@"; }

queued() {
    local word
    prepare 'ASan: build the programs' build_asan_programs
    [ "$lane" = queue ] || return 0
    for word in "$@"; do queue+=("$word") job_of[$word]=$job; done
}

# run_lane LANE JOB...
run_lane() {
    local lane=$1 job
    for job in "${@:2}"; do "job_$job"; done
}

# Runs the queue. After a failure, it notes the jobs that have failed tests.
queue_stage() {
    local folder
    if [ ${#queue[@]} -eq 0 ] || has_failed; then return 0; fi
    echo "   the queue: ${queue[*]}"
    stage 'the queue' run_queue "${queue[@]}"
    for folder in "${queue[@]}"; do
        ! grep -qE "^  (FAILED|ERROR) $folder/" "$results/summary" || echo "${job_of[$folder]}" >>"$results/red"
    done
}

# run_jobs JOB...
run_jobs() {
    local began=$SECONDS
    build_stage 'build the programs' build_gcc
    run_lane prepare "$@"
    in_background run_lane background "$@"
    run_lane queue "$@"
    queue_stage
    run_lane again "$@"
    await_background
    run_lane alone "$@"
    echo "The jobs took $(clock $((SECONDS - began)))." >>"$results/summary"
    summary
}
