// SPDX-License-Identifier: Apache-2.0
// See the header. Other faults of a path, such as `//` in its middle, are left to the node.
#include "cli/client/slips.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/memory.h"
#include "cli/client/target.h"

// What follows the path. It moves into the path's position if that is missing.
enum rest { REST_NONE, REST_VALUE, REST_COMMAND };

static const struct row {
    const char *subcommand;
    int path; // index of the operand
    enum rest rest;
} rows[] = {
    {"put", 0, REST_VALUE},   {"edit", 0, REST_NONE},    {"rm", 0, REST_NONE},
    {"log", 0, REST_NONE},    {"undo", 0, REST_NONE},    {"import", 1, REST_NONE},
    {"join", 0, REST_NONE},   {"lock", 0, REST_COMMAND}, {"elect", 0, REST_COMMAND},
    {"unlock", 0, REST_NONE}, {"rollout", 0, REST_NONE},
};

static const struct row *find_row(const char *subcommand)
{
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        if (strcmp(rows[i].subcommand, subcommand) == 0)
            return &rows[i];
    }
    return NULL;
}

__attribute__((format(printf, 2, 3))) static struct slip make(enum slip_kind kind,
                                                              const char *format, ...)
{
    struct slip slip = {.kind = kind};
    va_list arguments;

    va_start(arguments, format);
    vsnprintf(slip.text, sizeof slip.text, format, arguments);
    va_end(arguments);
    return slip;
}

static bool ends_with(const char *text, char last)
{
    return text[0] != '\0' && text[strlen(text) - 1] == last;
}

// ---- A cluster's name in the path ---------------------------------------------------------------

// Returns true only if the cluster says so, because an agent may start during an outage.
static bool is_missing(struct client *client, const char *path)
{
    struct buffer target = {0};
    struct reply reply = {0};

    target_path(&target, "/v1/znodes", path);
    buffer_text(&target, "?view=stat");
    client_send(client, &(struct request){.method = "GET", .target = target_text(&target)}, &reply);
    bool missing = reply.status == 404;
    reply_deinit(&reply);
    buffer_deinit(&target);
    return missing;
}

// Checks a path that begins with @. Only `diff` takes @CLUSTER:/PATH, and @CLUSTER belongs before
// the subcommand. A name such as @scope/package is ordinary.
static struct slip check_cluster(const char *subcommand, const char *path, struct client *client)
{
    int length = (int)strcspn(path, "/");
    bool has_colon = length > 2 && path[length - 1] == ':';
    char *top = memory_format("%.*s", length, path);
    char *name = memory_format("%.*s", length - (has_colon ? 2 : 1), path + 1);
    bool is_cluster = settings_has(name);
    struct slip slip = {0};

    if (has_colon || (is_cluster && path[length] == '\0'))
        slip = make(has_colon && (is_cluster || is_missing(client, top)) ? SLIP_CERTAIN
                                                                         : SLIP_POSSIBLE,
                    "%s does not select a cluster here; write `curlew @%s %s ...` for that "
                    "cluster, or begin the path with / for a znode of this name",
                    brief(path).text, brief(name).text, subcommand);
    free(name);
    free(top);
    return slip;
}

// ---- Missing words ------------------------------------------------------------------------------

static bool is_program(const char *name)
{
    struct stat file;

    return stat(name, &file) == 0 && S_ISREG(file.st_mode) && access(name, X_OK) == 0;
}

// `lock -- /jobs/report CMD` is an ordinary way to end the options.
static struct slip check_rest(const struct row *row, const struct operands *operands,
                              int after_dashes)
{
    const char *path = operands->at[row->path];
    bool is_bare = path[0] != '/';

    if (row->rest == REST_COMMAND && after_dashes == operands->count &&
        (is_bare || is_program(path)))
        return make(SLIP_LIKELY,
                    "PATH is missing before `--`, so %s is the lock and not the command: is a "
                    "variable not set? If you mean that lock, write it before `--`",
                    brief(path).text);
    // The word is not shown, because it may be a secret value.
    if (row->rest == REST_VALUE && operands->count == 1 && is_bare)
        return make(SLIP_LIKELY,
                    "the only argument is taken as the path, not as the value: is a variable not "
                    "set? If it is the path, begin it with /");
    if (row->rest == REST_VALUE && operands->count == 2 && ends_with(operands->at[1], '\r'))
        return make(SLIP_LIKELY,
                    "the value ends with a carriage return; if the script has CRLF line ends, "
                    "save it with LF. If you mean it, pipe the value to `curlew put PATH -`");
    return (struct slip){0};
}

static struct slip check_end(const char *path)
{
    int length = (int)strlen(path);

    if (length < 2 || path[length - 1] != '/')
        return (struct slip){0};
    while (length > 1 && path[length - 1] == '/')
        length--;
    char *meant = memory_format("%.*s", length, path);
    struct slip slip = make(SLIP_LIKELY,
                            "%s ends with a slash, and means %s itself: is a variable not set? If "
                            "you mean that, leave out the slash",
                            brief(path).text, brief(meant).text);
    free(meant);
    return slip;
}

// ---- All checks ---------------------------------------------------------------------------------

static bool is_url(const char *path)
{
    size_t scheme = strcspn(path, ":/");

    return scheme > 0 && strncmp(path + scheme, "://", 3) == 0 &&
           path[scheme + 1 + strspn(path + scheme + 1, "/")] != '\0';
}

struct slip slips_find(const char *subcommand, const struct operands *operands, int after_dashes,
                       struct client *client)
{
    const struct row *row = find_row(subcommand);
    struct slip slip = {0};

    if (row == NULL || row->path >= operands->count)
        return slip;
    const char *path = operands->at[row->path];
    if (ends_with(path, '\r'))
        return make(SLIP_CERTAIN,
                    "the path ends with a carriage return; if the script has CRLF line ends, save "
                    "it with LF");
    if (path[0] == '@')
        slip = check_cluster(subcommand, path, client);
    else if (is_url(path)) // it is not shown, because it may contain a password
        slip = make(SLIP_CERTAIN,
                    "the path is a URL; set CURLEW_URL=HOST:PORT to name the nodes, and give only "
                    "the znode's path, such as /app");
    if (slip.kind == SLIP_CERTAIN)
        return slip;
    struct slip likely = check_rest(row, operands, after_dashes);
    if (likely.text[0] == '\0')
        likely = check_end(path);
    return likely.text[0] != '\0' ? likely : slip;
}
