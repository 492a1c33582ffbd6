// SPDX-License-Identifier: Apache-2.0
// See the header.
#include "cli/call.h"

#include <fcntl.h>
#include <stdarg.h>
#include <stdio.h>
#include <unistd.h>

enum { WAIT_MS = 10000, LINE_BYTES = 4096 };

bool call_begin(struct call *call, const struct argument *rows, int least, int most,
                enum status *status)
{
    struct common *common = &call->common;
    struct failure failure = {0};

    *common = (struct common){.wait_ms = -1};
    enum argument_end end =
        arguments_take(call->word, call->arguments, rows, common, &call->operands, least, most);
    *status = end == ARGUMENTS_WRONG ? STATUS_USAGE : STATUS_DONE;
    if (end != ARGUMENTS_OK)
        return false;
    if (settings_load(call->cluster, &call->settings, &failure) != ERROR_OK) {
        fprintf(stderr, "curlew: %s\n", failure.text);
        *status = STATUS_USAGE;
        return false;
    }
    // A person is told at once that nobody is there; a script lives through a restart.
    const struct client_options options = {
        .wait_ms = (unsigned)(common->wait_ms < 0 ? WAIT_MS : common->wait_ms),
        .patient = common->wait_ms >= 0 || isatty(STDERR_FILENO) == 0,
        .show_requests = common->show_requests};
    client_init(&call->client, &call->settings, &options);
    return true;
}

void call_end(struct call *call)
{
    client_deinit(&call->client);
    settings_deinit(&call->settings);
}

enum status call_fail(const struct call *call, const struct request *request,
                      const struct reply *reply)
{
    return problem_tell(&call->client, request, reply, call->common.json, call->common.verbose);
}

enum status call_send(struct call *call, const struct request *request, struct reply *reply)
{
    return client_send(&call->client, request, reply) ? STATUS_DONE
                                                      : call_fail(call, request, reply);
}

// Where a person answers; -1 if there is no terminal. Standard input may be a pipe with data.
static int open_terminal(void)
{
    if (isatty(STDERR_FILENO) != 1)
        return -1;
    return isatty(STDIN_FILENO) == 1 ? dup(STDIN_FILENO) : open("/dev/tty", O_RDONLY | O_CLOEXEC);
}

bool call_asks(const struct call *call, bool ask)
{
    int terminal = (ask || call->settings.confirm) && !call->common.yes ? open_terminal() : -1;

    if (terminal >= 0)
        close(terminal);
    return call->common.dry_run || terminal >= 0;
}

enum status call_declined(const struct call *call)
{
    return call->common.dry_run ? STATUS_DONE : STATUS_NO;
}

static bool read_yes(void)
{
    char line[LINE_BYTES];
    int terminal = open_terminal();
    ssize_t length = read(terminal, line, sizeof line); // a terminal gives one line

    close(terminal);
    return length > 0 && (line[0] == 'y' || line[0] == 'Y');
}

bool call_permits(struct call *call, bool ask, const char *format, ...)
{
    bool dry = call->common.dry_run;
    FILE *to = dry ? stdout : stderr;
    va_list arguments;

    if (!call_asks(call, ask))
        return true;
    fputs(dry ? "would " : "curlew: ", to);
    va_start(arguments, format);
    vfprintf(to, format, arguments);
    va_end(arguments);
    fputs(dry ? "\n" : "? [y/N] ", to);
    return !dry && read_yes();
}
