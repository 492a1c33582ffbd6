// SPDX-License-Identifier: Apache-2.0
// curlew join: keeps a value as a member of a group while a command runs. Unlike the command of a
// lock, this one needs no guard. So it stays in this program's process group and shares its
// terminal.
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include "base/clock.h"
#include "cli/jobs/guarded.h"
#include "cli/jobs/health.h"
#include "cli/text/process.h"
#include "cli/subcommands/subcommands.h"

enum {
    VALUE_MAX = 4096,
    START_MS = 2000, // how long the command waits for the membership, without --wait
    LEAVE_MS = 700,  // how long the end waits for the removal of the member
    LOOK_MS = 10,    // interval for what no signal announces
    CHECK_EVERY_MS = 2000,
    CHECK_TIMEOUT_MS = 5000,
    CHECK_LEAST_MS = 100,
    CHECK_MOST_MS = 86400000,
    SIGNALLED = 128,
};

struct join {
    struct call *call;
    struct lock_entry_spec spec;
    struct outage outage;
    struct lock_entry *entry; // NULL: none
    bool leaving;             // `entry` is being removed
    struct health health;     // without --check, and after leaving for good, its command is NULL
    bool has_passed;          // the check has passed at least once
    bool has_left;            // for good
    sigset_t waited, before;
};

// Starts to join or to leave, if that is a change. A new entry must wait until the previous one has
// left, which LOCK_ENTRY_SIGNAL announces.
static void set_membership(struct join *join, bool wanted)
{
    if (join->leaving && join->entry->has_left) {
        lock_entry_free(join->entry);
        join->entry = NULL;
        join->leaving = false;
    }
    if (wanted && join->entry == NULL) {
        join->entry = lock_entry_take(join->call, &join->spec);
    } else if (!wanted && join->entry != NULL && !join->leaving) {
        lock_entry_leave(join->entry, true);
        join->leaving = true;
    }
}

static enum holder_state state_of(const struct join *join)
{
    return join->entry != NULL && !join->leaving ? join->entry->state : HOLDER_ASKING;
}

// Leaves the group for good.
static void leave(struct join *join)
{
    uint64_t until_ns = clock_monotonic_ns() + LEAVE_MS * NS_PER_MS;

    set_membership(join, false);
    health_stop(&join->health);
    join->health.command = NULL;
    while (join->entry != NULL && !join->has_left && clock_monotonic_ns() < until_ns) {
        usleep(LOOK_MS * 1000);
        set_membership(join, false);
    }
    join->has_left = true;
}

// Joins and leaves as the check says. Returns the time until the next call is due.
static uint64_t follow_check(struct join *join)
{
    struct health *health = &join->health;
    enum health_state before = health->state;
    uint64_t left_ns = health_step(health);
    bool passes = health->state == HEALTH_PASSES;

    if (passes && !join->has_passed)
        join->call->began_ns = clock_monotonic_ns(); // --wait counts from here
    join->has_passed |= passes;
    if (health->state != before && passes)
        notify("the check passes; joining %s", join->spec.path);
    else if (health->state != before)
        notify("the check fails (%s); %s %s until it passes", health->reason,
               before == HEALTH_PASSES ? "leaving" : "not joining", join->spec.path);
    set_membership(join, passes);
    return left_ns;
}

// Waits for a signal, but at most for `most_ns` or until the check needs attention. Returns whether
// a signal has come from outside.
static bool await_signal(struct join *join, uint64_t most_ns, siginfo_t *received)
{
    uint64_t check_ns = join->health.command != NULL ? follow_check(join) : UINT64_MAX;
    uint64_t ns = check_ns < most_ns ? check_ns : most_ns;
    const struct timespec look = {(time_t)(ns / NS_PER_S), (long)(ns % NS_PER_S)};
    int number = sigtimedwait(&join->waited, received, ns != UINT64_MAX ? &look : NULL);

    return number > 0 && number != SIGCHLD && number != LOCK_ENTRY_SIGNAL;
}

// Waits for the next event while no command runs. A signal from outside ends the program.
static void wait_alone(struct join *join, uint64_t most_ns)
{
    siginfo_t received;

    if (await_signal(join, most_ns, &received)) {
        leave(join);
        guarded_die(received.si_signo);
    }
    process_reap_orphans();
}

