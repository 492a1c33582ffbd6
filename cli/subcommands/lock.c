// SPDX-License-Identifier: Apache-2.0
// curlew lock and curlew elect: flock(1) for a cluster. The command runs while this client's entry
// holds the lock.
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/clock.h"
#include "cli/jobs/foreground.h"
#include "cli/jobs/guarded.h"
#include "cli/jobs/overdue.h"
#include "cli/jobs/remote.h"
#include "cli/subcommands/who.h"
#include "cli/subcommands/subcommands.h"

enum {
    LOCK_MAX = 4096,
    HOST_MAX_BYTES = 256,
    SHOWN_MAX = 200,
    NOT_HELD = -1,
    CHECK_INTERVAL_MS = 250,
    SIGNALLED = 128
};
#define YEAR_MS            (365 * 86400000ll)
#define RELEASE_TIMEOUT_NS (2000 * NS_PER_MS) // time allowed for releasing the entry after a signal
// Two signals within this time count as one: timeout(1) sends two, and so does closing a terminal
// window.
#define SAME_SIGNAL_NS     (200 * NS_PER_MS)
// After Ctrl-Z, the job stays stopped for at most this long, so that the shell can notice the stop.
#define STOPPED_MAX_NS     (2000 * NS_PER_MS)

struct lock {
    struct call *call;
    struct lock_entry_spec spec;
    struct guarded guarded;
    int64_t taken_status; // exit status if other clients hold the lock
    bool nonblock;
    int64_t wait_ms;      // how long to wait for the lock; -1: no limit
    bool again;           // `elect`: queue again after losing the lock
    struct outage outage; // used only with `again`
    sigset_t waited;      // the signals that this program waits for
    sigset_t before;      // the original signal mask
    int ending;           // the signal that has asked this program to end; 0: none
    uint64_t asked_ns;    // when that signal arrived
    int64_t named_zxid;   // the cluster's zxid when `name` was set
    bool has_started;     // the command has been started before
    char name[LOCK_MAX];
};

// Builds the entry's value, which shows other clients who holds the lock.
static struct json_object *describe(char *const *command)
{
    const char *user = getenv("LOGNAME");
    struct json_object *value = json_object_new_object();
    char host[HOST_MAX_BYTES] = "", shown[SHOWN_MAX];

    gethostname(host, sizeof host - 1);
    snprintf(shown, sizeof shown, "%s", command[0]);
    json_add_text(value, "host", host);
    json_add_number(value, "pid", getpid());
    if (user != NULL)
        json_add_text(value, "user", user);
    json_add_text(value, "command", shown);
    return value;
}

// Sets the lock's name to the cluster id and the path, because a token is valid only in its own
// cluster.
static bool name_lock(struct lock *lock, struct client *client, struct reply *reply)
{
    char id[CLUSTER_ID_MAX];

    if (!client_read_cluster_id(client, id, reply))
        return false;
    snprintf(lock->name, sizeof lock->name, "%s%s", id, lock->spec.path);
    lock->named_zxid = strtoll(reply->zxid, NULL, 10);
    return true;
}

// Gets the cluster id. `elect` retries, because it may start before the service. Its outage ends
// only once it is in the queue, so that a missing grant still counts as a refusal at the start.
static bool reach_cluster(struct lock *lock)
{
    struct reply reply = {0};
    bool named;

    while (!(named = name_lock(lock, &lock->call->client, &reply))) {
        uint64_t now = clock_monotonic_ns();
        int64_t pause_ms = lock->again && now < lock->spec.until_ns
                               ? outage_pause_ms(&lock->outage, lock->call, &reply)
                               : -1;
        if (pause_ms < 0) {
            call_fail(lock->call, &(struct request){.method = "GET"}, &reply);
            break;
        }
        uint64_t pause_ns = (uint64_t)pause_ms * NS_PER_MS, left_ns = lock->spec.until_ns - now;
        usleep((useconds_t)((pause_ns < left_ns ? pause_ns : left_ns) / 1000));
    }
    reply_deinit(&reply);
    return named;
}

// A backup may have been restored during the wait, which gives the cluster another id. `lock` asks
// again only if its token, which is a zxid, shows the jump of a restore.
static void rename_lock(struct lock *lock, struct lock_entry *entry)
{
    struct reply reply = {0};

    lock->call->client.at = entry->node; // the first node may hang by now
    if (lock->again || (int64_t)entry->token - lock->named_zxid > RESTORE_JUMP)
        name_lock(lock, &lock->call->client, &reply);
    reply_deinit(&reply);
}

// ---- Signals ------------------------------------------------------------------------------------

