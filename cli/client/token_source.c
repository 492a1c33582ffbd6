// SPDX-License-Identifier: Apache-2.0
// See the header. Every run of a token command after the first has a supervisor process. The
// supervisor enforces the time limit even after this program has ended. It also checks the exit
// status, because another thread of this program may reap any child.
#include "cli/client/token_source.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <pthread.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/credentials/secret_text.h"
#include "base/files/small_file.h"
#include "base/memory.h"

enum { TEXT_MAX = 64 << 10, COMMAND_MAX_S = 10, OUTPUT = 3 };
#define BETWEEN_READS_NS 1000000000ull

struct token_source {
    char *name;
    enum token_origin origin;
    pthread_mutex_t mutex; // protects the following members
    char token[SECRET_MAX_BYTES];
    struct failure failure;
    uint64_t read_ns; // when the last renewal ended; 0: there was none
    pid_t supervisor; // 0: no command runs
    int output;       // the pipe that the running command writes to
};

struct token_source *token_source_new(const char *name, bool is_command)
{
    struct token_source *source = memory_zalloc(sizeof *source);

    source->name = memory_string(name);
    source->origin = is_command ? TOKEN_COMMAND : TOKEN_FILE;
    pthread_mutex_init(&source->mutex, NULL);
    return source;
}

void token_source_free(struct token_source *source)
{
    if (source == NULL)
        return;
    if (source->supervisor != 0)
        close(source->output);
    pthread_mutex_destroy(&source->mutex);
    free(source->name);
    explicit_bzero(source, sizeof *source);
    free(source);
}

enum token_origin token_source_origin(const struct token_source *source)
{
    return source != NULL ? source->origin : TOKEN_FIXED;
}

void token_source_copy(struct token_source *source, char into[SECRET_MAX_BYTES])
{
    pthread_mutex_lock(&source->mutex);
    memcpy(into, source->token, SECRET_MAX_BYTES);
    pthread_mutex_unlock(&source->mutex);
}

struct failure token_source_failure(struct token_source *source)
{
    pthread_mutex_lock(&source->mutex);
    struct failure failure = source->failure;
    pthread_mutex_unlock(&source->mutex);
    return failure;
}

// ---- Reading ------------------------------------------------------------------------------------

// Returns whether the complete lines of the text contain the token.
static bool is_enough(const char *text, size_t length)
{
    const char *end = memrchr(text, '\n', length);
    struct secret_token token;

    return end != NULL && secret_text_token(text, (size_t)(end - text), &token) == NULL &&
           strchr("#;", token.value.text[0]) == NULL;
}

// Stops after the token, because the writer of a pipe may keep it open. Returns NULL, or a problem.
static const char *read_text(int descriptor, char text[TEXT_MAX], size_t *length)
{
    for (*length = 0; *length < TEXT_MAX && !is_enough(text, *length);) {
        ssize_t got = read(descriptor, text + *length, TEXT_MAX - *length);
        if (got == 0 || (got < 0 && errno == EAGAIN))
            break;
        if (got < 0 && errno != EINTR)
            return errno == EISDIR ? SMALL_FILE_DIRECTORY : strerror(errno);
        *length += got > 0 ? (size_t)got : 0;
    }
    return NULL;
}

static enum error take_text(struct token_source *source, const char *name, const char *text,
                            size_t length, struct failure *failure)
{
    struct secret_token token;

    const char *problem = secret_text_token(text, length, &token);
    if (problem == NULL && (token.value.length >= SECRET_MAX_BYTES ||
                            token.value.text + token.value.length == text + TEXT_MAX))
        problem = "its line is longer than 16383 bytes; save only the token";
    if (problem != NULL)
        return failure_set(failure, ERROR_USAGE, "there is no token in %s: %s", name, problem);
    snprintf(source->token, sizeof source->token, "%.*s", (int)token.value.length,
             token.value.text);
    if (token.doubt != NULL)
        failure_set(&source->failure, ERROR_USAGE, "check %s: %s", name, token.doubt);
    return ERROR_OK;
}

// For the descriptor -1, fails with the current errno.
static enum error take_token(struct token_source *source, int descriptor, struct failure *failure)
{
    const char *name =
        source->origin == TOKEN_COMMAND ? "the output of the token-command" : source->name;
    const char *problem = descriptor < 0 ? strerror(errno) : NULL;
    size_t length = 0;

    if (problem != NULL && secret_text_is_pasted(name))
        return failure_set(failure, ERROR_USAGE,
                           "the token file cannot be read (%s), and its name looks like a token; "
                           "save the token in a file, and name that file",
                           problem);
    char *text = memory_alloc(TEXT_MAX);
    if (problem == NULL)
        problem = read_text(descriptor, text, &length);
    enum error error = problem == NULL
                           ? take_text(source, name, text, length, failure)
                           : failure_set(failure, ERROR_USAGE,
                                         "the token cannot be read from %s: %s", name, problem);
    explicit_bzero(text, length);
    free(text);
    return error;
}

// Like take_token, but closes the descriptor.
static enum error read_descriptor(struct token_source *source, int descriptor,
                                  struct failure *failure)
{
    enum error error = take_token(source, descriptor, failure);

    if (descriptor >= 0)
        close(descriptor);
    return error;
}