// Without a command: returns only if joining fails before it has ever succeeded.
static void stay(struct join *join)
{
    enum holder_state state;
    bool was_member = false;

    while ((state = state_of(join)) != HOLDER_FAILED || was_member) {
        was_member |= state == HOLDER_HELD;
        wait_alone(join, UINT64_MAX);
    }
}

// Waits until the command may start, or joining fails.
static void await_membership(struct join *join, int64_t most_ms)
{
    uint64_t until_ns = clock_monotonic_ns() + (uint64_t)most_ms * NS_PER_MS;

    while (state_of(join) < HOLDER_HELD) {
        if (clock_monotonic_ns() >= until_ns) {
            notify("not a member of %s yet; starting the command anyway", join->spec.path);
            return;
        }
        wait_alone(join, LOOK_MS * NS_PER_MS);
    }
}

static pid_t start(const struct join *join, char *const *command)
{
    pid_t parent = getpid(), child = fork();

    if (child != 0)
        return child;
    // If this program dies, end the command: it would otherwise keep running without being a
    // member.
    prctl(PR_SET_PDEATHSIG, SIGTERM);
    if (getppid() != parent)
        _exit(GUARDED_FAILED);
    guarded_exec(command, environ, &join->before);
}

static void pass_on(struct join *join, pid_t child, const siginfo_t *received)
{
    int number = received->si_signo;
    // The terminal sends these to the command too.
    bool typed = received->si_code == SI_KERNEL && (number == SIGINT || number == SIGQUIT) &&
                 getpgid(child) == getpgrp();

    if (number == SIGTERM || number == SIGINT)
        leave(join);
    if (!typed)
        kill(child, number);
}

// Returns the wait status of the command.
static int wait_for_command(struct join *join, pid_t child)
{
    siginfo_t received;
    pid_t ended;
    int status;

    for (;;) {
        if (await_signal(join, UINT64_MAX, &received))
            pass_on(join, child, &received);
        // Process 1 inherits orphans.
        while ((ended = waitpid(-1, &status, WNOHANG)) > 0) {
            if (ended == child)
                return status;
        }
    }
}

static int run_command(struct join *join, char *const *command)
{
    pid_t child = start(join, command);

    if (child < 0)
        return complain(GUARDED_FAILED, "cannot start a process: %s", strerror(errno));
    int status = wait_for_command(join, child);
    if (WIFSIGNALED(status) && WTERMSIG(status) == SIGINT) {
        leave(join);
        guarded_die(SIGINT); // so that Ctrl-C also ends a calling script
    }
    return WIFSIGNALED(status) ? SIGNALLED + WTERMSIG(status) : WEXITSTATUS(status);
}

static enum status run(struct call *call, struct join *join, char *const *command)
{
    int64_t start_ms = call->common.wait_ms < 0 ? START_MS : call->client.options.wait_ms;

    // Leave SIGTSTP, SIGTTIN and SIGTTOU unblocked, so that they stop this program together with
    // its command.
    guarded_block(&join->waited, &join->before);
    sigdelset(&join->waited, SIGTSTP);
    sigset_t blocked;
    sigorset(&blocked, &join->waited, &join->before);
    sigaddset(&blocked, SIGPIPE);
    sigprocmask(SIG_SETMASK, &blocked, NULL);
    // With a check the command starts immediately, because the check needs it.
    bool checked = join->health.command != NULL;
    set_membership(join, !checked);
    if (command[0] == NULL)
        stay(join);
    else if (!checked)
        await_membership(join, start_ms);
    int status =
        state_of(join) == HOLDER_FAILED ? (int)join->entry->failure : run_command(join, command);
    leave(join);
    if (join->entry != NULL)
        _exit(status); // a thread still uses the call
    return (enum status)status;
}

// A shell's $(cat FILE) leaves the carriage return of a file from Windows.
static const char *cut_line_end(char *value)
{
    for (size_t end = strlen(value); end > 0 && strchr("\r\n", value[end - 1]) != NULL; end--)
        value[end - 1] = '\0';
    return value;
}