// Handles Ctrl-Z while waiting: the job continues in the background. A stopped process would lose
// its place in the queue.
static void move_to_background(void)
{
    struct foreground foreground;

    foreground_init(&foreground);
    foreground_to_background(&foreground, STOPPED_MAX_NS);
    foreground_deinit(&foreground);
    fputs("curlew: cannot be suspended while waiting for a lock; still waiting\n", stderr);
}

// Waits for a signal and handles it. Returns whether one arrived in time. A second request to end
// takes effect immediately.
static bool take_signal(struct lock *lock, uint64_t within_ns)
{
    const struct timespec time = {.tv_sec = (time_t)(within_ns / (1000 * NS_PER_MS)),
                                  .tv_nsec = (long)(within_ns % (1000 * NS_PER_MS))};
    int received = sigtimedwait(&lock->waited, NULL, &time);

    if (received == SIGTSTP)
        move_to_background();
    if (received <= 0 || received == LOCK_ENTRY_SIGNAL || received == SIGCHLD ||
        received == SIGTSTP)
        return received > 0;
    if (lock->ending == 0) {
        lock->ending = received;
        lock->asked_ns = clock_monotonic_ns();
    } else if (clock_monotonic_ns() - lock->asked_ns >= SAME_SIGNAL_NS) {
        guarded_die(received);
    }
    return true;
}

// Returns whether the service is late in ending the wait, because it hangs or is unreachable. A
// kept lock is never overdue: its request has its own deadline, and its reply must not be missed.
static bool is_overdue(const struct lock *lock)
{
    if (lock->spec.until_ns == UINT64_MAX || lock->spec.keep_ms != 0)
        return false;
    return clock_monotonic_ns() >=
           lock->spec.until_ns + lock->call->client.options.wait_ms * NS_PER_MS;
}

// Waits until the lock is held, the attempt has failed, the reply is overdue, or a signal ends the
// wait. Nothing may block between the return and the start of the command.
static enum holder_state wait_for_lock(struct lock *lock, struct lock_entry *entry)
{
    bool silent = isatty(STDERR_FILENO) != 1; // cron would mail the notice

    while (entry->state < HOLDER_HELD && lock->ending == 0 && !is_overdue(lock)) {
        if (entry->state == HOLDER_WAITING && !silent) {
            notify("waiting for %s; `curlew who %s` shows who holds it", lock->spec.path,
                   lock->spec.path);
            silent = true;
        }
        take_signal(lock, CHECK_INTERVAL_MS * NS_PER_MS);
    }
    enum holder_state state = entry->state;
    if (state < HOLDER_HELD)
        return state;
    if (lock->ending == 0 && state == HOLDER_HELD)
        rename_lock(lock, entry);
    while (take_signal(lock, 0))
        continue;
    return entry->state;
}

// ---- Releasing the lock -------------------------------------------------------------------------

static enum holder_removal leave_in_time(struct lock *lock, struct lock_entry *entry, bool reached)
{
    lock_entry_leave(entry, reached);
    while (!entry->has_left) {
        if (lock->ending != 0 && clock_monotonic_ns() - lock->asked_ns >= RELEASE_TIMEOUT_NS)
            guarded_die(lock->ending);
        take_signal(lock, CHECK_INTERVAL_MS * NS_PER_MS);
    }
    return lock_entry_free(entry);
}

static void release(struct lock *lock, struct lock_entry *entry, bool reached)
{
    if (leave_in_time(lock, entry, reached) != HOLDER_GONE)
        notify("could not release the lock; it expires after %s",
               lock->spec.keep_ms != 0 ? "the time of --keep" : "its timeout");
}

static void warn_if_kept(const struct lock *lock, const struct lock_entry *entry)
{
    if (entry->may_be_kept)
        notify(
            "the job did not run, but %s may be taken, so other machines may skip it too; `curlew "
            "unlock` frees the lock",
            lock->spec.path);
}

// Reports why a --keep job is skipped. Does so only at a terminal, because cron would mail it.
static void explain_skip(struct lock *lock)
{
    if (lock->spec.keep_ms == 0 || isatty(STDERR_FILENO) != 1)
        return;
    sigdelset(&lock->waited, LOCK_ENTRY_SIGNAL);
    sigprocmask(SIG_UNBLOCK, &lock->waited, NULL);
    who_report_holder(lock->call, lock->spec.path);
}

// Warns of a job that cannot be ended. With -o, the job is meant to outlive the command. With
// --keep, the lock often only chooses the machine that triggers a job, and cron would mail the
// warning.
static void warn_if_remote(const struct lock *lock, const struct remote *remote)
{
    if (remote->name[0] == '\0' || lock->has_started || lock->guarded.free ||
        (remote->triggers && lock->spec.keep_ms != 0))
        return;
    notify(
        "the job that `%s` starts can outlive the lock; run curlew beside the job, with the "
        "same options: `%s%scurlew %s %s -- JOB`",
        remote->name, remote->is_unit ? "ExecStart" : remote->name, remote->is_unit ? "=" : " ... ",
        lock->call->subcommand->name, lock->spec.path);
}

