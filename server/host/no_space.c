// SPDX-License-Identifier: Apache-2.0
// When the handler returns, the processor repeats the write. The handler may log and sleep: the
// signal comes from an instruction inside LMDB, so the thread holds no lock that others need.
#include "server/host/no_space.h"

#include <errno.h>
#include <signal.h>
#include <stdatomic.h>
#include <time.h>

#include "base/clock.h"
#include "base/log.h"
#include "server/host/fatal.h"

enum {
    PAUSE_NS = 100000000,
    QUIET_PAUSES = 10, // a checkpoint that has taken the last bytes gives them back by then
    STUCK_PAUSES = 30,
    LOG_EVERY_PAUSES = 600,
    SAME_WAIT_S = 5, // a pause that follows another one this soon continues its wait
};

static atomic_bool given_up;
static atomic_uint_fast64_t stuck_until_ns;
static _Thread_local const struct state *guarded;
static _Thread_local uint64_t pauses, paused_ns;

static bool wait_for_space(const char *option)
{
    if (clock_monotonic_ns() > paused_ns + SAME_WAIT_S * UINT64_C(1000000000))
        pauses = 0;
    if (pauses++ % LOG_EVERY_PAUSES == QUIET_PAUSES)
        log_write(LOG_ERROR, "the disk is completely full: the node waits for space",
                  "action=\"free space on the file system of %s; the node then continues; "
                  "docs/troubleshooting.md, The node waits for space\"",
                  option);
    nanosleep(&(struct timespec){.tv_nsec = PAUSE_NS}, NULL);
    paused_ns = clock_monotonic_ns();
    if (pauses >= STUCK_PAUSES)
        atomic_store(&stuck_until_ns, paused_ns + QUIET_PAUSES * (uint64_t)PAUSE_NS);
    return !atomic_load(&given_up);
}

static void on_bus_error(int signal, siginfo_t *info, void *context)
{
    int saved = errno;

    (void)signal;
    (void)context;
    if (guarded == NULL || !state_lacks_space_at(guarded, info->si_addr) ||
        !wait_for_space("--live-dir, which is in the data directory by default"))
        fatal_exit("the file system of the live directory is full or cannot be read", ERROR_IO);
    errno = saved;
}

void no_space_catch_sigbus(void)
{
    const struct sigaction action = {.sa_sigaction = on_bus_error, .sa_flags = SA_SIGINFO};

    sigaction(SIGBUS, &action, NULL);
}

void no_space_guard(const struct state *state)
{
    guarded = state;
}

bool no_space_wait_for_journal(void)
{
    return wait_for_space("--data-dir");
}

bool no_space_is_stuck(void)
{
    return clock_monotonic_ns() < atomic_load(&stuck_until_ns);
}

void no_space_give_up(void)
{
    atomic_store(&given_up, true);
}
