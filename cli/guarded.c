// SPDX-License-Identifier: Apache-2.0
// See the header. The command has a process group of its own, and inherits the connection that the place hangs on: if this program is
// killed, the lock stays taken for as long as one of its processes lives. A second guard, a process and a session of its own, ends the
// command when the proofs run out, also while this program is stopped, busy or dead. The command begins when both guard it.
#include "cli/guarded.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include "base/bytes.h"
#include "base/clock.h"
#include "base/memory.h"
#include "cli/family.h"
#include "cli/foreground.h"

enum {
    NO_PERMISSION = 126,
    NO_PROGRAM = 127,
    SIGNALLED = 128,
    LOOK_MS = 250,
    CLUSTER_ID_LENGTH = 32, // with which the name of a lock begins
};
#define MS_NS        1000000ull
#define MERCY_NS     (2000 * MS_NS) // between SIGTERM and SIGKILL once the lock is lost
#define LINGERING_NS (1000 * MS_NS) // after which one is told that the command was not all

static const int awaited[] = {SIGTERM, SIGINT, SIGHUP, SIGQUIT, SIGUSR1, SIGUSR2, SIGTSTP};

struct run {
    const struct place *place;
    uint64_t timeout_ns;
    struct family family;
    atomic_bool *cut; // the second guard has ended the command; in memory that processes share
    int gate[2];      // a pipe: the command begins with a byte, and ends if none can come any more
    pid_t second;     // guard; 0: there is none
    struct buffer lock, fence; // variables that the command is given, as strings
    struct foreground foreground;
    int status;         // of the command, once it has ended
    uint64_t ended_ns;  // when it has; 0: it runs
    uint64_t warned_ns; // when SIGTERM was sent because of the lock; 0: not
    bool unwanted;      // somebody has asked this program to end
    bool told_rest;     // who has left the group, to end
    bool lingers;       // the command has ended, and what it has started runs on
};

// As nohup(1) asks for, and shells for what they start in the background.
static bool is_ignored(int number)
{
    struct sigaction action;

    return sigaction(number, NULL, &action) == 0 && action.sa_handler == SIG_IGN;
}

void guarded_block(sigset_t *waited, sigset_t *before)
{
    sigset_t unasked;

    signal(SIGCHLD, SIG_DFL); // where it is ignored nobody learns how the command has ended
    sigemptyset(waited);
    sigaddset(waited, SIGCHLD);
    sigaddset(waited, PLACE_SIGNAL);
    for (size_t i = 0; i < sizeof awaited / sizeof awaited[0]; i++) {
        if (!is_ignored(awaited[i]))
            sigaddset(waited, awaited[i]);
    }
    sigprocmask(SIG_BLOCK, waited, before);
    // What the terminal sends to the whole job when another one in it wants to read: who guards does not stand still.
    sigemptyset(&unasked);
    sigaddset(&unasked, SIGTTIN);
    sigaddset(&unasked, SIGTTOU);
    sigprocmask(SIG_BLOCK, &unasked, NULL);
}

void guarded_die(int number)
{
    sigset_t set;

    sigemptyset(&set);
    sigaddset(&set, number);
    signal(number, SIG_DFL);
    raise(number);
    sigprocmask(SIG_UNBLOCK, &set, NULL);
    _exit(SIGNALLED + number);
}

// ---- The environment -----------------------------------------------------------------------------

// Outer locks first; the service takes so many. To another cluster their tokens are those of places that have ended.
static void make_fence(const struct place *place, const char *lock, struct buffer *into)
{
    const char *outer = getenv("CURLEW_FENCE"), *outer_lock = getenv("CURLEW_LOCK");
    bool same = outer_lock != NULL && strncmp(outer_lock, lock, CLUSTER_ID_LENGTH) == 0;

    buffer_text(into, "CURLEW_FENCE=");
    if (same && outer != NULL && outer[0] != '\0')
        buffer_printf(into, "%s,", outer);
    buffer_printf(into, "%" PRIu64, place_token(place));
    buffer_u8(into, '\0');
}

static bool is_named(const char *variable, const char *name)
{
    return strncmp(variable, name, strlen(name)) == 0 && variable[strlen(name)] == '=';
}