static int run_command(struct lock *lock, struct lock_entry *entry)
{
    const struct remote remote = remote_find(lock->guarded.command);

    warn_if_remote(lock, &remote);
    lock->has_started = true;
    int status =
        guarded_run(&lock->guarded, entry, lock->spec.timeout_ms, &lock->waited, &lock->before);
    bool lost = status == GUARDED_LOST || status == GUARDED_DISMISSED;
    if (lost && remote.name[0] != '\0')
        notify("the job that `%s` started may still run, without the lock", remote.name);
    lock->spec.former = entry->state == HOLDER_HELD ? entry->token : 0;
    release(lock, entry, !lost);
    return status;
}

static int run_once(struct lock *lock)
{
    struct lock_entry *entry = lock_entry_take(lock->call, &lock->spec);
    enum holder_state state = wait_for_lock(lock, entry);

    if (lock->ending != 0 || state != HOLDER_HELD)
        warn_if_kept(lock, entry);
    if (lock->ending != 0) {
        release(lock, entry, true);
        guarded_die(lock->ending);
    }
    if (state == HOLDER_HELD)
        return run_command(lock, entry);
    if (state == HOLDER_LOST) // its grant was never confirmed, so the entry may still exist
        lock->spec.former = entry->token;
    // If the removal of a waiting entry gets no answer, a grant may have got lost too.
    if (leave_in_time(lock, entry, state == HOLDER_TAKEN) != HOLDER_UNANSWERED &&
        state == HOLDER_TAKEN)
        return NOT_HELD;
    if (state == HOLDER_LOST)
        notify("the lock was lost before the command could start");
    else if (state != HOLDER_FAILED)
        notify("the cluster did not report in time whether the lock is free");
    return state == HOLDER_LOST ? GUARDED_LOST : GUARDED_FAILED;
}

// Starts the time limit for waiting. When `elect` loses the lock, perhaps after days, it gets the
// full limit again.
static void begin_wait(struct lock *lock, uint64_t from_ns)
{
    if (lock->wait_ms >= 0 && lock->wait_ms < 100 * YEAR_MS) // more would overflow
        lock->spec.until_ns = from_ns + (uint64_t)lock->wait_ms * NS_PER_MS;
}

static enum status run(struct lock *lock)
{
    int status;

    if (!call_permits(lock->call, false, "run %s under the lock %s", lock->guarded.command[0],
                      lock->spec.path))
        return call_declined(lock->call);
    begin_wait(lock, lock->call->began_ns);
    if (!reach_cluster(lock))
        return (enum status)GUARDED_FAILED;
    if (!lock->again) // for `elect`, the start counts towards -w
        begin_wait(lock, clock_monotonic_ns());
    struct json_object *value = describe(lock->guarded.command);
    if (lock->spec.keep_ms != 0) {
        overdue_remove(&lock->call->client, lock->spec.path);
        overdue_mark(value, lock->spec.keep_ms);
    }
    lock->spec.value = json_object_to_json_string_ext(value, JSON_C_TO_STRING_PLAIN);
    lock->guarded.call = lock->call;
    lock->guarded.lock = lock->name;
    guarded_block(&lock->waited, &lock->before);
    while ((status = run_once(lock)) == GUARDED_LOST && lock->again && lock->ending == 0)
        begin_wait(lock, clock_monotonic_ns());
    json_object_put(value);
    if (lock->ending != 0 && status == NOT_HELD)
        guarded_die(lock->ending);
    if (status == NOT_HELD)
        explain_skip(lock);
    if (status == GUARDED_INTERRUPTED) {
        foreground_interrupt();
        status = SIGNALLED + SIGINT;
    }
    if (status == GUARDED_DISMISSED)
        status = GUARDED_LOST;
    return (enum status)(status == NOT_HELD ? lock->taken_status : status);
}

// Returns what is wrong with the options for --keep, or NULL. A machine that retries for longer
// than the lock is kept could run the job a second time.
static const char *check_keep(const struct lock *lock)
{
    const struct lock_entry_spec *spec = &lock->spec;

    if (spec->keep_ms < 2 * LOCK_ENTRY_TIMEOUT_LEAST_MS || spec->keep_ms > YEAR_MS)
        return "--keep must be from 1s to 365d";
    if (lock->wait_ms > 0 || spec->shared)
        return "--keep excludes -w and -s, because other machines would run the job too";
    if (spec->timeout_ms > spec->keep_ms / 2 || lock->call->common.wait_ms > spec->keep_ms / 2)
        return "-t and --wait must be at most half of --keep";
    if ((spec->timeout_ms >= 0 && spec->timeout_ms < LOCK_ENTRY_TIMEOUT_LEAST_MS) ||
        spec->timeout_ms > LOCK_ENTRY_TIMEOUT_MOST_MS)
        return "-t must be from 500ms to 24h";
    if (lock->call->after_dashes == lock->call->operands.count)
        return "PATH is missing before `--`: is a variable not set?";
    return NULL;
}

