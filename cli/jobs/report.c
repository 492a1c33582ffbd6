// SPDX-License-Identifier: Apache-2.0
// See the header.
#include "cli/jobs/report.h"

#include <limits.h>
#include <pthread.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "cli/client/subtree.h"
#include "cli/client/target.h"
#include "storage/command/path.h"

enum {
    // An agent whose machine is frozen or cut off must count as behind for longer than `curlew
    // rollout` waits by default. A stopped process stays anyway, because its kernel answers.
    TIMEOUT_MS = 120000,
    PATH_MOST = 1500, // bytes; a member's 4,096 bytes hold it, even if JSON escapes each one
};

// Appends the report as a C string. An empty `etag` or `error` is left out.
static void write_value(struct buffer *into, const struct agent_options *options, const char *etag,
                        const char *error)
{
    struct json_object *value = json_object_new_object();
    char host[HOST_NAME_MAX + 1] = "", *path = lock_entry_whole_path(options->path);

    gethostname(host, sizeof host - 1);
    json_add_text(value, "host", host);
    json_add_text(value, options->object ? "object" : "znode", path);
    if (etag[0] != '\0')
        json_add_text(value, "etag", etag);
    if (error[0] != '\0')
        json_add_text(value, "error", error);
    json_append(into, value, "");
    free(path);
}

static const char *find_mistake(const char *group, const char *path)
{
    if (group == NULL || strcmp(group, "/") == 0)
        return "--report needs a valid path below /, such as /status/shop";
    if (path == NULL || strlen(path) > PATH_MOST)
        return "--report needs a valid PATH of at most 1500 bytes";
    if (path_is_within(group, strlen(group), path, strlen(path)))
        return "--report needs a group outside PATH, because reports would change what the agent "
               "watches; use one such as /status/shop";
    return NULL;
}

bool report_check(const struct agent_options *options)
{
    if (!subtree_check_path(options->report))
        return false;
    char *group = lock_entry_whole_path(options->report);
    char *path = lock_entry_whole_path(options->path);
    const char *mistake = find_mistake(group, path);
    free(group);
    free(path);
    return mistake == NULL || complain(false, "%s", mistake);
}

void report_start(struct report *report, const struct call *call,
                  const struct agent_options *options)
{
    sigset_t all, before;

    *report = (struct report){.options = options, .call = *call};
    write_value(&report->first_value, options, "", "");
    report->spec = (struct lock_entry_spec){.path = options->report,
                                            .value = target_text(&report->first_value),
                                            .fixed_length = report->first_value.length - 1,
                                            .timeout_ms = TIMEOUT_MS,
                                            .until_ns = UINT64_MAX,
                                            .slots = LOCK_ENTRY_ALONE,
                                            .member = true,
                                            .background = true};
    // Only the agent's thread knows whether a signal must wait for an update.
    sigfillset(&all);
    pthread_sigmask(SIG_BLOCK, &all, &before);
    report->entry = lock_entry_take(&report->call, &report->spec);
    pthread_sigmask(SIG_SETMASK, &before, NULL);
}

void report_set(const struct report *report, const char *etag, const char *error)
{
    struct buffer value = {0};

    write_value(&value, report->options, etag, error);
    lock_entry_set_value(report->entry, target_text(&value));
    buffer_deinit(&value);
}
