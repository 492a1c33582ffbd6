// SPDX-License-Identifier: Apache-2.0
// See the header.
#include "cli/jobs/foreground.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include "base/clock.h"

enum { CHECK_INTERVAL_MS = 5 };

// In a pipeline, leave the terminal to the other processes, such as a pager, until the command
// needs it.
void foreground_init(struct foreground *foreground)
{
    *foreground =
        (struct foreground){.terminal = open("/dev/tty", O_RDWR | O_CLOEXEC | O_NOCTTY),
                            .job = getpgrp(),
                            .eager = isatty(STDIN_FILENO) == 1 && isatty(STDOUT_FILENO) == 1};
}

void foreground_deinit(struct foreground *foreground)
{
    if (foreground->terminal >= 0)
        close(foreground->terminal);
    foreground->terminal = -1;
}

bool foreground_is_front(const struct foreground *foreground)
{
    return foreground->terminal >= 0 && tcgetpgrp(foreground->terminal) == foreground->job;
}

void foreground_lend(struct foreground *foreground)
{
    if (foreground->terminal < 0 || (!foreground->eager && !foreground->stopped_for_tty))
        return;
    pid_t front = tcgetpgrp(foreground->terminal);
    if (front == foreground->job) {
        if (foreground->in_background)
            kill(0, SIGCONT); // resumes processes that stopped for the terminal
        foreground->in_background = false;
        foreground->lent = tcsetpgrp(foreground->terminal, foreground->group) == 0;
    }
    if (foreground->stopped_for_tty && foreground->lent) {
        foreground->stopped_for_tty = false;
        kill(-foreground->group, SIGCONT);
    }
}

// Returns whether the terminal belongs to the command or to a dead process group. If this program
// was stopped, the shell has taken the terminal, and would exit if it lost it.
static bool may_take_terminal(const struct foreground *foreground)
{
    if (!foreground->lent)
        return false;
    pid_t front = tcgetpgrp(foreground->terminal);
    return front == foreground->group || (front > 0 && kill(-front, 0) != 0 && errno == ESRCH);
}

void foreground_take_back(struct foreground *foreground)
{
    if (may_take_terminal(foreground)) {
        tcsetpgrp(foreground->terminal, foreground->job);
        foreground->lent = false;
    }
    foreground->eager = false;
}

bool foreground_handle_stop(struct foreground *foreground, int number)
{
    if (foreground->terminal < 0 || (number != SIGTTIN && number != SIGTTOU))
        return false;
    foreground->stopped_for_tty = true;
    foreground_lend(foreground);
    return true;
}

// Stops this program with SIGTSTP, and with `all` the rest of its job too.
static void stop(bool all)
{
    sigset_t set, before;

    sigemptyset(&set);
    sigaddset(&set, SIGTSTP);
    kill(all ? 0 : getpid(), SIGTSTP);
    sigprocmask(SIG_UNBLOCK, &set, &before);
    sigprocmask(SIG_SETMASK, &before, NULL);
}

// Runs in a child process that resumes the job. The child has its own process group, so that it is
// not stopped with the job, and closes the job's files.
static _Noreturn void wake(const struct foreground *foreground, uint64_t until_ns)
{
    const struct timespec look = {.tv_nsec = CHECK_INTERVAL_MS * NS_PER_MS};

    setpgid(0, 0);
    dup2(foreground->terminal, STDIN_FILENO);
    closefrom(STDOUT_FILENO);
    while (tcgetpgrp(STDIN_FILENO) == foreground->job && clock_monotonic_ns() < until_ns)
        nanosleep(&look, NULL);
    kill(-foreground->job, SIGCONT);
    _exit(0);
}

void foreground_to_background(struct foreground *foreground, uint64_t timeout_ns)
{
    bool all = may_take_terminal(foreground);

    if (all)
        tcsetpgrp(foreground->terminal, foreground->job);
    foreground->lent = false;
    if (!foreground_is_front(foreground))
        return; // no shell is waiting for the job
    foreground->in_background = true;
    pid_t waker = fork();
    if (waker == 0)
        wake(foreground, clock_monotonic_ns() + timeout_ns);
    if (waker < 0)
        return; // nothing would resume the job
    stop(all);
    kill(waker, SIGKILL);
    waitpid(waker, NULL, 0);
}

void foreground_interrupt(void)
{
    sigset_t set;

    sigemptyset(&set);
    sigaddset(&set, SIGINT);
    kill(0, SIGINT);
    sigprocmask(SIG_UNBLOCK, &set, NULL);
}