static bool is_special(const char *name)
{
    struct stat file;

    return stat(name, &file) == 0 && !S_ISREG(file.st_mode);
}

// Messages name only the command's program, because its arguments may contain a password.
static enum error read_command(struct token_source *source, struct failure *failure)
{
    const char *command = source->name;
    char program[NAME_MAX];

    snprintf(program, sizeof program, "%.*s", (int)strcspn(command, " \t="), command);
    // The shell would print it.
    if (strncmp(command, "clw_", 4) == 0 && secret_text_is_pasted(command))
        return failure_set(failure, ERROR_USAGE,
                           "the token-command looks like a token; save the token in a file, and "
                           "name that file as token-file");
    FILE *output = popen(command, "re");
    if (output == NULL)
        return failure_set(failure, ERROR_USAGE, "the token-command cannot be run: %s",
                           strerror(errno));
    enum error error = take_token(source, fileno(output), failure);
    int status = pclose(output);
    if (!WIFEXITED(status) || WEXITSTATUS(status) == 0)
        return error;
    source->token[0] = '\0';
    return failure_set(failure, ERROR_USAGE, "the token-command `%s` exited with status %d",
                       secret_text_shown(program), WEXITSTATUS(status));
}

enum error token_source_read(struct token_source *source, struct failure *failure)
{
    if (source->origin == TOKEN_FILE && is_special(source->name))
        source->origin = TOKEN_FIXED;
    enum error error =
        source->origin == TOKEN_COMMAND
            ? read_command(source, failure)
            : read_descriptor(source, open(source->name, O_RDONLY | O_CLOEXEC), failure);
    return error == ERROR_OK || source->origin == TOKEN_FIXED ? error : ERROR_UNAUTHENTICATED;
}

// ---- Reading again ------------------------------------------------------------------------------

// Runs after a fork of a multithreaded process, so it makes only system calls. The command gets no
// terminal, no input and none of this program's connections. If it fails, its output is discarded.
static _Noreturn void supervise(const char *command, const int ends[2])
{
    const struct timespec limit = {.tv_sec = COMMAND_MAX_S};
    int nothing = open("/dev/null", O_RDWR), status = -1;
    sigset_t signals;
    char discarded[SECRET_MAX_BYTES];

    setsid();
    if (dup2(nothing, STDIN_FILENO) < 0 || dup2(nothing, STDERR_FILENO) < 0 ||
        dup2(ends[1], STDOUT_FILENO) < 0 || dup2(ends[0], OUTPUT) < 0)
        _exit(1);
    closefrom(OUTPUT + 1);
    sigaction(SIGCHLD, &(struct sigaction){.sa_handler = SIG_DFL, .sa_flags = SA_NOCLDSTOP}, NULL);
    sigemptyset(&signals);
    sigaddset(&signals, SIGCHLD);
    sigprocmask(SIG_SETMASK, &signals, NULL);
    pid_t child = fork();
    if (child == 0) {
        setpgid(0, 0);
        close(OUTPUT);
        sigprocmask(SIG_UNBLOCK, &signals, NULL);
        execl("/bin/sh", "sh", "-c", command, (char *)NULL);
    }
    if (child <= 0)
        _exit(1);
    if (sigtimedwait(&signals, NULL, &limit) != SIGCHLD)
        kill(-child, SIGKILL);
    waitpid(child, &status, 0);
    for (int i = 0; status != 0 && i < TEXT_MAX / SECRET_MAX_BYTES; i++) {
        if (read(OUTPUT, discarded, sizeof discarded) <= 0)
            break;
    }
    _exit(0);
}

// Starts the command, or checks on the running one. Returns whether it has ended or could not
// start.
static bool run_command(struct token_source *source)
{
    int ends[2];

    if (source->supervisor == 0) {
        if (pipe2(ends, O_CLOEXEC | O_NONBLOCK) != 0)
            return true;
        source->supervisor = fork();
        if (source->supervisor == 0)
            supervise(source->name, ends);
        close(ends[1]);
        source->output = ends[0];
    }
    if (source->supervisor > 0 && waitpid(source->supervisor, NULL, WNOHANG) == 0)
        return false;
    source->supervisor = 0;
    if (read_descriptor(source, source->output, &source->failure) != ERROR_OK)
        failure_set(&source->failure, ERROR_USAGE,
                    "the token-command has failed, or printed no token within %d s", COMMAND_MAX_S);
    return true;
}

static bool renew(struct token_source *source)
{
    if (source->read_ns != 0 && clock_monotonic_ns() - source->read_ns < BETWEEN_READS_NS)
        return false;
    source->failure.text[0] = '\0';
    if (source->origin == TOKEN_COMMAND && !run_command(source))
        return false;
    if (source->origin == TOKEN_FILE && !is_special(source->name))
        read_descriptor(source, open(source->name, O_RDONLY | O_CLOEXEC | O_NONBLOCK),
                        &source->failure);
    source->read_ns = clock_monotonic_ns();
    return true;
}

bool token_source_renew(struct token_source *source, uint64_t since_ns)
{
    pthread_mutex_lock(&source->mutex);
    bool done = source->origin == TOKEN_FIXED || source->read_ns > since_ns || renew(source);
    pthread_mutex_unlock(&source->mutex);
    return done;
}
