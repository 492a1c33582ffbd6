// SPDX-License-Identifier: Apache-2.0
// Tests of the log queue. If the log is not being read, logging threads continue. When reading
// resumes, the log reports how many lines were lost.
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/assert.h"
#include "base/log.h"
#include "tests/unit/cmocka_test.h"

enum { LINES = 5000, PADDING = 150, LAST_LINES = 200 };

struct seen {
    unsigned long lost;    // sum of the counts in the "lines were lost" messages
    unsigned long counted; // the result of log_queue_lost
    unsigned long read;
    bool later; // a line that was logged afterwards arrived too
};

static void read_log(FILE *log, struct seen *seen)
{
    char line[LOG_LINE_MAX];

    while (seen->read + seen->lost < LINES && fgets(line, sizeof line, log) != NULL) {
        const char *told = strstr(line, "lines were lost");
        if (told != NULL)
            seen->lost += strtoul(strstr(told, "lines=") + 6, NULL, 10);
        else
            seen->read++;
    }
    seen->counted = log_queue_lost();
    log_write(LOG_INFO, "somebody reads", "number=%d", 1);
    seen->later = fgets(line, sizeof line, log) != NULL && strstr(line, "somebody reads") != NULL;
}

// The assertions come last, because cmocka prints failures to standard error, which is a blocked
// pipe until then.
static void logging_never_blocks(void **state)
{
    int own = dup(STDERR_FILENO);
    struct seen seen = {0};
    int ends[2];

    (void)state;
    assert_int_equal(pipe2(ends, O_CLOEXEC), 0);
    FILE *log = fdopen(ends[0], "r");
    dup2(ends[1], STDERR_FILENO);
    log_start();
    for (unsigned i = 0; i < LINES; i++)
        log_write(LOG_INFO, "nobody reads", "number=%u padding=%0*d", i, PADDING, 0);
    log_queue_drain(); // times out
    read_log(log, &seen);
    log_queue_drain();
    dup2(own, STDERR_FILENO);
    fclose(log);
    assert_true(seen.lost > 0);
    assert_int_equal(seen.read + seen.lost, LINES);
    assert_int_equal(seen.counted, seen.lost);
    assert_true(seen.later);
}

static _Noreturn void log_and_fail(int output)
{
    setrlimit(RLIMIT_CORE, &(struct rlimit){0});
    signal(SIGABRT, SIG_DFL);
    dup2(output, STDERR_FILENO);
    log_start();
    for (unsigned i = 0; i < LAST_LINES; i++)
        log_write(LOG_INFO, "last words", "number=%u", i);
    UNREACHABLE();
}

// Must run before logging_never_blocks, because it forks and that test leaves a thread running.
static void failed_assert_follows_the_queued_lines(void **state)
{
    char line[LOG_LINE_MAX];
    unsigned before = 0;
    int ends[2], status;

    (void)state;
    assert_int_equal(pipe2(ends, O_CLOEXEC), 0);
    pid_t child = fork();
    if (child == 0)
        log_and_fail(ends[1]);
    close(ends[1]);
    FILE *log = fdopen(ends[0], "r");
    while (fgets(line, sizeof line, log) != NULL && strstr(line, "last words") != NULL)
        before++;
    assert_int_equal(waitpid(child, &status, 0), child);
    fclose(log);
    assert_int_equal(before, LAST_LINES);
    assert_non_null(strstr(line, "assertion failed"));
    assert_true(WIFSIGNALED(status));
}

static void lines_above_the_rate_limit_are_counted(void **state)
{
    struct log_pace pace = {0};
    unsigned written = 0, asked = 0;
    uint64_t left_out = 0, told = 0;

    (void)state;
    // Loop until a new second begins: its first line reports how many lines were left out.
    for (; told == 0; asked++) {
        written += log_pace_allows(&pace, 2, &left_out);
        told += left_out;
        if (asked > 100)
            poll(NULL, 0, 1);
    }
    assert_int_equal(written + told, asked);
    assert_true(written >= 3);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(failed_assert_follows_the_queued_lines),
        cmocka_unit_test(logging_never_blocks),
        cmocka_unit_test(lines_above_the_rate_limit_are_counted),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