// The environment of this program with two variables more, or without them. Ended with free.
static char **make_environment(char *lock, char *fence)
{
    size_t count = 0, kept = 0;

    while (environ[count] != NULL)
        count++;
    char **made = memory_zalloc((count + 3) * sizeof *made);
    for (size_t i = 0; i < count; i++) {
        if (!is_named(environ[i], "CURLEW_LOCK") && !is_named(environ[i], "CURLEW_FENCE"))
            made[kept++] = environ[i];
    }
    if (lock != NULL)
        made[kept++] = lock;
    if (fence != NULL)
        made[kept] = fence;
    return made;
}

// ---- Deadlines -----------------------------------------------------------------------------------

// Somewhat before the timeout is over, since to die takes time, too.
static uint64_t last_moment(const struct run *run)
{
    return run->timeout_ns / 8 * 7;
}

// How long one may look away.
static struct timespec until_next_look(const struct run *run)
{
    uint64_t age = place_proof_age_ns(run->place), left = LOOK_MS * MS_NS;
    const uint64_t deadlines[] = {run->timeout_ns / 4 * 3, last_moment(run)};

    for (size_t i = 0; i < sizeof deadlines / sizeof deadlines[0]; i++) {
        if (age < deadlines[i] && deadlines[i] - age < left)
            left = deadlines[i] - age;
    }
    return (struct timespec){.tv_nsec = (long)left};
}

// ---- The start -----------------------------------------------------------------------------------

void guarded_exec(char *const *command, char *const *environment, const sigset_t *mask)
{
    sigprocmask(SIG_SETMASK, mask, NULL);
    execvpe(command[0], command, environment);
    int status = errno == ENOENT ? NO_PROGRAM : NO_PERMISSION;
    dprintf(STDERR_FILENO, "curlew: %s cannot be run: %s\n", command[0], strerror(errno));
    _exit(status);
}

static _Noreturn void become(const struct guarded *guarded, const struct run *run, pid_t parent,
                             char **environment, const sigset_t *mask)
{
    int socket = place_socket(run->place);
    char opened;

    setpgid(0, 0);
    close(run->gate[1]);
    prctl(PR_SET_PDEATHSIG, SIGTERM);
    if (getppid() != parent)
        _exit(GUARDED_FAILED);
    if (!guarded->free && socket >= 0)
        fcntl(socket, F_SETFD, 0);
    // Wait for both guards, then check the lock again: this program may have been stopped or killed
    // since the fork. Only tests/cluster/test_lock_command.py hits that, by chance.
    if (read(run->gate[0], &opened, sizeof opened) != sizeof opened ||
        place_proof_age_ns(run->place) >= last_moment(run))
        raise(SIGKILL);
    guarded_exec(guarded->command, environment, mask);
}

static pid_t start(const struct guarded *guarded, struct run *run, const sigset_t *mask)
{
    pid_t parent = getpid();

    buffer_printf(&run->lock, "CURLEW_LOCK=%s", guarded->lock);
    buffer_u8(&run->lock, '\0');
    make_fence(run->place, guarded->lock, &run->fence);
    char **environment = guarded->free
                             ? make_environment(NULL, NULL)
                             : make_environment((char *)run->lock.data, (char *)run->fence.data);
    pid_t child = fork();
    if (child == 0)
        become(guarded, run, parent, environment, mask);
    if (child > 0)
        setpgid(child, child); // whoever of the two is first
    free(environment);
    return child;
}

// ---- The second guard ----------------------------------------------------------------------------

// What the command has started is found by its environment from now on: a shell dies with the first guard, and leaves it to others.
static void take_over(struct run *run)
{
    run->family.head = run->family.group;
    run->family.marks[0] = (const char *)run->lock.data;
    run->family.marks[1] = (const char *)run->fence.data;
}

