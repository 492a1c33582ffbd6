// SPDX-License-Identifier: Apache-2.0
// See the header. Each run has a supervisor process in its own session, so signals from the
// terminal do not reach the check. The supervisor kills and reaps the check's process group when
// the shell has exited, or when this program closes its socket. The next run waits for that, so
// processes that cannot be killed do not pile up.
#include "cli/jobs/health.h"

#include <ctype.h>
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/signalfd.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include "base/clock.h"

enum {
    TAIL_MAX = 200,
    PIECE = 64 << 10, // the capacity of a pipe
    LINE = 3,         // the supervisor's descriptor for its socket
    NO_PROGRAM = 127,
    STOP_MS = 200, // how long health_stop waits for the supervisor
};

// The supervisor's only message.
struct result {
    int status; // the shell's wait status
    size_t length;
    char tail[TAIL_MAX]; // the end of its output
};

// ---- The supervisor. It is a fork of a multithreaded process, so it makes only system calls -----

static _Noreturn void exec_check(const struct health *health, int output)
{
    int nothing = open("/dev/null", O_RDONLY);

    setpgid(0, 0);
    if (dup2(nothing, STDIN_FILENO) >= 0 && dup2(output, STDOUT_FILENO) >= 0 &&
        dup2(output, STDERR_FILENO) >= 0) {
        closefrom(STDERR_FILENO + 1);
        sigprocmask(SIG_SETMASK, health->mask, NULL);
        execl("/bin/sh", "sh", "-c", health->command, (char *)NULL);
    }
    _exit(NO_PROGRAM);
}

static void read_output(int output, struct result *result)
{
    char text[TAIL_MAX + PIECE];

    memcpy(text, result->tail, result->length);
    ssize_t more = read(output, text + result->length, PIECE);
    size_t length = result->length + (more > 0 ? (size_t)more : 0);
    result->length = length < TAIL_MAX ? length : TAIL_MAX;
    memcpy(result->tail, text + length - result->length, result->length);
}

// Returns true when the shell has exited, and false when the run is cancelled.
static bool await_shell(pid_t shell, int output, int children, struct result *result)
{
    struct pollfd files[] = {{LINE, POLLIN, 0}, {output, POLLIN, 0}, {children, POLLIN, 0}};
    struct signalfd_siginfo received;

    while (waitpid(shell, &result->status, WNOHANG) == 0) {
        if (poll(files, sizeof files / sizeof files[0], -1) < 0 || files[0].revents != 0)
            return false;
        if (files[2].revents != 0 && read(children, &received, sizeof received) < 0)
            return false;
        read_output(output, result);
    }
    read_output(output, result);
    return true;
}

static _Noreturn void supervise(const struct health *health, int line)
{
    struct result result = {0};
    sigset_t signals;
    int output[2];

    setsid();
    sigfillset(&signals);
    sigprocmask(SIG_SETMASK, &signals, NULL);
    prctl(PR_SET_CHILD_SUBREAPER, 1);
    if (dup2(line, LINE) < 0)
        _exit(1);
    closefrom(LINE + 1); // including the connection that the member is tied to
    sigemptyset(&signals);
    sigaddset(&signals, SIGCHLD);
    int children = signalfd(-1, &signals, 0);
    if (children < 0 || pipe(output) != 0 || fcntl(output[0], F_SETFL, O_NONBLOCK) != 0)
        _exit(1);
    pid_t shell = fork();
    if (shell == 0)
        exec_check(health, output[1]);
    if (shell < 0)
        _exit(1);
    setpgid(shell, shell); // the child does this too; either may run first
    bool exited = await_shell(shell, output[0], children, &result);
    kill(-shell, SIGKILL);
    while (waitpid(-shell, NULL, 0) > 0)
        continue;
    if (exited)
        send(LINE, &result, sizeof result, MSG_NOSIGNAL);
    _exit(0);
}

// ---- Runs ---------------------------------------------------------------------------------------

// Sets the reason to how the shell has ended, and the last line of its output.
static void explain(struct health *health, const struct result *result)
{
    const char *end = result->tail + result->length;
    bool signalled = WIFSIGNALED(result->status);

    while (end > result->tail && isspace((unsigned char)end[-1]))
        end--;
    const char *begin = end;
    while (begin > result->tail && begin[-1] != '\n' && begin[-1] != '\r')
        begin--;
    snprintf(health->reason, sizeof health->reason, "%s %d%s%.*s", signalled ? "signal" : "status",
             signalled ? WTERMSIG(result->status) : WEXITSTATUS(result->status),
             begin < end ? ": " : "", (int)(end - begin), begin);
}

static void end_run(struct health *health, bool passed, uint64_t now)
{
    if (health->runs)
        close(health->line);
    health->runs = false;
    health->state = passed ? HEALTH_PASSES : HEALTH_FAILS;
    health->due_ns = now + (uint64_t)health->pause_ms * NS_PER_MS;
}

static void take_result(struct health *health, uint64_t now)
{
    struct result result;
    ssize_t length = recv(health->line, &result, sizeof result, MSG_DONTWAIT);

    if (length < 0 && now < health->due_ns)
        return;
    if (length < 0)
        snprintf(health->reason, sizeof health->reason, "no result within %g s",
                 (double)health->timeout_ms / 1000);
    else if (length != sizeof result)
        snprintf(health->reason, sizeof health->reason, "it could not be run to its end");
    else
        explain(health, &result);
    end_run(health, length == sizeof result && result.status == 0, now);
}

static void start_run(struct health *health, uint64_t now)
{
    int ends[2];

    if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, ends) == 0) {
        pid_t child = fork();
        if (child == 0)
            supervise(health, ends[1]);
        close(ends[1]);
        health->runs = true;
        health->line = ends[0];
        health->supervisor = child > 0 ? child : 0;
        health->due_ns = now + (uint64_t)health->timeout_ms * NS_PER_MS;
    }
    if (health->supervisor != 0)
        return;
    snprintf(health->reason, sizeof health->reason, "cannot start a process: %s", strerror(errno));
    end_run(health, false, now);
}

static bool has_supervisor(struct health *health)
{
    if (health->supervisor != 0 && waitpid(health->supervisor, NULL, WNOHANG) != 0)
        health->supervisor = 0;
    return health->supervisor != 0;
}

uint64_t health_step(struct health *health)
{
    uint64_t now = clock_monotonic_ns();

    if (health->runs)
        take_result(health, now);
    if (!has_supervisor(health) && now >= health->due_ns)
        start_run(health, now);
    return now < health->due_ns ? health->due_ns - now : UINT64_MAX;
}

void health_stop(struct health *health)
{
    if (!health->runs)
        return;
    end_run(health, false, 0);
    for (int waited_ms = 0; waited_ms < STOP_MS && has_supervisor(health); waited_ms++)
        nanosleep(&(struct timespec){.tv_nsec = (long)NS_PER_MS}, NULL);
}