// Returns what is wrong with the arguments, or NULL. The service checks them too, but the command
// starts even if no node answers.
static const char *find_mistake(const struct lock_entry_spec *spec)
{
    size_t length = 0;

    while ((unsigned char)spec->value[length] >= ' ' && spec->value[length] != '\x7f')
        length++;
    if (length == 0 || length > VALUE_MAX || spec->value[length] != '\0')
        return "VALUE must be one line of 1 to 4096 bytes, such as 10.0.0.7:8080";
    if (spec->path[strspn(spec->path, "/")] == '\0')
        return "GROUP must be a path below /, such as /web";
    if (spec->timeout_ms < LOCK_ENTRY_TIMEOUT_LEAST_MS ||
        spec->timeout_ms > LOCK_ENTRY_TIMEOUT_MOST_MS)
        return "-t must be from 500ms to 24h";
    return NULL;
}

static bool is_valid_path(const char *path)
{
    char *whole = lock_entry_whole_path(path);
    bool valid = whole != NULL;

    free(whole);
    return valid;
}

// Sets the defaults of the check's options. Returns what is wrong with them, or NULL. No node sees
// the path before the command starts, so it is validated here.
static const char *complete_check(struct health *health, const char *path)
{
    if (health->command == NULL)
        return health->pause_ms < 0 && health->timeout_ms < 0
                   ? NULL
                   : "--check-every and --check-timeout need --check";
    if (health->command[strspn(health->command, " \t\n")] == '\0')
        return "--check is empty: is a variable not set?";
    if (!is_valid_path(path))
        return "GROUP must be a valid path, such as /web";
    if (health->pause_ms < 0)
        health->pause_ms = CHECK_EVERY_MS;
    if (health->timeout_ms < 0)
        health->timeout_ms = CHECK_TIMEOUT_MS;
    if (health->pause_ms < CHECK_LEAST_MS || health->pause_ms > CHECK_MOST_MS ||
        health->timeout_ms < CHECK_LEAST_MS || health->timeout_ms > CHECK_MOST_MS)
        return "--check-every and --check-timeout must be from 100ms to 24h";
    return NULL;
}

enum status subcommand_join(struct call *call)
{
    struct join join = {.call = call,
                        .spec = {.timeout_ms = LOCK_ENTRY_TIMEOUT_MS,
                                 .until_ns = UINT64_MAX,
                                 .slots = LOCK_ENTRY_ALONE,
                                 .member = true,
                                 .outage = &join.outage},
                        .health = {.pause_ms = -1, .timeout_ms = -1, .mask = &join.before}};
    const struct argument rows[] = {
        {'t', "timeout", ARGUMENT_DURATION, &join.spec.timeout_ms, "TIME",
         "how long the member stays if this machine or its network fails; default: 10s"},
        {0, "check", ARGUMENT_TEXT, &join.health.command, "CMD",
         "be a member only while this shell command succeeds"},
        {0, "check-every", ARGUMENT_DURATION, &join.health.pause_ms, "TIME",
         "pause between two checks; default: 2s"},
        {0, "check-timeout", ARGUMENT_DURATION, &join.health.timeout_ms, "TIME",
         "a check that takes longer is killed, and fails; default: 5s"},
        {0},
    };
    enum status status;

    if (!call_parse(call, rows, 2, -1, &status))
        return status;
    if (call->after_dashes == 0 && call->operands.count > 2)
        return complain(STATUS_USAGE, "`--` is missing before the command");
    // In `join /web -- ./server -v`, the command must not be taken for the value.
    if (call->operands.count - call->after_dashes != 2)
        return complain(STATUS_USAGE, "usage: curlew join [OPTION]... %s",
                        call->subcommand->operands);
    join.spec.path = call->operands.at[0];
    join.spec.value = cut_line_end(call->operands.at[1]);
    join.outage.insists = call->after_dashes > 0;
    const char *wrong = find_mistake(&join.spec);
    if (wrong == NULL)
        wrong = complete_check(&join.health, join.spec.path);
    if (wrong != NULL)
        return complain(STATUS_USAGE, "%s", wrong);
    if (!call_prepare(call))
        return STATUS_USAGE;
    if (!call_permits(call, false, "join %s as %s", join.spec.path, join.spec.value))
        return call_declined(call);
    return run(call, &join, call->operands.at + 2);
}