// It has nothing open, so nobody takes it for the command, and signals for this program's group or terminal pass it by. Without the
// first one the command has little time: nobody proves its place any more, and the connection may be one that it does not have. Below
// another lock it has none: that one may be what has ended the first guard.
static _Noreturn void stand_guard(struct run *run, pid_t first)
{
    const uint64_t mercy_ns = getenv("CURLEW_LOCK") != NULL ? 0 : MERCY_NS;
    uint64_t alone_ns = 0;

    setsid();
    // Not before: what stops the first one's group would stop this one, too.
    if (write(run->gate[1], "", 1) != 1)
        _exit(GUARDED_FAILED);
    closefrom(0);
    family_spare(&run->family, getpid());
    // The first guard ends this one.
    while (alone_ns == 0 || family_signal(&run->family, 0)) {
        uint64_t now = clock_monotonic_ns();
        if (alone_ns == 0 && getppid() != first) {
            alone_ns = now;
            take_over(run);
        }
        if (place_proof_age_ns(run->place) >= last_moment(run) ||
            (alone_ns != 0 && now - alone_ns >= mercy_ns)) {
            atomic_store(run->cut, true);
            family_signal(&run->family, SIGKILL);
            if (alone_ns != 0)
                break;
            // Else it would stand there with its connection, and the lock with that.
            kill(first, SIGCONT);
        }
        const struct timespec look = until_next_look(run);
        nanosleep(&look, NULL);
    }
    _exit(0);
}

static bool post_second(struct run *run)
{
    pid_t first = getpid();

    run->second = fork();
    if (run->second == 0)
        stand_guard(run, first);
    if (run->second > 0)
        family_spare(&run->family, run->second);
    return run->second > 0;
}

static void dismiss_second(const struct run *run)
{
    if (run->second <= 0)
        return;
    kill(run->second, SIGKILL);
    waitpid(run->second, NULL, 0);
}

// The second guard opens the gate. Whoever dies before both stand shuts it.
static bool begin(const struct guarded *guarded, struct run *run, const sigset_t *mask)
{
    if (run->cut == MAP_FAILED || pipe2(run->gate, O_CLOEXEC) != 0)
        return false;
    run->family.group = start(guarded, run, mask);
    run->foreground.group = run->family.group;
    if (run->family.group > 0)
        foreground_lend(&run->foreground);
    bool begun = run->family.group > 0 && post_second(run);
    close(run->gate[0]);
    close(run->gate[1]);
    return begun;
}

// ---- While it runs -------------------------------------------------------------------------------

static void warn(struct run *run, bool lost)
{
    if (run->warned_ns != 0)
        return;
    fprintf(stderr, "curlew: the lock %s: the command is ended\n",
            lost ? "is lost" : "cannot be proven any more");
    run->warned_ns = clock_monotonic_ns();
    kill(-run->family.group, SIGTERM);
    kill(-run->family.group, SIGCONT);
}

// A command that ends by itself may leave something behind. One that was ended may not: that would go on without the lock.
static bool was_ended(const struct run *run)
{
    return run->warned_ns != 0 || run->unwanted || (run->ended_ns != 0 && WIFSIGNALED(run->status));
}

// Who has left the group is asked when that has ended: until then somebody may pass it on, as a `curlew lock` below this one does.
static void end_rest(struct run *run)
{
    if (run->told_rest || !was_ended(run) || family_has_group(&run->family))
        return;
    run->told_rest = true;
    family_signal(&run->family, SIGTERM);
    family_signal(&run->family, SIGCONT);
}

// Ends the command when the proofs run out: politely after three quarters of the timeout, and for certain before the service
// gives the lock to somebody else.
static void guard(struct run *run)
{
    uint64_t age = place_proof_age_ns(run->place);
    bool lost = place_state(run->place) != PLACE_HELD;

    if (run->warned_ns != 0 || lost || age >= run->timeout_ns / 4 * 3)
        warn(run, lost);
    if (run->warned_ns == 0)
        return;
    bool patient = clock_monotonic_ns() - run->warned_ns < MERCY_NS;
    if (age >= last_moment(run) || (!patient && (lost || run->ended_ns != 0)))
        family_signal(&run->family, SIGKILL);
}

// Who stands still cannot hold a lock.
static void go_on(const struct run *run)
{
    fputs("curlew: what holds a lock cannot stand still: the command goes on\n", stderr);
    kill(-run->family.group, SIGCONT);
}

// A person at the terminal wants it back: the job goes on in the background.
static void step_back(struct run *run)
{
    uint64_t patience_ns = run->timeout_ns / 4;

    foreground_step_back(&run->foreground, patience_ns < MERCY_NS ? patience_ns : MERCY_NS);
    go_on(run);
}

