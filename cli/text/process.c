// SPDX-License-Identifier: Apache-2.0
// See the header. Input and output use memfd files instead of pipes, so neither process blocks on
// the other.
#include "cli/text/process.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

enum { NO_PROGRAM = 127, NO_PERMISSION = 126, SIGNALLED = 128, PIECE = 64 << 10 };

static bool reaps_orphans;

static bool fill(int file, const struct buffer *from)
{
    size_t written = 0;

    while (written < from->length) {
        ssize_t more = write(file, from->data + written, from->length - written);
        if (more < 0)
            return false;
        written += (size_t)more;
    }
    return lseek(file, 0, SEEK_SET) == 0;
}

static void read_back(int file, struct buffer *into)
{
    ssize_t more;

    lseek(file, 0, SEEK_SET);
    while ((more = read(file, buffer_reserve(into, PIECE), PIECE)) > 0)
        into->length += (size_t)more;
}

_Noreturn void process_replace(char *const *command, char *const *environment)
{
    execvpe(command[0], command, environment);
    int cause = errno;
    fprintf(stderr, "curlew: %s cannot be run: %s%s\n", command[0], strerror(cause),
            cause == E2BIG ? "; the variables and arguments together are too large" : "");
    _exit(cause == ENOENT ? NO_PROGRAM : NO_PERMISSION);
}

static _Noreturn void exec_child(char *const *command, int input, int output)
{
    if ((input >= 0 && dup2(input, STDIN_FILENO) < 0) ||
        (output >= 0 && dup2(output, STDOUT_FILENO) < 0))
        _exit(PROCESS_FAILED);
    process_replace(command, environ);
}

static int run(char *const *command, int input, int output)
{
    int status = 0;

    fflush(stdout);
    pid_t child = fork();
    if (child == 0)
        exec_child(command, input, output);
    if (child < 0)
        return PROCESS_FAILED;
    // Reap orphans too: the command may wait until one is gone, such as a service that it restarts.
    pid_t ended;
    do {
        ended = waitpid(reaps_orphans ? -1 : child, &status, 0);
    } while (ended != child && (ended > 0 || errno == EINTR));
    return WIFSIGNALED(status) ? SIGNALLED + WTERMSIG(status) : WEXITSTATUS(status);
}

static int memory_file(bool wanted)
{
    return wanted ? memfd_create("curlew", MFD_CLOEXEC) : -1;
}

int process_run(char *const *command, const struct buffer *input, struct buffer *output)
{
    int from = memory_file(input != NULL), into = memory_file(output != NULL);
    int status = PROCESS_FAILED;

    if ((input == NULL || (from >= 0 && fill(from, input))) && (output == NULL || into >= 0))
        status = run(command, from, into);
    if (into >= 0)
        read_back(into, output);
    if (from >= 0)
        close(from);
    if (into >= 0)
        close(into);
    return status;
}

int process_shell(const char *line, const char *first, const struct buffer *input,
                  struct buffer *output)
{
    static char shell[] = "/bin/sh", option[] = "-c", name[] = "curlew";
    char *const command[] = {shell, option, (char *)(uintptr_t)line, name, (char *)(uintptr_t)first,
                             NULL};

    return process_run(command, input, output);
}

void process_reap_orphans(void)
{
    reaps_orphans = true;
    while (waitpid(-1, NULL, WNOHANG) > 0)
        continue;
}