static void set_defaults(struct lock *lock)
{
    struct lock_entry_spec *spec = &lock->spec;
    unsigned *request_timeout_ms = &lock->call->client.options.wait_ms;
    bool kept = spec->keep_ms > 0;
    int64_t most_ms = kept ? spec->keep_ms / 2 : INT64_MAX;

    if (spec->timeout_ms < 0)
        spec->timeout_ms = LOCK_ENTRY_TIMEOUT_MS < most_ms ? LOCK_ENTRY_TIMEOUT_MS : most_ms;
    if (*request_timeout_ms > most_ms)
        *request_timeout_ms = (unsigned)most_ms;
    if (!kept)
        spec->keep_ms = 0;
    if (lock->nonblock || kept)
        lock->wait_ms = 0;
    if (lock->again)
        spec->outage = &lock->outage;
}

// Reports invalid options instead of guessing what they mean. Returns whether all are valid.
static bool options_are_valid(const struct lock *lock)
{
    const char *wrong = NULL;

    if (lock->spec.slots < 1 && lock->spec.slots != LOCK_ENTRY_ALONE)
        wrong = "--slots must be at least 1";
    else if (lock->taken_status < 0 || lock->taken_status > UINT8_MAX)
        wrong = "--conflict-exit-code must be from 0 to 255";
    else if (lock->spec.path[strspn(lock->spec.path, "/")] == '\0')
        wrong = "PATH must be below /, such as /jobs/report";
    else if (lock->spec.keep_ms >= 0)
        wrong = check_keep(lock);
    if (wrong != NULL)
        fprintf(stderr, "curlew: %s\n", wrong);
    return wrong == NULL;
}

static enum status take_arguments(struct lock *lock)
{
    struct lock_entry_spec *spec = &lock->spec;
    const struct argument rows[] = {
        {0, "keep", ARGUMENT_DURATION, &spec->keep_ms, "TIME",
         "keep the lock for this long, even if CMD ends sooner; implies -n"},
        {'n', "nonblock", ARGUMENT_FLAG, &lock->nonblock, NULL,
         "exit immediately if the lock is taken"},
        {'w', "max-wait", ARGUMENT_DURATION, &lock->wait_ms, "TIME",
         "wait at most this long for the lock"},
        {'E', "conflict-exit-code", ARGUMENT_NUMBER, &lock->taken_status, "N",
         "exit status if the lock is taken; default: 1"},
        {'s', "shared", ARGUMENT_FLAG, &spec->shared, NULL,
         "share the lock with other clients that use -s"},
        {'N', "slots", ARGUMENT_NUMBER, &spec->slots, "N",
         "allow up to N holders at a time, as a semaphore"},
        {'t', "timeout", ARGUMENT_DURATION, &spec->timeout_ms, "TIME",
         "how long the lock is kept if this machine or its network fails; default: 10s"},
        {'o', "close", ARGUMENT_FLAG, &lock->guarded.free, NULL,
         "do not give CMD the fencing token or wait for its children, for commands that start "
         "daemons"},
        {0},
    };
    enum status status;

    // `elect` has no --keep, which is the first row.
    if (!call_parse(lock->call, lock->again ? rows + 1 : rows, 2, -1, &status))
        return status;
    spec->path = lock->call->operands.at[0];
    if (lock->nonblock || lock->wait_ms >= 0)
        lock->call->start_most_ms = lock->nonblock ? 0 : lock->wait_ms;
    if (!options_are_valid(lock) || !call_prepare(lock->call))
        return STATUS_USAGE;
    lock->guarded.command = lock->call->operands.at + 1;
    set_defaults(lock);
    return run(lock);
}

static enum status lock_or_elect(struct call *call, bool again)
{
    struct lock lock = {.call = call,
                        .spec = {.timeout_ms = -1,
                                 .until_ns = UINT64_MAX,
                                 .keep_ms = -1,
                                 .slots = LOCK_ENTRY_ALONE},
                        .taken_status = STATUS_NO,
                        .wait_ms = -1,
                        .again = again};

    return take_arguments(&lock);
}

enum status subcommand_lock(struct call *call)
{
    return lock_or_elect(call, false);
}

enum status subcommand_elect(struct call *call)
{
    return lock_or_elect(call, true);
}