static void take_stop(struct run *run, pid_t stopped, int number)
{
    if (getpgid(stopped) != run->family.group)
        return;
    if (number == SIGTSTP && run->foreground.lent)
        step_back(run);
    else if (!foreground_lacks(&run->foreground, number))
        go_on(run);
    else if (run->foreground.stands)
        fputs("curlew: the command waits for the terminal, which `fg` gives it\n", stderr);
}

// The command, and all orphans that it has left.
static void collect(struct run *run)
{
    int status;
    pid_t child;

    while ((child = waitpid(-1, &status, WNOHANG | WUNTRACED)) > 0) {
        if (WIFSTOPPED(status)) {
            take_stop(run, child, WSTOPSIG(status));
        } else if (child == run->family.group) {
            run->status = status;
            run->ended_ns = clock_monotonic_ns();
            foreground_take_back(&run->foreground);
        } else if (child == run->second) {
            run->second = 0;
        }
    }
}

// The lock is given back when the last process of the group has ended; where the command was ended, when nobody at all is left.
static bool is_over(const struct run *run)
{
    if (run->ended_ns == 0 || !run->family.whole)
        return run->ended_ns != 0;
    return was_ended(run) ? !family_signal(&run->family, 0) : !family_has_group(&run->family);
}

static void tell_lingering(struct run *run)
{
    if (run->lingers || run->ended_ns == 0 || run->warned_ns != 0 ||
        clock_monotonic_ns() - run->ended_ns < LINGERING_NS)
        return;
    run->lingers = true;
    fputs(
        "curlew: the command has ended, but what it has started still runs under the lock; with -o "
        "nobody waits for that\n",
        stderr);
}

static void pass_on(struct run *run, int number)
{
    bool ends = number == SIGTERM || number == SIGINT || number == SIGQUIT;

    if (number == SIGTSTP) {
        step_back(run);
        return;
    }
    if (ends) {
        run->unwanted = true;
        run->told_rest = false;
    }
    if (ends && run->ended_ns != 0)
        number = SIGTERM; // what shells start in the background ignores Ctrl-C
    kill(-run->family.group, number);
    if (ends || number == SIGHUP)
        kill(-run->family.group, SIGCONT);
}

static void wait_for_end(struct run *run, const sigset_t *waited)
{
    for (;;) {
        const struct timespec look = until_next_look(run);
        int received = sigtimedwait(waited, NULL, &look);
        if (received > 0 && received != SIGCHLD && received != PLACE_SIGNAL)
            pass_on(run, received);
        collect(run);
        if (is_over(run))
            return;
        guard(run);
        end_rest(run);
        foreground_lend(&run->foreground);
        tell_lingering(run);
    }
}

static int judge(const struct run *run)
{
    bool late = atomic_load(run->cut); // this program stood still

    if (late && run->warned_ns == 0)
        fputs("curlew: the lock could not be proven in time: the command was ended\n", stderr);
    if (late || run->warned_ns != 0) {
        family_signal(&run->family, SIGKILL); // what it has left behind
        return run->unwanted ? GUARDED_DISMISSED : GUARDED_LOST;
    }
    if (WIFSIGNALED(run->status) && WTERMSIG(run->status) == SIGINT &&
        foreground_is_front(&run->foreground))
        return GUARDED_INTERRUPTED;
    return WIFSIGNALED(run->status) ? SIGNALLED + WTERMSIG(run->status) : WEXITSTATUS(run->status);
}

int guarded_run(const struct guarded *guarded, struct place *place, int64_t timeout_ms,
                const sigset_t *waited, const sigset_t *before)
{
    struct run run = {.place = place, .timeout_ns = (uint64_t)timeout_ms * MS_NS};

    foreground_init(&run.foreground);
    run.cut =
        mmap(NULL, sizeof *run.cut, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    family_init(&run.family, !guarded->free);
    bool begun = begin(guarded, &run, before);
    if (begun)
        wait_for_end(&run, waited);
    else
        fprintf(stderr, "curlew: no process can be started: %s\n", strerror(errno));
    dismiss_second(&run);
    foreground_take_back(&run.foreground);
    int status = begun ? judge(&run) : GUARDED_FAILED;
    if (run.cut != MAP_FAILED)
        munmap(run.cut, sizeof *run.cut);
    buffer_deinit(&run.lock);
    buffer_deinit(&run.fence);
    family_deinit(&run.family);
    foreground_deinit(&run.foreground);
    return status;
}
