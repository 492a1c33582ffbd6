// SPDX-License-Identifier: Apache-2.0
// curlew join: keeps a value as a member of a group while a command runs. Unlike the command of a
// lock, this one needs no guard. So it stays in this program's process group and shares its
// terminal.
#include <errno.h>
#include <pthread.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include "base/clock.h"
#include "cli/guarded.h"
#include "cli/subcommands/subcommands.h"

enum {
    VALUE_MAX = 4096,
    START_MS = 2000, // how long the command waits for the membership, without --wait
    LEAVE_MS = 700,  // how long to wait for the cluster to confirm that the member has left
    CHECK_INTERVAL_MS = 100,
    SIGNALLED = 128,
};
#define MS_NS 1000000l

struct join {
    struct lock_entry_spec spec;
    struct outage outage;
    struct lock_entry *entry; // NULL after leaving
    bool abandoned;           // a thread is still trying to leave
    sigset_t waited, before;
};

static void *leave_entry(void *entry)
{
    lock_entry_leave(entry, true);
    return NULL;
}

static void leave(struct join *join)
{
    struct timespec until;
    pthread_t thread;

    if (join->entry == NULL)
        return;
    clock_gettime(CLOCK_REALTIME, &until);
    until.tv_nsec += LEAVE_MS * MS_NS;
    until.tv_sec += until.tv_nsec / (1000 * MS_NS);
    until.tv_nsec %= 1000 * MS_NS;
    if (pthread_create(&thread, NULL, leave_entry, join->entry) != 0) {
        lock_entry_leave(join->entry, false);
    } else if (pthread_timedjoin_np(thread, NULL, &until) != 0) {
        pthread_detach(thread);
        join->abandoned = true;
    }
    join->entry = NULL;
}

// Waits until the command may start or joining fails; without a command, only until joining fails.
// An external signal during this wait ends the program.
static void wait_without_command(struct join *join, uint64_t until_ns)
{
    const struct timespec look = {.tv_nsec = CHECK_INTERVAL_MS * MS_NS};

    for (;;) {
        enum lock_entry_state state = lock_entry_state(join->entry);
        if (state == LOCK_ENTRY_FAILED ||
            (join->spec.always_retry &&
             (state == LOCK_ENTRY_HELD || clock_monotonic_ns() >= until_ns)))
            return;
        int received = sigtimedwait(&join->waited, NULL, join->spec.always_retry ? &look : NULL);
        if (received > 0 && received != SIGCHLD && received != LOCK_ENTRY_SIGNAL) {
            leave(join);
            guarded_die(received);
        }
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
    if (!typed && number != SIGCHLD && number != LOCK_ENTRY_SIGNAL)
        kill(child, number);
}

// Returns the wait status of the command.
static int wait_for_command(struct join *join, pid_t child)
{
    siginfo_t received;
    pid_t ended;
    int status;

    for (;;) {
        if (sigwaitinfo(&join->waited, &received) > 0)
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
    sigprocmask(SIG_SETMASK, &blocked, NULL);
    join->entry = lock_entry_take(call, &join->spec);
    wait_without_command(join, clock_monotonic_ns() + (uint64_t)start_ms * MS_NS);
    enum lock_entry_state state = lock_entry_state(join->entry);
    if (state == LOCK_ENTRY_WAITS)
        notify("not a member of %s yet; starting the command anyway", join->spec.path);
    int status = state == LOCK_ENTRY_FAILED ? (int)lock_entry_failure(join->entry)
                                            : run_command(join, command);
    leave(join);
    if (join->abandoned)
        _exit(status); // the thread still uses the call
    return (enum status)status;
}

// Returns what is wrong with the arguments, or NULL. The service checks them too, but the command
// starts even if no node answers.
static const char *check(const struct lock_entry_spec *spec)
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

enum status subcommand_join(struct call *call)
{
    struct join join = {.spec = {.timeout_ms = LOCK_ENTRY_TIMEOUT_MS,
                                 .wait_ms = -1,
                                 .slots = LOCK_ENTRY_ALONE,
                                 .member = true,
                                 .outage = &join.outage}};
    const struct argument rows[] = {
        {'t', "timeout", ARGUMENT_DURATION, &join.spec.timeout_ms, "TIME",
         "how long the member stays if this machine or its network fails; default: 10s"},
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
    join.spec.value = call->operands.at[1];
    join.spec.always_retry = call->after_dashes > 0;
    const char *wrong = check(&join.spec);
    if (wrong != NULL)
        return complain(STATUS_USAGE, "%s", wrong);
    if (!call_prepare(call))
        return STATUS_USAGE;
    if (!call_permits(call, false, "join %s as %s", join.spec.path, join.spec.value))
        return call_declined(call);
    return run(call, &join, call->operands.at + 2);
}
